"""Audits of a server's right to act, its decisions, and what it tells clients."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, Turn, each_incarnation, is_majority
from ...common_audits import Check, ignores_stale, keeps_timeout
from ...node import Context
from ..margins import drift_margin
from .client import Client
from .messages import Consent, Do, Done, NotMine, Refuse, Reign, Release
from .server import Server
from .takeover_audits import takeover_audits

FIRST_OPERATIONS = 200
"""How many operations have their hints checked, which bounds the memory of that audit."""


def _entitled(ctx: Context, node: Server, servers: Servers) -> str | None:
    """A static quorum is a majority, and a takeover with a fence leaves no server out."""
    _, side, _ = node.decided
    if node.config.strategy == "static-quorum" and side and not node.downed and not is_majority(ctx, side):
        return f"{ctx.id} survives with {len(side)} of {len(ctx.bootstrap)} servers"
    if node.fencing and (node.leasing or not node.config.fence):
        return f"{ctx.id} fences {min(node.fencing)}, although its configuration has no fences"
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


def _leases(node: Server) -> Check:
    """Only its holder frees a grant. A lease begins and grows by the grants for one request, and never after a gap."""
    before = node.busy_until, node.until, node.active

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (busy_until, until, active), before = before, (node.busy_until, node.until, node.active)
        if not node.leasing:
            return None
        message, now = turn.message, ctx.monotonic()
        freed_by = (turn.source, message.attempt) if type(message) is Release else (ctx.id, node.granted[1])
        if node.busy_until < busy_until and freed_by != node.granted:
            return f"freed its grant to {node.granted[0]}, which has not released it"
        asked = node.asked.get(message.number) if type(message) is Consent and message.attempt == node.attempt else None
        sent, granted = asked or (0, set())
        if node.until != until or node.active > active:
            backed = 2 * len(granted) >= len(ctx.bootstrap) and node.until == max(until, sent + node.config.held)
            if not backed or now >= (until if active else node.until):
                return "has a lease that was not granted by half of the servers in time"
        elif active and now < until < sent + node.config.held and is_majority(ctx, granted):
            return "does not renew its lease, although a majority has granted that in time"
        return None

    return check


def _yields(node: Server) -> Check:
    """A server follows a holder that announces itself, unless it knows a later one or is a later one."""
    known, active = (node.followed, node.oldest), False

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal known, active
        if type(turn.message) is Reign:
            holder = (turn.message.epoch, turn.source or "")
            if holder >= known and (node.active or (node.followed, node.oldest) != holder):
                return f"does not follow {turn.source}, the holder in epoch {holder[0]}"
            if holder < known and active and not node.active:
                return f"resigned for {turn.source}, the holder in the earlier epoch {holder[0]}"
        known, active = (node.epoch, ctx.id) if node.active else (node.followed, node.oldest), node.active
        return None

    return check


def _requests(node: Server) -> Check:
    """A request for a lease is kept for as long as grants for it can still give a lease, and no longer."""
    last = node.attempt, node.number, 0

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal last
        if not node.leasing or node.number == last[1]:
            return None
        (attempt, number, sent), last = last, (node.attempt, node.number, ctx.monotonic())
        if attempt == node.attempt and (number in node.asked) != (ctx.monotonic() - sent < node.config.held):
            return f"does not keep its request {number} for exactly one term"
        return None

    return check


def _targets(node: Client) -> Check:
    """A client first asks the server that answered last, until that declines or a retry is due. It follows hints."""
    known: str | None = None
    pending: set[int] = set()

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal known
        message, asked = turn.message, [name for name, _ in turn.sends]
        if turn.request is not None and asked:
            pending.add(turn.request[0])
            if known not in (None, asked[0]):
                return f"asks {asked[0]}, although {known} answered last"
        pending.difference_update(turn.replies)
        if type(message) is Done:
            known = turn.source
        elif type(message) is NotMine:
            known = None if known == turn.source else known
            hinted = message.operation in pending and message.holder not in ("", turn.source)
            if asked != ([message.holder] if hinted else []):
                return f"asks {asked} after {turn.source} named {message.holder or 'no holder'}"
        elif turn.timer and (asked or node.config.retry_s >= node.config.operation_timeout_s):
            known = None
        return None

    return check


def audits() -> list[Audit]:
    """A fresh set for one run."""
    strategy = Audit("strategy_is_followed", _decided)
    return [
        Audit("entitled_to_act", _entitled),
        drift_margin(),
        strategy,
        _steady(),
        *_hints(),
        each_incarnation("lease_follows_grants", _leases),
        each_incarnation("latest_holder_wins", _yields),
        ignores_stale(
            lambda node: (node.attempt, node.active, node.until, len(node.consents), len(node.refusals)),
            lambda message, attempt: type(message) in (Consent, Refuse) and message.attempt != attempt,
        ),
        keeps_timeout(),
        each_incarnation("requests_last_a_term", _requests),
        each_incarnation("hints_are_followed", _targets, clients=True),
        *takeover_audits(),
    ]
