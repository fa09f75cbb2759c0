"""Audits of how a PBFT replica catches up: checkpoints, state transfers, and what is asked for and sent again."""

from __future__ import annotations

from typing import Any

from ...audit import Turn
from ...node import Context
from .audits_ordering import exceeds_liars, is_quorum
from .core import BACKUP, PRIMARY, Core
from .messages import (
    NULL,
    Body,
    Checkpoint,
    Commit,
    Fetch,
    NewView,
    Prepare,
    PrePrepare,
    Request,
    State,
    Status,
    ViewChange,
)


def _sent(turn: Turn, kind: type, to: str | None = None) -> list[Any]:
    return [sent for each, sent in turn.sends if type(sent) is kind and to in (None, each)]


def _other_holders(ctx: Context, node: Core, number: int, digest: bytes) -> int:
    return sum(name != ctx.id and held.get(number) == digest for name, held in node.vouched.items())


def _offers(ctx: Context, node: Core, beyond: int) -> set[tuple[int, bytes]]:
    """The states after that number which a correct replica has named."""
    named = [each for held in node.vouched.values() for each in held.items() if each[0] > beyond]
    return {each for each in named if exceeds_liars(ctx, named.count(each))}


class Watermarks:
    """A checkpoint is stable when a quorum has named it, and then nothing older is kept. A state needs f + 1."""

    def __init__(self, node: Core) -> None:
        self.node = node
        self.stable: int | None = None
        self.executed = node.executed
        self.vouched: dict[str, list[int]] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the turn against what the previous one left."""
        node, message, problem = self.node, turn.message, None
        if node.silent:
            return None
        kind = type(message)
        if kind is Checkpoint and turn.source in ctx.bootstrap:
            problem = self._noted(turn.source or "", message)
        elif kind is Fetch and len(_sent(turn, State)) != (message.sequence in node.snapshots):
            problem = f"does not send its state after number {message.sequence} exactly if it holds it"
        elif kind is State:
            number = message.snapshot.sequence
            vouched = exceeds_liars(ctx, _other_holders(ctx, node, number, message.snapshot.digest()))
            if (node.executed > self.executed or bool(turn.sends)) != (vouched and number > self.executed):
                problem = f"does not take over state {number} exactly if it is later and f + 1 replicas have named it"
        if kind in (Checkpoint, ViewChange, NewView) or turn.timer == "patience":
            self.vouched = {name: list(held) for name, held in node.vouched.items()}
        if node.stable != self.stable:
            problem = problem or self._moved(ctx)
        self.stable, self.executed = node.stable, node.executed
        return problem

    def _noted(self, source: str, message: Checkpoint) -> str | None:
        before, config = self.vouched.get(source, []), self.node.config
        if message.sequence > (self.stable or 0):
            room = 2 + config.window // config.checkpoint_interval
            before = [*(each for each in before if each != message.sequence), message.sequence][-room:]
        if list(self.node.vouched[source]) != before:
            return f"does not keep exactly the latest checkpoints that {source} has named above its low watermark"
        return None

    def _moved(self, ctx: Context) -> str | None:
        node = self.node
        if min(node.checkpoints) < node.stable:
            return f"keeps a state from before its stable checkpoint {node.stable}"
        if self.stable is None:
            return None  # a boot; a primary that was left behind may have proposed below its watermark before
        if any(number <= node.stable for table in (node.accepted, node.prepared, node.slots) for number in table):
            return f"keeps votes from before its stable checkpoint {node.stable}"
        holders = 1 + _other_holders(ctx, node, node.stable, node.checkpoints[node.stable])
        if not is_quorum(ctx, holders):
            return f"takes checkpoint {node.stable} for stable, which {holders} replicas have named"
        return None


class Repetition:
    """A replica asks exactly while something is unfinished and nothing moves, and is told exactly what it lacks."""

    def __init__(self, node: Core) -> None:
        self.node = node
        self.repeating, self.progress = node.repeating, node.progress

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the turn against what the previous one left."""
        node, problem = self.node, None
        if node.silent:
            return None
        if turn.timer == "repeat":
            problem = self._timer(ctx) or self._asks(ctx, turn)
        elif self.repeating and node.progress is not self.progress:
            problem = "puts off a repetition that is pending"
        elif not node.repeating and (node.waiting or not node.active):
            problem = "has unfinished work and no timer to repeat it"
        elif type(turn.message) is Status and turn.source in ctx.bootstrap:
            problem = self._answers(turn)
        self.repeating, self.progress = node.repeating, node.progress
        return problem

    def _timer(self, ctx: Context) -> str | None:
        node = self.node
        later = (slot for number, slot in node.slots.items() if number > node.executed)
        proposed = any(slot.digest or exceeds_liars(ctx, len(slot.prepares)) for slot in later)
        if node.repeating != bool(not node.active or node.waiting or proposed or _offers(ctx, node, node.stable)):
            return "goes on asking with nothing unfinished" if node.repeating else "stops asking with work unfinished"
        return None

    def _asks(self, ctx: Context, turn: Turn) -> str | None:
        node, most = self.node, self.node.config.repeat_batches
        if self.progress != (node.view, node.active, node.executed, node.stable):
            return "repeats itself although it makes progress" if turn.sends else None
        offers = _offers(ctx, node, node.executed)
        fetched = [
            (sent.sequence, node.vouched[to].get(sent.sequence)) for to, sent in turn.sends if type(sent) is Fetch
        ]
        if fetched != sorted(offers)[-1:]:
            return "does not fetch the latest state that f + 1 replicas have named from one of them"
        other = next((name for name in ctx.bootstrap if name != ctx.id), None)
        if other is None:
            return None
        if len(_sent(turn, Status if node.active else ViewChange, other)) != 1:
            return "makes no progress and does not ask the others"
        if not node.active:
            return None
        slots = sorted(node.slots.items())
        lacking = [
            number
            for number, slot in slots
            if (slot.decided and slot.decided_batch is None) or (slot.digest and slot.batch is None)
        ]
        wanted = _sent(turn, Status, other)[0].lacking
        if [each.sequence for each in wanted] != lacking[:most] or not all(each.digest for each in wanted):
            return "does not ask for exactly the first batches that it lacks"
        following = [number for number, _ in slots if number > node.executed][:most] if node.role == PRIMARY else []
        proposed = [number for number in following if node.slots[number].batch is not None]
        if [each.sequence for each in _sent(turn, PrePrepare, other)] != proposed:
            return "does not repeat exactly its next proposals"
        oldest = next(iter(node.waiting.values()), None)
        if len(_sent(turn, Request)) != (node.role == BACKUP and oldest is not None and not oldest.ordered):
            return "does not forward its oldest request exactly if the primary has not ordered it"
        return None

    def _answers(self, turn: Turn) -> str | None:
        node, asked, most = self.node, turn.message, self.node.config.repeat_batches
        held = [
            wanted.sequence
            for wanted in asked.lacking[:most]
            if wanted.digest in (NULL, *(each.digest for each in node.accepted.get(wanted.sequence, ())))
        ]
        if [each.sequence for each in _sent(turn, Body)] != held:
            return f"does not send {turn.source} exactly the batches that it lacks"
        if {each.sequence for each in _sent(turn, Checkpoint)} != {n for n in node.checkpoints if n > asked.stable}:
            return f"does not name exactly the checkpoints that are new to {turn.source}"
        if node.active and len(_sent(turn, NewView)) != (asked.view < node.view):
            return f"does not send its NewView exactly if {turn.source} is in an earlier view"
        lacked = sorted(n for n, slot in node.slots.items() if n > asked.executed and slot.batch is not None)
        lacked = lacked if node.active and asked.view == node.view else []
        if [each.sequence for each in _sent(turn, PrePrepare)] != lacked[: most * (node.role == PRIMARY)]:
            return f"does not repeat exactly the next proposals that {turn.source} lacks"
        voted = {each.sequence for kind in (Prepare, Commit) for sent in _sent(turn, kind) for each in sent.choices}
        return None if voted.issubset(lacked) else f"repeats votes that {turn.source} has no use for"
