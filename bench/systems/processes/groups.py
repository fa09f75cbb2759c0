"""Groups of server processes, and checks of the settings of adapters."""

from __future__ import annotations

import asyncio
import math
import signal
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from ...errors import UsageError, unknown_name
from .servers import Servers

if TYPE_CHECKING:
    from ..proxy.links import Links
    from .machines import Machines


class Processes:
    """The members of a real system as processes, and the way to them."""

    def __init__(
        self, what: str, nodes: int, machines: Machines | None = None, namespaces: Machines | None = None
    ) -> None:
        """``machines``: the machines for the members; None: all on this one, in ``namespaces`` if there are any."""
        self.members = tuple(f"n{i + 1}" for i in range(nodes))
        machines = machines or namespaces
        self.servers = Servers(what) if machines is None else machines.servers(what, self.members)
        self.front: Links | None = None
        """What stands between members and clients, if a trial needs that; see ``Asked``."""

    async def way(self, member: str, port: int, client: int | None) -> tuple[str, int]:
        """The address for one new connection to a member that listens at that port.

        ``client``: the number of the client that connects; None: it is for us, and no fault may cut it off.

        Raises:
            OSError: the member does not listen; only clients with a proxy before them learn that here.
        """
        where = self.servers.address(member), port
        if self.front is None or client is None:
            return where
        return await self.front.way(f"c{client + 1}", member, where)

    def kill(self, member: str) -> None:
        """See :class:`..interface.Group`."""
        self.servers.signal(member, signal.SIGKILL)

    def pause(self, member: str) -> None:
        """See :class:`..interface.Group`."""
        self.servers.signal(member, signal.SIGSTOP)

    def resume(self, member: str) -> None:
        """See :class:`..interface.Group`."""
        self.servers.signal(member, signal.SIGCONT)

    def since_signal(self, member: str) -> int | None:
        """See :class:`..declared.description.Started`."""
        return self.servers.since_signal(member)

    def sync(self) -> None:
        """See :class:`..declared.description.Started`."""
        self.servers.sync()

    def lose_power(self, member: str) -> None:
        """See :class:`..declared.description.Started`."""
        self.servers.lose_power(member)

    def cpu_s(self) -> dict[str, float]:
        """See :class:`..interface.Group`."""
        return self.servers.cpu_s()

    def logs(self) -> dict[str, bytes]:
        """See :class:`..declared.description.Started`."""
        return self.servers.logs()


class LocalGroup(Processes):
    """What the groups of adapters have in common; see :class:`..interface.Group`."""

    environment: Mapping[str, str] = {}
    """Environment variables of members beside those of :data:`.environment.INHERITED`."""

    async def prepare(self) -> None:
        """Prepare for the start of the first member."""

    def command(self, member: str) -> list[str]:
        """The command that starts a member."""
        raise NotImplementedError

    async def serves(self, member: str) -> bool:
        """Whether a member serves clients."""
        raise NotImplementedError

    async def disconnect(self) -> None:
        """Close all connections."""
        raise NotImplementedError

    async def begin(self) -> None:
        """Start all, then wait for all: none serves without a majority.

        Raises:
            HarnessError: one does not.
        """
        try:
            await self.prepare()
            for member in self.members:
                self.servers.start(member, self.command(member), self.environment)
            for member in self.members:
                await self.servers.ready(member, lambda member=member: self.serves(member))  # type: ignore[misc]
        except BaseException:
            await self.close()
            raise

    async def restart(self, member: str) -> None:
        """See :class:`..interface.Group`."""
        await asyncio.to_thread(self.servers.again, member)
        await self.servers.ready(member, lambda: self.serves(member))

    async def close(self) -> None:
        """See :class:`..interface.Group`."""
        try:
            await self.disconnect()
        finally:
            self.servers.close()


def check_choices(system: Any, settings: Mapping[str, Any]) -> None:
    """Check that settings with few possible values have one of them: ``choices`` of a system, by name, if it has any.

    Raises:
        UsageError: one has another value.
    """
    for name, known in getattr(system, "choices", {}).items():
        if name in settings and settings[name] not in known:
            raise unknown_name(f"{name} of {system.name}", settings[name], known)


def check_single(system: str, nodes: int) -> None:
    """Check that one server is asked for, of a system that consists of one.

    Raises:
        UsageError: there are more.
    """
    if nodes != 1:
        raise UsageError(f"nodes {nodes} of {system} is out of range: one server")


def settings_of(
    system: str, defaults: Mapping[str, Any], given: Mapping[str, Any], missing: str | None
) -> dict[str, Any]:
    """The defaults with what was given instead.

    Raises:
        UsageError: there is no such setting, a value is invalid, or a program is missing.
    """
    for name, value in given.items():
        if name not in defaults:
            raise unknown_name(f"setting of {system}", name, defaults)
        if not isinstance(value, bool | str) and not 0 < value < math.inf:
            what = "time" if isinstance(defaults[name], float) else "number"
            raise UsageError(f"{name} {value:g} of {system} is out of range: a {what} above 0")
    if missing:
        raise UsageError(missing)
    return {**defaults, **given}
