"""The audit of a candidate. One that waits needlessly breaks no promise, but it makes every release useless."""

from __future__ import annotations

from ...audit import Audit, Turn
from ...node import Context
from .client import Client
from .messages import Got


def takes_free_lease() -> Audit:
    """A candidate that finds the Lease released, or left over from its own process, tries to acquire it at once."""
    asking: dict[str, set[str]] = {}

    def step(ctx: Context, node: Client, turn: Turn) -> str | None:
        waiting = asking.get(ctx.id, ())
        asking[ctx.id] = {f"{node.session}/{task.number}" for task in node.tasks.values() if task.stage == "taking"}
        got = turn.message
        if not isinstance(got, Got) or got.identity not in waiting or turn.sends:
            return None
        holder = node.observed[got.lock][0].holder
        free = not holder or holder.startswith(node.session)
        return f"{ctx.id} waits for {got.lock}, which no other process holds" if free else None

    return Audit("takes_free_lease", step, clients=True, turns=True)
