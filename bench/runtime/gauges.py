"""Exports the samples of a live trial through ``ray.util.metrics``, so that a cluster's Prometheus has them.

All of them are gauges. Ray's agent drops a gauge that is no longer set, but keeps every series of a counter or a
histogram until the cluster ends, and each trial has series of its own.
"""

import math
import sys
from typing import Any

from ..trial.sample import Sample

PREFIX = "quorumbench_"
"""Ray puts ``ray_`` before it."""
LABELS = ("run", "cell", "seed")
"""The seed distinguishes trials of one cell that run side by side."""
DESCRIPTIONS = {
    "served_per_second": "Requests that succeeded in the last second of the load.",
    "p99_seconds": "The p99 latency of the latest requests that succeeded.",
    "errors_per_second": "Requests that failed, timed out or were shed in the last second of the load.",
    "active_faults": "Faults that were in effect in the last second of the load.",
    "leader": "1 for the node that leads, and 0 for one that led earlier in the trial.",
}


class Gauges:
    """The series of one trial. They are set only while this process is connected to Ray.

    Ray discards the values if its agent exports no metrics, which needs ``ray[default]``.
    """

    def __init__(self, run: str, cell: str, seed: int) -> None:
        # Ray raises an error for a label that is not ASCII, such as that of a cell with a latency in µs.
        values = (str(each).encode("ascii", "backslashreplace").decode() for each in (run, cell, seed))
        self._labels = dict(zip(LABELS, values, strict=True))
        self._gauges: dict[str, Any] = {}
        self._series: set[tuple[str, str]] = set()  # the name and the node of each that has had a value

    def set(self, sample: Sample) -> None:
        """Export a sample."""
        values: dict[tuple[str, str], float | None] = {
            ("served_per_second", ""): sample.served_per_s,
            ("p99_seconds", ""): sample.p99_s,
            ("errors_per_second", ""): sample.errors,
            ("active_faults", ""): len(sample.faults),
        }
        if sample.leader is not None:
            values |= {series: 0 for series in self._series if series[0] == "leader"}
        if sample.leader:
            values["leader", sample.leader] = 1
        self._export({series: value for series, value in values.items() if value is not None})

    def clear(self) -> None:
        """Withdraw all values, because the trial has ended."""
        self._export({})

    def _export(self, values: dict[tuple[str, str], float]) -> None:
        """Set these series, and the others to NaN.

        Ray has no call that deletes a series, and repeats its last value for two report intervals. Its agent leaves a
        NaN out of a scrape, or with an older OpenTelemetry passes it on, which Prometheus plots as a gap.
        """
        ray = sys.modules.get("ray")  # real servers on this machine run without it
        if ray is None or not ray.is_initialized():
            return
        from ray.util.metrics import Gauge

        self._series |= values.keys()
        for name, node in self._series:
            labels = self._labels | ({"node": node} if node else {})
            if name not in self._gauges:
                self._gauges[name] = Gauge(PREFIX + name, DESCRIPTIONS[name], tuple(labels))
            self._gauges[name].set(values.get((name, node), math.nan), labels)
