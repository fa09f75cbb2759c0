"""The samples of loads whose numbers follow from arithmetic. The loads are driven by hand, without a clock."""

from collections.abc import Callable, Sequence
from typing import Any

import pytest

from bench.faults.notation import parse_fault
from bench.metrics.histograms import GROWTH
from bench.runtime.sampling import Sampler, intervals, tally_of
from bench.trial import Trial
from bench.trial.sample import Sample
from bench.workload.generator import SECOND, Load, split
from bench.workload.spec import Workload
from protocols.node import Fail, Ok

MS = 1_000_000


def sampled(
    rate: int, seconds: int, latency: Callable[[int], int | None], generators: int = 1, faults: Sequence[Any] = ()
) -> list[Sample]:
    """Sample an open loop. ``latency`` gives the ns of a request by when it is due, or None if it fails at once."""
    workload = Workload(clients=2, rate=rate, arrival="constant")
    trial = Trial(protocol="raft", duration=seconds * SECOND, workload=workload)
    loads = [Load(workload, 1, trial.duration, part=part) for part in split(2, generators)]
    for load in loads:
        ends = []
        for due, client in iter(load.next_arrival, None):
            begun, took = load.start(client, due, due), latency(due)
            assert begun is not None
            ends.append((due + (took or 1), begun[0], Fail("no") if took is None else Ok(None)))
        for at, operation, outcome in sorted(ends):
            load.finish(operation, outcome, at)
    sampler = Sampler(trial)
    return [
        sampler.sample(each, [tally_of(load, *each) for load in loads], None, faults)
        for each in intervals(trial.duration)
    ]


def is_bucket_of(p99_s: float | None, exact_s: float) -> bool:
    return p99_s is not None and exact_s <= p99_s <= exact_s * GROWTH


@pytest.mark.parametrize("generators", [1, 2])
@pytest.mark.parametrize(("slow", "p99_s"), [(10, 0.0005), (11, 0.0009)])
def test_the_p99_of_a_thousand_requests_is_the_eleventh_slowest(generators: int, slow: int, p99_s: float) -> None:
    samples = sampled(1000, 3, lambda due: 900_000 if due % SECOND < slow * MS else 500_000, generators)
    assert [(each.at_s, each.served_per_s, each.errors) for each in samples] == [(at, 1000, 0) for at in (1, 2, 3)]
    assert all(is_bucket_of(each.p99_s, p99_s) and each.p99_window_s == 1 for each in samples[1:])


def test_a_p99_waits_for_a_hundred_requests_and_then_forgets_older_ones() -> None:
    samples = sampled(40, 6, lambda due: 20 * MS if due < SECOND // 2 else MS)
    assert [each.p99_window_s for each in samples] == [None, None, 2.95, 3, 3, 3]
    assert samples[1].p99_s is None and "p99" not in str(samples[1])
    assert is_bucket_of(samples[2].p99_s, 0.02) and is_bucket_of(samples[3].p99_s, 0.001)
    assert "(last 3 s)" in str(samples[3])


def test_an_outage_has_errors_and_no_p99() -> None:
    crash = {"kind": "crash", "targets": ("n2",), "start": 950 * MS + 1, "end": 2450 * MS}
    samples = sampled(200, 4, lambda due: None if 950 * MS <= due < 2450 * MS else MS, faults=[crash])
    assert [(each.served_per_s, each.errors) for each in samples] == [(200, 0), (0, 200), (100, 100), (200, 0)]
    assert [each.p99_s is None for each in samples] == [False, True, False, False]
    assert [each.faults for each in samples] == [(), ("crash n2",), ("crash n2",), ()]


def test_shed_requests_are_errors_once() -> None:
    workload = Workload(clients=1, rate=100, arrival="constant")
    load, sampler = Load(workload, 1, SECOND, max_open=30), Sampler(Trial(protocol="raft", duration=2 * SECOND))
    for due, client in iter(load.next_arrival, None):
        load.start(client, due, due)
    samples = [sampler.sample(each, [tally_of(load, *each)], None, ()) for each in intervals(2 * SECOND)]
    assert [each.errors for each in samples] == [70, 0]


def test_what_is_not_measured_is_absent() -> None:
    sampler = Sampler(Trial(protocol="raft", duration=4 * SECOND))
    samples = [
        sampler.sample(each, None, leader, ())
        for each, leader in zip(intervals(4 * SECOND), ["", "n1", "", None], strict=True)
    ]
    assert samples[0] == Sample(at_s=1, duration_s=4) and str(samples[0]) == "load, 1 of 4 s"
    assert [each.leader for each in samples] == [None, "n1", "", None]


def test_a_surge_and_a_fault_that_is_already_over_are_shown() -> None:
    trial = Trial(protocol="raft", duration=3 * SECOND, faults=(parse_fault("surge by 3x at 1s for 500ms"),))
    pause = {"kind": "pause", "targets": ("n1", "n2", "n3", "n4"), "start": 7100 * MS, "end": 7200 * MS}
    sampler = Sampler(trial)
    found = [sampler.sample(each, None, None, [pause], 7 * SECOND).faults for each in intervals(trial.duration)]
    assert found == [("pause of 4 nodes",), ("surge",), ()]


@pytest.mark.parametrize(("seconds", "logged"), [(3, []), (10, []), (25, [10, 20])])
def test_only_a_long_trial_is_logged(seconds: int, logged: list[int]) -> None:
    assert [each.at_s for each in sampled(1, seconds, lambda due: MS) if each.is_logged] == logged
