"""Audits of what is buffered, retransmitted, proposed and logged. Most such mistakes cost only time or space."""

from __future__ import annotations

from collections import deque

import msgspec

from ..audit import Turn
from ..common_audits import Check
from ..consensus.raft.server import LEADER
from ..node import SECOND, Context
from ..requests import Write
from .client import Client
from .consensus import Consensus
from .messages import Acknowledge, Data, Done, Message, Propose, Submit
from .orders import Timestamps
from .server import Server

_batch = msgspec.msgpack.Decoder(tuple[Message, ...]).decode


class Buffered:
    """A stable message is discarded for good, a rank is never lost, and only a full buffer refuses broadcasts."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.size, self.sent = len(node.buffer.messages), node.sent
        self.ranked: set[tuple[str, int]] = set()

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Look at the messages that the turn was about."""
        buffer, message = self.node.buffer, turn.message
        size, sent, self.size, self.sent = self.size, self.sent, len(buffer.messages), self.node.sent
        if type(message) is Submit:
            full = size >= self.node.config.max_buffer
            if self.sent > sent if full else (turn.source, Done(message.operation, False)) in turn.sends:
                return f"{'accepts' if full else 'refuses'} a broadcast with {size} messages in its buffer"
        elif type(message) is Data:
            for each in message.messages:
                if (held := buffer.messages.get(key := (each.sender, each.number))) is None:
                    continue
                if each.number <= buffer.stable[each.sender]:
                    return f"stores {each.name} again, which is stable"
                if held.rank:
                    self.ranked.add(key)
                elif each.rank or key in self.ranked:
                    return f"has lost the rank of {each.name}"
        elif turn.timer == "acknowledge":
            if len(self.ranked) > 2 * self.size:
                self.ranked = {key for key in self.ranked if key in buffer.messages}
            for sender, stable in buffer.stable.items():
                if all(each[sender] > stable for each in buffer.acknowledged.values()):
                    return f"keeps message {stable + 1} of {sender}, which all members have acknowledged"
        return None


class Retransmissions:
    """An acknowledgement gets what it lacks after ``retransmit_s``, in a window that grows only with progress."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.times: dict[str, int] = {}  # of the last retransmission to each member
        # By member and sender, of the last retransmission: what was acknowledged, its length, and its limit.
        self.last: dict[tuple[str, str], tuple[int, int, int]] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the answer to an acknowledgement with the buffer."""
        if type(turn.message) is not Acknowledge or (member := turn.source) is None:
            return None
        buffer, config, now = self.node.buffer, self.node.config, ctx.monotonic()
        due = now - round(config.retransmit_s * SECOND)
        if member in self.times and self.times[member] > due:
            return f"retransmits to {member} twice within retransmit_s" if turn.sends else None
        numbers: dict[str, list[int]] = {}
        for _, data in turn.sends:
            self.times[member] = now
            if len(data.messages) > config.repair_chunk:
                return f"retransmits {len(data.messages)} messages in one, and repair_chunk is {config.repair_chunk}"
            for each in data.messages:
                numbers.setdefault(each.sender, []).append(each.number)
        for sender, count in buffer.acknowledged[member].items():
            length = len(sent := numbers.get(sender, []))
            before, previous, limit = self.last.get((member, sender), (0, 0, config.repair_window))
            if count > before:
                limit = max(config.repair_window, 2 * previous)
            if length < limit and buffer.arrived.get((sender, count + length + 1), (now + 1,))[0] <= due:
                return f"does not retransmit message {count + length + 1} of {sender}, which {member} lacks"
            if not sent:
                continue
            self.last[member, sender] = count, length, limit
            if length > limit:
                return f"retransmits {length} messages of {sender} to {member}, and the window is {limit}"
            if any(buffer.arrived[sender, number][0] > due for number in sent):
                return f"retransmits a message of {sender} that arrived less than retransmit_s ago"
        return None


class Proposals:
    """No proposal is empty or made for a message that is already ordered."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.clock = 0
        self.end: int | None = None  # of Raft's log after the last turn
        self.appended: dict[str, tuple[int, int]] = {}  # by sender: the term and the number of its last message

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Only two of the orders make proposals."""
        order = self.node.order
        if type(order) is Timestamps:
            return self._timestamps(ctx, turn, order)
        return self._batches(ctx, turn, order) if type(order) is Consensus else None

    def _timestamps(self, ctx: Context, turn: Turn, order: Timestamps) -> str | None:
        clock, self.clock = self.clock, order.clock
        if order.clock < clock:
            return f"sets its logical clock back from {clock} to {order.clock}"
        if type(turn.message) is Data and any(sent == Propose(()) for _, sent in turn.sends):
            return "sends a proposal without timestamps"
        for number, _ in turn.message.timestamps if type(turn.message) is Propose else ():
            held = self.node.buffer.messages.get((ctx.id, number))
            if number in order.proposals and (held is None or held.rank):
                return f"collects proposals for its message {number}, whose timestamp is final"
        return None

    def _batches(self, ctx: Context, turn: Turn, order: Consensus) -> str | None:
        raft, buffer = order.log, self.node.buffer
        end, self.end = self.end, raft.log.last
        if end is None or self.end <= end:
            return None
        if raft.role != LEADER:
            return "appends to the log although it does not lead" if type(turn.message) in (Data, Submit) else None
        for entry in raft.log.entries[max(0, end - raft.log.base) :]:
            if not isinstance(write := entry.command.request, Write):
                continue
            if not raft.term_committed:
                return "appends a batch before it knows what earlier terms have committed"
            if not (batch := _batch(write.value)):
                return "appends an empty batch"
            for each in batch:
                if self.appended.get(each.sender, (0, 0)) >= (entry.term, each.number):
                    return f"appends {each.name} twice in term {entry.term}"
                self.appended[each.sender] = entry.term, each.number
                if each.sender == ctx.id and buffer.arrived[each.sender, each.number][1] > buffer.synced:
                    return f"replicates its own message {each.name} before that is on disk"
        return None


class EventLog:
    """Every event is logged. It is removed once it is on disk and has therefore left the member, and not before."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.offset: int | None = None  # the end of the log, less the events that the member's counters imply
        self.ends: deque[tuple[int, int]] = deque()  # at each tick: the turn of the last event, and its index
        self.durable = 0  # the last index that is known to be on disk
        self.due = 0  # the index up to which the next tick has to compact

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Look at the log at boot and after each tick."""
        if self.offset is not None and turn.timer != "acknowledge":
            return None
        node, log = self.node, ctx.read_log("events")
        end = log.first + len(log) - 1
        offset = end - node.sent - sum(node.buffer.delivered.values())
        if self.offset is None:
            self.offset, self.durable = offset, end
            return None
        if offset != self.offset:
            return f"has not logged {self.offset - offset} of its events"
        self.ends.append((node.wrote, end))
        while self.ends and self.ends[0][0] <= node.buffer.synced:
            self.durable = self.ends.popleft()[1]
        if log.first - 1 > self.durable:
            return f"has removed event {log.first - 1} from its log before that was on disk"
        if log.first <= self.due:
            return f"keeps event {self.due} in its log, which was on disk one stability_s ago"
        self.due = 0 if self.ends else end
        return None


def failover(node: Client) -> Check:
    """A client moves to the next member after a timeout, once for all operations that it had sent to the same one."""
    member = node.member
    sent_to: dict[int, int] = {}

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal member
        if turn.request is not None:
            sent_to[turn.request[0]] = member
            expected = ctx.bootstrap[member % len(ctx.bootstrap)]
            if any(to != expected for to, _ in turn.sends):
                return f"does not send operation {turn.request[0]} to {expected}, as its timeouts so far ask"
        for operation in turn.replies:
            if sent_to.pop(operation, None) == member and turn.timer == "timeout":
                member += 1
        return None

    return check
