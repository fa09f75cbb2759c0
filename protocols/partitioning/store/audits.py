"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from collections import defaultdict
from typing import Any

from msgspec.structs import replace

from ...audit import Audit, Turn, each_incarnation, persisted
from ...eviction import FLOOR
from ...node import Context
from ...tables import keyed, per_incarnation
from .audits_deciding import Deciding
from .audits_moves import Receiving, Sending, shapes
from .audits_routing import Routing, answers
from .messages import SERVES, Chunk, Directory, Got, Lost, Result, Taken
from .server import Server
from .shaping import Coordinator


def _directory(ctx: Context, coordinator: Coordinator) -> Directory | None:
    """Moves that only wait need not be on disk, and neither does the initial directory."""
    found: Directory | None = ctx.read("directory")
    if found is None and not (coordinator.moves or coordinator.shapings or coordinator.changed):
        return None
    tables: dict[str, dict[int, Any]] = {name: getattr(coordinator, name) for name in ("entries", "moves", "shapings")}
    rows = {name: tuple(table[at] for at in sorted(table)) for name, table in tables.items()}
    return replace(found or Directory((), (), (), (), (), 0), members=coordinator.members, **rows)


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    holdings = {  # what a server has served from the start is not stored
        at: ctx.read(f"holding:{at}") if (held.state, held.epoch) == (SERVES, 1) else held
        for at, held in node.holdings.items()
    }
    items = {key: value for data in node.data.values() for key, value in data.items()}
    sessions = {f"{at}/{name}": Result(*each[1:]) for at, kept in node.sessions.items() for name, each in kept.items()}
    directory = None if node.coordinator is None else _directory(ctx, node.coordinator)
    expected = keyed(holding=holdings, item=items, session=sessions) | {"silent": node.silent or None}
    return expected | ({"directory": directory} if directory else {})


def _sessions_are_bounded(ctx: Context, node: Server, servers: Any) -> str | None:
    for at, kept in node.sessions.items():
        if FLOOR in kept and not kept[FLOOR][1]:
            return f"{ctx.id} records an eviction from partition {at} that removed no session"
        if len(kept) > node.config.max_sessions and at not in node.incoming:
            size = len(kept.keys() - {FLOOR})
            if size > node.config.max_sessions:
                return f"{ctx.id} keeps {size} sessions of partition {at}, and the limit is {node.config.max_sessions}"
    return None


def _chunks_are_stored(ctx: Context, node: Server, turn: Turn) -> str | None:
    """Each answer to a chunk lets the move go on. No history shows a move that never ends, since the source serves."""
    chunk = turn.message
    if not isinstance(chunk, Chunk) or node.silent:
        return None
    held = node.holdings.get(chunk.partition)
    taken = held is not None and held.epoch >= chunk.epoch
    answers = [sent for _, sent in turn.sends]
    match answers:
        case [Taken()] if taken:
            return None
        case [Got(number=number)] if number >= chunk.number and not taken and not chunk.last:
            return None
        case [Lost()] if chunk.number > 1 and not taken:
            return None
    return f"{ctx.id} answers chunk {chunk.number} of partition {chunk.partition} with {answers}"


class Moving:
    """The coordinator keeps to the limit ``moves``, and a balancing move narrows a gap in what ``even`` names."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.idle = False  # whether nothing moved or waited after the last turn

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the moves under way."""
        head, config = self.node.coordinator, self.node.config
        if head is None:
            return None
        idle, self.idle = self.idle, not (head.moves or head.waiting)
        if len(head.moves) > config.moves:
            return f"has {len(head.moves)} moves under way, and the limit is {config.moves}"
        if turn.timer != "decide" or not idle or not head.moves or config.merge_keys:  # a merge moves partitions too
            return None
        amounts = {at: {"keys": keys, "rate": rate}.get(config.even, 0.0) for at, (keys, rate) in head.guessed.items()}
        sums: defaultdict[str, float] = defaultdict(float)
        for at, entry in head.entries.items():
            sums[entry.server] += amounts[at]
        for at, move in head.moves.items():
            if not 0 < amounts[at] <= sums[move.source] - sums[move.target]:
                return f"moves partition {at} to {move.target}, which evens out nothing with even={config.even}"
        return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    # A restart leaves the data of an interrupted move on disk without loading it.
    return [
        per_incarnation(lambda: persisted(_on_disk)),
        Audit("tables_are_bounded", _sessions_are_bounded),
        Audit("chunks_are_stored", _chunks_are_stored, turns=True),
        each_incarnation("moves_as_set", Moving),
        Audit("owners_answer", answers, turns=True),
        each_incarnation("routes_as_set", Routing, clients=True),
        each_incarnation("chunks_are_sent_in_order", Sending),
        each_incarnation("chunks_are_taken_in_order", Receiving),
        Audit("shapes_as_ordered", shapes, turns=True),
        each_incarnation("decides_as_set", Deciding),
    ]
