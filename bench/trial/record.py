"""What a runtime hands back from one run, before anyone judges it. It is the same in every runtime."""

from __future__ import annotations  # noqa: TID251

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from operator import attrgetter
from typing import Any, NamedTuple

import msgspec

from ..checkers.verdict import Verdict
from ..faults.spec import FaultRecord
from ..history import OK, History
from ..history.emitted import BOOTED, CRASHED, ENDED, STEPPED, Emitted, Ended, Events
from ..history.history import NEVER
from ..history.spans import MARK, Span
from ..network.delivered import LinkDelay
from ..workload.loads import is_write
from . import Bias, ClockReport, Floor, LinkCost, NodeCost


class Mark(msgspec.Struct, frozen=True):
    """A node said that something worth counting happened. ``at``: ns from the start of the load."""

    at: int
    node: str
    name: str
    fields: dict[str, Any]


class TraceEvent(msgspec.Struct, frozen=True):
    """One step of a simulated run that was traced, or of a live run that recorded its messages.

    Attributes:
        at: ns from the start of the load.
        kind: ``send``, ``deliver``, ``drop``, ``timer``, ``request``, ``reply``, ``crash``, ``boot``, ``fault``,
            ``heal``, ``mark``, ``durable``, ``violation``.
        node: where it happened (for ``send`` the sender, for ``deliver`` and ``drop`` the destination).
        peer: the other end of a message.
        what: name of the message type, timer, request, fault or mark.
        id: pairs a ``send`` with its ``deliver`` or ``drop``; -1 elsewhere.
        detail: contents, in one line for people.
    """

    at: int
    kind: str
    node: str
    peer: str
    what: str
    id: int
    detail: str


FORWARDED = "in the name of "
"""Begins the ``detail`` of a line that a program passed on, and is followed by its ``src`` and a colon."""


class Setback(NamedTuple):
    """A retry of an operation, or a timeout of one of its attempts. The first two fields find its row."""

    process: int
    invoked: int
    timed_out: bool


CPU, DISK, INBOUND, OUTBOUND = "cpu", "disk", "inbound", "outbound"
"""Kinds of usage in ns of work. A card is charged when it is given a message, so it may have more work than time."""
QUEUED, ASKED = "queued", "asked"
"""Further kinds: the ns by which the work that waits for a CPU has grown, and the messages from clients."""


class Usage(NamedTuple):
    """What servers used between two ns of the load. ``amounts`` is by kind and server."""

    start: int
    end: int
    amounts: dict[str, dict[str, int]]


class Recording(NamedTuple):
    """The messages that a live run has kept, and a sentence that says which these are."""

    trace: list[TraceEvent]
    note: str


@dataclass
class RunRecord:
    """Everything one run produced.

    Attributes:
        history: every operation the clients were given, unanswered ones as ``info``.
        marks: in order of time.
        emitted: what nodes emitted at their roots, in order of time; see :mod:`protocols.events`.
        faults: those that fired.
        verdicts: what the runtime itself judged: one a protocol invariant (sim), ``no_handler_crash``, ``liveness``.
        offered: operations that the load was to start in its duration (open loop), 0 in a closed loop.
        shed: operations the load could not start because too many were under way.
        load_end, run_end: ns: end of the load phase with faults; end of the liveness phase.
        early_end: ns at which the load ended, if it was allowed to end before its duration and did; otherwise 0.
        rested: whether the run went on without load for a while, so that what was under way could arrive.
        lives: (ns, server, whether it booted or died); empty in records that others made without it.
        late_timers: by the nodes of each actor, the ns at which its latest timers were due and fired; None without
            actors.
        quiet: (ns, granted) of the times by which every server had to know who is up; ``granted``: whether that was all
            the time that the family promises to need, see :class:`protocols.family.Opinions`.
        positions: (ns, server, the entries of its log that it has applied) at each boot and change, in order of time;
            empty unless a server may have to catch up.
        leaders: (ns, node) each time a server began to lead, where the protocol has leaders.
        unelected_leader: the server that led before the load without an election, such as the head of a chain.
        clock: (ray) how the clocks of several machines differ; the detection power lost is not counted yet.
        workers: (a cluster) what each process was: its nodes, machine, Ray node, and the code it ran.
        figures: what the runtime measured beside verdicts; see :attr:`bench.trial.Result.figures`.
        bound_by_generator: why the load generator, not the system, was the bottleneck; empty if it was not.
        suspected: (real systems) the risks of :mod:`protocols.risks` that only the run itself can tell or suspect.
        discarded: (sim) the values of all writes that the servers undid; None if no invariant tracks them.
        logs: (programs, real systems) the output of each server.
        cut_short: (programs, real systems) why the run ended before its history could be judged; empty if it did not.
        bypassed: (real systems) why delays and cuts missed the traffic between members; empty if they did not.
        unproven: (real systems) why the run is at best unknown although no check failed; empty if it is not.
        warnings: see :attr:`bench.trial.Result.warnings`.
        failures: for each reason that clients gave, the ns at which operations ended as ``fail`` or ``info``.
        setbacks: those of the load's operations; None unless the clients count their attempts.
        usage: of the servers, in short periods. Several processes each have their own, so they may overlap.
        links_busy: for each card or link with a bandwidth, the ns that it needs to send what the load gave it.
        links_busy_later: the same for what it was given after the load.
        waiting_bytes: (sim) the most that one reliable connection still had to get through when the run ended.
        links, server_links, link_delays, untried: see :class:`bench.trial.Result`.
        recorded: (ray) returns the recorded messages that are nearest to some moments. Once the run is judged,
            ``recording`` takes its place; see :mod:`.messages`.
    """

    history: History
    marks: list[Mark] = field(default_factory=list)
    emitted: list[Emitted] = field(default_factory=list)
    faults: list[FaultRecord] = field(default_factory=list)
    verdicts: list[Verdict] = field(default_factory=list)
    offered: int = 0
    shed: int = 0
    load_end: int = 0
    run_end: int = 0
    rested: bool = False
    lives: list[tuple[int, str, bool]] = field(default_factory=list)
    quiet: list[tuple[int, bool]] = field(default_factory=list)
    leaders: list[tuple[int, str]] = field(default_factory=list)
    unelected_leader: str = ""
    messages_server: int = 0
    messages_client: int = 0
    messages_dropped: int = 0
    messages_overflowed: int = 0
    events: int = 0
    trace_hash: str | None = None
    early_end: int = 0
    trace: list[TraceEvent] | None = None
    costs: dict[str, NodeCost] = field(default_factory=dict)
    bias: Bias | None = None
    late_timers: dict[tuple[str, ...], list[tuple[int, int]]] | None = None
    floor: Floor | None = None
    bound_by_generator: str = ""
    clock: ClockReport | None = None
    workers: list[dict[str, Any]] = field(default_factory=list)
    figures: dict[str, float] = field(default_factory=dict)
    took_s: float = 0.0
    suspected: tuple[str, ...] = ()
    discarded: set[bytes] | None = None
    logs: dict[str, bytes] = field(default_factory=dict)
    cut_short: str = ""
    warnings: tuple[str, ...] = ()
    failures: dict[str, list[int]] = field(default_factory=dict)
    recorded: Callable[[Sequence[int]], Recording] | None = None
    recording: Recording | None = None
    positions: list[tuple[int, str, int]] = field(default_factory=list)
    links_busy: dict[str, int] = field(default_factory=dict)
    bypassed: str = ""
    links_busy_later: dict[str, int] = field(default_factory=dict)
    server_links: str = ""
    link_delays: dict[str, LinkDelay] = field(default_factory=dict)
    unproven: str = ""
    untried: dict[str, str] = field(default_factory=dict)
    links: tuple[LinkCost, ...] = ()
    waiting_bytes: int = 0
    setbacks: list[Setback] | None = None
    usage: list[Usage] = field(default_factory=list)


QUIET = 500_000_000
"""ns without an event at the end of a run, after which nothing more is expected to happen."""
KILLS = ("crash", "power-loss", "zone-loss")
"""Kinds of faults that end a client's life; those of servers are in ``lives``."""
STEPS = ("clock-jump", "clock-error", "leap-second")
"""Kinds of faults that may set a wall clock back, when they begin or end."""


def events_of(record: RunRecord) -> Events:
    """The log of a run: what nodes emitted, with their boots and crashes, and whether it ended quietly."""
    lost: dict[str, int] = {}
    rows: list[Emitted] = []
    for fault in record.faults:
        if fault.kind in KILLS:
            clients = [node for node in fault.targets if node.startswith("c")]
            rows += [Emitted(fault.start, node, CRASHED) for node in clients]
            if fault.end is not None:
                rows += [Emitted(fault.end, node, BOOTED, {"client": True}) for node in clients]
        elif fault.kind in STEPS:
            times = [at for at in (fault.start, fault.end) if at is not None]
            rows += [Emitted(at, node, STEPPED) for node in fault.targets for at in times]
        elif fault.kind == "lose-disk":
            lost |= dict.fromkeys(fault.targets, fault.start)
    for at, node, up in record.lives:
        anew = up and lost.get(node, at) < at
        rows.append(Emitted(at, node, BOOTED if up else CRASHED, {"lost": True} if anew else {}))
    rows += record.emitted
    rows.sort(key=attrgetter("at"))  # a boot comes before what the node emits then
    quiet = record.rested and record.run_end - (record.emitted[-1].at if record.emitted else 0) >= QUIET
    slack = 0 if record.clock is None else round(record.clock.max_bound_s * 1e9)
    rows.append(Emitted(record.run_end, "", ENDED, msgspec.to_builtins(Ended(quiet, slack))))
    return Events(rows)


def acknowledged(history: History, length: int) -> int:
    """Operations that ended well in the ``length`` ns of the load."""
    return int(((history.outcome == OK) & (history.completed >= 0) & (history.completed < length)).sum())


def spans_of(record: RunRecord) -> list[Span]:
    """The spans of a live run that was traced."""
    return [Span(**mark.fields) for mark in record.marks if mark.name == MARK]


def moment(violation: Verdict, record: RunRecord) -> int | None:
    """When a violation was complete, in ns from the start of the load; None if it has no single moment."""
    if violation.at >= 0:
        return violation.at
    history = record.history
    ends = [int(history.completed[row]) for row in violation.operations if history.completed[row] != NEVER]
    return max(ends, default=None)


def message_name(message: Any) -> str:
    """What traces call a message: its ``shown_as``, as a call between actors has one, or else the name of its type."""
    return getattr(message, "shown_as", None) or type(message).__name__


def one_line(message: Any) -> str:
    """The contents of a message for people, cut at 400 characters. One with a ``shown_text`` describes itself."""
    if (text := getattr(message, "shown_text", None)) is not None:
        return str(text)[:400]
    if not isinstance(message, msgspec.Struct):
        return str(message)
    parts = []
    for name in message.__struct_fields__:
        value = getattr(message, name)
        if isinstance(value, tuple) and len(value) > 3:
            value = f"{len(value)} x {type(value[0]).__name__}"
        parts.append(f"{name}={value!r}" if not isinstance(value, str) else f"{name}={value}")
    return ", ".join(parts)[:400]


def writes_again(history: History, faults: Iterable[int]) -> float | None:
    """Seconds from the first fault (they began at these ns) to the end of the first write that began after it."""
    at = min(faults, default=None)
    if at is None:
        return None
    (rows,) = ((history.outcome == OK) & (history.invoked >= at)).nonzero()
    first = next((row for row in rows[history.completed[rows].argsort()].tolist() if is_write(history, row)), None)
    return None if first is None else (int(history.completed[first]) - at) / 1e9
