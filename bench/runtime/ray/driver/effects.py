"""The time at which a fault took effect: each host reads its own clock, and the last of them counts."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from ..machine.hostclock import monotonic_ns
from ..workers.calls import answers
from ..workers.worker import Worker

SLOWED_S = 0.25
"""Seconds to wait for a process that a fault has slowed down. It must not hold up the other faults."""


def latest(times: Iterable[int]) -> int:
    """The last of these times, or the present if the fault had nothing to change."""
    return max(times, default=monotonic_ns())


def took_effect(calls: Iterable[tuple[Worker, Any]], timeout_s: float) -> int:
    """Wait for orders that return the time of their effect; returns the last, in ns of our clock.

    A stopped process is left out, because it does nothing until it continues and finds the order.

    Raises:
        HarnessError: a process does not carry out its order.
    """
    times = []
    for worker, ref in calls:
        if not worker.stopped:
            name = f"process {worker.pid}"
            patience_s = SLOWED_S if worker.slowed else timeout_s
            found = answers({name: ref}, patience_s, "to carry out a fault", strict=not worker.slowed)
            times.append(found[name] - worker.offset if found else monotonic_ns())
    return latest(times)
