"""etcd as a group on the loopback: Raft with a B-tree of versions on disk behind gRPC.

Reads are linearizable (etcd's default: the leader confirms that it leads). The client is aetcd, over grpcio, the
fastest of those for asyncio; its channels are shared by the clients that ask one member.
"""

from __future__ import annotations

import importlib.util
import os
import re
import shutil
import subprocess
from collections.abc import AsyncIterator, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any, ClassVar

from protocols.requests import Cas, Inspect, Read, Update, Write

from ...errors import HarnessError, UsageError
from .interface import Asked, Client, Group, Refused, Unsure
from .members.guarded import Guarded
from .members.holders import LOCK_ALLOWS, LOCK_DEFAULTS, LOCK_EXPLAINS, Holder, Library, lock_promises
from .members.servers import REQUEST_TIMEOUT, LocalGroup, settings_of

if TYPE_CHECKING:
    from .members.certificates import Identity
    from .members.links import Links
    from .members.machines import Machines

DEFAULTS = {
    "election_timeout_s": 1.0,
    "heartbeat_s": 0.1,
    "request_timeout_s": 1.0,
    "lock_ttl_s": 2.0,
    **LOCK_DEFAULTS,
    "lock_recheck": True,
}
"""etcd's own, and those of clients. An election timeout is drawn from one to two times the first."""
HEARTBEATS = 10
"""In an election timeout, by etcd's defaults."""
LEAST_HEARTBEATS = 5
LONGEST_S = 50.0
"""etcd refuses fewer heartbeats in an election timeout, and a longer one."""
CHANNEL = {
    "grpc.enable_http_proxy": 0,  # gRPC takes a proxy from the environment, also to this very machine
    # after a member's death: retry soon, not after up to two minutes
    "grpc.max_reconnect_backoff_ms": 100,
    "grpc.initial_reconnect_backoff_ms": 20,
}


class Etcd:
    """See :class:`.interface.System`."""

    name = "etcd"
    about = "Raft, with versions in a B-tree on disk, behind gRPC (Debian: etcd-server)"
    promises = "cas-register"
    does_more = "gRPC, multi-version storage in a B-tree on disk, watches, leases and access control"
    defaults: Mapping[str, float] = DEFAULTS
    explains: ClassVar[Mapping[str, str]] = {
        "election_timeout_s": "without a word of a leader, one to two times as long, a member wants to lead",
        "heartbeat_s": "between two of a leader; a tenth of the election timeout, where nothing is said",
        "request_timeout_s": REQUEST_TIMEOUT,
        "lock_ttl_s": "whole seconds of a lock's lease; etcd grants no less than 1.5 election timeouts",
        **LOCK_EXPLAINS,
        "lock_recheck": "whether a client that is granted a lock checks that its key still exists",
    }
    requests = (Read, Write, Cas, Update, Inspect)
    links: Links | None = None
    front: Links | None = None
    machines: Machines | None = None

    def kinds(self, settings: Any) -> Mapping[str, tuple[str, ...]]:
        """See :class:`.interface.System`."""
        return {"lock": lock_promises(settings)}

    def allows(self, settings: Any, kind: str) -> Mapping[str, str]:
        """See :class:`.interface.Asked`."""
        return LOCK_ALLOWS if kind == "lock" else {}

    def missing(self) -> str | None:
        """See :class:`.interface.System`."""
        if shutil.which("etcd") is None:
            return "etcd is not installed: install Debian's package etcd-server, or put etcd on the PATH"
        if importlib.util.find_spec("aetcd") is None:
            return "etcd's client aetcd is not installed: pip install aetcd"
        return None

    def version(self) -> str:
        """See :class:`.interface.System`."""
        told = _told(architecture())
        found = re.search(r"^etcd Version: (\S+)", told, re.MULTILINE)
        if found is None:
            raise HarnessError(f"'etcd --version' names no version: {told.strip() or 'it says nothing'}")
        return found[1]

    def check(self, nodes: int, settings: Mapping[str, float]) -> None:
        """See :class:`.interface.Asked`."""
        configured(settings)

    async def start(self, nodes: int, settings: Mapping[str, float]) -> Group:
        """See :class:`.interface.System`."""
        group = EtcdGroup(nodes, configured(settings, self.missing()), self.links, self.machines)
        group.front = self.front
        await group.begin()
        return group


def configured(given: Mapping[str, float], missing: str | None = None) -> dict[str, float]:
    """The settings of members; the heartbeat interval follows from the election timeout if it is not given.

    Raises:
        UsageError: etcd would refuse them, or something is missing.
    """
    settings = settings_of("etcd", DEFAULTS, given, missing)
    if settings["lock_ttl_s"] % 1:
        raise UsageError(f"lock_ttl_s {settings['lock_ttl_s']:g} of etcd is out of range: whole seconds")
    election_s = settings["election_timeout_s"]
    if "heartbeat_s" not in given:
        settings["heartbeat_s"] = election_s / HEARTBEATS
    if not 0.001 * LEAST_HEARTBEATS <= election_s <= LONGEST_S:
        raise UsageError(f"election_timeout_s {election_s:g} of etcd is out of range: 0.005 to {LONGEST_S:g}")
    settings["heartbeat_s"] = max(0.001, settings["heartbeat_s"])  # etcd counts in milliseconds
    if round(settings["heartbeat_s"] * 1e3) * LEAST_HEARTBEATS > round(election_s * 1e3):
        raise UsageError(
            f"heartbeat_s {settings['heartbeat_s']:g} of etcd is out of range: at most a fifth of election_timeout_s "
            f"{election_s:g}"
        )
    return settings


def _told(environment: Mapping[str, str]) -> str:
    done = subprocess.run(
        ["etcd", "--version"], capture_output=True, text=True, check=False, env={**os.environ, **environment}
    )
    return done.stdout + done.stderr


def architecture() -> dict[str, str]:
    """The environment variable without which etcd refuses to run on processors that its makers do not support.

    Debian's build needs it on ARM, for example. Its value is read from etcd's own message, as Go has its own names for
    processors.
    """
    found = re.search(r"without (ETCD_UNSUPPORTED_ARCH)=(\w+) set", _told({}))
    return {found[1]: found[2]} if found else {}


class EtcdGroup(LocalGroup):
    """See :class:`.interface.Group`."""

    def __init__(
        self,
        nodes: int,
        settings: Mapping[str, float],
        links: Links | None = None,
        machines: Machines | None = None,
    ) -> None:
        super().__init__("etcd", nodes, machines)
        self._links = links
        self.environment = architecture()
        self._settings = settings
        self.guarded = Guarded(bool(settings.get("lock_fence")))
        self.ports: dict[str, int] = {}
        self._peers: dict[str, int] = {}
        self._channels: dict[tuple[str, int | None], Any] = {}
        self._identity: Identity | None = None

    async def prepare(self) -> None:
        """See :class:`.members.servers.LocalGroup`."""
        for member in self.members:
            self.ports[member], self._peers[member] = self.servers.ports(member, 2)
        self._advertised = self._peers
        if self.servers.exposed:
            self._identity = self._secured()
        if self._links is not None:
            self._advertised = await self._links.open(self._peers, self.servers.owner)

    def command(self, member: str) -> list[str]:
        """See :class:`.members.servers.LocalGroup`."""
        client, peer, advertised = (
            self._url(member, ports) for ports in (self.ports, self._peers, self._advertised)
        )  # fmt: skip
        others = ",".join(f"{name}={self._url(name, self._advertised)}" for name in self.members)
        return [
            "etcd", "--name", member, "--data-dir", member,
            "--listen-client-urls", client, "--advertise-client-urls", client,
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", advertised,
            "--initial-cluster", others, "--initial-cluster-state", "new",
            "--election-timeout", f"{self._settings['election_timeout_s'] * 1e3:.0f}",
            "--heartbeat-interval", f"{self._settings['heartbeat_s'] * 1e3:.0f}",
            *(self._security(member) if self.servers.exposed else ()),
        ]  # fmt: skip

    def _security(self, member: str) -> list[str]:
        files = {"trusted-ca-file": "ca.pem", "cert-file": f"{member}.pem", "key-file": f"{member}.key"}
        given = [f"--{whose}{name}={file}" for whose in ("", "peer-") for name, file in files.items()]
        switches = ["--client-cert-auth", "--peer-client-cert-auth"]
        # a machine may connect from another of its addresses than the one at which others reach it
        return [*given, *switches, "--experimental-peer-skip-client-san-verification"]

    def _url(self, member: str, ports: Mapping[str, int]) -> str:
        return f"http{'s' * self.servers.exposed}://{self.servers.address(member)}:{ports[member]}"

    def _secured(self) -> Identity:
        """Give each member a certificate of this run, which members require; returns that of clients."""
        from .members.certificates import Authority

        authority = Authority()
        for member in self.members:
            own = authority.identity(self.servers.address(member))
            for file, content in zip(("ca.pem", f"{member}.key", f"{member}.pem"), own, strict=True):
                self.servers.put(member, file, content)
        return authority.identity()

    def _connection(self, member: str, timeout_s: float, door: tuple[str, int] | None = None) -> Any:
        """A new connection to a member; ``door``: through a proxy that listens there."""
        import aetcd

        address = self.servers.address(member)
        where = (address, self.ports[member]) if door is None else door
        if self._identity is None:
            return aetcd.Client(*where, timeout=timeout_s, options=CHANNEL)
        from .etcd_secured import SecuredClient

        options = {**CHANNEL, "grpc.ssl_target_name_override": address}  # what its certificate is for
        return SecuredClient(self._identity, *where, timeout=timeout_s, options=options)

    async def serves(self, member: str) -> bool:
        """See :class:`.members.servers.LocalGroup`."""
        import aetcd

        client = self._connection(member, 1.0)
        try:
            await client.get(b"k")
        except aetcd.ClientError:
            return False
        else:
            return True
        finally:
            await client.close()

    def channel(self, member: str) -> Any:
        """The connection to a member that clients share."""
        if (member, None) not in self._channels:
            self._channels[member, None] = self._connection(member, self._settings["request_timeout_s"])
        return self._channels[member, None]

    async def channel_of(self, client: int, member: str) -> Any:
        """The connection of a client to a member: one of its own if a proxy stands before it."""
        if self.front is None:
            return self.channel(member)
        if (member, client) not in self._channels:
            door = await self.front.door(f"c{client + 1}", member, (self.servers.address(member), self.ports[member]))
            self._channels[member, client] = self._connection(member, self._settings["request_timeout_s"], door)
        return self._channels[member, client]

    async def client(self, number: int) -> Client:
        """See :class:`.interface.Group`."""
        import aetcd

        if self.front is not None:  # far from a member, a new connection takes several round trips
            with suppress(aetcd.ClientError):
                await (await self.channel_of(number, self.members[number % len(self.members)])).status()
        return EtcdClient(self, number)

    async def holder(self, number: int) -> Asked:
        """See :class:`.interface.Asked`."""
        if self.servers.exposed:
            raise UsageError("the workload lock of etcd runs on one machine only: leave --address out")
        return await Holder(self, number, self.guarded, self._settings).start(Library("etcd", "Service"), self.ports)

    async def _states(self) -> AsyncIterator[Any]:
        """The status of each member that answers."""
        import aetcd

        for member in self.members:
            if self.servers.alive(member):
                with suppress(aetcd.ClientError):
                    yield await self.channel(member).status()

    async def leader(self) -> str | None:
        """See :class:`.interface.Group`."""
        async for status in self._states():
            named = getattr(status.leader, "name", None)
            if named in self.members:
                return str(named)
        return None

    async def terms(self) -> int | None:
        """See :class:`.interface.Asked`."""
        return max([status.raft_term async for status in self._states()], default=None)

    async def disconnect(self) -> None:
        """See :class:`.members.servers.LocalGroup`."""
        for channel in self._channels.values():
            await channel.close()


class EtcdClient:
    """See :class:`.interface.Client` and ``Asked``: it uses one member until that fails, then the next one."""

    def __init__(self, group: EtcdGroup, number: int) -> None:
        self._group = group
        self._number = self._at = number

    async def _ask(self, operation: str, *arguments: Any) -> Any:
        import aetcd

        members = self._group.members
        channel = await self._group.channel_of(self._number, members[self._at % len(members)])
        try:
            return await getattr(channel, operation)(*arguments)
        except aetcd.ClientError as error:
            self._at += 1
            # whatever the error, the request may still reach a log
            raise Unsure(str(error)) from None

    async def ask(self, request: Any) -> Any:
        """See :class:`.interface.Asked`. A compare-and-set returns what it found, and can expect a missing key."""
        match request:
            case Read(key):
                found = await self.read(key)
                return None if found is None else found.to_bytes(8, "big")
            case Write(key, value):
                return await self.write(key, int.from_bytes(value[:8], "big"))
            case Cas(key, expected, value):
                return await self._swap(key.encode(), expected, b"%016d" % int.from_bytes(value[:8], "big"))
        raise Refused(f"etcd is not asked for {type(request).__name__}")

    async def _swap(self, key: bytes, expected: bytes | None, value: bytes) -> bytes | None:
        from aetcd import transactions

        if expected is None:
            holds = transactions.Version(key) == 0
        else:
            holds = transactions.Value(key) == b"%016d" % int.from_bytes(expected[:8], "big")
        swapped, told = await self._ask(
            "transaction", [holds], [transactions.Put(key, value)], [transactions.Get(key)]
        )  # fmt: skip
        if swapped:
            return expected
        return int(told[0][0][0]).to_bytes(8, "big") if told[0] else None

    async def read(self, key: str) -> int | None:
        """See :class:`.interface.Client`."""
        try:
            found = await self._ask("get", key.encode())
        except Unsure as error:
            raise Refused(str(error)) from None  # a read without an answer changed nothing
        return None if found is None else int(found.value)

    async def write(self, key: str, value: int) -> None:
        """See :class:`.interface.Client`."""
        await self._ask("put", key.encode(), b"%016d" % value)

    async def cas(self, key: str, expected: int, value: int) -> bool:
        """See :class:`.interface.Client`."""
        return bool(await self._ask("replace", key.encode(), b"%016d" % expected, b"%016d" % value))

    async def close(self) -> None:
        """Do nothing: the group owns the channels."""
