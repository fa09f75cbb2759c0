"""Should a secondary index be local or global, and synchronous or asynchronous?

Queries run on up to 100 servers while one exchange of messages in a hundred is slow (Dean and Barroso, The Tail at
Scale, CACM 2013). Further parts measure writes, also while a server is down, and the lag of an asynchronous index.
"""

from __future__ import annotations

from math import exp, sqrt
from statistics import mean
from typing import TYPE_CHECKING, Any

import numpy as np
import numpy.typing as npt

from bench.faults.spec import Crash
from bench.history.history import OK, READ, WRITE
from bench.network import Constant, Mixture, Network
from bench.results.answer import Comparison, shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines, pairs
from bench.sweep.subsets import one_world
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload
from protocols.partitioning.indexed import ClientConfig
from protocols.partitioning.indexed.placing import Placing

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

SLOW = 0.01
"""Share of the exchanges (a question and its answer) that are slow."""
FAST_S, SLOW_S = 0.0005, 0.05
"""A message's time on the network."""
LATE_S = 0.025
"""A query that took longer has met a slow message."""
AGAIN_S = 0.005
FSYNC_S = 0.00025
KEYS, ATTRIBUTES = 400, 200
DOWN_AT_S, DOWN_S = 2.0, 1.0
STALE_RATE, STALE_KEYS, STALE_ATTRIBUTES = 800.0, 40, 8
"""Where staleness is measured: half of the operations are look-ups."""
QUERIES: dict[str, dict[str, Any]] = {
    "local": {"index": "local"},
    "local, asked again": {"index": "local", "ask_again_s": AGAIN_S},
    "global": {"index": "sync"},
}
NAMES = [f"n{at + 1}" for at in range(8)]
"""Of the servers, but for queries."""


# --- predictions -----------------------------------------------------------------------------------------------------


def predicted_late(kind: str, servers: int, slow: float = SLOW) -> float:
    """Share of the queries that meet a slow exchange.

    >>> round(predicted_late("local", 100), 2)
    0.63
    """
    if kind == "local":
        return 1 - (1 - slow) ** servers
    if kind == "local, asked again":
        # A server is asked five times, say, before it is late, and would have to be slow each time.
        return 1 - (1 - slow ** (1 + int((LATE_S - 2 * FAST_S) / AGAIN_S))) ** servers
    # One server that has the index, then those that have the records: as many as a Poisson law says, if none has two.
    records = KEYS / ATTRIBUTES
    return 1 - (1 - slow) * sum(_poisson(count, records) * (1 - slow) ** _owners(count, servers) for count in range(40))


def _poisson(count: int, mean_: float) -> float:
    found = exp(-mean_)
    for each in range(1, count + 1):
        found *= mean_ / each
    return found


def _owners(records: int, servers: int) -> float:
    """Of so many records drawn at random, how many servers have one, on average."""
    return servers * (1 - (1 - 1 / servers) ** records)


def predicted_lag_s(flush_s: float, rate: float) -> float:
    """Mean seconds until an update is applied: the sync of its queue, the gathering, the network.

    The first update starts the clock, the others of the same message come while it runs: on average half-way.
    """
    others = rate * flush_s
    return FSYNC_S + FAST_S + flush_s * (1 + others / 2) / (1 + others)


def predicted_missed(flush_s: float, rate: float, changes: float) -> float:
    """Share of look-ups that miss: the last change of the record is younger than its update is late.

    Changes of a record come at random, ``changes`` a second; an update is late by all of the gathering if it was the
    first of its message, else by anything up to that.
    """
    base = FSYNC_S + FAST_S
    if not flush_s:
        return 1 - exp(-changes * base)
    first = 1 / (1 + rate * flush_s)
    gathered = changes * flush_s
    return 1 - exp(-changes * base) * (first * exp(-gathered) + (1 - first) * (1 - exp(-gathered)) / gathered)


def victim() -> str:
    """Who is down: a server that has a part of the index."""
    return Placing(ClientConfig(attributes=ATTRIBUTES, partitions=400), NAMES).owner_of_term(0)


def predicted_held_up(index: str) -> float:
    """Share of the writes that need a server that is down."""
    placing = Placing(ClientConfig(attributes=ATTRIBUTES, partitions=400), NAMES)
    hit = mean(placing.owner(f"k{number}") == victim() for number in range(KEYS))
    if index != "sync":
        return hit
    # neither the record's server nor that of its new entry may be down
    return 1 - (1 - hit) * (1 - mean(placing.owner_of_term(each) == victim() for each in range(ATTRIBUTES)))


def predicted_stale(flush_s: float) -> tuple[float, float]:
    """How late an update of an asynchronous index is, and the share of look-ups that miss."""
    changes = STALE_RATE / 2 * (1 - 1 / STALE_ATTRIBUTES)  # of attributes, a second
    placing = Placing(ClientConfig(attributes=STALE_ATTRIBUTES, partitions=400), NAMES)
    streams = 8 * len({placing.owner_of_term(each) for each in range(STALE_ATTRIBUTES)})
    rate = 2 * changes / streams
    return predicted_lag_s(flush_s, rate), predicted_missed(flush_s, rate, changes / STALE_KEYS)


# --- trials ----------------------------------------------------------------------------------------------------------


def trial(
    part: str, duration_s: float, query: str = "", servers: int = 8, index: str = "", flush_s: float = 0.0
) -> Trial:
    """Queries by attribute while records change; writes only, also with a server down for a second; look-ups of what
    was just seen. Figures are of what comes after the first second, when all keys have been written."""
    delay, faults, mix = Constant(nanoseconds(FAST_S)), (), (("read", 0.5), ("write", 0.5))
    params: dict[str, Any] = {"attributes": ATTRIBUTES, "index": index}
    load = Workload(clients=20, rate=1000.0, keys=KEYS, mix=mix)
    if part == "queries":
        slow = 1 - sqrt(1 - SLOW)  # of a message
        delay = Mixture(((1 - slow, Constant(nanoseconds(FAST_S))), (slow, Constant(nanoseconds(SLOW_S)))))
        params |= {"reads": "query", **QUERIES[query]}
    elif part == "three servers":
        delay, servers = Constant(0), 3
        load = Workload(clients=8, rate=300.0, keys=STALE_KEYS, mix=mix)
        params |= {"reads": "index", "attributes": STALE_ATTRIBUTES, "flush_s": flush_s}
    elif part == "staleness":
        load = Workload(clients=20, rate=STALE_RATE, keys=STALE_KEYS, mix=mix)
        params |= {"reads": "index", "attributes": STALE_ATTRIBUTES, "flush_s": flush_s}
    else:
        load = Workload(clients=20, rate=500.0, keys=KEYS, mix=(("read", 0.02), ("write", 0.98)))
        params |= {"reads": "primary", "ask_again_s": 0.05}
        duration_s = max(duration_s, DOWN_AT_S + DOWN_S + 1)
        if part == "a server is down":
            faults = (Crash(at=nanoseconds(DOWN_AT_S), target=victim(), down=nanoseconds(DOWN_S)),)
    return Trial(
        protocol="indexed",
        nodes=servers,
        duration=nanoseconds(duration_s),
        warmup=nanoseconds(1.0),
        network=Network(latency=delay),
        service=ServiceTimes(message=5_000, byte=0.0, wakeup=0, fsync=nanoseconds(FSYNC_S)),
        params={"partitions": 400, "ask_again_s": 0.5, "operation_timeout_s": 20.0, **params},
        workload=load,
        faults=faults,
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """What reads and writes took and which share was late; and how late the index was, by its own account and for those
    who look up what they have just seen."""
    spec, history = result.spec, record.history

    def times(function: int) -> npt.NDArray[np.float64]:
        chosen = (history.function == function) & (history.outcome == OK) & (history.invoked >= spec.warmup)
        return (history.completed[chosen] - history.invoked[chosen]) / 1e9

    reads, writes = times(READ), times(WRITE)
    begun = (history.invoked >= DOWN_AT_S * 1e9) & (history.function == WRITE)
    begun &= history.invoked < (DOWN_AT_S + DOWN_S - 0.2) * 1e9
    marks = [mark for mark in record.marks if spec.warmup <= mark.at < spec.duration]
    lags = [mark.fields["lag"] / 1e9 for mark in marks if mark.name == "applied"]
    missed = {(mark.node, mark.fields["operation"]) for mark in marks if mark.name == "missed"}
    found: dict[str, float | None] = {
        "late": float(np.mean(reads > LATE_S)),
        "held_up": float(np.mean((history.completed - history.invoked)[begun] > 0.1e9)),
        "missed": len(missed) / len(reads),
        "lag_s": mean(lags) if lags else None,
    }
    for name, took in (("read", reads), ("write", writes)):
        found |= {f"{name}_{q}_s": float(np.quantile(took, int(q[1:]) / 100)) for q in ("p50", "p99")}
    return found


# --- what follows ----------------------------------------------------------------------------------------------------


HEDGED = "local index, hedged requests"
KINDS = {
    "local": "local index",
    "local, asked again": HEDGED,
    "global": "global synchronous index",
    "sync": "global synchronous index",
    "async": "global asynchronous index",
}
"""How sentences, tables and plots name the values of the axes ``query`` and ``index``."""
SLOWER = f"queries slower than {shown(LATE_S, 's')}"


def summary(df: pd.DataFrame) -> tuple[str, Comparison]:
    """One row per kind of index and one column per part; the answer names the extremes of the first two columns."""
    df = df.copy()
    queries, written, down, stale, few = (df[df["part"] == part] for part in PARTS)
    written, stale = written if len(written) else few, stale if len(stale) else few
    most = queries["servers"].max()
    longest = stale["flush_s"] == stale.groupby("kind")["flush_s"].transform("max")
    delay = shown(stale["flush_s"].max() if len(stale) else 0, "s")
    parts = [
        (f"{SLOWER} on {most} servers", queries[queries["servers"] == most], "late", "share", "mean"),
        ("median write latency", written, "write_p50_s", "s", "median"),
        ("writes that wait while one of 8 servers is down", down, "held_up", "share", "mean"),
        (f"look-ups that miss, asynchronous updates every {delay}", stale[longest], "missed", "share", "mean"),
    ]
    columns, sentences = {}, []
    for name, rows, metric, unit, how in parts:
        if rows.empty:
            continue
        df[name] = rows[metric]
        columns[name] = statistic(name, unit, how)
        values = rows.groupby("kind", sort=False)[metric].agg(how)
        values = values.drop(HEDGED, errors="ignore") if len(values) > 2 else values
        found = f"The {'share of ' * (unit == 'share')}{name} is {shown(values.max(), unit)} with a {values.idxmax()}"
        if values.min() < values.max():
            found += f", and {shown(values.min(), unit)} with a {values.idxmin()}"
        sentences.append(found + f", if {SLOW:.0%} of the exchanges are slow" * (metric == "late") + ".")
    return " ".join(sentences[:2]), compared(df, "kind", columns, heading="index")


def gathering(flush_s: float) -> str:
    """The flush interval as a clause, if there is one."""
    return f" that gathers updates for {shown(flush_s, 's')}" if flush_s else ""


def conclude(result: SweepResult) -> Conclusion:
    """Each part beside its model."""
    df = result.complete("lag_s")
    df = df.assign(kind=[KINDS[name] for name in df["query"] + df["index"]])
    queries, written, down, stale, few = (df[df["part"] == part] for part in PARTS)
    details, panels = [], []
    if len(queries):
        queries = queries.assign(model=[predicted_late(row.query, row.servers) for row in queries.itertuples()])
        common: dict[str, Any] = {"x_label": "servers", "by": "kind", "log_x": True}
        panels += [
            lines(
                queries,
                "servers",
                "late",
                model="model",
                scale=100.0,
                mean=True,
                title="Slow queries",
                caption=f"{SLOW:.0%} of the exchanges are slow.",
                y_label=f"{SLOWER} [%]",
                **common,
            ),
            lines(
                queries,
                "servers",
                "read_p50_s",
                scale=1e3,
                title="Median latency of queries",
                y_label="median query latency [ms]",
                log_y=True,
                **common,
            ),
            lines(
                queries,
                "servers",
                "read_p99_s",
                scale=1e3,
                title="Tail latency of queries",
                y_label="p99 query latency [ms]",
                log_y=True,
                **common,
            ),
        ]
    if len(written):
        hops = {"sync": 4 * FAST_S + 3 * FSYNC_S}
        written = written.assign(model=[hops.get(index, 2 * FAST_S + FSYNC_S) for index in written["index"]])
        messages = written.groupby("kind", sort=False)["messages_per_operation"].median()
        details += [
            f"With a {kind}, a write takes {count:.1f} messages between servers." for kind, count in messages.items()
        ]
        panels.append(
            pairs(
                written,
                "kind",
                {"simulated": "write_p50_s", "predicted": "model"},
                scale=1e3,
                title="Latency of writes",
                x_label="median write latency [ms]",
            )
        )
    if len(down):
        down = down.assign(model=[predicted_held_up(index) for index in down["index"]])
        panels.append(
            pairs(
                down,
                "kind",
                {"simulated": "held_up", "predicted": "model"},
                scale=100.0,
                title="Writes while one of eight servers is down",
                x_label="writes that wait while 1 of 8 servers is down [%]",
            )
        )
    if len(stale):
        missed = stale.groupby(["kind", "flush_s"], sort=False)["missed"].mean()
        details += [
            f"With a {kind}{gathering(flush)}, {share:.1%} of the look-ups miss a record that was just read."
            for (kind, flush), share in missed.items()
        ]
        late = stale[stale["index"] == "async"]
        said = np.array([predicted_stale(flush) for flush in late["flush_s"]]).reshape(-1, 2)
        late = late.assign(lag=said[:, 0], miss=said[:, 1])
        common = {"x_label": "time for which updates are gathered [s]", "mean": True}
        panels += [
            lines(
                late,
                "flush_s",
                "lag_s",
                model="lag",
                scale=1e3,
                title="How late an asynchronous index is",
                y_label="mean lag of the index [ms]",
                **common,
            ),
            lines(
                late,
                "flush_s",
                "missed",
                model="miss",
                scale=100.0,
                title="Look-ups that miss what was just seen",
                y_label="look-ups that miss a record [%]",
                **common,
            ),
        ] * bool(len(late))
    details += [
        f"On three {'live' if runtime == 'ray' else 'simulated'} servers with a {kind}{gathering(flush)}, a write "
        f"takes {shown(rows['write_p50_s'].median(), 's')} and {rows['missed'].mean():.1%} of the look-ups miss."
        for (runtime, kind, flush), rows in few.groupby(["runtime", "kind", "flush_s"], sort=False)
    ]
    answer, table = summary(one_world(df))
    return Conclusion(answer=answer, table=table, details=details, panels=panels)  # fmt: skip


PARTS = {
    "queries": ("query", "servers"),
    "writes": ("index",),
    "a server is down": ("index",),
    "staleness": ("index", "flush_s"),
    "three servers": ("index", "flush_s"),
}
"""The last one is small enough to be run live on one machine."""
sweep = Sweep(
    name="secondary-indexes",
    question="Should a secondary index be local or global, and synchronous or asynchronous?",
    grid={
        "part": list(PARTS),
        "query": list(QUERIES),
        "servers": [1, 2, 5, 10, 20, 50, 100],
        "index": ["local", "sync", "async"],
        "flush_s": [0.0, 0.01, 0.03, 0.1, 0.3],
        "duration_s": [5.0],
    },
    parts=PARTS,
    where=lambda index, flush_s, **_: index in ("async", "") or not flush_s,  # only that one gathers updates
    live_where=lambda part, flush_s, **_: part == "three servers" and flush_s in (0.0, 0.1),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="p50_s",
    conclude=conclude,
    axes={
        "part": "The experiment: queries measures look-ups by attribute when 1% of the exchanges are slow, writes "
        "measures write latency, and a server is down counts the writes that wait for it. Staleness counts look-ups "
        "that miss a recent change, and three servers does so at a size that can run live.",
        "query": "How a query finds its records: local asks every server, and local, asked again also repeats a "
        "request after 5 ms. With global it asks the one server that holds the attribute's entries.",
        "servers": "Number of servers. A query of a local index waits for the slowest of them.",
        "index": "Where index entries are stored: with their records (local), or partitioned by attribute and updated "
        "either before a write returns (sync) or afterwards (async).",
        "flush_s": "How long an asynchronous index gathers updates before it sends them. The longer it waits, the "
        "more look-ups miss a change.",
        "duration_s": "Simulated length of a trial's load, of which the first second is not measured.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
