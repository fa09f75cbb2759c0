"""Audits: checks that the simulator makes of a node's own fields, disk and clock after each of its turns.

An invariant compares the views of servers. An audit also sees clients and disks, so it finds a mistake when it is made,
without the rare schedule that would turn it into harm. It appears among a run's checks only if it fails.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from typing import Any, NamedTuple

from .node import Context, Drain

OPERATOR = "operator"

Servers = Mapping[str, Any]
"""The node of every server that is up, by name."""


class Audit(NamedTuple):
    """One audit.

    Attributes:
        step: (context, node, servers) -> a sentence describing the violation, or None. It must change none of them.
        clients: whether it looks at clients; otherwise it looks at servers.
        received: (context, node, sender, message) -> the same, after a turn that handled a message and before ``step``.
            A request of the operator, such as ``Drain``, counts as a message from :data:`OPERATOR`.
    """

    name: str
    step: Callable[[Context, Any, Servers], str | None] = lambda ctx, node, servers: None
    clients: bool = False
    received: Callable[[Context, Any, str, Any], str | None] | None = None


def is_majority(ctx: Context, names: Collection[str]) -> bool:
    """Whether these are more than half of the servers. No protocol uses this, so none can share a mistake with it."""
    return 2 * len(names) > len(ctx.bootstrap)


def hands_over(stays: Callable[[Context, Any], bool]) -> Audit:
    """The audit of a planned stop. ``stays`` says whether a server goes on leading although it could hand over."""

    def received(ctx: Context, node: Any, source: str, message: Any) -> str | None:
        return f"{ctx.id} was drained and does not hand over" if type(message) is Drain and stays(ctx, node) else None

    return Audit("hands_over", received=received)


def persisted(expected: Callable[[Context, Any], Mapping[str, Any]]) -> Audit:
    """The audit that a server's disk and memory agree. ``expected`` gives the values that its memory implies, by key.

    A key that is no longer expected must be gone from the disk: it was not deleted otherwise, or not read at boot.
    Large states are compared less often, so that the cost per turn stays constant.
    """
    known: dict[str, Collection[str]] = {}
    skip: dict[str, int] = {}

    def step(ctx: Context, node: Any, servers: Servers) -> str | None:
        if skip.get(ctx.id):
            skip[ctx.id] -= 1
            return None
        values = expected(ctx, node)
        for key in (*values, *(key for key in known.get(ctx.id, ()) if key not in values)):
            if ctx.read(key) != values.get(key):
                return f"{ctx.id} has {key} = {values.get(key)!r:.80} in memory and {ctx.read(key)!r:.80} on disk"
        known[ctx.id], skip[ctx.id] = values, len(values) // 2
        return None

    return Audit("state_is_persisted", step)
