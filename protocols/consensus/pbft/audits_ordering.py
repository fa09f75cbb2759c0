"""Audits of PBFT's normal case: who votes and how often, what waits, the watermarks, and a client's retries."""

from __future__ import annotations

from itertools import islice
from typing import Any

from ...audit import Turn
from ...common_audits import Check
from ...node import SECOND, Context
from .client import Client
from .core import BACKUP, PRIMARY, Core, Slot
from .messages import Body, Checkpoint, Commit, Prepare, PrePrepare, Reply, Request, digest, encode

PHASES = (PrePrepare, Prepare, Commit)


def is_quorum(ctx: Context, count: int) -> bool:
    """Whether any two sets of this size share a replica that does not lie."""
    return 2 * count - len(ctx.bootstrap) > (len(ctx.bootstrap) - 1) // 3


def exceeds_liars(ctx: Context, count: int) -> bool:
    """Whether so many replicas include one that does not lie."""
    return 3 * count >= len(ctx.bootstrap)


def _is_from_client(ctx: Context, request: Request) -> bool:
    signer = request.command.session.partition(".")[0]
    return signer not in ctx.bootstrap and ctx.verify(signer, encode(request.command), request.signature)


def _is_executed(node: Core, key: tuple[str, int]) -> bool:
    return key[0] in node.machine.sessions and key[1] <= node.machine.sessions[key[0]][0]


def keeps_role(node: Core, ctx: Context, turn: Turn) -> str | None:
    """Only a primary proposes, only a backup prepares, and a replica without its disk neither speaks nor listens."""
    if node.silent:
        listens = node.waiting or node.changes or node.early or any(node.vouched.values())
        return "takes part again, although it has lost its disk" if turn.sends or listens else None
    for _, sent in turn.sends:
        kind = type(sent)
        if kind in PHASES:
            if not node.active or sent.view != node.view or (kind is PrePrepare and node.role != PRIMARY):
                return f"sends a {kind.__name__} of view {sent.view} as {node.role} in view {node.view}"
            if kind is not PrePrepare and (not sent.choices or (kind is Prepare and node.role == PRIMARY)):
                return f"sends a {kind.__name__} that is empty or is not for a {node.role} to send"
        elif kind is Checkpoint and sent.sequence % node.config.checkpoint_interval:
            return f"has a checkpoint at number {sent.sequence}, where no interval ends"
    if node.queue and node.role == BACKUP:
        return "queues requests for ordering, although it is a backup"
    return None


class Votes:
    """In each phase a replica votes once per number and view, and it counts its vote only when that is on disk."""

    def __init__(self, node: Core) -> None:
        self.node = node
        self.certified = node.certified
        self.stable = node.stable
        self.done: dict[tuple[int, str], Slot] = {}  # a slot lasts for one view

    def _repeats(self, number: int, step: str) -> bool:
        slot = self.node.slots.get(number)
        if slot is None:
            return False
        before, self.done[number, step] = self.done.get((number, step)), slot
        return before is slot

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Look at this turn's votes and certificates."""
        node = self.node
        if node.stable != self.stable:
            self.stable = node.stable
            self.done = {key: slot for key, slot in self.done.items() if key[0] > node.stable}
        fresh, self.certified = node.certified - self.certified, node.certified
        for each in islice(reversed(node.certificates), fresh) if fresh else ():
            if self._repeats(each.sequence, "committed" if each.committed else "prepared"):
                return f"has the same certificate for number {each.sequence} twice"
        for cast, vote in reversed(node.unsynced):
            if cast != ctx.turn:
                break
            if not vote.choices:
                return "casts a vote for nothing"
            for choice in vote.choices if type(vote) is Prepare else ():
                if self._repeats(choice.sequence, "accepted"):
                    return f"accepts number {choice.sequence} twice in view {node.view}"
                slot = node.slots.get(choice.sequence)
                if slot is not None and ctx.id in slot.prepares:
                    return f"counts its vote on number {choice.sequence} before it is on disk"
                if slot is not None and node.role == BACKUP and node.primary not in slot.prepares:
                    return f"does not count the proposal of number {choice.sequence} as the primary's vote"
        return None


class Arrivals:
    """What a request, a proposal, a vote or a batch may change, and what it must."""

    def __init__(self, node: Core) -> None:
        self.node = node
        self.waiting = self.queued = self.executed = self.certified = self.unsynced = 0
        self.early: dict[str, int] = {}
        self.slots: dict[int, Slot] | None = None

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the turn against what the previous one left."""
        node, kind, problem = self.node, type(turn.message), None
        if node.silent:
            return None
        if kind is Request:
            problem = self._request(ctx, turn)
        elif kind in PHASES and turn.source in ctx.bootstrap:
            problem = self._phase(ctx, turn.source or "", turn.message)
        elif kind is Body:
            problem = self._body(turn.message)
        if len(node.waiting) > self.waiting and node.executed == self.executed:
            problem = problem or self._newly_waiting()
        if node.executed < self.executed:
            problem = f"has gone back from number {self.executed} to {node.executed}"
        if node.slots is not self.slots:
            self.slots, self.early = node.slots, {source: len(kept) for source, kept in node.early.items()}
        self.waiting, self.queued, self.executed = len(node.waiting), len(node.queue), node.executed
        self.certified, self.unsynced = node.certified, len(node.unsynced)
        return problem

    def _newly_waiting(self) -> str | None:
        node = self.node
        key, newest = next(reversed(node.waiting.items()))
        done = _is_executed(node, key)
        if not done and node.slots is not self.slots:  # the view has just begun; reads leave no trace in a session
            later = (slot.batch or () for number, slot in node.slots.items() if number > node.executed)
            done = not any(newest.request in batch for batch in later)
        return f"waits for a request of {key[0]} that it has executed" if done else None

    def _request(self, ctx: Context, turn: Turn) -> str | None:
        node, command = self.node, turn.message.command
        key, new = (command.session, command.sequence), len(node.waiting) > self.waiting
        if _is_executed(node, key):
            if [type(sent) for _, sent in turn.sends] != [Reply] * (node.machine.sessions[key[0]][0] == key[1]):
                return f"does not answer exactly the last executed request of {key[0]} again"
            return None
        forwards = new and node.role == BACKUP and turn.source not in ctx.bootstrap
        if list(turn.sends) != [(node.primary, turn.message)] * forwards:
            return f"{'does not forward' if forwards else 'forwards'} a request from {turn.source}"
        if len(node.queue) - self.queued != (new and node.role == PRIMARY):
            return f"does not queue a request of {key[0]} exactly if it is new and this replica is the primary"
        return None

    def _phase(self, ctx: Context, source: str, message: Any) -> str | None:
        node, name = self.node, type(message).__name__
        ahead = (message.view, True) > (node.view, node.active)
        before, kept = self.early.get(source, 0), len(node.early.get(source, ()))
        self.early[source] = kept
        if kept != min(before + ahead, node.config.max_early):
            return f"keeps {kept} early messages of {source} after a {name} of view {message.view}, {before} before"
        if not node.active:
            voted = (node.certified, len(node.unsynced)) != (self.certified, self.unsynced)
            return f"acted on a {name} between two views" if voted else None
        proposal = type(message) is PrePrepare
        for each in (message,) if proposal else message.choices:
            beyond = each.sequence > max(node.stable + node.config.window, node.inherited)
            if (beyond or (each.sequence <= node.stable and node.role == BACKUP)) and each.sequence in node.slots:
                return f"keeps votes on number {each.sequence}, which is outside its watermarks"
        if proposal and len(node.unsynced) > self.unsynced:
            if source != node.primary or not all(_is_from_client(ctx, request) for request in message.batch):
                return f"accepts number {message.sequence}, which the primary or a client has not asked for"
            for request in message.batch if message.sequence > node.executed == self.executed else ():
                key = request.command.session, request.command.sequence
                if not _is_executed(node, key) and not (key in node.waiting and node.waiting[key].ordered):
                    return f"does not wait for a request of {key[0]} that it has accepted"
        return None

    def _body(self, message: Body) -> str | None:
        node, slot = self.node, self.node.slots.get(message.sequence)
        if slot is None or not node.active:
            return None
        if len(node.unsynced) > self.unsynced and message.sequence > node.inherited:
            return f"accepts number {message.sequence} without a proposal"
        if slot.decided_batch is not None and digest(slot.decided_batch) != slot.decided:
            return f"takes a batch for number {message.sequence} that was not committed"
        name = digest(message.batch)
        if (slot.digest == name and slot.batch is None) or (slot.decided == name and slot.decided_batch is None):
            return f"ignores the batch of number {message.sequence}, which it lacks"
        return None


def retries_in_time(node: Client) -> Check:
    """A request goes to the primary alone, and then to all at intervals that double. A broken connection may hasten
    the first retry only."""
    retry, timeout = round(node.config.retry_s * SECOND), round(node.config.operation_timeout_s * SECOND)
    keys: dict[int, tuple[str, int]] = {}
    waits: dict[tuple[str, int], tuple[int, int]] = {}  # request -> when it was last sent, and its retries so far
    broken = -1  # when a connection last broke

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal broken
        for operation in turn.replies:
            waits.pop(keys.pop(operation, ("", 0)), None)
        if turn.message is not None:
            return None
        now = ctx.monotonic()
        asked = {(sent.command.session, sent.command.sequence) for _, sent in turn.sends}
        if turn.request is not None:
            for key in asked:
                keys[turn.request[0]], waits[key] = key, (now, 0)
                if len(turn.sends) != (1 if retry < timeout else len(ctx.bootstrap)):
                    return f"sends a new request to {len(turn.sends)} replicas"
        elif not turn.timer:
            broken = now
        else:
            for key in asked & waits.keys():
                last, retries = waits[key]
                waits[key] = now, retries + 1
                if now - last < retry * min(2**retries, 8) and (retries or broken < last):
                    return f"sends retry {retries + 1} of a request too early"
        return None

    return check
