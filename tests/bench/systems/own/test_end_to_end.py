"""The one trial of a user's own server that ``make test`` runs. It needs only Python, and no root."""

from pathlib import Path

import pytest

from bench import run_trial

from .files import write


@pytest.mark.live
def test_a_file_in_another_folder_survives_a_crash_of_its_leader(tmp_path: Path) -> None:
    write(tmp_path / "a folder")
    fault = "crash leader at 500ms for 100ms"  # the store exits if its restart has the first command line
    run = run_trial("a folder/kv.py", clients=2, duration=1.5, fault=fault, param={"request_timeout_s": 5})
    assert run.result.checks["linearizable"] == run.result.checks["liveness"] == "valid"
    assert [each.targets for each in run.result.faults] == [("n1",)]
