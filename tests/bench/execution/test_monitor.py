"""Samples get from a running trial to the terminal, the run's folder and Ray's gauges, under the trial's own cell."""

import io
import math
from typing import Any

import pytest

from bench.execution.monitor import MOST_SAMPLES, Monitor
from bench.faults.notation import parse_fault
from bench.history import OK
from bench.run import run_trial
from bench.support.console import Console
from bench.sweep.progress import MOST_RUNNING, Lines, LiveTable
from bench.trial import Trial
from bench.trial.sample import Sample, listening
from bench.workload.spec import Workload

from ..sweep.test_progress import board
from ..systems.driver import memory

SECOND = 1_000_000_000
OPEN_LOOP = Workload(clients=4, rate=200.0, arrival="constant")


def test_a_monitor_holds_the_latest_samples_of_each_running_trial() -> None:
    monitor = Monitor("run")
    for second in range(1, MOST_SAMPLES + 3):
        monitor.add("a", "nodes 3", 1, Sample(at_s=second, duration_s=1000))
    monitor.add("b", "nodes 3", 2, Sample(at_s=1, duration_s=1000))
    assert [(each.seed, each.samples[0].at_s) for each in monitor.trials()] == [(1, 3), (2, 1)]
    monitor.end("a")
    assert [each.seed for each in monitor.trials()] == [2]


def test_a_terminal_shows_trials_side_by_side_and_a_log_every_tenth_second(monkeypatch: pytest.MonkeyPatch) -> None:
    screen, log, one = io.StringIO(), io.StringIO(), board()
    monkeypatch.setattr("bench.support.console.Console", lambda: Console(file=screen, force_terminal=True, width=110))
    table = LiveTable(one)
    Lines(one, log)
    for seed in range(1, MOST_RUNNING + 3):
        one.monitor.add(seed, "[red]x", seed, Sample(at_s=seed, duration_s=60, served_per_s=1000 + seed))
    table.close()
    assert "[red]x, seed 2: load, 2 of 60 s: 1,002 served/s" in screen.getvalue()
    assert "2 more trials" in screen.getvalue() and "1,010" not in screen.getvalue()
    (line,) = log.getvalue().splitlines()
    assert "1,010" in line


def test_gauges_repeat_no_value_that_is_no_longer_measured(monkeypatch: pytest.MonkeyPatch) -> None:
    import ray
    from ray.util.metrics import Gauge

    series: dict[str, float] = {}

    def record(gauge: Gauge, value: float, tags: dict[str, str]) -> None:
        assert tags.items() >= {("run", "run"), ("cell", "nodes 3"), ("seed", "7")}
        series[tags.get("node") or gauge.info["name"].split("_")[1]] = value

    def known() -> dict[str, float]:
        return {name: value for name, value in series.items() if not math.isnan(value)}

    def add(**fields: Any) -> None:
        monitor.add("a", "nodes 3", 7, Sample(at_s=1, duration_s=9, **fields))

    monitor = Monitor("run")
    monkeypatch.setattr(Gauge, "set", record)
    monkeypatch.setattr(ray, "is_initialized", lambda: False)
    add(served_per_s=200)
    assert not series
    monkeypatch.setattr(ray, "is_initialized", lambda: True)
    add(served_per_s=200, p99_s=0.004, errors=0, leader="n1")
    assert known() == {"served": 200, "p99": 0.004, "errors": 0, "active": 0, "n1": 1}
    add(served_per_s=0, errors=9, leader="n2", faults=("crash n1",))
    assert known() == {"served": 0, "errors": 9, "active": 1, "n1": 0, "n2": 1}
    monitor.end("a")
    assert len(series) == 6 and not known()


def test_ray_accepts_the_labels_of_any_cell(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ray.is_initialized", lambda: True)  # as under Ray Client, this process has no agent
    monitor = Monitor("übung")
    monitor.add("a", 'latency 500 µs, name "x"', 1, Sample(at_s=1, duration_s=9, errors=0, leader="n1"))
    assert monitor.trials()[0].cell == 'latency 500 µs, name "x"'
    monitor.end_all()


def served_by(history: Any, until_s: float) -> int:
    return int(((history.outcome == OK) & (history.completed <= until_s * SECOND)).sum())


@pytest.mark.alone
def test_a_real_system_is_sampled_through_a_crash() -> None:
    samples: list[Sample] = []
    crash = parse_fault("crash leader at 1450ms for 2s")
    with listening(samples.append):
        memory.run(memory.Memory(), duration=5 * SECOND + SECOND // 2, workload=OPEN_LOOP, faults=(crash,))
    assert [each.served_per_s for each in samples] == pytest.approx([200, 100, 0, 100, 200], abs=20)
    assert [each.errors for each in samples] == pytest.approx([0, 100, 200, 100, 0], abs=20)
    assert [each.leader for each in samples] == ["n2", "", "", "n2", "n2"]
    assert [bool(each.faults) for each in samples] == [False, True, True, True, False]
    assert samples[2].p99_s is None


@pytest.mark.live
def test_the_samples_of_actors_agree_with_the_history() -> None:
    samples: list[Sample] = []
    crash = parse_fault("crash leader at 1200ms")
    trial = Trial(
        protocol="raft", runtime="ray", duration=4 * SECOND, workload=OPEN_LOOP, faults=(crash,), generators=2
    )
    with listening(samples.append):
        result, record = run_trial(trial, floor=False)
    (victim,) = result.faults[0].targets
    first, last = samples[0], samples[-1]
    assert [each.at_s for each in samples] == [1, 2, 3, 4]
    assert (first.leader, first.faults) == (victim, ())
    assert last.leader not in (victim, "", None) and last.faults == (f"crash {victim}",)
    assert last.served_per_s == served_by(record.history, 3.95) - served_by(record.history, 2.95) > 0
