"""A client of any replica, preferably the nearest (section 4.1)."""

from __future__ import annotations

from typing import Any, ClassVar

from ...deadlines import NEVER
from ...node import SECOND, Context, Durable, on, on_disconnect, on_timer
from ...partitioning.ring import natural
from ..clients import Done, LogClient, Redirect
from .messages import Ping, Pong

RETURN = SECOND
"""How often a client pings the replicas that may be nearer than the one that it uses."""
HEAD_START = SECOND // 200
"""How much nearer than a client's own replica another must be. Without it, all clients that are equally far from all
replicas would use the one that happens to answer first, which would then lead every command."""


class Client(LogClient):
    """One client. It asks all replicas at once how far they are, and uses the first that answers.

    The replicas are dealt to the clients in turn, and each client prefers its own unless another is clearly nearer.

    ``leader``, in the client that it shares with other protocols, is the replica it uses. When that one does not answer
    the next nearest is found in the same way, and is used until a nearer one answers again.
    """

    messages: ClassVar[Any] = Done | Redirect | Pong

    def start(self, ctx: Context, durable: Durable) -> None:
        """As any client of a replicated log; and look for the nearest replica."""
        super().start(ctx, durable)
        self.own = ctx.bootstrap[(natural(ctx.id)[1] - 1) % len(ctx.bootstrap)]
        self.round_trips: dict[str, int] = {}  # the first of each replica, so that jitter moves no client about
        self._search(ctx)

    def _search(self, ctx: Context) -> None:
        self.searched = ctx.monotonic()
        self.nearest = ""
        self._ping(ctx, list(ctx.bootstrap))

    def _ping(self, ctx: Context, servers: list[str]) -> None:
        for server in servers:
            ctx.send(server, Ping(ctx.monotonic()))
        if servers:
            ctx.set_timer("return", RETURN)

    def _may_be_nearer(self, server: str) -> bool:
        return self.round_trips.get(server, -1) < self.round_trips.get(self.nearest, NEVER)

    @on_timer("return")
    def return_timeout(self, ctx: Context, key: Any) -> None:
        """A replica that has failed may be back."""
        self._ping(ctx, [each for each in self.servers if self._may_be_nearer(each)])

    @on(Pong)
    def pong(self, ctx: Context, source: str, message: Pong) -> None:
        """The first answer ends the wait of the requests that had no replica to go to. A nearer one replaces it."""
        if message.attempt < self.searched:
            return  # the replica may have failed since
        self.round_trips.setdefault(source, ctx.monotonic() - message.attempt - HEAD_START * (source == self.own))
        if self._may_be_nearer(source):
            self._revive(source)
            self.nearest = source
            self._leads(ctx, source, self.delivered)

    @on(Done)
    def done(self, ctx: Context, source: str, message: Done) -> None:
        """Whoever was asked meanwhile is not for that the nearest."""
        super().done(ctx, source, message)
        self.leader = self.nearest or self.leader

    @on_timer("retry")
    def retry_timeout(self, ctx: Context, key: Any) -> None:
        """If the nearest is given up, look for another."""
        super().retry_timeout(ctx, key)
        self._search_if_lost(ctx)

    @on_disconnect
    def disconnected(self, ctx: Context, peer: str) -> None:
        """As when it does not answer."""
        super().disconnected(ctx, peer)
        self._search_if_lost(ctx)

    def _search_if_lost(self, ctx: Context) -> None:
        if self.nearest and not self.leader:
            self._search(ctx)
