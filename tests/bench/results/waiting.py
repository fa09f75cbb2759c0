"""Waits for a run in another process or thread, by the state that it keeps in its folder."""

import time
from collections.abc import Callable
from pathlib import Path

from bench.results.running import State, standing

LIMIT_S = 120.0


def wait_for_state(folder: Path, reached: Callable[[State], object]) -> State:
    """Return the first state of the running run for which ``reached`` is true."""
    deadline = time.monotonic() + LIMIT_S
    while (found := standing(folder)).status != "running" or found.state is None or not reached(found.state):
        assert time.monotonic() < deadline, found
        time.sleep(0.05)
    return found.state


def wait_for_sample(folder: Path, at_s: float) -> State:
    """Return the first state in which a trial's load has run for so many seconds."""
    return wait_for_state(folder, lambda state: any(each.samples[-1].at_s >= at_s for each in state.trials))
