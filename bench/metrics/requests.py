"""Which requests a trial measures, and which of them were served. Every metric of the load starts from here.

The numbers describe the system, and not how the harness began or ended the trial:

- A request belongs to the window in which it was due, and is followed to its answer.
- The writes of ``--preload`` come before the load, and are not among its requests.
- A client's first requests find the leader and open a session. They count as served, but not towards latency.
- A request that waited until the harness undid the faults after the load is unserved.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

import numpy as np
from numpy.typing import NDArray

from ..faults.load import Rates, load_changes
from ..faults.spec import LOAD_CHANGES, NO_FAILURES, FaultRecord
from ..history import FAIL, INFO, NEVER, OK, History
from ..trial import Connecting, Operations, Result, Trial
from ..trial.record import RunRecord
from ..units import nanoseconds, seconds
from ..workload.preload import without_preload
from .detection import lives
from .overload import overloaded
from .periods import Period, Times, lengths_outside, within
from .series import period_of

Rows = NDArray[np.bool_]

FEWEST = 20
"""Fewer requests than this give no rate and no percentiles."""
LONGEST_CONNECT, CONNECT_MEDIANS = 1_000_000_000, 10
"""A first request that takes over a second, and over ten median requests, waited for a system that did not serve."""


@dataclass(frozen=True)
class Requests:
    """The requests of a trial as they are measured. Each mask has one entry per row of ``history``.

    Attributes:
        history: the trial's history, except that the ``repaired`` requests are unanswered in it.
        start, end: the measured window, from the end of the warm-up to the end of the load.
        faults: those that began during the load, in order.
        loops: the number of closed loops; 0 for an open loop or a script.
        shed: requests that were never sent because too many were open. It is not known when they were due.
        overloaded: whether the backlog of an open loop kept growing.
        connecting: the clients' first requests, as far as they are left out of latencies.
        kept_connecting: whether they are not left out, because too few requests would remain.
        late: requests that were still waiting when the load ended (:meth:`waited`), and were answered later.
        repair: when the harness first undid a fault or started a server after the load; ``NEVER`` if it did not.
        repaired: those of ``late`` whose answer came after that.
        rates: the offered rate over time; None unless a surge or a ramp changes it.
    """

    history: History
    start: int
    end: int
    faults: tuple[FaultRecord, ...]
    loops: int
    shed: int
    overloaded: bool
    connecting: Rows
    kept_connecting: bool
    late: Rows
    repair: int
    repaired: Rows
    rates: Rates | None = None

    @classmethod
    def of(
        cls,
        history: History,
        start: int,
        end: int,
        faults: Iterable[FaultRecord] = (),
        *,
        boots: Iterable[int] = (),
        loops: int = 0,
        shed: int = 0,
        overloaded: bool = False,
        cold: bool = False,
        rates: Rates | None = None,
    ) -> Requests:
        """Classify a history.

        Args:
            history: as the clients recorded it.
            start, end, loops, shed, overloaded, rates: as the attributes.
            faults: all that fired.
            boots: the times at which servers were started.
            cold: the load began while the servers booted, so that their start is what the trial measures.
        """
        during = tuple(sorted((each for each in faults if each.start < end), key=lambda each: each.start))
        nothing = np.zeros(len(history), np.bool_)
        repair = _repair(during, boots, end)
        found = cls(history, start, end, during, loops, shed, overloaded, nothing, False, nothing, repair, nothing)
        if not cold:
            found = found._with_connecting()
        late = found.waited([(0, end)])
        repaired = late & (history.completed >= repair)
        return replace(found, history=_unanswered(history, repaired), late=late, repaired=repaired, rates=rates)

    @cached_property
    def failures(self) -> tuple[FaultRecord, ...]:
        """The faults that break something, rather than changing the load."""
        return tuple(each for each in self.faults if each.kind not in NO_FAILURES)

    @property
    def disturbances(self) -> tuple[FaultRecord, ...]:
        """The faults that have the phases: the failures, or without any, the changes of the load after the warm-up."""
        return self.failures or tuple(each for each in self.faults if (each.end or 0) > self.start) or self.faults

    def steady(self, times: Times) -> Times:
        """The times by which the trial's own rate would have offered as many requests as were due by these."""
        if self.rates is None:
            return times
        return np.asarray(np.vectorize(self.rates.steady, otypes=[np.int64])(np.maximum(times, 0)))

    @property
    def due(self) -> Rows:
        """The requests of the measured window. Those of the liveness phase come after it."""
        return self.due_in([(self.start, self.end)])

    @cached_property
    def served(self) -> Rows:
        """The requests that were acknowledged, also outside the window."""
        return np.asarray(self.history.outcome == OK)

    @property
    def timed(self) -> Rows:
        """The requests that latencies cover."""
        return self.due & ~self.connecting

    @cached_property
    def took(self) -> NDArray[np.int64]:
        """The latency of each request: from when it was due until it ended."""
        return np.asarray(self.history.completed - self.history.intended, np.int64)

    def due_in(self, periods: Iterable[Period]) -> Rows:
        """The requests of the measured window that were due in one of these periods."""
        due = self.history.intended
        return within(periods, due) & (due >= self.start) & (due < self.end)

    def connected_among(self, rows: Rows) -> Rows:
        """These requests without the connecting ones, unless too few would remain where all of them are enough."""
        connected = rows & ~self.connecting
        enough, remaining = (np.count_nonzero(each & self.served) for each in (rows, connected))
        return rows if remaining < FEWEST <= enough else connected

    @cached_property
    def normal_latency(self) -> int:
        """The highest latency before the first fault, or in the first half of a load without faults.

        If the load changed before any answer, the requests that were due ahead of that change show it.
        If a failure came before any answer, the first request shows it, because nothing was queued before that one.
        Normal is then up to twice the time that it took outside of failures.
        """
        history, took, served = self.history, self.took, self.served & (self.history.intended < self.end)
        if not served.any():
            return 0
        calm = history.completed < self.faults[0].start if self.faults else history.intended < self.end // 2
        unharmed = history.completed < (self.failures[0].start if self.failures else self.end)
        ahead = unharmed & (history.intended < (self.faults[0].start if self.faults else 0))
        for rows in (served & calm & ~self.connecting, served & calm, served & ahead):
            if rows.any():
                return int(took[rows].max())
        first, failures = np.flatnonzero(served)[:1], [period_of(each, self.end) for each in self.failures]
        (unhindered,) = lengths_outside(failures, history.intended[first], history.completed[first])
        return int(took[served & (took <= 2 * min(unhindered, np.median(took[served])))].max(initial=0))

    def waited(self, periods: Iterable[Period]) -> Rows:
        """The requests that were due in a period and were waiting at its end, rather than merely on their way.

        They were answered afterwards, and more slowly than :attr:`normal_latency`.

        But none of them waited unless the oldest was already overdue. The others may have been slow by chance, or
        because a server that restarted took CPU time. A link that is steadily slow keeps nobody waiting either, so the
        oldest must also exceed what requests took in the first three quarters of the present faults.
        """
        order = np.argsort(self.history.intended, kind="stable")
        due, ended, took = self.history.intended[order], self.history.completed[order], self.took[order]
        all_ended, connected = np.maximum.accumulate(ended), (self.served & ~self.connecting)[order]
        changes = sorted({0, *(at for each in self.faults for at in (each.start, each.end) if at is not None)})
        found = np.zeros(len(order), np.bool_)
        for start, until in periods:
            since = changes[max(0, bisect_left(changes, until) - 1)]
            present, own = (slice(*np.searchsorted(due, [at, until])) for at in (since, start))
            lately = connected[present] & (ended[present] <= until - (until - since) // 4)
            oldest = np.searchsorted(all_ended, until)
            if oldest < len(due) and until - due[oldest] > took[present][lately].max(initial=self.normal_latency):
                found[order[own]] |= ended[own] >= until
        return np.asarray(found & self.served & (self.took > self.normal_latency))

    def operations(self) -> Operations:
        """The requests of the window by how they ended."""
        counts = np.bincount(self.history.outcome[self.due], minlength=3)
        return Operations(ok=int(counts[OK]), fail=int(counts[FAIL]), info=int(counts[INFO]))

    def connected(self) -> Connecting:
        """What the latencies leave out, or could not leave out."""
        took = self.took[self.connecting & self.due]
        longest_s = seconds(int(took.max())) if len(took) else None
        return Connecting(left_out=len(took), longest_s=longest_s, kept=self.kept_connecting)

    def _with_connecting(self) -> Requests:
        """Find each client's first served request, and those that were due before its answer.

        A request that ended after the first failure began stays in the latencies, and so does an unserved one.
        """
        history, took, served = self.history, self.took, self.served & (self.history.intended < self.end)
        if not served.any():
            return self
        rows = np.flatnonzero(served)
        clients, firsts = np.unique(history.client[rows], return_index=True)  # a history is in order of invocation
        connected = np.zeros(int(history.client.max()) + 1, np.int64)
        connected[clients] = history.completed[rows[firsts]]
        connecting = served & (history.intended < connected[history.client])
        if self.failures:
            connecting &= history.completed < self.failures[0].start
        if np.count_nonzero(self.due & served & ~connecting) < FEWEST:
            return replace(self, kept_connecting=bool((connecting & self.due).any()))
        longest = max(LONGEST_CONNECT, CONNECT_MEDIANS * float(np.median(took[served & ~connecting])))
        stalled = np.unique(history.client[connecting & (took > longest)])
        return replace(self, connecting=connecting & ~np.isin(history.client, stalled))


def from_the_load(trial: Trial, record: RunRecord) -> RunRecord:
    """The record as metrics see it: without the writes of preloading."""
    return replace(record, history=without_preload(record.history)) if trial.workload.preloaded else record


def requests_of(trial: Trial, record: RunRecord) -> Requests:
    """The requests of a trial that has run."""
    load, record = trial.workload, from_the_load(trial, record)
    return Requests.of(
        record.history,
        trial.warmup,
        record.load_end or trial.duration,
        record.faults,
        boots=[at for at, _, booted in lives(record) if booted],
        loops=load.clients * load.threads if load.closed else 0,
        shed=record.shed,
        overloaded=overloaded(trial, record),
        cold=trial.early,
        rates=Rates(load.rate, trial.faults) if load.rate and load_changes(trial.faults) else None,
    )


def requests_behind(result: Result, history: History) -> Requests:
    """The requests of a stored result, from its history."""
    record = RunRecord(history=history, faults=list(result.faults), load_end=nanoseconds(result.duration_s))
    if result.metrics_version == 1:  # it measured every request of the window
        return Requests.of(history, result.spec.warmup, record.load_end, cold=True)
    return requests_of(result.spec, record)


def _repair(faults: Sequence[FaultRecord], boots: Iterable[int], end: int) -> int:
    """When the harness first helped the system after the load. It also starts servers that crashed by themselves."""
    if any((each.end is None or each.end >= end) and each.kind not in LOAD_CHANGES for each in faults):
        return end
    return min((at for at in boots if at >= end), default=NEVER)


def _unanswered(history: History, rows: Rows) -> History:
    if not rows.any():
        return history
    outcome, completed = history.outcome.copy(), history.completed.copy()
    outcome[rows], completed[rows] = INFO, NEVER
    return replace(history, outcome=outcome, completed=completed)
