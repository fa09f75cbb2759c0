"""What does a larger Raft cluster cost, and what does it gain?

The same load runs on one to nine servers, simulated and live. The cost is lower throughput and higher latency; the gain
is that more servers may be down at once.
"""

from __future__ import annotations

from statistics import median

from bench.results.answer import number
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import by_axis, one_world
from bench.theory.quorums import kth_of_n
from bench.trial import Trial
from bench.trial.presets import closed_loop
from bench.units import plural

UP = 0.99
"""Of the time, one server: for the arithmetic."""


def trial(nodes: int) -> Trial:
    """32 clients, each with one operation under way; compare-and-sets, which all go through the log."""
    return closed_loop("raft", 32, nodes=nodes, network="lan", load_s=1.0, keys=256, mix="cas-only")


def _no_majority(nodes: int) -> float:
    """The share of the time without a majority, if servers fail independently."""
    return 1 - kth_of_n(UP, nodes // 2 + 1, nodes)


def conclude(result: SweepResult) -> Conclusion:
    """The price of two more servers, and the projection from live trials."""
    df = result.frame()
    df = df[df["trial"] == "complete"]
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    details = []
    simulated = df[df["runtime"] == "sim"]
    for nodes, rows in simulated.groupby("nodes"):
        n = int(nodes)
        details.append(
            f"{plural(n, 'server')}, simulated: {rows['throughput_ops_s'].median():,.0f} operations/s, p50 "
            f"{rows['p50_s'].median() * 1e3:.2f} ms, {rows['messages_per_operation'].median():.2f} messages per "
            f"operation between servers; {(n - 1) // 2} may be down; with each up {UP:.0%} of the time a majority is "
            f"up {kth_of_n(UP, n // 2 + 1, n):.6%} of it."
        )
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
    world = one_world(df)
    rates = world.groupby("nodes")["throughput_ops_s"].median()
    chosen = min((nodes for nodes in rates.index if nodes >= 3), default=None)
    answer = (
        f"Choose {chosen} servers if one failure at a time is enough: it is the smallest size tried that survives one."
        if chosen
        else "No size tried survives the loss of a server, which takes three."
    )
    if len(rates) > 1 and rates.iloc[0] > 0:
        left = rates.iloc[-1] / rates.iloc[0]
        answer += (
            f" From {rates.index[0]} to {rates.index[-1]} servers throughput {'falls' if left < 1 else 'rises'} to "
            f"{left:.0%}{' in simulation' * bool(len(simulated))}."
        )
    columns = {
        "operations per second": statistic("throughput_ops_s"),
        "median latency": statistic("p50_s", "s"),
        "servers that may be down": lambda rows: number((rows["nodes"].iloc[0] - 1) // 2, "", "computed"),
        f"time without a majority, if each is up {UP:.0%}": lambda rows: number(
            _no_majority(int(rows["nodes"].iloc[0])), "share", "computed"
        ),
    }
    return Conclusion(
        answer=answer,
        table=compared(world, "nodes", columns, recommended={"nodes": chosen}, heading="servers"),
        details=details,
        panels=[
            by_axis(
                df,
                "nodes",
                "throughput_ops_s",
                title="Throughput by cluster size",
                x_label="servers",
                y_label="operations per second, 32 clients",
            ),
            by_axis(
                df,
                "nodes",
                "p50_s",
                title="Latency by cluster size",
                x_label="servers",
                y_label="median latency [ms]",
                scale=1e3,
            ),
        ],
    )


sweep = Sweep(
    name="cluster_size",
    question="What does a larger Raft cluster cost, and what does it gain?",
    grid={"nodes": [1, 3, 5, 7, 9]},
    trial=trial,
    seeds=10,
    live=3,
    metric="throughput_ops_s",
    conclude=conclude,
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
