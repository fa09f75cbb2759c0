"""Can I order events by timestamp?

One store under four clocks. Clients append to lists and read several as of a timestamp, and checkers say which order
those snapshots keep. Max offset and epsilon are set to what the skew calls for.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import pandas as pd

from bench.network import Constant, Exponential, Network
from bench.network.latency import Mixture
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.findings import comparable, credited
from bench.sweep.panels import tables
from bench.trial import Trial
from bench.units import listed, nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from collections.abc import Callable

ORDERS = {
    "one order": "serializable",
    "session order": "strong-session-snapshot-isolation",
    "real-time order": "strict-serializable",
}
UNEVEN = Mixture(((0.8, Constant(200_000)), (0.2, Exponential(30_000_000))))
"""One message in five is slow, so that whole writes fit between the reads of one snapshot."""


def trial(clock: str, skew_s: float) -> Trial:
    """Each clock is off by up to the skew; nothing fails."""
    return Trial(
        protocol="mvcc",
        nodes=5,
        duration=nanoseconds(3),
        network=Network(latency=UNEVEN, client_latency=Constant(100_000), fifo=False),
        params={"clock": clock, "epsilon_s": skew_s, "max_offset_s": max(0.001, 2.5 * skew_s), "retry_s": 1.0},
        clock_offset=nanoseconds(skew_s),
        workload=Workload(kind="snapshots", clients=32, keys=5, rate=200.0),
        measure=tuple(ORDERS.values()),
    )


def broken(model: str) -> Callable[[pd.DataFrame], float]:
    """The percentage of some trials whose history is not found to satisfy the model."""
    return lambda rows: 100 * float((rows[f"holds.{model}"] != "valid").mean())


def conclude(result: SweepResult) -> Conclusion:
    """The orders that each clock kept in all its trials."""
    df = comparable(result, "p99_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    clocks: dict[str, list[str]] = {}
    for clock, rows in df.groupby("clock", sort=False):
        orders = [name for name, model in ORDERS.items() if not broken(model)(rows)]
        kept = "all three orders" if len(orders) == len(ORDERS) else listed(orders) or "no order"
        clocks.setdefault(kept, []).append(str(clock))
    said = credited((listed(names), f"kept {kept}") for kept, names in clocks.items())
    worst = df[df["skew_s"] == df["skew_s"].max()]
    worst = worst.assign(**{name: worst[f"holds.{model}"] != "valid" for name, model in ORDERS.items()})
    columns = {f"trials that broke {name}": share_of(name) for name in ORDERS} | {
        "p99 latency": statistic("p99_s", "s")
    }
    details = [
        f"{clock}, {skew * 1e3:g} ms: "
        + ", ".join(f"{name} broken in {broken(model)(rows):.0f}%" for name, model in ORDERS.items())
        + f" of trials; p99 {rows['p99_s'].median() * 1e3:.0f} ms."
        for (clock, skew), rows in df.groupby(["clock", "skew_s"], sort=False)
    ]
    skews = df["skew_s"].map(lambda skew: f", skew {shown(skew, 's')}")
    cases = [df.assign(case=name + skews, broke=df[f"holds.{model}"] != "valid") for name, model in ORDERS.items()]
    # Without the cells' numbers, the rows stay grouped by order.
    panel = tables(pd.concat(cases).assign(cell=0), "case", "clock",
                   {"trials that broke the order [%]": lambda rows: 100 * rows["broke"].mean()},
                   title="Trials that broke each order", y_label="order", harm=True)  # fmt: skip
    return Conclusion(
        answer=f"With clocks off by up to {shown(df['skew_s'].max(), 's')}, {said}. Only truetime promises real-time "
        "order, and both it and hlc assume a bound that covers the skew.",
        table=compared(worst, "clock", columns),
        details=["One order means serializable, and real-time order strict serializable.", *details],
        panels=[panel],
    )


sweep = Sweep(
    name="timestamp-order",
    question="Can I order events by timestamp?",
    grid={"clock": ["wall", "lamport", "hlc", "truetime"], "skew_s": [0.001, 0.015]},
    trial=trial,
    seeds=12,
    metric="p99_s",
    conclude=conclude,
    axes={
        "clock": "Where timestamps come from: the wall clock (wall), a logical counter (lamport), a hybrid of both "
        "(hlc), or an interval of uncertainty that each commit waits out (truetime).",
        "skew_s": "Largest error of a clock, in seconds. Two clocks can differ by twice as much; the max offset and "
        "epsilon are set to cover it.",
    },
    biases=("A trial without an anomaly proves nothing: protocols/clocks/README.md says what each clock promises.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
