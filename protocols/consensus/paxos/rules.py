"""The rules that each turn of a Paxos server is audited against, as acceptor, learner and proposer."""

from __future__ import annotations

from typing import Any

import msgspec

from ...audit import Audit, Turn
from ...node import Context, Drain
from ..clients import Redirect, Submit
from ..rules import OTHER, Rule, answers, follows_rules, sent
from .handover import HandOver
from .messages import (
    NO_BALLOT,
    Accept,
    Accepted,
    Ballot,
    Chosen,
    Missing,
    Prepare,
    Promise,
    Rejected,
    Snapshot,
    Succeed,
)
from .proposer import FOLLOWER, LEADER, PREPARING, SILENT

PROPOSING = (PREPARING, LEADER)


class State(msgspec.Struct, gc=False):
    """A server between two turns. Of most collections only the sizes are kept."""

    role: str
    multi: bool
    ballot: Ballot
    promised: Ballot
    leader: str
    heard_at: int
    chosen: int
    kept: int
    forgotten: int
    lacking: tuple[int, int]
    first: int
    promises: int
    proposals: int
    answered: frozenset[str]
    clients: int
    queue: int
    outbid: int
    pausing: bool
    leaving: bool


def _state(node: HandOver) -> State:
    return State(
        node.role, node.config.mode == "multi", node.ballot, node.promised, node.leader, node.heard_at, node.chosen,
        node.kept, node.snapshot.slot if node.snapshot else 0, node.lacking, node.first, len(node.promises),
        len(node.proposals), frozenset(node.answered), len(node.clients), len(node.queue), node.outbid, node.pausing,
        node.leaving,
    )  # fmt: skip


def _always(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    leads = before.multi and node.role == LEADER
    if node.role in PROPOSING and node.promised > node.ballot:
        return f"goes on in ballot {node.ballot.round}, although it has promised a higher one"
    if leads != (node.leader == ctx.id):
        return f"is {node.role} and takes {node.leader or 'nobody'} for the leader"
    if not leads and (node.queue or (before.multi and node.clients)):
        return "keeps commands that it will not propose"
    if not before.multi and len(node.clients) < before.clients and node.chosen == before.chosen:
        return "drops commands that it has to propose"
    return f"went back from slot {before.chosen} to {node.chosen}" if node.chosen < before.chosen else None


def _yields(node: HandOver, before: State) -> str | None:
    """A proposer gives way only to a higher ballot. Only in basic Paxos does it pause then."""
    gave_up = before.role in PROPOSING and node.role not in PROPOSING
    if gave_up and node.promised <= before.ballot:
        return f"gives up ballot {before.ballot.round}, although it has promised no higher one"
    if node.outbid != before.outbid + (gave_up and not before.multi):
        return "miscounts how often it was outbid"
    return None


# --- the acceptor ----------------------------------------------------------------------------------------------------


def _prepare(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    message = turn.message
    led = before.leader not in ("", turn.source) and ctx.monotonic() - before.heard_at < 2 * node.config.heartbeat
    expected: list[type] = [Promise]
    if before.multi and led and not message.named:
        expected = []
    elif message.ballot < before.promised:
        expected = [Rejected]
    elif message.first <= node.chosen and message.first not in node.votes:
        expected = [Snapshot]
    if answers(turn) != expected:
        return f"owes {turn.source}'s Prepare {expected[0].__name__ if expected else 'no answer'} and does otherwise"
    return _yields(node, before)


def _accept(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    message = turn.message
    if message.ballot < before.promised:
        return None if answers(turn) == [Rejected] else f"does not reject ballot {message.ballot.round}"
    end = message.first + len(message.values)
    if node.kept - before.kept != max(0, end - max(message.first, before.chosen + 1)):
        return "does not vote for exactly those proposed slots that it does not know to be chosen"
    if any(node.votes[slot].ballot != message.ballot for slot in range(before.chosen + 1, node.chosen + 1)):
        return f"takes a vote of another ballot than {message.ballot.round} for the chosen value"
    slot, since = before.lacking
    lacks = node.chosen < message.chosen
    overdue = lacks and slot == node.chosen + 1 and ctx.monotonic() - since >= node.config.heartbeat // 2
    noted = node.lacking[0] == node.chosen + 1 if lacks else node.lacking == before.lacking
    if not noted or answers(turn) != ([Accepted, Missing] if overdue else [Accepted]):
        return f"knows {node.chosen} of {message.chosen} chosen slots, and asks for the rest too early or too late"
    if not before.multi:
        return _yields(node, before)
    return None if (node.role, node.leader) == (FOLLOWER, turn.source) else f"does not follow {turn.source}"


# --- the learner -----------------------------------------------------------------------------------------------------


def _missing(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    expected = Chosen if turn.message.first in node.votes else Snapshot
    return None if answers(turn) == [expected] else f"does not tell {turn.source} what is chosen"


def _told(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    """A learner takes all that continues what it knows, and asks for more unless it has had the last page."""
    message = turn.message
    if type(message) is Snapshot:
        known, more = message.slot, message.slot > before.chosen
    else:
        known = message.first + len(message.votes) - 1 if message.first <= before.chosen + 1 else 0
        more = len(message.votes) >= node.config.page_slots
    if node.chosen != max(before.chosen, known) or sent(turn, Missing) != more:
        return f"knows {node.chosen} slots after {turn.source} told it of {known}, or asks for more at the wrong time"
    return _yields(node, before)


def _snapshot(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    if before.chosen - before.forgotten < node.config.snapshot_slots:
        return None if _state(node) == before else "takes a snapshot before snapshot_slots slots were executed"
    if node.snapshot is None or node.snapshot.slot != node.chosen:
        return "does not take a snapshot that is due"
    if node.votes and min(node.votes) <= node.chosen - node.config.snapshot_trailing:
        return "keeps more than snapshot_trailing slots before its snapshot"
    return None


# --- the proposer ----------------------------------------------------------------------------------------------------


def _submit(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    takes = before.role == LEADER if before.multi else before.role != SILENT
    if answers(turn) != ([] if takes else [Redirect]):
        return f"is {node.role} and {'refuses' if takes else 'takes'} a command"
    return None


def _flushed(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    """Only commands that wait cause a ballot in basic Paxos, or a proposal within the window in Multi-Paxos."""
    if node.ballot != before.ballot and (before.pausing or not before.clients):
        return f"starts ballot {node.ballot.round} without a command or during a pause"
    if node.kept != before.kept and (not before.queue or before.proposals >= node.config.window):
        return f"proposes without a command or beyond window={node.config.window}"
    return None


def _asks_itself(ctx: Context, node: HandOver, turn: Turn) -> str | None:
    """In Multi-Paxos a proposer's own acceptor is asked last, when no other promise is missing."""
    due = ctx.id not in node.promises and (node.config.mode == "basic" or len(node.promises) + 1 >= node.phase1)
    if any(to == ctx.id for to, _ in turn.sends) != due:
        return f"{'does not ask' if due else 'asks'} its own acceptor after {len(node.promises)} promises"
    return None


def _awaits(before: State, turn: Turn) -> bool:
    return before.role == PREPARING and (before.ballot, before.first) == (turn.message.ballot, turn.message.first)


def _promised(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    if (node.role == LEADER) != (ctx.id in node.promises and len(node.promises) >= node.phase1):
        return f"is {node.role} with the promises of {', '.join(sorted(node.promises))}"
    if node.role != LEADER:
        return _asks_itself(ctx, node, turn)
    known = max(before.chosen, *(promise.chosen for promise in node.promises.values()))
    return f"takes slot {node.chosen} for chosen, which no acceptor reported" if node.chosen > known else None


def _accepted(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    if (node.role == LEADER) != (before.multi or bool(node.proposals)):
        return f"is {node.role} with {len(node.proposals)} open proposals"
    if node.outbid != (0 if node.chosen > before.chosen else before.outbid):
        return "does not reset its backoff exactly when a value is chosen"
    return None


def _steps_back(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    return None if node.role == FOLLOWER else f"goes on in a ballot that {turn.source} has rejected"


def _succeeds(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    return None if node.role == PREPARING else f"does not succeed {turn.source}, which has named it"


def _timed_out(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    """A proposer repeats its ballot, and keeps the promises that are still for the right slots. A follower starts one.

    In basic Paxos a server without commands rests, once it has found out what was chosen.
    """
    idle = node.done != NO_BALLOT and not before.clients
    role = FOLLOWER if idle else PREPARING if before.role == FOLLOWER else before.role
    if node.role != role or (node.ballot != before.ballot) != (before.role == FOLLOWER and not idle):
        return f"was {before.role} and is {node.role} in ballot {node.ballot.round} after its timer"
    if role != PREPARING:
        return None
    valid = before.promises if (node.ballot, node.first) == (before.ballot, before.first) else 0
    if node.first != node.chosen + 1 or len(node.promises) != valid:
        return f"asks again from slot {node.first} and keeps {len(node.promises)} of {before.promises} promises"
    return _asks_itself(ctx, node, turn)


def _checked(ctx: Context, node: HandOver, turn: Turn, before: State) -> str | None:
    heard = len(before.answered | {ctx.id})
    if (node.role == LEADER) != (heard >= node.phase2):
        return f"is {node.role} after answers of {heard} acceptors, with a quorum of {node.phase2}"
    return None


RULES: dict[Any, Rule] = {
    Prepare: Rule(lambda was, turn: was.role != SILENT, _prepare),
    Accept: Rule(lambda was, turn: was.role != SILENT, _accept),
    Missing: Rule(lambda was, turn: turn.message.first <= was.chosen, _missing),
    Chosen: Rule(lambda was, turn: was.role not in (SILENT, LEADER), _told),
    Snapshot: Rule(lambda was, turn: was.role not in (SILENT, LEADER), _told),
    "snapshot": Rule(judge=_snapshot),
    Submit: Rule(judge=_submit),
    OTHER: Rule(lambda was, turn: was.role == (LEADER if was.multi else FOLLOWER), _flushed),
    Promise: Rule(_awaits, _promised),
    Accepted: Rule(lambda was, turn: was.role == LEADER and turn.message.ballot == was.ballot, _accepted),
    Rejected: Rule(lambda was, turn: was.role in PROPOSING and turn.message.ballot == was.ballot, _steps_back),
    "election": Rule(judge=_timed_out),
    "quorum": Rule(judge=_checked),
    Drain: Rule(lambda was, turn: was.multi and was.role == LEADER),
    Succeed: Rule(lambda was, turn: was.role == FOLLOWER and turn.message.ballot == was.promised, _succeeds),
}


def rules() -> Audit:
    """A fresh audit, for one run."""
    return follows_rules(_state, RULES, _always)
