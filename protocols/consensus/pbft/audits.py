"""What the simulator checks of PBFT besides its invariants: disks, silence, and the quorums of certificates."""

from __future__ import annotations

from functools import partial
from itertools import islice
from typing import Any

from ...audit import Audit, Servers, persisted
from ...node import Context
from ..audits import stays_silent, supporters
from .core import PRIMARY, Certificate, Core
from .messages import Standing


def _stored(ctx: Context, node: Core) -> dict[str, Any]:
    return {
        "view": Standing(node.view, node.active) if node.view else None,
        "new_view": node.new_view,
        "stable": node.stable or None,
        "silent": bool(node.silent) or None,
    }


def _tables(ctx: Context, node: Core) -> dict[str, Any]:
    tables: dict[str, dict[int, Any]] = {
        "accepted": node.accepted,
        "prepared": node.prepared,
        "checkpoint": node.snapshots,
    }
    return {f"{name}:{number}": value for name, table in tables.items() for number, value in table.items() if number}


def _voted(node: Core, certificate: Certificate, opener: str) -> bool:
    """Whether the replica may have cast the vote that the certificate counts.

    ``opener`` is the primary if the view began with this number. Its new-view message is its prepare, also if it lacks
    the batch.
    """
    number = certificate.sequence
    if node.silent or node.stable >= number:
        return True
    if certificate.committed:
        return number in node.prepared and node.prepared[number].view >= certificate.view
    return node.id == opener or any(
        each.digest == certificate.digest and each.view >= certificate.view for each in node.accepted.get(number, ())
    )


def _certified() -> Audit:
    """Each certificate has the votes of a quorum, of which f may be lies. Two quorums share f + 1 replicas."""
    seen: dict[str, int] = {}

    def step(ctx: Context, node: Core, servers: Servers) -> str | None:
        fresh, seen[ctx.id] = node.certified - seen.get(ctx.id, 0), node.certified
        n = len(ctx.bootstrap)
        liars = (n - 1) // 3
        for certificate in islice(reversed(node.certificates), max(0, fresh)):
            opener = node.primary if certificate.sequence <= node.inherited else ""
            count = supporters(ctx, servers, partial(_voted, certificate=certificate, opener=opener))
            if 2 * (count + liars) - n <= liars:
                return f"{ctx.id} has a certificate for number {certificate.sequence} that {count} replicas voted for"
        return None

    return Audit("quorum_reached", step)


def _queued(ctx: Context, node: Core, servers: Servers) -> str | None:
    """A primary has ordered or queued the request that has waited longest. A retry would not queue it."""
    if node.role == PRIMARY:
        for key, waiting in islice(node.waiting.items(), 1):
            if not waiting.ordered and key not in node.queue and not node.machine.executed(*key):
                return f"{ctx.id}, primary of view {node.view}, has neither ordered nor queued a request of {key[0]}"
    return None


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    silent = stays_silent(lambda node: node.silent, lambda node: (node.view, node.executed, len(node.slots)))
    return [persisted(_stored), persisted(_tables), silent, _certified(), Audit("requests_ordered", _queued)]
