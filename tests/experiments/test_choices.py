"""No sweep script picks a winner by itself: it declares a goal, and the shared judge decides."""

from __future__ import annotations

import pytest

from bench.provenance import ROOT
from bench.report.conclusions import recommended
from bench.summary.goals import goal_of
from tests.experiments import small

SOURCES = {
    f"{path.parent.name}/{path.stem}": path.read_text(encoding="utf-8")
    for path in sorted((ROOT / "experiments").glob("*/*.py"))
    if not path.name.startswith(("ask_", "tune_"))
}


def test_no_script_marks_a_row_by_itself() -> None:
    assert [name for name, source in SOURCES.items() if "recommended=" in source] == []


@pytest.mark.parametrize("name", [name for name, source in SOURCES.items() if "choose=" in source])
def test_a_goal_names_only_what_is_declared(name: str) -> None:
    sweep = small.script(name).sweep
    assert {*sweep.choose, *sweep.conditions} <= set(sweep.grid)
    goal = goal_of(sweep.want, {*sweep.titles, *sweep.shares})
    assert goal.bounds or goal.order


@pytest.mark.long
def test_one_lucky_seed_recommends_no_heartbeat_interval() -> None:
    name = "consensus-algorithms/heartbeat_interval"
    found = small.concluded(name, small.run(name, "loss=0.2", "heartbeat_s=0.0375,0.075"))
    assert found.answer.startswith("Undecided") and recommended(found) == ()
