"""Holds the samples of the live trials that are running, for the terminal, the run's folder and Prometheus."""

import threading
from collections import deque
from collections.abc import Callable, Hashable
from typing import NamedTuple

from ..results.running import RunningTrial
from ..runtime.gauges import Gauges
from ..trial.sample import Sample

MOST_SAMPLES = 300
"""The latest samples that are stored per trial. The state file holds them all, and is rewritten each second."""


class _Entry(NamedTuple):
    cell: str
    seed: int
    samples: deque[Sample]
    gauges: Gauges


class Monitor:
    """The running live trials of one run. Any thread may call its methods.

    Attributes:
        run: the name of the run's folder, which labels the exported metrics.
        show: called with the cell, the seed and the sample, whenever one arrives.
    """

    def __init__(self, run: str = "") -> None:
        self.run = run
        self.show: Callable[[str, int, Sample], None] = lambda cell, seed, sample: None
        self._entries: dict[Hashable, _Entry] = {}
        self._lock = threading.Lock()

    def add(self, key: Hashable, cell: str, seed: int, sample: Sample) -> None:
        """Store, export and show a sample. ``key`` identifies its trial until :meth:`end`."""
        with self._lock:
            if key not in self._entries:
                self._entries[key] = _Entry(cell, seed, deque(maxlen=MOST_SAMPLES), Gauges(self.run, cell, seed))
            self._entries[key].samples.append(sample)
            self._entries[key].gauges.set(sample)
        self.show(cell, seed, sample)

    def end(self, key: Hashable) -> None:
        """Forget a trial that has ended or was lost. It need not have had any sample."""
        with self._lock:
            if (entry := self._entries.pop(key, None)) is not None:
                entry.gauges.clear()

    def end_all(self) -> None:
        """Forget all trials, because they were abandoned."""
        for key in list(self._entries):
            self.end(key)

    def trials(self) -> tuple[RunningTrial, ...]:
        """Return the trials that have had a sample, in the order in which they began."""
        with self._lock:
            return tuple(RunningTrial(each.cell, each.seed, tuple(each.samples)) for each in self._entries.values())
