"""The copy of a Raft server's state that :mod:`.rules` compares with the state after a turn."""

from __future__ import annotations

from collections.abc import Container, Mapping, Set
from types import MappingProxyType
from typing import Any

import msgspec
from msgspec.structs import replace

from .core import FOLLOWER, LEADER, Core, Progress
from .messages import InstallSnapshot, Members, Snapshot

_EMPTY: Mapping[str, Any] = MappingProxyType({})
_NONE: Set[str] = frozenset()


class State(msgspec.Struct, gc=False):
    """A server between two turns."""

    role: str
    term: int
    voted_for: str
    leader: str
    heard_at: int
    last: int
    commit: int
    members: Members
    changed_at: int
    snapshot: Snapshot | None
    votes: Set[str]
    """Of a server that stands for election; of any other they are only counted."""
    counted: int
    incoming: InstallSnapshot | None
    received: int
    # Of a leader only: it is a rule that other servers have no such work.
    transferee: str = ""
    target: tuple[str, ...] = ()
    progress: Mapping[str, Progress] = _EMPTY
    rounds: Mapping[str, int] = _EMPTY
    read: tuple[Any, ...] | None = None
    """The oldest read that waits for the confirmation of the leadership."""
    steady: bool = False
    """Whether it has committed in its term, and is changing neither the members nor the leader."""

    def peer(self, name: str | None) -> Progress:
        """What the leader knew of that server."""
        return self.progress[name or ""]


def state_of(node: Core) -> State:
    """Copy what the rules need of a server."""
    changed_at, members = node.log.changes[-1]
    received = node.gathered if node.pieces else 0
    if (role := node.role) != LEADER:
        votes = _NONE if role == FOLLOWER else node.votes.copy()
        return State(
            role, node.term, node.voted_for, node.leader, node.heard_at, node.log.last, node.commit, members,
            changed_at, node.snapshot, votes, len(node.votes), node.incoming, received,
        )  # fmt: skip
    progress = {}
    for name, each in node.progress.items():
        progress[name] = replace(each)
    steady = node.term_committed and changed_at <= node.commit and not (node.target or node.transferee)
    return State(
        LEADER, node.term, node.voted_for, node.leader, node.heard_at, node.log.last, node.commit, members,
        changed_at, node.snapshot, _NONE, len(node.votes), node.incoming, received, node.transferee, node.target,
        progress, node.rounds.copy(), node.reads[0] if node.reads else None, steady,
    )  # fmt: skip


def renew_follower(state: State, node: Core) -> None:
    """Bring the copy up to date after entries of the leader of its term."""
    changed_at, members = node.log.changes[-1]
    state.last, state.commit, state.heard_at = node.log.last, node.commit, node.heard_at
    # Setting a field of a Struct costs ten times as much as reading it.
    if state.members is not members or state.changed_at != changed_at:
        state.changed_at, state.members = changed_at, members
    if state.leader != node.leader or state.voted_for != node.voted_for:
        state.voted_for, state.leader = node.voted_for, node.leader


def renew_leader(state: State, node: Core, source: str) -> None:
    """Bring the copy of a steady leader up to date after a request, or after a follower's answer in its term."""
    state.last, state.commit = node.log.last, node.commit
    if node.reads or state.read is not None:
        state.read = node.reads[0] if node.reads else None
    if source in state.progress:
        state.progress[source] = replace(node.progress[source])  # type: ignore[index]  # a leader's is a dict
        if state.rounds != node.rounds:
            state.rounds = node.rounds.copy()


def is_quorum(names: Container[str], members: Members) -> bool:
    """Whether these are more than half of the voters, and of the outgoing ones. No server uses this."""
    for group in (members.voters, members.outgoing):
        lead = 0
        for name in group:
            lead += 1 if name in names else -1
        if group and lead <= 0:
            return False
    return True


def reached(values: Mapping[str, int], least: int, members: Members) -> bool:
    """Whether the values of a quorum are at least that."""
    return is_quorum([name for name, value in values.items() if value >= least], members)
