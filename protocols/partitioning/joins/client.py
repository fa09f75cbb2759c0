"""Who wants two tables joined, or a row changed."""

from __future__ import annotations

from typing import Any, ClassVar

import msgspec

from ...node import SECOND, Context, Durable, Fail, Node, Ok, on, on_request, on_timer
from ...requests.query import Amend, Join, Strategy
from ...sessions import Evicted, Stamps
from .messages import Answer, Begin, Change, Changed, Joined

__all__ = ["Amend", "Client", "ClientConfig", "Join"]


class ClientConfig(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Parameters of a client.

    Attributes:
        strategy: the strategy for joins that do not name one.
        attempt_s: seconds without an answer after which a client retries. Doubles on each retry.
        attempts: a client gives up after this many times ``attempt_s``.
    """

    strategy: Strategy = "repartition"
    attempt_s: float = 5.0
    attempts: int = 5


class Asked(msgspec.Struct):
    """What has been answered: parts by worker and number; how many each worker has; rows changed by worker."""

    operation: int
    question: Begin | Change
    wait: int  # ns before it is asked again
    parts: dict[tuple[str, int], tuple[Joined, ...]] = {}
    awaited: dict[str, int] = {}
    changed: dict[str, int] = {}


class Client(Node):
    """It asks until all workers have answered; what has come already stays."""

    messages: ClassVar[Any] = Answer | Changed | Evicted

    config: ClientConfig

    def start(self, ctx: Context, durable: Durable) -> None:
        """It remembers nothing."""
        self.asked: dict[int, Asked] = {}  # by number
        self.number = ctx.rng.getrandbits(62)  # so that no answer is for a question of an earlier life
        self.idle: list[str] = []
        self.stamps = Stamps(ctx)
        self.sequences: dict[str, int] = {}

    @on_request(Join, Amend)
    def request(self, ctx: Context, operation: int, request: Join | Amend) -> None:
        """Ask all workers."""
        self.number = number = self.number + 1
        question: Begin | Change
        if isinstance(request, Join):
            question = Begin(number, request.strategy or self.config.strategy)
        else:
            copied = self.config.strategy == "denormalised"
            copies = copied if request.copies is None else request.copies
            session = self.idle.pop() if self.idle else f"{ctx.id}.{ctx.rng.getrandbits(64):016x}"
            sequence = self.sequences[session] = self.sequences.get(session, 0) + 1
            question = Change(number, request.key, request.rest, copies, session, sequence, self.stamps.next(ctx))
        self.asked[number] = Asked(operation, question, round(self.config.attempt_s * SECOND))
        ctx.set_timer("give_up", round(self.config.attempts * self.config.attempt_s * SECOND), number)
        self.again(ctx, number)

    @on_timer("again")
    def again(self, ctx: Context, number: int) -> None:
        """Ask; and once more, while something is missing."""
        asked = self.asked[number]
        ctx.attempt(asked.operation)
        for worker in ctx.bootstrap:
            ctx.send(worker, asked.question)
        ctx.set_timer("again", asked.wait, number)
        asked.wait *= 2  # else who waits for a worker that is down keeps all others busy

    @on(Answer)
    def answer(self, ctx: Context, source: str, message: Answer) -> None:
        """Gather; with the last part of the last worker the join is done."""
        asked = self.asked.get(message.attempt)
        if asked is None:
            return
        asked.parts[source, message.number] = message.rows
        asked.awaited[source] = message.of
        if len(asked.awaited) == len(ctx.bootstrap) and len(asked.parts) == sum(asked.awaited.values()):
            self._done(ctx, message.attempt, Ok(tuple(row for rows in asked.parts.values() for row in rows)))

    @on(Changed)
    def changed(self, ctx: Context, source: str, message: Changed) -> None:
        """Gather."""
        asked = self.asked.get(message.attempt)
        if asked is None:
            return
        asked.changed[source] = message.rows
        if len(asked.changed) == len(ctx.bootstrap):
            assert isinstance(asked.question, Change)
            self.idle.append(asked.question.session)
            self._done(ctx, message.attempt, Ok(sum(asked.changed.values())))

    @on(Evicted)
    def evicted(self, ctx: Context, source: str, message: Evicted) -> None:
        """A worker no longer knows whether it has made the change."""
        self.stamps.catch_up(ctx, message)
        if message.number in self.asked:
            self._done(ctx, message.number, Fail("a worker has evicted the session"))

    @on_timer("give_up")
    def give_up(self, ctx: Context, number: int) -> None:
        """Too long. The session of a change is abandoned with it, for it may still be made."""
        self._done(ctx, number, Fail("no answer in time"))

    def _done(self, ctx: Context, number: int, outcome: Ok | Fail) -> None:
        ctx.cancel_timer("again", number)
        ctx.cancel_timer("give_up", number)
        ctx.reply(self.asked.pop(number).operation, outcome)
