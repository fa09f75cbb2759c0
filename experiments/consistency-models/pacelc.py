"""What does consistency cost in latency when there is no partition (PACELC)?

Five regions have the round trips of EC2 in 2013, with a server and a client in each. The clients of the leaderless
store ask the server of their own region.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.network.presets import network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.findings import contenders
from bench.sweep.panels import one_world
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from matplotlib.figure import Figure

PATIENT = {"operation_timeout_s": 8.0, "retry_s": 3.0}
STORE = {**PATIENT, "replicas": 5, "routing": "near", "request_timeout_s": 2.0, "anti_entropy_s": 0.0}
SYSTEMS = {
    "one": ("leaderless", {**STORE, "read_level": "ONE", "write_level": "ONE", "read_repair": "background"}),
    "sessions": (
        "leaderless",
        {**STORE, "read_level": "ONE", "write_level": "ONE", "read_repair": "background", "sessions": True},
    ),
    "quorum, no repair": ("leaderless", {**STORE, "read_repair": "none"}),
    "quorum": ("leaderless", STORE),
    "abd": ("abd", PATIENT),
    "raft": ("raft", {**PATIENT, "election_timeout_s": (1.0, 2.0)}),
}
ABOUT = {
    "one": "the nearest replica alone",
    "sessions": "the nearest replica with session tokens",
    "quorum, no repair": "quorums without read repair",
    "quorum": "quorums",
    "abd": "ABD",
    "raft": "Raft",
}
LABELS = {
    "one": "ONE",
    "sessions": "ONE, session tokens",
    "quorum, no repair": "QUORUM, no read repair",
    "quorum": "QUORUM",
    "abd": "ABD (linearizable)",
    "raft": "Raft (linearizable)",
}


def trial(system: str) -> Trial:
    """Thirty operations per second, by one client in each region."""
    protocol, params = SYSTEMS[system]
    return Trial(
        protocol=protocol,
        nodes=5,
        duration=nanoseconds(15),
        warmup=nanoseconds(2),
        liveness=nanoseconds(60),
        network=network("ec2-2013"),
        params=params,
        workload=Workload(clients=5, rate=30.0, keys=3, mix=(("read", 0.6), ("write", 0.4))),
        measure=("register", "read-your-writes", "monotonic-reads"),
    )


def conclude(result: SweepResult) -> Conclusion:
    """Latency against what holds."""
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
            f"{name} {(rows[f'holds.{model}'] == 'valid').mean():.0%}"
            for name, model in (
                ("linearizable", "register"),
                ("read-your-writes", "read-your-writes"),
                ("monotonic reads", "monotonic-reads"),
            )
        ]
        details.append(
            f"{system}: median {rows['p50_s'].median() * 1e3:.1f} ms, p99 {rows['p99_s'].median() * 1e3:.0f} ms; "
            f"{', '.join(held)} of histories; {stale(rows):.1%} of reads stale."
        )
    medians = df.groupby("system")["p50_s"].median()
    fastest = medians.idxmin()
    answer = (
        f"The lowest median latency is {shown(medians.min(), 's')}, for {ABOUT[fastest]}, where "
        f"{shown(stale(df[df['system'] == fastest]), 'share')} of the reads are stale."
    )
    merit = f"the lowest median latency ({shown(medians.min(), 's')})"
    answer = contenders(df, "system", "p50_s").claim(answer, merit, ABOUT.__getitem__)
    promised = medians[medians.index.isin(("abd", "raft"))]
    if len(promised) and promised.idxmin() != fastest:
        took = shown(promised.min(), "s")
        answer += " " + contenders(df[df["system"].isin(promised.index)], "system", "p50_s").claim(
            f"Guaranteed linearizability takes {took}, with {ABOUT[promised.idxmin()]}.",
            f"the lowest with guaranteed linearizability ({took})",
            ABOUT.__getitem__,
        )
    df = df.assign(
        nonlinear=df["holds.register"].map({"invalid": 1.0, "valid": 0.0}),
        label=df["system"].map(LABELS),
        stale=df["system"].map({system: stale(rows) for system, rows in df.groupby("system")}),
    )
    columns = {
        "median latency": statistic("p50_s", "s"),
        "p99 latency": statistic("p99_s", "s"),
        "stale reads": statistic("stale", "share"),
        "histories not linearizable": share_of("nonlinear"),
    }
    table = compared(df, "label", columns, heading="system")
    return Conclusion(answer=answer, table=table, details=details, panels=[panel(df)])


def stale(rows: object) -> float:
    """Share of stale reads; of linearizable systems nothing is measured, and nothing is stale."""
    column = "bounded-staleness.stale_share"
    return float(rows[column].fillna(0.0).mean()) if column in rows else 0.0  # type: ignore[operator,index]


def panel(df: object) -> Panel:
    """Median and tail."""

    def draw() -> Figure:
        from bench.report.plots import dots

        rows = []
        for system in SYSTEMS:
            mine = df[df["system"] == system]  # type: ignore[index]
            if len(mine):
                median, tail = ([float(v) * 1e3 for v in mine[column].dropna()] for column in ("p50_s", "p99_s"))
                rows.append((LABELS[system], median, tail))
        return dots(rows, x_label="latency of reads and writes [ms]", names=("median", "p99"))

    return Panel(
        title="Latency over five regions, without faults",
        caption="Medians over trials. Clients ask the server of their own region; Raft's leader may be anywhere.",
        draw=draw,
    )


sweep = Sweep(
    name="pacelc",
    question="What does consistency cost in latency when there is no partition (PACELC)?",
    grid={"system": list(SYSTEMS)},
    trial=trial,
    seeds=10,
    metric="p50_s",
    conclude=conclude,
    axes={
        "system": "The system: a leaderless store that waits for the nearest replica (one), does so with session "
        "tokens (sessions), or waits for a majority with read repair (quorum) or without it (quorum, no repair). The "
        "other two promise linearizability: majority registers (abd) and Raft (raft).",
    },
    biases=(
        "Raft's leader is in whichever region won the election, and that region decides how long most clients wait.",
        "At 30 operations per second nothing queues, so the latency is that of the network.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
