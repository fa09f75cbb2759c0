"""The audit of a replica: what it answers to other servers, and which background work it does."""

from __future__ import annotations

from ...audit import Turn
from ...node import SECOND, Context
from ...overdue import Overdue
from . import items
from .ledgers import holds
from .messages import Answer, Compare, Differ, Exchange, HandedOff, Query, Replicate
from .server import Server

ANSWERED = frozenset({Query, HandedOff, Compare, Differ, Exchange})
"""The messages of other servers that :func:`answers` judges, besides a ``Replicate`` for a stand-in."""


class Background:
    """Each background task runs if, and only if, its parameters ask for it. Only old hints expire."""

    def __init__(self, node: Server) -> None:
        self.node, config = node, node.config
        self.intervals = {
            "handoff": config.hint_interval_s if config.hints or config.sloppy else 0,
            "compare": config.anti_entropy_s if len(node.servers) > 1 else 0,
            "remove": config.grace_s / 4 if config.conflict == "lww" else 0,
        }
        self.timers = {name: Overdue() for name, interval in self.intervals.items() if interval}
        self.hinted = node.hinted
        # No hint is older than this.
        self.oldest = min((hint.at for kept in node.hints.values() for hint in kept.values()), default=0)

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the timer that fired."""
        node = self.node
        hinted, self.hinted = self.hinted, node.hinted
        if node.hinted > hinted:
            self.oldest = min(self.oldest, ctx.wall()) if hinted else ctx.wall()
        if not turn.timer:
            return None
        if turn.timer in self.intervals and turn.timer not in self.timers:
            return f"runs its {turn.timer} timer, which should be off"
        if turn.timer == "handoff" and node.hinted < hinted and ctx.wall() - self.oldest <= node.config.hint_life:
            return "drops a hint that is neither delivered nor too old"
        for name, timer in self.timers.items():
            if name == turn.timer or timer.due is None:
                timer.expect(ctx, 1.5 * self.intervals[name] * SECOND)
            elif timer.missed(ctx, turn):
                return f"does not run its {name} timer"
        return None


def answers(ctx: Context, node: Server, turn: Turn) -> str | None:
    """A replica answers what it was asked, acknowledges only hints that it keeps, and exchanges only what differs."""
    message, kind = turn.message, type(turn.message)
    if turn.source == ctx.id:
        return f"{ctx.id} sent itself a {kind.__name__}"
    sent = turn.sends[0][1] if turn.sends else None
    if kind is Query:
        right = sent is None if node.identity.joining else _reports(node, message, sent)
    elif kind is Replicate and message.stands_for:
        hint = node.hints.get(message.stands_for, {}).get(message.key)
        if hint is None:
            right = sent is None and node.hinted >= node.config.max_hints
        else:
            right = sent is not None and holds(node.config.conflict, hint.item, message.item)
    elif kind is HandedOff:
        hint = node.hints.get(turn.source or "", {}).get(message.key)
        right = hint is None or items.digest(hint.item) != message.digest
    elif kind is Compare and sent is not None:
        right = bool(sent.leaves if type(sent) is Differ else sent.nodes and sent.level < node.config.tree_depth)
    elif kind is Differ and sent is not None:
        theirs = {key: digest for _, keys in message.leaves for key, digest in keys}
        right = bool(sent.items) and all(items.digest(item) != theirs.get(key, 0) for key, item in sent.items)
    elif kind is Exchange:
        more = tuple((key, node.store[key]) for key, item in message.items if node.store.get(key, item) != item)
        right = sent == (Exchange(more, False) if more and message.back else None)
    else:
        return None
    return None if right else f"{ctx.id} mishandles a {kind.__name__} from {turn.source}, and answers {sent!r:.120}"


def _reports(node: Server, query: Query, answer: Answer | None) -> bool:
    """Whether the answer is the item, or its digest. A stand-in's includes its hints."""
    if answer is None or answer.full == query.digest or (query.digest and not node.config.digests):
        return False
    if not query.hints:
        return not answer.full or answer.item == node.store.get(query.key)
    hints = [kept[query.key].item for kept in node.hints.values() if query.key in kept]
    return not hints or answer.item is not None
