"""A check says how much it examined, and one that examined nothing is not listed as valid."""

from __future__ import annotations

from typing import Any

import pytest

import bench
from bench.cli.summary import console, print_summary
from bench.trial import Result


def run(protocol: str, **options: Any) -> Result:
    return bench.run_trial(protocol, **{"rate": 100, "duration": 1} | options).result


def test_the_simulator_counts_the_states_that_an_invariant_saw() -> None:
    short, long = run("abd"), run("abd", duration=2)
    assert 0 < short.examined["versions_rise"] < long.examined["versions_rise"] <= long.events


def test_a_check_that_does_not_apply_is_shown_apart_and_changes_no_verdict(capsys: pytest.CaptureFixture[str]) -> None:
    result = run("crdt")
    assert (result.verdict, result.exit_code()) == ("valid", 0)
    assert "replicas" not in result.checks and result.checks["values_follow_updates"] == "valid"
    print_summary(console(), result, None)
    assert "replicas: it only collects metrics" in capsys.readouterr().out.partition("did not apply")[2]
