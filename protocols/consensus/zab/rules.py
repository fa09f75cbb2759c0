"""The rules that each turn of a Zab server is audited against, phase by phase."""

from __future__ import annotations

from typing import Any

import msgspec

from ...audit import Audit, Turn, is_majority
from ...node import Context, Drain
from ..clients import Submit
from ..log_audits import judge_adoption, judge_extension, judge_submit, judge_transfer
from ..rules import OTHER, Rule, answered_with, answers, follows_rules, sent
from ..transfer import GetState, Piece
from .core import AMNESIAC, BROADCAST, DISCOVERY, FOLLOWING, LEADING, LOOKING, Core
from .handover import Succeed, Successor
from .messages import Ack, AckEpoch, CEpoch, Commit, Looking, NewEpoch, NewLeader, Ping, Pong, Propose


class State(msgspec.Struct, gc=False):
    """A server between two turns. Of its collections only the sizes are kept."""

    status: str
    phase: str
    leader: str
    promised: int
    current: int
    last: int
    delivered: int
    heard_at: int
    patience: int
    shown: bool
    shunned: str
    votes: int
    active: int
    early: int
    counted: tuple[int, ...]
    arrival: tuple[int, int] | None
    """Where the history that is on its way has to end, and where it ends so far."""

    def follows_in(self, epoch: int) -> bool:
        """Whether it has the history of that epoch as a follower, and has promised no later one."""
        return self.status == FOLLOWING and self.current == self.promised == epoch

    def has_chosen(self, server: str | None) -> bool:
        """Whether it takes that server for its leader."""
        return self.status == FOLLOWING and self.leader == server

    def proposes(self, epoch: int) -> bool:
        """Whether it has asked the others to promise that epoch to it."""
        return self.status == LEADING and self.phase != DISCOVERY and self.promised == epoch

    def leads_in(self, epoch: int) -> bool:
        """Whether it has also chosen the history of that epoch."""
        return self.proposes(epoch) and self.current == epoch


def _state(node: Core) -> State:
    counted = len(node.epochs), len(node.histories), len(node.acked), sum(node.acked.values()), node.proposed
    return State(
        node.status, node.phase, node.leader, node.promised, node.current, node.history.last, node.delivered,
        node.heard_at, node.patience, node.shown, node.shunned, len(node.votes), len(node.active), len(node.early),
        counted, None if node.arrival is None else (node.arrival.goal, node.arrival.last),
    )  # fmt: skip


def _always(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if node.delivered < before.delivered:
        return f"went back from {before.delivered} delivered transactions to {node.delivered}"
    if node.arrival is not None and (node.arrival.source, node.arrival.term) != (node.leader, node.promised):
        return f"gathers the history of epoch {node.arrival.term}, although it has promised epoch {node.promised}"
    if node.status != LEADING:
        return "has stopped leading without telling the clients that wait" if node.waiting else None
    if node.phase == BROADCAST != before.phase and not is_majority(ctx, node.acked):
        return f"broadcasts in epoch {node.current} after {len(node.acked)} acknowledgements of its history"
    if node.current != before.current:
        _, best = max((each.current, each.length) for each in node.histories.values())
        if ctx.id not in node.histories or node.history.last != best:
            return f"begins epoch {node.current} without the best of the histories, its own among them"
        if {to for to, _ in turn.sends} != node.histories.keys() - {ctx.id}:
            return f"does not send the history of epoch {node.current} to exactly those that showed theirs"
    return None


# --- election and discovery ------------------------------------------------------------------------------------------


def _gathered(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if (node.status != LOOKING) != (2 * before.votes > len(ctx.bootstrap)):
        return f"is {node.status} after {before.votes} votes"
    if node.status == LOOKING:
        return None
    eligible = {name: vote for name, vote in node.votes.items() if name != before.shunned} or node.votes
    if eligible.get(node.leader) != max(eligible.values()) or (node.leader == ctx.id) != (node.status == LEADING):
        return f"is {node.status} and has chosen {node.leader}, which does not follow from the votes"
    return None


def _looking(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """A follower stays while it hears its leader, or while that leader may still begin its epoch."""
    vote, history = turn.message, node.history
    if before.has_chosen(turn.source):
        ahead = (node.current, history.term(history.last), history.last) > (vote.current, vote.epoch, vote.length)
        stays = before.phase == DISCOVERY and not (before.shown and ahead)
        if not stays and node.shunned != turn.source:
            return f"may choose {turn.source} again at once, which has just given up"
    else:
        stays = before.status == FOLLOWING and ctx.monotonic() - before.heard_at < node.low
    if node.status != (FOLLOWING if stays else LOOKING):
        return f"{'leaves' if stays else 'stays with'} its leader because {turn.source} looks for one"
    noted = len(node.votes) == before.votes if stays else turn.source in node.votes
    return None if noted else f"is {node.status} and miscounts the vote of {turn.source}"


def _chosen(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if before.phase == DISCOVERY:
        enough = is_majority(ctx, {ctx.id, *node.epochs})
        if turn.source not in node.epochs or (node.promised > before.promised) != enough:
            return f"has promised epoch {node.promised} after {len(node.epochs)} servers chose it"
        return "begins to lead too early" if node.status != before.status and not enough else None
    if turn.message.promised > before.promised:
        return None if node.status == LOOKING else f"keeps an epoch that {turn.source} can never follow"
    return None if answers(turn) == [NewEpoch] else f"does not tell {turn.source} its epoch"


def _shown(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if before.current == before.promised:
        return _sends_history(node, turn, GetState(node.current, turn.message.delivered, turn.message.spans))
    return None if node.status == LOOKING or turn.source in node.histories else f"ignores {turn.source}'s history"


def _timed_out(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """When its time is up, only a leader that a majority has answered goes on."""
    supported = before.status == LEADING and 2 * before.active > len(ctx.bootstrap)
    goes_on = supported or ctx.monotonic() < before.heard_at + before.patience
    if node.status != (before.status if goes_on else LOOKING):
        return f"was {before.status} and is {node.status} after its timer, with {before.active} servers active"
    return None


def _succeeds(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    return None if node.status == LEADING else f"does not succeed {turn.source}, which has named it"


# --- synchronization -------------------------------------------------------------------------------------------------


def _sends_history(node: Core, turn: Turn, asked: GetState) -> str | None:
    if not turn.sends:
        return f"does not send {turn.source} its history" if asked.after <= node.history.last else None
    answer = turn.sends[-1][1]
    page = None if type(answer) is Piece else (answer.after, answer.transactions)
    return judge_transfer(node, node.history, asked, answer, page)


def _new_leader(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    message, history = turn.message, node.history
    page = message.after, message.transactions
    if sent(turn, Ack) != (node.current == message.epoch):
        return f"is in epoch {node.current}, which its answer to the history of epoch {message.epoch} contradicts"
    if before.current == message.epoch:
        lacks = history.last < message.length
        if sent(turn, GetState) != (lacks and history.last > before.last) or (node.arrival is not None and not lacks):
            return f"has {history.last} of {message.length} transactions, which its requests do not reflect"
        return judge_extension(node, history, page, before.last, before.early)
    if node.current != message.epoch:
        return None
    goal = before.arrival[0] if before.arrival and before.arrival[0] >= 0 else message.length
    return judge_adoption(history, page, message.before, goal)


def _piece(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """Within its epoch a follower installs a whole snapshot at once, and otherwise together with the epoch."""
    if before.current != before.promised:
        return "installs a snapshot before it has the whole history" if node.delivered != before.delivered else None
    return "does not install a whole snapshot" if node.arrival is not None and node.arrival.snapshot else None


# --- broadcast -------------------------------------------------------------------------------------------------------


def _submit(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    hint = None if before.phase == BROADCAST else before.leader if before.status == FOLLOWING else ""
    return judge_submit(node, turn, hint, node.history.last - before.last)


def _hears(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """A follower takes the sender for its leader, and goes on with a transfer from it."""
    message = turn.message
    if (node.status, node.leader, node.heard_at) != (FOLLOWING, turn.source, ctx.monotonic()):
        return f"does not follow {turn.source}, which leads epoch {message.epoch}"
    if before.arrival and node.arrival is None and (before.leader, before.promised) == (turn.source, message.epoch):
        return f"drops the history that is on its way from {turn.source}"
    if type(message) is Propose:
        return judge_extension(node, node.history, (message.after, message.transactions), before.last, before.early)
    if before.follows_in(message.epoch) and node.delivered < min(message.length, node.history.last):
        return f"does not deliver transaction {node.delivered + 1}, which is committed"
    return None


def _pinged(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    message = turn.message
    expected: list[list[type]] = [[CEpoch]]
    if message.epoch < before.promised:  # it looks for a leader, and can follow this one only in a later epoch
        return None if node.status == LOOKING and answers(turn) in expected else "mishandles a Ping of an old epoch"
    if before.follows_in(message.epoch):
        expected = [[Pong], [GetState, Pong]] if message.length > node.history.last else [[Pong]]
    elif before.arrival and (before.leader, before.promised) == (turn.source, message.epoch):
        expected = [[]]
    return _hears(ctx, node, turn, before) if answers(turn) in expected else f"gives {turn.source} the wrong answer"


def _pong(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    lost = node.delivered <= turn.message.length < node.pinged_before
    return "repeats proposals that were not lost" if Propose in answers(turn) and not lost else None


def _may_hear(before: State, turn: Turn) -> bool:
    return before.status == LOOKING or (before.status != AMNESIAC and turn.message.epoch >= before.promised)


RULES: dict[Any, Rule] = {
    "look": Rule(lambda was, turn: was.status == LOOKING, _gathered),
    Looking: Rule(lambda was, turn: was.status in (LOOKING, FOLLOWING), _looking),
    CEpoch: Rule(lambda was, turn: was.status in (LOOKING, LEADING), _chosen),
    NewEpoch: Rule(
        lambda was, turn: was.has_chosen(turn.source) and turn.message.epoch >= was.promised, answered_with(AckEpoch)
    ),
    AckEpoch: Rule(lambda was, turn: was.proposes(turn.message.epoch), _shown),
    "leader": Rule(lambda was, turn: was.status in (FOLLOWING, LEADING), _timed_out),
    Drain: Rule(lambda was, turn: was.phase == BROADCAST),
    Succeed: Rule(lambda was, turn: was.has_chosen(turn.source) and was.follows_in(turn.message.epoch), _succeeds),
    Successor: Rule(lambda was, turn: was.follows_in(turn.message.before), answered_with(AckEpoch)),
    GetState: Rule(
        lambda was, turn: was.leads_in(turn.message.term),
        lambda ctx, node, turn, was: _sends_history(node, turn, turn.message),
    ),
    NewLeader: Rule(lambda was, turn: was.has_chosen(turn.source) and turn.message.epoch == was.promised, _new_leader),
    Piece: Rule(lambda was, turn: was.has_chosen(turn.source) and turn.message.term == was.promised, _piece),
    "fetch": Rule(lambda was, turn: was.arrival is not None),
    Submit: Rule(judge=_submit),
    Propose: Rule(lambda was, turn: was.follows_in(turn.message.epoch), _hears),
    Commit: Rule(lambda was, turn: was.follows_in(turn.message.epoch), _hears),
    Ping: Rule(_may_hear, _pinged),
    Ack: Rule(lambda was, turn: was.leads_in(turn.message.epoch)),
    Pong: Rule(lambda was, turn: was.leads_in(turn.message.epoch), _pong),
    OTHER: Rule(lambda was, turn: was.proposes(was.promised)),
}


def rules() -> Audit:
    """A fresh audit, for one run."""
    return follows_rules(_state, RULES, _always)
