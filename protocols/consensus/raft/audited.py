"""The copy of a Raft server's state that :mod:`.rules` compares with the state after a turn."""

from __future__ import annotations

from collections.abc import Container
from operator import attrgetter
from typing import Any, NamedTuple

import msgspec

from .core import Core
from .messages import InstallSnapshot, Members, Snapshot


class Peer(NamedTuple):
    """A copy of a leader's :class:`.core.Progress`."""

    match: int
    next: int
    probing: bool
    moved: bool
    active: bool
    sending: Snapshot | None
    offset: int
    goal: int
    since: int
    caught_up: bool


_copy = attrgetter(*Peer._fields)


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
    votes: frozenset[str]
    transferee: str
    target: tuple[str, ...]
    progress: dict[str, tuple[Any, ...]]
    rounds: dict[str, int]
    read: tuple[Any, ...] | None
    """The oldest read that waits for the confirmation of the leadership."""
    incoming: InstallSnapshot | None
    received: int

    def peer(self, name: str | None) -> Peer:
        """What the leader knew of that server."""
        return Peer(*self.progress[name or ""])


def state_of(node: Core) -> State:
    """Copy what the rules need of a server."""
    changed_at, members = node.log.changes[-1]
    return State(
        node.role, node.term, node.voted_for, node.leader, node.heard_at, node.log.last, node.commit, members,
        changed_at, node.snapshot, frozenset(node.votes), node.transferee, node.target,
        {name: _copy(each) for name, each in node.progress.items()}, node.rounds.copy(),
        node.reads[0] if node.reads else None, node.incoming, sum(map(len, node.pieces)) if node.pieces else 0,
    )  # fmt: skip


def is_quorum(names: Container[str], members: Members) -> bool:
    """Whether these are more than half of the voters, and of the outgoing ones. No server uses this."""
    groups = filter(None, (members.voters, members.outgoing))
    return all(2 * sum(name in names for name in group) > len(group) for group in groups)


def reached(values: dict[str, int], least: int, members: Members) -> bool:
    """Whether the values of a quorum are at least that."""
    return is_quorum([name for name, value in values.items() if value >= least], members)
