"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, persisted
from ...node import Context
from ...tables import bounded, keyed, stamps_on_disk
from .messages import Session
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    """Values and sessions are on disk only, so the audit can only require that they are there."""
    names = [f"{time}:{key}" for key, times in node.times.items() for time in times]
    versions = {name: ctx.read("version:" + name, b"") for name in names}
    sessions = {name: ctx.read("session:" + name, Session()) for name in node.table.kept}
    newest = max((times[-1] for times in node.times.values()), default=0) if node.clock.ahead else 0
    clock = {"clock": max(node.reserve.bound, newest) or None}
    return keyed(version=versions, session=sessions) | stamps_on_disk(node.table) | clock


def _sizes(node: Server) -> dict[str, tuple[int, int]]:
    config = node.config
    return {
        "versions of one key": (max(map(len, node.times.values()), default=0), config.versions),
        "requests for one key": (max(map(len, node.waiting.values()), default=0), config.max_waiting),
        "reads": (len(node.reads), config.max_reads),
        "sessions": (len(node.table.kept), config.max_sessions),
    }


def audits() -> list[Audit]:
    """A fresh set for one run."""
    token = persisted(lambda ctx, node: {"token": node.token or None})._replace(name="token_is_persisted", clients=True)
    return [persisted(_on_disk), bounded(_sizes), token]
