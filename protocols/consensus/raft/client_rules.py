"""The rules that each turn of a Raft client is audited against: whom it asks, and when it asks again.

Only the oldest few requests are watched, so that a turn costs the same however many are under way.
"""

from __future__ import annotations

from collections.abc import Set
from itertools import islice
from typing import Any

import msgspec
from msgspec.structs import replace

from ...audit import OTHER, REQUEST, Audit, Turn
from ...common_audits import Check
from ...fused import IMPOSSIBLE, Findings, fused
from ...node import Context
from ...requests import Read
from ..rules import Judge, not_ignored
from .client import INITIAL_WINDOW, Client, Pending
from .messages import ClientRequest, Deposed, Done, Opened, OpenSession, Refused

WATCHED = 4
_NONE: frozenset[int] = frozenset()
_EMPTY: dict[str, Any] = {}


class State(msgspec.Struct, gc=False):
    """A client between two turns."""

    leader: str
    scouting: int
    silent: dict[str, tuple[int, int]]
    named: dict[str, str]
    took: dict[str, int]
    watched: dict[int, Pending]
    held: Set[int]
    """Those of the watched requests that wait until the leader is found."""
    complete: bool
    """Whether all requests are watched."""


def _state(node: Client) -> State:
    pending, watched = node.pending, {}
    complete = len(pending) <= WATCHED
    for operation in pending if complete else islice(pending, WATCHED):
        watched[operation] = replace(pending[operation])
    held = watched.keys() & node.held.keys() if node.held else _NONE
    took = node.took.copy() if node.took else _EMPTY
    silent = node.silent.copy() if node.silent else _EMPTY
    return State(node.leader, node.scouting, silent, node.named.copy(), took, watched, held, complete)


def _concerns_others(ctx: Context, node: Client, before: State) -> bool:
    """Whether a timer was for requests that are not watched or have ended, and has left alone all that is watched."""
    pending = node.pending
    if node.took or (len(pending) != len(before.watched) if before.complete else len(pending) <= WATCHED):
        return False
    now = ctx.monotonic()
    for operation, was in before.watched.items():
        if was.due <= now or pending.get(operation) != was:
            return False
    return node.leader == before.leader and node.scouting == before.scouting and node.silent == before.silent


def _goes_anywhere(node: Client, pending: Pending) -> bool:
    return node.config.reads == "follower" and type(pending.requests[0]) is Read


def _waits(ctx: Context, node: Client, turn: Turn) -> str | None:
    for to, message in turn.sends:
        pending, now = node.pending[message.operation], ctx.monotonic()
        if type(message) is OpenSession and (not node.config.max_sessions or type(pending.requests[0]) is Read):
            return "opens a session that it does not need"
        due, latest = pending.due, now + 8 * node.retry + 2 * node.backoff
        if pending.deadline < latest:
            latest = pending.deadline
        trusted = to not in node.silent or (not turn.timer and all(name in node.silent for name in node.servers))
        if not node.alarm <= due <= latest or (trusted and due < latest and due < now + node.retry):
            return f"waits too long or too briefly for the answer of {to}"
        if not trusted and not turn.timer and not _goes_anywhere(node, pending) and node.scouting <= now:
            return f"relies on {to}, which is silent, and does not look for another leader"
    return None


def _requested(ctx: Context, node: Client, turn: Turn, before: State) -> str | None:
    """A request goes to the leader or the nearest server. Only one at a time looks for a leader that is unknown."""
    assert turn.request is not None
    operation, now = turn.request[0], ctx.monotonic()
    pending = node.pending.get(operation)
    if (pending is None) != (node.config.max_batch > 1):
        return f"does not keep to max_batch={node.config.max_batch}"
    if pending is None:
        return None
    if type(pending.message) is OpenSession and node.idle:
        return "opens a session although one is idle"
    if _goes_anywhere(node, pending):
        right = "" in before.took or before.took.get(pending.server) == min(before.took.values(), default=0)
    elif before.leader or now < before.scouting:
        right = pending.server == before.leader
    else:
        avoided = [name for name, (noticed, _) in node.silent.items() if now < noticed + 4 * node.retry]
        right = node.scout == operation and (pending.server not in avoided or set(node.servers) <= set(avoided))
    return None if right else f"sends operation {operation} to {pending.server or 'nobody'}, which is the wrong choice"


def _done(ctx: Context, node: Client, turn: Turn, before: State) -> str | None:
    """An answer of the leader releases a few of the requests that wait. A read elsewhere only measures the server."""
    if (was := before.watched.get(turn.message.operation)) is None:
        return None
    if _goes_anywhere(node, was):
        measured = {was.server: ctx.monotonic() - was.sent} if was.server == turn.source else {}
        right = node.leader == before.leader and node.took == before.took | measured
        return None if right else f"draws the wrong conclusion from a read at {turn.source}"
    window = INITIAL_WINDOW if before.scouting or before.leader != turn.source else 2
    if node.leader != turn.source or node.scouting:
        return f"does not take {turn.source} for the leader after its answer"
    if len(turn.sends) > window or (node.held and len(turn.sends) < window):
        return f"releases {len(turn.sends)} waiting requests instead of {window}"
    return None


def _needs_session(before: State, turn: Turn) -> bool:
    was = before.watched.get(turn.message.operation)
    return not before.complete if was is None else type(was.message) is not ClientRequest


def _redirected(ctx: Context, node: Client, turn: Turn, before: State) -> str | None:
    """A client follows one hint at once, unless that names a silent server again. It backs off at the next one."""
    source, hint, now = turn.source or "", turn.message.leader, ctx.monotonic()
    if node.leader != (hint if turn.sends else "" if before.leader == source else before.leader):
        return f"takes {node.leader or 'nobody'} for the leader after {source} refused"
    if (was := before.watched.get(turn.message.operation)) is None:
        return None
    pending = node.pending[turn.message.operation]
    if was.server != source:
        return None if pending == was else f"acts on a refusal of {source}, which it no longer waits for"
    doubted = hint in node.silent and now < sum(node.silent[hint]) and before.named.get(source, hint) == hint
    follows = hint not in ("", source) and not was.hinted and not doubted
    if pending.server != (hint if follows else ""):
        return f"{'ignores' if follows else 'follows'} a hint of {source}"
    if not follows and _goes_anywhere(node, was) and node.scouting != before.scouting:
        return "holds its other requests back for a read that any server may answer"
    return None


def _retried(ctx: Context, node: Client, turn: Turn, before: State) -> str | None:
    now = ctx.monotonic()
    for operation, was in before.watched.items():
        pending = node.pending.get(operation)
        if was.due > now:
            problem = None if pending == was else "acts on a request before it is due"
        elif pending is None or now >= was.deadline:
            problem = None if pending is None and now >= was.deadline else "does not keep to operation_timeout_s"
        else:
            problem = _asked_again(node, was, pending, operation in before.held, now)
        if problem:
            return problem
    if not before.complete or node.retry >= node.patience:
        return None
    if node.leader == before.leader and node.silent == before.silent:
        return None
    unanswered = [was for was in before.watched.values() if was.server and was.due <= now < was.deadline]
    if node.leader != before.leader and (
        now < node.heard + node.retry or all(was.server != before.leader for was in unanswered)
    ):
        return f"gives up on the leader {before.leader}, which is not silent"
    for name, entry in node.silent.items():
        since = sum(before.silent.get(name, (0, 0)))
        if entry != before.silent.get(name) and not any(was.server == name and was.sent >= since for was in unanswered):
            return f"takes {name or 'a server without a name'} for silent without having asked it again"
    return None


def _asked_again(node: Client, was: Pending, pending: Pending, held: bool, now: int) -> str | None:
    """While the leader answers others, a request is repeated only if a later one has overtaken it."""
    repeated = pending.sent == now and bool(pending.server)
    if node.leader and now < node.heard + node.retry and (held or was.server == node.leader):
        lost = not held and was.sent <= node.delivered
        return None if repeated == lost else f"{'does not repeat a lost' if lost else 'repeats a queued'} request"
    if node.leader and (was.server == node.leader or pending.server != node.leader or not repeated):
        return f"neither asks {node.leader} nor gives up on it as the leader"
    if repeated and pending.server not in node.silent and pending.server != was.server:
        if pending.retries != was.retries + (bool(was.server) and now >= was.sent + node.retry):
            return "miscounts the retries that set its backoff"
        if was.server and was.sent >= 0 and was.server not in node.silent:
            return f"does not note that {was.server} is silent"
    return None


def _disconnected(ctx: Context, node: Client, turn: Turn, before: State) -> str | None:
    """A broken connection concerns one server: all requests to it, and the belief that it leads."""
    if node.silent == before.silent:
        return None
    peer = next((name for name, entry in node.silent.items() if entry != before.silent.get(name)), None)
    if peer is None:  # the end of a batch, or a server that was silent anyway
        return None
    if node.leader != ("" if before.leader == peer else before.leader):
        return f"takes {node.leader or 'nobody'} for the leader after its connection to {peer} broke"
    for operation, was in before.watched.items():
        pending = node.pending[operation]
        if pending.due > ctx.monotonic() + node.backoff if was.server == peer else pending != was:
            return f"does not hasten exactly its requests to {peer} after their connection broke"
    return None


def _waits_in_vain(ctx: Context, node: Client, oldest: Pending) -> bool:
    return oldest.server not in ("", *node.silent) and ctx.monotonic() - node.heard > node.retry


_JUDGES: dict[Any, Judge] = {
    REQUEST: _requested,
    Done: _done,
    Refused: _redirected,
    Deposed: _redirected,
    "retry": _retried,
    OTHER: _disconnected,
}


def client_rules() -> Audit:
    """A fresh audit, for one run: of these rules, and that a wait is extended only while the leader answers others."""
    findings = Findings()

    def make(node: Client) -> Check:
        after: State | None = None
        oldest: Pending | None = None
        sent = due = 0  # of the oldest request

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal after, oldest, sent, due
            problem = None
            for first in node.pending.values():
                if first is oldest and due < first.due and sent == first.sent and _waits_in_vain(ctx, node, first):
                    waits = f"goes on waiting for {first.server}, although no leader has answered within retry_s"
                    findings.add("retries_when_unanswered", f"{ctx.id} {waits}")
                oldest, sent, due = first, first.sent, first.due
                if node.alarm > due:
                    problem = "has put off the timer of its oldest request"
                break
            if problem is None and node.idle and not node.idle[-1][0]:
                problem = "keeps a session without a name"
            if turn.timer and not (problem or turn.sends) and after is not None and _concerns_others(ctx, node, after):
                return findings.news
            before, after, message = after, _state(node), turn.message
            key = type(message) if message is not None else REQUEST if turn.request else turn.timer
            try:
                if key is Opened and before is not None and not _needs_session(before, turn):
                    problem = not_ignored(turn) if turn.sends or after != before else None
                else:
                    if before is not None and key in _JUDGES:
                        problem = _JUDGES[key](ctx, node, turn, before) or problem
                    if turn.sends and not problem:
                        problem = _waits(ctx, node, turn)
                if problem:
                    findings.add("rules_are_followed", f"{ctx.id} {problem}")
            except IMPOSSIBLE as error:
                findings.met("rules_are_followed", ctx, error)
            return findings.news

        return check

    return fused("rules_are_followed", make, findings, clients=True)
