"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ..audit import Audit, Servers, persisted
from ..node import Context
from ..tables import bounded, keyed
from .orders import Timestamps
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    buffer, order = node.buffer, node.order
    expected = keyed(message={each.name: each for each in buffer.messages.values()}) | {"sent": node.sent or None}
    for name, counts in (("delivered", buffer.delivered), ("stable", buffer.stable)):
        expected[name] = tuple(counts.items()) if any(counts.values()) else None
    if isinstance(order, Timestamps):
        expected["clock"] = order.clock or None
        for each in buffer.messages.values():
            if each.number > buffer.delivered[each.sender]:  # proposals are on disk only: one that was made is there
                made = not each.rank and each.number <= order.stamped[each.sender]
                expected[f"proposal:{each.name}"] = ctx.read(f"proposal:{each.name}", 0 if made else None)
    return expected


def _sizes(node: Server) -> dict[str, tuple[int, int]]:
    return {
        "requests": (len(node.recent), node.config.recent_requests),
        "undelivered messages of its own": (len(node.clients), node.config.max_buffer),
    }


def _answers() -> Audit:
    """A client is answered when its own message is delivered at its member, neither earlier nor later."""
    booted: dict[str, tuple[Server, int]] = {}

    def step(ctx: Context, node: Server, servers: Servers) -> str | None:
        if ctx.id not in booted or booted[ctx.id][0] is not node:
            booted[ctx.id] = (node, node.sent)  # the clients of an earlier incarnation are forgotten
        undelivered = node.sent - max(booted[ctx.id][1], node.buffer.delivered[ctx.id])
        if len(node.clients) != undelivered:
            return f"{ctx.id} has {undelivered} undelivered messages of its own and owes {len(node.clients)} answers"
        return None

    return Audit("answers_on_delivery", step)


def _held_back() -> Audit:
    """The metric ``held_share`` counts only messages that were waiting in the buffer before the turn."""
    before: dict[str, tuple[int, int]] = {}

    def step(ctx: Context, node: Server, servers: Servers) -> str | None:
        buffer = node.buffer
        counted, waiting = before.get(ctx.id, (buffer.usage.waited, 0))
        unstable = sum(buffer.delivered.values()) - sum(buffer.stable.values())
        before[ctx.id] = (buffer.usage.waited, len(buffer.messages) - unstable)
        if buffer.usage.waited - counted > waiting:
            return f"{ctx.id} counts {buffer.usage.waited - counted} messages as held back, but {waiting} were waiting"
        return None

    return Audit("held_back_counted", step)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [persisted(_on_disk), bounded(_sizes), _answers(), _held_back()]
