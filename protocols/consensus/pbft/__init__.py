"""PBFT: a replicated log among replicas of which some lie (Castro and Liskov, OSDI 1999)."""

from ...family import Family
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig
from .core import View, glance, leads
from .invariants import invariants
from .lies import LIES
from .mutants import MUTANTS
from .quorum import quorum as quorum_of
from .server import Server

family = Family(
    name="pbft",
    summary="a replicated log that tolerates f Byzantine replicas out of 3f + 1",
    paper="Castro, Liskov: Practical Byzantine Fault Tolerance, OSDI 1999",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    all_to_all=True,
    invariants=invariants,
    mutants=MUTANTS,
    tolerated_crashes=lambda server, client, n: n - quorum_of(n),
    leader=leads,
    glance=glance,
    applied="executed",
    recovery=("suspected", "elected", "serving"),
    # Promises do not use the replicas' arithmetic. Two quorums of n - t must share more than the liars: n - 2t > f.
    tolerates=lambda n: (n - (n - 1) // 3 - 1) // 2,
    lies=LIES,
    liars=lambda n: (n - 1) // 3,
    default_nodes=lambda config: 4,
    sized=lambda config, n: "With fewer than four servers, PBFT tolerates none that lies." if n < 4 else "",
    # A majority is no quorum: of five replicas four must hear each other.
    lives_partitioned=lambda config: False,
    # Between a request and its execution lie three delays between replicas, and as many syncs.
    timescale=lambda config: config.view_timeout_s / 3,
    variants=(
        {},
        {"checkpoint_interval": 10, "window": 20, "view_timeout_s": 0.25, "max_sessions": 3},
        {"checkpoint_interval": 1, "window": 2, "max_batch": 4},
        {"checkpoint_interval": 5, "window": 40, "max_batch": 1, "view_timeout_s": 0.15, "retransmit_s": 0.05},
        {"view_timeout_s": 0.15, "retransmit_s": 0.03, "operation_timeout_s": 0.6},
    ),
    audits=audits,
    knobs={
        "checkpoint_interval": (2, 7),
        "window": (16,),
        "max_early": (1, 4),
        "repeat_batches": (1, 3),
        "max_sessions": (1, 4),
        "retry_s": (0.08,),
    },
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
