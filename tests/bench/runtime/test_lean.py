"""A local Ray starts only what it needs, forks its workers, and still does all that Ray does."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import psutil
import pytest

from bench.runtime import forkserver, lean, standin
from bench.runtime.forkserver import ForkServer
from bench.runtime.ray.driver.session import RaySession
from bench.runtime.ray.driver.watch import ray_processes

pytestmark = [
    pytest.mark.live,
    pytest.mark.skipif(not lean.known_release(), reason="this Ray starts as it always does"),
]

WORKER = """
import os, sys
print(os.getpid(), os.getppid(), os.environ["WORD"], *sys.argv[1:], flush=True)
sys.stdin.read()
"""


def test_no_monitor_or_agent_runs_and_hosts_are_forked(ray_session: RaySession) -> None:
    (worker,) = ray_session.pool.take(1)
    ray_session.pool.give_back([worker])
    assert forkserver.__file__ in psutil.Process(worker.pid).parent().cmdline()
    started = [" ".join(psutil.Process(pid).cmdline()[:3]) for pid in ray_processes() if psutil.pid_exists(pid)]
    assert any("raylet" in each for each in started)
    assert not [each for each in started if "monitor.py" in each or "DashboardAgent" in each]


@pytest.mark.long
def test_a_task_gets_its_runtime_environment(ray_session: RaySession) -> None:
    import ray

    task = ray.remote(lambda: os.environ["WORD"]).options(runtime_env={"env_vars": {"WORD": "here"}})
    assert ray.get(task.remote(), timeout=120) == "here"


@pytest.fixture(name="server", scope="module")
def fixture_server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ForkServer]:
    server = ForkServer(str(tmp_path_factory.mktemp("f")), [], [])
    yield server
    server.close()


def start(address: str, folder: Path) -> tuple[subprocess.Popen[str], int, int]:
    """A stand-in as the raylet starts it, and the pids of its worker and of that one's parent."""
    (folder / "worker.py").write_text(WORKER)
    command = [
        standin.__file__,
        "worker",
        address,
        sys.executable,
        "setup.py",
        "worker.py",
        "--language=PYTHON",
        "--id",
    ]
    pipes: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    process = subprocess.Popen([sys.executable, "-I", *command], cwd=folder, env=os.environ | {"WORD": "here"}, **pipes)
    pid, parent, *words = process.stdout.readline().split()
    assert words == ["here", "--id"]
    return process, int(pid), int(parent)


@pytest.mark.parametrize("killed", ["worker", "stand-in"])
def test_a_worker_and_its_stand_in_end_together(server: ForkServer, tmp_path: Path, killed: str) -> None:
    process, pid, _ = start(server.address, tmp_path)
    with process:
        assert pid != process.pid
        os.kill(pid, signal.SIGSTOP)
        os.kill(pid if killed == "worker" else process.pid, signal.SIGKILL)
        assert process.stdout.read() == "", "both hold this pipe"


def test_a_worker_starts_by_itself_if_forks_would_draw_the_same_ids(tmp_path: Path) -> None:
    (tmp_path / "draws.py").write_text("import ray; ray.NodeID.from_random()")
    with closing(ForkServer(str(tmp_path), [str(tmp_path)], ["draws"])) as server:
        process, pid, parent = start(server.address, tmp_path)
    with process:
        assert (pid, parent) == (process.pid, os.getpid())
