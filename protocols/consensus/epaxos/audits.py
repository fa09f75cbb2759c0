"""What the simulator checks of EPaxos besides its invariants: disks, silence, and the quorums of decisions."""

from __future__ import annotations

from functools import partial
from typing import Any

from ...audit import Audit, Servers, Turn, each_incarnation, persisted
from ...common_audits import Check
from ...node import Context
from ..audits import lacks_majority, log_client_audits, stays_silent, supporters
from ..store_audits import bounds_sessions, each_turn, serves_operations
from .audits_instances import Instances
from .audits_states import Checkpoints, Transfers, sends_well
from .client import Client
from .messages import Bundle, Id, Pong, PrepareOK, Status, ValidateOK
from .quorum import fast_quorum
from .replica import FORGOTTEN, Attempt, Replica


def _stored(ctx: Context, node: Replica) -> dict[str, Any]:
    progress = {"saved": node.saved, "forgotten": node.forgotten}
    stored = {name: upto for name, upto in progress.items() if any(upto) or ctx.read(name)}
    return {**stored, "silent": bool(node.silent) or None}


def _instances(ctx: Context, node: Replica) -> dict[str, Any]:
    return {f"instance:{place}.{number}": known for (place, number), known in node.instances.items()}


def _has_quorum(ctx: Context, node: Replica, servers: Servers, instance: Id) -> bool:
    """Whether a majority may have accepted the decision, or a fast quorum pre-accepted it."""

    def accepted(each: Replica) -> bool:
        known = each.instances.get(instance)
        if known is None:
            return each.silent or instance[1] <= each.forgotten[instance[0]]
        return known.status >= Status.ACCEPTED

    def agreed(each: Replica) -> bool:
        known = each.instances.get(instance)
        return accepted(each) or (known is not None and known.deps == node.instances[instance].deps)

    if not lacks_majority(ctx, servers, accepted):
        return True
    # The fast path may do without e replicas where n >= 2e + f - 1, and never without half of them.
    n = len(ctx.bootstrap)
    missing = n - supporters(ctx, servers, agreed)
    return 2 * missing < n and n >= 2 * missing + (n - 1) // 2 - 1


def _decided() -> Audit:
    seen: dict[str, int] = {}

    def step(ctx: Context, node: Replica, servers: Servers) -> str | None:
        done, seen[ctx.id] = seen.get(ctx.id, 0), node.committed.length
        for instance in node.committed.since(done) if done < node.committed.length else ():
            if instance in node.instances and not _has_quorum(ctx, node, servers, instance):
                return f"{ctx.id} committed instance {instance}, which no quorum has accepted or pre-accepted"
        return None

    return Audit("quorum_reached", step)


def _misjudged(ctx: Context, node: Replica, attempt: Attempt) -> bool:
    """A validation ends in a no-op exactly if its objections rule out that the fast path was taken."""
    objections = [each for found in attempt.replies.values() for each in found]
    unheard = set(ctx.bootstrap).difference(attempt.quorum)
    all_needed = attempt.agreeing + len(unheard) <= fast_quorum(len(ctx.bootstrap))
    if any(each.committed or (all_needed and ctx.bootstrap[each.instance[0]] in unheard) for each in objections):
        return attempt.stage == "wait"
    return attempt.stage != "wait" and all(node._at(each.instance) is not FORGOTTEN for each in objections)


def _verdicts(node: Replica) -> Check:
    validating: dict[Id, Attempt] = {}

    def check(ctx: Context, turn: Turn) -> str | None:
        for part in turn.message.parts if type(turn.message) is Bundle else (turn.message,):
            if type(part) is PrepareOK:
                attempt = node.attempts.get(part.instance)
                if attempt is not None and attempt.stage == "validate":
                    validating[part.instance] = attempt
            elif type(part) is ValidateOK:
                attempt = validating.get(part.instance)
                if attempt is not None and len(attempt.replies) == len(attempt.quorum):
                    del validating[part.instance]
                    if _misjudged(ctx, node, attempt):
                        return f"drew the wrong conclusion from the objections to instance {part.instance}"
        return None

    return check


def _nearest(node: Client) -> Check:
    """The nearest replica is the first that answered the latest search. A new search begins when it is given up."""
    first = (0, "")
    searches = node.searches

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal first, searches
        before, searches = searches, node.searches
        if searches != before and (node.leader or first[0] != before):
            return "searches again, although it has not given up the replica that its last search found"
        if type(turn.message) is not Pong:
            return None
        if first[0] < turn.message.attempt == node.searches:
            first = (node.searches, turn.source or "")
        if node.nearest != (first[1] if first[0] == node.searches else ""):
            return "does not keep to the replica that answered its latest search first"
        return None

    return check


def audits() -> list[Audit]:
    """A fresh set, for one run."""
    silent = stays_silent(lambda node: node.silent, lambda node: (len(node.instances), len(node.open)))
    verdicts = each_incarnation("recovery_follows_objections", _verdicts)
    nearest = each_incarnation("nearest_is_used", _nearest, clients=True)
    return [
        persisted(_stored),
        persisted(_instances),
        silent,
        _decided(),
        verdicts,
        each_turn("ballots_are_kept", Instances),
        each_turn("checkpoints_are_complete", Checkpoints),
        each_turn("transfers_are_in_order", Transfers),
        each_turn("messages_are_well_formed", lambda node: partial(sends_well, node)),
        bounds_sessions(lambda node: [key.machine for key in node.execution.keys.values()]),
        nearest,
        serves_operations(),
        *log_client_audits(),
    ]
