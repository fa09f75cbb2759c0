"""How much of a machine's CPU time other programs use, from readings taken by our own processes there."""

import os
import time
from collections.abc import Mapping
from pathlib import Path

import msgspec

from ....support.platforms import within_quota


class Usage(msgspec.Struct, frozen=True):
    """One reading by one process. Times are seconds since an arbitrary start.

    Attributes:
        kernel: the same for all processes that share cores, also in different containers.
        cores: number that the process can keep busy. A container's quota may allow fewer than it can run on.
        at: time of the reading.
        own: CPU time of the process.
        unused: time that the cores on which it can run were idle or handled interrupts, most of which our own messages
            cause. None where the kernel does not count it.
    """

    kernel: str
    cores: int
    at: float
    own: float
    unused: float | None


def usage(cores: set[int]) -> Usage:
    """A reading by this process, now, of these cores."""
    kernel = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    return Usage(kernel, within_quota(len(cores)), time.monotonic(), time.process_time(), unused_s(cores))


def unused_s(cores: set[int], stat: Path = Path("/proc/stat")) -> float | None:
    """See :attr:`Usage.unused`. Linux measures idle time, but only samples busy time at each tick."""
    try:
        lines = {words[0]: words for line in stat.read_text().splitlines() if (words := line.split())}
        ticks = sum(int(word) for core in cores for word in lines[f"cpu{core}"][4:8])  # idle, iowait, irq, softirq
    except (OSError, KeyError, ValueError):
        return None
    return ticks / os.sysconf("SC_CLK_TCK") if ticks else None


def foreign_load(before: Mapping[str, Usage], after: Mapping[str, Usage]) -> float | None:
    """The share of the CPU time that we may use which went to other programs or the hypervisor between two readings.

    A container's neighbours thus count only if they leave less idle time than its quota. Both sets of readings are by
    process. The result is that of the busiest machine, or None if no machine counts idle time.
    """
    machines: dict[str, list[tuple[Usage, Usage]]] = {}
    for name, first in before.items():
        if name in after:
            machines.setdefault(first.kernel, []).append((first, after[name]))
    shares = []
    for pairs in machines.values():
        first, last = pairs[0]
        if first.unused is not None and last.unused is not None and last.at > first.at:
            ours = sum(end.own - start.own for start, end in pairs)
            shares.append(max(0.0, 1 - (last.unused - first.unused + ours) / (first.cores * (last.at - first.at))))
    return max(shares, default=None)
