"""A run's folder holds the user's protocol, and an edit of one protocol leaves the trials of the others."""

from __future__ import annotations

import shutil
import sys
from pathlib import Path

import pytest

from bench.bundle import families, loading
from bench.errors import UsageError
from bench.results.result import SweepResult
from bench.subject import owner_of

from .project import edit
from .test_families import forget, main

SWEEP = ["sweep", "abd", "project/mine.py", "--duration", "0.3", "--rate", "200", "--runtime", "sim", "--jobs", "1"]
SWEEP += ["--seeds", "2", "--out", "run", "--plain"]


def hand_over(project: Path) -> None:
    """Leave only what a colleague has: the run's folder."""
    forget()
    del sys.modules["settings"]
    loading._finder.sources.clear()
    shutil.rmtree(project)


def test_a_colleague_replays_a_run_from_its_folder_alone(project: Path) -> None:
    assert main(["run", "project/mine.py", "--duration", "0.3", "--rate", "100"]) == 0
    hand_over(project)
    assert sorted(each.name for each in Path("runs").glob("*/code/*/*")) == ["mine.py", "settings.py"]
    assert main(["replay", "mine", "--quiet"]) == 0


def test_only_a_replay_runs_the_code_in_a_sweeps_folder(project: Path) -> None:
    assert main(SWEEP) == 0
    hand_over(project)
    row = next(each for each in SweepResult.load("run").rows if each.result.protocol == "mine")
    assert main(["report", "run", "--trial", row.key]) == 0
    with pytest.raises(UsageError, match="bench replay"):
        SweepResult.load("run").history(row.key)
    named = {families.STORED: {"mine": f"run/{row.result.provenance[families.COPIES]['mine']}"}}
    with pytest.raises(UsageError, match="not here"):
        families.restore("mine", named, Path("run"), owner_of)
    assert "mine" not in sys.modules
    assert main(["replay", "run", "--trial", row.key, "--quiet"]) == 0


def test_an_edit_of_one_protocol_leaves_the_trials_of_the_other(
    project: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(SWEEP) == 0
    edit(project / "mine.py", "family =", "# a comment\nfamily =")
    capsys.readouterr()
    assert main([*SWEEP, "--dry-run"]) == 0
    estimate = capsys.readouterr().out
    assert "2 finished trials; 2 of other code" in estimate and "2 cells, 2 simulated trials" in estimate
    assert main(SWEEP) == 0
    found = SweepResult.load("run")
    assert sorted((row.result.protocol, row.sitting) for row in found.rows) == [("abd", 1)] * 2 + [("mine", 2)] * 2
    assert (found.other_code, len(list(Path("run/code").iterdir()))) == (2, 2)
