"""One trial of a real system: start, load, faults, heal, liveness phase, and the record."""

import asyncio
import gc
import time
from collections.abc import Callable, Coroutine, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import msgspec
import uvloop

from protocols.family import Family

from ...checkers.verdict import Verdict
from ...faults.load import injected
from ...faults.nemesis import generate
from ...faults.targets import zones_of
from ...runtime.ignored import Setup, warnings_for
from ...runtime.phases import liveness
from ...runtime.preloading import preload
from ...runtime.ray.machine.alarm import Alarm
from ...runtime.ray.machine.hostclock import monotonic_ns
from ...runtime.ray.node.generator import Generator
from ...trial import MachineBias, Trial
from ...trial.params import own_configs
from ...trial.record import RunRecord
from ...trial.sample import current_listener
from ...trial.timing import timing_of
from ...units import nanoseconds
from ...workload.final import Order, Seen
from ...workload.generator import split
from ...workload.loads import REGISTER, kind_of
from ..declared.description import Description, Started, Surroundings
from ..declared.failures import keeping_logs
from ..declared.rotation import probes_on
from ..processes.environment import allow_open_files
from ..processes.machines import Machines
from .beliefs import all_trusted
from .between import between, check_fault, hinders_members
from .bypass import Bypass
from .exits import Exits, Stopped
from .faults import Injector
from .generators import Remote, why_one
from .interrupts import interruptible
from .linkfaults import Troubles, cuts_of
from .network import TrialNetwork
from .nodes import Connection, connect_all
from .observing import Observer
from .patience import with_patience
from .polling import poll
from .power import needs_disks
from .recording import record_of, whereabouts
from .roll_call import RollCall
from .saving import Saver, load_libraries
from .slow_disks import check_sync_times, delay_each, has_slow_disks, unmet

LEAD = 15_000_000
"""ns from the order to start the load to its start."""
FAILOVERS = 3
"""Failovers, one after the other, that the default time for liveness allows for."""
LOSSY_S = 40.0
"""The default time for liveness with lost packets: each loss stalls a connection, and its locks."""
LOOK_S = 0.5
"""Seconds between two checks whether the trial can go on."""


class SystemRun:
    """A trial under way; see :class:`bench.runtime.phases.Ground`."""

    stopped = False

    def __init__(
        self,
        trial: Trial,
        system: Description[Any],
        family: Family,
        settings: Any,
        say: Callable[[str], None],
        machines: Machines | None = None,
        history: Path | None = None,
    ) -> None:
        self.own_settings = own_configs(family, timing_of(trial, family).params, trial.nodes)
        self.failover_s = max(map(system.failover_s, (settings, *self.own_settings.values())))
        self.derived: dict[str, float] = {}
        blocked_s = system.blocked_s(settings, kind_of(trial.workload, family).name)
        needed = nanoseconds(max(FAILOVERS * self.failover_s + blocked_s, LOSSY_S if trial.network.loss else 0))
        if trial.derives_liveness and needed > timing_of(trial, family).liveness:
            trial = msgspec.structs.replace(trial, liveness=needed)
            self.derived["derived.liveness_s"] = needed / 1e9
        self.trial = trial
        self.layout = system.layout(settings, trial.nodes)
        self.system = system
        self.family = family
        self.settings = settings
        self.allowed = timing_of(trial, family).liveness
        self.say = say
        self.machines = machines
        self._history = history
        self.servers = tuple(f"n{number + 1}" for number in range(trial.nodes))
        self.clients = tuple(f"c{number + 1}" for number in range(trial.workload.clients))
        faults = injected(trial.faults)
        if trial.nemesis is not None:
            faults += generate(trial.nemesis, trial.seed, trial.duration, self.servers, "ray")
        far = machines is not None and machines.far
        check_sync_times(trial.sync_times, far=far)
        targets = self.layout.targets
        self.faults = [
            check_fault(each, system, self.servers, self.clients, far=far, targets=targets) for each in faults
        ]
        self.between = between(trial, self.faults, system, machines)
        self._disks = needs_disks(self.faults, self.servers, zones_of(trial.network, self.servers, self.clients))
        wanted = trial.generators or 1
        self.one_generator = why_one(trial, system, self.between)
        if reason := self.one_generator if wanted > 1 else "":
            wanted = 1
            say(f"one load generator, not {trial.generators}: {reason}")
        direct = not system.capabilities.client_links
        self.warnings = warnings_for(Setup(trial, family, direct, self.between.packets, reason))
        self._parts = split(len(self.clients), wanted)
        self._others: list[Remote] = []
        self.started = 0
        self.quiet: list[tuple[int, int, bool]] = []  # see :func:`.beliefs.note`
        self.cut_short = ""  # why the trial ended early
        self.dead = ""  # why the system is not live
        self.cpu_s: dict[str, float] = {}  # of each server during the load
        self.bypass: Bypass | None = None  # only if links between members are delayed or cut
        self.audited: Sequence[Verdict] = ()
        self.hosts: tuple[MachineBias, ...] = ()  # only on a cluster
        self._tasks: set[asyncio.Task[None]] = set()
        self._problem: BaseException | None = None

    def run(self) -> RunRecord:
        """The whole trial.

        Raises:
            UsageError: a setting cannot be.
            HarnessError: a server did not start.
        """
        began = time.monotonic()
        allow_open_files()
        if self._history is not None:
            load_libraries()
        verb = "starting" if self.trial.connect is None else "connecting to"
        self.say(f"{verb} {self.trial.nodes} server{'s' * (self.trial.nodes > 1)} of {self.system.name}")
        self._given = with_patience(self.trial, self.system.settings(), self.settings)
        self._loop = uvloop.new_event_loop()
        self._alarm = Alarm(self._loop)
        self.network = TrialNetwork(self.trial, self.layout, self.between, self._alarm, self.machines)
        frozen = ExitStack()
        try:
            if not gc.get_freeze_count():  # a collection of all that was imported would stop the links for 0.1 s
                gc.freeze()
                frozen.callback(gc.unfreeze)
            if self.machines is not None:
                self.machines.compare_clocks()
            surroundings = self._surroundings()
            self.group: Started = self._wait(self.system.start(self._given, self.trial.nodes, surroundings))
            try:
                self._watch_links()
                self.workers = self._in_thread(partial(whereabouts, self))
                self.exits = Exits(self.group)
                self.observer = Observer(self.group, self.now, self.layout.shards)
                with keeping_logs(self.system.name, self.group.logs):
                    record = self._load()
            finally:
                self._end()
        finally:
            frozen.close()
            self.network.close()
            self._alarm.close()
            self._cancel()  # a fault may have come due while the servers were stopped
            self._loop.close()
        record.took_s = time.monotonic() - began
        return record

    def _surroundings(self) -> Surroundings:
        patient = partial(with_patience, self.trial, self.system.settings())
        return Surroundings(
            links=self.network.proxy if self.between.proxies_members else None,
            front=self.network.proxy if self.between.clients else None,
            machines=self.machines if self.machines is not None and self.machines.far else None,
            namespaces=self.machines if self.between.packets else None,
            disks=self._disks,
            slow_disks=has_slow_disks(self.faults) or bool(self.trial.sync_times),
            own_settings={name: patient(each) for name, each in self.own_settings.items()},
        )

    def _watch_links(self) -> None:
        """Begin before the load, because a stall at that time can depose a leader too."""
        self._wait(self.network.watch())
        if hinders_members(self.trial, self.faults):
            self.bypass = Bypass(self.group, self.layout, packets=self.between.packets)

    def _look_for_bypass(self) -> None:
        if self.bypass is not None:
            self._in_thread(self.bypass.look)

    def _wait[T](self, coroutine: Coroutine[Any, Any, T]) -> T:
        return interruptible(self._loop, coroutine)

    def _in_thread[T](self, work: Callable[[], T]) -> T:
        """Do blocking work while the loop runs, because the links stall whenever it does not."""
        return self._wait(asyncio.to_thread(work))

    def now(self) -> int:
        """ns since the load began."""
        return monotonic_ns() - self.started

    def _cancel(self) -> None:
        for task in (*self._tasks, *probes_on(self._loop)):
            task.cancel()
        self._wait(asyncio.sleep(0))

    def _end(self) -> None:
        self._cancel()
        self._wait(self.group.close())

    # --- the load ----------------------------------------------------------------------------------------------------

    def _load(self) -> RunRecord:
        trial = self.trial
        own = self._parts[0]
        connections = self._connections = [Connection(self.clients[each], each, self) for each in range(own.clients)]
        self.roll_call = RollCall(self, connections)
        saver: Saver | None = None
        try:
            self._others += (Remote(part, self.broke) for part in self._parts[1:])
            self._wait(self._connect(connections))
            create = partial(Generator, trial, self.family, self._alarm, connections, Connection.begin, own)  # type: ignore[arg-type]
            self.generator = self._in_thread(create)
            if self._history is not None:
                details = kind_of(trial.workload, self.family).name != REGISTER
                saver = self._in_thread(
                    partial(Saver, self._history, self.generator, self.say, details=details, others=self._others)
                )
                self.go(saver.follow())
            self.injector = Injector(self, [*connections, *(each for other in self._others for each in other.clients)])
            self._run_phases()
            self._wait(self.network.end())
            return record_of(self, [self.generator.report(), *self._wait(self._of_others("report"))])
        finally:
            for other in self._others:
                other.close()
            if saver is not None:
                saver.close()
            for connection in connections:
                self._wait(connection.close())

    def _run_phases(self) -> None:
        """Run the load and the liveness phase, or as much of them as the servers survive."""
        self.go(self.exits.watch())
        try:
            self._prepare_load()
            self._look_for_bypass()
            before = self._wait(delay_each(self.group, self.trial.sync_times))
            self._measure()
            self.warnings += self._wait(unmet(self.group, before))
            self._look_for_bypass()
            self.say("liveness")
            self.dead = liveness(self, self.trial, self.family, self.settings)
            if not self.dead:
                self._wait(self.roll_call.after_heal())
            self.audited = self._wait(self.group.audit())
        except Exception as error:
            self.injector.stop()
            self._wait(self.exits.look())  # a client or an audit may be the first to miss a server
            if not self.exits.unintended and not isinstance(error, Stopped):
                raise
            self.cut_short = self.exits.ending() or str(error)
            self.started = self.started or monotonic_ns()
        else:
            self._wait(self.exits.look())

    def _prepare_load(self) -> None:
        if self.trial.workload.preload:
            self.say(f"preloading {self.trial.workload.keys_to_preload:,} keys")
            preload(self, self.trial, self.family, self.say)
        self._wait(self.roll_call.before_load())
        self._wait(self.observer.begin())
        if self._disks:  # initdb and configuration files are not what a power loss should take
            self._in_thread(self.group.sync)
        self._wait(self.injector.prepare())

    def _measure(self) -> None:
        """Run the load with its faults."""
        duration = self.trial.duration
        if self.machines is not None:
            self._in_thread(self.machines.begin_load)
        before = self._in_thread(self.group.cpu_s)
        self._wait(self.network.before_load())
        early = max([0, *(self.injector.notice(fault) - fault.at for fault in self.faults)])
        self.started = monotonic_ns() + LEAD + early
        self.network.replay(self.started)
        self.generator.start(self.started)
        self._wait(self._of_others("start", self.started))
        self.go(self.observer.watch())
        if (listener := current_listener()) is not None:
            self.go(poll(self, self._others, listener))
        for fault in self.faults:
            begins = self.started + fault.at - self.injector.notice(fault)
            self._alarm.at(begins, lambda fault=fault: self.go(self.injector.fire(fault)))
        self.say(f"load, {duration / 1e9:g} s")
        self.rest(duration + LEAD + early)
        self._wait(self.network.after_load())
        self._wait(self.observer.end_calm())
        after = self._in_thread(self.group.cpu_s)
        self.cpu_s = {name: after[name] - before[name] for name in before if name in after}
        if self.machines is not None:
            generators = [f"g{part.number + 1}" for part in self._parts]
            self.hosts = self._in_thread(partial(self.machines.end_load, generators))

    def write_keys(self, limit: int) -> int:
        """See :class:`bench.runtime.preloading.Loader`."""
        return int(sum(self._of_all("write_keys", limit, limit)))

    async def _connect(self, connections: Sequence[Connection]) -> None:
        """Start the clients, first those of this process."""
        proxied = self.between.clients
        await connect_all(connections, together=proxied or bool(self.trial.host_round_trip))
        for other in self._others:
            await other.open()
            self.go(other.listen())
        if self._others:
            known = self.trial, msgspec.structs.asdict(self._given), self.group.contacts()
            await asyncio.gather(*(other.call("prepare", *known, other.part, proxied) for other in self._others))

    async def impose(self, troubles: Troubles, due: int) -> list[Callable[[], int]]:
        """See :meth:`.network.TrialNetwork.impose`; returns once the proxies of further generators have them too."""
        receipts = self.network.impose(troubles, due)
        if self.between.clients:
            await self._of_others("impose", cuts_of(troubles), troubles)
        return receipts

    async def _of_others(self, method: str, *arguments: Any, waits_s: float = 0.0) -> list[Any]:
        """The answers of the further generators to a call."""
        return await asyncio.gather(*(other.call(method, *arguments, waits_s=waits_s) for other in self._others))

    def _of_all(self, method: str, argument: Any, waits: int) -> list[Any]:
        """The answers of all generators to a call that takes up to so many ns."""

        async def together() -> list[Any]:
            asked = getattr(self.generator, method)(argument), self._of_others(method, argument, waits_s=waits / 1e9)
            own, others = await asyncio.gather(*asked)
            return [own, *others]

        answers = self._wait(together())
        self._check()
        return answers

    def go(self, coroutine: Coroutine[Any, Any, None]) -> None:
        """Run something in the background; an exception of it ends the trial."""
        task = self._loop.create_task(coroutine)
        self._tasks.add(task)  # the loop itself holds only weak references
        task.add_done_callback(self._ended)

    def _ended(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            self.broke(error)

    def broke(self, error: BaseException) -> None:
        """End the trial with an error."""
        self._problem = self._problem or error

    def _check(self) -> None:
        """End the trial after an error in a background task or on another machine."""
        if self._problem is not None:
            raise self._problem
        if self.machines is not None:
            self.machines.check()

    # --- liveness: what bench.runtime.phases asks of a world ----------------------------------------------------------

    @property
    def fired(self) -> list[dict[str, Any]]:
        """The faults so far."""
        return self.injector.records

    def heal(self) -> None:
        """Undo every fault."""
        self._wait(self.injector.heal())
        self.group.load_over = True
        self._wait(self._of_others("end_load"))
        for connection in self._connections:
            connection.end_work()

    def rest(self, length: int) -> None:
        """Let the system run for so many ns."""
        until = time.monotonic() + length / 1e9
        while (left := until - time.monotonic()) > 0:
            self._wait(asyncio.sleep(min(left, LOOK_S)))
            self._check()

    def split(self, fault: Any) -> None:
        """Never called: see ``lives_partitioned`` in :func:`.family.family_of`."""
        raise NotImplementedError

    def marked(self, name: str) -> bool:
        """False: real servers make no marks."""
        return False

    def settle_opinions(self) -> None:
        """Let every server find out who is up, after faults, in the time that the system needs for it."""
        assert self.family.opinions is not None
        needed = round(self.family.opinions.settles(self.settings, self.trial.nodes) * 1e9)
        since = self.now()
        # The sides of a partition may take much longer to find each other than clients take to be served.
        allowed = needed if self.between.packets and self.trial.derives_liveness else self.allowed
        if self.fired or self.between.packets:
            until = since + min(needed, allowed)
            while self.now() < until and not all_trusted(self.group.opinions(), self.started, self.injector.results()):
                self.rest(min(until - self.now(), nanoseconds(LOOK_S)))
        calm = not self.trial.network.loss  # it stays after the heal, and may make members suspect each other anew
        self.quiet.append((since, self.now(), calm and (not self.fired or needed <= allowed)))

    def under_way(self) -> int:
        """How many requests have not ended yet."""
        return self.generator.load.open_count + int(sum(self._wait(self._of_others("under_way"))))

    def unserved(self) -> int:
        """How many clients did not complete some operations, each after the other, within the time granted."""
        return sum(map(len, self._of_all("probe", self.allowed, self.allowed)))

    def read_back(self, order: Order) -> Seen:
        """Have the clients read everything that was written."""
        seen = set(self._of_all("read_back", order, 2 * order.limit))
        return "loss" if "loss" in seen else "nothing" if seen == {"nothing"} else "answers"
