"""Does a Redis lock survive the death of its primary?

The first client acquires a lock of 1 s and works for 0.8 s. The primary dies 40 ms after the grant, its replica takes
over, and a second client asks for the lock. No code is wrong and no promise is broken, so a lost update is not a
violation: it breaks this sweep's threshold.
"""

from __future__ import annotations

from typing import Any

from bench.run import run_trial
from bench.sweep import Conclusion, Sweep, SweepResult, Threshold
from bench.sweep.comparisons import compared, statistic
from bench.sweep.lockless import WAYS as LOCKLESS
from bench.sweep.panels import tables
from bench.trial.sessions import scripted
from bench.units import listed

LOCK = {"ttl_s": 1.0, "poll_s": 0.05, "lag_s": 0.1}
WAYS: dict[str, tuple[str, dict[str, Any]]] = {
    "lagging": ("failoverlock", LOCK),
    "replicated": ("failoverlock", LOCK | {"lag_s": 0.0}),
    "quiet": ("failoverlock", LOCK | {"quiet_s": 1.0}),
    "fenced": ("failoverlock", LOCK | {"fence": True}),
    **{way: ("lockless", {"way": way}) for way in LOCKLESS},
}
NAMES = {
    "lagging": "a lagging replica",
    "replicated": "an up-to-date replica",
    "quiet": "a wait of one TTL",
    "fenced": "a fence",
    "cas": "compare-and-set",
    "single-writer": "a single writer",
    "idempotent": "idempotent updates",
    "merge": "merged updates",
}
FIGURES = {"double holds": "double_holds", "updates lost": "lost"}


def measured(way: str, seed: int) -> dict[str, float | None]:
    """Double holds and lost updates."""
    protocol, params = WAYS[way]
    calls, faults = ("c1 update k0 1 at 10ms", "c2 update k0 2 at 300ms"), ["crash n1 at 50ms"]
    result, _ = run_trial(scripted(protocol, calls, faults, 3, params | {"work_s": 0.8}, nodes=5, seed=seed))
    return {
        "double_holds": result.figures.get("mutual-exclusion.overlaps", 0.0),
        "lost": float(result.figures["lock.lost"] > 0),
    }


def conclude(result: SweepResult) -> Conclusion:
    """How each way ended."""
    df = result.complete()
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    df = df.assign(way=df["way"].map(NAMES))
    lost = df.groupby("way", sort=False)["lost"].max()
    losing, safe = list(lost.index[lost > 0]), list(lost.index[lost == 0])
    if set(lockless := [NAMES[way] for way in LOCKLESS]) <= set(safe):
        safe = [*(name for name in safe if name not in lockless), "the alternatives to a lock"]
    told = [f"The failover lost an update with {listed(losing)}."] * bool(losing)
    if safe:
        told.append(f"If the old primary is dead and not cut off, each of these loses nothing: {listed(safe)}.")
    columns = {name: statistic(column, how="max") for name, column in FIGURES.items()}
    table = compared(df, "way", columns, heading="failover with")
    long = df.rename(columns={column: name for name, column in FIGURES.items()}).melt(
        [column for column in df if column not in FIGURES.values()], list(FIGURES), "harm"
    )
    counts = {"count after one failover": lambda rows: rows["value"].max()}
    panel = tables(long, "way", "harm", counts, title="After the failover", y_label="failover with", harm=True)
    return Conclusion(answer=" ".join(told), table=table, panels=[panel])


sweep = Sweep(
    name="lock-failover",
    question="Does a Redis lock survive the death of its primary?",
    grid={"way": list(WAYS)},
    named=("way",),
    compute=measured,
    seeds=1,
    metric="lost",
    thresholds=[Threshold("lost", at_most=0)],
    axes={
        "way": "The set-up: a replica that is 100 ms behind (lagging) or up to date (replicated), or a lagging one "
        "that grants nothing for one TTL (quiet) or whose resource checks tokens (fenced). The ways without a lock "
        "are cas (compare-and-set), single-writer, idempotent and merge.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
