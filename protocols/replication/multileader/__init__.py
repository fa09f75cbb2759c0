"""Multi-leader replication: every server commits writes locally, and conflicts are resolved afterwards."""

from ...family import Family, Glance
from ...risks import ANYTHING, LOST_DISK, Happened, Promise
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig
from .invariants import differing, invariants, lagging
from .mutants import MUTANTS
from .server import Server, View

STALE = "clients read at their own leader, and replication is asynchronous"
WIPED = "a leader that loses its disk loses what it has not replicated yet"
REPEATED = "a leader that loses its disk applies a retried update again, although its peers have the first try"
AGREE = "final-reads-agree"


def claimed(server: ServerConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """Reads return what was written. Sessions get no promise, because their leader may lose its disk and serve on."""
    return ("register",) if nodes == 1 else ("read-consistency", "bounded-staleness")


def of_counters(server: ServerConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """A CRDT keeps the sum, and one leader per key also the bound. Neither does once a disk is lost."""
    if nodes == 1:
        return ("guarded-counter",)
    if server.is_bounded or client.writes_at != "local":
        return ("convergent-counter", "non-negative")
    return ("convergent-counter",) if server.resolution == "crdt" else (AGREE,)


def of_sets(server: ServerConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """As :func:`of_counters`."""
    if nodes == 1:
        return ("set-by-element",)
    return ("add-wins-set",) if server.resolution == "crdt" or client.writes_at != "local" else (AGREE,)


def _allows_of_types(server: ServerConfig, client: ClientConfig, kind: str, wiped: list[str]) -> dict[str, str]:
    """Counters and sets have no tombstones, so only conflicts and lost disks harm them."""
    lost, undone = list(wiped), list(wiped)
    setting = f"(resolution={server.resolution})"
    if client.writes_at == "local" and server.resolution == "merge" and kind == "set":
        undone.insert(0, f"the union of concurrent sets has every element that one of them still has {setting}")
    elif client.writes_at == "local" and server.resolution != "crdt":
        rule = "the latest timestamp" if server.resolution == "lww" else "the longest history"
        lost.insert(0, f"an update rewrites the whole {kind}, and only the version with {rule} is read {setting}")
        undone = lost
    elif client.writes_at == "local":
        undone.insert(0, f"a remove does not cover an add that its leader has not received yet {setting}")
    return {
        "stale_reads": STALE,
        "lost_writes": ", or ".join(lost),
        "duplicated_effects": REPEATED if wiped else "",
        "resurrected_deletes": ", or ".join(undone),
    }


def allows(
    server: ServerConfig, client: ClientConfig, nodes: int, kind: str, happened: Happened = ANYTHING
) -> dict[str, str]:
    """See :attr:`protocols.family.Family.allows`."""
    wiped = [WIPED] if LOST_DISK in happened else []
    if kind in ("counter", "set"):
        return _allows_of_types(server, client, kind, wiped)
    lost, undone = [], []
    by_time = server.resolution in ("lww", "crdt")
    if client.writes_at == "local" and not (server.resolution in ("merge", "crdt") and kind == "snapshots"):
        rule = "the latest timestamp" if by_time else "the longest history"
        lost.append(f"only the concurrent write with {rule} is read (resolution={server.resolution})")
    if client.writes_at == "local":
        undone.append(
            f"a concurrent write beats a delete if its timestamp is later, or if it arrives after "
            f"{server.tombstone_retention_s:g} s (resolution={server.resolution}, tombstone_retention_s)"
            if by_time
            else f"a concurrent write beats a delete (resolution={server.resolution})"
        )
    if server.resync == "union":
        undone.append(
            f"a full resynchronisation restores keys whose tombstones were purged after "
            f"{server.tombstone_retention_s:g} s (resync=union, tombstone_retention_s)"
        )
        if kind != "snapshots":  # lists are never deleted
            lost.append("a deleted value that comes back can replace a newer write (resync=union)")
    return {
        "stale_reads": STALE,
        "lost_writes": ", or ".join(lost + wiped),
        "resurrected_deletes": ", or ".join(undone + wiped),
    }


def in_run(server: ServerConfig, client: ClientConfig, nodes: int, kind: str, happened: Happened) -> Promise:
    """A lost disk is a reason only where one was lost. The models follow from ``without_disks``."""
    return Promise((), allows(server, client, nodes, kind, happened))


def glance(view: View) -> Glance:
    """How many changes a leader has applied, and of whom."""
    conflicts = sum(len(leaves) > 1 for leaves in view.items.values())
    facts = (*((f"changes of {writer}", str(count)) for writer, count in view.vector), ("conflicts", str(conflicts)))
    return Glance("leader", str(sum(count for _, count in view.vector)), facts=facts)


family = Family(
    name="multileader",
    summary="every server accepts writes and replicates them later; conflicts are detected, then resolved or merged",
    paper="Petersen et al.: Flexible Update Propagation for Weakly Consistent Replication, SOSP 1997",
    server=Server,
    all_to_all=True,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    invariants=invariants,
    mutants=MUTANTS,
    model=claimed,
    kinds={"snapshots": (), "counter": of_counters, "set": of_sets},
    without_disks=dict.fromkeys(("convergent-counter", "non-negative", "add-wins-set"), AGREE),
    weights={"snapshots": 3},  # it has one mix, and the other kinds have three each
    allows=allows,
    in_run=in_run,
    functions=("read", "write", "delete"),
    tolerates=lambda n: n - 1,
    timescale=lambda config: config.probe_interval_s,
    background=("log_retention_s", "tombstone_retention_s"),
    converged=differing,
    lagging=lagging,
    glance=glance,
    variants=(
        {},
        {"resolution": "winner", "tombstone_retention_s": 0.01},
        {"resolution": "merge", "topology": "ring", "tombstone_retention_s": 0.01},
        {"resolution": "merge", "max_log": 8, "tombstone_retention_s": 0.01},
        {"resolution": "winner", "topology": "star", "log_retention_s": 0.3, "tombstone_retention_s": 0.05},
        {"resync": "union", "max_log": 2, "tombstone_retention_s": 0.02},
        {"writes_at": "home", "topology": "star", "tombstone_retention_s": 0.01},
        {"writes_at": "first", "resync": "union", "log_retention_s": 0.1, "tombstone_retention_s": 0.1},
        {"resolution": "crdt", "max_log": 8, "tombstone_retention_s": 0.01},
        {"resolution": "crdt", "counter": "bounded", "tombstone_retention_s": 0.02},
        {"resolution": "crdt", "counter": "bounded", "topology": "ring", "max_log": 4, "tombstone_retention_s": 0.01},
    ),
    knobs={
        "max_losers": (1, 2),
        "max_batch": (2, 8),
        "max_held": (1, 4),
        "max_log": (1, 4, 30),
        "max_sessions": (2, 8),
        "log_retention_s": (0.05, 0.5),
        "tombstone_retention_s": (0.01, 0.2),
        "max_probe_interval_s": (0.2,),
        "retry_s": (0.02,),
        "operation_timeout_s": (0.4,),
    },
    audits=audits,
    focus=("convergence",),
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
