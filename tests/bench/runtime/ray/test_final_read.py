"""The final read of a live open loop keeps several reads in flight per client, while they meet no queue."""

import asyncio
import heapq
from collections import Counter
from itertools import count
from types import SimpleNamespace
from typing import Any

import pytest

from bench.runtime.ray.node import generator as generator_module
from bench.runtime.ray.node.generator import Generator
from bench.trial import Trial
from bench.trial.mutation import load_family
from bench.workload.final import Order
from bench.workload.spec import Workload
from protocols.node import Fail, Ok

KEYS, CLIENTS, MS = 640, 8, 1_000_000


class Store:
    """Answers a generator's reads in virtual time: each travels for ``travel``, and takes one server ``work``."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, rate: float | None, travel: int, work: int) -> None:
        self.now = self.free_at = self.most_in_flight = 0
        self.read: Counter[str] = Counter()
        self._travel, self._work = travel, work
        self._due: list[tuple[int, int, str]] = []
        monkeypatch.setattr(generator_module, "monotonic_ns", lambda: self.now)
        trial = Trial(protocol="ring", workload=Workload(keys=KEYS, clients=CLIENTS, rate=rate))
        clients: Any = [SimpleNamespace(engine=True, name=f"c{number}") for number in range(CLIENTS)]
        no_alarm: Any = None
        self.generator = Generator(trial, load_family("ring", None), no_alarm, clients, self._receive)
        for key in range(KEYS):
            operation, _ = self.generator.load.store(key, 0, 0)
            self.generator.load.finish(operation, Ok(None), 0)

    def _receive(self, client: Any, operation: int, request: Any) -> None:
        self.free_at = max(self.free_at, self.now) + self._work
        heapq.heappush(self._due, (self.free_at + self._travel, operation, request.key))
        self.most_in_flight = max(self.most_in_flight, len(self._due))

    async def final_read(self, fails_every: int = 0) -> None:
        reading = asyncio.create_task(self.generator.read_back(Order(60_000 * MS)))
        await asyncio.sleep(0)
        for number in count(1):
            if not self._due:
                break
            self.now, operation, key = heapq.heappop(self._due)
            fails = fails_every and number % fails_every == 0
            self.read[key] += not fails
            self.generator.reply(operation, Fail("busy") if fails else Ok(None))
        assert await reading == "answers"


@pytest.mark.parametrize(
    ("rate", "travel", "work", "in_flight", "took"),
    [
        (200, 10 * MS, 0, 32, 22),  # rounds of 8, 16 and then 32 reads, and a last one for each client
        (None, 10 * MS, 0, 8, 81),  # a client of a closed loop takes one request at a time
        (200, 0, 10 * MS, 10, 648),  # only the first two answers took at most twice the quickest
    ],
)
def test_it_widens_only_where_that_helps(
    monkeypatch: pytest.MonkeyPatch, rate: float | None, travel: int, work: int, in_flight: int, took: int
) -> None:
    store = Store(monkeypatch, rate, travel, work)
    asyncio.run(store.final_read())
    assert (len(+store.read), store.most_in_flight) == (KEYS, in_flight)
    assert store.now == pytest.approx(took * 10 * MS, abs=10 * MS)


def test_each_reader_repeats_a_read_that_failed(monkeypatch: pytest.MonkeyPatch) -> None:
    store = Store(monkeypatch, 200, 10 * MS, 0)
    asyncio.run(store.final_read(fails_every=3))
    assert (len(+store.read), store.most_in_flight) == (KEYS, 32)
