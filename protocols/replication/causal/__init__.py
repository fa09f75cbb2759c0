"""A causally consistent store over causal broadcast, whose replicas converge (causal+)."""

from ...family import Family
from ..memory.audits import audits
from ..memory.config import ClientConfig, ReplicaConfig
from ..memory.invariants import SameWritesSameValues, converged
from .client import Client
from .invariants import CausesFirst
from .mutants import MUTANTS
from .server import Server

ALLOWED = {
    "stale_reads": "causal consistency lets a replica answer reads without the writes that are in flight to it",
    "lost_writes": "a write loses against a causally unrelated one with a higher Lamport time, even an earlier one",
}

family = Family(
    name="causal",
    summary="causally consistent registers that converge, with local reads and writes on both sides of a partition",
    paper="Ahamad et al.: Causal Memory, Distributed Computing 9(1), 1995; Lloyd et al.: COPS, SOSP 2011",
    server=Server,
    all_to_all=True,
    client=Client,
    server_config=ReplicaConfig,
    client_config=ClientConfig,
    invariants=lambda: [SameWritesSameValues(), CausesFirst()],
    mutants=MUTANTS,
    model="causal",
    beyond=("sequential",),
    functions=("read", "write"),
    reads=lambda server, client, nodes: "any",
    allows=lambda server, client, nodes, kind: ALLOWED,
    recovery=("suspected", "elected", "group/committed"),
    tolerates=lambda n: 0,  # a member of the broadcast group cannot rejoin without its disk
    lives_partitioned=lambda config: not config.move_share,  # a client that moves may leave its last write behind
    converged=converged,
    backpressure="buffer_full",
    variants=({}, {"move_share": 0.05}, {"move_share": 0.3}),
    knobs={
        "max_buffer": (10, 50),
        "max_waiting": (1, 4),
        "max_sessions": (2, 10),
        "operation_timeout_s": (0.3, 0.5),
        "retry_s": (0.03,),
        "failover": (True, False),
    },
    audits=lambda: audits(lambda config: True),
    focus=("convergence",),
)

__all__ = ["Client", "ClientConfig", "ReplicaConfig", "Server", "family"]
