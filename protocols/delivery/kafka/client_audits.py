"""The audit of a client's requests and their responses. A history shows these mistakes only as aborts and timeouts."""

from __future__ import annotations

import msgspec

from ...audit import Turn
from ...consensus.raft.messages import Done
from ...node import Context
from ...requests import Write
from .client import Client
from .messages import OFFSETS, AddPartitions, Address, Batch, EndTxn, InitProducerId, Request, Response

_request = msgspec.msgpack.Decoder(Request).decode
_response = msgspec.msgpack.Decoder(Response).decode


class Conversation:
    """What one incarnation of a client has asked its Raft clients for, and what the brokers have responded."""

    def __init__(self, node: Client) -> None:
        self.node = node
        self.number = node.cluster.number  # of the last request or sleep that was looked at
        self.turn = -1
        self.unanswered = 0  # operations
        self.asked: dict[int, Request | None] = {}  # by number; None for a fetch
        self.oldest: set[int] = set()  # the batches that were sent with no earlier one under way
        self.flying: dict[tuple[str, int, Address], set[int]] = {}  # sequence numbers without a final response
        self.owned: set[str] = set()  # transactional ids that it has no reason to take over again
        self.open: dict[str, int] = {}  # by transactional id: the last epoch that has begun
        self.fenced: set[str] = set()  # transactional ids whose last transaction was fenced

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """First the responses, and then the requests that they have led to."""
        if self.turn == ctx.turn:
            return None
        self.turn, cluster = ctx.turn, self.node.cluster
        self.unanswered += (turn.request is not None) - len(turn.replies)
        if len(self.node.started) > self.unanswered:
            return "starts an operation that it has reported as failed"
        done = getattr(turn.message, "message", None)
        if type(done) is Done:
            request = self.asked.pop(done.operation, None)
            if request is not None and isinstance(done.result, bytes):
                if problem := self._answered(ctx, request, _response(done.result), done.operation):
                    return problem
                self.oldest.discard(done.operation)
        elif cluster.number != self.number and turn.request is None and turn.timer != "wake":
            self._forget_given_up(ctx)
        if self.number == cluster.number:
            return None
        first, self.number = self.number + 1, cluster.number
        for number in range(first, cluster.number + 1):
            for _, client in cluster.groups.values():
                if (pending := client.pending.get(number)) is not None:
                    write = pending.requests[0]
                    request = self.asked[number] = _request(write.value) if isinstance(write, Write) else None
                    if request is not None and (problem := self._asks(ctx, request, number)):
                        return problem
        return None

    def _forget_given_up(self, ctx: Context) -> None:
        """A task whose fetch has timed out takes its transactional id over again."""
        for number in [number for number in self.asked if number not in self.node.cluster.waiting]:
            self.oldest.discard(number)
            if self.asked.pop(number) is None:
                self.owned &= {ctx.id}

    def _answered(self, ctx: Context, request: Request, response: Response, number: int) -> str | None:
        if isinstance(request, InitProducerId) and not response.error:
            self.owned.add(request.producer)
        elif isinstance(request, AddPartitions) and not response.error:
            self.open[request.producer] = request.epoch
        elif isinstance(request, (AddPartitions, Batch, EndTxn)) and response.error == "fenced":
            self.owned.discard(request.producer)
            self.fenced.add(request.producer)
        if not isinstance(request, Batch):
            return None
        batch = f"batch {request.sequence} of {request.producer}"
        if response.error == "out-of-order":
            return f"is told that {batch} is out of order, after all earlier ones" if number in self.oldest else None
        lane = request.producer, request.epoch, request.address
        self.flying[lane].discard(request.sequence)
        if not self.flying[lane]:
            del self.flying[lane]
        if response.error == "expired":
            if request.transactional or request.stamp > response.number:
                return f"is told that {batch} has expired, although it is transactional or new"
            if ctx.monotonic() + self.node.cluster.stamps.offset <= response.number:
                return "goes on with stamps that a partition refuses"
        return None

    def _asks(self, ctx: Context, request: Request, number: int) -> str | None:
        config = self.node.config
        if isinstance(request, InitProducerId):
            if request.producer in self.owned:
                return f"takes {request.producer} over although it holds that id"
            if request.producer != ctx.id and config.processing != "exactly-once":
                return f"takes {request.producer} over although processing={config.processing}"
        elif isinstance(request, AddPartitions):
            self.fenced.discard(request.producer)
        elif isinstance(request, EndTxn):
            if request.producer in self.fenced or self.open.get(request.producer) != request.epoch:
                return f"ends epoch {request.epoch} of {request.producer}, which was fenced"
        elif isinstance(request, Batch):
            if request.transactional and self.open.get(request.producer) != request.epoch:
                return f"writes in epoch {request.epoch} of {request.producer}, which has not begun"
            flying = self.flying.setdefault((request.producer, request.epoch, request.address), set())
            flying.add(request.sequence)
            if max(flying) - min(flying) >= config.in_flight:
                return f"has batches {min(flying)} and {max(flying)} under way, and in_flight is {config.in_flight}"
            if request.sequence == min(flying):
                self.oldest.add(number)
            topic, partition = request.address
            if topic == OFFSETS and request.records[0][1] == self.node.tasks[partition].tables[topic].get(partition, 0):
                return f"commits a round of task {partition} that has read nothing"
        return None
