"""How long must tombstones be kept so that no deleted key comes back?

Every key is written, one server goes down, and every key is deleted. Five minutes after its return, each key is read.
No hints are stored, as after an outage that outlasts them.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.faults.spec import Crash
from bench.network.presets import network
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.subsets import one_world, only
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Call, Workload

if TYPE_CHECKING:
    from matplotlib.figure import Figure

KEYS = 2000
RATE = 2000
QUIET_S = 300.0
CLIENTS = 8
SHARE = "bounded-staleness.stale_share"
"""All reads follow the deletes, so a read that finds a value is stale."""


def trial(every_s: float, longer_s: float) -> Trial:
    """Trees are compared every ``every_s``; tombstones are kept for ``longer_s`` more than the outage lasts."""
    each_s = KEYS / RATE
    away, length = each_s + 0.5, each_s + 1.0
    calls = [
        Call(
            at=nanoseconds(begin + number / RATE),
            client=number % CLIENTS,
            function=function,
            key=number,
            value=number + 1 if function == "write" else None,
        )
        for function, begin in (("write", 0.0), ("delete", away + 0.1), ("read", away + length + QUIET_S))
        for number in range(KEYS)
    ]
    return Trial(
        protocol="leaderless",
        nodes=3,
        duration=nanoseconds(away + length + QUIET_S + each_s + 1.0),
        network=network("zones"),
        invariants=False,
        params={"grace_s": length + longer_s, "anti_entropy_s": every_s, "hints": False},
        faults=(Crash(at=nanoseconds(away), target="n3", down=nanoseconds(length)),),
        workload=Workload(clients=CLIENTS, keys=KEYS, script=tuple(calls), mix=(("read", 1.0),)),
    )


def conclude(result: SweepResult) -> Conclusion:
    """Which share of the deleted keys is back."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df)
    back = df.groupby(["every_s", "longer_s"])[SHARE].mean()
    columns = {
        f"keys that came back, repair every {every:g} s": only(statistic(SHARE, "share", "mean"), every_s=every)
        for every in df["every_s"].unique()
    }
    named = df.assign(grace=[f"outage + {longer:g} s" for longer in df["longer_s"]])
    table = compared(named, "grace", columns, heading="grace period")
    worst = back[back > 0]
    answer = (
        f"A grace period longer than the outage is not enough: up to {worst.max():.0%} of the deleted keys came back. "
        "Repair has to have finished within it."
        if len(worst)
        else "No deleted key came back."
    )
    return Conclusion(answer=answer, table=table, panels=[panel(result)])


def panel(result: SweepResult) -> Panel:
    """Keys that are back, by how much longer tombstones are kept."""

    def draw() -> Figure:
        from bench.report.plots import dots

        df = result.frame()
        often = sorted(df["every_s"].unique())
        rows = []
        for longer in sorted(df["longer_s"].unique()):
            mine = df[df["longer_s"] == longer]
            few, many = (
                [100 * float(v) for v in mine[mine["every_s"] == each][SHARE]] for each in (often[0], often[-1])
            )
            rows.append((f"tombstones kept for outage + {longer:g} s", few, many))
        names = tuple(f"repair every {each:g} s" for each in (often[0], often[-1]))
        return dots(rows, x_label="deleted keys that came back [%]", names=names)

    return Panel(
        title="Deleted keys that came back, by the grace period",
        caption="The less often Merkle trees are compared, the longer repair takes.",
        draw=draw,
    )


sweep = Sweep(
    name="deleted_keys",
    question="How long must tombstones be kept so that no deleted key comes back?",
    grid={"every_s": [1.0, 20.0], "longer_s": [1.0, 5.0, 20.0, 100.0]},
    trial=trial,
    seeds=3,
    metric="resurrected_deletes",
    conclude=conclude,
    axes={
        "every_s": "Interval at which replicas compare their Merkle trees (anti-entropy). The longer it is, the later "
        "the returning server learns of the deletions.",
        "longer_s": "How much longer than the outage tombstones are kept, as with Cassandra's gc_grace_seconds. A key "
        "comes back if its tombstone expires before repair has delivered it.",
    },
    biases=("Time is compressed: a production cluster runs a repair every few days, not every few seconds.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
