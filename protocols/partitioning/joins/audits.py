"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, persisted
from ...node import Context
from ...tables import bounded, keyed, stamps_on_disk
from .client import Asked, Client
from .messages import Begin
from .worker import Worker


def _on_disk(ctx: Context, node: Worker) -> dict[str, Any]:
    """A table is stored from its first change on."""
    expected = keyed(session=node.sessions) | stamps_on_disk(node.table) | {"silent": node.silent or None}
    left, _, copies = node.tables(ctx.id)
    for name, rows, initial in (("left", tuple(node.left.items()), left), ("copies", tuple(node.copies), copies)):
        expected[name] = None if ctx.read(name) is None and rows == tuple(initial) else rows
    return expected


def _complete() -> Audit:
    """A join that moves rows returns one row for each row of the right table that has a match anywhere."""
    oldest: dict[str, Asked | None] = {}

    def step(ctx: Context, node: Client, servers: Servers) -> str | None:
        asked, oldest[ctx.id] = oldest.get(ctx.id), next(iter(node.asked.values()), None)
        if asked is None or asked is oldest[ctx.id] or type(asked.question) is not Begin:
            return None
        done = len(asked.awaited) == len(ctx.bootstrap) and len(asked.parts) == sum(asked.awaited.values())
        if not done or len(servers) < len(ctx.bootstrap) or asked.question.strategy in ("colocated", "denormalised"):
            return None
        keys = {key for worker in servers.values() for key in worker.left}
        matches = sum(row[0] in keys for worker in servers.values() for row in worker.right)
        rows = sum(map(len, asked.parts.values()))
        return None if rows == matches else f"{ctx.id} got a join of {rows} rows, and the tables have {matches} matches"

    return Audit("join_is_complete", step, clients=True)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    sessions = bounded(lambda node: {"sessions": (len(node.sessions), node.config.max_sessions)})
    return [persisted(_on_disk), sessions, _complete()]
