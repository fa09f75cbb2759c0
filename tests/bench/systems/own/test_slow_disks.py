"""Slow disks under a server's file."""

import re
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from bench import make_trial
from bench.errors import UsageError
from bench.history import OK
from bench.history.history import WRITE
from bench.run import run_trial
from bench.systems.processes import disks, seccomp
from bench.trial import Result
from bench.trial.record import RunRecord

from ..processes.test_syncs import filters
from .files import HERE, build, own_commands, write

MS = 1_000_000
APPEND = "print(self.path, value, file=file)"


def syncing(folder: Path, changes: str = "", code: str = "") -> Path:
    """The file of a store whose primary syncs once per write."""
    file = write(folder, changes, code)
    synced = f"{APPEND}; file.flush(); given.primary and os.fsync(file.fileno())"
    (folder / "store.py").write_text((HERE / "store.py").read_text().replace(APPEND, synced))
    return file


def run(file: Path, *faults: str, **options: Any) -> tuple[Result, RunRecord]:
    given: dict[str, Any] = {"clients": 1, "write_share": 1, "param": {"request_timeout_s": 2}, **options}
    return run_trial(make_trial(file, runtime="ray", fault=faults, **given))


def median_ms(record: RunRecord, start: int, end: int | None) -> float:
    history = record.history
    rows = (history.outcome == OK) & (history.invoked >= start) & (history.completed <= (end or record.load_end))
    return float(np.median((history.completed - history.invoked)[rows])) / MS


@filters
@pytest.mark.live
@pytest.mark.parametrize("network", ["namespaces", "no_namespaces"])
def test_a_write_is_slower_by_the_delay(tmp_path: Path, request: pytest.FixtureRequest, network: str) -> None:
    request.getfixturevalue(network)
    faults = "slow-disk servers by 50ms at 500ms for 1500ms", "slow-disk leader by 50ms at 1200ms for 800ms"
    result, record = run(syncing(tmp_path), *faults, nodes=2, duration=2.5)
    first, second = result.faults
    assert first.end is not None
    healthy = median_ms(record, 0, first.start)
    assert median_ms(record, first.start, second.start) - healthy == pytest.approx(50, abs=15)
    assert median_ms(record, second.start, second.end) - healthy == pytest.approx(100, abs=15)
    assert median_ms(record, first.end, None) - healthy == pytest.approx(0, abs=15)
    assert (first.targets, first.note, second.note) == (("n1", "n2"), "n2 made no sync during it", "")


@filters
@pytest.mark.live
@pytest.mark.skipif(disks.missing() is not None, reason=disks.missing() or "")
def test_a_hanging_disk_outlasts_a_pause_a_power_loss_and_a_restart(tmp_path: Path, namespaces: None) -> None:
    faults = "slow-disk n1 by 60s at 200ms for 60s", "pause n1 at 400ms for 100ms", "power-loss at 700ms for 100ms"
    result, record = run(syncing(tmp_path), *faults, nodes=1, duration=2, write_share=0.5, keys=2)
    slow, pause, power = result.faults
    assert pause.start < power.start < 1500 * MS
    assert (result.checks["linearizable"], result.checks["liveness"]) == ("valid", "valid")
    history = record.history
    writes = (history.outcome == OK) & (history.function == WRITE) & (history.invoked > slow.start)
    assert history.completed[writes].min() >= record.load_end


@filters
@pytest.mark.live
def test_only_its_own_trials_have_the_filter(tmp_path: Path, no_namespaces: None) -> None:
    build(tmp_path, "old", "print(open('/proc/self/status').read())")
    file = write(tmp_path, "build='./old.py'")
    _, plain = run(file, nodes=1, duration=0.3)
    result, slowed = run(file, "slow-disk n1 by 1ms at 0s for 100ms", nodes=1, duration=0.3)
    counts = [re.findall(rb"Seccomp_filters:\s+(\d+)", each.logs["n1"]) for each in (plain, slowed)]
    assert [int(each) + 1 for each in counts[0]] == list(map(int, counts[1]))
    assert result.faults[0].note == "n1 made no sync during it, so it had no effect"


@filters
@pytest.mark.live
def test_synchronous_files_are_noted_also_beside_syncs(tmp_path: Path, no_namespaces: None) -> None:
    file = syncing(tmp_path)
    store = tmp_path / "store.py"
    store.write_text(f"import os\nos.open(__file__, os.O_RDONLY | os.O_DSYNC)\n{store.read_text()}")
    note = run(file, "slow-disk n1 by 1ms at 0s for 400ms", nodes=1, duration=0.5)[0].faults[0].note
    assert "O_DSYNC" in note and "no sync" not in note


@filters
@pytest.mark.live
def test_the_death_of_the_listener_makes_the_trial_void(tmp_path: Path, no_namespaces: None) -> None:
    code = """
import psutil
def end(client):
    (listener,) = (each for each in psutil.Process().children() if "listener.py" in "".join(each.cmdline()))
    listener.kill()
"""
    file = syncing(tmp_path, "actions={'end': end}", code)
    result, record = run(file, "action end at 200ms", "slow-disk n1 by 1ms at 20s for 1s", nodes=1, duration=30)
    assert (result.trial, result.verdict, result.violations) == ("void", "unknown", ())
    assert "delays the syncs of n1 died" in record.cut_short


def test_what_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(seccomp, "missing", lambda: "the reason")
    file = write(tmp_path)
    for target, sentence in (("n1", "the reason"), ("c1", "clients have no disk")):
        with pytest.raises(UsageError, match=sentence):
            own_commands(make_trial(file, runtime="ray", fault=f"slow-disk {target} by 1ms at 1s for 1s"))


@filters
@pytest.mark.live
def test_a_machine_syncs_slowly_for_the_whole_load(tmp_path: Path, no_namespaces: None) -> None:
    result, record = run(syncing(tmp_path), nodes=2, duration=1.5, fsync="80ms")
    assert median_ms(record, 0, None) >= 80
    assert not result.faults
    assert [each for each in result.warnings if "fsync" in each and "n2 made no sync" in each]
