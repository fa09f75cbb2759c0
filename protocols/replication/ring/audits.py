"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Turn, each_incarnation, persisted
from ...common_audits import Check, keeps_timeout
from ...node import SECOND, Context
from ...tables import bounded, keyed
from .claims import sizes
from .layout import Layout
from .messages import Answer, Change, Chunk, Fetch, Replicated, Report
from .server import Server
from .traffic import CLOCK_SLACK, traffic

DRIFT = 0.99
"""The part of its delay after which a timer may ring if the clock's rate has changed since it was set."""


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    return keyed(item=node.store) | {"layout": node.layout, "blank": node.blank or None}


def _fenced(node: Server) -> Check:
    """A server serves requests of its own epoch only, none without its data, and keeps no key of other ranges."""
    layout, first = node.layout, True

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal layout, first
        request: Any = node.job if turn.timer == "work" else turn.message
        for _, message in turn.sends:
            if type(message) in (Answer, Replicated) and (node.blank or request.epoch != node.layout.epoch):
                return f"served epoch {request.epoch} in epoch {node.layout.epoch}, or without its disk"
        if node.layout.epoch < layout.epoch:
            return f"went back from epoch {layout.epoch} to {node.layout.epoch}"
        changed, layout, first = first or node.layout is not layout, node.layout, False
        if changed and (kept := [key for key in node.store if ctx.id not in node.placement.of(key).both]):
            return f"still has {kept[0]} in epoch {layout.epoch}"
        return None

    return check


def _sends(node: Server) -> Check:
    """Chunks are bounded and throttled, and hold only keys that move to their receiver in this epoch."""
    free = 0

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal free
        if type(turn.message) is Fetch and turn.message.layout.epoch > node.layout.epoch:
            return f"was asked to stream in epoch {turn.message.layout.epoch} and has not adopted it"
        for to, chunk in turn.sends:
            if type(chunk) is not Chunk or chunk.blank:
                continue
            if type(turn.message) is Fetch and turn.message.layout.epoch != chunk.epoch:
                return f"answered a request of epoch {turn.message.layout.epoch} with a chunk of epoch {chunk.epoch}"
            weights = [len(key) + len(item.siblings[0].value) for key, item in chunk.items]
            if node.blank or any(node.placement.of(key).taker != to for key, _ in chunk.items):
                return f"streamed keys to {to} that it does not take, or from an empty disk"
            if sum(weights[:-1]) >= node.config.chunk_bytes or ctx.monotonic() + CLOCK_SLACK < free:
                return f"streamed to {to} beyond chunk_bytes or stream_throughput"
            free = ctx.monotonic() + int(DRIFT * sum(weights) * SECOND / node.config.stream_throughput) // 2**20
        return None

    return check


def _takes(node: Server) -> Check:
    """A taker is ready only with each range from its giver, or from replicas that meet every write quorum."""
    ended: dict[tuple[int, str, str], bool] = {}

    def check(ctx: Context, turn: Turn) -> str | None:
        chunk, epoch = turn.message, node.layout.epoch
        if type(chunk) is Chunk and chunk.last:
            name = chunk.epoch, chunk.giver, turn.source or ""
            ended[name] = ended.get(name, False) or not chunk.blank
        if node.layout.phase != "streaming" or not any(type(each) is Report and each.ready for _, each in turn.sends):
            return None
        n, r, w = sizes(node.config, len(node.servers))
        for place in node.placement.moves if r + w > n else ():
            heard = [ended.get((epoch, place.giver, each)) for each in place.old]
            enough = ended.get((epoch, place.giver, place.giver)) or heard.count(True) + w > n or None not in heard
            if place.taker == ctx.id and not enough:
                return f"is ready in epoch {epoch} with too few streams of a range of {', '.join(place.old)}"
        return None

    return check


def _waits() -> Audit:
    """A phase ends only when the servers that it waits for have its epoch on disk, and the takers were ready in it."""
    epochs: dict[str, int] = {}
    ready: dict[str, int] = {}
    latest: list[tuple[Layout, Any]] = []

    def step(ctx: Context, node: Server, servers: Any) -> str | None:
        layout = node.layout
        epochs[ctx.id] = max(epochs.get(ctx.id, 0), layout.epoch)
        if not node.missing:
            ready[ctx.id] = max(ready.get(ctx.id, 0), layout.epoch)
        if latest and latest[0][0].epoch >= layout.epoch:
            return None
        before, moves = latest.pop() if latest else (layout, ())
        latest.append((layout, node.placement.moves))
        n, r, w = sizes(node.config, len(node.servers))
        for place in moves:
            if layout.phase == "switched" and ready.get(place.taker, 0) < before.epoch:
                return f"reads switched in epoch {layout.epoch} before {place.taker} had streamed"
            stale = [each for each in place.old if epochs.get(each, 0) < before.epoch]
            if before.phase == "switched" and r + w > n and len(stale) >= r:
                return f"epoch {layout.epoch} began while {', '.join(stale)} would still answer reads of the old ring"
        return None

    return Audit("phases_wait", step)


def _falls_back(node: Server) -> Check:
    """A server fetches only while streaming, and from other replicas only if a giver is silent or has lost its disk."""
    epoch, since, lost = -1, 0, False

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal epoch, since, lost
        if node.layout.epoch != epoch:
            epoch, since, lost = node.layout.epoch, ctx.monotonic(), False
        lost |= type(turn.message) is Chunk and turn.message.blank
        early = not lost and ctx.monotonic() - since + CLOCK_SLACK < node.config.dead_after_s * SECOND
        for to, fetch in turn.sends:
            if type(fetch) is Fetch and (node.layout.phase != "streaming" or (early and to != fetch.giver)):
                return f"needlessly fetches from {to} in epoch {epoch}"
        return None

    return check


def _has_cause() -> Audit:
    """The ring changes only on request or for a lost disk, and only its own rebuild makes an empty server serve."""
    asked: set[tuple[str, bool]] = set()
    blank: dict[str, bool] = {}

    def received(ctx: Context, node: Server, source: str, message: Any) -> None:
        if type(message) is Change:
            asked.add((message.server, message.add))

    def step(ctx: Context, node: Server, servers: Any) -> str | None:
        layout = node.layout
        if node.blank:
            blank[ctx.id] = True
        elif blank.get(ctx.id):
            blank[ctx.id] = False
            if layout.rebuilt != ctx.id:
                return f"{ctx.id} serves again in epoch {layout.epoch}, which does not rebuild it"
        if layout.rebuilt and layout.rebuilt not in blank:
            return f"epoch {layout.epoch} rebuilds {layout.rebuilt}, which has not lost its disk"
        if layout.phase == "streaming" and layout.epoch > 3 * node.config.random_changes:
            old, new = dict(layout.old), dict(layout.new)
            for server in node.servers:
                if (server in old) != (server in new) and (server, server in new) not in asked:
                    return f"epoch {layout.epoch} moves {server}, which nobody has asked for"
        return None

    return Audit("changes_have_a_cause", step, received=received)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        persisted(_on_disk),
        each_incarnation("epochs_are_fenced", _fenced),
        each_incarnation("streams_are_bounded", _sends),
        each_incarnation("streams_are_complete", _takes),
        each_incarnation("streams_are_needed", _falls_back),
        each_incarnation("traffic_has_a_cause", traffic),
        _waits(),
        _has_cause(),
        bounded(lambda node: {"operations": (len(node.rounds), node.config.max_operations)}),
        keeps_timeout(None),
    ]
