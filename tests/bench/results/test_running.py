"""A run's folder says whether its process is alive, how far it has come, and how to resume it."""

import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from bench.cli import main
from bench.results import mirror, running
from bench.results.running import FILE, RunningTrial, State, StateFile, standing
from bench.trial.sample import Sample

from .waiting import wait_for_state

SWEEP = "sweep raft nodes=3,5 --runtime sim --duration 2s --jobs 1"
STUDY = "tune raft heartbeat_s=10ms..30ms --runtime sim --duration 300ms --candidates 3 --confirm 2 --jobs 1"
STATE = State(done=18, total=180, left_s=9.0, trials=(RunningTrial("nodes 3", 1, (Sample(at_s=1, duration_s=5),)),))


def test_a_state_is_running_only_while_its_writer_holds_it(tmp_path: Path) -> None:
    with StateFile(tmp_path, lambda: STATE) as file:
        status, state, _ = standing(tmp_path)
        assert state is not None and (status, state.trials, state.left_s) == ("running", STATE.trials, 9.0)
    status, state, _ = standing(tmp_path)
    assert state is not None and (status, state.done, state.trials, state.left_s) == ("interrupted", 18, (), None)
    file.remove()
    assert standing(tmp_path) == ("finished", None, "") and not list(tmp_path.iterdir())


def test_a_reader_never_takes_a_replaced_state_for_an_interrupted_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(running, "EVERY_S", 0.0)
    with StateFile(tmp_path, lambda: STATE):
        assert {standing(tmp_path).status for _ in range(1000)} == {"running"}


def test_a_state_that_cannot_be_written_or_read_is_no_error(tmp_path: Path) -> None:
    with StateFile(tmp_path / "removed", lambda: STATE):
        pass
    (tmp_path / FILE).write_bytes(bytes(100))  # as after a power loss
    assert standing(tmp_path).state is None


def test_a_run_at_a_uri_writes_no_state(tmp_path: Path) -> None:
    folder = mirror.folder_for((tmp_path / "run").as_uri())
    with StateFile(folder, lambda: STATE):
        assert not list(folder.iterdir())


@pytest.mark.parametrize("command", [f"{SWEEP} --seeds 1", STUDY])
def test_a_finished_run_leaves_no_state(tmp_path: Path, command: str) -> None:
    done = CliRunner().invoke(main, [*command.split(), "--out", str(tmp_path)])
    assert (tmp_path / "report.html").exists(), done.output
    assert standing(tmp_path).status == "finished" and not list(tmp_path.glob(f"*{FILE}*"))


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_a_sweep_counts_its_trials_until_it_is_killed(tmp_path: Path, number: signal.Signals) -> None:
    folder = tmp_path / "my run"
    command = [sys.executable, "-m", "bench", *SWEEP.split(), "--seeds", "900", "--out", str(folder)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, cwd=tmp_path) as sweep:
        try:
            state = wait_for_state(folder, lambda state: state.done > 2)
        finally:
            sweep.send_signal(number)
    assert state.total == 2 * 900 and state.left_s
    status, last, resume = standing(folder)
    assert status == "interrupted" and last is not None and last.done >= state.done
    words = shlex.split(resume)
    assert words[:3] == ["bench", "sweep", "raft"] and words[-2:] == ["--out", str(folder)] and "900" in words
    (folder / FILE).unlink()  # as an earlier release left it
    assert standing(folder) == ("unfinished", None, resume)
