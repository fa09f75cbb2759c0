"""Paxos Commit: the decision is kept by acceptors, and outlives the coordinator."""

from ...family import Family
from ..asking import KNOBS
from ..waits import lingering
from .audits import audits
from .client import Client, ClientConfig
from .config import ServerConfig
from .invariants import invariants
from .mutants import MUTANTS
from .server import Server, View

family = Family(
    name="paxoscommit",
    summary="Paxos Commit: two-phase commit whose decision is kept by 2F + 1 acceptors",
    paper="Gray, Lamport: Consensus on Transaction Commit, ACM TODS 31(1), 2006",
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
    kinds={"transactions": ("strict-serializable", "atomic-commitment")},
    tolerates=lambda n: 0,  # the decision outlives a disk, the only copy of the keys there does not
    stops_without_disk=True,
    lives_partitioned=lambda config: False,
    lingers=lambda config: lingering(max(config.vote_s, config.patience_s)),
    timescale=lambda config: config.vote_s / 3,  # a transaction takes several delays and syncs
    variants=({}, {"spread": True}, {"faster": True}, {"faults": 2, "faster": True, "spread": True, "vote_s": 0.1}),
    knobs={
        **KNOBS,
        "max_outcomes": (2, 8),
        "dedup_window": (2, 8),
        "faults": (0, 2),
        "vote_s": (0.05,),
        "patience_s": (0.02, 0.1),
        "retry_s": (0.02,),
        "max_sessions": (6,),  # enough for the most clients of a trial, until one of them restarts
    },
    all_to_all=True,
    focus=("in_doubt", "p50", "aborted"),
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
