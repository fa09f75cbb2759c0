"""What holds of a commitment at every step."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import combinations
from typing import Any

from ...audit import Watch
from ...family import Invariant
from .core import View
from .server import Server


def _summary(node: Server) -> list[Any]:
    """The latest decision, and the steps and written keys of the prepared transactions."""
    summary: list[Any] = [next(reversed(node.outcomes), None)]
    for name, held in node.held.items():
        if held.prepared:
            summary += name, held.steps, *(held.writes or ())
    return summary


_WATCH = Watch(Server.inspect, _summary)


class OneDecision:
    """No transaction is committed on one server and aborted on another.

    What a crash takes back, as it was not on disk yet, nobody else can know of.
    """

    name = "one_decision"
    watch = _WATCH

    def __init__(self) -> None:
        self.decided: dict[str, tuple[bool, dict[str, None]]] = {}  # and who knows it
        self.checked: dict[str, str] = {}

    def restarted(self, node: str) -> None:
        """It may not remember its last decisions, and says the others again."""
        self.checked.pop(node, None)
        for name, (_, who) in list(self.decided.items()):
            who.pop(node, None)
            if not who:
                del self.decided[name]

    def step(self, node: str, view: View, views: Mapping[str, View]) -> str | None:
        """Compare what this server has decided since it was last looked at."""
        last = self.checked.get(node)
        newest = next(reversed(view.outcomes), None)
        if newest is None or newest == last:
            return None
        self.checked[node] = newest
        for name in reversed(view.outcomes):
            if name == last:
                break
            commit = view.outcomes[name]
            before, who = self.decided.setdefault(name, (commit, {}))
            if before is not commit and not self.excused(name):
                verbs = ("aborted", "committed")
                return f"{node} {verbs[commit]} {name}, which {next(iter(who))} {verbs[before]}"
            who[node] = None
        return None

    def excused(self, name: str) -> bool:
        """Whether servers may disagree about this transaction."""
        return False


class LocksExclude:
    """Of the transactions that are prepared on a server, none writes a key that another uses."""

    name = "locks_exclude"
    watch = _WATCH

    def restarted(self, node: str) -> None:
        """It keeps no state."""

    def step(self, node: str, view: View, views: Mapping[str, View]) -> str | None:
        """Compare each with all before it, and each pair only to name the two."""
        if len(view.prepared) < 2:
            return None
        used: set[str] = set()
        written: set[str] = set()
        for name, keys in view.prepared.items():
            writes = view.held[name].writes or ()
            if not (used.isdisjoint(writes) and written.isdisjoint(keys)):
                break
            used.update(keys)
            written.update(writes)
        else:
            return None
        for one, other in combinations(view.prepared, 2):
            for writer, user in ((one, other), (other, one)):
                for key in view.held[writer].writes or ():
                    if key in view.prepared[user]:
                        return f"{writer} and {user} are both prepared on {node}, and both use {key}, which is written"
        return None


def invariants() -> list[Invariant]:
    """A fresh set for one run."""
    return [OneDecision(), LocksExclude()]
