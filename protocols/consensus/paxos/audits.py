"""What the simulator checks of Paxos besides its invariants: disks, silence, and that learners catch up."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...audit import Audit, Servers, hands_over, persisted
from ...common_audits import ignores_stale
from ...node import Context
from ..audits import behind, log_client_audits, on_change, stays_silent, supporters
from ..client_audits import tracks_the_leader
from ..log_audits import compacts_when_due, sessions_are_bounded
from .messages import NO_BALLOT, Accept, Accepted, Ballot, Prepare, Promise, Rejected
from .proposer import LEADER, SILENT, Proposer
from .rules import rules
from .server import View


def _stored(ctx: Context, node: Proposer) -> dict[str, Any]:
    # After a boot, the snapshot may know more to be chosen than the note does.
    noted = node.noted > (node.snapshot.slot if node.snapshot else 0)
    return {
        "promised": None if node.promised == NO_BALLOT else node.promised,
        "snapshot": node.snapshot,
        "chosen": node.noted if noted else ctx.read("chosen"),
        "silent": node.silent or None,
    }


def _promised(ctx: Context, node: Proposer, servers: Servers) -> str | None:
    if node.role != LEADER:
        return None
    config, n = node.config, len(ctx.bootstrap)
    needed = config.phase1_quorum or (n - config.phase2_quorum + 1 if config.phase2_quorum else n // 2 + 1)
    if config.phase1_quorum not in (0, node.phase1) or config.phase2_quorum not in (0, node.phase2):
        return f"{ctx.id} uses quorums of {node.phase1} and {node.phase2}, which are not the configured ones"
    count = supporters(ctx, servers, lambda each: each.silent or each.promised >= node.ballot)
    count = min(count, len(node.promises))  # a promise that has not arrived tells the proposer of no votes
    return f"{ctx.id} proposes with the promises of {count} acceptors, not {needed}" if count < needed else None


def _prepared(ctx: Context, node: Proposer, source: str, message: Any) -> str | None:
    """An acceptor withholds a promise only if it has forgotten the votes, or in Multi-Paxos for a live leader."""
    if type(message) is not Prepare or node.silent or node.promised >= message.ballot:
        return None
    forgotten = message.first <= node.chosen and message.first not in node.votes
    led = node.leader not in ("", source) and ctx.monotonic() - node.heard_at < node.config.election_timeout[0]
    if forgotten or (led and node.config.mode == "multi" and not message.named):
        return None
    return f"{ctx.id} did not promise ballot {message.ballot.round} of {source}, although nothing forbids it"


def _progress(node: Proposer) -> tuple[Any, ...]:
    counted = len(node.promises), len(node.answered), sum(map(len, node.proposals.values()))
    return (node.silent, node.ballot, node.promised), node.role, node.leader, node.chosen, node.kept, counted


def _is_stale(message: Any, standing: tuple[bool, Ballot, Ballot]) -> bool:
    """Answers count in their own ballot, and requests from the promised one on. A silent server heeds nothing."""
    silent, ballot, promised = standing
    if type(message) in (Promise, Accepted, Rejected):
        return bool(message.ballot != ballot)
    return silent or (type(message) in (Prepare, Accept) and message.ballot < promised)


def _is_due(node: Proposer) -> bool:
    return node.chosen - (node.snapshot.slot if node.snapshot else 0) >= node.config.snapshot_slots


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    return [
        persisted(_stored),
        persisted(lambda ctx, node: {f"vote:{slot}": vote for slot, vote in node.votes.items()}),
        stays_silent(lambda node: node.role == SILENT, lambda node: (node.promised, node.last)),
        on_change("quorum_reached", lambda node: (node.role, node.ballot), _promised),
        ignores_stale(_progress, _is_stale),
        rules(),
        compacts_when_due(_is_due),
        sessions_are_bounded(),
        *log_client_audits(),
        tracks_the_leader(),
        Audit("prepares_answered", received=_prepared),
        hands_over(lambda ctx, node: node.role == LEADER and node.size > 1 and not (node.basic or node.leaving)),
    ]


def lagging(views: Mapping[str, View]) -> str:
    """A leader's heartbeats bring every learner up to date. In basic Paxos only further commands do."""
    if not any(view.role == LEADER and view.config.mode == "multi" for view in views.values()):
        return ""
    return behind({name: view.chosen for name, view in views.items() if view.role != SILENT})
