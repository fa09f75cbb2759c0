"""Which CPUs a trial asks for, and what it holds on the local Ray. Clusters are in ``tests/hosts/test_sharing.py``."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from bench import make_trial
from bench.errors import UsageError
from bench.run import open_session, run_trial
from bench.runtime.ray.driver.placements import demand_of
from bench.runtime.ray.driver.reserving import what_fits
from bench.runtime.ray.workers.shipping import Place, spread
from bench.sweep import SweepResult
from bench.trial import Trial


def host(name: str, cpus: int, *zones: str) -> Place:
    return Place(node=name, cpus=cpus, zones=frozenset(zones))


def test_a_trial_asks_for_one_cpu_per_process() -> None:
    assert len(demand_of(Trial(protocol="raft", nodes=5))) == 6
    assert len(demand_of(Trial(protocol="raft", nodes=30))) == 4
    assert len(demand_of(Trial(protocol="raft", nodes=4, actor_nodes=2, generators=3))) == 5


def test_a_small_cluster_gives_what_it_has_and_leaves_no_zone_out() -> None:
    assert what_fits((None,) * 4, [host("a", 2), host("b", 2)]) == (None,) * 4
    assert what_fits((None,) * 4, [host("a", 2), host("b", 1)]) == (None,) * 3
    assert what_fits((None,) * 4, []) == ()
    assert what_fits(("eu", "eu", "us", None), [host("a", 1, "eu"), host("b", 4, "us")]) == ("eu", "us", None)
    assert what_fits(("eu", "eu", "us", None), [host("a", 2, "eu", "us")]) == ("eu", "us")


def test_processes_stay_on_the_cpus_that_were_reserved() -> None:
    hosts = [host("a", 8), host("b", 8)]
    assert spread(hosts, [None] * 4) == ["a", "b", "a", "b"]
    assert spread(hosts, [None] * 4, reserved="abbb") == ["a", "b", "b", "b"]


@pytest.mark.parametrize("wait", [-1.0, float("nan"), float("inf")])
def test_an_invalid_wait_is_refused_before_ray_starts(wait: float) -> None:
    with pytest.raises(UsageError, match="out of range: seconds, at least 0"):
        open_session(wait=wait)


@pytest.mark.live
def test_a_trial_holds_cpus_and_an_idle_session_gives_them_back(ray_session: Any) -> None:
    import ray

    cores = int(ray.cluster_resources()["CPU"])
    held: list[int] = []
    names: list[str] = []

    def look(phase: str) -> None:
        if phase.startswith("load, 0"):
            groups = ray.util.placement_group_table().values()
            held.extend(len(group["bundles"]) for group in groups if group["state"] == "CREATED")
            names.extend(ray.util.list_named_actors())

    result, _ = run_trial(make_trial("raft", runtime="ray", duration=0.2), session=ray_session, progress=look)
    assert result.cpus is not None and (result.cpus.processes, result.cpus.reserved) == (4, min(4, cores))
    assert len(held) == 1 and held[0] >= result.cpus.reserved
    assert len(names) >= 4 and "session/n1" in {name.rpartition("/")[0] for name in names}
    assert ray.get(ray.remote(num_cpus=cores)(lambda: "ran").remote(), timeout=60) == "ran"


@pytest.mark.live
@pytest.mark.long
@pytest.mark.parametrize("connect", ["", "import ray; ray.init(include_dashboard=False)"], ids=["ours", "the user's"])
def test_a_large_machine_runs_trials_side_by_side(tmp_path: Path, connect: str) -> None:
    (tmp_path / "ray_bootstrap_config.yaml").write_text("{}")  # else the user's head asks for cloud metadata
    sweep = "bench.run_sweep('null', {'clients': [1, 2]}, nodes=1, rate=50, duration=3, live=3, out='run')"
    variables = {"HOME": str(tmp_path), "RAY_OVERRIDE_RESOURCES": '{"CPU": 5}'}
    variables |= {"RAY_USAGE_STATS_ENABLED": "0", "RAY_USAGE_STATS_REPORT_URL": ""}
    command = [sys.executable, "-c", f"{connect}\nimport bench; {sweep}"]
    subprocess.run(command, cwd=tmp_path, env=os.environ | variables, check=True, timeout=400)
    rows = SweepResult.load(tmp_path / "run").rows
    assert [row.result.verdict for row in rows] == ["valid"] * 6
    assert all(row.result.floor is not None and row.result.floor.clients == row.point["clients"] for row in rows)
    assert max(sum(0 <= row.finished - other.finished < 3 for other in rows) for row in rows) == 2
