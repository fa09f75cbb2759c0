"""What does a larger Raft cluster cost, and what does it gain?

The same load runs on one to nine servers, simulated and live. The cost is lower throughput and higher latency; the gain
is that more servers may be down at once.
"""

from __future__ import annotations

from statistics import median

from bench.sweep import Conclusion, Sweep, SweepResult
from bench.theory.quorums import kth_of_n
from bench.trial import Result, Trial
from bench.trial.presets import closed_loop
from bench.trial.record import RunRecord
from bench.units import plural

UP = 0.99
"""Of the time, one server: for the arithmetic."""


def trial(nodes: int) -> Trial:
    """32 clients, each with one operation under way; compare-and-sets, which all go through the log."""
    return closed_loop("raft", 32, nodes=nodes, network="lan", load_s=1.0, keys=256, mix="cas-only")


def measure(result: Result, _: RunRecord) -> dict[str, float | None]:
    """What the size gains, by arithmetic: servers are assumed to fail independently."""
    nodes = result.spec.nodes
    return {"may_be_down": (nodes - 1) // 2, "no_majority_share": 1 - kth_of_n(UP, nodes // 2 + 1, nodes)}


def conclude(result: SweepResult) -> Conclusion:
    """The projection from live trials to separate machines."""
    details = []
    for nodes in sorted({row.point["nodes"] for row in result.rows if row.result.runtime == "ray"}):
        live = [row.result for row in result.rows if row.result.runtime == "ray" and row.point["nodes"] == nodes]
        live = [each for each in live if each.trial == "complete" and each.projection is not None]
        if not live:
            continue
        costs = [max(each.costs.values(), key=lambda cost: cost.cpu_per_operation_s or 0.0) for each in live]
        cpu = median((cost.cpu_per_operation_s or 0.0) * 1e6 for cost in costs)
        sent = median(cost.bytes_sent / max(1, each.operations.ok) for cost, each in zip(costs, live, strict=True))
        syncs = median(cost.fsyncs_per_operation or 0.0 for cost in costs)
        rate = median(each.throughput_ops_s for each in live)
        projected = median(each.projection.cpu_ops_s for each in live if each.projection is not None)
        details.append(
            f"{plural(nodes, 'server')}, live: {rate:,.0f} operations/s on one machine; "
            f"the busiest server spends {cpu:.1f} us of CPU, {sent:,.0f} bytes and {syncs:.2f} syncs per operation, "
            f"and would saturate at {projected:,.0f} operations/s on a machine of its own."
        )
    return Conclusion(answer="", details=details)


sweep = Sweep(
    name="cluster_size",
    question="What does a larger Raft cluster cost, and what does it gain?",
    grid={"nodes": [1, 3, 5, 7, 9]},
    trial=trial,
    measure=measure,
    seeds=10,
    live=3,
    metric="throughput_ops_s",
    conclude=conclude,
    choose=("nodes",),
    want="may_be_down >= 1, then highest throughput",
    show=("p50_s", "no_majority_share"),
    titles={
        "may_be_down": "servers that may be down",
        "no_majority_share": f"time without a majority at {UP:.0%} uptime",
    },
    axes={
        "nodes": "Number of servers in the cluster. Every two more let one more be down, and cost the leader more "
        "messages.",
    },
    biases=(
        "Live servers share the cores of one machine, which also lowers their throughput as their number grows. The "
        "projection to separate machines is what the busiest server's CPU alone would allow.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
