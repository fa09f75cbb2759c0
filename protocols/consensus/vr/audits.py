"""What the simulator checks of VR besides its invariants: disks, quorums, and that backups catch up."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...audit import Audit, Servers, hands_over, is_majority, persisted
from ...common_audits import ignores_stale
from ...node import Context
from ..audits import behind, compaction, lacks_majority, log_client_audits, on_change
from ..client_audits import tracks_the_leader
from ..log_audits import Page, fetches_patiently, log_is_persisted, sessions_are_bounded, snapshots_are_timely
from ..rules import keeps_its_word
from .core import LONG, NORMAL, RECOVERING, Core, View
from .messages import Commit, NewState, Prepare, PrepareOk, Promise
from .rules import lacks, rules


def _stored(ctx: Context, node: Core) -> dict[str, Any]:
    if not node.config.durable or node.status == RECOVERING:  # it counts its own crash before it stores that
        return {"promise": ctx.read("promise"), "snapshot": ctx.read("snapshot"), "base": ctx.read("base")}
    return {"promise": Promise(node.view, node.normal, node.crashes, False), **compaction(ctx, node.log)}


def _supported(ctx: Context, node: Core, servers: Servers) -> str | None:
    if not node.leads:
        return None
    if node.confirmed and not is_majority(ctx, node.acked):
        return f"{ctx.id} reports that view {node.view} serves, although no majority has answered in it"
    if lacks_majority(ctx, servers, lambda each: each.status == RECOVERING or each.log.last >= node.commit):
        return f"{ctx.id} executed request {node.commit}, which no majority has"
    # A replica that has lost its memory may have returned to an earlier view.
    left = not lacks_majority(ctx, servers, lambda each: _forgot(each) or each.view >= node.view)
    return None if left else f"{ctx.id} leads view {node.view}, although no majority has left the earlier ones"


def _forgot(node: Core) -> bool:
    return node.status == RECOVERING or any(node.crashes)


def _recovers(ctx: Context, node: Any, servers: Servers) -> str | None:
    """A replica without its memory takes no part in a view, and trusts a log only after two rounds with a majority."""
    if not hasattr(node, "nonce"):  # it has not had to recover in this incarnation
        return None
    if node.status == RECOVERING and (node.active or node.wishes or node.offers):
        return f"{ctx.id} takes part in view {node.view} before it has recovered"
    trusts = node.status != RECOVERING or node.arrival is not None
    if trusts and not (is_majority(ctx, node.told) and is_majority(ctx, node.answers)):
        return f"{ctx.id} recovers with {len(node.told)} crash vectors and {len(node.answers)} answers"
    return None


def _pushed(ctx: Context, node: Core, source: str, message: Any) -> str | None:
    """A primary sends each request to its backups at once. They must not have to fetch it after a heartbeat."""
    if type(message) is PrepareOk and node.leads and message.view == node.view and message.op > node.prepared:
        return f"{source} has request {message.op}, for which {ctx.id} has sent no Prepare"
    return None


def _progress(node: Core) -> tuple[Any, ...]:
    return node.view, node.status, node.log.last, node.commit, len(node.active), sum(node.acked.values())


def _page(message: Any) -> Page | None:
    return (message.after, message.entries) if type(message) is NewState else None


def _agreed(node: Any) -> int:
    return int(node.log.last if node.status == NORMAL and node.arrival.term == node.view else node.commit)


def _position(node: Core) -> tuple[int, int] | None:
    return None if node.status == RECOVERING else (node.view, node.log.last)


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    decided = on_change("quorum_reached", lambda node: (node.leads, node.view, node.commit, node.confirmed), _supported)
    return [
        persisted(_stored),
        decided,
        ignores_stale(_progress, lambda sent, view: type(sent) in (Prepare, PrepareOk, Commit) and sent.view < view),
        rules(),
        log_is_persisted("log", lambda node: node.log if node.config.durable else None),
        keeps_its_word({PrepareOk: lambda answer: (answer.view, answer.op)}, _position),
        snapshots_are_timely(lambda node: node.log, NewState, LONG),
        fetches_patiently(_page, _agreed, lacks),
        sessions_are_bounded(),
        *log_client_audits(),
        tracks_the_leader(),
        Audit("recovers_from_majority", _recovers),
        Audit("requests_prepared", received=_pushed),
        hands_over(lambda ctx, node: node.leads and len(ctx.bootstrap) > 1),
    ]


def lagging(views: Mapping[str, View]) -> str:
    """A primary brings every replica up to date, also one that has lost its memory."""
    return behind({name: view.commit for name, view in views.items()}) if any(v.leads for v in views.values()) else ""
