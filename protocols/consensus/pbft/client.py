"""The client: it signs what it wants, and believes what f + 1 replicas say (4.1)."""

from __future__ import annotations

from typing import Any, ClassVar

from ...deadlines import Deadlines
from ...eviction import Numbering, Refused
from ...node import SECOND, Context, Durable, Fail, Node, Ok, on, on_disconnect, on_request, on_timer
from ...requests import Cas, Read, Write
from ...statemachine import Command
from .config import ClientConfig
from .messages import Reply, Request, encode
from .quorum import faults, primary


class Asked:
    """An operation under way; looked at again when it is ``due`` (ns), given up at ``deadline``.

    ``replies``: of each replica the last.
    """

    __slots__ = ("deadline", "due", "operation", "replies", "request", "retries")

    def __init__(self, operation: int, request: Request, deadline: int) -> None:
        self.operation = operation
        self.request = request
        self.deadline = deadline
        self.due = 0
        self.retries = 0
        self.replies: dict[str, Reply] = {}


class Client(Node):
    """One client; it may have many operations under way, each with a session of its own."""

    messages: ClassVar[Any] = Reply

    config: ClientConfig

    def start(self, ctx: Context, durable: Durable) -> None:
        """A client remembers nothing: after a crash its sessions are new, and old operations stay unanswered."""
        self.faults = faults(len(ctx.bootstrap))
        self.view = 0
        self.broken: dict[str, int] = {}  # when the connection broke, of replicas that have not been heard since
        self.asked: dict[int, Asked] = {}
        self.sessions: dict[str, Asked] = {}  # with an operation under way
        self.idle: list[tuple[str, int]] = []  # without one, and their last numbers
        self.numbering = Numbering()
        self.deadlines = Deadlines("retry")
        self.retry = round(self.config.retry_s * SECOND)
        self.patience = round(self.config.operation_timeout_s * SECOND)

    @on_request(Read, Write, Cas)
    def request(self, ctx: Context, operation: int, request: Read | Write | Cas) -> None:
        """Sign it, so that no replica can make up or change what a client wants, and ask the primary."""
        session, last = self.idle.pop() if self.idle else (f"{ctx.id}.{ctx.rng.getrandbits(64):016x}", 0)
        command = Command(session, self.numbering.after(ctx, last), request)
        now = ctx.monotonic()
        asked = Asked(operation, Request(command, ctx.sign(encode(command))), now + self.patience)
        self.asked[operation] = self.sessions[session] = asked
        ctx.attempt(operation)
        leader = primary(self.view, ctx.bootstrap)
        if self.retry < self.patience and leader not in self.broken:
            ctx.send(leader, asked.request)
        else:  # the backups must learn that the primary ignores it: no retry will tell them, or it is probably dead
            ctx.broadcast(asked.request)
        self._look(ctx, asked, now + self.retry, now)

    def _look(self, ctx: Context, asked: Asked, due: int, now: int) -> None:
        asked.due = min(due, asked.deadline)
        self.deadlines.add(ctx, asked.operation, asked.due, now)

    @on(Reply)
    def reply(self, ctx: Context, source: str, message: Reply) -> None:
        """With f + 1 equal results one is from a correct replica, which has executed what a quorum committed."""
        if source in self.broken and ctx.monotonic() >= self.broken[source] + self.retry:
            del self.broken[source]  # an earlier reply may have been under way when it died
        asked = self.sessions.get(message.session)
        if asked is None or asked.request.command.sequence != message.sequence or source not in ctx.bootstrap:
            return
        asked.replies[source] = message
        result = message.result
        # Replicas that refuse different copies of a request may name different numbers.
        refused = [each.result.latest for each in asked.replies.values() if isinstance(each.result, Refused)]
        if len(refused) > self.faults:
            del self.asked[asked.operation], self.sessions[message.session]
            self.numbering.refused(ctx, asked.operation, min(refused))  # a liar cannot raise the lowest
        if isinstance(result, Refused):
            return
        equal = [each for each in asked.replies.values() if each.result == result]
        if len(equal) <= self.faults:
            return
        self.view = min(each.view for each in equal)
        del self.asked[asked.operation], self.sessions[message.session]
        self.idle.append((message.session, message.sequence))
        ctx.reply(asked.operation, Ok(result))

    @on_timer("retry")
    def retry_timeout(self, ctx: Context, key: Any) -> None:
        """Ask everybody for what is due: backups hand it on, and watch what the primary does with it."""
        now = ctx.monotonic()
        for due, operation in self.deadlines.due(ctx, now):
            asked = self.asked.get(operation)
            if asked is None or asked.due != due:
                continue  # answered, or put off
            if now >= asked.deadline:
                del self.asked[operation], self.sessions[asked.request.command.session]
                ctx.reply(operation, Fail("no f + 1 equal replies in time"))  # the runtime knows that it may happen
                continue
            asked.retries += 1
            ctx.attempt(operation)
            ctx.broadcast(asked.request)
            self._look(ctx, asked, now + (self.retry << min(asked.retries, 3)), now)

    @on_disconnect
    def disconnected(self, ctx: Context, peer: str) -> None:
        """Whoever we asked is probably dead, if it was the primary: ask everybody, soon and not all at once."""
        now = self.broken[peer] = ctx.monotonic()
        if peer != primary(self.view, ctx.bootstrap):
            return
        for asked in self.asked.values():
            if not asked.retries:
                self._look(ctx, asked, now + int(ctx.rng.random() * self.retry / 10), now)
