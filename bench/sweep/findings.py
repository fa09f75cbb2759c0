"""What a script's own sentence may rest on: the values of the report's table, and the ties between them."""

from __future__ import annotations  # noqa: TID251

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from ..errors import nearest_name, unknown_name
from ..report.sentences.numbers import estimate_text
from ..results.axis_columns import with_numbers
from ..results.grid import frozen, show
from ..results.metric_names import is_column
from ..results.result import SweepResult
from ..stats import wording
from ..stats.contest import best_of
from ..stats.decision import ANSWER
from ..stats.sample import Sample
from ..summary import Estimate, Group, Measure, summarize
from ..summary.cells import leading
from ..summary.choice import sample_of
from ..summary.metrics import columns_named, short_names
from ..units import listed

if TYPE_CHECKING:
    import pandas as pd


class NotShown(Exception):
    """The trials do not support the script's sentence, so the sweep's own answer takes its place.

    It has a text if a cell or a metric that the sentence reads is missing, which may be a slip in the script.
    """


@dataclass(frozen=True)
class Value:
    """One metric of one cell. In an f-string it reads as in the table, with its unit.

    Attributes:
        value: the number, in seconds if it is a time. It is the median over trials, or the share over all of them.
        point: the cell's value of each axis.
    """

    value: float
    point: dict[str, Any]
    measure: Measure = field(repr=False)
    estimate: Estimate = field(repr=False)
    sample: Sample = field(repr=False)

    def __str__(self) -> str:
        return estimate_text(self.measure, self.estimate)

    def __lt__(self, other: Value) -> bool:
        return self.value < other.value

    def at(self, axis: str) -> str:
        """Return the cell's value of an axis as the table writes it."""
        return show(axis, self.point[axis])

    def beats(self, other: Value) -> bool:
        """Return whether the trials show that this cell is better, by more than a disturbance explains."""
        return self.measure.beats(self.estimate, other.estimate) and not other.sample.is_excused_against(self.sample)


class Findings:
    """The results of a sweep, for its ``lead``. Keyword arguments select cells by a value or a list of values.

    The command line may leave out the cells that a sentence is about. A method then raises :class:`NotShown`.
    """

    def __init__(self, result: SweepResult) -> None:
        self._result, self._summary = result.judged, summarize(result)

    def of(self, metric: str, /, **where: Any) -> Value:
        """Return the metric of the one cell with these values."""
        found = self.every(metric, **where)
        if len(found) > 1:
            differing = [
                axis for axis in found[0].point if any(one.point[axis] != found[0].point[axis] for one in found)
            ]
            raise NotShown(
                f"it reads {metric} of one cell, but {len(found)} match, which differ in {listed(differing)}"
            )
        return found[0]

    def every(self, metric: str, /, **where: Any) -> list[Value]:
        """Return the metric of each cell with these values that measured it. ``min`` and ``max`` take the list."""
        groups = self._groups(where)
        trials = [trial for group in self._summary.groups for trial in group.trials]
        measure = self._summary.goal.measure(columns_named([metric], trials)[0], trials)
        estimates = ((group, group.estimate(measure)) for group in groups)
        found = [
            Value(each.value, dict(group.cell), measure, each, sample_of(group, measure))
            for group, each in estimates
            if each is not None
        ]
        if not found:
            known = [*short_names(), *(name for trial in trials for name in (*trial.figures, *trial.unmeasured))]
            is_known = measure.name in known or is_column(measure.name) or "." in metric
            missing = f"no trial of its cells measured {metric}"
            raise NotShown(missing if is_known else f"{missing} ({nearest_name('metric', metric, known)})")
        return found

    def trials(self, **where: Any) -> pd.DataFrame:
        """Return the complete trials of these cells as rows of :meth:`SweepResult.frame`, for counts over trials."""
        groups, points = self._groups(where), self._result.description.points
        wanted = [_frozen(group.cell) for group in groups]
        cells = [at for at, point in enumerate(points) if _frozen(point) in wanted]
        rows = self._result.complete()
        return rows[rows["cell"].isin(cells) & (rows["runtime"] == groups[0].runtime)]

    def require(self, holds: bool) -> None:
        """Leave the answer to the sweep unless this holds, such as ``one.beats(other)``."""
        if not holds:
            raise NotShown

    def _groups(self, where: dict[str, Any]) -> list[Group]:
        """The matching cells that have numbers, from the runtime of the answer unless they ran only in the other."""
        for axis in where:
            if axis not in (*self._result.axes, "runtime"):
                raise unknown_name("axis", axis, self._result.axes)

        def matches(group: Group) -> bool:
            point = {"runtime": group.runtime, **_frozen(group.cell)}
            (as_in_frames,) = with_numbers([point])
            allowed = {axis: each if isinstance(each, list) else [each] for axis, each in where.items()}
            return all(point[axis] in each or as_in_frames[axis] in each for axis, each in allowed.items())

        found = [*filter(matches, self._summary.leading)] or leading([*filter(matches, self._summary.groups)])
        if not found:
            wanted = listed([f"{axis}={value!r}" for axis, value in where.items()])
            raise NotShown(f"no cell with {wanted} has a complete trial" if where else "no trial is complete")
        return found


def _frozen(point: Any) -> dict[str, Any]:
    return {axis: frozen(value) for axis, value in point.items()}


@dataclass(frozen=True)
class Leaders:
    """The values of an axis that the trials do not separate from the best one, which comes first."""

    values: tuple[Any, ...]

    @property
    def winner(self) -> Any:
        """The value that is separated from all others; None if there is none."""
        return self.values[0] if len(self.values) == 1 else None

    def text(self, name: Callable[[Any], str] = str) -> str:
        """The values in words."""
        return wording.some([name(each) for each in self.values])

    def claim(self, sentence: str, merit: str, name: Callable[[Any], str] = str) -> str:
        """The sentence that names the winner if there is one, or else one that names the tie.

        >>> Leaders(("Raft", "ABD")).claim("Raft is fastest.", "the lowest latency")
        'For the lowest latency, these trials cannot distinguish Raft and ABD.'
        """
        return wording.tie(merit, self.text(name)) if self.values[1:] else sentence


def contenders(rows: pd.DataFrame, by: str, metric: str, *, highest: bool = False, how: str = "median") -> Leaders:
    """The values of an axis that a sweep's answer would not rule out by a statistic (``how``) of this metric.

    Trials of one value with the same seed count as one, so that the cells of other axes do not pass for repetitions.
    """
    known = rows.dropna(subset=metric).reset_index(drop=True)
    sign, samples = -1 if highest else 1, {}
    costs = sign * known[metric].astype(float)
    groups = costs.groupby(known[by], sort=False, observed=True)
    for (value, cost), (_, own) in zip(groups.agg(how).to_dict().items(), groups, strict=True):
        by_seed: dict[Any, float] = (own.groupby(known["seed"]).agg(how) if "seed" in known else own).to_dict()
        ranges = {seed: (sign * each, sign * each) for seed, each in by_seed.items()}
        samples[value] = Sample(ranges, highest, estimate=(sign * cost, sign * cost))
    return Leaders(tuple(best_of(samples, ANSWER)))
