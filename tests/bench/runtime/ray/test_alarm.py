"""An alarm blames the machine only for the lateness that its own thread's work cannot explain."""

import asyncio
import time
from collections.abc import Callable

import pytest

from bench.runtime.ray.machine.alarm import Alarm
from bench.runtime.ray.machine.hostclock import monotonic_ns

pytestmark = pytest.mark.linux

STALL = 60_000_000


def compute() -> None:
    until = time.thread_time_ns() + STALL
    while time.thread_time_ns() < until:
        pass


def wait() -> None:
    time.sleep(STALL / 1e9)


async def excused(stall: Callable[[], None]) -> int:
    """The ns of one timer's lateness that the alarm does not blame on the machine."""
    alarm, rung = Alarm(asyncio.get_running_loop()), asyncio.Event()
    alarm.at(monotonic_ns(), rung.set)
    stall()
    await rung.wait()
    alarm.close()
    return alarm.lateness[0] - sum(late for late, _ in alarm.latest)


@pytest.mark.parametrize(("stall", "own"), [(compute, STALL), (wait, 0)])
def test_a_long_handler_is_no_disturbance(stall: Callable[[], None], own: int) -> None:
    assert asyncio.run(excused(stall)) == pytest.approx(own, abs=STALL / 4)
