"""Should partitions be fixed, split by size, or split by load?

Under load, each of eight servers takes 500 writes per second of simulated time, and either neighbouring keys are hot
together or new keys ascend. Two further parts let a store grow, and let a fifth server join four.
"""

from __future__ import annotations

from itertools import pairwise
from typing import TYPE_CHECKING, Any

from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import ahead
from bench.sweep.panels import lines, pairs
from bench.sweep.subsets import one_world, only
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.choosing import zipf_bounds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

SERVERS, KEYS = 8, 1000
WRITE_S = 0.002
"""A server's time for the two messages of a write."""
IDLE_S = 0.0001
SETTLED_S, MEASURED_S = 12.0, 4.0
"""Seconds in which partitions are split and moved before anything is measured, and those in which it is."""
REPORT_S = 0.25
SPLIT_RATE = 125.0
"""A quarter of what a server takes: a mean of four partitions and more a server."""
STORES: dict[str, dict[str, Any]] = {
    "hash, 64 fixed": {"placement": "modulo"},
    "range, never split": {"placement": "range"},
    "range, split by size": {"placement": "range", "report_s": REPORT_S, "split_keys": 32, "even": "keys"},
    "range, split by load": {"placement": "range", "report_s": REPORT_S, "split_rate": SPLIT_RATE, "even": "rate"},
}
SPLIT_KEYS = 64
JOINS: dict[str, dict[str, Any]] = {
    "64 fixed": {"placement": "modulo", "report_s": REPORT_S},
    "split by size": {"placement": "hash", "partitions": 5, "split_keys": 128, "even": "keys", "report_s": REPORT_S},
    "8 a server": {"placement": "hash", "partitions": 5, "per_node": 8, "report_s": REPORT_S},
    "32 a server": {"placement": "hash", "partitions": 5, "per_node": 32, "report_s": REPORT_S},
}
JOIN_KEYS, JOIN_S = 4000, 16.0


def hottest(skew: float) -> float:
    """The hottest key's share of the requests."""
    return max(after - before for before, after in pairwise([0.0, *zipf_bounds(KEYS, skew)])) if skew else 1 / KEYS


def predicted(store: str, skew: float) -> float:
    """Operations a second at which the busiest server has no time left, if ranges can be cut anywhere between keys."""
    return 1 / WRITE_S if store == "range, never split" else 1 / (WRITE_S * max(1 / SERVERS, hottest(skew)))


def trial(part: str, store: str = "", skew: float = 0.0, size: int = 0, join: str = "") -> Trial:
    """A closed loop of writes to keys that are hot together, or come in order; a store that fills; one that grows."""
    message_s, nodes, warmup_s = IDLE_S, 4, 1.0
    if part in ("load", "insert"):
        message_s, nodes, warmup_s, duration_s = WRITE_S / 2, SERVERS, SETTLED_S, SETTLED_S + MEASURED_S
        choice: dict[str, Any] = {"keys": KEYS, "distribution": "uniform"}
        if part == "insert":
            choice = {"keys": 40_000, "distribution": "sequential"}
        elif skew:
            choice = {"keys": KEYS, "distribution": "zipfian", "skew": skew}
        load = Workload(clients=64, mix=(("write", 0.99), ("read", 0.01)), **choice)
        params = STORES[store]
    elif part == "size":
        duration_s = size / 600 + 12
        mix = (("write", 0.9), ("read", 0.1))
        load = Workload(clients=64, rate=1000.0, keys=size, distribution="sequential", mix=mix)
        params = {"placement": "range", "report_s": REPORT_S, "split_keys": SPLIT_KEYS, "even": "keys"}
    else:
        nodes, duration_s = 5, JOIN_S + 14
        mix = (("write", 0.8), ("read", 0.2))
        load = Workload(clients=32, rate=600.0, keys=JOIN_KEYS, distribution="sequential", mix=mix)
        params = {**JOINS[join], "initial": 4, "join_at_s": JOIN_S}
    return Trial(
        protocol="partitioned",
        nodes=nodes,
        duration=nanoseconds(duration_s),
        warmup=nanoseconds(warmup_s),
        network=Network(latency=Constant(nanoseconds(0.0005))),
        service=ServiceTimes(message=nanoseconds(message_s), wakeup=0, byte=0.0, fsync=nanoseconds(0.0005)),
        params={"operation_timeout_s": 60.0, "ask_again_s": 20.0, "moves": 4, "retry_s": 1.0, **params},
        workload=load,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """What the coordinator noted last (partitions, the fullest server over the mean), splits and moves; and what a
    newcomer took."""
    spreads = [mark for mark in record.marks if mark.name == "spread"]
    last = spreads[-1].fields if spreads else {}
    found = {
        "partitions": last.get("partitions"),
        "fullest": last.get("fullest"),
        "splits": result.coverage.get("split", 0),
        "moves": result.coverage.get("moved", 0),
    }
    joined = next((mark.at for mark in record.marks if mark.name == "joined"), None)
    if joined is not None:
        taken = [mark for mark in record.marks if mark.name == "taken" and mark.at >= joined]
        found |= {
            "moves": len(taken),
            "moved": sum(mark.fields["keys"] for mark in taken) / JOIN_KEYS,
            "moving_s": (max(mark.at for mark in taken) - joined) / 1e9 if taken else None,
            "fullest_before": [mark.fields["fullest"] for mark in spreads if mark.at < joined][-1],
        }
    return found


FULLEST = {"fullest server / mean": statistic("fullest")}
NAMES = {
    "hash, 64 fixed": "64 hashed partitions",
    "range, never split": "one range",
    "range, split by size": "ranges split by size",
    "range, split by load": "ranges split by load",
    "64 fixed": "64 fixed partitions",
    "split by size": "partitions split by size",
    "8 a server": "8 partitions per server",
    "32 a server": "32 partitions per server",
}
"""How sentences, tables and plots name the values of the axes ``store`` and ``join``."""
MODELLED = ("range, never split", "range, split by load")
"""The stores that can reach what :func:`predicted` says."""


def contrast(rows: pd.DataFrame) -> str:
    """The highest and the lowest throughput; one range is left out where two other stores were tried."""
    rates = rows.groupby("partitioning", sort=False)["throughput_ops_s"].median()
    if len(several := rates.drop(NAMES["range, never split"], errors="ignore")) > 1:
        rates = several
    rows = rows[rows["partitioning"].isin(rates.index)]
    fastest, slowest = (ahead(rows, "partitioning", "throughput_ops_s", highest=high) for high in (True, False))
    if not fastest or not slowest:
        return f"{shown(rates.min())} to {shown(rates.max())} operations per second, with no scheme clearly ahead"
    text = f"{shown(rates.max())} operations per second with {fastest}"
    return text + f", and {shown(rates.min())} with {slowest}" * (len(rates) > 1)


def conclude(result: SweepResult) -> Conclusion:
    """Throughput by way to split, and what a newcomer gets."""
    df = one_world(result.complete("partitions", "fullest", "moved"))
    df = df.assign(partitioning=[NAMES.get(row.store or row.join, "") for row in df.itertuples()])
    load, insert, size, join = (df[df["part"] == part] for part in PARTS)
    answers, columns, panels, table = [], {}, [], None
    if len(load):
        load = load.assign(
            share=[100 * hottest(row.skew) for row in load.itertuples()],
            model=[predicted(row.store, row.skew) if row.store in MODELLED else None for row in load.itertuples()],
        )
        most = load[load["share"] == load["share"].max()]
        answers.append(
            f"If neighbouring keys are hot and one gets {load['share'].max():.0f}% of the writes, eight "
            f"servers reach {contrast(most)}."
        )
        for skew in (load["skew"].min(), load["skew"].max()):
            name = f"operations per second, {shown(hottest(skew), 'share')} for one key"
            columns[name] = only(statistic("throughput_ops_s"), part="load", skew=skew)
        panels.append(
            lines(
                load,
                "share",
                "throughput_ops_s",
                by="partitioning",
                model="model",
                title="Throughput when neighbouring keys are hot",
                y_label="operations per second",
                caption="In the model, no server is busier than it must be.",
                model_label="best possible",
                x_label="share of the writes that go to the hottest key [%]",
            )
        )
    if len(insert):
        answers.append(f"Ascending keys reach {contrast(insert)}.")
        columns["operations per second, ascending keys"] = only(statistic("throughput_ops_s"), part="insert")
        panels.append(
            pairs(
                insert,
                "partitioning",
                {"": "throughput_ops_s"},
                title="Keys inserted in ascending order",
                x_label="operations per second, with ascending keys",
            )
        )
    if len(size):
        largest = size[size["size"] == size["size"].max()]
        answers.append(
            f"A store of {size['size'].max():,} keys ends up in {shown(largest['partitions'].median())} partitions."
        )
        table = compared(size, "size", {"partitions": statistic("partitions"), **FULLEST}, heading="keys")
        bounds = size.assign(model=size["size"] / SPLIT_KEYS)
        panels.append(
            lines(
                bounds,
                "size",
                "partitions",
                model="model",
                title="Partitions of a growing store",
                caption=f"A partition splits above {SPLIT_KEYS} keys. In the model, all are full.",
                x_label="keys in the store",
                y_label="partitions",
                model_label="if all were full",
            )
        )
    if len(join):
        moved = join.groupby("partitioning", sort=False)["moved"].median()
        answers += [f"With {way}, a fifth server gets {share:.0%} of the keys." for way, share in moved.items()]
        table = compared(join, "partitioning", {"keys moved": statistic("moved", "share"), **FULLEST})
        panels.append(
            pairs(
                join,
                "partitioning",
                {"": "moved"},
                title="What a fifth server gets",
                scale=100.0,
                caption="Its fair share is 20%.",
                x_label="keys moved to the fifth server [%]",
            )
        )
    if columns:
        table = compared(df[df["part"].isin(["load", "insert"])], "partitioning", columns)
    return Conclusion(answer=" ".join(answers[:2]), table=table, details=answers[2:], panels=panels)  # fmt: skip


PARTS = {"load": ("store", "skew"), "insert": ("store",), "size": ("size",), "join": ("join",)}
sweep = Sweep(
    name="split-merge",
    question="Should partitions be fixed, split by size, or split by load?",
    grid={
        "part": list(PARTS),
        "store": list(STORES),
        "skew": [0.0, 0.6, 0.9, 1.2, 1.5],
        "size": [250, 500, 1000, 2000, 4000],
        "join": list(JOINS),
    },
    parts=PARTS,
    trial=trial,
    measure=measure,
    seeds=5,
    metric="throughput_ops_s",
    conclude=conclude,
    axes={
        "part": "The experiment: load writes to neighbouring keys that are hot together, insert writes new keys in "
        "ascending order, size fills a store that splits by size, and join adds a fifth server to four.",
        "store": "How keys are partitioned: by hash into 64 fixed partitions, or by range. A range is never split, or "
        "split above 32 keys (by size) or above 125 operations per second (by load).",
        "skew": "Zipf exponent of the popularity of the 1,000 keys; 0 is uniform. No split can relieve a single hot "
        "key.",
        "size": "Number of keys that the store grows to. A partition is split above 64 keys.",
        "join": "The partitions when the fifth server joins: 64 fixed ones, partitions that are split above 128 keys, "
        "or 8 or 32 per server, for which the newcomer takes halves of random partitions.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
