"""The workers of a local Ray are copies of one process, and yet ordinary, separate workers."""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from bench.runtime.ray.driver.watch import is_running

pytestmark = pytest.mark.live

DRIVER = """
import json, os, random, sys
import ray
from bench.runtime.ray.driver.session import RaySession

def facts(host):
    context = ray.get_runtime_context()
    return {"pid": os.getpid(), "parent": os.getppid(), "draw": random.random(), "worker": context.get_worker_id()}

with RaySession() as session:
    workers = session.pool.take(3)
    print(json.dumps(ray.get([worker.actor.__ray_call__.remote(facts) for worker in workers])), flush=True)
    for _ in sys.stdin:
        print(json.dumps(session.cluster.alive()), flush=True)
"""

type Driver = tuple[subprocess.Popen[str], list[dict[str, Any]]]


@pytest.fixture
def driver(tmp_path: Path) -> Iterator[Driver]:
    """A process with a session of three actors, and what these say about themselves."""
    command = [sys.executable, "-c", DRIVER]
    with subprocess.Popen(command, cwd=tmp_path, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        yield process, json.loads(process.stdout.readline())


def is_alive(process: subprocess.Popen[str]) -> bool:
    assert process.stdin is not None and process.stdout is not None
    print(file=process.stdin, flush=True)
    return bool(json.loads(process.stdout.readline()))


def ends(pid: int) -> bool:
    """Wait for the end of a process that is not our child."""
    deadline = time.monotonic() + 20
    while is_running(pid) and time.monotonic() < deadline:
        time.sleep(0.01)
    return not is_running(pid)


def test_workers_are_separate_and_end_with_a_killed_driver(driver: Driver) -> None:
    process, workers = driver
    different = {name: len({worker[name] for worker in workers}) for name in workers[0]}
    assert different == {"pid": 3, "parent": 1, "draw": 3, "worker": 3}

    crashed, paused, idle = (worker["pid"] for worker in workers)
    os.kill(crashed, signal.SIGKILL)
    os.kill(paused, signal.SIGSTOP)
    assert ends(crashed) and is_running(idle) and is_alive(process)

    process.kill()
    assert all(map(ends, (paused, idle, workers[0]["parent"])))


def test_a_ray_without_its_fork_server_counts_as_dead(driver: Driver) -> None:
    """A sweep then starts another Ray, where it would otherwise wait a minute for each worker."""
    process, workers = driver
    os.kill(workers[0]["parent"], signal.SIGKILL)
    assert ends(workers[0]["parent"]) and not is_alive(process)

    process.communicate()
    assert process.returncode == 0 and all(ends(worker["pid"]) for worker in workers)
