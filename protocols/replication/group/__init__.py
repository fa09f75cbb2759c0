"""MySQL Group Replication: transactions execute at one member, and all members certify them in a total order."""

from ...family import Family, Glance
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig
from .invariants import invariants, lagging
from .mutants import LEVEL, MULTI, MUTANTS
from .server import Server, View


def of_registers(server: ServerConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """Only BEFORE asks a majority before a read. With any other level an expelled member may answer it."""
    return ("register",) if server.before else ("consistent-prefix", "bounded-staleness")


def of_transactions(server: ServerConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """Reads are not certified, so write skew is possible at every level."""
    return ("strong-session-snapshot-isolation",) if server.before else ("snapshot-isolation",)


def allows(server: ServerConfig, client: ClientConfig, nodes: int, kind: str) -> dict[str, str]:
    """See :attr:`protocols.family.Family.allows`."""
    who = "a member that was expelled and does not know it" if server.after else "a member that lags or is cut off"
    reason = f"{who} answers from its own snapshot ({LEVEL}={server.group_replication_consistency})"
    return {} if server.before else {"stale_reads": reason}


def glance(view: View) -> Glance:
    """What is drawn of a member: its role, its view of the group, and how far its applier lags."""
    group = view.group
    facts = ("members", " ".join(sorted(group.members))), ("applied", f"{view.applier.applied} of {group.position}")
    return Glance(view.role, str(group.view), facts=facts)


family = Family(
    name="groupreplication",
    summary="MySQL Group Replication: write sets are certified in a total order, and the first writer wins",
    paper="Pedone, Guerraoui, Schiper: The Database State Machine Approach, Distributed and Parallel Databases, 2003",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    all_to_all=True,
    invariants=invariants,
    mutants=MUTANTS,
    tolerated_crashes=lambda server, client, n: (n - 1) // 2,
    model=of_registers,
    kinds={"transactions": of_transactions},
    allows=allows,
    reads=lambda server, client, nodes: "current" if server.before else "any",
    leader=lambda view: view.leads,
    glance=glance,
    applied="applier.applied",
    lagging=lagging,
    audits=audits,
    timescale=lambda config: min(config.timings.election_timeout_s[0], config.timings.failure_timeout_s),
    variants=(
        {},
        {"apply_delay_s": 0.6, "snapshot_entries": 50},
        {LEVEL: "EVENTUAL", "read_from": "member", "apply_delay_s": 0.05},
        {LEVEL: "BEFORE", "read_from": "member", "snapshot_entries": 20},
        {LEVEL: "AFTER", "read_from": "member", "group_replication_member_expel_timeout": 0.15},
        MULTI | {"apply_delay_s": 0.02, "snapshot_entries": 10},
        MULTI | {LEVEL: "EVENTUAL"},
        MULTI | {LEVEL: "BEFORE"},
        MULTI | {LEVEL: "AFTER", "snapshot_entries": 30},
        MULTI | {LEVEL: "BEFORE_AND_AFTER"},
    ),
    knobs={
        "apply_delay_s": (0.0, 0.1),
        "max_certified_rows": (1, 3),
        "max_decisions": (2, 10),
        "max_connections": (3, 10),
        "snapshot_entries": (3,),
        "failure_timeout_s": (0.2,),
        "retry_s": (0.06,),
        "operation_timeout_s": (1.5,),
    },
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
