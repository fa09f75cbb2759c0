"""Labels of plots."""

import pandas as pd
import pytest

from bench.report.plotting.pictures import to_png
from bench.sweep import Model, overlay


@pytest.mark.parametrize(
    ("label", "lines"), [("outage [s]", 1), ("time that a dead holder blocks the lock from others [s]", 2)]
)
def test_the_label_of_a_y_axis_lies_within_the_picture(label: str, lines: int) -> None:
    trials = pd.DataFrame({"ttl_s": [1, 2], "p50_s": [1, 2]})
    figure = overlay(trials, Model("ttl", "p50_s", lambda ttl_s: ttl_s), ["ttl_s"]).panel("ttl_s", y_label=label).draw()
    to_png(figure)
    figure.draw_without_rendering()
    drawn = figure.axes[0].yaxis.label
    assert min(2, len(drawn.get_text().splitlines())) == lines
    assert 0 <= drawn.get_window_extent().y0 < drawn.get_window_extent().y1 <= figure.bbox.y1
