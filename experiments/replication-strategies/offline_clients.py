"""How long may a device stay offline, and what happens to its data when it returns?

A data centre and a device have the same 200 keys. The device is cut off for days, both sides go on, and an hour after
its return every key is read. The replication log keeps changes for one day.

- deletes: the data centre deletes every key at a random moment, and the device edits a fifth of them. A delete counts
  as undone if a value from before it is back: the device's old copy, or an offline edit that preceded the delete.
- edits: each side appends to a random list 50 times per day. An append is lost if no final read has it.
"""

from __future__ import annotations

from random import Random
from typing import Any

import pandas as pd

from bench.assessment.judgement import harm_of
from bench.errors import UsageError
from bench.faults.spec import Cut
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.run import prepare
from bench.runtime.sim.run import simulate
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.sweep.subsets import only
from bench.trial import Trial
from bench.trial.record import events_of
from bench.units import listed, nanoseconds
from bench.workload.spec import Call, Workload

HOUR_S, DAY_S = 3600.0, 86_400.0
KEYS, EDITED, EDITS_PER_DAY = 200, 0.2, 50
CENTRE, DEVICE = 0, 1
LEAVES_S = 60.0
RESOLUTIONS = {"lww": "last write wins", "winner": "a deterministic winner", "merge": "a merge"}


def _calls(part: str, offline_s: float, rng: Random) -> list[Call]:
    def offline(client: int, function: str, **fields: Any) -> Call:
        return Call(at=nanoseconds(LEAVES_S + rng.uniform(1, offline_s)), client=client, function=function, **fields)

    if part == "edits":
        steps = [("append", f"k{rng.randrange(KEYS)}", n) for n in range(2 * round(EDITS_PER_DAY * offline_s / DAY_S))]
        return [offline(step[2] % 2, "extend", key=-1, argument=(step,)) for step in steps]
    return [
        *(Call(at=nanoseconds(key / 100), client=CENTRE, function="write", key=key, value=key) for key in range(KEYS)),
        *(offline(CENTRE, "delete", key=key) for key in range(KEYS)),
        *(offline(DEVICE, "write", key=key, value=KEYS + key) for key in range(round(EDITED * KEYS))),
    ]


def trial(
    part: str, offline_days: float, resolution: str, seed: int, tombstone_days: float = 3, resync: str = "prune"
) -> Trial:
    """Leader n1 is the data centre and n2 the device. They look for each other at least every 15 minutes."""
    if not 0.1 <= offline_days <= 6.9:
        raise UsageError(f"offline_days {offline_days:g} is out of range: 0.1 to 6.9")
    offline_s = offline_days * DAY_S
    calls = sorted(_calls(part, offline_s, Random(seed)), key=lambda call: call.at)
    kind: dict[str, Any] = {"kind": "snapshots"} if part == "edits" else {"mix": (("read", 1.0),)}
    return Trial(
        protocol="multileader",
        nodes=2,
        seed=seed,
        duration=nanoseconds(LEAVES_S + offline_s + HOUR_S),
        network=Network(latency=Constant(nanoseconds(0.04)), client_latency=Constant(nanoseconds(0.0005))),
        params={
            "resolution": resolution,
            "resync": resync,
            "tombstone_retention_s": tombstone_days * DAY_S,
            "max_probe_interval_s": HOUR_S / 4,
        },
        faults=(Cut(at=nanoseconds(LEAVES_S), links=(("n1", "n2"), ("n2", "n1")), length=nanoseconds(offline_s + 1)),),
        workload=Workload(clients=2, keys=KEYS, script=tuple(calls), **kind),
    )


def compute(**cell: Any) -> dict[str, float]:
    """Simulate and count the harm. A trial's full result would have a row for every second of those days."""
    spec = trial(**cell)
    family, server, client = prepare(spec)
    record = simulate(spec, family, server, client, hashing=False, audits=False)
    harm = harm_of(spec, family, record.history, lambda: events_of(record))
    counted = harm["lost_writes" if cell["part"] == "edits" else "resurrected_deletes"]
    return {
        "harmed": counted.count / counted.of,
        "full_resyncs": float(sum(mark.name == "resynchronised" for mark in record.marks)),
        "failed_checks": float(sum(each.verdict != "valid" for each in record.verdicts)),
    }


def _name(row: Any) -> str:
    if row.part == "edits":
        return f"edits lost: {row.resolution}"
    return f"deletes undone: {row.resolution}, tombstones for {row.tombstone_days:g} d, {row.resync}"


def _panel(rows: pd.DataFrame, by: str, title: str, y_label: str, x_label: str = "days offline") -> Panel:
    return lines(
        rows,
        "offline_days",
        "harmed",
        by=by,
        scale=100,
        mean=True,
        title=title,
        x_label=x_label,
        y_label=y_label,
    )


def _of_deletes(rows: pd.DataFrame) -> tuple[str, list[Panel]]:
    late = rows["offline_days"] > rows["tombstone_days"].astype(float)
    best = rows.groupby("resolution", sort=False)["harmed"].mean().idxmin()

    def worst(chosen: pd.DataFrame) -> str:
        return shown(chosen.groupby(["offline_days", "name"])["harmed"].mean().max(), "share")

    told = []
    if len(kept := rows[~late & (rows["resolution"] == best)]):
        told = [f"{worst(kept)} within the retention of tombstones"]
    beyond = rows[late & (rows["resolution"] == best)].groupby("resync", sort=False)
    if len(beyond):
        told.append("beyond it up to " + listed([f"{worst(each)} with resync={name}" for name, each in beyond]))
    rows = rows.assign(way=[f"{row.resync}, tombstones for {row.tombstone_days:g} d" for row in rows.itertuples()])
    panels = [
        _panel(
            each,
            "way",
            f"Deletes undone with {name}, by resync and retention of tombstones",
            "deleted keys that came back [%]",
            f"days offline, with conflicts resolved by {RESOLUTIONS[str(name)]}",
        )
        for name, each in rows.groupby("resolution", sort=False)
    ]
    return f"With {RESOLUTIONS[str(best)]}, the share of deleted keys that came back was {', and '.join(told)}.", panels


def _of_edits(rows: pd.DataFrame) -> tuple[str, list[Panel]]:
    days = rows["offline_days"].max()
    lost = rows[rows["offline_days"] == days].groupby("resolution", sort=False)["harmed"].mean()
    told = listed([f"{shown(share, 'share')} with {RESOLUTIONS[str(name)]}" for name, share in lost.items()])
    panel = _panel(rows, "resolution", "Edits lost", "acknowledged edits lost [%]")
    return f"After {days:g} d offline, the share of lost edits was {told}.", [panel]


def conclude(result: SweepResult) -> Conclusion:
    """Undone deletes on either side of the tombstones' retention, and lost edits by resolution."""
    df = result.complete("harmed")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = df.sort_values("cell", kind="stable")
    df = df.assign(name=[_name(row) for row in df.itertuples()])
    parts = [(_of_edits if part == "edits" else _of_deletes)(rows) for part, rows in df.groupby("part", sort=False)]
    columns = {
        f"{days:g} d offline": only(statistic("harmed", "share", "mean"), offline_days=days)
        for days in sorted(df["offline_days"].unique())
    }
    failed = int((df["failed_checks"] > 0).sum())
    checked = f"Convergence, liveness or an invariant failed in {failed} of {len(df)} trials."
    told = [checked] * bool(failed) + [sentence for sentence, _ in parts]
    return Conclusion(
        answer=" ".join(told[:2]),
        table=compared(df, "name", columns, heading="harm and setting"),
        details=told[2:] if failed else [checked],
        panels=[each for _, panels in parts for each in panels],
    )


sweep = Sweep(
    name="offline_clients",
    question="How long may a device stay offline, and what happens to its data when it returns?",
    grid={
        "part": ["deletes", "edits"],
        "offline_days": [0.5, 2.9, 4.5, 6.0],
        "resolution": ["lww", "winner", "merge"],
        "tombstone_days": [3.0, 30.0],
        "resync": ["prune", "union"],
    },
    parts={"deletes": ("tombstone_days", "resync"), "edits": ()},
    named=("resolution", "resync"),
    where=lambda part, resolution, **_: part == "edits" or resolution != "merge",  # the same as "winner" there
    compute=compute,
    seeds=3,
    metric="harmed",
    axes={
        "part": "The part deletes counts the deleted keys that come back. The part edits counts the appends to lists "
        "that are lost.",
        "offline_days": "Days for which the device is cut off, from 0.1 to 6.9.",
        "resolution": "Concurrent writes are resolved by last write wins (lww), by a deterministic winner whose losers "
        "are kept (winner), or by a merge of the lists.",
        "tombstone_days": "Days after which the tombstone of a deleted key is purged.",
        "resync": "What a full resynchronisation does with a key whose tombstone is purged: the device removes it "
        "(prune), or uploads it again (union).",
    },
    conclude=conclude,
    biases=(
        "The clocks are right. With last write wins, a device whose clock is ahead also beats later deletes and edits.",
        "Deletes are spread evenly over the time offline, and both sides edit all keys equally often.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
