"""The audits that hold only where a lock is on a single store, and a client needs one lock at a time."""

from __future__ import annotations

from ...audit import Turn
from ...node import SECOND, Context
from ..holder import Task
from .client import Client
from .messages import Extend, Free, Take
from .server import Key, Locks


class Keys:
    """Only its owner changes a key that has not expired, and a restart follows ``clock`` and ``quiet_s``."""

    def __init__(self, node: Locks) -> None:
        self.node = node
        self.keys: dict[str, Key | None] = dict(node.keys)
        self.reserved: dict[str, int] = {}  # the counters that this incarnation has written
        self.booting = True

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the key that the turn was about with the one before."""
        if self.booting:
            self.booting = False
            return self._restored(ctx)
        node, asked = self.node, turn.message
        if not isinstance(asked, (Take, Extend, Free)):
            return None
        before, key = self.keys.get(asked.lock), node.keys.get(asked.lock)
        self.keys[asked.lock] = key
        now = ctx.wall() if node.config.clock == "wall" else ctx.monotonic()
        if key != before and before is not None and before.expires > now and before.owner != asked.owner:
            return f"changed {before} for {asked}"
        if not isinstance(asked, Take):
            return None
        quiet = node.again and self.is_quiet(ctx)
        if quiet == bool(turn.sends):
            return f"answered {asked} within quiet_s of its restart" if quiet else f"did not answer {asked}"
        return self._reserves(ctx, asked.lock, key.token) if key is not None and key != before else None

    def is_quiet(self, ctx: Context) -> bool:
        """Whether less than ``quiet_s`` has passed since the boot."""
        return ctx.monotonic() - self.node.booted < round(self.node.config.quiet_s * SECOND)

    def _restored(self, ctx: Context) -> str | None:
        for lock, key in self.node.keys.items():
            end = ctx.read("lock:" + lock).expires if self.node.config.clock == "wall" else ctx.monotonic() + key.ttl
            if key.expires != end:
                return f"restored the key of {lock} with an expiry time that is off by {(key.expires - end) / 1e9:+g} s"
        return None

    def _reserves(self, ctx: Context, lock: str, token: int) -> str | None:
        before = self.reserved.get(lock, 0)
        stored = self.reserved[lock] = ctx.read("token:" + lock, 0)
        if token <= before != stored:
            return f"wrote the counter of {lock} for token {token}, although tokens up to {before} were reserved"
        return None


def _owners(node: Client, tasks: dict[str, Task]) -> dict[str, bool]:
    """Whether each attempt holds its lock, by the owner's name."""
    owners = {}
    for task in tasks.values():
        if task.number:
            owners[node.owner(task)] = task.stage != "taking"
    return owners


def judge_attempts(ctx: Context, node: Client, turn: Turn, tasks: dict[str, Task]) -> str | None:
    """A client frees each hold, and frees nothing else. ``tasks`` are copies from before the turn."""
    before, freed = _owners(node, tasks), []
    for _, sent in turn.sends:
        if type(sent) is Free:
            if sent.owner not in before:
                return f"frees a lock as {sent.owner}, which is no attempt under way"
            freed.append(sent.owner)
    for owner, held in before.items():
        if held and owner not in freed and not _owners(node, node.tasks).get(owner):
            return f"ended the hold of {owner} without freeing the lock"
    return None


def judge_timer(ctx: Context, node: Client, turn: Turn) -> str | None:
    """A client repeats a request for a lock while a grant could be used, and renews only if it is told to."""
    if turn.timer == "renew" and not node.config.renew_s:
        return f"renews {turn.key} although renew_s is 0"
    if turn.timer == "taking":
        task, now, asks = node.tasks[turn.key], ctx.monotonic(), False
        useful = now < task.deadline and now < node.valid_until(task.tried)
        for _, sent in turn.sends:
            asks = asks or type(sent) is Take
        if useful != asks:
            return f"gave up asking for {turn.key} too early" if useful else f"asked for {turn.key} too late"
    return None
