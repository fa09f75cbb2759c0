"""A server's file runs by its path, and its functions' outcomes reach the history."""

import shutil
from pathlib import Path

import pytest

from bench import run_trial
from bench.errors import UsageError
from bench.systems.own import starting

from .files import NOT_ADVERTISED, bench, write

pytestmark = pytest.mark.live
PATIENT = {"request_timeout_s": 5}


def test_a_stale_read_is_a_violation_unless_less_is_promised(tmp_path: Path, no_namespaces: None) -> None:
    options = {"rate": 50, "liveness": 2, "duration": 1, "keys": 1, "param": {"reads": "frozen", **PATIENT}}
    assert run_trial(write(tmp_path, "cas=None"), **options).result.verdict == "invalid"  # type: ignore[arg-type]
    weak = write(tmp_path, "cas=None, promises='read-consistency'", name="weak")
    assert not run_trial(weak, **options).result.violations  # type: ignore[arg-type]


@pytest.mark.parametrize(("read_at", "stale"), [("any", True), ("writer", False)])
def test_reads_stay_at_backups_that_refuse_writes(tmp_path: Path, namespaces: None, read_at: str, stale: bool) -> None:
    file = write(tmp_path, f"read_at={read_at!r}")
    options = {"reads": "any", **PATIENT}
    run = run_trial(file, rate=4, clients=3, keys=1, duration=6, fault="cut n1-n3 at 0s for 6s", param=options)
    assert (run.result.checks["linearizable"] == "invalid") == stale


def test_a_write_takes_its_hops(tmp_path: Path, namespaces: None) -> None:
    result = run_trial(write(tmp_path), nodes=2, clients=1, duration=2, latency="10ms", write_share=1).result
    assert (result.latency_s.p50 or 0) >= 0.06  # two of the client, and four to connect to the backup and copy


def test_a_restart_does_not_wait_for_a_list_of_sockets(
    tmp_path: Path, no_namespaces: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    """On a busy machine that list takes seconds, in which faults would spare a member that already serves."""
    listed: list[int] = []
    monkeypatch.setattr(starting, "_listening", listed.append)
    result = run_trial(write(tmp_path), nodes=1, duration=1, fault="crash n1 at 200ms for 100ms", param=PATIENT).result
    assert ([fault.targets for fault in result.faults], listed) == ([("n1",)], [])


def test_without_namespaces_only_delays_and_cuts_are_refused(tmp_path: Path, no_namespaces: None) -> None:
    file, faults = write(tmp_path, NOT_ADVERTISED), ["pause n2 at 200ms for 100ms", "crash n3 at 400ms for 100ms"]
    result = run_trial(file, clients=2, duration=1, fault=faults, param=PATIENT).result
    assert result.checks["linearizable"] == "valid"
    assert len(result.faults) == 2
    with pytest.raises(UsageError, match=r"member\.advertised.*crashes and pauses still work"):
        run_trial(file, latency="5ms")


@pytest.mark.parametrize("kind", ["def", "async def"])
@pytest.mark.parametrize("trouble", ["raise KeyError('oops')", "threading.Event().wait()"])
def test_a_write_that_raises_or_blocks_is_unknown(tmp_path: Path, kind: str, trouble: str) -> None:
    code = f"""
import threading
once = [1]
{kind} put(client, key, value):
    client.put("/" + key, value)
    if key == "k0" and once and once.pop():
        {trouble}
"""
    file = write(tmp_path, "write=put, leader=lambda client: client.member.is_first", code)
    run = run_trial(file, clients=2, keys=1, duration=1.5, param={"request_timeout_s": 1}, keep=True)
    errors = next(tmp_path.glob("runs/*/logs/clients.log")).read_bytes()
    assert run.result.checks["linearizable"] == "valid"
    assert run.result.operations.info >= 1
    assert (b"raised KeyError: 'oops'" if "raise" in trouble else b"did not return") in errors


def test_a_sweep_compares_builds_without_the_default_one(tmp_path: Path) -> None:
    write(tmp_path / "project", "build='./absent'")
    for name in ("old.py", "new.py"):
        shutil.copy("project/store.py", name)
    code, output = bench("sweep project/kv.py build=./old.py,./new.py --clients 2 --duration 1 --live 1 --plain")
    assert code in (0, 3), output
    assert "./old.py" in output
    assert "failed" not in output
