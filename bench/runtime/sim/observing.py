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

IMPOSSIBLE = (LookupError, AttributeError, TypeError, ValueError, ArithmeticError)
"""What an audit raises when a mistake has left a state that the real protocol cannot have."""

_encode = msgspec.msgpack.Encoder().encode
_pack = struct.Struct("<qii").pack
_new = tuple.__new__  # a named tuple's own constructor took 3% of a torture trial


def _plan(audits: Sequence[Audit], *, clients: bool) -> tuple[bool, list[tuple[Audit, Any, Any, bool]]]:
    """The audits of one role, unpacked for the loop that runs after every turn, and whether any needs the turn."""
    own = [(each, each.step, each.received, each.turns) for each in audits if each.clients == clients]
    return any(turns for *_, turns in own), own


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

    def __init__(self, invariants: Sequence[Invariant], hashing: bool, tracing: bool) -> None:
        self.now = 0
        self.violations: list[Verdict] = []
        self.trace: list[TraceEvent] | None = [] if tracing else None
        self.views: dict[str, Any] = {}
        self.audits: list[Audit] = []
        self._plans = _plan((), clients=True), _plan((), clients=False)  # indexed by ``Machine.is_server``
        self.findings: list[Verdict] = []
        self.nodes: dict[str, Any] = {}
        self._held: dict[str, object] = {}  # each node's latest effects that waited for its disk
        self.stopped = False
        self.invariants = list(invariants)
        self.observing = bool(self.invariants) or hashing or tracing
        self._hash = xxhash.xxh3_128() if hashing else None

    def after_turn(self, machine: Machine, kind: int, a: Any, b: Any, sequence: int = -1) -> None:
        """A turn is over: what it was goes into hash and trace, and the invariants look at what it left."""
        if self._hash is not None:
            update = self._hash.update
            update(_pack(self.now, machine.index, kind))
            if kind == MESSAGE:
                update(a.encode())
            update(_encode(b) if kind in (MESSAGE, REQUEST) else repr(a).encode())
        if self.trace is not None:
            self._trace_turn(machine, kind, a, b, sequence)
        if self.audits:
            self._audit(machine, kind, a, b)
        if self.invariants and machine.is_server and machine.engine is not None:
            view = self.views[machine.name] = machine.engine.node.inspect()
            for invariant in self.invariants:
                problem = invariant.step(machine.name, view, self.views)
                if problem is not None:
                    self.violations.append(Verdict(name=invariant.name, verdict="invalid", reason=problem, at=self.now))
                    self.note("violation", machine.name, "", invariant.name, detail=problem)
                    self.stopped = True  # what follows a violation proves nothing
                    return

    def add_audits(self, audits: Sequence[Audit]) -> None:
        """Make these audits after each turn from now on."""
        self._set_audits([*self.audits, *audits])
        self.observing = self.observing or bool(audits)

    def _set_audits(self, audits: list[Audit]) -> None:
        self.audits = audits
        self._plans = _plan(audits, clients=True), _plan(audits, clients=False)

    def _audit(self, machine: Machine, kind: int, a: Any, b: Any) -> None:
        if (engine := machine.engine) is None:
            return
        node, nodes = engine.node, self.nodes
        if machine.is_server:
            nodes[machine.name] = node
        needs_turn, plan = self._plans[machine.is_server]
        turn = self._turn(engine, kind, a, b) if needs_turn else None
        arrived = (a, b) if kind == MESSAGE else (OPERATOR, a) if kind == ADMIN else None
        for audit, step, received, turns in plan:
            try:
                problem = received(engine, node, *arrived) if received and arrived else None
                problem = problem or step(engine, node, turn if turns else nodes)
            except IMPOSSIBLE as error:
                problem = f"the state of {machine.name} is inconsistent: the audit met {type(error).__name__}: {error}"
            if problem:
                self.findings.append(Verdict(name=audit.name, verdict="invalid", reason=problem, at=self.now))
                self.note("violation", machine.name, "", audit.name, detail=problem)
                self._set_audits([each for each in self.audits if each is not audit])

    def _turn(self, engine: Engine, kind: int, a: Any, b: Any) -> Turn:
        if engine.held and engine.held[-1] is not self._held.get(engine.id):
            self._held[engine.id] = _, sends, outs = engine.held[-1]
        elif kind == SYNCED:
            sends, outs = [], []  # what a sync releases was shown with the turn that produced it
        else:
            sends, outs = engine.sends[engine.mark_send :], engine.outs[engine.mark_out :]
        replies = {operation: outcome for what, operation, outcome in outs if what == REPLY} if outs else {}
        if kind == MESSAGE:
            return _new(Turn, (a, b, None, "", None, sends, replies))
        path, name, key = ("", "", None) if kind != TIMER else ("", a, None) if isinstance(a, str) else a
        timer = f"{path.rstrip('/')}/{name}" if path else name
        return _new(Turn, (None, None, (a, b) if kind == REQUEST else None, timer, key, sends, replies))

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
