"""Outages as clients had them: from asking for something until being served. Times are ns from the start of the load.

A gap between acknowledgements also opens when nothing is asked, and any one client that is served closes it. A wait
begins only with a request, so it needs no test against chance, and can be taken of one client's writes alone.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from ..faults.spec import LOAD_CHANGES, NO_FAILURES, FaultRecord
from ..history import NEVER, OK, History
from ..trial import ClientOutage
from ..trial.record import KILLS, writes_again
from ..units import seconds
from ..workload.loads import writes_of
from .periods import Periods, Times, lengths_outside
from .requests import Requests

STOPS = (*KILLS, "pause", "suspend")
"""Kinds of faults under which a client is itself the reason that it gets no answer."""
LEAST_LATE_OUTAGE = 100_000_000
"""A busy machine causes shorter waits at any time, so they are not attributed to an earlier fault."""
MOST_KEYS = 32
"""So many keys are examined for an outage: those whose requests were slow or unserved for the longest time."""


def idle_periods(history: History, faults: Iterable[FaultRecord]) -> Periods:
    """When an ``idle`` fault was in force and the operations from before it had ended; they do not overlap."""
    periods: list[tuple[int, int]] = []
    for fault in sorted((each for each in faults if each.kind == "idle"), key=lambda each: each.start):
        end = NEVER if fault.end is None else fault.end
        earlier = history.completed[(history.invoked < end) & (history.completed < NEVER)]
        start = max(fault.start, int(earlier.max(initial=0)), periods[-1][1] if periods else 0)
        if start < end:
            periods.append((start, end))
    return periods


def unasked_periods(history: History, faults: Iterable[FaultRecord]) -> Periods:
    """Under a surge or a ramp, the times from an acknowledgement that left no request open until the next request.

    A lower rate makes them longer than the trial's own rate explains.
    """
    changes = [(each.start, each.end or NEVER) for each in faults if each.kind in LOAD_CHANGES]
    if not changes:
        return []
    due, ended = np.append(np.sort(history.intended), NEVER), np.sort(history.completed)
    answers = np.sort(np.append(history.completed[history.outcome == OK], 0))
    asked = np.searchsorted(due, answers, "right")
    none_open = asked == np.searchsorted(ended, answers, "right")
    since, until = answers[none_open], due[asked[none_open]]
    periods: list[tuple[int, int]] = []
    for start, end in changes:
        within = slice(np.searchsorted(until, start, "right"), np.searchsorted(since, end))
        periods += zip(np.maximum(since[within], start).tolist(), np.minimum(until[within], end).tolist(), strict=True)
    return periods


class Waits(NamedTuple):
    """The wait for each acknowledgement in order, and as the last one the wait that none ended."""

    starts: Times
    ends: Times
    lengths: Times

    @classmethod
    def of(cls, history: History, rows: NDArray[np.intp], start: int, end: int, idle: Periods = ()) -> Waits:
        """Those of some operations within [start, end].

        A wait begins with the first request since the previous acknowledgement. The time from the last failure to the
        request that succeeded does not count, because the system may have recovered at any moment of it.
        """
        rows = rows[(history.intended[rows] < end) & (history.completed[rows] >= start)]
        asked, ended = history.intended[rows].astype(np.int64), history.completed[rows].astype(np.int64)
        served = np.flatnonzero((history.outcome[rows] == OK) & (ended <= end))
        served = served[np.argsort(ended[served])]
        ends = np.append(ended[served], end)
        last_try = np.maximum(np.append(asked[served], end), np.append(start, ends[:-1]))

        asked = np.maximum(asked, start)
        wait = np.searchsorted(ends, asked, side="right")
        in_vain = asked < last_try[wait]
        starts = last_try.copy()
        np.minimum.at(starts, wait[in_vain], asked[in_vain])
        gave_up = starts.copy()
        np.maximum.at(gave_up, wait[in_vain], ended[in_vain])
        return cls(starts, ends, lengths_outside(idle, starts, np.minimum(gave_up, last_try)) + ends - last_try)

    def longest(self, name: str) -> ClientOutage:
        """The longest one, as the outage of the client or the key with that name."""
        worst = int(self.lengths.argmax())
        return ClientOutage(
            length_s=seconds(int(self.lengths[worst])),
            at_s=seconds(int(self.starts[worst])),
            client=name,
            censored=worst == len(self.lengths) - 1,
        )

    def late_outage(self, fault: FaultRecord, limit: int) -> int | None:
        """The index of the longest wait under a fault, if it is an outage and the system served between the two.

        An isolated primary, for example, answers until it notices. ``limit`` is the start of the next fault.
        """
        if fault.end is not None and fault.end - fault.start > LEAST_LATE_OUTAGE:  # else it is a single action
            limit = min(limit, fault.end)
        during = np.flatnonzero((self.ends > fault.start) & (self.starts < limit))
        if not len(during):
            return None
        longest = int(during[self.lengths[during].argmax()])
        before = self.lengths[1 : during[0]]  # the first wait is for the system to start
        usual = np.quantile(before if len(before) else self.lengths[during], 0.99, method="lower")
        return longest if longest > during[0] and self.lengths[longest] > max(LEAST_LATE_OUTAGE, 3 * usual) else None


def watched_from(requests: Requests) -> int:
    """The time from which outages count. The warm-up is left out only up to the first failure."""
    return min([requests.start, *(fault.start for fault in requests.failures)])


def client_outages(requests: Requests) -> tuple[ClientOutage | None, ClientOutage | None]:
    """The longest wait of any one client for a write, and for a read; None where the load asked for none."""
    history, load_end, faults = requests.history, requests.end, requests.faults
    start, counted = watched_from(requests), _counted(requests)
    writes, idle = writes_of(history), idle_periods(history, faults)

    def longest(chosen: NDArray[np.bool_]) -> ClientOutage | None:
        rows = np.flatnonzero(chosen)
        if not len(rows):
            return None
        rows = rows[np.argsort(history.client[rows], kind="stable")]
        by_client = np.split(rows, np.flatnonzero(np.diff(history.client[rows])) + 1)
        found = (
            Waits.of(history, each, start, load_end, idle).longest(f"c{history.client[each[0]] + 1}")
            for each in by_client
        )
        return max(found, key=lambda each: each.length_s)

    return longest(counted & writes), longest(counted & ~writes)


def key_outage(requests: Requests) -> ClientOutage | None:
    """The longest wait for a write or a read of any one key; None without a fault during the load.

    While some keys are away, every client is still served by the others, so no client's outage shows it.
    """
    history, load_end, faults = requests.history, requests.end, requests.faults
    start, counted = watched_from(requests), _counted(requests)
    if not counted.any() or not faults:
        return None
    part = 2 * history.key.astype(np.int64) + writes_of(history)
    ended = np.minimum(history.completed, load_end)
    took = ended - history.intended
    troubled = counted & ((history.outcome != OK) | (took >= took[counted].max() // 2))
    parts, index = np.unique(part[troubled], return_inverse=True)
    first, last = np.full(len(parts), load_end), np.full(len(parts), start)
    np.minimum.at(first, index, history.intended[troubled])
    np.maximum.at(last, index, ended[troubled])
    idle = idle_periods(history, faults)
    found = (
        Waits.of(history, np.flatnonzero(counted & (part == each)), start, load_end, idle).longest(f"k{each // 2}")
        for each in parts[np.argsort(first - last, kind="stable")[:MOST_KEYS]]
    )
    return max(found, key=lambda each: each.length_s)


def _counted(requests: Requests) -> NDArray[np.bool_]:
    """The operations whose waits count."""
    history, start, end = requests.history, watched_from(requests), requests.end
    inside = (history.intended < end) & (history.completed >= start) & (start < end)
    return inside & ~requests.connecting & ~_of_stopped_clients(history, requests.faults)


def _of_stopped_clients(history: History, faults: Iterable[FaultRecord]) -> NDArray[np.bool_]:
    """The operations that were due or under way while their own client was down or paused."""
    rows = np.zeros(len(history), np.bool_)
    for fault in faults:
        clients = [int(name[1:]) - 1 for name in fault.targets if name.startswith("c") and name[1:].isdigit()]
        if clients and fault.kind in STOPS:
            end = NEVER if fault.end is None else fault.end
            rows |= np.isin(history.client, clients) & (history.intended <= end) & (history.completed >= fault.start)
    return rows


def writes_back(history: History, faults: Sequence[FaultRecord], load_end: int) -> float | None:
    """Seconds from the first fault until writes were served again, also if their outage began some time after it.

    None without a fault, or if they never were.
    """
    faults = [each for each in faults if each.kind not in NO_FAILURES] or faults
    at_once = writes_again(history, (fault.start for fault in faults))
    if at_once is None:
        return None
    first = min(faults, key=lambda fault: fault.start)
    limit = min([load_end, *(fault.start for fault in faults if fault.start > first.start)])
    rows = np.flatnonzero(writes_of(history))
    waits = Waits.of(history, rows, 0, load_end, idle_periods(history, faults))
    if (late := waits.late_outage(first, limit)) is None:
        return at_once
    served = history.completed[rows[history.outcome[rows] == OK]]
    later = served[served >= waits.ends[late]]
    return max(at_once, seconds(int(later.min()) - first.start)) if len(later) else None
