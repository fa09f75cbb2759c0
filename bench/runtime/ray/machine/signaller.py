"""Kills, pauses and slows down processes of this machine, and says when that took effect."""

import os
import threading
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from signal import SIGCONT, SIGKILL, SIGSTOP, Signals

from ....errors import HarnessError
from .hostclock import monotonic_ns

STOP_S = 5.0
"""Seconds that a process may take to stop."""
POLL_S = 0.0001
PERIOD_S = 0.01
"""Seconds in which a slow process runs once and is stopped once."""


def state_of(pid: int) -> str:
    """The kernel's letter for the state of a process (``R``, ``S``, ``T`` ...); empty if there is no such process."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except (OSError, IndexError):
        return ""


def _send(pids: Sequence[int], number: Signals) -> None:
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, number)


class Signaller:
    """Carries out faults on processes. Each fault returns the time of its effect, in ns of this machine's clock."""

    def __init__(self) -> None:
        self._paused: set[int] = set()
        self._slowed: dict[int, tuple[threading.Thread, threading.Event]] = {}
        self._lock = threading.Lock()  # so that a duty cycle never continues a process that was just paused

    def pause(self, pids: Sequence[int]) -> int:
        """Send SIGSTOP, and wait for its effect: other threads run on until one has been scheduled to take it.

        Raises:
            HarnessError: a process does not stop.
        """
        with self._lock:
            self._paused.update(pids)
            _send(pids, SIGSTOP)
        deadline = time.monotonic() + STOP_S
        for pid in pids:
            while state_of(pid) not in ("T", "t", "Z", "X", ""):
                if time.monotonic() > deadline:
                    raise HarnessError(f"process {pid} did not stop within {STOP_S:g} s of SIGSTOP")
                time.sleep(POLL_S)
        return monotonic_ns()

    def resume(self, pids: Sequence[int]) -> int:
        """Send SIGCONT."""
        at = monotonic_ns()
        self._paused.difference_update(pids)
        _send(pids, SIGCONT)
        return at

    def kill(self, pids: Sequence[int]) -> int:
        """Stop them, then send SIGKILL. They do nothing after the returned time, and no connection breaks before it."""
        at = self.pause(pids)
        self.discard(pids)
        return at

    def discard(self, pids: Sequence[int]) -> None:
        """Send SIGKILL without dating it."""
        _send(pids, SIGKILL)
        self.slow(pids, 1.0)
        self._paused.difference_update(pids)

    def slow(self, pids: Sequence[int], factor: float) -> int:
        """Let them run for ``1 / factor`` of the time. A factor of 1 restores their full speed."""
        for pid in pids:
            if (cycle := self._slowed.pop(pid, None)) is not None:
                thread, over = cycle
                over.set()
                thread.join()
            if factor > 1:
                over = threading.Event()
                thread = threading.Thread(target=self._cycle, args=(pid, factor, over), daemon=True, name="duty-cycle")
                thread.start()
                self._slowed[pid] = thread, over
        return monotonic_ns()

    def _cycle(self, pid: int, factor: float, over: threading.Event) -> None:
        run_s = PERIOD_S / factor
        with suppress(ProcessLookupError):
            while not over.is_set():
                os.kill(pid, SIGSTOP)
                over.wait(PERIOD_S - run_s)
                with self._lock:
                    if pid not in self._paused:
                        os.kill(pid, SIGCONT)
                over.wait(run_s)
