"""Metrics that show what a timeout, a quorum size, a ring or a failure detector costs.

Each is absent from a trial that does not measure it.
"""

from __future__ import annotations

import numpy as np

from ..history import OK
from ..runtime import opinions
from ..trial import Trial
from ..trial.record import RunRecord
from .elections import needless_elections
from .summary import intended_rows

NAMES = (
    "needless_elections",
    "served_while_down",
    "false_suspicions",
    "waited_for_dead",
    "refused_requests",
    "falsely_refused",
    "busiest_node_share",
    "busiest_node_utilization",
    "streamed_bytes",
    "stream_sources",
)
"""The keys of :attr:`bench.trial.Result.metrics`."""
SHARES = ("served_while_down", "busiest_node_share", "busiest_node_utilization")
"""Those that are fractions of 1."""


def measure(trial: Trial, record: RunRecord) -> dict[str, float]:
    """The metrics that apply to this trial, over its load after the warm-up."""
    start, end = trial.warmup, record.load_end or trial.duration
    found: dict[str, float] = {}
    if record.leaders and trial.existing is None:  # the faults of a user's own servers are unknown
        found["needless_elections"] = needless_elections(record, trial.nodes, start, end)
    if not trial.workload.closed:  # a closed loop stops asking when it is not served
        found |= _service(record, start, end)
    return {name: float(value) for name, value in found.items()}


def _downtimes(record: RunRecord, end: int) -> list[tuple[int, int, str]]:
    """(from, until, server) for each time that a server was dead before ``end``, in the order of their beginnings."""
    died: dict[str, int] = {}
    found = []
    for at, server, booted in opinions.lives(record):
        if at >= end:
            break
        if not booted:
            died.setdefault(server, at)
        elif server in died:
            found.append((died.pop(server), at, server))
    return sorted([*found, *((at, end, server) for server, at in died.items())])


def _service(record: RunRecord, start: int, end: int) -> dict[str, float]:
    """Of the requests that were due while a server was dead, the share that was served before all were back."""
    periods: list[list[int]] = []
    for since, until, _ in _downtimes(record, end):
        if periods and since <= periods[-1][1]:
            periods[-1][1] = max(periods[-1][1], until)
        else:
            periods.append([since, until])
    history = record.history
    asked = served = 0
    for since, until in periods:
        rows = intended_rows(history, max(start, since), until)
        asked += int(np.count_nonzero(rows))
        served += int(np.count_nonzero(rows & (history.outcome == OK) & (history.completed <= until)))
    # It is not known when requests were shed, so all of them count.
    return {"served_while_down": served / (asked + record.shed)} if asked else {}
