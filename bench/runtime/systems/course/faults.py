"""Injection of faults into a real system: signals to its members, power losses, and troubles on links."""

from __future__ import annotations

import asyncio
import time
from collections import defaultdict
from collections.abc import AsyncIterator, Collection, Sequence
from contextlib import asynccontextmanager
from random import Random
from typing import TYPE_CHECKING, Any

from ....faults.notation import format_fault, tag_of
from ....faults.spec import MOST_LINKS, Action, ClockJump, Crash, Cut, FaultRecord, Pause, RetryStorm
from ....faults.targets import HOST, resolve, zones_of
from ..declared.layout import LEADER
from ..interface import Refused
from .between import Possible
from .generators import RemoteClient
from .linkfaults import LinkFault, Troubles, of_hosts, together, troubles_of
from .nodes import Connection, Member
from .power import Outage, powerless

if TYPE_CHECKING:
    from .run import SystemRun

LEADERLESS_S = 2.0
"""Seconds that a fault aimed at the leader waits for one, unless the system's failover takes longer."""


class Injector:
    """The injector: it fires faults, records them, and undoes those still in force at the end.

    Attributes:
        records: the faults so far, each with its ``kind``, its ``targets`` and its ``detail``; times in ns.
    """

    def __init__(self, run: SystemRun, clients: Sequence[Connection | RemoteClient]) -> None:
        self.records: list[dict[str, Any]] = []
        self._run = run
        self._nodes: dict[str, Member | Connection | RemoteClient] = {
            name: Member(name, run.group) for name in run.servers
        }
        self._nodes |= {client.name: client for client in clients}
        self._reached = run.clients if run.between.clients else ()  # clients whose links can have troubles
        self._zones = zones_of(run.trial.network, run.servers, run.clients)
        self._rng = Random(f"{run.trial.seed}/targets")
        self._over = False
        self._troubles: dict[int, Troubles] = {}  # by the number of the fault
        self._down: set[str] = set()
        self._paused: set[str] = set()
        self._resumed: dict[str, int] = {}  # when each node last continued
        self._starting: set[str] = set()
        self._held: defaultdict[str, set[int]] = defaultdict(set)  # the numbers of the faults that keep a node away
        self._signals = asyncio.Lock()
        self._acting = 0

    async def fire(self, fault: Possible) -> None:
        """Carry it out, from its beginning to its end."""
        await self._run.observer.end_calm()
        if isinstance(fault, Crash | Outage) and not self._paused:  # a paused member would not answer, and delay it
            await self._run.observer.before_crash()
        if isinstance(fault, ClockJump):
            await self._jump(fault)
        elif isinstance(fault, Action):
            await self._act(fault)
        elif isinstance(fault, Outage):
            await self._cut_power(fault)
        else:
            await (self._hinder(fault) if isinstance(fault, LinkFault) else self._hit(fault))

    async def heal(self) -> None:
        """Undo every fault, and prevent new ones: one may still be looking for its target."""
        self._over = True
        hindering = list(self._troubles)
        self._troubles.clear()
        self._impose()
        for number in hindering:
            self._end(self.records[number])
        await self._mend(self._nodes)
        while self._starting or self._acting:  # servers that a fault restarts at its own end, and actions
            await asyncio.sleep(0.01)
        for record in self.records:
            if record["end"] is None:
                self._end(record)

    def results(self) -> list[FaultRecord]:
        """The faults as a record has them."""
        return [FaultRecord(**record) for record in self.records]

    def _record(self, fault: Possible, targets: Collection[str], **more: Any) -> dict[str, Any]:
        kind, detail = tag_of(fault), format_fault(fault)
        record = {"kind": kind, "targets": targets, "start": self._run.now(), "end": None, "detail": detail, **more}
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

    async def _jump(self, fault: ClockJump) -> None:
        """Move the clocks of those targets that run."""
        group = self._run.group
        found = await self._targets(fault.target)
        if not self._over:
            hit = [name for name in found if name in self._up and await group.jump_clock(name, fault.offset)]
            record = self._record(fault, tuple(hit))
            record["end"] = record["start"]

    async def _act(self, fault: Action) -> None:
        """Carry out an action at those targets that run. One that is declined has hit nobody."""
        found = tuple(name for name in await self._targets(fault.target) if name in self._up)
        if self._over:
            return
        record = self._record(fault, found)
        self._acting += 1
        try:
            for name in found:
                await self._run.group.act(fault.action, name)
        except Refused as error:
            record |= {"targets": (), "note": f"it was declined: {error}"}
        finally:
            self._acting -= 1
        record["end"] = self._run.now()

    # --- links -------------------------------------------------------------------------------------------------------

    async def _hinder(self, fault: LinkFault) -> None:
        """Cut links, slow them down, or lose what is sent over them."""
        targets: tuple[str, ...] = ()
        if isinstance(fault, RetryStorm):
            targets = self._reached
        elif not isinstance(fault, Cut):
            targets = await self._targets(fault.target)
        layout = self._run.layout
        if isinstance(fault, Cut):
            troubles = troubles_of(fault, targets, self._run.servers, self._reached, self._rng)
        else:  # a network knows hosts, not the processes on them
            hosts = tuple(dict.fromkeys(map(layout.host_of, targets)))
            troubles = of_hosts(troubles_of(fault, hosts, layout.hosts, self._reached, self._rng), layout)
        if self._over:
            return
        cut = tuple(pair for pair, trouble in troubles.items() if trouble.cut)
        number = len(self.records)
        record = self._record(fault, targets, links=cut if len(cut) <= MOST_LINKS else ())
        self._troubles[number] = troubles
        self._impose()
        record["start"] = self._run.now()
        await asyncio.sleep(fault.length / 1e9)
        if self._troubles.pop(number, None) is not None:
            self._impose()
            record["end"] = self._run.now()

    def _impose(self) -> None:
        if self._run.links is not None:
            troubles = together(self._troubles.values())
            self._run.links.impose({pair for pair, trouble in troubles.items() if trouble.cut}, troubles)

    # --- processes ---------------------------------------------------------------------------------------------------

    async def _hit(self, fault: Crash | Pause) -> None:
        found = await self._targets(fault.target)
        targets = tuple(name for name in self._up if name in found)
        if isinstance(fault, Crash):
            away, length = self._down, fault.down
        else:
            away, length = self._paused, fault.length
        async with self._signals:
            if self._over:
                return
            number, record = len(self.records), self._record(fault, targets)
            for target in targets:
                node = self._nodes[target]
                await (node.kill() if away is self._down else node.pause())
                away.add(target)
                self._held[target].add(number)
            record["start"] = await self._took_effect(targets, record["start"])
        if length is None or not targets:
            return
        await asyncio.sleep((record["start"] + length - self._run.now()) / 1e9)
        await self._release(number)

    async def _cut_power(self, fault: Outage) -> None:
        """Kill members, paused ones too, and discard what they had not synced, also of those that were dead already."""
        members = powerless(fault, self._run.servers, self._zones)
        async with self._none_starting(members):
            if self._over:
                return
            targets = tuple(name for name in members if name not in self._down)
            number, record = len(self.records), self._record(fault, targets)
            for name in targets:
                await self._nodes[name].kill()
                self._paused.discard(name)
                self._down.add(name)
                self._held[name].clear()
            record["start"] = await self._took_effect(targets, record["start"])
            for name in members:
                self._held[name].add(number)
            await asyncio.gather(*(asyncio.to_thread(self._run.group.lose_power, name) for name in members))
        await asyncio.sleep((record["start"] + fault.down - self._run.now()) / 1e9)
        await self._release(number)

    @asynccontextmanager
    async def _none_starting(self, members: Collection[str]) -> AsyncIterator[None]:
        """Hold the lock once none of them is starting. Not before: one may wait for a member that is yet to start."""
        while True:
            async with self._signals:
                if self._starting.isdisjoint(members):
                    yield
                    return
            await asyncio.sleep(0.01)

    async def _release(self, number: int) -> None:
        """End a fault, and bring back the nodes that no other fault keeps away."""
        nodes = [node for node, faults in self._held.items() if number in faults]
        for node in nodes:
            self._held[node].remove(number)
        await self._mend(nodes)
        self._end(self.records[number])

    async def _mend(self, nodes: Collection[str]) -> None:
        """Continue stopped nodes and restart killed ones, all together: one alone may be unable to serve."""
        async with self._signals:
            nodes = [node for node in nodes if self._over or not self._held[node]]
            paused, ordered = sorted(self._paused.intersection(nodes)), self._run.now()
            for node in paused:
                await self._nodes[node].resume()
            self._resumed |= dict.fromkeys(paused, await self._took_effect(paused, ordered))
            down = sorted(self._down.intersection(nodes))
            self._paused -= {*nodes}
            self._down -= {*nodes}
            self._starting |= {*down}  # no fault may hit them: a death at start would look like our failure
        try:
            await asyncio.gather(*(self._nodes[node].restart() for node in down))
        finally:
            self._starting -= {*down}

    # --- whom --------------------------------------------------------------------------------------------------------

    async def _targets(self, word: str) -> tuple[str, ...]:
        """The nodes meant; none if that is a leader and there is none for some time."""
        layout, bare = self._run.layout, word.removeprefix(HOST)
        servers: Sequence[str] = self._run.servers
        leader = None
        if bare == "follower":
            leader = await self._run.group.leader()
            servers = layout.peers(leader or servers[0]) or servers  # no Sentinel, router or other shard
        elif bare == "leader" or bare.startswith(LEADER):
            leader = await self._leader(bare.partition(":")[2])
            if leader is None:
                return ()
            return layout.sharing(leader) if bare != word else (leader,)
        elif word in layout.targets:
            return layout.resolve(word, self._up, self._rng)
        return resolve(
            word,
            rng=self._rng,
            servers=servers,
            clients=self._run.clients,
            up=self._up,
            leader=leader,
            zones=self._zones,
            shares=layout.sharing,
        )

    async def _leader(self, shard: str) -> str | None:
        until = time.monotonic() + max(LEADERLESS_S, self._run.failover_s)
        while (leader := await self._run.group.leader(shard)) not in self._up:
            if time.monotonic() >= until:
                return None
            await asyncio.sleep(0.05)
        return leader

    @property
    def _up(self) -> list[str]:
        away = self._down | self._paused | self._starting
        return [node for node in self._nodes if node not in away]
