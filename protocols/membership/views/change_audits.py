"""Audits of a view change: what a server answers, when it prepares a view, and when it proposes and installs one."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Turn, each_incarnation, is_majority
from ...common_audits import Check
from ...node import SECOND, Context
from .group import Change, Group
from .messages import Accept, Accepting, Ack, Decide, Hello, Nack, Order, Prepare, Promise, Promised


def _flush(node: Group, hasty: int) -> int:
    """``flush_s``, doubled for each change in a row that left out a server that is not suspected."""
    return round(node.config.flush_s * SECOND) << min(hasty, 8)


def _patience(node: Group, hasty: int) -> int:
    """How long one phase of a ballot may take."""
    return 6 * node.config.period + _flush(node, hasty)


def _answer(node: Group, message: Any, promised: Promised) -> type | None:
    """The server that is behind is told the view or asks for it. Otherwise the rules of the flush and synod apply."""
    kind = type(message)
    if kind in (Hello, Order):
        view = message.view
    elif node.silent:
        return None
    else:
        view = (message.number if kind is Prepare else message.decision.number) - 1
    if view < node.view.number:
        return Decide
    if kind is Hello:
        return None
    if view > node.view.number:
        return Hello
    if kind is Order:
        return Ack if node.inside and promised.number <= view else None
    if promised.number == view + 1 and promised.ballot > message.ballot:
        return Nack
    return Promise if kind is Prepare else Accepting


def _content(node: Group, sent: Any) -> str | None:
    if type(sent) is Decide:
        decision, view = sent.decision, node.view
        if decision.end != max(view.end, node.base.index) or (decision.end == view.end and decision.tail != view.tail):
            return f"announces view {view.number} without its tail or its latest snapshot"
    elif type(sent) in (Promise, Accepting) and node.promised != Promised(sent.number, sent.ballot):
        return f"takes part in a ballot for view {sent.number} that it has not promised"
    if type(sent) is Promise:
        accepted = node.accepted if node.accepted and node.accepted.decision.number == sent.number else None
        if (sent.accepted, sent.last) != (accepted, node.last if node.inside else -1):
            return f"does not report what it has accepted and received before view {sent.number}"
    return None


def _answers(node: Group) -> Check:
    """Each request gets its one answer. A server leaves time for another's ballot, and is idle without its disk."""
    before = node.promised, node.pause

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (promised, pause), before = before, (node.promised, node.pause)
        if node.silent and turn.timer:
            return "has lost its disk and runs timers"
        if type(turn.message) not in (Order, Hello, Prepare, Accept):
            return None
        expected = _answer(node, turn.message, promised)
        if [type(sent) for _, sent in turn.sends] != ([expected] if expected else []):
            names = ", ".join(type(sent).__name__ for _, sent in turn.sends) or "nothing"
            return f"answers the {type(turn.message).__name__} from {turn.source} with {names}"
        if expected is Promise:
            if turn.source == ctx.id and node.pause != pause:
                return "delays its next ballot because of its own"
            if turn.source != ctx.id and node.pause < ctx.monotonic() + _patience(node, node.hasty):
                return f"leaves no time for the ballot of {turn.source}"
        return _content(node, turn.sends[0][1]) if expected else None

    return check


class _Preparing:
    """A member prepares a view exactly if it has a reason and trusts a majority, after the members before it.

    It repeats a phase to the servers that have not answered, until the phase has had its time or meets a higher ballot.
    """

    def __init__(self, node: Group) -> None:
        self.node = node
        self.view = node.view
        self.change: Change | None = None
        self.deadline = 0
        self.joiners: dict[str, int] = {}
        self.wanted: int | None = None

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        node, message, problem = self.node, turn.message, None
        if node.view is not self.view:
            self.view, self.joiners, self.wanted = node.view, {}, None
        elif turn.timer == "tick":
            problem = self._tick(ctx, turn)
        elif type(message) is Hello and turn.source:
            if message.view == node.view.number and turn.source not in node.view.members:
                self.joiners[turn.source] = ctx.monotonic()
            if node.outside.get(turn.source) not in (None, self.joiners.get(turn.source)):
                problem = f"wants to take in {turn.source}, which has not asked to join view {node.view.number}"
        elif type(message) is Nack and self.change is not None:
            beaten = message.number == node.view.number + 1 and self.change.ballot < message.ballot
            if beaten != (node.change is None):
                problem = "goes on after a higher ballot" if beaten else "gives up its ballot for a stale Nack"
        self.change = node.change
        if node.change is not None:
            self.deadline = node.change.since + _patience(node, node.hasty)
        return problem

    def _has_reason(self, ctx: Context) -> bool:
        node, now = self.node, ctx.monotonic()
        if node.stopped or not node.down.isdisjoint(node.view.members):
            return True
        asking = any(now < at + 3 * node.config.period for name, at in self.joiners.items() if name not in node.down)
        return asking and now > node.installed + round(node.config.rejoin_s * SECOND)

    def _tick(self, ctx: Context, turn: Turn) -> str | None:
        node, now, change = self.node, ctx.monotonic(), self.change
        asked = [(name, type(sent)) for name, sent in turn.sends if type(sent) in (Prepare, Accept)]
        if not (node.inside and self._has_reason(ctx) and is_majority(ctx, set(ctx.bootstrap) - node.down)):
            self.wanted = None
            return "prepares a view without a reason, a majority or being a member" if asked else None
        if self.wanted is None:
            self.wanted = now
        if change is None:
            ahead = [name for name in node.view.members if name < ctx.id and name not in node.down]
            due = now >= node.pause and now - self.wanted >= 4 * node.config.period * len(ahead)
            if due != bool(asked):
                return "does not prepare a view in its turn" if due else "prepares a view before its turn"
        elif node.change is not (change if now < self.deadline else None):
            return "does not give up its ballot exactly when a phase has had its time"
        elif any(name in (change.promises if kind is Prepare else change.accepting) for name, kind in asked):
            return "asks a server again that has answered"
        return None


def _proposes(node: Group) -> Check:
    """A ballot has one proposal, after promises of the proposer and a majority. It waits ``flush_s`` for the rest."""
    before = node.change, False, 0, node.hasty

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (earlier, proposed, since, hasty), change, message = before, node.change, turn.message
        before = change, bool(change and change.decision), change.since if change else 0, node.hasty
        if change is None or change is not earlier:
            return None
        if proposed:
            return "proposes again after a late promise" if type(message) is Promise and turn.sends else None
        counted = type(message) is Promise and (message.number, message.ballot) == (node.view.number + 1, change.ballot)
        if not counted and change.decision is None:
            return None
        promises = change.promises
        complete = all(name in promises or name in node.down for name in ctx.bootstrap)
        waited = ctx.monotonic() >= since + _flush(node, hasty)
        ready = ctx.id in promises and is_majority(ctx, promises) and (complete or waited)
        if ready != (change.decision is not None):
            return f"{'does not propose' if ready else 'proposes'} a view with the promises of {sorted(promises)}"
        if (
            ready
            and not any(each.accepted for each in promises.values())
            and node.hasty != (0 if complete else hasty + 1)
        ):
            return "does not lengthen its flush exactly when it has left out a server that it trusts"
        return None

    return check


def _installs(node: Group) -> Check:
    """A view is installed once, on a majority's acceptance or on news of it. Members that can go on take no state."""
    before = node.view, node.change, node.machine, node.entries, node.delivered
    accepted: set[str | None] = set()

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (view, change, machine, entries, delivered), message, new = before, turn.message, node.view
        before = new, node.change, node.machine, node.entries, node.delivered
        decided = False
        if type(message) is Accepting and change is not None and change.decision is not None:
            if (message.number, message.ballot) == (view.number + 1, change.ballot):
                accepted.add(turn.source)
                decided = 2 * len(accepted) > len(ctx.bootstrap)
        elif type(message) is Decide:
            decided = message.decision.number > view.number and not node.silent
        if node.change is not change:
            accepted.clear()
        if decided != (new is not view):
            return "does not install a view that is decided" if decided else f"installs view {new.number} without cause"
        if decided and new.number == view.number + 1 and ctx.id in view.members and ctx.id in new.members:
            have = {entry.index for entry in (*entries, *new.tail)}
            if node.machine is not machine and have.issuperset(range(delivered + 1, new.end + 1)):
                return f"takes the state of view {new.number} instead of delivering the messages before it"
        return None

    return check


def change_audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        each_incarnation("answers_fit_the_view", _answers),
        each_incarnation("prepares_in_turn", _Preparing),
        each_incarnation("proposes_after_flush", _proposes),
        each_incarnation("installs_what_is_decided", _installs),
    ]
