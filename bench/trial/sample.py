"""One second of a live trial that is still running, its wording, and the listener that receives it.

A trial is sampled only if it starts within :func:`listening`. So the many layers between a command and a runtime need
not pass a listener on.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

import msgspec

from ..units import length_text, plural

LOGGED_EVERY_S = 10


class Sample(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What the clients and the driver saw in about one second of a load. What was not measured is None.

    Samples are only for watching. A trial's result is computed from its history, and never from them.

    Attributes:
        at_s: the end of that second, in seconds since the load began.
        duration_s: the planned length of the load.
        served_per_s: requests that succeeded in that second, per second.
        errors: requests that failed, timed out or were shed in that second.
        p99_s: the p99 latency of the requests that succeeded in the last ``p99_window_s`` seconds. That window is one
            second, or as many as it takes to hold 100 requests.
        faults: the faults that are in effect, such as ``crash n1``.
        leader: the leader's name. It is empty while there is none, and None if the subject does not report leaders.
        burst: whether the load is the burst that follows a light load. Its ``at_s`` begins at 0 again.
    """

    at_s: float
    duration_s: float
    served_per_s: float | None = None
    errors: int | None = None
    p99_s: float | None = None
    p99_window_s: float | None = None
    faults: tuple[str, ...] = ()
    leader: str | None = None
    burst: bool = False

    @property
    def is_logged(self) -> bool:
        """Whether output that is not a terminal gets this sample. A short trial has none that it gets."""
        return round(self.at_s) % LOGGED_EVERY_S == 0 and self.at_s < self.duration_s

    def __str__(self) -> str:
        """Return a line such as ``load, 3 of 9 s: 200 served/s, p99 4 ms, 0 errors, leader n2, faults: crash n1``."""
        parts = []
        if self.served_per_s is not None:
            parts.append(f"{self.served_per_s:,.0f} served/s")
        if self.p99_s is not None:
            window_s = round(self.p99_window_s or 1)
            name = "p99 of served" if self.errors else "p99"  # a result's p99 counts errors as the slowest requests
            parts.append(f"{name} {length_text(self.p99_s)}" + f" (last {window_s} s)" * (window_s > 1))
        if self.errors is not None:
            parts.append(plural(self.errors, "error"))
        if self.leader is not None:
            parts.append(f"leader {self.leader}" if self.leader else "no leader")
        if self.faults:
            parts.append(f"faults: {'; '.join(self.faults)}")
        when = f"{'burst' if self.burst else 'load'}, {self.at_s:.0f} of {self.duration_s:g} s"
        return f"{when}: {', '.join(parts)}" if parts else when


type Listener = Callable[[Sample], None]
"""Receives each sample of a trial. It may be called from any thread."""

_LISTENER: ContextVar[Listener | None] = ContextVar("listener", default=None)


@contextmanager
def listening(listener: Listener | None) -> Iterator[None]:
    """Pass the samples of the live trials that this thread runs meanwhile to a listener. None takes no samples."""
    token = _LISTENER.set(listener)
    try:
        yield
    finally:
        _LISTENER.reset(token)


def current_listener() -> Listener | None:
    """Return the listener of the innermost :func:`listening`, or None if nobody listens."""
    return _LISTENER.get()
