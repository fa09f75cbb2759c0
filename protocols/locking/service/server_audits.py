"""Audits of the servers of a coordination service."""

from __future__ import annotations

from ...audit import Audit, Turn, each_incarnation
from ...node import Context
from ...requests import namespace
from ..guarded import Change, Look
from .messages import Fired, Watch
from .server import Service


class Watches:
    """A watch fires once the server has applied a change that its client has not read, and not before."""

    def __init__(self, node: Service) -> None:
        self.node = node
        self.sessions = node.timed_table

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Check the answer to a new watch. The waiting ones are checked only when the leader has applied a renewal."""
        if type(turn.message) is Watch:
            return self._answered(turn.message, [sent for _, sent in turn.sends if isinstance(sent, Fired)])
        node = self.node
        if node.timed_table is self.sessions:
            return None
        self.sessions = node.timed_table
        for path, watches in node.watches.items() if self.sessions else ():
            directory = namespace.directory_of(node.replica.machine.data, path)
            for watch in watches.values():
                if directory.stamp(watch.name) > watch.revision:
                    return f"has applied a change of {path} and has not fired {watch}"
        return None

    def _answered(self, watch: Watch, fired: list[Fired]) -> str | None:
        data = self.node.replica.machine.data
        changed = namespace.directory_of(data, watch.path).stamp(watch.name) != watch.stamp
        if bool(fired) != (changed and namespace.revision_of(data) >= watch.revision):
            return f"{'fired' if fired else 'did not fire'} {watch} at revision {namespace.revision_of(data)}"
        if fired and watch.replay:
            missed = [item for item in namespace.history_of(data, watch.path) if item.modified > watch.revision]
            if list(fired[0].versions) != (missed if len(missed) < self.node.config.history_versions else []):
                return f"replayed {len(fired[0].versions)} versions to a watcher that had missed {len(missed)}"
        return None


class Expiries:
    """Only the leader times sessions and proposes their end, and it does so when their time is over."""

    def __init__(self, node: Service) -> None:
        self.node = node
        self.proposals = node.proposals

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare what the server does about sessions with its role."""
        node = self.node
        if node.timed and node.tenure is None:
            return "times sessions although it does not lead"
        if turn.timer != "expire":
            return None
        proposed, self.proposals = node.proposals != self.proposals, node.proposals
        tenure = node.replica.tenure()
        if proposed and tenure is None:
            return f"proposed the end of session {turn.key} although it does not lead"
        if not proposed and turn.key in node.timed and tenure == node.tenure:
            return f"did not propose the end of session {turn.key}, whose time is over"
        return None


def after_access(audit: Audit) -> Audit:
    """An audit of the resource, made only after reads and writes of it: nearly all other turns are those of the log."""

    def received(ctx: Context, node: Service, source: str, message: object) -> str | None:
        return audit.step(ctx, node, {}) if type(message) in (Look, Change) else None

    return Audit(audit.name, received=received, of=(Look, Change))


def server_audits() -> list[Audit]:
    """A fresh set for one run."""
    return [each_incarnation("fires_when_due", Watches), each_incarnation("leader_times_sessions", Expiries)]
