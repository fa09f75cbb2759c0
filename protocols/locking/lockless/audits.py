"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, persisted
from ...node import Context
from ...tables import bounded, keyed, stamps_on_disk
from ..guarded import guarding
from .messages import Claim
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    receipts = {f"{key}/{session}": each for key, kept in node.receipts.items() for session, each in kept.items()}
    return keyed(counter=node.counters, receipt=receipts) | stamps_on_disk(node.table)


def _fenced(ctx: Context, node: Server, servers: Servers) -> str | None:
    """Once a leased writer has read a key, the store's fence is at least that writer's token."""
    for name, writer in servers.items():
        for key, tenure in writer.tenures.items():
            behind = type(tenure.pending) is not Claim and ctx.read("fence:" + key, 0) < tenure.token
            if behind and guarding(key, writer.servers) == ctx.id:
                return f"{name} has read {key} with token {tenure.token}, and {ctx.id} still accepts older tokens"
    return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        persisted(_on_disk),
        bounded(lambda node: {"sessions": (len(node.table.kept), node.config.max_sessions)}),
        Audit("fence_follows_reads", _fenced),
    ]
