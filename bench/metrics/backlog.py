"""Whether a system falls ever further behind an open loop. Times are ns from the start of the load."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from itertools import pairwise

import numpy as np

from ..faults.spec import LOAD_CHANGES, FaultRecord
from ..history import OK, History
from ..trial import Trial
from ..trial.record import RunRecord

PARTS = 4
"""The backlog must grow from each part of the period to the next, which a single stall does not explain."""
LEAST_GROWTH = 10
"""Requests. With fewer, chance decides."""
SLOWER = 1.5
"""The last part's response must be this multiple of the first part's."""
QUANTILES = ((0.5, 0.75), (0.9, 1.0))
"""Of the responses that are compared, and of those without a backlog. If one of several servers is overloaded, the
others keep the median low."""
SHORTEST_WINDOW = 2_000_000_000
"""A collapse may begin late, so windows of this length, twice this length and so on are examined too."""
WINDOW_LENGTHS = 4


def overloaded(trial: Trial, record: RunRecord) -> bool:
    """Whether the backlog of an open loop grows before the first fault, or after the last one, or a surge left one.

    Random faults are there to find bugs, and a backlog that they leave behind may be one, such as a storm of retries.
    """
    if trial.workload.rate is None:
        return False
    end = record.load_end or trial.duration
    changes = [at for fault in record.faults for at in (fault.start, fault.end) if at is not None and at < end]
    if record.shed and not changes and _serves_at_the_end(record.history, end):
        return True  # its backlog stopped growing only because it had reached the limit on requests in flight
    periods = [(0, min(changes, default=end))]
    if changes and trial.nemesis is None:
        periods.append((max(changes), end))
    if any(backlog_grows(record.history, *period) for period in periods):
        return True
    return never_drained(record.history, record.faults, end)


def _serves_at_the_end(history: History, end: int) -> bool:
    """Whether the last part of the load had an answer. A system that has stopped is not overloaded, but stuck."""
    answered = history.completed[history.outcome == OK]
    return bool(((answered >= end - end // PARTS) & (answered <= end)).any())


def never_drained(history: History, faults: Sequence[FaultRecord], end: int) -> bool:
    """Whether a surge or a ramp built a backlog that was still there when the load ended.

    The backlog is the number of open requests that have already taken longer than normal, so a higher rate alone is
    none. If another fault was in force after it began, it may be that fault's, and does not count.
    """
    changes = [(each.start, each.end or end) for each in faults if each.kind in LOAD_CHANGES]
    if not changes or len(history) < PARTS * PARTS:
        return False
    took = (history.completed - history.intended)[np.argsort(history.intended, kind="stable")]
    calm = max(PARTS * PARTS, int(np.count_nonzero(history.intended < min(each.start for each in faults))))
    normal = round(SLOWER * min(end, int(np.quantile(took[:calm], 0.9, method="lower"))))
    slow = history.completed - history.intended > normal
    since, until = np.sort(history.intended[slow] + normal), np.sort(history.completed[slow])
    times = np.sort(np.concatenate((since[since < end], until[until < end], [0, end])))
    backlog = np.searchsorted(since, times, "right") - np.searchsorted(until, times, "right")
    last_clear = int(np.flatnonzero(backlog <= LEAST_GROWTH).max(initial=0))
    began = int(times[last_clear])
    if any(each.kind not in LOAD_CHANGES and (each.end is None or each.end >= began - normal) for each in faults):
        return False
    return any(
        start <= began <= stop + normal
        and backlog[last_clear:].max() > max(LEAST_GROWTH, 2 * math.sqrt(_arrivals(history, began, stop)))
        for start, stop in changes
    )


def _arrivals(history: History, start: int, end: int) -> int:
    return int(np.count_nonzero((history.intended >= start) & (history.intended < end)))


def backlog_grows(history: History, start: int, end: int) -> bool:
    """Whether ever more requests waited, for ever longer, and the system did not catch up within the period.

    Both must grow. Requests that were lost also pile up until they time out, but do not slow down the others.
    """
    served = np.flatnonzero((history.outcome == OK) & (history.completed >= start) & (history.completed <= end))
    if len(served) < PARTS * PARTS:
        return False
    served = served[np.argsort(history.completed[served])]
    answered = history.completed[served]
    response = answered - history.intended[served]
    due, ended = np.sort(history.intended), np.sort(history.completed)
    waiting = np.searchsorted(due, answered, "right") - np.searchsorted(ended, answered, "right")

    def grows(since: int, until: int) -> bool:
        places = np.searchsorted(answered, np.linspace(since, until, PARTS + 1))
        parts = [slice(*pair) for pair in pairwise(places)]
        if not np.diff(places).all():
            return False
        # The lowest backlog of a part is what the system did not work off, even if it answers in bursts.
        lowest = [int(waiting[part].min()) for part in parts]
        arrivals = int(np.diff(np.searchsorted(due, [since, until]))[0])
        remained = int(waiting[parts[-1].start :].min()) - lowest[0]
        return (
            all(before < after for before, after in pairwise(lowest))
            and remained > max(LEAST_GROWTH, 2 * math.sqrt(arrivals))
            and any(
                np.quantile(response[parts[-1]], q)
                > SLOWER * max(float(np.quantile(response[parts[0]], q)), _unloaded(history, since, slower))
                for q, slower in QUANTILES
            )
        )

    return any(grows(*window) for window in _windows(int(answered[0]), int(answered[-1]) + 1))


def _unloaded(history: History, since: int, q: float) -> float:
    """The response of the slower ones among requests that found no backlog.

    Where some requests are slow by themselves, the quick ones are answered first and the others accumulate for a while.
    A trial's first requests are such a sample unless a fault held them up, so those of the window count if quicker.
    """
    served = np.flatnonzero(history.outcome == OK)
    served = served[np.argsort(history.intended[served])]
    response = history.completed[served] - history.intended[served]
    firsts = 0, int(np.searchsorted(history.intended[served], since))
    samples = [response[first : first + PARTS * PARTS] for first in firsts]
    return min(float(np.quantile(sample, q)) for sample in samples if len(sample))


def _windows(start: int, end: int) -> Iterator[tuple[int, int]]:
    """The whole period, then overlapping windows of up to half its length."""
    yield start, end
    doublings = ((end - start) // (2 * SHORTEST_WINDOW)).bit_length()
    for length in [SHORTEST_WINDOW << each for each in range(doublings)][-WINDOW_LENGTHS:]:
        yield from ((until - length, until) for until in range(end, start + length, -length // 2))
