"""What the simulator checks of Raft besides its invariants: disks, silence, stale messages, retries and lag."""

from __future__ import annotations

from collections.abc import Mapping

from ...audit import Audit, hands_over
from ...common_audits import keeps_timeout
from ...node import Context
from ..audits import behind
from ..log_audits import compacts_when_due
from ..rules import keeps_its_word
from .client_rules import client_rules
from .core import AMNESIAC, LEADER, Core, View
from .messages import Appended
from .turns import server_turns


def stays(ctx: Context, node: Core) -> bool:
    """Whether the server leads and has named no successor, although there is another voter."""
    return node.role == LEADER and not node.transferee and not node.progress.keys().isdisjoint(node.log.members.voters)


def _is_due(node: Core) -> bool:
    return node.applied - (node.snapshot.index if node.snapshot else 0) >= node.config.snapshot_entries


def _position(node: Core) -> tuple[int, int] | None:
    return None if node.role == AMNESIAC else (node.term, node.log.last)


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    return [
        server_turns(),
        keeps_its_word({Appended: lambda answer: (answer.term, answer.match * answer.success)}, _position),
        compacts_when_due(_is_due),
        client_rules(),
        keeps_timeout(None),
        hands_over(stays),
    ]


def lagging(views: Mapping[str, View]) -> str:
    """A leader brings every member up to date that still has its disk."""
    leader = max((view for view in views.values() if view.role == LEADER), key=lambda view: view.term, default=None)
    members = () if leader is None else leader.members.voters
    return behind({name: view.applied for name, view in views.items() if name in members and view.role != AMNESIAC})
