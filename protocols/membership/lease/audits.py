"""Audits of a server's disk and of its quorums."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, hands_over, is_majority, persisted
from ...node import Context
from ..margins import drift_margin
from .messages import Ballot
from .server import Server
from .state import NOBODY, Change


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


def audits() -> list[Audit]:
    """A fresh set for one run."""
    drained = hands_over(lambda ctx, node: node.holding and not (node.leaving and node.changes))
    return [persisted(_on_disk), _backed_by_majority(), drift_margin(), drained]
