"""A client that goes through any server, and carries the largest timestamp that it was told of."""

from __future__ import annotations

from typing import Any, ClassVar

import msgspec

from ...node import SECOND, Context, Durable, Fail, Info, Node, Ok, on, on_request, on_timer
from ...requests import Read, Write
from ...requests.snapshots import Extend, Snapshot
from ...sessions import Evicted, Stamps
from .config import ClientConfig
from .messages import Done, Get, Put


class Pending(msgspec.Struct):
    """An operation under way; ``gateway``: the index of the first server asked; ``sent``: when it was last tried."""

    operation: int
    message: Get | Put
    several: bool
    gateway: int
    deadline: int
    sent: int = 0
    tries: int = 0


class Client(Node):
    """One client; its own wall clock plays no part in timestamps."""

    messages: ClassVar[Any] = Done | Evicted
    stored: ClassVar[dict[str, Any]] = {"token": int}

    config: ClientConfig

    def start(self, ctx: Context, durable: Durable) -> None:
        """The token survives a crash, so that the client never goes back behind what it has seen."""
        self.token: int = durable.get("token", 0)
        drawn = ctx.rng.getrandbits(64)
        self.session = f"{ctx.id}.{drawn:016x}"
        self.stamps = Stamps(ctx)
        self.pending: dict[int, Pending] = {}
        self.number = drawn >> 16  # a refusal names no session, and must not match a request of a later incarnation
        self.round_trip = 0

    @on_request(Read, Write, Snapshot, Extend)
    def request(self, ctx: Context, operation: int, request: Read | Write | Snapshot | Extend) -> None:
        """Send it to a random server, as a load balancer would."""
        self.number = number = self.number + 1
        message: Get | Put
        if isinstance(request, Write | Extend):
            oldest, extends = next(iter(self.pending), number), isinstance(request, Extend)
            stamp = self.stamps.next(ctx)
            message = Put(self.session, number, oldest, request.key, request.value, extends, self.token, stamp)
            ctx.attempt(operation)
        else:
            keys = request.keys if isinstance(request, Snapshot) else (request.key,)
            message = Get(self.session, number, keys, self.token)
        deadline = ctx.monotonic() + round(self.config.operation_timeout_s * SECOND)
        gateway = ctx.rng.randrange(len(ctx.bootstrap))
        self.pending[number] = Pending(operation, message, isinstance(request, Snapshot), gateway, deadline)
        self.retry(ctx, number)

    @on_timer("retry")
    def retry(self, ctx: Context, number: int) -> None:
        """Try the next server, with backoff and up to a round trip of jitter, until the deadline."""
        pending = self.pending[number]
        left = pending.deadline - ctx.monotonic()
        if left <= 0:
            del self.pending[number]
            ctx.reply(pending.operation, (Fail if isinstance(pending.message, Get) else Info)("no answer in time"))
            return
        ctx.send(ctx.bootstrap[(pending.gateway + pending.tries) % len(ctx.bootstrap)], pending.message)
        backoff = round(self.config.retry_s * SECOND) << pending.tries
        ctx.set_timer("retry", min(left, backoff + ctx.rng.randrange(self.round_trip + 1)), number)
        pending.sent = ctx.monotonic()
        pending.tries += 1

    @on(Evicted)
    def evicted(self, ctx: Context, source: str, message: Evicted) -> None:
        """The key's owner no longer knows whether it has made the write."""
        self.stamps.catch_up(ctx, message)
        if (pending := self.pending.pop(message.number, None)) is not None:
            ctx.cancel_timer("retry", message.number)
            ctx.reply(pending.operation, Info("the server has evicted the session"))

    @on(Done)
    def done(self, ctx: Context, source: str, message: Done) -> None:
        """The first answer counts."""
        if message.session != self.session or (pending := self.pending.pop(message.number, None)) is None:
            return
        ctx.cancel_timer("retry", message.number)
        self.round_trip = ctx.monotonic() - pending.sent
        if message.token > self.token:
            self.token = message.token
            ctx.persist("token", self.token)
        ctx.reply(pending.operation, Ok(message.values if pending.several else next(iter(message.values), None)))
