"""Programs that were written for a release, as its users write them, still run. Never edit them to make them pass."""

from __future__ import annotations

import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from bench.provenance import ROOT

HERE = Path(__file__).parent
MARKS = {
    "v0_2_live_program.py": [pytest.mark.live, pytest.mark.long],
    "v0_3_capacity_and_conditions.py": [pytest.mark.long],
    "v0_4_race_and_variants.py": [pytest.mark.long],
    "v0_5_own_server.py": [pytest.mark.live, pytest.mark.long],
    "v0_6_sweep_of.py": [pytest.mark.long],
}
PROGRAMS = [pytest.param(path.name, marks=MARKS.get(path.name, [])) for path in sorted(HERE.glob("programs/v*.py"))]


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_program_still_runs(program: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for path in (*(HERE / "programs").glob("*.py"), HERE / "stored" / "494af83" / "echo.py"):
        shutil.copy(path, tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", f"{ROOT}:{tmp_path}:{HERE / 'programs' / 'plugin'}")
    if "_plugin" in program:  # a process looks for installed packages only once
        subprocess.run([sys.executable, program], check=True)
    else:
        runpy.run_path(program, run_name="__main__")
