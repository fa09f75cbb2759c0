"""How often should the relay of an outbox poll, for how many rows, and by which query?

First the lag against the load of the database; then the cap of a relay that sleeps even after a full batch; then the
events that ``id > last`` skips.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from bench.network import Constant, Network
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.panels import lines
from bench.theory.outbox import skipped_share
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

PARTS = {"lag": ("batch",), "cap": ("batch",), "skips": ("reads",)}


def trial(
    part: str,
    poll_s: float,
    rate: float,
    transaction_s: float,
    duration_s: float,
    batch: int = 10_000,
    reads: str = "pending",
) -> Trial:
    """Orders for so many accounts that hardly any waits for a lock."""
    if reads == "cursor":
        duration_s *= 5  # skips are rare
    params = {"poll_s": poll_s, "batch": batch, "reads": reads, "transaction_s": transaction_s, "drain": part != "cap"}
    return Trial(
        protocol="outbox",
        duration=nanoseconds(duration_s),
        liveness=nanoseconds(10 + 2 * poll_s * (1 + duration_s * rate / max(batch, 1))),  # for the backlog
        network=Network(latency=Constant(nanoseconds(0.0005))),
        service=ServiceTimes(message=5_000, byte=0.0, wakeup=0, fsync=nanoseconds(0.0005)),
        params=params,
        workload=Workload(kind="effects", clients=4, keys=1000, rate=rate),
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float]:
    """The lag, the relay's statements and rows a second during the load, and the share of orders that never arrive."""
    spec, figures = result.spec, result.figures
    statements = [mark for mark in record.marks if mark.name in ("polled", "marked") and 0 <= mark.at < spec.duration]
    published = sum(mark.fields["rows"] for mark in statements if mark.name == "marked")
    found = {
        "lag_s": figures["effects.lag_s"],
        "statement_rate": len(statements) / (spec.duration / 1e9),
        "publish_rate": published / (spec.duration / 1e9),
        "skipped": figures["effects.lost"] / figures["effects.requests"],
    }
    if spec.params["reads"] == "cursor":
        found["predicted"] = skipped_share(spec.params["transaction_s"], spec.workload.rate, spec.params["poll_s"])
    return found


def conclude(result: SweepResult) -> Conclusion:
    """The fastest and the slowest polling, in each part."""
    df = result.complete("lag_s")
    lag, cap, skips = (df[df["part"] == part] for part in PARTS)
    axis: dict[str, Any] = {"log_x": True, "x_label": "poll interval [s]"}
    answers, panels = [], []
    if len(lag):
        each = lag[lag["batch"] == lag["batch"].max()].groupby("poll_s")[["lag_s", "statement_rate"]].median()
        answers += [
            f"A poll every {poll:g} s: {1e3 * row.lag_s:.0f} ms of lag, {row.statement_rate:.0f} statements/s."
            for poll, row in each.iloc[[0, -1]].drop_duplicates().iterrows()
        ]
        panels.append(
            lines(
                lag,
                "poll_s",
                "lag_s",
                by="batch",
                title="From an order to its effect",
                y_label="mean lag [ms]",
                scale=1e3,
                log_y=True,
                **axis,
            )
        )
        panels.append(
            lines(
                lag,
                "poll_s",
                "statement_rate",
                by="batch",
                title="The relay's load on the database",
                y_label="statements/s",
                log_y=True,
                **axis,
            )
        )
    if len(cap):
        worst = cap.loc[cap["lag_s"].idxmax()]
        answers.append(
            f"A relay that sleeps {worst.poll_s:g} s after each batch of {worst.batch:g} publishes "
            f"{worst.publish_rate:.0f} of {worst.rate:g} events/s."
        )
        panels.append(
            lines(
                cap,
                "poll_s",
                "publish_rate",
                by="batch",
                title="A relay that sleeps after a full batch",
                y_label="published [events/s]",
                **axis,
            )
        )
    if len(skips):
        most = skips.groupby(["reads", "poll_s"])["skipped"].mean().groupby("reads").max()
        answers.append("Skipped at worst: " + ", ".join(f"{share:.1%} ({way})" for way, share in most.items()) + ".")
        panels.append(
            lines(
                skips,
                "poll_s",
                "skipped",
                by="reads",
                title="Events that are never published",
                y_label="skipped [%]",
                scale=100.0,
                mean=True,
                **axis,
            )
        )
    return Conclusion(answer=" ".join(answers) or "No trial was complete.", panels=panels)  # fmt: skip


sweep = Sweep(
    name="outbox-polling",
    question="How often should the relay of an outbox poll, for how many rows, and by which query?",
    grid={
        "part": list(PARTS),
        "poll_s": [0.01, 0.03, 0.1, 0.3, 1.0],
        "batch": [10, 500],
        "reads": ["cursor", "watermark", "pending"],
        "rate": [100.0],
        "transaction_s": [0.01],
        "duration_s": [20.0],
    },
    parts=PARTS,
    named=("reads",),
    trial=trial,
    measure=measure,
    seeds=3,
    metric="lag_s",
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
