"""How many live trials this machine can drive side by side. Each has a driver process here, whatever the cluster."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from ..platforms import usable_cores

AT_LEAST = 16
"""Lanes on any machine. A driver mostly waits, so even two cores serve that many."""
LANE_BYTES = 500_000_000
"""The memory that is planned for a lane: its process, and the history that it checks."""
CGROUPS = Path("/sys/fs/cgroup")


def lanes_for(cores: int, memory_bytes: int) -> int:
    """The limit on a machine of that size. A lane gets a core, which it needs whenever it checks a history."""
    return max(AT_LEAST, min(cores, memory_bytes // LANE_BYTES))


def most_lanes() -> int:
    """The limit here, unless ``--jobs`` gives another."""
    return lanes_for(*resources())


def limit_reached(most: int) -> str:
    """What a sweep says when its cluster could run more trials at once."""
    cores, memory_bytes = resources()
    return (
        f"The cluster has CPUs for more than {most} live trials at once, but each needs a driver process on this "
        f"machine (cores: {cores}, memory: {memory_bytes / 1e9:.0f} GB). --jobs raises the limit."
    )


def resources() -> tuple[int, int]:
    """The cores and the bytes of memory that this process may use. A container has less than its machine shows."""
    cores, memory_bytes = usable_cores(), os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    for group in _control_groups():
        with suppress(OSError, ValueError):  # no limit is written as "max"
            quota, period = map(int, (group / "cpu.max").read_text().split())
            cores = min(cores, max(1, quota // period))
        with suppress(OSError, ValueError):
            memory_bytes = min(memory_bytes, int((group / "memory.max").read_text()))
    return cores, memory_bytes


def _control_groups() -> Iterator[Path]:
    """The folder of this process's control group (version 2), and those above it."""
    yield CGROUPS
    with suppress(OSError):
        own = Path(Path("/proc/self/cgroup").read_text().partition("0::/")[2].strip())
        yield from (CGROUPS / each for each in (own, *own.parents))
