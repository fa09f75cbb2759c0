"""Adapters of the first interface (:mod:`..interface`) as descriptions. Only this file probes for optional names."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, cast

import msgspec

from protocols.requests import EXECUTABLE, Cas, Read, Write

from ...workload.generator import ANOTHER
from ..interface import Asked, Client, Group, Refused, System
from ..processes.groups import LocalGroup, check_choices
from ..processes.servers import Servers
from .defaults import marked, was_given
from .description import Capabilities, Contacts, Description, Started, Surroundings
from .layout import Layout

if TYPE_CHECKING:
    from ...checkers.verdict import Verdict

MOST = 9
"""The largest number of servers."""


def described(system: System | Description[Any]) -> Description[Any]:
    """The description of a system: its declaration, or else one that is read off its adapter."""
    if isinstance(system, Description):
        return system
    declared = vars(type(system)).get("declared")  # a subclass may have changed anything, so it is wrapped
    if isinstance(declared, Description) and not vars(system):
        return declared
    return Wrapped(
        adapter=system,
        name=system.name,
        about=system.about,
        does_more=system.does_more,
        promises=system.promises,
        settings=_settings_type(system),
        nodes=getattr(system, "nodes", 3),
        requests=tuple(getattr(system, "requests", EXECUTABLE)),
        kind=getattr(system, "kind", "register"),
        kinds=getattr(system, "kinds", lambda settings: {}),
        allows=getattr(system, "allows", None),
        notes=getattr(system, "notes", lambda settings, kind: ()),
        failover_s=getattr(system, "failover_s", lambda settings: 0.0),
        settles=getattr(system, "settles", None),
        values=getattr(system, "values", "unknown"),
        single_threaded=getattr(system, "single_threaded", False),
        capabilities=Capabilities(
            member_links=hasattr(system, "links"),
            no_member_links=getattr(system, "no_links", ""),
            client_links=hasattr(system, "front"),
            machines=hasattr(system, "machines"),
            power_loss=hasattr(system, "disks"),
            generators=hasattr(system, "for_generator"),
            independent_members=getattr(system, "independent_members", False),
        ),
    )


def _settings_type(system: System) -> type[msgspec.Struct]:
    """A type for the settings of an adapter, from its defaults."""

    def validate(self: Any, nodes: int) -> None:
        if not 1 <= nodes <= MOST:
            raise ValueError(f"nodes {nodes} is out of range: 1 to {MOST} servers on one machine")
        check_choices(system, msgspec.structs.asdict(self))
        if hasattr(system, "check"):
            system.check(nodes, _given(system, self))

    linked = getattr(system, "linked", ())
    fields = [(name, type(each), marked(each) if name in linked else each) for name, each in system.defaults.items()]
    known, default = getattr(system, "explains", {}), f"of {system.name}, as its own documentation has it"
    told = "".join(f"        {name}: {known.get(name, default)}.\n" for name, _, _ in fields)
    return msgspec.defstruct(
        f"{type(system).__name__}Settings",
        fields,
        namespace={"__doc__": f"Settings of {system.name}.\n\n    Attributes:\n{told}    ", "validate": validate},
        module=__name__,
        frozen=True,
        kw_only=True,
        forbid_unknown_fields=True,
    )


def _given(system: System, settings: msgspec.Struct) -> dict[str, Any]:
    """The settings that differ from the defaults, and the given ones of those ``linked``, which follow from others."""
    linked, defaults = getattr(system, "linked", ()), system.defaults
    return {
        name: value
        for name, value in msgspec.structs.asdict(settings).items()
        if (was_given(value, defaults[name]) if name in linked else value != defaults[name])
    }


@dataclass(frozen=True, kw_only=True)
class Wrapped(Description[Any]):
    """See :class:`.description.Description`."""

    adapter: System

    @property
    def clock_jumps(self) -> bool:
        """Whether the adapter says so."""
        return hasattr(self.adapter, "clock_jumps")

    @property
    def choices(self) -> Mapping[str, Sequence[str]]:
        """The adapter's."""
        return {name: tuple(values) for name, values in getattr(self.adapter, "choices", {}).items()}

    def missing(self, settings: Any = None, nodes: int = 0) -> str | None:
        """The adapter's."""
        return self.adapter.missing()

    def version(self) -> str:
        """The adapter's."""
        return self.adapter.version()

    def binaries(self, settings: Any, nodes: int) -> Sequence[str]:
        """The adapter's, if it names any."""
        return self.adapter.binaries() if hasattr(self.adapter, "binaries") else ()

    def layout(self, settings: Any, nodes: int) -> Layout:
        """Members without roles."""
        return Layout.plain(nodes)

    def for_generator(self, settings: Any, contacts: Contacts) -> Started:
        """The adapter's."""
        return WrappedGroup(cast(Any, self.adapter).for_generator(_given(self.adapter, settings), contacts))

    async def start(self, settings: Any, nodes: int, surroundings: Surroundings) -> Started:
        """Hand the surroundings over as attributes, and start the adapter's group."""
        for name, value in vars(surroundings).items():
            if value:
                setattr(self.adapter, name, value)
        return WrappedGroup(await self.adapter.start(nodes, _given(self.adapter, settings)))


class WrappedGroup(Started):
    """See :class:`.description.Started`, whose methods pass on to the group where it has them."""

    def __init__(self, group: Group) -> None:
        self.group = group
        self.members = group.members

    async def client(self, number: int) -> Asked:
        """The group's client, which may know registers only."""
        client: Any = await self.group.client(number)
        asked: Asked = client if hasattr(client, "ask") else Registers(client)
        return asked

    async def holder(self, number: int) -> Asked:
        """The group's holder, or else its client."""
        holder: Asked = await getattr(self.group, "holder", self.client)(number)
        return holder

    async def leader(self, shard: str = "") -> str | None:
        """The group's leader."""
        return await self.group.leader()

    async def terms(self) -> int | None:
        """The group's terms."""
        return await self.group.terms() if hasattr(self.group, "terms") else None

    async def audit(self) -> Sequence[Verdict]:
        """The group's audit."""
        return await self.group.audit() if hasattr(self.group, "audit") else ()

    async def jump_clock(self, member: str, offset: int) -> bool:
        """Move a member's clock."""
        return hasattr(self.group, "jump_clock") and await self.group.jump_clock(member, offset)

    def events(self) -> tuple[Sequence[tuple[int, str, Any]], bool]:
        """The events of the group, or of its locks and what they guard."""
        teller = getattr(self.group, "guarded", None) or self.group
        return getattr(teller, "told", ()), getattr(self.group, "settled", False)

    def contacts(self) -> Contacts:
        """The group's ports."""
        ports: Contacts = cast(Any, self.group).ports
        return ports

    def opinions(self) -> Sequence[tuple[int, str, str, bool]]:
        """The group's beliefs."""
        return getattr(self.group, "beliefs", ())

    def own_servers(self) -> Servers | None:
        """Those of a :class:`..processes.groups.LocalGroup`."""
        servers = getattr(self.group, "servers", None)
        return servers if isinstance(servers, Servers) else None

    def intends_exit(self, member: str, code: int) -> bool:
        """Whether the group says so."""
        return hasattr(self.group, "intends_exit") and self.group.intends_exit(member, code)

    def kill(self, member: str) -> None:
        """Send SIGKILL."""
        self.group.kill(member)

    def pause(self, member: str) -> None:
        """Send SIGSTOP."""
        self.group.pause(member)

    def resume(self, member: str) -> None:
        """Send SIGCONT."""
        self.group.resume(member)

    def since_signal(self, member: str) -> int | None:
        """The age of a member's last signal."""
        return self.group.since_signal(member) if hasattr(self.group, "since_signal") else None

    def sync(self) -> None:
        """Sync the disks of the group: a :class:`..processes.groups.LocalGroup` if its system has ``disks``."""
        cast(LocalGroup, self.group).sync()

    def lose_power(self, member: str) -> None:
        """Discard what a member had not synced."""
        cast(LocalGroup, self.group).lose_power(member)

    async def restart(self, member: str) -> None:
        """Start a member again."""
        await self.group.restart(member)

    def cpu_s(self) -> dict[str, float]:
        """The group's CPU times."""
        return self.group.cpu_s()

    def logs(self) -> dict[str, bytes]:
        """The group's logs."""
        return self.group.logs() if hasattr(self.group, "logs") else {}

    async def close(self) -> None:
        """End the group."""
        await self.group.close()


class Registers:
    """A :class:`..interface.Client`, which reads and writes numbers, as one that takes our requests."""

    def __init__(self, client: Client) -> None:
        self._client = client

    async def ask(self, request: Any) -> Any:
        """See :class:`..interface.Asked`."""
        if type(request) is Read:
            found = await self._client.read(request.key)
            return None if found is None else found.to_bytes(8, "big")
        if type(request) is Write:
            return await self._client.write(request.key, int.from_bytes(request.value[:8], "big"))
        assert type(request) is Cas
        if request.expected is None:
            raise Refused("a compare-and-set of a key without a value")  # these clients compare numbers
        expected, new = (int.from_bytes(value[:8], "big") for value in (request.expected, request.value))
        return request.expected if await self._client.cas(request.key, expected, new) else ANOTHER

    async def close(self) -> None:
        """See :class:`..interface.Asked`."""
        await self._client.close()
