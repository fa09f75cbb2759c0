"""All that is checked after one kind of turn, as one function that is written out call by call.

A turn meets about ten checks, most of which return at once, so a loop over them costs as much as they do. Written out,
each call also has a place of its own in the code, which CPython then specializes for the function that it finds there.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import lru_cache
from types import BuiltinFunctionType, CodeType, FunctionType, MethodType
from typing import Any

from protocols.audit import NO_STEP, OPERATOR, OTHER, REPLY, REQUEST, Audit, Servers, Steps, Turn, shared_watch
from protocols.family import Invariant

from .. import root
from .machine import Machine

IMPOSSIBLE = (LookupError, AttributeError, TypeError, ValueError, ArithmeticError)
"""What an audit raises when a mistake has left a state that the real protocol cannot have."""

BOOT, ORDER, SYNC = "(boot)", "(order)", "(sync)"
"""The causes of the first turn of an incarnation and of a request of the operator, which every audit sees, and of the
turn after a sync."""
_NAMELESS = {BOOT: "", ORDER: "", SYNC: "", REQUEST: ""}
_ROUTINES = (FunctionType, MethodType, BuiltinFunctionType)

Plan = Callable[[Machine, Any, Any, Any], None]
"""(machine, its engine, a, b), where ``a`` and ``b`` are what its inbox holds of the turn."""

_EFFECTS = """
    if ctx.held and ctx.held[-1] is not machine.shown:
        machine.shown = _, sends, outs = ctx.held[-1]
    else:"""
_NEW_EFFECTS = """
        sends = ctx.sends[ctx.mark_send :] if ctx.sends else []
        outs = ctx.replied and ctx.outs and ctx.outs[ctx.mark_out :]"""
# What a sync releases was shown with the turn that produced it.
_NO_EFFECTS = """
        sends, outs = [], None"""
# The same for a server, which ends no operation.
_NEW_SENDS = """
    if ctx.held and ctx.held[-1] is not machine.shown:
        machine.shown = _, sends, _ = ctx.held[-1]
    else:
        sends = {sends}
    turn = Turn({given}, sends, NO_REPLIES, ctx.unsynced_turn)"""
_TURN = """
    replies = NO_REPLIES
    if outs and ctx.replied:
        replies = {{}}
        for what, operation, outcome in outs:
            if what == REPLIED:
                replies[operation] = outcome
    turn = Turn({given}, sends, replies, ctx.unsynced_turn)"""

_AUDIT = """
    try:
        if problem := {calls}:
            found({number}, ctx, problem)
    except IMPOSSIBLE as error:
        found({number}, ctx, met(ctx, error))"""

_INVARIANTS = """
    if (summarize := machine.summary) is not None:
        summary = summarize(node)
        if summary == machine.seen:
            return
        machine.seen = summary
    view = views[machine.name] = node.inspect()
    plans.examined += 1
    if (violated := steps(machine.name, view, views)) is not None:
        violation(machine.name, *violated)"""

_INVARIANT = """
    if (problem := step{number}(node, view, views)) is not None:
        return invariants[{number}], problem"""


class Plans:
    """The audits and invariants of a run, and for each kind of turn the function that checks what it concerns.

    Attributes:
        of_servers, of_clients: those functions so far, by the cause of the turn.
        examined: how many states the invariants have been shown.
    """

    __slots__ = ("_audits", "_found", "_functions", "_names", "examined", "of_clients", "of_servers")

    def __init__(
        self,
        invariants: Sequence[Invariant],
        servers: Servers,
        views: dict[str, Any],
        found: Callable[[Audit, str, str], None],
        violation: Callable[[str, Invariant, str], None],
    ) -> None:
        """``found`` and ``violation`` are told of a problem. An audit that has found one is not made again."""
        self.of_servers: dict[Any, Plan] = {}
        self.of_clients: dict[Any, Plan] = {}
        self.examined = 0
        self._found = found
        self._audits: list[Audit | None] = []
        self._functions: dict[str, Plan] = {}  # by their source
        self._names: dict[str, Any] = {
            **_CONSTANTS,
            "plans": self,
            "servers": servers,
            "views": views,
            "found": self._drop,
            "violation": violation,
            "steps": _all_invariants(invariants) if invariants else None,
        }

    def add(self, audits: Sequence[Audit]) -> None:
        """Make these too, after the others."""
        for number, each in enumerate(audits, len(self._audits)):
            self._names |= {f"received{number}": each.received, f"step{number}": each.step, f"make{number}": each.make}
        self._audits += audits
        self._forget()

    def plan(self, server: bool, cause: Any) -> Plan:
        """Write the function for such turns. ``cause`` is as in ``Audit.on``, or one of those that are defined here."""
        body, needs_turn = "", False
        for number, audit in enumerate(self._audits):
            if audit is not None and audit.clients != server and (calls := _calls(audit, number, cause)):
                body += _AUDIT.format(calls=calls, number=number)
                needs_turn = needs_turn or "turn" in calls or "replies" in calls
        effects = _EFFECTS + (_NO_EFFECTS if cause == SYNC else _NEW_EFFECTS)
        if needs_turn and server and "replies" not in body:
            sends = "[]" if cause == SYNC else "ctx.sends[ctx.mark_send :]"
            body = _NEW_SENDS.format(sends=sends, given=_given(cause)) + body
        elif needs_turn:
            body = effects + _TURN.format(given=_given(cause)) + body
        elif any(self._audits):  # or a later turn would be shown the effects of this one
            body = "\n    if ctx.held:\n        machine.shown = ctx.held[-1]" + body
        if server and self._names["steps"] is not None:
            body += _INVARIANTS
        if body not in self._functions:
            start = "\n    node = ctx.node" if "node" in body else ""
            self._functions[body] = _function("machine, ctx, a, b", start + body, self._names)
        plan = (self.of_servers if server else self.of_clients)[cause] = self._functions[body]
        return plan

    def clear(self) -> None:
        """Let go of all that the audits and invariants remember. No turn can be checked afterwards."""
        self._audits.clear()
        self._names.clear()

    def _drop(self, number: int, ctx: Any, problem: str) -> None:
        audit = self._audits[number]
        assert audit is not None
        if audit.findings is not None and (findings := audit.findings()):  # its other checks go on
            for name, each in findings:
                self._found(audit._replace(name=name), ctx.id, each)
            return
        self._audits[number] = None
        self._forget()
        self._found(audit, ctx.id, problem)

    def _forget(self) -> None:
        self.of_servers.clear()
        self.of_clients.clear()


def _given(cause: Any) -> str:
    """The first fields of a :class:`Turn`: source, message, request, timer and key."""
    if isinstance(cause, type):
        return "a, b, None, '', None"
    if timer := _NAMELESS.get(cause, cause):
        return f"None, None, None, {timer!r}, None if type(a) is str else a[2]"
    return f"None, None, {'(a, b)' if cause == REQUEST else None}, '', None"


def _calls(audit: Audit, number: int, cause: Any) -> str:
    """The expression for the problem that an audit finds in such a turn; empty if that does not concern it."""
    calls = []
    if _receives(audit, cause):
        calls.append(f"received{number}(ctx, node, {'OPERATOR, a' if cause == ORDER else 'a, b'})")
    if audit.step is not NO_STEP:
        if audit.on is None or cause in (BOOT, ORDER) or (OTHER if cause == SYNC else cause) in audit.on:
            calls.append(_step(audit, number, cause))
        elif REPLY in audit.on:
            calls.append(f"(replies and {_step(audit, number, cause)})")
    return " or ".join(calls)


def _step(audit: Audit, number: int, cause: Any) -> str:
    if audit.make is None:
        return f"step{number}(ctx, node, {'turn' if audit.turns else 'servers'})"
    check = "machine.checks" + (f".setdefault({number}, made(make{number}(node)))" if cause == BOOT else f"[{number}]")
    return f"((check := {check}) and (said := check(ctx, turn)) and ctx.id + ' ' + said)"


def _receives(audit: Audit, cause: Any) -> bool:
    if audit.received is None:
        return False
    return cause == ORDER or (isinstance(cause, type) and (audit.of is None or cause in audit.of))


def _made(check: Any) -> Any:
    """An object is called more slowly than its bound method."""
    return check if check is None or isinstance(check, _ROUTINES) else check.__call__


def _met(ctx: Any, error: Exception) -> str:
    return f"the state of {ctx.id} is inconsistent: the audit met {type(error).__name__}: {error}"


_CONSTANTS = {
    "IMPOSSIBLE": IMPOSSIBLE,
    "NO_REPLIES": {},
    "OPERATOR": OPERATOR,
    "REPLIED": root.REPLY,
    "Turn": Turn,
    "made": _made,
    "met": _met,
}


def _all_invariants(invariants: Sequence[Invariant]) -> Steps:
    """A function that steps these invariants in order, up to the first that is violated."""
    names = {f"step{number}": each.step for number, each in enumerate(invariants)}
    body = "".join(_INVARIANT.format(number=number) for number in range(len(invariants)))
    steps: Steps = _function("node, view, views", body, {"invariants": invariants, **names})
    watch = shared_watch(invariants)
    return steps if watch is None or watch.together is None else watch.together(invariants, steps)


def _function(parameters: str, body: str, names: dict[str, Any]) -> Any:
    # A copy of the code, which is not yet specialized for the checks of an earlier run.
    return FunctionType(_compiled(f"def checks({parameters}):{body}\n    return None").replace(), names)


@lru_cache(maxsize=1024)
def _compiled(source: str) -> CodeType:
    (code,) = (each for each in compile(source, "<unrolled checks>", "exec").co_consts if isinstance(each, CodeType))
    return code
