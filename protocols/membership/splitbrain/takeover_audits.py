"""Audits of a takeover: when a server claims the duty, consents, fences, begins and stops."""

from __future__ import annotations

from collections.abc import Set

from ...audit import Audit, Turn, each_incarnation
from ...common_audits import Check
from ...node import SECOND, Context
from .messages import Claim, Consent, Refuse, Reign, Release
from .server import Server


def _patience(node: Server) -> int:
    """How long a server may leave claims unanswered before it is fenced. An attempt lasts twice as long."""
    return 8 * node.period + round(node.config.takeover_s * SECOND)


def _could_grant(ctx: Context, names: Set[str]) -> bool:
    return (2 * len(names), min(ctx.bootstrap) in names) > (len(ctx.bootstrap), False)


def _consents(node: Server) -> Check:
    """A server consents unless another has its grant, or it has the duty or a claim with priority."""
    before = node.granted, node.busy_until, node.active, node.attempt

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (granted, busy_until, active, attempt), message = before, turn.message
        before = node.granted, node.busy_until, node.active, node.attempt
        if type(message) is Release and granted == (turn.source, message.attempt) and node.busy_until > ctx.monotonic():
            return f"keeps its grant for {turn.source}, which has released it"
        if type(message) is not Claim:
            return None
        if node.leasing:
            free = granted == (turn.source, message.attempt) or busy_until <= ctx.monotonic()
        else:
            free = not active and (not attempt or (turn.source or "") < ctx.id)
        if free != any(type(sent) is Consent for _, sent in turn.sends):
            return f"{'refuses' if free else 'consents to'} a claim of {turn.source} against the rules of priority"
        return None

    return check


def _starts(node: Server) -> Check:
    """Only a settled survivor claims the duty: after the holder has been silent, and after the servers before it."""
    before = node.attempt, node.number, node.busy_until

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (attempt, number, busy_until), before = before, (node.attempt, node.number, node.busy_until)
        if turn.timer != "tick" or (attempt and node.active):
            return None
        claims = node.number != number
        if node.downed or not node.settled:
            return "claims the duty, although its side has not been found to survive" if claims else None
        if attempt:
            return None
        ahead = [name for name in node.members if name < ctx.id and name not in node.down]
        free = max(node.reign + node.stable, node.calm, busy_until if node.leasing else 0)
        late = ctx.monotonic() - free - 4 * node.period * len(ahead)
        if late <= 0 if claims else late > node.period:
            return f"{'claims the duty before' if claims else 'does not claim the duty in'} its turn"
        return None

    return check


def _ends(node: Server) -> Check:
    """An attempt goes on until it has had its time or cannot succeed. Then its grants, if any, are released."""
    before = node.attempt, node.active, node.failures

    def must_end(ctx: Context, turn: Turn, attempt: int, since: int) -> bool | None:
        """None if both are right."""
        message = turn.message
        if type(message) is Refuse and message.attempt == attempt:
            return not (node.leasing and _could_grant(ctx, set(ctx.bootstrap) - node.down - node.refusals))
        if turn.timer == "tick":
            return node.settled and ctx.monotonic() - since > 2 * _patience(node)
        if type(message) is Claim:
            return False if node.leasing else None
        return node.downed or (None if not node.settled and type(message) is not Reign else False)

    since = 0

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before, since
        (attempt, active, failures), before = before, (node.attempt, node.active, node.failures)
        if active or not attempt:
            since = ctx.monotonic() if node.attempt != attempt else since
            return "backs off, although it had no attempt under way" if node.failures > failures else None
        ended = node.attempt != attempt
        if must_end(ctx, turn, attempt, since) not in (None, ended):
            return (
                "gives up an attempt that could still succeed" if ended else "goes on with an attempt that has failed"
            )
        released = any(type(sent) is Release for _, sent in turn.sends)
        if ended and len(ctx.bootstrap) > 1 and released != node.leasing:
            return "releases grants without a lease" if released else "gives up an attempt and keeps its grants"
        return None

    return check


def _fences(node: Server) -> Check:
    """A server is fenced once at a time, if it is suspected or long silent. That counts for one attempt only."""
    before: dict[str, int] = {}
    consents = 0

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before, consents
        counted, consents = consents, len(node.consents)
        if node.fencing == before:
            return None
        earlier, before = before, dict(node.fencing)
        for name, attempt in earlier.items():
            if before.get(name, attempt) != attempt:
                return f"fences {name} again before the first fence has ended"
            if name not in before and attempt != node.attempt and consents > counted:
                return f"counts the fence of {name} for a later attempt"
            if name not in before and attempt == node.attempt and name not in node.consents:
                return f"does not count the fence of {name}"
        waited = (node.number - node.first) * node.period > _patience(node)
        for name in sorted(before.keys() - earlier.keys()):
            if not node.settled or not (name in node.down or (waited and name not in node.refusals)):
                return f"fences {name} without a settled suspicion or a long silence"
        return None

    return check


def _tenure(node: Server) -> Check:
    """The duty begins once and after the wait, and ends only for a reason. No act comes after the end of a lease."""
    before = node.active, node.began, node.acts, node.epoch, len(node.refusals)

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        active, began, acts, epoch, refusals = before
        before = node.active, node.began, node.acts, node.epoch, len(node.refusals)
        if not (active or node.active or node.acts != acts):
            return None
        expired = node.leasing and ctx.monotonic() >= node.until
        if node.acts != acts and (expired or not node.active):
            return "acts without the duty, or after the end of its lease"
        if active and node.began != began:
            return "takes the duty that it already has"
        if active and not node.active and not (expired or node.downed or type(turn.message) is Reign):
            return "resigns without a reason"
        if active and type(turn.message) is Refuse and (epoch, refusals) != (node.epoch, len(node.refusals)):
            return f"has the duty and acts on a refusal from {turn.source}"
        if not active and not node.leasing:
            if not node.settled:
                return "takes the duty before its side has been found to survive"
            missing = set(ctx.bootstrap) - node.consents - {ctx.id}
            waited = ctx.monotonic() - node.since >= round(node.config.takeover_s * SECOND)
            if missing and not (waited and missing <= node.down):
                return f"takes the duty without {min(missing)}, which is not suspected or has not had takeover_s"
        return None

    return check


def _membership(node: Server) -> Check:
    """Only the holder changes the membership. Its announcement unsettles a follower exactly if the members are new."""
    before = node.members, node.settled

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (members, settled), message = before, turn.message
        before = node.members, node.settled
        if node.active:
            return None
        if type(message) is not Reign or (node.followed, node.oldest) != (message.epoch, turn.source):
            return "changes the membership without the holder" if node.members != members else None
        if node.members != set(message.members):
            return f"follows {turn.source} and does not adopt its members"
        if node.settled != (settled and node.members == members):
            return "does not wait for a new decision exactly when the members have changed"
        return None

    return check


def takeover_audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        each_incarnation("consent_follows_priority", _consents),
        each_incarnation("claims_in_turn", _starts),
        each_incarnation("attempt_has_its_time", _ends),
        each_incarnation("fences_are_founded", _fences),
        each_incarnation("duty_begins_and_ends", _tenure),
        each_incarnation("holder_sets_members", _membership),
    ]
