"""Host processes, kept between trials: creating one costs up to a second of CPU time, reusing one some milliseconds."""

import contextlib
import os
import time
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import zip_longest
from pathlib import Path
from uuid import uuid4

import msgspec

from ....errors import HarnessError, UsageError
from ....support.provenance import code_version
from ... import gcs
from ...embedded import namesake
from ..machine.bootstrap import machine_id
from ..orders import Greeting
from ..workers import shipping
from ..workers.calls import first_line
from ..workers.cluster import Cluster
from ..workers.shipping import Place
from ..workers.worker import SPARE, Worker
from .actors import create_host
from .signals import Signals

CREATE_S = 60.0
"""Seconds that creating hosts may take."""
LOST_S = 2.0
"""Seconds in which a live machine accepts a connection, and its Ray answers."""
ANY = ""
"""The role of a process that runs no node, as in a measurement of the floor."""


class Pool:
    """All host processes of one connection to Ray.

    Attributes:
        reserved: the Ray node of each CPU that the present trial holds; empty if it may use any machine.
        lost: Ray nodes that are not to be used.
    """

    def __init__(self, cluster: Cluster, lost: set[str] | None = None, name: str = "session") -> None:
        """The names of the actors begin with ``name``."""
        self.cluster = cluster
        self.signals = Signals()
        self.reserved: Sequence[str] = ()
        self.lost = set() if lost is None else lost
        self._name = name
        self._machine = machine_id()
        self._free: list[Worker] = []
        self._taken: list[Worker] = []
        self._reborn: list[Worker] = []  # restarted by Ray; each belongs to the trial that killed its process
        self._trials = self._largest = 0  # how many have begun, and the most processes that one of them took
        here = Place(disk=str(cluster.folder.parent), machine=self._machine)
        self._places: dict[str, Place] = {"": here} if cluster.embedded else {}

    @property
    def count(self) -> int:
        """Number of processes that are alive, or being created."""
        return len(self._free) + len(self._taken) + len(self._reborn)

    @property
    def places(self) -> dict[str, Place]:
        """Machines on which processes can run, by Ray node, with our code on them: those reserved, or else all.

        Raises:
            UsageError, HarnessError: there is none, or see :func:`..workers.shipping.survey`.
        """
        if self.cluster.embedded:
            return self._places
        usable = shipping.machines(self.lost)
        if not usable:
            raise UsageError("no machine of the cluster has a CPU: start one with 'ray start --address=HOST:PORT'")
        usable = [place for place in usable if place.node in self.reserved] or usable
        self._places |= shipping.survey([place for place in usable if place.node not in self._places])
        return {place.node: self._places[place.node] for place in usable}

    def plan(self, zones: Sequence[str | None]) -> list[str]:
        """A Ray node for each of a trial's processes; see :func:`..workers.shipping.spread`."""
        return shipping.spread(self.places.values(), zones, self.reserved)

    def main_host(self) -> str:
        """The Ray node with the most reserved CPUs; of several, the driver's own machine."""
        places = self.places
        return max(places, key=lambda node: (self.reserved.count(node), places[node].machine == self._machine))

    def begin(self, count: int) -> None:
        """Start to create ``count`` more, where there are fewest; :meth:`take` waits for them.

        Ray does not restart these.
        """
        if count <= 0:
            return
        load = Counter(dict.fromkeys(self.places, 0))
        load.update(worker.place.node for worker in (*self._free, *self._taken) if worker.place.node in load)
        for _ in range(count):
            node = min(load, key=lambda node: load[node])
            load[node] += 1
            self._create(node)

    def _create(self, node: str, role: str = SPARE, restarts: bool = False) -> None:
        gcs.require()
        place = self._places[node]
        name = f"{self._name}/{role}/{uuid4().hex[:8]}"  # a name stays taken for a while after its actor's death
        actor = create_host(
            self.cluster.ip or "", code=place.code, restarts=restarts, name=name, **shipping.pinned(place)
        )
        self._add_idle(Worker(actor, place, restarts=restarts, role=role))

    def _add_idle(self, worker: Worker) -> None:
        worker.last_trial = self._trials
        self._free.append(worker)

    def _idle(self, restarts: bool) -> list[Worker]:
        """Idle processes of one kind."""
        return [worker for worker in self._free if worker.restarts is restarts]

    def ensure(self, nodes: Sequence[str], *, restarts: bool = False, roles: Sequence[str] = ()) -> None:
        """Start to create what is missing to have an idle one for each of these Ray nodes, without waiting."""
        wanted = list(zip_longest(nodes, roles, fillvalue=SPARE))
        for (node, role), worker in zip(wanted, _matched(wanted, self._idle(restarts)), strict=True):
            if worker is None and node in self._places:
                self._create(node, role or SPARE, restarts)

    def prepare_faults(self, nodes: Iterable[str], *, ahead: bool) -> None:
        """Start to create what :meth:`.signals.Signals.reach` will need for processes on these Ray nodes."""
        places = (self._places[node] for node in nodes if node in self._places)
        self.signals.begin(place for place in places if ahead or place.machine != self._machine)

    def take(
        self,
        where: int | Sequence[str],
        timeout_s: float = CREATE_S,
        *,
        restarts: bool = False,
        roles: Sequence[str] = (),
    ) -> list[Worker]:
        """Take an idle process on each of these Ray nodes, in their order; or so many, anywhere.

        Args:
            where: Ray nodes (see :meth:`plan`), or a number of processes.
            timeout_s: how long to wait for them.
            restarts: take processes that Ray restarts whenever they die; else ones that it never restarts.
            roles: the node that each is for; those without one are spares.

        Raises:
            HarnessError: they are not there in time, or a machine is lost.
        """
        nodes, roles = (self.plan([None] * where), [ANY] * where) if isinstance(where, int) else (where, roles)
        for node in nodes:
            if node not in self._places:
                raise HarnessError(f"Ray node {node[:8]} is no longer part of the cluster")
        self.ensure(nodes, restarts=restarts, roles=roles)
        wanted = list(zip_longest(nodes, roles, fillvalue=SPARE))
        probed = time.monotonic()
        deadline = probed + timeout_s
        while True:
            ready = [worker for worker in self._idle(restarts) if worker.greeting is not None]
            chosen = [worker for worker in _matched(wanted, ready) if worker is not None]
            if len(chosen) == len(nodes):
                break
            left = deadline - time.monotonic()
            if left <= 0:
                raise HarnessError(f"only {len(chosen)} of {len(nodes)} host processes started within {timeout_s:g} s")
            if time.monotonic() - probed >= shipping.SUSPECT_S:
                shipping.require_reachable({self._places[node] for node in nodes}, shipping.SUSPECT_S)
                probed = time.monotonic()
            self.poll(min(left, 0.5))
        self._free = [worker for worker in self._free if worker not in chosen]
        self._taken += chosen
        return chosen

    def started(self, timeout_s: float = CREATE_S) -> list[Worker]:
        """The idle processes, once those that are being created are ready or the time is up."""
        deadline = time.monotonic() + timeout_s
        while any(worker.greeting is None for worker in self._free) and time.monotonic() < deadline:
            self.poll(0.5)
        return [worker for worker in self._free if worker.greeting is not None]

    def spare(self, node: str) -> Worker | None:
        """A spare on that Ray node, if one is ready now, or None."""
        self.poll(0)
        (ready,) = _matched([(node, SPARE)], [worker for worker in self._idle(False) if worker.greeting is not None])
        return self.take([node], 0)[0] if ready else None

    def folder(self, worker: Worker, folder: Path) -> Path:
        """The path of one of our folders on that process's machine: each machine has a disk of its own."""
        return Path(worker.place.disk) / folder.relative_to(self.cluster.folder.parent)

    def lose(self, machines: Iterable[str]) -> list[Place]:
        """Find out which of these Ray nodes are lost, and give up their processes; returns their machines.

        Their disks are out of reach, so nothing that ran there can be started elsewhere.
        """
        if self.cluster.embedded:
            return []
        alive = {place.node: place for place in shipping.machines()}
        known = alive | self._places
        asked = [known[node] for node in dict.fromkeys(machines) if node in known]
        silent = shipping.silent([place for place in asked if place.node in alive], LOST_S)
        gone = [place for place in asked if place.node not in alive or place in silent]
        for place in gone:
            self.lost.add(place.node)
            self._places.pop(place.node, None)
            for worker in [each for each in (*self._free, *self._taken, *self._reborn) if each.place == place]:
                self.kill(worker)
        return gone

    def lost_a_machine(self) -> bool:
        """Whether one is lost that the present trial may use; see :meth:`lose`."""
        used = set(self.reserved) or {*self._places, *(place.node for place in shipping.machines())} - self.lost
        self.lose(used - self.lost)
        return not used.isdisjoint(self.lost)

    def poll(self, timeout_s: float) -> None:
        """Take note of processes that have become ready; wait up to ``timeout_s`` for the first."""
        import ray

        waiting = {worker.ref: worker for worker in (*self._free, *self._reborn) if worker.greeting is None}
        if not waiting:
            return
        gcs.require()
        ready, _ = ray.wait(list(waiting), num_returns=1, timeout=timeout_s)
        if ready:
            ready, _ = ray.wait(list(waiting), num_returns=len(waiting), timeout=0)
        for ref in ready:
            worker = waiting[ref]
            try:
                greeting = msgspec.msgpack.decode(ray.get(ref), type=Greeting)
            except Exception as error:
                (self._reborn if worker in self._reborn else self._free).remove(worker)
                because = "" if (hidden := namesake()) is None else f" ({hidden} has the name of a module: rename it)"
                raise HarnessError(f"a host process did not start: {first_line(error)}{because}") from error
            if worker.last == greeting.pid:  # the answer of the old process, which was about to die
                worker.ref = worker.actor.hello.options(max_task_retries=-1).remote(bool(worker.place.node))
                continue
            if worker.last and worker.place.node and greeting.ray_node != worker.place.node:
                raise HarnessError(
                    f"Ray restarted a process of {worker.place.name} on another machine, without its disk"
                )
            worker.greeting = greeting
            if worker.place.node:
                shipping.same_code(greeting.code, code_version(), worker.place.name)
            worker.here = worker.place.machine == self._machine and _can_signal(greeting.pid)
            if worker.here:
                self.cluster.started(greeting.pid)

    def give_back(self, workers: Iterable[Worker]) -> None:
        """Return processes to the pool: they are idle again."""
        for worker in workers:
            if worker in self._taken and worker.alive:
                self._taken.remove(worker)
                self._add_idle(worker)

    def trim(self) -> None:
        """End the idle processes that are unlikely to be needed again. Call it once a trial has taken its own.

        Those of the previous trial stay, because two settings often alternate. Older ones stay only on the machines
        of this trial, and no more of them than the largest trial took: a sweep over sizes comes back to those.
        """
        self._largest = max(self._largest, len(self._taken))
        used = {worker.place.node for worker in self._taken}.union(self.reserved)
        older = [worker for worker in reversed(self._free) if worker.last_trial < self._trials]
        kept = [worker for worker in older if worker.place.node in used][: self._largest]
        self._trials += 1
        self._end([worker for worker in older if worker not in kept])

    def end_idle(self) -> None:
        """End all idle processes, because other sessions run the next trials."""
        self._end(list(self._free))

    def _end(self, workers: Iterable[Worker]) -> None:
        for worker in workers:
            self.kill(worker)
        self.signals.close(besides={worker.place.node for worker in (*self._free, *self._taken, *self._reborn)})

    def kill(self, worker: Worker) -> None:
        """Get rid of a process for good, without waiting. Faults use :attr:`signals`, which dates them."""
        import ray

        worker.alive = False
        if ray.is_initialized() and not gcs.died():
            # Ray has to know before the process dies. Otherwise it blames a lack of memory, and may start another.
            ray.kill(worker.actor)
        self.signals.discard(worker)
        self._forget(worker)

    def _forget(self, worker: Worker) -> None:
        if worker.here:
            self.cluster.ended(worker.pid)
        for workers in (self._free, self._taken, self._reborn):
            if worker in workers:
                workers.remove(worker)

    def crashed(self, worker: Worker) -> Worker | None:
        """Note that a fault has killed a process. If Ray restarts it, returns its successor, for :meth:`reborn`."""
        worker.alive = False
        self._forget(worker)
        if not worker.restarts:
            return None
        heir = Worker(worker.actor, worker.place, restarts=True, last=worker.pid, role=worker.role)
        self._reborn.append(heir)
        return heir

    def reborn(self, heir: Worker, timeout_s: float = 0.0) -> bool:
        """Whether that successor is ready; it is then taken from the pool.

        Raises:
            HarnessError: Ray has not restarted it, or has done so on another machine.
        """
        deadline = time.monotonic() + timeout_s
        self.poll(0)
        while heir.greeting is None and (left := deadline - time.monotonic()) > 0:
            self.poll(min(left, 0.5))
        if heir.greeting is not None and heir in self._reborn:
            self._reborn.remove(heir)
            self._taken.append(heir)
        return heir.greeting is not None

    def close(self) -> None:
        """Continue stopped processes, and kill all."""
        import ray

        for worker in [*self._free, *self._taken, *self._reborn]:
            if worker.greeting is not None:
                self.kill(worker)
            else:
                with contextlib.suppress(Exception):
                    gcs.require()
                    ray.kill(worker.actor)
        self._free.clear()
        self._taken.clear()
        self._reborn.clear()
        session = self.cluster.folder
        away = {
            place.node: str(Path(place.disk) / session.name)
            for place in self._places.values()
            if place.machine != self._machine or Path(place.disk) != session.parent
        }
        with contextlib.suppress(Exception):
            shipping.remove_folders(away, self.signals.agents)
        self.signals.close()


def _matched(wanted: Sequence[tuple[str, str]], workers: Iterable[Worker]) -> list[Worker | None]:
    """A worker for each (Ray node, role), or None. So that names stay true, only a spare takes another's role."""
    left = list(workers)
    found: list[Worker | None] = [None] * len(wanted)
    for exactly in (True, False):
        for index, (node, role) in enumerate(wanted):
            name = role if exactly else SPARE
            able = (each for each in left if each.place.node == node and (each.role == name or role == ANY))
            if found[index] is None and (worker := next(able, None)) is not None:
                found[index] = worker
                left.remove(worker)
    return found


def _can_signal(pid: int) -> bool:
    """Whether we may send the process signals."""
    try:
        os.kill(pid, 0)
    except OSError:
        return False
    return True
