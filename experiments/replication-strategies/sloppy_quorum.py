"""What does a sloppy quorum gain, and what does it cost?

Two of five servers are down or cut off for half of the run. A strict quorum refuses a key that has two of its three
replicas there. A sloppy quorum lets other servers stand in for them.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.faults.spec import Crash, Partition
from bench.network.presets import network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.subsets import one_world
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from matplotlib.figure import Figure


def trial(sloppy: bool, trouble: str) -> Trial:
    """Five servers, three replicas a key, majorities; for 1.5 of 3 seconds two servers are down or cut off."""
    at, length = nanoseconds(0.75), nanoseconds(1.5)
    down = (Crash(at=at, target="n1", down=length), Crash(at=at, target="n2", down=length))
    cut = (Partition(at=at, shape="halves", target="n1", length=length, clients="random"),)
    return Trial(
        protocol="leaderless",
        nodes=5,
        duration=nanoseconds(3),
        liveness=nanoseconds(20),
        network=network("zones"),
        params={
            "sloppy": sloppy,
            "request_timeout_s": 0.05,
            "retry_s": 0.2,
            "operation_timeout_s": 0.5,
            "anti_entropy_s": 0.5,
        },
        faults={"two servers down": down, "halves": cut}[trouble],
        workload=Workload(clients=10, rate=300.0, keys=30, mix=(("read", 0.5), ("write", 0.5))),
        measure=("register",),
    )


def conclude(result: SweepResult) -> Conclusion:
    """Operations served and stale reads, by fault and quorum."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df)
    df = df.assign(
        served=df["ok"] / (df["ok"] + df["fail"] + df["info"]),
        failed=1 - df["ok"] / (df["ok"] + df["fail"] + df["info"]),
        stale=df["bounded-staleness.stale_share"],
        broken=df["holds.register"] == "invalid",
        quorum=df["sloppy"].map({True: "sloppy", False: "strict"}),
    )
    means = df.groupby("quorum")[["served", "stale"]].mean().map(lambda share: shown(share, "share"))
    first = means.iloc[0]
    if len(means) > 1:
        answer = (
            f"Sloppy quorums served {first['served']} of the operations and strict ones "
            f"{means.loc['strict', 'served']}; with sloppy ones {first['stale']} of the reads were stale. Use them "
            "only where a refused write costs more than a stale read."
        )
    else:
        answer = (
            f"With {first.name} quorums, {first['served']} of the operations were served and {first['stale']} of the "
            "reads were stale; there is nothing to compare."
        )
    columns = {
        "operations served": statistic("served", "share", "mean"),
        "stale reads": statistic("stale", "share", "mean"),
        "histories not linearizable": share_of("broken"),
    }
    table = compared(df.sort_values(["trouble", "sloppy"]), ["trouble", "quorum"], columns, heading="fault, quorum")
    return Conclusion(answer=answer, table=table, panels=[panel(df)])


def panel(df: object) -> Panel:
    """Served and stale."""

    def draw() -> Figure:
        from bench.report.plots import dots

        rows = [
            (
                f"{trouble}: {what}",
                *(
                    [float(v) * 100 for v in df[(df["trouble"] == trouble) & (df["sloppy"] == sloppy)][column]]  # type: ignore[index]
                    for sloppy in (False, True)
                ),
            )
            for trouble in sorted(df["trouble"].unique())  # type: ignore[index]
            for what, column in (("failed operations", "failed"), ("stale reads", "stale"))
        ]
        return dots(rows, x_label="share over the whole run [%]", names=("strict quorum", "sloppy quorum"))

    return Panel(
        title="Strict and sloppy quorums under the same fault",
        caption="The fault lasts half of the run.",
        draw=draw,
    )


sweep = Sweep(
    name="sloppy_quorum",
    question="What does a sloppy quorum gain, and what does it cost?",
    grid={"sloppy": [False, True], "trouble": ["two servers down", "halves"]},
    trial=trial,
    seeds=5,
    metric="stale_reads",
    conclude=conclude,
    axes={
        "sloppy": "Whether other servers stand in for replicas that cannot be reached. More operations succeed, but a "
        "read may then miss a completed write.",
        "trouble": "The fault, which lasts half of the run: two of the five servers crash (two servers down), or the "
        "network splits them into two groups (halves).",
    },
    biases=("In the partition, each client falls on a random side, and reaches only the servers of that side.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
