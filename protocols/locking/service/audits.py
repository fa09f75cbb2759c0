"""Audits of the clients of a coordination service."""

from __future__ import annotations

from ...audit import Audit, Turn
from ...node import Context
from ...requests.namespace import ServiceCall
from ..audits import DRIFT_MARGIN
from ..audits import audits as lock_audits
from .session import SessionClient


def reconnects_after_loss() -> Audit:
    """A call that timed out cannot land after later ones, and a call that was answered does not disturb the others.

    The servers refuse the calls of an earlier connection, so its number must rise in the one case and not in the other.
    """
    before: dict[str, tuple[SessionClient, int, dict[int, ServiceCall]]] = {}

    def step(ctx: Context, node: SessionClient, turn: Turn) -> str | None:
        earlier, connection, calls = before.get(ctx.id, (None, 0, {}))
        before[ctx.id] = node, node.connection, {number: call for number, (by, call, _) in node.calls.items() if by}
        if earlier is not node:
            return None
        for number, call in calls.items() if turn.timer else ():
            if number not in node.calls and call.session == node.lease and call.connection >= node.connection:
                return f"{ctx.id} keeps its connection although a {call.verb} of {call.key} timed out and may yet land"
        answered = isinstance(getattr(getattr(turn.message, "message", None), "result", None), bytes)
        if answered and node.connection != connection:
            return f"{ctx.id} left its connection after a call that was answered"
        return None

    return Audit("reconnects_after_loss", step, clients=True, turns=True)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [*lock_audits(), DRIFT_MARGIN, reconnects_after_loss()]
