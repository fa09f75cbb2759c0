"""What the simulator checks of Raft besides its invariants: disks, silence, and that followers catch up."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...audit import Audit, persisted
from ...node import Context
from ..audits import behind, stays_silent
from .core import AMNESIAC, LEADER, Core, View
from .messages import HardState, Position


def _stored(ctx: Context, node: Core) -> dict[str, Any]:
    return {
        "vote": HardState(node.term, node.voted_for) if node.term else None,
        "snapshot": node.snapshot,
        "base": node.snapshot and Position(node.log.base, node.log.base_term),
        "amnesiac": node.role == AMNESIAC or None,
    }


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    silent = stays_silent(lambda node: node.role == AMNESIAC, lambda node: (node.term, node.log.last))
    return [persisted(_stored), silent]


def lagging(views: Mapping[str, View]) -> str:
    """A leader brings every member up to date that still has its disk."""
    leader = max((view for view in views.values() if view.role == LEADER), key=lambda view: view.term, default=None)
    members = () if leader is None else leader.members.voters
    return behind({name: view.applied for name, view in views.items() if name in members and view.role != AMNESIAC})
