"""Should replicas send states, deltas or operations, and how large should the delta buffer be?

Four of five replicas add to one set without tombstones. The fifth may be cut off for the last part of the load.
"""

from __future__ import annotations

import re
from itertools import cycle
from typing import TYPE_CHECKING, Any

from bench.advisor.questions.subjects.tombstones import away, scripted
from bench.errors import UsageError
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import contenders
from bench.sweep.subsets import one_world, only
from bench.trial import Trial

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

NODES, RATE, LOAD_S = 5, 5, 40
UPDATES = RATE * LOAD_S
AKKA_S, AKKA = 2.0, "pushed-50"
MARKERS = (("s", 10), ("^", 7), ("D", 6), (".", 4), ("s", 7), ("x", 5))
SPREAD = "replicas.spread_mean_s"


def params_of(style: str) -> dict[str, Any]:
    """The parameters that a style's name stands for."""
    if style in ("state", "operations"):
        return {"replication": style}
    if found := re.fullmatch(r"(delta|pushed)-([1-9]\d*)", style):
        return {"replication": "delta", "delta_buffer": int(found[2]), "push_deltas": found[1] == "pushed"}
    raise UsageError(f"style {style!r} is invalid: write state, operations, or a buffer as in delta-50 or pushed-50")


def trial(style: str, interval_s: float, away_s: float) -> Trial:
    """The absence ends with the load, so that all which is sent afterwards is the cost of catching up."""
    if not 0 <= away_s < LOAD_S:
        raise UsageError(f"away_s {away_s:g} is out of range: from 0 to below the {LOAD_S} s of load")
    steps = [((each + 0.5) / RATE, each % (NODES - 1), "add", 1000 + each) for each in range(UPDATES)]
    faults = (away(NODES, LOAD_S - away_s, away_s),) if away_s else ()
    return scripted("set", steps, NODES, LOAD_S, params_of(style) | {"gossip_interval_s": interval_s}, faults=faults)


def conclude(result: SweepResult) -> Conclusion:
    """The styles at the interval closest to Akka's."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df)
    df = df.assign(sent=df["load.bytes"] / UPDATES, catch_up=df["convergence.bytes"] / 1000)
    interval_s = min(df["interval_s"].unique(), key=lambda each: abs(each - AKKA_S))
    least, most = df["away_s"].min(), df["away_s"].max()
    rows = df[df["interval_s"] == interval_s]
    calm = rows[rows["away_s"] == least].groupby("style", observed=True)[["sent", SPREAD]].mean()
    cheapest, costliest = calm["sent"].idxmin(), calm["sent"].idxmax()
    first, last = (
        f"{style} ({shown(calm['sent'][style])} bytes per update, everywhere after {shown(calm[SPREAD][style], 's')})"
        for style in (cheapest, costliest)
    )
    answer = f"At an interval of {shown(interval_s, 's')}, the least is sent by {first}"
    answer += f", against {last}." if len(calm) > 1 else "."
    sent = f"{shown(calm['sent'].min())} bytes per update, against {shown(calm['sent'].max())} with {costliest}"
    merit = f"the least traffic at an interval of {shown(interval_s, 's')} ({sent})"
    answer = contenders(rows[rows["away_s"] == least], "style", "sent", how="mean").claim(answer, merit)
    columns = {
        "bytes per update": only(statistic("sent", how="mean"), away_s=least),
        "time to reach all": only(statistic(SPREAD, "s", "mean"), away_s=least),
        "full states": only(statistic("replicas.full_states", how="mean"), away_s=least),
    }
    panels = [
        panel(
            df[df["away_s"] == least], "Bytes and delay", sent="bytes per update", **{SPREAD: "time to reach all [s]"}
        )
    ]
    if most:
        late = rows[rows["away_s"] == most].groupby("style", observed=True)["catch_up"].mean()
        answer += (
            f" Catching up after {shown(most, 's')} away took from {shown(late.min())} kB to {shown(late.max())} kB."
        )
        columns["full states, one away"] = only(statistic("replicas.full_states", how="mean"), away_s=most)
        columns["kB to catch up"] = only(statistic("catch_up", how="mean"), away_s=most)
        columns["time to catch up"] = only(statistic("convergence.after_s", "s", "mean"), away_s=most)
        labels = {"sent": "bytes per update, during the load", "catch_up": "kB to catch up"}
        panels.append(panel(df[df["away_s"] == most], f"With a member away for {shown(most, 's')}", **labels))
    named = rows.assign(style=[each + " (Akka)" * (each == AKKA) for each in rows["style"]])
    table = compared(named, "style", columns, heading=f"style, every {shown(interval_s, 's')}")
    return Conclusion(answer=answer, table=table, panels=panels)


def panel(df: pd.DataFrame, title: str, **labels: str) -> Panel:
    """Two metrics over the gossip interval, with a line for each style."""

    def draw() -> Figure:
        from matplotlib.figure import Figure

        from bench.report.drawings.theme import HEIGHT, INK, WIDTH
        from bench.report.plotting.scales import plain_log

        figure = Figure(figsize=(WIDTH * 1.2, HEIGHT))
        for place, (column, name) in enumerate(labels.items()):
            axes, means = figure.add_subplot(1, 2, place + 1), df.groupby(["style", "interval_s"])[column].mean()
            # Hollow markers of falling size stay visible where lines coincide.
            for style, (marker, size) in zip(df["style"].unique(), cycle(MARKERS)):
                label = None if place else style
                axes.plot(means[style], marker=marker, markersize=size, mfc="none", linewidth=1.2, label=label)
            if (AKKA, AKKA_S) in means.index:
                label = None if place else "Akka's 2 s and 50"
                axes.plot(AKKA_S, means[AKKA, AKKA_S], "o", markersize=15, mfc="none", color=INK, label=label)
            plain_log(axes, "x", list(df["interval_s"].unique()))
            plain_log(axes, "y", [each for each in means if each > 0] or [1])
            axes.set(xlabel="gossip interval [s]", ylabel=name)
        figure.legend(loc="outside lower center", ncols=4)
        return figure

    return Panel(title, "Means over trials. The number in a style's name is its delta buffer.", draw)


sweep = Sweep(
    name="crdt_replication",
    question="Should CRDT replicas send states, deltas or operations, how often, and with which delta buffer?",
    grid={
        "style": ["state", "delta-5", "delta-50", "delta-500", AKKA, "operations"],
        "interval_s": [0.5, AKKA_S, 5.0],
        "away_s": [0.0, 20.0],
    },
    trial=trial,
    seeds=5,
    metric="load.bytes",
    conclude=conclude,
    axes={
        "style": "What replicas send: state, operations, delta-N (gossip of deltas, with a buffer of N updates), or "
        "pushed-N (the same, and each delta also goes to all peers at once).",
        "interval_s": "Seconds between the exchanges that a replica starts; with operations, between acknowledgements. "
        "Akka's gossip-interval is 2.",
        "away_s": f"Seconds for which one replica is cut off. It misses {RATE} updates per second.",
    },
    biases=(
        f"The set grows to only {UPDATES} small elements. A larger one makes each full state cost more.",
        "Akka batches the deltas that it pushes, and its limit of 50 is on the size of one key's delta.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
