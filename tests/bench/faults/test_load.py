"""Surges and ramps: the arrivals that they give, and the trials that refuse them."""

import math

import pytest

import bench
from bench.errors import UsageError
from bench.faults.load import Rates
from bench.faults.repeats import parse_faults
from bench.hunt.shrink.explicit import explicit
from bench.run import run_checks
from bench.workload.generator import Load, split
from bench.workload.spec import Workload

S = 10**9


def arrivals(*texts, arrival="constant", part=None):
    load = Load(Workload(rate=100, arrival=arrival), 1, 5 * S, part=part)
    load.rates = Rates(100, parse_faults(texts, 5 * S)) if texts else None
    return list(iter(load.next_arrival, None))


def per_second(found):
    return [sum(at // S == second for at, _ in found) for second in range(5)]


@pytest.mark.parametrize(
    ("texts", "counts"),
    [
        (["surge by 3x at 1s for 2s"], [100, 300, 300, 100, 100]),
        (["surge by 0x at 0s for 1s every 2s"], [0, 100, 0, 100, 0]),
        (["surge by 2x at 1s for 2s", "surge by 0.25x at 2s for 2s"], [100, 200, 50, 25, 100]),
        (["ramp to 500 at 1s for 2s"], [100, 200, 400, 100, 100]),
        (["ramp to 300 at 1s for 1s", "ramp to 300 at 2s for 1s", "ramp to 0 at 3s for 1s"], [100, 200, 300, 150, 100]),
        (["ramp to 500 at 1s for 2s", "surge by 2x at 2s for 2s"], [100, 200, 800, 200, 100]),
        (["ramp to 1100 at 3s for 10s"], [100, 100, 100, 150, 250]),
        (["ramp to 1100 at 3s for 0s"], [100] * 5),
    ],
)
def test_each_second_has_the_integral_of_its_rate(texts, counts):
    assert per_second(arrivals(*texts)) == counts
    for found, count in zip(per_second(arrivals(*texts, arrival="poisson")), counts, strict=True):
        assert found == pytest.approx(count, abs=4 * math.sqrt(count))


def test_arrivals_before_a_change_are_those_of_a_trial_without_it():
    plain, changed = arrivals(arrival="poisson"), arrivals("surge by 3x at 2s for 1s", arrival="poisson")
    assert [each for each in changed if each[0] < 2 * S] == [each for each in plain if each[0] < 2 * S]


def test_several_generators_share_the_arrivals_of_one():
    parts = [arrivals("ramp to 500 at 1s for 2s", arrival="poisson", part=part) for part in split(8, 3)]
    assert sorted(each for part in parts for each in part) == arrivals("ramp to 500 at 1s for 2s", arrival="poisson")


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ({"clients": 2, "fault": "surge by 2x at 1s for 1s"}, "a closed loop has none: give --rate"),
        ({"rate": 10, "fault": ["ramp to 20 at 0s for 2s", "ramp to 30 at 1s for 2s"]}, "overlap"),
        ({"rate": 10, "fault": "surge by -2x at 1s for 1s"}, "a factor of 0 or more"),
        ({"rate": 10, "fault": "surge by 1e308x at 1s for 1s"}, "the rate of a surge or ramp"),
        ({"rate": 10, "nemesis": "surge"}, "schedule it with --fault"),
    ],
)
def test_what_cannot_be_is_refused(options, error):
    with pytest.raises(UsageError, match=error):
        bench.make_trial("raft", duration=3, **options)


def test_a_trial_with_a_surge_can_be_made_explicit():
    trial = bench.make_trial("null", rate=10, arrival="constant", duration=2, fault="surge by 3x at 1s for 1s")
    drawn, scripted = explicit(trial, run_checks(trial)[1])
    scripted.validate()
    assert (drawn.faults, len(scripted.workload.script)) == (trial.faults, 40)
