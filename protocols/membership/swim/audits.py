"""Audits of a member's disk, memory and accusations; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, persisted
from ...node import Context
from ..audits import answers_match_opinions
from .messages import SUSPECT, Ping, Update
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    """The incarnation on disk may be ahead."""
    expected = {"incarnation": max(node.incarnation, ctx.read("incarnation", 0))}
    if node.amnesiac or ctx.read("amnesiac") is not None:
        expected["amnesiac"] = node.amnesiac
    return expected


def _load_is_bounded(ctx: Context, node: Server, servers: Servers) -> str | None:
    """A member keeps at most ``max_relays`` pings for others."""
    if len(node.relays) > node.config.max_relays:
        return f"{ctx.id} keeps {len(node.relays)} pings for others, and max_relays is {node.config.max_relays}"
    return None


def _buddy_is_founded() -> Audit:
    """A ping accuses its target in the sender's name only if the sender has ever suspected it."""
    suspected: set[tuple[str, str]] = set()

    def step(ctx: Context, node: Server, servers: Servers) -> None:
        suspected.update((ctx.id, name) for name in (*node.suspicions, *node.members.down))

    def received(ctx: Context, node: Server, source: str, message: Any) -> str | None:
        first: Update | None = message.updates[0] if type(message) is Ping and message.updates else None
        accuses = first is not None and (first.subject, first.status, first.origin) == (ctx.id, SUSPECT, source)
        if accuses and (source, ctx.id) not in suspected:
            return f"{source} tells {ctx.id} that it is suspected, although it has never suspected it"
        return None

    return Audit("accusations_are_founded", step, received=received)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        persisted(_on_disk),
        Audit("load_is_bounded", _load_is_bounded),
        _buddy_is_founded(),
        answers_match_opinions(),
    ]
