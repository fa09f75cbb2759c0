"""Sweeps and studies as a script declares and runs them: their folders, their baselines, and mistakes in the call."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

import bench
from bench.sweep import preparing

SMALL: dict[str, Any] = {"runtime": "sim", "jobs": 1, "seeds": 1, "duration": 0.1, "rate": 100}


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def test_runs_that_begin_in_the_same_second_have_their_own_folders(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(preparing, "default_folder", lambda name: Path("runs/now"))  # the clock does not advance
    sweeps = [bench.run_sweep("raft", latency=latency, **SMALL) for latency in ("1ms", "5ms")]
    study = bench.run_study("raft", {"max_entries": [1, 2]}, want="p50", candidates=2, confirm=2, **SMALL)
    assert [Path(each.folder).name for each in (*sweeps, study)] == ["now", "now-2", "now-3"]
    assert [len(bench.load(each.folder)) for each in sweeps] == [1, 1]
