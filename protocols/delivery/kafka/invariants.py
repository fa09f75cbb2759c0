"""What no finite history shows: a transaction that never ends. Raft's invariants are checked as ``replicated``."""

from __future__ import annotations

from collections.abc import Mapping
from operator import attrgetter

from ...audit import Watch
from ...family import Invariant
from .server import Server, View

_APPLIED = attrgetter("applied")


def _applied(node: Server) -> list[int]:
    return [*map(_APPLIED, node.replicas.values())]


class NoHangingTransaction:
    """No partition has a transaction open that its coordinator has completed (KIP-890)."""

    name = "no_hanging_transaction"
    watch = Watch(Server.inspect, _applied)

    def __init__(self) -> None:
        self.applied: dict[int, int] = {}  # by group: the most that any replica has applied
        self.completed: dict[str, int] = {}  # by producer: no marker will be sent for an epoch below it

    def restarted(self, node: str) -> None:
        """Nothing is forgotten: what was applied was committed."""

    def step(self, node: str, view: View, views: Mapping[str, View]) -> str | None:
        """Judge each group in which this server is ahead of all others; one that lags may lack a marker."""
        for group, raft in view.groups.items():
            if raft.applied <= self.applied.get(group, 0):
                continue
            self.applied[group] = raft.applied
            for producer, transaction in view.brokers[group].transactions.items():
                if transaction.phase != "prepared":
                    self.completed[producer] = transaction.epoch
            for (topic, number), partition in view.brokers[group].partitions.items():
                for producer, (epoch, offsets) in partition.open.items():
                    if epoch < self.completed.get(producer, 0):
                        return (
                            f"readers of partition {number} of topic {topic} wait at offset {offsets[0]} "
                            f"for epoch {epoch} of {producer}, which its coordinator has completed"
                        )
        return None


def invariants() -> list[Invariant]:
    """A fresh set for one run."""
    return [NoHangingTransaction()]
