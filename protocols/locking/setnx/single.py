"""The audits that hold only where a lock is on a single store, and a client needs one lock at a time."""

from __future__ import annotations

from ...audit import Audit, Turn, each_incarnation
from ...node import SECOND, Context
from ..answers import answer_audits
from .audits import store_audits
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
        quiet = node.again and ctx.monotonic() - node.booted < round(node.config.quiet_s * SECOND)
        if quiet == bool(turn.sends):
            return f"answered {asked} within quiet_s of its restart" if quiet else f"did not answer {asked}"
        return self._reserves(ctx, asked.lock, key.token) if key is not None and key != before else None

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


class Attempts:
    """A client repeats a request for a lock while a grant could be used, frees each hold, and frees nothing else."""

    def __init__(self, node: Client) -> None:
        self.node = node
        self.owners: dict[str, bool] = {}  # whether each attempt held its lock after the last turn
        self.names: dict[int, str] = {}  # the owners of recent attempts, by number

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare what was sent with the attempts before and after the turn."""
        node, before, names = self.node, self.owners, self.names
        owners = self.owners = {}
        for task in node.tasks.values():
            if number := task.number:
                if number not in names:
                    if len(names) > 2 * len(node.tasks) + 16:
                        names.clear()
                    names[number] = node.owner(task)
                owners[names[number]] = task.stage != "taking"
        freed = []
        for _, sent in turn.sends:
            if type(sent) is Free:
                if sent.owner not in before:
                    return f"frees a lock as {sent.owner}, which is no attempt under way"
                freed.append(sent.owner)
        for owner, held in before.items() if before != owners else ():
            if held and not owners.get(owner) and owner not in freed:
                return f"ended the hold of {owner} without freeing the lock"
        if turn.timer == "renew" and not node.config.renew_s:
            return f"renews {turn.key} although renew_s is 0"
        if turn.timer == "taking":
            task = node.tasks[turn.key]
            useful = ctx.monotonic() < task.deadline and ctx.monotonic() < node.valid_until(task.tried)
            if useful != any(isinstance(sent, Take) for _, sent in turn.sends):
                return f"gave up asking for {turn.key} too early" if useful else f"asked for {turn.key} too late"
        return None


def audits() -> list[Audit]:
    """A fresh set for one run of ``setnx``."""
    return [
        *store_audits(),
        *answer_audits(),
        each_incarnation("keys_are_protected", Keys, on=(Take, Extend, Free)),
        each_incarnation("asks_and_frees", Attempts, clients=True),
    ]
