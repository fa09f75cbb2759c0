"""What the first screen says about the machines: only what could have changed a number that it shows."""

from collections.abc import Sequence

from ...assessment import bias
from ...results.result import SweepResult
from ...summary import Group, Measure, Summary
from ...summary.cells import groups_of
from ...summary.disturbance import disturbances_of
from ...summary.sweeps import measures_of
from ...trial import Result
from ...trial.burst import of_throughput
from ...units import listed, plural
from ..tables import model

CAUSES = {
    "timer_lateness_p99_s": "late timers",
    "link_lateness": "late links",
    "relay_cpu": "a saturated relay",
    "relay_dropped": "packets that a relay dropped",
    "generator_lateness_p99_s": "requests sent late",
    "generator_cpu": "a saturated load generator",
    "harness_cpu": "the CPU use of the harness",
    "harness_bound": "the message rate of the harness",
    "cpu": "saturated cores",
    "unreserved": "other work that held the cluster's CPUs",
    "steal": "CPU steal",
    "throttled": "a CPU quota",
    "gc_pause_max_s": "garbage collection",
    "gc_pause_total_s": "garbage collection",
}
"""Those of :func:`bench.assessment.bias.doubts` that distort a trial's throughput or latency."""
LIMITS = ("generator_cpu", "harness_cpu", "harness_bound", "cpu", "unreserved", "relay_cpu", "relay_dropped")
"""Those of them that are no delay, but a lack of resources throughout the trial."""


def disturbances(trial: Result) -> list[str]:
    """The keys of :data:`CAUSES` that apply to a trial, whatever their size."""
    found = [doubt.subject for doubt in bias.doubts(trial) if doubt.subject in CAUSES]
    # The latest 1% of the requests cannot move the median, so here they are compared with the p99.
    harmless = min(bias.TIMER_S, bias.LATE_SHARE * (trial.latency_s.p99 or float("inf")))
    if trial.bias is not None and trial.bias.generator_lateness_p99_s <= harmless:
        return [subject for subject in found if subject != "generator_lateness_p99_s"]
    return found


def _limits(trial: Result) -> list[str]:
    """What limited the load whose latencies the trial has. After a burst, the floor bounds only that."""
    found = (each for each in disturbances(trial) if each != "harness_bound" or trial.burst is None)
    return [CAUSES[subject] for subject in found if subject in LIMITS]


def disturbed_trials(group: Group, measures: Sequence[Measure]) -> list[Result]:
    """The trials of a row in which the machine could have changed one of these metrics. All marks count these."""
    return [
        trial
        for cell in group.parts
        for trial, *found in zip(cell.trials, *(disturbances_of(cell.trials, each) for each in measures), strict=True)
        if any(found) or _limits(trial)
    ]


def count_disturbed(result: SweepResult, measures: Sequence[Measure] = ()) -> int:
    """The number of trials that the :func:`cautions` on the same metrics are about."""
    groups = _live_groups(result)
    return sum(len(disturbed_trials(group, measures or measures_of(groups))) for group in groups)


def further_metrics(groups: Sequence[Group], columns: Sequence[Measure], named: Sequence[Measure]) -> str:
    """A sentence for a table with more ``columns`` than the cautions have ``named``, if any of those was disturbed."""
    cells, names = [cell for group in groups for cell in group.parts], {each.name for each in named}
    others = (each for each in columns if each.name not in names)
    titles = [each.title for each in others if any(any(disturbances_of(cell.trials, each)) for cell in cells)]
    return f"The machine may have changed the {listed(titles)} of disturbed trials." if titles else ""


def _live_groups(result: SweepResult) -> list[Group]:
    return [group for group in groups_of(result) if group.runtime == "ray"]


def deciding(summary: Summary) -> list[Measure]:
    """The metrics on which the answer rests: those of its effects and of its choice."""
    bounded = {summary.goal.columns[each.key] for each in summary.goal.bounds}
    ranked = (metric for each in summary.decisions for metric in each.deciding)
    limited = (each for each in summary.measures if each.name in bounded)
    return [*dict.fromkeys([*summary.effects.metrics, *summary.effects.excused, *ranked, *limited])]


def cautions(result: SweepResult, measures: Sequence[Measure] = ()) -> list[str]:
    """Which metrics the machine may have changed, in how many trials, and by what."""
    groups = _live_groups(result)
    trials = [each for group in groups for each in group.trials]
    said = [*_held_up(groups, measures or measures_of(groups)), *_limited(trials), *_limited_bursts(trials)]
    if said:
        said[-1] += " Use idle hosts, more cores or less load."
    return said


def _held_up(groups: Sequence[Group], measures: Sequence[Measure]) -> list[str]:
    found = [
        ((id(group), at), metric, delay)
        for metric in measures
        for group in groups
        for at, delay in enumerate(disturbances_of(group.trials, metric))
        if delay is not None
    ]
    if not found:
        return []
    which = _which(len({trial for trial, _, _ in found}), sum(len(group.trials) for group in groups))
    causes = listed([*dict.fromkeys(delay.cause for _, _, delay in found)])
    longest = model.seconds_text(max(delay.delay_s for _, _, delay in found))
    titles = [*dict.fromkeys(metric.title for _, metric, _ in found)]
    metrics = f"{'this metric' if len(titles) == 1 else 'these metrics'}: {listed(titles)}"
    return [f"{which} disturbed by {causes}, for up to {longest}. That may have changed {metrics}."]


def _limited(trials: Sequence[Result]) -> list[str]:
    if not (found := [limits for each in trials if (limits := _limits(each))]):
        return []
    causes = listed([*dict.fromkeys(cause for each in found for cause in each)])
    return [f"{_which(len(found), len(trials))} disturbed by {causes}, which may limit throughput and raise latency."]


def _limited_bursts(trials: Sequence[Result]) -> list[str]:
    if not (found := [limits for each in trials if each.burst and (limits := _limits(of_throughput(each)))]):
        return []
    causes = listed([*dict.fromkeys(cause for each in found for cause in each)])
    return [f"In {len(found)} of {plural(len(trials), 'live trial')}, the burst may have been limited by {causes}."]


def _which(count: int, of: int) -> str:
    return "The trial was" if of == 1 else f"{count} of {of} live trials {'was' if count == 1 else 'were'}"
