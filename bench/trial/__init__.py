"""What one run is, and what comes out of it. Both are plain data: they travel, are stored, and identify a run.

The parts of a result live in :mod:`.figures` and :mod:`.harness`, and are imported from here.
"""

from __future__ import annotations

from typing import Any, Literal, get_args

import msgspec
import xxhash

from .. import display, limits
from ..checkers.harm import Harm
from ..checkers.verdict import Verdict
from ..errors import EXIT_HARNESS, EXIT_THRESHOLD, EXIT_UNKNOWN, EXIT_VALID, EXIT_VIOLATION, UsageError
from ..faults.load import Rates, check_load_changes, load_changes
from ..faults.spec import AnyFault, Byzantine, FaultRecord, Nemesis
from ..faults.tour import Tour
from ..network.delivered import LinkDelay
from ..network.spec import Network
from ..workload.spec import Workload
from .capacity import Capacity
from .checks import Checks
from .existing import Existing
from .figures import (
    ClientOutage,
    Connecting,
    Detection,
    FaultPhases,
    FaultRecovery,
    Latency,
    LatencyHistogram,
    LeaderChange,
    Messages,
    Operations,
    Phase,
    Recovery,
    SlowOperation,
    Stage,
    Sustained,
    Timeline,
)
from .harness import (
    Bias,
    Busiest,
    ClockReport,
    Cpus,
    DelayError,
    Floor,
    HostClock,
    Link,
    MachineBias,
    NodeCost,
    Projection,
)
from .void import VoidCause

__all__ = [
    "SCHEMA_VERSION",
    "Bias",
    "Busiest",
    "ClientOutage",
    "ClockReport",
    "Connecting",
    "DelayError",
    "Detection",
    "FaultPhases",
    "FaultRecovery",
    "Floor",
    "Harm",
    "HostClock",
    "Latency",
    "LatencyHistogram",
    "LeaderChange",
    "MachineBias",
    "Messages",
    "NodeCost",
    "Operations",
    "Phase",
    "Projection",
    "Recovery",
    "Result",
    "ServiceTimes",
    "SlowOperation",
    "Stage",
    "Sustained",
    "Timeline",
    "Trial",
]

SCHEMA_VERSION = 1
METRICS_VERSION = 5
"""Raised when the same history would get other numbers; see :attr:`Result.metrics_version`."""
LIVENESS = 10_000_000_000
"""The default of :attr:`Trial.liveness`, in ns."""
ALONE_UP_TO = 10
"""Servers up to which each has a process of its own on any cluster, unless :attr:`Trial.actor_nodes` says otherwise."""
NODES_PER_ACTOR = 10
"""The most that share a process for lack of CPUs."""


def check_nodes(nodes: int) -> None:
    """Raise :class:`UsageError` for a number of servers that is out of range."""
    if nodes < 1:
        raise UsageError(f"nodes {nodes} is out of range: 1 to {limits.NODES.most}")
    limits.NODES.check(nodes)


def check_duration(ns: int, field: str = "duration") -> None:
    """Raise :class:`UsageError` for a phase of a trial that is longer than the limit."""
    if ns > limits.DURATION.most * 10**9:
        raise limits.DURATION.exceeded(f"{field} {limits.number(ns // 10**9)} s is out of range")


class ServiceTimes(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """What work costs in the simulator, in ns; calibrated from the floor measured live.

    Attributes:
        message: CPU time per message handled.
        byte: CPU time per byte sent or received.
        fsync: median time of one sync.
        fsync_sigma: sigma of the logarithm of that time (lognormal); 0: every sync takes the same.
        wakeup: delay between an arrival at an idle node and its turn.
        fence: from a node's order to kill another one (:meth:`protocols.node.Context.fence`) until that one is dead.
    """

    message: int = 15_000
    byte: float = 2.0
    fsync: int = 250_000
    fsync_sigma: float = 0.0
    wakeup: int = 30_000
    fence: int = 100_000_000


class Trial(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """One run, completely: the same trial, code and versions give (in ``sim``) the same trace hash anywhere.

    Attributes:
        protocol: name in the registry.
        runtime: ``sim`` (virtual time, one process) or ``ray`` (real processes).
        nodes: number of servers, named ``n1`` ...; clients are ``c1`` ....
        seed: seed of all random choices.
        params: the protocol's parameters that differ from their defaults.
        mutant: name of a classic mistake to run instead of the real protocol.
        duration: ns of load during which faults may be active.
        warmup: ns at the start whose operations are checked but not measured. A fault's outage still counts.
        liveness: ns allowed for the system to recover after all faults are healed; 1 means "do not check".
        default_liveness: the value of ``liveness`` that means "not given". A run then allows more where its
            parameters, latency and load need it (:mod:`.timing`). None: ``liveness`` applies as it is, even 10 s.
        split: whether the system must also serve while a partial partition leaves a majority connected, before
            everything is healed; None: only after a nemesis.
        early: load and faults begin as the servers boot, not once they have their first leader.
        network, workload, faults, nemesis: see their types. The nemesis' faults come on top of the schedule.
        service: (sim) what work costs.
        clock_offset, clock_drift_ppm: (sim) wall clocks start within +-offset ns; clocks run within +-ppm.
        invariants: (sim) check global state after each turn.
        trace: (sim) record every step, for diagrams; (ray) record spans, see :mod:`bench.history.spans`.
        codec: (sim) encode and decode every message, to prove that it survives the wire.
        actor_nodes: (ray) nodes per actor; 0 chooses: one for up to ten nodes, and above that as few as the cluster's
            CPUs allow, at most ten. Nodes that share an actor crash one by one (*logically*) unless a fault takes all
            of them; see :mod:`bench.faults.spec`.
        restart: (ray) who starts a process that a fault has killed: the supervisor, when the schedule says so; or Ray,
            which does it at once, so that the fault's down time does not apply.
        link: (ray) what carries messages between actors: TCP streams, or Ray's actor calls. Of a real system,
            ``packets`` puts each member into a network namespace and relays its IP packets, and ``proxy`` puts the TCP
            proxy on all links.
        generators: (ray) processes that drive the load, each with its share of the clients, on different machines where
            there are several; 0 chooses: one, to which ``rate=max`` adds more while they are the limit.
        check_budget_s: time allowed to each checker before it says ``unknown``.
        measure: models (``bench check --help``) that the history is compared with although the protocol does not
            promise them: reported as ``Result.measured``, and no part of the verdict.
        connect: the server that the user already ran (``--connect``). Other trials are encoded without this field.
        leader_region: the region of the network to which the leader is moved before the load (:mod:`.leader_region`).
            Other trials are encoded without this field.
        host_round_trip: ns from the driver to the farthest host and back, as the run measured it. Timeouts and waits
            count it with the injected latency. It is no part of the key. Below 2 ms, the field is left out.
        record_mb, log_mb: (ray) megabytes of messages that each process records, and of each program's log that are
            kept. Without them, only a single run records messages, and only it keeps more than 1 MB of a log.
        machine_per_server: (ray) no two servers share a machine, that is, a Ray node. With too few machines, the trial
            is refused. Other trials are encoded without this field.
        tour: the steps to which ``faults`` belong, if ``--torture`` chose them for a real system. Other trials are
            encoded without this field.
    """

    protocol: str
    runtime: Literal["sim", "ray"] = "sim"
    nodes: int = 3
    seed: int = 1
    params: dict[str, Any] = {}
    mutant: str | None = None
    duration: int = 5_000_000_000
    warmup: int = 0
    liveness: int = LIVENESS
    default_liveness: int | None = LIVENESS
    split: bool | None = None
    early: bool = False
    network: Network = Network()
    workload: Workload = Workload()
    faults: tuple[AnyFault, ...] = ()
    nemesis: Nemesis | None = None
    service: ServiceTimes = ServiceTimes()
    clock_offset: int = 0
    clock_drift_ppm: float = 0.0
    invariants: bool = True
    trace: bool = False
    codec: bool = False
    actor_nodes: int = 0
    restart: Literal["supervisor", "ray"] = "supervisor"
    link: Link = "tcp"
    generators: int = 0
    check_budget_s: float = 20.0
    measure: tuple[str, ...] = ()
    connect: Existing | msgspec.UnsetType = msgspec.UNSET
    leader_region: str | msgspec.UnsetType = msgspec.UNSET
    host_round_trip: int | msgspec.UnsetType = msgspec.UNSET
    record_mb: float | msgspec.UnsetType = msgspec.UNSET
    log_mb: float | msgspec.UnsetType = msgspec.UNSET
    machine_per_server: bool | msgspec.UnsetType = msgspec.UNSET
    tour: Tour | msgspec.UnsetType = msgspec.UNSET

    @property
    def record_bytes(self) -> int:
        """:attr:`record_mb` in bytes."""
        return 0 if self.record_mb is msgspec.UNSET else round(self.record_mb * 1e6)

    @property
    def log_bytes(self) -> int:
        """:attr:`log_mb` in bytes."""
        return round((limits.SWEEP_LOG_MB if self.log_mb is msgspec.UNSET else self.log_mb) * 1e6)

    def as_single_run(self) -> Trial:
        """The same trial with the defaults of a single run for :attr:`record_mb` and :attr:`log_mb`."""
        defaults = {"record_mb": limits.RECORD_MB, "log_mb": limits.LOG_MB}
        unset = {name: value for name, value in defaults.items() if getattr(self, name) is msgspec.UNSET}
        return msgspec.structs.replace(self, **unset)

    @property
    def distance(self) -> int:
        """:attr:`host_round_trip`, or 0 if the hosts are near or have not been measured."""
        return self.host_round_trip if isinstance(self.host_round_trip, int) else 0

    def at_distance(self, round_trip: int) -> Trial:
        """The same trial on hosts with that round trip in ns. With 0, it is the trial as it was given."""
        return msgspec.structs.replace(self, host_round_trip=round_trip or msgspec.UNSET)

    @property
    def existing(self) -> Existing | None:
        """:attr:`connect`, or None if the trial starts its own servers."""
        return self.connect if isinstance(self.connect, Existing) else None

    @property
    def requests(self) -> float:
        """How many requests an open loop offers on average, with its surges and ramps; 0 for any other load."""
        rate = self.workload.rate
        return rate * (Rates(rate, self.faults).steady(self.duration) / 1e9) if rate else 0.0

    @property
    def derives_liveness(self) -> bool:
        """Whether the time for liveness was left to the run."""
        return self.liveness == self.default_liveness

    def validate(self) -> None:
        """Raise :class:`UsageError` for the first field that is invalid; the protocol checks its own parameters."""
        check_nodes(self.nodes)
        check_duration(self.duration)
        check_duration(self.liveness, "liveness")
        if self.duration <= 0:
            raise UsageError(f"duration {self.duration / 1e9:g} s is out of range: above 0")
        if not 0 <= self.warmup < self.duration:
            raise UsageError(f"warmup {self.warmup / 1e9:g} s is out of range: from 0 to below the duration")
        if self.link not in get_args(Link):
            raise UsageError(f"link {self.link!r} is unknown: tcp or ray, or packets or proxy for a real system")
        if self.restart not in ("supervisor", "ray"):
            raise UsageError(f"restart {self.restart!r} is unknown: supervisor or ray")
        if self.runtime == "ray" and self.network.by_message:
            raise UsageError("delays by type of message exist in the simulator only: use --runtime sim")
        if self.runtime == "ray" and self.trace and any(isinstance(fault, Byzantine) for fault in self.faults):
            raise UsageError("--spans does not go with the fault byzantine: a liar cannot rewrite traced messages")
        for flag, megabytes in (("--record-mb", self.record_mb), ("--log-mb", self.log_mb)):
            if megabytes is not msgspec.UNSET and not 0 <= megabytes <= limits.MOST_MB:
                raise UsageError(f"{flag} {megabytes:g} is out of range: 0 to {limits.MOST_MB} megabytes")
        if self.machine_per_server and self.actor_nodes > 1:
            raise UsageError(f"--machine-per-server contradicts --actor-nodes {self.actor_nodes}: leave one out")
        self.network.validate()
        self.workload.validate()
        check_load_changes(self.faults, self.workload.rate, script=bool(self.workload.script))
        if not 0 <= self.generators <= self.workload.clients:
            most = self.workload.clients
            raise UsageError(
                f"generators {self.generators} is out of range: 1 to the number of clients, {most}, or 0 to choose"
            )
        self._check_totals()
        limits.check_depth(self.params, "a parameter")

    def _check_totals(self) -> None:
        """Refuse settings that are each within their limits, and too much together."""
        load, seconds = self.workload, self.duration / 1e9
        limits.LINKS.check_total(load.clients * self.nodes, f"{load.clients:,} clients of {self.nodes:,} nodes")
        if load.rate is not None:
            parts = f"rate {limits.number(load.rate)} for a duration of {seconds:g} s"
            if load_changes(self.faults):
                parts += ", with its surges and ramps,"
                limits.RATE.check(Rates(load.rate, self.faults).peak, "the rate of a surge or ramp")
            limits.OPERATIONS.check_total(round(self.requests), parts)
            if self.runtime == "sim":  # where all that is written stays in one process
                writes = self.requests * (1 - dict(load.functions or load.mix).get("read", 0))
                parts += f" with values of {load.value_bytes:,} bytes"
                limits.DATA_BYTES.check_total(round(writes * load.value_bytes), parts)
        if self.nemesis is not None:
            parts = f"a nemesis with an interval of {self.nemesis.interval / 1e9:g} s for a duration of {seconds:g} s"
            limits.FAULTS.check_total(self.duration // max(1, self.nemesis.interval), parts)
        if self.runtime == "ray":
            limits.PROCESSES.check(self.generators, "generators")
            each = 1 if self.machine_per_server else max(0, self.actor_nodes) or NODES_PER_ACTOR
            limits.PROCESSES.check_total(-(-self.nodes // each), f"{self.nodes:,} live nodes with {each} per actor")

    def key(self, code_version: str) -> str:
        """Identity of the cell and seed: a hash of everything that was given, and of the code."""
        blob = msgspec.json.encode(self.at_distance(0), order="deterministic")
        return xxhash.xxh3_128_hexdigest(blob + code_version.encode())


class Result(msgspec.Struct, frozen=True, kw_only=True):
    """What came out. The JSON of ``--json`` is this, ``schema_version`` first.

    Attributes:
        metrics_version: the rules by which its numbers were computed: 1 up to release 0.3.0, 2 in 0.4.0, 3 in 0.5.0,
            4 in 0.6.0, and 5 since. Numbers of different versions may not be comparable.
        throughput_ops_s: served requests per second that the system kept up over the measured window.
        backlog_growth: how many more of the served requests were open at the window's end than at its start.
        connecting: the clients' first requests, which the latencies leave out.
        latency_s: response time: from the intended start to the answer; an operation without one counts as longer
            than any that was observed.
        served_s: response time of the acknowledged operations alone.
        latency_by_kind, served_by_kind: ``latency_s`` and ``served_s`` of each kind of operation that occurred:
            ``read`` (whatever changes nothing), ``cas``, and ``write`` (every other change).
        service_s: from the client taking the operation up to the answer.
        queue_s: from the intended start to the client taking it up.
        unavailable_s: the longest time in which requests waited or failed and none was served: the gap between two
            answers less one mean gap, kept within ``unavailable_range_s``. 0 if no outage was detected.
        unavailable_range_s: the least and the most that was seen of it.
        unavailable_resolution_s: about the shortest outage that this trial detects. None if nothing was served.
        unavailable_censored: the system had not recovered when the load ended, and the liveness phase does not show
            when it would have: ``unavailable_s`` is what was seen of the outage, a lower bound.
        write_outage, read_outage: the longest time without service for any one client, which ``unavailable_s`` misses
            while another is served. It includes the warm-up from the first fault on. None without such operations.
        key_outage: the same for the reads or the writes of any one key, whose name stands in ``client``.
        overloaded: the system fell ever further behind the offered load, so its latency depends on the trial's length.
        sustained: what else shows whether it sustained an open loop; None for any other load.
        stages: the rates and latencies between the changes of the load and of the faults; empty without a change.
        leader_hit: whether the first fault aimed at the leader hit it; None if none was aimed at it.
        unavailable_parts_s: the parts of the outage ``unavailable_s``, which need not be the first; None without one.
        utilization: the busiest ``link`` with a bandwidth, server with stated ``work``, and ``lock``, if there is any.
        recoveries: what each fault did, in their order.
        fault_phases: throughput and latency before, during and after them; None unless all of them were scheduled.
        steady_s: from the start of the load, before the first fault, until response times were steady (MSER-5); None
            if they were not, or there are too few to say. A warm-up that ends before it is too short.
        messages_per_operation: messages between servers per completed (ok) operation.
        trial: ``complete``, or ``void``: its metrics are meaningless, for ``void_reason``.
        void_cause: ``shortfall``, ``generator``, ``slow machine`` or ``full disk``; empty for any other reason.
        hindrance: how the machine kept a void trial from meeting a deadline; empty if it did not.
        unproven: why a complete trial could not have shown a violation, such as a load of reads alone; else empty.
        verdict: merged over ``checks``; ``none`` only for a computed cell of a sweep that ran no trial.
        examined: for each of ``checks`` that counts it, how many operations, events or states it looked at.
        not_applicable: the checks that had nothing to examine, each with the reason. ``checks`` does not list them, but
            ``checks[name]`` gives ``did not apply``.
        harm: what clients lost, promised or not, by the names of :data:`bench.checkers.harm.WORDS`. A harm that was not
            measured is absent. It never changes the verdict.
        harm_reason: why the harm breaks no promise, as a clause; empty without harm, and after a violation.
        happened: the risks that occurred or cannot be ruled out, such as ``crash`` and ``failover``. With the settings,
            they decide what is promised. None if nothing can be ruled out.
        events: (sim) turns executed.
        leader_changes: elections won after the first.
        harness_bound: the floor, not the protocol, limited its messages; see
            :func:`bench.assessment.assess.with_floor`.
        projection: (ray) where separate machines would saturate.
        detection: quality of failure detection over the load after the warm-up, of protocols whose servers suspect each
            other.
        coverage: how often each mark was made.
        measured: model -> verdict, of those that ``Trial.measure`` names.
        figures: metrics that checks and runtime measured beside verdicts: staleness, time and messages to converge; by
            the name of the check and of the metric, ``bounded-staleness.stale_share``.
        unmeasured: the script's own metrics for which it gave None.
        metrics: the optional metrics that apply, such as ``needless_elections``.
        stated: sentences to show beside the numbers, such as an assumed service time.
        warnings: likely mistakes that did not stop the run: (sim) in a user's protocol, each with its line; settings
            that have no effect on a program or a real system; a program's metrics that were left out; the limit at
            which requests were shed.
        clock: (ray) None if all processes shared the driver's clock.
        timeline: the load in at most 200 steps of at least 100 ms, or in up to 1,000 that show a shorter outage.
        histograms: the operations of ``latency_s``, by kind of operation and by the client's region.
        failures: the ``fail`` and ``info`` of ``operations`` by reason, the most frequent first.
        slowest: the ten slowest operations of ``latency_s``, the slowest first.
        leaders: each time that a server began to lead, the first leader included.
        member_hosts: the address of each member of a real system that ran on a cluster. For actors, see ``bias``.
        server_versions: the real system with its version, once for each version that its machines had.
        server_links: what carried the traffic of real servers: ``direct connections``, ``a TCP proxy`` or ``a private
            network``. It is empty for protocols, and in results up to release 0.4.0.
        untried: the faults that a nemesis left out on this machine or for this system, each with the reason.
        link_delays: the one-way delay that ordered links delivered between ``servers``, and to and from ``clients``.
        cpus: what Ray reserved for it; None if it was simulated, or ran without Ray.
        reruns: how often a sweep started it again because its host or its worker process was lost.
        lost_hosts: the addresses of the hosts that its sweep or study lost since the trial before it.
        history: path of the Parquet file, relative to the run's folder; empty if not stored.
        capacity: in a sweep with ``rate=max``, what the search found whose last probe this is. Others lack the field.
        files: the history and logs of a live trial by file name, only on their way from a worker to a sweep's folder.
    """

    schema_version: int = SCHEMA_VERSION
    metrics_version: int = 1
    protocol: str
    runtime: str
    nodes: int
    seed: int
    duration_s: float
    params: dict[str, Any]
    mutant: str | None = None
    operations: Operations
    throughput_ops_s: float
    backlog_growth: int = 0
    connecting: Connecting = Connecting()
    latency_s: Latency
    served_s: Latency = Latency()
    latency_by_kind: dict[str, Latency] = {}
    served_by_kind: dict[str, Latency] = {}
    service_s: Latency = Latency()
    queue_s: Latency = Latency()
    unavailable_s: float | None
    unavailable_range_s: tuple[float, float] | None = None
    unavailable_resolution_s: float | None = None
    unavailable_censored: bool = False
    write_outage: ClientOutage | None = None
    read_outage: ClientOutage | None = None
    key_outage: ClientOutage | None = None
    overloaded: bool = False
    sustained: Sustained | None = None
    stages: tuple[Stage, ...] = ()
    recovery_s: Recovery
    unavailable_parts_s: Recovery | None = None
    utilization: dict[str, Busiest] = {}
    recoveries: tuple[FaultRecovery, ...] = ()
    fault_phases: FaultPhases | None = None
    steady_s: float | None = None
    messages: Messages
    messages_per_operation: float | None
    trial: Literal["complete", "void"]
    void_reason: str | None = None
    void_cause: VoidCause = ""
    hindrance: str = ""
    unproven: str = ""
    verdict: Literal["valid", "invalid", "unknown", "none"]
    checks: dict[str, str]
    examined: dict[str, int] = {}
    not_applicable: dict[str, str] = {}
    violations: tuple[Verdict, ...] = ()
    harm: dict[str, Harm] = {}
    harm_reason: str = ""
    happened: tuple[str, ...] | None = None
    floor: Floor | None = None
    harness_bound: bool = False
    trace_hash: str | None = None
    events: int = 0
    leader_changes: int = 0
    leader_hit: bool | None = None
    detection: Detection | None = None
    coverage: dict[str, int] = {}
    measured: dict[str, str] = {}
    figures: dict[str, float] = {}
    unmeasured: tuple[str, ...] = ()
    metrics: dict[str, float] = {}
    stated: tuple[str, ...] = ()
    faults: tuple[FaultRecord, ...] = ()
    costs: dict[str, NodeCost] = {}
    clock: ClockReport | None = None
    bias: Bias | None = None
    projection: Projection | None = None
    timeline: Timeline | None = None
    histograms: tuple[LatencyHistogram, ...] = ()
    failures: dict[str, int] = {}
    slowest: tuple[SlowOperation, ...] = ()
    leaders: tuple[LeaderChange, ...] = ()
    member_hosts: dict[str, str] = {}
    server_versions: tuple[str, ...] = ()
    server_links: str = ""
    link_delays: dict[str, LinkDelay] = {}
    untried: dict[str, str] = {}
    cpus: Cpus | None = None
    reruns: int = 0
    lost_hosts: tuple[str, ...] = ()
    took_s: float = 0.0
    history: str = ""
    error: str | None = None
    spec: Trial
    provenance: dict[str, Any] = {}
    warnings: tuple[str, ...] = ()
    capacity: Capacity | msgspec.UnsetType = msgspec.UNSET
    files: dict[str, bytes] | msgspec.UnsetType = msgspec.UNSET

    def __post_init__(self) -> None:
        if self.not_applicable:  # msgspec also calls this when it decodes a stored result
            msgspec.structs.force_setattr(self, "checks", Checks(self.checks, self.not_applicable))

    @property
    def harmful(self) -> bool:
        """Whether any harm happened."""
        return any(each.count for each in self.harm.values())

    def exit_code(self, fail_on_harm: bool = False) -> int:
        """0 valid, 1 a violation, 3 unknown, void or overloaded, 70 the harness failed; if asked for, 4 with harm."""
        if self.error is not None:
            return EXIT_HARNESS
        if self.verdict == "invalid":
            return EXIT_VIOLATION
        # A computed cell's function decides what its trials show: a few scripted operations are void, yet its answer.
        if (self.protocol and self.verdict != "valid") or self.trial != "complete" or self.overloaded:
            return EXIT_UNKNOWN
        return EXIT_THRESHOLD if fail_on_harm and self.harmful else EXIT_VALID

    def __repr__(self) -> str:
        state = self.trial if self.error is None else "failed"
        verdict = self.verdict + " with harm" * self.harmful
        return display.short_repr(self, self.protocol, self.runtime, f"seed {self.seed}", state, verdict)

    def _repr_html_(self) -> str:
        return display.as_html(self)
