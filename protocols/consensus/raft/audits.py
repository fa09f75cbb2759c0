"""What the simulator checks of Raft besides its invariants: disks, silence, stale messages, retries and lag."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...audit import Audit, Servers, hands_over, persisted
from ...common_audits import keeps_timeout
from ...node import Context
from ..audits import behind, stays_silent
from ..log_audits import compacts_when_due, log_is_persisted
from ..rules import keeps_its_word
from .client import Client, Pending
from .client_rules import client_rules
from .core import AMNESIAC, CANDIDATE, FOLLOWER, LEADER, Core, View
from .messages import Appended, AppendEntries, HardState, InstallSnapshot, Position, Vote
from .rules import rules


def _stored(ctx: Context, node: Core) -> dict[str, Any]:
    return {
        "vote": HardState(node.term, node.voted_for) if node.term else None,
        "snapshot": node.snapshot,
        "base": node.snapshot and Position(node.log.base, node.log.base_term),
        "amnesiac": node.role == AMNESIAC or None,
    }


def _stale_ignored() -> Audit:
    """A message of an earlier term changes nothing (figure 2), and neither does a vote in an election that is over."""
    before: dict[str, tuple[Any, ...]] = {}

    def step(ctx: Context, node: Core, servers: Servers) -> None:
        role = node.role
        answers = (sum(node.matches.values()), sum(node.rounds.values())) if role == LEADER else len(node.votes)
        before[ctx.id] = (node.term, role, node.voted_for, node.leader, node.log.last, node.commit, answers)

    def received(ctx: Context, node: Core, source: str, message: Any) -> str | None:
        was = before[ctx.id]
        term, role = was[0], was[1]
        sent_in = getattr(message, "term", term)
        if sent_in < term or (type(message) is Vote and not message.pre and sent_in == term and role != CANDIDATE):
            step(ctx, node, {})
            if before[ctx.id] != was:
                kind = type(message).__name__
                return f"{ctx.id}, {role} in term {term}, acted on {source}'s {kind} of term {sent_in}"
        return None

    return Audit("stale_messages_ignored", step, received=received)


def _retries() -> Audit:
    """A client extends its wait for an answer only while the leader answers others. Its oldest request is checked."""
    before: dict[str, tuple[Pending, int, int]] = {}

    def step(ctx: Context, node: Client, servers: Servers) -> str | None:
        if not node.pending:
            return None
        oldest = next(iter(node.pending.values()))
        same, sent, due = before.get(ctx.id, (None, 0, 0))
        before[ctx.id] = (oldest, oldest.sent, oldest.due)
        extended = same is oldest and sent == oldest.sent and due < oldest.due
        if extended and oldest.server not in ("", *node.silent) and ctx.monotonic() - node.heard > node.retry:
            return f"{ctx.id} goes on waiting for {oldest.server}, although no leader has answered within retry_s"
        return None

    return Audit("retries_when_unanswered", step, clients=True)


def stays(ctx: Context, node: Core) -> bool:
    """Whether the server leads and has named no successor, although there is another voter."""
    return node.role == LEADER and not node.transferee and not node.progress.keys().isdisjoint(node.log.members.voters)


def _follows(ctx: Context, node: Core, source: str, message: Any) -> str | None:
    """A message from the leader of the current term or a later one leaves its receiver that leader's follower."""
    if type(message) not in (AppendEntries, InstallSnapshot) or message.term < node.term or node.role == AMNESIAC:
        return None
    if node.role != FOLLOWER or node.leader != source or node.term != message.term:
        return f"{ctx.id}, {node.role} in term {node.term}, does not follow {source}, leader of term {message.term}"
    return None


def _is_due(node: Core) -> bool:
    return node.applied - (node.snapshot.index if node.snapshot else 0) >= node.config.snapshot_entries


def _position(node: Core) -> tuple[int, int] | None:
    return None if node.role == AMNESIAC else (node.term, node.log.last)


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    silent = stays_silent(lambda node: node.role == AMNESIAC, lambda node: (node.term, node.log.last))
    follows = Audit("leader_is_followed", received=_follows, of=(AppendEntries, InstallSnapshot))
    return [
        persisted(_stored),
        silent,
        _stale_ignored(),
        follows,
        rules(),
        log_is_persisted("log", lambda node: node.log),
        keeps_its_word({Appended: lambda answer: (answer.term, answer.match * answer.success)}, _position),
        compacts_when_due(_is_due),
        _retries(),
        client_rules(),
        keeps_timeout(None),
        hands_over(stays),
    ]


def lagging(views: Mapping[str, View]) -> str:
    """A leader brings every member up to date that still has its disk."""
    leader = max((view for view in views.values() if view.role == LEADER), key=lambda view: view.term, default=None)
    members = () if leader is None else leader.members.voters
    return behind({name: view.applied for name, view in views.items() if name in members and view.role != AMNESIAC})
