"""The optional metrics of a trial: what they count, and where they are absent."""

from __future__ import annotations

from typing import Any

import pytest

import bench
from bench.refresh.stale import differences
from bench.report.results.store import extra
from bench.run import run_trial
from bench.trial import Result


def simulate(protocol: str, *faults: str, **options: Any) -> Result:
    return run_trial(bench.make_trial(protocol, fault=faults, **{"duration": 3, "rate": 40} | options))[0]


@pytest.mark.parametrize(
    ("faults", "needless"),
    [
        (["crash leader at 500ms for 1s"], 0),
        (["partition isolate leader at 500ms for 1s"], 0),
        (["power-loss at 500ms for 100ms"], 0),
        (["pause leader at 500ms for 10s"], 0),
        (["pause leader at 500ms for 500ms"], 1),
        (["pause leader at 500ms for 500ms", "crash leader at 2s"], 1),
    ],
)
def test_an_election_is_needless_if_the_leader_could_have_gone_on(faults: list[str], needless: int) -> None:
    result = simulate("raft", *faults)
    assert result.leader_changes == len(faults)
    assert extra(result)["needless_elections"] == needless


def test_a_term_that_is_announced_again_is_no_election() -> None:
    assert simulate("pbft", "crash leader at 500ms for 2s", rate=15).metrics["needless_elections"] == 0


def test_what_was_not_measured_is_absent() -> None:
    assert simulate("abd", duration=1).metrics == {}
    assert simulate("abd", "crash n1 at 100ms", duration=0.3, rate=None, latency="10ms").metrics == {}


def test_a_request_that_waits_for_the_restart_was_not_served_while_down() -> None:
    result = simulate("raft", "power-loss at 500ms for 1s")
    assert result.latency_s.censored == 0
    assert result.metrics["served_while_down"] == 0


def test_a_published_row_is_compared_by_the_optional_metrics_that_it_has() -> None:
    assert differences({}, {"needless_elections": "1", "ok": "1"}) == ["ok"]
    assert differences({"needless_elections": "0"}, {"needless_elections": "1"}) == ["needless_elections"]
