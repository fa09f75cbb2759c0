"""The audits that all locks share: of the guarded resource, and of the client that writes to it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ..audit import Audit, Servers, Turn, each_incarnation, persisted
from ..node import Context, Ok
from ..sessions import NONE, Evicted
from .guarded import NOTHING, Change, Changed, Guarded, Kept, Look
from .holder import Holder, Task


def resource_on_disk(ctx: Context, node: Guarded) -> dict[str, Any]:
    """The values, their fences, and all that recognises a retry."""
    tables = ("value:", node.values), ("done:", node.done), ("stamps:", node.table.kept)
    expected = {prefix + key: value for prefix, table in tables for key, value in table.items()}
    return expected if node.table.evicted == NONE else expected | {"evicted": node.table.evicted}


class AppliedOnce:
    """A server applies the changes of a session in order and once each, also after it has evicted the session."""

    def __init__(self, node: Guarded) -> None:
        self.node = node
        self.answers: dict[str, Changed] = dict(node.done)

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Look at the session that was used last."""
        node = self.node
        kept = node.table.kept
        if not len(node.done) == len(kept) <= node.table.bound:
            return f"keeps {len(node.done)} results for {len(kept)} of at most {node.table.bound} sessions"
        if not kept:
            return None
        session = next(reversed(kept))
        if (answer := node.done[session]) is (before := self.answers.get(session)):
            return None
        self.answers[session] = answer
        if before is not None and answer.number <= before.number:
            return f"applied change {answer.number} of {session} after change {before.number}"
        if not answer.accepted and not node.config.fence:
            return f"refused a change of {answer.lock} although it has no fence"
        if not answer.accepted and node.values.get(answer.lock, NOTHING).value != answer.found:
            return f"refused a change of {answer.lock} and applied it"
        return None


class FencesRise:
    """The token below which a resource refuses changes never falls. Many resources are compared less often."""

    MANY = 32

    def __init__(self, node: Guarded) -> None:
        self.node = node
        self.values: dict[str, Kept] = {}
        self.skip = 0

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare with the last look."""
        if self.skip:
            self.skip -= 1
            return None
        before = self.values
        self.skip = len(before) // self.MANY
        if before == self.node.values:
            return None
        self.values = dict(self.node.values)
        for lock, kept in before.items():
            if (token := self.values.get(lock, NOTHING).token) < kept.token:
                return f"lowered the fence of {lock} from token {kept.token} to {token}"
        return None


def writes_while_held(needs: Callable[[str], Iterable[str]]) -> Audit:
    """A client sends a write, or a retry of it, only with all its locks; with ``recheck``, only before they expire."""
    seen: dict[tuple[str, str], tuple[int, int]] = {}

    def step(ctx: Context, node: Holder, servers: Servers) -> str | None:
        for task in node.tasks.values():
            if task.stage != "writing" or seen.get((ctx.id, task.lock)) == (task.number, task.sends):
                continue
            seen[ctx.id, task.lock] = (task.number, task.sends)
            for lock in needs(task.lock):
                hold = node.tasks[lock]
                if hold.stage == "taking" or (node.config.recheck and ctx.monotonic() >= hold.until):
                    return f"{ctx.id} sent a write of {task.lock} when it did not hold {lock}"
        return None

    return Audit("writes_while_held", step, clients=True)


def retries_in_time(needs: Callable[[str], Iterable[str]]) -> Audit:
    """A read or write without an answer is repeated while the operation and its locks last, and no longer.

    After that a write may have happened, so its operation must end. After a read it can begin anew.
    """

    def make(node: Holder) -> Callable[[Context, Turn], str | None]:
        before: dict[str, Task] = {}
        writing: tuple[str, ...] = ()  # the locks of those tasks that wrote

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal before, writing
            tasks, wrote = before, writing
            before, writing = node.tasks.copy(), ()
            for lock in before:
                if before[lock].stage == "writing":
                    writing += (lock,)
            if turn.timer != "answer":
                return None
            return judge_retry(ctx, node, turn, tasks, needs(turn.key), wrote=turn.key in wrote)

        return check

    return each_incarnation("retries_in_time", make, clients=True)


def judge_retry(
    ctx: Context, node: Holder, turn: Turn, tasks: dict[str, Task], needed: Iterable[str], *, wrote: bool
) -> str | None:
    """Judge a turn of the timer ``answer``. ``tasks`` are those that the client had before it."""
    ends = [tasks[lock].until for lock in needed if node.config.recheck]
    due = ctx.monotonic() < min([tasks[turn.key].deadline, *ends])
    if not due and wrote != (tasks[turn.key].operation in turn.replies):
        return f"must end an unanswered write of {turn.key} as unknown, and begin anew after a read"
    if due == any(isinstance(sent, Look | Change) for _, sent in turn.sends):
        return None
    return f"gave up on {turn.key} too early" if due else f"retried {turn.key} too late"


class Endings:
    """The answer to a write ends its operation, a stale one ends none, and no attempt begins after the timeout."""

    def __init__(self, node: Holder) -> None:
        self.node = node
        self.writing: dict[int, int] = {}  # operations by the number of their attempt, after the last turn

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the outcomes of a turn with the answer that it handled."""
        answer, wrote, self.writing = turn.message, self.writing, {}
        for task in self.node.tasks.values():
            if task.stage == "writing":
                self.writing[task.number] = task.operation
            if task.tried >= task.deadline and task.number:
                return f"asks for {task.lock} after operation_timeout_s"
        return judge_ending(turn, wrote) if type(answer) is Changed or type(answer) is Evicted else None


def judge_ending(turn: Turn, wrote: dict[int, int]) -> str | None:
    """Judge a turn with the answer to a write. ``wrote`` has the operations that waited for one, by attempt."""
    answer = turn.message
    accepted = isinstance(answer, Changed) and answer.accepted
    if answer.number in wrote:  # operations that have timed out in the queue behind it end as well
        outcome = turn.replies.get(wrote[answer.number])
        right = outcome is not None and isinstance(outcome, Ok) == accepted
    else:
        right = not turn.replies
    return None if right else f"was told {answer} and reported {list(turn.replies.values()) or 'nothing'}"


def _leaves_margin(ctx: Context, node: Any, servers: Servers) -> str | None:
    now = most = None
    for task in node.tasks.values():
        if task.stage == "taking":
            continue
        if now is None or most is None:
            now, most = ctx.monotonic(), node.lease_term() * (1 - node.config.drift_factor)
        if (left := task.until - now) > most:
            return f"{ctx.id} counts on {task.lock} for another {left / 1e9:g} s, which leaves no margin for drift"
    return None


DRIFT_MARGIN = Audit("drift_margin", _leaves_margin, clients=True)
"""For clients with a ``drift_factor``."""


def audits(
    on_disk: Callable[[Context, Any], Mapping[str, Any]] = resource_on_disk,
    needs: Callable[[str], Iterable[str]] = lambda lock: (lock,),
) -> list[Audit]:
    """A fresh set for one run. ``needs`` gives the locks that a write of a resource requires."""
    return [
        persisted(on_disk),
        # A crash may take back what nobody was told yet, so each incarnation of a server gets new checks.
        each_incarnation("applied_once", AppliedOnce),
        each_incarnation("fences_rise", FencesRise),
        writes_while_held(needs),
        retries_in_time(needs),
        each_incarnation("ends_when_due", Endings, clients=True),
    ]
