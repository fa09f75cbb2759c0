"""The order of the values along a plot's axis."""

from typing import Any

import pytest

from bench.report.plotting.plot import LINE, Plot
from bench.summary import Group, measure


@pytest.mark.parametrize(
    ("tried", "drawn"),
    [([3, 10, 1], [1, 3, 10]), (["3", "10", "1"], ["1", "3", "10"]), (["ONE", "ALL", "2"], ["ONE", "ALL", "2"])],
)
def test_numbers_rise_even_as_text_and_names_keep_their_order(tried: list[Any], drawn: list[Any]) -> None:
    groups = tuple(Group({"level": each}, "sim", ()) for each in tried)
    assert Plot(LINE, groups, (measure("p99_s"),), "level").values("level") == drawn
