"""Samples of the TCP connections between members, which find those that are too short for a look before the load."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from random import Random
from threading import Event, Thread

from .sockets import descendants, local_connections, opened_by, ports_listening

CPU_SHARE = 0.02
"""The share of a core that the samples take. The load and the proxy may run in the same process."""
LEAST_PAUSE_S, LONGEST_PAUSE_S = 0.005, 0.25
"""The second keeps a garbage collection during one sample from suspending all for seconds."""


class Sampler:
    """A thread that notes which member has connected to a port at which another listens.

    Closed connections would be easier to find, as the kernel lists them for a minute. But it no longer knows their
    process, so they may be those of a client.

    Attributes:
        found: who connected, and to whom.
    """

    def __init__(self, pids: Callable[[], Mapping[str, int]]) -> None:
        """Start it. ``pids`` returns the processes of the members that are running, all of which listen by now."""
        self.found: frozenset[tuple[str, str]] = frozenset()
        self._pids = pids
        owners = owners_of_sockets(pids())
        self._members = {port: owners[name] for name, port in ports_listening().items() if name in owners}
        self._known: set[str] = set()
        self._stopped = Event()
        self._thread = Thread(target=self._run, name="sampler of connections", daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """End the thread."""
        self._stopped.set()
        self._thread.join()

    def _run(self) -> None:
        pause_s, rng = 0.0, Random()
        while not self._stopped.wait(pause_s * rng.uniform(0.5, 1.5)):  # or it could keep missing a periodic message
            began = time.thread_time()
            self._sample()
            pause_s = min(max(LEAST_PAUSE_S, (time.thread_time() - began) / CPU_SHARE), LONGEST_PAUSE_S)

    def _sample(self) -> None:
        targets = {name: self._members[port] for name, port in local_connections().items() if port in self._members}
        new, self._known = targets.keys() - self._known, set(targets)
        if new:
            owners = owners_of_sockets(self._pids())
            self.found |= {(owners[name], targets[name]) for name in new if name in owners}


def owners_of_sockets(pids: Mapping[str, int]) -> dict[str, str]:
    """The member of each socket and file that these processes, or those below them, have open."""
    owners = {name: member for member, pid in pids.items() for name in opened_by(pid)}
    for member, pid in pids.items():  # only now, as it is slower, and a short connection would be gone
        owners |= {name: member for child in descendants(pid) for name in opened_by(child)}
    return owners
