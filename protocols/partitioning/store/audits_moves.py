"""Audits of what a server does with its partitions: it sends and receives chunks, reports, splits and merges."""

from __future__ import annotations

from bisect import bisect_left

from ...audit import Turn
from ...node import Context
from .coordinator import begins, ended_by
from .messages import FENCED, SERVES, Chunk, Give, Gone, Got, Load, Lost, Shape, Taken
from .placing import position
from .server import Server
from .shapes import SMALLEST


class _Attempt:
    """What the messages show of an attempt to move a partition: its last chunk, and how many pairs were sent."""

    def __init__(self, chunk: Chunk, total: int) -> None:
        self.chunk, self.total = chunk, total
        self.sent = 0
        self.acknowledged = False


class Sending:
    """A source sends one chunk per acknowledgement, fences when little is left, and leaves only what it has fenced."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.attempts: dict[int, _Attempt] = {}
        self.fenced = {at: held.epoch + 1 for at, held in node.holdings.items() if held.state == FENCED}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the turn's answer with what its message or timer calls for."""
        node, message = self.node, turn.message
        if (type(message) not in (Give, Got, Lost, Taken) and turn.timer != "pause") or node.silent:
            return None
        at = turn.key if turn.timer else (message.move if type(message) is Give else message).partition
        sent = turn.sends[0][1] if turn.sends else None
        due = self._due(at, message)
        did = "leaves" if type(sent) is Gone else ""
        if type(sent) is Chunk:
            did = "begins" if sent.number == 1 else "continues"
        if did != due:
            cause = message or "a pause"
            return f"{did or 'ignores'} the move of partition {at} on {cause}; a correct source {due or 'ignores'} it"
        if type(message) is Taken and did and node.table.find(node.holdings[at].low).rank < (at, message.epoch):
            return f"has left partition {at}, and its table does not say where it is"
        return self._cut(at, sent) if type(sent) is Chunk else None

    def _due(self, at: int, message: Give | Got | Lost | Taken | None) -> str:
        attempt, held = self.attempts.get(at), self.node.holdings.get(at)
        match message:
            case Give(move) if held is not None:
                if held.epoch >= move.epoch:
                    return "leaves"
                movable = held.state in (SERVES, FENCED) and held.epoch + 1 == move.epoch
                return "begins" if movable and attempt is None else ""
            case Taken(epoch=epoch) if self.fenced.get(at) == epoch:
                del self.fenced[at]
                self.attempts.pop(at, None)
                return "leaves"
            case Lost(attempt=number) if attempt is not None and attempt.chunk.attempt == number:
                return "begins"
            case Got() if attempt is not None and message == Got(at, attempt.chunk.attempt, attempt.chunk.number):
                repeated, attempt.acknowledged = attempt.acknowledged, True
                return "" if repeated or self.node.config.pause_s else "continues"
            case None if attempt is not None and attempt.acknowledged:
                return "continues"
        return ""

    def _cut(self, at: int, chunk: Chunk) -> str | None:
        node = self.node
        if chunk.number == 1:
            self.attempts[at] = _Attempt(chunk, len(node.data[at]))
        attempt, left = self.attempts[at], len(chunk.pairs) + len(node.outgoing[at].keys)
        far = left > node.config.catch_up and attempt.sent < 2 * attempt.total
        if chunk.last == (far or chunk.number == 1):
            return f"{'ends' if chunk.last else 'continues'} partition {at} in chunk {chunk.number}, {left} pairs left"
        attempt.chunk, attempt.acknowledged = chunk, False
        attempt.sent += len(chunk.pairs)
        if chunk.last:
            self.fenced[at] = chunk.epoch
        if (node.holdings[at].state == FENCED) != (at in self.fenced):
            return f"does not fence partition {at} together with its last chunk"
        return None


class Receiving:
    """A target takes the chunks of an attempt in order, and a repeated chunk does not set it back."""

    def __init__(self, node: Server) -> None:
        self.stored: dict[int, Got] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the answer to a chunk with the last acknowledgement."""
        chunk = turn.message
        if type(chunk) is not Chunk or not turn.sends or type(answer := turn.sends[0][1]) is Taken:
            return None
        got = self.stored.get(chunk.partition)
        has = got.number if got is not None and got.attempt == chunk.attempt else 0
        if chunk.number > has + 1:
            right = type(answer) is Lost
        else:
            self.stored[chunk.partition] = Got(chunk.partition, chunk.attempt, max(has, chunk.number))
            right = answer == self.stored[chunk.partition]
        return None if right else f"has stored {has} chunks, and answers chunk {chunk.number} with {answer}"


def shapes(ctx: Context, node: Server, turn: Turn) -> str | None:
    """A split or merge is carried out and confirmed, and a report names the boundary that halves each partition."""
    if type(turn.message) is Shape and not node.silent:
        shaping = turn.message.shaping
        possible = all(at in node.holdings and node.holdings[at].state == SERVES for at in ended_by(shaping))
        if possible or bool(turn.sends) != (begins(shaping) in node.holdings):
            return f"{ctx.id} does not carry out and confirm {shaping}"
    elif turn.timer == "report":
        for _, report in turn.sends:
            if wrong := [load for load in report.loads if not _halves(node, load)]:
                return f"{ctx.id} reports {wrong[0]}, whose boundary does not halve the partition"
    return None


def _halves(node: Server, load: Load) -> bool:
    """By operations if the partition is hot, otherwise by keys. Without a boundary, no position may be good enough."""
    config = node.config
    if 0 < config.split_rate < load.rate:
        points = sorted(node.samples.get(load.partition, ()))
        least = max(1, min(SMALLEST, len(points) // 2))
    else:
        points = sorted({position(key, config.placement, config.partitions) for key in node.data[load.partition]})
        least = 1

    def smaller_side(at: str) -> int:
        below = bisect_left(points, at)
        return min(below, len(points) - below)

    best = max(map(smaller_side, set(points)), default=0)
    return smaller_side(load.at) == best >= least if load.at else best < least
