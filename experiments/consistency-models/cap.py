"""Which systems answer during a partition, and which stay linearizable (CAP)?

Raft and ABD need a majority of the servers (CP). A leaderless store with R = W = ONE needs any one server (AP). All get
the same load and the same partition: two of five servers, with four of ten clients, are cut off for two seconds.
"""

from __future__ import annotations

from itertools import permutations
from typing import TYPE_CHECKING

import numpy as np

from bench.faults.spec import Cut
from bench.history import OK
from bench.network.presets import network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.findings import contenders
from bench.sweep.panels import one_world
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

BEGIN_S, END_S, TIMEOUT_S = 0.5, 2.5, 0.5
SERVERS, CLIENTS = 5, 10
MINORITY = ("n1", "n2", "c1", "c2", "c6", "c7")
"""Two servers, and the clients to which they are nearest."""
STORE = {"replicas": SERVERS, "request_timeout_s": 0.1, "routing": "near"}
SYSTEMS = {
    "raft": ("raft", {"retry_s": 0.02}),
    "abd": ("abd", {}),
    "quorums": ("leaderless", STORE),
    "one": ("leaderless", {**STORE, "read_level": "ONE", "write_level": "ONE", "read_repair": "background"}),
}
"""No operation may time out merely because its client waited for a server on the other side. Raft's clients therefore
move on quickly, those of the store ask their nearest server, and ABD's ask all servers anyway."""
ABOUT = {"raft": "Raft (CP)", "abd": "ABD (CP)", "quorums": "leaderless, QUORUM", "one": "leaderless, ONE (AP)"}
NAMES = {"raft": "Raft", "abd": "ABD", "quorums": "a leaderless store at QUORUM", "one": "a leaderless store at ONE"}
"""The systems within a sentence."""


def trial(system: str) -> Trial:
    """Three seconds of load; the partition has the same sides in every trial."""
    protocol, params = SYSTEMS[system]
    servers = [f"n{number + 1}" for number in range(SERVERS)]
    nodes = [*servers, *(f"c{number + 1}" for number in range(CLIENTS))]
    links = tuple(
        (one, other)
        for one, other in permutations(nodes, 2)
        if (one in MINORITY) != (other in MINORITY) and (one in servers or other in servers)
    )
    return Trial(
        protocol=protocol,
        nodes=SERVERS,
        duration=nanoseconds(3),
        liveness=nanoseconds(20),
        network=network("zones"),
        params={**params, "operation_timeout_s": TIMEOUT_S},
        faults=(Cut(at=nanoseconds(BEGIN_S), links=links, length=nanoseconds(END_S - BEGIN_S)),),
        workload=Workload(clients=CLIENTS, rate=200.0, keys=10, mix=(("read", 0.6), ("write", 0.4))),
        measure=("register", "sequential", "causal", "read-your-writes", "monotonic-reads"),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The share served of the operations that could not wait for the partition to heal, in all and on each side."""
    history = record.history
    during = (history.invoked >= nanoseconds(BEGIN_S)) & (history.invoked < nanoseconds(END_S - TIMEOUT_S))
    cut_off = np.array([f"c{client + 1}" in MINORITY for client in history.client], dtype=bool)
    chosen = {"served": during, "served_majority": during & ~cut_off, "served_minority": during & cut_off}
    return {name: float((history.outcome[rows] == OK).mean()) if rows.any() else None for name, rows in chosen.items()}


def conclude(result: SweepResult) -> Conclusion:
    """Served and right, system by system."""
    df = result.frame()
    df = one_world(df)
    if df.empty:
        return Conclusion(answer="No trial was complete.")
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
            f"{ABOUT[system]}: {rows['served'].mean():.1%} served during the partition; "
            f"histories that satisfy: {', '.join(held)}."
        )
    wrong = {"invalid": 1.0, "valid": 0.0}
    df = df.assign(
        about=df["system"].map(ABOUT),
        nonlinear=df["holds.register"].map(wrong),
        noncausal=df["holds.causal"].map(wrong),
    )
    served = df.groupby("system")["served"].mean()
    most = df[df["system"] == served.idxmax()]
    answer = contenders(df, "system", "served", highest=True, how="mean").claim(
        f"During the partition, the most operations ({shown(served.max(), 'share')}) were served by "
        f"{NAMES[served.idxmax()]}, with {int(most['nonlinear'].sum())} of {plural(len(most), 'history')} not "
        "linearizable.",
        f"the most operations served during the partition ({shown(served.max(), 'share')})",
        NAMES.__getitem__,
    )
    if len(promised := df[df["system"].isin(("raft", "abd"))]):
        majority, minority = (shown(promised[f"served_{side}"].mean(), "share") for side in ("majority", "minority"))
        answer += (
            f" The systems that promise linearizability served {majority} on the majority's side and {minority} on "
            "the minority's."
        )
    columns = {
        "served, majority side": statistic("served_majority", "share", "mean"),
        "served, minority side": statistic("served_minority", "share", "mean"),
        "histories not linearizable": share_of("nonlinear"),
        "histories not causal": share_of("noncausal"),
    }
    table = compared(df, "about", columns, heading="system")
    return Conclusion(answer=answer, table=table, details=details, panels=[panel(df)])


def panel(df: pd.DataFrame) -> Panel:
    """The two answers beside each other."""

    def draw() -> Figure:
        from bench.report.plots import dots

        rows = []
        for system in SYSTEMS:
            mine = df[df["system"] == system]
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
        caption="Operations served during the partition, and histories that are linearizable.",
        draw=draw,
    )


sweep = Sweep(
    name="cap",
    question="Which systems answer during a partition, and which stay linearizable (CAP)?",
    grid={"system": list(SYSTEMS)},
    trial=trial,
    measure=measure,
    seeds=10,
    metric="served",
    maximised=("served",),
    conclude=conclude,
    axes={
        "system": "The system on five servers: Raft (raft), majority registers without a leader (abd), or a "
        "leaderless store that waits for a majority of replicas (quorums) or for a single one (one).",
    },
    biases=(
        "Four of ten clients are cut off with the minority, which sets the share that a CP system serves.",
        "An operation counts as served if it succeeds within 0.5 s, so a shorter election does not show.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
