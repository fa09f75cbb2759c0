"""PySyncObj on the loopback: Raft in one Python library, with each member in a process of its own."""

import asyncio
import importlib.metadata
import importlib.util
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from protocols.requests import Cas, Read, Write

from ...errors import UsageError
from ...workload.generator import ANOTHER
from ..declared import (
    Asked,
    Capabilities,
    Cluster,
    Declared,
    Errors,
    Member,
    Options,
    Refused,
    Role,
    Router,
    Settings,
    Unsure,
)
from ..processes.servers import START_S
from ..programs.ours import Ours
from .connection import Connection, connect

LEAST_ELECTION_S = 0.01
"""PySyncObj refuses an election timeout of three heartbeats or less; a member sends one every 2 ms."""
PROBE_S = 1.0
"""Seconds that a member has to say who leads, or to show that it serves."""
MEMBER = Path(__file__).with_name("member.py")
SERVER, PEER = "server", "peer"


class SyncObjSettings(Settings, frozen=True, kw_only=True):
    """Settings of PySyncObj.

    Attributes:
        election_timeout_s: A member that has not heard from a leader for one to two times this long starts an election.
    """

    election_timeout_s: float = 1.0

    def validate(self, nodes: int) -> None:
        """Refuse an election timeout at which PySyncObj would not start."""
        super().validate(nodes)
        if self.election_timeout_s < LEAST_ELECTION_S:
            given = f"election_timeout_s {self.election_timeout_s:g} of pysyncobj"
            raise UsageError(f"{given} is out of range: at least {LEAST_ELECTION_S:g}")


class Peer(Ours):
    """:mod:`.member`. Its options are ``others``, the ports of the other members, and ``election_s``."""

    ports = ("client", PEER)
    start_s = START_S

    def missing(self) -> str | None:
        """How to install the library, unless it is there."""
        return None if importlib.util.find_spec("pysyncobj") else "PySyncObj is not installed: pip install pysyncobj"

    def version(self) -> str:
        """The version of the library."""
        return importlib.metadata.version("pysyncobj")

    def command(self, member: Member, options: Any) -> list[str]:
        """The member, with its journal in its data folder."""
        peers = ",".join(map(str, [member.advertised[PEER], *options["others"]]))
        timeouts = options["election_s"], 2 * options["election_s"]
        arguments = f"{member.name}/journal", peers, member.port, *timeouts, member.ports[PEER]
        return [self.path(), str(MEMBER), *map(str, arguments)]

    async def answers(self, member: Member) -> bool:
        """Whether a read through it is committed."""
        try:
            async with asyncio.timeout(PROBE_S):
                with closing(await connect((member.address, member.port))) as connection:
                    await connection.ask("read k0", PROBE_S)
        except (OSError, Refused, Unsure):
            return False
        return True


class SyncObjCluster(Cluster[SyncObjSettings]):
    """The members, and the connections to them."""

    def open(self) -> None:
        """Begin without connections."""
        self.connections: dict[tuple[str, int | None], Connection] = {}

    async def connection(self, member: Member, client: int | None = None) -> Connection:
        """The connection to a member that clients share; a new one if the last one broke.

        A client with a proxy before it has one of its own.

        Raises:
            OSError: the member does not listen, or cannot be reached in time.
        """
        whose = member.name, None if self.front is None else client
        known = self.connections.get(whose)
        if known is None or known.broken:
            async with asyncio.timeout(self.settings.request_timeout_s):
                known = self.connections[whose] = await connect(await self.reach(member, client))
        return known


class SyncObjClient:
    """A client of registers, whose values are the numbers in their first eight bytes."""

    def __init__(self, cluster: SyncObjCluster, number: int) -> None:
        self._cluster = cluster
        self._number = number
        self._router: Router[Member] = Router(cluster, number, SERVER, Errors())

    async def ask(self, request: Read | Write | Cas) -> bytes | None:
        """See :class:`..interface.Asked`."""
        if isinstance(request, Read):
            found = await self._send(f"read {request.key}", reads=True)
            return None if found == "None" else int(found).to_bytes(8, "big")
        if isinstance(request, Write):
            await self._send(f"write {request.key} {_number(request.value)}")
            return None
        expected = None if request.expected is None else _number(request.expected)
        swapped = await self._send(f"cas {request.key} {expected} {_number(request.value)}")
        return request.expected if swapped == "True" else ANOTHER

    async def _send(self, line: str, *, reads: bool = False) -> str:
        async def send(member: Member) -> str:
            try:
                connection = await self._cluster.connection(member, self._number)
            except OSError as error:
                raise Refused(f"no connection: {str(error) or 'no answer in time'}") from None
            return await connection.ask(line, self._cluster.settings.request_timeout_s)

        return await self._router.ask(send, reads=reads)

    async def close(self) -> None:
        """Do nothing: the cluster owns the connections."""


def _number(value: bytes) -> int:
    return int.from_bytes(value[:8], "big")


def _options(cluster: SyncObjCluster, member: Member) -> Options:
    others = [each.advertised[PEER] for each in cluster.of(SERVER) if each is not member]
    return {"others": others, "election_s": cluster.settings.election_timeout_s}


async def _client(cluster: SyncObjCluster, number: int) -> Asked:
    return SyncObjClient(cluster, number)


async def _leader(cluster: SyncObjCluster, shard: str) -> Member | None:
    """The leader according to the first member that knows one."""
    members = {f"{each.advertised_address}:{each.advertised[PEER]}": each for each in cluster.of(SERVER)}
    for member in members.values():
        if member.alive:
            with suppress(OSError, Refused, Unsure):
                if (named := await (await cluster.connection(member)).ask("leader", PROBE_S)) in members:
                    return members[named]
    return None


async def _disconnect(cluster: SyncObjCluster) -> None:
    for connection in cluster.connections.values():
        connection.close()


DECLARED: Declared[SyncObjSettings, SyncObjCluster] = Declared(
    name="pysyncobj",
    about="Raft as a Python library, with a journal that is not synced (PyPI: pysyncobj)",
    does_more="log compaction by fork, batteries (replicated locks, queues, counters) and encryption",
    settings=SyncObjSettings,
    values="numbers",
    single_threaded=True,
    capabilities=Capabilities(member_links=True, client_links=True),
    cluster=SyncObjCluster,
    roles=lambda settings, nodes: [Role(SERVER, Peer(), nodes, _options, proxied=(PEER,))],
    client=_client,
    leader=_leader,
    disconnect=_disconnect,
    failover_s=lambda settings: 2 * settings.election_timeout_s,
)
