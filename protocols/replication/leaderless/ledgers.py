"""What invariants read: each server's ledger, event by event, and what it has on disk after a crash."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import lru_cache
from operator import attrgetter
from typing import Any, ClassVar

from ...audit import Steps, Watch
from . import items
from .items import Item
from .places import ring_of
from .replica import View
from .server import Server


def replicas(view: View, key: str) -> tuple[str, ...]:
    """Who keeps the key."""
    return _preference(view.servers, view.config.vnodes, view.config.zones, key)[: view.config.replicas]


@lru_cache(maxsize=4096)
def _preference(servers: tuple[str, ...], vnodes: int, zones: tuple[str, ...], key: str) -> tuple[str, ...]:
    return ring_of(servers, vnodes, zones).preference(key)


def holds(how: str, mine: Item | None, item: Item) -> bool:
    """Whether ``mine`` has taken account of all that ``item`` has.

    By ``vv`` that is all that can be said: which replaced siblings are still about depends on the order of merges.
    """
    if mine is None:
        return False
    return items.merge(how, mine, item) == mine if how == "lww" else _covers(how, mine, item)


@lru_cache(maxsize=128)  # each replica of a key, and each invariant, asks about the same items
def _covers(how: str, mine: Item, item: Item) -> bool:
    return items.descends(mine.context, item.context) if how == "vv" else items.merge(how, mine, item) == mine


def _together(ledgers: Sequence[Ledgers], one_by_one: Steps) -> Steps:
    """Read new events once, and hand each only to those who judge its kind."""
    if any(each.kinds is None or type(each).step not in (Ledgers.step, Disks.step) for each in ledgers):
        return one_by_one
    judges: dict[str, list[tuple[int, Any]]] = {}
    for number, each in enumerate(ledgers):
        for kind in each.kinds or ():
            judges.setdefault(kind, []).append((number, each.event))
    read = ledgers[0].read  # the others need theirs only at a boot, which sets it to 0

    def steps(node: str, view: View, views: Mapping[str, View]) -> tuple[Ledgers, str] | None:
        if not (before := read.get(node)):
            return one_by_one(node, view, views)
        read[node], ledger, fresh = view.events, view.ledger, view.events - before
        if fresh == 1:
            event = ledger[-1]
            for number, judge in judges.get(event[0], ()):
                if (problem := judge(node, view, views, event)) is not None:
                    return ledgers[number], problem
            return None
        due = []
        for back in range(-fresh if fresh < len(ledger) else -len(ledger), 0):
            event = ledger[back]
            for number, judge in judges.get(event[0], ()):
                due.append((number, back, judge, event))
        due.sort()  # by invariant, as they are stepped one by one
        for number, _, judge, event in due:
            if (problem := judge(node, view, views, event)) is not None:
                return ledgers[number], problem
        return None

    return steps


EVENTS = Watch(Server.inspect, attrgetter("events"), _together)
"""For invariants that read no more of a view than its ledger, its live store, and what is fixed at the boot."""


class Ledgers:
    """Reads what each server has added to its ledger since its last turn.

    Attributes:
        kinds: the events that :meth:`event` is called for; None for all.
    """

    name = "?"
    kinds: ClassVar[tuple[str, ...] | None] = None

    def __init__(self) -> None:
        self.read: dict[str, int] = {}

    def restarted(self, node: str) -> None:
        """Its ledger begins anew."""
        self.read[node] = 0

    def step(self, node: str, view: View, views: Mapping[str, View]) -> str | None:
        """Judge each new event."""
        fresh = view.events - self.read.get(node, 0)
        if not fresh:
            return None
        self.read[node] = view.events
        ledger, kinds = view.ledger, self.kinds
        back = fresh if fresh < len(ledger) else len(ledger)
        while back > 0:
            event = ledger[-back]
            back -= 1
            if (kinds is None or event[0] in kinds) and (problem := self.event(node, view, views, event)) is not None:
                return problem
        return None

    def event(self, node: str, view: View, views: Mapping[str, View], event: tuple[Any, ...]) -> str | None:
        """Judge one."""
        raise NotImplementedError


class Disks(Ledgers):
    """Knows whose disk was lost: ``forgot``, for good; ``returned``: who has not yet said what its disk has kept."""

    def __init__(self) -> None:
        super().__init__()
        self.forgot: set[str] = set()
        self.returned: set[str] = set()

    def restarted(self, node: str) -> None:
        """What it says next is what its disk has kept."""
        super().restarted(node)
        self.returned.add(node)

    def step(self, node: str, view: View, views: Mapping[str, View]) -> str | None:
        """After a crash, look at the disk first."""
        if node in self.returned:
            self.returned.discard(node)
            if view.forgot:
                self.forgot.add(node)
            problem = self.back(node, view)
            if problem is not None:
                return problem
        return super().step(node, view, views)

    def back(self, node: str, view: View) -> str | None:
        """Judge what the disk of a server has kept."""
        raise NotImplementedError
