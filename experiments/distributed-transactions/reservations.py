"""How long should goods be reserved for a buyer who is still thinking?

Simulated, with TCC. Buyers reserve goods, think, and then buy. Some leave without cancelling, and their goods are idle
until the reservation expires. A buyer who thinks for longer than the expiry loses the reservation.
"""

from __future__ import annotations

from math import exp, log
from typing import TYPE_CHECKING

from bench.history.history import OK
from bench.history.readers.columns import operations_of
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import comparable
from bench.sweep.panels import lines
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

RATE = 10.0
"""Orders per second."""


def predicted_idle(rate: float, abandons: float, expiry_s: float) -> float:
    """Reservations of buyers who have left.

    >>> predicted_idle(10, 0.3, 600)
    1800.0
    """
    return rate * abandons * expiry_s


def predicted_lost(think_s: float, expiry_s: float) -> float:
    """Share of the buyers who think longer than the reservation lasts.

    >>> round(predicted_lost(60, 300), 4)
    0.0067
    """
    return exp(-expiry_s / think_s)


def wanted_s(think_s: float, lost: float) -> float:
    """The expiry with which so few buyers lose their reservation.

    >>> round(wanted_s(60, 0.01))
    276
    """
    return think_s * log(1 / lost)


def trial(expiry_s: float, abandons: float, think_s: float, lasts: float) -> Trial:
    """Long enough for as many reservations to expire as are made, and then as long again ``lasts`` times."""
    return Trial(
        protocol="tcc",
        nodes=4,
        warmup=nanoseconds(expiry_s),
        duration=nanoseconds(expiry_s * (1 + lasts)),
        liveness=nanoseconds(3 * expiry_s + 20 * think_s),
        network=Network(latency=Constant(nanoseconds(0.001))),
        service=ServiceTimes(message=0, byte=0.0, wakeup=0),
        params={"basket": True, "expiry_s": expiry_s, "abandons": abandons, "think_s": think_s, "ask_again_s": 5.0,
                "operation_timeout_s": min(3600.0, 10 * expiry_s + 100 * think_s)},
        workload=Workload(clients=50, rate=RATE / 0.98, keys=1000, kind="transactions",
                          functions=(("order", 0.98), ("supply", 0.01), ("books", 0.01))),
        invariants=False,
    )  # fmt: skip


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Reservations that nobody wants any more, on average; buyers who came too late."""
    spec = result.spec
    left = {mark.fields["number"] for mark in record.marks if mark.name == "abandoned"}
    begun: dict[int, int] = {}
    idle = 0
    for mark in record.marks:
        if mark.name not in ("reserved", "closed") or mark.fields["service"] != "stock":
            continue
        number = mark.fields["number"]
        if mark.name == "reserved":
            begun[number] = mark.at
        elif number in left and number in begun:
            idle += max(0, min(mark.at, spec.duration) - max(begun.pop(number), spec.warmup))
    idle += sum(max(0, spec.duration - max(at, spec.warmup)) for number, at in begun.items() if number in left)
    orders = [each for each in operations_of(record.history) if each.function == "order" and each.outcome == OK
              and each.invoked >= spec.warmup]  # fmt: skip
    return {
        "idle": idle / (spec.duration - spec.warmup),
        "too_late": sum(each.result == "refused" for each in orders) / max(1, len(orders)),
    }


def conclude(result: SweepResult) -> Conclusion:
    """What an expiry costs on either side."""
    df = comparable(result, "idle")
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    df = df.assign(
        idle_model=[predicted_idle(RATE, row.abandons, row.expiry_s) for row in df.itertuples()],
        late_model=[predicted_lost(row.think_s, row.expiry_s) for row in df.itertuples()],
        leaving=[f"{100 * share:g}% of buyers leave" for share in df["abandons"]],
    )
    think = float(df["think_s"].max())
    columns = {
        "buyers whose reservation expires": statistic("too_late", "share", "mean"),
        "predicted share": statistic("late_model", "share", source="computed"),
        "idle reservations": statistic("idle", how="mean"),
        "predicted number": statistic("idle_model", source="computed"),
    }
    return Conclusion(
        answer=f"Reserve goods for {shown(wanted_s(think, 0.01), 's')}, so that only 1% of buyers come too late. "
        f"This is computed for think times that are exponentially distributed with a mean of {shown(think, 's')}.",
        table=compared(df, ["expiry_s", "think_s", "abandons"], columns),
        panels=[
            lines(df, "expiry_s", "too_late", by="leaving", model="late_model", scale=100.0, mean=True, log_x=True,
                  title="Buyers who come too late", x_label="a reservation expires after [s]",
                  y_label="buyers whose reservation expires [%]"),
            lines(df, "expiry_s", "idle", by="leaving", model="idle_model", mean=True,
                  title="Reservations of buyers who have left", x_label="a reservation expires after [s]",
                  y_label="idle reservations"),
        ],
    )  # fmt: skip


sweep = Sweep(
    name="reservations",
    question="How long should goods be reserved for a buyer who is still thinking?",
    grid={"expiry_s": [15.0, 30.0, 60.0, 120.0, 300.0], "abandons": [0.3], "think_s": [20.0], "lasts": [3.0]},
    live_where=lambda **_: False,
    trial=trial,
    measure=measure,
    seeds=5,
    metric="too_late",
    conclude=conclude,
    axes={
        "expiry_s": "Time after which a reservation expires, in seconds. A longer one loses fewer buyers and keeps "
        "more goods idle.",
        "abandons": "Share of buyers who leave without buying or cancelling, from 0 to 1. Their goods stay reserved "
        "until the expiry.",
        "think_s": "Mean time that a buyer takes between reserving and buying, in seconds. It is exponentially "
        "distributed.",
        "lasts": "Length of the measured part of a trial, in multiples of the expiry. A longer trial gives more "
        "precise averages.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
