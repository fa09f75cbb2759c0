"""Whether a system falls ever further behind an open loop. Times are ns from the start of the load."""

from __future__ import annotations

import math
from itertools import pairwise

import numpy as np

from ..history import OK, History

PARTS = 4
"""The backlog must grow from each part of the period to the next, which a single stall does not explain."""
LEAST_GROWTH = 10
"""Requests. With fewer, chance decides."""
SLOWER = 1.5
"""The last part's median response must be this multiple of the first part's."""


def backlog_grows(history: History, start: int, end: int) -> bool:
    """Whether ever more requests waited, for ever longer, while the system served within a period.

    Both must grow. Requests that were lost also pile up until they time out, but do not slow down the others.
    """
    served = (history.outcome == OK) & (history.completed >= start) & (history.completed <= end)
    if np.count_nonzero(served) < PARTS * PARTS:
        return False
    answered, asked = history.completed[served], history.intended[served]
    edges = np.linspace(answered.min(), answered.max() + 1, PARTS + 1)
    parts = [(answered >= since) & (answered < until) for since, until in pairwise(edges)]
    if not all(part.any() for part in parts):
        return False
    due, ended = np.sort(history.intended), np.sort(history.completed)
    waiting = np.searchsorted(due, answered, "right") - np.searchsorted(ended, answered, "right")
    # The lowest backlog of a part is what the system did not work off, even if it answers in bursts.
    lowest = [int(waiting[part].min()) for part in parts]
    arrivals = int(np.diff(np.searchsorted(due, edges[[0, -1]]))[0])
    grows = all(before < after for before, after in pairwise(lowest))
    first, last = (float(np.median((answered - asked)[part])) for part in (parts[0], parts[-1]))
    return grows and lowest[-1] - lowest[0] > max(LEAST_GROWTH, 2 * math.sqrt(arrivals)) and last > SLOWER * first
