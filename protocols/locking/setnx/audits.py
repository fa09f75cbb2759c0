"""The audits of a store's answers, and of the client that acts on them."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ...audit import Audit, Turn, each_incarnation
from ...common_audits import Check
from ...node import Context
from ..audits import DRIFT_MARGIN
from ..audits import audits as lock_audits
from .client import Client
from .disk import store_on_disk
from .messages import Busy, Extend, Extended, Free, Take, Taken
from .server import Locks


def _answers_match_keys(ctx: Context, node: Locks, turn: Turn) -> str | None:
    asked = turn.message
    if not isinstance(asked, (Take, Extend, Free)):
        return None
    now = ctx.wall() if node.config.clock == "wall" else ctx.monotonic()
    key = node.keys.get(asked.lock)
    key = key if key is not None and key.expires > now else None
    own = key if key is not None and key.owner == asked.owner else None
    said = [turn.sends[0][1]] if len(turn.sends) == 1 else [message for _, message in turn.sends]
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


ANSWERS_MATCH_KEYS = Audit("answers_match_keys", _answers_match_keys, turns=True, on=(Take, Extend, Free))
"""A store grants, renews and frees a lock for its owner and nobody else. A needless refusal would only cost a retry."""


def enters_in_time() -> Audit:
    """A client does not begin to work under a lock that ran out before its grant arrived."""

    def make(node: Client) -> Check:
        entered: dict[str, int] = {}

        def check(ctx: Context, turn: Turn) -> str | None:
            for lock, task in node.tasks.items():
                if task.stage != "taking" and entered.get(lock) != task.number:
                    entered[lock] = task.number
                    if task.until <= ctx.monotonic():
                        return f"begins to work under {lock}, which has run out"
            return None

        return check

    return each_incarnation("enters_in_time", make, clients=True)


class Renewals:
    """The end of a hold moves when a store answers a renewal, as far as that answer justifies, and at no other time."""

    def __init__(self, node: Client) -> None:
        self.node = node
        self.ends: dict[str, int] = {}  # of each hold after the last turn, by its owner's name

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the end of each hold with the one before the turn."""
        ends, self.ends = self.ends, {}
        for task in self.node.tasks.values():
            if task.stage != "taking":
                self.ends[self.node.owner(task)] = task.until
        if not ends:
            return None
        answer = turn.message
        if type(answer) is Extended and answer.owner in ends:
            ends[answer.owner] = self.end_after(ctx, turn, ends[answer.owner])
        if ends == self.ends:
            return None
        for owner, end in self.ends.items():
            if off := end - ends.get(owner, end):
                return f"ends the hold of {owner} {off / 1e9:+g} s from where the answers to its renewals put it"
        return None

    def end_after(self, ctx: Context, turn: Turn, end: int) -> int:
        """The end of a hold after this turn's answer to one of its renewals."""
        return max(end, self.node.valid_until(turn.message.sent)) if turn.message.done else min(end, ctx.monotonic())


def store_audits(renewals: Callable[[Any], Renewals] = Renewals) -> list[Audit]:
    """A fresh set for one run of a lock on one or several independent stores."""
    renews = each_incarnation("renews_as_answered", renewals, clients=True)
    return [*lock_audits(store_on_disk), DRIFT_MARGIN, ANSWERS_MATCH_KEYS, enters_in_time(), renews]
