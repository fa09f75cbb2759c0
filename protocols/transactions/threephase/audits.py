"""Audits of the phases. Where messages may be late no history is promised anything, so only these show a mistake."""

from __future__ import annotations

from ...audit import Audit, Turn, each_incarnation
from ...node import Context
from ..commit.audits import shared_audits
from ..commit.messages import Decide, Inquire
from .messages import Doubt, PreCommit, Ready
from .server import Server


class Phases:
    """The transactions for which one incarnation of a coordinator has begun the second phase."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.begun: set[str] = set()

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Which step was taken out of order."""
        node = self.node
        for name in sorted({sent.transaction for _, sent in turn.sends if isinstance(sent, PreCommit)}):
            if name in self.begun:
                return f"begins the second phase of {name} again"
            self.begun.add(name)
        for name in node.readying:
            if name not in node.running:
                return f"has aborted {name} in its second phase"
        for name in node.ready:
            if name not in node.held:
                return f"is ready to commit {name}, in which it takes no part"
        if isinstance(turn.message, Inquire) and (name := turn.message.transaction) not in node.running:
            held = node.held.get(name)
            if held is not None and not held.prepared and held.coordinator != ctx.id:
                return f"was asked about {name} before its vote, and may still vote yes"
        return None


class Readiness:
    """Before its timeout, a coordinator commits exactly when every participant has acknowledged the second phase."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.awaited: dict[str, set[str | None]] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the transactions that are still undecided with the acknowledgements."""
        for to, sent in turn.sends:
            if isinstance(sent, PreCommit):
                self.awaited.setdefault(sent.transaction, set()).add(to)
        if turn.timer == "vote" and turn.key not in self.node.running:
            self.awaited.pop(turn.key, None)
        if not isinstance(turn.message, Ready) or (name := turn.message.transaction) not in self.awaited:
            return None
        awaited = self.awaited[name]
        awaited.discard(turn.source)
        if bool(awaited) != (name in self.node.running):
            return f"has {'' if awaited else 'not '}decided {name} with {len(awaited)} acknowledgements missing"
        if not awaited:
            del self.awaited[name]
        return None


class Recovery:
    """A server that restarts in doubt keeps its phase, and decides only when told, or when all others restarted too."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.awaited: dict[str, set[str | None]] = {
            name: {node.held[name].coordinator, *(place for place, _ in node.held[name].peers)}
            for name in node.recovered
        }

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Follow the transactions that were in doubt at boot."""
        node, message = self.node, turn.message
        if isinstance(message, Doubt) and message.recovered and message.transaction in self.awaited:
            self.awaited[message.transaction].discard(turn.source)
        for name in list(self.awaited):
            if name not in node.recovered:
                if self.awaited.pop(name) - {ctx.id} and not isinstance(message, Decide):
                    return f"decides {name} after a restart, although another server may have decided it"
            elif ctx.read(f"ready:{name}") and name not in node.ready:
                return f"has forgotten in its restart that all voted yes on {name}"
            elif isinstance(message, PreCommit) and message.transaction == name and turn.sends:
                return f"enters the second phase of {name} after a restart"
        return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        *shared_audits(),
        each_incarnation("phases_in_order", Phases),
        each_incarnation("commits_when_ready", Readiness),
        each_incarnation("recovers_together", Recovery),
    ]
