"""Live trials side by side. Each has a driver process, its lane, so that checking one cannot delay another's faults.

The sweep's own process asks Ray for the CPUs of the waiting trials, and hands a trial to a lane once they are granted.
Trials of real systems that mostly wait for timeouts run in lanes too, without Ray.
"""

from __future__ import annotations

import logging
import multiprocessing
from collections import Counter
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from multiprocessing.connection import Connection, wait
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from .. import run
from ..bundle.contents import Bundle
from ..errors import HarnessError, UsageError
from ..runtime import receiving
from ..trial import Floor, Trial
from .live import LiveTrials, run_granted
from .pools import RETRIES, Done, Tag, _no_main
from .worker import ENTRY, bundle_of, run_one, signed, start_worker

if TYPE_CHECKING:
    from ..runtime.ray.driver.reserving import Demand, Reservation
    from ..runtime.ray.driver.session import RaySession

WAITING = 3
"""Trials that mostly wait, at once on one machine, where ``--jobs`` gives no other number."""
MOST = 16
"""Trials at once on Ray, where ``--jobs`` gives no other number. Their drivers all run on this machine."""


class Way(NamedTuple):
    """How another process reaches the Ray of a sweep."""

    name: str
    address: str
    embedded: bool
    runtime_env: dict[str, Any]


def way_to(trials: LiveTrials) -> Way | None:
    """None if the user has connected through Ray Client, which does not tell its address."""
    import ray
    from ray.util.client import ray as client

    name = trials.session.reservations.name
    if trials.address is not None:
        return Way(name, trials.address, False, {})
    if client.is_connected():  # type: ignore[no-untyped-call]
        return None
    context, embedded = ray.get_runtime_context(), trials.session.cluster.embedded
    return Way(name, context.gcs_address, embedded, {} if embedded else dict(context.runtime_env))


class Order(msgspec.Struct, frozen=True):
    """A trial for a lane, with the Ray node of each CPU that is reserved for it, and those known to be lost."""

    trial: Trial
    machines: tuple[str, ...] = ()
    floor: Floor | None = None
    lost: frozenset[str] = frozenset()


def _lane(pipe: Connection, way: Way | None, entry: str, bundle: bytes) -> None:
    """A process that runs live trials until the other end is closed. It also answers which machines a trial lost."""
    start_worker()
    with ExitStack() as stack:
        try:
            receiving.install(bundle)
            session = None if way is None else stack.enter_context(_joined(way))
        except (HarnessError, UsageError) as error:
            pipe.send(str(error))  # its stderr is hidden with Ray's
            return
        while True:
            try:
                order = msgspec.json.decode(pipe.recv_bytes(), type=Order)
            except EOFError:
                return
            if session is None:
                pipe.send((signed(run_one(order.trial, entry)), False, set()))
                continue
            session.pool.lost.update(order.lost)
            result = run_granted(session, order.trial, entry, order.machines, order.floor)
            if result.cpus is not None:
                result = msgspec.structs.replace(result, cpus=msgspec.structs.replace(result.cpus, side_by_side=True))
            pipe.send((signed(result), result.error is not None, session.pool.lost - order.lost))


def _joined(way: Way) -> RaySession:
    name, address, embedded, runtime_env = way
    if runtime_env:  # of the user's own ray.init
        import ray

        ray.init(address, runtime_env=runtime_env, log_to_driver=False, logging_level=logging.ERROR)
    return run.open_session(address, name=name, embedded=embedded)


@dataclass(eq=False)
class _Job:
    tag: Tag
    trial: Trial
    demand: Demand = ()
    reservation: Reservation | None = None


@dataclass
class _Lane:
    process: Any
    job: _Job | None = None
    machines: tuple[str, ...] = ()


class Lanes:
    """Runs at most so many live trials at once; a :class:`bench.execution.pools.Pool`."""

    def __init__(
        self, most: int, entry: str = ENTRY, bundle: Bundle | None = None, trials: LiveTrials | None = None
    ) -> None:
        """``trials`` has the connection to Ray. Without it, the lanes run real systems on this machine."""
        self.name = f"{most} live trials at once" if trials is None else "live trials side by side"
        self.workers = most if trials is None else min(most, max(1, trials.session.reservations.granted()))
        self.reruns: Counter[Tag] = Counter()
        self._most = most
        self._trials = trials
        self._arguments = (None if trials is None else way_to(trials), entry, (bundle or bundle_of(entry)).packed)
        self._waiting: list[_Job] = []
        self._lanes: dict[Connection, _Lane] = {}
        self._deaths = 0

    @property
    def _busy(self) -> int:
        return sum(lane.job is not None for lane in self._lanes.values())

    def submit(self, tag: Tag, trial: bytes) -> None:
        """See :class:`bench.execution.pools.Pool`. Trials start in :meth:`collect`."""
        decoded = msgspec.json.decode(trial, type=Trial)
        self._waiting.append(_Job(tag, decoded, () if self._trials is None else self._trials.session.demand(decoded)))

    def _hand_out(self) -> None:
        following = self._waiting[: self._most - self._busy]
        if self._trials is None:
            for job in following:
                self._start(job)
            return
        reservations = self._trials.session.reservations
        reservations.request([job.demand for job in following])
        if any(lane.job and len(lane.machines) < len(lane.job.demand) for lane in self._lanes.values()):
            return  # a trial that lacks CPUs would use those of the next one, whose result would not say so
        for job in following:
            if (granted := reservations.take(job.demand)) is not None:
                self._start(job, *granted)
        if following and not self._busy:  # no trial of ours will free any CPU
            self._start(following[0], *reservations.wait(following[0].demand))
        self.workers = self._busy or self.workers

    def _start(self, job: _Job, reservation: Reservation | None = None, machines: tuple[str, ...] = ()) -> None:
        idle = [pipe for pipe, lane in self._lanes.items() if lane.job is None]
        # A lane that last ran on these machines has its actors there.
        pipe = min(idle, key=lambda each: self._lanes[each].machines != machines) if idle else self._new_lane()
        self._waiting.remove(job)
        job.reservation = reservation
        self._lanes[pipe].job, self._lanes[pipe].machines = job, machines
        order = Order(job.trial)
        if self._trials is not None:
            lost = frozenset(self._trials.session.reservations.lost)
            order = Order(job.trial, machines, self._trials.floor(job.trial), lost)
        with suppress(OSError):  # collect notices that it has died
            pipe.send_bytes(msgspec.json.encode(order))

    def _new_lane(self) -> Connection:
        context = multiprocessing.get_context("spawn")
        ours, theirs = context.Pipe()
        with _no_main():
            process = context.Process(target=_lane, args=(theirs, *self._arguments))
            process.start()
        theirs.close()
        self._lanes[ours] = _Lane(process)
        return ours

    def collect(self, timeout_s: float) -> list[Done]:
        """See :class:`bench.execution.pools.Pool`.

        Raises:
            HarnessError: lanes die again and again, or Ray has died.
        """
        self._hand_out()
        done: list[Done] = []
        for pipe in wait(list(self._lanes), timeout_s):
            assert isinstance(pipe, Connection)
            lane = self._lanes[pipe]
            job, lane.job = lane.job, None
            answer, again = self._answer(pipe)
            if job is None:
                continue
            if self._trials is not None and job.reservation is not None:
                self._trials.session.reservations.give_back(job.reservation)
            if again and self.reruns[job.tag] < RETRIES:
                self.reruns[job.tag] += 1
                self._waiting.insert(0, job)
            else:
                done.append((job.tag, answer))
        return done

    def _answer(self, pipe: Connection) -> tuple[bytes | str, bool]:
        """What a lane has to say, and whether its trial failed because it lost a machine or the lane itself."""
        try:
            said = pipe.recv()
        except (EOFError, OSError):
            said = ""
        if isinstance(said, str):
            cause = f" ({said})" if said else ""
            self._lanes.pop(pipe).process.join(5)
            pipe.close()
            self._deaths += 1
            if self._deaths > RETRIES * max(self.workers, 2):
                raise HarnessError(f"the processes that drive live trials died {self._deaths} times{cause}")
            return f"the process that drove it died{cause}", True
        answer, has_failed, lost = said
        if self._trials is None or not has_failed:
            return answer, False
        if not run.session_alive(self._trials.session):
            raise HarnessError("Ray has died")
        self._trials.session.reservations.lost.update(lost)
        return answer, bool(lost)

    def remarks(self) -> list[str]:
        """See :class:`bench.execution.pools.Pool`."""
        return []

    def close(self) -> None:
        """See :class:`bench.execution.pools.Pool`: lanes end their sessions; one that is amid a trial is ended."""
        for pipe, lane in self._lanes.items():
            if lane.job is not None:
                lane.process.terminate()
            pipe.close()
        for lane in self._lanes.values():
            lane.process.join(15)
            if lane.process.is_alive():
                lane.process.kill()
                lane.process.join(5)
        self._lanes.clear()
