"""``--decide`` adds trials to the settings that remain, and stops when the answer is decided or equal."""

import random
import shlex
from collections import Counter
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from bench import run_sweep
from bench.cli import main
from bench.report.pages.first_screen import opening
from bench.results.result import SweepResult
from bench.sweep import Options, Sweep, summarize
from bench.sweep.race import next_seeds
from bench.trial import Bias, Result, Trial

from . import fake


def run_trial(trial: Trial, **_: Any) -> tuple[Result, None]:
    """The outage is a tenth of a second per node, and varies by 20%."""
    noise = random.Random(f"{trial.nodes} {trial.seed}").lognormvariate(0, 0.2)
    return fake.result(trial, trial.nodes / 10 * noise), None


HELD_UP: Counter[tuple[int, int]] = Counter()


def run_held_up(trial: Trial, **_: Any) -> tuple[Result, None]:
    """With 3 nodes, the machine holds seed 1 up once and seed 2 every time, which makes the outage 1 s longer."""
    HELD_UP[trial.nodes, trial.seed] += 1
    held = trial.nodes == 3 and (trial.seed == 2 or (trial.seed == 1 and HELD_UP[3, 1] == 1))
    result = fake.result(trial, trial.nodes / 10 + trial.seed / 1000 + held)
    return replace(result, bias=Bias(timer_lateness_max_s=1.0 if held else 0.002)), None


def sweep_of(*nodes: int, entry: str = "run_trial") -> Sweep:
    def trial(nodes: int) -> Trial:
        return Trial(protocol="raft", nodes=nodes)

    return Sweep(name="t", question="?", grid={"nodes": nodes}, trial=trial, seeds=3, entry=f"{__name__}:{entry}")


def trials_by_nodes(result: SweepResult) -> Counter[int]:
    return Counter(row.point["nodes"] for row in result.rows)


def test_only_the_settings_that_remain_get_further_trials(tmp_path: Path) -> None:
    result = run_sweep(sweep_of(4, 5, 60), out=tmp_path, jobs=1, decide=True)
    summary, counts = summarize(result), trials_by_nodes(result)
    assert (summary.form, summary.winner.point) == ("decided", {"nodes": 4})
    assert counts[4] == counts[5] > counts[60] and counts[60] <= 4
    assert result.description.budget_s == 600


def test_a_race_resumes_a_finished_sweep_and_then_has_nothing_to_add(tmp_path: Path) -> None:
    first = run_sweep(sweep_of(4, 5), out=tmp_path, jobs=1)
    assert summarize(first).form == "undecided" and len(first.rows) == 6
    raced = run_sweep(sweep_of(4, 5), out=tmp_path, jobs=1, decide=True)
    assert summarize(raced).form == "decided" and set(map(repr, first.rows)) < set(map(repr, raced.rows))
    for decide in (True, False):
        again = run_sweep(sweep_of(4, 5), out=tmp_path, jobs=1, decide=decide)
        assert len(again.rows) == len(raced.rows) and summarize(again).form == "decided"


def test_the_budget_ends_a_race_that_cannot_be_decided(tmp_path: Path) -> None:
    def trial(slow: float) -> Trial:
        return Trial(protocol="raft", params={"slow": slow})

    sweep = Sweep(name="t", question="?", grid={"slow": [0.0, 1e-9]}, trial=trial, entry=f"{__name__}:run_apart")
    result = sweep.run(Options(seeds=3, out=tmp_path, jobs=1, plain=True, decide=True, budget_s=1.0))
    assert summarize(result).form == "undecided" and not result.description.notes


def run_apart(trial: Trial, **_: Any) -> tuple[Result, None]:
    """Both settings alternate between the same two outages, but never have the same one."""
    return fake.result(trial, [0.1, 9.0][(trial.seed + bool(trial.params["slow"])) % 2]), None


def test_a_disturbed_trial_is_repeated_at_most_twice_and_stays_in_the_frame(tmp_path: Path) -> None:
    HELD_UP.clear()
    sweep = sweep_of(3, 9, entry="run_held_up")
    result = run_sweep(sweep, out=tmp_path, jobs=1, decide=True)
    assert {trial: runs for trial, runs in HELD_UP.items() if runs > 1} == {(3, 1): 2, (3, 2): 3}
    frame = result.frame()
    assert sorted(frame[frame["repeated"]]["seed"]) == [1, 2, 2] and frame["key"].is_unique
    assert len(result.complete()) == len(frame) - 3
    assert [each.unavailable_s for each in summarize(result).groups[0].trials if each.seed == 1] == [0.301]
    assert "The race repeated 3 disturbed trials, and only the repeats count." in opening(result, "", None).cautions
    runs = HELD_UP.total()
    assert len(run_sweep(sweep, out=tmp_path, jobs=1, decide=True).rows) == len(frame) and HELD_UP.total() == runs


def run_always_held_up(trial: Trial, **_: Any) -> tuple[Result, None]:
    """Both settings have an outage of 0.3 s, but the machine adds 1 s to every trial with 3 nodes."""
    held_s = float(trial.nodes == 3)
    return replace(fake.result(trial, 0.3 + trial.seed / 1000 + held_s), bias=Bias(timer_lateness_max_s=held_s)), None


def run_held_up_and_invalid(trial: Trial, **options: Any) -> tuple[Result, None]:
    """As above, but 3 nodes also have a violation."""
    result, _ = run_always_held_up(trial, **options)
    broken = replace(result, verdict="invalid", checks={**result.checks, "linearizable": "invalid"})
    return broken if trial.nodes == 3 else result, None


def test_the_trials_of_a_setting_that_a_violation_rules_out_are_not_repeated(tmp_path: Path) -> None:
    result = run_sweep(sweep_of(3, 5, entry="run_held_up_and_invalid"), out=tmp_path, jobs=1, decide=True, budget=20)
    assert (summarize(result).form, trials_by_nodes(result)) == ("decided", {3: 3, 5: 3})


def test_a_race_ends_undecided_if_the_repeats_are_disturbed_too(tmp_path: Path) -> None:
    result = run_sweep(sweep_of(3, 5, entry="run_always_held_up"), out=tmp_path, jobs=1, decide=True, budget=20)
    assert (summarize(result).form, trials_by_nodes(result)) == ("undecided", {3: 3 * 3, 5: 3})


def test_a_turn_fills_a_cluster_but_at_most_doubles_the_trials() -> None:
    assert next_seeds(3, 2, 1) == range(4, 5)
    assert next_seeds(20, 2, 16) == range(21, 29)
    assert next_seeds(3, 2, 64) == range(4, 7)
    assert next_seeds(200, 2, 2) == range(201, 221)


def test_capacities_are_raced_by_further_searches(tmp_path: Path) -> None:
    options = {"nodes": 1, "param": {"replicas": 1}, "duration": 2, "invariants": False, "runtime": "sim"}
    grid = {"work_s": [0.005, 0.02], "rate": ["max"]}
    result = run_sweep("ring", grid, seeds=1, jobs=1, out=tmp_path, decide=True, **options)
    summary = summarize(result)
    assert (summary.form, summary.winner.point) == ("decided", {"work_s": 0.005})
    assert all(len(group.trials) >= 3 for group in summary.groups)
    again = run_sweep("ring", grid, seeds=1, jobs=1, out=tmp_path, **options)
    assert len(again.rows) == len(result.rows) and summarize(again).form == "decided"


def run_failing_once(trial: Trial, **_: Any) -> tuple[Result, None]:
    HELD_UP[trial.nodes, trial.seed] += 1
    if (trial.nodes, trial.seed, HELD_UP[4, 4]) == (4, 4, 1):
        raise OSError("the disk is full")
    return run_trial(trial)


def test_a_trial_that_failed_in_a_race_runs_again_when_it_is_resumed(tmp_path: Path) -> None:
    HELD_UP.clear()
    sweep = sweep_of(4, 5, entry="run_failing_once")
    for failed in (1, 0):
        result = run_sweep(sweep, out=tmp_path, jobs=1, decide=True)
        assert sum(row.result.error is not None for row in result.rows) == failed


def test_a_sweep_without_a_choice_says_that_nothing_was_raced(tmp_path: Path) -> None:
    result = run_sweep(sweep_of(3), out=tmp_path, jobs=1, decide=True)
    assert len(result.rows) == 3 and "--decide had no effect" in opening(result, "", None).facts[-1]


@pytest.mark.parametrize("script", [False, True], ids=["protocol", "script"])
def test_the_printed_command_decides(script: bool, tmp_path: Path) -> None:
    words = ["raft", "election_timeout_s=50ms..60ms,400ms..450ms", "--rate", "100", "--duration", "1.2"]
    if script:
        words = [str(tmp_path / "my sweep.py"), "timeout_s=0.05,0.4"]
        Path(words[0]).write_text(SCRIPT)
    words += ["--fault", "crash leader at 300ms", "--want", "p50 <= 1s, then outage", "--runtime", "sim"]
    printed = output_of(["sweep", *words, "--seeds", "1", "--jobs", "1", "--out", str(tmp_path / "a run")])
    assert "\nUndecided between " in printed
    page = (tmp_path / "a run" / "report.html").read_text()
    assert "<small>leads so far" in page and "<small>recommended" not in page
    (command,) = (line.removeprefix("To decide: ") for line in printed.splitlines() if line.startswith("To decide: "))
    printed = output_of(shlex.split(command)[1:])
    assert "2 of 2 settings remain" in printed and "\nChoose " in printed and "To decide" not in printed


def output_of(words: list[str]) -> str:
    ran = CliRunner().invoke(main, words)
    assert ran.exit_code == 0, ran.output
    return ran.output


SCRIPT = """
from bench import make_trial
from bench.sweep import Sweep


def trial(timeout_s):
    return make_trial("raft", rate=100, duration=1.2, param={"election_timeout_s": (timeout_s, 1.2 * timeout_s)})


sweep = Sweep(name="mine", question="Which timeout?", grid={"timeout_s": [0.1]}, trial=trial)
"""
