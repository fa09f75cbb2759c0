"""The answer of a sweep whose axes are all conditions: how the metrics change. Nothing is recommended."""

from __future__ import annotations

from collections.abc import Sequence

from ..results.grid import axis_title, listed, show
from ..stats.significance import FEWEST
from ..summary import Group, Measure, Summary
from ..summary.cells import point_text
from ..summary.trends import Change, Trend, follows_the_load, onsets, trends_of
from .phrases import NAMED, as_sentence, at_point, fault_of, noun_of, outcome_noun, value_of


def trends_text(summary: Summary) -> str:
    """The trend of each axis, and where each bad outcome begins."""
    measures = [*dict.fromkeys([*summary.ranking, *summary.measures])]
    said = [_trend(each, measures) for each in trends_of(summary.leading, measures)]
    for name, group in onsets(summary.leading).items():
        noun = outcome_noun(name)
        said.append(f"Every cell had {noun}." if group is None else f"The first cell with {noun} is {group.name}.")
    return " ".join(said) or "No two cells differ in only one axis, so there is no trend to report. See the table."


def effects_text(groups: Sequence[Group], summary: Summary) -> list[str]:
    """What the conditions clearly do to one setting. Its cells have only those conditions as their axes."""
    measures = [*dict.fromkeys([*summary.ranking, *summary.asked])]
    return [_trend(each, measures) for each in trends_of(groups, measures) if each.changes]


def _trend(trend: Trend, measures: Sequence[Measure]) -> str:
    start = trend.line[0]
    spelt = start.conditions if trend.axis in start.conditions else ()
    others = at_point(start, [name for name in start.point if name != trend.axis and name not in spelt])
    fixed = f" ({others})" * bool(others)
    if trend.changes:
        spans: dict[str, list[str]] = {}
        for each in trend.changes[:NAMED]:
            spans.setdefault(_span(trend.axis, each.before, each.after), []).append(_change(each))
        return " ".join(as_sentence(f"{span}{fixed}, {listed(changes)}") for span, changes in spans.items())
    few = min(len(group.counted) for group in trend.line) < FEWEST
    if (seen := trend.notable) is not None:
        advice = f"run at least {FEWEST} trials per cell" if few else "run more trials"
        span = _span(trend.axis, seen.before, seen.after)
        return as_sentence(f"{span}{fixed}, {_change(seen)}, which may be chance: {advice}")
    titles = [each.title for each in measures if not follows_the_load(each, trend.line)]
    either = " or ".join(filter(None, [", ".join(titles[:-1]), titles[-1]]))
    return f"These trials show no clear difference in {either} by {axis_title(trend.axis)}{fixed}."


def _span(axis: str, before: Group, after: Group) -> str:
    if axis in before.conditions:
        return f"from {fault_of(before)} to {fault_of(after)}"
    return f"from {point_text({axis: before.point[axis]})} to {show(axis, after.point[axis])}"


def _change(change: Change) -> str:
    metric = change.measure
    before, after = (group.estimate(metric) for group in (change.before, change.after))
    verb = "rises" if before and after and after.value > before.value else "falls"
    name = f"the {noun_of(metric)}" if " of " in noun_of(metric) else noun_of(metric)
    return f"{name} {verb} from {value_of(change.before, metric)} to {value_of(change.after, metric)}"
