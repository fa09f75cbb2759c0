"""Audits of where groups run and to whom their lead goes; see :mod:`protocols.audit`."""

from __future__ import annotations

from ...audit import Audit, Servers, hands_over
from ...consensus.raft.audits import stays
from ...node import Context
from .server import Server


def _placement() -> Audit:
    """A server runs only its own groups. Unless it is drained, it hands a lead only to a server that is ready."""
    transferees: dict[tuple[str, int], str] = {}

    def step(ctx: Context, node: Server, servers: Servers) -> str | None:
        for group, (child, member) in node.groups.items():
            to = member.transferee
            if to == transferees.get((ctx.id, group)):
                continue
            transferees[ctx.id, group] = to
            if ctx.id not in child.bootstrap:
                return f"{ctx.id} runs group {group}, of which it is no member"
            if to and not node.draining and not node.ready.get(to):
                return f"{ctx.id} hands group {group} to {to}, which has not said that it is ready"
        return None

    return Audit("groups_are_placed", step)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [_placement(), hands_over(lambda ctx, node: any(stays(*each) for each in node.groups.values()))]
