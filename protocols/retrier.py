"""Retries for a new protocol's client: backoff with jitter, one server after the other, and a deadline.

:class:`Retrier` is a child that any node can host. :class:`RetryingClient` is a client that hosts one. The server has
to recognise a request that comes again; :mod:`protocols.sessions` helps with that.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, ClassVar

import msgspec

from .inward import Answered
from .node import SECOND, Context, Durable, Info, Node, Outcome, on, on_event, on_timer
from .parameters import Parameters, Seconds
from .sessions import Evicted, Stamps

Make = Callable[[int, int], Any]
"""(number, stamp) -> the message that every try sends. The answer must repeat the number."""


class RetrierConfig(Parameters, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Parameters of a client that retries.

    Attributes:
        retry_s: initial wait in seconds before an unanswered request is sent again. Doubles on each retry, and is
            extended by up to half at random.
        retry_cap_s: the wait between retries stops doubling at this many seconds.
        operation_timeout_s: seconds after which the client gives up on an operation; its outcome is then unknown.
    """

    retry_s: Seconds = 0.1
    retry_cap_s: Seconds = 1.0
    operation_timeout_s: Seconds = 5.0


class Transmit(msgspec.Struct, frozen=True):
    """The parent is to send this try. It sends in its own name, so the server needs no child."""

    operation: int
    to: str
    message: Any


class _Call(msgspec.Struct):
    operation: int
    servers: tuple[str, ...]
    message: Any
    deadline: int
    wait_s: float
    tries: int = 0


class Retrier(Node):
    """A child that emits :class:`Transmit` for each try of a call, and ``Answered`` exactly once at its end."""

    config: RetrierConfig

    def start(self, ctx: Context, durable: Durable) -> None:
        """Number calls from a random start, so that no answer to an earlier incarnation matches one."""
        self.number = ctx.rng.getrandbits(62)
        self.stamps = Stamps(ctx)
        self.calls: dict[int, _Call] = {}

    def call(self, ctx: Context, operation: int, servers: Sequence[str], make: Make) -> None:
        """Send a message to these servers in turn, until :meth:`finish` is called or the time is up."""
        self.number += 1
        deadline = ctx.monotonic() + round(self.config.operation_timeout_s * SECOND)
        message = make(self.number, self.stamps.next(ctx))
        self.calls[self.number] = _Call(operation, tuple(servers), message, deadline, self.config.retry_s)
        self.retry(ctx, self.number)

    @on_timer("retry")
    def retry(self, ctx: Context, number: int) -> None:
        """Make the next try, or give up."""
        call = self.calls[number]
        left = call.deadline - ctx.monotonic()
        if left <= 0:
            self.finish(ctx, number, Info("no answer in time"))
            return
        ctx.set_timer("retry", min(left, round(call.wait_s * (1 + ctx.rng.random() / 2) * SECOND)), number)
        server = call.servers[call.tries % len(call.servers)]
        call.tries += 1
        call.wait_s = max(call.wait_s, min(2 * call.wait_s, self.config.retry_cap_s))
        ctx.emit(Transmit(call.operation, server, call.message))

    def finish(self, ctx: Context, number: int, outcome: Outcome) -> None:
        """End the call of that number. Late and duplicated answers are ignored."""
        call = self.calls.pop(number, None)
        if call is not None:
            ctx.cancel_timer("retry", number)
            ctx.emit(Answered(call.operation, outcome))


class RetryingClient(Node):
    """A client whose subclass uses :meth:`call` for each operation and :meth:`finish` for each answer.

    Every try counts as an attempt, so the runtime turns a ``Fail`` into ``Info``: another copy may still be applied.
    Many calls may be open at once, whereas a session of :class:`protocols.statemachine.KeyValue` allows one. With that
    state machine use :class:`protocols.consensus.clients.LogClient`, which also follows the leader.
    """

    messages: ClassVar[Any] = Evicted

    config: RetrierConfig

    def start(self, ctx: Context, durable: Durable) -> None:
        """Boot without calls."""
        self.retrier = Retrier(self.config)
        self.scope = ctx.child("retrier", self.retrier)

    def call(self, ctx: Context, operation: int, servers: Sequence[str], make: Make) -> None:
        """See :meth:`Retrier.call`."""
        self.retrier.call(self.scope, operation, servers, make)

    def finish(self, ctx: Context, number: int, outcome: Outcome) -> None:
        """See :meth:`Retrier.finish`."""
        self.retrier.finish(self.scope, number, outcome)

    @on_event("retrier", Transmit)
    def transmit(self, ctx: Context, child: str, event: Transmit) -> None:
        """Send a try."""
        ctx.attempt(event.operation)
        ctx.send(event.to, event.message)

    @on_event("retrier", Answered)
    def ended(self, ctx: Context, child: str, event: Answered) -> None:
        """End the operation."""
        ctx.reply(event.operation, event.outcome)

    @on(Evicted)
    def evicted(self, ctx: Context, source: str, message: Evicted) -> None:
        """The server no longer knows whether it has applied the request."""
        self.retrier.stamps.catch_up(ctx, message)
        self.finish(ctx, message.number, Info("the server has evicted the session"))
