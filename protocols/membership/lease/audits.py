"""Audits of a server's disk and of its quorums."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, Turn, each_incarnation, hands_over, is_majority, persisted
from ...common_audits import Check, ignores_stale, keeps_timeout
from ...node import Context
from ...requests import Read
from ..margins import drift_margin
from .client import Client
from .messages import Ballot, Denied, Do, Granted, Here, Renewed, Restored, Stored
from .server import Server
from .state import NOBODY, Change
from .turn_audits import turn_audits


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    promised = None if node.promised == NOBODY else node.promised
    entries = {"entry:" + key: entry for key, entry in node.entries.items()}
    return {"life": node.life, "promised": promised, "silent": node.silent or None, **entries}


def _backed_by_majority() -> Audit:
    """A majority is behind the start of a lease, each renewal and each finished write."""
    seen: dict[str, tuple[Ballot, int, Change | None]] = {}

    def step(ctx: Context, node: Server, servers: Servers) -> str | None:
        began, until, oldest = seen.get(ctx.id, (NOBODY, 0, None))
        seen[ctx.id] = (node.began, node.until, next(iter(node.changes.values()), None))
        if not node.holding:
            return None
        if node.began != began:
            if not is_majority(ctx, node.grants) or not is_majority(ctx, node.restored):
                return f"{ctx.id} serves with {len(node.grants)} grants and {len(node.restored)} restored copies"
        elif node.until != until:
            backed = [sent for sent, answered in node.renewals.values() if is_majority(ctx, answered)]
            if node.until - node.config.held not in backed or ctx.monotonic() >= until:
                return f"{ctx.id} renewed its lease although no majority had answered before it expired"
        elif oldest is not None and oldest.entry.count not in node.changes and not is_majority(ctx, oldest.kept):
            return f"{ctx.id} finished a write of {oldest.key} that {len(oldest.kept)} servers had stored"
        return None

    return Audit("backed_by_majority", step)


def _outvoted(node: Server) -> Check:
    """A denial ends a campaign exactly if it leaves too few servers for a majority."""
    asking = False

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal asking
        asked, asking = asking, node.asking
        if asked and type(turn.message) is Denied and asking != is_majority(ctx, set(ctx.bootstrap) - node.denials):
            return f"{'goes on' if asking else 'gives up'} after {len(node.denials)} denials"
        return None

    return check


def _progress(node: Server) -> tuple[Any, ...]:
    counted = len(node.grants), len(node.denials), len(node.restored), len(node.changes)
    return node.ballot, node.asking, node.holding, node.until, counted


def _is_stale(message: Any, ballot: Ballot) -> bool:
    return type(message) in (Granted, Denied, Restored, Renewed, Stored) and message.ballot != ballot


def _one_ballot(node: Client) -> Check:
    """A change is repeated unaltered for as long as its ballot serves, and is never sent under another."""
    first: dict[int, Do] = {}

    def check(ctx: Context, turn: Turn) -> str | None:
        for _, sent in turn.sends:
            if type(sent) is Do and type(sent.request) is not Read and first.setdefault(sent.operation, sent) != sent:
                return f"sent operation {sent.operation} again with another ballot or token"
        for operation in turn.replies:
            change = first.pop(operation, None)
            if type(turn.message) is Here and (change is None or change.ballot == turn.message.ballot):
                return f"gave up operation {operation}, although it could have asked {turn.source}"
        return None

    return check


def audits() -> list[Audit]:
    """A fresh set for one run."""
    drained = hands_over(lambda ctx, node: node.holding and not (node.leaving and node.changes))
    return [
        persisted(_on_disk),
        _backed_by_majority(),
        drift_margin(),
        drained,
        each_incarnation("gives_up_if_outvoted", _outvoted),
        ignores_stale(_progress, _is_stale),
        each_incarnation("changes_keep_their_ballot", _one_ballot, clients=True),
        keeps_timeout(),
        *turn_audits(),
    ]
