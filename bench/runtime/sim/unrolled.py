"""The audits and invariants of a turn as one function each, written out call by call.

A turn meets about ten checks, most of which return at once, so a loop over them costs as much as they do. Written out,
each call also has a place of its own in the code, which CPython then specializes for the function that it finds there.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from types import CodeType
from typing import Any

from protocols.audit import Audit, Servers, Turn
from protocols.family import Invariant

IMPOSSIBLE = (LookupError, AttributeError, TypeError, ValueError, ArithmeticError)
"""What an audit raises when a mistake has left a state that the real protocol cannot have."""

Audits = Callable[[Any, Any, Servers, Turn | None, str | None, Any], None]
"""(context, node, servers, turn, sender, message); the sender is None in a turn in which nothing was received."""
Invariants = Callable[[str, Any, Mapping[str, Any]], tuple[Invariant, str] | None]
"""(node, view, views) -> the first invariant that is violated, and how."""

_NO_STEP = Audit("").step

_AUDIT = """
    try:
        if problem := {calls}:
            found(audits[{number}], ctx, problem)
    except IMPOSSIBLE as error:
        found(audits[{number}], ctx, error)"""

_INVARIANT = """
    if (problem := step{number}(node, view, views)) is not None:
        return invariants[{number}], problem"""


def all_audits(audits: Sequence[Audit], found: Callable[[Audit, Any, str | Exception], None]) -> Audits:
    """A function that makes these audits in order, and tells ``found`` what each returns or raises, if anything."""
    names: dict[str, Any] = {"audits": audits, "found": found, "IMPOSSIBLE": IMPOSSIBLE}
    body = ""
    for number, audit in enumerate(audits):
        names |= {f"received{number}": audit.received, f"step{number}": audit.step}
        calls = []
        if audit.received is not None:
            calls.append(f"(source is not None and received{number}(ctx, node, source, message))")
        if audit.step is not _NO_STEP:
            calls.append(f"step{number}(ctx, node, {'turn' if audit.turns else 'servers'})")
        body += _AUDIT.format(calls=" or ".join(calls), number=number) if calls else ""
    made: Audits = _function("ctx, node, servers, turn, source, message", body, names)
    return made


def all_invariants(invariants: Sequence[Invariant]) -> Invariants:
    """A function that steps these invariants in order, up to the first that is violated."""
    names = {f"step{number}": each.step for number, each in enumerate(invariants)}
    body = "".join(_INVARIANT.format(number=number) for number in range(len(invariants)))
    made: Invariants = _function("node, view, views", body, {"invariants": invariants, **names})
    return made


def _function(parameters: str, body: str, names: dict[str, Any]) -> Any:
    exec(_compiled(f"def checks({parameters}):{body}\n    return None"), names)
    return names.pop("checks")


@lru_cache(maxsize=256)
def _compiled(source: str) -> CodeType:
    return compile(source, "<unrolled checks>", "exec")
