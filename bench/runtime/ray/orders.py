"""Messages between the supervisor and the hosts. Only these Structs, encoded, travel through Ray.

Async actors do not keep the order of calls. So an order never describes a change, but the state that holds from now on,
with a version; an older version that arrives late is ignored.
"""

from typing import Any

import msgspec

from ...network.latency import Latency
from ...trial import Trial
from ...trial.links import Names
from ...workload.generator import Part
from ..heard import Heard
from ..maelstrom.metrics import Reported
from .machine.sensors import MachineReport


class Address(msgspec.Struct, frozen=True):
    """Where a host listens, its life, and the number of the trial's nodes that live there.

    ``handle``: that of its actor, see :func:`bench.runtime.ray.links.raylink.dump_handle`; empty if links do not need
    it.
    """

    host: str
    life: int
    ip: str
    port: int
    nodes: tuple[str, ...]
    handle: bytes = b""


class LinkTrouble(msgspec.Struct, frozen=True):
    """Faults of one directed link.

    Attributes:
        cut_by: the numbers of those that cut it.
        omitted: a loss that happens in a process, so that a reliable link does not repair it.
    """

    cut: bool = False
    loss: float = 0.0
    duplication: float = 0.0
    extra: tuple[Latency, ...] = ()
    cut_by: tuple[int, ...] = ()
    omitted: float = 0.0


class NodeTrouble(msgspec.Struct, frozen=True):
    """Faults of one node that its host carries out.

    Attributes:
        paused: it handles nothing (used where nodes share a process; a node with its own process gets SIGSTOP).
        slow: factor on its CPU time (likewise).
        speed: of its CPU, whether its host or a signal slows it down.
        fsync: ns that each sync takes at least, on its machine.
        slow_disk: ns that each sync takes longer.
        disk_full: writes fail.
        lie: name of the lie that it tells, one of its protocol's; empty for none.
        clock_offset: ns the wall clock is off. clock_rate: local seconds a true second.
    """

    paused: bool = False
    slow: float = 1.0
    slow_disk: int = 0
    disk_full: bool = False
    lie: str = ""
    clock_offset: int = 0
    clock_rate: float = 1.0
    speed: float = 1.0
    fsync: int = 0


class Conditions(msgspec.Struct, frozen=True):
    """All faults in force that concern one host: its links by (source, target), its nodes by name.

    ``load``: when the load began, by the host's CLOCK_MONOTONIC in ns, for measured traces; None before it does.
    """

    version: int = 0
    links: dict[str, dict[str, LinkTrouble]] = {}
    nodes: dict[str, NodeTrouble] = {}
    load: int | None = None


class Peers(msgspec.Struct, frozen=True):
    """Where everybody is."""

    version: int
    hosts: tuple[Address, ...]


class Plan(msgspec.Struct, frozen=True):
    """A host's part in a trial.

    Attributes:
        trial: what is run.
        token: the trial's secret; a stream without it is refused.
        host: the name this host goes by in this trial.
        life: number of the host's life, higher than that of any host that had the name before.
        nodes: those that live here; all of one role.
        servers, clients: all of the trial, in order.
        folder: for durable state; the same for every life.
        signing: the secret Ed25519 key of each node that lives here, and of no other.
        verifying: the public keys of all nodes.
        generate: whether this host drives the load, or a part of it (its nodes are clients).
        part: the part of the load that it drives; None: all of it.
        early: use a broken runtime that sends before writes are durable; tests prove with it that this is noticed.
        unchecked: with ``early``, switch off the assertion that would notice it at once.
        services: nodes that are neither servers nor clients. Their links have the latency of servers.
        command: starts a user's program on this host's machine.
        hidden: the values of its variables, by the fingerprints that the trial has in their place.
        predecessor: the pid of a process that still has these nodes' disks, and is about to be killed; 0 if none has.
        heard: what the servers' failure detectors know when they first boot.
    """

    trial: Trial
    token: bytes
    host: str
    life: int
    nodes: tuple[str, ...]
    servers: tuple[str, ...]
    clients: tuple[str, ...]
    folder: str
    peers: Peers
    conditions: Conditions = Conditions()
    signing: dict[str, bytes] = {}
    verifying: dict[str, bytes] = {}
    generate: bool = False
    part: Part | None = None
    early: bool = False
    unchecked: bool = False
    services: tuple[str, ...] = ()
    command: tuple[str, ...] = ()
    hidden: dict[str, str] = {}
    predecessor: int = 0
    heard: Heard = msgspec.field(default_factory=Heard)

    @property
    def by_role(self) -> Names:
        """All nodes of the trial."""
        return Names(self.servers, self.clients, self.services)

    @property
    def names(self) -> tuple[str, ...]:
        """All nodes of the trial, by number."""
        return (*self.servers, *self.clients, *self.services)


class Started(msgspec.Struct, frozen=True):
    """A host has been up since ``at`` (its CLOCK_MONOTONIC, ns). ``missing``: hosts to which it has no stream yet."""

    pid: int
    at: int
    missing: tuple[str, ...] = ()
    recovered: dict[str, int] = {}


class NodeStatus(msgspec.Struct, frozen=True):
    """The status of a node; ``term`` tells which of several that claim to lead is the latest."""

    name: str
    up: bool
    leads: bool
    term: int


class Event(msgspec.Struct, frozen=True):
    """An event that a host reports: ``fence`` (of ``node``, asked for by ``by``), ``crash``, ``broken`` or ``disk``.

    ``disk`` means that the machine's own disk has failed. ``at`` is the time of a crash, in ns of the host's clock.
    ``unsupported`` means that a user's code did what its node cannot imitate.
    """

    kind: str
    node: str
    by: str = ""
    reason: str = ""
    at: int = 0


class MarkNote(msgspec.Struct, frozen=True, array_like=True):
    """A mark, or an event that the node emitted, as it stands in the node's file."""

    at: int
    name: str
    fields: dict[str, Any]


class SavedFile(msgspec.Struct, frozen=True):
    """A file that the driver fetches in pieces; see :mod:`.node.saving`.

    Attributes:
        name: its path below the trial's folder.
        size: its bytes at the time of the report.
        content: all of them if it is small, else none.
    """

    name: str
    size: int
    content: bytes = b""


SETBACK, USAGE = "harness:setback", "harness:usage"
"""The names of the notes that hold a :class:`bench.trial.record.Setback`, and a :class:`bench.trial.record.Usage`."""


class LoadCost(msgspec.Struct, frozen=True):
    """Costs of one node during the load, over all its lives: CPU time, messages and bytes sent, syncs; times in ns.

    ``links`` has (the number of an end, messages, bytes) for each end to which it sent; see :mod:`bench.trial.links`.
    """

    cpu: int
    messages: int
    bytes: int
    fsyncs: int
    sync_time: int = 0
    links: tuple[tuple[int, int, int], ...] = ()


class ProgramReport(msgspec.Struct, frozen=True):
    """The report on a user's program: its log, the end of its stderr, and the lines and the actor's ns of the load."""

    log: bytes
    last_lines: tuple[str, ...]
    lines: int
    cpu: int
    metrics: Reported = msgspec.field(default_factory=Reported)


class NodeReport(msgspec.Struct, frozen=True):
    """The report on one node, over all its lives.

    Attributes:
        crashes: handlers that raised, in words.
        turns, to_servers, to_clients, frames, bytes_sent, fsyncs: counts; dropped: messages that the runtime or an
            injected fault lost on the way to it or from it; overflowed: those of them that did not fit into a buffer.
        cpu: ns of CPU time (where several nodes live in a process, see :mod:`.node.cpu`).
        sync_times: ns that syncs of the last life took, a sample; ``longest_sync`` the worst.
        load: its costs during the load; None if it was never told of one.
        cut_by: the numbers of the faults that have cut a message from it or to it.
        read_jumped_clock: whether it read its wall clock while a jump had moved it.
    """

    name: str
    crashes: tuple[str, ...]
    turns: int
    to_servers: int
    to_clients: int
    frames: int
    bytes_sent: int
    fsyncs: int
    dropped: int
    cpu: int
    recovered: int
    torn: int
    corrupt: int
    sync_times: tuple[int, ...]
    overflowed: int = 0
    load: LoadCost | None = None
    program: ProgramReport | None = None
    cut_by: tuple[int, ...] = ()
    longest_sync: int = 0
    read_jumped_clock: bool = False


class HostReport(msgspec.Struct, frozen=True):
    """The report of one host: on its nodes, and on what may have distorted the run (ns).

    Attributes:
        timer_lateness: a sample; ``timer_latest`` the worst.
        late_timers: when each of the latest timers was due and when it fired, on CLOCK_MONOTONIC.
        gc_pause, gc_total: the longest garbage collection since the load began, and all of them.
        generates: whether it has the clients and their load.
        machine: measurements of its machine during the load.
        notes: the files with its nodes' marks and events, each a :class:`MarkNote` with a CLOCK_MONOTONIC time.
        messages: what each of its incarnations has recorded; ``recording``: what that cost the last one in the load.
        links_busy: as in a run's record, the part of this process; empty if it missed the load's start.
        links_busy_later: likewise.
        delays: of the ordered links that end here; see :mod:`bench.network.delivered`.
    """

    host: str
    nodes: tuple[NodeReport, ...]
    timer_lateness: tuple[int, ...]
    gc_pause: int
    refused: int
    stale: int
    timer_latest: int = 0
    late_timers: tuple[tuple[int, int], ...] = ()
    gc_total: int = 0
    generates: bool = False
    machine: MachineReport | None = None
    notes: tuple[SavedFile, ...] = ()
    messages: tuple[SavedFile, ...] = ()
    recording: int = 0
    links_busy: dict[str, int] = {}
    links_busy_later: dict[str, int] = {}
    delays: dict[str, list[int]] = {}


class LoadReport(msgspec.Struct, frozen=True):
    """The report of a generator.

    Attributes:
        columns: the history, a column each, as the bytes of an array.
        lateness: ns from intended to sent, a sample (open loop).
        cpu: share of one core that the generator's process used during the load.
        late: names of the clients that were not served in the liveness phase.
        details: of operations that are not on registers, packed; see :mod:`bench.history.details`.
        failures: see :attr:`bench.trial.record.RunRecord.failures`.
        unsent: requests that were due while every client had one open. They are neither ``offered`` nor ``shed``.
        saved: the file that holds ``columns``, ``details`` and ``failures``, which an actor leaves out of its report.
    """

    columns: dict[str, bytes]
    offered: int
    shed: int
    lateness: tuple[int, ...]
    cpu: float
    abandoned: int
    details: bytes = b""
    failures: dict[str, list[int]] = {}
    unsent: int = 0
    saved: SavedFile | None = None


class Greeting(msgspec.Struct, frozen=True):
    """The first message of a new host process: where it listens and what it runs.

    ``machine`` tells whether two processes share a clock; ``now`` is its CLOCK_MONOTONIC, ``born`` the same when the
    process was ready to take orders. ``bench`` is the file from which it imported this package, ``code`` the version of
    the whole package (:func:`bench.support.provenance.code_version`) or empty.
    """

    pid: int
    ip: str
    port: int
    machine: str
    ray_node: str
    bench: str
    now: int
    code: str = ""
    born: int = 0
