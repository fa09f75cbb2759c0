"""The columns of the data frames that users get, each with the kind of its values."""

from __future__ import annotations

from collections.abc import Collection
from pathlib import Path

import pandas as pd

import bench
from bench.sweep import SweepResult
from tests.released.snapshot import Facts

STORED = Path(__file__).with_name("stored")
LOADED = (
    "c21b84f/sim-run", "fe76420/transactions-run", "fe76420/half-measured", "494af83/live-sweep", "494af83/live-study",
    "0.3.0/fault-sweep", "0.3.0/capacity-sweep", "0.3.0/across-study", "0.3.0/program-violation",
    "0.4.0/raced-sweep", "0.5.0/staged-sweep",
)  # fmt: skip


def columns(_: Collection[str]) -> Facts:
    """Of what earlier releases stored, and of a trial that runs now."""
    run = bench.run_trial("raft", rate=100, duration=0.8, fault="crash n2 at 400ms for 200ms")
    sweep = SweepResult.load(STORED / "0.3.0/fault-sweep")
    frames = {f"bench.load of {name}": bench.load(STORED / name) for name in LOADED}
    frames["bench.load of two sweeps"] = bench.load(sweep.folder, STORED / "494af83/live-sweep")
    frames["Run.row"] = pd.DataFrame([run.row()])
    frames["Run.history"] = run.history()
    frames["SweepResult.history"] = sweep.history(sweep.rows[0].key)
    return {subject: {*frame, *map(_typed, frame.items())} for subject, frame in frames.items()}


def _typed(column: tuple[str, pd.Series]) -> str:
    """A column without values has no kind, and a later version may fill it."""
    name, values = column
    if values.isna().all():
        return name
    kinds = {"b": "truth", "i": "number", "u": "number", "f": "number"}
    return f"{name}: {kinds.get(values.dropna().infer_objects().dtype.kind, 'other')}"
