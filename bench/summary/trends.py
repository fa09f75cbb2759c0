"""How the metrics change along an axis that is a condition, with the other axes held fixed."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace

from .cells import Group, lines_along
from .metrics import Estimate, Measure
from .outcomes import outcomes_of


@dataclass(frozen=True)
class Change:
    """A metric that differs between two cells, of which ``before`` comes first on the axis."""

    measure: Measure
    before: Group
    after: Group


@dataclass(frozen=True)
class Trend:
    """What one axis does.

    Attributes:
        axis: its name.
        line: the cells along it, with every other axis at its first value.
        changes: for each metric that differs along the line, the two cells in which it differs most.
    """

    axis: str
    line: tuple[Group, ...]
    changes: tuple[Change, ...]


def trends_of(groups: Sequence[Group], measures: Sequence[Measure]) -> list[Trend]:
    """The trend of each axis along which there are two cells."""
    lines = {axis: max(lines_along(axis, groups), key=len) for axis in groups[0].point}
    comparisons = len(measures) * sum(math.comb(len(line), 2) for line in lines.values())
    return [
        Trend(axis, tuple(line), tuple(filter(None, (_change(each, line, comparisons) for each in measures))))
        for axis, line in lines.items()
        if len(line) > 1
    ]


def _change(measure: Measure, line: Sequence[Group], comparisons: int) -> Change | None:
    known = {group: _as_seen(found) for group in line if (found := group.estimate(measure)) is not None}
    if len(known) < 2:
        return None
    ordered = sorted(known, key=lambda group: known[group].value, reverse=measure.maximise)
    first, *_, last = known
    # The ends of the axis are preferred, unless the metric peaks or dips between them.
    ends = sorted((first, last), key=ordered.index)
    extremes = [ordered[0], ordered[-1]]
    beyond = ((ordered[0], ends[0]), (ends[1], ordered[-1]))
    peaks = any(measure.beats(known[one], known[other], comparisons) for one, other in beyond)
    better, worse = extremes if peaks else ends
    if not measure.beats(known[better], known[worse], comparisons):
        return None
    return Change(measure, *sorted((better, worse), key=line.index))


def _as_seen(found: Estimate) -> Estimate:
    """A latency under overload or beside a stall meets no bound, but it can still be seen to rise."""
    return replace(found, readings=tuple(each._replace(worst=each.value) for each in found.readings))


def onsets(groups: Sequence[Group]) -> dict[str, Group | None]:
    """For each bad outcome that occurred, the first cell of the grid that has it; None if every cell has it."""
    outcomes = {group: outcomes_of(group.trials) for group in groups}
    found: dict[str, Group | None] = {}
    for group, own in outcomes.items():
        for name in filter(own.get, own):
            found.setdefault(name, None if all(each.get(name) for each in outcomes.values()) else group)
    return found
