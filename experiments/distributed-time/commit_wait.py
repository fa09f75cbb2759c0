"""What does commit wait cost, by the uncertainty of clocks?

One key. A single client shows the latency of a commit, several the most that the key can take. The time to make a write
durable (``sync_s``) stands for replication, which the wait overlaps.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from bench.durations import FromFile
from bench.history import OK
from bench.history.history import WRITE
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.panels import lines
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import closed_loop
from bench.units import nanoseconds

if TYPE_CHECKING:
    from bench.trial.record import RunRecord


def trial(epsilon_s: float, sync_s: float, clients: int) -> Trial:
    """Long enough for some 150 commits, with a few reads to judge them by; clocks are off by a tenth of epsilon."""
    return closed_loop(
        "mvcc",
        clients,
        network="lan",
        load_s=150 * max(2 * epsilon_s, sync_s, 0.001),
        warmup_s=0.0,
        keys=1,
        mix=(("read", 0.1), ("write", 0.9)),
        params={"clock": "truetime", "epsilon_s": epsilon_s, "retry_s": 60.0, "operation_timeout_s": 60.0},
        liveness=nanoseconds(60),
        clock_offset=nanoseconds(epsilon_s / 10),
        service=ServiceTimes(fsync=nanoseconds(sync_s)),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The median latency of writes, and their number a second."""
    history, end = record.history, result.spec.duration
    took = (history.completed - history.invoked)[
        (history.function == WRITE) & (history.outcome == OK) & (history.completed <= end)
    ]
    return {"write_s": float(np.median(took)) / 1e9 if len(took) else None, "commits": len(took) / end * 1e9}


def conclude(result: SweepResult) -> Conclusion:
    """Latency with the fewest clients, throughput with the most."""
    df = result.complete("write_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    wait = 2 * df["epsilon_s"]
    df = df.assign(epsilon=df["epsilon_s"] * 1e3, least=np.maximum(wait, df["sync_s"]), most=1 / wait.where(wait > 0))
    few, many = (df[df["clients"] == count] for count in (df["clients"].min(), df["clients"].max()))
    fast = df["sync_s"].min()
    took = few[few["sync_s"] == fast].groupby("epsilon")["write_s"].median()
    rates = many[many["sync_s"] == fast].groupby("epsilon")["commits"].median()
    told = "; ".join(
        f"{epsilon:g} ms: {took[epsilon] * 1e3:.1f} ms, {rates[epsilon]:.0f}/s"
        for epsilon in took.index.intersection(rates.index)
    )
    panels = [
        lines(few, "epsilon", "write_s", by="sync_s", model="least", title="Latency of a commit", scale=1e3,
              x_label="epsilon [ms]", y_label="commit latency [ms]", log_x=True, log_y=True),
        lines(many, "epsilon", "commits", by="sync_s", model="most", title="Throughput of one key",
              x_label="epsilon [ms]", y_label="commits of one key [1/s]", log_x=True, log_y=True),
    ]  # fmt: skip
    return Conclusion(answer=f"A commit's latency, and the commits of one key, by epsilon. {told}.", panels=panels)


sweep = Sweep(
    name="commit-wait",
    question="What does commit wait cost, by the uncertainty of clocks?",
    grid={"epsilon_s": [0.0005, 0.001, 0.004, 0.007, 0.025, 0.1], "sync_s": [0.00025, 0.01], "clients": [1, 8]},
    files={"sync_s": FromFile("sync", "median")},
    trial=trial,
    measure=measure,
    seeds=3,
    metric="write_s",
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
