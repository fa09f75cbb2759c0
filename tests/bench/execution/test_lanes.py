"""Which waiting trial a lane gets, and when it ends. The lanes here have no process."""

from __future__ import annotations

from typing import Any
from unittest import mock

import pytest

from bench.execution.parallel_live import CHOICE, IDLE_ROUNDS, Lanes, _Job, _Lane
from bench.runtime.ray.driver.placements import demand_of
from bench.trial import Trial


class Unstarted(Lanes):
    def _new_lane(self) -> Any:
        self._lanes[pipe := mock.Mock()] = _Lane(mock.Mock())
        return pipe

    def add(self, *sizes: int) -> None:
        trials = (Trial(protocol="raft", nodes=size) for size in sizes)
        self._waiting += [_Job(trial.nodes, trial, demand_of(trial)) for trial in trials]

    def finish(self, size: int) -> list[Any]:
        """End the trials of that size; returns the sizes of those that run afterwards."""
        for lane in self._lanes.values():
            if lane.job is not None and lane.job.tag == size:
                lane.job = None
        self._hand_out()
        return [lane.job.tag for lane in self._lanes.values() if lane.job is not None]


@pytest.fixture
def lanes() -> Unstarted:
    lanes = Unstarted(2, bundle=mock.Mock())
    lanes.add(4, 6)
    assert lanes.finish(0) == [4, 6]
    return lanes


def test_a_lane_gets_a_trial_of_the_size_that_it_has_actors_for(lanes: Unstarted) -> None:
    lanes.add(8, 4, 6)
    assert lanes.finish(6) == [4, 6]
    assert lanes.finish(6) == [4, 8]


def test_no_trial_is_overtaken_for_ever(lanes: Unstarted) -> None:
    lanes.add(8, *[6] * 100)
    assert [lanes.finish(6)[1] for _ in range(2 * CHOICE + 1)] == [*[6] * 2 * CHOICE, 8]


def test_a_lane_that_is_no_longer_needed_ends(lanes: Unstarted) -> None:
    kept, unneeded = lanes._lanes
    lanes.finish(6)
    for _ in range(2 * IDLE_ROUNDS + 1):
        assert not unneeded.close.called
        lanes.add(4)
        lanes.finish(4)
        lanes._end_idle_lanes()
    assert list(lanes._lanes) == [kept] and unneeded.close.called
