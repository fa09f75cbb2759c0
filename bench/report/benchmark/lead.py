"""The answer of a sweep without a script: what differs between its cells, as far as the trials show it."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import combinations

from ...results.grid import describe, listed, show
from ...results.result import SweepResult, more_is_better
from ...units import plural
from ..saturation import LOADS
from .conditions import disturbances
from .groups import Group, groups_of, leading
from .measures import OF_SERVED, UNSERVED, Measure, Summary, measures_of

FEWEST = 3
"""Trials per cell that a difference needs. The ranges of two equal cells separate by chance in one case of three with
two trials each, in one of ten with three, and in one of 126 with five."""
CHANCE = 0.1
"""With more than two cells, some pair separates more easily, so a rank test over all of them must reach this level."""
MARGIN = 0.05
"""Intervals that are closer than this share of their value count as overlapping."""
MOST_CHANGES = 3
HEADLINE = ("throughput_ops_s", "p99_s", "unavailable_s")
"""What clients experience is named before the metrics that explain it."""
NOUNS = {
    "served_while_down": "the share served while a node was down",
    "waited_for_dead": "waits for a dead replica",
    "falsely_refused": "refusals after a false suspicion",
    "busiest_node_share": "the busiest node's share of the requests",
    "busiest_node_utilization": "the busiest node's utilization",
}
"""How a sentence names the metrics whose headings are not nouns."""


@dataclass(frozen=True)
class Compared:
    """One metric over the groups that have it. With ``tentative``, medians are compared and nothing is claimed."""

    measure: Measure
    found: dict[Group, Summary]
    tentative: bool

    def beats(self, one: Group, other: Group) -> bool:
        """Whether the whole interval of one group is better than that of the other."""
        if one not in self.found or other not in self.found:
            return False
        lower, upper = self.found[one], self.found[other]
        if more_is_better(self.measure.name):
            lower, upper = upper, lower
        if self.tentative:
            return lower.value + abs(lower.value) * MARGIN < upper.value
        enough = min(len(lower.values), len(upper.values)) >= FEWEST
        return enough and max(lower.high + abs(lower.high) * MARGIN, lower.resolution or -math.inf) < upper.low

    def varies(self) -> bool:
        """Whether any two groups differ."""
        from scipy.stats import kruskal

        if not any(self.beats(one, other) for one in self.found for other in self.found):
            return False
        samples = [each.values for each in self.found.values()]
        return self.tentative or len(samples) == 2 or bool(kruskal(*samples).pvalue < CHANCE)

    def size(self, one: Group, other: Group) -> float:
        """How much two groups differ, from 0 to 1."""
        low, high = sorted(abs(self.found[each].value) for each in (one, other))
        if self.measure is UNSERVED:  # or a single request, against none, would outweigh any change in latency
            return min(1.0, 10 * (high - low))
        return 1 - low / high if high else 0.0


def lead(result: SweepResult) -> str:
    """At most two sentences. Cells with a violation are not compared."""
    every = groups_of(result)
    known = leading(every)
    if not known:
        return "No trial was complete."
    violated = [group.point for group in every if any(each.verdict == "invalid" for each in group.trials)]
    groups = [group for group in known if group.point not in violated]
    if not groups:
        return "No cell without a violation is left to compare."
    measures = measures_of(every, result.description.shown)
    disturbed = any(disturbances(each) for group in groups for each in group.counted)
    start = "In simulation, " if groups[0].runtime == "sim" else "In disturbed trials, " * disturbed
    text = start + (_alone(groups[0], measures) if len(groups) == 1 else _several(groups, measures))
    return text[0].upper() + text[1:]


def _title(measure: Measure) -> str:
    return NOUNS.get(measure.name, measure.title) + " requests" * measure.title.endswith(OF_SERVED)


def _alone(group: Group, measures: Sequence[Measure]) -> str:
    found = [(each, summary.value) for each in measures if (summary := each.of(group)) and summary.value]
    parts = [f"{_title(each)} {each.text(value)}" for each, value in found if math.isfinite(value)]
    stuck = " It had not always recovered when the load ended." * any(t.unavailable_censored for t in group.counted)
    return f"the result for {group.name} is: {listed(parts) or 'nothing served'}.{stuck}"


def _several(groups: Sequence[Group], measures: Sequence[Measure]) -> str:
    trials = sorted(len(group.counted) for group in groups)[-2]
    tentative = trials < FEWEST
    every = [Compared(each, {g: found for g in groups if (found := each.of(g))}, tentative) for each in measures]
    every = [each for each in every if len(each.found) > 1]
    varying = [each for each in every if each.varies()]
    pair = _pair(groups, varying)
    # Harm that is too rare to separate the cells is still not the same as none.
    alike = [each for each in every if not each.measure.harm and (pair is None or each not in varying)]
    if pair is None:
        first = f"the cells show no clear difference in {_either(alike)}."
    else:
        first = _change(*pair, varying)
    if tentative:  # in the same sentence, because a violation pushes a second one off the first screen
        return f"{first[:-1]}; with {plural(trials, 'trial')} per cell this may be chance, so run at least {FEWEST}."
    second = _harmed(groups, [each for each in measures if each.harm and each.title not in first])
    if pair is not None and not second:
        second = _winners(groups, varying) or f"There is no clear difference in {_either(alike)}." * bool(alike)
    return f"{first} {second}".strip()


def _harmed(groups: Sequence[Group], harms: Sequence[Measure]) -> str:
    counts = {each.title: sum(bool(found and found.value) for found in map(each.of, groups)) for each in harms}
    parts = [f"{title} in {count} of {len(groups)} cells" for title, count in counts.items() if count]
    return f"There were {listed(parts)}." if parts else ""


def _either(compared: Sequence[Compared]) -> str:
    titles = [_title(each.measure) for each in compared]
    return " or ".join(filter(None, [", ".join(titles[:-1]), *titles[-1:]]))


def _differing(one: Group, other: Group) -> list[str]:
    return [name for name in one.point if one.point[name] != other.point[name]]


def _pair(groups: Sequence[Group], varying: Sequence[Compared]) -> tuple[Group, Group] | None:
    """The two cells that show most: at equal load if possible, then a trade-off, then the largest differences."""
    scored = {}
    for one, other in combinations(groups, 2):
        gains = [each.size(one, other) for each in varying if each.beats(other, one)]
        losses = [each.size(one, other) for each in varying if each.beats(one, other)]
        loads = {name in LOADS for name in _differing(one, other)}
        if (gains or losses) and len(loads) == 1:  # changing both the load and the setting says nothing about either
            trade_off = min(max(gains, default=0), max(losses, default=0))
            scored[one, other] = (loads == {False}, 3 * trade_off + sum(gains + losses))
    return max(scored, key=scored.__getitem__, default=None)


def _change(one: Group, other: Group, varying: Sequence[Compared]) -> str:
    """``going from A to B lowered outage from ... to ..., but raised ...``; both sides of a trade-off are named."""
    gains, losses = (
        sorted(
            (each for each in varying if each.beats(*pair)),
            key=lambda each: (not each.measure.harm, each.measure.name not in HEADLINE, -each.size(one, other)),
        )
        for pair in ((other, one), (one, other))
    )
    losses = losses[: MOST_CHANGES - bool(gains)]
    gains = gains[: MOST_CHANGES - len(losses)]
    clauses = ", but ".join(_clause(one, other, side) for side in (gains, losses) if side)
    changed = _differing(one, other)
    before, after = (
        describe({name: group.point[name] for name in changed}).removeprefix("protocol ") for group in (one, other)
    )
    if len(changed) == 1:
        after = show(changed[0], other.point[changed[0]])
    fixed = describe({name: value for name, value in one.point.items() if name not in changed})
    return f"going from {before} to {after}{f' (with {fixed})' * bool(fixed)} {clauses}."


def _clause(one: Group, other: Group, changes: Sequence[Compared]) -> str:
    parts: dict[str, list[str]] = {}
    for each in changes:
        before, after, told = each.found[one], each.found[other], each.measure.told
        verb = "raised" if after.value > before.value else "lowered"
        parts.setdefault(verb, []).append(f"{_title(each.measure)} from {told(before)} to {told(after)}")
    return ", and ".join(f"{verb} {listed(each)}" for verb, each in parts.items())


def _winners(groups: Sequence[Group], varying: Sequence[Compared]) -> str:
    """The cells that beat all others in some metric. Cells under different loads do not compete."""
    if len(groups) == 2 or any(name in LOADS for name in groups[0].point):
        return ""
    parts = []
    for group in groups:
        won = [each for each in varying if all(each.beats(group, other) for other in groups if other is not group)]
        if won:
            harm = " (with harm)" * any(each.harmful for each in group.trials)
            parts.append(f"in {listed([_title(each.measure) for each in won])} is {group.name}{harm}")
    return f"The best {'; the best '.join(parts)}." if parts else ""
