"""What the simulator checks of PBFT besides its invariants: disks, silence, and the quorums of certificates."""

from __future__ import annotations

from functools import partial
from itertools import islice
from typing import Any

from ...audit import Audit, Servers, Turn, each_incarnation, persisted
from ...common_audits import Check, ignores_stale, keeps_timeout
from ...node import Context, Ok
from ..audits import stays_silent, supporters
from ..store_audits import bounds_sessions, each_turn, serves_operations
from .audits_catching_up import Repetition, Watermarks
from .audits_ordering import Arrivals, Votes, is_quorum, keeps_role, retries_in_time
from .audits_views import ViewChanges
from .client import Client
from .core import PRIMARY, Certificate, Core
from .messages import Choice, Commit, Prepare, PrePrepare, Reply, Standing, Status


def _stored(ctx: Context, node: Core) -> dict[str, Any]:
    return {
        "view": Standing(node.view, node.active) if node.view else None,
        "new_view": node.new_view,
        "stable": node.stable or None,
        "silent": bool(node.silent) or None,
    }


def _tables(ctx: Context, node: Core) -> dict[str, Any]:
    tables: dict[str, dict[int, Any]] = {
        "accepted": node.accepted,
        "prepared": node.prepared,
        "checkpoint": node.snapshots,
    }
    return {f"{name}:{number}": value for name, table in tables.items() for number, value in table.items() if number}


def _voted(node: Core, certificate: Certificate, opener: str) -> bool:
    """Whether the replica may have cast the vote that the certificate counts.

    ``opener`` is the primary if the view began with this number. Its new-view message is its prepare, also if it lacks
    the batch.
    """
    number = certificate.sequence
    if node.silent or node.stable >= number:
        return True
    if certificate.committed:
        return number in node.prepared and node.prepared[number].view >= certificate.view
    return node.id == opener or any(
        each.digest == certificate.digest and each.view >= certificate.view for each in node.accepted.get(number, ())
    )


def _certified() -> Audit:
    """Each certificate has the votes of a quorum, of which f may be lies. Two quorums share f + 1 replicas."""
    seen: dict[str, int] = {}

    def step(ctx: Context, node: Core, servers: Servers) -> str | None:
        fresh, seen[ctx.id] = node.certified - seen.get(ctx.id, 0), node.certified
        n = len(ctx.bootstrap)
        liars = (n - 1) // 3
        for certificate in islice(reversed(node.certificates), max(0, fresh)):
            opener = node.primary if certificate.sequence <= node.inherited else ""
            count = supporters(ctx, servers, partial(_voted, certificate=certificate, opener=opener))
            if 2 * (count + liars) - n <= liars:
                return f"{ctx.id} has a certificate for number {certificate.sequence} that {count} replicas voted for"
        return None

    return Audit("quorum_reached", step)


def _queued(ctx: Context, node: Core, servers: Servers) -> str | None:
    """A primary has ordered or queued the request that has waited longest. A retry would not queue it."""
    if node.role == PRIMARY:
        for key, waiting in islice(node.waiting.items(), 1):
            if waiting.ordered or key in node.queue or node.machine.executed(*key):
                continue
            # A request that was outdated when it was ordered is not marked, and its session may be evicted since.
            if not any(waiting.request in (slot.batch or ()) for slot in node.slots.values()):
                return f"{ctx.id}, primary of view {node.view}, has neither ordered nor queued a request of {key[0]}"
    return None


def _votes_match(node: Core) -> Check:
    """The vote that completes a certificate leaves a quorum of votes for that very digest."""
    seen = node.certified

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal seen
        fresh, seen = node.certified - seen, node.certified
        if not fresh or type(turn.message) not in (Prepare, Commit):
            return None
        numbers = [choice.sequence for choice in turn.message.choices]
        for certificate in islice(reversed(node.certificates), fresh):
            slot = node.slots.get(certificate.sequence)
            if slot is not None and numbers.count(certificate.sequence) == 1:  # a liar may take its vote back at once
                votes = slot.commits if certificate.committed else slot.prepares
                count = list(votes.values()).count(certificate.digest)
                if not is_quorum(ctx, count):
                    return f"has a certificate for number {certificate.sequence} with {count} matching votes"
        return None

    return check


def _view_timer(ctx: Context, node: Core, servers: Servers) -> str | None:
    """The next primary's time runs only when a quorum has left. Else liars could drive a few ever further ahead."""
    if node.active or node.watched is None:
        return None
    gone = sum(change.view >= node.view for change in node.changes.values())
    return None if is_quorum(ctx, gone) else f"{ctx.id} times view {node.view}, for which {gone} replicas have left"


def _repeats(node: Core, ctx: Context, turn: Turn) -> str | None:
    """The answer to a Status of the same view has this replica's latest vote on each number that the asker lacks."""
    asked = turn.message
    if type(asked) is not Status or node.silent or not node.active or asked.view != node.view:
        return None
    told = {(type(sent), each) for _, sent in turn.sends if type(sent) in (Prepare, Commit) for each in sent.choices}
    for number, slot in node.slots.items() if turn.source in ctx.bootstrap else ():
        voted = slot.batch is not None and (slot.prepared or node.role != PRIMARY)
        vote = (Commit if slot.prepared else Prepare, Choice(number, slot.digest))
        if voted and number > asked.executed and vote not in told:
            return f"does not repeat its vote on number {number} to {turn.source}"
    return None


def _replies_match(node: Client) -> Check:
    """A client returns a result only if more replicas have sent it for that request than may lie."""
    heard: dict[int, dict[str | None, Any]] = {}
    operations: dict[tuple[str, int], int] = {}
    keys: dict[int, tuple[str, int]] = {}

    def check(ctx: Context, turn: Turn) -> str | None:
        if turn.request is not None and turn.sends:
            command, operation = turn.sends[0][1].command, turn.request[0]
            keys[operation] = command.session, command.sequence
            operations[keys[operation]], heard[operation] = operation, {}
        if type(reply := turn.message) is Reply and (reply.session, reply.sequence) in operations:
            heard[operations[reply.session, reply.sequence]][turn.source] = reply.result
        for operation, outcome in turn.replies.items():
            operations.pop(keys.pop(operation, ("", 0)), None)
            results = list(heard.pop(operation, {}).values())
            if type(outcome) is Ok and 3 * results.count(outcome.value) < len(ctx.bootstrap):
                return f"believes a result that {results.count(outcome.value)} replicas have sent"
        return None

    return check


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    silent = stays_silent(lambda node: node.silent, lambda node: (node.view, node.executed, len(node.slots)))
    return [
        persisted(_stored),
        persisted(_tables),
        silent,
        _certified(),
        Audit("requests_ordered", _queued),
        each_incarnation("votes_match", _votes_match),
        Audit("view_timer_has_quorum", _view_timer),
        each_incarnation("votes_are_repeated", lambda node: partial(_repeats, node)),
        ignores_stale(
            lambda node: (node.view, node.certified, len(node.slots), len(node.unsynced)),
            lambda message, view: type(message) in (PrePrepare, Prepare, Commit) and message.view != view,
        ),
        each_incarnation("replies_match", _replies_match, clients=True),
        keeps_timeout(),
        each_turn("role_is_kept", lambda node: partial(keeps_role, node)),
        each_turn("votes_once", Votes),
        each_turn("arrivals_are_handled", Arrivals),
        each_turn("views_are_justified", ViewChanges),
        each_turn("checkpoints_are_vouched_for", Watermarks),
        each_turn("repeats_what_is_lacking", Repetition),
        each_incarnation("retries_in_time", retries_in_time, clients=True),
        bounds_sessions(lambda node: [node.machine]),
        serves_operations(),
    ]
