"""Rolling restarts and rolling upgrades of a server's file."""

from itertools import pairwise
from pathlib import Path
from typing import Any

import msgspec
import pytest

from bench import make_trial
from bench.errors import UsageError
from bench.faults.notation import parse_fault
from bench.metrics.recovery import silencings
from bench.run import prepare, run_trial
from bench.subject import subject_of
from bench.systems.declared import cluster
from bench.systems.driver.between import check_fault
from bench.systems.registry import description_of
from bench.trial import Result
from bench.trial.record import RunRecord

from .files import build, own_commands, write

MS = 1_000_000
UPGRADE = "rolling-restart at 100ms for 100ms gap 100ms into ./new.py"


def run(file: Path, *faults: str, **options: Any) -> tuple[Result, RunRecord]:
    given: dict[str, Any] = {"rate": 50, "clients": 2, "param": {"request_timeout_s": 2}, **options}
    return run_trial(make_trial(file, runtime="ray", fault=faults, **given))


def said(record: RunRecord, member: str) -> list[str]:
    return [line for line in record.logs[member].decode().splitlines() if line.startswith(("old", "new"))]


@pytest.mark.live
def test_each_member_is_shut_down_in_turn_and_keeps_its_new_build(tmp_path: Path, namespaces: None) -> None:
    file = write(tmp_path, "build='./old.py'")
    build(tmp_path, "old")
    build(tmp_path, "new")
    result, record = run(file, UPGRADE, "crash n1 at 2500ms for 100ms", nodes=2, duration=3)
    assert result.trial == "complete", result.void_reason
    rolling, crash = result.faults
    assert (result.verdict, rolling.targets, rolling.note) == ("valid", ("n1", "n2"), "")
    assert said(record, "n1") == ["old starts", "old shuts down", "new starts", "new starts"]
    assert said(record, "n2") == ["old starts", "old shuts down", "new starts"]
    turns = [life for life in record.lives if life[0] not in (crash.start, crash.end)]
    assert len(record.lives) == len(turns) + 2
    assert [life[1:] for life in turns] == [(name, up) for name in rolling.targets for up in (False, True)]
    assert all(later[0] - earlier[0] >= 99 * MS for earlier, later in pairwise(turns))
    assert [each.at for each in silencings(rolling, record.lives)] == [at for at, _, up in turns if not up]
    assert not record.costs, "the CPU time of a process that was replaced is not known"


@pytest.mark.live
def test_it_says_whom_it_did_not_restart(tmp_path: Path, no_namespaces: None) -> None:
    faults = "crash n1 at 100ms", "pause n2 at 100ms for 60s", "rolling-restart at 500ms for 60s gap 60s"
    result, _ = run(write(tmp_path), *faults, duration=1)
    rolling = result.faults[-1]
    assert rolling.note == "it skipped n1, which was down; the load ended before the turn of n3"
    assert (rolling.targets, result.checks["liveness"]) == (("n2",), "valid")


@pytest.mark.live
def test_a_member_that_ignores_its_signal_is_killed(
    tmp_path: Path, no_namespaces: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cluster, "SHUTDOWN_S", 0.1)
    build(tmp_path, "old", "signal.signal(signal.SIGINT, signal.SIG_IGN)")
    file = write(tmp_path, "build='./old.py', shutdown='SIGINT'")
    result, record = run(file, "rolling-restart at 100ms for 10ms gap 0s", nodes=1, duration=1)
    assert "n1 had not shut down" in result.faults[0].note
    assert said(record, "n1") == ["old starts"] * 2


@pytest.mark.live
def test_a_new_build_that_cannot_start_on_the_old_data_is_a_violation(tmp_path: Path, no_namespaces: None) -> None:
    build(tmp_path, "new", "sys.exit('unknown format')")
    result, _ = run(write(tmp_path), UPGRADE, nodes=1, duration=5)
    assert result.verdict == "invalid"
    assert "n1 exited by itself with code 1 after a restart" in result.violations[0].reason


def test_the_new_build_is_checked_and_is_part_of_the_identity(tmp_path: Path) -> None:
    trial = make_trial(write(tmp_path), runtime="ray", fault=UPGRADE)
    with pytest.raises(UsageError, match=r"build './new.py' of kv is missing"):
        own_commands(trial)
    assert str(build(tmp_path, "new")) in subject_of(trial.protocol).binaries(trial)


def test_what_has_no_build_cannot_be_upgraded() -> None:
    with pytest.raises(UsageError, match="etcd has none: leave 'into' out"):
        check_fault(parse_fault(UPGRADE), description_of("etcd"), ["n1"], [], far=False)
    with pytest.raises(UsageError, match="raft has none: leave 'into' out"):
        prepare(make_trial("raft", fault=UPGRADE))


def test_a_plain_rolling_restart_is_stored_as_it_was_released() -> None:
    stored = msgspec.to_builtins(parse_fault("rolling-restart at 0s for 0s gap 0s"))
    assert stored == {"type": "rolling-restart", "at": 0, "down": 0, "gap": 0}
