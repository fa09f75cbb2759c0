"""The trials of a comparison that their machine held up long enough to change a compared metric."""

from collections.abc import Iterable, Iterator
from typing import Literal

import msgspec

from ..summary.disturbance import disturbances_of
from ..summary.metrics import counts
from .changes import Pair
from .sides import Side

Which = Literal["before", "after"]


class HeldUp(msgspec.Struct, frozen=True, kw_only=True):
    """A trial that the machine held up. It still counts.

    Attributes:
        side, cell, seed: which trial.
        metrics: the compared ones that this may have changed.
        cause, delay_s: the longest of the delays that concern them.
    """

    side: Which
    cell: str
    seed: int
    metrics: tuple[str, ...]
    cause: str
    delay_s: float


def held_up(before: Side, after: Side, pairs: Iterable[Pair]) -> tuple[HeldUp, ...]:
    """Those of both sides, the longest delay first."""
    by_cell: dict[str, list[Pair]] = {}
    for each in pairs:
        by_cell.setdefault(each.cell, []).append(each)
    found = [*_of_side("before", before, by_cell), *_of_side("after", after, by_cell)]
    return tuple(sorted(found, key=lambda each: -each.delay_s))


def _of_side(which: Which, side: Side, by_cell: dict[str, list[Pair]]) -> Iterator[HeldUp]:
    for cell, pairs in by_cell.items():
        trials = [each for each in side.cells[cell] if counts(each)]
        by_metric = [(each.metric, disturbances_of(trials, each.metric)) for each in pairs]
        for at, trial in enumerate(trials):
            own = {metric: delay for metric, delays in by_metric if (delay := delays[at])}
            if own:
                length_s, cause = max((delay.delay_s, delay.cause) for delay in own.values())
                names = tuple(metric.name for metric in own)
                yield HeldUp(side=which, cell=cell, seed=trial.seed, metrics=names, cause=cause, delay_s=length_s)
