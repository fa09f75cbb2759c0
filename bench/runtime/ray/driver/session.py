"""Live trials, one after the other on one set of host processes."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from types import TracebackType

import msgspec

from ....errors import HarnessError
from ....history import History
from ....platforms import require_linux
from ....trial import Floor, Trial
from ....trial.demand import Demand, Layout
from ....trial.harness import DISTURBING_LOAD, FLOOR_CLIENTS, Cpus
from ....trial.mutation import load_family
from ....trial.params import build_configs
from ....trial.record import RunRecord
from ....trial.timing import timing_of, with_timeouts
from ....workload.loads import REGISTER, kind_of
from ..workers.cluster import Cluster
from ..workers.shipping import Place, machines, require_route
from . import keptfloor
from .distance import Distances
from .fitting import fit, held
from .following import Follower
from .gauge import present_load
from .liverun import LiveRun, rescue
from .placements import demand_of, placements_of
from .pool import Pool
from .programrun import ProgramRun
from .reserving import Reservations
from .supervisor import Supervisor
from .watch import ray_processes

Progress = Callable[[str], None]


class RaySession:
    """A connection to Ray with the processes that run live trials; use it as a context manager.

    Attributes:
        pids: of the last trial, node -> the processes that ran it, one a life.
        recovered: of the last trial, node -> records found on disk at its last boot.
        partial_history: of the last trial, if it failed: what its generators had recorded up to some 50 ms before.
        turnaround_s: time between the last two trials: leaving the one, and booting the nodes of the other.
    """

    demand = staticmethod(demand_of)

    def __init__(
        self,
        address: str | None = None,
        *,
        quiet: bool = True,
        besides: Collection[str] = (),
        wait_s: float | None = None,
        name: str = "session",
        embedded: bool = False,
    ) -> None:
        """Connect to the cluster at ``address``, or start an embedded local Ray.

        Args:
            address: ``HOST:PORT``, ``auto``, or None.
            quiet: keep Ray's own messages from the terminal.
            besides: Ray nodes of that cluster that this session must not use.
            wait_s: see :mod:`bench.waiting`.
            name: begins the names of its actors and placement groups.
            embedded: see :class:`..workers.cluster.Cluster`.

        Raises:
            UsageError: no cluster answers at the address, or there is no route to its workers.
            HarnessError: Ray does not start.
        """
        require_linux("the Ray runtime")
        self.reservations = Reservations(name, wait_s, besides)
        self.cluster = Cluster(address, quiet=quiet, embedded=embedded)
        if self.cluster.embedded:
            self.cluster.started_ray(ray_processes())
        self.pool = Pool(self.cluster, self.reservations.lost, name)
        self._held: list[Place] | None = None
        self._distances = Distances()
        self.pids: dict[str, list[int]] = {}
        self.recovered: dict[str, int] = {}
        self.turnaround_s: float | None = None
        self.partial_history: History | None = None
        self._leaving_s: float | None = None
        self._floors: dict[int, Floor] = {}
        self._recalled: set[int] = set()
        if not self.cluster.embedded:  # here, a sweep is refused as a whole instead of trial by trial
            with ExitStack() as stack:
                stack.callback(self.close)
                require_route(machines(besides))
                stack.pop_all()

    def __enter__(self) -> RaySession:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def close(self) -> None:
        """End all processes and remove all folders. Can be called again."""
        try:
            if self.cluster.alive():
                self.reservations.close()
            else:
                self.reservations.forget()
            self.pool.close()
        finally:
            self.cluster.close()

    def prepare(self, nodes: int) -> None:
        """Start to create the processes for trials of ``nodes`` servers and one crash, without waiting for them."""
        self.pool.begin(nodes + 2 - self.pool.count)

    def prepare_for(self, trial: Trial) -> None:
        """As :meth:`prepare`, on the machines of this trial and under the names of its nodes."""
        if trial.restart != "ray":
            layout = self._layout(demand_of(trial))
            roles = [placement.role for placement in placements_of(trial, layout.nodes_per_process).values()]
            self.pool.ensure(self.pool.plan(layout.zones), roles=roles)

    def _layout(self, demand: Demand) -> Layout:
        """The processes of a trial on the CPUs that are held. A machine that joins meanwhile does not change them."""
        return fit(demand, machines(self.pool.lost) if self._held is None else self._held).layout

    @contextmanager
    def holding(self, demand: Demand, granted: Sequence[str] | None = None) -> Iterator[Cpus]:
        """A context in which processes run on CPUs that are reserved for them. Inside another, it changes nothing.

        Args:
            demand: see :meth:`demand`.
            granted: the Ray node of each CPU, if another process has reserved them for this one.

        Raises:
            UsageError: see :meth:`.reserving.Reservations.wait`.
        """
        with ExitStack() as stack:
            if self._held is None:
                if granted is None:
                    reservation, granted = self.reservations.wait(demand)
                    stack.callback(self.reservations.give_back, reservation)
                self._held, self.pool.reserved = held(machines(self.pool.lost), granted), granted
                stack.callback(self._let_go)
            zones, nodes_per_process = self._layout(demand)
            reserved = min(len(zones), len(self.pool.reserved))
            cluster = sum(place.cpus for place in machines(self.pool.lost))
            yield Cpus(processes=len(zones), reserved=reserved, nodes_per_process=nodes_per_process, cluster=cluster)

    def _let_go(self) -> None:
        self._held, self.pool.reserved = None, ()

    def located(self, trial: Trial) -> Trial:
        """The trial with the round trip to the hosts that it may use now, from which its timeouts are derived.

        Raises:
            UsageError, HarnessError: the cluster has too few usable machines, or one does not answer.
        """
        places = self.pool.places.values()
        if trial.machine_per_server:  # the reservation ensures it, unless a machine was lost since
            used = set(self.pool.plan(self._layout(demand_of(trial)).zones[: trial.nodes]))
            if len(used) < trial.nodes:
                raise HarnessError(f"--machine-per-server has only {len(used)} of {trial.nodes} machines left")
        return trial.at_distance(self._distances.farthest(places))

    def run(
        self,
        trial: Trial,
        progress: Progress | None = None,
        *,
        history: Path | None = None,
        early: bool = False,
        unchecked: bool = False,
        corrected: bool = True,
    ) -> RunRecord:
        """Run one trial.

        Args:
            trial: what to run; validated.
            progress: called with a few words whenever the run enters another phase, and once a second of load.
            history: the history is streamed to this path + ``.unfinished`` during the run, and stays there even if this
                process dies; see :func:`bench.history.storage.finish_history`.
            early: use the broken runtime that sends before writes are durable; for tests.
            unchecked: with ``early``, without the assertion that would catch it at once.
            corrected: if not, all machines' clocks are taken to agree with this one's; for tests.

        Raises:
            UsageError: the protocol, mutant or a parameter cannot be.
            HarnessError: the runtime, not the protocol, failed.
        """
        with self.holding(demand_of(trial)):
            trial = self.located(trial)
            return self._run(trial, progress, history, early=early, unchecked=unchecked, corrected=corrected)

    def _run(
        self,
        trial: Trial,
        progress: Progress | None,
        history: Path | None,
        *,
        early: bool,
        unchecked: bool,
        corrected: bool,
    ) -> RunRecord:
        began = time.monotonic()
        family = load_family(trial.protocol, trial.mutant)
        server_config, client_config = build_configs(family, timing_of(trial, family).params, trial.nodes)
        self.partial_history = None
        sharing = self._layout(demand_of(trial)).nodes_per_process
        shipped = msgspec.structs.replace(with_timeouts(trial, family), actor_nodes=sharing)
        supervisor = Supervisor(shipped, family, self.pool, early=early, unchecked=unchecked, corrected=corrected)
        say = progress or (lambda text: None)
        promised = family.models(server_config, client_config, trial.nodes, kind_of(trial.workload, family).name)
        run_type = ProgramRun if supervisor.runs_programs else LiveRun
        run = run_type(trial, family, server_config, supervisor, say, promised)
        follower: Follower | None = None
        try:
            with run.watched():
                run.start()
                if self.cluster.embedded:
                    self.cluster.started_ray(ray_processes())
                if history is not None:
                    others = kind_of(trial.workload, family).name != REGISTER
                    follower = Follower(history, supervisor, say, details=others)
                self.turnaround_s = None if self._leaving_s is None else self._leaving_s + time.monotonic() - began
                run.settle()
                record = run.load()
            record.took_s = time.monotonic() - began
        except HarnessError as error:
            lost = supervisor.lost() or run.watch.cause()
            error.history = self.partial_history = rescue(supervisor)
            if lost:
                raise HarnessError(lost, error.history) from error
            raise
        except KeyboardInterrupt:
            supervisor.abandon()
            raise
        finally:
            leaving = time.monotonic()
            if follower is not None:
                follower.close()
            self.pids = {node: list(placement.pids) for node, placement in supervisor.where.items()}
            self.recovered = dict(supervisor.recovered)
            run.end()
            self._leaving_s = time.monotonic() - leaving
        return record

    def known_floor(self, clients: int = FLOOR_CLIENTS) -> Floor | None:
        """The floor for so many clients, if it has been measured."""
        return self._floors.get(clients)

    def use_floor(self, floor: Floor) -> None:
        """Take over a floor that another session has measured on this cluster."""
        self._floors[floor.clients] = floor

    def floor(self, clients: int = FLOOR_CLIENTS, *, anew: bool = False, progress: Progress | None = None) -> Floor:
        """The floor of this cluster: measured once per day, within one host, in about 2 s.

        One that was disturbed serves this session, and other sessions only while the machine is still busy.

        Args:
            clients: of the closed loops of null protocol and bare log. The default serves trials with any number.
            anew: measure it unless this session has.
            progress: told if it has to be measured.
        """
        found = self._floors.get(clients)
        if found is not None and not (anew and clients in self._recalled):
            return found
        found = None if anew else self._recall(clients)
        if found is None:
            from .measuring import measure

            if progress is not None:
                progress("measuring the floor, once per day (--no-floor skips it)")
            measured = (floor for count, floor in self._floors.items() if count not in self._recalled)
            found = measure(self, clients, known=next(measured, None))
            self._recalled.discard(clients)
        else:
            self._recalled.add(clients)
        self._floors[clients] = found
        return found

    def _recall(self, clients: int) -> Floor | None:
        place = keptfloor.place_of(self.cluster)
        if (found := keptfloor.recall(place, clients)) is not None:
            return found
        found = keptfloor.recall_disturbed(place, clients)
        return found if found is not None and (present_load(self.pool) or 0.0) > DISTURBING_LOAD else None


__all__ = ["HarnessError", "RaySession"]
