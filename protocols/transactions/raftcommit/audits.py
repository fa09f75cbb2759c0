"""Audits of what a client asks of the groups. No history shows an abort that was needless, or sent elsewhere."""

from __future__ import annotations

from ...audit import Audit, Turn, each_incarnation
from ...node import SECOND, Context
from ...requests import Branch, Finish
from ..audits import results_are_well_formed
from .client import Client, Question


class Requests:
    """What one incarnation of a client has asked.

    Attributes:
        branches: by transaction, the groups that were asked for a branch.
        late: the transactions of which a branch had no answer. They are finished in all their groups.
        met: since when each transaction has been in the way.
        ended: those that it has aborted for that.
    """

    def __init__(self, node: Client) -> None:
        self.node = node
        self.last = 0
        self.branches: dict[str, set[int]] = {}
        self.late: set[str] = set()
        self.met: dict[str, int] = {}
        self.ended: set[str] = set()

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the requests of the last turn."""
        node, now = self.node, ctx.monotonic()
        for _, name in node.met if turn.message is not None else ():
            self.met.setdefault(name, now)
        if node.number == self.last:
            return None
        self.late.update(each.name for each in node.running.values() if each.refused == "late")
        fresh = [node.asked[number] for number in node.asked if number > self.last]
        self.last = node.number
        result = getattr(getattr(turn.message, "message", None), "result", None)
        told = [bool(each) for each in (result if isinstance(result, tuple) else (result,)) if each is not None]
        for finish in (each.request for each in fresh if each.running == 0):  # those that follow a primary group
            if isinstance(finish, Finish) and finish.commit not in told:
                return f"sends {finish}, which is not what the primary group has answered"
        return next(filter(None, (self._judged(question, now) for question in fresh)), None)

    def _judged(self, question: Question, now: int) -> str | None:
        config, name, group = self.node.config, question.request.transaction, question.group
        if not 0 <= group < config.groups:
            return f"asks group {group}, which does not exist"
        if isinstance(question.request, Branch):
            self.branches.setdefault(name, set()).add(group)
        elif question.running < 0:
            if now - self.met.get(name, now) < round(config.abandoned_s * SECOND):
                return f"aborts {name}, which has not been in its way for abandoned_s"
            self.ended.add(name)
        elif name not in self.ended and name not in self.late and group not in self.branches.get(name, ()):
            return f"finishes {name} in group {group}, where it has no branch"
        return None


class Attempts:
    """A first attempt asks all its groups at once and a retry only one. Retries end at ``operation_timeout_s``."""

    def __init__(self, node: Client) -> None:
        self.node = node
        self.deadlines: dict[int, int] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge a turn that begins an attempt, or gives up instead."""
        node, now, retry = self.node, ctx.monotonic(), turn.timer == "again"
        if turn.request is not None:
            self.deadlines[turn.request[0]] = now + round(node.config.operation_timeout_s * SECOND)
        for operation in turn.replies:
            if now < self.deadlines.pop(operation, 0) and retry:
                return f"gave up operation {operation} before operation_timeout_s had passed"
        if turn.replies or not (retry or turn.request):
            return None
        number, running = next(reversed(node.running.items()))
        if now > self.deadlines[running.operation]:
            return f"retries operation {running.operation} after operation_timeout_s"
        asked = sum(question.running == number for question in node.asked.values())
        if asked != (1 if retry else len(running.parts)):
            return f"asks {asked} of {len(running.parts)} groups at once in attempt {running.tries} of {running.name}"
        return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        results_are_well_formed(),
        each_incarnation("finishes_where_due", Requests, clients=True),
        each_incarnation("attempts_as_documented", Attempts, clients=True),
    ]
