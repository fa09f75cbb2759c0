"""A reliable connection: it keeps the order, and turns a loss into the delay that Linux's TCP would cause.

The sender notices a loss when a later message is acknowledged (RACK, RFC 8985, section 6.2), or else after a timeout
that doubles each time. Messages behind the lost one wait for it. So an arrival depends on what is sent later, and is
reported once it is known.

A message counts as one segment. Acknowledgements are never lost, and take as long as the message. There is no
congestion window.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Generic, TypeVar

from .ordering import Order, Path

LEAST_TIMEOUT, LONGEST_TIMEOUT = 200_000_000, 120_000_000_000
"""Linux's bounds of the retransmission timeout, in ns. The round trip is added to the first."""
REORDERING = 1.25
"""Round trips for which a message must be unacknowledged before it counts as lost."""
CLOSE = 10
"""Messages within which a second loss leaves real TCP almost no window. If the retransmission is then lost as well,
nothing can follow to show it, so it waits for one timeout. The number is fitted to ``tests/calibration/tcp.py``."""

T = TypeVar("T")


@dataclass(slots=True)
class _Segment(Generic[T]):
    """A message that is lost, or waits behind one. ``sent`` is its latest transmission, and ``due`` its next."""

    message: T
    sent: int
    delay: int
    follows_loss: bool
    timeouts: int = 0
    due: int | None = None

    @property
    def timeout(self) -> int:
        """When it is sent again at the latest."""
        return self.sent + min((LEAST_TIMEOUT + 2 * self.delay) << self.timeouts, LONGEST_TIMEOUT)


class Stream(Generic[T]):
    """One direction of a reliable connection. Times are ns of the caller's clock."""

    __slots__ = ("_at", "_deliver", "_last", "_order", "_path", "_since_loss", "_unnoticed", "_waiting")

    def __init__(
        self, path: Path, at: Callable[[int, Callable[[], None]], None], deliver: Callable[[int | None, T], None]
    ) -> None:
        """Create an idle connection.

        Args:
            path: its link.
            at: sets a timer.
            deliver: is told when each message will arrive, in their order; or None if a cut took it while it waited.
        """
        self._path, self._at, self._deliver = path, at, deliver
        self._order = Order(path)
        self._waiting: deque[_Segment[T]] = deque()
        self._unnoticed: dict[int, _Segment[T]] = {}  # by id: the lost ones after which nothing has got through
        self._last = 0
        self._since_loss = CLOSE

    @property
    def stalled(self) -> bool:
        """Whether a message waits for its retransmission."""
        return bool(self._waiting)

    def send(self, sent: int, message: T) -> None:
        """Send a message over a link that is not cut."""
        arrival, lost = self._order.arrival(sent), self._path.loses(sent)
        if lost or self._waiting:
            self._waiting.append(segment := _Segment(message, sent, arrival - sent, self._since_loss < CLOSE))
            self._transmitted(segment, lost)
        else:
            self._arrives(arrival, message)
        self._since_loss = 0 if lost else self._since_loss + 1

    def reset(self) -> None:
        """Give up the messages that wait, as a broken connection does."""
        self._unnoticed.clear()
        while self._waiting:
            segment = self._waiting.popleft()
            segment.due = None
            self._deliver(None, segment.message)

    def _transmitted(self, segment: _Segment[T], lost: bool) -> None:
        round_trip = 2 * segment.delay
        if lost:
            self._unnoticed[id(segment)] = segment
            self._resend_by(segment, segment.timeout)
            return
        for earlier in [each for each in self._unnoticed.values() if each.sent <= segment.sent]:
            del self._unnoticed[id(earlier)]
            self._resend_by(earlier, max(segment.sent + round_trip, earlier.sent + int(REORDERING * round_trip)))
        while self._waiting and self._waiting[0].due is None:
            first = self._waiting.popleft()
            self._arrives(first.sent + first.delay, first.message)

    def _resend_by(self, segment: _Segment[T], due: int) -> None:
        if segment.due is None or due < segment.due:
            segment.due = due
            self._at(due, partial(self._resend, segment, due))

    def _resend(self, segment: _Segment[T], due: int) -> None:
        if segment.due != due:  # timers cannot be cancelled
            return
        if self._path.cut:
            self.reset()
            return
        self._unnoticed.pop(id(segment), None)
        if due == segment.timeout:
            segment.timeouts += 1
        segment.sent, segment.due = due, None
        lost = self._path.loses(due)
        if lost and segment.follows_loss and not segment.timeouts and segment is self._waiting[0]:
            self._resend_by(segment, segment.timeout)
        else:
            self._transmitted(segment, lost)

    def _arrives(self, arrival: int, message: T) -> None:
        self._last = max(self._last, arrival)
        self._deliver(self._last, message)
