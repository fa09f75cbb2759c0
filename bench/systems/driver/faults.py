"""Injection of faults into a real system: signals to its members, restarts, faults of disks, and troubles on links.

Orders for distant machines leave early and name their time (:mod:`..processes.timed`); their answers date the record.
"""

import asyncio
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager, suppress
from random import Random
from typing import TYPE_CHECKING, Any

from ...faults.notation import format_fault
from ...faults.spec import (
    MOST_LINKS,
    Action,
    ClockJump,
    Crash,
    Cut,
    FaultRecord,
    Partition,
    Pause,
    RetryStorm,
    RollingRestart,
    SlowDisk,
    tag_of,
)
from ...faults.targets import HOST, clients_cut_off, ends_of, is_role, links_between, named_links, roles_of, words_of
from ...faults.tour import RESTARTING
from ...runtime.ray.driver.distance import ahead_of, earliest
from ...runtime.ray.machine.hostclock import monotonic_ns
from ..declared.description import SHUTDOWN_S
from ..declared.layout import LEADER
from ..interface import Refused, Unsure
from ..processes.timed import due_at
from .aiming import Aim
from .between import Possible
from .generators import RemoteClient
from .linkfaults import LinkFault, Troubles, is_client, of_hosts, together, trouble_of, troubles_of
from .nodes import Connection, Member
from .power import Outage, powerless
from .slow_disks import delay_syncs, has_slow_disks, missed, watch_listeners

if TYPE_CHECKING:
    from .run import SystemRun

SLOWER = 1.5
"""The factor by which a question to distant members may take longer under load than before it."""


class Injector:
    """The injector: it fires faults, records them, and undoes those still in force at the end.

    Attributes:
        records: the faults so far, each with its ``kind``, its ``targets`` and its ``detail``; times in ns.
        rolled: (ns, member, whether it booted or died) for the turns of rolling restarts, which a record does not date.
    """

    def __init__(self, run: SystemRun, clients: Sequence[Connection | RemoteClient]) -> None:
        self.records: list[dict[str, Any]] = []
        self.rolled: list[tuple[int, str, bool]] = []
        self._run = run
        self._nodes: dict[str, Member | Connection | RemoteClient] = {
            name: Member(name, run.group) for name in run.servers
        }
        self._nodes |= {client.name: client for client in clients}
        self._reached = run.clients if run.between.clients else ()  # clients whose links can have troubles
        self._rng = Random(f"{run.trial.seed}/targets")
        self._aim = Aim(run, self._rng, self._up)
        self._over = False
        self._healing = asyncio.Event()
        self._troubles: dict[int, Troubles] = {}  # by the number of the fault
        self._down: set[str] = set()
        self._paused: set[str] = set()
        self._resumed: dict[str, int] = {}  # when each node last continued
        self._starting: set[str] = set()
        self._held: defaultdict[str, set[int]] = defaultdict(set)  # the numbers of the faults that keep a node away
        self._signals = asyncio.Lock()
        self._acting = 0
        self._dating = 0  # faults that wait for the answers to their signals
        self._round_trip = 0 if run.machines is None else run.trial.host_round_trip
        self._leader_takes = self._terms_take = 0  # ns that these questions take on a cluster

    async def prepare(self) -> None:
        """Find out how long the questions take that precede a fault, so that other machines are asked in time."""
        if has_slow_disks(self._run.faults) or self._run.trial.sync_times:
            self._run.go(watch_listeners(self._run.group))
        if self._run.machines is not None and self._run.machines.far and self._run.faults:
            self._leader_takes = await _time(self._run.group.leader())
            self._terms_take = await _time(self._run.group.terms())

    def notice(self, fault: Possible) -> int:
        """ns before its time at which :meth:`fire` has to be called."""
        counts = 2 if isinstance(fault, Crash) else 1
        return ahead_of(self._round_trip) + counts * self._terms_take + self._asking(fault)

    def _asking(self, fault: Possible) -> int:
        asks = any(is_role(word) or word.removeprefix(HOST).startswith(LEADER) for word in words_of(fault))
        return self._leader_takes if asks else 0

    def _ahead(self, fault: Possible) -> int:
        """ns by which its orders leave early. Only signals to members and the troubles of relays leave this process."""
        signals = isinstance(fault, Crash | Pause) and not is_client(fault.target)
        relayed = isinstance(fault, LinkFault) and self._run.between.relayed
        return ahead_of(self._round_trip) if signals or relayed else 0

    async def _until(self, at: int) -> None:
        if (left := at - self._run.now()) > 0:
            await asyncio.sleep(left / 1e9)

    async def _rest(self, length: int | None) -> None:
        """Wait until the heal, but for at most so many ns."""
        with suppress(TimeoutError):
            await asyncio.wait_for(self._healing.wait(), None if length is None else length / 1e9)

    def _due(self, at: int) -> int:
        """``at``, or the first time after it that orders can meet; by our clock. 0 if members are near."""
        return self._round_trip and max(self._run.started + at, earliest(self._round_trip))

    async def fire(self, fault: Possible) -> None:
        """Carry it out, from its beginning to its end."""
        await self._run.observer.end_calm()
        if isinstance(fault, Crash | Outage | RollingRestart) and not self._paused:  # a paused member would delay it
            await self._run.observer.before_crash()
        await self._until(fault.at - self._ahead(fault) - self._asking(fault))
        if isinstance(fault, ClockJump):
            await self._jump(fault)
        elif isinstance(fault, Action):
            await self._act(fault)
        elif isinstance(fault, Outage):
            await self._cut_power(fault)
        elif isinstance(fault, RollingRestart):
            await self._roll(fault)
        elif isinstance(fault, SlowDisk):
            await self._slow_down(fault)
        else:
            await (self._hinder(fault) if isinstance(fault, LinkFault) else self._hit(fault))

    def is_away(self, name: str) -> bool:
        """Whether a fault has killed or paused this node."""
        return name in self._down or name in self._paused

    def stop(self) -> None:
        """Prevent new faults: one may still be looking for its target."""
        self._over = True

    async def heal(self) -> None:
        """Undo every fault, and prevent new ones."""
        self.stop()
        self._healing.set()
        hindering = list(self._troubles)
        self._troubles.clear()
        healed = await self._impose(0)
        end = await healed()
        for number in hindering:
            self.records[number]["end"] = end
        await self._mend(self._nodes, self._due(0))
        while self._starting or self._acting or self._dating:  # the work of faults that have not ended yet
            await asyncio.sleep(0.01)
        for record in self.records:
            if record["end"] is None:
                self._end(record)
            record["start"] = min(record["start"], record["end"])  # the heal may have overtaken its first answer

    def results(self) -> list[FaultRecord]:
        """The faults as a record has them."""
        return [FaultRecord(**record) for record in self.records]

    def _record(self, fault: Possible, targets: Collection[str], **more: Any) -> dict[str, Any]:
        kind, detail = tag_of(fault), format_fault(fault)
        record = {"kind": kind, "targets": targets, "start": self._run.now(), "end": None, "detail": detail, **more}
        if note := self._aim.notes.pop(detail, ""):
            record["note"] = note
        self.records.append(record)
        return record

    def _end(self, record: dict[str, Any]) -> None:
        """Date the end of a fault. A pause ended when its last target continued, and any other fault ends now."""
        resumed = [self._resumed.get(name, record["start"]) for name in record["targets"]]
        continued = record["kind"] == "pause" and resumed and min(resumed) > record["start"]
        record["end"] = max(resumed) if continued else self._run.now()

    async def _took_effect(self, targets: Collection[str], ordered: int) -> int:
        """When the signals that were just sent had reached all of these nodes. The order was given at ``ordered``."""
        confirmed = self._run.now()
        times = []
        for name in targets:
            node = self._nodes[name]
            at = await asyncio.to_thread(node.signalled, self._run.now) if isinstance(node, Member) else None
            times.append(at if at is not None and ordered <= at <= confirmed else confirmed)
        return max(times, default=confirmed)

    async def _signal(self, how: str, targets: Collection[str], due: int) -> Callable[[], Awaitable[int]]:
        """Kill, pause or resume nodes, at ``due`` if that is not 0. The result tells when all of them were hit."""
        ordered = self._run.now()
        with due_at(due):
            for name in targets:
                await getattr(self._nodes[name], how)()
        members = [name for name in targets if isinstance(self._nodes[name], Member)]
        machines = self._run.machines
        receipts = [machines.receipt(name) for name in members] if due and machines is not None else []
        return self._latest(receipts, 0 if receipts else await self._took_effect(targets, ordered))

    def _latest(self, receipts: Sequence[Callable[[], int]], known: int) -> Callable[[], Awaitable[int]]:
        """A function that waits for the receipts of orders, and returns the last of their times, or else ``known``."""

        async def hit() -> int:
            times = await asyncio.gather(*map(asyncio.to_thread, receipts))
            return max((at - self._run.started for at in times), default=known)

        return hit

    async def _jump(self, fault: ClockJump) -> None:
        """Move the clocks of those targets that run."""
        group = self._run.group
        found = await self._aim.targets(fault)
        if not self._over:
            hit = [name for name in found if name in self._up(fault) and await group.jump_clock(name, fault.offset)]
            record = self._record(fault, tuple(hit))
            record["end"] = record["start"]

    async def _act(self, fault: Action) -> None:
        """Carry out an action at those targets that run. One that declines it is not hit; one that fails may be."""
        found = tuple(name for name in await self._aim.targets(fault) if name in self._up(fault))
        if self._over:
            return
        record = self._record(fault, found)
        with self._awaited():
            for name in found:
                try:
                    await self._run.group.act(fault.action, name)
                except Refused as error:
                    record["targets"] = tuple(each for each in record["targets"] if each != name)
                    _note(record, f"{name} declined it: {error}")
                except Unsure as error:
                    _note(record, f"it failed at {name}, and may have had no effect: {error}")
        record["end"] = self._run.now()

    async def _slow_down(self, fault: SlowDisk) -> None:
        """Delay the syncs of its targets, also of those that are down and restart meanwhile."""
        group, targets = self._run.group, await self._aim.targets(fault)
        if self._over:
            return
        record = self._record(fault, targets)
        with self._awaited():
            before = await delay_syncs(group, targets, fault.extra)
            record["start"] = self._run.now()
            await self._rest(fault.length)
            after = await delay_syncs(group, targets, -fault.extra)
            record["end"] = self._run.now()
        for note in missed(before, after):
            _note(record, note)

    @contextmanager
    def _awaited(self) -> Iterator[None]:
        """A context for whose end the heal waits."""
        self._acting += 1
        try:
            yield
        finally:
            self._acting -= 1

    # --- links -------------------------------------------------------------------------------------------------------

    async def _hinder(self, fault: LinkFault) -> None:
        """Cut links, slow them down, or lose what is sent over them."""
        layout = self._run.layout
        found: dict[str, tuple[str, ...]] = {}
        troubles: Troubles
        cut_off = 0
        if isinstance(fault, Cut) or named_links(fault):
            for word in words_of(fault):
                found[word] = await self._aim.nodes_of(word, fault, found)
            troubles = dict.fromkeys(links_between(fault, found), trouble_of(fault))
            if not troubles:
                return
            targets = () if isinstance(fault, Cut) else tuple(ends_of(troubles))
        else:  # a network knows hosts, not the processes on them
            targets = self._reached if isinstance(fault, RetryStorm) else await self._aim.targets(fault)
            hosts = tuple(dict.fromkeys(map(layout.host_of, targets)))
            independent = self._run.family.independent_servers
            between_hosts = troubles_of(fault, hosts, layout.hosts, self._reached, self._rng, independent=independent)
            if isinstance(fault, Partition):
                cut_off = clients_cut_off(between_hosts, hosts, layout.hosts)
            troubles = of_hosts(between_hosts, layout)
        ahead = self._ahead(fault)
        await self._until(fault.at - ahead)
        if self._over:
            return
        cut = tuple(pair for pair, trouble in troubles.items() if trouble.cut)
        number = len(self.records)
        record = self._record(fault, targets, links=cut if len(cut) <= MOST_LINKS else (), roles=roles_of(found))
        record["clients_cut_off"] = cut_off
        self._troubles[number] = troubles
        due = ahead and self._due(fault.at)
        await self._date_start(record, await self._impose(due), due)
        if fault.length is None:
            return
        end = record["start"] + fault.length
        await self._until(end - ahead)
        if self._troubles.pop(number, None) is not None:
            self._dating += 1
            await self._date(record, "end", await self._impose(ahead and self._due(end)))

    async def _impose(self, due: int) -> Callable[[], Awaitable[int]]:
        """Give the links their present troubles, at ``due`` if that is not 0. The result tells when all had them."""
        return self._latest(await self._run.impose(together(self._troubles.values()), due), self._run.now())

    # --- processes ---------------------------------------------------------------------------------------------------

    async def _hit(self, fault: Crash | Pause) -> None:
        found = await self._aim.targets(fault)
        ahead = self._ahead(fault)
        await self._until(fault.at - ahead)
        length = fault.down if isinstance(fault, Crash) else fault.length
        async with self._signals:
            if self._over:
                return
            targets = tuple(name for name in self._up(fault) if name in found)
            if spared := sorted(self._starting.intersection(found)):
                self._aim.notes[format_fault(fault)] = f"it spared {', '.join(spared)}, which {RESTARTING}"
            number, record = len(self.records), self._record(fault, targets)
            due = ahead and self._due(fault.at)
            if isinstance(fault, Crash):
                self._mark_down(targets)
            else:
                self._paused.update(targets)
            hit = await self._signal("kill" if isinstance(fault, Crash) else "pause", targets, due)
            for target in targets:
                self._held[target].add(number)
            await self._date_start(record, hit, due)
        if length is None or not targets:
            return
        end = record["start"] + length
        await self._until(end - ahead)
        await self._release(number, ahead and self._due(end))

    def _mark_down(self, nodes: Collection[str]) -> None:
        """Note that these nodes are killed. That ends their pauses, which therefore do not delay the restart."""
        self._down.update(nodes)
        self._paused.difference_update(nodes)
        for name in nodes:
            self._held[name].clear()

    async def _date_start(self, record: dict[str, Any], hit: Callable[[], Awaitable[int]], due: int) -> None:
        """The answers of distant machines are not waited for, because the fault's end may have to be ordered first."""
        self._dating += 1
        if due:
            record["start"] = due - self._run.started
            self._run.go(self._date(record, "start", hit))
        else:
            await self._date(record, "start", hit)

    async def _date(self, record: dict[str, Any], field: str, hit: Callable[[], Awaitable[int]]) -> None:
        try:
            record[field] = await hit()
        finally:
            self._dating -= 1

    async def _cut_power(self, fault: Outage) -> None:
        """Kill members, paused ones too, and discard what they had not synced, also of those that were dead already."""
        members = powerless(fault, self._run.servers, self._aim.zones)
        async with self._none_starting(members):
            if self._over:
                return
            targets = tuple(name for name in members if name not in self._down)
            number, record = len(self.records), self._record(fault, targets)
            self._mark_down(targets)
            for name in targets:
                await self._nodes[name].kill()
            record["start"] = await self._took_effect(targets, record["start"])
            for name in members:
                self._held[name].add(number)
            await asyncio.gather(*(asyncio.to_thread(self._run.group.lose_power, name) for name in members))
        if fault.down is not None:
            await asyncio.sleep((record["start"] + fault.down - self._run.now()) / 1e9)
            await self._release(number)

    async def _roll(self, fault: RollingRestart) -> None:
        """Restart one member after the other. Its targets are those that it has shut down."""
        if self._over:
            return
        number, record = len(self.records), self._record(fault, ())
        with self._awaited():
            for place, name in enumerate(self._run.servers):
                if not await self._shut_down(name, number, fault.into):
                    if self._over:
                        _note(record, f"the load ended before the turn of {', '.join(self._run.servers[place:])}")
                        break
                    _note(record, f"it skipped {name}, which was down")
                    continue
                await self._rest(fault.down)
                self._held[name].discard(number)
                await self._mend([name], 0)
                while name in self._down or name in self._starting:  # a power loss or the heal restarts it
                    await asyncio.sleep(0.01)
                self.rolled.append((self._run.now(), name, True))
                await self._rest(fault.gap)
            record["end"] = self._run.now()

    async def _shut_down(self, name: str, number: int, build: str) -> bool:
        """End a member for the fault with this number, and give it that build, if any. False if it was left alone."""
        record = self.records[number]
        async with self._none_starting([name]):
            if self._over or name in self._down:
                return False
            self._paused.discard(name)
            self._held[name].clear()
            self._starting.add(name)  # it may take seconds, in which other faults go on, but leave this member alone
        record["targets"] += (name,)
        self.rolled.append((self._run.now(), name, False))
        if not await Member(name, self._run.group).shut_down():
            _note(record, f"{name} had not shut down after {SHUTDOWN_S:g} s, and was killed")
        if build:
            self._run.group.upgrade(name, build)
        async with self._signals:
            self._starting.remove(name)
            self._down.add(name)
            self._held[name].add(number)
        return True

    @asynccontextmanager
    async def _none_starting(self, members: Collection[str]) -> AsyncIterator[None]:
        """Hold the lock once none of them is starting. Not before: one may wait for a member that is yet to start."""
        while True:
            async with self._signals:
                if self._starting.isdisjoint(members):
                    yield
                    return
            await asyncio.sleep(0.01)

    async def _release(self, number: int, due: int = 0) -> None:
        """End a fault, and bring back the nodes that no other fault keeps away."""
        nodes = [node for node, faults in self._held.items() if number in faults]
        for node in nodes:
            self._held[node].remove(number)
        await self._mend(nodes, due)
        record = self.records[number]
        self._end(record)
        if due:  # this runs early, and no signal dates a pause whose target was killed or stays paused
            record["end"] = max(record["end"], due - self._run.started)

    async def _mend(self, nodes: Collection[str], due: int) -> None:
        """Continue stopped nodes and restart killed ones, all together: one alone may be unable to serve."""
        async with self._signals:
            nodes = [node for node in nodes if self._over or not self._held[node]]
            paused = sorted(self._paused.intersection(nodes))
            resumed = await self._signal("resume", paused, due)
            down = sorted(self._down.intersection(nodes))
            self._paused -= {*nodes}
            self._down -= {*nodes}
            self._starting |= {*down}  # no fault may hit them: a death at start would look like our failure
        self._dating += 1
        try:
            with due_at(due):
                restarts = asyncio.gather(*(self._nodes[node].restart() for node in down))
                at, _ = await asyncio.gather(resumed(), restarts)
            self._resumed |= dict.fromkeys(paused, at)
        finally:
            self._dating -= 1
            self._starting -= {*down}

    def _up(self, fault: Possible) -> list[str]:
        """The nodes that a fault can hit. Paused ones are among them, unless it needs an answer of its target."""
        away = self._down | self._starting
        if isinstance(fault, Action | ClockJump):
            away |= self._paused
        return [node for node in self._nodes if node not in away]


def _note(record: dict[str, Any], text: str) -> None:
    record["note"] = "; ".join(filter(None, (record.get("note"), text)))


async def _time(question: Awaitable[Any]) -> int:
    """ns to allow for a question, from what it takes now."""
    began = monotonic_ns()
    await question
    return round(SLOWER * (monotonic_ns() - began))
