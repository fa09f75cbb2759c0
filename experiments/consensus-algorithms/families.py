"""What do the consensus protocols cost at the same load?

Each protocol has enough servers to survive the loss of one. The sweep measures the delays and messages of a write, the
throughput in one data centre, the latency across three continents, and the outage after the leader is killed.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec
import numpy as np

from bench.faults.spec import Crash
from bench.history import OK
from bench.network import Constant, Network
from bench.results.answer import Choice, Comparison, number, shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.findings import contenders
from bench.sweep.panels import pairs
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import closed_loop, open_loop
from bench.units import listed, nanoseconds

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

DELAY = 1_000_000
"""ns one way, where delays are counted."""
FREE = ServiceTimes(message=0, byte=0.0, fsync=0, wakeup=0)


class Way(msgspec.Struct, frozen=True):
    """A protocol in one configuration.

    Attributes:
        protocol: its name; ``params``: what is not as by default.
        far: parameters for delays of up to 140 ms.
        nodes: that survive the loss of one.
        victim: who is killed.
    """

    protocol: str
    params: dict[str, Any] = {}
    far: dict[str, Any] = {}
    nodes: int = 3
    victim: str = "leader"


RANGE, FAR = (0.15, 0.3), (1.0, 2.0)
WAYS = {
    "Raft": Way("raft", {"election_timeout_s": RANGE}, {"election_timeout_s": FAR, "retry_s": 2.0}),
    "Multi-Paxos": Way("paxos", {"election_timeout_s": RANGE}, {"election_timeout_s": FAR, "retry_s": 2.0}),
    "basic Paxos": Way(
        "paxos",
        {"mode": "basic", "election_timeout_s": RANGE},
        {"mode": "basic", "election_timeout_s": FAR, "retry_s": 2.0},
    ),
    "Viewstamped R.": Way("vr", {"view_timeout_s": RANGE}, {"view_timeout_s": FAR, "retry_s": 2.0}),
    "Zab": Way("zab", {"timeout_s": RANGE}, {"timeout_s": FAR, "retry_s": 2.0}),
    "EPaxos": Way("epaxos", {}, {"recovery_s": 2.0, "retry_s": 2.0}, victim="n1"),
    "PBFT": Way("pbft", {"view_timeout_s": 0.225}, {"view_timeout_s": 2.0, "retry_s": 2.0}, nodes=4),
}
"""PBFT's timeout is no range: it has the mean of the others'. EPaxos has no leader: any server is killed."""
SETTINGS = ("one client", "64 clients", "five regions", "leader killed")


def trial(family: str, setting: str) -> Trial:
    """Operations that all change something: of one client where every message takes the same time and nothing else any;
    of 64 in one data centre; of one in each of five regions, with round trips as on EC2 in 2013; at 400/s while the
    server that leads is killed."""
    way = WAYS[family]
    common: dict[str, Any] = {"nodes": way.nodes, "params": way.params}
    if setting == "64 clients":
        return closed_loop(way.protocol, 64, network="lan", load_s=0.6, mix="cas-only", **common)
    if setting == "leader killed":
        crash = Crash(at=nanoseconds(1), target=way.victim, down=nanoseconds(2))
        return open_loop(way.protocol, 400.0, network="lan", load_s=4.0, mix="cas-only", faults=(crash,), **common)
    if setting == "one client":
        line = Network(latency=Constant(DELAY))
        return closed_loop(
            way.protocol, 1, network=line, load_s=2.0, warmup_s=1.0, keys=4, mix="cas-only", service=FREE, **common
        )
    return closed_loop(
        way.protocol,
        5,
        network="ec2-2013",
        load_s=10.0,
        warmup_s=3.0,
        keys=50,
        mix="cas-only",
        nodes=5,
        params=way.far,
        liveness=nanoseconds(30),
        service=ServiceTimes(fsync=100_000, byte=0.0),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The mean over clients of the median time of their changes."""
    history = record.history
    counted = (history.outcome == OK) & (history.invoked >= result.spec.warmup)
    times = [(history.completed - history.invoked)[counted & (history.client == c)] for c in set(history.client)]
    medians = [float(np.median(each)) for each in times if len(each)]
    return {"clients_s": sum(medians) / len(medians) / 1e9 if medians else None}


COLUMNS = {
    "one-way delays per write": ("one client", "p50_s", 1e9 / DELAY, ""),
    "server messages per write": ("one client", "messages_per_operation", 1.0, ""),
    "writes per second": ("64 clients", "throughput_ops_s", 1.0, ""),
    "latency in five regions": ("five regions", "clients_s", 1.0, "s"),
    "outage after a crash": ("leader killed", "unavailable_s", 1.0, "s"),
}
"""Heading -> the setting, the metric, its scale and its unit."""


def _answer(df: pd.DataFrame, medians: dict[str, pd.Series[float]]) -> str:
    """The range of each cost with the protocols at its ends, and what a crash does."""

    def at(name: str, how: str) -> str:
        (setting, column, _, unit), value = COLUMNS[name], medians[name].agg(how)
        if setting == "one client":  # these are counts, which need no test
            alike = listed(list(medians[name].index[abs(medians[name] - value) <= 0.01 * value]))
        else:
            alike = contenders(df[df["setting"] == setting], "family", column, highest=how == "max").text()
        return f"{shown(value, unit)} ({alike})"

    def span(name: str) -> str:
        return " to ".join(dict.fromkeys(at(name, how) for how in ("min", "max")))

    clauses = {
        "writes per second": "throughput in one data centre is {} writes per second",
        "latency in five regions": "a write across five regions takes {}",
    }
    if not clauses.keys() & medians.keys():
        clauses = {"one-way delays per write": "a write takes {} one-way delays"}
    costs = ", and ".join(text.format(span(name)) for name, text in clauses.items() if name in medians)
    told = [f"{costs[:1].upper()}{costs[1:]}."] * bool(costs)
    if (outages := medians.get("outage after a crash")) is not None:
        stopped, spared = outages[outages > 0], listed(list(outages.index[outages == 0]))
        ends = " to ".join(dict.fromkeys(shown(stopped.agg(how), "s") for how in ("min", "max")))
        but = f", except with {spared}" * bool(spared)
        told.append(f"A crash stops writes for {ends}{but}." if len(stopped) else "A crash does not stop writes.")
    return " ".join(told) or "No trial was complete."


def conclude(result: SweepResult) -> Conclusion:
    """Medians by protocol."""
    df = result.complete("clients_s")
    medians, panels = {}, []
    for name, (setting, column, scale, unit) in COLUMNS.items():
        rows = df[df["setting"] == setting].dropna(subset=column)
        if rows.empty:
            continue
        medians[name] = rows.groupby("family", sort=False)[column].median() * scale
        label, scale = (f"{name} [ms]", 1e3) if unit else (name, scale)
        title = f"{name.capitalize()} ({setting})"
        panels.append(pairs(rows, "family", {"": column}, title=title, x_label=label, scale=scale))
    choices = [
        Choice(
            family, tuple(number(of.get(family, np.nan), COLUMNS[name][3], "simulated") for name, of in medians.items())
        )
        for family in df["family"].unique()
    ]
    return Conclusion(
        answer=_answer(df, medians),
        table=Comparison(tuple(medians), tuple(choices), "protocol"),
        panels=panels[3:] + panels[:3],  # the protocols differ most in the last two
    )


sweep = Sweep(
    name="consensus-families",
    question="What do the consensus protocols cost at the same load?",
    grid={"family": list(WAYS), "setting": list(SETTINGS)},
    named=("setting",),
    enough=lambda family, setting: {"one client": 2, "64 clients": 5}.get(setting),  # little is left to chance
    trial=trial,
    measure=measure,
    seeds=30,
    metric="p50_s",
    conclude=conclude,
    axes={
        "family": "The protocol, with as many servers as it needs to survive the loss of one.",
        "setting": "The load: one client (counts delays and messages), 64 clients in one data centre (throughput), "
        "one client in each of five regions (latency), or 400 writes per second while the leader is killed (outage).",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
