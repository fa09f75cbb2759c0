"""Audits of a member's disk and of the quorums of a view change."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, is_majority, persisted
from ...node import Context
from .group import NONE, Group
from .messages import MESSAGES


def _on_disk(ctx: Context, node: Group) -> dict[str, Any]:
    return {
        "promised": None if node.promised == NONE else node.promised,
        "accepted": node.accepted,
        "silent": node.silent or None,
        "view": node.view if node.view.number > 1 else None,
        "base": node.base if node.base.index > node.view.end else ctx.read("base"),  # an older one is ignored
    }


def _logged(ctx: Context, node: Group, servers: Servers) -> str | None:
    if node.entries and ctx.read_log(MESSAGES).entries[-1:] != node.entries[-1:]:
        return f"{ctx.id} has message {node.entries[-1].index} in memory, and its log does not end with it"
    return None


def _agreed_by_majority() -> Audit:
    """A view is proposed after a majority has promised, and first installed after a majority has accepted it."""
    installed = {1}

    def step(ctx: Context, node: Group, servers: Servers) -> str | None:
        change, number = node.change, node.view.number
        if change is not None and change.decision is not None and not is_majority(ctx, change.promises):
            return f"{ctx.id} proposes view {change.decision.number} with {len(change.promises)} promises"
        if number in installed:
            return None
        installed.add(number)
        accepting = [name for name in ctx.bootstrap if _may_have_accepted(servers.get(name), number)]
        if not is_majority(ctx, accepting):
            return f"{ctx.id} installed view {number}, which {len(accepting)} servers have accepted"
        return None

    return Audit("agreed_by_majority", step)


def _may_have_accepted(node: Group | None, number: int) -> bool:
    """One that is down, or has lost its disk, may have."""
    return node is None or node.silent or (node.accepted is not None and node.accepted.decision.number >= number)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [persisted(_on_disk), Audit("messages_are_logged", _logged), _agreed_by_majority()]
