"""A small process that cleans up after a driver that was killed: no stopped process and no folder is left behind.

It is a script that needs nothing but the standard library. It reads orders from its standard input, one per line, and
acts when that ends without ``done``: it kills the processes, stopped or not, and removes the folders that it was told
of. For a ``home`` it also kills whatever runs there: a server's children, or one started at the moment of the kill.
A ``session`` of processes is killed as a whole, as is whatever runs in the folder of a ``resident``, which stays.
A ``mount`` is unmounted first, or its folder could not be removed.
With ``apart`` it is no child of the process that started it, because Ray kills the children of a process that it ends.
"""

import contextlib
import os
import shutil
import signal
import sys
import time

PATIENCE_S = 10.0


def started(pid: int) -> str:
    """The kernel's start time of a process, which tells it from a later one with the same pid; empty if it is gone."""
    try:
        with open(f"/proc/{pid}/stat") as file:
            return file.read().rpartition(")")[2].split()[19]
    except (OSError, IndexError):
        return ""


def inhabitants(home: str) -> list[int]:
    """Processes that run in a folder, except those of a terminal: a user may be looking at it."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError):
            where = os.readlink(f"/proc/{pid}/cwd").removesuffix(" (deleted)")
            with open(f"/proc/{pid}/stat") as file:
                terminal = file.read().rpartition(")")[2].split()[4]
            if (where == home or where.startswith(home + "/")) and terminal == "0":
                found.append(int(pid))
    return found


def members(session: int) -> list[int]:
    """The processes of a session, in all its process groups."""
    found = []
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):
            if os.getsid(pid) == session:
                found.append(pid)
    return found


def kill(pid: int) -> None:
    """Kill a process, whatever it does, also if it is stopped."""
    for number in (signal.SIGKILL, signal.SIGCONT):
        with contextlib.suppress(OSError):
            os.kill(pid, number)


def evict(home: str) -> None:
    """Kill the :func:`inhabitants` of a folder."""
    for pid in inhabitants(home):
        kill(pid)


def unmount(folder: str) -> None:
    """Detach what is mounted there, if anything; the kernel releases it once no process uses it."""
    import ctypes  # few runs mount anything, and all of them start this script

    detach, no_symlink = 2, 8
    ctypes.CDLL(None).umount2(os.fsencode(folder), detach | no_symlink)


def main() -> None:
    """See the module."""
    if sys.argv[1:] == ["apart"] and os.fork():
        return
    processes: dict[int, str] = {}
    folders: list[str] = []
    homes: list[str] = []
    mounts: list[str] = []
    sessions: set[int] = set()
    residences: set[str] = set()
    for line in sys.stdin:
        order, _, what = line.rstrip("\n").partition(" ")
        if order == "done":
            return
        if order == "process":
            processes[int(what)] = started(int(what))
        elif order == "forget":
            processes.pop(int(what), None)
            sessions.discard(int(what))
        elif order == "session":
            sessions.add(int(what))
        elif order == "resident":
            residences.add(os.path.realpath(what))
        elif order == "mount":
            mounts.append(what)
        elif order in ("folder", "home"):
            folders.append(what)
            homes += [os.path.realpath(what)] * (order == "home")
    for pid, when in processes.items():
        if when and started(pid) == when:
            kill(pid)
    for session in sessions:
        for pid in (-session, *members(session)):
            kill(pid)
    for home in residences:
        evict(home)
    deadline = time.monotonic() + PATIENCE_S
    while any(map(os.path.exists, folders)) and time.monotonic() < deadline:
        for home in homes:
            evict(home)
        for mount in mounts:
            unmount(mount)
        for folder in folders:  # again, while processes that are about to die still write there
            shutil.rmtree(folder, ignore_errors=True)
        time.sleep(0.2)


if __name__ == "__main__":
    main()
