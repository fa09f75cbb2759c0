"""Audits of EPaxos's checkpoints, state transfers and pages, and of what a replica without its disk says."""

from __future__ import annotations

from itertools import islice, pairwise
from typing import Any

from ...audit import Turn
from ...node import SECOND, Context
from ..clients import Redirect
from .audits_instances import parts_of
from .messages import Bundle, Deps, Executed, GetStates, Gone, PrepareOK, States, Status, weigh
from .transfer import TRIES, Transfer


def _weight(part: Any) -> int:
    return weigh(part.known.command if type(part) is PrepareOK else getattr(part, "command", None))


def sends_well(node: Transfer, ctx: Context, turn: Turn) -> str | None:
    """Messages share a page while they fit. A replica without its disk only turns others away."""
    if not turn.sends or node.n == 1:
        return None
    for to, sent in turn.sends:
        if to == ctx.id:
            return f"sends a {type(sent).__name__} to itself"
        if node.silent and any(type(part) is not Redirect and part != Executed(()) for part in parts_of(sent)):
            return f"sends a {type(sent).__name__}, although it has lost its disk"
        if type(sent) is Bundle and (len(sent.parts) < 2 or sum(map(_weight, sent.parts)) > node.config.page_bytes):
            return f"sends a bundle of {len(sent.parts)} messages, which is too few or exceeds page_bytes"
    if turn.message is None and not turn.timer:
        for (to, page), (then, following) in pairwise(turn.sends):
            if to == then and sum(map(_weight, (*parts_of(page), parts_of(following)[0]))) <= node.config.page_bytes:
                return f"sends {to} two messages that fit into one page"
    return None


class Checkpoints:
    """A checkpoint comes when it is due, puts the keys on disk, and forgets what all have, except during a transfer."""

    def __init__(self, node: Transfer) -> None:
        self.node = node
        self.executed = self.lent_until = 0
        self.saved, self.owed, self.forgotten = node.saved, node.owed, node.forgotten
        self.reports: dict[str | None, Deps] = {}  # empty: that replica has lost its disk
        self.idle = False

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the turn against what the previous one left."""
        node, problem = self.node, None
        if node.silent:
            return None
        if turn.timer == "checkpoint":
            problem = self._checkpoint(ctx)
        elif turn.timer == "look" and self.idle and node.looking:
            problem = "keeps a timer although no instance is open"
        elif type(turn.message) is GetStates:
            self.lent_until = ctx.monotonic() + (round(node.config.recovery_s * SECOND) << TRIES)
        for part in parts_of(turn.message):
            if type(part) is Executed and self.reports.get(turn.source) != ():
                self.reports[turn.source] = part.numbers
        self.saved, self.owed, self.forgotten, self.idle = node.saved, node.owed, node.forgotten, not node.open
        return problem

    def _checkpoint(self, ctx: Context) -> str | None:
        node = self.node
        fresh, self.executed = node.execution.order.length - self.executed, node.execution.order.length
        if fresh < node.config.checkpoint_instances:
            return f"makes a checkpoint after {fresh} instances"
        for name, key in islice(node.execution.keys.items(), 50):
            stored = ctx.read(f"key:{name}")
            if stored is None or stored.writes != key.writes:
                return f"does not have key {name} on disk after a checkpoint"
            if bool(key.machine.sessions) != bool(key.writes):  # only a write leaves a session
                return f"miscounts the writes of key {name}, by which a state transfer finds the later state"
        if ctx.monotonic() < self.lent_until:
            return None if node.forgotten == self.forgotten else "forgets instances during a state transfer"
        due = [self.owed]
        if len(self.reports) == node.n - 1:
            due.append(tuple(map(min, zip(self.saved, *filter(None, self.reports.values()), strict=True))))
        if any(have < need for upto in due for have, need in zip(node.forgotten, upto, strict=True)):
            return "keeps instances that all replicas have saved, or more than trailing_instances"
        return None


class Transfers:
    """One transfer at a time, only when needed, page by page from one replica, with a bounded number of tries."""

    def __init__(self, node: Transfer) -> None:
        self.node = node
        self.asked: tuple[str, GetStates] | None = None
        self.tries = 0
        self.forgotten: Deps = ()  # by the sender, as of the pages so far
        self.upto, self.execution = tuple(node.execution.upto), node.execution

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the turn against what the previous one left."""
        node, message, problem = self.node, turn.message, None
        if node.silent:
            return None
        asks = [each for each in turn.sends if type(each[1]) is GetStates]
        if type(message) is GetStates:
            problem = self._page(message, turn.sends[0][1])
        elif type(message) is States:
            problem = self._arrived(turn, [sent.after for _, sent in asks])
        elif turn.timer == "states":
            if len(asks) != (self.asked is not None and self.tries < TRIES):
                problem = f"does not ask for a page exactly {TRIES} times"
        elif gone := [part.numbers for part in parts_of(message) if type(part) is Gone]:
            may, must = (
                self.asked is None and any(any(map(int.__gt__, numbers, upto)) for numbers in gone)
                for upto in (self.upto, node.execution.upto)
            )
            if not must <= len(asks) <= may:
                problem = "does not begin a state transfer exactly if it lacks what is forgotten and has none under way"
        if asks:
            self.asked, self.tries = asks[-1], self.tries + 1 if turn.timer else 1
        if node.arrival is None:
            self.asked = None
        else:
            self.forgotten = node.arrival.forgotten
        self.upto, self.execution = tuple(node.execution.upto), node.execution
        return problem

    def _arrived(self, turn: Turn, asks: list[Any]) -> str | None:
        page, took_over = turn.message, self.node.execution is not self.execution
        if self.asked != (turn.source, GetStates(page.after)):
            right = not asks and not took_over
        elif page.after is not None and page.forgotten != self.forgotten:
            right = asks == [None] and not took_over
        else:
            right = took_over if page.done else not took_over and len(asks) == 1 and asks != [None]
        return None if right else f"does not use a page of {turn.source} exactly if it continues the transfer"

    def _page(self, asked: GetStates, page: States) -> str | None:
        node, after = self.node, asked.after
        sizes = [100 + len(state.machine) for _, state in page.keys]
        sizes += [weigh(known.command) for _, known in page.instances]
        if sum(sizes[:-1]) > node.config.page_bytes or not (page.done or sum(sizes) > node.config.page_bytes):
            return "does not end a page of states at page_bytes"
        keys = (
            []
            if isinstance(after, tuple)
            else sorted(key for key in node.execution.keys if after is None or key > after)
        )
        decided = sorted(
            instance
            for instance, known in node.instances.items()
            if known.status is Status.COMMITTED and (not isinstance(after, tuple) or instance > after)
        )
        sent, rest = [each[0] for each in (*page.keys, *page.instances)], [*keys, *decided]
        if sent != (rest if page.done else rest[: len(sent)]):
            return "sends a page that does not continue its keys and decisions in order"
        return None
