"""Audits of a member's disk, tables and probes."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, Turn, persisted
from ...common_audits import keeps_timeout
from ...node import Context
from .messages import SUSPECT, Ack, Gossip, Ping, PingReq, Update
from .server import Server
from .turn_audits import turn_audits


def _suspicions_are_timed(ctx: Context, node: Server, servers: Servers) -> str | None:
    """Exactly the suspects have a timeout running: without one a dead member stays a suspect."""
    suspects = {name for name, (_, status) in node.members.changed.items() if status == SUSPECT}
    if odd := suspects ^ node.suspicions.keys():
        return f"{ctx.id} suspects {min(odd)} without a timeout, or has a timeout for it without a suspicion"
    return None


def _load_is_bounded(ctx: Context, node: Server, servers: Servers) -> str | None:
    """The parameters bound what a member keeps for others and asks of them."""
    config = node.config
    if len(node.relays) > config.max_relays:
        return f"{ctx.id} keeps {len(node.relays)} pings for others, and max_relays is {config.max_relays}"
    if not len(set(node.helpers)) == len(node.helpers) <= config.indirect_checks:
        return f"{ctx.id} asked {', '.join(node.helpers)} for help, and indirect_checks is {config.indirect_checks}"
    if node.target == ctx.id:
        return f"{ctx.id} probes itself"
    for name, suspicion in node.suspicions.items():
        if not len(set(suspicion.accusers)) == len(suspicion.accusers) <= suspicion.wanted + 1:
            return f"{ctx.id} counts {', '.join(suspicion.accusers)} against {name}: one twice, or too many"
    return None


def _probes_in_turn() -> Audit:
    """In round-robin order a member is probed at least once in two rounds (section 4.3). One member is watched."""
    seen: dict[str, tuple[Any, int, int]] = {}

    def step(ctx: Context, node: Server, servers: Servers) -> str | None:
        members, watched = node.members, ctx.bootstrap[-1 if ctx.id == ctx.bootstrap[0] else 0]
        group, probe, missed = seen.get(ctx.id, (None, 0, 0))
        if probe == node.probing or node.config.probe_order != "round-robin":
            return None
        due = watched not in (ctx.id, node.target) and watched not in members.down and members.get(watched) is not None
        missed = missed + 1 if due and group == (members, members.size) else 0
        seen[ctx.id] = ((members, members.size), node.probing, missed)
        return f"{ctx.id} has not probed {watched} in {missed} periods" if missed > 2 * members.size else None

    return Audit("probes_in_turn", step)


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


def _piggyback_is_bounded(ctx: Context, node: Server, turn: Turn) -> str | None:
    """A message carries at most ``piggyback_max`` updates. A ping may also tell its target that it is suspected."""
    most = node.config.piggyback_max
    for _, sent in turn.sends:
        if type(sent) in (Ping, Ack, PingReq, Gossip) and len(sent.updates) > most + (type(sent) is Ping):
            return f"{ctx.id} sent {len(sent.updates)} updates in one message, and piggyback_max is {most}"
    return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        persisted(lambda ctx, node: {"incarnation": node.incarnation, "amnesiac": node.amnesiac or None}),
        Audit("suspicions_are_timed", _suspicions_are_timed),
        Audit("load_is_bounded", _load_is_bounded),
        Audit("messages_are_bounded", _piggyback_is_bounded, turns=True),
        keeps_timeout(),
        _probes_in_turn(),
        _buddy_is_founded(),
        *turn_audits(),
    ]
