"""A multi-version store whose clock decides what a read sees, and so what the store can promise."""

from ...family import Family
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig, clock_error, of_registers, of_snapshots
from .mutants import MUTANTS
from .server import Server, View


def allows(server: ServerConfig, client: ClientConfig, nodes: int, kind: str) -> dict[str, str]:
    """See :attr:`protocols.family.Family.allows`."""
    setting = "demand=any-skew" if client.demand == "any-skew" else f"clock={server.clock}"
    order = f"timestamps need not follow real time ({setting})"
    return dict.fromkeys(("lost_writes", "stale_reads", "partial_reads"), order)


family = Family(
    name="mvcc",
    summary="a sharded multi-version store read at timestamps: of wall clocks, Lamport's, hybrid ones or TrueTime",
    paper="Taft et al.: CockroachDB, SIGMOD 2020, section 4; Corbett et al.: Spanner, OSDI 2012, sections 3 and 4.1",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    invariants=list,
    mutants=MUTANTS,
    model=of_registers,
    allows=allows,
    functions=("read", "write"),
    kinds={"snapshots": of_snapshots},
    beyond=("register", "causal"),
    tolerates=lambda n: 0,
    lives_partitioned=lambda config: False,
    timescale=lambda config: 0.05,
    background=("poll_s",),
    clock_error=clock_error,
    variants=(
        {},
        {"max_offset_s": 0.05, "heartbeat_s": 0.2, "think_s": 0.02, "versions": 2},
        {"max_offset_s": 0.0},
        {"clock": "lamport", "versions": 3},
        {"clock": "truetime", "epsilon_s": 0.01},
        {"clock": "truetime", "drift_ppm": 5000.0, "poll_s": 1.0, "think_s": 0.02, "versions": 2},
        {"clock": "wall"},
    ),
    knobs={
        "max_sessions": (1, 2),
        "max_waiting": (1, 2),
        "max_reads": (2, 4),
        "versions": (1, 2),
        "think_s": (0.01,),
        "heartbeat_s": (0.1,),
        "retry_s": (0.02,),
        "operation_timeout_s": (0.4,),
    },
    audits=audits,
    all_to_all=True,
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
