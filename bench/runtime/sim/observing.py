"""What is observed of a simulated run, turn by turn: its hash, its trace, and whether its invariants hold."""

from __future__ import annotations

import struct
from collections.abc import Sequence
from typing import Any

import msgspec
import xxhash

from protocols.audit import OPERATOR, Audit, Turn
from protocols.family import Invariant

from ...checkers.verdict import Verdict
from ...trial.record import TraceEvent, one_line
from ..engine import Engine
from ..root import REPLY
from .machine import ADMIN, MESSAGE, REQUEST, SYNCED, TIMER, Machine
from .unrolled import Audits, all_audits, all_invariants

_encode = msgspec.msgpack.Encoder().encode
_pack = struct.Struct("<qii").pack
_new = tuple.__new__  # a named tuple's own constructor took 3% of a torture trial


class Observer:
    """The part of a world that watches.

    Attributes:
        now: virtual time, ns.
        violations: of invariants; the run stops at the first.
        findings: of audits, the first of each. The run goes on, to show what harm follows.
        nodes: the node of each server that is up, as audits see them.
        trace: every step, if it is asked for.
        views: the last ``inspect`` of each server, as invariants see them.
        stopped: nothing more is handled.
        observing: whether each turn is to be shown to :meth:`after_turn`.
    """

    # A world has more attributes than CPython looks up quickly in an object's dictionary.
    __slots__ = (
        "_audits_of",
        "_hash",
        "_held",
        "_violated",
        "audits",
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
        self.audits: list[Audit] = []
        # by ``Machine.is_server``: the audits of that role, if it has any, and whether one of them needs the turn
        self._audits_of: dict[bool, tuple[Audits | None, bool]] = dict.fromkeys((False, True), (None, False))
        self.findings: list[Verdict] = []
        self.nodes: dict[str, Any] = {}
        self._held: dict[str, object] = {}  # each node's latest effects that waited for its disk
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
        audits, needs_turn = self._audits_of[machine.is_server]
        if audits is not None:
            turn = self._turn(engine, kind, a, b) if needs_turn else None
            if kind == MESSAGE:
                audits(engine, engine.node, self.nodes, turn, a, b)
            else:
                audits(engine, engine.node, self.nodes, turn, OPERATOR if kind == ADMIN else None, a)
        if machine.is_server and self.invariants:
            view = self.views[machine.name] = engine.node.inspect()
            if (violated := self._violated(machine.name, view, self.views)) is not None:
                name, problem = violated[0].name, violated[1]
                self.violations.append(Verdict(name=name, verdict="invalid", reason=problem, at=self.now))
                self.note("violation", machine.name, "", name, detail=problem)
                self.stopped = True  # what follows a violation proves nothing

    def add_audits(self, audits: Sequence[Audit]) -> None:
        """Make these audits after each turn from now on."""
        self._set_audits([*self.audits, *audits])
        self.observing = self.observing or bool(audits)

    def _set_audits(self, audits: list[Audit]) -> None:
        self.audits = audits
        for server in (False, True):
            own = [each for each in audits if each.clients != server]
            self._audits_of[server] = all_audits(own, self._found) if own else None, any(each.turns for each in own)

    def _found(self, audit: Audit, engine: Engine, problem: str | Exception) -> None:
        if isinstance(problem, Exception):
            problem = f"the state of {engine.id} is inconsistent: the audit met {type(problem).__name__}: {problem}"
        self.findings.append(Verdict(name=audit.name, verdict="invalid", reason=problem, at=self.now))
        self.note("violation", engine.id, "", audit.name, detail=problem)
        self._set_audits([each for each in self.audits if each is not audit])

    def _turn(self, engine: Engine, kind: int, a: Any, b: Any) -> Turn:
        if engine.held and engine.held[-1] is not self._held.get(engine.id):
            self._held[engine.id] = _, sends, outs = engine.held[-1]
        elif kind == SYNCED:
            sends, outs = [], []  # what a sync releases was shown with the turn that produced it
        else:
            sends = engine.sends[engine.mark_send :] if engine.sends else []
            outs = engine.outs and engine.outs[engine.mark_out :]
        replies = {operation: outcome for what, operation, outcome in outs if what == REPLY} if outs else {}
        if kind == MESSAGE:
            return _new(Turn, (a, b, None, "", None, sends, replies))
        if kind != TIMER:
            return _new(Turn, (None, None, (a, b) if kind == REQUEST else None, "", None, sends, replies))
        if type(a) is str:
            return _new(Turn, (None, None, None, a, None, sends, replies))
        path, name, key = a
        return _new(Turn, (None, None, None, f"{path.rstrip('/')}/{name}" if path else name, key, sends, replies))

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
