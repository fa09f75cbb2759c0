"""Which max offset do I configure?

Five servers with hybrid clocks. The clock of one steps back by the skew; it is a gateway that owns no key, so the store
outlives it, as a replicated one would. Transactions read at once, or ``think_s`` after they took their timestamp.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from bench.errors import UsageError
from bench.faults.spec import ClockJump
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import Column, compared, statistic
from bench.sweep.findings import comparable
from bench.sweep.panels import lines, tables
from bench.sweep.subsets import only
from bench.trial import Result, Trial
from bench.trial.presets import open_loop
from bench.units import nanoseconds
from protocols.clocks.mvcc.config import TOLERATED

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

KEYS, READS, LOAD_S = 4, 50.0, 6.0
"""Reads are per second, over all keys."""


def trial(max_offset_s: float, skew_s: float, think_s: float, writes: float) -> Trial:
    """``writes``: per second and key. Most clients are new, and so bring no timestamp that would correct a clock."""
    if writes <= 0:
        raise UsageError(f"writes {writes:g} is out of range: above 0, per second and key")
    rate = READS + KEYS * writes
    step = ClockJump(at=nanoseconds(1), target="n5", offset=-nanoseconds(skew_s))
    demand = "promised" if abs(skew_s) < max_offset_s else "any-skew"
    return open_loop(
        "mvcc",
        rate,
        network="zones",
        load_s=LOAD_S,
        warmup_s=think_s,
        clients=64,
        keys=KEYS,
        mix=(("read", READS / rate), ("write", 1 - READS / rate)),
        nodes=5,
        params={"max_offset_s": max_offset_s, "think_s": think_s, "retry_s": think_s + 0.1, "demand": demand},
        faults=(step,) if skew_s else (),
        liveness=nanoseconds(10),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Shares of the reads that restarted and that were stale; servers that shut down."""
    names = [mark.name for mark in record.marks if mark.at < result.spec.duration]
    restarted = names.count("read_restarted")
    return {
        "restarted": restarted / max(1, restarted + names.count("read_at_once")),
        "stale": result.figures.get("bounded-staleness.stale_share"),
        "dead": len({mark.node for mark in record.marks if mark.name == "clock_shutdown"}),
    }


def _smallest_safe(skew_s: float, rows: pd.DataFrame) -> float:
    """The smallest max offset that covers the skew and had no stale read and no shutdown; NaN if there is none."""
    harm = rows.groupby("max_offset_s")[["stale", "dead"]].max().sum(axis=1)
    return min((offset for offset in harm.index[harm == 0] if TOLERATED * offset > abs(skew_s)), default=np.nan)


def _when(think_s: float) -> str:
    return f"reads made after {shown(think_s, 's')}" if think_s else "reads made at once"


def conclude(result: SweepResult) -> Conclusion:
    """For each skew, the smallest max offset without a stale read or a shutdown, and what it costs."""
    df = comparable(result, "restarted")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    safe = {skew: _smallest_safe(skew, rows) for skew, rows in df.groupby("skew_s")}
    df = df.assign(safe_s=df["skew_s"].map(safe))
    worst = max(safe, key=abs)
    found = "no max offset tried is safe"
    if not np.isnan(safe[worst]):
        found = f"the smallest safe max offset tried is {shown(safe[worst], 's')}"
    answer = (
        f"Configure more than {1 / TOLERATED:g} times the largest difference between two clocks. "
        f"With a clock {shown(abs(worst), 's')} {'ahead' if worst < 0 else 'behind'}, {found}."
    )
    columns: dict[str, Column] = {"smallest safe max offset": statistic("safe_s", "s")}
    for think in df["think_s"].unique():
        columns[f"restarts of {_when(think)}"] = only(statistic("cost", "share", "mean"), think_s=think)
    costs = df.assign(cost=df["restarted"].where(df["max_offset_s"] == df["safe_s"]))
    table = compared(costs, "skew_s", columns, heading="one clock is behind by")
    details = [
        "A max offset is safe if it follows the rule and no trial had a stale read or a shutdown. Restarts are those "
        "at the smallest safe max offset; a dash means that none tried is safe."
    ]
    best = df[df["skew_s"] == df["skew_s"].min()]
    window = np.minimum(best["max_offset_s"], best["think_s"])
    best = best.assign(when=best["think_s"].map(_when), model=1 - np.exp(-best["writes"] * window))
    panels = [
        tables(df, "skew_s", "max_offset_s",
               {"stale reads [%]": lambda rows: 100 * rows["stale"].mean(),
                "servers shut down": lambda rows: rows["dead"].mean()},
               title="Too small a max offset", x_label="max offset", y_label="one clock is behind by", harm=True),
        lines(best, "max_offset_s", "restarted", by="when", model="model", title="Too large a max offset",
              caption="At the smallest skew.", scale=100.0, x_label="max offset [s]", y_label="reads that restart [%]",
              mean=True),
    ]  # fmt: skip
    return Conclusion(answer=answer, table=table, details=details, panels=panels)


sweep = Sweep(
    name="max-offset",
    question="Which max offset do I configure?",
    grid={
        "max_offset_s": [0.05, 0.1, 0.25, 0.5, 1.0],
        "skew_s": [0.01, 0.09, 0.3, 0.7],
        "think_s": [0.0, 0.5],
        "writes": [4.0],
    },
    trial=trial,
    measure=measure,
    seeds=5,
    metric="stale",
    conclude=conclude,
    axes={
        "max_offset_s": "Largest difference between clocks that the store assumes, in seconds. A server shuts down "
        "beyond 80% of it, and a larger one restarts more reads of long transactions.",
        "skew_s": "How far one server's clock steps back after 1 s, in seconds. A negative value steps it forward.",
        "think_s": "Time from a transaction's timestamp to its read, in seconds. A write within that "
        "time can restart the read.",
        "writes": "Writes per second to each of the 4 keys. More writes restart more reads.",
    },
    biases=("Where the skew exceeds the max offset, only causal order is demanded: stale reads are a metric there.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
