"""What the simulator checks of Zab besides its invariants: disks, silence, quorums, and that followers catch up."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...audit import Audit, Servers, hands_over, persisted
from ...node import Context
from ..audits import behind, compaction, lacks_majority, on_change, stays_silent
from .core import AMNESIAC, BROADCAST, LEADING, Core, View, leads
from .messages import Epochs


def _stored(ctx: Context, node: Core) -> dict[str, Any]:
    return {
        "epochs": Epochs(node.promised, node.current) if node.promised else None,
        "amnesiac": node.status == AMNESIAC or None,
        **compaction(node.history),
    }


def _supported(ctx: Context, node: Core, servers: Servers) -> str | None:
    known = {name: each for name, each in servers.items() if each.status != AMNESIAC}
    if lacks_majority(ctx, known, lambda each: each.promised >= node.current):
        return f"{ctx.id} is in epoch {node.current}, which no majority has promised"
    if node.status != LEADING or node.phase != BROADCAST:
        return None
    if lacks_majority(ctx, known, lambda each: each.current >= node.current):
        return f"{ctx.id} broadcasts in epoch {node.current}, whose history no majority has"
    if lacks_majority(ctx, known, lambda each: each.history.last >= node.delivered):
        return f"{ctx.id} delivered transaction {node.delivered}, which no majority has"
    return None


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    return [
        persisted(_stored),
        stays_silent(lambda node: node.status == AMNESIAC, lambda node: (node.promised, node.history.last)),
        on_change("quorum_reached", lambda node: (node.current, node.phase, node.delivered), _supported),
        hands_over(lambda ctx, node: (node.status, node.phase) == (LEADING, BROADCAST) and len(node.active) > 1),
    ]


def lagging(views: Mapping[str, View]) -> str:
    """A leader brings every server up to date that still has its disk."""
    if not any(map(leads, views.values())):
        return ""
    return behind({name: view.delivered for name, view in views.items() if view.status != AMNESIAC})
