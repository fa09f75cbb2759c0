"""Audits of a member's disk and of the quorums of a view change."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, Turn, each_incarnation, is_majority, persisted
from ...common_audits import Check, ignores_stale, keeps_timeout
from ...node import SECOND, Context
from .change_audits import change_audits
from .group import NONE, Group
from .messages import MESSAGES, Accepting, Ack, Ballot, Hello, Order, Promise
from .order_audits import order_audits


def _on_disk(ctx: Context, node: Group) -> dict[str, Any]:
    return {
        "promised": None if node.promised == NONE else node.promised,
        "accepted": node.accepted,
        "silent": node.silent or None,
        "view": node.view if node.view.number > 1 else None,
        "base": node.base if node.base.index > node.view.end else ctx.read("base"),  # an older one is ignored
    }


def _logged(ctx: Context, node: Group, servers: Servers) -> str | None:
    if node.entries and ctx.read_log(MESSAGES).entries[-1:] != node.entries[-1:]:
        return f"{ctx.id} has message {node.entries[-1].index} in memory, and its log does not end with it"
    return None


def _agreed_by_majority() -> Audit:
    """A view is proposed after a majority has promised, and first installed after a majority has accepted it."""
    installed = {1}

    def step(ctx: Context, node: Group, servers: Servers) -> str | None:
        change, number = node.change, node.view.number
        if change is not None and change.decision is not None and not is_majority(ctx, change.promises):
            return f"{ctx.id} proposes view {change.decision.number} with {len(change.promises)} promises"
        if number in installed:
            return None
        installed.add(number)
        accepting = [name for name in ctx.bootstrap if _may_have_accepted(servers.get(name), number)]
        if not is_majority(ctx, accepting):
            return f"{ctx.id} installed view {number}, which {len(accepting)} servers have accepted"
        return None

    return Audit("agreed_by_majority", step)


def _may_have_accepted(node: Group | None, number: int) -> bool:
    """One that is down, or has lost its disk, may have."""
    return node is None or node.silent or (node.accepted is not None and node.accepted.decision.number >= number)


def _in_step(node: Group) -> Check:
    """Promises only rise. A server asks everybody for the view exactly when it has reason to doubt its own."""
    promised = node.promised

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal promised
        earlier, promised = promised, node.promised
        if earlier is not promised and (promised.number, promised.ballot) < (earlier.number, earlier.ballot):
            return f"promised ballot {promised.ballot.round} of view {promised.number} after a higher one"
        if turn.timer == "tick" and len(ctx.bootstrap) > 1:
            led = node.orders or ctx.monotonic() - node.heard <= round(node.config.timeout_s * SECOND)
            settled = node.inside and not node.stopped and led
            if settled == any(type(sent) is Hello for _, sent in turn.sends):
                return f"{'asks' if settled else 'does not ask'} whether view {node.view.number} is still the latest"
        return None

    return check


def _progress(node: Group) -> tuple[Any, ...]:
    change = node.change
    counted = change and (len(change.promises), len(change.accepting))
    return (node.view.number, change and change.ballot), counted, node.last, node.stable, sum(node.acks.values())


def _is_stale(message: Any, standing: tuple[int, Ballot | None]) -> bool:
    view, ballot = standing
    if type(message) in (Promise, Accepting):
        return (message.number, message.ballot) != (view + 1, ballot)
    return type(message) in (Order, Ack) and message.view != view


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        persisted(_on_disk),
        Audit("messages_are_logged", _logged),
        _agreed_by_majority(),
        each_incarnation("keeps_promises_and_contact", _in_step),
        ignores_stale(_progress, _is_stale),
        keeps_timeout(),
        *change_audits(),
        *order_audits(),
    ]
