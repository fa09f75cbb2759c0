"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ..audit import Audit, persisted
from ..node import Context
from ..tables import bounded, keyed
from .orders import Timestamps
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    buffer, order = node.buffer, node.order
    expected = keyed(message={each.name: each for each in buffer.messages.values()}) | {"sent": node.sent or None}
    for name, counts in (("delivered", buffer.delivered), ("stable", buffer.stable)):
        expected[name] = tuple(counts.items()) if any(counts.values()) else None
    if isinstance(order, Timestamps):
        expected["clock"] = order.clock or None
        for each in buffer.messages.values():
            if each.number > buffer.delivered[each.sender]:  # proposals are on disk only: one that was made is there
                made = not each.rank and each.number <= order.stamped[each.sender]
                expected[f"proposal:{each.name}"] = ctx.read(f"proposal:{each.name}", 0 if made else None)
    return expected


def _sizes(node: Server) -> dict[str, tuple[int, int]]:
    return {
        "requests": (len(node.recent), node.config.recent_requests),
        "undelivered messages of its own": (len(node.clients), node.config.max_buffer),
    }


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [persisted(_on_disk), bounded(_sizes)]
