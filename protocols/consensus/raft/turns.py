"""The audit of every turn of a Raft server: its disk, its silence, stale messages, and the rules of :mod:`.rules`."""

from __future__ import annotations

from typing import Any

from ...audit import OPERATOR, Audit, Turn, disk_differs
from ...common_audits import Check
from ...fused import IMPOSSIBLE, Findings, fused
from ...node import Context
from ..audits import stays_silent
from ..log_audits import log_is_persisted
from ..rules import Rule, not_ignored
from .audited import State, renew_follower, renew_leader, state_of
from .core import AMNESIAC, CANDIDATE, FOLLOWER, LEADER, Core
from .messages import Appended, AppendEntries, ClientRequest, HardState, InstallSnapshot, Position, Vote
from .rules import RULES, always, booted


def _row(key: Any, rule: Rule) -> tuple[Any, ...]:
    """Whether such a message has a term and comes from a leader, and its rule. A plain tuple unpacks faster."""
    has_term = "term" in getattr(key, "__struct_fields__", ())
    return has_term, key in (AppendEntries, InstallSnapshot), rule.applies, rule.judge


_TABLE = {key: _row(key, rule) for key, rule in RULES.items()}
_NO_RULE = _row(None, Rule())
_ON_ENTRIES, _ON_ANSWER, _ON_REQUEST = (_TABLE[kind][-1] for kind in (AppendEntries, Appended, ClientRequest))
_LOGGED = log_is_persisted("log", lambda node: node.log)


def _stored(node: Core) -> dict[str, Any]:
    return {
        "vote": HardState(node.term, node.voted_for) if node.term else None,
        "snapshot": node.snapshot,
        "base": node.snapshot and Position(node.log.base, node.log.base_term),
        "amnesiac": node.role == AMNESIAC or None,
    }


def _standing(state: State) -> tuple[Any, ...]:
    matched = sum(each.match for each in state.progress.values())
    answers = (matched, sum(state.rounds.values())) if state.role == LEADER else state.counted
    return state.term, state.role, state.voted_for, state.leader, state.last, state.commit, answers


def _late(vote: Vote, before: State) -> bool:
    """Whether the election is over. Such a vote changes nothing, as no message of an earlier term does (figure 2)."""
    return not vote.pre and vote.term == before.term and before.role != CANDIDATE


class _Turns:
    """The check of one incarnation. It is no closure, because each call of one copies all its variables."""

    __slots__ = (
        "after", "agreed", "durable", "entries", "findings", "keys_read", "log_read", "mute", "node",
        "on_disk", "orders", "silenced", "silent", "skip",
    )  # fmt: skip

    def __init__(self, node: Core, findings: Findings, orders: list[Any], silenced: set[str], silent: Audit) -> None:
        self.node, self.findings, self.orders, self.silenced, self.silent = node, findings, orders, silenced, silent
        self.after: State | None = None
        self.mute = False
        self.durable = 0
        self.skip = 0  # turns until its keys on disk are compared with its memory, which is done in every third
        self.agreed: tuple[Any, ...] = ()  # memory and disk, when they were last found to agree
        self.on_disk: tuple[Any, ...] = ()
        self.entries: list[Any] = []  # the log on disk
        self.keys_read = self.log_read = -1  # ``Turn.written`` when those two were read

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        node, findings, message = self.node, self.findings, turn.message
        role, log, before = node.role, node.log, self.after
        if message is None and log.durable != self.durable:
            self.durable = log.durable
            # A sync that commits nothing changes nothing else. If it does, the next turn gets the blame.
            same = before is not None and before.role == role and before.commit == node.commit
            if same and turn.written == self.log_read and not (turn.timer or turn.sends or self.orders):
                return None

        if self.skip:
            self.skip -= 1
        else:
            self.skip = 2
            if turn.written != self.keys_read:
                self.keys_read, read = turn.written, ctx.read
                self.on_disk = read("vote"), read("snapshot"), read("base"), read("amnesiac")
            both = node.term, node.voted_for, node.snapshot, log.base, log.base_term, role == AMNESIAC, self.on_disk
            if both != self.agreed:
                self.agreed = both
                if problem := disk_differs(ctx, _stored(node)):
                    findings.add("state_is_persisted", problem)

        # Most turns replicate entries within a term, and only a few fields of the copy can change. If others do, a
        # later turn gets the blame.
        kind, last = type(message), -1 if before is None else before.last
        if message is None or before is None or role != before.role or node.term != before.term or self.mute:
            self._any_turn(ctx, turn)
        elif kind is AppendEntries and role == FOLLOWER and message.term == node.term and node.leader == turn.source:
            try:
                problem = _ON_ENTRIES(ctx, node, turn, before)
                leading = node.progress or node.waiting or node.reads or node.target or node.transferee
                if not problem and (leading or node.parked or node.commit < before.commit):
                    problem = always(ctx, node, turn, before)
                if problem:
                    findings.add("rules_are_followed", f"{ctx.id} {problem}")
            except IMPOSSIBLE as error:
                findings.met("rules_are_followed", ctx, error)
            renew_follower(before, node)
        elif before.steady and (
            (kind is Appended and message.term == node.term and turn.source in before.progress) or kind is ClientRequest
        ):
            try:
                judge = _ON_ANSWER if kind is Appended else _ON_REQUEST
                if problem := judge(ctx, node, turn, before) or always(ctx, node, turn, before):
                    findings.add("rules_are_followed", f"{ctx.id} {problem}")
                renew_leader(before, node, turn.source or "")
            except IMPOSSIBLE as error:
                findings.met("rules_are_followed", ctx, error)
        else:
            self._any_turn(ctx, turn)

        if turn.written != self.log_read:
            self.log_read, self.entries = turn.written, ctx.read_log("log").entries
        elif last == log.last:  # neither the disk nor the log has changed
            return findings.news
        kept, entries = log.entries, self.entries
        if len(kept) != len(entries) or (kept and kept[-1] is not entries[-1]):
            findings.step(_LOGGED, ctx, node, {})
        return findings.news

    def _any_turn(self, ctx: Context, turn: Turn) -> None:
        node, findings, message = self.node, self.findings, turn.message
        role, before = node.role, self.after
        after = self.after = state_of(node)
        if message is not None and before is not None:
            has_term, of_leader, applies, judge = _TABLE.get(kind := type(message)) or _row(kind, Rule())
            if has_term and (message.term < before.term or (kind is Vote and _late(message, before))):
                _ignored(findings, ctx, turn, before, after)
            if of_leader and (role != FOLLOWER or node.leader != turn.source or node.term != message.term):
                _not_followed(findings, ctx, node, turn)
        else:
            self.mute = self.mute or (before is None and ctx.id in self.silenced)
            if self.orders:
                turn = Turn(OPERATOR, self.orders.pop(), None, "", None, turn.sends, turn.replies, turn.written)
            _, _, applies, judge = _TABLE.get(turn.timer if turn.message is None else type(turn.message), _NO_RULE)

        if self.mute or role == AMNESIAC:
            self.mute = True
            self.silenced.add(ctx.id)
            findings.step(self.silent, ctx, node, {})

        try:
            if before is None:
                problem = booted(ctx, node, turn, after)
            elif applies is None or applies(before, turn):
                problem = (judge and judge(ctx, node, turn, before)) or always(ctx, node, turn, before)
            else:
                problem = not_ignored(turn) if turn.sends or after != before else None
            if problem:
                findings.add("rules_are_followed", f"{ctx.id} {problem}")
        except IMPOSSIBLE as error:
            findings.met("rules_are_followed", ctx, error)


def server_turns() -> Audit:
    """A fresh audit, for one run."""
    findings, orders = Findings(), list[Any]()
    silenced: set[str] = set()  # servers that have lost their disk, in any incarnation
    silent = stays_silent(lambda node: node.role == AMNESIAC, lambda node: (node.term, node.log.last))

    def received(ctx: Context, node: Core, source: str, message: Any) -> None:
        if source == OPERATOR:
            orders.append(message)

    def make(node: Core) -> Check:
        return _Turns(node, findings, orders, silenced, silent)

    return fused("rules_are_followed", make, findings)._replace(received=received, of=())


def _ignored(findings: Findings, ctx: Context, turn: Turn, before: State, after: State) -> None:
    if _standing(before) != _standing(after):
        what = f"{turn.source}'s {type(turn.message).__name__} of term {turn.message.term}"
        findings.add("stale_messages_ignored", f"{ctx.id}, {before.role} in term {before.term}, acted on {what}")


def _not_followed(findings: Findings, ctx: Context, node: Core, turn: Turn) -> None:
    """A message from the leader of the current term or a later one leaves its receiver that leader's follower."""
    if turn.message.term >= node.term and node.role != AMNESIAC:
        whom = f"{turn.source}, leader of term {turn.message.term}"
        findings.add("leader_is_followed", f"{ctx.id}, {node.role} in term {node.term}, does not follow {whom}")
