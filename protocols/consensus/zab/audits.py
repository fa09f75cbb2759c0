"""What the simulator checks of Zab besides its invariants: disks, silence, quorums, and that followers catch up."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...audit import Audit, Servers, Turn, each_incarnation, hands_over, is_majority, persisted
from ...common_audits import Check, ignores_stale
from ...node import Context
from ..audits import behind, compaction, lacks_majority, log_client_audits, on_change, stays_silent
from ..client_audits import tracks_the_leader
from ..log_audits import Page, fetches_patiently, log_is_persisted, sessions_are_bounded, snapshots_are_timely
from ..rules import keeps_its_word, sent
from .core import AMNESIAC, BROADCAST, LEADING, LONG, Core, View, leads
from .handover import Succeed
from .messages import Ack, AckEpoch, Commit, Epochs, NewEpoch, NewLeader, Ping, Pong, Propose
from .rules import rules


def _stored(ctx: Context, node: Core) -> dict[str, Any]:
    return {
        "epochs": Epochs(node.promised, node.current) if node.promised else None,
        "amnesiac": node.status == AMNESIAC or None,
        **compaction(ctx, node.history),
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


def _phases(node: Core) -> Check:
    """A leader takes each step after it has heard a majority. Only a named successor may skip the first two."""
    before = node.status, node.promised, node.current

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (status, promised, current), before = before, (node.status, node.promised, node.current)
        if node.status != LEADING or type(turn.message) is Succeed:
            return None
        if status != LEADING and not (is_majority(ctx, node.votes) or is_majority(ctx, node.epochs)):
            return "begins to lead although no majority has chosen it"
        if promised != node.promised and not is_majority(ctx, [n for n, e in node.epochs.items() if e < node.promised]):
            return f"proposes epoch {node.promised} without knowing that it is above the promises of a majority"
        if current != node.current and not is_majority(ctx, node.histories):
            return f"begins epoch {node.current} with the best of {len(node.histories)} histories"
        return None

    return check


def _grows(node: Core) -> Check:
    """Within an epoch a server gives up no transaction, not even for a snapshot: it may have acknowledged it."""
    before = node.current, node.history.last

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        earlier, before = before, (node.current, node.history.last)
        return f"went back from transaction {earlier[1]} to {before[1]}" if before < earlier else None

    return check


def _progress(node: Core) -> tuple[Any, ...]:
    counted = len(node.histories), len(node.active), len(node.acked), sum(node.acked.values())
    return node.promised, node.current, node.history.last, node.delivered, node.heard_at, counted


def _is_stale(message: Any, promised: int) -> bool:
    return type(message) in (NewEpoch, AckEpoch, NewLeader, Propose, Ack, Commit, Pong) and message.epoch < promised


def _page(message: Any) -> Page | None:
    return (message.after, message.transactions) if type(message) is NewLeader else None


def _agreed(node: Core) -> int:
    return node.history.last if node.current == node.promised else node.delivered


def _lacks(node: Core, turn: Turn) -> bool:
    if type(turn.message) is Ping and sent(turn, Pong):
        return turn.message.length > node.history.last
    return turn.timer == "fetch" and node.arrival is not None


def _position(node: Core) -> tuple[int, int] | None:
    return None if node.status == AMNESIAC else (node.current, node.history.last)


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    return [
        persisted(_stored),
        stays_silent(lambda node: node.status == AMNESIAC, lambda node: (node.promised, node.history.last)),
        on_change("quorum_reached", lambda node: (node.current, node.phase, node.delivered), _supported),
        each_incarnation("phases_have_quorums", _phases),
        each_incarnation("history_only_grows", _grows),
        ignores_stale(_progress, _is_stale),
        rules(),
        log_is_persisted("history", lambda node: node.history),
        keeps_its_word({Ack: lambda ack: (ack.epoch, ack.length)}, _position),
        snapshots_are_timely(lambda node: node.history, NewLeader, LONG),
        fetches_patiently(_page, _agreed, _lacks),
        sessions_are_bounded(),
        *log_client_audits(),
        tracks_the_leader(),
        hands_over(lambda ctx, node: (node.status, node.phase) == (LEADING, BROADCAST) and len(node.active) > 1),
    ]


def lagging(views: Mapping[str, View]) -> str:
    """A leader brings every server up to date that still has its disk."""
    if not any(map(leads, views.values())):
        return ""
    return behind({name: view.delivered for name, view in views.items() if view.status != AMNESIAC})
