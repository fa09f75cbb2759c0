"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from ...audit import Audit, persisted
from ...eviction import FLOOR
from ...node import Context
from ...tables import keyed, per_incarnation
from .messages import SERVES, Directory, Result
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
    return keyed(holding=holdings, item=items, session=sessions) | ({"directory": directory} if directory else {})


def _sessions_are_bounded(ctx: Context, node: Server, servers: Any) -> str | None:
    for at, kept in node.sessions.items():
        if len(kept) > node.config.max_sessions and at not in node.incoming:
            size = len(kept.keys() - {FLOOR})
            if size > node.config.max_sessions:
                return f"{ctx.id} keeps {size} sessions of partition {at}, and the limit is {node.config.max_sessions}"
    return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    # A restart leaves the data of an interrupted move on disk without loading it.
    return [per_incarnation(lambda: persisted(_on_disk)), Audit("tables_are_bounded", _sessions_are_bounded)]
