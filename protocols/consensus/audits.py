"""What the audits of the consensus protocols share. No server uses it, so none can share a mistake with it."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ..audit import Audit, Servers
from ..node import Context
from .log import Log, Position


def stays_silent(silent: Callable[[Any], bool], state: Callable[[Any], Any]) -> Audit:
    """The audit that a server which has lost its disk never takes part again: its ``state`` stays as it is."""
    frozen: dict[str, Any] = {}

    def step(ctx: Context, node: Any, servers: Servers) -> str | None:
        if not silent(node) and ctx.id not in frozen:
            return None
        if not silent(node) or frozen.setdefault(ctx.id, state(node)) != state(node):
            return f"{ctx.id} takes part again, although it has lost its disk"
        return None

    return Audit("stays_silent", step)


def on_change(name: str, value: Callable[[Any], Any], judge: Callable[[Context, Any, Servers], str | None]) -> Audit:
    """An audit that asks ``judge`` only in the turns in which a server's ``value`` has changed."""
    last: dict[str, Any] = {}

    def step(ctx: Context, node: Any, servers: Servers) -> str | None:
        now = value(node)
        if last.get(ctx.id) == now:
            return None
        last[ctx.id] = now
        return judge(ctx, node, servers)

    return Audit(name, step)


def supporters(ctx: Context, servers: Servers, supports: Callable[[Any], bool]) -> int:
    """How many servers may have supported a decision. One that is down cannot be asked, and so it counts."""
    return len(ctx.bootstrap) - len(servers) + sum(map(supports, servers.values()))


def lacks_majority(ctx: Context, servers: Servers, supports: Callable[[Any], bool]) -> bool:
    """Whether at most half of the servers can have supported a decision."""
    return 2 * supporters(ctx, servers, supports) <= len(ctx.bootstrap)


def compaction(log: Log[Any]) -> dict[str, Any]:
    """The keys that a log keeps on disk beside its entries."""
    return {"snapshot": log.snapshot, "base": log.snapshot and Position(log.base, log.base_term)}


def behind(reached: Mapping[str, int]) -> str:
    """The server that has applied the fewest entries, in words; empty if all have applied the same number.

    >>> behind({"n1": 7, "n2": 4})
    'n2 has applied 4 entries and n1 7'
    """
    if len(set(reached.values())) < 2:
        return ""
    last, first = min(reached, key=reached.__getitem__), max(reached, key=reached.__getitem__)
    return f"{last} has applied {reached[last]} entries and {first} {reached[first]}"
