"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit
from ...node import Context
from ...tables import keyed
from .. import audits as shared
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    """The sequence on disk may lag behind the ids of open transactions, but not behind one that has committed."""
    sequence = max(ctx.read("sequence", 0), node.cursor, *node.outbox)
    return keyed(outbox=node.outbox) | {"cursor": node.cursor or None, "sequence": sequence or None}


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return shared.audits(_on_disk, lambda node: {"orders": len(node.orders), "inbox": len(node.inbox)})
