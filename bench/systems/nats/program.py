"""NATS as a member of a JetStream cluster. The client is nats-py."""

import asyncio
import json
import re
from typing import Any

from ...errors import HarnessError
from ..declared import Errors, Member, Options, Rule
from ..declared.roles import CLIENT
from ..programs.brokers import NatsProgram

ROUTE, MONITOR = "route", "monitor"
SYNC_INTERVAL_SINCE = (2, 10, 23)
"""Earlier releases of 2.10 take the key, but do not apply it to the Raft log of a stream."""


class ApiError(Exception):
    """An error with which JetStream answers; ``code`` is its ``err_code``."""

    def __init__(self, code: int, description: str) -> None:
        super().__init__(f"{description} ({code})")
        self.code = code


def _rules() -> list[Rule]:
    from nats.errors import Error, NoRespondersError

    # A server answers "no responders" only if it has passed the message on to nobody.
    return [Rule(NoRespondersError, "fail"), Rule((Error, ApiError), "info")]


ERRORS = Errors(_rules)


async def _ignore(error: Exception) -> None:
    """Keep nats-py from logging an error that the request reports as well."""


async def connect(where: tuple[str, int]) -> Any:
    """A connection that never reconnects, so it neither buffers messages nor moves to another member."""
    from nats.aio.client import Client

    connection = Client()
    try:
        await connection.connect(
            f"nats://{where[0]}:{where[1]}",
            allow_reconnect=False,
            max_reconnect_attempts=1,  # it also limits the attempts of the first connection
            reconnect_time_wait=0,
            error_cb=_ignore,
        )
    except BaseException:
        await connection.close()
        raise
    return connection


async def request(connection: Any, subject: str, payload: bytes, timeout_s: float) -> Any:
    """JetStream's answer to a message, which is sent once.

    Raises:
        ApiError: the answer is an error.
    """
    answer = json.loads((await connection.request(subject, payload, timeout_s)).data)
    if error := answer.get("error"):
        raise ApiError(error.get("err_code", 0), error.get("description", "an error of JetStream"))
    return answer


async def monitored(member: Member, page: str, timeout_s: float) -> Any:
    """A page of a member's monitoring port, which shows its own view; an empty one if it does not answer."""
    try:
        async with asyncio.timeout(timeout_s):
            reader, writer = await asyncio.open_connection(member.address, member.ports[MONITOR])
            try:
                writer.write(f"GET {page} HTTP/1.0\r\n\r\n".encode())
                return json.loads((await reader.read()).partition(b"\r\n\r\n")[2])
            finally:
                writer.close()
    except (OSError, ValueError):
        return {}


class ClusteredProgram(NatsProgram):
    """Its options are the blocks of its configuration file, of which it completes ``jetstream`` and ``cluster``."""

    ports = (CLIENT, ROUTE, MONITOR)

    def version(self) -> str:
        """See :class:`..declared.roles.Program`, here and below."""
        told = self.told("--version")
        found = re.search(r"\bv(\d+\.\d+\S*)", told)
        if found is None:
            raise HarnessError(f"'nats-server --version' names no version: {told.strip() or 'it says nothing'}")
        return found[1]

    def command(self, member: Member, options: Options) -> list[str]:
        """The server with a configuration file, which may be JSON."""
        given: dict[str, Any] = dict(options)
        configuration = {
            "server_name": member.name,
            "listen": f"{member.address}:{member.port}",
            "http": f"{member.address}:{member.ports[MONITOR]}",
            **given,
            "jetstream": {"store_dir": f"{member.name}/data", **given.get("jetstream", {})},
            "cluster": {
                "listen": f"{member.address}:{member.ports[ROUTE]}",
                # Members pass this address on to each other, and would otherwise connect around the proxy.
                "advertise": f"{member.address}:{member.advertised[ROUTE]}",
                **given.get("cluster", {}),
            },
        }
        return [self.executable(member), "--config", member.put("nats.conf", json.dumps(configuration, indent=2))]


class SyncingProgram(ClusteredProgram):
    """A version that has ``sync_interval``."""

    def missing(self) -> str | None:
        """What to install, also if the installed server is too old."""
        if reason := super().missing():
            return reason
        if self.is_at_least(*SYNC_INTERVAL_SINCE):
            return None
        return (
            f"NATS {self.version()} has no sync_interval for its Raft log: leave it out, or put nats-server 2.10.23 "
            "or later first on the PATH (github.com/nats-io/nats-server/releases)"
        )


CLUSTERED, SYNCING = ClusteredProgram(), SyncingProgram()
