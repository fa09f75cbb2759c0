"""Audits of the clients of a coordination service, and the list of all its audits."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ...audit import Audit, Turn, each_incarnation
from ...node import Context, Ok
from ...requests.coordination import SetWatched
from ...requests.namespace import Reply, ServiceCall, decode_reply
from ..answers import answer_audits
from ..audits import DRIFT_MARGIN
from ..audits import audits as lock_audits
from .runner import Run, Runner
from .server_audits import after_access, server_audits
from .session import SessionClient
from .steps import CatchUp, Hold


def _result(turn: Turn) -> bytes | None:
    """The encoded reply, if the turn handled the log's answer to a call."""
    result = getattr(getattr(turn.message, "message", None), "result", None)
    return result if isinstance(result, bytes) else None


def reconnects_after_loss() -> Audit:
    """A call that timed out cannot land after later ones, and a call that was answered does not disturb the others.

    The servers refuse the calls of an earlier connection, so its number must rise in the one case and not in the other.
    """
    before: dict[str, tuple[SessionClient, int, dict[int, tuple[int, ServiceCall, int]]]] = {}

    def step(ctx: Context, node: SessionClient, turn: Turn) -> str | None:
        earlier, connection, calls = before.get(ctx.id, (None, 0, {}))
        before[ctx.id] = node, node.connection, node.calls.copy()
        if earlier is not node or not (turn.timer or node.connection != connection):
            return None
        ended = [calls[number][1] for number in sorted(calls.keys() - node.calls.keys()) if calls[number][0]]
        for call in ended if turn.timer else ():
            if call.session == node.lease and call.connection >= node.connection:
                return f"{ctx.id} keeps its connection although a {call.verb} of {call.key} timed out and may yet land"
        if node.connection == connection:
            return None
        if _result(turn) is not None:
            return f"{ctx.id} left its connection after a call that was answered"
        if node.connection > connection + 1 or all(call.connection != connection for call in ended):
            return f"{ctx.id} left a connection on which no call was lost"
        return None

    return Audit("reconnects_after_loss", step, clients=True, turns=True)


class Sessions:
    """A client opens a session only when it has none, and blames an expiry only if it has lost one meanwhile."""

    def __init__(self, node: SessionClient) -> None:
        self.node = node
        self.lease = ""
        self.unharmed: set[int] = set()  # the operations under way that began after the last loss

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the session with the one before the turn."""
        node, lease, self.lease = self.node, self.lease, self.node.lease
        if turn.request is not None:
            self.unharmed.add(turn.request[0])
        if turn.timer == "grace" and not node.timing.gives_up:
            return f"gave up session {lease}, although only the service may end it"
        if lease and lease != node.lease:
            self.unharmed.clear()
            if node.lease or (turn.message is None and turn.timer != "grace"):
                return f"left session {lease}, although neither an answer nor the grace period had ended it"
        for operation, outcome in turn.replies.items():
            if operation in self.unharmed and not isinstance(outcome, Ok) and "session expired" in outcome.reason:
                return f"reports that its session expired, and still has {lease}"
            self.unharmed.discard(operation)
        return None


class Notifications:
    """The write of a watched key ends exactly when the client's own watch has reached its version."""

    def __init__(self, node: Runner) -> None:
        self.node = node
        self.keys: dict[int, str] = {}  # of the writes under way
        self.notified: dict[str, int] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the writes that have ended, and those that wait, with the versions that were notified."""
        notified = self.node.notified
        if turn.request is not None and isinstance(turn.request[1], SetWatched):
            self.keys[turn.request[0]] = turn.request[1].key
        for operation, outcome in turn.replies.items():
            key = self.keys.pop(operation, None)
            if key is not None and isinstance(outcome, Ok) and outcome.value > notified[key]:
                return f"ended the write of version {outcome.value} of {key} when its watch was at {notified[key]}"
        if turn.timer == "cancel" and notified:
            runs = self.node.runs.values()
            watches = sum(run.operation is None and run.task is None and not run.cancelled for run in runs)
            if watches != len(notified):
                return f"follows {len(notified)} keys with {watches} watches"
        if notified == self.notified:
            return None
        self.notified = dict(notified)
        for run in self.node.runs.values():
            if isinstance(run.step, CatchUp) and run.step.version <= notified[run.step.key]:
                return f"still waits for version {run.step.version} of {run.step.key}, of which it was notified"
        return None


class Recipes:
    """Recipes call the service only in a safe session, and a hold rests on a node of the session that extends it."""

    def __init__(self, node: Runner) -> None:
        self.node = node
        self.calls = node.calls.copy()
        self.lease_end = node.lease_end

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Look at the calls that the turn made, and at the recipe whose call was answered."""
        node, calls = self.node, self.calls
        self.calls = node.calls.copy()
        if node.in_jeopardy or not node.lease:
            for number in sorted(node.calls.keys() - calls.keys()):
                if node.calls[number][0]:
                    return f"sent {node.calls[number][1]} without a session that is safe"
        if node.lease_end != self.lease_end:
            self.lease_end = node.lease_end
            return self._extended()
        result = _result(turn)
        if result is None or turn.message.message.operation not in calls:
            return None
        caller, call, _ = calls[turn.message.message.operation]
        run = node.runs.get(caller)
        if run is None or call.session != node.lease:
            return None
        reply = decode_reply(result)
        return self.next_step(run, call, reply) if reply.status == "ok" else None

    def next_step(self, run: Run, call: ServiceCall, reply: Reply) -> str | None:
        """What is wrong with the step that a recipe took after this successful call of the present session."""
        if isinstance(run.step, Hold) and (reply.item is None or reply.item.owner != call.session):
            return f"holds {run.step.lock} in session {call.session}, although its node is {reply.item}"
        return None

    def _extended(self) -> str | None:
        node = self.node
        for run in node.runs.values():
            if run.task is not None and isinstance(run.step, Hold):
                extended = run.task.until == node.lease_end
                if extended != (run.lease == node.lease):
                    did = "extended" if extended else "did not extend"
                    return f"renewed session {node.lease} and {did} a hold of session {run.lease}"
        return None


def audits(recipes: Callable[[Any], Recipes] = Recipes) -> list[Audit]:
    """A fresh set for one run."""
    return [
        *(audit if audit.clients else after_access(audit) for audit in lock_audits()),
        *answer_audits(),
        *server_audits(),
        DRIFT_MARGIN,
        reconnects_after_loss(),
        each_incarnation("keeps_its_session", Sessions, clients=True),
        each_incarnation("waits_for_notification", Notifications, clients=True),
        each_incarnation("recipes_follow_replies", recipes, clients=True),
    ]
