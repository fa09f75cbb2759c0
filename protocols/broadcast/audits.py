"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ..audit import Audit, Servers, Turn, each_incarnation, persisted
from ..node import Context
from ..tables import bounded, keyed
from .flow_audits import Buffered, EventLog, Proposals, Retransmissions, failover
from .messages import Done, Submit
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


def _remote_counted(node: Server) -> Callable[[Context, Turn], str | None]:
    """The metrics of holding back are shares of the deliveries of other members' messages."""
    at_boot, counted_at_boot = dict(node.buffer.delivered), node.buffer.usage.remote

    def check(ctx: Context, turn: Turn) -> str | None:
        remote = sum(count - at_boot[sender] for sender, count in node.buffer.delivered.items() if sender != ctx.id)
        counted = node.buffer.usage.remote - counted_at_boot
        return None if counted == remote else f"has delivered {remote} messages of others and counts {counted}"

    return check


class Requests:
    """A new request is broadcast or refused, and a duplicate of one of the last ``recent_requests`` is neither."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.sent = node.sent
        self.count = 0
        self.places: dict[tuple[str | None, Submit], int] = {}  # the count at which each request was taken as new

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare what a request caused with the requests before it."""
        broadcasts, self.sent = self.node.sent - self.sent, self.node.sent
        if not isinstance(request := turn.message, Submit):
            return None
        place = self.places.get((turn.source, request))
        new = place is None or self.count - place >= self.node.config.recent_requests
        if new:
            self.count += 1
            self.places[turn.source, request] = self.count
        if broadcasts + ((turn.source, Done(request.operation, False)) in turn.sends) != new:
            return f"{'ignores' if new else 'handles a duplicate of'} operation {request.operation} of {turn.source}"
        return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        persisted(_on_disk),
        bounded(_sizes),
        _answers(),
        _held_back(),
        each_incarnation("broadcasts_once", Requests),
        each_incarnation("remote_counted", _remote_counted),
        each_incarnation("buffer_is_kept", Buffered),
        each_incarnation("retransmits_as_set", Retransmissions),
        each_incarnation("proposes_once", Proposals),
        each_incarnation("events_are_logged", EventLog),
        each_incarnation("fails_over_once", failover, clients=True),
    ]
