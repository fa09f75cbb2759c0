"""Labels of plots."""

import pytest

from bench.report.plots import curves
from bench.report.plotting.pictures import to_png


@pytest.mark.parametrize(
    ("label", "lines"), [("outage [s]", 1), ("time that a dead holder blocks the lock from others [s]", 2)]
)
def test_the_label_of_a_y_axis_lies_within_the_picture(label: str, lines: int) -> None:
    figure = curves([("", [1, 2], [1, 100])], x_label="time to live [s]", y_label=label, log_y=True)
    to_png(figure)
    figure.draw_without_rendering()
    drawn = figure.axes[0].yaxis.label
    assert len(drawn.get_text().splitlines()) == lines
    assert 0 <= drawn.get_window_extent().y0 < drawn.get_window_extent().y1 <= figure.bbox.y1
