"""The queue of events keeps its order when it turns from a sorted list into a heap."""

from __future__ import annotations

from random import Random

import pytest

from bench.runtime.sim.agenda import LONG
from bench.runtime.sim.world import World


@pytest.mark.parametrize("events", [LONG // 2, 8 * LONG])
def test_events_happen_in_order_of_time_and_then_of_scheduling(events: int) -> None:
    world, rng = World(1), Random(1)
    planned: list[tuple[int, int]] = []
    happened: list[tuple[int, int]] = []

    def plan() -> None:
        event = world.now + rng.randrange(50), len(planned)
        planned.append(event)
        world.at(event[0], lambda: happen(event))

    def happen(event: tuple[int, int]) -> None:
        happened.append(event)
        for _ in range(3 if len(planned) < events else 0):  # so the queue grows while the world runs
            plan()

    plan()
    world.run(10**6)
    assert len(planned) >= events
    assert happened == sorted(planned)
