"""Audits of what the clients of transactions report, and of servers that have lost their disk."""

from __future__ import annotations

from typing import Any

from ..audit import REPLY, REQUEST, Audit, Servers, Turn
from ..node import SECOND, Context, Fail, Info, Ok
from ..requests import Order, Supply, Transfer
from .asking import Answer, Ask, AskingClient


def results_are_well_formed() -> Audit:
    """A result is one that its request documents. The workload reads results leniently, so a history cannot show it."""
    requests: dict[int, Any] = {}

    def step(ctx: Context, node: Any, turn: Turn) -> str | None:
        if turn.request is not None:
            requests[turn.request[0]] = turn.request[1]
        for operation, outcome in turn.replies.items():
            request = requests.pop(operation, None)
            if isinstance(outcome, Ok) and outcome.value and not _may_return(request, outcome.value):
                return f"{ctx.id} returned {outcome.value!r} for {request}"
        return None

    return Audit("results_are_well_formed", step, clients=True, turns=True, on=(REQUEST, REPLY))


def _may_return(request: Any, value: bytes) -> bool:
    if isinstance(request, Order):
        return value in (request.ending.encode(), b"refused")
    return value == b"1" if isinstance(request, Transfer) else not isinstance(request, Supply)


_REPORTED = {"done": Ok, "stale": Info, "aborted": type(None)}


def outcomes_follow_answers() -> Audit:
    """A client reports no more and no less than it was told, and retries an aborted transaction until its timeout."""
    began: dict[int, int] = {}
    asked: dict[tuple[str, int], int] = {}  # session and number of an attempt -> operation

    def step(ctx: Context, node: AskingClient, turn: Turn) -> str | None:
        if turn.request is not None:
            began[turn.request[0]] = ctx.monotonic()
        for _, sent in turn.sends:
            if type(sent) is Ask:
                asked[sent.session, sent.number] = node.attempts[sent.number].operation
        answer = turn.message
        operation = asked.pop((node.session, answer.number), None) if type(answer) is Answer else None
        if operation in began:
            outcome = turn.replies.get(operation)
            right = type(outcome) is _REPORTED[answer.outcome]
            if type(outcome) is Fail and answer.outcome == "aborted":
                right = ctx.monotonic() - began[operation] >= round(node.config.operation_timeout_s * SECOND)
            if not right:
                return f"{ctx.id} was told '{answer.outcome}' and reported {outcome or 'nothing'}"
        for operation in turn.replies:
            began.pop(operation, None)
        return None

    return Audit("outcomes_follow_answers", step, clients=True, turns=True)


def _stays_silent(ctx: Context, node: Any, servers: Servers) -> str | None:
    forgets = node.silent and not ctx.read("silent")
    return f"{ctx.id} has lost its disk, and would answer again after its next restart" if forgets else None


STAYS_SILENT = Audit("stays_silent", _stays_silent)
"""For servers with a field ``silent``. The harm of forgetting it needs a lost disk and then another crash."""


def _says_nothing(ctx: Context, node: Any, turn: Turn) -> str | None:
    return f"{ctx.id} has lost its disk and sends {turn.sends[0][1]}" if node.silent and turn.sends else None


SAYS_NOTHING = Audit("says_nothing", _says_nothing, turns=True)
"""For the same servers: one that has forgotten its promises and ballots sends no message at all."""


def asking_audits() -> list[Audit]:
    """A fresh set for one run of a protocol whose client is an :class:`.asking.AskingClient`."""
    return [results_are_well_formed(), outcomes_follow_answers()]
