"""Whole schedules against the reference model, and pairs of trials with and without a negligible fault."""

from __future__ import annotations

import ast
import tempfile
from pathlib import Path
from typing import Any

import pytest
from hypothesis import HealthCheck, Phase, given, seed, settings
from hypothesis import strategies as st

import bench
from bench.report.capacity import doubts
from bench.sweep import SweepResult
from bench.sweep.capacity import RESOLUTION
from tests.effort import amount

from . import model
from .agreement import Comparison
from .schedules import Pause, Schedule, schedules
from .systems import run


def drawn(count: int) -> settings:
    unchecked = list(HealthCheck)
    return settings(
        max_examples=count, database=None, deadline=None, phases=[Phase.generate], suppress_health_check=unchecked
    )


def test_the_model_imports_only_the_standard_library() -> None:
    nodes = list(ast.walk(ast.parse(Path(model.__file__).read_text())))
    imported = {each.module for each in nodes if isinstance(each, ast.ImportFrom)}
    imported |= {name.name for each in nodes if isinstance(each, ast.Import) for name in each.names}
    assert imported == {"__future__", "math", "dataclasses", "functools", "itertools"}


def test_the_model_by_hand() -> None:
    """The second request queues behind the first, and the third reaches a paused server."""
    found = model.Model(due=[0, 1, 10], service=2, delay=1, pauses=[(9, 14), (12, 20)], duration=30)
    assert found.answered == [4, 6, 23]
    assert (found.backlog(15), found.recovery(9, normal=5), found.loss([(9, 20)], normal=5)) == (1, 14, 1)


@pytest.mark.quick
@seed(1)
@drawn(amount(2000, share=40))
@given(schedules())
def test_the_simulator_agrees(schedule: Schedule) -> None:
    assert Comparison.of(schedule).disagreements() == []


def test_repeated_pauses_from_the_start_do_not_shorten_the_outage() -> None:
    """Too few answers come before the first pause to give a rate, and the server is paused for most of the rest."""
    pauses = (Pause(at=0.12, length=0.25, every=0.42),)
    schedule = Schedule(
        service=0.01, delay=0.05, rate=165, duration=3, arrival="constant", pauses=pauses, change=None, seed=1
    )
    assert Comparison.of(schedule).result.unavailable_s == pytest.approx(0.25, abs=0.003)


@pytest.mark.live
@pytest.mark.alone
@pytest.mark.long
def test_actors_agree(ray_session: Any) -> None:
    found = {}

    @seed(1)
    @drawn(20)
    @given(schedules())
    def compare(schedule: Schedule) -> None:
        if disagreements := Comparison.of(schedule, ray_session).disagreements():
            found[schedule] = disagreements

    compare()
    assert not found, f"these were not measured in time: {found}"


def searched(protocol: str, **options: Any) -> tuple[float | None, SweepResult]:
    with tempfile.TemporaryDirectory() as folder:
        fixed = {"seeds": 1, "runtime": "sim", "jobs": 1, "out": folder, "invariants": False}
        result = bench.run_sweep(protocol, {"rate": "max"}, **fixed, **options)
    return next((row.result.capacity.rate for row in result.rows if row.result.capacity), None), result


@pytest.mark.quick
@seed(1)
@drawn(amount(120, share=30))
@given(schedules(shapes=("repeated", "none", "single"), kinds=("",)))
def test_a_search_finds_the_capacity_or_says_why_not(schedule: Schedule) -> None:
    found, result = searched("ring", **schedule.options())
    paused, right = schedule.paused, 1 / schedule.service
    if len(paused) > 1:
        right = schedule.model([]).capacity(paused[0][0], paused[-1][0])
    said = " ".join(doubts(result))
    if found is None:
        assert "No rate held" in said and paused[0][1] + 2 * schedule.delay > schedule.duration
    else:
        # One seed offers more or fewer random arrivals than its rate says.
        chance = (right * schedule.duration) ** -0.5 * (schedule.arrival == "poisson")
        assert found == pytest.approx(right, rel=0.1 + chance) or "too short" in said


LINKS = {"value_bytes": 10_000, "bandwidth": 1e6, "workload": "write-only", "arrival": "constant", "duration": 3}
"""Each link carries 100 writes per second."""
REPLICATED = st.sampled_from(("raft", "paxos", "vr", "zab", "chain", "primary"))
NEGLIGIBLE = st.builds(
    "{} at {}ms for 1ms{}".format,
    st.sampled_from(("pause n2", "slow-link n3 by 100us", "slow-node n1 by 2x")),
    st.sampled_from((203, 17, 1501)),
    st.sampled_from((" every 500ms", " every 50ms", " every 1100ms", "")),
)
DELAYS = st.sampled_from(("1ms", "20ms"))


@pytest.mark.quick
@seed(1)
@drawn(amount(150, share=25))
@given(REPLICATED, st.sampled_from((140, 30, 60, 250)), DELAYS, NEGLIGIBLE)
def test_a_negligible_fault_changes_no_verdict(protocol: str, rate: int, delay: str, fault: str) -> None:
    calm, disturbed = (run(protocol, rate=rate, latency=delay, fault=each, **LINKS)[0] for each in ([], [fault]))
    assert calm.overloaded or rate < 100
    assert calm.verdict != "invalid"
    assert (disturbed.verdict, disturbed.overloaded) == (calm.verdict, calm.overloaded)


@seed(1)
@drawn(amount(24, share=12))
@given(REPLICATED, DELAYS, NEGLIGIBLE)
def test_a_negligible_fault_changes_no_capacity(protocol: str, delay: str, fault: str) -> None:
    calm, disturbed = (searched(protocol, latency=delay, fault=each, **LINKS)[0] for each in ([], [fault]))
    assert disturbed == pytest.approx(calm, rel=RESOLUTION)
