"""The resource without a lock: a durable counter for each key, which every update increments."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import Any, ClassVar

import msgspec

from ...node import SECOND, Context, Durable, Node, on, on_timer
from ...sessions import Evicted, SessionTable
from .config import Config
from .messages import RETIRED, Closed, Conflict, Counts, Load, Loaded, Store, Stored, incremented, total


class Receipt(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A session's last update of a key, kept to answer its retries."""

    sequence: int = 0
    before: int = 0
    after: int = 0


class View(msgspec.Struct, frozen=True):
    """Each key's counter, and its receipts by session. Live, not to be kept."""

    counters: dict[str, Counts]
    receipts: dict[str, dict[str, Receipt]]


def merged(one: Counts, other: Counts) -> Counts:
    """The join of two grow-only counters: the greater count of each session.

    >>> merged((("a", 2), ("b", 1)), (("a", 1), ("b", 3)))
    (('a', 2), ('b', 3))
    """
    return tuple(dict(sorted(one + other)).items())


class Server(Node):
    """A server of some keys. As their single writer it has no successor: they wait while it is down."""

    messages: ClassVar[Any] = Load | Store
    stored: ClassVar[Mapping[str, Any]] = MappingProxyType(
        {"counter:": Counts, "receipt:": Receipt, **SessionTable.STORED}
    )

    config: Config

    def start(self, ctx: Context, durable: Durable) -> None:
        """Read the disk. The writer's queues are lost; clients retry."""
        self.counters: dict[str, Counts] = {}
        self.receipts: dict[str, dict[str, Receipt]] = {}
        self.queues: dict[str, dict[str, tuple[str, Store]]] = {}
        self.table = SessionTable(durable, self.config.max_sessions)
        for name, value in sorted(durable.keys.items()):
            key, _, session = name.partition(":")[2].partition("/")
            if name.startswith("receipt:"):
                self.receipts.setdefault(key, {})[session] = value
            elif name.startswith("counter:"):
                self.counters[key] = value

    @on(Load)
    def load(self, ctx: Context, source: str, message: Load) -> None:
        """Read the counter."""
        ctx.send(source, Loaded(message.key, message.number, self.counters.get(message.key, ())))

    @on(Store)
    def store(self, ctx: Context, source: str, message: Store) -> None:
        """Apply an update once, in the way that is configured."""
        current, way = self.counters.get(message.key, ()), self.config.way
        last = self.receipts.get(message.key, {}).get(message.session, Receipt())
        if message.sequence <= last.sequence:
            ctx.send(source, Stored(message.key, message.number, last.before, last.after))
        elif self._refused(ctx, source, message):
            return
        elif way == "single-writer":
            queue = self.queues.setdefault(message.key, {})
            if not queue:
                ctx.set_timer("worked", round(self.config.work_s * SECOND), message.key)
            queue.setdefault(message.session, (source, message))
        elif way == "idempotent":
            self._write(ctx, source, message, incremented(current, message.session))
        elif way == "merge":
            counted = dict(current)  # a session that was evicted since the read must not count a second time
            read = tuple(each for each in message.read if each[0] in counted)
            self._write(ctx, source, message, merged(current, incremented(read, message.session)))
        elif message.read == current:
            self._write(ctx, source, message, incremented(message.read, message.session))
        else:
            ctx.send(source, Conflict(message.key, message.number))

    @on_timer("worked")
    def worked(self, ctx: Context, key: str) -> None:
        """Write the single writer's oldest update, and begin the next."""
        queue = self.queues[key]
        source, message = queue.pop(next(iter(queue)))
        if not self._refused(ctx, source, message):  # its session may have been evicted while it waited
            self._write(ctx, source, message, incremented(self.counters.get(key, ()), message.session))
        if queue:
            ctx.set_timer("worked", round(self.config.work_s * SECOND), key)

    def _refused(self, ctx: Context, source: str, message: Store) -> bool:
        """Refuse an update of an evicted session. None comes back, for its entry in the counter is gone too."""
        name = f"{message.key}/{message.session}"
        if self.table.forgot(name, message.stamp):
            ctx.send(source, Evicted(message.number, self.table.latest))
        elif message.sequence > 1 and name not in self.table.kept:
            ctx.send(source, Closed(message.key, message.number))
        else:
            return False
        return True

    def _evict(self, ctx: Context, name: str) -> None:
        key, _, session = name.partition("/")
        del self.receipts[key][session]
        counts = dict(self.counters[key])
        counts[RETIRED] = counts.get(RETIRED, 0) + counts.pop(session, 0)
        self.counters[key] = tuple(counts.items())
        ctx.delete("receipt:" + name)
        ctx.persist("counter:" + key, self.counters[key])

    def _write(self, ctx: Context, source: str, message: Store, counts: Counts) -> None:
        key = message.key
        receipt = Receipt(message.sequence, total(self.counters.get(key, ())), total(counts))
        self.counters[key] = counts
        self.receipts.setdefault(key, {})[message.session] = receipt
        ctx.persist("counter:" + key, counts)
        ctx.persist(f"receipt:{key}/{message.session}", receipt)
        ctx.send(source, Stored(key, message.number, receipt.before, receipt.after))
        for gone in self.table.use(ctx, f"{key}/{message.session}", message.stamp):
            self._evict(ctx, gone)

    def inspect(self) -> View:
        """See :class:`View`."""
        return View(self.counters, self.receipts)
