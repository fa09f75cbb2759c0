"""Live trials side by side. Each has a driver process, its lane, so that checking one cannot delay another's faults.

The runner's own process asks Ray for the CPUs of the waiting trials, and hands a trial to a lane once they are granted.
Trials of real systems that mostly wait for timeouts run in lanes too, without Ray.
"""

from __future__ import annotations

import multiprocessing
import time
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass
from multiprocessing.connection import Connection, wait
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from .. import run
from ..bundle.contents import Bundle
from ..errors import HarnessError, UsageError
from ..hidden import remember
from ..runtime import gcs, receiving
from ..runtime.joining import join
from ..subject import subject_of
from ..trial import Floor, Trial
from ..trial.demand import NOTHING, Demand
from ..trial.programs import hidden_values
from .executor import RETRIES, Answer, Done, Executor, Lost, Tag
from .lane_limit import limit_reached, most_lanes
from .live import LiveTrials, needs_ray, run_granted
from .pools import Here, _no_main
from .worker import ENTRY, bundle_of, run_one, signed, start_worker

if TYPE_CHECKING:
    from ..runtime.ray.driver.reserving import Reservation
    from ..runtime.ray.driver.session import RaySession

WAITING = 3
"""Trials that mostly wait, at once on one machine, where ``--jobs`` gives no other number."""
IDLE_ROUNDS = 4
"""A lane ends, and its actors with it, once it has been idle while the lanes started so many trials each."""


class Way(NamedTuple):
    """How another process reaches the runner's Ray."""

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
    """A trial for a lane, with the Ray node of each CPU that is reserved for it, and those known to be lost.

    ``hidden`` has the values of a program's variables, which the trial itself does not hold.
    """

    trial: Trial
    machines: tuple[str, ...] = ()
    floor: Floor | None = None
    lost: frozenset[str] = frozenset()
    hidden: dict[str, str] = {}
    ray_is_behind: bool = False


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
            remember(order.hidden)
            result = run_granted(session, order.trial, entry, order.machines, order.floor)
            if result.cpus is not None:
                cpus = msgspec.structs.replace(result.cpus, side_by_side=True, after_lost_host=order.ray_is_behind)
                result = msgspec.structs.replace(result, cpus=cpus)
            pipe.send((signed(result), result.error is not None, session.pool.lost - order.lost))


def _joined(way: Way) -> RaySession:
    name, address, embedded, runtime_env = way
    if runtime_env:  # of the user's own ray.init
        join(address, runtime_env=runtime_env)
    return run.open_session(address, name=name, embedded=embedded)


@dataclass(eq=False)
class _Job:
    tag: Tag
    trial: Trial
    demand: Demand = NOTHING
    reservation: Reservation | None = None
    overtaken: int = 0
    began: float = 0.0


@dataclass
class _Lane:
    process: Any
    job: _Job | None = None
    machines: tuple[str, ...] = ()
    demand: Demand = NOTHING
    passed_over: int = 0


def _differences(one: Sequence[str], other: Sequence[str]) -> int:
    """The number of CPUs that only one of two reservations has, by machine."""
    counts = Counter(one)
    counts.subtract(other)
    return sum(map(abs, counts.values()))


def _demand(trial: Trial) -> Demand:
    return subject_of(trial.protocol).demand(trial)


def _floor_key(trial: Trial) -> tuple[str, bool]:
    """What the floor of a trial depends on."""
    return trial.link, subject_of(trial.protocol).on_actors


class Lanes(Executor):
    """Runs at most so many live trials at once.

    Attributes:
        held_back: whether a trial has had to wait for a lane, although the cluster had the CPUs for it.
    """

    def __init__(
        self, most: int, entry: str = ENTRY, bundle: Bundle | None = None, trials: LiveTrials | None = None
    ) -> None:
        """``trials`` has the connection to Ray. Without it, the lanes run real systems on this machine."""
        self.name = f"{most} live trials at once" if trials is None else "live trials side by side"
        self.workers = most if trials is None else min(most, max(1, trials.session.reservations.granted()))
        self.held_back = False
        self._most = most
        self._trials = trials
        self._arguments = (None if trials is None else way_to(trials), entry, (bundle or bundle_of(entry)).packed)
        self._waiting: list[_Job] = []
        self._lanes: dict[Connection, _Lane] = {}
        self._floors: dict[tuple[str, bool], Floor | None] = {}
        self._occupied_s: dict[Tag, float] = {}
        self._deaths = 0
        self._ending: list[Any] = []  # the processes of lanes that were idle for too long

    def measure_floors(self, trials: Iterable[Trial]) -> None:
        """Have the floor of each of these trials. No lane may be busy, since it would disturb the measurement."""
        assert self._trials is not None
        for trial in trials:
            if _floor_key(trial) not in self._floors:
                self._floors[_floor_key(trial)] = self._trials.floor(trial)
        self._trials.session.pool.end_idle()

    @property
    def _busy(self) -> int:
        return sum(lane.job is not None for lane in self._lanes.values())

    def _is_held_back(self) -> bool:
        if self._trials is None or not self._waiting or self._busy < self._most:
            return False
        used = sum(len(lane.machines) for lane in self._lanes.values() if lane.job is not None)
        return self._trials.session.reservations.cpus() >= used + len(self._waiting[0].demand)

    def submit(self, tag: Tag, trial: bytes) -> None:
        """See :class:`Executor`. Trials start in :meth:`collect`."""
        decoded = msgspec.json.decode(trial, type=Trial)
        demand = NOTHING if self._trials is None else _demand(decoded)
        self._waiting.append(_Job(tag, decoded, demand))

    def _following(self) -> list[_Job]:
        """The trials that may start now, first those of the size that an idle lane last ran.

        Such a trial gets that lane's CPUs and actors, whereas another would be placed anew and have to start its own.
        No trial is overtaken by more than run at once. The cells of a sweep thus still take turns, and a machine that
        slows down affects them alike.
        """
        if self._waiting[0].overtaken >= self.workers:
            return self._waiting[: self._most - self._busy]
        free = Counter(lane.demand for lane in self._lanes.values() if lane.job is None)
        first: list[_Job] = []
        rest: list[_Job] = []
        for job in self._waiting:
            (first if free[job.demand] > 0 else rest).append(job)
            free[job.demand] -= 1
        return [*first, *rest][: self._most - self._busy]

    def _hand_out(self) -> None:
        if not self._waiting:  # the CPUs stay ours for a moment, so a study's next batch finds its actors
            return
        following = self._following()
        if self._trials is None:
            for job in following:
                self._start(job)
            return
        if any(_floor_key(job.trial) not in self._floors for job in following):
            if self._busy:
                return
            self.measure_floors(job.trial for job in self._waiting)
        reservations = self._trials.session.reservations
        reservations.request([job.demand for job in following])
        if any(lane.job and len(lane.machines) < len(lane.job.demand) for lane in self._lanes.values()):
            return  # a trial that lacks CPUs would use those of the next one, whose result would not say so
        refused = set()  # asking again for each of a hundred trials would keep Ray's head busy
        for job in following:
            if job.demand not in refused and (granted := reservations.take(job.demand)) is not None:
                self._start(job, *granted)
            else:
                refused.add(job.demand)
        if following and not self._busy:  # no trial of ours will free any CPU
            self._start(following[0], *reservations.wait(following[0].demand))
        self.workers = self._busy if self._waiting else max(self._busy, self.workers)
        self.held_back = self.held_back or self._is_held_back()
        self._end_idle_lanes()

    def _end_idle_lanes(self) -> None:
        for pipe, lane in list(self._lanes.items()):
            if lane.passed_over > IDLE_ROUNDS * len(self._lanes):
                self._ending = [each for each in self._ending if each.is_alive()] + [self._lanes.pop(pipe).process]
                pipe.close()

    def _start(self, job: _Job, reservation: Reservation | None = None, machines: tuple[str, ...] = ()) -> None:
        idle = {pipe: lane for pipe, lane in self._lanes.items() if lane.job is None}
        # A lane that last ran on these machines has its actors there.
        pipe = min(idle, key=lambda each: _differences(idle[each].machines, machines)) if idle else self._new_lane()
        for lane in idle.values():
            lane.passed_over += 1
        for earlier in self._waiting[: self._waiting.index(job)]:
            earlier.overtaken += 1
        self._waiting.remove(job)
        job.reservation, job.began = reservation, time.monotonic()
        self._lanes[pipe] = _Lane(self._lanes[pipe].process, job, machines, job.demand)
        order = Order(job.trial)
        if self._trials is not None:
            reservations, floor = self._trials.session.reservations, self._floors[_floor_key(job.trial)]
            behind = reservations.ray_is_behind and not machines
            order = Order(job.trial, machines, floor, frozenset(reservations.lost), hidden_values(job.trial), behind)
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
        """See :class:`Executor`.

        Raises:
            HarnessError: lanes die again and again, or Ray has died.
        """
        gcs.require()
        self._hand_out()
        done: list[Done] = []
        self._occupied_s.clear()
        for pipe in wait(list(self._lanes), timeout_s):
            assert isinstance(pipe, Connection)
            lane = self._lanes[pipe]
            job, lane.job = lane.job, None
            answer = self._answer(pipe)
            if job is None:
                continue
            if self._trials is not None and job.reservation is not None:
                self._trials.session.reservations.give_back(job.reservation)
            done.append((job.tag, answer))
            self._occupied_s[job.tag] = time.monotonic() - job.began
        return done

    def withdraw(self) -> list[Tag]:
        """See :class:`Executor`."""
        waiting, self._waiting = self._waiting, []
        return [job.tag for job in waiting]

    def occupied_s(self, tag: Tag) -> float | None:
        """See :class:`Executor`. That includes starting its lane, and checking its history."""
        return self._occupied_s.get(tag)

    def _answer(self, pipe: Connection) -> Answer | Lost:
        """What a lane has to say. Its trial is lost if it failed because a machine or the lane itself died."""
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
            return Lost(f"the process that drove it died{cause}")
        answer: bytes
        answer, has_failed, lost = said
        if self._trials is None or not has_failed:
            return answer
        if not run.session_alive(self._trials.session):
            raise HarnessError("Ray has died")
        self._trials.session.reservations.lost.update(lost)
        return Lost(answer) if lost else answer

    def close(self) -> None:
        """See :class:`Executor`: lanes end their sessions; one that is amid a trial is ended."""
        for pipe, lane in self._lanes.items():
            if gcs.died():  # it would wait for the GCS; its janitor cleans up
                lane.process.kill()
            elif lane.job is not None:
                lane.process.terminate()
            pipe.close()
        for process in (*(lane.process for lane in self._lanes.values()), *self._ending):
            process.join(15)
            if process.is_alive():
                process.kill()
                process.join(5)
        self._lanes.clear()
        self._ending.clear()


class Live(Executor):
    """Live trials on Ray: one at a time, and in lanes from the moment that Ray has room for several.

    Args:
        trials: the session, which is closed with this executor.
        most: trials at once; None for as many as this machine can drive.
        bundle: the code that lanes get.
        samples: trials like those that will come. Their floors are measured before the first lane starts.
    """

    def __init__(self, trials: LiveTrials, most: int | None, bundle: Bundle, samples: Sequence[Trial]) -> None:
        self._trials, self._most, self._bundle, self._samples = trials, most or most_lanes(), bundle, samples
        self._explains_limit = not most
        self._now: Executor = trials
        self._open: set[Tag] = set()
        self.name = trials.name

    @property
    def slots(self) -> int:
        """See :class:`Executor`."""
        return self._now.slots

    def capacity(self) -> int:
        """See :class:`Executor`. It counts the cluster's CPUs, also those that other work is using."""
        session = self._trials.session
        if not run.session_alive(session) or way_to(self._trials) is None:  # collect deals with a Ray that has died
            return 1
        smallest = min(len(_demand(trial)) for trial in self._samples)
        return max(1, min(self._most, session.reservations.cpus() // smallest))

    def submit(self, tag: Tag, trial: bytes) -> None:
        """See :class:`Executor`."""
        self._open.add(tag)
        try:
            if self._now is self._trials and self._has_room(msgspec.json.decode(trial, type=Trial)):
                self._now = lanes = Lanes(self._most, self._trials.entry, self._bundle, self._trials)
                self.name, self.workers = lanes.name, lanes.workers
                lanes.measure_floors(self._samples)
        except HarnessError:
            if run.session_alive(self._trials.session):  # otherwise collect starts another Ray
                raise
        self._now.submit(tag, trial)

    def _has_room(self, trial: Trial) -> bool:
        asked, session = min(self._most, 1 + self.wanted), self._trials.session
        if asked < 2 or way_to(self._trials) is None:
            return False
        return session.reservations.room_for_several(_demand(trial), asked)

    def collect(self, timeout_s: float) -> list[Done]:
        """See :class:`Executor`."""
        try:
            done = self._now.collect(timeout_s)
        except HarnessError as error:
            if self._now is self._trials or run.session_alive(self._trials.session):
                raise
            self._now.close()
            self._now = self._trials
            self._trials.restart(str(error))
            done = [(tag, Lost(str(error), blameless=True)) for tag in self._open]
        self._open.difference_update(tag for tag, _ in done)
        self.workers = self._now.workers
        return done

    def withdraw(self) -> list[Tag]:
        """See :class:`Executor`."""
        tags = self._now.withdraw()
        self._open.difference_update(tags)
        return tags

    def occupied_s(self, tag: Tag) -> float | None:
        """See :class:`Executor`."""
        return self._now.occupied_s(tag)

    def remarks(self) -> list[str]:
        """See :class:`Executor`."""
        found = self._trials.remarks()
        if self._explains_limit and isinstance(self._now, Lanes) and self._now.held_back:
            self._explains_limit = False
            found.append(limit_reached(self._most))
        return found

    def lost_hosts(self) -> list[str]:
        """See :class:`Executor`."""
        return self._trials.lost_hosts()

    def close(self) -> None:
        """See :class:`Executor`."""
        with closing(self._trials):
            if self._now is not self._trials:
                self._now.close()


def choose_live(
    samples: Sequence[Trial],
    *,
    address: str | None,
    jobs: int | None,
    entry: str,
    bundle: Bundle,
    name: str,
    wait_s: float | None,
    floor: bool = True,
    progress: Callable[[str], None] = lambda text: None,
) -> Executor:
    """The executor for live trials such as these: Ray, or this process for real systems on this machine.

    Raises:
        UsageError: the cluster has too few machines for one of them.
    """
    if not needs_ray(address, samples):
        return Here(entry)
    trials = LiveTrials(address, entry, name=name, wait_s=wait_s, floor=floor, progress=progress)
    if apart := [trial for trial in samples if trial.machine_per_server]:
        with ExitStack() as failing:  # find out now, and not when the largest cell has its turn
            failing.callback(trials.close)
            with trials.session.holding(_demand(max(apart, key=lambda trial: trial.nodes))):
                failing.pop_all()
    return Live(trials, jobs, bundle, samples)
