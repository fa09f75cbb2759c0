"""The audits of ``setnx``, each made only after the turns that concern it. Most turns are polls of a busy lock."""

from __future__ import annotations

from msgspec.structs import replace

from ...audit import Audit, Turn, persisted
from ...common_audits import Check
from ...fused import Findings, fused
from ...node import Context
from ...sessions import Evicted
from ..answers import answer_audits
from ..audits import DRIFT_MARGIN, AppliedOnce, FencesRise, judge_ending, judge_retry, writes_while_held
from ..guarded import Changed
from ..holder import Task
from .audits import ANSWERS_MATCH_KEYS, Renewals
from .client import Client
from .disk import store_on_disk
from .messages import Busy, Extend, Extended, Free, Take
from .server import Server
from .single import Keys, judge_attempts


def _store_turns() -> Audit:
    findings = Findings()

    def make(node: Server) -> Check:
        applied, fences, keys = AppliedOnce(node), FencesRise(node), Keys(node)
        applied_once, fences_rise, protected = applied.__call__, fences.__call__, keys.__call__
        wall, answers = node.config.clock == "wall", applied.answers

        def check(ctx: Context, turn: Turn) -> str | None:
            kept, done, asked = node.table.kept, node.done, turn.message
            if not len(done) == len(kept) <= node.table.bound or (
                kept and done.get(session := next(reversed(kept)), ()) is not answers.get(session)
            ):
                findings.check("applied_once", applied_once, ctx, turn)
            if node.values != fences.values or fences.skip or len(fences.values) >= FencesRise.MANY:
                findings.check("fences_rise", fences_rise, ctx, turn)
            kind = type(asked)
            if kind is Take:
                key = node.keys.get(asked.lock)
                if (
                    key is not None
                    and key is keys.keys.get(asked.lock)
                    and key.owner != asked.owner
                    and key.expires > (ctx.wall() if wall else ctx.monotonic())
                    and turn.sends == [(turn.source, Busy(asked.lock, asked.owner))]
                    and not (node.again and keys.is_quiet(ctx))
                ):
                    return findings.news  # rightly refused, and the key is as it was
            if kind is Take or kind is Free or kind is Extend:
                findings.step(ANSWERS_MATCH_KEYS, ctx, node, turn)
                findings.check("keys_are_protected", protected, ctx, turn)
            elif keys.booting:
                findings.check("keys_are_protected", protected, ctx, turn)
            return findings.news

        return check

    return fused("applied_once", make, findings)


class _Tasks:
    """Compares each task of a client with its copy from the last turn. Time alone makes no unchanged task wrong."""

    __slots__ = ("before", "confused", "entered", "findings", "live", "names", "node", "renewals", "writes")

    def __init__(self, node: Client, findings: Findings, writes: Audit) -> None:
        self.node, self.findings, self.writes = node, findings, writes
        self.renewals = Renewals(node)
        self.before: dict[str, Task] = {}  # copies
        self.live: dict[str, Task] = {}  # their originals
        self.entered: dict[str, int] = {}  # by lock: the last attempt that held it
        self.names: dict[str, str] = {}  # by lock: the owner's name in the last attempt
        self.confused = False  # two attempts had one name, so a change of one may seem to be that of another

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        node, findings, before, after = self.node, self.findings, self.before, {}
        moved = ended = False  # whether the end of a hold has moved, and whether a hold has ended
        for lock, task in node.tasks.items():
            was = before.get(lock)
            if task == was:
                after[lock] = was
                continue
            after[lock] = replace(task)
            if task.number:
                if task.tried >= task.deadline:
                    findings.add("ends_when_due", f"{ctx.id} asks for {lock} after operation_timeout_s")
                if was is None or was.number != task.number:
                    name = node.owner(task)
                    if name in self.names.values():
                        self.confused = True
                    self.names[lock] = name
            if task.stage != "taking":
                self._holds(ctx, lock, task)
            if was is not None and was.stage != "taking":
                ended = ended or task.stage == "taking" or task.number != was.number
                moved = moved or task.until != was.until
        if not before.keys() <= after.keys():
            ended = True
        timer, kind = turn.timer, type(turn.message)
        if timer == "answer":
            findings.check("retries_in_time", self._retried, ctx, turn)
        elif kind is Changed or kind is Evicted:
            findings.check("ends_when_due", self._answered, ctx, turn)
        if moved or kind is Extended or self.confused:
            findings.check("renews_as_answered", self._renewed, ctx, turn)
        for _, sent in turn.sends:
            if type(sent) is Free:
                ended = True
        if ended or timer == "taking" or (timer == "renew" and not node.config.renew_s) or self.confused:
            findings.check("asks_and_frees", self._attempted, ctx, turn)
        self.before, self.live = after, node.tasks.copy()
        return findings.news

    def _holds(self, ctx: Context, lock: str, task: Task) -> None:
        node, now = self.node, ctx.monotonic()
        if not task.number:
            self.confused = True
        if task.stage == "writing":
            self.findings.step(self.writes, ctx, node, {})
        if task.until - now > node.lease_term() * (1 - node.config.drift_factor):
            self.findings.step(DRIFT_MARGIN, ctx, node, {})
        if self.entered.get(lock) != task.number:
            self.entered[lock] = task.number
            if task.until <= now:
                self.findings.add("enters_in_time", f"{ctx.id} begins to work under {lock}, which has run out")

    def _retried(self, ctx: Context, turn: Turn) -> str | None:
        wrote = turn.key in self.before and self.before[turn.key].stage == "writing"
        return judge_retry(ctx, self.node, turn, self.live, (turn.key,), wrote=wrote)

    def _answered(self, ctx: Context, turn: Turn) -> str | None:
        wrote = {}
        for task in self.before.values():
            if task.stage == "writing":
                wrote[task.number] = task.operation
        return judge_ending(turn, wrote)

    def _renewed(self, ctx: Context, turn: Turn) -> str | None:
        owner = self.node.owner
        self.renewals.ends = {owner(task): task.until for task in self.before.values() if task.stage != "taking"}
        return self.renewals(ctx, turn)

    def _attempted(self, ctx: Context, turn: Turn) -> str | None:
        return judge_attempts(ctx, self.node, turn, self.before)


def _client_turns() -> Audit:
    findings, writes = Findings(), writes_while_held(lambda lock: (lock,))
    return fused("asks_and_frees", lambda node: _Tasks(node, findings, writes), findings, clients=True)


def audits() -> list[Audit]:
    """A fresh set for one run of ``setnx``."""
    return [persisted(store_on_disk), _store_turns(), _client_turns(), *answer_audits()]
