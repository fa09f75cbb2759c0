"""Three-phase commit: no participant waits for a coordinator that is down, if a timeout means a crash."""

from typing import Any

from ...family import Family
from ...risks import CRASH, Happened, Promise
from ..asking import KNOBS
from ..waits import lingering
from .audits import audits
from .client import Client, ClientConfig
from .config import ServerConfig
from .invariants import invariants, unsettled
from .mutants import MUTANTS
from .server import Server, View


def promised(server: Any, client: Any, nodes: int) -> tuple[str, ...]:
    """One decision, where no message is late; nothing otherwise."""
    return ("strict-serializable", "atomic-commitment:nonblocking") if server.synchronous else ()


def allows(server: Any, client: Any, nodes: int, kind: str) -> dict[str, str]:
    """See :attr:`protocols.family.Family.allows`."""
    late = "participants may decide differently if a message is late (synchronous=false)"
    return dict.fromkeys(("lost_writes", "duplicated_effects", "stale_reads", "partial_reads"), late)


def in_run(server: Any, client: Any, nodes: int, kind: str, happened: Happened) -> Promise:
    """Decisions can differ only if participants decide without their coordinator, after a timeout or a crash."""
    if server.synchronous or CRASH in happened or "alone" in happened:
        return Promise((), allows(server, client, nodes, kind))
    return Promise(("strict-serializable", "atomic-commitment"), {})


family = Family(
    name="threephase",
    summary="three-phase commit: participants decide without their coordinator, correctly only if no message is late",
    paper="Skeen: Nonblocking Commit Protocols, SIGMOD 1981",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    invariants=invariants,
    audits=audits,
    mutants=MUTANTS,
    model="none",
    functions=(),
    kind="transactions",
    allows=allows,
    in_run=in_run,
    risky_marks=("alone",),
    kinds={"transactions": promised},
    beyond=("atomic-commitment",),
    tolerates=lambda n: 0,  # one copy
    stops_without_disk=True,
    lives_partitioned=lambda config: False,
    lingers=lambda config: lingering(config.patience_s),
    timescale=lambda config: config.vote_s / 3,  # a transaction takes several delays and syncs
    converged=unsettled,
    knobs={
        **KNOBS,
        "dedup_window": (2, 8),
        "vote_s": (0.08,),
        "patience_s": (0.1, 0.31),
        "retry_s": (0.03,),
        "max_sessions": (6,),  # enough for the most clients of a trial, until one of them restarts
    },
    all_to_all=True,
    focus=("in_doubt", "p50", "aborted"),
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
