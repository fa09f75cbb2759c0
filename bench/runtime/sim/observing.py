"""What is observed of a simulated run, turn by turn: its hash, its trace, and whether its invariants hold."""

from __future__ import annotations

import struct
from collections.abc import Sequence
from typing import Any

import msgspec
import xxhash

from protocols.audit import OPERATOR, OTHER, Audit, Turn, watch_of
from protocols.audit import REQUEST as REQUESTED
from protocols.family import Invariant
from protocols.node import Node, Outcome

from ...checkers.verdict import Verdict
from ...trial.record import TraceEvent, one_line
from ..root import REPLY
from .machine import ADMIN, MESSAGE, REQUEST, SYNCED, TIMER, WORK, Machine
from .unrolled import BOOT, ORDER, AuditPlans, all_invariants

_encode = msgspec.msgpack.Encoder().encode
_pack = struct.Struct("<qii").pack
_new = tuple.__new__  # a named tuple's own constructor took 3% of a torture trial


def _cause(kind: int, a: Any) -> str:
    """Of a turn without a message."""
    if kind == TIMER:
        return a if type(a) is str else f"{a[0].rstrip('/')}/{a[1]}" if a[0] else a[1]
    if kind == REQUEST:
        return REQUESTED
    return ORDER if kind == ADMIN else BOOT if kind == WORK and a == "boot" else OTHER


def _other_turn(kind: int, a: Any, b: Any, cause: Any, sends: list[Any], replies: dict[int, Outcome]) -> Turn:
    if kind == TIMER:
        return _new(Turn, (None, None, None, cause, None if type(a) is str else a[2], sends, replies))
    return _new(Turn, (None, None, (a, b) if kind == REQUEST else None, "", None, sends, replies))


def _replies(outs: list[tuple[int, Any, Any]]) -> dict[int, Outcome]:
    return {operation: outcome for what, operation, outcome in outs if what == REPLY}


class Observer:
    """The part of a world that watches.

    Attributes:
        now: virtual time, ns.
        violations: of invariants; the run stops at the first.
        findings: of audits, the first of each. The run goes on, to show what harm follows.
        nodes: the node of each server that is up, as audits see them.
        trace: every step, if it is asked for.
        views: the last ``inspect`` of each server, as invariants see them; renewed when what they watch has changed.
        stopped: nothing more is handled.
        observing: whether each turn is to be shown to :meth:`after_turn`.
    """

    # A world has more attributes than CPython looks up quickly in an object's dictionary.
    __slots__ = (
        "_audits",
        "_booted",
        "_hash",
        "_violated",
        "findings",
        "invariants",
        "nodes",
        "now",
        "observing",
        "stopped",
        "trace",
        "views",
        "violations",
    )

    def __init__(self, invariants: Sequence[Invariant], hashing: bool, tracing: bool) -> None:
        self.now = 0
        self.violations: list[Verdict] = []
        self.trace: list[TraceEvent] | None = [] if tracing else None
        self.views: dict[str, Any] = {}
        self._audits = AuditPlans(self._found)
        self._booted = False
        self.findings: list[Verdict] = []
        self.nodes: dict[str, Any] = {}
        self.stopped = False
        self.invariants = tuple(invariants)
        self._violated = all_invariants(self.invariants)
        self.observing = bool(self.invariants) or hashing or tracing
        self._hash = xxhash.xxh3_128() if hashing else None

    def after_turn(self, machine: Machine, kind: int, a: Any, b: Any, sequence: int = -1) -> None:
        """A turn is over: what it was goes into hash and trace, and the invariants look at what it left."""
        if self._hash is not None:
            what = a.encode() + _encode(b) if kind == MESSAGE else _encode(b) if kind == REQUEST else repr(a).encode()
            self._hash.update(_pack(self.now, machine.index, kind) + what)
        if self.trace is not None:
            self._trace_turn(machine, kind, a, b, sequence)
        engine = machine.engine
        if engine is None:
            return
        if plans := self._audits.known:
            if engine.held and engine.held[-1] is not machine.shown:
                machine.shown = _, sends, outs = engine.held[-1]
            elif kind == SYNCED:
                sends, outs = [], []  # what a sync releases was shown with the turn that produced it
            else:
                sends = engine.sends[engine.mark_send :] if engine.sends else []
                outs = engine.outs and engine.outs[engine.mark_out :]
            replies = _replies(outs) if outs else {}
            cause = type(b) if kind == MESSAGE else _cause(kind, a)
            plan = plans[1 if machine.is_server else 0][1 if replies else 0].get(cause)  # a bool indexes slowly
            audits, needs_turn = plan or self._audits.plan(machine.is_server, bool(replies), cause)
            if kind == MESSAGE:
                turn = _new(Turn, (a, b, None, "", None, sends, replies)) if needs_turn else None
                audits(engine, engine.node, self.nodes, machine.checks, turn, a, b)
            else:
                turn = _other_turn(kind, a, b, cause, sends, replies) if needs_turn else None
                audits(engine, engine.node, self.nodes, machine.checks, turn, OPERATOR, a)
        if machine.is_server and self.invariants:
            if machine.summary is not None:
                summary = machine.summary(engine.node)
                if summary == machine.seen:
                    return
                machine.seen = summary
            view = self.views[machine.name] = engine.node.inspect()
            if (violated := self._violated(machine.name, view, self.views)) is not None:
                name, problem = violated[0].name, violated[1]
                self.violations.append(Verdict(name=name, verdict="invalid", reason=problem, at=self.now))
                self.note("violation", machine.name, "", name, detail=problem)
                self.stopped = True  # what follows a violation proves nothing

    def _before_boot(self, machine: Machine, node: Node) -> None:
        """Begin to observe a new incarnation."""
        self._booted = True
        machine.checks = {}
        if machine.is_server:
            self.nodes[machine.name] = node
            machine.summary, machine.seen = watch_of(self.invariants, node), object()
            for invariant in self.invariants:
                invariant.restarted(machine.name)

    def add_audits(self, audits: Sequence[Audit]) -> None:
        """Make these audits after each turn from now on."""
        # Those that have missed a boot take the first turn that they see for it, so none is left out for them.
        self._audits.add([each._replace(on=None, make=None) for each in audits] if self._booted else audits)
        self.observing = self.observing or bool(audits)

    def _found(self, audit: Audit, node: str, problem: str) -> None:
        self.findings.append(Verdict(name=audit.name, verdict="invalid", reason=problem, at=self.now))
        self.note("violation", node, "", audit.name, detail=problem)

    def _trace_turn(self, machine: Machine, kind: int, a: Any, b: Any, sequence: int) -> None:
        if kind == MESSAGE:
            self.note("deliver", machine.name, a, type(b).__name__, sequence, b)
        elif kind == TIMER:
            self.note("timer", machine.name, "", a if isinstance(a, str) else "/".join(map(str, a)))
        elif kind == REQUEST:
            self.note("request", machine.name, "", type(b).__name__, -1, b)
        elif kind == SYNCED:
            self.note("durable", machine.name, "", f"turn {a}")

    def note(
        self,
        kind: str,
        node: str,
        peer: str,
        what: str,
        number: int = -1,
        message: Any = None,
        at: int = -1,
        *,
        detail: str = "",
    ) -> None:
        """Write a step into the trace, if there is one; ``at`` < 0: now."""
        if self.trace is not None:
            text = detail or ("" if message is None else one_line(message))
            self.trace.append(TraceEvent(self.now if at < 0 else at, kind, node, peer, what, number, text))

    def trace_hash(self) -> str | None:
        """Hash of every turn: when, where, what. Equal for equal trials, whatever process computes it."""
        return None if self._hash is None else self._hash.hexdigest()
