"""The connection to Ray: an embedded one for this run, or a running cluster. It is quiet, and cleans up at the end."""

import contextlib
import io
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable
from pathlib import Path

from ....errors import HarnessError, UsageError
from ....support.platforms import usable_cores
from ... import gcs, ray_internals
from ...address import not_connected, probe
from ...embedded import job_config, own_token, short_folder, unbroken
from ...joining import join
from ...ray_internals import start_head, without_automatic_start
from ..machine import forking, janitor
from ..machine.bootstrap import disk_folder
from . import access
from .forks import ForkServer

ENVIRONMENT = {
    "RAY_USAGE_STATS_ENABLED": "0",
    "RAY_worker_niceness": "0",  # the default of 15 makes timers late as soon as anything else runs
    "RAY_DEDUP_LOGS": "0",
    "RAY_ACCEL_ENV_VAR_OVERRIDE_ON_ZERO": "0",
    # A raylet that is up before its object store waits for a second by default. The total of 10 s is Ray's.
    "RAY_raylet_client_connect_timeout_milliseconds": "20",
    "RAY_raylet_client_num_connect_attempts": "500",
    # The head keeps its last 100,000 tasks for a dashboard, which a private instance lacks. That is 140 kB per trial.
    "RAY_task_events_max_num_task_in_gcs": "2000",
}


class QuietStderr:
    """A filter that hides what C++ code writes to descriptor 2, while Python's own ``sys.stderr`` reaches the user."""

    def __init__(self, log: Path) -> None:
        sys.stderr.flush()
        self._before = sys.stderr
        self._saved = os.dup(2)
        fd = os.open(log, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        os.dup2(fd, 2)
        os.close(fd)
        with contextlib.suppress(OSError, AttributeError, io.UnsupportedOperation):
            if self._before.fileno() == 2:
                sys.stderr = open(os.dup(self._saved), "w", buffering=1, encoding=sys.stderr.encoding)  # noqa: SIM115

    def close(self) -> None:
        """Put everything back."""
        if sys.stderr is not self._before:
            sys.stderr.close()
            sys.stderr = self._before
        os.dup2(self._saved, 2)
        os.close(self._saved)


class Janitor:
    """The process that cleans up if this one is killed; see :mod:`..machine.janitor`."""

    def __init__(self, *words: str) -> None:
        self._lock = threading.Lock()
        self._process = subprocess.Popen(
            [sys.executable, "-S", "-E", janitor.__file__, *words],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,  # Ctrl-C must not reach it
            text=True,
        )

    def tell(self, order: str) -> None:
        """Give it an order, from any thread; no effect if it is gone."""
        with self._lock, contextlib.suppress(OSError, ValueError):
            assert self._process.stdin is not None
            self._process.stdin.write(order + "\n")
            self._process.stdin.flush()

    def close(self) -> None:
        """End it without any clean-up."""
        self.tell("done")
        self.clean_up()

    def clean_up(self) -> None:
        """Have it do now what it would do if this process were killed, and wait for that."""
        with contextlib.suppress(OSError, ValueError):
            assert self._process.stdin is not None
            self._process.stdin.close()
        try:
            self._process.wait(5)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()


class Cluster:
    """A connected Ray.

    Attributes:
        folder: the folder for the nodes' durable state; on a real disk, removed at the end.
        embedded: whether quorumbench has started this Ray, which then ends with the process that did.
        ip: the address at which hosts listen: the loopback for an embedded Ray; None: each at its own machine's.
        janitor: cleans up if we are killed.
    """

    def __init__(self, address: str | None, *, quiet: bool = True, embedded: bool = False) -> None:
        """Connect. With ``embedded``, the address is that of the local Ray that the parent process has started.

        Raises:
            UsageError: no cluster answers at the address.
            HarnessError: Ray does not start.
        """
        if address is not None:
            probe(address)
        self.janitor = Janitor()
        self.folder = Path(tempfile.mkdtemp(prefix="qb-", dir=_disk_folder()))
        self.janitor.tell(f"folder {self.folder}")
        self._ray_folder: Path | None = None
        self._forks: ForkServer | None = None
        self._stderr: QuietStderr | None = None
        self._environment: dict[str, str | None] = {}
        self._unsilence: Callable[[], None] | None = None
        self._guards = contextlib.ExitStack()
        self._owned = False
        self.embedded = embedded
        self.ip: str | None = "127.0.0.1" if embedded else None
        self.pids: set[int] = set()
        self.ray_pids: dict[int, str] = {}
        try:
            self._connect(address, quiet)
            self._guards.callback(gcs.Watchdog().close)
        except BaseException:
            self.close()
            raise

    def _connect(self, address: str | None, quiet: bool) -> None:
        self._set_environment(ENVIRONMENT)
        connected = "ray" in sys.modules and sys.modules["ray"].is_initialized()
        if address is None and not connected:  # the user's Ray would refuse our child processes with another token
            own_token()
        if quiet:
            self._stderr = QuietStderr(self.folder / "stderr")
        if address is None and not connected:  # the server imports Ray while this process does
            self._ray_folder = Path(tempfile.mkdtemp(prefix="qbr", dir=short_folder()))
            self.janitor.tell(f"folder {self._ray_folder}")
            self._forks = ForkServer(self._ray_folder)

        self._unsilence = ray_internals.silence_worker_reports()  # here processes are killed on purpose
        self._guards.enter_context(without_automatic_start())
        if connected:
            return
        if address is None:
            self.embedded = True
            self.ip = "127.0.0.1"
        else:
            address = access.find(address)
            access.check(address)
        self._owned = True
        try:
            with unbroken():
                if address is None:
                    start_head(str(self._ray_folder), job_config(), usable_cores(), forking.__file__)
                else:
                    join(address, job_config=job_config() if self.embedded else None)
        except ConnectionError as error:
            raise not_connected(address, error) from error
        except Exception as error:  # a plain Exception if the machine is too busy for Ray to start within half a minute
            lines = [line.strip() for line in str(error).strip().splitlines() if line.strip()]
            if lines and lines[0].startswith("Version mismatch"):
                what = " ".join(lines).rstrip(".")
                raise UsageError(f"{what}: use the cluster's versions of Ray and Python, down to the patch") from error
            what = lines[0].rstrip(".") if lines else type(error).__name__
            hint = "If the machine is busy, try again; otherwise check the limit on open files (ulimit -n)"
            raise HarnessError(f"Ray did not start: {what}. {hint}") from error

    def alive(self) -> bool:
        """Whether the connection stands and, of a Ray that this process started, the processes run."""
        ray = sys.modules.get("ray")
        if ray is None or not ray.is_initialized():
            return False
        if self._forks is not None and not self._forks.alive():
            return False
        return all(each.poll() is None for each in ray_internals.started_processes("raylet", "gcs_server"))

    def _set_environment(self, values: dict[str, str]) -> None:
        for name, value in values.items():
            if name not in os.environ:
                self._environment[name] = None
                os.environ[name] = value

    def started(self, pid: int) -> None:
        """Note a host process of ours on this machine, which must not outlive us."""
        self.pids.add(pid)
        self.janitor.tell(f"process {pid}")

    def started_ray(self, pids: Iterable[int]) -> None:
        """Note processes of an embedded Ray: some notice only after half a minute that the others are dead."""
        for pid in set(pids) - self.ray_pids.keys() - self.pids:
            self.ray_pids[pid] = janitor.started(pid)
            self.janitor.tell(f"process {pid}")

    def ended(self, pid: int) -> None:
        """Note that a process is dead; its pid may be given to another one."""
        self.pids.discard(pid)
        self.janitor.tell(f"forget {pid}")

    def close(self) -> None:
        """End all processes, stopped or not, and remove the folder. Can be called again."""
        for pid in self.pids:  # a stopped process does not notice that it should end
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        ray = sys.modules.get("ray")
        if self._owned and ray is not None and ray.is_initialized():
            ray.shutdown()
        self._owned = False
        if self._forks is not None:
            self._forks.close()
            self._forks = None
        for pid, when in self.ray_pids.items():
            if when and janitor.started(pid) == when:
                with contextlib.suppress(OSError):
                    os.kill(pid, signal.SIGKILL)
        self.ray_pids.clear()
        deadline = time.monotonic() + 5
        while any(_alive(pid) for pid in self.pids) and time.monotonic() < deadline:
            time.sleep(0.01)
        self.pids.clear()
        if self._unsilence is not None:
            self._unsilence()
        if self._stderr is not None:
            self._stderr.close()
            self._stderr = None
        for name in self._environment:
            os.environ.pop(name, None)
        self._environment.clear()
        self._guards.close()
        for folder in (self.folder, self._ray_folder):
            while folder is not None and folder.exists() and time.monotonic() < deadline:
                shutil.rmtree(folder, ignore_errors=True)
        self.janitor.close()


def _alive(pid: int) -> bool:
    """Whether the process still runs; a dead one that nobody has waited for yet does not."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] not in ("Z", "X")
    except (OSError, IndexError):
        return False


def _disk_folder() -> str:
    try:
        return disk_folder(os.getcwd())
    except RuntimeError as error:
        raise UsageError(str(error)) from None
