"""An order, a payment and a stock live in three services: two-phase commit, a saga, or neither?

The same shop on four servers, one a service, and in one database. First what an order takes and what others see of it
before it is over; then many orders for few articles; then the payment service is down for two seconds.
"""

from __future__ import annotations

from statistics import mean
from typing import TYPE_CHECKING, Any

import numpy as np

from bench.faults.spec import Crash
from bench.history.history import OK
from bench.history.readers.columns import operations_of
from bench.network import Constant, Network
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.panels import lines, pairs
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

WAYS: dict[str, tuple[str, int, dict[str, Any]]] = {
    "one database": ("raft", 1, {}),
    "2PC": ("commit", 4, {}),
    "TCC": ("tcc", 4, {}),
    "saga": ("saga", 4, {}),
    "saga of events": ("choreography", 4, {}),
}
"""Protocol, servers and parameters."""
DELAY_S, FSYNC_S = 0.001, 0.0005
"""Of a message, and of a write to disk."""
DOWN_AT_S, DOWN_S, LATE_S = 2.0, 2.0, 0.5
"""The outage of the payment service; whoever waits longer than that was held up by it."""


def trial(part: str, way: str, duration_s: float, keys: int = 200) -> Trial:
    """200 orders a second and what belongs to them; or 30 clients, each with an order as soon as its last has ended."""
    protocol, servers, params = WAYS[way]
    load: dict[str, Any] = {"clients": 30, "kind": "transactions", "keys": keys}
    if part == "contention":
        duration_s /= 3  # at thousands of orders a second
        load["functions"] = (("order", 0.88), ("supply", 0.1), ("books", 0.02))
    else:
        load |= {"functions": (("order", 0.6), ("supply", 0.2), ("books", 0.2)), "rate": 330.0}
    faults = ()
    if part == "payment is down":
        duration_s = max(duration_s, DOWN_AT_S + DOWN_S + 2)
        down = "n1" if way == "one database" else "n2"
        faults = (Crash(at=nanoseconds(DOWN_AT_S), target=down, down=nanoseconds(DOWN_S)),)
    return Trial(
        protocol=protocol,
        nodes=servers,
        duration=nanoseconds(duration_s),
        warmup=nanoseconds(0.2),
        network=Network(latency=Constant(nanoseconds(DELAY_S))),
        service=ServiceTimes(message=5_000, byte=0.0, wakeup=0, fsync=nanoseconds(FSYNC_S)),
        params=params,
        workload=Workload(**load),
        faults=faults,
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """What orders took, which share of the readings saw half of one, and who was held up by the outage: orders, and new
    pieces for the stock, which nobody has to pay for."""
    spec = result.spec
    done = [each for each in operations_of(record.history) if each.outcome == OK]
    orders = [each for each in done if each.function == "order" and each.invoked >= spec.warmup]
    took = np.array([each.completed - each.invoked for each in orders]) / 1e9
    found: dict[str, float | None] = {
        "orders_s": len(orders) / ((spec.duration - spec.warmup) / 1e9),
        "order_p50_s": float(np.quantile(took, 0.5)),
        "order_p99_s": float(np.quantile(took, 0.99)),
        "refused": mean(each.result == "refused" for each in orders),
        "half_seen": result.figures.get("bank.wrong_reads", 0.0) / max(1.0, result.figures.get("bank.reads", 1.0)),
    }
    if spec.faults:
        for function in ("order", "supply"):
            begun = [
                each
                for each in operations_of(record.history)
                if each.function == function and DOWN_AT_S * 1e9 <= each.invoked < (DOWN_AT_S + DOWN_S - LATE_S) * 1e9
            ]
            found[f"{function}_held_up"] = mean(each.completed - each.invoked > LATE_S * 1e9 for each in begun)
    return found


def conclude(result: SweepResult) -> Conclusion:
    """What each way costs, and what it takes from others."""
    df = result.complete("order_p50_s")
    calm, crowded, down = (df[df["part"] == part] for part in PARTS)
    answers, details, panels = [], [], []
    if len(calm):
        each = calm.groupby("way", sort=False)[["order_p50_s", "half_seen", "messages_per_operation"]].median()
        answers.append("an order takes " + ", ".join(f"{1e3 * row.order_p50_s:.1f} ms ({way})"
                                                     for way, row in each.iterrows()))
        details += [f"{way}: {row.half_seen:.0%} of the readings saw half of an order." for way, row in each.iterrows()]
        panels.append(pairs(calm, "way", {"median": "order_p50_s", "p99": "order_p99_s"}, scale=1e3,
                            title="What an order takes", x_label="[ms]"))
        panels.append(pairs(calm, "way", {"": "half_seen"}, scale=100.0, x_label="readings [%]",
                            title="Readings that see half of an order"))
    if len(crowded):
        rates = crowded.groupby(["keys", "way"], sort=False)["orders_s"].median().unstack()
        least = rates.loc[rates.index.min()]
        answers.append(f"with {rates.index.min()} articles " + ", ".join(f"{rate:,.0f} orders/s ({way})"
                                                                         for way, rate in least.items()))
        shown: dict[str, Any] = {"by": "way", "log_x": True, "x_label": "buyers, and articles"}
        panels.append(lines(crowded, "keys", "orders_s", title="Many orders for few articles", y_label="orders/s",
                            **shown))
        panels.append(lines(crowded, "keys", "order_p99_s", title="The p99 of these orders", y_label="[ms]", scale=1e3,
                            log_y=True, **shown))
    if len(down):
        held = down.groupby("way", sort=False)[["order_held_up", "supply_held_up"]].mean()
        answers.append("while payments are down new stock waits too: " + ", ".join(
            f"{row.supply_held_up:.0%} ({way})" for way, row in held.iterrows()))
        panels.append(pairs(down, "way", {"orders": "order_held_up", "new stock": "supply_held_up"}, scale=100.0,
                            title="Held up while the payment service is down", x_label="held up [%]"))
    if not answers:
        return Conclusion(answer="No trial was complete.")
    details.append("The saga of events has no broker here. With one, see `bench sweep saga_broker`.")
    answer = "; ".join(answers)
    return Conclusion(answer=f"{answer[:1].upper()}{answer[1:]}.", details=details, panels=panels)  # fmt: skip


PARTS = {"calm": (), "contention": ("keys",), "payment is down": ()}
sweep = Sweep(
    name="order-payment-stock",
    question="An order, a payment and a stock live in three services: two-phase commit, a saga, or neither?",
    grid={"part": list(PARTS), "way": list(WAYS), "keys": [3, 10, 30, 100], "duration_s": [3.0]},
    parts=PARTS,
    named=("way",),
    live_where=lambda part, **_: part == "calm",
    trial=trial,
    measure=measure,
    seeds=3,
    metric="order_p50_s",
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
