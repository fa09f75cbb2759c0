"""The scripts on replication and consistency: every cell can be run, and what they conclude follows the data."""

from __future__ import annotations

import importlib.util
import math
import sys
from pathlib import Path
from typing import Any

import pandas as pd
import pytest

from bench.errors import UsageError
from bench.provenance import ROOT
from bench.run import prepare
from bench.sweep.scripts import discover
from tests.experiments import small

SCRIPTS = [
    script.path
    for script in discover()
    if script.path.parent.name in ("replication-strategies", "consistency-models", "distributed-time")
]


def script(path: Path) -> Any:
    spec = importlib.util.spec_from_file_location(path.stem, path)
    assert spec is not None and spec.loader is not None
    loaded = importlib.util.module_from_spec(spec)
    sys.modules[path.stem] = loaded
    spec.loader.exec_module(loaded)
    return loaded


@pytest.mark.parametrize("path", SCRIPTS, ids=lambda path: path.stem)
def test_every_cell_can_be_run(path: Path) -> None:
    sweep = script(path).sweep
    cells = sweep.cells()
    assert len(cells) >= 3
    if sweep.compute is None:  # a computed cell has no trial to prepare
        for cell in cells:
            prepare(cell.trial("sim", 1))


def rows(**served: dict[str, int]) -> pd.DataFrame:
    """Trials of 100 operations, of which so many were served, by system and shape."""
    return pd.DataFrame(
        [
            {
                "system": system,
                "shape": shape,
                "trial": "complete",
                "runtime": "sim",
                "cell": 0,
                "seed": seed,
                "served": ok / 100,
                "holds.register": "invalid" if system == "one" and shape != "none" else "valid",
            }
            for system, by_shape in served.items()
            for shape, ok in by_shape.items()
            for seed in (1, 2, 3)
        ]
    )


class Frame:
    """What ``conclude`` asks of a result."""

    def __init__(self, df: pd.DataFrame) -> None:
        self.df = df

    def frame(self) -> pd.DataFrame:
        return self.df


def test_the_worst_shape_and_who_is_right_follow_the_data() -> None:
    shapes = script(ROOT / "experiments" / "consistency-models" / "partition_shapes.py")
    df = rows(raft={"none": 100, "isolate": 40}, one={"none": 99, "isolate": 98, "halves": 70})
    said = shapes.conclude(Frame(df))
    assert "the leaderless store (ONE) serves the most operations (70%)" in said.answer
    worst = [(row.setting, row.metrics[1].text, row.metrics[2].text) for row in said.table.rows]
    assert worst == [("Raft", "isolate", "40%"), ("leaderless, ONE", "halves", "70%")]
    assert "3 of 9 histories linearizable" in said.details[1]
    tables = dict(shapes.tables(df.assign(right=df["holds.register"] == "valid")))
    served = tables["operations served [%]"]
    assert served[0][:2] == pytest.approx([100.0, 40.0])
    assert math.isnan(served[0][-1])  # no trial: an empty cell, not a zero
    figure = said.panels[0].draw()
    assert next(text.get_text() for text in figure.axes[0].get_yticklabels()) == "Raft"


def test_nothing_complete_is_said() -> None:
    shapes = script(ROOT / "experiments" / "consistency-models" / "partition_shapes.py")
    assert shapes.conclude(Frame(rows(raft={"none": 1}).assign(trial="void"))).answer == "No trial was complete."


@pytest.mark.long
def test_availability_depends_on_the_side_and_not_on_the_clients_retries() -> None:
    sides = small.run("consistency-models/cap", "system=quorums,one").complete()
    assert sides[["served_majority", "served_minority"]].to_numpy().tolist() == [[1, 0], [1, 1]]
    isolated = small.run("consistency-models/partition_shapes", "system=one", "shape=isolate").complete()
    assert isolated["served"].min() > 0.98


def test_quorums_that_are_none_are_named() -> None:
    module = script(ROOT / "experiments/replication-strategies/quorum_sizes.py")
    for text in ("3/2", "3/2/x", "3-2-2"):
        with pytest.raises(UsageError, match=f"quorums '{text}' are not replicas/read/write, such as 3/2/2"):
            module.trial(text)


def test_replicas_that_never_become_equal_are_told_of() -> None:
    result = small.run("replication-strategies/repair", "repairs=none", "after_s=0")
    answer = small.concluded("replication-strategies/repair", result).answer
    assert answer == "No setting made replicas equal every time."


def test_quorums_of_one_kind_are_compared_with_nothing() -> None:
    result = small.run("replication-strategies/quorum_sizes", "quorums=3/1/1")
    answer = small.concluded("replication-strategies/quorum_sizes", result).answer
    assert answer.startswith("With R + W <= N ") and answer.endswith("there is nothing to compare.")


@pytest.mark.long
def test_what_a_clock_loses_is_said_of_each() -> None:
    """Skew takes writes from the wall clock, and none from a counter; commit wait leaves no read stale."""
    result = small.run("distributed-time/lww_clock_skew", "scheme=register, lww,register, lamport", "skew_s=1")
    lost = result.frame().set_index("scheme")["lost_writes.at_once"]
    assert lost["register, lww"] > 2 * lost["register, lamport"]
    table = small.concluded("distributed-time/lww_clock_skew", result).table
    assert table is not None and [row.setting for row in table.rows] == ["register, lww", "register, lamport"]
    waited = small.run("distributed-time/lww_clock_skew", "scheme=register, commit wait", "skew_s=0.05")
    assert set(waited.frame()["holds.register"]) == {"valid"}
    answer = small.concluded("distributed-time/lww_clock_skew", waited).answer
    assert answer.startswith("With commit wait 0.0% of reads were stale")
