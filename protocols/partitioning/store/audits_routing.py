"""Audits of an operation's way: whom a client asks, what it learns, and what a server answers."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from itertools import pairwise

from ...audit import Turn
from ...eviction import FLOOR
from ...node import Context
from ...requests import Read
from ...sessions import Evicted
from .client import Client
from .messages import FENCED, SERVES, Ask, Done, Elsewhere, Entry, Session
from .placing import position
from .server import Server


def answers(ctx: Context, node: Server, turn: Turn) -> str | None:
    """The owner answers. Any other server passes the operation on while it may, and otherwise names the owner."""
    ask, config = turn.message, node.config
    if node.silent:
        speaks = turn.sends and (ask is not None or turn.timer)
        return f"{ctx.id} has lost its disk and still sends messages" if speaks else None
    if type(ask) is not Ask:
        return None
    if node.counted and not config.report_s:
        return f"{ctx.id} counts operations although it sends no reports"
    known = node.table.find(position(ask.request.key, config.placement, config.partitions))
    state = node.holdings[known.partition].state if known.partition in node.holdings else ""
    asked = (ask.partition, ask.epoch)
    sent = turn.sends[0][1] if turn.sends else None
    if state == SERVES and node.holdings[known.partition].epoch == known.epoch and known.rank >= asked:
        right = type(sent) is _answer_to(ask, node.sessions[known.partition], done=type(sent) is Done)
        if type(sent) is Done:
            right = right and sent.entry == (known if not ask.hops and known.rank != asked else None)
    elif state == FENCED or known.server == ctx.id:
        right = sent == Elsewhere(ask.operation, None)
    elif ask.hops:
        right = type(sent) is Ask and sent.hops < ask.hops and turn.sends[0][0] == known.server
    else:
        right = sent == Elsewhere(ask.operation, known)
    return None if right else f"{ctx.id} answers {ask} with {sent}, and its table has {known}"


def _answer_to(ask: Ask, sessions: dict[str, Session], *, done: bool) -> type | None:
    """The type of the owner's answer, by the sessions after the turn; None if no answer fits them."""
    if type(ask.request) is Read:
        return Done
    last, floor = (sessions[name][1] if name in sessions else 0 for name in (ask.session, FLOOR))
    if ask.sequence <= floor:  # a command that is carried out may evict its own session
        return Done if done and not last else Evicted
    return Done if last == ask.sequence else type(None) if last > ask.sequence else None


def _ranks(entries: Sequence[Entry], positions: Sequence[str]) -> list[tuple[int, int]]:
    lows = [entry.low for entry in entries]
    return [entries[bisect_right(lows, at) - 1].rank for at in positions]


class Routing:
    """A client asks whom ``routing`` says, and its table has the newest entry that it was told of each position."""

    def __init__(self, node: Client) -> None:
        self.node = node
        self.entries = list(node.table.entries)  # after the last turn

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge what was asked and what was learned."""
        node, config, message = self.node, self.node.config, turn.message
        for place, (to, ask) in enumerate(turn.sends):
            if type(ask.request) is not Read and not ask.session:
                return f"sends operation {ask.operation} without a session"
            if config.routing == "client":
                owner = node.table.find(position(ask.request.key, config.placement, config.partitions)).server
                right = (to == owner) == (place == 0) and not ask.hops  # a retry may go to another server too
            else:
                right = ask.hops > 0 and (config.routing == "any" or to == node.proxy)
            if not right:
                return f"asks {to} with {ask.hops} hops, against routing={config.routing}"
        redirected = type(message) is Elsewhere and message.operation in node.pending
        if not (redirected or type(message) is Done):
            return None
        before = self.entries
        if message.entry is not None and (problem := self._learned(message.entry)):
            return problem
        if redirected and bool(turn.sends) != (self.entries is not before):
            return f"{'asks again at once' if turn.sends else 'waits'} after {message}"
        return None

    def _learned(self, told: Entry) -> str | None:
        """Replaces :attr:`entries` if the entry was news."""
        before, after = self.entries, self.node.table.entries
        if told in before and after == before:
            return None
        gaps = any(one.high != other.low or one.low >= other.low for one, other in pairwise(after))
        if gaps or after[0].low or after[-1].high:
            return f"has a table that does not cover each position once, after {told}"
        bounds = sorted({told.low, told.high, *(entry.low for entry in (*before, *after))})
        old, new = _ranks(before, bounds), _ranks(after, bounds)
        for at, was, rank in zip(bounds, old, new, strict=True):
            outside = at < told.low or "" < told.high <= at
            if rank != (was if outside else max(was, told.rank)):
                return f"has partition {rank[0]} in epoch {rank[1]} for position {at!r}, after {told}"
        if old != new:
            self.entries = list(after)
        return None
