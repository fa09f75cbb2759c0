"""A sequentially consistent store over total-order broadcast, with fast reads or fast writes."""

from ...family import Family
from ..memory.audits import audits
from ..memory.config import ClientConfig
from ..memory.invariants import SameWritesSameValues, converged
from .client import Client
from .config import ServerConfig
from .mutants import MUTANTS
from .server import Server


def allows(server: ServerConfig, client: ClientConfig, nodes: int, kind: str) -> dict[str, str]:
    """See :attr:`protocols.family.Family.allows`."""
    stale = {"stale_reads": "sequential consistency lets a replica answer reads from a prefix of the writes"}
    lost = {"lost_writes": "a write is acknowledged before it is ordered, and may overwrite a later one (fast=writes)"}
    return stale | lost if server.fast == "writes" else stale


def lives_partitioned(config: ServerConfig) -> bool:
    """A client must be able to leave a replica that is cut off, and cannot if that one alone has its last write."""
    return config.order == "consensus" and config.fast == "reads" and config.failover


family = Family(
    name="sequential",
    summary="sequentially consistent registers over total-order broadcast, with local reads or local writes",
    paper="Attiya, Welch: Sequential Consistency versus Linearizability, ACM TOCS 12(2), 1994",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    all_to_all=True,
    invariants=lambda: [SameWritesSameValues()],
    mutants=MUTANTS,
    model="sequential",
    beyond=("register",),
    functions=("read", "write"),
    reads=lambda server, client, nodes: "any",
    allows=allows,
    leader=lambda view: view.leads,
    recovery=("group/log/suspected", "group/elected", "group/committed"),
    tolerates=lambda n: 0,  # a member of the broadcast group cannot rejoin without its disk
    lives_partitioned=lives_partitioned,
    timescale=lambda config: config.election_timeout_s[0],
    converged=converged,
    backpressure="buffer_full",
    variants=(
        {"snapshot_entries": 20},
        {"move_share": 0.2},
        {"fast": "writes", "move_share": 0.1},
        {"fast": "writes", "order": "sequencer"},
        {"order": "sequencer", "move_share": 0.3},
        {"fast": "writes", "order": "timestamps", "move_share": 0.2},
    ),
    knobs={
        "max_buffer": (10, 50),
        "max_waiting": (1, 4),
        "max_sessions": (2, 10),
        "snapshot_entries": (3,),
        "operation_timeout_s": (0.5,),
        "retry_s": (0.03,),
        "failover": (True, False),
    },
    audits=lambda: audits(lambda config: config.fast == "writes"),
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "family"]
