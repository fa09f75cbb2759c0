"""How often should a Raft server take a snapshot?

A snapshot saves the whole state, so that the log before it can be dropped (log compaction). One follower is killed for
2 s, and later one is cut off for 5 s. They need the snapshot if the entries that they missed have been dropped.
"""

from __future__ import annotations

from bench.faults.spec import Crash, Partition
from bench.network.presets import network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import one_world, pairs
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

NEVER = 1_000_000


def trial(snapshot_entries: int) -> Trial:
    """1,000 writes a second for 20 s; n3 dies for 2 s, then whoever is no leader is cut off for 5."""
    return Trial(
        protocol="raft",
        duration=nanoseconds(20),
        network=network("lan"),
        params={
            "snapshot_entries": snapshot_entries,
            "snapshot_trailing": min(1000, snapshot_entries // 2),
            "election_timeout_s": (0.3, 0.6),
        },
        faults=(
            Crash(at=nanoseconds(5), target="follower", down=nanoseconds(2)),
            Partition(at=nanoseconds(10), shape="isolate", target="follower", length=nanoseconds(5), clients="random"),
        ),
        workload=Workload(clients=16, rate=1000.0, keys=500, mix=(("write", 0.9), ("read", 0.1))),
    )


def _interval(every: int) -> str:
    return "without snapshots" if every >= NEVER else f"with a snapshot every {every:,} entries"


def conclude(result: SweepResult) -> Conclusion:
    """The length of the log against the number of snapshots."""
    df = one_world(result.complete("snapshot_safety.longest_log"))
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = df.assign(longest=df["snapshot_safety.longest_log"])
    marks = {(row.point["snapshot_entries"], row.result.runtime, row.result.seed): row.result.coverage
             for row in result.rows}  # fmt: skip
    counts = [marks[each] for each in zip(df["snapshot_entries"], df["runtime"], df["seed"], strict=True)]
    df = df.assign(**{name: [each.get(name, 0) for each in counts] for name in ("snapshot", "installed")})
    longest = df.groupby("snapshot_entries")["longest"].max().dropna()
    answer = "The length of the log was not measured in these trials."
    if len(longest):
        ends = [f"{shown(longest[every])} entries {_interval(every)}" for every in longest.index[[0, -1]].unique()]
        answer = f"A server's log grew to {', and to '.join(ends)}."
    columns = {
        "longest log, in entries": statistic("longest", how="max"),
        "snapshots taken per trial": statistic("snapshot", how="mean"),
        "snapshots installed at followers per trial": statistic("installed", how="mean"),
    }
    named = df.assign(every=df["snapshot_entries"].map(lambda n: "never" if n >= NEVER else f"every {n:,} entries"))
    return Conclusion(
        answer=f"{answer} The simulator charges nothing for writing a snapshot, so measure that cost live.",
        table=compared(named, "every", columns, heading="snapshot"),
        panels=[
            pairs(named, "every", {"": "longest"}, title="Length of the log by how often a snapshot is taken",
                  x_label="longest log of a server [entries]")
        ],
    )  # fmt: skip


sweep = Sweep(
    name="snapshot_interval",
    question="How often should a Raft server take a snapshot?",
    grid={"snapshot_entries": [200, 1000, 5000, NEVER]},
    trial=trial,
    seeds=5,
    metric="snapshot_safety.longest_log",
    conclude=conclude,
    axes={
        "snapshot_entries": "Number of log entries between two snapshots; 1000000 means that none is taken. Frequent "
        "snapshots keep the log short, but a follower that falls behind then needs one sooner.",
    },
    biases=(
        "The simulator charges nothing for writing a snapshot. That cost shows only in live trials, whose state is "
        "500 small values.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
