"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, Turn, each_incarnation, persisted
from ...node import Context
from ...sessions import Evicted
from ...tables import bounded, keyed, stamps_on_disk
from .client import Asked, Client
from .messages import Answer, Begin, Change, Changed, Part
from .worker import Worker


def _on_disk(ctx: Context, node: Worker) -> dict[str, Any]:
    """A table is stored from its first change on."""
    expected = keyed(session=node.sessions) | stamps_on_disk(node.table) | {"silent": node.silent or None}
    left, _, copies = node.tables(ctx.id)
    for name, rows, initial in (("left", tuple(node.left.items()), left), ("copies", tuple(node.copies), copies)):
        expected[name] = None if ctx.read(name) is None and rows == tuple(initial) else rows
    return expected


def _complete() -> Audit:
    """A join that moves rows returns one row for each row of the right table that has a match anywhere."""
    oldest: dict[str, Asked | None] = {}

    def step(ctx: Context, node: Client, servers: Servers) -> str | None:
        asked, oldest[ctx.id] = oldest.get(ctx.id), next(iter(node.asked.values()), None)
        if asked is None or asked is oldest[ctx.id] or type(asked.question) is not Begin:
            return None
        done = len(asked.awaited) == len(ctx.bootstrap) and len(asked.parts) == sum(asked.awaited.values())
        if not done or len(servers) < len(ctx.bootstrap) or asked.question.strategy in ("colocated", "denormalised"):
            return None
        keys = {key for worker in servers.values() for key in worker.left}
        matches = sum(row[0] in keys for worker in servers.values() for row in worker.right)
        rows = sum(map(len, asked.parts.values()))
        return None if rows == matches else f"{ctx.id} got a join of {rows} rows, and the tables have {matches} matches"

    return Audit("join_is_complete", step, clients=True)


class OpenJoins:
    """A worker keeps a join until it is answered or its own client is ``max_open`` attempts further, and no longer."""

    def __init__(self, node: Worker) -> None:
        self.node = node
        self.open: set[tuple[str, int]] = set()  # client and attempt, after the last turn

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the joins that went in this turn with those that had to."""
        node, begin = self.node, turn.message
        if not isinstance(begin, Begin) and len(node.joins) == len(self.open):
            return None
        before, self.open = self.open, set(node.joins)
        due = {(to, sent.attempt) for to, sent in turn.sends if isinstance(sent, Answer)} & before
        if isinstance(begin, Begin) and not node.silent:
            oldest = begin.attempt - node.config.max_open
            due |= {(client, attempt) for client, attempt in before if client == turn.source and attempt < oldest}
        if wrong := due ^ (before - self.open):
            client, attempt = min(wrong)
            return f"{'keeps' if (client, attempt) in due else 'dropped'} join {attempt} of {client}"
        return None


def _travels(ctx: Context, node: Worker, turn: Turn) -> str | None:
    """Rows travel as the strategy says, which no answer shows. A worker that has lost its disk takes no part."""
    begin = turn.message
    if type(begin) not in (Begin, Change):
        return None
    if node.silent:
        return f"{ctx.id} has lost its disk and still answers" if turn.sends else None
    if type(begin) is Change:
        return None
    parts = [sent for _, sent in turn.sends if type(sent) is Part]
    left, right = (sum(len(part.rows) for part in parts if part.left is side) for side in (True, False))
    if begin.strategy == "broadcast":
        fits = (left, right) == (len(node.left) * (len(node.workers) - 1), 0)
    else:
        fits = left <= len(node.left) and right <= len(node.right) if begin.strategy == "repartition" else not parts
    return None if fits else f"{ctx.id} sends {left} left and {right} right rows for a {begin.strategy} join"


class ChangesOnce:
    """A worker makes a change once, ignores one that its session has passed, and refuses only after an eviction."""

    def __init__(self, node: Worker) -> None:
        self.node = node
        self.made: dict[str, tuple[int, int]] = {}  # the record of each session's last change, even if it was evicted

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the answer to a change."""
        node, change = self.node, turn.message
        if type(change) is not Change or not turn.sends:
            return None
        answer = turn.sends[0][1]
        if type(answer) is Evicted and change.stamp > node.table.evicted:
            return f"refuses a change of session {change.session} that is newer than all that it has evicted"
        if type(answer) is Changed:
            last, record = self.made.get(change.session), node.sessions[change.session]
            self.made[change.session] = record
            if record[0] != change.sequence or (last is not None and last is not record and last[0] >= record[0]):
                return f"acts again on change {change.sequence} of session {change.session}"
        return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    sessions = bounded(lambda node: {"sessions": (len(node.sessions), node.config.max_sessions)})
    return [
        persisted(_on_disk),
        sessions,
        _complete(),
        each_incarnation("keeps_open_joins", OpenJoins),
        Audit("rows_travel_as_set", _travels, turns=True),
        each_incarnation("changes_once", ChangesOnce),
    ]
