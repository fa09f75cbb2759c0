"""A client that reads, works and writes without a lock; some ways need no read, or leave the work to the server."""

from __future__ import annotations

from collections import deque
from typing import Any, ClassVar

import msgspec

from ...node import SECOND, Context, Durable, Fail, Info, Node, Ok, Outcome, on, on_request, on_timer
from ...partitioning.ring import natural
from ...requests import Inspect, Update
from ...sessions import Evicted, Stamps
from ..guarded import guarding, place
from .config import Config
from .messages import Closed, Conflict, Counts, Load, Loaded, NotWriter, Store, Stored, total


class Session(msgspec.Struct):
    """A client's updates of one key.

    Attributes:
        queue: operations with their deadlines; the first is under way.
        name, sequence: the idempotency key of that one.
        pending: the request that awaits its reply.
        candidate: counts the candidates for a leased writer that were tried in vain.
    """

    queue: deque[tuple[int, int]]
    name: str = ""
    sequence: int = 0
    read: Counts = ()
    pending: Load | Store | None = None
    candidate: int = 0


class Client(Node):
    """One process, with one update of a key at a time."""

    messages: ClassVar[Any] = Loaded | Stored | Conflict | Closed | NotWriter | Evicted

    config: Config

    def start(self, ctx: Context, durable: Durable) -> None:
        """Boot with random request numbers, so that no reply to an earlier incarnation matches."""
        self.servers = tuple(sorted(ctx.bootstrap, key=natural))
        self.number = ctx.rng.getrandbits(48)
        self.stamps = Stamps(ctx)
        self.sessions: dict[str, Session] = {}
        self.inspections: dict[int, tuple[int, str, int]] = {}  # number -> operation, key, deadline

    @on_request(Update)
    def request(self, ctx: Context, operation: int, request: Update) -> None:
        """Begin, or queue behind our other updates of the key."""
        queue = self.sessions.setdefault(request.key, Session(deque())).queue
        queue.append((operation, ctx.monotonic() + round(self.config.operation_timeout_s * SECOND)))
        if len(queue) == 1:
            self.begin(ctx, request.key)

    @on_timer("begin")
    def begin(self, ctx: Context, key: str) -> None:
        """Make an attempt, if there is still time."""
        session = self.sessions[key]
        if ctx.monotonic() >= session.queue[0][1]:
            self._end(ctx, key, Fail("not written in time"))
        elif self.config.way in ("single-writer", "leased-writer"):
            self.write(ctx, key)
        elif self.config.way == "idempotent":
            ctx.set_timer("worked", round(self.config.work_s * SECOND), key)
        else:
            self.number += 1
            self._send(ctx, Load(key, self.number))

    def _server(self, key: str) -> str:
        """The key's store; or its presumed leased writer, which is one of the other servers if there are any."""
        store = guarding(key, self.servers)
        if self.config.way != "leased-writer":
            return store
        first = place(key, self.servers)
        others = [each for each in (*self.servers[first:], *self.servers[:first]) if each != store] or [store]
        return others[self.sessions[key].candidate % len(others)]

    def _send(self, ctx: Context, message: Load | Store) -> None:
        self.sessions[message.key].pending = message
        ctx.send(self._server(message.key), message)
        ctx.set_timer("answer", round(self.config.answer_s * SECOND), message.key)

    @on_timer("worked")
    def write(self, ctx: Context, key: str) -> None:
        """Send the update."""
        session = self.sessions[key]
        if not session.name:
            session.name, session.sequence = f"{ctx.id}.{ctx.rng.getrandbits(48):x}", 1
        self.number += 1
        ctx.attempt(session.queue[0][0])
        self._send(ctx, Store(key, self.number, session.name, session.sequence, session.read, self.stamps.next(ctx)))

    @on(Loaded, Stored, Conflict, Closed)
    def answered(self, ctx: Context, source: str, message: Loaded | Stored | Conflict | Closed) -> None:
        """Work after a read, end after a write, back off after a conflict."""
        if isinstance(message, Loaded) and message.number in self.inspections:
            ctx.cancel_timer("inspect", message.number)
            ctx.reply(self.inspections.pop(message.number)[0], Ok((None, total(message.counts), total(message.counts))))
            return
        key, session = message.key, self.sessions.get(message.key)
        if session is None or session.pending is None or session.pending.number != message.number:
            return
        session.pending = None
        ctx.cancel_timer("answer", key)
        if isinstance(message, Loaded):
            session.read = message.counts
            ctx.set_timer("worked", round(self.config.work_s * SECOND), key)
        elif isinstance(message, Stored):
            session.sequence += 1
            # No token; the value that the new one builds on; the value that it replaced.
            self._end(ctx, key, Ok((None, message.after - 1, message.before)))
        elif isinstance(message, Closed):
            session.name = ""
            ctx.attempt_failed(session.queue[0][0])
            self.write(ctx, key)
        else:
            ctx.mark("conflict")
            ctx.attempt_failed(session.queue[0][0])
            ctx.set_timer("begin", round(self.config.backoff_s * (0.5 + ctx.rng.random()) * SECOND), key)

    @on(NotWriter)
    def not_writer(self, ctx: Context, source: str, message: NotWriter) -> None:
        """Try the next candidate soon, with the same idempotency key."""
        key, session = message.key, self.sessions.get(message.key)
        if session and session.pending and session.pending.number == message.number and source == self._server(key):
            ctx.set_timer("answer", round(self.config.backoff_s * (0.5 + ctx.rng.random()) * SECOND), key)

    @on(Evicted)
    def evicted(self, ctx: Context, source: str, message: Evicted) -> None:
        """The server no longer knows whether it has applied the update."""
        self.stamps.catch_up(ctx, message)
        for key, session in self.sessions.items():
            if session.pending is not None and session.pending.number == message.number:
                session.name, session.pending = "", None
                ctx.cancel_timer("answer", key)
                self._end(ctx, key, Info("the server has evicted the session"))

    @on_timer("answer")
    def unanswered(self, ctx: Context, key: str) -> None:
        """Retry until the deadline."""
        session = self.sessions[key]
        message, session.pending = session.pending, None
        assert message is not None
        session.candidate += 1
        if ctx.monotonic() < session.queue[0][1]:
            self._send(ctx, message)
        elif isinstance(message, Store):
            session.name = ""  # the write may still arrive: the next one must not have its idempotency key
            self._end(ctx, key, Info("no answer in time"))
        else:
            self._end(ctx, key, Fail("not read in time"))

    @on_request(Inspect)
    def inspection(self, ctx: Context, operation: int, request: Inspect) -> None:
        """Read a counter."""
        self.number += 1
        deadline = ctx.monotonic() + round(self.config.operation_timeout_s * SECOND)
        self.inspections[self.number] = (operation, request.key, deadline)
        self.inspect_again(ctx, self.number)

    @on_timer("inspect")
    def inspect_again(self, ctx: Context, number: int) -> None:
        """Ask until the deadline."""
        operation, key, deadline = self.inspections[number]
        if ctx.monotonic() < deadline:
            ctx.send(guarding(key, self.servers), Load(key, number))
            ctx.set_timer("inspect", round(self.config.answer_s * SECOND), number)
        else:
            del self.inspections[number]
            ctx.reply(operation, Fail("not read in time"))

    def _end(self, ctx: Context, key: str, outcome: Outcome) -> None:
        queue = self.sessions[key].queue
        ctx.reply(queue.popleft()[0], outcome)
        if queue:
            ctx.set_timer("begin", 0, key)
