"""The audit of every turn of a Raft server: its disk, its silence, stale messages, and the rules of :mod:`.rules`."""

from __future__ import annotations

from collections import defaultdict
from typing import Any

from ...audit import OPERATOR, Audit, Turn, disk_differs
from ...common_audits import Check
from ...fused import IMPOSSIBLE, Findings, fused
from ...node import Context
from ..audits import stays_silent
from ..log_audits import log_is_persisted
from ..rules import not_ignored
from .audited import State, state_of
from .core import AMNESIAC, CANDIDATE, FOLLOWER, LEADER, Core
from .messages import AppendEntries, HardState, InstallSnapshot, Position, Vote
from .rules import RULES, always

_TABLE = {key: (rule.applies, rule.judge) for key, rule in RULES.items()}  # plain tuples unpack faster
_NO_RULE = (None, None)
_LOGGED = log_is_persisted("log", lambda node: node.log)


def _stored(node: Core) -> dict[str, Any]:
    return {
        "vote": HardState(node.term, node.voted_for) if node.term else None,
        "snapshot": node.snapshot,
        "base": node.snapshot and Position(node.log.base, node.log.base_term),
        "amnesiac": node.role == AMNESIAC or None,
    }


def _standing(state: State, matches: dict[str, int]) -> tuple[Any, ...]:
    answers = (sum(matches.values()), sum(state.rounds.values())) if state.role == LEADER else len(state.votes)
    return state.term, state.role, state.voted_for, state.leader, state.last, state.commit, answers


def _late(vote: Vote, before: State) -> bool:
    """Whether the election is over. Such a vote changes nothing, as no message of an earlier term does (figure 2)."""
    return not vote.pre and vote.term == before.term and before.role != CANDIDATE


class _Server:
    """What is remembered of a server over all its incarnations."""

    __slots__ = ("silenced", "skip")

    def __init__(self) -> None:
        self.silenced = False
        self.skip = 0  # turns until its keys on disk are compared with its memory, which is done in every third


def server_turns() -> Audit:
    """A fresh audit, for one run."""
    findings, orders = Findings(), list[Any]()
    servers: defaultdict[str, _Server] = defaultdict(_Server)
    silent = stays_silent(lambda node: node.role == AMNESIAC, lambda node: (node.term, node.log.last))

    def received(ctx: Context, node: Core, source: str, message: Any) -> None:
        if source == OPERATOR:
            orders.append(message)

    def make(node: Core) -> Check:
        server, after, matches = _Server(), None, {}
        agreed: tuple[Any, ...] = ()  # memory and disk, when they were last found to agree
        on_disk: tuple[Any, ...] = ()
        entries: list[Any] = []  # the log on disk
        keys_read = log_read = -1  # ``Turn.written`` when those two were read

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal server, after, matches, agreed, on_disk, entries, keys_read, log_read
            before, after = after, state_of(node)
            role, log, message = node.role, node.log, turn.message
            if before is None:
                server = servers[ctx.id]

            if server.skip:
                server.skip -= 1
            else:
                server.skip = 2
                if turn.written != keys_read:
                    keys_read, read = turn.written, ctx.read
                    on_disk = read("vote"), read("snapshot"), read("base"), read("amnesiac")
                both = node.term, node.voted_for, node.snapshot, log.base, log.base_term, role == AMNESIAC, on_disk
                if both != agreed:
                    agreed = both
                    if problem := disk_differs(ctx, _stored(node)):
                        findings.add("state_is_persisted", problem)

            if role == AMNESIAC or server.silenced:
                server.silenced = True
                findings.step(silent, ctx, node, {})

            if message is None or before is None:
                if orders:
                    turn = Turn(OPERATOR, orders.pop(), None, "", None, turn.sends, turn.replies, turn.written)
                key: Any = turn.timer if turn.message is None else type(turn.message)
            else:
                key = type(message)
                stale = getattr(message, "term", before.term) < before.term or (key is Vote and _late(message, before))
                if stale and _standing(before, matches) != _standing(after, node.matches):
                    what = f"{turn.source}'s {key.__name__} of term {message.term}"
                    problem = f"{ctx.id}, {before.role} in term {before.term}, acted on {what}"
                    findings.add("stale_messages_ignored", problem)
                if (key is AppendEntries or key is InstallSnapshot) and (
                    role != FOLLOWER or node.leader != turn.source or node.term != message.term
                ):
                    _not_followed(findings, ctx, node, turn)
            if role == LEADER:
                matches = node.matches.copy()

            applies, judge = _TABLE.get(key, _NO_RULE)
            try:
                if before is None:  # the boot has no earlier state
                    problem = always(ctx, node, turn, after)
                elif applies is None or applies(before, turn):
                    problem = (judge and judge(ctx, node, turn, before)) or always(ctx, node, turn, before)
                else:
                    problem = not_ignored(turn) if turn.sends or after != before else None
                if problem:
                    findings.add("rules_are_followed", f"{ctx.id} {problem}")
            except IMPOSSIBLE as error:
                findings.met("rules_are_followed", ctx, error)

            if turn.written != log_read:
                log_read, entries = turn.written, ctx.read_log("log").entries
            kept = log.entries
            if len(kept) != len(entries) or (kept and kept[-1] is not entries[-1]):
                findings.step(_LOGGED, ctx, node, {})
            return findings.news

        return check

    return fused("rules_are_followed", make, findings)._replace(received=received, of=())


def _not_followed(findings: Findings, ctx: Context, node: Core, turn: Turn) -> None:
    """A message from the leader of the current term or a later one leaves its receiver that leader's follower."""
    if turn.message.term >= node.term and node.role != AMNESIAC:
        whom = f"{turn.source}, leader of term {turn.message.term}"
        findings.add("leader_is_followed", f"{ctx.id}, {node.role} in term {node.term}, does not follow {whom}")
