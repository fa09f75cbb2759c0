"""What the axes of a sweep do. Service that stops and harm come before speed."""

import math
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace

from ..checkers import harm as harms
from ..metrics.catalog import LATENCIES, LONGEST_OUTAGE, LOSS, OUTAGE, STALENESS, THROUGHPUT, UNSERVED
from ..metrics.checked import LOCK_WAIT
from ..metrics.longest_outage import had_fault
from ..stats.decision import Frequency
from ..trial.capacity import CAPACITY
from .axes import Variation, variations_of
from .cells import Group
from .choice import Decision
from .focus import MESSAGES, STREAMS, is_by_kind
from .metrics import Measure, measure
from .ordering import in_order
from .outcomes import IN_THE_MEDIAN, OVERLOAD, UNRECOVERED, VIOLATION, has
from .service import STOPPED, service_of, stopped_trials
from .trends import Change, Trend, follows_the_load, trend_of

MOST_CHANGES = 2
"""So many changes are stated for an axis, and one more if the user asked for that many metrics."""
OUTAGES = (LONGEST_OUTAGE, OUTAGE, "write_outage_s", "read_outage_s")
DURING = (LOSS, f"during_{THROUGHPUT}", "during_p50_s", "during_p99_s")
SPEED = (THROUGHPUT, *LATENCIES, *DURING, LOCK_WAIT)
SHOWN_BY = {OVERLOAD: "p99_s", UNRECOVERED: OUTAGE}
"""The metrics that show the bad outcomes which are no metrics themselves."""


@dataclass(frozen=True)
class Effects:
    """What differs between the cells of a sweep that had no violation.

    Attributes:
        groups: those cells, in the order of their axes.
        service: the state of each under its failures, if any of them stopped serving. See :mod:`.service`.
        outcomes: for each bad outcome that only some cells had, how often each of these had it.
        unavoidable: the bad outcomes of every cell.
        trend: along the only axis, among the cells that served.
        variations: in its place, the effects of several axes on the one or two metrics that show them.
        measures: the metrics that were examined, the most important one first.
        asked: those of them that the user asked to see, and ``focus``: those that the sweep is about.
    """

    groups: Sequence[Group] = ()
    service: Mapping[Group, str] = field(default_factory=dict)
    outcomes: Mapping[str, Mapping[Group, Frequency]] = field(default_factory=dict)
    unavoidable: Sequence[str] = ()
    trend: Trend | None = None
    variations: Sequence[Variation] = ()
    measures: Sequence[Measure] = ()
    asked: Collection[Measure] = ()
    focus: Collection[Measure] = ()

    @property
    def service_differs(self) -> bool:
        """Whether an axis changes the state of the service. If it stops alike everywhere, that is no effect."""
        return len(set(self.service.values())) > 1

    def serves(self, group: Group) -> bool:
        """Whether a cell kept serving under its failures, so that its metrics are compared."""
        return self.service.get(group) not in STOPPED

    def usual(self, outcome: str) -> bool:
        """Whether a bad outcome counts against some cell, and is not just one of a few trials."""
        return any(has(outcome, each) for each in self.outcomes[outcome].values())

    @property
    def excused(self) -> list[Measure]:
        """The metrics whose differences an answer would state, if the machine's disturbances could not explain them."""
        if self.trend is None:
            unchanged = (each for each in self.variations if not each.changing)
            return [each.measure for each in unchanged if any(effect.excused for effect in each.effects)]
        stated = [self.measures.index(each.measure) for each in self.shown_changes(self.trend)]
        earlier = self.measures[: max(stated, default=len(self.measures))]
        return [each for each in self.trend.excused if each in earlier or each in self.asked][:MOST_CHANGES]

    @property
    def about(self) -> list[Measure]:
        """The metrics of the focus that are neither a speed nor a count of messages."""
        return [each for each in self.focus if each.built_in not in (*SPEED, *MESSAGES)]

    def main_changes(self, trend: Trend) -> list[Change]:
        """The few changes with which an answer begins.

        One that is not shown stands alone. It comes first if it is a large change in what the sweep is about, and
        otherwise only where nothing but the messages is shown to change.
        """
        unproven = [each for each in trend.changes if not each.shown]
        large = [each for each in unproven if each.notable and each.measure in self.about[:1]]
        if large and not any(each.measure.harm or each.measure in self.asked for each in trend.shown):
            return large
        shown = self.shown_changes(trend)
        if shown and (shown[0].measure.built_in not in MESSAGES or shown[0].measure in self.asked):
            return shown
        focused = [each for each in unproven if each.measure in self.about]
        return focused[:1] or shown or [each for each in unproven if each.notable][:1]

    def shown_changes(self, trend: Trend) -> list[Change]:
        """The first few changes that the trials show, of different kinds."""
        kinds: dict[str, Change] = {}
        first = (*self.asked, *self.about)
        changes = sorted(trend.shown, key=lambda each: not (each.measure.harm or each.measure in first))
        # More messages are a cost of their own only if nothing else shows it.
        others = [each for each in changes if each.measure.built_in not in MESSAGES or each.measure in self.asked]
        for each in others or changes:
            kinds.setdefault(each.measure.name if each.measure in self.asked else kind_of(each.measure), each)
        return list(kinds.values())[: MOST_CHANGES + (len(self.asked) > MOST_CHANGES)]

    @property
    def metrics(self) -> list[Measure]:
        """Those that show the effects, in the order in which an answer states them."""
        names = [SHOWN_BY.get(name, name) for name in self.outcomes if self.usual(name)]
        names += [THROUGHPUT] * (OVERLOAD in self.outcomes and self.usual(OVERLOAD))
        if self.service_differs:
            names.insert(0, LOSS if all(group.estimate(measure(LOSS)) for group in self.service) else LONGEST_OUTAGE)
        changes = [*self.main_changes(self.trend), *self.shown_changes(self.trend)] if self.trend else []
        changed = [each.measure for each in changes] + [each.measure for each in self.variations]
        return [*dict.fromkeys([*map(measure, names), *changed])]


def kind_of(metric: Measure) -> str:
    """A name that is the same for metrics which mostly repeat each other."""
    if metric.built_in in OUTAGES:
        return OUTAGE
    if metric.built_in in (*LATENCIES, "during_p50_s", "during_p99_s"):
        return "p50" if "p50" in metric.name else "tail"
    return metric.name


def effects_of(
    groups: Sequence[Group],
    measures: Sequence[Measure],
    asked: Sequence[Measure],
    focus: Sequence[Measure],
    decisions: Sequence[Decision],
    governed: Sequence[Measure] = (),
    objectives: Sequence[Measure] = (),
) -> Effects:
    """The effects among the cells of one runtime.

    Args:
        groups: the cells.
        measures: the metrics of their table, the ranked ones first.
        asked, focus, governed: those of ``--show``, those that the sweep is about, and those that its axes govern.
        decisions: what they have shown needs no second test.
        objectives: the metrics by which the user or a script ranks the settings.
    """
    seen = {group: found for group in in_order(groups) if not (found := group.frequencies)[VIOLATION].hits}
    if len(seen) < 2:
        return Effects()
    service = {group: state for group in seen if (state := service_of(group))}
    serving = [group for group in seen if service.get(group) not in STOPPED]
    if len(serving) == len(seen):
        service = {}

    outcomes: dict[str, dict[Group, Frequency]] = {}
    unavoidable = []
    for name in (OVERLOAD, UNRECOVERED, UNSERVED, *harms.WORDS, *(each for each in IN_THE_MEDIAN if each != UNSERVED)):
        # Where the service stopped, its state says that already.
        among = [each for each in seen if not (service and name in (UNSERVED, UNRECOVERED) and stopped_trials(each))]
        had = {group: seen[group][name] for group in among if name in seen[group] and seen[group][name].hits}
        if len(had) == len(seen) and all(has(name, each) for each in had.values()):
            unavoidable.append(name)
        elif had and not (name == UNSERVED and had.keys() <= outcomes.get(OVERLOAD, {}).keys()):
            outcomes[name] = had

    stated = {*outcomes, *[STALENESS] * ("stale_reads" in outcomes)}
    faults = any(had_fault(trial) for group in seen for trial in group.trials)
    ordered = by_importance(measures, asked, focus, governed, faults=faults)
    ordered = [each for each in ordered if each.built_in not in stated]
    effects = Effects(list(seen), service, outcomes, unavoidable, None, (), ordered, asked, [*governed, *focus])
    # Harm has its own sentence, and more messages matter only if nothing else does.
    others = sorted((each for each in ordered if not each.harm), key=lambda each: each.built_in in MESSAGES)
    others = [each for each in others if not follows_the_load(each, effects.groups)]
    if variations := variations_of(effects.groups, [*dict.fromkeys([*objectives, *asked])], others, governed):
        return replace(effects, variations=variations)
    defeats = ((each.winner, *defeat) for each in decisions for defeat in each.ruled_out.items())
    proven = {(group, cause.name): winner for winner, group, cause in defeats if winner and isinstance(cause, Measure)}
    line = serving or list(seen)
    return replace(effects, trend=trend_of(line, ordered, proven) if len(line) > 1 else None)


def by_importance(
    measures: Sequence[Measure],
    asked: Sequence[Measure],
    focus: Sequence[Measure],
    governed: Sequence[Measure] = (),
    *,
    faults: bool,
) -> list[Measure]:
    """Harm, then what was asked for, what the axes govern and what the sweep is about, and speed last.

    A sweep without ``faults`` is about speed, and its outages only repeat the tail of its latency.
    """

    def place(metric: Measure) -> float:
        if metric.built_in in OUTAGES and not faults and metric not in asked:
            return math.inf
        tiers = (
            metric.harm or metric.built_in == UNSERVED,
            metric in asked,
            metric.built_in in (CAPACITY, *STREAMS),
            metric in governed and metric.built_in not in MESSAGES,
            metric in focus and metric.built_in not in SPEED,
            metric.built_in in OUTAGES,
            metric.built_in not in (*SPEED, *MESSAGES),
            metric.built_in == THROUGHPUT,
            metric in focus,
            is_by_kind(metric),
        )
        return (*tiers, True).index(True)

    return sorted(dict.fromkeys([*asked, *governed, *focus, *measures]), key=place)
