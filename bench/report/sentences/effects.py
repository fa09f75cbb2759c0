"""The effects of a sweep's axes in words: where service stops, where harm begins, and how the metrics change."""

import math
import re
from collections.abc import Sequence

from ...metrics.catalog import OUTAGE, STALENESS, UNSERVED
from ...metrics.longest_outage import had_fault
from ...results.grid import axis_title, show
from ...stats.decision import is_above
from ...stats.significance import FEWEST
from ...stats.wording import quoted
from ...summary import Group, Measure, Summary, measure
from ...summary.axes import Variation
from ...summary.cells import conditions_of, point_text
from ...summary.effects import MOST_CHANGES, Effects, kind_of
from ...summary.focus import MESSAGES
from ...summary.idle import idle_axes
from ...summary.ordering import is_ordered
from ...summary.promises import STALE, survives_a_region, tolerated, weakest
from ...summary.trends import Change, Trend, factor_between, follows_the_load, largest_change
from ...units import listed, plural
from .cell_names import COUNTED, axes_text, cells_text, either
from .numbers import value_text
from .phrases import NAMED, Stated, as_sentence, fault_of, noun_of, outcome_noun, value_of
from .service import service_text
from .wording import TIMES, allowance

SMALL = (0.05, 0.1, 0.2)
"""The shares that a change is said to stay below."""
UNCLEAR = "shows no clear change"
PER = {"mistake_rate": " per pair and second"}
"""The units that neither a value nor the noun of its metric has."""


def effects_text(summary: Summary, stated: Stated, room: int) -> list[str]:
    """What the axes change, the most important first, in ``room`` sentences. Harm is stated even without room."""
    effects = summary.effects
    usual = [name for name in effects.outcomes if effects.usual(name)]
    harms = [name for name in usual if measure(name).harm]
    said = [*_never_served(summary), *(_outcome(name, summary, stated) for name in harms[:MOST_CHANGES])]
    said += service_text(effects)[: max(1, room - len(said))] if effects.service_differs else []
    for name in [each for each in usual if each not in harms][: max(not said, room - len(said) - 1)]:
        said.append(_outcome(name, summary, stated))
    said += _weaker(effects, stated)
    # What all cells suffer is no effect, but a reader must not take the effects for those of a sound system.
    everywhere = [name for name in effects.unavoidable if name != UNSERVED or not effects.service]
    last = service_text(effects)[:1] if not effects.service_differs else []
    room -= bool(last)
    if effects.trend:
        said += _along(effects.trend, summary, stated, follows=bool(said))[: max(room - len(said), not said)]
    said += _several(effects)
    last += _excused(effects)
    if everywhere := [name for name in everywhere if not stated.names(name) and not _negligible(name, effects)]:
        last.append(f"Every cell had {listed([outcome_noun(name) for name in everywhere])}.")
    rare = [name for name in effects.outcomes if name not in usual][: len(said) + len(last) < room]
    return [*said, *last, *(_outcome(name, summary, stated) for name in rare)]


def _excused(effects: Effects) -> list[str]:
    """Why the answer states no effect on a metric whose values differ in the table."""
    names = [noun_of(each) for each in effects.excused]
    return [f"The machine disturbed the trials enough to explain the differences in the {listed(names)}."] * bool(names)


def _negligible(outcome: str, effects: Effects) -> bool:
    """Whether it is only the few requests that a crashed client had open."""
    return outcome == UNSERVED and follows_the_load(measure(UNSERVED), effects.groups)


def further_effects(summary: Summary, stated: Stated, room: int) -> list[str]:
    """What a choice has left unsaid: the effect of a condition, or that of the settings on unranked metrics."""
    effects = summary.effects
    if (trend := effects.trend) is None or room < 1:
        return _several(effects)
    changes = effects.shown_changes(trend)
    changes = [each for each in changes if each.measure.built_in not in MESSAGES or each.measure in effects.asked]
    if trend.axis not in conditions_of(summary.leading):
        named = {kind_of(each) for each in summary.measures if stated.names(each.name) or each.limited}
        changes = [each for each in changes[: 1 + len(effects.asked)] if kind_of(each.measure) not in named]
    return [as_sentence(_changes(trend, changes, stated))] if changes else []


def _idle(axes: Sequence[str]) -> str:
    return f"all values of {listed([*map(axis_title, axes)])} gave identical trials, so they never came into play"


# --- several axes ---------------------------------------------------------------------------------------------------


def _several(effects: Effects) -> list[str]:
    """Which axes matter most, and which hardly do. Their table has the numbers."""
    if not (variations := effects.variations):
        return []
    clauses = [f"the {noun_of(each.measure)} depends {_depends(each)}" for each in variations if each.changing]
    if not clauses:
        clauses = [f"no axis clearly changes the {noun_of(variations[0].measure)}"]
    idle = idle_axes(effects.groups)
    slight = [{effect.axis for effect in each.effects if effect.hardly_matters} for each in variations]
    names = [axis_title(axis) for axis in variations[0].values if axis in set.intersection(*slight) - {*idle}]
    hardly = f"{'they hardly depend' if slight[1:] else 'it hardly depends'} on {either(names)}" if names else ""
    rest = [hardly] * bool(names and variations[0].changing) + [_idle(idle)] * bool(idle)
    return [as_sentence(each) for each in (", and ".join(clauses), "; ".join(rest)) if each]


def _depends(variation: Variation) -> str:
    first, pair = variation.effects[0], variation.interaction
    if pair.shown and not is_above(first.share, pair.share):
        return f"most on {axis_title(pair.first.axis)} and {axis_title(pair.second.axis)} together"
    first, *others = (each for each in variation.effects if each.axis in variation.changing)
    if tied := [each for each in others if not is_above(first.share, each.share)]:
        return f"about equally on {listed([axis_title(each.axis) for each in (first, *tied)])}"
    ends = (value_text(variation.measure, first.levels[at]) for at in (first.best, first.worst))
    size = f" ({' to '.join(ends)}{', which may be chance' * (not first.shown)})" * first.differs
    return f"{'most ' * (len(variation.changing) > 1)}on {axis_title(first.axis)}{size}"


# --- bad outcomes ---------------------------------------------------------------------------------------------------


def _never_served(summary: Summary) -> list[str]:
    """The cells with a violation have no effects. That one served nothing says more than its few violations do."""
    others = [group for group in summary.leading if group not in summary.effects.groups and group.trials[0].protocol]
    silent = [group for group in others if not any(each.operations.ok or each.error for each in group.trials)]
    if not silent or len(silent) == len(summary.leading):
        return []
    return [f"No request of the load was served with {cells_text(silent, summary.leading)}."]


def _weaker(effects: Effects, stated: Stated) -> list[str]:
    """Which settings promise less than others, beside those in which the trials have shown that harm."""
    if (found := weakest(effects.groups)) is None:
        return []
    risk, cells = found
    had = {group for name in risk.harms if stated.names(name) for group in effects.outcomes.get(name, ())}
    if not (cells := [group for group in cells if group not in had]):
        return []
    allows = re.sub(r" \([^()]*=[^()]*\)", "", allowance(risk))  # a reason ends with the parameters of one cell
    return [f"With {cells_text(cells, effects.groups)}, the system {'also ' * bool(had)}{allows}."]


def _outcome(name: str, summary: Summary, stated: Stated) -> str:
    """Which cells had a bad outcome: with its share, or in how many of their trials."""
    metric, effects, cells = measure(name), summary.effects, summary.effects.outcomes[name]
    shares = {group: found.value for group in cells if (found := group.estimate(metric)) and found.value}
    as_share = (metric.harm or name == UNSERVED) and len(shares) == len(cells)

    def amount(groups: Sequence[Group]) -> str:
        if as_share:
            ends = sorted({end(groups, key=shares.__getitem__) for end in (min, max)}, key=groups.index)
            return f" ({' to '.join(dict.fromkeys(stated.value(group, metric) for group in ends))})"
        hits, trials = (sum(each) for each in zip(*(cells[group] for group in groups), strict=True))
        return f" (in {hits} of {trials} trials)" if hits < trials else ""

    if (
        len(cells) < NAMED
        and (len(cells) == 1 or len(effects.groups[0].point) == 1)
        and any(amount([group]) for group in cells)
    ):
        where = listed([quoted(group.name) + amount([group]) for group in cells])
    else:
        every = len(cells) == len(effects.groups)
        where = ("every value" if every else cells_text(cells, effects.groups)) + amount(list(cells))
    others = [group for group in effects.groups if group not in cells]
    free = all(group.estimate(metric) for group in others) if metric.harm else not effects.service
    free &= len(effects.groups) == len(summary.leading)  # a cell with a violation may have had it too
    ages = [each.value for group in cells if (found := group.estimate(measure(STALENESS))) for each in found.readings]
    age = f", up to {value_text(measure(STALENESS), max(ages))} out of date," if name == STALE and any(ages) else ""
    also = "also " * bool(effects.service and name == UNSERVED)  # where service stopped, that has been said
    return f"The trials {also}had {outcome_noun(name)}{age} {'only ' * bool(others and free)}with {where}."


# --- one axis -------------------------------------------------------------------------------------------------------


def _along(trend: Trend, summary: Summary, stated: Stated, *, follows: bool) -> list[str]:
    """``follows``: another sentence leads, so it is no news if the axis changes nothing else."""
    if not (changes := summary.effects.main_changes(trend)):
        if idle := idle_axes(summary.effects.groups):
            return [as_sentence(_idle(idle))]
        span, clauses = _span(trend, trend.line[0], trend.line[-1]), _unchanged(trend, summary, ())
        text = f"{span}, {', and '.join(clauses) or 'the trials show no clear change'}"
        return [as_sentence(each) for each in (text, _survives(trend)) if each and not follows]
    first, effects = changes[0], summary.effects
    said = [_changes(trend, changes, stated) + _turn(trend, changes, stated) + _doubt(first)]
    # A change that may be chance is followed by those that are shown, and the reverse if its metric matters more.
    kinds = {kind_of(each.measure) for each in changes}
    earlier = effects.measures[: effects.measures.index(first.measure)]
    seen = [each for each in trend.changes if each.notable and not each.shown and kind_of(each.measure) not in kinds]
    more = [each for each in seen if each.measure in (*earlier, *summary.asked, *summary.ranking[:2])][:1]
    if more := more if first.shown else effects.shown_changes(trend):
        said.append(_changes(trend, more, stated, first) + _doubt(more[0]))
    said.append(_survives(trend))
    if clauses := _unchanged(trend, summary, [*changes, *more]):
        # The line leaves out the cells whose service stopped, and these clauses would be false of them.
        partial = any(group not in trend.line for group in summary.effects.service)
        said.append("where service continues, " * partial + ", and ".join(clauses))
    return [as_sentence(each) for each in said if each][:NAMED]


def _doubt(change: Change) -> str:
    if change.shown:
        return ""
    if min(len(group.counted) for group in (change.before, change.after)) < FEWEST:
        return f", which may be chance with fewer than {FEWEST} trials per cell"
    return " (all trials agree, but they are too few to be sure)" if change.always else ", which may be chance"


def _turn(trend: Trend, changes: Sequence[Change], stated: Stated) -> str:
    """Where the only change is to a peak or a dip, the value at the end of the axis."""
    change, last = changes[0], trend.line[-1]
    if len(changes) > 1 or change.after is last or not (trend.axis and is_ordered(trend.axis, trend.line)):
        return ""
    if (found := last.estimate(change.measure)) is None or (found.value < change.values[1]) != change.rises:
        return ""
    value = stated.value(last, change.measure)
    return f", and {'falls' if change.rises else 'rises'} again to {value} with {axes_text(last, [trend.axis])}"


def _changes(trend: Trend, changes: Sequence[Change], stated: Stated, earlier: Change | None = None) -> str:
    """Those between the same two cells share a clause, which names them unless an ``earlier`` sentence has."""
    spans: dict[tuple[Group, Group], list[str]] = {(earlier.before, earlier.after): []} if earlier else {}
    for change in changes:
        each = change.reversed if (change.after, change.before) in spans else change
        spans.setdefault((each.before, each.after), []).append(_change(each, stated))
    if earlier and len(spans) == 1:
        return listed(*spans.values())
    return "; ".join(f"{_span(trend, *pair)}, {listed(texts)}" for pair, texts in spans.items() if texts)


def _span(trend: Trend, before: Group, after: Group) -> str:
    if not (axis := trend.axis):
        return f"from {quoted(before.name)} to {quoted(after.name)}"
    if axis in before.fault_axes:
        return f"from {fault_of(before)} to {fault_of(after)}"
    # Where the service stopped in some cells, those that remain may agree in the other axes.
    others = axes_text(before, [name for name in before.point if name != axis])
    values = show(axis, before.point[axis]), show(axis, after.point[axis])
    span = f"{values[0]} to {values[1]} {axis}"
    if axis not in COUNTED:
        span = f"{point_text({axis: before.point[axis]})} to {values[1]}"
    return f"from {span}" + f" with {others}" * bool(others)


def _change(change: Change, stated: Stated) -> str:
    return f"the {noun_of(change.measure)} {_size(change, stated)}"


def _size(change: Change, stated: Stated) -> str:
    """A small change of a speed as a percentage with its interval, and any other by its two values."""
    metric, verb = change.measure, "rises" if change.rises else "falls"
    cells = change.before, change.after
    stated.named.add(metric.name)
    is_small = change.shown and metric.unit in ("s", "operations/s") and 1 / TIMES < change.factor < TIMES
    if is_small and (ends := factor_between(metric, *cells)) and not ends[0] <= 1 <= ends[1]:
        low, high = sorted(round(100 * abs(end - 1)) for end in ends)
        return f"{verb} by {abs(change.factor - 1):.0%}" + f" ({low} to {high}%)" * (low < high)
    before, after = (stated.value(group, metric) for group in cells)
    return f"{verb} from {before} to {after}{PER.get(metric.built_in, '')}"


def _survives(trend: Trend) -> str:
    """How the tolerated failures change along the line."""
    if len({survives_a_region(group) for group in trend.line}) > 1:
        spread = [group for group in trend.line if survives_a_region(group)]  # a count of servers would mislead
        return f"the cluster survives the loss of a region only with {cells_text(spread, trend.line)}" * bool(spread)
    by_count: dict[int, list[Group]] = {}
    for group in trend.line:
        if (count := tolerated(group)) is not None:
            by_count.setdefault(count, []).append(group)
    if len(by_count) < 2 or sum(map(len, by_count.values())) < len(trend.line):
        return ""
    first, *_, last = by_count
    parts: list[str] = []
    for count in by_count if len(by_count) <= NAMED else (first, last):
        parts.append(f"{count if parts else plural(count, 'failure')} with {cells_text(by_count[count], trend.line)}")
    return f"the cluster survives {listed(parts)}"


def _unchanged(trend: Trend, summary: Summary, changes: Sequence[Change]) -> list[str]:
    """How large a change could still be, in the first metrics that were asked for or are ranked and show none.

    Beside a change, that is said only of those that were asked for, since the table has the values of the others.
    """
    order = summary.effects.measures
    focus = [each for each in summary.effects.focus if each.built_in not in MESSAGES]
    changed = [each.measure for each in (*changes, *trend.shown)]
    ranked = [each for each in summary.ranking if kind_of(each) not in map(kind_of, changed)]
    # A change that is plain in the table, though not proven, must not be called unclear.
    notable = [each.measure for each in trend.changes if each.notable]
    by_verb: dict[str, list[str]] = {}
    said = []
    for metric in dict.fromkeys([*summary.asked, *(() if changes else (*focus, *ranked))]):
        estimates = [group.estimate(metric) for group in trend.line]
        if metric in (*changed, *trend.excused) or metric not in order or follows_the_load(metric, trend.line):
            continue
        if kind_of(metric) == OUTAGE and all(each and (each.at_most or not each.value) for each in estimates):
            faults = any(had_fault(trial) for group in trend.line for trial in group.counted)
            detected = any(reading.best for each in filter(None, estimates) for reading in each.readings)
            said += ["no outage was detected"] * (faults and not detected)
        elif verb := _at_most(metric, trend.line):
            if verb.startswith(UNCLEAR) and (metric in notable or (verb == UNCLEAR and metric != order[0])):
                continue
            by_verb.setdefault(verb, []).append(f"the {noun_of(metric)}")
        if len(said) + sum(map(len, by_verb.values())) == NAMED - 1 or any(
            each.startswith(UNCLEAR) for each in by_verb
        ):
            break
    for verb, nouns in by_verb.items():
        said.append(f"{listed(nouns)} {verb if len(nouns) == 1 else verb.replace('s ', ' ', 1)}")
    return said


def _at_most(metric: Measure, line: Sequence[Group]) -> str:
    """What is known of a metric that shows no change, beginning with a verb; empty if nothing is."""
    if (share := largest_change(metric, line)) is None:
        estimates = [group.estimate(metric) for group in line]
        values = {each.value for found in filter(None, estimates) for each in found.readings}
        constant = all(estimates) and len(values) == 1 and math.inf not in values
        return f"stays at {value_of(line[0], metric)}".replace("at at least", "at least") * constant
    if share < SMALL[-1]:
        return f"changes by less than {next(each for each in SMALL if share < each):.0%}"
    # A bound of twice the value or more rules out nothing that a reader would have expected.
    return UNCLEAR + f", but could differ by {math.ceil(10 * share) / 10:.0%}" * (share < 1)
