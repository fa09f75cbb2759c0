"""The rules that each turn of a Raft server is audited against: figure 2 of the paper, and the dissertation's parts."""

from __future__ import annotations

from typing import Any

from ...audit import Turn
from ...node import AddServer, Context, Drain, RemoveServer
from ...requests import Read
from ..rules import OTHER, Rule, answers, holds, sent
from .audited import State, is_quorum, reached
from .core import AMNESIAC, CANDIDATE, FOLLOWER, LEADER, PRE_CANDIDATE, Core
from .messages import (
    Appended,
    AppendEntries,
    ClientRequest,
    Done,
    InstallSnapshot,
    Members,
    OpenSession,
    Refused,
    RequestVote,
    SnapshotStored,
    TimeoutNow,
    Vote,
)


def booted(ctx: Context, node: Core, turn: Turn, state: State) -> str | None:
    """The rules for the first turn, which has no earlier state."""
    if ctx.turn == 1 and node.config.reads == "follower" and not node.batch:
        return "numbers its reads as an earlier incarnation may have"
    return always(ctx, node, turn, state)


def always(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """The rules for every turn in which a server may act."""
    if node.commit < before.commit:
        return f"went back from commit index {before.commit} to {node.commit}"
    if node.parked and node.parked[0][0] <= node.applied:
        return f"does not answer a read at index {node.parked[0][0]}, which it has applied"
    if node.role != LEADER:
        if node.progress or node.waiting or node.reads or node.target or node.transferee:
            return f"is {node.role} and keeps work that only a leader can finish"
        if before.role == LEADER and node.term == before.term and turn.timer != "quorum":
            return "steps down without a reason" if ctx.id in node.log.members.voters else None
        return None
    if before.role != LEADER:
        if before.role != CANDIDATE or not is_quorum(node.votes, before.members):
            return f"leads term {node.term} with the votes of {', '.join(sorted(node.votes))}"
        return None if node.leasable == (node.config.reads == "lease") else "does not use leases as configured"
    changed_at, members = node.log.changes[-1]
    if node.commit > before.commit and node.log.term(node.commit) != node.term:
        return f"commits entry {node.commit} of an earlier term by counting its replicas"
    if before.read is not None and not (node.reads and node.reads[0] is before.read):
        confirmed = any(reached(node.rounds, before.read[0], each) for each in (before.members, members))
        if not (confirmed and node.term_committed):
            return "answers a read before a quorum has confirmed its leadership and an entry of its term"
    if node.transferee:
        ready = node.matches.get(node.transferee, 0) == node.log.last
        answered = ready and turn.source == node.transferee and before.peer(turn.source).match < node.log.last
        if sent(turn, TimeoutNow) != ready and (answered or not before.transferee or not ready):
            return f"does not tell {node.transferee} to stand exactly when that has all entries"
    if node.term_committed and changed_at <= node.commit and (members.outgoing or ctx.id not in members.voters):
        return "does not finish a change of membership that is committed"
    return _reconfigured(ctx, node, before) if changed_at > before.last else None


# --- elections -------------------------------------------------------------------------------------------------------


def _timed_out(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    expected = CANDIDATE, before.term + 1
    if ctx.id not in (*before.members.voters, *before.members.outgoing) and before.changed_at <= before.commit:
        expected = before.role, before.term
    elif node.config.pre_vote and not is_quorum({ctx.id}, before.members):
        expected = PRE_CANDIDATE, before.term
    return None if (node.role, node.term) == expected else f"is {node.role} in term {node.term} after its timeout"


def _asked(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """One vote per term, for a log that is up to date. No PreVote, and no vote if it is bound, while a leader lives."""
    message, config = turn.message, node.config
    led = before.role == LEADER or ctx.monotonic() - before.heard_at < node.low
    recent = (message.last_term, message.last_index) >= (node.log.last_term, node.log.last)
    granted = [vote.granted for _, vote in turn.sends if type(vote) is Vote]
    if message.pre or (led and (config.sticky or config.reads == "lease") and not message.transfer):
        expected = [recent and message.term > before.term and not led] * message.pre
        vote = before.term, before.voted_for
    else:
        free = message.term > before.term or (message.term == before.term and before.voted_for in ("", turn.source))
        expected = [recent and free]
        earlier = "" if message.term > before.term else before.voted_for
        vote = max(before.term, message.term), (turn.source or "") if recent and free else earlier
    if granted != expected or (node.term, node.voted_for) != vote:
        return f"gives the wrong answer to {turn.source}, which asks for a vote in term {message.term}"
    return None


def _counts(before: State, vote: Vote) -> bool:
    election = (PRE_CANDIDATE, vote.term - 1) if vote.pre else (CANDIDATE, vote.term)
    return vote.granted and (before.role, before.term) == election


def _may_count(before: State, turn: Turn) -> bool:
    vote = turn.message
    later = vote.term > before.term and not (vote.pre and vote.granted)
    return before.role != AMNESIAC and (later or _counts(before, vote))


def _voted(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    role = FOLLOWER
    if _counts(before, turn.message):
        won = is_quorum({*before.votes, turn.source or ""}, before.members)
        role = before.role if not won else CANDIDATE if turn.message.pre else LEADER
    return None if node.role == role else f"was {before.role} and is {node.role} after the vote of {turn.source}"


def _may_succeed(before: State, turn: Turn) -> bool:
    return before.role == FOLLOWER and turn.message.term == before.term


def _succeeds(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    member = ctx.id in (*before.members.voters, *before.members.outgoing)
    return None if (node.role == CANDIDATE) == member else f"is {node.role} after {turn.source} told it to stand"


def _checked(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    active = {ctx.id, *(name for name in before.progress if before.peer(name).active)}
    if (node.role == LEADER) != (not node.config.check_quorum or is_quorum(active, before.members)):
        return f"is {node.role} after answers of {', '.join(sorted(active))}"
    return None


def _disconnected(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    forgot = (node.leader != before.leader or node.heard_at != before.heard_at) and node.role == before.role
    if forgot and not (node.config.heed_disconnects and node.role == FOLLOWER and before.leader):
        return "forgets its leader because of a broken connection"
    return None


# --- replication and reads -------------------------------------------------------------------------------------------


def _requested(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    mode, leads = node.config.reads, before.role == LEADER
    read = type(turn.message) is ClientRequest and type(turn.message.request) is Read and mode != "log"
    takes = leads and not before.transferee
    expected: list[type] = [] if takes else [Refused]
    if read and leads:
        expected = [Done] if node.leasable and node.term_committed and ctx.monotonic() < node.lease_end else []
    elif read and mode == "follower" and before.role == FOLLOWER and before.leader:
        expected = []
    if answers(turn) != expected or node.log.last - before.last != (takes and not read):
        return f"is {node.role} and mishandles a {'read' if read else 'command'} of {turn.source} with reads={mode}"
    return None


def _append(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    message, log, answer = turn.message, node.log, turn.sends[-1][1]
    prev, end = message.prev_index, message.prev_index + len(message.entries)
    entries, base = log.entries, log.base + 1  # nearly always both ends are there, which saves the calls of holds()
    inside, term = base <= prev and end <= log.last, message.prev_term
    fits = entries[prev - base].term == term if inside else holds(log, prev, term)
    if answer.success != (message.term >= before.term and fits):
        return f"{'accepts' if answer.success else 'refuses'} the entries of {turn.source} after index {prev}"
    if answer.success:
        term = message.entries[-1].term if message.entries else term
        if message.entries and not (entries[end - base].term == term if inside else holds(log, end, term)):
            return f"acknowledges entry {end}, which it does not have"
        told = message.commit if message.commit < end else end
        learned = node.commit == (told if told > before.commit else before.commit)
        return None if learned else f"has commit index {node.commit} after its leader reported {message.commit}"
    if message.term < before.term:
        return None
    first, term = answer.match, answer.conflict_term
    begins = prev <= log.last and holds(log, first, term) and (first <= log.base + 1 or log.term(first - 1) != term)
    return None if begins or first == log.last + 1 <= prev else f"refuses with the wrong hint {first}"


def _may_learn(before: State, turn: Turn) -> bool:
    ours = turn.message.term == before.term and turn.source in before.progress
    return before.role != AMNESIAC and (ours or turn.message.term > before.term)


def _confirmed(node: Core, turn: Turn, before: State) -> str | None:
    """An answer confirms its round, and with a quorum the reads and the lease that wait for it."""
    source = turn.source or ""
    earlier, latest, message = before.rounds.get(source, 0), node.rounds.get(source, 0), turn.message
    said = 0 if type(message) is Appended and not (message.success or message.match) else message.round  # 0: outdated
    if latest != (said if said > earlier else earlier) or latest > node.round:
        return f"takes round {latest} for confirmed by {source} in round {node.round}"
    if latest == earlier or not (node.reads or node.rounds_sent):
        return None
    if (members := node.log.members) is not before.members:
        return None
    if node.reads and node.term_committed and reached(node.rounds, node.reads[0][0], members):
        return "does not answer a read that a quorum has confirmed"
    if node.rounds_sent and reached(node.rounds, node.rounds_sent[0][0], members):
        return "does not extend its lease by a round that a quorum has confirmed"
    return None


def _appended(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    message, log, config = turn.message, node.log, node.config
    if (now := node.progress.get(source := turn.source or "")) is None:
        return None
    was = before.progress[source]
    if not message.success:
        fresh = message.prev_index + 1 == was.next if was.probing else message.prev_index > was.match
        backed_up = now.probing and was.match < now.next <= max(was.match + 1, message.prev_index)
        if not (backed_up if fresh else now.next >= was.next and (now.probing == was.probing or now.sending)):
            return f"goes on at entry {now.next} after {turn.source} refused those after {message.prev_index}"
        return _confirmed(node, turn, before)
    end = start = was.next - 1 if was.next > now.match else now.match
    if log.base <= start < now.match + config.max_in_flight:
        end = log.last if log.last < start + config.max_entries else start + config.max_entries
    if now.match != (message.match if message.match > was.match else was.match) or now.next != end + 1:
        return f"has sent {turn.source} the entries up to {now.next - 1}, and its window ends at {end}"
    gained = now.match > was.match and now.match > before.commit
    waits = gained and node.commit < log.last and log.members is before.members
    if waits and log.term(node.commit + 1) == node.term and reached(node.matches, node.commit + 1, log.members):
        return f"does not commit entry {node.commit + 1}, which a quorum has"
    if now.since != was.since:
        if was.caught_up or now.match < was.goal:
            return f"ends a round of the learner {turn.source} that is not over"
        if ctx.monotonic() - was.since <= node.low and not now.caught_up:
            return f"does not see that {turn.source} has caught up"
    return _confirmed(node, turn, before)


def _heartbeat(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """Entries are sent again only if some are unacknowledged and the follower was silent since the last heartbeat."""
    for name, now in node.progress.items():
        was = before.peer(name)
        if now.sending is None and now.probing != (was.probing or (not was.moved and was.next > was.match + 1)):
            return f"{'probes' if now.probing else 'does not probe'} {name} at a heartbeat"
    return None


# --- snapshots -------------------------------------------------------------------------------------------------------


def _snapshot(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    grown = node.applied - (before.snapshot.index if before.snapshot else 0)
    if (node.snapshot is not before.snapshot) != (grown >= node.config.snapshot_entries):
        return f"does not keep to snapshot_entries={node.config.snapshot_entries} after {grown} entries"
    return None


def _install(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    """Pieces of one snapshot are collected in order, and it is installed if it brings anything new."""
    message, answer, last = turn.message, turn.sends[-1][1], before.incoming
    if message.term < before.term or message.index <= before.commit:
        right = node.snapshot is before.snapshot and type(answer) is Appended
        return None if right and answer.success == (message.term >= before.term) else "takes an outdated snapshot"
    have = before.received if last and (last.index, last.last_term) == (message.index, message.last_term) else 0
    fits = message.offset == have
    if fits and message.done:
        installed = node.commit == message.index and holds(node.log, message.index, message.last_term)
        return None if installed else f"does not install the snapshot at {message.index} properly"
    if type(answer) is not SnapshotStored or answer.offset != have + fits * len(message.data):
        return f"miscounts the bytes that it has of the snapshot at {message.index}"
    return None


def _stored(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    if (now := node.progress.get(turn.source or "")) is None:
        return None
    was = before.peer(turn.source)
    current = was.sending is not None and was.sending.index == turn.message.index
    if now.sending is not was.sending or now.offset != (turn.message.offset if current else was.offset):
        return f"goes on at the wrong byte of its snapshot for {turn.source}"
    return _confirmed(node, turn, before)


# --- membership ------------------------------------------------------------------------------------------------------


def _ordered(ctx: Context, node: Core, turn: Turn, before: State) -> str | None:
    voters, named = set(before.target or before.members.voters), {turn.message.node}
    wanted = voters | named if type(turn.message) is AddServer else voters - named
    return None if node.target == (tuple(sorted(wanted)) or before.target) else "aims at the wrong membership"


def _reconfigured(ctx: Context, node: Core, before: State) -> str | None:
    """One step at a time, of the configured kind. Newcomers have caught up, and a leader that leaves goes last."""
    old, new = before.members, node.log.members
    if not node.term_committed or before.changed_at > node.commit:
        return "changes the membership before an entry of its term and the previous change are committed"
    if old.outgoing:
        return None if new == Members(old.voters) else "does not leave the joint consensus for its new voters"
    joining, changed = set(new.voters) - {ctx.id, *old.voters}, set(new.voters) ^ set(old.voters)
    if node.config.membership_change == "joint":
        right = bool(changed) and new == Members(node.target, old.voters)
    else:
        remaining = set(new.voters) ^ set(node.target)
        in_order = changed <= set(new.voters) or (set(node.target) <= set(new.voters) and ctx.id not in changed)
        right = len(changed) == 1 and not new.outgoing and not changed & remaining and (in_order or not remaining)
    if not right or not all(node.progress[name].caught_up for name in joining) or ctx.id in node.progress:
        return f"takes a wrong step from {' '.join(old.voters)} to {' '.join(new.voters)}"
    return None


def _is_awake(before: State, turn: Turn) -> bool:
    return before.role != AMNESIAC


def _takes_orders(before: State, turn: Turn) -> bool:
    return before.role == LEADER and not before.transferee


RULES: dict[Any, Rule] = {
    "election": Rule(judge=_timed_out),
    RequestVote: Rule(_is_awake, _asked),
    Vote: Rule(_may_count, _voted),
    Drain: Rule(_takes_orders),
    TimeoutNow: Rule(_may_succeed, _succeeds),
    "quorum": Rule(judge=_checked),
    OTHER: Rule(judge=_disconnected),
    ClientRequest: Rule(judge=_requested),
    OpenSession: Rule(judge=_requested),
    AppendEntries: Rule(_is_awake, _append),
    Appended: Rule(_may_learn, _appended),
    "heartbeat": Rule(judge=_heartbeat),
    "snapshot": Rule(judge=_snapshot),
    InstallSnapshot: Rule(_is_awake, _install),
    SnapshotStored: Rule(_may_learn, _stored),
    AddServer: Rule(_takes_orders, _ordered),
    RemoveServer: Rule(_takes_orders, _ordered),
}
