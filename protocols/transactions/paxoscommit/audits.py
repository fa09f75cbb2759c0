"""The audits of Paxos Commit."""

from __future__ import annotations

from ...audit import Audit, Turn
from ...node import Context
from ..commit.audits import shared_audits
from ..commit.messages import Decide
from .messages import Accepted
from .server import Server


def leader_tells_all() -> Audit:
    """The leader of a later ballot tells every participant the decision: acceptors do that only in ballot 0."""
    led: dict[str, dict[str, tuple[str, ...]]] = {}

    def step(ctx: Context, node: Server, turn: Turn) -> str | None:
        before, led[ctx.id] = led.get(ctx.id, {}), {name: each.places for name, each in node.leading.items()}
        message = turn.message
        if not isinstance(message, Accepted) or not message.ballot or message.transaction in node.leading:
            return None
        told = {to for to, sent in turn.sends if sent == Decide(message.transaction, message.commit)}
        left = [place for place in before.get(message.transaction, ()) if place not in told]
        return f"{ctx.id} has decided {message.transaction} and does not tell {left[0]}" if left else None

    return Audit("leader_tells_all", step, turns=True)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [*shared_audits(), leader_tells_all()]
