"""The partitioned store behind routers, sharded as Vitess, Citus, MongoDB, CockroachDB or DynamoDB shard a table."""

from ...family import Family
from ..store.invariants import invariants
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig
from .mutants import MUTANTS
from .presets import MIB
from .server import Server

GROWS = {"initial": 1, "join_at_s": 0.5, "report_s": 0.1}

family = Family(
    name="sharded",
    summary="a sharded store routed by clients, any server or proxies; Vitess, Citus, MongoDB, CockroachDB, DynamoDB",
    paper="Kleppmann: Designing Data-Intensive Applications, 2017, chapter 6 (request routing); the products' manuals",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    invariants=invariants,
    mutants=MUTANTS,
    tolerates=lambda n: 0,  # each partition has one copy
    lives_partitioned=lambda config: False,
    reconfigures=True,
    timescale=lambda config: config.move_retry_s,
    background=("join_at_s", "move_every_s", "report_s"),
    variants=(
        {"partitions": 4, "move_every_s": 0.05},
        {"routing": "client", "partitions": 4, "move_every_s": 0.05},
        {"routing": "proxy", "partitions": 4, "move_every_s": 0.05, "max_sessions": 2},
        {"preset": "vitess", **GROWS},
        {"preset": "citus", "initial": 1, "join_at_s": 0.5},
        {"preset": "mongodb", "key_bytes": 128 * MIB, **GROWS},
        {"preset": "mongodb", "key_bytes": 128 * MIB, "routing": "any", "report_s": 0.1, "move_every_s": 0.4},
        {"preset": "cockroachdb", "key_bytes": 64 * MIB, "request_weight": 60.0, "report_s": 0.1},
        {"preset": "cockroachdb", "key_bytes": 512 * MIB, "routing": "client", "report_s": 0.1},
        {"preset": "dynamodb", "key_bytes": 10**10, "request_weight": 20.0, **GROWS},
    ),
    knobs={
        "proxies": (2,),
        "refresh": ("lazy", "push"),
        "max_pending": (3, 8),
        "max_forwards": (1, 3),
        "max_sessions": (1, 3),
        "chunk": (1, 2),
        "moves": (1, 4),
        "pause_s": (0.005,),
        "retry_s": (0.03,),
        "operation_timeout_s": (0.5,),
    },
    audits=audits,
    stops_without_disk=True,
    all_to_all=True,
    partitioned=lambda config, nodes: True,
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "family"]
