"""Preloading in the course of a trial, for every runtime; see :mod:`bench.workload.preload`."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Protocol

from protocols.family import Family

from ..network.telling import long_delay
from ..trial import Trial
from ..trial.timing import timing_of
from ..units import in_words
from ..workload.preload import GAP
from .phases import HOPS

PATIENCE = 10_000_000_000
"""ns without an acknowledged write after which preloading gives up, unless the time for liveness is longer."""
EVERY_S = 5.0
"""Progress is reported at most this often."""


class Loader(Protocol):
    """What preloading needs of a runtime."""

    def write_keys(self, limit: int) -> int:
        """Have the clients go on writing for up to so many ns. Returns the number of keys left; 0 if it is over."""

    def rest(self, length: int) -> None:
        """Let the system run for so many ns."""


class Meter:
    """Reports how far preloading is, and how long the rest will take at its rate so far."""

    def __init__(self, keys: int, say: Callable[[str], None], clock: Callable[[], float] = time.monotonic) -> None:
        self._keys, self._say, self._clock = keys, say, clock
        self._began = self._said = clock()

    def update(self, left: int) -> None:
        """So many keys are still to be written."""
        now, written = self._clock(), self._keys - left
        if left and written and now - self._said >= EVERY_S:
            self._said = now
            rest = in_words((now - self._began) * left / written)
            self._say(f"preloading: {written:,} of {self._keys:,} keys, about {rest} left")


def preload(world: Loader, trial: Trial, family: Family, say: Callable[[str], None] = lambda text: None) -> None:
    """Write every key, however long that takes, and then let the last writes reach the other replicas."""
    meter = Meter(trial.workload.keys_to_preload, say)
    limit = max(PATIENCE, timing_of(trial, family).liveness)
    while left := world.write_keys(limit):
        meter.update(left)
    world.rest(GAP + HOPS * long_delay(trial.network))
