"""What do last write wins, the application's merge, a CRDT and consensus lose, and what do they cost?

Three regions write shopping carts, like counters and stocks. All ways get the same operations at the same times, once
with all regions connected and once with Europe cut off. Consensus is Raft; the rest is the multi-leader store.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import pandas as pd

from bench.advisor.questions.subjects import conflicts
from bench.advisor.questions.subjects.conflicts import DATA, WAYS, Load
from bench.errors import UsageError
from bench.network.presets import network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import contenders
from bench.sweep.subsets import one_world
from bench.trial import Result, Trial
from bench.trial.record import RunRecord

if TYPE_CHECKING:
    from matplotlib.figure import Figure

REGIONS = "ec2-2013:VA+OR+EU"
LENGTH_S, WRITES = 8.0, 720
STOCK = 0.6
"""Units of a product per order that it gets, so that it sells out a little after the middle of a trial."""
HARM = {"cart": "cart:\nwrites undone", "counter": "counter:\nlikes lost", "stock": "stock:\nunits oversold"}
_LABELS = {"crdt": "OR-Set or\nPN-Counter"}


def trial(data: str, way: str, offline_s: float, key_rate: float, elsewhere: float, seed: int) -> Trial:
    """Eight seconds of writes, with the outage in their middle."""
    for name, value, least, most in (("key_rate", key_rate, 0.5, 20), ("elsewhere", elsewhere, 0, 1)):
        if not least <= value <= most:
            raise UsageError(f"{name} {value:g} is out of range: {least:g} to {most:g}")
    if offline_s and not 2 <= offline_s <= LENGTH_S:
        raise UsageError(f"offline_s {offline_s:g} is out of range: 0, or 2 to {LENGTH_S:g} seconds")
    load = Load(
        data=data, sites=3, keys=round(WRITES / LENGTH_S / key_rate), rate=key_rate, length_s=LENGTH_S,
        elsewhere=elsewhere, stock=round(STOCK * key_rate * LENGTH_S), offline=((LENGTH_S - offline_s) / 2, offline_s),
    )  # fmt: skip
    return conflicts.trial(load, way, network(REGIONS), conflicts.script(load, seed)[0])


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """See :func:`bench.advisor.questions.subjects.conflicts.measure`."""
    return conflicts.measure(result, record)


def _bars(df: pd.DataFrame, facets: dict[str, tuple[str, pd.DataFrame, float]], label: str) -> Figure:
    """Side by side, for each (metric, trials, scale), a pair of bars per way: connected, and with the outage."""
    from matplotlib.figure import Figure

    from bench.report.drawings.canvas import BLUE, ORANGE
    from bench.report.drawings.theme import WIDTH

    ways = [way for way in WAYS if (df["way"] == way).any()]
    lengths = sorted({df["offline_s"].min(), df["offline_s"].max()})
    figure = Figure(figsize=(WIDTH, 1.5 + 0.42 * len(ways)), layout="constrained")
    row = figure.subplots(1, len(facets), sharey=True, squeeze=False)[0]
    for axes, (title, (metric, rows, scale)) in zip(row, facets.items(), strict=True):
        top = max(1.0, scale * rows.groupby(["way", "offline_s"])[metric].mean().fillna(0).max())
        for place, (length, colour) in enumerate(zip(lengths, (BLUE, ORANGE), strict=False)):
            means = scale * rows[rows["offline_s"] == length].groupby("way")[metric].mean().dropna()
            at = [ways.index(way) + 0.38 * (place - (len(lengths) - 1) / 2) for way in means.index]
            bars = axes.barh(at, means, height=0.36, color=colour, label=_when(length) if axes is row[0] else None)
            axes.bar_label(bars, [shown(float(f"{each:.2g}")) for each in means], padding=2, fontsize=8)
        axes.set(xlim=(0, 1.35 * top), ylim=(len(ways) - 0.5, -0.5))
        axes.set_title(title, fontsize=9)
        axes.grid(visible=False)
    if label:  # the facets have one unit
        widest = max(axes.get_xlim()[1] for axes in row)
        for axes in row:
            axes.set_xlim(0, widest)
    row[0].set_yticks(range(len(ways)), [_LABELS.get(way) or conflicts.named(way, "") for way in ways])
    row[len(row) // 2].set_xlabel(label)
    figure.legend(loc="outside lower center", ncols=2)
    return figure


def _when(offline_s: float) -> str:
    return f"one region offline for {offline_s:g} s of {LENGTH_S:g}" if offline_s else "connected"


def _panels(df: pd.DataFrame) -> list[Panel]:
    harm = {HARM[str(data)]: ("wrong", rows, 100.0) for data, rows in df.groupby("data", sort=False)}
    cost = {"median write\nlatency [ms]": ("write_s", df, 1e3), "answered in\nthe outage [%]": ("served", df, 100.0)}
    if (df["data"] == "stock").any():
        cost["stock left\nunsold [%]"] = ("unsold", df[df["data"] == "stock"], 100.0)
    return [
        Panel(
            "What each way gets wrong",
            "Means over trials. A cart's write is undone if an added item is gone or a removed one is back. The "
            "OR-Set is for the cart, and the PN-Counter for the likes and the stock.",
            lambda: _bars(df, harm, "share of the writes, or of the stock [%]"),
        ),
        Panel(
            "What each way costs",
            "Means over trials. An answer counts if it comes within 1 s. Demand exceeds the stock.",
            lambda: _bars(df, cost, ""),
        ),
    ]


def _answer(df: pd.DataFrame) -> str:
    """The fastest way without harm for each kind of data, and what the choice for a stock costs."""
    worst = df.groupby(["data", "way"], sort=False).agg(
        wrong=("wrong", "max"), write_s=("write_s", "mean"), unsold=("unsold", "mean"), served=("served", "mean")
    )
    parts, last = [], ""
    for data in dict.fromkeys(df["data"]):
        rows = worst.loc[data]
        exact = rows[rows["wrong"] == 0]
        if data != "stock":
            fastest = contenders(df[(df["data"] == data) & df["way"].isin(exact.index)], "way", "write_s", how="mean")
            best = " or ".join(conflicts.named(way, data) for way in fastest.values) or "none"
            parts.append(f"{best} for {data}s")
            continue
        told = []
        if "crdt" in rows.index and rows.at["crdt", "wrong"]:
            told.append(f"the PN-Counter oversold by up to {shown(rows.at['crdt', 'wrong'], 'share')}")
        if "bounded" in exact.index:
            told.append(
                f"a bounded counter with fixed shares left {shown(exact.at['bounded', 'unsold'], 'share')} unsold"
            )
        if "consensus" in exact.index:
            told.append(f"consensus never oversold, at {shown(exact.at['consensus', 'write_s'], 's')} per write")
        harmed = f"{len(rows) - len(exact)} of {len(rows)} ways oversold"
        last = f"For the stock, {'; '.join(told) or harmed}."
    return " ".join([f"The fastest way that lost nothing: {', '.join(parts)}."] * bool(parts) + [last]).strip()


def conclude(result: SweepResult) -> Conclusion:
    """Each way on each kind of data, connected and through the longest outage."""
    df = result.complete("wrong")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df).sort_values("cell", kind="stable")
    df = df.reindex(columns=list(dict.fromkeys([*df.columns, "served", "value_bytes"])))
    calm, cut = df["offline_s"] == 0, (df["offline_s"] == df["offline_s"].max()) & (df["offline_s"] > 0)
    table = df.assign(
        name=[f"{data}: {conflicts.named(way, data)}" for data, way in zip(df["data"], df["way"], strict=True)],
        calm=df["wrong"].where(calm),
        cut=df["wrong"].where(cut),
        unsold=df["unsold"].where(df["data"] == "stock"),
        write_s=df["write_s"].where(calm | (not calm.any())),
        value_bytes=df["value_bytes"].round(),
    )
    columns = {
        "wrong, connected": statistic("calm", "share", "mean"),
        "wrong, with outage": statistic("cut", "share", "mean"),
        "stock unsold": statistic("unsold", "share", "mean"),
        "answered in outage": statistic("served", "share", "mean"),
        "write latency": statistic("write_s", "s", "mean"),
        "bytes per value": statistic("value_bytes"),
    }
    details = [
        f"Cart, {conflicts.named(str(way), 'cart')}, {_when(rows['offline_s'].iloc[0])}: "
        f"{shown(rows['lost'].mean(), 'share')} of the writes were adds that are gone, and "
        f"{shown(rows['back'].mean(), 'share')} were removes whose item is back."
        for (way, _), rows in df[df["data"] == "cart"].groupby(["way", "offline_s"], sort=False)
        if rows["wrong"].any()
    ]
    comparison = compared(table, "name", columns, heading="data and way")
    return Conclusion(answer=_answer(df), table=comparison, details=details, panels=_panels(df))


sweep = Sweep(
    name="conflicts",
    question="What do last write wins, the application's merge, a CRDT and consensus lose, and what do they cost?",
    grid={"data": list(DATA), "way": list(WAYS), "offline_s": [0.0, 4.0], "key_rate": [5.0], "elsewhere": [0.4]},
    named=("data", "way"),
    where=lambda data, way, **_: way in conflicts.ways(data),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="wrong",
    axes={
        "data": "What the sites write: shopping carts whose items are added and removed (cart), counters of likes "
        "(counter), or the stock of products that sell out and must not go negative (stock).",
        "way": "How conflicts are handled: last write wins (lww); the application's merge, which is the union of carts "
        "or the number with more updates (merge); an OR-Set or a PN-Counter (crdt); a bounded counter, only for a "
        "stock (bounded); or Raft (consensus).",
        "offline_s": "Seconds for which one of the three regions is cut off with its clients: 0, or 2 to 8.",
        "key_rate": "Writes per second to one key from all regions together, from 0.5 to 20.",
        "elsewhere": "The share of a key's writes that are made outside its home region, from 0 to 1. At 0.67 all "
        "regions write it equally often.",
    },
    conclude=conclude,
    biases=(
        "These keys are hot, and one user's cart conflicts far less often. Give your rates to bench ask conflicts.",
        "Every trial has the same operations. Seeds vary only the delays and Raft's leader.",
        "The bounded counter splits its rights evenly and never moves them. With transfers on demand, as in "
        "AntidoteDB, it could sell the rest while the regions are connected.",
        "Bytes are those of the value that each write replicates, without the store's version vectors. Raft replicates "
        "the operation instead.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
