"""Audits of a server's right to act."""

from __future__ import annotations

from ...audit import Audit, Servers, is_majority
from ...node import Context
from ..margins import drift_margin
from .server import Server


def _entitled(ctx: Context, node: Server, servers: Servers) -> str | None:
    """A static quorum is a majority, and a takeover with a fence leaves no server out."""
    _, side, _ = node.decided
    if node.config.strategy == "static-quorum" and side and not node.downed and not is_majority(ctx, side):
        return f"{ctx.id} survives with {len(side)} of {len(ctx.bootstrap)} servers"
    fenced = node.active and node.config.fence and node.config.strategy != "lease-majority"
    if fenced and (missing := set(ctx.bootstrap) - node.consents - {ctx.id}):
        return f"{ctx.id} acts although {min(missing)} has neither consented nor been fenced"
    return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [Audit("entitled_to_act", _entitled), drift_margin()]
