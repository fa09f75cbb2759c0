"""Sweep scripts at a small size, in this process: what they measure, conclude and draw, without workers or a folder."""

from __future__ import annotations

import importlib.util
import sys
from pathlib import Path
from typing import Any

from bench.execution.worker import run_one
from bench.provenance import ROOT
from bench.results.answer import sentences
from bench.sweep import Conclusion, Description, Row, SweepResult


def script(name: str) -> Any:
    """A script of ``experiments/``, by ``SECTION/SCRIPT``."""
    path = ROOT / "experiments" / f"{name}.py"
    spec = importlib.util.spec_from_file_location(path.stem, path)
    assert spec is not None and spec.loader is not None
    loaded = importlib.util.module_from_spec(spec)
    sys.modules[path.stem] = loaded
    spec.loader.exec_module(loaded)
    return loaded


def run(name: str, *overrides: str, seeds: int = 1) -> SweepResult:
    """The trials of the cells that the overrides leave; none of them may fail."""
    sweep = script(name).sweep
    cells = sweep.cells(overrides)
    rows = []
    for seed in range(1, seeds + 1):
        for cell in cells:
            result = run_one(cell.trial("sim", seed), sweep.runs)
            assert result.error is None, f"{cell.label}: {result.error}"
            key = f"{cell.index}-{seed}"
            rows.append(Row(key=key, point=cell.point, code_version="", sitting=1, finished=0.0, result=result))
    description = Description(
        name=sweep.name, question=sweep.question, script="", seeds=seeds, live=0, metric=sweep.metric,
        points=tuple(cell.point for cell in cells),
    )  # fmt: skip
    return SweepResult(Path("/nowhere"), description, tuple(rows))


def concluded(name: str, result: SweepResult) -> Conclusion:
    """What the script makes of it; all its figures can be drawn."""
    from bench.report.plots import style

    found: Conclusion = script(name).sweep.conclude(result)
    assert 1 <= len(sentences(found.answer)) <= 2 and len(found.answer) <= 320, found.answer
    for panel in found.panels:
        with style():
            assert panel.draw().axes, panel.title
    return found
