"""Which query of an outbox skips no event and keeps their order, on a real PostgreSQL?

Orders for a few accounts go through NATS JetStream to a ledger. Nothing is killed: concurrency is enough.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.durations import FromFile
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.panels import lines
from bench.trial import Result, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from bench.trial.record import RunRecord


def trial(reads: str, poll_s: float, clients: int, transaction_s: float, duration_s: float) -> Trial:
    """A closed loop, so that as many transactions are open at a time on a slow machine as on a fast one."""
    return Trial(
        protocol="pgoutbox",
        runtime="ray",
        nodes=4,
        duration=nanoseconds(duration_s),
        params={"reads": reads, "poll_s": poll_s, "transaction_s": transaction_s, "batch": 1000},
        workload=Workload(kind="effects", clients=clients, keys=16),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float]:
    """The committed orders, and the shares of them that never arrived, or after a later one of their account."""
    figures = result.figures
    orders = figures["effects.effects"] + figures["effects.lost"]
    return {
        "orders": orders,
        "skipped": figures["effects.lost"] / orders,
        "reordered": figures["effects.reordered"] / orders,
    }


def conclude(result: SweepResult) -> Conclusion:
    """The worst of each query."""
    df = result.complete("skipped")
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    worst = df.groupby("reads")[["skipped", "reordered"]].max()
    each = (f"{reads} skips {row.skipped:.1%} and reorders {row.reordered:.1%}" for reads, row in worst.iterrows())
    panels = [
        lines(df, "poll_s", figure, by="reads", title=title, x_label="poll interval [s]", y_label=f"{figure} [%]",
              scale=100.0, log_x=True)
        for figure, title in (("skipped", "Events that never arrive"), ("reordered", "Events out of order"))
    ]  # fmt: skip
    return Conclusion(answer=f"At worst, {'; '.join(each)}.", panels=panels)


sweep = Sweep(
    name="outbox-queries",
    question="Which query of an outbox skips no event and keeps their order, on a real PostgreSQL?",
    grid={
        "reads": ["cursor", "xmin", "pending"],
        "poll_s": [0.02, 0.1, 1.0],
        "clients": [4],
        "transaction_s": [0.02],
        "duration_s": [10.0],
    },
    named=("reads",),
    trial=trial,
    measure=measure,
    seeds=0,
    live=1,
    metric="skipped",
    files={"transaction_s": FromFile("job", "mean")},
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
