"""The advice follows the data: reversed data reverse it, and data that say nothing are said to say nothing."""

from __future__ import annotations

import importlib.util
import subprocess
import sys
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
import pandas as pd
import pytest

from bench.provenance import ROOT
from bench.report.sentences import conclusions
from bench.report.sentences.conclusions import recommended
from bench.run import run_trial
from bench.sweep import Conclusion, Row, SweepResult
from bench.trial import Trial
from tests.bench.sweep import fake
from tests.experiments import small

SCRIPT = ROOT / "experiments" / "consensus-algorithms" / "election_timeout.py"
SHORT, MIDDLE, LONG = (0.05, 0.1), (0.15, 0.3), (0.5, 1.0)


def module() -> Any:
    spec = importlib.util.spec_from_file_location("election_timeout", SCRIPT)
    assert spec is not None
    assert spec.loader is not None
    loaded = importlib.util.module_from_spec(spec)
    sys.modules["election_timeout"] = loaded
    spec.loader.exec_module(loaded)
    return loaded


experiment = module()


def trials(
    means: dict[Any, float], n: int = 60, runtime: str = "sim", spread: float = 0.15, **changes: Any
) -> pd.DataFrame:
    """Outages around each timeout's mean, in every setting."""
    rng = np.random.default_rng(5)
    rows = []
    for cell, (nodes, rtt, timeout) in enumerate((n_, r, t) for n_ in (3, 5) for r in (0.001, 0.02) for t in means):
        rows += [
            {
                "cell": cell,
                "nodes": nodes,
                "rtt_s": rtt,
                "election_timeout_s": timeout,
                "runtime": runtime,
                "trial": "complete",
                "verdict": "valid",
                "leader_hit": True,
                "leader_changes": 1,
                "unavailable_s": float(value),
                "unavailable_censored": False,
            }
            | changes
            for value in means[timeout] * rng.lognormal(0.0, spread, n)
        ]
    return pd.DataFrame(rows)


FORWARD = {SHORT: 0.08, MIDDLE: 0.2, LONG: 0.7}
REVERSED = {SHORT: 0.7, MIDDLE: 0.2, LONG: 0.08}


def concluded(means: dict[Any, float], n: int = 50, **every: int) -> Conclusion:
    """Of made-up trials. ``every`` says in one of how many the shortest timeout has a metric of 1 on the slow link."""
    rows = []
    for row in trials(means, n).to_dict("records"):
        seed = len(rows) % n + 1
        point = {axis: row[axis] for axis in ("nodes", "rtt_s", "election_timeout_s")}
        hit = (row["rtt_s"], row["election_timeout_s"]) == (0.02, SHORT)
        figures = {name: float(hit and name in every and seed % every[name] == 0) for name in ("deposed", "silent")}
        figures |= {"crash_hit": 1.0, "back_s": row["unavailable_s"]}
        result = fake.result(Trial(protocol="raft", seed=seed), row["unavailable_s"], figures=figures)
        rows.append(Row(key=str(len(rows)), point=point, code_version="", sitting=1, finished=0.0, result=result))
    found, problem = conclusions.concluded(small.result_of(experiment.sweep, rows), experiment.conclude)
    assert problem is None
    return found


def test_reversed_data_reverse_the_advice() -> None:
    assert recommended(concluded(FORWARD)) == ("election timeout 50-100 ms",)
    assert recommended(concluded(REVERSED)) == ("election timeout 500-1000 ms",)


def test_cells_that_cannot_be_told_apart_are_not_chosen_between() -> None:
    assert not concluded({SHORT: 0.2, MIDDLE: 0.2, LONG: 0.7}).answer.startswith("Choose")


def test_too_few_trials_choose_nothing() -> None:
    found = concluded(FORWARD, n=10)
    assert recommended(found) == () and "This assumes round trips of 1 ms to 20 ms" in found.answer


@pytest.mark.parametrize("outcome", ["deposed", "silent"])
def test_a_timeout_that_disturbs_the_cluster_on_one_link_is_ruled_out_however_fast(outcome: str) -> None:
    assert recommended(concluded(FORWARD, **{outcome: 2})) == ("election timeout 150-300 ms",)


def test_a_timeout_that_may_disturb_the_cluster_gives_way_to_one_that_did_not() -> None:
    found = concluded(FORWARD, deposed=25)
    assert small.leader(found) == {"election_timeout_s": MIDDLE} and recommended(found) == ()


def test_the_share_of_live_trials_inside_the_simulated_band_is_counted() -> None:
    simulated = trials(FORWARD)
    inside, total = experiment.inside_band(pd.concat([simulated, trials(FORWARD, n=50, runtime="ray")]))
    assert total == 12 * 50
    assert 0.8 < inside / total < 0.97
    inside, _ = experiment.inside_band(pd.concat([simulated, trials(REVERSED, n=50, runtime="ray")]))
    assert inside / total < 0.5
    assert experiment.inside_band(simulated) == (0, 0)


def test_every_cell_can_be_run() -> None:
    cells = experiment.sweep.cells()
    assert len(cells) == 12
    for cell in cells:
        stall, crash = cell.trial("sim", 7).faults
        assert stall.target == crash.target == "leader"
        assert crash.at > stall.at + stall.length + 500_000_000, "whoever leads by then has been left alone for a while"
        # The slowest timeout has run out, and its election is over, before the load is.
        assert cell.trial("sim", 7).duration > crash.at + 1.3e9 * cell.point["election_timeout_s"][1]
    lengths = {cells[0].trial("sim", seed).faults[0].length for seed in range(1, 9)}
    assert len(lengths) == 8, "each seed has a stall of its own"


@pytest.mark.long
def test_the_script_answers_and_reports(tmp_path: Path) -> None:
    """The whole way on a small grid, simulated only."""
    out = tmp_path / "run"
    command = [sys.executable, str(SCRIPT), "nodes=3", "rtt_s=0.001", "--no-live", "--seeds", "10", "--jobs", "2"]
    done = subprocess.run(
        [*command, "--budget", "20", "--out", str(out)],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    lines = done.stdout.strip().splitlines()
    assert "bench ask election-timeout" in lines[-1]
    assert lines[-2] == "now break it: bench run raft --runtime sim --mutant vote-not-persisted"
    assert lines[-3] == f"report: {out / 'report.html'}"
    (answer,) = (line for line in lines if "This assumes round trips of 1 ms" in line)
    result = SweepResult.load(out)
    frame = result.frame()
    assert len(frame) >= 2, "how many more depends on the machine"
    assert (frame["verdict"] == "valid").all()
    assert frame["leader_hit"].all()
    assert frame["detect_s"].notna().all()
    assert answer in (out / "report.html").read_text()


@pytest.mark.long
@pytest.mark.live
def test_the_demo_with_a_small_budget(tmp_path: Path) -> None:
    """The whole script on two cells: an embedded Ray, the leader killed in live trials, simulation, report."""
    out = tmp_path / "run"
    command = [sys.executable, str(SCRIPT), "nodes=3", "rtt_s=0.001", "election_timeout_s=0.05..0.1,0.15..0.3"]
    done = subprocess.run(
        [*command, "--live", "1", "--seeds", "4", "--budget", "60", "--out", str(out)],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        timeout=240,
        check=False,
    )
    assert done.returncode in (0, 3), done.stdout + done.stderr  # a noisy machine may void a live trial
    assert "raylet" not in done.stdout + done.stderr, "Ray's own lines are not for the user"
    frame = SweepResult.load(out).frame()
    live = frame[frame["runtime"] == "ray"]
    assert len(live) >= 1, "a slow machine may not fit both into the budget"
    assert live["error"].isna().all(), list(live["error"])
    assert (live["verdict"] != "invalid").all()
    assert live["leader_hit"].all(), "the leader was killed"
    assert (out / "report.html").stat().st_size < 5_000_000


def test_the_distance_to_the_model_is_told_where_it_is_largest() -> None:
    script = module()
    rows = []
    for timeout, factor in (((0.05, 0.1), 1.0), ((0.5, 1.0), 1.5)):
        outages = script.model(3, 0.001, timeout)[:200] * factor
        rows += [
            {"runtime": "sim", "trial": "complete", "nodes": 3, "rtt_s": 0.001, "election_timeout_s": timeout}
            | {"unavailable_s": value, "unavailable_censored": False}
            for value in outages
        ]
    (sentence,) = script._against_model(pd.DataFrame(rows))
    assert "closest at 3 nodes, 1 ms, 50-100 ms" in sentence
    assert "farthest at 3 nodes, 1 ms, 500-1000 ms, 5" in sentence
    assert "above the model" in sentence
    assert script._against_model(pd.DataFrame(rows).iloc[:0]) == []


def test_an_election_that_ends_after_the_load_is_measured_to_its_end() -> None:
    """The load ends 0.6 s after the crash, before any follower's timeout of 1 to 2 s can have run out."""
    trial = experiment.trial(5, 0.02, (1.0, 2.0), seed=1)
    crash = msgspec.structs.replace(trial.faults[1], down=100_000_000)
    result, _ = run_trial(msgspec.structs.replace(trial, faults=(crash,), duration=crash.at + 600_000_000))
    assert (result.verdict, result.unavailable_censored) == ("valid", False)
    assert result.unavailable_s is not None and result.unavailable_s > 0.9
