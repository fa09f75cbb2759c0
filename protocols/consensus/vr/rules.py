"""The rules that each turn of a VR replica is audited against, by the sections of the paper."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import msgspec

from ...audit import Audit, Turn, is_majority
from ...node import Context, Drain
from ..clients import Submit
from ..log_audits import judge_adoption, judge_extension, judge_submit, judge_transfer
from ..rules import OTHER, Rule, answered_with, answers, follows_rules, holds, sent
from ..transfer import GetState, Piece
from .core import NORMAL, RECOVERING, Core
from .messages import (
    Commit,
    Crashes,
    DoViewChange,
    GetCrashes,
    NewState,
    Prepare,
    PrepareOk,
    Recovery,
    RecoveryResponse,
    StartView,
    StartViewChange,
)
from .recovery import GIVEN_UP, Recoveries


class State(msgspec.Struct, gc=False):
    """A replica between two turns. Of most collections only the sizes are kept."""

    status: str
    view: int
    normal: int
    leads: bool
    last: int
    commit: int
    heard_at: int
    patience: int
    active: int
    acked: int
    early: int
    offers: int
    wishes: dict[str, int]
    crashes: tuple[int, ...]
    arrival: tuple[str, int, int, int] | None
    """The source and the view of the log that is on its way, where it has to end, and where it ends so far."""
    recovery: tuple[int, bool, int, int] | None
    """While it recovers: its nonce, whether its crash is counted, and the numbers of answers in the two rounds."""

    def works_in(self, view: int) -> bool:
        """Whether its status is normal in that view."""
        return self.status == NORMAL and self.view == view

    def may_enter(self, view: int) -> bool:
        """Whether it has its memory, and has not left that view."""
        return self.status != RECOVERING and self.view <= view

    def fetches(self, source: str | None, view: int) -> bool:
        """Whether it has asked that replica for the log of that view."""
        return self.arrival is not None and self.arrival[:2] == (source, view)


def _state(node: Recoveries) -> State:
    arrival = node.arrival
    return State(
        node.status, node.view, node.normal, node.leads, node.log.last, node.commit, node.heard_at, node.patience,
        len(node.active), sum(node.acked.values()), len(node.early), len(node.offers), node.wishes.copy(), node.crashes,
        None if arrival is None else (arrival.source, arrival.term, arrival.goal, arrival.last),
        (node.nonce, node.counted, len(node.told), len(node.answers)) if node.status == RECOVERING else None,
    )  # fmt: skip


def _primary(ctx: Context, view: int) -> str:
    return ctx.bootstrap[view % len(ctx.bootstrap)]


def _alive(ctx: Context, node: Core, messages: Mapping[str, Any]) -> dict[str, Any]:
    """Those messages whose senders are not known to have lost their memory since."""
    places = ((name, ctx.bootstrap.index(name)) for name in messages)
    return {name: messages[name] for name, place in places if messages[name].crashes[place] >= node.crashes[place]}


def _always(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if node.commit < before.commit:
        return f"went back from {before.commit} executed requests to {node.commit}"
    if node.status != RECOVERING and (node.status == NORMAL) != (node.normal == node.view):
        return f"has status {node.status} in view {node.view}, and was last normal in view {node.normal}"
    if ctx.turn == 1:
        if ctx.read("promise") is None:
            return "stores nothing by which its next incarnation could know that it is not the first"
        if node.wishes and _primary(ctx, node.view - 1) != ctx.id:
            return f"leaves view {node.view - 1} at its boot, although it was not the primary"
    if not node.leads:
        return "has stopped leading without telling the clients that wait" if node.waiting else None
    if node.status != NORMAL or _primary(ctx, node.view) != ctx.id:
        return f"leads with status {node.status} in view {node.view}, whose primary is {_primary(ctx, node.view)}"
    if node.normal == before.normal:
        forgot = before.leads and sum(node.acked.values()) < before.acked
        return "forgets acknowledgements of its view" if forgot else None
    offers = _alive(ctx, node, node.offers)
    if not is_majority(ctx, offers) or ctx.id not in offers:
        return f"begins view {node.view} with the logs of {', '.join(sorted(offers))} only"
    _, best = max((offer.normal, offer.op) for offer in offers.values())
    return None if node.log.last == best else f"begins view {node.view} without the best log that it was offered"


# --- normal operation (section 4.1) and state transfer (section 5.2) -------------------------------------------------


def _submit(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    hint = None if before.leads else _primary(ctx, before.view) if before.status == NORMAL else ""
    grown, command = node.log.last - before.last, turn.message.command
    if len(node.ordered) != len(node.waiting):
        return f"has {len(node.waiting)} op-numbers under way for {len(node.ordered)} requests"
    if before.leads and not grown and not turn.sends and (command.session, command.sequence) in node.ordered:
        return None
    return judge_submit(node, turn, hint, grown)


def _extended(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    message = turn.message
    if PrepareOk not in answers(turn) or node.commit < min(message.commit, node.log.last):
        return f"does not acknowledge or execute the requests that {turn.source} sent"
    return judge_extension(node, node.log, (message.after, message.entries), before.last, before.early)


def _prepare_ok(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if node.view < turn.message.view or (turn.message.view == before.view and not node.leads):
        return f"has status {node.status} in view {node.view} after an answer from view {turn.message.view}"
    return None


def _commit(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """A replica answers in its own view or to an earlier one. Of any other view it first needs the log."""
    message = turn.message
    member = before.works_in(message.view)
    if sent(turn, PrepareOk) != (member or message.view < before.view):
        return f"in view {node.view} gives the wrong answer to a heartbeat of view {message.view}"
    if node.commit != (max(before.commit, min(message.commit, node.log.last)) if member else before.commit):
        return f"has executed {node.commit} requests after a heartbeat of view {message.view}"
    if not lacks(node, turn):
        return "asks for requests although it lacks none" if sent(turn, GetState) else None
    asks = node.arrival is not None and (node.arrival.source, node.arrival.term) == (turn.source, message.view)
    return None if asks else f"does not ask {turn.source} for the log of view {message.view}"


def lacks(node: Core, turn: Turn) -> bool:
    """Whether the turn brought a heartbeat which shows that the replica lacks some of the primary's log."""
    message = turn.message
    if type(message) is not Commit or node.status == RECOVERING or message.view < node.view:
        return False
    return message.view > node.normal or message.op > node.log.last


def _get_state(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if not turn.sends:
        return f"does not send {turn.source} its log" if turn.message.after <= node.log.last else None
    answer = turn.sends[-1][1]
    page = None if type(answer) is Piece else (answer.after, answer.entries)
    return judge_transfer(node, node.log, turn.message, answer, page)


def _wants_page(before: State, turn: Turn) -> bool:
    view = turn.message.view
    wanted = before.fetches(turn.source, view) and (before.status == RECOVERING or view >= before.view)
    return wanted or before.works_in(view)


def _new_state(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    message = turn.message
    if before.works_in(message.view):
        short = node.log.last < message.op
        more = short and before.arrival is not None and node.log.last > before.last
        if sent(turn, GetState) != more or (node.arrival is not None and not short):
            return f"has {node.log.last} of {message.op} requests, which its requests for more do not reflect"
        return _extended(ctx, node, turn, before)
    assert before.arrival is not None
    _, _, goal, gathered = before.arrival
    if (node.status, node.view) == (NORMAL, message.view):
        page = message.after, message.entries
        return judge_adoption(node.log, page, message.before, message.op if goal < 0 else goal)
    first_fits = gathered < 0 and holds(node.log, message.after, message.before)
    fits = first_fits or message.after <= gathered < message.after + len(message.entries)
    return f"does not go on after a page of view {message.view}" if fits and not sent(turn, GetState) else None


def _piece(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """Within its view a backup installs a whole checkpoint at once, and otherwise together with the view."""
    if not before.works_in(turn.message.term):
        kept = node.commit == before.commit and node.arrival is not None and node.arrival.term == turn.message.term
        return None if kept else "installs a checkpoint before it has the whole log"
    return "does not install a whole checkpoint" if node.arrival is not None and node.arrival.snapshot else None


# --- view changes (section 4.2) --------------------------------------------------------------------------------------


def _timed_out(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if before.leads:
        if node.leads != (2 * before.active > len(ctx.bootstrap)):
            return f"{'goes on' if node.leads else 'stops'} leading after answers of {before.active} replicas"
        return None
    missed = before.status != RECOVERING and ctx.monotonic() >= before.heard_at + before.patience
    if len(ctx.bootstrap) > 1 and sent(turn, StartViewChange) != missed:
        return "does not ask for a view change in time" if missed else "asks for a view change too early"
    return None


def _wished(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """A backup agrees once, if it misses the primary or that resigns. The view is the latest that a majority wants."""
    missed = turn.source == _primary(ctx, before.view) or ctx.monotonic() - before.heard_at >= node.low
    agrees = missed and not before.leads and before.wishes.get(ctx.id, 0) < turn.message.view
    if sent(turn, StartViewChange) != agrees:
        return f"{'does not agree' if agrees else 'agrees'} to view {turn.message.view}, which {turn.source} wants"
    wanted = is_majority(ctx, [name for name, view in node.wishes.items() if view >= node.view])
    outdated = is_majority(ctx, [name for name, view in node.wishes.items() if view > node.view])
    if outdated or ((node.view, node.status) != (before.view, before.status) and not wanted):
        return f"is in view {node.view}, which is not the latest that a majority wants"
    return None


def _offered(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    view = turn.message.view
    if before.works_in(view):
        return f"begins view {view} again" if turn.sends or node.status != NORMAL else None
    if node.view < view or (node.view == view and turn.source not in node.offers):
        return f"ignores the log that {turn.source} offers for view {view}"
    forgot = node.view == before.view and sent(turn, StartViewChange)
    return f"starts the change to view {view} again" if forgot else None


def _started(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    message = turn.message
    if (node.status, node.view) == (NORMAL, message.view):
        return judge_adoption(node.log, (message.after, message.entries), message.before, 0)
    return f"does not enter view {message.view}" if holds(node.log, message.after, message.before) else None


def _synced(ctx: Context, node: Recoveries, turn: Turn, before: State) -> str | None:
    if _primary(ctx, before.view) != ctx.id and _state(node) != before:
        return f"counts itself in view {before.view}, whose primary it is not"
    return None


# --- recovery (section 4.3) ------------------------------------------------------------------------------------------


def _awaits(before: State, turn: Turn) -> bool:
    if before.recovery is None or turn.message.nonce != before.recovery[0]:
        return False
    return type(turn.message) is RecoveryResponse or not before.recovery[1]


def _told(ctx: Context, node: Recoveries, turn: Turn, before: State) -> str | None:
    if turn.source not in node.told or node.counted != is_majority(ctx, node.told):
        return f"miscounts its crash after {len(node.told)} crash vectors"
    return None


def _responded(ctx: Context, node: Recoveries, turn: Turn, before: State) -> str | None:
    """The log comes from the primary of the latest view that a majority reports, and from one replica at a time."""
    if before.arrival is not None:
        return "starts a transfer again that is under way" if _state(node).arrival != before.arrival else None
    alive = _alive(ctx, node, node.answers)
    view = max((answer.view for answer in alive.values()), default=0)
    primary = alive.get(_primary(ctx, view))
    ready = is_majority(ctx, alive) and primary is not None and primary.view == view
    if ready != (node.arrival is not None or node.status != RECOVERING):
        return f"{'does not take' if ready else 'takes'} a log after the answers of {', '.join(sorted(alive))}"
    if primary is not None and node.status != RECOVERING and node.log.last < primary.op:
        return f"has recovered with {node.log.last} of {primary.op} requests"
    return None


def _asks_again(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    goes_on = before.arrival is not None and ctx.monotonic() - before.heard_at < GIVEN_UP * node.high
    if goes_on != (node.arrival is not None):
        return "gives up a transfer that makes progress" if goes_on else "keeps waiting for a transfer that has stalled"
    return None


def _helps(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if sent(turn, RecoveryResponse) != (before.status == NORMAL):
        return f"has status {node.status}, which its answer to the recovery of {turn.source} contradicts"
    known = all(ours >= theirs for ours, theirs in zip(node.crashes, turn.message.crashes, strict=True))
    return None if known else f"does not note the crash of {turn.source}"


RULES: dict[Any, Rule] = {
    Submit: Rule(judge=_submit),
    Prepare: Rule(lambda was, turn: was.works_in(turn.message.view), _extended),
    PrepareOk: Rule(lambda was, turn: was.leads and turn.message.view >= was.view, _prepare_ok),
    Commit: Rule(lambda was, turn: was.status != RECOVERING, _commit),
    GetState: Rule(lambda was, turn: was.works_in(turn.message.term), _get_state),
    NewState: Rule(_wants_page, _new_state),
    Piece: Rule(lambda was, turn: was.fetches(turn.source, turn.message.term), _piece),
    "view": Rule(judge=_timed_out),
    Drain: Rule(lambda was, turn: was.leads and len(was.crashes) > 1),
    StartViewChange: Rule(lambda was, turn: was.may_enter(turn.message.view - 1), _wished),
    DoViewChange: Rule(lambda was, turn: was.may_enter(turn.message.view), _offered),
    StartView: Rule(
        lambda was, turn: was.may_enter(turn.message.view) and not was.works_in(turn.message.view), _started
    ),
    OTHER: Rule(lambda was, turn: was.status != RECOVERING, _synced),
    "recovery": Rule(lambda was, turn: was.status == RECOVERING, _asks_again),
    Crashes: Rule(_awaits, _told),
    RecoveryResponse: Rule(_awaits, _responded),
    GetCrashes: Rule(lambda was, turn: was.status != RECOVERING, answered_with(Crashes)),
    Recovery: Rule(lambda was, turn: was.status != RECOVERING, _helps),
}


def rules() -> Audit:
    """A fresh audit, for one run."""
    return follows_rules(_state, RULES, _always)
