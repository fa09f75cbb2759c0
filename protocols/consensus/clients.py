"""The client of a replicated log: finds who takes commands, retries, and makes each command recognisable.

For protocols whose servers take a command (:class:`Submit`), answer when it was executed (:class:`Done`), or say who
does (:class:`Redirect`). Servers execute commands with :class:`protocols.statemachine.KeyValue` or a subclass, whose
sessions turn "at least once" into "exactly once" (Ongaro's dissertation, section 6.3). Raft has a client of its own,
whose sessions expire and whose reads need no log.
"""

from __future__ import annotations

from typing import Any, ClassVar

import msgspec

from ..deadlines import Deadlines
from ..eviction import Numbering, Refused
from ..node import SECOND, Context, Durable, Fail, Node, Ok, on, on_disconnect, on_request, on_timer
from ..requests import APPLICABLE, Applicable
from ..statemachine import Command, Result


class Submit(msgspec.Struct, frozen=True, tag=True, array_like=True, gc=False):
    """A client's operation, to the server that the client believes to lead."""

    operation: int
    command: Command


class Done(msgspec.Struct, frozen=True, tag=True, array_like=True, gc=False):
    """The operation took effect, with this result; or the state machine refused it, and it may have earlier."""

    operation: int
    result: Result | Refused


class Redirect(msgspec.Struct, frozen=True, tag=True, array_like=True, gc=False):
    """This server does not answer for the operation; ask ``leader`` (empty: nobody is known).

    Not a failure: a copy of the command may have been taken up before, or be still on its way.
    """

    operation: int
    leader: str


class ClientConfig(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Parameters of a client.

    Attributes:
        operation_timeout_s: seconds after which a client gives up on an operation.
        retry_s: initial wait in seconds before an unanswered request is sent to another server. Doubles on each retry,
            up to 8 times this value.
        backoff_s: seconds (with jitter) before a client retries when it knows of no server that accepts commands.
    """

    operation_timeout_s: float = 5.0
    retry_s: float = 0.2
    backoff_s: float = 0.01

    def validate(self, nodes: int) -> None:
        """Raise ``ValueError`` with one sentence if a value is invalid."""
        for name in ("operation_timeout_s", "retry_s", "backoff_s"):
            if not 0.0001 <= getattr(self, name) <= 86400:
                raise ValueError(f"{name} {getattr(self, name):g} is out of range: 0.0001 to 86400 seconds")


class Asked(msgspec.Struct, gc=False):
    """An operation under way; looked at again when it is ``due`` (ns), given up at ``deadline``."""

    command: Command
    deadline: int
    due: int = 0
    server: str = ""
    retries: int = 0
    hinted: bool = False
    """Following a hint; the next one waits, for two servers may name each other."""


class LogClient(Node):
    """One client; it may have many operations under way, each with a session of its own."""

    messages: ClassVar[Any] = Done | Redirect

    config: ClientConfig

    def start(self, ctx: Context, durable: Durable) -> None:
        """A client remembers nothing: after a crash its sessions are new, and old operations stay unanswered."""
        self.leader = ""
        self.asked: dict[int, Asked] = {}
        self.idle: list[tuple[str, int]] = []  # sessions without an operation under way, and their last numbers
        self.numbering = Numbering()
        self.deadlines = Deadlines("retry")
        self.next_server = ctx.rng.randrange(len(ctx.bootstrap))
        self.retry = round(self.config.retry_s * SECOND)
        self.backoff = round(self.config.backoff_s * SECOND)
        self.patience = round(self.config.operation_timeout_s * SECOND)

    @on_request(*APPLICABLE)
    def request(self, ctx: Context, operation: int, request: Applicable) -> None:
        """Send it to the leader, as far as known. A random session id keeps two lives of this client apart."""
        session, last = self.idle.pop() if self.idle else (f"{ctx.id}.{ctx.rng.getrandbits(64):016x}", 0)
        now = ctx.monotonic()
        command = Command(session, self.numbering.after(ctx, last), request)
        asked = self.asked[operation] = Asked(command, now + self.patience)
        self._ask(ctx, operation, asked, self.leader, now)

    def _ask(self, ctx: Context, operation: int, asked: Asked, server: str, now: int) -> None:
        if not server:
            server = ctx.bootstrap[self.next_server]
            self.next_server = (self.next_server + 1) % len(ctx.bootstrap)
        asked.server = server
        ctx.attempt(operation)
        ctx.send(server, Submit(operation, asked.command))
        self._look(ctx, operation, asked, now + (self.retry << min(asked.retries, 3)), now)

    def _look(self, ctx: Context, operation: int, asked: Asked, due: int, now: int) -> None:
        asked.due = min(due, asked.deadline)
        self.deadlines.add(ctx, operation, asked.due, now)

    @on(Done)
    def done(self, ctx: Context, source: str, message: Done) -> None:
        """The operation took effect at most once, however often it was sent, and exactly once unless it is refused."""
        asked = self.asked.pop(message.operation, None)
        if asked is not None:
            self.leader = source
            if isinstance(message.result, Refused):
                self.numbering.refused(ctx, message.operation, message.result.latest)
                return
            self.idle.append((asked.command.session, asked.command.sequence))
            ctx.reply(message.operation, Ok(message.result))

    @on(Redirect)
    def redirect(self, ctx: Context, source: str, message: Redirect) -> None:
        """Follow the hint, or wait a moment until somebody leads."""
        if self.leader == source:
            self.leader = ""
        asked = self.asked.get(message.operation)
        if asked is None or asked.server != source:
            return  # answered, or asked elsewhere since
        now = ctx.monotonic()
        if message.leader and message.leader != source and not asked.hinted:
            self.leader = message.leader
            asked.hinted = True
            self._ask(ctx, message.operation, asked, message.leader, now)
        else:
            asked.hinted, asked.retries, asked.server = False, 0, ""
            self._look(ctx, message.operation, asked, now + self.backoff + int(ctx.rng.random() * self.backoff), now)

    @on_timer("retry")
    def retry_timeout(self, ctx: Context, key: Any) -> None:
        """Ask again for what is due: the leader that other operations have found, else the next server."""
        now = ctx.monotonic()
        for due, operation in self.deadlines.due(ctx, now):
            asked = self.asked.get(operation)
            if asked is None or asked.due != due:
                continue  # answered, or put off
            if now >= asked.deadline:
                if self.retry >= self.patience and self.leader == asked.server:
                    self.leader = ""  # no retry ever comes to do this, and every later operation would go there too
                del self.asked[operation]  # and its session with it, for the command may still be executed
                ctx.reply(operation, Fail("no answer in time"))  # the runtime knows that it may have happened
                continue
            if self.leader == asked.server:
                self.leader = ""
            asked.retries += 1
            asked.hinted = False
            self._ask(ctx, operation, asked, self.leader, now)

    @on_disconnect
    def disconnected(self, ctx: Context, peer: str) -> None:
        """The process at the other end is probably dead: ask somebody else, soon and not all at once."""
        if self.leader == peer:
            self.leader = ""
        now = ctx.monotonic()
        for operation, asked in self.asked.items():
            if asked.server == peer:
                asked.retries = 0
                self._look(ctx, operation, asked, now + int(ctx.rng.random() * self.backoff), now)
