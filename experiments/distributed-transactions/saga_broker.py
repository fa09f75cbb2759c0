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
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import ahead, comparable, contenders
from bench.sweep.panels import lines
from bench.sweep.subsets import only
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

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


def _finding(df: pd.DataFrame) -> str:
    """Up to which delay events beat direct calls; without both, the faster style at the longest delay."""
    direct = df[(df["style"] == "orchestrator") & (df["broker_s"] == 0)]
    events = df[df["style"] == "events"].groupby("broker_s")
    if direct.empty or not len(events):
        rows = df[df["broker_s"] == df["broker_s"].max()]
        winner = ahead(rows, "style", "order_s") or "no style is clearly ahead"
        return (
            f"With a broker that adds {shown(df['broker_s'].max(), 's')}, the lowest latency of an order is "
            f"{shown(rows.groupby('style')['order_s'].median().min(), 's')} ({winner})"
        )
    pairs = {broker_s: df.loc[direct.index.union(own.index)] for broker_s, own in events}
    winners = {broker_s: contenders(pair, "style", "order_s").winner for broker_s, pair in pairs.items()}
    faster = [broker_s for broker_s, style in winners.items() if style == "events"]
    slower = [broker_s for broker_s, style in winners.items() if style == "orchestrator"]
    found = []
    if len(faster):
        found.append(
            f"faster with a broker that adds {shown(max(faster), 's')}" if max(faster) else "faster without a broker"
        )
    if len(slower):
        found.append(f"slower with a broker that adds {shown(min(slower), 's')}")
    found = found or ["neither clearly faster nor clearly slower in these trials"]
    return f"Compared with an orchestrator that calls its services directly, events are {', and '.join(found)}"


def conclude(result: SweepResult) -> Conclusion:
    """Both styles by the broker's delay."""
    df = comparable(result, "order_s")
    df = df.assign(broker_ms=1e3 * df["broker_s"])
    columns = {f"latency, {style}": only(statistic("order_s", "s"), style=style) for style in df["style"].unique()}
    panel = lines(
        df, "broker_ms", "order_s", by="style", scale=1e3, title="Latency of an order",
        x_label="delay that the broker adds per message [ms]", y_label="median latency of an order [ms]",
    )  # fmt: skip
    details = [
        "An orchestrator can call its services directly, so compare events with a broker to an orchestrator without.",
        "Assumes 6 steps, 1 ms per message, 0.5 ms per sync, and a broker that only adds a constant delay.",
    ]
    table = compared(df, "broker_s", columns, heading="the broker adds")
    answer = f"{_finding(df)}. This assumes a broker that never queues or fails."
    return Conclusion(answer=answer, table=table, details=details, panels=[panel])


sweep = Sweep(
    name="saga-broker",
    question="Is a saga of events still faster than an orchestrated one when its events go through a broker?",
    grid={"style": list(STYLES), "broker_s": [0.0, 0.0015, 0.004]},
    named=("style",),
    trial=trial,
    measure=measure,
    seeds=10,
    metric="order_s",
    conclude=conclude,
    axes={
        "style": "Who directs the saga: one server that sends commands (orchestrator), or the services, which notify "
        "each other (events).",
        "broker_s": "Delay that the broker adds to each command or event, in seconds, at most 0.1. With 0 there is "
        "no broker.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
