"""Which of Raft's invariants must be stepped while a server keeps its role, its term and its snapshot."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ...audit import Steps
from .core import LEADER, View

_ALL = (
    "election_safety",
    "leader_append_only",
    "log_matching",
    "state_machine_safety",
    "snapshot_safety",
    "session_agreement",
    "leader_completeness",
    "lease_safety",
)


def together(invariants: Sequence[Any], one_by_one: Steps) -> Steps:
    """Steps that leave out each invariant whose part of the view is as it was at the server's last step."""
    if tuple(each.name for each in invariants) != _ALL:
        return one_by_one
    _, append_only, matching, machines, snapshots, sessions, completeness, leases = invariants
    looks: dict[str, View] = {}
    logs = matching.seen  # it forgets a server that restarts

    def steps(node: str, view: View, views: Mapping[str, View]) -> tuple[Any, str] | None:
        if node not in logs:
            looks[node] = view
            return one_by_one(node, view, views)
        last, looks[node] = looks[node], view
        if view.role != last.role or view.term != last.term or view.base != last.base:
            return one_by_one(node, view, views)
        if view.snapshot is not last.snapshot or view.commit < last.commit:
            return one_by_one(node, view, views)
        log, seen = view.log, logs[node][1]
        if len(log) != len(seen) or (log and log[-1] is not seen[-1]):
            if view.role == LEADER and (problem := append_only.step(node, view, views)):
                return append_only, problem
            if problem := matching.step(node, view, views):
                return matching, problem
            if len(log) > snapshots.longest:
                snapshots.longest = len(log)
        committed = view.commit != last.commit
        if committed and (problem := machines.step(node, view, views)):
            return machines, problem
        if (view.max_sessions or len(view.sessions) > sessions.most) and (problem := sessions.step(node, view, views)):
            return sessions, problem
        grown = committed and len(completeness.terms) < len(completeness.committed)
        if grown and (problem := completeness.step(node, view, views)):
            return completeness, problem
        if view.leased_reads != last.leased_reads and (problem := leases.step(node, view, views)):
            return leases, problem
        return None

    return steps
