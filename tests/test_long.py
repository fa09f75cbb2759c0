"""``make long``: parts are run once, and what a kill leaves is none of them."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests import long
from tests.long import Part


@pytest.fixture(autouse=True)
def _small(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Three parts, each of which says how it ended and ends so."""
    ends = "import sys; print(f'=== {sys.argv[2]} in 1 s ==='); sys.exit(sys.argv[2] == 'failed')"
    monkeypatch.setattr(long, "PYTEST", (sys.executable, "-c", ends))
    monkeypatch.setattr(long, "PARTS", tuple(Part(name, (name, "passed")) for name in ("one", "two", "three")))
    monkeypatch.setattr(long, "ROOT", tmp_path)
    monkeypatch.setattr(long, "FOLDER", tmp_path / "long")
    monkeypatch.setattr(long, "digest", lambda endings: "the same files")


def test_what_passed_is_not_run_again_and_what_failed_is(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    one, two, three = long.PARTS
    monkeypatch.setattr(long, "PARTS", (one, Part("two", ("two", "failed")), three))
    assert long.main([]) == 1
    assert "failed: two" in capsys.readouterr().out
    assert long.main(["three"]) == 0, "of the others nothing was asked"
    capsys.readouterr()
    monkeypatch.setattr(long, "PARTS", (one, two, three))
    assert long.main([]) == 0
    said = capsys.readouterr().out.splitlines()
    assert ["passed before" in line for line in said if " in 1 s" in line] == [True, False, True]


def test_a_stopped_run_goes_on_with_the_part_that_it_was_at(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    run = long.run

    def stopped(part: Part, known: long.Done | None) -> long.Done:
        if part.name == "two":
            raise KeyboardInterrupt
        return run(part, known)

    monkeypatch.setattr(long, "run", stopped)
    assert long.main([]) == 130
    assert "stopped: the same command goes on with two" in capsys.readouterr().out
    monkeypatch.setattr(long, "run", run)
    assert long.main([]) == 0
    assert capsys.readouterr().out.count("passed before") == 1


def test_background_parts_run_beside_the_part_before_them_at_low_priority(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """The two ends of a named pipe open only together, so the parts cannot end one after the other."""
    os.mkfifo(tmp_path / "pipe")
    meets = "import os, signal, sys; signal.alarm(30); open('pipe', sys.argv[1]); print(f'nice {os.nice(0)} in 1 s')"
    monkeypatch.setattr(long, "PYTEST", (sys.executable, "-c", meets))
    monkeypatch.setattr(long, "PARTS", (Part("front", ("r",)), Part("back", ("w",), background=True)))
    assert long.main([]) == 0
    said = " ".join(capsys.readouterr().out.split())
    assert f"front nice {os.nice(0)} in" in said
    assert f"back nice {min(19, os.nice(0) + long.NICENESS)} in" in said


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells a process that its parent is gone")
def test_tests_end_with_a_driver_that_is_killed(tmp_path: Path) -> None:
    """Else they would run on beside those of the next start."""
    waits = "import time; print('begun', flush=True); time.sleep(5); print('ran on')"
    driver = f"import sys; from tests import long; long.PYTEST = (sys.executable, '-c', {waits!r}); "
    reading, writing = os.pipe()
    with subprocess.Popen(
        [sys.executable, "-c", driver + f"long._pytest((), open({writing}, 'w'))"],
        cwd=Path(__file__).parent.parent, pass_fds=[writing],
    ) as process:  # fmt: skip
        os.close(writing)
        with open(reading) as told:
            assert told.readline() == "begun\n"
            process.send_signal(signal.SIGKILL)
            assert "ran on" not in told.read()
