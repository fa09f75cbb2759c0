"""An order, a payment and a stock live in three services: two-phase commit, a saga, or neither?

The same shop runs on four servers, one per service, and in one database. The first part measures the latency of an
order and what others see before it ends. In the second, many orders compete for few articles. In the third, the payment
service is down for two seconds.
"""

from __future__ import annotations

from statistics import mean
from typing import TYPE_CHECKING, Any

import numpy as np

from bench.faults.spec import Crash
from bench.history.history import OK
from bench.history.readers.columns import operations_of
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.results.grid import listed
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import ahead, alone, comparable, credited, filled
from bench.sweep.panels import lines, pairs
from bench.sweep.subsets import only
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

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
    reads = [(each.invoked, sum(dict(each.result).values())) for each in done if each.function == "read"]
    settled = max(reads, default=(0, 0))[1]  # the last read follows the load, when no order is under way
    totals = [total for invoked, total in reads if invoked < spec.duration]
    found: dict[str, float | None] = {
        "orders_s": len(orders) / ((spec.duration - spec.warmup) / 1e9),
        "order_p50_s": float(np.quantile(took, 0.5)),
        "order_p99_s": float(np.quantile(took, 0.99)),
        "refused": mean(each.result == "refused" for each in orders),
        "half_seen": mean(total != settled for total in totals) if totals else 0.0,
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


def _merits(calm: pd.DataFrame, crowded: pd.DataFrame, down: pd.DataFrame) -> str:
    """What each of these ways did best, as clauses. The outage is mentioned only if nothing else was run."""
    seen = calm.groupby("way", sort=False)["half_seen"].max()
    merits = [
        (ahead(calm, "way", "order_p50_s"), "had the lowest latency"),
        (listed(list(seen.index[seen == 0])), "never showed half an order"),
        (ahead(crowded, "way", "orders_s", highest=True), "completed the most orders under contention"),
    ]
    outage = [(ahead(down, "way", "supply_held_up"), "delayed the least new stock while payments were down")]
    return credited(merits) or credited(outage) or "none is clearly ahead in these trials"


def conclude(result: SweepResult) -> Conclusion:
    """What each way costs, and what it takes from others."""
    df = comparable(result, "order_p50_s", "half_seen", "orders_s", "supply_held_up")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    calm, crowded, down = (df[df["part"] == part] for part in PARTS)
    fewest = min(crowded["keys"], default=0)
    parts = [calm, crowded[crowded["keys"] == fewest], down]
    database = calm["way"].nunique() > 1 and ahead(calm, "way", "order_p50_s") == "one database"
    if database:
        took = shown(calm[calm["way"] == "one database"]["order_p50_s"].median(), "s")
        others = _merits(*(rows[rows["way"] != "one database"] for rows in parts))
        answer = f"Keep the data in one database if you can: an order takes {took} there."
        answer += f" Across services, {others}." if df["way"].nunique() > 2 else ""
    else:
        answer = alone(df, "way") or f"Of the designs tried, {_merits(*parts)}."
    columns = {
        "median latency": only(statistic("order_p50_s", "s"), part="calm"),
        "reads that see half an order": only(statistic("half_seen", "share"), part="calm"),
        f"orders per second on {fewest} articles": only(statistic("orders_s"), part="contention", keys=fewest),
        "new stock delayed by a payment outage": statistic("supply_held_up", "share", "mean"),
    }
    table = compared(df, "way", columns, recommended={"way": "one database"} if database else None, heading="design")
    panels = []
    if len(crowded):
        label = "articles that the orders are spread over"
        style: dict[str, Any] = {"by": "way", "log_x": True, "log_y": True, "from_zero": False, "x_label": label}
        panels += [
            lines(crowded, "keys", "orders_s", title="Throughput of 30 clients by the number of articles",
                  y_label="orders per second", **style),
            lines(crowded, "keys", "order_p99_s", title="The p99 latency of these orders", y_label="p99 latency [ms]",
                  scale=1e3, **style),
        ]  # fmt: skip
    if len(calm):
        panels += [
            pairs(calm, "way", {"median": "order_p50_s", "p99": "order_p99_s"}, scale=1e3,
                  title="Latency of an order", x_label="latency [ms]"),
            pairs(calm, "way", {"": "half_seen"}, scale=100.0, x_label="reads that see half of an order [%]",
                  title="Reads that see half of an order"),
        ]  # fmt: skip
    if len(down):
        held = {"orders": "order_held_up", "new stock": "supply_held_up"}
        title = "Delayed while the payment service is down"
        label = "requests delayed while the payment service is down [%]"
        panels.append(pairs(down, "way", held, scale=100.0, title=title, x_label=label))
    details = [
        "Assumes 1 ms per message and 0.5 ms per sync. With one database, the outage takes the whole database down.",
        "The saga of events has no broker here. With one, see `bench sweep saga_broker`.",
    ]
    return Conclusion(answer=answer, table=filled(table), details=details, panels=panels)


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
    seeds=5,
    metric="order_p50_s",
    conclude=conclude,
    axes={
        "part": "The scenario: 200 orders per second that rarely meet (calm), 30 clients that order few articles as "
        "fast as they can (contention), or the calm load with the payment service down for 2 s (payment is down).",
        "way": "The design: one database, two-phase commit (2PC), reservations that are confirmed or cancelled "
        "(TCC), a saga with an orchestrator (saga), or one whose services notify each other (saga of events).",
        "keys": "Number of articles, and of buyers, in the part 'contention'. With fewer, more orders wait for the "
        "same locks.",
        "duration_s": "Length of the load in each trial, in seconds. The part 'contention' runs a third of it, and "
        "'payment is down' at least 6 s.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
