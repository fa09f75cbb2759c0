"""A stated service time, which gives each replica a capacity of its own although servers share their cores."""

from __future__ import annotations

from collections import deque
from typing import Any

from ...node import SECOND, Context, Durable, on, on_timer
from .messages import Query, Replicate
from .replica import Replica


class Work(Replica):
    """One queue of reads and writes per replica, served in order of arrival.

    Attributes:
        job: the read or write that left the queue last.
        due: when the first of ``jobs`` is done, in ns.
    """

    def start(self, ctx: Context, durable: Durable) -> None:
        """Boot with an empty queue."""
        super().start(ctx, durable)
        self.jobs: deque[tuple[str, Query | Replicate]] = deque()
        self.job: Query | Replicate | None = None
        self.due = 0

    @on(Query, Replicate)
    def arrived(self, ctx: Context, source: str, message: Query | Replicate) -> None:
        """Serve a request now, or queue it. If the queue is full, the client has to retry."""
        if message.epoch != self.layout.epoch:  # a refusal takes no time
            self._serve(ctx, source, message)
        elif not self.config.work_s:
            self._serve(ctx, source, message)
            ctx.mark("served")
        elif len(self.jobs) < self.config.max_operations:
            self.jobs.append((source, message))
            if len(self.jobs) == 1:
                self._work_from(ctx, ctx.monotonic())

    def adopted(self, ctx: Context) -> None:
        """Refuse the queued requests at once, because they are of the previous epoch."""
        super().adopted(ctx)
        if self.jobs:
            ctx.cancel_timer("work")
        while self.jobs:
            self._serve(ctx, *self.jobs.popleft())

    @on_timer("work")
    def worked(self, ctx: Context, key: Any) -> None:
        """A request takes effect at the end of its service time."""
        source, self.job = self.jobs.popleft()
        self._serve(ctx, source, self.job)
        ctx.mark("worked", seconds=self.config.work_s)
        if self.jobs:
            self._work_from(ctx, self.due)  # not from now, or every late timer would lower the capacity

    def _work_from(self, ctx: Context, begin: int) -> None:
        now = ctx.monotonic()
        self.due = max(now, begin + round(self.config.work_s * SECOND))
        ctx.set_timer("work", self.due - now)

    def _serve(self, ctx: Context, source: str, message: Query | Replicate) -> None:
        if isinstance(message, Query):
            self.query(ctx, source, message)
        else:
            self.replicate(ctx, source, message)
