"""Which is safer, Redlock on five servers or one server with a fence?

Three clients update one key, with 200 ms of work under a lock of 1 s. Only in the ways named ``recheck`` do they
look at the clock before they write.

- pauses: every two seconds one of the clients is paused for 1.5 s.
- stalls: the same, but the pause falls between a client's last step and the sending of its message.
- restarts: every second one of the first two servers is killed, in turn, and is back after 1 ms without its locks.
- outage: the first lock server is down for 5 s.
- resource-outage: the resource's server is down for 5 s. It is also the single writer; for one with a
  successor see ``writer_failover.py``.

The ways without a lock need no server but the resource's.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from bench.faults.notation import parse_fault
from bench.history import OK
from bench.network import Lognormal, Network
from bench.results.answer import shown
from bench.results.grid import listed
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.lockless import WAYS as LOCKLESS
from bench.sweep.panels import tables
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

LOCK = {"ttl_s": 1.0, "poll_s": 0.05, "recheck": False}
FENCED = LOCK | {"fence": True}
REPLICA = {"failover_s": 0.05, "lag_s": 0.1}
WAYS: dict[str, tuple[str, dict[str, Any]]] = {
    "one": ("setnx", LOCK),
    "replica": ("failoverlock", LOCK | REPLICA),
    "five": ("redlock", LOCK),
    "one-recheck": ("setnx", LOCK | {"recheck": True}),
    "five-recheck": ("redlock", LOCK | {"recheck": True}),
    "one-writes-fenced": ("setnx", FENCED | {"fence_reads": False}),
    "one-fenced": ("setnx", FENCED),
    "replica-fenced": ("failoverlock", FENCED | REPLICA),
    **{way: ("lockless", {"way": way}) for way in LOCKLESS},
}
TROUBLES = {
    "pauses": [f"pause c{turn % 3 + 1} at {1 + 2 * turn}s for 1500ms" for turn in range(12)],
    "stalls": [f"stall c{turn % 3 + 1} at {1 + 2 * turn}s for 1500ms" for turn in range(12)],
    "restarts": [f"crash n{turn % 2 + 1} at {turn + 1}s for 1ms" for turn in range(24)],
    "outage": ["crash n1 at 10s for 5s"],
    "resource-outage": ["crash n3 at 10s for 5s"],
}
NAMES = {
    "one": "one server",
    "replica": "primary and replica",
    "five": "Redlock",
    "one-recheck": "one server + clock check",
    "five-recheck": "Redlock + clock check",
    "one-writes-fenced": "one server + write fence",
    "one-fenced": "one server + fence",
    "replica-fenced": "primary and replica + fence",
    "cas": "compare-and-set",
    "single-writer": "single writer",
    "idempotent": "idempotent updates",
    "merge": "merged updates",
}
METRICS = {
    "acknowledged updates lost [%]": "lost_percent",
    "double holds per trial": "double_holds",
    "longest time without an update [s]": "gap_s",
}


def trial(way: str, trouble: str) -> Trial:
    """Half a minute of a closed loop."""
    protocol, params = WAYS[way]
    return Trial(
        protocol=protocol,
        nodes=5,
        duration=nanoseconds(30),
        network=Network(latency=Lognormal(nanoseconds(0.0005), 0.2), fifo=True),
        params=params | {"work_s": 0.2, "operation_timeout_s": 60.0},
        faults=tuple(map(parse_fault, TROUBLES[trouble])),
        workload=Workload(clients=3, keys=1),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Double holds, writes accepted after their hold, lost updates, and the longest time without an update."""
    history = record.history
    done = np.sort(history.completed[(history.outcome == OK) & (history.completed < nanoseconds(result.duration_s))])
    return {
        "double_holds": result.figures.get("mutual-exclusion.together", 0.0),
        "late_writes": result.figures.get("fencing.late", 0.0),
        "lost_percent": 100 * result.figures["lock.lost"],
        "gap_s": float(np.diff(done).max()) / 1e9,
    }


def _named(ways: list[str]) -> str:
    if set(LOCKLESS) <= set(ways):
        return listed([*(f"'{NAMES[way]}'" for way in ways if way not in LOCKLESS), "the alternatives to a lock"])
    return listed([f"'{NAMES[way]}'" for way in ways])


def _panel(df: pd.DataFrame, name: str, column: str) -> Panel:
    """One metric by way and fault, high enough for a dozen rows."""
    title, mean = name.partition(" [")[0].capitalize(), {name: lambda rows: round(rows[column].mean(), 1)}
    panel = tables(
        df, "way", "trouble", mean, title=title, x_label="fault", y_label="protection", harm=column != "gap_s"
    )

    def draw() -> Figure:
        figure = panel.draw()
        figure.set_figheight(1.2 + 0.23 * df["way"].nunique())
        return figure

    return Panel(title, "Means over trials.", draw)


def conclude(result: SweepResult) -> Conclusion:
    """The ways that lost updates, and those that did not."""
    df = result.complete()
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    means = df.groupby(["way", "trouble", "runtime"])[["lost_percent", "late_writes"]].transform("mean")
    df = df.assign(lost=means["lost_percent"] / 100, late=means["late_writes"])
    worst = df.groupby("way", sort=False)["lost"].max()
    # What a late write has replaced is known only if its client waits for the answer, which a recheck prevents.
    late = df.groupby("way")["late_writes"].max()
    doubtful = [way for way in worst[worst == 0].index if late[way] and not WAYS[str(way)][1].get("fence")]
    safe = list(worst[worst == 0].index.drop(doubtful))
    answer = f"Under these faults, nothing was lost with {_named(safe)}." if safe else "No way tried was safe."
    harms = [f"up to {shown(worst.max(), 'share')} of the updates were lost"] * bool(worst.any())
    harms += [f"{_named(doubtful)} wrote after the lock had expired"] * bool(doubtful)
    if harms:
        answer += f" {'Among the others' if safe else 'Under these faults'}, {', and '.join(harms)}."
    columns = {
        "updates lost, worst fault": statistic("lost", "share", "max"),
        "writes after expiry per trial, worst fault": statistic("late", how="max"),
        "outage, lock server down": lambda rows: statistic("gap_s", "s")(rows[rows["trouble"] == "outage"]),
    }
    advised = {"way": NAMES["one-fenced"]} if "one-fenced" in safe else None
    df = df.assign(way=df["way"].map(NAMES))
    table = compared(df, ["way", "runtime"], columns, recommended=advised)
    return Conclusion(answer=answer, table=table, panels=[_panel(df, name, column) for name, column in METRICS.items()])


sweep = Sweep(
    name="lock-servers",
    question="Which is safer, Redlock on five servers or one server with a fence?",
    grid={"way": list(WAYS), "trouble": list(TROUBLES)},
    named=("way", "trouble"),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="lost_percent",
    axes={
        "way": "The lock is on one server, on a primary with a replica, or on five (Redlock); recheck reads the clock "
        "before the write, fenced checks tokens on reads and writes, and writes-fenced only on writes. The ways "
        "without a lock are cas (compare-and-set), single-writer, idempotent and merge.",
        "trouble": "The fault: clients stop for 1.5 s at any point (pauses) or just before they send (stalls), lock "
        "servers restart without their keys (restarts), or the first lock server (outage) or the resource "
        "(resource-outage) is down for 5 s.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
