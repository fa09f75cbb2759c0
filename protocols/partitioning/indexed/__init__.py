"""A partitioned table with a secondary index: local, or global and maintained synchronously or asynchronously."""

from ...family import Family
from .audits import audits
from .client import Client
from .config import ClientConfig, TableConfig
from .invariants import differing, invariants
from .mutants import MUTANTS
from .server import Server, View


def model(server: TableConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """Reads of records are linearizable, also if they were found by the index; pieces and caches are not."""
    if client.reads in ("query", "scan"):
        return ()
    return ("register",) if client.salts == 1 and not client.cache_ttl_s else ("read-consistency",)


def queries(server: TableConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """Records that are found are as they are; one that was not found was not there, unless its index may be late."""
    if client.salts > 1:
        return ()
    return ("query",) if client.index == "async" else ("query", "query-complete")


def allows(server: TableConfig, client: ClientConfig, nodes: int, kind: str) -> dict[str, str]:
    """See :attr:`protocols.family.Family.allows`."""
    if client.salts > 1:
        return dict.fromkeys(("stale_reads", "lost_writes"), f"a key is split into pieces (salts={client.salts})")
    if client.cache_ttl_s:
        return dict.fromkeys(("stale_reads", "lost_writes"), f"reads are cached (cache_ttl_s={client.cache_ttl_s:g})")
    return {"stale_reads": "the index is maintained later (index=async)"} if client.index == "async" else {}


family = Family(
    name="indexed",
    summary="a partitioned table with a secondary index, local or global, maintained at once or later",
    paper="Kleppmann: Designing Data-Intensive Applications, 2017, chapter 6; Tan et al.: Diff-Index, EDBT 2014",
    server=Server,
    client=Client,
    server_config=TableConfig,
    client_config=ClientConfig,
    invariants=invariants,
    mutants=MUTANTS,
    model=model,
    reads=lambda server, client, nodes: "opaque" if client.reads in ("query", "scan") else "any",
    allows=allows,
    kinds={"query": queries},
    tolerates=lambda n: 0,  # one copy
    lives_partitioned=lambda config: False,
    timescale=lambda config: config.retry_s,
    converged=differing,
    variants=(
        {},
        {"index": "async"},
        {"index": "local"},
        {"index": "async", "flush_s": 0.05, "batch": 2},
        {"index": "sync", "attributes": 2, "batch": 1},
        {"index": "sync", "placement": "range", "span": 4, "partitions": 8},
        {"index": "async", "attributes": 2, "retry_s": 0.05},
    ),
    knobs={
        "max_sessions": (1, 3),
        "max_waiting": (1, 2),
        "operation_timeout_s": (0.3, 1.0),
        "ask_again_s": (0.03,),
        "placement": ("range",),
        "span": (4, 12),
        "reads": ("index", "primary", "primary", "primary", "query", "scan"),
        "salts": (1, 2),
        "hot": (1,),
        "cache_ttl_s": (0.0, 0.05),
    },
    audits=audits,
    stops_without_disk=True,
    all_to_all=True,
    partitioned=lambda config, nodes: True,
    turn_trips=2.0,  # the writes of a record update its index one after the other
)

__all__ = ["Client", "ClientConfig", "Server", "TableConfig", "View", "family"]
