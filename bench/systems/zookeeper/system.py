"""ZooKeeper on the loopback: an ensemble of Java processes, with one node of its tree per register.

Writes are linearizable. A server answers reads by itself, from the state it has seen so far. So a setting says how
clients read, and the promise follows from ZooKeeper's documentation (internals, "Consistency Guarantees").
"""

from __future__ import annotations

import asyncio
import re
import shutil
import struct
import zipfile
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar

from protocols.requests import Cas, Inspect, Read, Update, Write

from ...errors import UsageError
from ..declared.defaults import was_given
from ..interface import Asked, Group
from ..locks.guarded import Guarded
from ..locks.holders import LOCK_ALLOWS, LOCK_DEFAULTS, LOCK_EXPLAINS, Holder, Library, lock_promises
from ..processes.groups import LocalGroup, check_choices, settings_of
from ..processes.servers import LOOPBACK, REQUEST_TIMEOUT
from .client import ZooKeeperClient as ZooKeeperClient

if TYPE_CHECKING:
    from ..proxy.links import Links

JAR = Path("/usr/share/java/zookeeper.jar")
CLASSPATH = f"{JAR}:{JAR.parent / 'slf4j-simple.jar'}"
OPTIONS = (
    "-Xmx256m",
    "-Djava.net.preferIPv4Stack=true",  # a proxy tells members by their ports
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
)
SESSION_TICKS = (2, 20)
"""The defaults of ``minSessionTimeout`` and ``maxSessionTimeout``, between which a server clamps what is asked for."""
LEADS_S = 2.0
"""Seconds that a member may take to notice that it leads, once another follows it."""
READS: Mapping[str, tuple[str, ...]] = {
    "local": ("sequential", "bounded-staleness"),
    "sync": ("sequential", "bounded-staleness"),
    "quorum": ("cas-register",),
}
"""Ways to read: the server's present state; its state after it has caught up with the leader, which may have been
deposed without knowing it; or its state after a write.

By ZooKeeper's documentation no majority decides on a ``sync``: only a write before it makes a read linearizable."""


class ZooKeeper:
    """See :class:`..interface.System`."""

    name = "zookeeper"
    about = "Zab, with a tree of nodes in memory, in Java (Debian: zookeeper)"
    promises = "cas-register"
    values = "bytes"
    does_more = "a tree, watches, ephemeral nodes, sessions and access control"
    linked = ("election_timeout_s", "tickTime")
    defaults: ClassVar[Mapping[str, Any]] = {
        "tickTime": 2000,
        "initLimit": 10,
        "syncLimit": 5,
        "election_timeout_s": 10.0,
        "reads": "sync",
        "request_timeout_s": 1.0,
        "lock_ttl_s": 4.0,
        **LOCK_DEFAULTS,
        "short_path": True,
    }
    choices: ClassVar[Mapping[str, Collection[str]]] = {"reads": tuple(READS)}
    explains: ClassVar[Mapping[str, str]] = {
        "tickTime": "milliseconds of a tick",
        "initLimit": "ticks that a follower may take to connect to a leader and catch up",
        "syncLimit": "ticks without a word after which leader and follower give each other up",
        "election_timeout_s": "syncLimit ticks, in seconds: sets tickTime",
        "reads": "what the server has, what it has after a sync, or after a write",
        "request_timeout_s": REQUEST_TIMEOUT,
        "lock_ttl_s": "session timeout of a lock's client; a session expires at the next tick after it",
        **LOCK_EXPLAINS,
        "short_path": "whether reads and writes are sent by callbacks, which costs the load generator less",
    }
    requests = (Read, Write, Cas, Update, Inspect)
    links: Links | None = None
    front: Links | None = None
    disks = False

    def kinds(self, settings: Any) -> Mapping[str, tuple[str, ...]]:
        """See :class:`..interface.System`."""
        return {"register": READS[settings.reads], "lock": lock_promises(settings)}

    def allows(self, settings: Any, kind: str) -> Mapping[str, str]:
        """See :class:`..interface.Asked`."""
        stale = f"a server answers reads from its own copy, which may be behind (reads={settings.reads})"
        return LOCK_ALLOWS if kind == "lock" else {"stale_reads": stale}

    def notes(self, settings: Any, kind: str) -> list[str]:
        """See :class:`..interface.Asked`. Servers here grant any session timeout, and stock ones do not."""
        if kind != "lock":
            return []
        tick_ms = self.failover_s(settings) * 1e3 / settings.syncLimit
        least, most = (round(ticks * tick_ms) / 1e3 for ticks in SESSION_TICKS)
        granted = min(max(settings.lock_ttl_s, least), most)
        if granted == settings.lock_ttl_s:
            return []
        limit = "minSessionTimeout" if granted == least else "maxSessionTimeout"
        return [
            f"lock_ttl_s={settings.lock_ttl_s:g} is granted because {limit} is lifted here; a stock server allows "
            f"{SESSION_TICKS[0]} to {SESSION_TICKS[1]} ticks of {tick_ms:g} ms, and would grant {granted:g} s"
        ]

    def failover_s(self, settings: Any) -> float:
        """See :class:`..interface.Asked`. A silent leader is missed after ``syncLimit`` ticks."""
        if was_given(settings.election_timeout_s, self.defaults["election_timeout_s"]):
            return float(settings.election_timeout_s)
        return float(settings.tickTime * settings.syncLimit / 1e3)

    def missing(self) -> str | None:
        """See :class:`..interface.System`."""
        if not JAR.exists():
            return "ZooKeeper is not installed: install Debian's package zookeeper"
        if shutil.which("java") is None:
            return "Java is not installed, in which ZooKeeper runs: install Debian's package default-jre-headless"
        return None

    def binaries(self) -> list[str]:
        """See :class:`..interface.Asked`."""
        return [str(JAR)]

    def version(self) -> str:
        """See :class:`..interface.System`."""
        with zipfile.ZipFile(JAR) as jar:
            told = jar.read("META-INF/maven/org.apache.zookeeper/zookeeper/pom.properties").decode()
        return told.partition("version=")[2].split()[0]

    def check(self, nodes: int, settings: Mapping[str, Any]) -> None:
        """See :class:`..interface.Asked`."""
        check_choices(self, settings)
        configured(settings)

    async def start(self, nodes: int, settings: Mapping[str, Any]) -> Group:
        """See :class:`..interface.System`."""
        self.check(nodes, settings)
        group = ZooKeeperGroup(nodes, configured(settings, self.missing()), self.links)
        group.front, group.disks = self.front, self.disks
        await group.begin()
        return group

    def for_generator(self, settings: Mapping[str, Any], ports: Mapping[str, int]) -> Group:
        """See :class:`..interface.Asked`."""
        group = ZooKeeperGroup(len(ports), configured(settings))
        group.servers.close()
        group.ports = dict(ports)
        return group


def configured(given: Mapping[str, Any], missing: str | None = None) -> dict[str, Any]:
    """The settings of members: one that hears nothing of the others for ``syncLimit`` ticks starts an election.

    Raises:
        UsageError: they are invalid, or a program is missing.
    """
    settings = settings_of("zookeeper", ZooKeeper.defaults, given, missing)
    if "election_timeout_s" in given:
        tick = round(settings["election_timeout_s"] * 1e3 / settings["syncLimit"])
        if given.get("tickTime", tick) != tick:
            raise UsageError(
                f"election_timeout_s {settings['election_timeout_s']:g} of zookeeper is syncLimit "
                f"{settings['syncLimit']} ticks, which tickTime {given['tickTime']} does not fit: give one of them"
            )
        settings["tickTime"] = max(1, tick)
    return settings


_greeting = struct.Struct(">qqi")


def greeting(first: bytes, ports: Sequence[int]) -> bytes:
    """The first bytes that a member sends to another's election port, with one of these ports in place of its own.

    They name the version of the protocol, the member's number and its address. Of two members the one with the higher
    number opens the connection that lasts: if the other one connects, it hangs up and connects back to that address.
    """
    version, number, size = _greeting.unpack_from(first)
    address = b"%s:%d" % (LOOPBACK.encode(), ports[number - 1])
    return _greeting.pack(version, number, len(address)) + address + first[_greeting.size + size :]


class ZooKeeperGroup(LocalGroup):
    """See :class:`..interface.Group`."""

    def __init__(self, nodes: int, settings: Mapping[str, Any], links: Links | None = None) -> None:
        super().__init__("zookeeper", nodes)
        self.settings = settings
        self._links = links
        self.disks = False
        self.guarded = Guarded(bool(settings.get("lock_fence")))
        self.ports: dict[str, int] = {}
        self._peers: dict[str, int] = {}
        self._elections: dict[str, int] = {}

    async def prepare(self) -> None:
        """See :class:`..processes.groups.LocalGroup`. Members know each other by the proxy's ports, if there is one."""
        for member in self.members:
            self.ports[member], self._peers[member], self._elections[member] = self.servers.ports(member, 3)
        peers, elections = self._peers, self._elections
        called: list[int] = []
        if self._links is not None:
            owner = self.servers.owner
            peers = await self._links.open(peers, owner, patience_s=LEADS_S)
            elections = await self._links.open(elections, owner, greeting=lambda first: greeting(first, called))
        called += elections.values()
        for number, member in enumerate(self.members, 1):
            lines = [
                *(f"{name}={self.settings[name]}" for name in ("tickTime", "initLimit", "syncLimit")),
                f"dataDir={self.servers.folder / member}",
                f"clientPort={self.ports[member]}",
                f"clientPortAddress={LOOPBACK}",
                "maxClientCnxns=0",  # by default 60 an address
                "maxSessionTimeout=3600000",  # registers do not depend on a session's end
                "minSessionTimeout=1",  # by default a shorter lock_ttl_s would silently become two ticks
                "admin.enableServer=false",
            ]
            for other, name in enumerate(self.members, 1):
                own = name == member
                peer = (self._peers if own else peers)[name]
                election = (self._elections if own else elections)[name]
                lines.append(f"server.{other}={LOOPBACK}:{peer}:{election}")
            self.servers.put(member, f"{member}.cfg", "\n".join(lines).encode())
            self.servers.make_folder(member)
            if self.disks:
                self.servers.mount(member)
            self.servers.put(member, f"{member}/myid", b"%d" % number)

    def command(self, member: str) -> list[str]:
        """See :class:`..processes.servers.LocalGroup`."""
        main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
        return ["java", *OPTIONS, "-cp", CLASSPATH, main, f"{member}.cfg"]

    async def _told(self, member: str) -> str:
        """The status that a member reports; empty while it does not serve."""
        with suppress(OSError, TimeoutError):
            async with asyncio.timeout(0.5):
                reader, writer = await asyncio.open_connection(LOOPBACK, self.ports[member])
                try:
                    writer.write(b"srvr")
                    return (await reader.read()).decode()
                finally:
                    writer.close()
        return ""

    async def serves(self, member: str) -> bool:
        """See :class:`..processes.servers.LocalGroup`."""
        return "Mode: " in await self._told(member)

    async def _zxids(self, modes: str) -> dict[str, int]:
        """The last transaction that each member in one of these modes has seen: its number begins with the epoch."""
        alive = [member for member in self.members if self.servers.alive(member)]
        found = {}
        for member, told in zip(alive, await asyncio.gather(*map(self._told, alive)), strict=True):
            if re.search(f"^Mode: ({modes})", told, re.MULTILINE):
                found[member] = int(told.partition("Zxid: ")[2].split()[0], 16)
        return found

    async def leader(self) -> str | None:
        """See :class:`..interface.Group`. If two claim to lead, one does not know yet that it was deposed."""
        leaders = await self._zxids("leader|standalone")
        return max(leaders, key=leaders.__getitem__, default=None)

    async def terms(self) -> int | None:
        """See :class:`..interface.Asked`."""
        return max((zxid >> 32 for zxid in (await self._zxids("leader|follower")).values()), default=None)

    async def client(self, number: int) -> Asked:
        """See :class:`..interface.Group`."""
        client = ZooKeeperClient(self, number)
        await client.session.early()
        return client

    async def holder(self, number: int) -> Asked:
        """See :class:`..interface.Asked`."""
        library = Library("zookeeper", "Recipe", "kazoo")
        return await Holder(self, number, self.guarded, self.settings).start(library, self.ports)

    async def disconnect(self) -> None:
        """Do nothing: the clients own the connections."""
