"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from itertools import islice
from typing import Any

from ..audit import Audit, Servers, Turn, each_incarnation, persisted
from ..common_audits import keeps_timeout
from ..node import Context
from ..requests import Read
from ..tables import keyed, per_incarnation
from .epidemic_audits import Interest, Merges
from .messages import AskState, Do, Item, State, Useless
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    return keyed(item=node.items) | {"forgotten": node.forgotten or None}


def _certificates() -> Audit:
    """A death certificate is dropped only when it is old, and its version is never given out again."""
    known: dict[str, Item] = {}

    def step(ctx: Context, node: Server, servers: Servers) -> str | None:
        for key in sorted(known.keys() - node.items.keys()) if len(known) > len(node.items) else ():
            item, lifetime_s = known.pop(key), node.config.certificate_s
            if not lifetime_s or (ctx.wall() - item.at + 1) / 1e9 < lifetime_s:
                return f"{ctx.id} dropped the death certificate of {key} before its time"
            if node.forgotten < item.version:
                return f"{ctx.id} dropped version {item.version} of {key}, and may give that version out again"
        known.update(node.items)
        return None

    return Audit("certificates_are_kept", step)


def _tells(ctx: Context, node: Server, servers: Servers) -> str | None:
    """A hot rumor from an earlier round is told. Convergence cannot show that, as anti-entropy makes up for it."""
    key = next(iter(node.hot), None)
    if key is None or node.learnt[key] >= ctx.monotonic() // node.config.period:
        return None
    return None if node.items[key] in node._hot_items(ctx) else f"{ctx.id} does not tell the hot rumor about {key}"


def _spreads(ctx: Context, node: Server, servers: Servers) -> str | None:
    """Rounds go on while there is a rumor to push, and always where rumors are pulled."""
    if node.others and not node.ticking and (node.hot or node.config.rumors == "pull"):
        return f"{ctx.id} has no round scheduled, although rumors={node.config.rumors}"
    return None


def _requests() -> Audit:
    """A read changes nothing, and a write becomes a hot rumor unless rumors are off."""
    known: dict[str, dict[str, Item]] = {}

    def step(ctx: Context, node: Server, servers: Servers) -> None:
        known[ctx.id] = dict(islice(node.items.items(), 8))

    def received(ctx: Context, node: Server, source: str, message: Any) -> str | None:
        if type(message) is not Do or (before := known[ctx.id].get(key := message.request.key)) is None:
            return None
        changed = node.items.get(key) != before
        if changed and type(message.request) is Read:
            return f"a read changed {key} at {ctx.id}"
        if changed and node.others and (key in node.hot) == (node.config.rumors == "off"):
            return f"{ctx.id} does not treat a write of {key} as rumors={node.config.rumors} asks"
        return None

    return Audit("requests_take_effect", step, received=received)


def _compares(ctx: Context, node: Server, turn: Turn) -> str | None:
    """States travel in the directions that ``anti_entropy`` names. Convergence cannot show that: one is enough."""
    mode = node.config.anti_entropy
    if turn.timer == "compare":
        pushes = all(type(sent) is State for _, sent in turn.sends)
        pulls = all(type(sent) is AskState or sent.wanted for _, sent in turn.sends)
        if not turn.sends or (pushes, pulls) != ("push" in mode, "pull" in mode):
            return f"{ctx.id} does not begin an exchange as anti_entropy={mode} asks"
    elif type(turn.message) is State and len(turn.sends) != turn.message.wanted:
        return f"{ctx.id} {'withholds' if turn.message.wanted else 'sends'} its state, against {turn.source}'s wish"
    return None


def _feedback(ctx: Context, node: Server, source: str, message: Any) -> str | None:
    """Feedback on pulled rumors is collected until the round ends. Feedback on pushed ones counts at once."""
    if type(message) is not Useless:
        return None
    if node.config.rumors == "pull":
        told = (key for key in message.known if key in node.hot and node.learnt[key] < message.round)
        wrong = any(key not in node.asked for key in told)
    else:
        wrong = bool(node.asked or node.useful)
    return f"{ctx.id} does not count feedback as rumors={node.config.rumors} asks" if wrong else None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    rumors = [Audit("rumors_are_told", _tells), Audit("rounds_go_on", _spreads), _requests()]
    modes = [Audit("compares_as_set", _compares, turns=True), Audit("feedback_counts_as_set", received=_feedback)]
    rumors += [each_incarnation("news_are_merged", Merges), each_incarnation("interest_follows_contacts", Interest)]
    return [persisted(_on_disk), per_incarnation(_certificates), *rumors, *modes, keeps_timeout()]
