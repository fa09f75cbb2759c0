"""Runs live trials one after another, and reuses the host processes between them."""

import time
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from types import TracebackType

import msgspec

from ....errors import HarnessError
from ....history import History
from ....support.platforms import require_linux
from ....trial import Floor, Trial
from ....trial.demand import Demand, Layout
from ....trial.harness import DISTURBING_LOAD, FLOOR_CLIENTS, Cpus
from ....trial.params import build_configs
from ....trial.record import RunRecord
from ....trial.timing import timing_of, with_timeouts
from ....workload.loads import REGISTER, kind_of
from ...hosted import hosted_family
from ..workers.cluster import Cluster
from ..workers.shipping import Place, machines, require_route
from . import keptfloor
from .distance import Distances
from .fitting import fit, held
from .following import Follower
from .gauge import present_load
from .liverun import LiveRun
from .placements import demand_of, placements_of
from .pool import Pool
from .programrun import ProgramRun
from .rescuing import rescue
from .reserving import Reservations
from .supervisor import Supervisor
from .watch import ray_processes

Progress = Callable[[str], None]


class RaySession:
    """A connection to Ray, with the processes that run live trials. Use it as a context manager.

    Attributes:
        pids: for each node of the last trial, the ids of the processes that ran it, in order.
        recovered: for each node of the last trial, the number of records found on disk at its last boot.
        partial_history: if the last trial failed, the history that its generators had recorded until about 50 ms before
            the failure.
        turnaround_s: the seconds between the last two trials, spent on ending one and booting the nodes of the next.
    """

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
            wait_s: see :mod:`bench.support.waiting`.
            name: the prefix of the names of its actors and placement groups.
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
        self._reserved_places: list[Place] | None = None
        self._distances = Distances()
        self.pids: dict[str, list[int]] = {}
        self.recovered: dict[str, int] = {}
        self.turnaround_s: float | None = None
        self.partial_history: History | None = None
        self._teardown_s: float | None = None
        self._floors: dict[int, Floor] = {}
        self._floors_from_disk: set[int] = set()
        if not self.cluster.embedded:  # check now, so that a sweep fails once and not in every trial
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
        """End all processes and remove all folders. It is safe to call this more than once."""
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
        """Like :meth:`prepare`, but on the machines that this trial will use, and named after its nodes."""
        if trial.restart != "ray":
            family = hosted_family(trial)
            layout = self._layout(demand_of(trial, family))
            roles = [placement.role for placement in placements_of(trial, family, layout.nodes_per_process).values()]
            self.pool.ensure(self.pool.plan(layout.zones), roles=roles)

    def _layout(self, demand: Demand) -> Layout:
        """Lay out a trial's processes on the reserved CPUs, if any. A machine that joins later changes nothing."""
        return fit(demand, machines(self.pool.lost) if self._reserved_places is None else self._reserved_places).layout

    @contextmanager
    def holding(self, demand: Demand, granted: Sequence[str] | None = None) -> Iterator[Cpus]:
        """Reserve CPUs for the processes of a trial while the context is open. A nested call reserves nothing more.

        Args:
            demand: the processes that the trial needs.
            granted: the Ray node of each CPU, if another process has already reserved them for this session.

        Raises:
            UsageError: see :meth:`.reserving.Reservations.wait`.
        """
        with ExitStack() as stack:
            if self._reserved_places is None:
                if granted is None:
                    reservation, granted = self.reservations.wait(demand)
                    stack.callback(self.reservations.give_back, reservation)
                self._reserved_places, self.pool.reserved = held(machines(self.pool.lost), granted), granted
                stack.callback(self._clear_reservation)
            zones, nodes_per_process = self._layout(demand)
            reserved = min(len(zones), len(self.pool.reserved))
            cluster = sum(place.cpus for place in machines(self.pool.lost))
            yield Cpus(
                processes=len(zones),
                reserved=reserved,
                nodes_per_process=nodes_per_process,
                cluster=cluster,
                after_lost_host=self.reservations.ray_is_behind,
            )

    def _clear_reservation(self) -> None:
        self._reserved_places, self.pool.reserved = None, ()

    def located(self, trial: Trial, demand: Demand) -> Trial:
        """Return the trial with the longest round trip to its hosts filled in. Its timeouts are derived from that.

        ``demand`` is the one that :meth:`holding` has reserved.

        Raises:
            UsageError, HarnessError: the cluster has too few usable machines, or one does not answer.
        """
        places = self.pool.places.values()
        if trial.machine_per_server:  # the reservation ensures it, unless a machine was lost since
            used = set(self.pool.plan(self._layout(demand).zones[: trial.nodes]))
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
            trial: what to run. It must have been validated.
            progress: called with a few words when the run enters another phase, and once per second during the load.
            history: the history is streamed to this path + ``.unfinished`` during the run, and stays there even if this
                process dies; see :func:`bench.history.storage.finish_history`.
            early: for tests, use a deliberately broken runtime that sends messages before writes are durable.
            unchecked: with ``early``, turn off the assertion that would detect this at once.
            corrected: tests set this to False to assume that all machines' clocks agree with this one's.

        Raises:
            UsageError: the protocol, the mutant or a parameter is invalid.
            HarnessError: the runtime, not the protocol, failed.
        """
        demand = demand_of(trial, hosted_family(trial))
        with self.holding(demand):
            trial = self.located(trial, demand)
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
        family = hosted_family(trial)
        server_config, client_config = build_configs(family, timing_of(trial, family).params, trial.nodes)
        self.partial_history = None
        nodes_per_process = self._layout(demand_of(trial, family)).nodes_per_process
        shipped = msgspec.structs.replace(with_timeouts(trial, family), actor_nodes=nodes_per_process)
        supervisor = Supervisor(shipped, family, self.pool, early=early, unchecked=unchecked, corrected=corrected)
        show_progress = progress or (lambda text: None)
        promised = family.models(server_config, client_config, trial.nodes, kind_of(trial.workload, family).name)
        run_type = ProgramRun if supervisor.runs_programs else LiveRun
        run = run_type(trial, family, server_config, supervisor, show_progress, promised)
        follower: Follower | None = None
        try:
            with run.watched():
                run.start()
                if self.cluster.embedded:
                    self.cluster.started_ray(ray_processes())
                if history is not None:
                    with_details = kind_of(trial.workload, family).name != REGISTER
                    follower = Follower(history, supervisor, show_progress, details=with_details)
                self.turnaround_s = None if self._teardown_s is None else self._teardown_s + time.monotonic() - began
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
            teardown_began = time.monotonic()
            if follower is not None:
                follower.close()
            self.pids = {node: list(placement.pids) for node, placement in supervisor.where.items()}
            self.recovered = dict(supervisor.recovered)
            run.end()
            self._teardown_s = time.monotonic() - teardown_began
        return record

    def known_floor(self, clients: int = FLOOR_CLIENTS) -> Floor | None:
        """Return the floor for this number of clients if the session has one, without measuring it."""
        return self._floors.get(clients)

    def use_floor(self, floor: Floor) -> None:
        """Use a floor that another session has measured on this cluster."""
        self._floors[floor.clients] = floor

    def floor(self, clients: int = FLOOR_CLIENTS, *, anew: bool = False, progress: Progress | None = None) -> Floor:
        """Return the cluster's floor: the performance of the harness alone, without a protocol, on one host.

        It is measured once per day, which takes about 2 s. If other load disturbed the measurement, this session still
        uses it, but other sessions do so only while the machine remains busy.

        Args:
            clients: the number of closed-loop clients with which the null protocol and the bare log are measured. The
                default suits trials with any number of clients.
            anew: ignore a stored floor, unless this session measured it.
            progress: called with a message if the floor has to be measured.
        """
        found = self._floors.get(clients)
        if found is not None and not (anew and clients in self._floors_from_disk):
            return found
        found = None if anew else self._load_stored_floor(clients)
        if found is None:
            from .measuring import measure

            if progress is not None:
                progress("measuring the floor, once per day (--no-floor skips it)")
            measured = (floor for count, floor in self._floors.items() if count not in self._floors_from_disk)
            found = measure(self, clients, known=next(measured, None))
            self._floors_from_disk.discard(clients)
        else:
            self._floors_from_disk.add(clients)
        self._floors[clients] = found
        return found

    def _load_stored_floor(self, clients: int) -> Floor | None:
        place = keptfloor.place_of(self.cluster)
        if (found := keptfloor.recall(place, clients)) is not None:
            return found
        found = keptfloor.recall_disturbed(place, clients)
        return found if found is not None and (present_load(self.pool) or 0.0) > DISTURBING_LOAD else None


__all__ = ["HarnessError", "RaySession"]
