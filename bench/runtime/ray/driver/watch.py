"""A watchdog that ends a live trial which would hang: a silent process, a phase that takes too long, a dead Ray.

Every wait of the driver has a bound of its own. The watchdog looks from outside, in a thread. So if one of these bounds
is wrong, or a process is stuck without being dead, the trial ends with a reason and does not keep the user waiting.
"""

import signal
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ... import gcs
from ...ray_internals import started_processes
from ..machine.signaller import state_of

if TYPE_CHECKING:
    from ..workers.worker import Worker
    from .placements import Placement
    from .supervisor import Supervisor

BEAT_S = 1.0
"""Seconds between two heartbeats that every process is asked for."""
SILENT_S = 5.0
"""Seconds without an answer after which the trial is ended, unless a fault has stopped the process."""
GRACE_S = 20.0
"""Seconds that a phase may take beyond its expected length."""
_TICK_S = 0.25
_AGAIN_S = 5.0
_SIGNAL = signal.SIGRTMIN + 5 if hasattr(signal, "SIGRTMIN") else signal.SIGUSR2  # macOS imports this module too
"""Signal that interrupts the main thread as Ctrl-C does, also where that is ignored, as in a shell's background job."""


class Watch:
    """See the module.

    Attributes:
        problem: why the trial was ended from here, in a sentence; empty if it was not.
        silent: processes that do not answer, and need not be asked any more.
    """

    def __init__(self, supervisor: Supervisor, excused: Callable[[Placement], bool] = lambda placement: False) -> None:
        """Begin to watch the trial that the calling thread runs.

        Args:
            supervisor: of the trial.
            excused: whether a fault lets the process of a place be silent.
        """
        self.problem = ""
        self.silent: list[Worker] = []
        self._supervisor = supervisor
        self._excused = excused
        self._main = threading.current_thread() is threading.main_thread()
        self._phase, self._limit_s, self._deadline = "", 0.0, float("inf")
        self._asked: dict[str, tuple[Worker, Any, int]] = {}  # place -> process, question, looks it has been open for
        self._offered: dict[str, tuple[Worker, Any]] = {}  # place -> process, a call that serves as its next question
        self._raylet = raylet_pid() if supervisor.pool.cluster.embedded else 0
        self._over = threading.Event()
        self._lock = threading.Lock()  # held while interrupting, so that nothing is interrupted after close()
        self._handler = signal.signal(_SIGNAL, signal.default_int_handler) if self._main else None
        self._thread = threading.Thread(target=self._run, name="watch", daemon=True)
        self._thread.start()

    def enter(self, phase: str, limit_s: float) -> None:
        """Note that the trial enters another phase, which has to be over in ``limit_s`` and some grace."""
        self._phase, self._limit_s = phase, limit_s + GRACE_S
        self._deadline = time.monotonic() + self._limit_s

    def take_as_beat(self, place: str, worker: Worker, call: Any) -> None:
        """Wait for the answer to this call in place of the next heartbeat, which spares the process a call."""
        self._offered[place] = worker, call

    def cause(self) -> str:
        """Why a trial failed, if the watchdog knows it better than the code that noticed; else empty."""
        if not self.problem and gcs.died():
            return gcs.DIED
        if not self.problem and self._raylet and not is_running(self._raylet):
            return f"Ray's raylet (pid {self._raylet}) died, and with it all processes of the trial"
        return self.problem

    def close(self) -> None:
        """Stop watching. An interruption under way arrives before this returns. Can be called again."""
        self._over.set()
        with self._lock:
            pass
        if self._main:
            signal.signal(_SIGNAL, self._handler if self._handler is not None else signal.SIG_DFL)

    def _run(self) -> None:
        looked = time.monotonic()
        interrupted = 0.0
        while not self._over.wait(_TICK_S):
            now = time.monotonic()
            if not self.problem:
                self.problem = self.cause() or self._overdue(now)
            if not self.problem and now - looked >= BEAT_S:
                looked = now
                self.problem = self._silent()
            if self.problem and now - interrupted >= _AGAIN_S:
                self._supervisor.given_up = self.problem
                self._interrupt(again=bool(interrupted))
                interrupted = now

    def _overdue(self, now: float) -> str:
        if now <= self._deadline:
            return ""
        return f"the trial was stuck: {self._phase} took longer than {self._limit_s:g} s"

    def _silent(self) -> str:
        """The process that has not answered for too long. Looks are counted, not seconds: we may have been stopped."""
        import ray

        for placement in list(self._supervisor.placements.values()):
            worker = placement.worker
            if worker is None or not self._supervisor.running(placement) or self._excused(placement):
                self._asked.pop(placement.name, None)
                continue
            before = self._asked.get(placement.name)
            try:
                if before is None or before[0] is not worker or ray.wait([before[1]], timeout=0)[0]:
                    called, call = self._offered.pop(placement.name, (None, None))
                    self._asked[placement.name] = (worker, call if called is worker else worker.actor.beat.remote(), 0)
                    continue
            except Exception:  # Ray itself is gone; the next call reports that
                continue
            looks = before[2] + 1
            self._asked[placement.name] = (worker, before[1], looks)
            if looks * BEAT_S >= SILENT_S and worker.alive and not worker.stopped:
                self.silent.append(worker)
                who = "the load" if placement.generator else ", ".join(placement.nodes[:3])
                how = "it was stopped" if worker.here and state_of(worker.pid) == "T" else "it fell silent"
                return (
                    f"the process of {who} (pid {worker.pid}) did not answer within {SILENT_S:g} s: "
                    f"{how}, and no fault had asked for that"
                )
        return ""

    def _interrupt(self, *, again: bool) -> None:
        """Get the trial's thread out of whatever it waits for; if it is not the main one, it looks itself at times."""
        with self._lock:
            if self._over.is_set():
                return
            if self._main:
                signal.pthread_kill(threading.main_thread().ident or 0, _SIGNAL)
            elif again:  # it does not look: without its processes there is nothing left to wait for
                self._supervisor.abandon()


def raylet_pid() -> int:
    """The pid of the raylet that this process has started; 0 if it has started none."""
    return next((each.pid for each in started_processes("raylet")), 0)


def ray_processes() -> list[int]:
    """Pids of the processes that this one has started for Ray, with their children; none if Ray runs without us."""
    found: set[int] = set()
    fresh = {each.pid for each in started_processes()}
    children: dict[int, set[int]] = {}
    for entry in Path("/proc").iterdir() if fresh else ():
        if entry.name.isdigit():
            with suppress(OSError, IndexError):
                parent = int((entry / "stat").read_text().rpartition(")")[2].split()[1])
                children.setdefault(parent, set()).add(int(entry.name))
    while fresh:
        found |= fresh
        fresh = {child for pid in fresh for child in children.get(pid, ())} - found
    return sorted(found)


def is_running(pid: int) -> bool:
    """Whether the process exists and is no zombie."""
    return state_of(pid) not in ("", "Z", "X")
