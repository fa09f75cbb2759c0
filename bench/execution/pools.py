"""The executors of simulated trials: this process, a pool of processes, and Ray tasks."""

import contextlib
import multiprocessing
import sys
import time
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ProcessPoolExecutor, wait
from concurrent.futures.process import BrokenProcessPool
from contextlib import contextmanager
from functools import partial
from types import ModuleType
from typing import Any

from ..errors import HarnessError, UsageError
from ..runtime import gcs, ownray, ray_internals, receiving
from ..runtime.embedded import start_forkserver
from ..runtime.sending import Sender
from ..support.bundle.contents import Bundle
from ..support.platforms import is_linux, usable_cores
from ..support.waiting import EMPTY_FACTOR, limits, no_worker
from ..trial.sample import listening
from .cluster import all_reserved, check_simulation, connect, has_cluster
from .executor import RETRIES, ClusterLost, Done, Executor, Lost, Tag
from .losses import Losses
from .worker import ENTRY, bundle_of, run_encoded, start_worker

WORTH_RAY = 64
"""With fewer trials than this to run, starting Ray takes longer than it saves."""

ESSENTIAL = ("raylet", "gcs_server")
"""Processes without which Ray runs nothing; it notices itself only after a quarter of a minute."""
CHECK_S = 2.0
"""How often a cluster that others started is asked whether it still counts this machine among the living."""
FETCH_S = 30.0
"""A result that is ready is here by then, or whatever held it is dead."""
GATHERED, GATHER_S = 10, 0.2
"""After the first result, a tenth of the tasks are awaited for at most so many seconds. Waiting and storing cost the
driver milliseconds per batch, however small it is, and the workers have further tasks queued meanwhile."""

Work = Callable[[bytes, str], bytes]
"""What a worker does: (encoded trial, entry) in, encoded result out."""


class Here(Executor):
    """This process, one trial after another."""

    name = "this process"

    def __init__(self, entry: str = ENTRY, work: Work = run_encoded) -> None:
        self.entry = entry
        self.work = work
        self.waiting: deque[tuple[Tag, bytes]] = deque()

    @property
    def slots(self) -> int:
        """One: nothing is gained by a trial that waits."""
        return 1

    def submit(self, tag: Tag, trial: bytes) -> None:
        """See :class:`Executor`."""
        self.waiting.append((tag, trial))

    def collect(self, timeout_s: float) -> list[Done]:
        """Runs the next trial, whatever the timeout."""
        if not self.waiting:
            return []
        tag, trial = self.waiting.popleft()
        with listening(partial(self.sampled, tag)):
            return [(tag, self.work(trial, self.entry))]

    def close(self) -> None:
        """See :class:`Executor`."""
        self.waiting.clear()


@contextmanager
def _no_main() -> Iterator[None]:
    """Processes that start meanwhile do not import the script that is running.

    Nothing of it travels to them, and a script without a ``__main__`` guard, such as cells of a notebook saved as a
    file, would run a second time in each.
    """
    main = sys.modules["__main__"]
    sys.modules["__main__"] = ModuleType("__main__")
    try:
        yield
    finally:
        sys.modules["__main__"] = main


def _named(work: Work) -> str:
    """A worker imports it only after it has the code."""
    spec = sys.modules[work.__module__].__spec__  # it has the real name of a module that runs as __main__
    return f"{work.__module__ if spec is None else spec.name}:{work.__qualname__}"


class Processes(Executor):
    """A pool of processes on this machine; survives the death of workers."""

    def __init__(
        self, workers: int, entry: str = ENTRY, work: Work = run_encoded, bundle: Bundle | None = None
    ) -> None:
        self.work = partial(receiving.work, (bundle or bundle_of(entry)).packed, _named(work))
        self.name = f"{workers} processes"
        self.workers = workers
        self.entry = entry
        self.running: dict[Future[bytes], Tag] = {}
        self.executor = self._start()

    def _start(self) -> ProcessPoolExecutor:
        # Not fork: a fork of a process with threads (a progress display, Ray) may hang on a lock nobody holds.
        context = multiprocessing.get_context("forkserver")
        start_forkserver(["bench.run"])
        return ProcessPoolExecutor(self.workers, mp_context=context, initializer=start_worker)

    def submit(self, tag: Tag, trial: bytes) -> None:
        """See :class:`Executor`."""
        with _no_main():  # it is then that processes are started
            try:
                future = self.executor.submit(self.work, trial, self.entry)
            except BrokenProcessPool:
                self.executor.shutdown(wait=False, cancel_futures=True)
                self.executor = self._start()
                future = self.executor.submit(self.work, trial, self.entry)
        self.running[future] = tag

    def collect(self, timeout_s: float) -> list[Done]:
        """See :class:`Executor`."""
        ready, _ = wait(self.running, timeout=timeout_s, return_when=FIRST_COMPLETED)
        done: list[Done] = []
        for future in ready:
            tag = self.running.pop(future)
            try:
                done.append((tag, future.result()))
            except HarnessError as error:
                raise HarnessError(f"a worker process cannot run the code: {error}") from None
            except BrokenProcessPool as error:  # one dead worker breaks the pool, and so loses its neighbours' trials
                done.append((tag, Lost(f"its worker process died ({error})")))
            except Exception as error:
                done.append((tag, f"{type(error).__name__}: {error}"))
        return done

    def close(self) -> None:
        """See :class:`Executor`."""
        processes = list((self.executor._processes or {}).values())
        results: Any = self.executor._result_queue
        self.executor.shutdown(wait=False, cancel_futures=True)
        for process in processes:
            process.kill()
        for process in processes:
            process.join(5)
        if results is not None:
            # A worker may have died halfway through a result. The executor's thread, which Python joins at exit, waits
            # for the rest until every writing end of the pipe is closed.
            results._writer.close()


class RayTasks(Executor):
    """One Ray task a trial, on every core of the cluster; survives the death of workers, and of Ray itself.

    When Ray dies, what it was running is lost, and a new one is started or connected to. After ``RETRIES`` such
    deaths, processes of this machine take over.
    """

    def __init__(
        self,
        address: str | None = None,
        jobs: int | None = None,
        entry: str = ENTRY,
        work: Work = run_encoded,
        bundle: Bundle | None = None,
        wait_s: float | None = None,
    ) -> None:
        import ray

        self.ray: Any = ray
        self.address = address
        self.jobs = jobs
        self.entry = entry
        self.work = work
        self.bundle = bundle or bundle_of(entry)
        self.owned = not ray.is_initialized()
        self.deaths = 0
        self.running: dict[Any, Tag] = {}
        self._fallen_back: Processes | None = None
        self._remarks: list[str] = []
        self._lost: list[Done] = []
        self._lost_hosts: list[str] = []
        self._limits = limits(wait_s)
        self._checked = self._counted = 0.0
        self._had_cores = time.monotonic()
        self._told = False
        self._watchdog: gcs.Watchdog | None = None
        try:
            self._start()
        except BaseException:
            self.close()
            raise

    def _start(self) -> None:
        """Connect, where that is ours to do.

        Raises:
            UsageError, HarnessError: there is no Ray to run on, or one of its machines cannot run the code.
        """
        if self.owned:
            connect(self.address)
        self._unwatch()
        self._watchdog = gcs.Watchdog()
        self._losses = Losses()
        cores = self._count_cores()
        self.name = f"Ray tasks on {self.workers} cores" if cores else "Ray tasks"
        embedded = self.owned and self.address is None
        self.sender = Sender(self.bundle, embedded=embedded)
        if not embedded:
            check_simulation(self.sender)

    def _unwatch(self) -> None:
        if self._watchdog is not None:
            self._watchdog.close()

    def _count_cores(self) -> int:
        """Follow the size of the cluster. Tasks are submitted even without any worker: they make it grow.

        Raises:
            HarnessError: it has had no worker for too long.
        """
        self._counted = time.monotonic()
        cores = int(self.ray.cluster_resources().get("CPU", 0))
        self.workers = max(1, min(self.jobs or cores, cores))
        if cores:
            self._had_cores = self._counted
        elif self._counted - self._had_cores >= self._limits.empty_s:
            raise HarnessError(no_worker(self._limits.empty_s))
        return cores

    def _watch_cluster(self) -> None:
        """Say once why no task can start."""
        cores = self._count_cores()
        if self._told:
            return
        if not cores:
            limit = f"{self._limits.empty_s:g} s ({EMPTY_FACTOR} times --wait)"
            why = f"up to {limit} for CPUs: the cluster has no worker yet"
        elif all_reserved():
            why = "for CPUs: other work has reserved all of them"
        else:
            return
        self._told = True
        print(f"Waiting {why}.", file=sys.stderr, flush=True)

    def submit(self, tag: Tag, trial: bytes) -> None:
        """See :class:`Executor`."""
        if self._fallen_back is not None:
            self._fallen_back.submit(tag, trial)
            return
        try:
            gcs.require()
            self.running[self.sender.submit(_named(self.work), trial, self.entry)] = tag
        except Exception as error:
            if self._alive():
                raise
            self._revive(error, [tag])

    def collect(self, timeout_s: float) -> list[Done]:
        """See :class:`Executor`."""
        if self._lost:
            lost, self._lost = self._lost, []
            return lost
        if self._fallen_back is not None:
            return self._fallen_back.collect(timeout_s)
        if not self.running:
            return []
        references = list(self.running)
        try:
            ready, _ = self.ray.wait(references, num_returns=1, timeout=timeout_s)
            if ready and (several := len(references) // GATHERED) > 1:
                self.ray.wait(references, num_returns=several, timeout=min(timeout_s, GATHER_S))
            if ready:  # and whatever else is there by now
                ready, _ = self.ray.wait(references, num_returns=len(references), timeout=0)
        except Exception as error:  # it raises for no trial, only without a Ray
            self._revive(error, [])
            return []
        if gcs.died() or (not ready and not self._alive()):  # workers outlive their GCS, and go on answering
            self._revive(None, [])
            return []
        if time.monotonic() - self._counted >= CHECK_S:
            self._watch_cluster()
            self._lost_hosts += self._losses.new()
        done: list[Done] = []
        for reference in ready:
            try:
                answer = self.ray.get(reference, timeout=FETCH_S)
            except Exception as error:
                if not self._alive():
                    self._revive(error, [])  # this one is lost too
                    break
                cause = str(getattr(error, "cause", None) or error)  # Ray's wrapper begins with a coloured header
                answer = Lost(f"its Ray task died ({''.join(cause.strip().splitlines()[:1])})")
                self._lost_hosts += self._losses.new()
            if not isinstance(answer, bytes | Lost):  # a machine that joined later, and would fail every trial at once
                raise HarnessError(f"{answer[0]} cannot run the code: {answer[1]}")
            done.append((self.running.pop(reference), answer))
        return done

    def _alive(self) -> bool:
        """Whether Ray's own processes are, as far as can be seen from here."""
        if not self.ray.is_initialized():
            return False
        started = ray_internals.started_processes()
        if any(each.poll() is not None for each in ray_internals.started_processes(*ESSENTIAL)):
            return False
        if started or time.monotonic() - self._checked < CHECK_S:
            return True
        # A cluster that others started: its head has to answer, and to count this machine among the living.
        self._checked = time.monotonic()
        try:
            here = self.ray.get_runtime_context().get_node_id()
            return any(each["NodeID"] == here and each["Alive"] for each in self.ray.nodes())
        except Exception:
            return False

    def _revive(self, error: Exception | None, besides: list[Tag]) -> None:
        """Another Ray for what the dead one was running.

        Raises:
            HarnessError: the Ray that died was not started by us, and does not come back.
        """
        lost = [*self.running.values(), *besides]
        self.running.clear()
        self.deaths += 1
        why = f" ({str(error).strip().splitlines()[0]})" if error is not None and str(error).strip() else ""
        ownray.stop()
        self.owned = True
        try:
            if self.deaths > RETRIES:
                raise HarnessError(f"Ray has died {self.deaths} times")
            self._start()
        except (UsageError, HarnessError) as problem:
            if self.address is not None:
                raise ClusterLost(
                    f"the Ray cluster at {self.address} is gone{why}, and does not come back: {problem}"
                ) from None
            self._fallen_back = Processes(self.workers, self.entry, self.work, self.bundle)
            self.name = self._fallen_back.name
        self._remarks.append(
            f"Ray died under the simulation; {len(lost)} trials that it was running run again, in {self.name}."
        )
        self._lost += [(tag, Lost("Ray died", blameless=True)) for tag in lost]

    def remarks(self) -> list[str]:
        """See :class:`Executor`."""
        found, self._remarks = self._remarks, []
        return found

    def lost_hosts(self) -> list[str]:
        """See :class:`Executor`."""
        found, self._lost_hosts = self._lost_hosts, []
        return found

    def close(self) -> None:
        """See :class:`Executor`. A Ray that was running before stays up."""
        if self._fallen_back is not None:
            self._fallen_back.close()
            return
        with contextlib.suppress(Exception):  # a Ray that has just died has nothing to cancel
            gcs.require()
            for reference in self.running:
                self.ray.cancel(reference, force=True)
        self.running.clear()
        if self.owned:
            ownray.stop()
        self._unwatch()


def on_cluster(address: str | None, jobs: int | None) -> bool:
    """Whether simulated trials go to the user's cluster. Only without an address does one job mean this process."""
    return address is not None or (jobs != 1 and is_linux() and has_cluster(None))


def choose(
    trials: int | None,
    *,
    address: str | None,
    jobs: int | None,
    entry: str = ENTRY,
    work: Work = run_encoded,
    bundle: Bundle | None = None,
    wait_s: float | None = None,
) -> Executor:
    """The executor for ``trials`` simulated trials (None: as many as time allows).

    Ray, on all cores of its cluster, where there is one to connect to or enough to do; else processes of this machine;
    else, for one job or hardly any trials, this process. Ray is used on Linux only.
    """
    if on_cluster(address, jobs):
        return RayTasks(address, jobs, entry, work, bundle, wait_s)
    if jobs == 1 or (trials is not None and trials <= 2):
        return Here(entry, work)
    if jobs is None and is_linux() and (trials is None or trials >= WORTH_RAY):
        with contextlib.suppress(HarnessError):  # a machine too busy for Ray is not too busy for trials
            return RayTasks(None, jobs, entry, work, bundle)
    cores = usable_cores()
    return Processes(min(jobs or cores, trials or cores), entry, work, bundle)
