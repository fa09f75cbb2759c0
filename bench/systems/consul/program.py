"""Consul's agent in server mode, and a connection to its HTTP API."""

import asyncio
import json
from http import HTTPStatus
from typing import Any

from ..declared import Errors, Member, Options, Program, Rule, Unsure
from ..declared.roles import CLIENT

RAFT, GOSSIP = "server", "serf_lan"
ASK_S = 1.0


class Failed(Exception):
    """An answer with the status of an error. Its text is the status and the body."""


UNANSWERED = (OSError, Unsure, Failed)
"""All that connecting and asking can raise."""
ERRORS = Errors(
    lambda: (
        Rule(Failed, "fail", "500 rpc error getting client"),  # the server had no connection to the leader
        Rule(Failed, "info"),
    )
)


class Http:
    """A connection with one request at a time.

    aiohttp would send a PUT again when a reused connection breaks, which can apply a write twice. The protocol is
    HTTP/1.0, so that a long answer or a stream has no chunks and ends with the connection.

    Attributes:
        broken: Whether it can take no further request.
    """

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader = reader
        self._writer = writer
        self._reusable = True

    @property
    def broken(self) -> bool:
        """See the class."""
        return not self._reusable or self.reader.at_eof() or self._writer.is_closing()

    async def send(self, path: str, body: bytes | None = None) -> tuple[int, dict[str, str]]:
        """Send a GET, or a PUT if there is a body; returns the status and the headers, and leaves the rest unread."""
        self._reusable = False
        method, body = "GET" if body is None else "PUT", body or b""
        head = f"{method} /v1/{path} HTTP/1.0\r\nConnection: keep-alive\r\nContent-Length: {len(body)}\r\n\r\n"
        self._writer.write(head.encode() + body)
        try:
            first, *lines = (await self.reader.readuntil(b"\r\n\r\n")).decode().lower().strip().splitlines()
        except asyncio.IncompleteReadError:
            raise Unsure("the connection was closed") from None
        return int(first.split()[1]), {name: value for name, _, value in (line.partition(": ") for line in lines)}

    async def call(self, path: str, body: bytes | None = None, within_s: float = ASK_S) -> Any:
        """The JSON of the answer; None for a key that does not exist.

        Raises:
            Failed: Consul reports an error.
            Unsure, OSError: there was no complete answer in time.
        """
        try:
            async with asyncio.timeout(within_s):
                status, headers = await self.send(path, body)
                length = headers.get("content-length")
                content = await (self.reader.read() if length is None else self.reader.readexactly(int(length)))
            self._reusable = headers.get("connection") == "keep-alive"
            if status == HTTPStatus.NOT_FOUND and body is None:
                return None
            if status != HTTPStatus.OK:
                raise Failed(f"{status} {content.decode(errors='replace')}")
            return json.loads(content)
        except (asyncio.IncompleteReadError, json.JSONDecodeError):
            raise Unsure("the answer was cut short") from None

    def close(self) -> None:
        """Close the connection."""
        self._writer.close()


async def connect(where: tuple[str, int], within_s: float = ASK_S) -> Http:
    """A new connection to an agent, or to the proxy before it."""
    async with asyncio.timeout(within_s):
        return Http(*await asyncio.open_connection(*where))


async def call(member: Member, path: str, body: bytes | None = None, within_s: float = ASK_S) -> Any:
    """One request over a connection of its own, which no fault cuts. See :meth:`Http.call`."""
    connection = await connect((member.address, member.port), within_s)
    try:
        return await connection.call(path, body, within_s)
    finally:
        connection.close()


async def told(member: Member, path: str, body: bytes | None = None) -> Any:
    """The same, but None after any error."""
    try:
        return await call(member, path, body)
    except UNANSWERED:
        return None


class ConsulProgram(Program):
    """Its options are the keys of its configuration file."""

    title = "Consul"
    binary = "consul"
    package = "conda-forge's package consul"
    ports = (CLIENT, RAFT, GOSSIP)

    def version(self) -> str:
        """See :class:`..declared.roles.Program`, here and below."""
        return self.told("version").split()[1].removeprefix("v")

    def command(self, member: Member, options: Options) -> list[str]:
        """A server."""
        unused = dict.fromkeys(("dns", "serf_wan", "grpc", "https"), -1)
        if self.is_at_least(1, 14):  # each server would listen at 8503; older versions refuse the key
            unused["grpc_tls"] = -1
        given = {
            "server": True,
            "node_name": member.name,
            "data_dir": f"{member.name}/data",
            **dict.fromkeys(("bind_addr", "client_addr", "advertise_addr"), member.address),
            "ports": {"http": member.port, RAFT: member.ports[RAFT], GOSSIP: member.ports[GOSSIP], **unused},
            "disable_update_check": True,
            "disable_anonymous_signature": True,
            **options,
        }
        return [self.executable(member), "agent", f"-config-file={member.put('consul.json', json.dumps(given))}"]

    async def answers(self, member: Member) -> bool:
        """Whether its API answers, which needs no leader."""
        return await told(member, "status/leader") is not None


CONSUL = ConsulProgram()
