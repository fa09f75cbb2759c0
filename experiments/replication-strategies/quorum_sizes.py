"""How large should read and write quorums be?

For every R and W of each N, the sweep measures latency and stale reads, and computes the availability. Quorums are
written as N/R/W, such as ``3/2/2``.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.errors import UsageError
from bench.network import Constant, Exponential, Network
from bench.results.answer import Comparison, shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.subsets import one_world
from bench.theory.quorums import kth_of_n
from bench.trial import Trial
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

MS = 1_000_000
UP = 0.9
"""The chance that a replica is up, for the table of availability."""


def trial(quorums: str) -> Trial:
    """A closed loop on few keys, a third of it writes, through servers that are no replicas of the key."""
    if len(numbers := quorums.split("/")) != 3 or not all(each.isdecimal() for each in numbers):
        raise UsageError(f"quorums {quorums!r} are not replicas/read/write, such as 3/2/2")
    n, r, w = map(int, numbers)
    return Trial(
        protocol="leaderless",
        nodes=n + 1,
        duration=nanoseconds(2.5),
        network=Network(latency=Exponential(10 * MS), client_latency=Constant(MS // 2)),
        params={
            "replicas": n,
            "read_level": str(r),
            "write_level": str(w),
            "read_repair": "none",
            "routing": "outside",
            "anti_entropy_s": 0.0,
            "request_timeout_s": 1.0,
            "retry_s": 2.0,
        },
        workload=Workload(clients=8, keys=4, mix=(("read", 0.67), ("write", 0.33))),
        measure=("register",),
        invariants=False,
    )


def cells(df: pd.DataFrame, n: int, column: str, scale: float = 1.0) -> list[list[float]]:
    """Medians over trials, a row for each W, a column for each R."""
    rows = df[df["n"] == n]
    return [
        [float(rows[(rows["r"] == r) & (rows["w"] == w)][column].mean()) * scale for r in range(1, n + 1)]
        for w in range(1, n + 1)
    ]


def conclude(result: SweepResult) -> Conclusion:
    """Staleness on either side of R + W > N, and what each side costs."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df)
    parts = df["quorums"].str.split("/", expand=True).astype(int)
    df = df.assign(n=parts[0], r=parts[1], w=parts[2])
    df = df.assign(strict=df["r"] + df["w"] > df["n"], stale=df["bounded-staleness.stale_share"])
    apart, strict = df[~df["strict"]], df[df["strict"]]
    broken = int((strict["holds.register"] == "invalid").sum())
    if apart.empty or strict.empty:
        which, stale = "<=" if strict.empty else ">", shown(df["stale"].mean(), "share")
        answer = f"With R + W {which} N {stale} of the reads were stale; there is nothing to compare."
    else:
        answer = (
            f"With R + W > N, {shown(strict['stale'].mean(), 'share')} of the reads were stale, against "
            f"{shown(apart['stale'].mean(), 'share')} with smaller quorums. "
        ) + (
            f"Overlapping quorums are not enough for linearizability: without read repair, it failed in {broken} of "
            f"{plural(len(strict), 'such trial')}."
            if broken
            else "This assumes that no replica fails."
        )
    details = []
    for n in sorted(df["n"].unique()):
        mine = df[df["n"] == n]
        majority = n // 2 + 1
        for r, w in ((1, 1), (1, n), (majority, majority), (n, 1)):
            row = mine[(mine["r"] == r) & (mine["w"] == w)]
            if len(row):
                details.append(
                    f"N={n} R={r} W={w}: median {row['p50_s'].median() * 1e3:.1f} ms, p99 "
                    f"{row['p99_s'].median() * 1e3:.1f} "
                    f"ms, {row['throughput_ops_s'].median():.0f} operations/s, {row['stale'].mean():.1%} "
                    f"of reads stale; "
                    f"reads served with {kth_of_n(UP, r, n):.2%}, writes with {kth_of_n(UP, w, n):.2%} if a replica "
                    f"is up with {UP:.0%}."
                )
    sizes = [int(n) for n in sorted(df["n"].unique())]
    panels = [panel(df, n) for n in (sizes[:1] if len(sizes) == 1 else [sizes[0], sizes[-1]])]
    return Conclusion(answer=answer, table=corners(df), details=details, panels=panels)


def corners(df: pd.DataFrame) -> Comparison:
    """Quorums of one, of a majority and of all, for the smallest and the largest N; every cell of a small grid."""
    n, r, w = df["n"], df["r"], df["w"]
    extreme = ((r == 1) & ((w == 1) | (w == n))) | ((r == n) & (w == 1))
    picked = df[n.isin([n.min(), n.max()]) & (extreme | ((r == w) & (r == n // 2 + 1)))]
    rows = picked if len(picked) and df["quorums"].nunique() > 8 else df
    served = [kth_of_n(UP, max(row.r, row.w), row.n) for row in rows.itertuples()]
    columns = {
        "stale reads": statistic("stale", "share", "mean"),
        "median latency": statistic("p50_s", "s"),
        "p99 latency": statistic("p99_s", "s"),
        f"available if replicas are up {UP:.0%}": statistic("served", "share", source="computed"),
    }
    return compared(rows.assign(served=served), "quorums", columns, heading="N/R/W")


def panel(df: pd.DataFrame, n: int) -> Panel:
    """The square of one N."""

    def draw() -> Figure:
        from bench.report.plots import heat, style

        down = [[100 - 100 * kth_of_n(UP, max(r, w), n) for r in range(1, n + 1)] for w in range(1, n + 1)]
        tables = [  # all are costs, so that dark is worse in each
            ("reads stale [%]", cells(df, n, "stale", 100)),
            ("median latency [ms]", cells(df, n, "p50_s", 1e3)),
            ("p99 latency [ms]", cells(df, n, "p99_s", 1e3)),
            (f"unavailable, replicas up {UP:.0%} [%]", down),
        ]
        line = [[r + w > n for r in range(1, n + 1)] for w in range(1, n + 1)]
        figure = heat(tables, x_label="read quorum R", y_label="write quorum W", number=".3g", line=line)
        if border := figure.axes[0].lines[:1]:
            with style():
                figure.legend(border, [f"above this line, R + W > N = {n}"], loc="outside upper left")
        return figure

    return Panel(
        title=f"N = {n}: every R and W",
        caption="Above and right of the thick line R + W > N. Means over trials; availability is the formula's.",
        draw=draw,
    )


sweep = Sweep(
    name="quorum_sizes",
    question="How large should read and write quorums be, and what does R + W > N give?",
    grid={"quorums": [f"{n}/{r}/{w}" for n in range(3, 8) for r in range(1, n + 1) for w in range(1, n + 1)]},
    trial=trial,
    seeds=5,
    metric="p50_s",
    conclude=conclude,
    axes={
        "quorums": "The number of replicas, the read quorum and the write quorum, written N/R/W, such as 3/2/2. "
        "Larger quorums wait for slower replicas; with R + W > N every read meets the latest completed write.",
    },
    biases=(
        "Clients and coordinators have no queues at this load: throughput follows latency.",
        "Delays are independent; where replicas are slow together, larger quorums cost less than here.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
