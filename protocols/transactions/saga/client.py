"""A client of the shop: it orders, and reads the books of all services."""

from __future__ import annotations

from typing import Any, ClassVar

import msgspec

from ...node import SECOND, Context, Durable, Fail, Info, Node, Ok, on, on_request, on_timer
from ...requests import Balances, Order, Supply
from ...requests.transactions import balances_as
from ..services import server_of, service_of
from .config import ClientConfig
from .messages import Begin, Cancel, Ended, Forgotten, Look, Seen, There, Where
from .table import orchestrator_of


class Reading(msgspec.Struct):
    """Accounts that were asked for, and what has been answered; ``waiting``: server -> what it was asked."""

    operation: int
    accounts: tuple[str, ...]
    waiting: dict[str, tuple[str, ...]]
    found: dict[str, int]


class Client(Node):
    """It asks again until it is told how an order has ended, and may cancel it meanwhile.

    Marks: ``cancelled``; ``located`` (the ``action`` at which an order hangs, after so many ``questions``).
    """

    messages: ClassVar[Any] = Ended | Forgotten | Seen | There

    config: ClientConfig

    def start(self, ctx: Context, durable: Durable) -> None:
        """It remembers nothing."""
        self.servers = tuple(sorted(ctx.bootstrap, key=lambda name: (len(name), name)))
        self.ordered: dict[int, tuple[int, Any]] = {}  # number of the order -> the operation, and what is asked for
        self.looked: dict[int, list[str]] = {}  # number of an order that hangs -> the actions that were asked about
        self.readings: dict[int, Reading] = {}
        self.question = ctx.rng.getrandbits(62)  # so that no answer is for a question of an earlier life

    def place(self, request: Order | Supply) -> str:
        """Who is asked for an order: always the same orchestrator, which knows whether it has it already."""
        return orchestrator_of(request.number, self.servers)

    @on_request(Order, Supply)
    def order(self, ctx: Context, operation: int, request: Order | Supply) -> None:
        """Have it done."""
        self.ordered[request.number] = operation, Begin(request)
        ctx.set_timer("give_up", round(self.config.operation_timeout_s * SECOND), request.number)
        if self.config.cancel_s and isinstance(request, Order):
            ctx.set_timer("cancel", round(self.config.cancel_s * SECOND), request.number)
        if self.config.worry_s:
            ctx.set_timer("worry", round(self.config.worry_s * SECOND), request.number)
        self.again(ctx, request.number)

    @on_timer("again")
    def again(self, ctx: Context, number: int) -> None:
        """Ask; and once more, while there is no answer."""
        found = self.ordered.get(number)
        if found is not None:
            operation, question = found
            ctx.attempt(operation)
            ctx.send(self.place(question.request), question)
            ctx.set_timer("again", round(self.config.ask_again_s * SECOND), number)

    @on_timer("cancel")
    def cancel(self, ctx: Context, number: int) -> None:
        """It takes too long: better not at all. How it ends is told all the same."""
        found = self.ordered.get(number)
        if found is not None:
            ctx.mark("cancelled")
            ctx.send(self.place(found[1].request), Cancel(found[1].request))

    @on_timer("worry")
    def worry(self, ctx: Context, number: int) -> None:
        """Where does it hang? Its orchestrator knows."""
        found = self.ordered.get(number)
        if found is not None:
            self.ask_where(ctx, number, "", self.place(found[1].request))

    def ask_where(self, ctx: Context, number: int, name: str, server: str) -> None:
        """One question more; who does not answer it is what the order waits for."""
        self.looked.setdefault(number, []).append(name)
        ctx.send(server, Where(number, name))
        ctx.set_timer("located", round(self.config.ask_again_s * SECOND), (number, name))

    @on(There)
    def there(self, ctx: Context, source: str, message: There) -> None:
        """That is where."""
        ctx.cancel_timer("located", (message.number, ""))
        self.located(ctx, (message.number, message.name))

    @on_timer("located")
    def located(self, ctx: Context, place: tuple[int, str]) -> None:
        """Now it is known."""
        looked = self.looked.pop(place[0], None)
        if looked is not None:
            ctx.mark("located", action=place[1], questions=len(looked))

    @on(Ended, Forgotten)
    def ended(self, ctx: Context, source: str, message: Ended | Forgotten) -> None:
        """Nothing of the order is under way any more."""
        found = self.ordered.pop(message.number, None)
        if found is not None:
            for timer in ("again", "cancel", "give_up"):
                ctx.cancel_timer(timer, message.number)
            if isinstance(message, Forgotten):
                ctx.mark("request_refused")
                ctx.reply(found[0], Info("its saga may have been forgotten (max_ended)"))
                return
            ctx.reply(found[0], Ok(None if isinstance(found[1].request, Supply) else message.ending.encode()))

    @on_timer("give_up")
    def give_up(self, ctx: Context, number: int) -> None:
        """Too long; what has begun goes on."""
        operation, _ = self.ordered.pop(number)
        ctx.reply(operation, Fail("no answer in time"))

    # --- reading -----------------------------------------------------------------------------------------------------

    @on_request(Balances)
    def read(self, ctx: Context, operation: int, request: Balances) -> None:
        """Ask each server for its accounts, none of which waits for the others."""
        self.question = question = self.question + 1
        by_server: dict[str, list[str]] = {}
        for account in request.accounts:
            by_server.setdefault(server_of(service_of(account), self.servers), []).append(account)
        waiting = {server: tuple(accounts) for server, accounts in by_server.items()}
        self.readings[question] = Reading(operation, request.accounts, waiting, {})
        ctx.set_timer("stop_reading", round(self.config.operation_timeout_s * SECOND), question)
        self.read_again(ctx, question)

    @on_timer("read_again")
    def read_again(self, ctx: Context, question: int) -> None:
        """Ask whoever has not answered."""
        reading = self.readings.get(question)
        if reading is not None:
            ctx.attempt(reading.operation)
            for server, accounts in reading.waiting.items():
                ctx.send(server, Look(question, accounts))
            ctx.set_timer("read_again", round(self.config.ask_again_s * SECOND), question)

    @on(Seen)
    def seen(self, ctx: Context, source: str, message: Seen) -> None:
        """With the last answer all is read."""
        reading = self.readings.get(message.question)
        if reading is None or source not in reading.waiting:
            return
        reading.found.update(zip(reading.waiting.pop(source), message.balances, strict=True))
        if not reading.waiting:
            del self.readings[message.question]
            ctx.cancel_timer("read_again", message.question)
            ctx.cancel_timer("stop_reading", message.question)
            ctx.reply(reading.operation, Ok(balances_as([reading.found[account] for account in reading.accounts])))

    @on_timer("stop_reading")
    def stop_reading(self, ctx: Context, question: int) -> None:
        """Too long."""
        ctx.reply(self.readings.pop(question).operation, Fail("no answer in time"))
