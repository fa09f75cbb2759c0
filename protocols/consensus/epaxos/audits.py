"""What the simulator checks of EPaxos besides its invariants: disks, silence, and the quorums of decisions."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, persisted
from ...node import Context
from ..audits import lacks_majority, stays_silent, supporters
from .messages import Id, Status
from .replica import Replica


def _stored(ctx: Context, node: Replica) -> dict[str, Any]:
    progress = {"saved": node.saved, "forgotten": node.forgotten}
    stored = {name: upto for name, upto in progress.items() if any(upto) or ctx.read(name)}
    return {**stored, "silent": bool(node.silent) or None}


def _instances(ctx: Context, node: Replica) -> dict[str, Any]:
    return {f"instance:{place}.{number}": known for (place, number), known in node.instances.items()}


def _has_quorum(ctx: Context, node: Replica, servers: Servers, instance: Id) -> bool:
    """Whether a majority may have accepted the decision, or a fast quorum pre-accepted it."""

    def accepted(each: Replica) -> bool:
        known = each.instances.get(instance)
        if known is None:
            return each.silent or instance[1] <= each.forgotten[instance[0]]
        return known.status >= Status.ACCEPTED

    def agreed(each: Replica) -> bool:
        known = each.instances.get(instance)
        return accepted(each) or (known is not None and known.deps == node.instances[instance].deps)

    if not lacks_majority(ctx, servers, accepted):
        return True
    # The fast path may do without e replicas where n >= 2e + f - 1, and never without half of them.
    n = len(ctx.bootstrap)
    missing = n - supporters(ctx, servers, agreed)
    return 2 * missing < n and n >= 2 * missing + (n - 1) // 2 - 1


def _decided() -> Audit:
    seen: dict[str, int] = {}

    def step(ctx: Context, node: Replica, servers: Servers) -> str | None:
        done, seen[ctx.id] = seen.get(ctx.id, 0), node.committed.length
        for instance in node.committed.since(done) if done < node.committed.length else ():
            if instance in node.instances and not _has_quorum(ctx, node, servers, instance):
                return f"{ctx.id} committed instance {instance}, which no quorum has accepted or pre-accepted"
        return None

    return Audit("quorum_reached", step)


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    silent = stays_silent(lambda node: node.silent, lambda node: (len(node.instances), len(node.open)))
    return [persisted(_stored), persisted(_instances), silent, _decided()]
