"""Runs are joined only if one table and one answer can describe them all."""

from dataclasses import replace
from typing import Any

import msgspec
import pytest

from bench.results.alike import join_alike
from bench.sweep import SweepResult

from .test_joined import sweep

TIMEOUTS = [{"duration": 2 * 10**9}, {"duration": 3 * 10**9}]


def described(result: SweepResult, **changes: Any) -> SweepResult:
    return replace(result, description=msgspec.structs.replace(result.description, **changes))


def names(*results: SweepResult) -> list[str]:
    return [each.folder.name for each in join_alike(results)]


@pytest.mark.parametrize(
    "other",
    [
        pytest.param(sweep("b", protocol="paxos"), id="the same grid for another protocol"),
        pytest.param(sweep("b", [{"nodes": 7}, {"nodes": 9}]), id="further values"),
        pytest.param(sweep("b", [{"nodes": 7}], seeds=(1,)), id="one more trial of the protocol"),
        pytest.param(sweep("b", [each | {"nodes": n} for each in TIMEOUTS for n in (3, 5)]), id="a further axis"),
    ],
)
def test_alike_sweeps_share_a_section(other: SweepResult) -> None:
    assert names(sweep("a"), other) == ["a+b"]


@pytest.mark.parametrize(
    "other",
    [
        pytest.param(sweep("b", runtime="ray"), id="live trials"),
        pytest.param(described(sweep("b"), want="p99"), id="another goal"),
        pytest.param(described(sweep("b"), script="grid.py"), id="a script"),
        pytest.param(described(sweep("b"), searches=()), id="a search for capacity"),
        pytest.param(sweep("b", TIMEOUTS), id="another axis"),
        pytest.param(sweep("b", [{}], seeds=(1,), protocol="paxos"), id="one trial of another protocol"),
        pytest.param(sweep("b", seeds=()), id="no trial"),
    ],
)
def test_any_other_has_its_own(other: SweepResult) -> None:
    assert names(sweep("a"), other) == ["a", "b"]


def test_a_run_must_be_like_all_those_that_it_joins() -> None:
    assert names(sweep("one", [{}]), sweep("a"), sweep("b", TIMEOUTS), sweep("c", TIMEOUTS)) == ["one+a", "b+c"]
