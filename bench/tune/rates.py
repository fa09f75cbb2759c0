"""Bounds on what is rare: on a rate over all trials, or on one that follows from the stalls that were measured."""

from __future__ import annotations

import math
from collections.abc import Sequence

from ..stats.rare import Often, at_most, counted
from .declarations import Constraint
from .log import Measurement
from .study import SEEN

MOST = 9.0
"""Orders of magnitude beyond a bound: more make no difference."""


def pooled(found: Sequence[Measurement], constraint: Constraint) -> Often | None:
    """The rate over all trials in which it was observed; None without any.

    Events of one trial share its luck, so the interval is the wider of two: of events that come independently, and of
    the scatter between trials.
    """
    both = [(each.figure(constraint.name), each.figure(constraint.name + SEEN)) for each in found]
    both = [(rate, seen) for rate, seen in both if math.isfinite(rate) and seen > 0]
    observed = sum(seen for _, seen in both)
    if not both:
        return None
    events = sum(rate * seen for rate, seen in both)
    mean = events / observed
    if events <= 0:
        return Often(rate=0.0, low=0.0, high=at_most(observed), seen=0, bound=at_most(observed))
    low, high = counted(events, observed)
    scatter = 1.96 * math.sqrt(sum((seen * (rate - mean)) ** 2 for rate, seen in both)) / observed
    return Often(
        rate=mean, low=max(0.0, min(low, mean - scatter)), high=max(high, mean + scatter), seen=max(1, round(events))
    )


def rate_of(found: Sequence[Measurement], constraint: Constraint) -> float | None:
    """The rate that a constraint bounds, of one candidate; None where it bounds each trial, or nothing was observed."""
    if constraint.computed is not None:
        return constraint.computed(found[0].point) if found else None
    if constraint.seen is None:
        return None
    rate = pooled(found, constraint)
    return None if rate is None else rate.rate


def over(rate: float, constraint: Constraint) -> float:
    """How far a rate is beyond its bound, by order of magnitude: above 0 it is broken."""
    if not constraint.broken(rate):
        return 0.0
    return min(MOST, max(1e-9, math.log10(rate / constraint.at_most))) if constraint.at_most else 1.0


def beyond_doubt(found: Sequence[Measurement], constraint: Constraint) -> bool:
    """Whether a rate over trials lies above its bound even at the lower end of its interval."""
    rate = pooled(found, constraint) if constraint.seen is not None else None
    return rate is not None and constraint.broken(rate.low)
