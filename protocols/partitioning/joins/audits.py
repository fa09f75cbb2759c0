"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, persisted
from ...node import Context
from ...tables import bounded, keyed, stamps_on_disk
from .worker import Worker


def _on_disk(ctx: Context, node: Worker) -> dict[str, Any]:
    """A table is stored from its first change on."""
    expected = keyed(session=node.sessions) | stamps_on_disk(node.table) | {"silent": node.silent or None}
    left, _, copies = node.tables(ctx.id)
    for name, rows, initial in (("left", tuple(node.left.items()), left), ("copies", tuple(node.copies), copies)):
        expected[name] = None if ctx.read(name) is None and rows == tuple(initial) else rows
    return expected


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [persisted(_on_disk), bounded(lambda node: {"sessions": (len(node.sessions), node.config.max_sessions)})]
