"""The numbers in the cells of a heat map."""

from __future__ import annotations

from bench.report.plots import heat


def test_a_cell_just_below_a_hundred_has_no_exponent() -> None:
    figure = heat([("ms", [[99.7, 99.4], [353.0, 0.25]])], x_label="x", y_label="y")
    written = {text.get_text() for axes in figure.axes for text in axes.texts}
    assert written == {"100", "99", "353", "0.25"}
