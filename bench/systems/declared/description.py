"""What a trial knows of a real system before it starts, and what it can ask of one that runs.

Both have two implementations: declared systems (:mod:`.system`, :mod:`.cluster`), and servers that the user already
runs (:mod:`..existing.attached`).
"""

from __future__ import annotations  # noqa: TID251

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, fields
from typing import TYPE_CHECKING, Any, Literal, get_args, get_origin

import msgspec

from protocols.annotations import hints_of
from protocols.immutable import union_members
from protocols.requests import Cas, Read, Write
from protocols.risks import Happened, Promise

from ...errors import UsageError
from .layout import Layout

if TYPE_CHECKING:
    from ...checkers.verdict import Verdict
    from ...history import History
    from ..interface import Asked
    from ..processes.machines import Machines
    from ..processes.servers import Servers
    from ..proxy.links import Links

Contacts = Mapping[str, Any]
"""The ports of each member, by its name."""
SHUTDOWN_S = 5.0
"""Seconds that a member may take to shut down in a rolling restart."""


@dataclass(frozen=True, kw_only=True)
class Capabilities:
    """What a system can be given beside crashes and pauses. A trial that needs more is refused before it starts.

    Attributes:
        member_links: Members reach each other only at their advertised ports, so a proxy can delay and cut them.
        no_member_links: Why they do not, as a clause such as "whose gossip goes over UDP".
        client_links: Clients connect through :meth:`.cluster.Cluster.reach`, so a proxy can delay and cut them.
        machines: Members may run on several machines. They then admit only clients with the secrets of the run.
        packet_links: Members and clients use :attr:`.roles.Member.address` and never assume the loopback, so each
            member can have a network namespace. A trial gets these if it asks for them, or if it has troubles between
            members and ``member_links`` is false.
        private_network: With ``packet_links``, members may run on several machines: inside the trial's private network,
            or with ``member_links`` behind the TCP proxy. The system reaches their files only through
            :class:`.roles.Member`. ``machines`` implies it.
        own_addresses: Every trial gets a private network, unless the machine forbids it.
        power_loss: Each member keeps all its data in its data folder, which can then be a disk that loses power.
        generators: Clients need nothing of the cluster but its settings and the members' addresses, ports and secrets,
            so other processes can drive some of them (``--generators``). They do not see which members are alive.
        independent_members: Members never talk to each other, as Redlock's do not. Without it, a trial that delays or
            cuts their links is void if no traffic crossed them.
        datagrams: What is measured travels over UDP, so a protocol beside it in a sweep keeps its plain links.
        upgrades: The setting ``build`` names its binary, and its cluster has :meth:`Started.upgrade`, so a rolling
            restart can go into another build.
    """

    member_links: bool = False
    no_member_links: str = ""
    client_links: bool = False
    machines: bool = False
    packet_links: bool = False
    power_loss: bool = False
    generators: bool = False
    own_addresses: bool = False
    independent_members: bool = False
    private_network: bool = False
    datagrams: bool = False
    upgrades: bool = False

    @property
    def spans_privately(self) -> bool:
        """Whether a trial's private network can hold its members on several machines."""
        return self.packet_links and (self.private_network or self.machines)


@dataclass(frozen=True, kw_only=True)
class Surroundings:
    """What a trial provides for the members.

    Attributes:
        links: the proxy between members, if the trial needs one.
        front: the proxy between clients and members, if the trial needs one.
        machines: where members run; None: all on this machine.
        namespaces: where members run if the trial has a private network, also on one machine; it then has no ``links``.
        disks: true if data folders must be able to lose power.
        slow_disks: true if it must be possible to delay the syncs of members.
        own_settings: the settings of each member that has values of its own.
    """

    links: Links | None = None
    front: Links | None = None
    machines: Machines | None = None
    namespaces: Machines | None = None
    disks: bool = False
    slow_disks: bool = False
    own_settings: Mapping[str, Any] = field(default_factory=dict)


class Started(ABC):
    """A system that runs.

    Attributes:
        load_over: Whether the load has ended. Reads must then be fresh, or the final read would take a stale replica
            for lost writes.
    """

    members: tuple[str, ...]
    load_over = False

    @property
    def reports_leader(self) -> bool:
        """Whether :meth:`leader` asks the servers. Otherwise it only names the member at which such faults aim."""
        return False

    @abstractmethod
    async def client(self, number: int) -> Asked:
        """A client; numbers spread clients over members."""

    @abstractmethod
    async def holder(self, number: int) -> Asked:
        """A client for the workload ``lock``."""

    @abstractmethod
    async def leader(self, shard: str = "") -> str | None:
        """The member that leads a shard, by default the first one; None if that is not known."""

    @abstractmethod
    async def terms(self) -> int | None:
        """The number of terms that have begun so far; None if that is not known."""

    @abstractmethod
    async def audit(self) -> Sequence[Verdict]:
        """Verdicts on what is left once every fault is undone and all clients have been served again."""

    @abstractmethod
    async def jump_clock(self, member: str, offset: int) -> bool:
        """Move a member's wall clock by so many ns; returns whether the member was reached."""

    @abstractmethod
    def events(self) -> tuple[Sequence[tuple[int, str, Any]], bool]:
        """The events so far as (ns, node, event), and whether no more of them would come."""

    def judged(self, history: History, healed: int) -> Sequence[Verdict]:
        """Verdicts on promises that no model expresses; ``healed``: the ns at which the load ended."""
        return ()

    async def act(self, action: str, member: str) -> None:
        """Have a member carry out one of :attr:`Description.action_names`, to its end.

        Raises:
            Refused: the system declined it.
            Unsure: it failed, or did not end in time.
        """
        raise NotImplementedError

    def contacts(self) -> Contacts:
        """What :meth:`Description.for_generator` needs. It is called only with the capability ``generators``."""
        raise NotImplementedError

    def opinions(self) -> Sequence[tuple[int, str, str, bool]]:
        """What members believed, as (ns, observer, subject, whether the subject is up)."""
        return ()

    def figures(self) -> Mapping[str, float]:
        """Metrics of the system itself. A result has them under these names, after ``system.``."""
        return {}

    def logs(self) -> dict[str, bytes]:
        """The output so far of each server, by its name."""
        return {}

    def own_servers(self) -> Servers | None:
        """The processes of its members; None if they were started in another way, and cannot be watched."""
        return None

    def intends_exit(self, member: str, code: int) -> bool:
        """Whether a member that has just exited by itself with this code was meant to."""
        return False

    @abstractmethod
    def kill(self, member: str) -> None:
        """Send SIGKILL."""

    def shut_down(self, member: str) -> bool:
        """End a member as an operator would, by default with SIGKILL; False if it was killed for taking too long."""
        self.kill(member)
        return True

    def upgrade(self, member: str, build: str) -> None:
        """Use another build for a member's further starts. It is called only with the capability ``upgrades``."""
        raise NotImplementedError

    @abstractmethod
    def pause(self, member: str) -> None:
        """Send SIGSTOP."""

    @abstractmethod
    def resume(self, member: str) -> None:
        """Send SIGCONT."""

    def since_signal(self, member: str) -> int | None:
        """ns since the last of these signals took effect, by the clock of the member's machine; None if unknown."""
        return None

    def sync(self) -> None:
        """Make all that was written survive a power loss. It is called only if the surroundings had ``disks``."""
        raise NotImplementedError

    def lose_power(self, member: str) -> None:
        """Discard what a killed member had not synced. It is called only if the surroundings had ``disks``."""
        raise NotImplementedError

    @abstractmethod
    async def restart(self, member: str) -> None:
        """Restart a killed member with the data on its disk, and wait until it answers."""

    @abstractmethod
    def cpu_s(self) -> dict[str, float]:
        """The CPU time so far of each member that runs."""

    @abstractmethod
    async def close(self) -> None:
        """End all members and remove their data."""


@dataclass(frozen=True, kw_only=True)
class Description[S: msgspec.Struct](ABC):
    """A real system, as far as it is known without starting it.

    Attributes:
        name: As it is registered.
        about: One line, with the packages to install.
        does_more: What it does that our protocols do not, as a caveat when speeds are compared.
        settings: The type of its settings.
        nodes: The default number of members.
        requests: The types of :mod:`protocols.requests` that its clients take.
        kind: Its default kind of workload.
        promises: The strongest model of registers that some setting gives, or ``none``. It is always measured.
        kinds: The kinds of workload that it serves, each with the models that these settings promise. Without
            ``register`` among them, registers are judged by ``promises``.
        allows: For some settings and a kind of workload, why each harm that they allow breaks no promise.
        in_run: For some settings, a kind of workload and what happened in a run, its stronger
            :class:`protocols.risks.Promise`; None if ``kinds`` and ``allows`` say all.
        notes: For some settings and a kind of workload, each way in which the servers then differ from stock ones.
            ``bench run`` prints them before it starts.
        failover_s: A function of the settings, such as ``lambda settings: 5.0``. The longest time that it should take
            to recover after its leader is lost. Default durations are at least long enough for it.
        blocked_s: For some settings and a kind of workload, the time for which a fault can block clients after any
            failover, as the lock of a dead holder does. The default time for liveness covers it.
        settles: For a system that serves ``membership``: the seconds until so many members agree on who is up.
        partitioned: For some settings and a number of members, whether they divide the keys among them. A default
            closed loop then has only spread keys.
        focus: The two or three metrics that it is about. See :attr:`protocols.family.Family.focus`.
        capabilities: What it can be given.
        per_server: The settings that may differ between members, which ``cluster.settings_of(member)`` returns.
        background: The settings in seconds that ``failover_s`` covers, or that no client waits for. The time for
            liveness is derived from the others by their names (:mod:`bench.trial.durations`).
        values: Whether its clients write all bytes of a register's value, or only the number in the first eight. A
            trial that sets ``value_bytes`` gets a warning unless it is ``bytes``.
        single_threaded: One thread of a member serves all requests, so ``rate=max`` counts it as saturated at one core.
            Other servers are compared with the cores of their machine.
    """

    name: str
    about: str
    does_more: str
    settings: type[S]
    nodes: int = 3
    requests: tuple[type, ...] = (Read, Write, Cas)
    kind: str = "register"
    promises: str = "cas-register"
    kinds: Callable[[S], Mapping[str, tuple[str, ...]]] = lambda settings: {}
    allows: Callable[[S, str], Mapping[str, str]] | None = None
    in_run: Callable[[S, str, Happened], Promise | None] = lambda settings, kind, happened: None
    notes: Callable[[S, str], Sequence[str]] = lambda settings, kind: ()
    failover_s: Callable[[S], float] = lambda settings: 0.0
    blocked_s: Callable[[S, str], float] = lambda settings, kind: 0.0
    settles: Callable[[S, int], float] | None = None
    partitioned: Callable[[S, int], bool] = lambda settings, nodes: False
    focus: tuple[str, ...] = ()
    capabilities: Capabilities = Capabilities()
    per_server: tuple[str, ...] = ()
    background: tuple[str, ...] = ()
    values: Literal["bytes", "numbers", "unknown"] = "unknown"
    single_threaded: bool = False

    def __post_init__(self) -> None:
        for each in fields(self):
            value = getattr(self, each.name)
            left_out = value is None and each.default is None
            wanted = union_members(hints_of(type(self))[each.name])[0]
            if get_origin(wanted) is Callable and not callable(value) and not left_out:
                takes = [*map(str, get_args(wanted)[0])]
                example = f", such as lambda settings: {value!r}" * (takes == ["S"])
                raise UsageError(f"{each.name} {value!r} of {self.name} is invalid: it must be a function{example}")

    @property
    @abstractmethod
    def clock_jumps(self) -> bool:
        """Whether the clocks of its members can jump."""

    @property
    def member_links(self) -> bool:
        """Whether the TCP proxy can stand between members that share a machine."""
        return self.capabilities.member_links

    @property
    def without_proxy(self) -> str:
        """If it cannot, a sentence that says why, or what to change."""
        reason = self.capabilities.no_member_links or "which do not reach each other at advertised ports"
        return f"the TCP proxy cannot stand between the members of {self.name}, {reason}"

    @property
    def changes_user(self) -> bool:
        """Whether root starts one of its servers as another user."""
        return False

    @property
    def action_names(self) -> tuple[str, ...]:
        """The actions that the fault ``action`` can name."""
        return ()

    @property
    @abstractmethod
    def choices(self) -> Mapping[str, Sequence[str]]:
        """The values of the settings that have few, by name."""

    @abstractmethod
    def missing(self, settings: S | None = None, nodes: int = 0) -> str | None:
        """What to install to run it with these settings, or the default ones, in a sentence; None if nothing."""

    @abstractmethod
    def version(self) -> str:
        """The version of what :meth:`start` would start."""

    def version_with(self, settings: S, nodes: int) -> str:
        """The version with these settings, which may choose another program than the default ones."""
        return self.version()

    def binaries(self, settings: S, nodes: int) -> Sequence[str]:
        """The files that its servers run with these settings. Their hashes are part of a trial's identity."""
        return ()

    @abstractmethod
    def layout(self, settings: S, nodes: int) -> Layout:
        """The seats of its members.

        Raises:
            UsageError: it cannot have so many.
        """

    def for_generator(self, settings: S, contacts: Contacts) -> Started:
        """The members that another process has started. It only makes clients, and need not be closed."""
        raise NotImplementedError

    @abstractmethod
    async def start(self, settings: S, nodes: int, surroundings: Surroundings) -> Started:
        """Start the members and wait until they serve.

        Raises:
            UsageError: something is not installed.
            HarnessError: a member died or did not serve in time; with the end of its log.
        """
