"""Audits of the log of two-phase commit, and of the protocols that extend it."""

from __future__ import annotations

from ...audit import Audit, Servers, Turn, each_incarnation
from ...node import Context
from ..asking import Answer, Ask
from ..audits import SAYS_NOTHING, STAYS_SILENT, asking_audits
from .coordinator import Telling
from .message_audits import Asks, Retries, Rounds, Votes, follows_parameters
from .messages import Prepare, Record, Work
from .server import Server


class _Logged:
    """What a server has promised or still has to tell is on disk, and stays there with the next write."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.lists_members = node.config.lists_members
        # Decisions pile up while a participant is down. These were found right: copies, and their records by key.
        self.telling: dict[str, Telling] = {}
        self.records: dict[str, Record] = {}
        self.written = -1  # as of when they were read

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        node, later = self.node, self.node.later
        for name, held in node.held.items():
            if held.prepared:
                key = "prepared:" + name
                promise = None if key in later else ctx.read(key)
                if held.writes != (promise and dict(promise.writes)):
                    return f"has voted yes on {name}, and its writes in memory are not those on disk"
        if node.telling and (problem := self._told(ctx, turn.written)):
            return problem
        for name in node.running if self.lists_members else ():
            if (key := "running:" + name) in later or not ctx.read(key):
                return f"has asked for votes on {name} without a record of its participants"
        return None

    def _told(self, ctx: Context, written: int) -> str | None:
        node, copies, records = self.node, self.telling, self.records
        same = node.telling == copies
        for name in () if same else copies.keys() - node.telling.keys():
            del copies[name], records["running:" + name]
        doubted = not records.keys().isdisjoint(node.later.keys())
        if written != self.written:
            self.written = written
            for key, known in records.items():
                if ctx.read(key) is not known:
                    doubted = True
        if doubted:
            copies.clear()
            records.clear()
        elif same:
            return None
        for name, telling in node.telling.items():
            if name in copies and copies[name] == telling:
                continue
            key = "running:" + name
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


def shared_audits() -> list[Audit]:
    """A fresh set for one run: those that also hold of three-phase commit and Paxos Commit."""
    return [
        *asking_audits(),
        STAYS_SILENT,
        SAYS_NOTHING,
        each_incarnation("promises_are_logged", _Logged),
        each_incarnation("requests_begin_once", Asks, on=(Ask,)),
        each_incarnation("votes_once_by_age", Votes, on=(Work, Prepare)),
        each_incarnation("retries_end", Retries, clients=True, on=(Answer, "again")),
    ]


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        *shared_audits(),
        Audit("presumed_abort_logs_commits", _presumed_abort_logs_commits),
        Audit("follows_parameters", follows_parameters, turns=True),
        each_incarnation("rounds_are_complete", Rounds),
    ]
