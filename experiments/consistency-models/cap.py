"""Which systems answer during a partition, and which stay linearizable (CAP)?

Raft and ABD need a majority of the servers (CP). A leaderless store with R = W = ONE needs any one server (AP). All get
the same load and the same partition: two of five servers, with some of the clients, are cut off for one second.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.faults.spec import Partition
from bench.network.presets import network
from bench.report.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.panels import one_world
from bench.trial import Trial
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from matplotlib.figure import Figure

SYSTEMS = {
    "raft": ("raft", {"operation_timeout_s": 0.5}),
    "abd": ("abd", {"operation_timeout_s": 0.5}),
    "quorums": ("leaderless", {"operation_timeout_s": 0.5, "replicas": 5, "request_timeout_s": 0.1}),
    "one": (
        "leaderless",
        {
            "operation_timeout_s": 0.5,
            "replicas": 5,
            "read_level": "ONE",
            "write_level": "ONE",
            "request_timeout_s": 0.1,
            "read_repair": "background",
        },
    ),
}
ABOUT = {"raft": "Raft (CP)", "abd": "ABD (CP)", "quorums": "leaderless, QUORUM", "one": "leaderless, ONE (AP)"}
NAMES = {"raft": "Raft", "abd": "ABD", "quorums": "a leaderless store at QUORUM", "one": "a leaderless store at ONE"}
"""The systems within a sentence."""


def trial(system: str) -> Trial:
    """Three seconds of load; the partition lasts from the first to the second."""
    protocol, params = SYSTEMS[system]
    return Trial(
        protocol=protocol,
        nodes=5,
        duration=nanoseconds(3),
        liveness=nanoseconds(20),
        network=network("zones"),
        params=params,
        faults=(Partition(at=nanoseconds(1), shape="halves", target="n1", length=nanoseconds(1)),),
        workload=Workload(clients=10, rate=400.0, keys=10, mix=(("read", 0.6), ("write", 0.4))),
        measure=("register", "sequential", "causal", "read-your-writes", "monotonic-reads"),
    )


def conclude(result: SweepResult) -> Conclusion:
    """Served and right, system by system."""
    df = result.frame()
    df = one_world(df)
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = df.assign(served=df["ok"] / (df["ok"] + df["fail"] + df["info"]))
    details = []
    for system in SYSTEMS:
        rows = df[df["system"] == system]
        if rows.empty:
            continue
        held = [
            f"{model} {(rows[f'holds.{model}'] == 'valid').mean():.0%}"
            for model in ("register", "sequential", "causal", "read-your-writes", "monotonic-reads")
        ]
        details.append(
            f"{ABOUT[system]}: {rows['served'].mean():.1%} served, longest outage "
            f"{rows['unavailable_s'].median():.2f} s "
            f"(median); histories that satisfy: {', '.join(held)}."
        )
    wrong = {"invalid": 1.0, "valid": 0.0}
    df = df.assign(
        about=df["system"].map(ABOUT),
        nonlinear=df["holds.register"].map(wrong),
        noncausal=df["holds.causal"].map(wrong),
    )
    served = df.groupby("system")["served"].mean()
    most = df[df["system"] == served.idxmax()]
    answer = (
        f"The most operations ({shown(served.max(), 'share')}) were served by {NAMES[served.idxmax()]}, with "
        f"{int(most['nonlinear'].sum())} of {plural(len(most), 'history')} not linearizable."
    )
    promised = served[served.index.isin(("raft", "abd"))]
    if len(promised) and promised.idxmax() != served.idxmax():
        answer += (
            f" Of the systems that promise linearizability, {NAMES[promised.idxmax()]} served the most "
            f"({shown(promised.max(), 'share')})."
        )
    columns = {
        "operations served": statistic("served", "share", "mean"),
        "longest gap in service": statistic("unavailable_s", "s"),
        "histories not linearizable": share_of("nonlinear"),
        "histories not causal": share_of("noncausal"),
    }
    table = compared(df, "about", columns, heading="system")
    return Conclusion(answer=answer, table=table, details=details, panels=[panel(df)])


def panel(df: object) -> Panel:
    """The two answers beside each other."""

    def draw() -> Figure:
        from bench.report.plots import dots

        rows = []
        for system in SYSTEMS:
            mine = df[df["system"] == system]  # type: ignore[index]
            if len(mine):
                rows.append(
                    (
                        ABOUT[system],
                        [float(v) * 100 for v in mine["served"]],
                        [100.0 * float((mine["holds.register"] == "valid").mean())],
                    )
                )
        names = ("operations served", "histories linearizable")
        return dots(rows, x_label="share of the operations, or of the histories [%]", names=names)

    return Panel(
        title="Availability and linearizability under the same partition",
        caption="Operations served over the whole run, a third of which is partitioned; share of histories that are "
        "linearizable.",
        draw=draw,
    )


sweep = Sweep(
    name="cap",
    question="Which systems answer during a partition, and which stay linearizable (CAP)?",
    grid={"system": list(SYSTEMS)},
    trial=trial,
    seeds=6,
    metric="p99_s",
    conclude=conclude,
    axes={
        "system": "The system on five servers: Raft (raft), majority registers without a leader (abd), or a "
        "leaderless store that waits for a majority of replicas (quorums) or for a single one (one).",
    },
    biases=(
        "Each client falls on a random side, and reaches only the servers of that side.",
        "Operations time out after 0.5 s. With a longer timeout fewer fail, and they take longer.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
