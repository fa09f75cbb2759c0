"""A Raft client: finds the leader, retries, and gives each command a session that makes retries exactly-once.

Every operation under way has a session of its own, taken from those that are idle, so that operations of one client
may overlap while each session still numbers its commands one by one (dissertation, section 6.3).

Operations that are asked for in the same moment may share a command (``max_batch``), as those of many threads do that
share a connection: then a message, a turn of the leader and an entry of the log serve them all.

One timer serves all operations under way: nearly all are answered long before they would be asked again, and a timer
each, set and cancelled, would be a tenth of what an operation costs.
"""

from __future__ import annotations

from heapq import heappop, heappush
from typing import Any, ClassVar

from ...node import SECOND, Context, Durable, Fail, Node, Ok, on, on_batch_end, on_disconnect, on_request, on_timer
from ...requests import APPLICABLE, Applicable, Read
from .config import ClientConfig
from .messages import ClientRequest, Deposed, Done, Expired, Opened, OpenSession, Refused
from .pending import NEVER as NEVER
from .pending import Pending as Pending

INITIAL_WINDOW = 8
"""So many of those that waited for a leader are sent to it at once."""


class Client(Node):
    """One client; it may have many operations under way."""

    messages: ClassVar[Any] = Done | Refused | Deposed | Opened | Expired

    config: ClientConfig

    def start(self, ctx: Context, durable: Durable) -> None:
        """A client remembers nothing: after a crash its sessions are new, and old operations stay unanswered."""
        self.servers = ctx.bootstrap
        self.leader = ""
        # Who did not answer, or whose process went away: when that was last noticed, and how long no hint to it counts.
        self.silent: dict[str, tuple[int, int]] = {}
        self.named: dict[str, str] = {}  # whom each server took for the leader when it last refused
        self.scout, self.scouting = -1, 0  # the operation that looks for the leader on behalf of all, and until when
        self.held: dict[int, None] = {}  # who waits for that, in the order in which they will be asked
        self.heard = self.delivered = -NEVER  # when the leader last answered, and when that operation had been sent
        self.pending: dict[int, Pending] = {}  # by the number of the first operation
        self.fresh: list[tuple[int, Applicable]] = []  # what is asked for in this moment
        self.queue: list[tuple[int, int]] = []  # (due, operation), a heap; it counts if that is still when it is due
        self.alarm = NEVER  # when the timer rings
        self.idle: list[tuple[str, int]] = []  # sessions without an operation under way, and their last numbers
        self.next_server = ctx.rng.randrange(len(self.servers))
        # Where any server may answer a read: how long each took last, in ns. Untried ones come first, then the nearest.
        self.took: dict[str, int] | None = None
        if self.config.reads == "follower":
            first = self.next_server
            self.took = dict.fromkeys((*self.servers[first:], *self.servers[:first]), 0)
        self.retry = round(self.config.retry_s * SECOND)
        self.backoff = round(self.config.backoff_s * SECOND)
        self.patience = round(self.config.operation_timeout_s * SECOND)

    # --- asking ------------------------------------------------------------------------------------------------------

    @on_request(*APPLICABLE)
    def request(self, ctx: Context, operation: int, request: Applicable) -> None:
        """Ask at once, or together with whatever else we are asked for in this moment."""
        leader = self.leader
        if self.config.max_batch > 1:
            self.fresh.append((operation, request))
            ctx.at_batch_end()
        elif leader and self.idle and leader not in self.silent and type(request) is not Read:
            # Nearly every write: what _ask does with a session at hand and a leader that answers.
            session, last = self.idle.pop()
            message = ClientRequest(operation, session, last + 1, request)
            now = ctx.monotonic()
            due = now + (self.retry if self.retry < self.patience else self.patience)
            self.pending[operation] = Pending(message, (request,), (operation,), now + self.patience, due, leader, now)
            ctx.attempt(operation)
            ctx.send(leader, message)
            heappush(self.queue, (due, operation))
            if due < self.alarm:
                self._set_alarm(ctx, due, now)
        else:
            self._ask(ctx, (operation,), (request,))

    @on_batch_end
    def gathered(self, ctx: Context) -> None:
        """Reads go apart from the rest, for they need no place in the log."""
        fresh, self.fresh = self.fresh, []
        reads = [each for each in fresh if type(each[1]) is Read]
        others = [each for each in fresh if type(each[1]) is not Read] if reads else fresh
        for kind in (reads, others):
            for first in range(0, len(kind), self.config.max_batch):
                operations, requests = zip(*kind[first : first + self.config.max_batch], strict=True)
                self._ask(ctx, operations, requests)

    def _ask(self, ctx: Context, operations: tuple[int, ...], requests: tuple[Applicable, ...]) -> None:
        """Send it to the leader, as far as known."""
        operation = operations[0]
        read = type(requests[0]) is Read
        message: ClientRequest | OpenSession
        if not read and self.config.max_sessions and not self.idle:
            message = OpenSession(operation)
        else:
            session, sequence = ("", 0) if read else self._session(ctx)
            message = ClientRequest(operation, session, sequence, requests[0], requests[1:])
        now = ctx.monotonic()
        pending = self.pending[operation] = Pending(message, requests, operations, now + self.patience)
        self._try(ctx, operation, pending, self._nearest() if read else self.leader, now)

    def _nearest(self) -> str:
        return min(self.took, key=self.took.__getitem__) if self.took else self.leader

    def _session(self, ctx: Context) -> tuple[str, int]:
        """An idle session with its next sequence number; a random id keeps two lives of this client apart."""
        if self.idle:
            session, last = self.idle.pop()
            return session, last + 1
        return f"{ctx.id}.{ctx.rng.getrandbits(64):016x}", 1

    def _try(self, ctx: Context, operation: int, pending: Pending, server: str, now: int) -> None:
        if not server:
            if self._led(operation, pending, now):
                self._hold(ctx, operation, pending, now)
                return
            if not self._anywhere(pending):
                self.scout, self.scouting = operation, now + self.retry
            server = self._next()
            for _ in self.servers:
                if self._worth_asking(server, now, named=False):
                    break
                server = self._next()
        self.held.pop(operation, None)
        pending.server = server
        pending.sent = now
        if type(pending.message) is ClientRequest:  # that a session is opened is no attempt at the operation
            for each in pending.operations:
                ctx.attempt(each)
        ctx.send(server, pending.message)
        if server in self.silent and not all(each in self.silent for each in self.servers):
            # Perhaps it is dead, and followers name it until they elect another: ask on meanwhile. Its answer
            # counts too, if it comes: the session executes the command only once.
            due = self._again_at(ctx, operation, pending, now)
        else:
            due = now + (self._patience(pending) if pending.retries else self.retry)
        self._wait(ctx, operation, pending, due if due < pending.deadline else pending.deadline, now)

    def _patience(self, pending: Pending) -> int:
        """Each server in turn, and after each round twice as long: perhaps they have more to do than they can."""
        return self.retry << min(pending.retries // len(self.servers), 3)

    def _again_at(self, ctx: Context, operation: int, pending: Pending, now: int) -> int:
        """In a moment, for an election to end; later, if another operation finds that out anyway."""
        if self._led(operation, pending, now):
            return now + self._patience(pending)
        pending.retries = 0
        if self._anywhere(pending):  # each looks by itself, so none may look as often
            return now + self.backoff + int(ctx.rng.random() * self.retry)
        self.scout, self.scouting = operation, now + self.backoff + int(ctx.rng.random() * self.backoff)
        return self.scouting

    # --- looking for the leader: one for all -------------------------------------------------------------------------

    def _anywhere(self, pending: Pending) -> bool:
        """Whether any server may answer this."""
        return self.took is not None and type(pending.requests[0]) is Read

    def _led(self, operation: int, pending: Pending, now: int) -> bool:
        """Whether another operation looks for the leader on behalf of this one."""
        return now < self.scouting and operation != self.scout and not self._anywhere(pending)

    def _hold(self, ctx: Context, operation: int, pending: Pending, now: int) -> None:
        """Send nothing until the leader is found.

        If each looked by itself, those that pile up in five seconds would send more than the servers can refuse.
        """
        pending.server = ""
        self.held[operation] = None
        self._wait(ctx, operation, pending, min(now + self.retry, pending.deadline), now)

    def _leads(self, ctx: Context, leader: str, sent: int) -> None:
        """It has answered what was sent then. Ask it for what waits.

        At first for a few, then for two more with each answer: all at once might keep it from its heartbeats, and it
        would be deposed.
        """
        now = self.heard = ctx.monotonic()
        if sent > self.delivered:
            self.delivered = sent
        most = 2
        if self.scouting or self.leader != leader:
            self.leader = leader
            self.scout, self.scouting = -1, 0
            self.held.update(
                (operation, None) for operation, each in self.pending.items() if each.server in self.silent
            )
            most = INITIAL_WINDOW
        while self.held and most:
            operation = next(iter(self.held))
            del self.held[operation]
            pending = self.pending.get(operation)
            if pending is not None:
                most -= 1
                pending.retries = 0
                self._try(ctx, operation, pending, leader, now)

    def _next(self) -> str:
        server = self.servers[self.next_server]
        self.next_server = (self.next_server + 1) % len(self.servers)
        return server

    def _wait(self, ctx: Context, operation: int, pending: Pending, due: int, now: int) -> None:
        pending.due = due
        heappush(self.queue, (due, operation))
        if due < self.alarm:
            self._set_alarm(ctx, due, now)

    def _set_alarm(self, ctx: Context, due: int, now: int) -> None:
        self.alarm = due
        ctx.set_timer("retry", due - now)

    # --- answers -----------------------------------------------------------------------------------------------------

    @on(Done)
    def done(self, ctx: Context, source: str, message: Done) -> None:
        """The operation took effect exactly once, however often it was sent."""
        self.silent.pop(source, None)
        pending = self.pending.pop(message.operation, None)
        if pending is None:
            return
        if not self.pending:
            self.queue.clear()  # cheaper than to find out, one by one, that none of them counts
        if self.took and type(pending.requests[0]) is Read:
            if source == pending.server:
                self.took[source] = ctx.monotonic() - pending.sent
        elif self.scouting or self.held or self.leader != source:
            self._leads(ctx, source, pending.sent)
        else:  # nearly always: all that is left of _leads
            self.heard = ctx.monotonic()
            self.delivered = pending.sent if pending.sent > self.delivered else self.delivered
        sent = pending.message
        if type(sent) is ClientRequest and sent.session:
            self.idle.append((sent.session, sent.sequence))
        if type(message.result) is tuple:
            for operation, result in zip(pending.operations, message.result, strict=True):
                ctx.reply(operation, Ok(result))
        else:
            ctx.reply(message.operation, Ok(message.result))

    @on(Opened)
    def opened(self, ctx: Context, source: str, message: Opened) -> None:
        """Now the command may be sent.

        Only the first session that was opened for the operation is used, and no other is kept: the network may deliver
        this answer twice, and two operations must not share a session.
        """
        pending = self.pending.get(message.operation)
        if pending is None or type(pending.message) is ClientRequest:
            return
        pending.message = ClientRequest(
            message.operation, message.session, 1, pending.requests[0], pending.requests[1:]
        )
        pending.retries, pending.hinted = 0, False
        self.silent.pop(source, None)
        sent = pending.sent
        self._try(ctx, message.operation, pending, source, ctx.monotonic())
        self._leads(ctx, source, sent)

    @on(Expired)
    def expired(self, ctx: Context, source: str, message: Expired) -> None:
        """Neither done nor definitely not: another copy of the command may have come before the session expired.

        So it is not tried under another session, and the runtime makes this ``info``. The session is gone.
        """
        pending = self.pending.pop(message.operation, None)
        if pending is not None:
            self._end(ctx, pending, "the session has expired")

    def _end(self, ctx: Context, pending: Pending, why: str) -> None:
        for operation in pending.operations:
            ctx.reply(operation, Fail(why))

    @on(Refused)
    def refused(self, ctx: Context, source: str, message: Refused) -> None:
        """Follow the hint, or wait a moment for an election to end.

        Not counted as a definite failure, though this server has not taken the command up: the network may deliver the
        request a second time, when the server leads. Only an answer from the log is definite.
        """
        self._redirect(ctx, source, message.operation, message.leader)

    @on(Deposed)
    def deposed(self, ctx: Context, source: str, message: Deposed) -> None:
        """That attempt may still succeed; asking again is safe, because the session recognises a repetition."""
        self._redirect(ctx, source, message.operation, message.leader)

    def _redirect(self, ctx: Context, source: str, operation: int, leader: str) -> None:
        if self.leader == source:
            self.leader = ""
        self.silent.pop(source, None)
        pending = self.pending.get(operation)
        if pending is None or pending.server != source:
            return  # answered, or asked elsewhere since
        now = ctx.monotonic()
        # Until they elect another, followers name a leader that died: who always believes them waits for it in vain.
        # But who named somebody else before has heard from this one since.
        believed = self.named.get(source, leader) != leader or self._worth_asking(leader, now, named=True)
        self.named[source] = leader
        if leader and leader != source and believed and not pending.hinted:
            self.leader = leader
            pending.hinted = True
            self._try(ctx, operation, pending, leader, now)
        else:
            pending.hinted = False
            pending.server = ""  # it did answer
            if self._led(operation, pending, now):
                self._hold(ctx, operation, pending, now)
            else:
                self._wait(ctx, operation, pending, self._again_at(ctx, operation, pending, now), now)

    # --- no answer ---------------------------------------------------------------------------------------------------

    @on_timer("retry")
    def retry_timeout(self, ctx: Context, key: Any) -> None:
        """Ask again for what is due, and sleep until something else may be."""
        self.alarm = NEVER
        now = ctx.monotonic()
        while self.queue:
            due, operation = self.queue[0]
            pending = self.pending.get(operation)
            if pending is None or pending.due != due:
                heappop(self.queue)  # answered, or put off
            elif due <= now:
                heappop(self.queue)
                self._again(ctx, operation, pending, now)
            else:
                if due < self.alarm:
                    self._set_alarm(ctx, due, now)
                break

    def _again(self, ctx: Context, operation: int, pending: Pending, now: int) -> None:
        """Ask whoever leads now by what other operations found out, else the next server; or give up."""
        if now >= pending.deadline:
            silent = self.leader in (pending.server, "") and now >= self.heard + self.patience
            if silent and self.retry >= self.patience:
                self.leader = ""  # no retry ever comes to do this, and every later operation would go there too
                self._unheard(pending.server, pending.sent, now)
            self._give_up(ctx, operation, pending)
            return
        pending.hinted = False
        if self.leader and now < self.heard + self.retry and (operation in self.held or pending.server == self.leader):
            if operation in self.held or pending.sent > self.delivered:
                # It answers what was sent earlier. To repeat this would give it more to do, when it has too much.
                self._wait(ctx, operation, pending, min(now + self.retry, pending.deadline), now)
            else:  # it has answered what was sent later: a message was lost
                self._try(ctx, operation, pending, self.leader, now)
            return
        if self.leader == pending.server:
            self.leader = ""
        if pending.server:
            self._unheard(pending.server, pending.sent, now)
            if now >= pending.sent + self.retry:  # else it was not waited for
                pending.retries += 1
        self._try(ctx, operation, pending, self.leader, now)

    def _worth_asking(self, server: str, now: int, *, named: bool) -> bool:
        """Who is silent is asked if others name it, and seldom otherwise: only they may be cut off from it."""
        noticed, pause = self.silent.get(server, (-NEVER, 0))
        return now >= noticed + (pause if named else 4 * self.retry)

    def _unheard(self, server: str, sent: int, now: int) -> None:
        """Leave it alone for a moment, and for twice as long each time that it is asked again in vain.

        It may be the leader, and only a message was lost: then a moment is enough. It may be dead: then asking costs
        little. Or it is slow, and to repeat commands faster than it can store them would keep it so for ever.
        """
        if self.took:
            self.took[server] = 8 * self.retry
        noticed, pause = self.silent.get(server, (0, 0))
        if sent >= noticed + pause:  # else it was asked before, and that it is silent no news
            self.silent[server] = (now, min(2 * pause, 4 * self.retry) or self.backoff // 4)

    def _give_up(self, ctx: Context, operation: int, pending: Pending) -> None:
        """Too long: the runtime makes this ``info`` unless every attempt is known to have failed.

        The session is abandoned with it, for its command may still be applied.
        """
        del self.pending[operation]
        self._end(ctx, pending, "no answer in time")

    @on_disconnect
    def disconnected(self, ctx: Context, peer: str) -> None:
        """The process at the other end is probably dead: do not wait for its answers."""
        if self.leader == peer:
            self.leader = ""
            if self.retry >= self.patience:
                self.heard = -NEVER  # else its last answers would make us wait for it until the operations time out
        now = ctx.monotonic()
        self._unheard(peer, now, now)
        for operation, pending in self.pending.items():
            if pending.server == peer:
                pending.retries = 0
                self._wait(ctx, operation, pending, now + int(ctx.rng.random() * self.backoff), now)
