"""How many records should a Kafka transaction have?

Simulated, with ``kafka``. One producer runs transactions back to back on one partition. Each has a fixed cost,
so longer ones carry more records per second. A second producer, which uses no transactions, writes to the same
partition. A read_committed consumer sees its records only when the transaction that was open before them has ended.
"""

from __future__ import annotations

from math import ceil
from typing import TYPE_CHECKING

import numpy as np

from bench.checkers.object import offsets
from bench.errors import UsageError
from bench.history import OK
from bench.history.readers.columns import operations_of
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.trial import Result, Trial
from bench.units import nanoseconds
from bench.workload.spec import Call, Workload

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

BATCH, IN_FLIGHT = 10, 5
HOPS, FIXED = 4, 3.5
"""One-way delays of a replicated request; and the requests' worth that AddPartitions, EndTxn and markers cost."""
ELECTED_S = 1.2
"""By then every group is led by its first server."""
PROBES = 40
"""Records of the second producer."""


def cycle_s(records: int, delay_s: float) -> float:
    """The predicted seconds from one commit to the next."""
    return (ceil(records / (BATCH * IN_FLIGHT)) + FIXED) * HOPS * delay_s


def trial(records: int, delay_s: float) -> Trial:
    """All transactions are requested at once and queue at their producer; the consumer polls once a request time."""
    if not 1 <= records <= 100_000:
        raise UsageError(f"records {records} is out of range: 1 to 100000")
    if not 0.0005 <= delay_s <= 0.02:
        raise UsageError(f"delay_s {delay_s:g} is out of range: 0.0005 to 0.02 seconds")
    count = max(3, min(20, 3000 // records))
    begin, span = nanoseconds(ELECTED_S), nanoseconds(count * cycle_s(records, delay_s))
    end = begin + 3 * span // 2
    calls = []
    for first in range(PROBES, PROBES + count * records, records):
        written = tuple((0, value) for value in range(first, first + records))
        calls.append(Call(at=begin, client=0, function="transact", key=-1, argument=(written, "commit")))
    calls += [
        Call(at=begin + value * span // PROBES, client=1, function="produce", key=0, argument=value)
        for value in range(PROBES)
    ]
    calls += [Call(at=at, client=2, function="consume", key=0) for at in range(begin, end, nanoseconds(HOPS * delay_s))]
    return Trial(
        protocol="kafka",
        duration=end,
        network=Network(latency=Constant(nanoseconds(delay_s)), fifo=True),
        workload=Workload(clients=3, keys=1, kind="log", script=tuple(sorted(calls, key=lambda call: call.at))),
        params={"batch_records": BATCH, "in_flight": IN_FLIGHT, "backoff_s": delay_s, "operation_timeout_s": 600.0},
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Committed records a second, and how long the second producer's records took to reach the consumer."""
    load = [each for each in operations_of(record.history) if each.invoked < result.spec.duration]
    done = [each for each in load if each.function == "transact" and each.outcome == OK]
    if len(done) < 2:
        return dict.fromkeys(("records_per_second", "commit_interval_s", "visible_s"))
    interval_s = float(np.diff(sorted(each.completed for each in done)).mean()) / 1e9
    return {
        "records_per_second": len(done[0].result) / interval_s,
        "commit_interval_s": interval_s,
        "visible_s": offsets.check(load).figures.get("visible_s"),  # without the records of the liveness phase
    }


def conclude(result: SweepResult) -> Conclusion:
    """The shortest transaction with four fifths of the best throughput, and its price."""
    df = result.complete("records_per_second").dropna(subset="records_per_second")
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    rate = df.groupby("cell")["records_per_second"].transform("median")
    fast = df["records"].where(rate >= 0.8 * rate.groupby(df["delay_s"]).transform("max"))
    df = df.assign(
        model=[row.records / cycle_s(row.records, row.delay_s) for row in df.itertuples()],
        delay=[f"{1000 * each:g} ms one way" for each in df["delay_s"]],
        chosen=df["records"] == fast.groupby(df["delay_s"]).transform("min"),
    )
    chosen = df[df["chosen"]]
    least, most = chosen["records"].min(), chosen["records"].max()
    records = f"{least:,}" if least == most else f"{least:,} to {most:,}, depending on the delay"
    answer = (
        f"The fewest records per transaction that reach 80% of the best throughput are {records}. Another producer's "
        f"records then become visible after up to {shown(chosen.groupby('cell')['visible_s'].median().max(), 's')}."
    )
    columns = {
        "commit every": statistic("commit_interval_s", "s"),
        "records per second": statistic("records_per_second"),
        "predicted rate": statistic("model", source="computed"),
        "another producer is visible after": statistic("visible_s", "s"),
    }
    by_delay = df.sort_values("delay_s", kind="stable")
    table = compared(by_delay, ["records", "delay", "runtime"], columns, recommended={"chosen": True})
    panels = [
        lines(df, "records", "records_per_second", by="delay", model="model", title="Throughput of the producer",
              x_label="records per transaction", y_label="committed records per second", log_x=True),
        lines(df, "records", "visible_s", by="delay", title="Latency of another producer's records", scale=1000.0,
              x_label="records per transaction", y_label="until read_committed sees them [ms]", log_x=True),
    ]  # fmt: skip
    return Conclusion(answer=answer, table=table, panels=panels)


sweep = Sweep(
    name="transaction-length",
    question="How many records should a Kafka transaction have?",
    grid={"records": [1, 10, 100, 300, 1000, 3000], "delay_s": [0.001, 0.005]},
    trial=trial,
    measure=measure,
    seeds=5,
    metric="visible_s",
    axes={
        "records": "Number of records in each transaction, from 1 to 100,000. More records raise the throughput, and "
        "delay other producers' records for a read_committed consumer.",
        "delay_s": "One-way delay of a message, from 0.5 to 20 ms. A replicated request takes four such delays.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
