"""Samples the load of a real system once per second."""

import asyncio
from collections.abc import Sequence
from typing import TYPE_CHECKING

from ...runtime.sampling import PATIENCE_S, Sampler, Tally, intervals
from ...trial.sample import Listener
from .generators import Remote

if TYPE_CHECKING:
    from .run import SystemRun


async def poll(run: SystemRun, others: Sequence[Remote], listener: Listener) -> None:
    """Pass a sample to the listener after each second of the load. The servers are asked nothing for it.

    The listener runs in a thread, because this loop also drives the clients, and a terminal may block.
    """
    sampler = Sampler(run.trial)
    for interval in intervals(run.trial.duration):
        while (left := interval[1] - run.now()) > 0:  # the loop's timers may fire up to a millisecond early
            await asyncio.sleep(max(left / 1e9, 0.001))
        tallies: list[Tally] | None
        asked = asyncio.gather(*(other.call("tally", *interval) for other in others))
        try:
            tallies = [*await asyncio.wait_for(asked, PATIENCE_S), run.generator.tally(*interval)]
        except TimeoutError:
            tallies = None
        leader = run.observer.current_leader()
        if leader and run.injector.is_away(leader):  # the other members name it until their timers expire
            leader = ""
        sample = sampler.sample(interval, tallies, leader, run.injector.records)
        await asyncio.to_thread(listener, sample)
