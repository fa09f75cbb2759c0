"""The one rule by which a goal, a threshold, a study's constraint and the pytest fixture judge a bound.

"Met" is a claim about the system, so it needs evidence from all trials of a cell together. A percentile, a share, a
throughput or a rate must be shown to lie within its limit. Any other metric, such as an outage, must keep its limit in
every trial. A bound is missed if the evidence lies on the other side, and otherwise the trials cannot tell.
"""

import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import IntEnum

from ..checkers import harm as harms
from ..errors import EXIT_THRESHOLD, EXIT_UNKNOWN, EXIT_VALID
from ..metrics.catalog import ANY_HARM
from ..stats.decision import Frequency
from ..stats.rare import MONTH_S
from ..stats.tallies import Tally
from ..trial import Result
from ..units import plural
from .bounds import Limits
from .disturbance import disturbances_of, undisturbed_values
from .first_leaders import by_first_leader
from .metrics import Measure, Reading, counts
from .percentiles import Pool
from .pooling import Pooled
from .promises import harm_promises, risked_harms
from .sampled_logs import beyond_the_stretches
from .unresolved import OpenBound, Remedy, open_bound, too_little
from .worst_part import in_worst_part

Observed = Callable[[Result], float]
"""How much a trial observed, in the unit per which a rate of events is bounded."""


class Outcome(IntEnum):
    """What the trials say of a goal. The value is the exit code."""

    MET = EXIT_VALID
    OPEN = EXIT_UNKNOWN
    MISSED = EXIT_THRESHOLD

    @classmethod
    def of_all(cls, parts: Iterable[Outcome]) -> Outcome:
        """The outcome of a goal whose parts must all be met. One that is missed decides, even if others are open."""
        return max(parts, default=cls.MET)


@dataclass(frozen=True)
class Finding:
    """What the trials of one cell say of one bound.

    Attributes:
        passes: the estimate meets it. A search goes by that, and it orders the settings while the trials cannot tell.
        doubt: why the trials cannot tell, and what could.
        allowed: the harms for which it misses the bound although no trial had them, each with why it was risked.
        broken: in how many trials it may have been broken, if each had to keep it. Excused trials are left out.
        evidence: what all trials measured together, if the bound is on that. Of a percentile, it counts the requests
            that were slower than the limit.
        case: if the finding is that of the trials with one first leader, that leader's place and these trials.
    """

    passes: bool
    doubt: OpenBound | None = None
    allowed: Mapping[str, str] = field(default_factory=dict)
    broken: Frequency | None = None
    evidence: Pooled | None = None
    case: tuple[str, Sequence[Result]] | None = None

    @property
    def outcome(self) -> Outcome:
        """Whether the bound is met, missed or open."""
        if self.doubt:
            return Outcome.OPEN
        return Outcome.MET if self.passes else Outcome.MISSED


def months_of(trial: Result) -> float:
    """The time that a trial observed, in the unit of a goal's rates."""
    return trial.duration_s / MONTH_S


def judge(
    metric: Measure,
    limits: Limits,
    trials: Sequence[Result],
    *,
    tolerated: float = 0.0,
    observed: Observed | None = None,
) -> Finding:
    """Judge a bound by the trials of one cell. A metric that no trial measured meets none.

    Args:
        metric, limits: the bound.
        trials: of the cell.
        tolerated: the share of trials that may break it. Above 0, each trial is judged alone, whatever the metric.
        observed: if the metric counts events, and the limits are on their rate.
    """
    measured = [each for each in trials if (metric.harm or counts(each)) and metric.read(each) is not None]
    if not measured:
        return Finding(False)
    measured = in_worst_part(metric.name, measured) if metric.harm else measured
    found = None if tolerated or limits.at_most == 0 else _in_each_case(metric, limits, measured, observed)
    if found is not None and found.outcome == Outcome.MISSED:
        found = _unless_disturbed(found, metric, limits, measured, observed)
    found = found or _each_trial(metric, limits, measured, tolerated)
    if found.passes and (names := forbidden(metric.built_in, limits)) and not tolerated:
        risked = risked_harms(trials)
        if allowed := {each: risked[each] for each in names if each in risked}:
            return Finding(False, allowed=allowed)
    if found.outcome != Outcome.MET:
        return found
    if 2 * (void := sum(not counts(each) for each in trials)) > len(trials):
        cause = f"{void} of {plural(len(trials), 'trial')} {'was' if void == 1 else 'were'} void"
        return replace(found, doubt=OpenBound(metric, Reading(*[math.nan] * 3), blind=True, cause=cause))
    return replace(found, doubt=beyond_the_stretches(metric, limits, trials))


def forbidden(column: str, limits: Limits) -> tuple[str, ...]:
    """The harms of which a bound on a built-in column allows none."""
    if limits.at_most != 0:
        return ()
    return tuple(harms.WORDS) if column == ANY_HARM else (column,) * (column in harms.WORDS)


def _unless_disturbed(
    missed: Finding, metric: Measure, limits: Limits, trials: Sequence[Result], observed: Observed | None
) -> Finding:
    """A bound on all trials together is missed only if it also is without those that would have kept it undisturbed."""
    hoped = undisturbed_values(trials, metric)
    broke = {each.seed for each in trials if (found := metric.bounded(each)) and limits.broken(found.value)}
    others = [each for each in trials if each.seed not in broke & hoped.keys() or limits.broken(hoped[each.seed])]
    if len(others) == len(trials):
        return missed
    again = _in_each_case(metric, limits, others, observed) if others else None
    if again is not None and again.outcome == Outcome.MISSED:
        return missed
    return _held_up(metric, trials, plural(len(trials) - len(others), "trial") if others else "every trial")


def _held_up(metric: Measure, trials: Sequence[Result], which: str) -> Finding:
    readings = [found for each in trials if (found := metric.bounded(each)) is not None]
    cause = f"the machine held up {which} for long enough to break it"
    return Finding(False, OpenBound(metric, Reading.over(readings), remedy=Remedy.more(2, trials), cause=cause))


def _each_trial(metric: Measure, limits: Limits, trials: Sequence[Result], tolerated: float) -> Finding:
    """A trial that broke the bound by no more than the machine held it up is excused."""
    readings = [found for each in trials if (found := metric.bounded(each)) is not None]
    marks = disturbances_of(trials, metric)
    delays = [0.0 if each is None or metric.unit != "s" else each.added_s for each in marks]
    kept = [
        reading
        for reading, breaks, delay in zip(readings, limits.breaches(readings), delays, strict=True)
        if not (breaks and delay and limits.at_most is not None and reading.value - delay <= limits.at_most)
    ]
    if not kept:
        return _held_up(metric, trials, "every trial")
    broken = Frequency(int(sum(limits.breaches(kept))), len(kept))
    q = tolerated if limits.at_most is None else 1 - tolerated
    passes, doubt = broken.share <= tolerated, open_bound(metric, limits, kept, trials, q)
    if not passes and not doubt and (refuted := sum(map(limits.refuted, kept))) > tolerated * len(kept):
        broken = Frequency(int(refuted), len(kept))  # the others only had ranges that hold the bound
    return Finding(passes, doubt, broken=broken)


def _in_each_case(
    metric: Measure, limits: Limits, trials: Sequence[Result], observed: Observed | None
) -> Finding | None:
    """A bound must hold whichever server leads, and the share of the trials that each of them led is our own choice."""
    if len(cases := by_first_leader(trials)) == 1:
        return _all_together(metric, limits, trials, observed)
    findings = [_all_together(metric, limits, own, observed) for own in cases.values()]
    known = [replace(each, case=case) for each, case in zip(findings, cases.items(), strict=True) if each]
    if len(known) < len(cases):
        return None
    found = max(known, key=lambda each: (each.outcome, not each.passes, each.doubt.remedy.growth if each.doubt else 0))
    assert found.case is not None
    doubt = found.doubt and replace(found.doubt, remedy=found.doubt.remedy.among(trials), case=found.case[0])
    return replace(found, passes=all(each.passes for each in known), doubt=doubt)


def _all_together(
    metric: Measure, limits: Limits, trials: Sequence[Result], observed: Observed | None
) -> Finding | None:
    """None if the metric has no value over all trials together."""
    if observed is not None:
        parts = [(reading.worst, observed(each)) for each in trials if (reading := metric.read(each))]
        if not (parts := [each for each in parts if each[1] > 0 and math.isfinite(each[0])]):
            return Finding(False)
        return _within(metric, limits, Tally.of(parts, is_share=False).in_bursts(), trials)
    if (pool := metric.pool(trials)) is not None:
        return _of_percentile(metric, limits, pool)
    values = [reading.value for each in trials if (reading := metric.bounded(each)) is not None]
    if (evidence := metric.together(trials, values)) is None:
        return None
    if isinstance(evidence, Tally) and not all(0 < each < 1 for each in limits.given):
        return None  # every share is within 100%, and a share of at least that holds only if it does in every trial
    found = _within(metric, limits, evidence, trials)
    return _of_harm(metric, found, trials) if metric.harm and limits.at_least is None else found


def _within(metric: Measure, limits: Limits, evidence: Pooled, trials: Sequence[Result]) -> Finding:
    passes, most, least = not limits.broken(evidence.estimate), limits.at_most, limits.at_least
    # Evidence that lies on the other side decides, even if a second limit is still open.
    sides = [(each, evidence.shown_below(each), evidence.shown_above(each)) for each in limits.given]
    refuted = any(above if limit == most else below for limit, below, above in sides)
    unshown = [limit for limit, below, above in sides if not (above if limit == least else below)]
    if not unshown or (refuted and not passes):
        return Finding(passes, evidence=evidence)
    return Finding(passes, too_little(metric, evidence, unshown[0], trials), evidence=evidence)


def _of_percentile(metric: Measure, limits: Limits, pool: Pool) -> Finding:
    """A p99 is at most a limit if at most 1% of the requests are slower than that."""
    readings = [reading for each in pool.trials if (reading := metric.bounded(each)) is not None]
    findings = []
    for limit in limits.given:
        # Overload and a closed loop's outage raise a reading above what the trial's requests took.
        unfit = [each.value > max(own, limit) for each, own in zip(readings, pool.values, strict=True)]
        share = Limits(at_most=pool.tolerated) if limit == limits.at_most else Limits(at_least=pool.tolerated)
        findings.append(_within(metric, share, pool.slower_than(limit, unfit), pool.trials))
    found = max(findings, key=lambda each: each.outcome)
    return replace(found, doubt=found.doubt and replace(found.doubt, pool=pool))


def _of_harm(metric: Measure, found: Finding, trials: Sequence[Result]) -> Finding:
    """A harm that the setting rules out needs no observation, and a count that may be too low shows no bound."""
    total = harms.total(each.harm for each in trials)[metric.name]
    if not total.count and harm_promises(trials).get(metric.name) == "":
        return replace(found, doubt=None)
    if found.passes and total.at_least:
        share = total.count / total.of
        cause, advice = "this load can hide that harm", Remedy(advice=total.advice)
        hidden = OpenBound(metric, Reading(share, share, math.inf), blind=True, remedy=advice, cause=cause)
        return replace(found, doubt=hidden)
    return found
