"""For audits: whether a timer that a node should have set has failed to fire."""

from __future__ import annotations

from collections import Counter
from typing import Any

from .audit import Turn
from .node import Context


class Overdue:
    """A late timer may belong to a node that was paused. It is missing only if another one fires repeatedly first."""

    def __init__(self) -> None:
        self.due: int | None = None
        self.others: Counter[tuple[str, Any]] = Counter()

    def expect(self, ctx: Context, delay: float | None) -> None:
        """The timer is to fire within ``delay`` ns from now; with None it need not fire."""
        self.due = None if delay is None else ctx.monotonic() + round(4 * delay)  # the clock's rate may change
        self.others.clear()

    def missed(self, ctx: Context, turn: Turn) -> bool:
        """Whether this turn shows that the timer was not set."""
        if not turn.timer or self.due is None or ctx.monotonic() <= self.due:
            return False
        self.others[turn.timer, turn.key] += 1
        return self.others[turn.timer, turn.key] > 2
