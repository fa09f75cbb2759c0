"""The audit of waiting for the second lock. Locks expire, so a client that waits wrongly only loses time."""

from __future__ import annotations

from ...audit import Audit, Turn
from ...node import Context
from ..setnx.messages import Busy
from .client import Client, partner


def waits_as_ordered() -> Audit:
    """A client that is refused its second lock keeps the first while that lasts; with ``order=backoff`` it does not."""
    before: dict[str, dict[str, tuple[str, int | None]]] = {}  # by lock: the owner's name, and until when it is held

    def step(ctx: Context, node: Client, turn: Turn) -> str | None:
        holds = before.get(ctx.id, {})
        before[ctx.id] = {
            lock: (node.owner(task), None if task.stage == "taking" else task.until)
            for lock, task in node.tasks.items()
        }
        busy = turn.message
        if not isinstance(busy, Busy) or holds.get(busy.lock) != (busy.owner, None):
            return None
        first = partner(busy.lock)
        until = holds[first][1]
        keeps = node.tasks[first].stage != "taking"
        if until is None or keeps == (ctx.monotonic() < until and node.config.order != "backoff"):
            return None
        left = f"{(until - ctx.monotonic()) / 1e9:g} s left and order={node.config.order}"
        return f"{ctx.id} {'keeps' if keeps else 'releases'} {first} when {busy.lock} is busy, with {left}"

    return Audit("waits_as_ordered", step, clients=True, turns=True)
