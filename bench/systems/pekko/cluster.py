"""The members of a Pekko cluster: how they join it, and what they believe of each other."""

import asyncio
import random
import time
from collections.abc import Sequence
from contextlib import closing, suppress
from functools import partial

from ..declared import Cluster, Member, Refused, Unsure
from ..declared.cluster import POLL_S
from .program import PEKKO, connect, uri
from .settings import PekkoSettings, forms_s

NODE = "node"
ASK_S = 2.0
REJOIN_S = 5.0
"""Seconds that a restart waits for the member to be admitted. It is not while another is paused or cut off."""


class PekkoCluster(Cluster[PekkoSettings]):
    """The members, and a connection to each that follows its view and that no fault cuts.

    Pekko leaves two decisions to its operator, and both are made here: which node founds the cluster, and when an
    unreachable member is dead.
    """

    def open(self) -> None:
        """Begin without opinions."""
        self._opinions: list[tuple[int, str, str, bool]] = []
        self._trusted: dict[Member, set[Member]] = {}  # of each member that runs and has joined
        self._commands: dict[Member, asyncio.StreamWriter] = {}  # of each member that runs
        self._following: dict[Member, asyncio.Task[None]] = {}

    def opinions(self) -> Sequence[tuple[int, str, str, bool]]:
        """The changes of the members' views, in order of arrival."""
        return self._opinions

    def _tell(self, member: Member, command: str, *subjects: Member) -> None:
        self._commands[member].write(" ".join([command, *map(uri, subjects)]).encode() + b"\n")

    async def _follow(self, member: Member) -> bool:
        try:
            views, self._commands[member] = await asyncio.open_connection(member.address, member.port)
        except OSError:
            return False
        self._tell(member, "watch")
        self._following[member] = asyncio.create_task(self._listen(member, views))
        return True

    async def _listen(self, member: Member, views: asyncio.StreamReader) -> None:
        """Follow a member's views until it dies."""
        try:
            with suppress(OSError):
                async for line in views:
                    if line.endswith(b"\n") and (view := line.decode().split()):
                        self._note(member, {each for each in self.of(NODE) if uri(each) in view})
        finally:
            self._trusted.pop(member, None)
            self._commands.pop(member).close()

    def _note(self, observer: Member, trusted: set[Member]) -> None:
        before = self._trusted.get(observer, set(self.of(NODE)))  # as in the record of a run, it starts by trusting all
        self._trusted[observer] = trusted
        changed = sorted((each.name, each in trusted) for each in before ^ trusted if each is not observer)
        self._opinions += [(time.monotonic_ns(), observer.name, subject, up) for subject, up in changed]
        self._down_the_dead()

    def _down_the_dead(self) -> None:
        """Pekko admits no restarted member while another is unreachable, so declare those down that were killed.

        Only an observer that has noticed the crash is told, which leaves the first detection to Pekko.
        """
        if self._commands.keys() - self._trusted.keys():
            dead = {each for each in self.of(NODE) if not each.alive}
            for observer, trusted in self._trusted.items():
                self._tell(observer, "down", *(dead - trusted))

    async def _join(self, member: Member) -> None:
        """With fixed seed nodes, the first one would found a second cluster whenever it restarts behind a partition."""
        await self.servers.ready(member.name, partial(self._follow, member))
        if self._trusted:
            self._tell(member, "join", *(each for each in self.of(NODE) if each is not member))
            self._down_the_dead()
        else:
            self._trusted[member] = set(self.of(NODE))
            self._tell(member, "join", member)

    async def _is_formed(self, member: Member) -> bool:
        try:
            with closing(await connect((member.address, member.port), ASK_S)) as connection:
                up, monitored = map(int, await connection.ask(b"formed\n"))
        except (OSError, Refused, Unsure):
            return False
        nodes = len(self.members)
        return up == nodes and monitored >= min(nodes - 1, self.settings.monitored_by_nr_of_members)

    async def _all_trust_all(self) -> bool:
        return all(len(self._trusted.get(each, ())) == len(self.members) for each in self.of(NODE))

    async def form(self) -> None:
        """Wait until all members are up, and have had their first heartbeats."""
        within_s = PEKKO.start_s + forms_s(self.settings)
        for member in self.of(NODE):
            await self._join(member)
        for member in self.of(NODE):
            await self.servers.ready(member.name, partial(self._is_formed, member), within_s)
        for member in self.of(NODE):
            await asyncio.to_thread(PEKKO.archive_classes, member)
        # Otherwise a fault would come at the same point between two heartbeats in every trial.
        await asyncio.sleep(random.uniform(0, self.settings.heartbeat_interval_s))
        await self.servers.ready(self.members[0], self._all_trust_all, within_s)
        self._opinions.clear()  # a member that had not joined yet was not suspected

    async def rejoin(self, member: Member) -> None:
        """Let a member that has restarted join again, and give it a moment for that."""
        self._following[member].cancel()  # the end of its old connection may not have arrived
        await asyncio.wait([self._following[member]])
        await self._join(member)
        deadline = time.monotonic() + REJOIN_S
        while member not in self._trusted and member.alive and time.monotonic() < deadline:
            await asyncio.sleep(POLL_S)

    async def stop_following(self) -> None:
        """Close the connections that follow views."""
        for task in self._following.values():
            task.cancel()
        await asyncio.gather(*self._following.values(), return_exceptions=True)
