"""Audits of the log of two-phase commit, and of the protocols that extend it."""

from __future__ import annotations

from ...audit import Audit, Servers, each_incarnation
from ...node import Context
from ..asking import Answer, Ask
from ..audits import SAYS_NOTHING, STAYS_SILENT, asking_audits
from .message_audits import Asks, Retries, Rounds, Votes, follows_parameters
from .messages import Prepare, Work
from .server import Server


def _promises_are_logged(ctx: Context, node: Server, servers: Servers) -> str | None:
    later = node.later  # what is named there does not stay on disk with the next write
    for name, held in node.held.items():
        if held.prepared:
            key = "prepared:" + name
            promise = None if key in later else ctx.read(key)
            if held.writes != (promise and dict(promise.writes)):
                return f"{ctx.id} has voted yes on {name}, and its writes in memory are not those on disk"
    for name, telling in node.telling.items():
        key = "running:" + name
        record = None if key in later else ctx.read(key)
        if record is None or record.commit != telling.commit or not {*record.participants}.issuperset(telling.left):
            return f"{ctx.id} waits for acknowledgements of {name}, but a restart would find the record {record}"
    for name in node.running if node.running and node.config.lists_members else ():
        if (key := "running:" + name) in later or not ctx.read(key):
            return f"{ctx.id} has asked for votes on {name} without a record of its participants"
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
        Audit("promises_are_logged", _promises_are_logged),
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
