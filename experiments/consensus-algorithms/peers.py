"""How does this project's Raft compare with real servers under the same load and faults?

The first part measures throughput and latency with 1 to 256 clients that mostly write. In the second, the leader is
killed or cut off, at each system's default election timeout and at 1 s. Every history is checked. The real servers do
much more than a replicated log, and those that are not installed are left out.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from bench.faults.spec import Crash, Partition
from bench.results.answer import Metric, Source, number, words
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import Column, compared
from bench.sweep.panels import lines, pairs
from bench.systems.registry import description_of
from bench.trial import Trial
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

PEERS = ("etcd", "pysyncobj", "zookeeper", "postgres")
LACKING = {name: reason for name in PEERS if (reason := description_of(name).missing())}
INSTALLED = [name for name in PEERS if name not in LACKING]
ONE = ("postgres",)
"""A single server: nobody takes over, and nobody can be cut off from it."""
APART = ("raft", "etcd", "pysyncobj", "zookeeper")
"""Whose members can be cut off from each other."""
OWN: Mapping[str, Mapping[str, Any]] = {"pysyncobj": {"election_timeout_s": 0.4}}
"""Election timeouts as the system itself has them, where its adapter begins with another."""
COMMON_S = 1.0
CONNECTIONS = 4
"""Clients, where many loops of ours share them and their messages."""
LOOPS = 16
"""While a fault strikes."""
FAULT_AT_S, LENGTH_S, AFTER_S = 2.0, 4.0, 3.0
CURVE_S = 3.0
MIX = (("read", 0.05), ("write", 0.95))
"""A few reads, without which nothing could be judged."""


def settings(system: str, timeout: str) -> Mapping[str, Any]:
    """Parameters for an election timeout: the system's own, or that of all."""
    if system in ONE:  # each operation is one statement on one row: a stricter level would only refuse more of them
        return {"isolation": "read committed"}
    if timeout == "own":
        return OWN.get(system, {})
    ours = {"election_timeout_s": (COMMON_S, 2 * COMMON_S), "heartbeat_s": COMMON_S / 10}
    return ours if system.startswith("raft") else {"election_timeout_s": COMMON_S}


def trial(system: str, clients: int, fault: str, timeout: str) -> Trial:
    """A load of some seconds; with a fault, of the leader."""
    shares = system == "raft-shared"
    protocol = "raft" if shares else system
    strikes = {
        "none": (),
        "crash": (Crash(at=nanoseconds(FAULT_AT_S), target="leader", down=nanoseconds(LENGTH_S)),),
        "partition": (
            Partition(
                at=nanoseconds(FAULT_AT_S),
                shape="isolate",
                target="leader",
                length=nanoseconds(LENGTH_S),
                clients="random",
            ),
        ),
    }[fault]
    return Trial(
        protocol=protocol,
        nodes=1 if system in ONE else 3,
        params={**settings(system, timeout), **({"max_batch": 1024} if shares else {})},
        duration=nanoseconds(FAULT_AT_S + LENGTH_S + AFTER_S if strikes else CURVE_S),
        faults=strikes,
        workload=Workload(
            clients=CONNECTIONS if shares else clients,
            threads=max(1, clients // CONNECTIONS) if shares else 1,
            keys=16,
            mix=MIX,
        ),
    )


def where(system: str, clients: int, fault: str, timeout: str) -> bool:
    """Curves without a fault; faults under one load, where they can be."""
    if fault == "none":
        return timeout == "1s" and (system != "raft-shared" or clients >= 2 * CONNECTIONS)
    if clients != LOOPS or system == "raft-shared" or (system in ONE and timeout == "own"):
        return False
    return fault == "crash" or system in APART


def conclude(result: SweepResult) -> Conclusion:
    """Ratios of throughput, and how long nobody wrote."""
    frame = result.frame()
    frame = frame[frame["trial"] == "complete"]
    if frame.empty:
        return Conclusion(answer="No trial was complete.")
    curves = frame[frame["fault"] == "none"]
    rates = curves.groupby(["system", "clients"])["throughput_ops_s"].median()
    ratios = [f"{ratio(rates, 'raft', name)} {name}'s" for name in dict.fromkeys(curves["system"]) if name in INSTALLED]
    struck = frame[frame["fault"] != "none"]
    censored = struck["unavailable_censored"].astype(bool)
    struck = struck.assign(silent_s=struck["unavailable_s"].mask(censored, math.inf))
    silences = [f"{name} is unavailable for {silence(group)}." for name, group in struck.groupby("system", sort=False)]
    valid = int((frame["verdict"] == "valid").sum())
    panels = (curve_panels(curves) if len(curves) else []) + ([silence_panel(struck)] if len(struck) else [])
    if ratios and "raft" in rates:
        silences.insert(0, f"Operations per second of our Raft: {'; '.join(ratios)}.")
    columns: dict[str, Column] = {}
    if len(curves):
        columns["peak operations per second"] = _best("throughput_ops_s", "max", "")
        columns["lowest median latency"] = _best("p50_s", "min", "s")
    timeout = "1s" if "1s" in set(struck["timeout"]) else "own"
    for fault in struck["fault"].unique():
        columns[f"outage after a {fault}, {timeout.replace('1s', '1 s')} timeout"] = _outage(struck, fault, timeout)
    return Conclusion(
        answer=_answer(rates, struck),
        table=compared(frame.sort_values("cell", kind="stable"), "system", columns),
        details=[*silences, f"{valid} of {plural(len(frame), 'history')} are valid."],
        panels=panels,
    )


def _answer(rates: pd.Series[float], struck: pd.DataFrame) -> str:
    """Our Raft against the first system that has the same loads; else the fastest, or the first to recover."""
    names = list(rates.index.unique("system"))
    ours = set(rates["raft"].index) if "raft" in names else set()
    for peer in PEERS:
        if peer in names and ours & set(rates[peer].index):
            return (
                f"Our Raft reaches {ratio(rates, 'raft', peer)} the throughput of {peer}, depending on the load. "
                f"It is a bare replicated log in Python, while {peer} also has {description_of(peer).does_more}."
            )
    if len(rates):
        return f"The highest throughput is {rates.max():,.0f} operations per second."
    worst = struck.groupby(["system", "fault", "timeout"])["silent_s"].median().groupby("system").max()
    if not math.isfinite(worst.min()):
        return "Under some fault, every system had not recovered when the load ended."
    return f"A system needs at least {worst.min():.2f} s to recover from its worst fault."


def _best(metric: str, how: str, unit: str) -> Column:
    """The best, over the numbers of clients, of a metric's median without faults."""

    def cell(rows: pd.DataFrame) -> Metric:
        medians = rows[rows["fault"] == "none"].groupby("clients")[metric].median()
        return number(medians.agg(how), unit, _source(rows)) if len(medians) else words("-")

    return cell


def _outage(struck: pd.DataFrame, fault: str, timeout: str) -> Column:
    def cell(rows: pd.DataFrame) -> Metric:
        mine = struck[struck.index.isin(rows.index) & (struck["fault"] == fault) & (struck["timeout"] == timeout)]
        middle = mine["silent_s"].median()
        if math.isfinite(middle):
            return number(middle, "s", _source(mine))
        return words("longer than observed" if len(mine) else "-")

    return cell


def _source(rows: pd.DataFrame) -> Source:
    return "simulated" if (rows["runtime"] == "sim").any() else "measured"


def ratio(rates: pd.Series[float], one: str, other: str) -> str:
    """The range of one's rate over the other's, over numbers of clients."""
    both = [clients for name, clients in rates.index if name == other and (one, clients) in rates]
    found = [rates[one, clients] / rates[other, clients] for clients in both]
    return f"{min(found):.1f} to {max(found):.1f} times" if found else "nothing to compare with"


def silence(group: pd.DataFrame) -> str:
    """Medians by fault and timeout, in words."""
    found = []
    for (fault, timeout), trials in group.groupby(["fault", "timeout"], sort=False):
        middle = float(trials["silent_s"].median())
        how = "its own timeout" if timeout == "own" else "1 s"
        found.append(f"{f'{middle:.2f} s' if math.isfinite(middle) else 'longer than observed'} ({fault}, {how})")
    return ", ".join(found)


def curve_panels(curves: pd.DataFrame) -> list[Panel]:
    """Throughput and latency by the number of clients, with a line for each system."""
    metrics = (("Throughput", "throughput_ops_s", "operations per second", 1.0),
               ("Latency", "p50_s", "median latency [ms]", 1e3))  # fmt: skip
    return [
        lines(curves, "clients", metric, by="system", title=f"{title} by the number of clients", y_label=label,
              scale=scale, log_x=True, log_y=True)
        for title, metric, label, scale in metrics
    ]  # fmt: skip


def silence_panel(struck: pd.DataFrame) -> Panel:
    """How long nobody was served."""
    rows = struck.assign(
        who=struck["system"] + ", " + struck["fault"],
        common=struck["silent_s"].where(struck["timeout"] == "1s"),
        own=struck["silent_s"].where(struck["timeout"] == "own"),
    ).replace(math.inf, math.nan)
    return pairs(
        rows,
        "who",
        {"election timeout 1 s": "common", "default timeout": "own"},
        title="Outages",
        caption="After the leader's death, and while it is cut off from the others. What was not served before the "
        "load ended is not drawn.",
        x_label="outage [s]",
    )


sweep = Sweep(
    name="peers",
    question="How does this project's Raft compare with real servers under the same load and faults?",
    grid={
        "system": ["raft", "raft-shared", *INSTALLED],
        "clients": [1, 16, 64, 256],
        "fault": ["none", "crash", "partition"],
        "timeout": ["1s", "own"],
    },
    named=("timeout",),
    where=where,
    trial=trial,
    seeds=0,
    live=3,
    metric="throughput_ops_s",
    conclude=conclude,
    axes={
        "system": "The system: this project's Raft (raft), the same with loops that share commands (raft-shared), or "
        "an installed one of etcd, pysyncobj, zookeeper and postgres.",
        "clients": "Number of closed loops, each of which sends its next operation when the last one is answered. "
        "Faults are only tried with 16.",
        "fault": "What happens to the leader for 4 s: nothing (none), it is killed (crash), or it is cut off from "
        "the other servers (partition).",
        "timeout": "The election timeout: 1 s for every system (1s), or each system's default (own).",
    },
    biases=(
        *(f"{name} is left out: {reason}." for name, reason in LACKING.items()),
        "The servers and the load share this machine. Where the load generator fills its core, a result shows the "
        "generator's speed.",
        "PySyncObj does not sync its journal; the others sync what they acknowledge.",
        *(f"Unlike our Raft, {name} has {description_of(name).does_more}." for name in INSTALLED),
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
