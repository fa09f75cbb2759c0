"""Who should find the owner of a key: the client, any server, or a tier of proxies?

Four servers hold the data in every case, and proxies come on top of them. A node spends the same CPU time on each
message that it receives or sends, so a router that relays a request works twice as much for it as the owner does.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from bench.network import Lognormal, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import contenders
from bench.sweep.panels import lines, one_world, pairs
from bench.sweep.subsets import only
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.presets import PRESETS
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

SERVERS = 4
MESSAGE_S = 0.0001
READS = (("read", 0.998), ("write", 0.002))
"""Few writes, so that the CPU limits the throughput, and not the wait for the disk."""
WAYS: dict[str, dict[str, Any]] = {
    "client": {"routing": "client"},
    "any server": {"routing": "any"},
    "2 proxies": {"routing": "proxy", "proxies": 2},
    "8 proxies": {"routing": "proxy", "proxies": 8},
    "2 proxies, tables pushed": {"routing": "proxy", "proxies": 2, "refresh": "push"},
}
ROUTERS = {"client": "the client", "2 proxies, tables pushed": "2 proxies to which the tables are pushed"}
"""The ways whose names do not fit into a sentence."""
PARTS = {"moves": ("way", "moves_per_s", "clients", "rtt_s"), "saturation": ("way", "rtt_s")}


def trial(part: str, way: str, rtt_s: float, moves_per_s: float = 0.0, clients: int = 32) -> Trial:
    """1,000 operations per second while partitions move, 95% of them reads; or all the reads that 256 threads get."""
    saturated = part == "saturation"
    load: dict[str, Any] = {"rate": 1000.0, "mix": PRESETS["ycsb-b"]}
    if saturated:
        load = {"threads": 8, "mix": READS}
    return Trial(
        protocol="sharded",
        nodes=SERVERS + WAYS[way].get("proxies", 0),
        duration=nanoseconds(0.6 if saturated else 3),
        warmup=nanoseconds(0.2 if saturated else 1),
        network=Network(latency=Lognormal(nanoseconds(rtt_s / 2), 0.1)),
        service=ServiceTimes(message=nanoseconds(MESSAGE_S), byte=0.0, wakeup=0),
        params={**WAYS[way], "partitions": 32, "move_every_s": moves_per_s and 1 / moves_per_s, "retry_s": 1.0},
        workload=Workload(clients=clients, keys=1000, **load),
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Messages per operation, those of moves included, and redirects per operation after the warm-up."""
    start, end = result.spec.warmup, record.load_end
    redirects = sum(mark.name == "stale_route" and start <= mark.at < end for mark in record.marks)
    operations = int(((record.history.intended >= start) & (record.history.intended < end)).sum())
    answered = int((record.history.outcome == 0).sum())
    return {
        "all_messages": (result.messages.server + result.messages.client) / answered,
        "redirects": redirects / operations,
    }


def conclude(result: SweepResult) -> Conclusion:
    """What the extra hop costs, and what stale tables cost."""
    df = one_world(result.complete("all_messages", "redirects"))
    moving, full = (df[df["part"] == part] for part in PARTS)
    answers, columns, panels = [], {}, []
    if len(full):
        rates = full.groupby("way", sort=False)["throughput_ops_s"].median().rename(ROUTERS)
        answer = f"Routing by {rates.idxmax()} serves the most, {shown(rates.max())} reads per second"
        if len(others := rates.drop(rates.idxmax())):
            answer += (
                f"; the other ways reach {others.min() / rates.max():.0%} to {others.max() / rates.max():.0%} of that"
            )
        answers.append(
            contenders(full, "way", "throughput_ops_s", highest=True).claim(
                f"{answer} if every message costs the same CPU time.",
                f"the router that serves the most ({shown(rates.max())} reads per second)",
                lambda way: ROUTERS.get(way, way),
            )
        )
        columns["most reads per second"] = only(statistic("throughput_ops_s"), part="saturation")
        panels.append(pairs(full, "way", {"": "throughput_ops_s"}, title="Throughput of four data servers",
                            x_label="reads per second"))  # fmt: skip
    if len(moving):
        calm, busy = moving["moves_per_s"].min(), moving["moves_per_s"].max()
        stale = moving[moving["moves_per_s"] == busy].groupby("way", sort=False)["redirects"].median().rename(ROUTERS)
        answers.append(
            f"At {busy:g} moves per second, stale tables cost up to {shown(stale.max())} redirects per operation "
            f"with routing by {stale.idxmax()}, and {shown(stale.min())} with {stale.idxmin()}."
        )
        columns |= {
            "median latency": only(statistic("p50_s", "s"), part="moves", moves_per_s=calm),
            "messages per operation": only(statistic("all_messages"), part="moves", moves_per_s=calm),
            f"redirects per operation, {busy:g} moves/s": only(statistic("redirects"), part="moves", moves_per_s=busy),
            f"p99, {busy:g} moves/s": only(statistic("p99_s", "s"), part="moves", moves_per_s=busy),
        }
        for metric, title, label, scale in (
            ("redirects", "What stale routing tables cost", "redirects per 100 operations", 100.0),
            ("p99_s", "Tail latency while partitions move", "p99 latency [ms]", 1e3),
        ):
            panels.append(lines(moving, "moves_per_s", metric, by="way", title=title, y_label=label, scale=scale,
                                x_label="partitions moved per second, of 32"))  # fmt: skip
    if not answers:
        return Conclusion(answer="No trial was complete.")
    return Conclusion(answer=" ".join(answers), table=compared(df, "way", columns, heading="who routes"), panels=panels)


sweep = Sweep(
    name="routing",
    question="Who should route a request to its shard: the client, any server, or a tier of proxies?",
    grid={
        "part": list(PARTS),
        "way": list(WAYS),
        "moves_per_s": [0.0, 2.0, 5.0, 10.0],
        "clients": [32],
        "rtt_s": [0.001],
    },
    parts=PARTS,
    named=("way",),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="p50_s",
    conclude=conclude,
    axes={
        "part": "The experiment: moves runs a light load while partitions move, and saturation finds the highest "
        "throughput without moves.",
        "way": "Who finds the owner of a key: the client, any of the four data servers, or proxies that hold no data. "
        "A router learns of a move from a redirect, unless the coordinator pushes its tables.",
        "moves_per_s": "How many of the 32 partitions move to another server per second.",
        "clients": "Number of client processes. With routing by the client, each has a table of its own to keep fresh.",
        "rtt_s": "Round-trip time between any two nodes.",
    },
    biases=(
        "Every message costs 0.1 ms of CPU and a query costs nothing more. Where queries are expensive, routing takes "
        "a smaller share of the throughput.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
