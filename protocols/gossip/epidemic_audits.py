"""Audits of what replicas take up and tell. Convergence cannot show these mistakes: anti-entropy makes up for them."""

from __future__ import annotations

from collections.abc import Iterable

from ..audit import Turn, is_unlikely
from ..node import Context
from .messages import AskRumors, AskState, Do, Item, Rumors, State, Useless
from .server import Server


class _Table:
    """A copy of a replica's items as of its last turn, and the round in which each was learnt in this incarnation."""

    def __init__(self, node: Server) -> None:
        self.node, self.config = node, node.config
        self.items = dict(node.items)
        self.learnt: dict[str, int] = {}

    def round(self, ctx: Context) -> int:
        """The number of the present round."""
        return ctx.monotonic() // self.config.period

    def contacts(self, ctx: Context) -> int:
        """How many replicas a round or an exchange of states reaches."""
        return min(self.config.fanout, len(ctx.bootstrap) - 1)

    def tellable(self, ctx: Context, keys: Iterable[str]) -> set[Item]:
        """The items of these keys, but in synchronised rounds not those that were learnt in this one."""
        now = self.round(ctx)
        return {self.items[key] for key in keys if not self.config.synchronised or self.learnt.get(key, -1) < now}

    def update(self, ctx: Context, turn: Turn) -> list[str]:
        """Copy what the turn may have changed, and return the keys that were learnt or dropped."""
        message = turn.message
        if type(message) is Rumors or type(message) is State:
            keys = [item.key for item in message.items]
        else:
            keys = [message.request.key] if type(message) is Do else [turn.key] if turn.timer == "forget" else []
        changed = [key for key in keys if self.node.items.get(key) is not self.items.get(key)]
        for key in changed:
            if key in self.node.items:
                self.items[key], self.learnt[key] = self.node.items[key], self.round(ctx)
            else:
                del self.items[key]
        return changed


class Merges(_Table):
    """The newer version wins, states are complete, and feedback names exactly the rumors that were known."""

    def __init__(self, node: Server) -> None:
        super().__init__(node)
        self.forgotten = node.forgotten

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare a turn's messages with the items before it."""
        message, config = turn.message, self.config
        if turn.timer == "compare" and len({to for to, _ in turn.sends}) != self.contacts(ctx):
            return f"compares with {len(turn.sends)} replicas, although fanout={config.fanout}"
        if turn.timer == "compare" or type(message) in (State, AskState):
            for _, sent in turn.sends:
                if type(sent) is State and set(sent.items) != self.tellable(ctx, self.items):
                    return "sends a state that differs from what it knew"
        if type(message) is Rumors or type(message) is State:
            for item in message.items:
                if self.node.items.get(item.key) != self._merged(ctx, item):
                    return f"does not merge version {item.version} of {item.key} correctly"
        news = set(self.update(ctx, turn))
        if type(message) is Rumors:
            known = [item.key for item in message.items if item.key not in news]
            if config.synchronised:
                known = [key for key in known if self.learnt.get(key, -1) < message.round]
            feedback = [(turn.source, Useless(message.round, tuple(known)))] * (config.loses_interest == "feedback")
            if list(turn.sends) != feedback:
                return f"does not answer the rumors of {turn.source} as loses_interest={config.loses_interest} asks"
        if self.node.forgotten < self.forgotten:
            return f"may give version {self.forgotten} out again, which it has forgotten"
        self.forgotten = self.node.forgotten
        return None

    def _merged(self, ctx: Context, item: Item) -> Item | None:
        """An old death certificate still deletes an item, but is not stored for a key that is unknown."""
        if (known := self.items.get(item.key)) is not None:
            return max(known, item, key=lambda each: (each.version, each.writer))
        return None if item.value is None and item.at + self.config.certificate < ctx.wall() else item


class Interest(_Table):
    """Hot rumors are told, and cool by the contacts that section 1.4 counts: after k, or with probability 1/k each."""

    def __init__(self, node: Server) -> None:
        super().__init__(node)
        self.hot: dict[str, int] = {}  # by key: useless contacts in a row
        self.needed: dict[str, bool] = {}  # (pull) by key told in this round: whether any asker needed it
        self.ticking = False
        self.tosses = self.cooled = 0

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Count the turn's contacts, and compare the result with the replica's hot rumors."""
        message, config, node = turn.message, self.config, self.node
        for key in self.update(ctx, turn):
            self.hot.pop(key, None)
            if key in self.items and config.rumors != "off" and len(ctx.bootstrap) > 1:
                self.hot[key] = 0
        was_ticking, self.ticking = self.ticking and turn.timer != "round", node.ticking
        if node.ticking and not was_ticking and not node.hot and config.rumors != "pull":
            return "schedules a round although it has no rumor to push"
        if turn.timer == "round":
            problem = self._pulls(ctx, turn) if config.rumors == "pull" else self._pushes(ctx, turn)
        elif type(message) is AskRumors:
            problem = self._answers(ctx, turn)
        elif type(message) is Useless:
            problem = self._feedback(message)
        else:
            return None
        if problem is None and node.hot != self.hot:
            return f"does not lose interest as loses_interest={config.loses_interest}, by={config.by} and k ask"
        return problem

    def _pushes(self, ctx: Context, turn: Turn) -> str | None:
        sends, contacts = turn.sends, self.contacts(ctx)
        if not self.hot:
            return "pushes although it has no hot rumor" if sends else None
        if not sends or type(sends[0][1]) is not Rumors or set(sends[0][1].items) != self.tellable(ctx, self.hot):
            return "does not push its hot rumors"
        if self.node.hot and len({to for to, _ in sends}) != contacts:
            return f"pushes to {len(sends)} replicas, although fanout={self.config.fanout}"
        return self._useless(list(self.hot), contacts) if self.config.loses_interest == "blind" else None

    def _pulls(self, ctx: Context, turn: Turn) -> str | None:
        if len({to for to, sent in turn.sends if type(sent) is AskRumors}) != self.contacts(ctx):
            return f"does not ask {self.contacts(ctx)} replicas for rumors"
        needed, self.needed = self.needed, {}
        self.hot.update((key, 0) for key in needed if needed[key] and key in self.hot)
        return self._useless([key for key in needed if not needed[key] and key in self.hot])

    def _answers(self, ctx: Context, turn: Turn) -> str | None:
        items = self.tellable(ctx, self.hot)
        if [set(sent.items) for _, sent in turn.sends] != [items] * bool(items):
            return f"does not answer {turn.source} with its hot rumors"
        if self.config.loses_interest == "blind":
            for item in items:
                self.needed.setdefault(item.key, False)
        return None

    def _feedback(self, message: Useless) -> str | None:
        known = set(message.known)
        told = [key for key in self.hot if self.learnt[key] < message.round]
        if self.config.rumors == "pull":
            self.needed.update({key: self.needed.get(key, False) or key not in known for key in told})
            return None
        self.hot.update((key, 0) for key in told if key not in known)
        return self._useless([key for key in self.hot if key in known])

    def _useless(self, keys: list[str], contacts: int = 1) -> str | None:
        """Count contacts against these rumors. The result of a coin is taken from the replica, and judged in bulk."""
        k, coin = self.config.k, self.config.by == "coin"
        for key in keys:
            self.hot[key] += 0 if coin else contacts
            cold = key not in self.node.hot if coin else self.hot[key] >= k
            if cold:
                del self.hot[key]
            if coin and contacts == 1:
                self.tosses += 1
                self.cooled += cold
        if coin and keys and is_unlikely(self.cooled, self.tosses, 1 / k):
            return f"lost interest after {self.cooled} of {self.tosses} useless contacts, although k={k}"
        return None
