"""Chain replication, CRAQ or a quorum protocol: which is best for a share of reads?

All protocols keep linearizable registers on the same servers, 1 ms apart. Every message costs its sender and its
receiver 100 microseconds, and a sync takes 0.25 ms.

- capacity: 64 clients in a closed loop saturate the servers. The capacity is the rate of operations at which the
  busiest server spends all its time on the messages that it sent and received in that run. The run's own throughput is
  lower, because the clients' writes move along a chain as one batch, which keeps one server busy at a time.
- latency: two clients, so that nothing queues.
"""

from __future__ import annotations

from collections import Counter
from typing import Any

import pandas as pd

from bench.errors import UsageError
from bench.history import OK
from bench.history.history import READ
from bench.network import Constant, Network
from bench.results.answer import Comparison, shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import contenders
from bench.sweep.panels import lines
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import closed_loop
from bench.trial.record import RunRecord
from bench.units import listed

MESSAGE_NS = 100_000
PROTOCOLS: dict[str, tuple[str, dict[str, Any]]] = {
    "chain": ("chain", {"reads": "tail"}),
    "CRAQ": ("chain", {"reads": "craq"}),
    "Raft": ("raft", {"reads": "lease"}),
    "ABD": ("abd", {}),
}
"""Raft reads under a lease, so that it relies on clocks as the chain does."""


def trial(part: str, system: str, read_share: float, nodes: int, keys: int) -> Trial:
    """Reads and writes of uniformly chosen keys, without faults. All servers are in the chain."""
    if not 0 <= read_share <= 1:
        raise UsageError(f"read_share {read_share:g} is out of range: 0 to 1")
    protocol, params = PROTOCOLS[system]
    saturated = part == "capacity"
    return closed_loop(
        protocol,
        64 if saturated else 2,
        network=Network(latency=Constant(1_000_000)),
        load_s=0.25 if saturated else 0.5,
        warmup_s=0.05,
        keys=keys,
        mix=(("read", read_share), ("write", 1 - read_share)),
        nodes=nodes,
        params=params | ({"length": nodes} if protocol == "chain" else {}),
        service=ServiceTimes(message=MESSAGE_NS, byte=0.0, wakeup=0),
        invariants=False,
        trace=saturated,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The capacity of a saturated run; of any other, the mean latency of all operations, of reads and of writes."""
    history, begin, end = record.history, result.spec.warmup, result.spec.duration
    done = (history.outcome == OK) & (history.completed >= begin) & (history.completed < end)
    if record.trace is not None:
        handled = (each for each in record.trace if each.kind in ("send", "deliver") and begin <= each.at < end)
        busiest = max(Counter(each.node for each in handled if each.node.startswith("n")).values())
        return {"capacity": float(done.sum()) * 1e9 / (busiest * MESSAGE_NS)}
    took, reads = (history.completed - history.invoked) / 1e9, history.function == READ
    chosen = {"latency_s": done, "read_s": done & reads, "write_s": done & ~reads}
    return {name: float(took[rows].mean()) if rows.any() else None for name, rows in chosen.items()}


def _table(df: pd.DataFrame, shares: list[float]) -> Comparison:
    at = {f"capacity at {share:.0%} reads": df["capacity"].where(df["read_share"] == share) for share in shares}
    columns = {name: statistic(name, "/s") for name in at}
    columns |= {"read latency": statistic("read_s", "s"), "write latency": statistic("write_s", "s")}
    return compared(df.assign(**at), ["system", "nodes", "keys"], columns)


def _answer(df: pd.DataFrame) -> str:
    told = []
    capacity = df.dropna(subset="capacity").groupby(["read_share", "system"])["capacity"].median().unstack()
    if capacity.shape[1] > 1:
        by_share = df.dropna(subset="capacity").groupby("read_share")
        ranked = [contenders(rows, "system", "capacity", highest=True) for _, rows in by_share]
        best = [tuple(sorted(each.values)) for each in ranked]
        first = next(place for place in range(len(best)) if len(set(best[place:])) == 1)
        shares, top = capacity.index, capacity.iloc[-1]
        sentence = f"From {shares[first]:.0%} reads on, the highest capacity is that of {listed(best[-1])}"
        if len(best[-1]) == 1:
            sentence += f" ({top.max() / top.drop(best[-1][0]).max():.1f} times the next at {shares[-1]:.0%})"
        if best[0] != best[-1]:
            sentence += f"; at {shares[0]:.0%} reads, that of {' or '.join(best[0])}"
        told.append(ranked[-1].claim(f"{sentence}.", f"the highest capacity at {shares[-1]:.0%} reads"))
    writes = df.dropna(subset="write_s").groupby("system")["write_s"].median().sort_values()
    if len(writes) > 1:
        took = f"{shown(writes.iloc[0], 's')}, against up to {shown(writes.iloc[-1], 's')}"
        told.append(
            contenders(df, "system", "write_s").claim(
                f"A write is fastest with {writes.index[0]} ({took}), with small values on servers 1 ms apart.",
                f"the fastest write of a small value ({took})",
            )
        )
    return " ".join(told) or "There is only one system, so there is nothing to compare."


def conclude(result: SweepResult) -> Conclusion:
    """The system with the highest capacity for each share of reads, and what its writes cost."""
    df = result.complete("capacity", "latency_s", "read_s", "write_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    shares = sorted(df["read_share"].unique())
    percent = df.assign(percent=100 * df["read_share"])
    plots = (
        ("capacity", "Capacity", "capacity [operations/s]", 1.0),
        ("latency_s", "Latency without queues", "mean latency [ms]", 1e3),
    )
    share = "share of the operations that are reads [%]"
    panels = [
        lines(percent, "percent", metric, by="system", title=title, x_label=share, y_label=label, scale=scale)
        for metric, title, label, scale in plots
        if df[metric].notna().any()
    ]
    shown_shares = list(dict.fromkeys((shares[0], shares[len(shares) // 2], shares[-1])))
    return Conclusion(answer=_answer(df), table=_table(df, shown_shares), panels=panels)


sweep = Sweep(
    name="chain_or_quorum",
    question="Chain replication, CRAQ or a quorum protocol: which is best for a share of reads?",
    grid={
        "part": ["capacity", "latency"],
        "system": list(PROTOCOLS),
        "read_share": [0.0, 0.25, 0.5, 0.75, 0.9, 0.99],
        "nodes": [3],
        "keys": [1000],
    },
    named=("part", "system"),
    trial=trial,
    measure=measure,
    seeds=10,
    metric="p50_s",
    conclude=conclude,
    axes={
        "part": "The part capacity saturates the servers with 64 clients. The part latency has 2 clients.",
        "system": "The chain reads at its tail, CRAQ at every member, Raft at its leader under a lease, and ABD from "
        "a majority.",
        "read_share": "Share of the operations that are reads, from 0 to 1. The others are writes.",
        "nodes": "Number of servers. Each holds every key.",
        "keys": "Number of keys. With few keys, more of CRAQ's reads meet a write and must ask the tail.",
    },
    biases=(
        "A message costs the same whatever its size. With large values, a leader that sends to every follower is "
        "slower than here, and CRAQ's version queries are cheaper.",
        "Raft batches writes that arrive together. The chain and ABD send one message per write.",
        "All links and servers are equally fast. A chain waits for its slowest member, and a quorum does not.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
