"""How often do two leaders conflict, what does that lose, and how much latency does it save?

Two sites append to shared lists. An append rewrites its list, as an edit rewrites a document, so each append that is
missing at the end was acknowledged and then overwritten unseen. A write conflicts if the other site writes the same key
less than one delay L before or after it. At r writes per key, site and second, that has the probability 1 - exp(-2rL).
"""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd

from bench.errors import UsageError
from bench.history import OK
from bench.history.readers.columns import operations_of
from bench.network import Network
from bench.network.spec import Regions
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.sweep.subsets import one_world
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import nanoseconds
from bench.workload.spec import Workload

SETUPS: dict[str, tuple[str, dict[str, Any]]] = {
    "lww": ("last write wins", {"resolution": "lww"}),
    "winner": ("winner, losers kept", {"resolution": "winner"}),
    "merge": ("merge", {"resolution": "merge"}),
    "home": ("home leader per key", {"writes_at": "home"}),
    "single": ("single leader", {"writes_at": "first"}),
}
LOCAL_RTT_S, DURATION_S = 0.001, 9.0
SITE_RATE = 50.0
"""Appends per second of each site. The number of keys follows from it, so that every trial is equally large."""
APPENDS = 0.97
"""The share of the operations that append. The others read."""


def trial(setup: str, key_rate: float, delay_s: float) -> Trial:
    """Two sites, each with a leader and a client."""
    if not 0.01 <= key_rate <= SITE_RATE:
        raise UsageError(f"key_rate {key_rate:g} is out of range: 0.01 to {SITE_RATE:g} writes per second")
    if not 0.001 <= delay_s <= 1:
        raise UsageError(f"delay_s {delay_s:g} is out of range: 0.001 to 1 seconds")
    near, far, keys = nanoseconds(LOCAL_RTT_S), nanoseconds(2 * delay_s), round(SITE_RATE / key_rate)
    return Trial(
        protocol="multileader",
        nodes=2,
        duration=nanoseconds(DURATION_S),
        network=Network(regions=Regions(names=("a", "b"), rtt=((near, far), (far, near)), place=(0, 1))),
        params=SETUPS[setup][1] | {"retry_s": max(0.1, 3 * delay_s)},
        workload=Workload(
            kind="snapshots",
            clients=2,
            keys=keys,
            rate=2 * keys * key_rate / APPENDS,
            functions=(("extend", APPENDS), ("snapshot", 1 - APPENDS)),
        ),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The shares of the appends that conflicted and that were lost, and their mean latency."""
    appends = [
        each.completed - each.invoked
        for each in operations_of(record.history)
        if each.outcome == OK and each.invoked < record.load_end and each.argument[0][0] == "append"
    ]
    replicated = record.load_end + nanoseconds(result.figures.get("convergence.after_s", 0.0))
    conflicts = sum(mark.name == "conflict" and mark.at <= replicated for mark in record.marks)
    lost = result.harm["lost_writes"]
    return {
        "conflicts": conflicts / len(appends),
        "lost": lost.count / lost.of,
        "write_s": float(np.mean(appends)) / 1e9,
    }


def _panels(df: pd.DataFrame, far: pd.DataFrame) -> list[Panel]:
    local = df[~df["setup"].isin(("home", "single"))]
    rate: dict[str, Any] = {"x_label": "writes per second to one key, at each site", "log_x": True, "mean": True}
    lost = lines(
        far, "key_rate", "lost", by="name", scale=100, y_label="acknowledged writes lost [%]", **rate,
        title=f"Lost writes, sites {shown(far['delay_s'].max(), 's')} apart",
    )  # fmt: skip
    conflicts = lines(
        local, "key_rate", "conflicts", by="apart", model="predicted", scale=100, y_label="writes in conflict [%]",
        title="Conflicts by write rate and one-way delay", caption="The model is 1 - exp(-2rL).", **rate,
    )  # fmt: skip
    latency = lines(
        df.assign(delay_ms=df["delay_s"] * 1e3, way=df["name"].mask(df.index.isin(local.index), "local leader")),
        "delay_ms", "write_s", by="way", scale=1e3, mean=True, title="Write latency",
        x_label="one-way delay between the sites [ms]", y_label="mean write latency [ms]",
    )  # fmt: skip
    return [lost, conflicts, latency] if len(local) else [lost, latency]


def conclude(result: SweepResult) -> Conclusion:
    """What local writes save and lose at the longest distance."""
    df = result.complete("lost")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df).sort_values("cell", kind="stable")
    df = df.assign(
        name=[SETUPS[each][0] for each in df["setup"]],
        apart=[f"{shown(each, 's')} apart" for each in df["delay_s"]],
        predicted=1 - np.exp(-2 * df["key_rate"] * df["delay_s"]),
    )
    rate, delay_s = df["key_rate"].min(), df["delay_s"].max()
    far = df[df["delay_s"] == delay_s]
    lost, took = (
        far[far["key_rate"] == rate].groupby("name", sort=False)["lost"].mean(),
        far.groupby("setup")["write_s"],
    )
    told = []
    if len(local := far[~far["setup"].isin(("home", "single"))]):
        against = (
            f", against a mean of {shown(took.mean()['single'], 's')} with a single leader"
            if "single" in took.groups
            else ""
        )
        told.append(f"A local write took {shown(local['write_s'].mean(), 's')}{against}")
    if lost.any():
        told.append(
            f"{lost.idxmax()} lost {shown(lost.max(), 'share')} of the writes when each site wrote each key at "
            f"{rate:g}/s"
        )
    safe = [str(name) for name, rows in df.groupby("name", sort=False) if not rows["lost"].any()]
    answer = f"With sites {shown(delay_s, 's')} apart, " + (
        ", but ".join([told[0][0].lower() + told[0][1:], *told[1:]]) if told else "no write conflicted"
    )
    answer += f". Nothing was lost with: {', '.join(safe)}." if safe else ". Every setup lost writes."
    columns = {"mean write latency": statistic("write_s", "s", "mean")}
    for each in sorted(df["key_rate"].unique()):
        far = far.assign(**{f"lost {each}": far["lost"].where(far["key_rate"] == each)})
        columns[f"lost at {each:g}/s per key"] = statistic(f"lost {each}", "share", "mean")
    table = compared(far, "name", columns, heading=f"sites {shown(delay_s, 's')} apart")
    details = [
        f"At {each:g}/s per key and {apart}, {shown(rows['conflicts'].mean(), 'share')} of the local writes "
        f"conflicted; the formula gives {shown(rows['predicted'].mean(), 'share')}."
        for (apart, each), rows in df[~df["setup"].isin(("home", "single"))].groupby(["apart", "key_rate"], sort=False)
    ]
    return Conclusion(answer=answer, table=table, details=details, panels=_panels(df, far))


sweep = Sweep(
    name="write_conflicts",
    question="How often do two leaders conflict, what does that lose, and how much latency does it save?",
    grid={"setup": list(SETUPS), "key_rate": [1.0, 2.0, 5.0], "delay_s": [0.005, 0.04, 0.1]},
    named=("setup",),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="lost",
    axes={
        "setup": "Both sites write locally, and conflicts are resolved by last write wins (lww), by a deterministic "
        "winner whose losers are kept (winner), or by a merge. Or conflicts are avoided: each key has a home leader, "
        "or one single leader takes all writes.",
        "key_rate": "Writes per second to one key at each of the two sites, from 0.01 to 50. Below 1, a trial has few "
        "conflicts, so use more seeds.",
        "delay_s": "One-way delay between the sites, including any replication lag, from 0.001 to 1 s.",
    },
    conclude=conclude,
    biases=(
        "Both sites write all keys equally often. If users mostly edit their own data, conflicts are much rarer.",
        "With winner, a lost write is still stored as a losing version, but no client reads it.",
        "A list is replaced by a new one after 32 appends, which hides some conflicts at high rates.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
