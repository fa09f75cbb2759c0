"""A host: the process that runs one node, or a few, of one live trial after the other.

The class is plain; :mod:`..driver.actors` makes a Ray actor of it. What happens in a trial is in :mod:`.stage`.
"""

import asyncio
import gc
import os
import shutil
import sys
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from protocols.consensus.logview import shown
from protocols.node import Drain

from ....support.bundle import programs
from ....support.provenance import code_version
from ....trial import Trial
from ....trial.programs import runs_program
from ....workload.final import Order, Seen
from ... import receiving
from ...hosted import hosted_family
from ...resident import Resident
from ..links.interface import Hub, Nobody
from ..links.link import Door
from ..machine.alarm import Alarm
from ..machine.hostclock import clock_id, monotonic_ns
from ..machine.sensors import Sensor
from ..machine.signaller import state_of
from ..machine.timeserver import answer_time
from ..machine.usage import usage
from ..orders import Conditions, Greeting, HostReport, NodeStatus, Peers, Plan, Started
from .gauge import Gauge
from .local import ADMIN, EMITTED, FENCED, MARKS
from .saving import HistoryFile, history_file, listed, read_from
from .stage import Stage

CONNECT_S = 2.0
"""Seconds to wait for streams to all peers; then the nodes boot anyway."""
SWITCH_S = 0.0005
"""Seconds after which a thread that has finished a sync gets the interpreter."""
HOUSEKEEPING = 50_000_000
"""ns between two looks at the CPU clock."""
LATENESS_SAMPLE = 2000
POLL_S = 0.001

_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.decode


class Host:
    """One host. Its public coroutines are the supervisor's orders; see :mod:`..orders`.

    An order with ``at`` is carried out when this machine's clock shows that many ns, or at once for 0.
    """

    def __init__(self, ip: str) -> None:
        """``ip``: the address to listen at; empty: the one by which the cluster knows this machine."""
        self._born = monotonic_ns()
        self._machine = clock_id()
        self._cores = os.sched_getaffinity(0)  # before a measurement pins it to one
        self._ip = ip
        self._door = Door(self._hub)
        self._alarm: Any = None
        self._stage: Stage | None = None
        self._gauge: Gauge  # of the stage
        self._history: HistoryFile | None = None
        self._prepared = asyncio.Event()
        self._waits: set[asyncio.Future[Any]] = set()  # of the calls that wait for something in this trial
        self._crashes = 0  # orders to crash nodes that were carried out in this trial
        self._answers_time = False
        self._warm: set[tuple[str, str]] = set()
        self._gc_began = 0
        self._gc_pause = self._gc_total = 0
        self._sensor: Sensor | None = None
        self._end_load: Callable[[], None] | None = None  # takes the measurements of a load that is under way
        self._late_before = 0  # timers, when the load began

    @property
    def stage(self) -> Stage:
        """The stage of the trial under way."""
        assert self._stage is not None, "this host has no part in a trial now"
        return self._stage

    # --- between trials ----------------------------------------------------------------------------------------------

    async def hello(self, verified: bool = False) -> bytes:
        """Start to listen; returns a :class:`Greeting`, with the version of the code if it is to be ``verified``."""
        import ray

        if self._alarm is None:
            loop = asyncio.get_running_loop()
            self._ip = self._ip or ray.util.get_node_ip_address()  # type: ignore[no-untyped-call]
            self._alarm = Alarm(loop)
            sys.setswitchinterval(SWITCH_S)
            gc.callbacks.append(self._on_gc)
        ip, port = await self._door.open(self._ip)
        if not self._answers_time:
            self._answers_time = True
            await answer_time(ip, port, lambda: None if self._stage is None else self._stage.plan.token)
        node = ray.get_runtime_context().get_node_id() if ray.is_initialized() else ""
        here, code = str(Path(__file__).parents[3] / "__init__.py"), code_version() if verified else ""
        return _encode(Greeting(os.getpid(), ip, port, self._machine, node, here, monotonic_ns(), code, self._born))

    def _hub(self) -> Hub:
        return Nobody() if self._stage is None else self._stage.wires

    async def warm(self, protocol: str, mutant: str, bundle: bytes = b"") -> None:
        """Import a protocol (``mutant`` may be empty) ahead of a trial; a user's own comes in a ``bundle``.

        All objects that exist then stay for good, so the garbage collector skips them from now on: pauses stay short.
        """
        if bundle:
            receiving.install(bundle)
        if (protocol, mutant) not in self._warm:
            self._warm.add((protocol, mutant))
            for role in hosted_family(Trial(protocol=protocol, mutant=mutant or None)).roles:
                if issubclass(role, Resident):
                    role.warm()
            gc.collect()
            gc.freeze()

    async def find_program(self, order: bytes, cache: str, contents: Any = None) -> str:
        """The folder in which this machine has the files of a program's ``Manifest``, or nothing.

        If it lacks them and their ``contents`` are given, they are written below ``cache``.
        """
        manifest = _decode(order, type=programs.Manifest)
        found = programs.found_in(manifest, Path(cache))
        return found if found or contents is None else programs.unpack(manifest, contents, Path(cache))

    async def prepare(self, order: bytes, bundle: bytes = b"") -> None:
        """Prepare this host's part in a trial: all but opening the streams and booting the nodes."""
        if bundle:  # a process that replaces a crashed one may not have been warmed
            receiving.install(bundle)
        plan = _decode(order, type=Plan)
        await self.end(False)
        while plan.predecessor and state_of(plan.predecessor) not in ("", "Z", "X"):
            await asyncio.sleep(POLL_S)
        if runs_program(plan.trial):
            from .program_stage import ProgramStage

            self._stage = ProgramStage(plan, self._alarm, self._machine)
        else:
            self._stage = Stage(plan, self._alarm, self._machine)
        self._history = HistoryFile(history_file(plan.folder, plan.host))
        gc.collect()  # of the last trial
        self._gc_pause = self._gc_total = self._late_before = 0
        self._sensor = None
        self._alarm.at(monotonic_ns() + HOUSEKEEPING, self._housekeeping, self._stage)
        self._gauge = Gauge(self._stage)
        self._read_gauge(self._stage)
        self._crashes = 0
        self._prepared.set()

    async def boot(self, at: int, names: Sequence[str] = ()) -> bytes:
        """Open the streams, then boot these nodes, or all, not before ``at`` (ns); returns a :class:`Started`.

        Nodes that had been crashed one by one before their process died stay down until :meth:`revive` names them.
        """
        await self._prepared.wait()
        stage = self.stage
        stage.wires.apply_peers(stage.plan.peers)
        links = list(stage.wires.outbound.values())
        if stage.plan.life == 1:  # a restarted node must be back at its time; its streams follow in a moment
            with suppress(TimeoutError):
                async with asyncio.timeout(CONNECT_S):
                    await asyncio.gather(*(link.ready.wait() for link in links))
        else:
            await self._until(at)
        now = monotonic_ns()
        missing = tuple(sorted(link.address.host for link in links if not link.ready.is_set()))
        found = {name: stage.boot(stage.nodes[name]) for name in names or stage.nodes}
        return _encode(Started(os.getpid(), now, missing, found))

    async def _until(self, at: int) -> None:
        if at > monotonic_ns():
            due = asyncio.get_running_loop().create_future()
            self._alarm.at(at, due.set_result, None)
            await due

    async def _due(self, at: int) -> None:
        """Wait for the time of an order that was sent ahead. Such an order may have overtaken the plan."""
        if at:
            await self._prepared.wait()
            await self._until(at)

    async def _within_trial[T](self, wait: Callable[[Stage], Awaitable[T]]) -> T | None:
        """Wait for something that may never happen, and return None once the trial has ended.

        A call that stayed open would keep its memory and one of the actor's slots for calls, and fail with the actor.
        """
        if self._stage is None:
            return None
        task = asyncio.ensure_future(wait(self._stage))
        self._waits.add(task)
        task.add_done_callback(self._waits.discard)
        await asyncio.wait([task])
        return None if task.cancelled() else task.result()

    async def end(self, remove: bool = True) -> None:
        """Leave the trial; nothing of it stays in this process, nor on disk if ``remove``."""
        stage, self._stage = self._stage, None
        history, self._history = self._history, None
        self._prepared.clear()
        for wait in self._waits:
            wait.cancel()
        if stage is None or history is None:
            return
        self._alarm.clear()
        stage.close()
        history.close()
        if remove:
            for path in (history.path, *stage.wires.tap.recorded()):
                with suppress(OSError):
                    path.unlink()
            for name in stage.plan.nodes:
                shutil.rmtree(Path(stage.plan.folder) / name, ignore_errors=True)

    # --- in a trial --------------------------------------------------------------------------------------------------

    async def set_peers(self, order: bytes, at: int = 0) -> None:
        """Set the addresses of all hosts (:class:`Peers`)."""
        await self._due(at)
        if self._stage is not None:
            self._stage.wires.apply_peers(_decode(order, type=Peers))

    async def set_conditions(self, order: bytes, at: int = 0) -> int:
        """Set the faults in force (:class:`Conditions`). Like every fault, it returns the time of its effect."""
        await self._due(at)
        if self._stage is not None:
            self._stage.apply_conditions(_decode(order, type=Conditions))
        return monotonic_ns()

    async def link_open(self, hello: bytes) -> bytes:
        """Called by another host, as are the next two: see :class:`bench.runtime.ray.links.raylink.RayDoor`."""
        return self._stage.wires.door.open(hello) if self._stage is not None else b""

    async def link_frames(self, key: bytes, number: int, data: bytes) -> bool:
        """Frames of another host."""
        return self._stage is not None and await self._stage.wires.door.frames(key, number, data)

    async def link_watch(self, key: bytes) -> None:
        """Wait until that stream is over."""
        if self._stage is not None:
            await self._stage.wires.door.watch(key)

    async def beat(self) -> None:
        """Answer, which shows that this process is alive; see :mod:`..driver.watch`."""

    async def clock(self) -> int:
        """The time of this process's clock, ns; see :mod:`..driver.clocks`, which asks by datagrams where it can."""
        return monotonic_ns()

    async def usage(self) -> bytes:
        """A :class:`..machine.usage.Usage`."""
        return _encode(usage(self._cores))

    async def status(self) -> bytes:
        """The status of every node: a list of :class:`NodeStatus`."""
        found = []
        leader = self.stage.family.leader
        for node in self.stage.nodes.values():
            view = node.engine.node.inspect() if node.engine is not None else None
            leads = view is not None and leader is not None and leader(view)
            found.append(NodeStatus(node.name, node.engine is not None, leads, shown(view, "term", 0)))
        return _encode(found)

    async def next_event(self) -> bytes:
        """Wait for the next :class:`Event` for the supervisor. It is None if the trial ends first."""
        return _encode(await self._within_trial(lambda stage: stage.events.get()))

    async def marked(self, name: str) -> None:
        """Wait until a node of this host makes that mark; at once if it has been made in this trial."""
        await self._within_trial(lambda stage: stage.marked(name).wait())

    async def marked_by_all(self, name: str) -> None:
        """Wait until each server of this host has made that mark."""
        await self._within_trial(lambda stage: stage.marked_by_all(name))

    async def crash(self, names: Sequence[str], at: int = 0) -> int:
        """Crash nodes that share this process with others, all at once; what they had in memory is lost."""
        await self._due(at)
        self._crashes += 1
        now = monotonic_ns()
        for name in names:
            node = self.stage.nodes[name]
            if node.engine is not None:
                self.stage.down(node)
        return now

    async def revive(self, names: Sequence[str], at: int = 0, crashes: int = 0) -> bytes:
        """Boot those of these nodes that are down, after so many orders to crash; returns a :class:`Started`."""
        await self._due(at)
        stage = self.stage
        while self._crashes < crashes and self._stage is stage:  # Ray keeps no order among calls
            await asyncio.sleep(POLL_S)
        now = monotonic_ns()
        down = [stage.nodes[name] for name in names if stage.nodes[name].engine is None]
        return _encode(Started(os.getpid(), now, (), {node.name: stage.boot(node) for node in down}))

    async def drain(self, name: str, at: int = 0) -> int:
        """Ask a node to hand over its duties."""
        return await self.admin(name, Drain(), at)

    async def admin(self, name: str, request: Any, at: int = 0) -> int:
        """Give a node a request of the operator (a Struct of :mod:`protocols.node`)."""
        await self._due(at)
        self.stage.arrive(self.stage.nodes[name], ADMIN, request, None)
        return monotonic_ns()

    async def fenced(self, by: str, node: str) -> None:
        """Tell a node that the one it fenced is dead."""
        self.stage.arrive(self.stage.nodes[by], FENCED, node, None)

    # --- the load ----------------------------------------------------------------------------------------------------

    async def load_begins(self, length: int, at: int = 0) -> None:
        """Note that the load begins and takes so many ns, over which its costs are measured."""
        await self._due(at)
        stage = self.stage
        stage.cpu.save()
        self._gauge.read()
        self._gc_pause = self._gc_total = 0
        self._late_before = len(self._alarm.lateness)
        self._sensor = Sensor()
        end = monotonic_ns() + length
        for node in stage.nodes.values():
            node.load_begins(end)
        self._end_load = partial(self._load_ends, stage, self._sensor, stage.wires.busy())
        self._alarm.at(end, self._end_load)

    async def load_has_ended(self) -> None:
        """Note that the load has ended before the time that :meth:`load_begins` announced."""
        for node in self.stage.nodes.values():
            node.load_ends_at(monotonic_ns())
        if self._end_load is not None:
            self._end_load()

    def _load_ends(self, stage: Stage, sensor: Sensor, links_before: Counter[str]) -> None:
        if self._stage is stage and self._end_load is not None:
            self._end_load = None
            sensor.end()
            self._gauge.read()
            stage.wires.busy_at_load_end = stage.wires.busy()
            stage.wires.load_busy = dict(stage.wires.busy_at_load_end - links_before)
            self._watch_load(stage)

    def _watch_load(self, stage: Stage) -> None:
        now = monotonic_ns()
        stage.cpu.save()
        for node in stage.nodes.values():
            node.watch_load(now)

    async def write_keys(self, limit: int) -> int:
        """Go on preloading for up to ``limit`` ns; returns the number of keys that are left."""
        assert self.stage.generator is not None
        return await self.stage.generator.write_keys(limit)

    async def start_load(self, start: int) -> None:
        """Begin the load at ``start`` (CLOCK_MONOTONIC of this machine, ns)."""
        assert self.stage.generator is not None
        self.stage.generator.start(start)

    async def end_once_recovered(self, since: int) -> int:
        """See :meth:`.generator.Generator.end_once_recovered`."""
        assert self.stage.generator is not None
        return await self.stage.generator.end_once_recovered(since)

    async def tally(self, since: int, until: int) -> Any:
        """See :meth:`.generator.Generator.tally`."""
        assert self.stage.generator is not None
        return self.stage.generator.tally(since, until)

    async def probe(self, limit: int) -> list[str]:
        """Run the liveness phase: each client completes some operations; returns those not served in ``limit`` ns."""
        assert self.stage.generator is not None
        return await self.stage.generator.probe(limit)

    async def under_way(self) -> int:
        """How many of this generator's requests have not ended yet."""
        assert self.stage.generator is not None
        return self.stage.generator.load.open_count

    async def read_back(self, order: Order) -> Seen:
        """Run a final read."""
        assert self.stage.generator is not None
        return await self.stage.generator.read_back(order)

    async def load_report(self) -> bytes:
        """End the load; returns a :class:`bench.runtime.ray.orders.LoadReport` that names the history's file."""
        assert self.stage.generator is not None and self._history is not None
        report = self.stage.generator.end()
        self._save_history(self.stage)
        return _encode(msgspec.structs.replace(report, saved=self._history.listed()))

    def _save_history(self, stage: Stage) -> None:
        if stage.generator is not None and self._history is not None and (note := stage.generator.unsaved()):
            self._history.append(note)

    async def saved_piece(self, name: str, offset: int) -> bytes:
        """A piece of a file below the trial's folder; see :mod:`.saving`."""
        if self._stage is None or self._history is None:
            return b""
        path = Path(self._stage.plan.folder) / name
        if path == self._history.path:
            return await self._history.read(offset)
        return await asyncio.get_running_loop().run_in_executor(None, read_from, path, offset)

    # --- observing ---------------------------------------------------------------------------------------------------

    async def pending(self, within: int) -> bool:
        """Whether a node has emitted :class:`protocols.events.Pending` in the last so many ns."""
        return any(node.pending_at > monotonic_ns() - within for node in self.stage.nodes.values() if node.pending_at)

    async def report(self) -> bytes:
        """A :class:`HostReport`."""
        stage = self.stage
        stage.cpu.save()
        lateness = self._alarm.lateness[self._late_before :]
        step = max(1, len(lateness) // LATENESS_SAMPLE)
        nodes = tuple(node.report() for node in stage.nodes.values())
        folder = Path(stage.plan.folder)
        notes = (node.folder / name for node in stage.nodes.values() for name in (MARKS, EMITTED))
        return _encode(
            HostReport(
                host=stage.plan.host,
                nodes=nodes,
                timer_lateness=tuple(lateness[::step]),
                timer_latest=max(lateness, default=0),
                late_timers=tuple((due, due + late) for late, due in self._alarm.latest),
                gc_pause=self._gc_pause,
                gc_total=self._gc_total,
                refused=stage.wires.refused,
                stale=stage.wires.stale,
                generates=stage.generator is not None,
                machine=(self._sensor or Sensor()).report(self._machine, self._ip, folder),
                links_busy=stage.wires.load_busy,
                links_busy_later=dict(stage.wires.busy() - stage.wires.busy_at_load_end),
                delays=stage.wires.tallies.samples(),
                recording=stage.wires.tap.cost,
                notes=listed(folder, notes),
                messages=listed(folder, stage.wires.tap.recorded()),
            )
        )

    def _on_gc(self, phase: str, info: dict[str, int]) -> None:
        if phase == "start":
            self._gc_began = monotonic_ns()
        else:
            pause = monotonic_ns() - self._gc_began
            self._gc_pause = max(self._gc_pause, pause)
            self._gc_total += pause

    def _read_gauge(self, stage: Stage) -> None:
        if self._stage is stage:
            self._gauge.read()
            self._alarm.at(monotonic_ns() + self._gauge.period, self._read_gauge, stage)

    def _housekeeping(self, stage: Stage) -> None:
        if self._stage is stage:
            self._watch_load(stage)
            for node in stage.nodes.values():
                node.save_notes()
                node.count_turns()
            self._save_history(stage)
            # a generator may have hundreds of nodes, and its counters need not outlive it
            pause = HOUSEKEEPING if stage.generator is None else 4 * HOUSEKEEPING
            self._alarm.at(monotonic_ns() + pause, self._housekeeping, stage)

    async def bare(self, name: str, order: bytes) -> bytes:
        """Run a measurement without a protocol; it uses this process, but nothing else of this class."""
        from ..probes import actor_calls, link, log, precision, surveying

        parts = {**link.PARTS, **log.PARTS, **precision.PARTS, **actor_calls.PARTS, **surveying.PARTS}
        return await parts[name](self._ip, order)
