"""The first interface of real systems: adapters, whose optional parts are found by their names.

They keep working. A new system is better declared (:mod:`.declared`).
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Protocol, runtime_checkable


class Refused(Exception):
    """The operation certainly did not happen."""


class Unsure(Exception):
    """The operation may happen, may have happened, or never will: a timeout, a broken connection."""


class Client(Protocol):
    """A client of a group, with one connection or more; operations are on integers by key.

    Each operation returns when it is done, and raises :class:`Refused` or :class:`Unsure` if it is not.
    """

    async def read(self, key: str) -> int | None:
        """The value of the key, as of some moment between call and answer if the system can promise that."""
        ...

    async def write(self, key: str, value: int) -> None:
        """Put a value."""
        ...

    async def cas(self, key: str, expected: int, value: int) -> bool:
        """Write a value if the key holds the expected one; returns whether it did."""
        ...

    async def close(self) -> None:
        """Leave."""
        ...


class Asked(Protocol):
    """A client of an adapter that serves more than registers: it gets our requests, not the calls of :class:`Client`.

    ``System.requests``, a tuple of types of :mod:`protocols.requests`, says which ones it takes. A system may also have

    - ``nodes``, the default number of servers;
    - ``choices``, the values of those settings that have few, by name;
    - ``values``, ``bytes`` if its clients write all bytes of a register's value, or ``numbers`` if only the first 8;
    - ``explains``, what each setting does, by name;
    - ``notes(settings, kind)``, a sentence for each way in which its servers then differ from stock ones;
    - ``failover_s(settings)``, the seconds that default durations must allow for the loss of a leader;
    - ``binaries()``, the paths of the files that its servers run, whose hashes are part of a trial's identity;
    - ``check(nodes, settings)``, which raises a UsageError for invalid settings, before anything starts;
    - ``kinds(settings)``, the kinds of workload that it serves beside registers, with the models that it promises;
      ``register`` is among them where its settings decide whether it promises less than ``System.promises``, which is
      measured all the same;
    - ``allows(settings, kind)``, why each harm that these settings allow in a kind of workload breaks no promise
      (:attr:`protocols.family.Family.allows`);
    - ``links``, initially None. If a trial needs a proxy between members, it is set to one
      (:class:`.proxy.links.Links`): members then advertise the ports that it opens, and can be partitioned;
    - ``no_links``, instead of it: why nothing can be put between members, as "whose gossip goes over UDP";
    - ``independent_members``, true if its members never talk to each other, so that this proxy carries nothing;
    - ``front``, initially None. If a trial delays clients or cuts them off, it is set to such a proxy, and the system
      passes it on to :class:`.processes.servers.LocalGroup`. Each client then connects at the address that
      ``LocalGroup.way`` returns; one whose library connects by itself, at that of ``front.door``.

    A group may have ``terms()``, the number of terms that have begun so far (None: no member answers). With it a run
    reports how many began without a fault.

    A group may have ``intends_exit(member, code)``, whether a member that has exited by itself was meant to.

    A group may have ``holder(number)``, a coroutine function that stands in for ``client`` where the workload is
    ``lock`` (:class:`.locks.holders.Holder`). If its system has ``clock_jumps``, it has the coroutine function
    ``jump_clock(member, offset)``, with ns, which returns whether the member was reached.

    A group may have ``audit()``, a coroutine function that looks at what is left once every fault is undone and all
    clients have been served again; it returns verdicts (:class:`bench.checkers.verdict.Verdict`), with metrics.
    Its ``told``, (ns, node, event) each, are the events of the run; ``settled`` says that no more of them would come.

    A system may have ``for_generator(settings, ports)``, if other processes can drive its clients. It returns a group
    that starts nothing, and whose clients connect at the ``ports`` of the group that was started.

    A system may have ``disks``, initially False. If a trial has a power loss, it is set to True, and the system's
    :class:`.processes.servers.LocalGroup` then calls ``servers.mount(member)`` before it writes to a data folder.

    A system may have ``machines``, initially None. If its members are to run on several machines, it is set to these
    (:class:`.processes.machines.Machines`), and the system passes it on to :class:`.processes.servers.LocalGroup`.
    Its commands must then name files relative to the folder where they run. As others can reach its members, these must
    admit only clients with a password or a certificate of the run.
    """

    async def ask(self, request: Any) -> Any:
        """The value that ``Ok`` holds according to the request's documentation.

        Raises:
            Refused, Unsure: it ended otherwise.
        """
        ...

    async def close(self) -> None:
        """Leave."""
        ...


class Group(Protocol):
    """The running members of a system."""

    members: tuple[str, ...]

    async def client(self, number: int) -> Client | Asked:
        """A client; numbers spread clients over members."""
        ...

    async def leader(self) -> str | None:
        """The member that leads, if that is known."""
        ...

    def kill(self, member: str) -> None:
        """SIGKILL."""
        ...

    def pause(self, member: str) -> None:
        """SIGSTOP."""
        ...

    def resume(self, member: str) -> None:
        """SIGCONT."""
        ...

    async def restart(self, member: str) -> None:
        """Restart a killed member with the data that is left on its disk, and wait until it answers."""
        ...

    def cpu_s(self) -> dict[str, float]:
        """CPU time of each member that runs, so far."""
        ...

    async def close(self) -> None:
        """End all members, stopped or not, and remove their data."""
        ...


@runtime_checkable
class System(Protocol):
    """A kind of server.

    Attributes:
        name: as it is registered.
        about: one line.
        promises: the model of :data:`bench.checkers.registry.MODELS` that its histories are judged by.
        does_more: features that our protocols lack, as a caveat when speeds are compared.
    """

    name: str
    about: str
    promises: str
    does_more: str

    def missing(self) -> str | None:
        """Why it cannot be run here and what to install, in a sentence; None if it can."""
        ...

    def version(self) -> str:
        """The version of the server that :meth:`start` would start."""
        ...

    async def start(self, nodes: int, settings: Mapping[str, Any]) -> Group:
        """Start members on free ports, with data in a folder of their own, and wait until they serve.

        Args:
            nodes: how many.
            settings: those that differ from :attr:`defaults`.

        Raises:
            UsageError: there is no such setting, or :meth:`missing` has a reason.
            HarnessError: a member died, or did not serve in time; with the last lines of its log.
        """
        ...

    @property
    def defaults(self) -> Mapping[str, Any]:
        """The settings and their default values."""
        ...
