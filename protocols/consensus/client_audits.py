"""The audit of whom a :class:`.clients.LogClient` takes for the leader, and of when it asks again."""

from __future__ import annotations

from ..audit import Audit, Turn, each_incarnation
from ..common_audits import Check
from ..eviction import Refused
from ..node import Context, Ok
from ..requests import Read
from .clients import Done, LogClient, Redirect


class _Watch:
    """What one client waits for, as of the end of its previous turn."""

    def __init__(self, node: LogClient) -> None:
        self.node = node
        self.leader = node.leader
        self.awaited: dict[int, tuple[str, int, bool]] = {}  # operation -> (server, due, whether it is a read)

    def check(self, ctx: Context, turn: Turn) -> str | None:
        node, message = self.node, turn.message
        problem = self._judge(ctx, turn)
        self.leader = node.leader
        for operation in turn.replies:
            self.awaited.pop(operation, None)
        if type(message) is Redirect and message.operation in node.asked:
            self._note(message.operation)
        for to, submit in turn.sends:
            self._note(submit.operation)
            if node.leader not in ("", to):
                return f"asks {to}, although it takes {node.leader} for the leader"
            if node.deadlines._alarm > node.asked[submit.operation].due:
                return f"has no timer for the retry of operation {submit.operation}"
        if node.asked and node.deadlines._alarm > next(iter(node.asked.values())).due:
            return "has put off the timer of its oldest operation"
        return problem

    def _note(self, operation: int) -> None:
        asked = self.node.asked[operation]
        self.awaited[operation] = asked.server, asked.due, type(asked.command.request) is Read

    def _judge(self, ctx: Context, turn: Turn) -> str | None:
        """The belief in a leader comes from an answer or a hint, and ends when that server refuses or is silent."""
        node, message, expected = self.node, turn.message, self.leader
        if type(message) is Done and message.operation in self.awaited:
            expected, refused = turn.source or "", isinstance(message.result, Refused)
            if refused and self.awaited[message.operation][2]:
                return "had a read refused, although reads need no session"
            if refused == isinstance(turn.replies[message.operation], Ok):
                return f"reports another outcome of operation {message.operation} than {turn.source} gave"
        elif type(message) is Redirect:
            expected = message.leader if turn.sends else "" if expected == turn.source else expected
        elif turn.timer:
            silent = [submit.operation for _, submit in turn.sends]
            if any(self.awaited[operation][1] > ctx.monotonic() for operation in silent):
                return "repeats a request before it is due"
            if node.retry >= node.patience:  # then no retry ever tells that a server is silent
                silent += turn.replies
            expected = "" if any(self.awaited[operation][0] == expected for operation in silent) else expected
        elif message is None and turn.request is None:
            return self._disconnected(ctx)
        if node.leader != expected:
            return f"takes {node.leader or 'nobody'} for the leader instead of {expected or 'nobody'}"
        return None

    def _disconnected(self, ctx: Context) -> str | None:
        """A broken connection concerns one server: all requests to it, and the belief that it leads."""
        node = self.node
        moved = [operation for operation, asked in node.asked.items() if asked.due != self.awaited[operation][1]]
        peers = {node.asked[operation].server for operation in moved}
        for operation in moved:
            self._note(operation)
        if node.leader != self.leader:
            peers.add(self.leader)
        if len(peers) > 1:
            return "gives up on several servers after one connection broke"
        if any(asked.server in peers and asked.due > ctx.monotonic() + node.backoff for asked in node.asked.values()):
            return f"goes on waiting for {min(peers)} after their connection broke"
        return None


def tracks_the_leader() -> Audit:
    """A fresh audit, for one run."""

    def make(node: LogClient) -> Check:
        return _Watch(node).check

    return each_incarnation("leader_is_tracked", make, clients=True)
