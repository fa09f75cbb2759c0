"""The figures that every sweep's report has, whatever its question."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from ..results import harmed
from ..results.grid import PART, UNUSED, axis_title, show, with_unit
from ..results.result import Panel, SweepResult, observed
from ..results.store import metrics
from ..summary.cells import LOADS
from ..units import plural
from . import plots
from .saturation import curve_panel

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

MOST_CELLS = 40
"""A figure with more rows than this is no figure any more."""

ENDS = 6
"""Cells that are drawn from each end of a larger grid."""

FEW_LOADS = 3
"""Of fewer loads there is no curve."""

PARTS = (("detect", "detect_s"), ("elect", "elect_s"), ("first commit", "commit_s"))


def short_labels(result: SweepResult) -> list[str]:
    """A label a cell from the axes that vary: ``3 · 20 ms · 150-300 ms``."""
    points = result.description.points
    varying = [name for name in result.axes if len({repr(point[name]) for point in points}) > 1] or list(result.axes)
    return [" · ".join(show(name, point[name]) for name in varying if point[name] != UNUSED) for point in points]


def label_title(result: SweepResult) -> str:
    """What the parts of a short label are: ``nodes · rtt · election timeout``."""
    points = result.description.points
    varying = [name for name in result.axes if len({repr(point[name]) for point in points}) > 1] or list(result.axes)
    return " · ".join(axis_title(name) for name in varying)


def _of(frame: pd.DataFrame, cell: int, runtime: str, column: str) -> list[float]:
    rows = frame[(frame["cell"] == cell) & (frame["runtime"] == runtime)][column].dropna()
    return [float(value) for value in rows]


def _shown(result: SweepResult, frame: pd.DataFrame, columns: Sequence[str]) -> list[int]:
    """The cells that have a row in a figure: of a study, those in parts that have something to show."""
    points = result.description.points
    if PART not in result.axes:
        return list(range(len(points)))
    seen = {int(cell) for column in columns for cell in frame["cell"][observed(frame, column).notna()]}
    measured = {points[cell][PART] for cell in seen if cell >= 0}
    return [cell for cell, point in enumerate(points) if point[PART] in measured]


def general_panels(result: SweepResult, *, curves: bool = False) -> list[Panel]:
    """Recovery by parts, and response time, where there is something to show.

    ``curves``: latency by throughput as well, where an axis is the load; scripts that search for it draw their own.
    """
    frame = result.frame()
    if len(frame) < 2:
        return []
    if len(result.description.points) > MOST_CELLS:
        return _extremes(result, frame) if curves else []
    complete = frame[frame["trial"] == "complete"]
    labels, rows_are = short_labels(result), label_title(result)
    panels = []
    metric = result.description.metric
    values = observed(complete, metric).dropna()
    # Without a plot of the script's own, the report opens with the first of these: it must show what ranks the cells.
    leads = curves and metric != "p99_s" and np.isfinite(values).all() and values.groupby(frame["cell"]).median().any()
    if len(values) and (leads or metric in harmed.COLUMNS or metric not in metrics()):
        name = axis_title(metric)
        panels.append(
            Panel(
                name[:1].upper() + name[1:],
                "Median over trials with its 95% interval (of up to 5 trials, their range). Rows: "
                f"{rows_are}.",
                lambda: plots.dots(
                    [
                        (labels[cell], _of(complete, cell, "sim", metric), _of(complete, cell, "ray", metric))
                        for cell in _shown(result, complete, [metric])
                    ],
                    x_label=with_unit(metric),
                    names=("simulated", "live"),
                ),
            )
        )
    steps = [column for _, column in PARTS]
    if complete[steps].notna().to_numpy().any():
        panels.append(
            Panel(
                "Phases of the outage",
                "Mean time to suspect the leader, to elect another, and to commit again. Live trials are used "
                f"only where there are no simulated ones. Whisker: 95% interval of the mean total. Rows: {rows_are}.",
                lambda: _recovery(complete, {cell: labels[cell] for cell in _shown(result, complete, steps)}),
            )
        )
    if complete["p99_s"].notna().any():
        beyond = int(np.isinf(observed(complete, "p99_s")).sum())
        missing = (
            f" Not drawn: {beyond} of {plural(len(complete), 'trial')}, whose p99 is longer than they could observe."
        )
        missing = missing if beyond else ""
        panels.append(
            Panel(
                "Response time, p99",
                "Measured from the intended start, so waiting during an outage is included. Median over trials with "
                f"its 95% interval (of up to 5 trials, their range). Rows: {rows_are}.{missing}",
                lambda: plots.dots(
                    [
                        (labels[cell], _of(complete, cell, "sim", "p99_s"), _of(complete, cell, "ray", "p99_s"))
                        for cell in _shown(result, complete, ["p99_s"])
                    ],
                    x_label="p99 of a trial [s]",
                    names=("simulated", "live"),
                ),
            )
        )
        if curves and metric == "p99_s":
            panels.insert(0, panels.pop())
    loads = [name for name in LOADS if name in result.axes]
    if curves and len(loads) == 1 and len({point[loads[0]] for point in result.description.points}) >= FEW_LOADS:
        panels.append(curve_panel(result))
    return panels


def _extremes(result: SweepResult, frame: pd.DataFrame) -> list[Panel]:
    """The only plot of a grid that is too large to draw: the cells with the lowest and the highest metric."""
    metric = result.description.metric
    values = observed(frame[frame["cell"] >= 0], metric)
    medians = values[np.isfinite(values)].groupby(frame["cell"]).median().sort_values(kind="stable")
    if not medians.any():
        return []
    cells = [int(cell) for cell in dict.fromkeys([*medians.index[:ENDS], *medians.index[-ENDS:]])]
    labels, finite = short_labels(result), frame.loc[values.index[np.isfinite(values)]]
    rows = [(labels[cell], _of(finite, cell, "sim", metric), _of(finite, cell, "ray", metric)) for cell in cells]
    return [
        Panel(
            f"The lowest and highest {axis_title(metric)}",
            f"{len(cells)} of {len(labels):,} cells. Median with its 95% interval over the trials that observed it "
            f"(of up to 5, their range). Rows: {label_title(result)}.",
            lambda: plots.dots(rows, x_label=with_unit(metric), names=("simulated", "live")),
        )
    ]


def _recovery(frame: pd.DataFrame, labels: Mapping[int, str]) -> Figure:
    """A bar for each cell that has a label: means over the trials in which every step was seen that was seen in any.

    The whisker is of their sum.
    """
    seen = [(name, column) for name, column in PARTS if frame[column].notna().any()]
    columns = [column for _, column in seen]
    means: list[list[float]] = [[] for _ in seen]
    spans = []
    for cell in labels:
        mine = frame[frame["cell"] == cell]
        simulated = mine[mine["runtime"] == "sim"][columns].dropna()
        rows = simulated if len(simulated) else mine[mine["runtime"] == "ray"][columns].dropna()
        for part, column in zip(means, columns, strict=True):
            part.append(float(rows[column].mean()))
        spans.append(_mean_span(rows.sum(axis=1).to_numpy(dtype=float)))
    parts = [(name, values) for (name, _), values in zip(seen, means, strict=True)]
    return plots.stacked(parts, [*labels.values()], x_label="mean time after the fault [s]", spans=spans)


def _mean_span(totals: np.ndarray[Any, Any]) -> tuple[float, float]:
    """The 95% t interval of a mean; NaN of fewer than two values."""
    from scipy import stats

    n = len(totals)
    if n < 2:
        return (float("nan"), float("nan"))
    half = float(stats.t.ppf(0.975, n - 1)) * float(totals.std(ddof=1)) / n**0.5
    return max(0.0, float(totals.mean()) - half), float(totals.mean()) + half
