"""What do read repair, hinted handoff and anti-entropy each do for replicas that missed writes?

One server is cut off for one second while clients keep writing. The load ends with the partition or two seconds later,
and the trial runs until all replicas are equal, for at most 20 s.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from bench.faults.spec import Partition
from bench.network.presets import network
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.subsets import one_world, only
from bench.trial import Trial
from bench.units import listed, nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

REPAIRS = {
    "none": (),
    "read repair": ("read",),
    "hints": ("hints",),
    "anti-entropy": ("trees",),
    "read repair and hints": ("read", "hints"),
    "all three": ("read", "hints", "trees"),
}


def trial(repairs: str, after_s: float) -> Trial:
    """A second that one server misses; the load goes on for ``after_s`` when it is back."""
    on = REPAIRS[repairs]
    return Trial(
        protocol="leaderless",
        nodes=3,
        duration=nanoseconds(1.4 + after_s),
        liveness=nanoseconds(20),
        network=network("zones"),
        params={
            "read_repair": "background" if "read" in on else "none",
            "hints": "hints" in on,
            "anti_entropy_s": 0.5 if "trees" in on else 0.0,
            "hint_interval_s": 0.25,
        },
        faults=(
            Partition(at=nanoseconds(0.4), shape="isolate", target="n3", length=nanoseconds(1.0), clients="random"),
        ),
        workload=Workload(clients=8, rate=400.0, keys=100, mix=(("read", 0.5), ("write", 0.5)), value_bytes=64),
    )


def known(result: SweepResult) -> pd.DataFrame:
    """All trials; the time is empty where none of them became equal."""
    df = result.frame()
    return df if "convergence.after_s" in df else df.assign(**{"convergence.after_s": math.nan})


def conclude(result: SweepResult) -> Conclusion:
    """Who converges, how fast, and what it takes."""
    df = known(result)
    df = df[df["trial"] == "complete"].assign(equal=lambda frame: frame["convergence.after_s"].notna())
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df).sort_values("cell", kind="stable")
    details = []
    for (repairs, after), rows in df.groupby(["repairs", "after_s"], sort=False):
        done = rows[rows["equal"]]
        took = f"after {done['convergence.after_s'].median():.2f} s (median)" if len(done) else "never within 20 s"
        details.append(
            f"{repairs}, load for {after:g} s more: {len(done)} of {plural(len(rows), 'trial')} became equal, {took}; "
            f"{rows['convergence.messages'].median():.0f} messages and "
            f"{rows['convergence.bytes'].median() / 1e3:.1f} kB "
            f"between servers after the load; {rows['messages_per_operation'].median():.1f} messages per "
            f"operation during it; "
            f"{rows['bounded-staleness.stale_share'].mean():.2%} of reads stale."
        )
    sure = df.groupby("repairs", sort=False)["equal"].all()
    always, others = ([f"'{name}'" for name in sure.index[sure == wanted]] for wanted in (True, False))
    answer = "No setting made replicas equal every time."
    if always:
        answer = f"Replicas became equal in every trial with {listed(always)}."
        answer += f" They sometimes stayed different with {' or '.join(others)}." * bool(others)
    soonest = df["after_s"].min()
    columns = {
        f"trials converged, {after:g} s more load": only(statistic("equal", "share", "mean"), after_s=after)
        for after in df["after_s"].unique()
    }
    columns |= {
        f"time to converge, {soonest:g} s more load": only(statistic("convergence.after_s", "s"), after_s=soonest),
        "messages per operation": statistic("messages_per_operation"),
    }
    return Conclusion(answer=answer, table=compared(df, "repairs", columns), details=details, panels=[panel(result)])


def panel(result: SweepResult) -> Panel:
    """Time to converge by what repairs."""

    def draw() -> Figure:
        from bench.report.plots import dots

        df = known(result)
        soonest = df["after_s"].min()
        rows: list[tuple[str, list[float], list[float]]] = []
        for name, mine in df[df["after_s"] == soonest].sort_values("cell").groupby("repairs", sort=False):
            took = [float(each) for each in mine["convergence.after_s"].dropna()]
            rows.append((str(name) if took else f"{name} (never equal)", took, []))
        names = (f"the load ends {soonest:g} s after the partition" if soonest else "no load after the partition", "")
        return dots(rows, x_label="time until all replicas are equal [s]", names=names)

    return Panel(
        title="Time to converge once the load has ended, by what repairs",
        caption="Over trials that became equal. Reads repair only while there are reads.",
        draw=draw,
    )


sweep = Sweep(
    name="repair",
    question="What do read repair, hinted handoff and anti-entropy each do for replicas that missed writes?",
    grid={"repairs": list(REPAIRS), "after_s": [0.0, 2.0]},
    trial=trial,
    seeds=5,
    metric="messages_per_operation",
    conclude=conclude,
    axes={
        "repairs": "Which repairs are on: read repair updates the replicas of a key that is read, hints are missed "
        "writes that a coordinator stores and delivers later, and anti-entropy compares Merkle trees in the "
        "background. The other values combine them, or use none.",
        "after_s": "How long the load goes on after the partition has healed. Read repair only works during that time.",
    },
    biases=(
        "Hints are handed over every 0.25 s and trees compared every 0.5 s on average: production systems wait longer.",
        "The server that was cut off keeps its disk. One that has lost it copies from the others before it answers.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
