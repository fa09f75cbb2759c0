"""The audits of a candidate. One that waits needlessly breaks no promise, but it makes every release useless."""

from __future__ import annotations

from ...audit import Audit, Turn, each_incarnation
from ...node import Context
from ..answers import answer_audits
from ..audits import audits as lock_audits
from .client import Client
from .messages import Got, Lease, Replace, Replaced
from .server import Server


def takes_free_lease() -> Audit:
    """A candidate that finds the Lease released, or left over from its own process, tries to acquire it at once."""
    asking: dict[str, set[str]] = {}

    def step(ctx: Context, node: Client, turn: Turn) -> str | None:
        waiting = asking.get(ctx.id, ())
        asking[ctx.id] = {f"{node.session}/{task.number}" for task in node.tasks.values() if task.stage == "taking"}
        got = turn.message
        if not isinstance(got, Got) or got.identity not in waiting or turn.sends:
            return None
        holder = node.observed[got.lock][0].holder
        free = not holder or holder.startswith(node.session)
        return f"{ctx.id} waits for {got.lock}, which no other process holds" if free else None

    return Audit("takes_free_lease", step, clients=True, turns=True)


class Updates:
    """A leader renews its Lease, and nobody overwrites one that another process holds and that has not expired."""

    def __init__(self, node: Client) -> None:
        self.node = node
        self.newest: dict[str, tuple[Lease, int]] = {}  # the latest version that it was told of, and since when
        self.asking: set[str] = set()  # the identities that were candidates after the last turn

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the updates of a turn with what the API server has said."""
        node, told, now = self.node, turn.message, ctx.monotonic()
        if isinstance(told, Got | Replaced):
            known = self.newest.get(told.lock)
            if known is None or known[0].version < told.lease.version:
                self.newest[told.lock] = told.lease, now
        updates = [sent for _, sent in turn.sends if isinstance(sent, Replace)]
        asking = self.asking
        self.asking = {f"{node.session}/{task.number}" for task in node.tasks.values() if task.stage == "taking"}
        if isinstance(told, Got):
            lease, since = self.newest[told.lock]
            if updates and told.identity not in asking:
                return f"updates the Lease of {told.lock} after a read that no candidate waited for"
            if not updates and told.identity in asking and now - since >= lease.duration:
                return f"waits for the Lease of {told.lock}, which has expired"
        for update in updates:
            lease, since = self.newest[update.lock]
            free = not lease.holder or lease.holder.startswith(node.session) or now - since >= lease.duration
            if lease.holder != update.identity and not (free and isinstance(told, Got)):
                return f"overwrites the Lease of {update.lock}, whose holder is {lease.holder or 'nobody'}"
        if turn.timer == "renew" and not updates:
            own = self.newest[turn.key][0].holder == f"{node.session}/{node.tasks[turn.key].number}"
            return f"does not renew its Lease of {turn.key}" if own else None
        return None


class Terms:
    """A leader leads for as long as its successful updates justify. If it stops during a write, the operation ends."""

    def __init__(self, node: Client) -> None:
        self.node = node
        self.tasks: dict[str, tuple[int, str, int, int]] = {}  # attempt, stage, end of the hold and operation, by lock

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare an attempt before and after the answer to an update, or its deadline."""
        node, told, before = self.node, turn.message, self.tasks
        self.tasks = {lock: (task.number, task.stage, task.until, task.operation) for lock, task in node.tasks.items()}
        if turn.timer == "deadline":
            _, stage, _, operation = before[turn.key]
            if (stage == "writing") != (operation in turn.replies):
                return f"stopped leading {turn.key}, and must end a write as unknown and begin anew after a read"
        if not isinstance(told, Replaced) or told.lock not in before:
            return None
        number, stage, until, _ = before[told.lock]
        ends = [] if stage == "taking" else [until]
        granted = told.sent + node.lease_term()
        if told.done and told.identity == f"{node.session}/{number}" and granted > ctx.monotonic():
            ends.append(granted)
        task = node.tasks[told.lock]
        leads = None if task.stage == "taking" else (task.number, task.until)
        if leads == ((number, max(ends)) if ends else None):
            return None
        return f"is {task.stage} until {task.until} after {told}, and must lead until {max(ends, default=None)}"


class Conflicts:
    """An update that the API server refuses leaves the Lease as it is, and any other one is stored."""

    def __init__(self, node: Server) -> None:
        self.leases: dict[str, Lease] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the answer to an update with the disk."""
        if not isinstance(turn.message, Replace):
            return None
        lock, answer = turn.message.lock, turn.sends[0][1]
        stored = ctx.read("lease:" + lock, Lease())
        before, self.leases[lock] = self.leases.get(lock), stored
        if answer.lease != stored or (before is not None and answer.done == (stored == before)):
            return f"answered {answer}, and has {stored} on disk after {before}"
        return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        *lock_audits(),
        *answer_audits(),
        takes_free_lease(),
        each_incarnation("updates_own_lease", Updates, clients=True),
        each_incarnation("leads_as_answered", Terms, clients=True),
        each_incarnation("conflicts_change_nothing", Conflicts),
    ]
