"""The members of a declared system: their folders, ports, secrets and processes, from the first start to the end."""

from __future__ import annotations  # noqa: TID251

import asyncio
import time
from collections.abc import Iterator, Sequence
from functools import partial
from signal import SIGKILL
from typing import TYPE_CHECKING, Any

import msgspec

from ...errors import HarnessError
from ..locks.guarded import Guarded
from ..locks.holders import Holder, Library
from ..processes.groups import Processes
from .description import SHUTDOWN_S, Contacts, Started, Surroundings
from .distant import DistantContacts, DistantServers, MemberContacts
from .failures import keeping_logs
from .roles import Member, Options, Role, Secrets
from .settings import LockSettings, Settings

if TYPE_CHECKING:
    from ...checkers.verdict import Verdict
    from ...history import History
    from ..interface import Asked
    from ..processes.servers import Servers
    from ..proxy.links import Links
    from .system import Declared

POLL_S = 0.05
SECOND_LOOPBACK = "127.0.0.2"


class Cluster[S: Settings](Processes, Started):
    """A declared system that runs. A system that keeps state of its own during a run has a subclass.

    Attributes:
        settings: Of the system.
        own_settings: Of each member that has values of its own, by its name.
        member: The members by name.
        told: The events of the run, as (ns, node, event).
        settled: Whether no more events would come; an audit that has waited for them sets it.
    """

    def __init__(self, system: Declared[S, Any], settings: S, nodes: int, surroundings: Surroundings) -> None:
        super().__init__(system.name, nodes, surroundings.machines, surroundings.namespaces)
        self.system = system
        self.settings = settings
        self.layout = system.layout(settings, nodes)
        self.front = surroundings.front
        self.member: dict[str, Member] = {}
        self.guarded = Guarded(isinstance(settings, LockSettings) and settings.lock_fence)
        self.told = self.guarded.told
        self.settled = False
        self._durable = system.durable(settings)
        self._links = surroundings.links
        self._disks = surroundings.disks
        self._slow_disks = surroundings.slow_disks
        self.own_settings = surroundings.own_settings
        self._roles = system.roles(settings, nodes)
        self._first_options: dict[str, Options] = {}
        self.open()

    def open(self) -> None:
        """Create the state of a subclass."""

    def settings_of(self, member: Member) -> S:
        """The settings with the values that this member has of its own."""
        own: S = self.own_settings.get(member.name, self.settings)
        return own

    def of(self, role: str, shard: str = "") -> list[Member]:
        """The members with a role, in one shard or in all."""
        return [self.member[name] for name in self.layout.of(role, shard)]

    def one(self, role: str) -> Member:
        """The first member with a role."""
        return self.of(role)[0]

    def at(self, port: int) -> Member | None:
        """The member that listens at a port or advertises it; servers name each other so in redirects."""
        ours = (each for each in self.member.values() if port in (*each.ports.values(), *each.advertised.values()))
        return next(ours, None)

    async def reach(self, member: Member, client: int | None, *, once: bool = True) -> tuple[str, int]:
        """The address at which a client reaches a member: through the proxy, if the trial has one before clients.

        Args:
            member: whose port for clients is meant.
            client: the number of the client; None: the connection is our own, and no fault may cut it.
            once: the address is for one connection, which is opened at once. False: for a library that connects by
                itself. It then sees a broken connection, not a refused one, when the member is down.

        Raises:
            OSError: the member does not listen.
        """
        if once or self.front is None or client is None:
            return await self.way(member.name, member.port, client)
        return await self.front.door(f"c{client + 1}", member.name, (member.address, member.port))

    async def process(self, number: int, library: Library, members: Sequence[Member]) -> Holder:
        """A client that runs a lock's library against these members, in a process that faults can pause."""
        holder = Holder(self, number, self.guarded, msgspec.structs.asdict(self.settings))
        secrets = members[0].secrets
        identity = secrets.client if members[0].role.program.certified else ()
        return await holder.start(library, {each.name: each.port for each in members}, secrets.password, identity)

    def say(self, node: str, event: Any) -> None:
        """Add an event (:mod:`protocols.events`) to the record of the run."""
        self.guarded.say(node, event)

    # --- starting ----------------------------------------------------------------------------------------------------

    async def begin(self) -> None:
        """Install and start all members, role after role, and wait until the system has its leaders.

        Raises:
            HarnessError: a member died, or the system does not serve in time.
        """
        try:
            with keeping_logs(self.system.name, self.logs, starting=True):
                await self._start_all()
        except BaseException:
            await self.close()
            raise

    async def _start_all(self) -> None:
        self._install()
        await self._assign_ports()
        for wave in self._waves():
            starting = [each for each in self.member.values() if any(each.role is role for role in wave)]
            for member in starting:
                program = member.role.program
                options = self._first_options[member.name] = member.role.options(self, member)
                command = member.as_its_user(program.command(member, options))
                self.servers.start(member.name, command, program.environment(member))
                if member.role.in_turn:
                    await self._answering(member)
            for member in starting:  # only now: none may answer without a majority
                await self._answering(member)
            for role in wave:
                if role.setup is not None:
                    await role.setup(self)
        await self._led()

    async def rehearse(self) -> list[tuple[str, list[str]]]:
        """The command of each member, in place of :meth:`begin`. Nothing is installed or started."""
        with self.servers:
            roles = (role for role in self._roles for _ in range(role.count))
            for name, role in zip(self.members, roles, strict=True):
                self.member[name] = Member(name, role, self.servers, Secrets())
                self.servers.make_folder(name)
            await self._assign_ports()
            members = self.member.items()
            return [(name, each.role.program.command(each, each.role.options(self, each))) for name, each in members]

    def contacts(self) -> Contacts:
        """See :class:`.description.Started`."""
        return (DistantContacts if self.servers.exposed else MemberContacts)(self.member)

    def adopt(self, contacts: Contacts) -> None:
        """Know the members that another process has started, in place of :meth:`begin`."""
        self.servers.close()
        assert isinstance(contacts, MemberContacts)
        if isinstance(contacts, DistantContacts):
            self.servers = DistantServers(self.system.name, contacts)
        roles = (role for role in self._roles for _ in range(role.count))
        for (name, ports), role in zip(contacts.items(), roles, strict=True):
            self.member[name] = Member(name, role, self.servers, contacts.secrets, ports)

    def _install(self) -> None:
        secrets = Secrets()
        roles = (role for role in self._roles for _ in range(role.count))
        for name, role in zip(self.members, roles, strict=True):
            member = self.member[name] = Member(name, role, self.servers, secrets)
            self.servers.make_folder(name)
            if self._disks:
                self.servers.mount(name)
            if self._slow_disks:
                self.servers.watch_syncs(name)
            self.servers.give(name, name, role.program.user)
            role.program.install(member)

    async def _assign_ports(self) -> None:
        """Only after the installation, which takes seconds in which other programs may take a port that was free."""
        for name, member in self.member.items():
            labels = member.role.program.ports
            member.ports = dict(zip(labels, self.servers.ports(name, len(labels)), strict=True))
            member.advertised = dict(member.ports)
        for member in self.member.values():
            for label in member.role.proxied if self._links is not None else ():
                assert self._links is not None
                member.proxy_address = "" if member.role.program.announces_port else SECOND_LOOPBACK
                member.advertised[label] = await self._open_proxy(self._links, member, label)
        if self._links is not None:
            self._links.complete()

    async def _open_proxy(self, links: Links, member: Member, label: str) -> int:
        """Put the proxy before one port of a member; returns the port to advertise."""
        opened = await links.open({member.name: member.ports[label]}, self.servers.owner, beside=member.proxy_address)
        return opened[member.name]

    def _waves(self) -> Iterator[list[Role[Any]]]:
        """The roles in groups, each of which waits for earlier groups only."""
        waiting = list(self._roles)
        while waiting:
            names = {role.name for role in waiting}
            wave = [role for role in waiting if names.isdisjoint(role.after)]
            if not wave:
                raise HarnessError(f"the roles {', '.join(sorted(names))} of {self.system.name} wait for each other")
            yield wave
            waiting = [role for role in waiting if not names.isdisjoint(role.after)]

    async def _answering(self, member: Member) -> None:
        program = member.role.program
        await self.servers.ready(member.name, partial(program.answers, member), program.start_s)

    async def _led(self) -> None:
        within_s = max(role.program.start_s for role in self._roles) + self.system.failover_s(self.settings)
        deadline = time.monotonic() + within_s
        for shard in self.layout.shards or ("",):
            while await self.leader(shard) is None:
                if time.monotonic() > deadline:
                    tail = self.servers.tail(self.members[0])
                    raise HarnessError(
                        f"{self.system.name} has no leader after {within_s:g} s; the log of n1 ends:\n{tail}"
                    )
                await asyncio.sleep(POLL_S)

    # --- what a trial asks -------------------------------------------------------------------------------------------

    async def client(self, number: int) -> Asked:
        """See :class:`.description.Started`, here and below."""
        return await self.system.client(self, number)

    async def holder(self, number: int) -> Asked:
        """A client for the workload ``lock``."""
        return await (self.system.holder or self.system.client)(self, number)

    @property
    def reports_leader(self) -> bool:
        """Whether the system declares how to find its leader."""
        return self.system.leader is not None

    async def leader(self, shard: str = "") -> str | None:
        """The member that leads a shard; in a system without elections, the first member while it runs."""
        if self.system.leader is None:
            first = self.members[0]
            return first if self.servers.alive(first) else None
        found = await self.system.leader(self, shard or next(iter(self.layout.shards), ""))
        return None if found is None else found.name

    async def terms(self) -> int | None:
        """The number of terms so far."""
        return None if self.system.terms is None else await self.system.terms(self)

    async def audit(self) -> Sequence[Verdict]:
        """The verdicts of the system's audit."""
        return () if self.system.audit is None else await self.system.audit(self)

    def judged(self, history: History, healed: int) -> Sequence[Verdict]:
        """The verdict on durability, if that is promised and the history is one of registers."""
        from . import durability

        return durability.check(history, healed) if self._durable and history.details is None else ()

    async def jump_clock(self, member: str, offset: int) -> bool:
        """Move a member's clock."""
        return self.system.jump_clock is not None and await self.system.jump_clock(self, self.member[member], offset)

    async def act(self, action: str, member: str) -> None:
        """Carry out a named action."""
        self._durable &= action not in self.system.lossy_actions
        await self.system.actions[action](self, self.member[member])

    def events(self) -> tuple[Sequence[tuple[int, str, Any]], bool]:
        """The events so far."""
        return self.told, self.settled

    def own_servers(self) -> Servers:
        """The processes of the members."""
        return self.servers

    def intends_exit(self, member: str, code: int) -> bool:
        """Whether the system declares this exit as intended."""
        return self.system.intended_exit(self, self.member[member], code)

    def kill(self, member: str) -> None:
        """Send SIGKILL."""
        super().kill(member)
        if self.system.killed is not None:
            self.system.killed(self, self.member[member])

    def shut_down(self, member: str) -> bool:
        """Send the signal that its program declares, and then end what is left in the system's own way."""
        program = self.member[member].role.program
        number = program.shutdown or program.stop
        in_time = number is SIGKILL or self.servers.stop(member, number, SHUTDOWN_S)
        self.kill(member)
        return in_time

    async def restart(self, member: str) -> None:
        """Start a member again, and let it rejoin."""
        await asyncio.to_thread(self._start_again, self.member[member])
        try:
            await self._answering(self.member[member])
        except HarnessError:
            code = await asyncio.to_thread(self.servers.code, member)
            if code is not None and self.intends_exit(member, code):
                return  # a member that was removed leaves again
            raise
        if self.system.rejoin is not None:
            await self.system.rejoin(self, self.member[member])

    def _start_again(self, member: Member) -> None:
        program = member.role.program
        command = program.restart_command(member, self._first_options.get(member.name, {}))
        if command is not None:
            self.servers.set_command(member.name, member.as_its_user(command))
        self.servers.again(member.name)

    def cpu_s(self) -> dict[str, float]:
        """The CPU time of the members, without that of processes which only assist them."""
        return {name: spent for name, spent in super().cpu_s().items() if name in self.members}

    async def close(self) -> None:
        """Close shared connections, stop the members, and remove their data."""
        try:
            if self.system.disconnect is not None:
                await self.system.disconnect(self)
            for name, member in self.member.items():
                self.servers.stop(name, member.role.program.stop)
        finally:
            self.servers.close()
