"""Whether a program has answered enough for a valid verdict: a node that refuses what it cannot do breaks no model."""

from __future__ import annotations

from ...checkers.verdict import Verdict
from ...history.history import CAS, OK, READ, WRITE, History
from ...history.readers.columns import operations_of
from ...trial import Trial
from ...trial.programs import server_names
from ...workload.maelstrom import KINDS, OneObject

CHECK = "answers"
FUNCTIONS = {READ: "read", WRITE: "write", CAS: "cas"}


def verdicts(trial: Trial, history: History) -> list[Verdict]:
    """``unknown`` if something was never answered; otherwise none."""
    reason = ""
    if history.details is None:
        reason = _unanswered_functions(history)
    elif isinstance(KINDS.get(trial.workload.kind), OneObject):
        reason = _unread_servers(trial, history)
    return [Verdict(name=CHECK, verdict="unknown", reason=reason, examined=len(history))] if reason else []


def _unanswered_functions(history: History) -> str:
    """Maelstrom's rule, for lin-kv. The other workloads have it in their kinds."""
    never = set(history.function.tolist()) - set(history.function[history.outcome == OK].tolist())
    names = [name for function, name in FUNCTIONS.items() if function in never]
    return f"no {' and no '.join(names)} succeeded" if names else ""


def _unread_servers(trial: Trial, history: History) -> str:
    """Clients send their final reads to the servers in turn."""
    servers = server_names(trial)
    read = {
        int(client) % len(servers)
        for client, each in zip(history.client, operations_of(history), strict=True)
        if each.function == "read" and each.argument is not None and each.outcome == OK
    }
    unread = [name for number, name in enumerate(servers[: trial.workload.clients]) if number not in read]
    return f"{', '.join(unread)} answered no final read" if unread else ""
