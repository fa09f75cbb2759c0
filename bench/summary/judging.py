"""The one rule by which a goal, a threshold, a study's constraint and the pytest fixture judge a bound."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from enum import IntEnum

from ..checkers.harm import WORDS as HARMS
from ..errors import EXIT_THRESHOLD, EXIT_UNKNOWN, EXIT_VALID
from ..metrics.catalog import ANY_HARM
from ..stats.rare import MONTH_S
from ..trial import Result
from .bounds import EVERY_TRIAL, MEDIAN, Limits
from .metrics import Measure
from .promises import harm_promises
from .sampled_logs import beyond_the_stretches
from .unresolved import OpenBound, open_bound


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
    """What the trials of one setting say of one bound.

    Attributes:
        passes: the estimate meets it. That orders the settings while the trials cannot tell.
        doubt: if the bound lies inside the range of the trials, or the rest of a measured log could break it.
        needed: the trials that it takes to show a share as small as the bound, if there were fewer; otherwise 0.
        allowed: the harms for which it misses the bound although no trial had them, because the setting allows them.
    """

    passes: bool
    doubt: OpenBound | None = None
    needed: int = 0
    allowed: tuple[str, ...] = ()

    @property
    def outcome(self) -> Outcome:
        """Whether the bound is met, missed or open."""
        if self.doubt or self.needed:
            return Outcome.OPEN
        return Outcome.MET if self.passes else Outcome.MISSED


def judge(
    metric: Measure,
    limits: Limits,
    trials: Sequence[Result],
    *,
    tolerated: float | None = None,
    per_month: bool = False,
    avoidable: Collection[str] = (),
) -> Finding:
    """Judge a bound by the trials of one cell. A metric that no trial measured meets none.

    Args:
        metric, limits: the bound.
        trials: of the cell.
        tolerated: the share of trials that may break it. By default none may have too many events, and of any other
            metric the median trial decides. The share of a harm is that over all trials.
        per_month: the limits are events per month, over all trials.
        avoidable: the harms that another setting of the question rules out.
    """
    if (found := metric.of(trials)) is None:
        return Finding(False)
    if per_month:
        months = sum(each.duration_s for each in trials if metric.read(each)) / MONTH_S
        return Finding(not limits.broken(sum(each.worst for each in found.readings) / months))
    readings = metric.against_bounds(trials)
    if tolerated is None:
        tolerated = EVERY_TRIAL if metric.always else MEDIAN
    if metric.pooled or metric.harm:
        passes = not limits.broken(found.worst)
    else:
        passes = limits.met(readings, tolerated)
    if passes and (names := [each for each in forbidden(metric.built_in, limits) if each in avoidable]):
        promises = harm_promises(trials)
        if allowed := tuple(each for each in names if promises.get(each)):
            return Finding(False, allowed=allowed)
    # The cases of one trial need not be independent, so it takes 50 trials to see a script's share of 2%.
    needed = math.ceil(1 / limits.at_most) if metric.pooled and passes and limits.at_most else 0
    doubt = open_bound(metric, limits, trials, tolerated if limits.at_most is None else 1 - tolerated)
    if passes and doubt is None:
        doubt = beyond_the_stretches(metric, limits, trials)
    return Finding(passes, doubt, needed if len(readings) < needed else 0)


def forbidden(column: str, limits: Limits) -> tuple[str, ...]:
    """The harms of which a bound on a built-in column allows none."""
    if limits.at_most != 0:
        return ()
    return tuple(HARMS) if column == ANY_HARM else (column,) * (column in HARMS)


def ruled_out_by(settings: Iterable[Sequence[Result]]) -> set[str]:
    """The harms that any of these settings, each given by its trials, promises not to do."""
    return {name for trials in settings for name, reason in harm_promises(trials).items() if not reason}
