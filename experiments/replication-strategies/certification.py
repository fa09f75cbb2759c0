"""Should a Group Replication cluster take writes at one member or at all of them?

Three members are equally far apart, and each has a client beside it. The clients update eight hot rows at random times.
Between members a conflict ends in an abort. At one member it ends in a wait for the row's lock.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from bench.errors import UsageError
from bench.history import FAIL, OK
from bench.history.history import WRITE
from bench.network import Network
from bench.network.spec import Regions
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.trial import Result, Trial
from bench.trial.presets import open_loop
from bench.trial.record import RunRecord
from bench.units import nanoseconds

if TYPE_CHECKING:
    import pandas as pd

SINGLE, MULTI = "single-primary", "multi-primary"
ROWS, WRITES = 8, 400
NEARBY_S = 0.00025
"""The round trip between a client and its own member."""


def trial(mode: str, rtt_s: float, row_rate: float) -> Trial:
    """The same number of writes at any rate. Clients wait long enough never to change their member."""
    if not 0.0001 <= rtt_s <= 1:
        raise UsageError(f"rtt_s {rtt_s:g} is out of range: 0.0001 to 1 seconds")
    if not 0.01 <= row_rate <= 10_000:
        raise UsageError(f"row_rate {row_rate:g} is out of range: 0.01 to 10000 writes per second")
    rtt = tuple(tuple(nanoseconds(NEARBY_S if here == there else rtt_s) for there in range(3)) for here in range(3))
    network = Network(regions=Regions(names=("A", "B", "C"), rtt=rtt, sigma=0.05, place=(0, 1, 2)), fifo=True)
    params = {"preset": "mysql", "group_replication_single_primary_mode": mode == SINGLE}
    params |= {"retry_s": 0.1 + 20 * rtt_s, "retry_cap_s": 0.1 + 20 * rtt_s}
    rate, warmup_s = ROWS * row_rate, 5 * rtt_s
    return open_loop(
        "groupreplication",
        rate,
        network=network,
        load_s=warmup_s + WRITES / rate,
        warmup_s=warmup_s,
        clients=3,
        keys=ROWS,
        mix="write-only",
        params=params,
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The share of writes that aborted, and the latency of those that committed."""
    history, spec = record.history, result.spec
    writes = (history.function == WRITE) & (history.invoked >= spec.warmup) & (history.invoked < spec.duration)
    took = (history.completed - history.invoked)[writes & (history.outcome == OK)] / 1e9
    median, tail = map(float, np.percentile(took, (50, 99))) if len(took) else (None, None)
    return {"aborted": float((history.outcome[writes] == FAIL).mean()), "commit_p50_s": median, "commit_p99_s": tail}


def _answer(df: pd.DataFrame) -> str:
    """Both modes in the cell with the most conflicts, and the distance at which they are rarest."""
    busiest = df[df["row_rate"] == df["row_rate"].max()]
    far, near = (busiest[busiest["rtt_s"] == rtt_s] for rtt_s in (busiest["rtt_s"].max(), busiest["rtt_s"].min()))
    told = [
        f"{mode} aborted {shown(rows['aborted'].mean(), 'share')} of the writes with a p99 latency of "
        f"{shown(rows['commit_p99_s'].median(), 's')}"
        for mode, rows in far.groupby("mode", sort=False)
    ]
    answer = (
        f"At {far['row_rate'].iloc[0]:g} writes per second to a row and a round trip of "
        f"{shown(far['rtt_s'].iloc[0], 's')}, {', and '.join(told)}."
    )
    near = near[near["mode"] == MULTI]
    if near.empty or busiest["rtt_s"].nunique() == 1:
        return answer
    share = shown(near["aborted"].mean(), "share")
    return f"{answer} With a round trip of {shown(near['rtt_s'].iloc[0], 's')}, {MULTI} aborted {share}."


def conclude(result: SweepResult) -> Conclusion:
    """Aborts against waiting."""
    df = result.complete("aborted", "commit_p50_s", "commit_p99_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = df.assign(
        load=[f"{rate:g} writes/s per row" for rate in df["row_rate"]],
        apart=[f"round trip {rtt_s * 1e3:g} ms" for rtt_s in df["rtt_s"]],
    )
    columns = {
        "writes aborted": statistic("aborted", "share", "mean"),
        "median commit latency": statistic("commit_p50_s", "s"),
        "p99 commit latency": statistic("commit_p99_s", "s"),
    }
    multi, far = df[df["mode"] == MULTI], df[df["rtt_s"] == df["rtt_s"].max()]
    x_label, panels = "writes per second to each hot row", []
    if len(multi):
        title, y_label = "Aborts in multi-primary mode", "writes aborted [%]"
        panels.append(
            lines(multi, "row_rate", "aborted", by="apart", title=title, x_label=x_label, y_label=y_label, scale=100)
        )
    title, y_label = f"Commit latency, {far['apart'].iloc[0]}", f"p99 commit, {far['apart'].iloc[0]} [ms]"
    panels.append(
        lines(far, "row_rate", "commit_p99_s", by="mode", title=title, x_label=x_label, y_label=y_label, scale=1e3)
    )
    table = compared(df, ["rtt_s", "load", "mode"], columns, heading="round trip, load, mode")
    return Conclusion(answer=_answer(df), table=table, panels=panels)


sweep = Sweep(
    name="certification",
    question="How many writes to a hot row abort in multi-primary mode, and how long do they wait at a single primary?",
    grid={"rtt_s": [0.001, 0.01, 0.07], "row_rate": [1.0, 4.0, 10.0], "mode": [SINGLE, MULTI]},
    named=("mode",),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="aborted",
    conclude=conclude,
    axes={
        "rtt_s": "Round-trip time between any two members, from 0.1 ms to 1 s.",
        "row_rate": "Writes per second to each hot row, from all clients together.",
        "mode": "With single-primary, all clients write at one member. With multi-primary, each writes at its own.",
    },
    biases=(
        "Raft orders the write sets. A member that does not lead it needs two round trips, where MySQL's XCom lets "
        "every member propose; multi-primary latency and aborts are therefore on the high side.",
        "A transaction executes in no time and is not retried. Longer transactions and retries add conflicts.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
