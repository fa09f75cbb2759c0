"""Live trials side by side. Each has a driver process, its lane, so that checking one cannot delay another's faults.

The runner's own process asks Ray for the CPUs of the waiting trials, and hands a trial to a lane once they are granted.
Trials of real systems that mostly wait for timeouts run in lanes too, without Ray.
"""

import multiprocessing
import time
from collections import Counter
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from multiprocessing.connection import Connection, wait
from typing import TYPE_CHECKING, Any

import msgspec

from .. import run
from ..errors import HarnessError
from ..runtime import gcs
from ..subject import subject_of
from ..support.bundle.contents import Bundle
from ..trial import Floor, Trial
from ..trial.demand import NOTHING, Demand
from ..trial.programs import hidden_values
from ..trial.sample import Sample
from .executor import RETRIES, Answer, Done, Executor, Lost, Tag
from .lane import Order, drive, way_to
from .live import LiveTrials
from .pools import _no_main
from .worker import ENTRY, bundle_of

if TYPE_CHECKING:
    from ..runtime.ray.driver.reserving import Reservation

WAITING = 3
"""Trials that mostly wait, at once on one machine, where ``--jobs`` gives no other number."""
IDLE_ROUNDS = 4
"""A lane ends, and its actors with it, once it has been idle while the lanes started so many trials each."""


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


def demand_of(trial: Trial) -> Demand:
    """The processes for which a trial needs CPUs."""
    return subject_of(trial.protocol).demand(trial)


def _floor_key(trial: Trial) -> tuple[str, bool]:
    """What the floor of a trial depends on."""
    return trial.link, subject_of(trial.protocol).on_actors


def _received(pipe: Connection) -> Any:
    """What a lane has sent; an empty text if it has died."""
    try:
        return pipe.recv()
    except (EOFError, OSError):
        return ""


class Lanes(Executor):
    """Runs at most so many live trials at once.

    Attributes:
        held_back: whether a trial has had to wait for a lane, although the cluster had the CPUs for it.
    """

    def __init__(
        self,
        most: int,
        entry: str = ENTRY,
        bundle: Bundle | None = None,
        trials: LiveTrials | None = None,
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
        demand = NOTHING if self._trials is None else demand_of(decoded)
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
        if not self._waiting:
            return  # the CPUs stay ours for a moment, so a study's next batch finds its actors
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
        # A request for more than the cluster has would only replace the CPUs that we have.
        if not following or len(following[0].demand) <= reservations.cpus():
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
        self.workers = max(self._busy, 1 if self._waiting else self.workers)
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
            lost, hidden = frozenset(reservations.lost), hidden_values(job.trial)
            order = Order(job.trial, machines, floor, lost, hidden, behind)
        with suppress(OSError):  # collect notices that it has died
            pipe.send_bytes(msgspec.json.encode(order))

    def _new_lane(self) -> Connection:
        context = multiprocessing.get_context("spawn")
        ours, theirs = context.Pipe()
        with _no_main():
            process = context.Process(target=drive, args=(theirs, *self._arguments))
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
            if isinstance(said := _received(pipe), Sample):
                if lane.job is not None:
                    self.sampled(lane.job.tag, said)
                continue
            job, lane.job = lane.job, None
            answer = self._answer(pipe, said)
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

    def _answer(self, pipe: Connection, said: Any) -> Answer | Lost:
        """The answer in what a lane has said. Its trial is lost if it failed because a machine or the lane died."""
        if isinstance(said, str):
            cause = f" ({said})" if said else ""
            self._lanes.pop(pipe).process.join(5)
            pipe.close()
            self._deaths += 1
            if self._deaths > RETRIES * max(self.workers, 2):
                raise HarnessError(f"the processes that drive live trials died {self._deaths} times{cause}")
            return Lost(f"the process that drove it died{cause}")
        answer: bytes = said[0]
        has_failed, lost = said[1:]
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
