"""Kafka's replication by in-sync replicas (ISR), with a Raft group as its controller."""

from ...family import Family, Glance
from ...risks import ANYTHING, CRASH, FAILOVER, SEVERAL_CRASHES, Happened, Promise
from .audits import audits
from .client import Client
from .config import PRESETS, ClientConfig, ServerConfig
from .invariants import differing, invariants
from .mutants import MUTANTS
from .server import Server, View

DRAWN = 14
UNCLEAN = "unclean_election"
"""The mark of the only kind of election that can lose a committed record."""
DEPOSED = "leader_deposed"
"""The mark of the end of a leader's epoch in a further partition. A run records only the failovers of partition 0."""
BUMPED = "producer_epoch_bumped"
"""The mark of a record that expired in librdkafka, after which leaders do not recognise the retries of others."""


def _losses(server: ServerConfig, client: ClientConfig, nodes: int, happened: Happened) -> list[str]:
    """The ways in which these settings lose acknowledged records, given what happened."""
    crashes = server.counts(nodes)[2] if server.eligible_leader_replicas else 1
    who = f"{crashes} or more replicas" if crashes > 1 else "the last in-sync replica"
    crashed = (SEVERAL_CRASHES if crashes > 1 else CRASH) in happened
    moved = FAILOVER in happened or DEPOSED in happened
    ways = {
        f"records are acknowledged before they are replicated (acks={client.acks})": (
            client.acks == "0" or (client.acks == "1" and moved)
        ),
        "a replica that is behind may be elected (unclean_leader_election_enable=true)": (
            server.unclean_leader_election_enable and UNCLEAN in happened
        ),
        f"unflushed records can be lost by a crash of {who} (flush_messages={server.flush_messages})": (
            server.flush_messages != 1 and crashed and UNCLEAN in happened
        ),
    }
    return [way for way, applies in ways.items() if applies]


def _duplicates(client: ClientConfig, happened: Happened) -> str:
    """Why a record that is not lost may be stored twice; empty if it cannot."""
    if not client.idempotent:
        return "a record that arrives twice is appended twice (idempotence needs enable_idempotence=true and acks=all)"
    if client.library == "librdkafka" and BUMPED in happened:
        return "once a record has expired, librdkafka resends the others under a new producer epoch (preset=librdkafka)"
    return ""


def promise(server: ServerConfig, client: ClientConfig, nodes: int, happened: Happened = ANYTHING) -> tuple[str, ...]:
    """A model of histories unless what happened may have lost a record. The invariants hold at all settings."""
    if _losses(server, client, nodes, happened):
        return ()
    return ("log-stale-end-at-least-once",) if _duplicates(client, happened) else ("log-stale-end",)


def allows(
    server: ServerConfig, client: ClientConfig, nodes: int, kind: str, happened: Happened = ANYTHING
) -> dict[str, str]:
    """See :attr:`protocols.family.Family.allows`."""
    lost = " and ".join(_losses(server, client, nodes, happened))
    reasons = {"lost_writes": lost, "duplicated_effects": _duplicates(client, happened) or lost}
    return {harm: reason for harm, reason in reasons.items() if reason}


def in_run(server: ServerConfig, client: ClientConfig, nodes: int, kind: str, happened: Happened) -> Promise:
    """See :attr:`protocols.family.Family.in_run`."""
    return Promise(promise(server, client, nodes, happened), allows(server, client, nodes, kind, happened))


def timescale(config: ServerConfig) -> float:
    """The shortest timeout, in seconds."""
    each = config.effective
    return float(min(each["election_timeout_s"][0], each["broker_session_timeout_s"], each["replica_lag_time_max_s"]))


def glance(view: View) -> Glance:
    """What is drawn of a server: its replica of partition 0, and what it knows of that partition."""
    state, log = view.metadata.partitions[0], view.logs.get(0)
    if log is None:
        return Glance("no replica", "")
    role = "leader" if 0 in view.leaders else "follower" if view.name in state.isr else "out of sync"
    first = max(0, log.end - DRAWN)
    shown = tuple((index, record.epoch) for index, record in enumerate(log.records[first:], first + 1))
    facts = (("ISR", " ".join(state.isr) or "-"), ("ELR", " ".join(state.elr) or "-"), ("flushed", str(log.flushed)))
    return Glance(role, str(state.epoch), shown, log.watermark, facts)


_QUICK = {
    "replica_lag_time_max_s": 0.15,
    "replica_fetch_wait_max_s": 0.06,
    "broker_heartbeat_interval_s": 0.06,
    "broker_session_timeout_s": 0.2,
}


def failover_s(server: ServerConfig, client: ClientConfig, nodes: int) -> float:
    """Controllers elect, a session expires and a client gives up on the old leader; or a follower leaves the ISR."""
    times = server.effective
    fenced_s = 2 * times["election_timeout_s"][1] + times["broker_session_timeout_s"]
    return float(max(fenced_s + client.effective["request_timeout_s"], 1.5 * times["replica_lag_time_max_s"]))


family = Family(
    name="isr",
    summary="Kafka's replication: followers fetch, and a record is committed once all in-sync replicas have it",
    paper="Apache Kafka: Design, Replication; KIP-101, KIP-279, KIP-320, KIP-497, KIP-631, KIP-903 and KIP-966",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    invariants=invariants,
    audits=audits,
    mutants=MUTANTS,
    model="none",
    functions=(),
    kind="log",
    kinds={"log": promise},
    allows=allows,
    in_run=in_run,
    risky_marks=(UNCLEAN, DEPOSED, BUMPED),
    leader=lambda view: 0 in view.leaders,
    glance=glance,
    converged=differing,
    tolerates=lambda n: 0,  # any server may be the only candidate of a partition when it loses its disk
    stops_without_disk=True,
    lives_partitioned=lambda config: False,  # a leader that reaches the controller but no follower stays leader
    timescale=timescale,
    background=("flush_interval_s", "replica_fetch_wait_max_s"),
    variants=(
        {},
        {"flush_messages": 1},
        _QUICK | {"flush_messages": 1, "num_partitions": 2},
        _QUICK | {"flush_messages": 1, "min_insync_replicas": 1, "enable_idempotence": False},
        _QUICK | {"flush_interval_s": 0.2, "controllers": 1},
        _QUICK | {"flush_messages": 20, "eligible_leader_replicas": False, "brokers": 2},
        _QUICK | {"acks": "1", "unclean_leader_election_enable": True, "flush_interval_s": 0.1},
        {"acks": "0", "min_insync_replicas": 1, "num_partitions": 2},
    ),
    knobs={
        "fetch_records": (3, 10),
        "snapshot_entries": (1, 5),
        "replication_factor": (1, 2, 4, 5),
        "min_insync_replicas": (1, 3),
        "drain_timeout_s": (0.05,),
        "operation_timeout_s": (0.4, 1.0),
    },
    all_to_all=True,
    failover_s=failover_s,
    focus=("read_p99", "write_p99"),
)

__all__ = ["PRESETS", "Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
