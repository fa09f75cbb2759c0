"""Audits of PBFT's view changes: when a replica leaves a view, what it reports, and what the next begins with."""

from __future__ import annotations

from collections.abc import Sequence

from ...audit import Turn
from ...node import Context
from .audits_ordering import exceeds_liars, is_quorum
from .core import PRIMARY, Core
from .messages import NULL, Body, NewView, PrePrepare, ViewChange, Vote


def _by_number(votes: Sequence[Vote]) -> dict[int, list[Vote]]:
    table: dict[int, list[Vote]] = {}
    for vote in votes:
        table.setdefault(vote.sequence, []).append(vote)
    return table


def _unjustified(ctx: Context, node: Core, changes: Sequence[ViewChange]) -> str | None:
    """What a view has begun with that does not follow from its view changes (thesis, figure 3-3)."""
    usable = [
        held.sequence
        for held in dict.fromkeys(each for change in changes for each in change.checkpoints)
        if exceeds_liars(ctx, sum(held in change.checkpoints for change in changes))
        and is_quorum(ctx, sum(change.stable <= held.sequence for change in changes))
    ]
    if not usable:
        return "no checkpoint that enough replicas hold"
    base = max(usable)
    prepared = [_by_number(change.prepared) for change in changes]
    accepted = [_by_number(change.accepted) for change in changes]
    last = max([base, *(number for table in prepared for number in table if number <= base + node.config.window)])
    if node.inherited != last:
        return f"the numbers up to {node.inherited}, and not up to {last}"
    for number in range(max(base, node.stable) + 1, last + 1):
        slot = node.slots[number]
        reports = [table.get(number, []) for table, each in zip(prepared, changes, strict=True) if each.stable < number]
        justified = slot.digest == NULL and is_quorum(ctx, reports.count([]))
        for view in sorted({vote.view for table in prepared for vote in table.get(number, ())}):
            claim = Vote(number, view, slot.digest)
            against = sum(any(vote.view >= view and vote != claim for vote in votes) for votes in reports)
            since = sum(
                any(vote.view >= view and vote.digest == slot.digest for vote in table.get(number, ()))
                for table in accepted
            )
            justified = justified or (is_quorum(ctx, len(reports) - against) and exceeds_liars(ctx, since))
        if not justified:
            return f"a batch as number {number} that too few replicas support"
        if slot.batch is None and slot.digest in (NULL, *(each.digest for each in node.accepted.get(number, ()))):
            return f"number {number}, whose batch it has and does not accept"
    return None


class ViewChanges:
    """Views only rise, each is opened once and as a quorum's reports require, and the right request is timed."""

    def __init__(self, node: Core) -> None:
        self.node = node
        self.standing, self.slots, self.served = (node.view, node.active), node.slots, node.served
        self.changes: dict[str, ViewChange] = {}
        self.reported: set[tuple[int, bytes]] = set()  # as accepted, in its last view change
        self.fixed: dict[int, bytes] = {}  # what the view began with

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the turn against what the previous one left."""
        node, kind = self.node, type(turn.message)
        if node.silent:
            return None
        problem = self._timed(ctx)
        if (node.view, node.active) < self.standing:
            problem = f"has gone back to view {node.view}"
        elif node.slots is not self.slots:
            problem = problem or self._opened(ctx)
        elif kind is PrePrepare or kind is Body:
            number = turn.message.sequence
            if number in self.fixed and number in node.slots and node.slots[number].digest != self.fixed[number]:
                problem = f"accepts another batch as number {number} than its view began with"
        if kind is ViewChange:
            problem = problem or self._gathered(ctx, turn)
        if node.view != self.standing[0] and turn.sends and type(turn.sends[0][1]) is ViewChange:
            problem = problem or self._reports(turn.sends[0][1])
        self.standing, self.slots, self.served = (node.view, node.active), node.slots, node.served
        return problem

    def _timed(self, ctx: Context) -> str | None:
        node = self.node
        if node.active and node.watched != next(iter(node.waiting), None):
            return "does not time the request that has waited longest"
        if not node.active and (ctx.id not in node.changes or node.changes[ctx.id].view < node.view):
            return f"waits for view {node.view} and has not asked for it"
        ready = node.primary == ctx.id and node.executed >= node.inherited
        if node.served != self.served and not ready:
            return f"reports that it serves view {node.view} before it does"
        if ready and node.role == PRIMARY and node.served != node.view:
            return f"does not report that it serves view {node.view}"
        return None

    def _opened(self, ctx: Context) -> str | None:
        node, opening = self.node, self.node.new_view
        if (node.view, True) == self.standing or opening is None or opening.view != node.view:
            return f"opens view {node.view} again, or without a NewView"
        voters = {
            each.replica
            for each in opening.changes
            if each.view == node.view and ctx.verify(each.replica, each.payload(), each.signature)
        }
        if len(voters) < len(opening.changes) or not is_quorum(ctx, len(voters)):
            return f"enters view {node.view} with valid view changes of {len(voters)} replicas"
        if not ctx.verify(ctx.bootstrap[node.view % len(ctx.bootstrap)], opening.payload(), opening.signature):
            return f"enters view {node.view}, which its primary has not opened"
        if any(number <= node.stable for number in node.slots):
            return f"begins view {node.view} below its low watermark"
        self.fixed = {number: slot.digest for number, slot in node.slots.items() if slot.digest}
        wrong = _unjustified(ctx, node, opening.changes)
        return wrong and f"begins view {node.view} with {wrong}"

    def _gathered(self, ctx: Context, turn: Turn) -> str | None:
        node, change = self.node, turn.message
        before, self.changes = self.changes.get(change.replica), dict(node.changes)
        if change.replica not in ctx.bootstrap or change.replica == ctx.id:
            return None
        known = node.changes.get(change.replica)
        if (change.view, True) <= self.standing and self.standing[1]:
            if [type(sent) for _, sent in turn.sends] != [NewView] * (node.view > 0):
                return f"does not show {turn.source} how view {node.view} began"
            return None
        if before is not None and before.view >= change.view:
            return None if known is before else f"replaces the view change of {change.replica} by one that is no later"
        if known is not change:
            authentic = ctx.verify(change.replica, change.payload(), change.signature)
            return f"ignores a view change of {change.replica}" if authentic else None
        views = [each.view for each in node.changes.values()]
        if exceeds_liars(ctx, sum(view > node.view for view in views)):
            return f"stays in view {node.view}, which a correct replica has left"
        gone = sum(view >= node.view for view in views)
        if node.view > self.standing[0] and not exceeds_liars(ctx, gone - 1):
            return f"follows {gone - 1} replicas to view {node.view}, all of which may lie"
        if not node.active and node.watched is None and is_quorum(ctx, gone):
            return f"does not time view {node.view}, for which a quorum has left"
        return None

    def _reports(self, change: ViewChange) -> str | None:
        latest = {(vote.sequence, vote.digest): vote.view for vote in change.accepted}
        before, self.reported = self.reported, set(latest)
        if len(latest) < len(change.accepted) or any(each[0] > change.stable for each in before - self.reported):
            return "does not report each batch that it has accepted exactly once"
        if any(latest.get((vote.sequence, vote.digest), -1) < vote.view for vote in change.prepared):
            return "reports a batch as prepared that it had not accepted"
        return None
