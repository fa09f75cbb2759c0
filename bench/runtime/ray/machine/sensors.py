"""What a machine does to its processes: CPU time stolen or throttled, and the disk under their files."""

import os
from pathlib import Path
from typing import NamedTuple

import msgspec

from ....support.platforms import CGROUPS, OWN_CGROUPS, control_groups, cpu_model, usable_cores
from .bootstrap import mount_point

FEWEST_CORES = 2
"""Steal time is a share of the time of at least so many cores. A nearly idle machine runs for only a few ticks, and
one stolen tick would be a large share of those."""
_VOLATILE = ("tmpfs", "ramfs", "devtmpfs")
_UNCLEAR = ("overlay", "aufs", "9p", "virtiofs", "nfs", "nfs4", "cifs", "ceph", "vboxsf")


class Disk(msgspec.Struct, frozen=True):
    """The disk under a folder: type of the file system and its device (or source).

    ``durable``: whether a sync makes data durable; None if that depends on the layers or the machine below.
    """

    file_system: str
    device: str
    durable: bool | None


class MachineReport(msgspec.Struct, frozen=True):
    """Measurements of one machine during the load, by one of the processes there.

    Attributes:
        machine: the same for processes of one machine; ``ip``: its address.
        cores: number that the process may use.
        steal: see :func:`steal_between`; None where the kernel does not say, as for
        throttled: (periods in which the CPU quota ran out, ns withheld).
        disk: under the nodes' folders.
        cpu: the model.
    """

    machine: str
    ip: str
    cores: int
    steal: tuple[int, int] | None
    throttled: tuple[int, int] | None
    disk: Disk | None
    cpu: str = ""


class Ticks(NamedTuple):
    """The CPU time of all cores of a machine since it started.

    Attributes:
        stolen: a core wanted to run, and the hypervisor did not let it.
        wanted: a core ran or wanted to.
        total: idle time included.
    """

    stolen: int
    wanted: int
    total: int
    cores: int


def cpu_ticks(stat: Path = Path("/proc/stat")) -> Ticks | None:
    """The ticks of this machine; None if the kernel does not count steal time."""
    try:
        whole, *others = stat.read_text().splitlines()
        user, nice, system, idle, iowait, irq, softirq, stolen = map(int, whole.split()[1:9])
    except (OSError, ValueError):
        return None
    wanted = user + nice + system + irq + softirq + stolen
    return Ticks(stolen, wanted, wanted + idle + iowait, max(1, sum(line.startswith("cpu") for line in others)))


def steal_between(before: Ticks | None, after: Ticks | None) -> tuple[int, int] | None:
    """(ticks that the hypervisor took, ticks of which they are a share). Idle cores do not dilute that share."""
    if before is None or after is None:
        return None
    least = (after.total - before.total) * min(FEWEST_CORES, after.cores) // after.cores
    return after.stolen - before.stolen, max(after.wanted - before.wanted, least)


def throttled(root: Path = CGROUPS, own: Path = OWN_CGROUPS) -> tuple[int, int] | None:
    """(periods, ns) in which this process' control group, or one above it, had used up its CPU quota.

    If there are several groups, the one that was throttled most often counts. None if no group has a CPU controller.
    """
    found = (_read_throttled(folder / "cpu.stat") for folder in control_groups("cpu", root, own))
    return max((counted for counted in found if counted is not None), default=None)


def _read_throttled(file: Path) -> tuple[int, int] | None:
    try:
        values = dict(line.split()[:2] for line in file.read_text().splitlines() if " " in line)
    except OSError:
        return None
    if "nr_throttled" not in values:
        return None  # the root of version 2 has no quota
    ns = int(values["throttled_usec"]) * 1000 if "throttled_usec" in values else int(values.get("throttled_time", 0))
    return int(values["nr_throttled"]), ns


def disk_under(path: Path, mountinfo: Path = Path("/proc/self/mountinfo")) -> Disk | None:
    """The disk that holds this folder, or the nearest existing one above it; None if the kernel does not say."""
    path = path.absolute()
    while not path.exists() and path != path.parent:
        path = path.parent
    path = path.resolve()
    try:
        number = path.stat().st_dev
        lines = mountinfo.read_bytes().split(b"\n")
    except OSError:
        return None
    best: tuple[tuple[bool, int, int], Disk] | None = None
    for order, line in enumerate(lines):
        fields, _, rest = line.partition(b" - ")
        words, options = fields.split(b" "), rest.decode(errors="replace").split(" ")
        if len(words) < 5 or len(options) < 2:
            continue
        mount = Path(mount_point(words[4]))
        if not path.is_relative_to(mount):
            continue
        # device first: not all file systems (btrfs) give their files the number that is listed; later mounts hide
        rank = (words[2] == b"%d:%d" % (os.major(number), os.minor(number)), len(mount.parts), order)
        if best is None or rank > best[0]:
            best = (rank, _disk(options[0], options[1], options[2] if len(options) > 2 else ""))
    return None if best is None else best[1]


def _disk(kind: str, source: str, options: str) -> Disk:
    durable: bool | None = True
    if kind in _VOLATILE or "volatile" in options.split(","):
        durable = False
    elif kind in _UNCLEAR or kind.startswith("fuse"):
        durable = None
    return Disk(kind, source, durable)


class Sensor:
    """A measurement of the machine from the beginning of the load to its end."""

    def __init__(self) -> None:
        self._ticks = cpu_ticks()
        self._throttled = throttled()
        self._ticks_end: Ticks | None = None
        self._throttled_end: tuple[int, int] | None = None
        self.ended = False

    def end(self) -> None:
        """Note that the load is over. Can be called again."""
        if not self.ended:
            self.ended = True
            self._ticks_end, self._throttled_end = cpu_ticks(), throttled()

    def report(self, machine: str, ip: str, folder: Path) -> MachineReport:
        """The measurements in between, until now if the load is not over."""
        self.end()
        return MachineReport(
            machine=machine,
            ip=ip,
            cores=usable_cores(),
            steal=steal_between(self._ticks, self._ticks_end),
            throttled=_difference(self._throttled, self._throttled_end),
            disk=disk_under(folder),
            cpu=cpu_model(),
        )


def _difference(before: tuple[int, int] | None, after: tuple[int, int] | None) -> tuple[int, int] | None:
    return None if before is None or after is None else (after[0] - before[0], after[1] - before[1])
