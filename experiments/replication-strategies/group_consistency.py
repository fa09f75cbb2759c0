"""Which ``group_replication_consistency`` do reads at secondaries need, and what does it cost?

One primary and two secondaries have MySQL's timings and a round trip of 2 ms. Nine clients write four rows at the
primary and read them at their own member. In the condition ``partition``, one secondary and a random part of the
clients are cut off from the rest for 26 s, which is long enough for its expulsion.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, get_args

import numpy as np

from bench.faults.spec import Partition
from bench.history import OK
from bench.history.history import READ, WRITE
from bench.network import Lognormal, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import pairs
from bench.trial import Result, Trial
from bench.trial.presets import open_loop
from bench.trial.record import RunRecord
from bench.units import listed, nanoseconds
from protocols.replication.group.config import Consistency

if TYPE_CHECKING:
    import pandas as pd

HEALTHY, PARTITION = "healthy", "partition"
MS = 1_000_000
PARTITION_S = 26


def trial(level: str, condition: str, apply_delay_s: float) -> Trial:
    """The partition needs a long run, so its load is lower."""
    healthy = condition == HEALTHY
    cut = Partition(
        at=nanoseconds(1), shape="isolate", target="follower", length=nanoseconds(PARTITION_S), clients="random"
    )
    params = {"preset": "mysql", "group_replication_consistency": level, "apply_delay_s": apply_delay_s}
    return open_loop(
        "groupreplication",
        200 if healthy else 15,
        network=Network(latency=Lognormal(MS, 0.1), client_latency=Lognormal(MS // 8, 0.1), fifo=True),
        load_s=3 if healthy else PARTITION_S + 1,
        clients=9,
        keys=4,
        mix=(("read", 0.7), ("write", 0.3)),
        params=params | {"read_from": "member", "retry_s": 0.5},
        faults=() if healthy else (cut,),
        liveness=nanoseconds(60),
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Stale reads, the median latencies, and the longest time in which no write committed."""
    history, stale = record.history, result.harm["stale_reads"]
    done = (history.outcome == OK) & (history.invoked < result.spec.duration)
    found: dict[str, float | None] = {"stale": stale.count / stale.of if stale.of else None}
    for name, function in (("read_s", READ), ("write_s", WRITE)):
        took = (history.completed - history.invoked)[done & (history.function == function)]
        found[name] = float(np.median(took)) / 1e9 if len(took) else None
    commits = np.sort(np.append(history.completed[done & (history.function == WRITE)], (0, result.spec.duration)))
    return found | {"stall_s": float(np.diff(commits).max()) / 1e9}


def _answer(df: pd.DataFrame) -> str:
    """The levels without a stale read, and how the others fared."""
    stale = df.groupby("level", sort=False)["stale"].max()
    fresh = list(stale.index[stale == 0])
    where = "" if (df["condition"] == PARTITION).any() else " in a healthy group"
    told = [f"{listed(fresh)} returned no stale read{where}." if fresh else f"Every level returned stale reads{where}."]
    after = df[(df["level"] == "AFTER") & (df["condition"] == PARTITION)]
    if len(after):
        told.append(
            f"With one secondary cut off for {PARTITION_S} s, AFTER stalled all writes for "
            f"{shown(after['stall_s'].median(), 's')}, and {shown(after['stale'].mean(), 'share')} of its reads were "
            "stale."
        )
    return " ".join(told)


def conclude(result: SweepResult) -> Conclusion:
    """Staleness against latency in a healthy group, and against the stall of writes in a partition."""
    df = result.complete("stale", "read_s", "write_s", "stall_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    healthy = df["condition"] == HEALTHY
    df = df.assign(
        **{f"healthy_{name}": df[name].where(healthy) for name in ("stale", "read_s", "write_s")},
        **{f"cut_{name}": df[name].where(~healthy) for name in ("stale", "stall_s")},
    )
    columns = {
        "stale reads": statistic("healthy_stale", "share", "mean"),
        "median read": statistic("healthy_read_s", "s"),
        "median write": statistic("healthy_write_s", "s"),
        "stale reads in a partition": statistic("cut_stale", "share", "mean"),
        "longest gap between writes in a partition": statistic("cut_stall_s", "s"),
    }
    stale = {"healthy group": "healthy_stale", "one secondary cut off": "cut_stale"}
    panels = [pairs(df, "level", stale, title="Stale reads", x_label="stale reads [%]", scale=100)]
    if healthy.any():
        latency, title = {"read": "read_s", "write": "write_s"}, "Latency in a healthy group"
        panels.append(pairs(df[healthy], "level", latency, title=title, x_label="median latency [ms]", scale=1e3))
    return Conclusion(answer=_answer(df), table=compared(df, ["level", "apply_delay_s"], columns), panels=panels)


sweep = Sweep(
    name="group_consistency",
    question="Which consistency level do reads at the secondaries of Group Replication need, and what does it cost?",
    grid={"level": list(get_args(Consistency)), "condition": [HEALTHY, PARTITION], "apply_delay_s": [0.005]},
    named=("level", "condition"),
    trial=trial,
    measure=measure,
    seeds=8,
    metric="stale",
    conclude=conclude,
    axes={
        "level": "The value of group_replication_consistency for all transactions.",
        "condition": "The group is healthy, or a partition cuts one secondary and some clients off for 26 s.",
        "apply_delay_s": "Time that a secondary needs to apply a certified transaction.",
    },
    biases=(
        "The applier's delay is constant. A real one falls further behind under load, which slows BEFORE and AFTER.",
        "Raft orders the messages, so BEFORE and AFTER take a round trip more at a member that does not lead it.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
