"""A client in TCC: a buyer, who may be asked whether he still wants what is reserved for him."""

from __future__ import annotations

from typing import Any, ClassVar

from ...node import SECOND, Context, Durable, Fail, on, on_timer
from ..saga.client import Client as SagaClient
from ..saga.messages import Ended, Forgotten
from .config import ClientConfig
from .messages import Buy, Reserved


class Client(SagaClient):
    """Marks: ``abandoned``."""

    messages: ClassVar[Any] = SagaClient.messages | Reserved

    config: ClientConfig

    def start(self, ctx: Context, durable: Durable) -> None:
        """It remembers nothing."""
        super().start(ctx, durable)
        self.asked: dict[int, int] = {}  # number of an order -> how often it was asked for, where buyers may leave

    def again(self, ctx: Context, number: int) -> None:
        """Ask; and once more, while there is no answer."""
        if self.config.abandons and number in self.ordered:
            self.asked[number] = self.asked.get(number, 0) + 1
        super().again(ctx, number)

    def ended(self, ctx: Context, source: str, message: Ended | Forgotten) -> None:
        """Report it, and forget its attempts."""
        self.asked.pop(message.number, None)
        super().ended(ctx, source, message)

    def give_up(self, ctx: Context, number: int) -> None:
        """Report it, and forget its attempts."""
        self.asked.pop(number, None)
        super().give_up(ctx, number)

    @on(Reserved)
    def reserved(self, ctx: Context, source: str, message: Reserved) -> None:
        """Think about it, or leave."""
        found = self.ordered.get(message.number)
        if found is None or isinstance(found[1], Buy):
            return
        operation, question = found
        ctx.cancel_timer("again", message.number)
        if ctx.rng.random() < self.config.abandons:
            ctx.mark("abandoned", number=message.number)
            del self.ordered[message.number]
            ctx.cancel_timer("give_up", message.number)
            for _ in range(self.asked.pop(message.number)):
                ctx.attempt_failed(operation)  # nobody else can confirm it
            ctx.reply(operation, Fail("the buyer left"))
            return
        self.asked.pop(message.number, None)
        self.ordered[message.number] = operation, Buy(question.request)
        thinks = ctx.rng.expovariate(1 / self.config.think_s) if self.config.think_s else 0.0
        if thinks:
            ctx.set_timer("thought", round(thinks * SECOND), message.number)
        else:
            self.again(ctx, message.number)

    @on_timer("thought")
    def thought(self, ctx: Context, number: int) -> None:
        """He wants it."""
        self.again(ctx, number)
