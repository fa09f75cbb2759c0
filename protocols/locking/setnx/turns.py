"""The audits of ``setnx``, each made only after the turns that concern it. Most turns are polls of a busy lock."""

from __future__ import annotations

from collections import defaultdict

from msgspec.structs import replace

from ...audit import Audit, Disk, Turn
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
from .single import Keys, judge_attempts, judge_timer


def _store_turns() -> Audit:
    findings = Findings()
    disks: defaultdict[str, Disk] = defaultdict(lambda: Disk(store_on_disk))

    def make(node: Server) -> Check:
        applied, fences, keys = AppliedOnce(node), FencesRise(node), Keys(node)
        applied_once, fences_rise, protected = applied.__call__, fences.__call__, keys.__call__
        wall, answers = node.config.clock == "wall", applied.answers
        disk: Disk | None = None
        last, many = -1, False

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal disk, last, many
            if disk is None:
                disk = disks[ctx.id]
            if disk.skip:
                disk.skip -= 1
            else:
                findings.compare(disk, ctx, node)
            if ctx.turn == last and not many:  # a sync, for which no handler runs
                return findings.news
            last = ctx.turn
            kept, done, asked = node.table.kept, node.done, turn.message
            if not len(done) == len(kept) <= node.table.bound or (
                kept and done.get(session := next(reversed(kept)), ()) is not answers.get(session)
            ):
                findings.check("applied_once", applied_once, ctx, turn)
            if many or node.values != fences.values:
                findings.check("fences_rise", fences_rise, ctx, turn)
                many = fences.skip > 0 or len(fences.values) >= FencesRise.MANY  # then it counts the turns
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


_JUDGED = frozenset({Changed, Evicted, Extended, "answer", "taking", "renew"})
"""The messages and timers whose turns are judged even if they change no hold."""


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
        tasks, before, after = self.node.tasks, self.before, self.before.copy()
        moved = ended = self.confused  # whether the end of a hold has moved, and whether an attempt may have ended
        for lock, task in tasks.items():
            if task == (was := before.get(lock)):
                continue
            after[lock] = replace(task)
            if task.number:
                if task.tried >= task.deadline:
                    self.findings.add("ends_when_due", f"{ctx.id} asks for {lock} after operation_timeout_s")
                if was is None or was.number != task.number:
                    if (name := self.node.owner(task)) in self.names.values():
                        self.confused = moved = ended = True
                    self.names[lock] = name
            if task.stage != "taking":
                if not task.number:
                    self.confused = moved = ended = True
                self._holds(ctx, lock, task, was)
            if was is not None and was.stage != "taking":
                ended = ended or task.stage == "taking" or task.number != was.number
                moved = moved or task.until != was.until
        if len(after) != len(tasks):
            ended = True
            for lock in after.keys() - tasks.keys():
                del after[lock]
        for _, sent in turn.sends:
            if type(sent) is Free:
                ended = True
        if moved or ended or type(turn.message) in _JUDGED or turn.timer in _JUDGED:
            self._judge(ctx, turn, moved, ended)
        self.before, self.live = after, tasks.copy()
        return self.findings.news

    def _judge(self, ctx: Context, turn: Turn, moved: bool, ended: bool) -> None:
        findings, timer, kind = self.findings, turn.timer, type(turn.message)
        if timer == "answer":
            findings.check("retries_in_time", self._retried, ctx, turn)
        elif kind is Changed or kind is Evicted:
            findings.check("ends_when_due", self._answered, ctx, turn)
        if moved or kind is Extended:
            findings.check("renews_as_answered", self._renewed, ctx, turn)
        if ended:
            findings.check("asks_and_frees", self._attempted, ctx, turn)
        if timer == "taking" or timer == "renew":
            findings.check("asks_and_frees", self._timed, ctx, turn)

    def _holds(self, ctx: Context, lock: str, task: Task, was: Task | None) -> None:
        if task.stage == "writing":
            self.findings.step(self.writes, ctx, self.node, {})
        if was is not None and was.stage != "taking" and was.until == task.until and was.number == task.number:
            return
        node, now = self.node, ctx.monotonic()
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

    def _timed(self, ctx: Context, turn: Turn) -> str | None:
        return judge_timer(ctx, self.node, turn)


def _client_turns() -> Audit:
    findings, writes = Findings(), writes_while_held(lambda lock: (lock,))
    return fused("asks_and_frees", lambda node: _Tasks(node, findings, writes), findings, clients=True)


def audits() -> list[Audit]:
    """A fresh set for one run of ``setnx``."""
    return [_store_turns(), _client_turns(), *answer_audits()]
