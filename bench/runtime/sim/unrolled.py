"""The audits that a turn concerns, and the invariants, as one function each, written out call by call.

A turn meets about ten checks, most of which return at once, so a loop over them costs as much as they do. Written out,
each call also has a place of its own in the code, which CPython then specializes for the function that it finds there.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from inspect import isroutine
from types import CodeType, FunctionType
from typing import Any

from protocols.audit import NO_STEP, REPLY, Audit, Servers, Turn
from protocols.family import Invariant

IMPOSSIBLE = (LookupError, AttributeError, TypeError, ValueError, ArithmeticError)
"""What an audit raises when a mistake has left a state that the real protocol cannot have."""

BOOT, ORDER = "(boot)", "(order)"
"""The causes of the first turn of an incarnation, and of a request of the operator. Every audit sees those turns."""

Audits = Callable[[Any, Any, Servers, dict[int, Any], Turn | None, Any, Any], None]
"""(context, node, servers, this incarnation's checks by the number of their audit, turn, sender, message)."""
Plan = tuple[Audits, bool]
"""The function, and whether it needs the turn."""
Invariants = Callable[[str, Any, Mapping[str, Any]], tuple[Invariant, str] | None]
"""(node, view, views) -> the first invariant that is violated, and how."""

_AUDIT = """
    try:
        if problem := {calls}:
            found({number}, ctx, problem)
    except IMPOSSIBLE as error:
        found({number}, ctx, met(ctx, error))"""

_INVARIANT = """
    if (problem := step{number}(node, view, views)) is not None:
        return invariants[{number}], problem"""


class AuditPlans:
    """The audits of a run, and for each kind of turn the function that makes those that it concerns.

    Attributes:
        known: those functions so far, by whether the node is a server, whether it replied, and the cause of the turn.
            It is empty if there is no audit.
    """

    __slots__ = ("_audits", "_found", "_functions", "_names", "known")

    def __init__(self, found: Callable[[Audit, str, str], None]) -> None:
        """``found`` gets an audit, the name of a node and its problem. That audit is not made again."""
        self.known: list[list[dict[Any, Plan]]] = []
        self._found = found
        self._audits: list[Audit | None] = []
        self._functions: dict[str, Audits] = {}  # by their source
        self._names: dict[str, Any] = {"found": self._drop, "made": _made, "met": _met, "IMPOSSIBLE": IMPOSSIBLE}

    def add(self, audits: Sequence[Audit]) -> None:
        """Make these too, after the others."""
        for number, each in enumerate(audits, len(self._audits)):
            self._names |= {f"received{number}": each.received, f"step{number}": each.step, f"make{number}": each.make}
        self._audits += audits
        self._forget()

    def plan(self, server: bool, replied: bool, cause: Any) -> Plan:
        """Write the function for such turns. ``cause`` is as in ``Audit.on``, or :data:`BOOT` or :data:`ORDER`."""
        body, needs_turn = "", False
        for number, audit in enumerate(self._audits):
            if audit is None or audit.clients == server:
                continue
            calls = [f"received{number}(ctx, node, source, message)"] if _receives(audit, cause) else []
            if _steps(audit, cause, replied):
                calls.append(_step(audit, number, cause))
                needs_turn = needs_turn or audit.turns
            body += _AUDIT.format(calls=" or ".join(calls), number=number) if calls else ""
        if body not in self._functions:
            self._functions[body] = _function("ctx, node, servers, checks, turn, source, message", body, self._names)
        plan = self.known[server][replied][cause] = self._functions[body], needs_turn
        return plan

    def _drop(self, number: int, ctx: Any, problem: str) -> None:
        audit, self._audits[number] = self._audits[number], None
        assert audit is not None
        self._forget()
        self._found(audit, ctx.id, problem)

    def _forget(self) -> None:
        self.known = [[{}, {}], [{}, {}]] if any(self._audits) else []


def _step(audit: Audit, number: int, cause: Any) -> str:
    if audit.make is None:
        return f"step{number}(ctx, node, {'turn' if audit.turns else 'servers'})"
    check = f"checks.setdefault({number}, made(make{number}(node)))" if cause == BOOT else f"checks[{number}]"
    return f"((check := {check}) and (said := check(ctx, turn)) and ctx.id + ' ' + said)"


def _receives(audit: Audit, cause: Any) -> bool:
    if audit.received is None:
        return False
    return cause == ORDER or (isinstance(cause, type) and (audit.of is None or cause in audit.of))


def _steps(audit: Audit, cause: Any, replied: bool) -> bool:
    if audit.step is NO_STEP:
        return False
    return audit.on is None or cause in (BOOT, ORDER) or cause in audit.on or (replied and REPLY in audit.on)


def _made(check: Any) -> Any:
    """An object is called more slowly than its bound method."""
    return check if check is None or isroutine(check) else check.__call__


def _met(ctx: Any, error: Exception) -> str:
    return f"the state of {ctx.id} is inconsistent: the audit met {type(error).__name__}: {error}"


def all_invariants(invariants: Sequence[Invariant]) -> Invariants:
    """A function that steps these invariants in order, up to the first that is violated."""
    names = {f"step{number}": each.step for number, each in enumerate(invariants)}
    body = "".join(_INVARIANT.format(number=number) for number in range(len(invariants)))
    made: Invariants = _function("node, view, views", body, {"invariants": invariants, **names})
    return made


def _function(parameters: str, body: str, names: dict[str, Any]) -> Any:
    # A copy of the code, which is not yet specialized for the checks of an earlier run.
    return FunctionType(_compiled(f"def checks({parameters}):{body}\n    return None").replace(), names)


@lru_cache(maxsize=1024)
def _compiled(source: str) -> CodeType:
    (code,) = (each for each in compile(source, "<unrolled checks>", "exec").co_consts if isinstance(each, CodeType))
    return code
