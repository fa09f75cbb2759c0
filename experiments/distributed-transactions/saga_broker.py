"""Is a saga of events still faster than an orchestrated one when its events go through a broker?

Simulated: orders of 6 steps on four servers, 1 ms per message and 0.5 ms per sync. The broker is a delay, ``broker_s``,
on every message that goes through it: 1.5 ms is one more hop and one sync, and 4 ms adds a round trip to a replica
and that replica's sync; 0 is no broker. It never queues, batches or fails.
"""

from __future__ import annotations

from statistics import median
from typing import TYPE_CHECKING

from bench.errors import UsageError
from bench.history.readers.columns import operations_of
from bench.network import Constant, Network
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.panels import lines
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

STYLES = {"orchestrator": ("saga", ("Do", "Did", "Undo", "Undid")), "events": ("choreography", ("Happened",))}
"""The protocol, and its messages that go through the broker."""


def trial(style: str, broker_s: float) -> Trial:
    """Few orders at a time, so that hardly any waits for another's sync."""
    if not 0 <= broker_s <= 0.1:
        raise UsageError(f"broker_s {broker_s:g} is out of range: 0 to 0.1 seconds")
    protocol, brokered = STYLES[style]
    delays = tuple((message, Constant(nanoseconds(broker_s))) for message in brokered)
    return Trial(
        protocol=protocol,
        nodes=4,
        duration=nanoseconds(3),
        network=Network(latency=Constant(nanoseconds(0.001)), by_message=delays),
        service=ServiceTimes(message=5_000, byte=0.0, wakeup=0, fsync=500_000),
        params={"retry_s": 1.0},
        workload=Workload(
            kind="transactions", functions=(("order", 0.9), ("books", 0.1)), clients=10, rate=40.0, keys=100
        ),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The median latency of the orders that were sent."""
    sent = [each for each in operations_of(record.history) if each.function == "order" and each.result == "sent"]
    return {"order_s": median(each.completed - each.invoked for each in sent) / 1e9}


def conclude(result: SweepResult) -> Conclusion:
    """Both styles by the broker's delay."""
    df = result.complete("order_s")
    df = df.assign(broker_ms=1e3 * df["broker_s"])
    found = [
        f"{f'with a broker that adds {broker_ms:g} ms' if broker_ms else 'without a broker'}: "
        + ", ".join(f"{style} {1e3 * each.median():.1f} ms" for style, each in rows.groupby("style")["order_s"])
        for broker_ms, rows in df.groupby("broker_ms")
    ]
    panel = lines(
        df, "broker_ms", "order_s", by="style", scale=1e3, title="Latency of an order",
        x_label="delay that the broker adds per message [ms]", y_label="median latency of an order [ms]",
    )  # fmt: skip
    details = [
        "An orchestrator usually calls its services directly: compare events with a broker to an orchestrator without.",
        "Assumes 6 steps, 1 ms per message, 0.5 ms per sync, and a broker that only adds a constant delay.",
    ]
    return Conclusion(answer=f"The latency of an order {'; '.join(found)}.", details=details, panels=[panel])


sweep = Sweep(
    name="saga-broker",
    question="Is a saga of events still faster than an orchestrated one when its events go through a broker?",
    grid={"style": list(STYLES), "broker_s": [0.0, 0.0015, 0.004]},
    named=("style",),
    trial=trial,
    measure=measure,
    seeds=3,
    metric="order_s",
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
