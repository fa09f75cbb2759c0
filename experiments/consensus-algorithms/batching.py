"""What do batching and pipelining gain a Raft leader?

64 clients write while the leader puts more or fewer entries into a message, and sends either one message at a time or
up to 64 without waiting (section 10.2 of Ongaro's dissertation).
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from bench.network.presets import network as named
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines, one_world
from bench.sweep.subsets import only
from bench.trial import ServiceTimes, Trial
from bench.trial.presets import closed_loop
from bench.units import listed, nanoseconds

if TYPE_CHECKING:
    import pandas as pd

WINDOWS = {"one message at a time": 1, "pipelined": 64}


def trial(network: str, window: str, max_entries: int) -> Trial:
    """64 clients, each with one operation under way, over links that keep order, as TCP does."""
    return closed_loop(
        "raft",
        64,
        network=msgspec.structs.replace(named(network), fifo=True),
        liveness=nanoseconds(60),
        load_s=1.0 if network == "lan" else 3.0,
        warmup_s=0.2 if network == "lan" else 0.6,
        keys=256,
        mix="cas-only",
        params={
            "max_entries": max_entries,
            "max_in_flight": max_entries * WINDOWS[window],
            "election_timeout_s": (1.0, 2.0),
            # Each retry is another entry: clients that retry within a second would keep a slow log full for ever.
            "retry_s": 5.0,
            "operation_timeout_s": 60.0,
        },
        service=ServiceTimes(byte=0.0),
    )


def _gains(ends: pd.DataFrame) -> str:
    """What batches and the pipeline gain on the networks where each gains least."""
    rates = ends.groupby(["network", "window", "max_entries"])["throughput_ops_s"].median()
    least, most = ends["max_entries"].min(), ends["max_entries"].max()
    single, pipelined = WINDOWS
    gains = {
        network: (rates[network, single, most] / alone, rates[network, pipelined, least] / alone)
        for network in ends["network"].unique()
        if least < most
        and all((network, window, size) in rates for window in WINDOWS for size in (least, most))
        and (alone := rates[network, single, least]) > 0
    }
    if not gains:
        return f"The highest throughput is {rates.max():,.0f} operations per second."
    batches, pipeline = (min(each) for each in zip(*gains.values(), strict=True))
    return (
        f"Batches of {most} entries give at least {batches:.1f} times the throughput of the smallest messages sent one "
        f"at a time, and a pipeline alone at least {pipeline:.1f} times, on {listed(list(gains))}."
    )


def conclude(result: SweepResult) -> Conclusion:
    """Gains over one entry at a time."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    details = []
    for (network, runtime), rows in df.groupby(["network", "runtime"]):
        medians = rows.groupby(["window", "max_entries"])["throughput_ops_s"].median()
        for (window, size), rate in medians.items():
            details.append(
                f"{network}, {'live' if runtime == 'ray' else 'simulated'}, {window}, max_entries={size}: "
                f"{rate:,.0f} operations per second."
            )
    world = one_world(df)
    ends = world[world["max_entries"].isin([world["max_entries"].min(), world["max_entries"].max()])]
    sizes = sorted(world["max_entries"].unique())
    columns = {
        f"operations per second, batches of {size}": only(statistic("throughput_ops_s"), max_entries=size)
        for size in dict.fromkeys([sizes[0], *sizes[-3:]])
    }
    world = world.assign(setting=world["network"] + ", " + world["window"])
    return Conclusion(
        answer=f"{_gains(ends)} This assumes 64 clients, and links that keep order as TCP does.",
        table=compared(world, "setting", columns, heading="network and sending"),
        details=details,
        panels=[
            lines(world, "max_entries", "throughput_ops_s", by="setting", title="Batching and pipelining",
                  x_label="largest batch [entries per message]", y_label="operations per second", log_x=True,
                  log_y=True)
        ],
    )  # fmt: skip


sweep = Sweep(
    name="batching",
    question="What do batching and pipelining gain a Raft leader?",
    grid={"network": ["lan", "continent"], "window": list(WINDOWS), "max_entries": [1, 4, 16, 64]},
    trial=trial,
    seeds=5,
    live=0,
    metric="throughput_ops_s",
    conclude=conclude,
    axes={
        "network": "Network between the servers and clients, such as lan (one data centre) or continent (round trips "
        "of tens of milliseconds). `bench list networks` shows all.",
        "window": "How many messages the leader sends to a follower before the first is acknowledged: one (one "
        "message at a time) or up to 64 (pipelined).",
        "max_entries": "Largest number of log entries in one message. Larger batches share the cost of a message and "
        "of its round trip.",
    },
    biases=(
        "A simulated message costs 15 us however many entries it carries. A real one also has a cost per entry.",
        "Links keep order. Where messages overtake each other, a follower rejects those that come too early, which "
        "slows a pipeline of small messages.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
