"""Paxos (Lamport 1998, 2001): basic, as a log with a leader, and with flexible quorums (Howard et al. 2016)."""

from ...family import Family
from ...statemachine import REPLICATED
from ..clients import ClientConfig
from .audits import audits, lagging
from .client import Client
from .config import PaxosConfig
from .invariants import invariants
from .mutants import MUTANTS
from .server import Server, View, glance, leads
from .synod import quorums


def lives_partitioned(config: PaxosConfig) -> bool:
    """Where majorities decide and one server leads: several proposers that do not hear each other interfere."""
    return config.mode == "multi" and not config.phase1_quorum and not config.phase2_quorum


family = Family(
    name="paxos",
    summary="a replicated log by ballots: Multi-Paxos, basic Paxos, and flexible quorums",
    paper="Lamport: Paxos Made Simple, ACM SIGACT News 32(4), 2001",
    server=Server,
    client=Client,
    server_config=PaxosConfig,
    client_config=ClientConfig,
    all_to_all=True,
    invariants=invariants,
    mutants=MUTANTS,
    tolerated_crashes=lambda server, client, n: n - max(quorums(server.phase1_quorum, server.phase2_quorum, n)),
    kinds=REPLICATED,
    leader=leads,
    glance=glance,
    applied="chosen",
    # With a phase 2 quorum of two among five servers, four have to promise.
    tolerates=lambda n: 1 if n >= 3 else 0,
    quorum=lambda config, n: quorums(config.phase1_quorum, config.phase2_quorum, n)[1],
    lives_partitioned=lives_partitioned,
    per_server=("election_timeout_s",),
    timescale=lambda config: config.election_timeout_s[0],
    variants=(
        {},
        {"election_timeout_s": (0.05, 0.06)},
        {"election_timeout_s": (0.02, 0.03), "window": 4},
        {"phase2_quorum": 2},
        {"phase2_quorum": 2, "election_timeout_s": (0.03, 0.05), "snapshot_slots": 30, "snapshot_trailing": 5},
        {"phase1_quorum": 2, "window": 8},
        {"mode": "basic"},
        {"mode": "basic", "election_timeout_s": (0.03, 0.06), "snapshot_slots": 10, "snapshot_trailing": 0},
        {"snapshot_slots": 5, "snapshot_trailing": 2, "window": 1, "operation_timeout_s": 0.4, "max_sessions": 3},
    ),
    audits=audits,
    lagging=lagging,
    knobs={
        "page_slots": (1, 3),
        "window": (1, 2),
        "max_entries": (1, 3),
        "snapshot_slots": (2, 40),
        "snapshot_trailing": (0, 20),
        "max_sessions": (1, 4),
        "retry_s": (0.08,),
        "operation_timeout_s": (0.6,),
    },
)

__all__ = ["Client", "PaxosConfig", "Server", "View", "family"]
