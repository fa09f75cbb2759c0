"""How available is each system under each shape of partition, and does it stay linearizable?

The load is measured only while the partition lasts. One or two of five servers are cut off, one can send but not
receive, two halves share one server, or every server sees a different majority.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.faults.spec import Partition
from bench.history import OK
from bench.network.presets import network
from bench.results.answer import Choice, Comparison, words
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import share_of, statistic
from bench.sweep.findings import contenders
from bench.sweep.panels import one_world
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

TIMEOUT_S = 0.5
CLIENT = {"operation_timeout_s": TIMEOUT_S, "retry_s": 0.005}
"""A client tries some 25 servers before it gives up, so that it finds one on its side. ABD's asks all at once."""
STORE = {**CLIENT, "replicas": 5, "request_timeout_s": 0.1}
SYSTEMS = {
    "raft": ("raft", CLIENT),
    "abd": ("abd", {"operation_timeout_s": TIMEOUT_S}),
    "quorums": ("leaderless", STORE),
    "sloppy": ("leaderless", {**STORE, "replicas": 3, "sloppy": True}),
    "one": ("leaderless", {**STORE, "read_level": "ONE", "write_level": "ONE"}),
}
ABOUT = {
    "raft": "Raft",
    "abd": "ABD",
    "quorums": "leaderless, QUORUM",
    "sloppy": "leaderless, sloppy",
    "one": "leaderless, ONE",
}
SHAPES = {
    "none": "none",
    "isolate": "one\ncut off",
    "one-way": "one only\nsends",
    "bridge": "bridged\nhalves",
    "majority-ring": "ring of\nmajorities",
    "halves": "two\ncut off",
}


def trial(system: str, shape: str) -> Trial:
    """A second of warm-up, then two seconds under the partition, which are what is measured."""
    protocol, params = SYSTEMS[system]
    target = "leader" if protocol == "raft" else "random"
    at, length = nanoseconds(1), nanoseconds(2)
    cut = None
    if shape != "none":
        cut = Partition(at=at, shape=shape, target=target, length=length, clients="random")  # type: ignore[arg-type]
    return Trial(
        protocol=protocol,
        nodes=5,
        warmup=nanoseconds(1),
        duration=nanoseconds(3),
        liveness=nanoseconds(20),
        network=network("zones"),
        params=params,
        faults=(cut,) if cut else (),
        workload=Workload(clients=10, rate=150.0, keys=3, mix=(("read", 0.5), ("write", 0.5))),
        measure=("register",),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The share served of the operations that could not wait for the partition to heal."""
    history, spec = record.history, result.spec
    during = (history.invoked >= spec.warmup) & (history.invoked < spec.duration - nanoseconds(TIMEOUT_S))
    return {"served": float((history.outcome[during] == OK).mean()) if during.any() else None}


def tables(df: pd.DataFrame) -> list[tuple[str, list[list[float]]]]:
    """Served and right, a row a system, a column a shape; NaN where a cell has no complete trial."""

    def table(column: str) -> list[list[float]]:
        return [
            [float(df[(df["system"] == system) & (df["shape"] == shape)][column].mean()) * 100 for shape in SHAPES]
            for system in SYSTEMS
        ]

    return [("operations served [%]", table("served")), ("histories linearizable [%]", table("right"))]


def conclude(result: SweepResult) -> Conclusion:
    """The worst shape of each system, and whether its histories stay linearizable."""
    df = result.frame()
    df = one_world(df)
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = df.assign(right=(df["holds.register"] == "valid").astype(float))
    least, hardest, choices, details = {}, {}, [], []
    for system, about in ABOUT.items():
        mine = df[df["system"] == system]
        if mine.empty:
            continue
        by_shape = mine.groupby("shape")["served"].mean()
        worst = by_shape.idxmin()
        least[system], hardest[system] = by_shape.min(), worst
        wrong = mine.assign(nonlinear=mine["holds.register"].map({"invalid": 1.0, "valid": 0.0}))
        served = statistic("served", "share", "mean")
        tied = contenders(mine, "shape", "served", how="mean")
        named = "no clear one" if 1 < len(tied.values) == len(by_shape) else " or ".join(tied.values)
        cells = (served(mine), words(named), served(mine[mine["shape"] == worst]), share_of("nonlinear")(wrong))
        choices.append(Choice(about, cells))
        details.append(
            f"{about}: "
            + ", ".join(f"{shape} {by_shape[shape]:.1%}" for shape in SHAPES if shape in by_shape)
            + f" served; {int(mine['right'].sum())} of {plural(len(mine), 'history')} linearizable."
        )
    best = max(least, key=lambda system: least[system])
    mine = df[df["system"] == best]
    at_worst = df[df["shape"] == df["system"].map(hardest)]
    answer = contenders(at_worst, "system", "served", highest=True, how="mean").claim(
        f"Under its worst partition {_name(best)} serves the most operations ({least[best]:.0%}), with "
        f"{int(mine['right'].sum())} of {plural(len(mine), 'history')} linearizable.",
        f"the most operations served under the worst partition ({least[best]:.0%})",
        _name,
    )
    promised = [system for system in ("raft", "abd") if system in least]
    if promised and best not in promised:
        safe = max(promised, key=lambda system: least[system])
        rows = at_worst[at_worst["system"].isin(promised)]
        answer += " " + contenders(rows, "system", "served", highest=True, how="mean").claim(
            f"Of the systems that promise linearizability, {_name(safe)} serves the most ({least[safe]:.0%}).",
            f"the most with a promise of linearizability ({least[safe]:.0%})",
            _name,
        )
    columns = ("served, all shapes", "worst shape", "served, worst shape", "histories not linearizable")
    table = Comparison(columns, tuple(choices), "system")
    return Conclusion(answer=answer, table=table, details=details, panels=[panel(df)])


def _name(system: str) -> str:
    """``leaderless, ONE`` as ``the leaderless store (ONE)``."""
    name, _, level = ABOUT[system].partition(", ")
    return f"the {name} store ({level})" if level else name


def panel(df: pd.DataFrame) -> Panel:
    """Both tables."""

    def draw() -> Figure:
        from bench.report.plots import heat

        return heat(
            tables(df),
            x_label="shape of the partition among five servers",
            y_label="",
            number=".0f",
            columns=list(SHAPES.values()),
            rows_named=list(ABOUT.values()),
            more_is_better=True,
        )

    return Panel(
        title="Availability and linearizability by shape of partition",
        caption="Operations served while the partition lasts, and histories that are linearizable; means over trials.",
        draw=draw,
    )


sweep = Sweep(
    name="partition_shapes",
    question="How available is each system under each shape of partition, and does it stay linearizable?",
    grid={"system": list(SYSTEMS), "shape": list(SHAPES)},
    named=("shape",),
    trial=trial,
    measure=measure,
    seeds=15,  # the clients' random sides make the share served vary widely
    metric="served",
    maximised=("served",),
    conclude=conclude,
    axes={
        "system": "The system on five servers: Raft (raft), majority registers without a leader (abd), or a "
        "leaderless store. The store waits for a majority of a key's replicas (quorums), lets other servers stand in "
        "for them (sloppy), or waits for a single one (one).",
        "shape": "The partition: there is none (none), one server is cut off (isolate) or can send but not receive "
        "(one-way), two halves share one server (bridge), each server sees a different majority (majority-ring), or "
        "two servers are cut off from three (halves).",
    },
    biases=(
        "Each client falls on a random side, and reaches only the servers of that side.",
        "The partition is aimed at Raft's leader. The other systems have none, so it hits a random server.",
        "An operation counts as served if it succeeds within 0.5 s. Clients retry after 5 ms, far sooner than most do.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
