"""The audit of the replicated pair. The lock promises no exclusion, so no history shows a mistake in its failover."""

from __future__ import annotations

from ...audit import Turn
from ...node import MILLISECOND, Context
from ...partitioning.ring import natural
from ...replication.primary.member import Copy, Ship
from .server import Server

SLACK = 2
"""A timer keeps its deadline when its clock starts to drift, so it may seem early or late by up to this factor."""


class Pair:
    """What one incarnation of a member has seen.

    Attributes:
        before: its epoch, role and position after its last turn; None before its first.
        heard: when it last heard from a primary that it follows.
        written: when the oldest write that is not shipped was made.
        overdue: when a message was first handled although that write was due.
    """

    def __init__(self, node: Server) -> None:
        self.node = node
        self.before: tuple[int, bool, tuple[int, int]] | None = None
        self.heard: int | None = None
        self.written: int | None = None
        self.overdue: int | None = None

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """What is wrong with the member's role, or with the lag of its writes."""
        return (self._role(ctx, turn) or self._lag(ctx.monotonic(), turn)) if self.node.paired else None

    def _role(self, ctx: Context, turn: Turn) -> str | None:
        member, now = self.node.member, ctx.monotonic()
        before, self.before = self.before, (member.epoch, member.primary, member.position)
        second = ctx.id != min(ctx.bootstrap, key=natural)
        if member.primary and member.epoch % 2 != second:
            return f"is primary in epoch {member.epoch}, which is the other member's"
        if before is None:
            wrong = member.primary if second else member.epoch < 0
            return "boots in the wrong role: the first server is the first primary" if wrong else None
        promoted = member.primary and not before[1]
        if promoted and self.heard is not None and SLACK * (now - self.heard) < member.config.failover:
            return f"takes over {(now - self.heard) / 1e9:g} s after it heard from the primary"
        message = getattr(turn.message, "message", None)
        if not isinstance(message, Ship | Copy):
            return None
        if message.epoch < before[0]:
            return None if before == self.before else f"obeys epoch {message.epoch} in epoch {before[0]}"
        self.heard = now
        return f"does not follow epoch {message.epoch}" if member.primary or member.epoch != message.epoch else None

    def _lag(self, now: int, turn: Turn) -> str | None:
        """After a pause, the messages that were waiting come before the timer, but all at one instant."""
        member = self.node.member
        if not member.unshipped:
            self.written = self.overdue = None
        elif self.written is None:
            self.written = now
        elif turn.message is not None and now > self.written + SLACK * member.config.lag + MILLISECOND:
            if self.overdue is not None and now > self.overdue:
                return f"has not shipped a write after {(now - self.written) / 1e9:g} s, which is more than lag_s"
            self.overdue = now
        return None
