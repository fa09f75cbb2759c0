"""Joins of two partitioned tables: rows that match are brought together, one way or another."""

from ...family import Family
from .audits import audits
from .client import Amend, Client, ClientConfig, Join
from .config import AskingConfig, TablesConfig
from .invariants import invariants
from .messages import Joined, Row
from .mutants import MUTANTS
from .server import Server
from .worker import Worker, WorkerConfig

family = Family(
    name="joins",
    summary="joins of two partitioned tables: repartitioned, broadcast, colocated or denormalised",
    paper="DeWitt et al.: Gamma, VLDB 1986; Epstein, Stonebraker, Wong: distributed query processing, SIGMOD 1978",
    server=Server,
    client=Client,
    server_config=TablesConfig,
    client_config=AskingConfig,
    invariants=invariants,
    mutants=MUTANTS,
    model="none",
    functions=(),
    kind="query",
    kinds={"query": ("query",)},
    tolerates=lambda n: 0,  # one copy
    lives_partitioned=lambda config: False,
    variants=(
        {},
        {"strategy": "broadcast"},
        {"strategy": "colocated"},
        {"strategy": "denormalised"},
        {"chunk": 4, "skew": 1.2},
        {"strategy": "broadcast", "chunk": 2},
    ),
    knobs={"max_sessions": (1, 3), "max_open": (2, 8), "attempts": (8,), "rows": (2, 5)},
    audits=audits,
    stops_without_disk=True,
    all_to_all=True,
)

__all__ = ["Amend", "Client", "ClientConfig", "Join", "Joined", "Row", "Worker", "WorkerConfig", "family"]
