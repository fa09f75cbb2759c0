"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable
from itertools import islice
from typing import Any

import msgspec

from ...audit import Audit, Disk, Servers, Turn, each_incarnation
from ...common_audits import Check, keeps_timeout
from ...fused import Findings, fused
from ...node import SECOND, Context
from .audits_client import Asking, writes_as_asked
from .audits_repair import ANSWERED, Background, answers
from .audits_rounds import COORDINATED, Rounds, too_few_alive
from .client import Client
from .coordinator import Reading, Writing
from .items import Version
from .messages import Get, Identity, Replicate
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    expected: dict[str, Any] = {"item:" + key: item for key, item in node.store.items()}
    for target, kept in node.hints.items():
        for key, hint in kept.items():
            expected[f"hint:{target}/{key}"] = hint
    expected["identity"] = None if node.identity == Identity(ctx.id, False) else node.identity
    return expected


def _hints_are_bounded(ctx: Context, node: Server, servers: Servers) -> str | None:
    if node.hints and (size := sum(map(len, node.hints.values()))) > node.config.max_hints:
        return f"{ctx.id} keeps {size} hints, and the limit is {node.config.max_hints}"
    return None


def _clock_on_disk(ctx: Context, node: Client, servers: Servers) -> str | None:
    if node.stamps.reserve is not None and node.stamps.last > (bound := ctx.read("clock", 0)):
        return f"{ctx.id} has given out timestamp {node.stamps.last}, and would continue from {bound} after a crash"
    return None


def _rejoins(ctx: Context, node: Server, servers: Servers) -> str | None:
    if node.forgot and node.identity.server == ctx.id:
        return f"{ctx.id} has lost its disk, and numbers writes under its old name"
    if bool(node.filling) != node.identity.joining:
        return f"{ctx.id} {'waits for no data and refuses' if node.identity.joining else 'lacks data and serves'} reads"
    return None


class _Past(msgspec.Struct, gc=False):
    """What is known of a read or write that its coordinator has forgotten.

    Attributes:
        age: ns since it began.
        awake: its age at the coordinator's last turn before this moment, which is low if the coordinator was paused.
            It is known only of a server that speculates.
        asked: the length of its ``asked`` after the first turn.
    """

    age: int
    awake: int
    asked: int


_Begun = deque[tuple[int, Any, int, int]]
"""Reads or writes, the oldest first: the number, the work, when it began, and how many it asked at first."""


def _server_turns() -> Audit:
    """The checks of every turn of a server. Each is made only if the turn has changed or brought what it judges."""
    findings = Findings()
    disks: defaultdict[str, Disk] = defaultdict(lambda: Disk(_on_disk))

    def make(node: Server) -> Check:
        coordinates, runs, config = Rounds(node).__call__, Background(node).__call__, node.config
        writes: _Begun = deque()
        reads: _Begun = deque()
        newest: Any = None
        disk: Disk | None = None
        hinted = node.hinted
        speculates, earlier, latest = bool(config.speculate_s), -1, -1  # the last two moments in which it had a turn

        def forgotten(ctx: Context, begun: _Begun, judges: dict[str, _Judge]) -> None:
            now = ctx.monotonic()
            while begun and begun[0][0] not in node.rounds:
                _, work, at, asked = begun.popleft()
                past = _Past(now - at, earlier - at, asked)
                for name, judge in judges.items():
                    if problem := judge(ctx, node, work, past):
                        findings.add(name, f"{ctx.id} {problem}")

        of_reads = _OF_SPECULATIVE_READS if speculates else _OF_READS
        if config.phi_threshold:  # then silence is not suspected, and a retry may have found no live replica
            of_reads = {}

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal disk, earlier, latest, newest, hinted
            if disk is None:
                disk = disks[ctx.id]
            if disk.skip:
                disk.skip -= 1
            else:
                findings.compare(disk, ctx, node)
            if node.hints and sum(map(len, node.hints.values())) > config.max_hints:
                findings.step(_BOUNDED, ctx, node, {})
            if node.forgot or node.filling or node.identity.joining:
                findings.step(_REJOINS, ctx, node, {})
            if speculates and (now := ctx.monotonic()) != latest:
                earlier, latest = latest, now
            works = node.rounds
            if (work := works.get(node.last_round, newest)) is not newest:
                newest = work
                begun = writes if type(work) is Writing else reads
                begun.append((node.last_round, work, ctx.monotonic(), len(work.asked)))
            if writes and writes[0][0] not in works:
                forgotten(ctx, writes, _OF_WRITES)
            if reads and reads[0][0] not in works:
                forgotten(ctx, reads, of_reads)
            kind = type(turn.message)
            if kind in COORDINATED or turn.timer in COORDINATED or node.hinted != hinted:
                findings.check("coordinates_as_set", coordinates, ctx, turn)
            if turn.timer or node.hinted != hinted:
                hinted = node.hinted
                findings.check("background_as_set", runs, ctx, turn)
            if kind in ANSWERED or turn.source == ctx.id or (kind is Replicate and turn.message.stands_for):
                findings.step(_ANSWERS, ctx, node, turn)
            return findings.news

        return check

    return fused("writes_await_replicas", make, findings)


def _awaited(ctx: Context, node: Server, work: Writing, past: _Past) -> str | None:
    """A replica that misses a write gets a hint only if the coordinator waits for it until the timeout."""
    if past.age < node.config.request_timeout and not set(work.replicas) <= set(work.heard):
        return f"forgot a write of {work.key} before the timeout, although a replica had not answered"
    return None


def _speculated(ctx: Context, node: Server, work: Reading, past: _Past) -> str | None:
    """A read does not time out without asking one replica more, if one is left and there was time."""
    had_time = 0 < 2 * node.config.speculate_s * SECOND < past.awake < node.config.request_timeout
    if had_time and not work.decided and past.asked == len(work.asked) < len(work.replicas):
        return f"let a read of {work.key} time out without the retry that speculate_s asks for"
    return None


def _suspected(ctx: Context, node: Server, work: Reading, past: _Past) -> str | None:
    """A replica that has not answered a read by its timeout is suspected, so that later reads avoid it."""
    if trusted := set(work.asked).difference(work.answers, node.suspects, (ctx.id,)):
        return f"does not suspect {min(trusted)}, which has not answered a read of {work.key}"
    return None


_Judge = Callable[[Context, Server, Any, _Past], str | None]
_OF_WRITES: dict[str, _Judge] = {"writes_await_replicas": _awaited}
_OF_READS: dict[str, _Judge] = {"silence_is_suspected": _suspected}
_OF_SPECULATIVE_READS: dict[str, _Judge] = {"reads_speculate": _speculated, **_OF_READS}
_BOUNDED = Audit("tables_are_bounded", _hints_are_bounded)
_REJOINS = Audit("rejoins_when_filled", _rejoins)
_ANSWERS = Audit("replicas_answer", answers, turns=True)


def _reads_nearby(ctx: Context, node: Server, source: str, message: Any) -> str | None:
    """A read that does not ask all replicas prefers those in the coordinator's zone, unless they are suspected."""
    work = node.rounds.get(node.last_round) if type(message) is Get else None
    if work is None or len(work.asked) >= len(work.replicas) or too_few_alive(ctx, node, message):
        return None
    near = {each for each in work.replicas if node.zone(each) == node.zone(ctx.id)}
    passed = near.difference(node.suspects, node.dead, work.asked)
    if passed and set(work.replicas).intersection(work.asked) - near:
        return f"{ctx.id} reads {work.key} from another zone, and not from {min(passed)} in its own"
    return None


def _tokens_rise() -> Audit:
    """A session's token of a key never falls. The first few keys of each client are checked."""
    before: dict[str, tuple[Client, dict[str, Version]]] = {}

    def step(ctx: Context, node: Client, servers: Servers) -> str | None:
        same, tokens = before.get(ctx.id, (None, {}))
        if same is node and tokens == node.floors:
            return None
        before[ctx.id] = (node, dict(islice(node.floors.items(), 8)))
        fallen = [key for key, token in tokens.items() if same is node and node.floors[key] < token]
        return f"{ctx.id}'s session forgot what it has seen of {fallen[0]}" if fallen else None

    return Audit("session_tokens_rise", step, clients=True)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        _server_turns(),
        Audit("clock_is_persisted", _clock_on_disk, clients=True),
        keeps_timeout(None),
        Audit("reads_nearby", received=_reads_nearby, of=(Get,)),
        _tokens_rise(),
        each_incarnation("asks_as_set", Asking, clients=True),
        writes_as_asked(),
    ]
