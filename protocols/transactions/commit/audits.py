"""Audits of the log of two-phase commit, and of the protocols that extend it."""

from __future__ import annotations

from collections.abc import Iterable

from ...audit import Audit, Servers, Turn, each_incarnation
from ...common_audits import Check
from ...fused import Findings, fused
from ...node import Context
from ..asking import Answer, Ask
from ..audits import SAYS_NOTHING, STAYS_SILENT, asking_audits
from .coordinator import Telling
from .message_audits import Asks, Retries, Rounds, Votes, follows_parameters
from .messages import Ack, Decide, Inquire, Prepare, Record, Vote, Work
from .server import Server


class _Logged:
    """What a server has promised or still has to tell is on disk, and stays there with the next write."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.lists_members = node.config.lists_members
        # What was found right, and need not be read again until it or the disk changes, or a write of it is queued.
        self.promised: dict[str, dict[str, bytes] | None] = {}
        self.listed: set[str] = set()
        self.keys: set[str] = set()  # of those two
        self.telling: dict[str, Telling] = {}  # copies; decisions pile up while a participant is down
        self.records: dict[str, Record] = {}  # of those, by key
        self.written = -1  # as of when they were read

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        node, promised = self.node, self.promised
        later, wrote = node.later, turn.written != self.written
        if wrote or (later and not later.keys().isdisjoint(self.keys)):
            promised.clear()
            self.listed.clear()
            self.keys.clear()
            self.written = turn.written
        if self.records and (
            (later and not self.records.keys().isdisjoint(later.keys()))
            or (wrote and [*map(ctx.read, self.records)] != [*self.records.values()])
        ):
            self.telling.clear()
            self.records.clear()
        for name, held in node.held.items():
            if held.prepared and held.writes != promised.get(name, ()):
                self.keys.add(key := "prepared:" + name)
                promise = None if key in later else ctx.read(key)
                promised[name] = promise and dict(promise.writes)
                if held.writes != promised[name]:
                    return f"has voted yes on {name}, and its writes in memory are not those on disk"
        if node.telling != self.telling:
            # Nearly always, only the transaction that the turn was about has changed.
            problem = self._told(ctx, (getattr(turn.message, "transaction", turn.key),))
            if problem or node.telling != self.telling:
                problem = self._told(ctx, [*self.telling, *node.telling])
            if problem:
                return problem
        if self.lists_members and not node.running.keys() <= self.listed:
            for name in node.running:
                if name not in self.listed:
                    if (key := "running:" + name) in later or not ctx.read(key):
                        return f"has asked for votes on {name} without a record of its participants"
                    self.listed.add(name)
                    self.keys.add(key)
        return None

    def _told(self, ctx: Context, names: Iterable[str]) -> str | None:
        node, copies, records = self.node, self.telling, self.records
        for name in names:
            if (telling := node.telling.get(name)) == copies.get(name):
                continue
            key = "running:" + name
            if telling is None:
                del copies[name], records[key]
                continue
            record = None if key in node.later else ctx.read(key)
            if record is None or record.commit != telling.commit or not {*record.participants}.issuperset(telling.left):
                return f"waits for acknowledgements of {name}, but a restart would find the record {record}"
            copies[name], records[key] = Telling(telling.commit, telling.left.copy()), record
        return None


def _presumed_abort_logs_commits(ctx: Context, node: Server, servers: Servers) -> str | None:
    if not node.later or node.config.presume != "abort":
        return None
    key = next(reversed(node.later))
    if key.startswith("running:") and ctx.read(key) is None:
        return f"{ctx.id} has queued a write of {key}, although presumed abort logs only the commits of writers"
    return None


_PRESUMED = Audit("presumed_abort_logs_commits", _presumed_abort_logs_commits)
_PARAMETERS = Audit("follows_parameters", follows_parameters, turns=True)


def _server_turns() -> Audit:
    """The checks of every turn of a server. The rarer ones are made only if the turn shows what they judge."""
    findings = Findings()

    def make(node: Server) -> Check:
        config, logged, rounds = node.config, _Logged(node).__call__, Rounds(node)
        commits, leaves, at_once = config.presume == "commit", config.readers == "leave", config.work == "at-once"
        follows, last, written, queued = rounds.received, -1, -1, 0

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal last, written, queued
            if ctx.turn == last and not turn.sends:  # a sync, for which no handler runs
                return None
            last, message, timer = ctx.turn, turn.message, turn.timer
            if node.silent:
                findings.step(STAYS_SILENT, ctx, node, {})
                findings.step(SAYS_NOTHING, ctx, node, turn)
            # The disk is compared when it changes, and when the server makes a promise or is released from one.
            promises, written = turn.written != written or type(message) is Ack, turn.written
            if not commits and (promises or len(node.later) != queued):
                queued = len(node.later)
                if queued and next(reversed(node.later)).startswith("running:"):
                    findings.step(_PRESUMED, ctx, node, {})
            doubted = timer == "idle"
            for to, sent in turn.sends:
                kind = type(sent)
                if kind is Vote:
                    if sent.word == "yes":
                        promises, doubted = True, doubted or leaves
                elif kind is Decide:
                    if (name := sent.transaction) in node.telling and name not in rounds.unacknowledged:
                        promises, rounds.unacknowledged[name] = True, set(node.telling[name].left)
                elif kind is Work:
                    promises = promises or commits
                    rounds.places.setdefault(sent.transaction, {})[to] = False
                    if sent.prepare != at_once or (ctx.read("running:" + sent.transaction) is not None) != commits:
                        doubted = True
                elif kind is Inquire or (kind is Ack and (type(message) is not Decide or message.commit == commits)):
                    doubted = True
            if promises:
                findings.check("promises_are_logged", logged, ctx, turn)
            if doubted:
                findings.step(_PARAMETERS, ctx, node, turn)
            kind = type(message)
            if kind is Ack or (kind is Vote and message.transaction in rounds.places) or timer == "vote":
                findings.check("rounds_are_complete", follows, ctx, turn)
            return findings.news

        return check

    return fused("promises_are_logged", make, findings)


def _of_messages() -> list[Audit]:
    return [
        *asking_audits(),
        each_incarnation("requests_begin_once", Asks, on=(Ask,)),
        each_incarnation("votes_once_by_age", Votes, on=(Work, Prepare)),
        each_incarnation("retries_end", Retries, clients=True, on=(Answer, "again")),
    ]


def shared_audits() -> list[Audit]:
    """A fresh set for one run: those that also hold of three-phase commit and Paxos Commit."""
    return [STAYS_SILENT, SAYS_NOTHING, each_incarnation("promises_are_logged", _Logged), *_of_messages()]


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [_server_turns(), *_of_messages()]
