"""How the metrics change along an axis that is a condition, with the other axes held fixed."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import combinations
from numbers import Real
from typing import Any

from ..errors import UsageError
from ..faults.spec import LOAD_CHANGES
from ..stats.decision import is_above
from ..stats.significance import FEWEST, trend
from ..units import parse_duration
from .cells import Group, lines_along
from .metrics import THROUGHPUT, Estimate, Measure
from .outcomes import outcomes_of

LARGE = 2.0
"""Medians that differ by this factor are mentioned even if the trials do not show the change."""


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
        line: the cells along it, with every other axis at its lowest value.
        changes: for each metric that the trials show to change along the line, the two cells in which it differs most.
        notable: the first metric whose median changes much. Without one, the largest change if the trials are too few
            to test it.
    """

    axis: str
    line: tuple[Group, ...]
    changes: tuple[Change, ...]
    notable: Change | None = None


def trends_of(groups: Sequence[Group], measures: Sequence[Measure]) -> list[Trend]:
    """The trend of each axis along which there are two cells. The order in which values were given plays no part."""
    groups = _in_order(groups)
    lines = {axis: max(lines_along(axis, groups), key=len) for axis in groups[0].point}
    # Each pair is one comparison, and so is a line of more than two as a whole.
    comparisons = len(measures) * sum(math.comb(len(line), 2) + (len(line) > 2) for line in lines.values())
    return [_trend(axis, line, measures, comparisons) for axis, line in lines.items() if len(line) > 1]


def _trend(axis: str, line: Sequence[Group], measures: Sequence[Measure], comparisons: int) -> Trend:
    ordered = all(_amount(group.point[axis]) is not None for group in line)
    changes, factors = [], {}
    for measure in measures:
        if follows_the_load(measure, line):
            continue
        known = {group: _as_seen(found) for group in line if (found := group.estimate(measure)) is not None}
        if (pair := _extremes(measure, known, comparisons)) is None:
            continue
        # Names have no order, so there a change goes from the better value to the worse.
        change = Change(measure, *(sorted(pair, key=line.index) if ordered else pair))
        low, high = sorted(abs(known[group].value) for group in pair)
        factors[change] = high / low if low else math.inf
        if _shown(measure, list(known.values()), comparisons, ordered):
            changes.append(change)
    few = min(len(group.counted) for group in line) < FEWEST
    largest = max(factors, key=factors.__getitem__, default=None) if few else None
    return Trend(axis, tuple(line), tuple(changes), next((each for each in factors if factors[each] >= LARGE), largest))


def follows_the_load(measure: Measure, line: Sequence[Group]) -> bool:
    """Whether this is the throughput of cells that served all of a surge or a ramp, which only repeats the load."""
    trials = [trial for group in line for trial in group.counted]
    surged = any(fault.kind in LOAD_CHANGES for trial in trials for fault in trial.faults)
    served = not any(trial.overloaded or trial.latency_s.censored for trial in trials)
    return measure.name in (THROUGHPUT, f"during_{THROUGHPUT}") and surged and served


def _extremes(measure: Measure, known: dict[Group, Estimate], comparisons: int) -> tuple[Group, Group] | None:
    """The better and the worse end of the line, unless the metric peaks or dips between them.

    It is None if their medians are equal, or if one is a bound that the other may lie within.
    """
    if len(known) < 2:
        return None
    ranked = sorted(known, key=lambda group: known[group].value, reverse=measure.maximise)
    first, *_, last = known
    better, worse = sorted((first, last), key=ranked.index)
    beyond = ((ranked[0], better), (worse, ranked[-1]))
    peaks = any(measure.beats(known[one], known[other], comparisons) for one, other in beyond)
    if peaks or not _apart(known[better], known[worse]):
        better, worse = ranked[0], ranked[-1]
    return (better, worse) if _apart(known[better], known[worse]) else None


def _apart(one: Estimate, other: Estimate) -> bool:
    low, high = sorted((one, other), key=lambda each: each.value)
    return not high.at_most and not low.at_least and is_above(high.value, low.value)


def _shown(measure: Measure, line: Sequence[Estimate], comparisons: int, ordered: bool) -> bool:
    """Whether any two cells differ, or all trials together rise or fall along the axis."""
    pairs = (pair for one, other in combinations(line, 2) for pair in ((one, other), (other, one)))
    if any(measure.beats(one, other, comparisons) for one, other in pairs):
        return True
    # An undetected outage enters as 0. Its bound grows with the latency, which is no change of the outage.
    values = [[each.worst if measure.maximise else each.best for each in found.readings] for found in line]
    return ordered and len(line) > 2 and trend(values, comparisons)


def _as_seen(found: Estimate) -> Estimate:
    """A latency under overload or beside a stall meets no bound, but it can still be seen to rise."""
    return replace(found, readings=tuple(each._replace(worst=each.value) for each in found.readings))


def _amount(value: Any) -> float | None:
    """The number that a value of an axis stands for; None for a name."""
    if isinstance(value, tuple) and value:
        return _amount(value[0])
    try:
        return float(value) if isinstance(value, Real) else parse_duration(str(value)) / 1e9
    except UsageError:
        return None


def _in_order(groups: Sequence[Group]) -> list[Group]:
    """By rising values of their axes. Names are sorted by their length, which puts ``none`` before any fault."""

    def place(value: Any) -> tuple[float, int, str]:
        amount = _amount(value)
        return math.inf if amount is None else amount, len(str(value)), str(value)

    return sorted(groups, key=lambda group: [place(value) for value in group.point.values()])


def onsets(groups: Sequence[Group]) -> dict[str, Group | None]:
    """For each bad outcome that occurred, the cell with the lowest values that has it; None if every cell has it."""
    outcomes = {group: outcomes_of(group.trials) for group in _in_order(groups)}
    found: dict[str, Group | None] = {}
    for group, own in outcomes.items():
        for name in filter(own.get, own):
            found.setdefault(name, None if all(each.get(name) for each in outcomes.values()) else group)
    return found
