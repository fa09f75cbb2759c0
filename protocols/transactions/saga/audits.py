"""Audits that sagas follow their settings. Any order may end as refused, so the balances add up if they do not."""

from __future__ import annotations

from ...audit import Audit, Servers, Turn, is_unlikely
from ...node import Context
from ..audits import STAYS_SILENT
from .client import Client
from .messages import Cancel, Undo, Where
from .orchestrator import Orchestrator
from .service import Place, Service, Work
from .table import COMPENSABLE, steps_of


def refuses_its_share() -> Audit:
    """About ``refusals`` of the orders are refused at their first step, which has no other reason to."""
    refused: dict[int, bool] = {}
    count = 0

    def step(ctx: Context, node: Service, servers: Servers) -> str | None:
        nonlocal count
        number = node.touched[-1] if node.touched else -1
        entry = node.entries.get(number, {}).get("open")
        if entry is None or entry.state not in ("done", "refused") or number in refused:
            return None
        refused[number] = entry.state == "refused"
        count += refused[number]
        if is_unlikely(count, len(refused), node.config.refusals):
            return f"{count} of {len(refused)} orders were refused at once, with refusals={node.config.refusals:g}"
        return None

    return Audit("refuses_its_share", step)


def work_goes_on() -> Audit:
    """A repeated request does not restart the work on a step, or a step that outlasts the retries would never end."""
    before: dict[str, dict[Place, Work]] = {}

    def step(ctx: Context, node: Service, turn: Turn) -> str | None:
        working, before[ctx.id] = before.get(ctx.id, {}), dict(node.work)
        for (number, name), work in working.items() if turn.message is not None else ():
            if node.work.get((number, name), work) is not work:
                return f"{ctx.id} has begun '{name}' of order {number} anew while it was working on it"
        return None

    return Audit("work_goes_on", step, turns=True)


def recovers_as_set() -> Audit:
    """After a restart, ``backward`` undoes every saga that can be undone, and ``forward`` turns none back."""
    nodes: dict[str, Orchestrator] = {}
    undoing: set[int] = set()

    def step(ctx: Context, node: Orchestrator, turn: Turn) -> str | None:
        boots, nodes[ctx.id] = nodes.get(ctx.id) is not node, node
        config = node.config
        for number in node.open if boots else ():
            saga = node.sagas[number]
            undoable = steps_of(saga.request, config.more, locks=config.semantic_lock)[saga.at].kind == COMPENSABLE
            if number not in undoing and saga.back != (undoable and config.recovery == "backward"):
                way = "backward" if saga.back else "forward"
                return f"{ctx.id} recovers order {number} {way}, with recovery={config.recovery}"
        undoing.update(sent.number for _, sent in turn.sends if isinstance(sent, Undo))
        return None

    return Audit("recovers_as_set", step, turns=True)


def _cancels_if_set(ctx: Context, node: Client, turn: Turn) -> str | None:
    if not node.config.cancel_s and any(isinstance(sent, Cancel) for _, sent in turn.sends):
        return f"{ctx.id} cancels an order although cancel_s is 0"
    return None


def _idle_if_silent(ctx: Context, node: Service, servers: Servers) -> str | None:
    return f"{ctx.id} has lost its journal and takes steps" if node.silent and (node.entries or node.work) else None


def _search_ends(ctx: Context, node: Client, turn: Turn) -> str | None:
    for _, sent in turn.sends:
        if isinstance(sent, Where) and node.looked[sent.number].count(sent.name) > 1:
            return f"{ctx.id} asks about '{sent.name}' of order {sent.number} again, so its search goes in circles"
    return None


def service_audits() -> list[Audit]:
    """A fresh set for one run of either style of sagas."""
    search = Audit("search_ends", _search_ends, clients=True, turns=True)
    return [STAYS_SILENT, Audit("idle_if_silent", _idle_if_silent), refuses_its_share(), work_goes_on(), search]


def audits() -> list[Audit]:
    """A fresh set for one run with an orchestrator."""
    return [*service_audits(), recovers_as_set(), Audit("cancels_if_set", _cancels_if_set, clients=True, turns=True)]
