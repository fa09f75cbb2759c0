"""How long its machines held a live trial up, by what they recorded about themselves.

Three things delay a request although the system is not to blame: a process that does not run when it is due, a
garbage collection, and a sync that takes longer than this disk usually needs.
"""

from collections.abc import Iterator
from typing import NamedTuple

from ..trial import Bias, Result
from .machine import BUSY_NODE, STOPPING

TYPICAL, TAIL, LONGEST = "held_up_p50_s", "held_up_p99_s", "held_up_s"
UNRECORDED_S = 0.005
"""A trial does not record whether the machine caused a timer's lateness up to this."""


class Delay(NamedTuple):
    """The delays of one cause: their median, their 99th percentile and the longest one, in seconds.

    ``in_outage_s`` is the longest one within an outage; None if the trial did not record when they occurred.
    """

    cause: str
    typical_s: float
    tail_s: float
    longest_s: float
    in_outage_s: float | None = None

    def of(self, column: str) -> float:
        """The value that enters one of the three columns."""
        return {TYPICAL: self.typical_s, TAIL: self.tail_s, LONGEST: max(self.longest_s, self.tail_s)}[column]


def delays(result: Result) -> list[Delay]:
    """The delays of a trial, by cause. A simulated trial has none."""
    return [] if result.bias is None else [*_of_processes(result, result.bias), *_of_disks(result)]


def columns(result: Result) -> dict[str, float]:
    """The largest delay of any cause, for each of the three columns."""
    found = delays(result)
    return {name: max(each.of(name) for each in found) for name in (LONGEST, TAIL, TYPICAL) if found}


def _of_processes(result: Result, bias: Bias) -> Iterator[Delay]:
    late = bias.generator_lateness_p50_s, bias.generator_lateness_p99_s, bias.generator_lateness_max_s
    yield Delay("requests sent late", *late)
    yield Delay("late links", bias.link_lateness_p50_s, bias.link_lateness_p99_s, bias.link_lateness_max_s)
    yield Delay("garbage collection", 0.0, 0.0, bias.gc_pause_max_s)
    yield from _of_timers(result, bias)
    # Processes that lose a share of their CPU time add at most that share to a typical response.
    response_s = result.served_s.p50 or 0.0
    yield Delay("CPU steal", *[bias.steal * response_s] * 3)
    throttled_s = max((machine.throttled_s or 0.0 for machine in bias.machines), default=0.0)
    if throttled_s and result.duration_s:
        yield Delay("a CPU quota", *[min(1.0, throttled_s / result.duration_s) * response_s] * 3)


def _of_timers(result: Result, bias: Bias) -> Iterator[Delay]:
    """A fault that stops a node, or the node's own work, makes its timers late too. That is the system's behaviour."""
    if result.spec.speeds or any((cost.load_cpu or 0.0) >= BUSY_NODE for cost in result.costs.values()):
        return
    quantiles = bias.timer_lateness_p50_s, bias.timer_lateness_p99_s
    stopped = any(fault.kind in STOPPING for fault in result.faults)
    if bias.timer_delay_s is not None:
        # The quantiles include what such a fault or a long handler delayed. The longest delay includes neither.
        typical_s, tail_s = (0.0 if stopped else min(each, max(bias.timer_delay_s, UNRECORDED_S)) for each in quantiles)
        yield Delay("late timers", typical_s, tail_s, bias.timer_delay_s, bias.timer_delay_in_outage_s)
    elif not stopped:
        yield Delay("late timers", *quantiles, bias.timer_lateness_max_s)


def _of_disks(result: Result) -> Iterator[Delay]:
    """A sync's usual time is part of the system's latency, so only the time beyond it counts."""
    slowed = {node for fault in result.faults if fault.kind in (*STOPPING, "slow-disk") for node in fault.targets}
    slowed |= result.spec.speeds.keys() | result.spec.drawn_syncs.keys() | _down_at_the_end(result)
    stated = result.spec.sync_times
    for node, cost in result.costs.items():
        if node in slowed or not cost.fsync_p50_s:
            continue
        usual_s = cost.fsync_p50_s
        if result.floor is not None and result.floor.fsync_p99_s:  # the disk may have been slow throughout the trial
            usual_s = min(usual_s, max(result.floor.fsync_p99_s, stated.get(node, 0) / 1e9))
        times = cost.fsync_p50_s, cost.fsync_p99_s, cost.fsync_max_s
        yield Delay("slow syncs", *(max(0.0, each - usual_s) for each in times))


def _down_at_the_end(result: Result) -> set[str]:
    """The nodes that restarted only after the load. Their sync times date from then, so they delayed no request."""
    crashes = (fault for fault in result.faults if fault.kind == "crash")
    return {node for fault in crashes if (fault.end or 0) / 1e9 >= result.duration_s for node in fault.targets}
