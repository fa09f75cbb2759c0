"""What machines and runtime did to a trial: the floor, the cost of nodes, what could have distorted it, the clocks."""

from itertools import pairwise
from typing import Literal

import msgspec

Link = Literal["tcp", "ray", "packets", "proxy"]
"""See ``link`` of :class:`bench.trial.Trial`."""
GENERATOR_BUSY = 0.9
"""Share of one core from which on the generator counts as the bottleneck: an open loop is then void, and a closed one
measures the generator."""
GENERATOR_LATE = 0.02
"""Seconds by which half of an open loop's operations may be sent late."""
DISTURBING_LOAD = 0.2
"""Share of a machine's CPU time above which other programs disturb a floor. The kernel's threads that carry out our
syncs and Ray's own processes count as other programs, so an idle machine does not reach 0."""
FLOOR_CLIENTS = 8
"""Clients of the floor that all trials share."""


class DelayError(msgspec.Struct, frozen=True, kw_only=True):
    """How much longer than ``asked_s`` an injected one-way delay lasted, from the stamp at sending to the handler."""

    asked_s: float
    p50_s: float
    p99_s: float


class Floor(msgspec.Struct, frozen=True, kw_only=True):
    """What one host does without a protocol; no network between hosts is part of it. Zero or empty: not measured.

    Attributes:
        clients: number of closed-loop clients of the null protocol and the bare log.
        link_rtt_s: median round trip of a single message on the bare link.
        link_messages_s: rate of the bare link, both ways together, at the best of ``link_windows``.
        link_windows: (messages in flight, messages/s).
        pinned: core of each process of bare link and log: echo or leader, sender or follower, follower, clients.
        two_cores: work that two busy cores do together, as a multiple of what one does alone: near 2 where they are
            whole cores, near 1 where they are two threads of one. In the latter case processes that work at the same
            time slow each other down, CPU times per operation are those of a slowed core, and separate machines would
            do better than is projected from them.
        null_messages_s: requests and answers of the null protocol, whose server does nothing, with ``clients``.
        null_clients: (clients, messages/s) of the same, in ascending order of clients.
        null_peak_messages_s: the same with as many clients as saturate it.
        null_exchange_messages_s: rate of the null protocol with many messages per operation: the rate that the
            runtime's messages allow without the cost of the load's operations.
        log_ops_s: throughput of a bare replicated log (leader, two followers, group commit, fdatasync) with
            ``clients``.
        log_clients: (clients, operations/s) of the same.
        fsync_p50_s, fsync_p99_s: sync times of the bare log's leader.
        delays: errors of the runtime's own injected delays.
        timer_idle_p50_s, timer_idle_p99_s: lateness of timers of 5 ms of an idle process of the runtime.
        timer_busy_p50_s, timer_busy_p99_s: the same on as many cores as were reserved, each with a busy process.
        ray_link_rtt_s, ray_link_messages_s: of a bare link by Ray's actor calls; its processes are not pinned.
        ray_null_messages_s: ``null_messages_s`` over links by Ray's actor calls, all others being over TCP.
        ray_null_clients: ``null_clients`` over such links.
        host: address of the host, if it is one of a cluster.
        measured: when, UTC, ISO 8601; a floor is valid for one day.
        load: share of the host's CPU time that other programs or the hypervisor took, during the null
            protocol, the bare link or the bare log, whichever is highest. None: not measured.
    """

    link_rtt_s: float
    link_messages_s: float
    null_messages_s: float
    log_ops_s: float
    clients: int = 0
    link_windows: tuple[tuple[int, float], ...] = ()
    pinned: tuple[int, ...] = ()
    two_cores: float = 0.0
    null_peak_messages_s: float = 0.0
    null_exchange_messages_s: float = 0.0
    log_clients: tuple[tuple[int, float], ...] = ()
    fsync_p50_s: float = 0.0
    fsync_p99_s: float = 0.0
    delays: tuple[DelayError, ...] = ()
    timer_idle_p50_s: float = 0.0
    timer_idle_p99_s: float = 0.0
    timer_busy_p50_s: float = 0.0
    timer_busy_p99_s: float = 0.0
    ray_link_rtt_s: float = 0.0
    ray_link_messages_s: float = 0.0
    ray_null_messages_s: float = 0.0
    measured: str = ""
    load: float | None = None
    null_clients: tuple[tuple[int, float], ...] = ()
    ray_null_clients: tuple[tuple[int, float], ...] = ()
    host: str = ""

    @property
    def disturbed(self) -> bool:
        """Whether the machine was busy during the measurement, so that its true rates are higher."""
        return self.load is not None and self.load > DISTURBING_LOAD

    def null_peak(self, link: Link) -> float:
        """The highest messages/s of the null protocol over links of that kind; 0: not measured."""
        if link == "ray":
            return max([self.ray_null_messages_s, *(rate for _, rate in self.ray_null_clients)])
        return max([self.null_messages_s, self.null_peak_messages_s, *(rate for _, rate in self.null_clients)])

    def null_over(self, link: Link, clients: int | None = None) -> float:
        """Messages/s of the null protocol over links of that kind; 0: not measured.

        For a number of ``clients`` that was not measured, the rate is interpolated. A closed loop's response time
        grows linearly with its clients, so that time is interpolated, and not the rate.
        """
        measured = self.ray_null_clients if link == "ray" else self.null_clients
        if clients is None or not measured:
            return self.ray_null_messages_s if link == "ray" else self.null_messages_s
        if (rate := dict(measured).get(clients)) is not None:
            return rate
        for (fewer, slow), (more, fast) in pairwise(measured):
            if fewer < clients < more:
                if not (slow and fast):
                    return 0.0
                share = (clients - fewer) / (more - fewer)
                return clients / ((1 - share) * fewer / slow + share * more / fast)
        return max(rate for _, rate in measured)


class NodeCost(msgspec.Struct, frozen=True, kw_only=True):
    """What one node spent over the run, and its cost per acknowledged operation during the load.

    ``load_cpu`` is the share of one core it used during the load, and ``load_disk`` the share of that time for which
    its disk synced. ``load_messages``, ``load_bytes`` and ``load_fsyncs`` count what it sent and synced during the
    load. None: not measured, or no operation succeeded.
    """

    cpu_s: float = 0.0
    messages_sent: int = 0
    bytes_sent: int = 0
    fsyncs: int = 0
    fsync_p50_s: float = 0.0
    fsync_p99_s: float = 0.0
    load_cpu: float | None = None
    cpu_per_operation_s: float | None = None
    messages_per_operation: float | None = None
    bytes_per_operation: float | None = None
    fsyncs_per_operation: float | None = None
    fsync_max_s: float = 0.0
    load_disk: float | None = None
    load_messages: int | None = None
    load_bytes: int | None = None
    load_fsyncs: int | None = None

    def with_load(
        self, cpu: int, disk: int, messages: int, size: int | None, fsyncs: int, operations: int, length: int
    ) -> NodeCost:
        """The same with what it spent during a load of ``length`` ns. ``cpu`` and ``disk`` are ns too."""

        def each(amount: float | None) -> float | None:
            return amount / operations if amount is not None and operations else None

        return msgspec.structs.replace(
            self,
            load_cpu=cpu / length,
            load_disk=min(1.0, disk / length),
            load_messages=messages,
            load_bytes=size,
            load_fsyncs=fsyncs,
            cpu_per_operation_s=each(cpu / 1e9),
            messages_per_operation=each(messages),
            bytes_per_operation=each(size),
            fsyncs_per_operation=each(fsyncs),
        )


class LinkCost(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What was sent over one directed link during the load, without what still waited for bandwidth at its end.

    Attributes:
        source, target: a server, or ``clients`` for all clients of a region. Of more than 32 servers, those of a region
            count together as ``servers``.
        source_region, target_region: empty if the network has no regions.
        messages, bytes: including those that the network then lost. None: not measured.
    """

    source: str
    target: str
    source_region: str = ""
    target_region: str = ""
    messages: int | None = None
    bytes: int | None = None


class Busiest(msgspec.Struct, frozen=True, kw_only=True):
    """The busiest resource of one kind.

    Attributes:
        name: a node, a lock, a card such as ``n1 outbound``, or a directed link such as ``east>west``.
        share: of the load's time for which it was busy. It is above 1 for a link that was given more than it carries.
    """

    name: str
    share: float


class MachineBias(msgspec.Struct, frozen=True, kw_only=True):
    """What one machine of a live run did to it during the load.

    Attributes:
        name: its address.
        nodes: that ran there, the generator's process as ``g1``.
        cores: that the processes may use.
        steal: share of the time in which its cores wanted to run that the hypervisor gave to others. That time counts
            as at least that of two cores, so that a few ticks on an idle machine are no large share.
        throttled_periods, throttled_s: how often, and how long, the control group's CPU quota stopped the processes;
            None where the kernel does not say.
        file_system, device: under the write-ahead logs.
        durable: whether a sync is durable there; False on tmpfs; None on overlays and the like, where it is up
            to what lies below.
        cpu: the model; empty up to release 0.4.0.
    """

    name: str
    nodes: tuple[str, ...] = ()
    cores: int = 0
    steal: float | None = None
    throttled_periods: int | None = None
    throttled_s: float | None = None
    file_system: str = ""
    device: str = ""
    durable: bool | None = None
    cpu: str = ""


DIRECT, PROXY, PRIVATE_NETWORK = "direct connections", "a TCP proxy", "a private network"
"""The kinds of links of real servers."""


class TcpSettings(msgspec.Struct, frozen=True, kw_only=True):
    """What decides how TCP behaves in a private network on one machine.

    Attributes:
        congestion_control: ``cubic``, or ``reno`` if the kernel lacks that.
        receive_buffer, send_buffer: the bytes to which the buffers of a connection may grow.
        queue_bytes: a link with a bandwidth drops the packets that find so many waiting; 0 without a bandwidth.
    """

    congestion_control: str
    receive_buffer: int
    send_buffer: int
    queue_bytes: int = 0


class RelayBias(msgspec.Struct, frozen=True, kw_only=True):
    """What one relay did to a trial: of its private network, or of a proxy that spans machines.

    Attributes:
        machine: its address; empty if the trial had only one machine.
        cpu: share of one core that its process used during the load.
        dropped: packets that it lost although the trial did not ask for that.
        lateness_p99_s: of its timers, until the load ended.
        silence_s: the longest time for which it heard nothing of another relay, beyond the interval of their beats.
        tcp: the settings of its namespaces; None up to release 0.5.0, which used those of the machine.
    """

    machine: str
    cpu: float
    dropped: int
    lateness_p99_s: float = 0.0
    silence_s: float = 0.0
    tcp: TcpSettings | None = None


class Bias(msgspec.Struct, frozen=True, kw_only=True):
    """What could have distorted a live run. Times in seconds; :mod:`bench.assessment.bias` says when to look twice.

    Attributes:
        generator_lateness_p50_s, generator_lateness_p99_s, generator_lateness_max_s: sent late (open loop).
        shed: operations not started, because too many were in flight.
        unsent: those of ``shed`` that found no free client of a program. Latencies leave them out.
        gc_pause_max_s, gc_pause_total_s: garbage collection, of the process with the longest, and with the most.
        timer_lateness_p50_s, timer_lateness_p99_s, timer_lateness_max_s: of all processes' timers.
        timer_delay_s, timer_delay_in_outage_s: the longest that a timer was late during the load, and within an outage,
            while its process neither computed nor was stopped or slowed by a fault. 0 below 5 ms, and None without
            actors or up to release 0.7.0.
        steal: of the machine that lost most; see :class:`MachineBias`.
        machines: each of those that took part.
        refused: connections to nodes' processes that did not belong to this trial.
        stale: frames from an earlier incarnation, or meant for another node.
        recording_cpu: the largest share of one core that a process spent on recording messages during the load.
        generator_cpus: the share of one core that each generator used during the load, from ``g1`` on.
        busiest_messages_s: the messages per second of the actor that sent the most during the load. Each counts twice,
            for the one that it answers or that answers it, as in the rate of the null protocol.
        multithreaded: whether each server can keep several cores busy, as most real servers can.
        one_generator: why the load of this real system cannot have several generators; empty if it can.
        link_lateness_p50_s, link_lateness_p99_s, link_lateness_max_s: the delay that the proxy or the worst relay added
            to the links of real servers, from the moment they were ready to the end of the load; 0 without either.
        relays: those of the private network or of the proxy, if the trial had any.
    """

    generator_lateness_p50_s: float = 0.0
    generator_lateness_p99_s: float = 0.0
    shed: int = 0
    gc_pause_max_s: float = 0.0
    gc_pause_total_s: float = 0.0
    timer_lateness_p50_s: float = 0.0
    timer_lateness_p99_s: float = 0.0
    timer_lateness_max_s: float = 0.0
    steal: float = 0.0
    machines: tuple[MachineBias, ...] = ()
    refused: int = 0
    stale: int = 0
    unsent: int = 0
    recording_cpu: float = 0.0
    generator_lateness_max_s: float = 0.0
    generator_cpus: tuple[float, ...] = ()
    busiest_messages_s: float = 0.0
    multithreaded: bool = False
    one_generator: str = ""
    link_lateness_p50_s: float = 0.0
    link_lateness_p99_s: float = 0.0
    link_lateness_max_s: float = 0.0
    relays: tuple[RelayBias, ...] = ()
    timer_delay_s: float | None = None
    timer_delay_in_outage_s: float | None = None

    @property
    def generator_cpu(self) -> float:
        """The share of one core that the busiest generator used."""
        return max(self.generator_cpus, default=0.0)


class Cpus(msgspec.Struct, frozen=True, kw_only=True):
    """The CPUs that Ray reserved for a live trial.

    Attributes:
        processes: of its nodes and its load; it asked for one CPU each.
        reserved: fewer if the cluster was too small, so that processes shared cores; 0 if Ray granted none.
        side_by_side: whether other trials of its sweep could run at the same time.
        nodes_per_process: the most nodes in one process; 0 in results up to release 0.3.0.
        cluster: all CPUs that Ray had, in use or not; 0 in those results too.
        after_lost_host: Ray granted none because it had yet to notice a lost host, and not because of other work.
        shared_by: the trials that ran on these CPUs at once. It exceeds 1 only in results of release 0.7.0.
        repeated_alone: in those results, a first attempt shared the CPUs and was disturbed, so this one ran alone.
    """

    processes: int
    reserved: int
    side_by_side: bool = False
    nodes_per_process: int = 0
    cluster: int = 0
    after_lost_host: bool = False
    shared_by: int = 1
    repeated_alone: bool = False

    @property
    def available(self) -> int:
        """The CPUs that the trial's processes had between them, as far as is known."""
        return min(self.processes, self.cluster) if self.after_lost_host else self.reserved


class Projection(msgspec.Struct, frozen=True, kw_only=True):
    """Where separate machines, one core per node, would saturate: extrapolated from the cost of an operation.

    This is a projection, not a measurement. On one shared machine the sum of all nodes' CPU time is the limit; on
    separate ones the busiest node is. It holds for the batches of the load that was measured: more load means larger
    batches and so cheaper operations. Generator, network and other work of the machines are left out.

    Attributes:
        node: the busiest node.
        cpu_ops_s: operations/s at which its core is busy all the time.
        sync_node: the node whose disk is busiest.
        sync_ops_s: operations/s at which its disk does nothing but sync, with as many operations per sync as measured;
            None where nothing was synced.
    """

    node: str
    cpu_ops_s: float
    sync_node: str = ""
    sync_ops_s: float | None = None


class HostClock(msgspec.Struct, frozen=True, kw_only=True):
    """The clock of a machine, compared with the driver's. Times in seconds.

    Attributes:
        machine: address of the machine.
        nodes: what ran there; generators by their name (g1).
        offset_s: how far it was ahead when the load ended.
        bound_s: by how much the offset was uncertain at most, at any time of the trial.
        drift_ppm: by how much it was assumed to run faster or slower, at most.
        exchanges: how many there were with it; ``fastest_s``: round trip of the fastest.
    """

    machine: str
    nodes: tuple[str, ...] = ()
    offset_s: float = 0.0
    bound_s: float = 0.0
    drift_ppm: float = 0.0
    exchanges: int = 0
    fastest_s: float = 0.0


class ClockReport(msgspec.Struct, frozen=True, kw_only=True):
    """How the clocks of a trial's machines differed, and what cannot be known because of that.

    Attributes:
        hosts: every clock that is not the driver's.
        max_bound_s: the largest of their bounds.
        generator_clocks: clocks by which operations were recorded.
        detection_power_lost: of the pairs of operations on one key of which one was recorded to end before the other
            began, the share whose order is uncertain, as different clocks recorded them: a violation that rests on
            such an order alone is not seen. 0 with one clock.
        neighbours_lost: the share of operations whose order with the one that ended last before them on the same key
            is uncertain in this way.
    """

    hosts: tuple[HostClock, ...] = ()
    max_bound_s: float = 0.0
    generator_clocks: int = 1
    detection_power_lost: float = 0.0
    neighbours_lost: float = 0.0
