"""Delivery semantics: a producer that retries or not, and a consumer that deduplicates or not."""

from ...family import Family
from ..audits import KNOBS
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig, allows, promises
from .mutants import MUTANTS
from .server import Server

family = Family(
    name="delivery",
    summary="at most, at least or effectively once: retries, deduplicated by id, sequence, window or Bloom filter",
    paper="Birrell and Nelson: Implementing Remote Procedure Calls, 1984; Bloom, CACM 1970",
    server=Server,
    client=Client,
    independent_servers=True,
    server_config=ServerConfig,
    client_config=ClientConfig,
    invariants=list,
    mutants=MUTANTS,
    model="none",
    functions=(),
    kind="effects",
    kinds={"effects": promises},
    allows=allows,
    tolerates=lambda n: 0,
    lives_partitioned=lambda config: False,
    timescale=lambda config: 0.05,
    background=("window_s",),
    variants=(
        {"dedup": "id"},
        {"dedup": "sequence"},
        {"dedup": "sequence", "tries": 2},
        {"dedup": "sequence", "acks": False},
        {"dedup": "window"},
        {"dedup": "window", "window_s": 0.1},
        {"dedup": "bloom", "bloom_capacity": 100},
        {"dedup": "none"},
        {"dedup": "none", "operation": "set"},
        {"dedup": "none", "operation": "ledger"},
    ),
    knobs=KNOBS | {"window_s": (0.02, 1.0), "bloom_capacity": (30, 1000), "operation": ("set", "ledger", "increment")},
    audits=audits,
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "family"]
