"""Audits that fit protocols of any kind: stale messages change nothing, and clients keep to their timeout."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .audit import REPLY, REQUEST, Audit, Servers, Turn, each_incarnation
from .node import SECOND, Context

Check = Callable[[Context, Turn], str | None]
"""The check of one incarnation's turns; see :func:`protocols.audit.each_incarnation`."""


def ignores_stale(state: Callable[[Any], tuple[Any, ...]], is_stale: Callable[[Any, Any], bool]) -> Audit:
    """The audit that a message of another ballot, view or attempt leaves a server's ``state`` as it is.

    ``is_stale`` gets the message and the first element of the state before the turn.
    """
    before: dict[str, tuple[Any, ...]] = {}

    def step(ctx: Context, node: Any, servers: Servers) -> None:
        before[ctx.id] = state(node)

    def received(ctx: Context, node: Any, source: str, message: Any) -> str | None:
        if is_stale(message, before[ctx.id][0]) and state(node) != before[ctx.id]:
            return f"{ctx.id} acted on a stale {type(message).__name__} from {source}"
        return None

    return Audit("stale_messages_ignored", step, received=received)


def keeps_timeout(timer: str | None = "retry") -> Audit:
    """The audit that a client says "in time" only after ``operation_timeout_s``, and does not retry after that.

    ``timer`` looks at the operation that is its key, or at all if it has no key. With None only the first is checked.
    """

    def make(node: Any) -> Check:
        deadlines: dict[int, int] = {}
        timeout = round(node.config.operation_timeout_s * SECOND)

        def check(ctx: Context, turn: Turn) -> str | None:
            if turn.request is not None:
                deadlines[turn.request[0]] = ctx.monotonic() + timeout
            for operation, outcome in turn.replies.items():
                deadline = deadlines.pop(operation, 0)
                if "in time" in getattr(outcome, "reason", "") and ctx.monotonic() < deadline:
                    return f"gave up operation {operation} before operation_timeout_s had passed"
            if turn.timer == timer:
                looked = next(iter(deadlines), None) if turn.key is None else turn.key
                if looked in deadlines and deadlines[looked] <= ctx.monotonic():
                    return f"goes on with operation {looked} after operation_timeout_s"
            return None

        return check

    return each_incarnation("timeout_is_kept", make, clients=True, on=(REQUEST, REPLY, timer))
