"""Audits of a server's right to act, its decisions, and what it tells clients."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, is_majority
from ...node import Context
from ..margins import drift_margin
from .messages import Do, NotMine
from .server import Server

FIRST_OPERATIONS = 200
"""How many operations have their hints checked, which bounds the memory of that audit."""


def _entitled(ctx: Context, node: Server, servers: Servers) -> str | None:
    """A static quorum is a majority, and a takeover with a fence leaves no server out."""
    _, side, _ = node.decided
    if node.config.strategy == "static-quorum" and side and not node.downed and not is_majority(ctx, side):
        return f"{ctx.id} survives with {len(side)} of {len(ctx.bootstrap)} servers"
    fenced = node.active and node.config.fence and node.config.strategy != "lease-majority"
    if fenced and (missing := set(ctx.bootstrap) - node.consents - {ctx.id}):
        return f"{ctx.id} acts although {min(missing)} has neither consented nor been fenced"
    return None


def _decided(ctx: Context, node: Server, servers: Servers) -> str | None:
    """The last decision is the one that the strategy prescribes, worked out here without ``survives``."""
    members, side, oldest = node.decided
    if not side:
        return None
    config, rest = node.config, members - side
    if config.strategy == "static-quorum":
        wins = len(side) >= config.quorum if config.quorum else is_majority(ctx, side)
    elif config.strategy == "keep-oldest":
        wins = (len(side) > 1 or len(rest) < 2) if oldest in side else (rest == {oldest} and len(side) > 1)
    elif config.strategy == "keep-referee":
        wins = ctx.bootstrap[config.referee - 1] in side
    else:
        wins = config.strategy == "none" or (len(side), min(members) in side) > (len(rest), False)
    if wins == node.downed:
        return f"{ctx.id} {'stands down' if wins else 'goes on'} with {', '.join(sorted(side))} by {config.strategy}"
    return None


def _steady() -> Audit:
    """A server never returns to an earlier holder, and a holder claims again only to renew a lease."""
    before: dict[str, tuple[Server, tuple[int, str], int, int]] = {}

    def step(ctx: Context, node: Server, servers: Servers) -> str | None:
        same, followed, began, claims = before.get(ctx.id, (None, (0, ""), 0, 0))
        before[ctx.id] = (node, (node.followed, node.oldest), node.began, node.number)
        if same is node and (node.followed, node.oldest) < followed:
            return f"{ctx.id} follows {node.oldest} in epoch {node.followed} after {followed[1]} in {followed[0]}"
        if same is node and node.active and not node.leasing and began == node.began and claims != node.number:
            return f"{ctx.id} claims the duty that it has, instead of announcing it"
        return None

    return Audit("holder_is_followed", step)


def _hints() -> list[Audit]:
    """A client is told the holder by a server that follows one and does not suspect it."""
    informed: dict[tuple[str, str, int], bool] = {}

    def asked(ctx: Context, node: Server, source: str, message: Any) -> None:
        if type(message) is Do and message.operation < FIRST_OPERATIONS:
            key = (ctx.id, source, message.operation)
            informed[key] = informed.get(key, True) and node.followed > 0 and node.oldest not in (ctx.id, *node.down)

    def told(ctx: Context, node: Any, source: str, message: Any) -> str | None:
        if type(message) is NotMine and not message.holder and informed.get((source, ctx.id, message.operation)):
            return f"{source} follows a holder and does not name it to {ctx.id}"
        return None

    return [Audit("holder_is_named", received=asked), Audit("holder_is_named", clients=True, received=told)]


def audits() -> list[Audit]:
    """A fresh set for one run."""
    strategy = Audit("strategy_is_followed", _decided)
    return [Audit("entitled_to_act", _entitled), drift_margin(), strategy, _steady(), *_hints()]
