"""Audits of a member's disk and tables."""

from __future__ import annotations

from ...audit import Audit, Servers, persisted
from ...node import Context
from .messages import SUSPECT
from .server import Server


def _suspicions_are_timed(ctx: Context, node: Server, servers: Servers) -> str | None:
    """Exactly the suspects have a timeout running: without one a dead member stays a suspect."""
    suspects = {name for name, (_, status) in node.members.changed.items() if status == SUSPECT}
    if odd := suspects ^ node.suspicions.keys():
        return f"{ctx.id} suspects {min(odd)} without a timeout, or has a timeout for it without a suspicion"
    return None


def _load_is_bounded(ctx: Context, node: Server, servers: Servers) -> str | None:
    """The parameters bound what a member keeps for others and asks of them."""
    config = node.config
    if len(node.relays) > config.max_relays:
        return f"{ctx.id} keeps {len(node.relays)} pings for others, and max_relays is {config.max_relays}"
    if not len(set(node.helpers)) == len(node.helpers) <= config.indirect_checks:
        return f"{ctx.id} asked {', '.join(node.helpers)} for help, and indirect_checks is {config.indirect_checks}"
    if node.target == ctx.id:
        return f"{ctx.id} probes itself"
    for name, suspicion in node.suspicions.items():
        if not len(set(suspicion.accusers)) == len(suspicion.accusers) <= suspicion.wanted + 1:
            return f"{ctx.id} counts {', '.join(suspicion.accusers)} against {name}: one twice, or too many"
    return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        persisted(lambda ctx, node: {"incarnation": node.incarnation, "amnesiac": node.amnesiac or None}),
        Audit("suspicions_are_timed", _suspicions_are_timed),
        Audit("load_is_bounded", _load_is_bounded),
    ]
