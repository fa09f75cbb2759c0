"""Single-leader replication: commit modes, failover, fencing and replica reads, with presets for four products.

It is a package of its own so that importing :class:`..member.Member` loads none of it.
"""

from ....family import Family, Glance
from ....node import SECOND
from . import promises
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig
from .invariants import converged, invariants, lagging
from .mutants import MUTANTS
from .presets import KEYS
from .server import Server, View
from .settings import Settings, derive, general
from .variants import KNOBS, VARIANTS


def glance(view: View) -> Glance:
    """The role, the epoch and the last entries."""
    log = view.log
    tail = tuple((index, log.at(index).epoch) for index in range(max(log.base, log.last - 8) + 1, log.last + 1))
    facts = (("synchronous", ", ".join(view.record.standbys) or "none"),) if view.record else ()
    return Glance(view.role, str(view.term), tail, view.commit if view.role == "primary" else view.store.applied, facts)


def failover_s(server: ServerConfig, client: ClientConfig, nodes: int) -> float:
    """A takeover whose first election fails, or else the wait for a silent replica, or for a stray primary to yield."""
    found = derive(server, nodes)
    return max(found.takeover + 2 * found.round, found.sync_timeout, found.demote_delay) / SECOND


family = Family(
    name="primary",
    summary="one primary ships its log to replicas: commit modes, failover and replica reads of four databases",
    paper="Kleppmann: Designing Data-Intensive Applications, chapter 5; the manuals of Patroni, MySQL, MongoDB, Redis",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    invariants=invariants,
    mutants=MUTANTS,
    model=promises.of_registers,
    kinds={"snapshots": promises.of_snapshots},
    beyond=("read-your-writes", "monotonic-reads"),
    reads=promises.reads,
    allows=promises.allows,
    in_run=promises.in_run,
    risky_marks=(promises.SYNC_TIMEOUT,),
    leader=lambda view: view.role == "primary",
    lives_partitioned=promises.lives_partitioned,
    timescale=lambda config: general(config)["failover_timeout_s"] / 2,
    drift_ppm=lambda server, client: 20_000.0,
    glance=glance,
    applied="store.applied",
    converged=converged,
    lagging=lagging,
    background=(
        *(name for keys in KEYS.values() for name in keys if name.endswith("_s")),
        "flush_interval_s",
        "report_timeout_s",
    ),
    variants=VARIANTS,
    knobs=KNOBS,
    audits=audits,
    all_to_all=True,
    failover_s=failover_s,
    focus=("read_p99", "write_p99"),
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "Settings", "View", "derive", "family"]
