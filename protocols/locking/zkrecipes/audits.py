"""The audit of ZooKeeper's recipes. A needless wait breaks no promise: it only ends in a timeout."""

from __future__ import annotations

from ...audit import Audit, Turn
from ...node import Context
from ...requests.coordination import Meet, Pass
from ...requests.namespace import READER, WRITER, Reply, ServiceCall
from ..service import audits as service
from ..service.runner import Run
from ..service.steps import Hold, Sleep, Wait
from .barriers import READY
from .client import Client


class Recipes(service.Recipes):
    """A recipe waits only for what blocks it in the directory that it has just read, in the way that ``wake`` says."""

    def __init__(self, node: Client) -> None:
        super().__init__(node)
        self.wake = node.config.wake
        self.barriers: dict[int | None, Meet | Pass] = {}  # by operation
        self.names: dict[int | None, str] = {}  # of the nodes of parties

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Note which operations are at barriers."""
        if turn.request is not None and isinstance(turn.request[1], (Meet, Pass)):
            self.barriers[turn.request[0]] = turn.request[1]
        for operation in turn.replies:
            self.barriers.pop(operation, None)
            self.names.pop(operation, None)
        return super().__call__(ctx, turn)

    def next_step(self, run: Run, call: ServiceCall, reply: Reply) -> str | None:
        """See :meth:`..service.audits.Recipes.next_step`."""
        barrier = self.barriers.get(run.operation)
        if isinstance(barrier, Meet):
            right = self._meets(run, call, reply, barrier.parties)
        elif barrier is not None:
            right = bool(reply.directory.items)  # it would have ended otherwise
        else:
            right = self._queues(run, call, reply)
        if not right:
            names = [item.name for item in reply.directory.items]
            return f"goes on with {run.step} after a {call.verb} of {call.key}/{call.name} found {names}"
        return super().next_step(run, call, reply)

    def _queues(self, run: Run, call: ServiceCall, reply: Reply) -> bool:
        step, own, items = run.step, reply.item, reply.directory.items
        if isinstance(step, ServiceCall):
            if step.verb == "sequential":  # a second node with one GUID would never be deleted
                return not any(item.name.startswith(step.name) for item in items)
            return call.verb != "sequential" or bool(step.name)  # only a lost reply requires a search
        if not call.name.startswith((READER, WRITER)):
            return True
        if own is None or own.owner != self.node.lease:
            return False
        conflicts = WRITER if own.name.startswith(READER) else ""
        older = (item.name for item in reversed(items) if item.created < own.created)
        blocker = next((name for name in older if name.startswith(conflicts)), None)
        if blocker is None:
            return isinstance(step, Hold)
        if self.wake == "poll":
            return isinstance(step, Sleep)
        return isinstance(step, Wait) and step.name == ("" if self.wake == "parent" else blocker)

    def _meets(self, run: Run, call: ServiceCall, reply: Reply, parties: int) -> bool:
        step, ready = run.step, reply.directory.find(READY) is not None
        present = len(reply.directory.items) - ready
        if call.verb == "create":
            self.names[run.operation] = call.name
        if isinstance(step, Wait):
            if step.name == READY:
                return reply.item is not None and not ready and present < parties
            return step.name != self.names[run.operation]
        if isinstance(step, ServiceCall) and step.name == READY:
            return not present if step.verb == "delete" else not ready and present >= parties
        return True


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return service.audits(Recipes)
