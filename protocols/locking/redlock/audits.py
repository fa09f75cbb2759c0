"""The audit of Redlock's quorums."""

from __future__ import annotations

from ...audit import Audit, Servers, is_majority
from ...node import Context
from .client import Client


def held_by_majority() -> Audit:
    """A majority of stores has granted each hold, confirmed its token if they agree on one, and renewed it in time."""
    seen: dict[tuple[str, str], tuple[int, int]] = {}

    def step(ctx: Context, node: Client, servers: Servers) -> str | None:
        for lock, task in node.tasks.items():
            number, until = seen.get((ctx.id, lock), (0, 0))
            if task.stage == "taking" or (number, until) == (task.number, task.until):
                continue
            seen[ctx.id, lock] = (task.number, task.until)
            poll = node.polls[lock]
            if not is_majority(ctx, poll.tokens) or (node.config.agrees and not is_majority(ctx, poll.raised)):
                return f"{ctx.id} holds {lock} with {len(poll.tokens)} grants and {len(poll.raised)} confirmations"
            if number == task.number and not (is_majority(ctx, node.renewals[lock][1]) and ctx.monotonic() < until):
                return f"{ctx.id} renewed {lock} although no majority had answered before it expired"
        return None

    return Audit("held_by_majority", step, clients=True)
