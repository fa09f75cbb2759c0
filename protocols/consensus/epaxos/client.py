"""A client of any replica, preferably the nearest (section 4.1)."""

from __future__ import annotations

from typing import Any, ClassVar

from ...node import Context, Durable, on, on_disconnect, on_timer
from ..clients import Done, LogClient, Redirect
from .messages import Ping, Pong


class Client(LogClient):
    """One client. It asks all replicas at once how far they are, and keeps to the first that answers.

    ``leader``, in the client that it shares with other protocols, is the replica it uses. When that one does not answer
    the next nearest is found in the same way.
    """

    messages: ClassVar[Any] = Done | Redirect | Pong

    def start(self, ctx: Context, durable: Durable) -> None:
        """As any client of a replicated log; and look for the nearest replica."""
        super().start(ctx, durable)
        self.searches = 0
        self._search(ctx)

    def _search(self, ctx: Context) -> None:
        """Each time in another order: where all are as near, clients shall not all use the same."""
        self.searches += 1
        self.nearest = ""
        for server in ctx.rng.sample(ctx.bootstrap, len(ctx.bootstrap)):
            ctx.send(server, Ping(self.searches))

    @on(Pong)
    def pong(self, ctx: Context, source: str, message: Pong) -> None:
        """The first answer counts, and ends the wait of the requests that had no replica to go to."""
        if not self.nearest and message.attempt == self.searches:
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
