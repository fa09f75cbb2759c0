"""Audits of a client: whom it asks and when, and what it remembers of the answers."""

from __future__ import annotations

from ...audit import REQUEST, Audit, Turn, is_unlikely
from ...node import MILLISECOND, SECOND, Context
from ...partitioning.ring import natural
from ...requests import Write
from . import items, required
from .client import Client
from .items import NEVER, Version
from .messages import Get, Got, Put, Short, Stored, Unavailable


class Asking:
    """Requests follow ``routing`` and the levels. Only ``retry_s`` or the last coordinator's failure cause a retry."""

    def __init__(self, node: Client) -> None:
        self.node = node
        self.asked: dict[int, tuple[str, int, Get | Put]] = {}  # by operation: whom, when and what it asked last
        self.cause = NEVER

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge one turn."""
        message, problem = turn.message, None
        if type(message) in (Short, Unavailable):
            current = message.operation in self.asked and self.asked[message.operation][0] == turn.source
            if current != bool(turn.sends or turn.replies):
                return f"{'ignores the' if current else 'acts on a stale'} failure of {turn.source}"
        for operation in turn.replies:
            last = self.asked.pop(operation, None)
            if last is not None and type(message) in (Got, Stored):
                problem = self._remembers(ctx, last[2], message)
        for to, request in turn.sends:
            problem = problem or self._asks(ctx, turn, to, request)
            self.asked[request.operation] = (to, ctx.monotonic(), request)
        return problem

    def _asks(self, ctx: Context, turn: Turn, to: str, request: Get | Put) -> str | None:
        node, config, now = self.node, self.node.config, ctx.monotonic()
        pending = node.pending[request.operation]
        if (last := self.asked.get(request.operation)) is None:
            level = config.read_level if type(request) is Get else config.write_level
            if request.level != level and required.replies(level, node.n) <= node.n:
                return f"asks for the level {request.level} instead of {level}"
        elif now >= pending.deadline or (turn.timer and now - last[1] < node.retry):
            return f"retries operation {request.operation} before retry_s or after operation_timeout_s"
        if pending.retries > 1 or config.routing == "random":
            return None
        if config.routing == "near":
            number = natural(ctx.id)[1]
            right = number <= 0 or to == node.servers[(number - 1 + pending.retries) % len(node.servers)]
        else:
            right = (to in node.ring.replicas(request.key, node.n)) == (config.routing == "token")
        return None if right else f"asks {to} for {request.key}, against routing={config.routing}"

    def _remembers(self, ctx: Context, request: Get | Put, answer: Got | Stored) -> str | None:
        """Tokens, contexts and causes are kept if the parameters need them, and not otherwise."""
        node, config, key = self.node, self.node.config, request.key
        version = request.written.version if isinstance(request, Put) else items.newest(answer.item)
        if node.floors.get(key, NEVER) < version if config.sessions else node.floors:
            return f"has the wrong token for {key} with sessions={config.sessions}"
        if config.conflict == "lww" and not config.cart:
            if node.seen:
                return f"remembers the item of {key}, which no write needs"
        elif answer.item is not None and node.seen.get(key) != answer.item:
            return f"does not remember the item of {key} for its next write"
        return self._follows(ctx, version) if type(answer) is Got else None

    def _follows(self, ctx: Context, version: Version) -> str | None:
        """A logical clock continues from the newest write that was read; ``hlc`` only within ``max_offset_s``."""
        config, before = self.node.config, self.cause
        self.cause = self.node.cause
        follows = config.conflict == "lww" and config.clock in ("lamport", "hlc")
        if follows and config.clock == "hlc":
            beyond = version.time - ctx.wall() - round(config.max_offset_s * SECOND)
            if 0 < beyond < MILLISECOND:  # the lowest bits are a counter
                return None
            follows = beyond <= 0
        if self.cause != (max(before, version) if follows else before):
            return f"continues from {self.cause} after it read {version} with clock={config.clock}"
        return None


def writes_as_asked() -> Audit:
    """A write carries its value, except in a cart, and the share of deletes is that of ``deletes``."""
    writes = deletes = 0

    def step(ctx: Context, node: Client, turn: Turn) -> str | None:
        nonlocal writes, deletes
        if turn.request is None or type(write := turn.request[1]) is not Write:
            return None
        put = node.pending[turn.request[0]].message
        if not isinstance(put, Put) or (put.written.value != write.value and not node.config.cart):
            return f"{ctx.id} writes another value to {write.key} than it was given"
        writes, deletes = writes + 1, deletes + put.written.deleted
        if is_unlikely(deletes, writes, node.config.deletes):
            return f"{deletes} of {writes} writes were deletes, with deletes={node.config.deletes:g}"
        return None

    return Audit("writes_as_asked", step, clients=True, turns=True, on=(REQUEST,))
