"""Do hints or anti-entropy bring a server up to date sooner after an outage?

One server is down while nearly every key is written once. Then the load ends, and the trial runs until all replicas are
equal. Hints and comparisons of Merkle trees have their default intervals.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.faults.spec import Crash
from bench.network.presets import network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import contenders
from bench.sweep.subsets import one_world, only
from bench.trial import Trial
from bench.units import nanoseconds, plural
from bench.workload.spec import Call, Workload

if TYPE_CHECKING:
    from matplotlib.figure import Figure

RATE = 3000
CLIENTS = 8
REPAIRS = {"hints": {"anti_entropy_s": 0.0}, "anti-entropy": {"hints": False}, "both": {}}
AFTER = "convergence.after_s"


def trial(repairs: str, keys: int) -> Trial:
    """One server misses a write of each key but the last 300."""
    length = keys / RATE
    calls = [
        Call(at=nanoseconds(0.2 + at / RATE), client=at % CLIENTS, function="write", key=at, value=at + 1)
        for at in range(keys)
    ]
    return Trial(
        protocol="leaderless",
        nodes=3,
        duration=nanoseconds(0.3 + length),
        liveness=nanoseconds(300),
        network=network("zones"),
        invariants=False,
        params={"read_repair": "none", **REPAIRS[repairs]},
        faults=(Crash(at=nanoseconds(0.1), target="n3", down=nanoseconds(length)),),
        workload=Workload(clients=CLIENTS, keys=keys, script=tuple(calls)),
    )


def conclude(result: SweepResult) -> Conclusion:
    """Who is equal first, by how much was missed."""
    df = result.complete(AFTER)
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df)
    most = df["keys"].max()
    took = df[df["keys"] == most].groupby("repairs", sort=False)[AFTER].median().dropna()
    soonest = contenders(df[df["keys"] == most], "repairs", AFTER)
    best = took.idxmin() if len(took) else None
    if best is None:
        answer = f"After {most:,} missed writes, the replicas did not become equal in time."
    else:
        name = "both hints and anti-entropy" if best == "both" else best
        answer = soonest.claim(
            f"After {most:,} missed writes, the replicas were equal soonest with {name}, in {shown(took[best], 's')}.",
            f"the quickest repair of {most:,} missed writes ({shown(took[best], 's')})",
            repr,
        )
        answer += (
            " This assumes the default rates of hinted handoff and anti-entropy, which production systems set "
            "otherwise."
        )
    details = [
        f"{keys:,} keys missed, {repairs}: {plural(late, 'trial')} did not become equal in time."
        for (keys, repairs), rows in df.groupby(["keys", "repairs"], sort=False)
        if (late := int(rows[AFTER].isna().sum()))
    ]
    columns = {
        f"time to converge, {keys:,} writes missed": only(statistic(AFTER, "s"), keys=keys)
        for keys in df["keys"].unique()
    }
    table = compared(df, "repairs", columns, recommended={"repairs": soonest.winner})
    return Conclusion(answer=answer, table=table, details=details, panels=[panel(result)])


def panel(result: SweepResult) -> Panel:
    """Time to converge by what repairs."""

    def draw() -> Figure:
        from bench.report.plots import dots

        df = result.complete(AFTER)
        sizes = sorted(df["keys"].unique())
        rows = []
        for name in df["repairs"].unique():
            mine = df[df["repairs"] == name]
            few, many = (
                [float(v) for v in mine[mine["keys"] == each][AFTER].dropna()] for each in (sizes[0], sizes[-1])
            )
            rows.append((str(name), few, many))
        names = (f"{sizes[0]:,} writes missed", f"{sizes[-1]:,} writes missed")
        return dots(rows, x_label="time until all replicas are equal [s]", names=names)

    return Panel(
        title="Time to converge, by what repairs and how much was missed",
        caption="Each server sends a few hints at a time. A comparison of trees finds a whole page of keys at once.",
        draw=draw,
    )


sweep = Sweep(
    name="long_outages",
    question="Do hints or anti-entropy bring a server up to date sooner after an outage?",
    grid={"repairs": list(REPAIRS), "keys": [1000, 10_000]},
    trial=trial,
    seeds=5,
    metric="p50_s",
    conclude=conclude,
    axes={
        "repairs": "What brings the server up to date: hints that the others stored for it, anti-entropy that "
        "compares Merkle trees, or both.",
        "keys": "Number of keys that are written while the server is down, at 3,000 per second. The more it misses, "
        "the longer repair takes.",
    },
    biases=(
        "A server hands over 64 hints every half second, and compares trees every second: both are the defaults here, "
        "and production systems have their own throttles.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
