"""Observations of a real system beside its answers: who leads, and how many terms began without a fault."""

import asyncio
from collections.abc import Callable, Sequence

from ..declared.description import Started

WATCH_S = 0.2
"""Seconds between two looks for the leader."""
FRESH = 1_000_000_000
"""The ns after which a look no longer says who leads. The next one may be waiting for a member that does not answer."""


class Observer:
    """An observer of a group under load.

    Attributes:
        leaders: (ns, member) for each change of leader between two looks.
        needless_terms: terms that began before the first fault, or in a load without faults; None if the system does
            not report terms.
        terms_before_crash: terms that began before the first crash, through pauses too; None without a crash.
    """

    def __init__(self, group: Started, now: Callable[[], int], shards: Sequence[str] = ()) -> None:
        self.leaders: list[tuple[int, str]] = []
        self.needless_terms: int | None = None
        self.terms_before_crash: int | None = None
        self._group = group
        self._shards = shards
        self._named: set[tuple[str | None, ...]] = set()
        self._now = now
        self._terms: int | None = None
        self._latest: tuple[int, str] | None = None  # when the last look ended, and whom it found

    async def begin(self) -> None:
        """Count the terms that have begun by the start of the load."""
        self._terms = await self._group.terms()

    async def watch(self) -> None:
        """Record leaders, until cancelled."""
        while True:
            now = self._now()
            leader = await self._group.leader()
            self._latest = self._now(), leader or ""
            if leader is not None and (not self.leaders or self.leaders[-1][1] != leader):
                self.leaders.append((now, leader))
            self._named.add((leader, *[await self._group.leader(shard) for shard in self._shards[1:]]))
            await asyncio.sleep(WATCH_S)

    def current_leader(self) -> str | None:
        """Return the leader's name. It is empty if none was found, and None without a recent look or elections."""
        if self._latest is None or self._now() - self._latest[0] > FRESH or not self._group.reports_leader:
            return None
        return self._latest[1]

    @property
    def steady(self) -> bool:
        """Whether every look found the same leader of each shard, and no new term was counted."""
        return len(self._named) == 1 and None not in next(iter(self._named)) and not self.needless_terms

    async def end_calm(self) -> None:
        """Stop counting terms, as the first fault is about to happen or the load is over."""
        if self.needless_terms is None:
            self.needless_terms = await self._since_start()

    async def before_crash(self) -> None:
        """Count terms: changes of leader would miss an election that the old leader wins again."""
        if self.terms_before_crash is None:
            self.terms_before_crash = await self._since_start()

    async def _since_start(self) -> int | None:
        if self._terms is None or (now := await self._group.terms()) is None:
            return None
        return max(0, now - self._terms)
