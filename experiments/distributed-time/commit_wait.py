"""What does commit wait cost, by the uncertainty of clocks?

One key. A single client shows the latency of a commit, several the most that the key can take. The time to make a write
durable (``sync_s``) stands for replication. Only the share ``overlap`` of it comes after the write has its timestamp,
and so runs during the wait. An overlap of 1 is the best case and 0 the worst. Spanner lies between them: commit wait
added 5 ms to a write of 9.4 ms, where epsilon is about 4 ms (Corbett et al., OSDI 2012, table 3).
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from bench.durations import FromFile
from bench.errors import UsageError
from bench.history import OK
from bench.history.history import WRITE
from bench.network import Constant
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import comparable, filled
from bench.sweep.panels import lines
from bench.sweep.subsets import only
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import closed_loop
from bench.units import nanoseconds, plural

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord


def trial(epsilon_s: float, sync_s: float, clients: int, overlap: float = 1.0) -> Trial:
    """Long enough for some 150 commits, with a few reads to judge them by; clocks are off by a tenth of epsilon."""
    if not 0 <= overlap <= 1:
        raise UsageError(f"overlap {overlap:g} is out of range: 0 to 1")
    before = nanoseconds((1 - overlap) * sync_s)
    whole = closed_loop(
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
        service=ServiceTimes(fsync=nanoseconds(overlap * sync_s)),
    )
    return replace(whole, network=replace(whole.network, by_message=(("Put", Constant(before)),))) if before else whole


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The median latency of writes, and their number per second."""
    history, end = record.history, result.spec.duration
    took = (history.completed - history.invoked)[
        (history.function == WRITE) & (history.outcome == OK) & (history.completed <= end)
    ]
    return {"write_s": float(np.median(took)) / 1e9 if len(took) else None, "commits": len(took) / end * 1e9}


def _added(few: pd.DataFrame) -> pd.Series[float]:
    """What the wait adds to each trial's latency, over the trials without a wait; NaN if there are none."""
    unwaited = few["write_s"].where(few["epsilon_s"] == 0)
    baseline = unwaited.groupby([few["sync_s"], few["overlap"]]).transform("median")
    return (few["write_s"] - baseline).clip(lower=0).round(4)


def _answer(few: pd.DataFrame, many: pd.DataFrame) -> str:
    """The cost at the epsilon that is nearest to Spanner's 4 ms."""
    epsilon = min(few["epsilon_s"], key=lambda each: abs(each - 0.004))
    few = few[few["epsilon_s"] == epsilon]
    slow = few[few["sync_s"] == few["sync_s"].max()]
    added = slow.groupby("overlap")["added_s"].median().dropna() * 1e3
    least = few.groupby(["sync_s", "overlap"])["write_s"].median().min()
    cost = f"a commit takes at least {shown(least, 's')}"
    if len(added) == 1:
        cost = f"commit wait adds {added.max():.1f} ms to a write"
    elif len(added):
        cost = f"commit wait adds {added.min():.1f} to {added.max():.1f} ms to a write, "
        cost += "depending on how much of the replication it overlaps"
    rates = many[(many["epsilon_s"] == epsilon) & (many["sync_s"] == many["sync_s"].min())]["commits"]
    clients = plural(int(max(many["clients"], default=0)), "client")
    rate = f" With {clients}, one key takes {shown(rates.median())} commits per second." if len(rates) else ""
    return f"At an epsilon of {shown(epsilon, 's')}, {cost}.{rate}"


def conclude(result: SweepResult) -> Conclusion:
    """Latency with the fewest clients, throughput with the most."""
    df = comparable(result, "write_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    wait, during = 2 * df["epsilon_s"], df["overlap"] * df["sync_s"]
    least = df["sync_s"] - during + np.maximum(wait, during)
    df = df.assign(epsilon=df["epsilon_s"] * 1e3, least=least, most=1 / wait.where(wait > 0))
    few, many = (df[df["clients"] == count] for count in (df["clients"].min(), df["clients"].max()))
    few = few.assign(added_s=_added(few))
    if df["epsilon"].max() > 0:  # 0 is only the baseline, and has no place on a logarithmic axis
        few, many = few[few["epsilon"] > 0], many[many["epsilon"] > 0]
    fast, slow, hidden = df["sync_s"].min(), df["sync_s"].max(), df["overlap"].max()
    many = many[many["overlap"] == hidden]
    one, quick = df["clients"].min(), {"sync_s": fast, "overlap": hidden}
    columns = {
        f"latency, sync of {shown(fast, 's')}": only(statistic("write_s", "s"), clients=one, **quick),
        "commits per second of one key": only(statistic("commits"), clients=df["clients"].max(), **quick),
    }
    for overlap in (hidden, df["overlap"].min()):
        heading = f"added to a sync of {shown(slow, 's')}, {overlap:.0%} overlapped"
        columns[heading] = only(statistic("added_s", "s"), sync_s=slow, overlap=overlap)
    table = compared(df[df["epsilon"].isin(few["epsilon"])].assign(added_s=few["added_s"]), "epsilon_s", columns)
    few = few.assign(line=few["overlap"].map("sync {:.0%} overlapped".format))
    many = many.assign(line=[f"sync of {shown(each, 's')}" for each in many["sync_s"]])
    uncertainty = "clock uncertainty epsilon [ms]"
    panels = [
        lines(few[few["sync_s"] == slow], "epsilon", "write_s", by="line", model="least", scale=1e3,
              title=f"Latency of a commit with a sync of {slow * 1e3:g} ms",
              x_label=uncertainty, y_label="commit latency [ms]", log_x=True, log_y=True),
        lines(many, "epsilon", "commits", by="line", model="most", title="Throughput of one key",
              x_label=uncertainty, y_label="commits per second of one key", log_x=True, log_y=True),
    ]  # fmt: skip
    return Conclusion(
        answer=_answer(few, many),
        table=filled(table),
        details=["Throughput is an upper bound: a key is locked for the wait only, not until its write is durable."],
        panels=panels,
    )


sweep = Sweep(
    name="commit-wait",
    question="What does commit wait cost, by the uncertainty of clocks?",
    grid={
        "epsilon_s": [0.0, 0.0005, 0.001, 0.004, 0.007, 0.025, 0.1],
        "sync_s": [0.00025, 0.01],
        "clients": [1, 8],
        "overlap": [1.0, 0.3, 0.0],
    },
    files={"sync_s": FromFile("sync", "median")},
    where=lambda sync_s, overlap, **_: sync_s > 0 or overlap == 1,  # without a sync, all overlaps are one trial
    trial=trial,
    measure=measure,
    seeds=5,
    metric="write_s",
    conclude=conclude,
    axes={
        "epsilon_s": "Bound on the error of a clock, in seconds. A commit waits for twice this time; 0 is the "
        "baseline without a wait.",
        "sync_s": "Time to make a write durable, in seconds. It stands for replication.",
        "clients": "Number of clients that write the one key. The fewest show the latency, and the most show the "
        "throughput.",
        "overlap": "Share of the sync that runs during the commit wait, from 0 to 1. With 1 the sync hides as much "
        "of the wait as it can, and with 0 none.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
