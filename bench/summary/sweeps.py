"""Summarizes a sweep: chooses the metrics for its table, and the best setting under each of its conditions.

:func:`summarize` takes the stored rows and returns a :class:`Summary`, which :mod:`bench.report` puts into words,
tables and plots. A running sweep also calls it, to find the cells that need more trials.

- A *group* is the trials of one cell in one runtime, and is one row of the table. A *measure* is a metric as a column.
- A *setting* is what the user can choose: a protocol with its parameters and its number of nodes. A *condition* is an
  axis that the user must live with: the load, the network or the faults.
- The *goal* (``--want``) has *bounds* that a setting must meet, and objectives by which settings are ranked.
- A *decision* compares the settings under one combination of conditions (:mod:`.choice`). Its *leader* is the best
  setting so far, and its *form* says whether the trials prove that.
- The *finalists* are the best simulated settings, if only those got live trials (:mod:`.finalists`).
- An *effect* is how a metric changes along an axis (:mod:`.effects`), or with each of several (:mod:`.axes`).
"""

import math
import weakref
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import zip_longest
from typing import Any

from ..checkers import harm as harms
from ..errors import UsageError
from ..faults.spec import LOAD_CHANGES
from ..metrics.catalog import BUSIEST, CATCH_UP, FELL_BEHIND, LONGEST_OUTAGE, LOSS, OUTAGE, THROUGHPUT, UNSERVED
from ..metrics.grammar import combination_of
from ..metrics.longest_outage import had_fault
from ..results.decision import Ruling
from ..results.grid import Point
from ..results.result import SweepResult
from ..results.store import Description
from ..stats.contest import DECIDED, EQUAL, UNDECIDED, Form
from ..stats.decision import is_above
from ..subject import subject_of
from ..trial import Result
from ..trial.capacity import CAPACITY
from ..workload.loads import kind_of
from .cells import Group, conditions_of, groups_of, leading, settings_of, split_by
from .choice import Decision, decide
from .effects import OUTAGES, SPEED, Effects, effects_of
from .focus import MESSAGES, descriptive_metrics, detector_titles, focus_of, governed, with_medians
from .goals import Goal, goal_of
from .judging import Outcome
from .metrics import Measure, Reading, columns_named, measure, script_measure
from .outcomes import IN_THE_MEDIAN, outcomes_of
from .service import RECOVERS, service_of

PARTIAL_OUTAGES = ("write_outage_s", "read_outage_s", LONGEST_OUTAGE)
HIDDEN = 3.0
"""A partial outage gets a column if it exceeds this multiple of the total outage. Retries explain a shorter one."""
NOTABLE_LOSS = 0.1
"""If faults cost at least this share of the throughput, the table also shows metrics for the time of the faults."""
MOST_COMPUTED = 4
"""The maximum number of metrics that the table shows by default for a sweep with ``compute``."""


@dataclass(frozen=True)
class Summary:
    """The table of a sweep's cells and metrics, and the decisions that follow from it.

    Attributes:
        groups: the trials of each cell and runtime. ``group.estimate(measure)`` is one number of the table.
        measures: the metrics that matter in these trials.
        ranking: the metrics by which settings are ranked, the most important first.
        goal: what the user asked for with ``--want``.
        unjudged: the goal's objectives for which no cell has a usable value. They are left out of the ranking.
        asked: the metrics of ``--show``, and ``governed``: those that the axes govern.
        command: the command line of a sweep without a script; otherwise empty.
        raced: whether ``--decide`` was given.
        by_setting: for a sweep with ``choose``, a second summary with one group per setting, which makes the decisions.
        untried: the number of cells without any trial, as when the budget ran out.
        script_metric: the column of a script's ``metric``, if it names one.
        own_table: whether a script has named all metrics of the first table.
        declared: the metrics that the script's parts and models name, without those of parts that did not run.
        noun, verb: what the answer calls a group, and how it begins if it is decided. A study has others.
        most_finalists, finalists: the number of ``--finalists``, and the cells that were chosen; None until they are.
        simulated_only, live_only: with finalists, a summary of the groups of each runtime. The answer rests on the
            live one, which is None until two finalists, or the only one, have a complete trial.
        conditions: the axes that are conditions, where the groups are too few to tell them from the settings.
    """

    groups: tuple[Group, ...]
    measures: tuple[Measure, ...]
    ranking: tuple[Measure, ...]
    goal: Goal
    unjudged: tuple[Measure, ...] = ()
    asked: tuple[Measure, ...] = ()
    command: str = ""
    raced: bool = False
    by_setting: Summary | None = None
    untried: int = 0
    script_metric: Sequence[str] = ()
    own_table: bool = False
    declared: tuple[Measure, ...] = ()
    noun: str = "setting"
    verb: str = "Choose"
    governed: tuple[Measure, ...] = ()
    most_finalists: int = 0
    finalists: tuple[Point, ...] | None = None
    simulated_only: Summary | None = None
    live_only: Summary | None = None
    conditions: tuple[str, ...] | None = None

    @property
    def answering(self) -> Summary:
        """The summary that the answer and the first table are about: of the finalists, the settings, or this one."""
        return self.live_only.answering if self.live_only else self.by_setting or self

    @property
    def asks_for_choice(self) -> bool:
        """Whether the user or the script wants to be told a setting."""
        return self.has_goal or self.raced or self.of_settings or bool(self.most_finalists)

    @property
    def untried_finalists(self) -> int:
        """The number of finalists without a live trial, as when the budget ran out."""
        tried = [group.cell for group in self.groups if group.runtime == "ray"]
        return sum(point not in tried for point in self.finalists or ())

    @property
    def of_settings(self) -> bool:
        """Whether each group is a setting that stands for several cells, as in another summary's ``by_setting``."""
        return any(group.cells for group in self.groups)

    @property
    def has_goal(self) -> bool:
        """Whether the user gave a bound or an objective with ``--want``."""
        return bool(self.goal.bounds or self.goal.order)

    @property
    def choice_first(self) -> bool:
        """Whether the user asked for a choice. Otherwise the answer has only the effects, and names no winner."""
        return bool(self.decisions) and self.asks_for_choice

    @cached_property
    def columns(self) -> tuple[Measure, ...]:
        """The metrics of the full table: ``measures``, and others that describe the cells and decide nothing."""
        if self.of_settings:  # a setting shows its worst condition, which is of use only for the metrics asked for
            return self.measures
        trials, known = [each for group in self.groups for each in group.trials], {each.name for each in self.measures}
        names = descriptive_metrics(self.groups, [each.groups for each in self.decisions])
        return (*self.measures, *(script_measure(name, trials) for name in names if name not in known))

    @cached_property
    def focus(self) -> list[Measure]:
        """The columns that the sweep is about: a script's ``metric``, or else those of its protocols or workload."""
        names = self.script_metric or focus_of([each for group in self.groups for each in group.trials])
        # The value of each server says more than that of the busiest.
        shown = {found.quantity for each in self.governed if (found := combination_of(each.name)) and found.server}
        names = [name for name in names if getattr(combination_of(name), "quantity", "") not in shown]
        return [each for name in names for each in self.measures if each.name == name]

    @cached_property
    def relevant(self) -> list[Measure]:
        """The columns of the first screen. Speed and outages are left out if the workload has metrics of its own."""
        named = {each.name for each in (*self.asked, *self.governed, *self.focus, *self.ranking)}
        named.update(self.goal.columns.values())
        if self.script_metric:  # a script has said what it is about, and only what users lost is added
            return [each for each in self.columns if each.name in named - self._standard or _is_loss(each)]
        own_purpose = _workload_metrics([each for group in self.groups for each in group.trials])
        left_out = (*SPEED, *OUTAGES) if own_purpose else ("write_outage_s", "read_outage_s")
        return [each for each in self.columns if each.name in named or each.built_in not in left_out]

    @property
    def unmeasured(self) -> list[Measure]:
        """The metrics that were asked for, or that a part or a model names, and that no trial measured."""
        named = dict.fromkeys([*self.asked, *self.declared])
        return [each for each in named if not any(group.estimate(each) for group in self.groups)]

    @property
    def predicted(self) -> list[Measure]:
        """The metrics for which a paper or a formula predicts a value."""
        names = {name for group in self.groups for name, _ in group.expected}
        return [each for each in self.measures if each.name in names]

    @property
    def _standard(self) -> set[str]:
        """The ranking's metrics that nobody asked for. They only break ties in a script's own metric."""
        declared = {*self.script_metric, *(each.name for each in self.asked), *self.goal.columns.values()}
        return {each.name for each in self.ranking} - declared

    @cached_property
    def effects(self) -> Effects:
        """How the axes change the metrics. A summary of settings has none, because each stands for several cells.

        Nor do finalists, which form no grid.
        """
        if self.of_settings or self.live_only or self.conditions is not None:
            return Effects()
        if self.own_table and not self.script_metric:  # a sentence is about the table below it, and about losses
            losses = [each for each in self.relevant if _is_loss(each)]
            return effects_of(self.leading, losses, self.asked, (), self.decisions)
        ranked = [] if self.script_metric else self.ranking
        bounded = [each for each in self.measures if each.limited and not each.harm]
        objectives = self.ranking if self.goal.order else bounded or self.focus * bool(self.script_metric)
        measures = [*ranked, *self.relevant]
        return effects_of(self.leading, measures, self.asked, self.focus, self.decisions, self.governed, objectives)

    @property
    def headline(self) -> list[Measure]:
        """The metrics that the answer is about, beginning with that of its first sentence."""
        wanted = [each for each in self.measures if each.name in self.goal.columns.values()]
        merits = [metric for each in self.decisions for metric in each.merits[-1:]]
        chosen, changed = [*merits[:1], *wanted], self.effects.metrics
        about = [] if self.asked else [each for each in (*self.governed, *self.focus)[:1] if self._leads(each)]
        ordered = [*chosen, *changed] if self.choice_first else [*about, *changed, *self.asked, *self.focus, *chosen]
        return list({each.name: each for each in (*ordered, *self.ranking[:1])}.values())

    def _leads(self, metric: Measure) -> bool:
        """Return whether a metric of the focus opens the answer. It does if it varies between cells and is no speed."""
        values = [found.value for group in self.leading if (found := group.estimate(metric))]
        return metric.built_in not in (*SPEED, *MESSAGES) and bool(values) and is_above(max(values), min(values))

    @cached_property
    def leading(self) -> list[Group]:
        """The groups on which the answer is based. They all have the same runtime."""
        return leading(self.live_only.groups if self.live_only else self.groups)

    @cached_property
    def decisions(self) -> tuple[Decision, ...]:
        """One decision for each combination of conditions that has several settings or a bound to meet."""
        return self.decisions_in(self.leading[0].runtime) if self.leading else ()

    @cached_property
    def simulated(self) -> tuple[Decision, ...]:
        """The decisions from the simulated trials alone, if the answer is based on live trials."""
        return self.decisions_in("sim") if self.leading and self.leading[0].runtime != "sim" else ()

    def decisions_in(self, runtime: str) -> tuple[Decision, ...]:
        """Return the decisions from the trials of one runtime. Live and simulated trials are never pooled."""
        if (own := self.by_setting if runtime == "sim" else self.live_only or self.by_setting) is not None:
            return own.decisions_in(runtime)
        if self.own_table and not self.asks_for_choice:
            return ()  # the script asks about effects
        # Void cells take part, so that a setting that failed under one condition is not recommended under all.
        cells = [group for group in self.groups if group.runtime == runtime]
        conditions = conditions_of(cells) if self.conditions is None else self.conditions
        if self.goal.order and cells and not self.of_settings and len(conditions) == len(cells[0].point):
            conditions = ()  # every axis is a condition, so the goal chooses among them, such as the highest rate
        parts = [part for part in split_by(conditions, cells) if len(part) > 1 or self.goal.bounds]
        decisions = (
            decide(
                {name: part[0].point[name] for name in conditions},
                part,
                self.ranking,
                self.goal,
                len(parts),
                self.measures,
            )
            for part in parts
        )
        return tuple(replace(each, asked=self.asked) for each in decisions)

    def stored(self, trials: int) -> Ruling:
        """Return the decisions in the form in which they are stored. ``trials`` is the sweep's number of trials."""
        runtime = self.leading[0].runtime if self.leading else ""
        decisions = tuple(each.stored() for each in self.decisions)
        return Ruling(trials=trials, runtime=runtime, form=self.form, decisions=decisions)

    @property
    def winner(self) -> Group | None:
        """The best cell, even if it is the only one or the answer is not decided (see :attr:`form`).

        It is None if every cell was excluded, or if there are several conditions, each with its own best cell.
        """
        if self.answering is not self:
            return self.answering.winner
        if not self.decisions and len(self.leading) == 1:
            return decide({}, self.leading, self.ranking, self.goal).winner
        return self.decisions[0].winner if len(self.decisions) == 1 else None

    @property
    def best(self) -> list[Group]:
        """The leader under each condition, and then their nearest rivals. What must leave out cells keeps these."""
        ranks = ([*filter(None, [each.winner]), *each.rivals] for each in self.decisions)
        return [group for rank in zip_longest(*ranks) for group in rank if group is not None]

    @property
    def form(self) -> Form | None:
        """``decided``, ``equal`` or ``undecided``, or None if there are no settings to choose from.

        With several conditions, it is the least conclusive of their forms.
        """
        forms = {each.form for each in self.decisions if len(each.groups) > 1}
        weakest: tuple[Form, ...] = (UNDECIDED, EQUAL, DECIDED)
        return next((each for each in weakest if each in forms), None)

    @property
    def outcome(self) -> Outcome:
        """Whether the leader meets the user's bounds under every condition, misses them, or the trials cannot tell."""
        if not self.goal.bounds:
            return Outcome.MET
        if self.untried or self.untried_finalists or not self.decisions:
            return Outcome.OPEN
        return Outcome.of_all(each.outcome for each in self.decisions)

    @property
    def goal_met(self) -> bool:
        """Whether the trials show that the user's bounds are met; True without bounds."""
        return self.outcome == Outcome.MET


_SUMMARIES: dict[int, Summary] = {}
"""The cache of :func:`summarize`, by the ``id`` of each result that is still in use."""


def summarize(result: SweepResult) -> Summary:
    """Return the summary of a sweep, whether or not it has a script."""
    # Every part of a report calls this, and a result never changes. The key is its id, as a hash would read all trials.
    if id(result) not in _SUMMARIES:
        _SUMMARIES[id(result)] = _with_finalists(_summary_of(result), result.description)
        weakref.finalize(result, _SUMMARIES.pop, id(result))
    return _SUMMARIES[id(result)]


def _with_finalists(summary: Summary, description: Description) -> Summary:
    """Add the summary of each runtime, so that no finalist's live number is compared with a simulated one."""
    if not description.most_finalists:
        return summary
    finalists = description.finalist_cells or ()

    def only(whole: Summary, runtime: str, **changes: Any) -> Summary:
        groups = tuple(group for group in whole.groups if group.runtime == runtime)
        if runtime == "ray":  # an earlier invocation may have had other finalists
            groups = tuple(group for group in groups if any(part.cell in finalists for part in group.parts))
            changes["conditions"] = conditions_of([group for group in whole.groups if group.runtime == "sim"])
        by_setting = whole.by_setting and only(whole.by_setting, runtime, **changes)
        return replace(
            whole, groups=groups, by_setting=by_setting, most_finalists=description.most_finalists, **changes
        )

    live = only(summary, "ray", noun="finalist")
    # One finalist would be recommended only because it ran first.
    can_answer = len(live.leading) >= max(1, min(2, len(finalists)))
    return replace(
        summary,
        most_finalists=description.most_finalists,
        finalists=description.finalist_cells,
        simulated_only=only(summary, "sim"),
        live_only=live if can_answer else None,
    )


def _summary_of(result: SweepResult) -> Summary:
    description, groups = result.description, groups_of(result)
    trials = [each for group in groups for each in group.trials]
    has_metric = not description.command or result.study is not None
    script_metric = [description.metric] * (has_metric and description.metric != OUTAGE)
    measured = {name for each in trials for name in (*each.figures, *each.unmeasured)} if description.want else ()
    own = {*measured, *description.titles, *description.shares}  # a part of the grid may measure only some
    titles = {**detector_titles(trials), **description.titles}
    goal = goal_of(description.want, own).with_own(titles, description.shares, description.maximised)
    of_parts = [name for part in description.parts for name in part.show]
    predicted = [name for group in groups for name, _ in group.expected]
    of_axes = [] if script_metric or description.own_table else governed(groups)  # a script has chosen its metrics
    named = [*script_metric, *goal.columns.values(), *description.shown, *of_parts, *predicted]
    measures = measures_of(groups, [*named, *of_axes])
    measures = tuple(goal.measure(each.name, trials) for each in measures)
    wanted = [goal.measure(goal.columns[key], trials) for key in goal.order]
    unjudged = [each for each in wanted if all(each.cost(group.estimate(each)) == math.inf for group in groups)]
    default = [
        goal.measure(name, trials) for name in dict.fromkeys([*script_metric, *_default_ranking(trials, measures)])
    ]
    ranking = [each for each in wanted if each not in unjudged] or default
    shown = columns_named(description.shown, trials)
    asked = tuple(each for name in dict.fromkeys(shown) for each in measures if each.name == name)
    command = description.command and (description.resume or description.command)
    cells = Summary(tuple(groups), measures, tuple(ranking), goal, tuple(unjudged), asked, command, description.decide)
    cells = replace(cells, governed=tuple(each for name in of_axes for each in measures if each.name == name))
    tried = {cell for cell, _ in result.judged.in_cells()}
    cells = replace(cells, untried=len(result.judged.description.points) - len(tried))
    cells = replace(cells, script_metric=tuple(columns_named(script_metric, trials)), own_table=description.own_table)
    ran = [part for part in description.parts if any(part.has(dict(group.cell)) for group in groups)]
    declared = set(predicted).difference(columns_named(of_parts, trials))
    declared.update(columns_named((name for part in ran for name in part.show), trials))
    cells = replace(cells, declared=tuple(each for each in measures if each.name in declared))
    if not (settings := settings_of(groups, description.choose, description.points)):
        return cells
    named = [*dict.fromkeys([*goal.columns.values(), *(each.name for each in (*ranking, *asked))])]
    harmed = [each for each in measures if each.harm and each.name not in (*named, *goal.allowed)]
    of_settings = (*(goal.measure(name, trials) for name in named), *harmed)
    return replace(cells, by_setting=replace(cells, groups=tuple(settings), measures=of_settings, governed=()))


def measures_of(groups: Sequence[Group], more: Sequence[str] = ()) -> tuple[Measure, ...]:
    """Return the table's metrics: the standard ones, the columns in ``more``, and each kind of harm that occurred."""
    trials = [each for group in groups for each in group.trials]
    more = columns_named(more, trials)
    if any(each.protocol for each in trials):
        searched = CAPACITY in more or any(each.capacity for each in trials)
        names = [CAPACITY if searched else THROUGHPUT, "p50_s", "p99_s", *with_medians(focus_of(trials))]
        names += [BUSIEST] * (searched and any("busiest_node_utilization" in each.metrics for each in trials))
        outages = [found for group in groups if (found := group.estimate(measure(OUTAGE)))]
        names += [OUTAGE] * (any(map(had_fault, trials)) or any(each.best for e in outages for each in e.readings))
        names += [name for name in PARTIAL_OUTAGES if any(_hides_outage(group, name) for group in groups)]
        surged = any(each.faults and all(fault.kind in LOAD_CHANGES for fault in each.faults) for each in trials)
        names += [f"during_{THROUGHPUT}", "during_p99_s"] * surged
        names += [FELL_BEHIND] * any(FELL_BEHIND in each.metrics for each in trials)
        names += [LOSS, "during_p50_s"] * any(map(_loses_throughput, groups))
        names += [CATCH_UP] * any(CATCH_UP in each.metrics for each in trials)
        names += _workload_metrics(trials)
        names += [name for name in IN_THE_MEDIAN if name not in (UNSERVED, *more) and _separates_cells(groups, name)]
        names += [UNSERVED] * any(each.latency_s.censored for group in groups for each in group.counted)
    else:
        computed = dict.fromkeys(name for each in trials for name in each.figures if "." not in name)
        names = [*dict.fromkeys([*more[:1], *computed])][:MOST_COMPUTED]
    done = harms.done(harms.total(each.harm for each in trials))
    names = [*names, *(name for name in more if name not in done), *done]
    return tuple(script_measure(name, trials) for name in dict.fromkeys(names))


def _is_loss(metric: Measure) -> bool:
    """Return whether a metric counts harm or another bad outcome for users."""
    return metric.harm or metric.built_in in IN_THE_MEDIAN


def _separates_cells(groups: Sequence[Group], column: str) -> bool:
    """Return whether the median trial has this bad outcome in some cells but not in others."""
    if not any(each.metrics.get(column) for group in groups for each in group.trials):
        return False
    return len({outcomes_of(group.trials)[column] for group in groups}) > 1


def _workload_metrics(trials: Sequence[Result]) -> list[str]:
    """Return the measured metrics by which the workload asks to be ranked, if all trials agree on them."""
    specs = {(each.protocol, each.spec.workload.kind): each.spec for each in trials}.values()
    try:
        declared = {kind_of(spec.workload, subject_of(spec.protocol).family).ranked_by for spec in specs}
    except UsageError:  # the protocol of a stored run may not be installed
        return []
    return [name for name in declared.pop() if any(map(measure(name).read, trials))] if len(declared) == 1 else []


def _loses_throughput(group: Group) -> bool:
    """Return whether throughput fell during the faults in most trials. In a closed loop, the fall must exceed noise.

    If the service recovered under a fault that lasts to the end, the loss is only the outage over the rest of the load.
    """
    faults = [(fault, trial.spec.duration) for trial in group.counted for fault in trial.faults]
    if all(fault.end is None or fault.end >= end for fault, end in faults) and service_of(group) == RECOVERS:
        return False

    def loses(trial: Result) -> bool:
        phases = trial.fault_phases
        if phases is None or phases.throughput_loss is None:
            return False
        counts_requests = not trial.spec.workload.closed and trial.metrics_version > 1
        if counts_requests or not phases.before.throughput_ops_s:
            return phases.throughput_loss >= NOTABLE_LOSS
        expected = (phases.before.throughput_ops_s * each.length_s for each in (phases.before, phases.during))
        deviation = math.sqrt(sum(1 / count for count in expected))
        return phases.throughput_loss >= max(NOTABLE_LOSS, min(0.5, 3 * deviation))

    return 2 * sum(map(loses, group.counted)) > len(group.counted)


def _hides_outage(group: Group, column: str) -> bool:
    """Return whether, in most trials, some requests waited much longer than the total outage lasted."""

    def hides(part: Reading | None, whole: Reading | None, longest: Reading | None) -> bool:
        if part is None or whole is None or longest is None:
            return False
        return min(part.best, longest.best) > HIDDEN * whole.value

    readings = (group.readings(measure(name)) for name in (column, OUTAGE, LONGEST_OUTAGE))
    return 2 * sum(map(hides, *readings)) > len(group.counted)


def _default_ranking(trials: Sequence[Result], measures: Sequence[Measure]) -> list[str]:
    """Return the metrics that rank the settings if the user gives no goal.

    A sweep with ``compute`` uses its first metric, and a workload may declare its own. A capacity search uses capacity
    and then the outage. Other sweeps use the outage, then the throughput of a closed loop or a burst, then latency.
    """
    if not any(each.protocol for each in trials):
        return [each.name for each in measures[:1]]
    if declared := _workload_metrics(trials):
        return declared
    names = [each.built_in for each in measures]
    outage = [name for name in (LONGEST_OUTAGE, OUTAGE) if name in names][:1]
    closed = all(each.spec.workload.closed or each.spec.burst for each in trials)
    # If two cells leave too many requests unserved to have a p99, the share of unserved requests ranks them.
    latency = ["p99_s", *[UNSERVED] * (UNSERVED in names), "p50_s"]
    if CAPACITY in names:  # latency is measured at each cell's own capacity, which favours the slower cell
        return [CAPACITY, *outage]
    return [*outage, *[THROUGHPUT] * closed, *latency]
