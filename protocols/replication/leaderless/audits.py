"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, persisted
from ...node import Context
from ...tables import bounded, keyed
from .client import Client
from .messages import Identity
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    hints = {f"{target}/{key}": hint for target, kept in node.hints.items() for key, hint in kept.items()}
    identity = None if node.identity == Identity(ctx.id, False) else node.identity
    return keyed(item=node.store, hint=hints) | {"identity": identity}


def _clock_on_disk(ctx: Context, node: Client, servers: Servers) -> str | None:
    if node.stamps.reserve is not None and node.stamps.last > (bound := ctx.read("clock", 0)):
        return f"{ctx.id} has given out timestamp {node.stamps.last}, and would continue from {bound} after a crash"
    return None


def _rejoins(ctx: Context, node: Server, servers: Servers) -> str | None:
    if node.forgot and node.identity.server == ctx.id:
        return f"{ctx.id} has lost its disk, and numbers writes under its old name"
    if bool(node.filling) != node.identity.joining:
        return f"{ctx.id} {'waits for no data and refuses' if node.identity.joining else 'lacks data and serves'} reads"
    return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        persisted(_on_disk),
        bounded(lambda node: {"hints": (sum(map(len, node.hints.values())), node.config.max_hints)}),
        Audit("clock_is_persisted", _clock_on_disk, clients=True),
        Audit("rejoins_when_filled", _rejoins),
    ]
