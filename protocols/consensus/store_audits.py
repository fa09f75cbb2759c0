"""Audits of what PBFT and EPaxos share: the bounded table of sessions, and a client's one timer for all operations."""

from __future__ import annotations

from collections.abc import Callable, Collection
from itertools import islice
from typing import Any

from ..audit import Audit, Turn, each_incarnation
from ..common_audits import Check
from ..eviction import FLOOR, EvictingKeyValue
from ..node import Context
from ..requests import Read


def each_turn(name: str, make: Callable[[Any], Check]) -> Audit:
    """As :func:`.each_incarnation`, but without the events for which the node has no handler.

    These begin no turn, so an audit would see the previous turn's messages a second time.
    """

    def once(node: Any) -> Check:
        check, last = make(node), -1

        def step(ctx: Context, turn: Turn) -> str | None:
            nonlocal last
            before, last = last, ctx.turn
            return None if before == last else check(ctx, turn)

        return step

    return each_incarnation(name, once)


def _table_problem(machine: EvictingKeyValue) -> str | None:
    numbers = {name: last[0] for name, last in machine.sessions.items()}
    if machine.latest != max(numbers.values(), default=0):
        return f"takes {machine.latest} for the highest number in its table of sessions"
    floor = numbers.pop(FLOOR, None)
    if len(numbers) > machine.bound:
        return f"keeps {len(numbers)} sessions, which is more than max_sessions"
    if floor is not None and not 0 < floor < min(numbers.values(), default=floor + 1):
        return f"has a floor of {floor}, which does not separate evicted sessions from those that it keeps"
    return None


def bounds_sessions(machines: Callable[[Any], Collection[EvictingKeyValue]]) -> Audit:
    """The audit that tables of sessions keep to their bound and floor. Large ones are looked at less often."""

    def make(node: Any) -> Check:
        skip = 0

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal skip
            skip -= 1
            if skip > 0:
                return None
            tables = machines(node)
            skip = 10 + sum(5 + len(each.sessions) for each in tables)
            return next(filter(None, map(_table_problem, tables)), None)

        return check

    return each_incarnation("sessions_are_bounded", make)


def _serves_operations(node: Any) -> Check:
    reads: set[int] = set()

    def check(ctx: Context, turn: Turn) -> str | None:
        if turn.request is not None and type(turn.request[1]) is Read:
            reads.add(turn.request[0])
        for operation, outcome in turn.replies.items():
            if operation in reads and "evicted" in getattr(outcome, "reason", ""):
                return f"had read {operation} refused, although a read needs no session"
            reads.discard(operation)
        for operation, asked in islice(node.asked.items(), 1):
            if node.deadlines._alarm > asked.due:
                return f"has no timer for the time at which operation {operation} is due"
        return None

    return check


def serves_operations() -> Audit:
    """The audit that a client's oldest operation has a timer, and that no read is refused."""
    return each_incarnation("operations_are_served", _serves_operations, clients=True)
