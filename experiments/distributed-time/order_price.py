"""What do FIFO, causal and total order cost in messages, in latency, and when a member crashes?

Links take about 10 ms. In the part ``crash`` the sequencer or leader, or else any member, is down for two seconds.
"""

from __future__ import annotations

from statistics import median

from bench.faults.notation import parse_fault
from bench.network import Constant, Lognormal, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import ahead, alone, comparable, credited, filled
from bench.sweep.panels import lines, pairs
from bench.sweep.subsets import only
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import listed, nanoseconds
from bench.workload.spec import Workload

WEAK = {"fifo", "causal"}
"""The orders that are not total."""


def trial(part: str, order: str, nodes: int = 5) -> Trial:
    """Every member sends. Acknowledgements cost the same in each order, and are off where messages are counted."""
    calm = part == "calm"
    return Trial(
        protocol="broadcast",
        nodes=nodes,
        duration=nanoseconds(4),
        params={"order": order, "stability_s": 3600.0 if calm else 0.05},
        network=Network(latency=Lognormal(nanoseconds(0.01), 0.1), client_latency=Constant(0), fifo=True),
        workload=Workload(clients=nodes, rate=100.0),
        faults=() if calm else (parse_fault("crash leader at 1s for 2s"),),
    )


def delivery(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The median time from a broadcast to its last delivery."""
    sent: dict[str, int] = {}
    took: dict[str, int] = {}
    for event in record.emitted:
        name = event.fields["message"]
        took[name] = event.at - sent.setdefault(name, event.at)
    return {"everywhere_s": median(took.values()) / 1e9 if took else None}


def conclude(result: SweepResult) -> Conclusion:
    """Messages, latency and outage by order."""
    df = comparable(result, "everywhere_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    calm, crash = (df[df["part"] == part] for part in ("calm", "crash"))
    nodes = int(max(calm["nodes"], default=0))
    largest = calm[calm["nodes"] == nodes]
    panels = []
    if not calm.empty:
        times = {"at the sender": "p50_s", "at every member": "everywhere_s"}
        panels = [
            pairs(
                largest,
                "order",
                times,
                title=f"Latency, {nodes} members",
                x_label=f"time from broadcast to delivery, {nodes} members [ms]",
                scale=1e3,
            ),
            lines(
                calm,
                "nodes",
                "messages_per_operation",
                by="order",
                title="Messages by the size of the group",
                x_label="members",
                y_label="messages per broadcast",
            ),
        ]
    said = []
    for kind, orders in (("Without a total order", WEAK), ("Of the total orders", set(df["order"]) - WEAK)):
        quiet, crashed = (rows[rows["order"].isin(orders)] for rows in (largest, crash))
        merits = [
            (ahead(quiet, "order", "messages_per_operation"), "sent the fewest messages"),
            (ahead(quiet, "order", "everywhere_s"), "delivered soonest"),
            (ahead(crashed, "order", "unavailable_s"), "had the shortest outage after a crash"),
        ]
        if orders is WEAK and len(quiet):
            count = shown(quiet["messages_per_operation"].median())
            said.append(f"{kind}, a broadcast to {nodes} members takes {count} messages.")
        elif len(orders & set(df["order"])) > 1:
            said.append(f"{kind}, {credited(merits) or 'none is clearly ahead in these trials'}.")
    columns = {
        f"messages per broadcast, {nodes} members": only(statistic("messages_per_operation"), nodes=nodes),
        "delivered at the sender": only(statistic("p50_s", "s"), nodes=nodes),
        "delivered everywhere": only(statistic("everywhere_s", "s"), nodes=nodes),
        "outage if one of 5 members is down for 2 s": only(statistic("unavailable_s", "s"), part="crash"),
    }
    if not said:  # nothing to compare with
        outages = crash.groupby("order", sort=False)["unavailable_s"].median()
        each = listed([f"{shown(outage, 's')} with {order}" for order, outage in outages.items()])
        said.append(alone(df, "order") or f"A member that is down for 2 s causes an outage of {each}.")
    return Conclusion(answer=" ".join(said), table=filled(compared(df, "order", columns)), panels=panels)


sweep = Sweep(
    name="order-price",
    question="What do FIFO, causal and total order cost in messages, in latency, and when a member crashes?",
    grid={
        "part": ["calm", "crash"],
        "order": ["fifo", "causal", "sequencer", "timestamps", "consensus"],
        "nodes": [3, 5, 9],
    },
    parts={"calm": ["nodes"], "crash": []},
    named=["part", "order"],
    trial=trial,
    measure=delivery,
    seeds=5,
    metric="p50_s",
    conclude=conclude,
    axes={
        "part": "The scenario: no faults, to count messages and latency (calm), or one of 5 members is down for 2 s "
        "(crash). That member is the sequencer or leader if there is one.",
        "order": "The order of delivery: each sender's own (fifo), also after all causes (causal), or one total "
        "order. The total order comes from a fixed sequencer, from timestamps that all members agree on, or from "
        "consensus (Raft).",
        "nodes": "Number of members in the part 'calm'. Messages per broadcast grow in proportion to it.",
    },
    biases=("At 100 messages per second Raft hardly batches; under load its messages per broadcast fall.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
