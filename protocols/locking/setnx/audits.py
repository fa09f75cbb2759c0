"""The audits of a store's answers, and of the client that acts on them."""

from __future__ import annotations

from ...audit import Audit, Servers, Turn
from ...node import Context
from .client import Client
from .messages import Busy, Extend, Extended, Free, Take, Taken
from .server import Locks


def _answers_match_keys(ctx: Context, node: Locks, turn: Turn) -> str | None:
    asked = turn.message
    if not isinstance(asked, Take | Extend | Free):
        return None
    now = ctx.wall() if node.config.clock == "wall" else ctx.monotonic()
    key = node.keys.get(asked.lock)
    key = key if key is not None and key.expires > now else None
    own = key if key is not None and key.owner == asked.owner else None
    said = [message for _, message in turn.sends]
    if isinstance(asked, Free):
        right = own is None
    elif isinstance(asked, Take):
        answer = Taken(asked.lock, asked.owner, own.token) if own else Busy(asked.lock, asked.owner)
        right = (key is not None and said == [answer]) or (not said and node.again and node.config.quiet_s > 0)
    else:
        own = own if own is not None and asked.token in (0, own.token) else None
        right = said == [Extended(asked.lock, asked.owner, asked.sent, own is not None)]
        right = right and (own is None or own.expires >= now + asked.ttl)
    return None if right else f"{ctx.id} answered {asked} with {said}, and the key is now {key}"


ANSWERS_MATCH_KEYS = Audit("answers_match_keys", _answers_match_keys, turns=True)
"""A store grants, renews and frees a lock for its owner and nobody else. A needless refusal would only cost a retry."""


def enters_in_time() -> Audit:
    """A client does not begin to work under a lock that ran out before its grant arrived."""
    entered: dict[tuple[str, str], int] = {}

    def step(ctx: Context, node: Client, servers: Servers) -> str | None:
        for lock, task in node.tasks.items():
            if task.stage != "taking" and entered.get((ctx.id, lock)) != task.number:
                entered[ctx.id, lock] = task.number
                if task.until <= ctx.monotonic():
                    return f"{ctx.id} begins to work under {lock}, which has run out"
        return None

    return Audit("enters_in_time", step, clients=True)
