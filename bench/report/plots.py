"""Figures: seaborn and matplotlib, drawn to be read on a phone, in print, in light and in dark.

Text, axes and grid are drawn in stand-in colours that :func:`to_svg` replaces by the page's own.
"""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

import numpy as np

from ..stats.intervals import interval
from .drawings.theme import HEIGHT, INK, PAPER, WIDTH
from .plotting.labels import as_typed
from .plotting.scales import nice_log, plain_log, round_steps
from .plotting.style import style

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

LINE = 72
"""Characters of a legend that fit into the width."""
SHOWN = 150
"""Simulated trials drawn as dots a group; bands and medians always use all."""


@dataclass(frozen=True)
class Series:
    """One colour of a figure: for each tick of the x axis, values of simulated and of live trials.

    ``model``: what a formula predicts for the median at each tick; empty for none.
    """

    label: str
    simulated: Sequence[Sequence[float]]
    live: Sequence[Sequence[float]]
    model: Sequence[float] = ()


def _spread(count: int, width: float) -> np.ndarray[Any, Any]:
    """Horizontal offsets within +-width/2 that look random and are the same each time."""
    golden = 0.6180339887
    return ((np.arange(count) * golden) % 1.0 - 0.5) * width


def band(axes: Axes, x: float, values: Sequence[float], colour: Any, *, width: float = 0.2) -> None:
    """Dots for trials, a thin line for their middle 90%, a thick one for the middle half, a tick for the median."""
    data = np.sort(np.asarray(values, dtype=float))
    if len(data) == 0:
        return
    shown = data if len(data) <= SHOWN else data[np.linspace(0, len(data) - 1, SHOWN).round().astype(int)]
    axes.scatter(
        x + _spread(len(shown), width), shown, s=5, color=colour, alpha=0.4, linewidths=0, zorder=2, rasterized=False
    )
    low, lower, median, upper, high = np.quantile(data, [0.05, 0.25, 0.5, 0.75, 0.95])
    axes.plot([x, x], [low, high], color=colour, linewidth=1.4, solid_capstyle="round", zorder=3)
    axes.plot([x, x], [lower, upper], color=colour, linewidth=5.5, solid_capstyle="butt", zorder=4)
    if upper - lower < 0.02 * upper:  # trials hardly differ: there is no band to cut the tick out of
        axes.plot([x - 0.08, x + 0.08], [median, median], color=colour, linewidth=2.4, solid_capstyle="butt", zorder=3)
    else:
        axes.plot([x - 0.045, x + 0.045], [median, median], color=PAPER, linewidth=1.8, zorder=5)


def distribution(series: Sequence[Series], ticks: Sequence[str], *, x_label: str, y_label: str) -> Figure:
    """Values by group and series: simulated trials as a distribution, live trials as diamonds over it."""
    from matplotlib.figure import Figure
    from matplotlib.lines import Line2D

    with style() as palette:
        figure = Figure(figsize=(WIDTH, HEIGHT))
        axes = figure.subplots()
        step = 0.8 / max(1, len(series))
        every: list[float] = []
        # Diamonds stand out from the bands of their series; where there are no bands, they tell series apart.
        edges = [INK if any(len(values) for values in one.simulated) else palette[i] for i, one in enumerate(series)]
        for i, one in enumerate(series):
            offset = (i - (len(series) - 1) / 2) * step
            for position, (simulated, live) in enumerate(zip(one.simulated, one.live, strict=True)):
                x = position + offset
                band(axes, x, simulated, palette[i], width=step * 0.75)
                # However many diamonds there are, they stay clear of the next group.
                gap = step * min(0.3, 0.6 / max(1, len(live) - 1))
                axes.scatter(
                    [x + (k - (len(live) - 1) / 2) * gap for k in range(len(live))],
                    live,
                    marker="D",
                    s=30,
                    facecolor=PAPER,
                    edgecolor=edges[i],
                    linewidths=1.1,
                    zorder=6,
                )
                every += [*simulated, *live]
            places = [position + offset + 0.42 * step for position in range(len(one.model))]
            axes.scatter(places, one.model, marker="<", s=26, color=INK, linewidths=0, zorder=7)
            every += one.model
        nice_log(axes, every)
        axes.set_xticks(range(len(ticks)), ticks)
        axes.set_xlim(-0.55, len(ticks) - 0.45)
        axes.tick_params(axis="x", length=0)
        axes.set_xlabel(x_label)
        axes.set_ylabel(y_label)

        def diamond(colour: Any, label: str) -> Any:
            mark = Line2D([], [], marker="D", linestyle="", markersize=5.5, label=label)
            mark.set_markerfacecolor(PAPER)
            mark.set_markeredgecolor(colour)
            return mark

        handles: list[Any] = [
            Line2D([], [], color=palette[i], linewidth=5, label=f"{one.label}, simulated" if one.label else "simulated")
            if edges[i] is INK
            else diamond(palette[i], f"{one.label}, live" if one.label else "live")
            for i, one in enumerate(series)
        ]
        if any(len(values) for i, one in enumerate(series) if edges[i] is INK for values in one.live):
            handles.append(diamond(INK, "live"))
        if any(len(one.model) for one in series):
            handles.append(Line2D([], [], marker="<", linestyle="", markersize=5.5, color=INK, label="model"))
        if len(handles) > 1:
            figure.legend(handles=handles, loc="outside upper left", ncols=3, handlelength=1.2, columnspacing=1.4)
        return as_typed(figure)


def stacked(
    parts: Sequence[tuple[str, Sequence[float]]],
    ticks: Sequence[str],
    *,
    x_label: str,
    spans: Sequence[tuple[float, float]] = (),
) -> Figure:
    """Horizontal bars made of parts, one a tick, first on top; ``spans``: of the whole of each, as a whisker."""
    from matplotlib.figure import Figure

    with style() as palette:
        figure = Figure(figsize=(WIDTH, 1.1 + 0.27 * len(ticks)))
        axes = figure.subplots()
        left = np.zeros(len(ticks))
        for i, (label, values) in enumerate(parts):
            lengths = np.nan_to_num(np.asarray(values, dtype=float))
            axes.barh(range(len(ticks)), lengths, left=left, height=0.68, color=palette[i], label=label, zorder=3)
            left += lengths
        for place, (low, high) in enumerate(spans):
            axes.plot([low, high], [place, place], color=INK, linewidth=1.2, zorder=4, solid_capstyle="butt")
        axes.set_yticks(range(len(ticks)), ticks)
        axes.invert_yaxis()
        axes.tick_params(axis="y", length=0)
        axes.grid(axis="x")
        axes.grid(visible=False, axis="y")
        axes.set_xlabel(x_label)
        labels = [label for label, _ in parts]
        _legend(axes, labels, axes.containers, ncols=len(parts), handlelength=1.0, columnspacing=1.4)
        return as_typed(figure)


def dots(
    rows: Sequence[tuple[str, Sequence[float], Sequence[float]]],
    *,
    x_label: str,
    names: tuple[str, str],
    log: bool = False,
) -> Figure:
    """For each row the median of two groups with its 95% interval, or the range of a few values."""
    from matplotlib.figure import Figure

    with style() as palette:
        figure = Figure(figsize=(WIDTH, 1.1 + 0.27 * len(rows)))
        axes = figure.subplots()
        top = 0.0
        marks: dict[str, Any] = {}
        apart = 0.24 if all(any(row[i] for row in rows) for i in (1, 2)) else 0.0
        for i, (name, marker, colour) in enumerate(((names[0], "o", palette[0]), (names[1], "D", palette[1]))):
            for position, row in enumerate(rows):
                values = (row[1], row[2])[i]
                found = interval(values)
                if found.n == 0:
                    continue
                y = position + (i - 0.5) * apart
                low, high = (found.low, found.high) if found.known else (found.estimate, found.estimate)
                axes.plot([low, high], [y, y], color=colour, linewidth=1.6, zorder=3)
                top = max(top, found.estimate, high)
                (marks[name],) = axes.plot(
                    [found.estimate],
                    [y],
                    marker,
                    color=colour,
                    markersize=5,
                    zorder=4,
                    clip_on=log,  # else a dot at 0 is cut in half
                    label=None if name in marks else name,
                )
        axes.set_yticks(range(len(rows)), [row[0] for row in rows])
        axes.set_ylim(len(rows) - 0.4, -0.6)
        if log:
            plain_log(axes, "x", [value for row in rows for group in row[1:] for value in group])
        else:
            axes.set_xlim(0, top * 1.08 or 1)
            round_steps(axes.xaxis, 7)
        axes.tick_params(axis="y", length=0, pad=7)
        axes.grid(axis="x")
        axes.set_xlabel(x_label)
        if names[1] and marks:
            _legend(axes, marks, marks.values(), ncols=2, handletextpad=0.4, columnspacing=1.4)
        return as_typed(figure)


def heat(
    tables: Sequence[tuple[str, Sequence[Sequence[float]]]],
    *,
    x_label: str,
    y_label: str,
    number: str = ".2g",
    line: Sequence[Sequence[bool]] = (),
    columns: Sequence[str] = (),
    rows_named: Sequence[str] = (),
    one_scale: bool = False,
    harm: bool = False,
    more_is_better: bool = False,
) -> Figure:
    """Tables of numbers as colours; rows and columns count from 1, row 1 at the bottom.

    Args:
        tables: (title, rows of numbers; NaN for none).
        number: format of a number from 1 to 100; larger ones are whole, smaller ones have two decimals.
        line: rows of truths of the same shape: a line is drawn between true and false.
        columns, rows_named: names instead of numbers; the first named row is at the top.
        one_scale: a colour is the same number in all tables; else each has its own scale.
        harm: the numbers count losses, so all that are above 0 stand out.
        more_is_better: low numbers are dark, so that dark is the worse end here too.
    """
    from .plotting.heat import draw_tables, shades_of

    numbers = [np.array(rows, dtype=float) for _, rows in tables]
    every = np.concatenate([each.ravel() for each in numbers])

    def written(value: float) -> str:
        if np.isnan(value):
            return ""
        if value == 0 or abs(value) >= 99.5:  # two digits of it would be "1e+02"
            return f"{value:.0f}"
        return f"{value:{number if abs(value) >= 1 else '.2f'}}"

    def shades(values: np.ndarray[Any, Any]) -> np.ndarray[Any, Any]:
        found = shades_of(values, every if one_scale or harm else values, more_is_better and not harm)
        return np.where(values > 0, 0.2 + 0.8 * found, found) if harm else found

    texts = np.vectorize(written, otypes=[str])
    drawn = [(title, shades(values), texts(values)) for (title, _), values in zip(tables, numbers, strict=True)]
    with style():
        figure = draw_tables(drawn, x_label, y_label, columns, rows_named)
        for axes in figure.axes:
            _border(axes, line)
        return as_typed(figure)


def _border(axes: Axes, truth: Sequence[Sequence[bool]]) -> None:
    """A thick line between the true and the false cells of a heat map."""
    for y, row in enumerate(truth):
        for x, true in enumerate(row):
            if x + 1 < len(row) and true != row[x + 1]:
                axes.plot([x + 1, x + 1], [y, y + 1], color="#d55e00", linewidth=3)
            if y + 1 < len(truth) and true != truth[y + 1][x]:
                axes.plot([x, x + 1], [y + 1, y + 1], color="#d55e00", linewidth=3)


def curves(
    lines: Sequence[tuple[str, Sequence[float], Sequence[float]]],
    *,
    x_label: str,
    y_label: str,
    dotted: Sequence[tuple[str, Sequence[float], Sequence[float]]] = (),
    log_x: bool = False,
    log_y: bool = False,
    from_zero: bool = False,
    order: Sequence[int] = (),
    dotted_label: str = "predicted",
) -> Figure:
    """Lines of (label, x, y); dotted ones, what a model says, have the colour of the line of the same label, if any.

    ``order`` has the place of each line's colour in the palette; by default the lines take the colours in turn.
    """
    from matplotlib.figure import Figure
    from matplotlib.lines import Line2D

    with style() as palette:
        figure = Figure(figsize=(WIDTH, HEIGHT))
        axes = figure.subplots()
        places = order or range(len(lines))
        colours = {line[0]: palette[at % len(palette)] for at, line in zip(places, lines, strict=True)}
        for label, x, y in lines:
            axes.plot(x, y, marker="o", markersize=3.5, linewidth=1.4, color=colours[label], label=label)
        for label, x, y in dotted:
            axes.plot(x, y, linestyle=":", linewidth=1.6, color=colours.get(label, INK), zorder=1)
        for axis in (axes.xaxis, axes.yaxis):
            round_steps(axis)
        if log_x:
            plain_log(axes, "x", [each for _, x, _ in lines for each in x])
        if log_y:
            plain_log(axes, "y", [each for _, _, y in lines for each in y])
        elif from_zero:
            axes.set_ylim(0, 1.06 * max((each for _, _, y in (*lines, *dotted) for each in y), default=1) or 1)
        axes.set_xlabel(x_label)
        axes.set_ylabel(y_label)
        names, marks = [label for label, _, _ in lines], list(axes.lines[: len(lines)])
        if any(len(x) for _, x, _ in dotted):
            names.append(dotted_label)
            marks.append(Line2D([], [], linestyle=":", linewidth=1.6, color=INK))
        if any(names):
            labels = [len(label) + 6 for label in names]  # with its line, in characters
            names = [textwrap.fill(name, LINE - 8) if len(name) > LINE - 8 else name for name in names]
            fit = max(1, min(3, LINE // max(labels)))
            ncols = len(names) if sum(labels) <= LINE else 2 if len(names) == 4 and fit > 2 else fit
            _legend(axes, names, marks, ncols=ncols, handletextpad=0.4, columnspacing=1.2)
            rows = -(-len(names) // ncols) + sum(name.count("\n") for name in names)
            figure.set_figheight(HEIGHT + 0.2 * max(0, rows - 2))  # else the label of the y axis runs into the legend
        return as_typed(figure)


def _legend(axes: Axes, labels: Iterable[str], marks: Iterable[Any], **options: Any) -> None:
    """A legend above the axes. Left to find the labels itself, matplotlib omits those that begin with ``_``."""
    entries = [(mark, label) for mark, label in zip(marks, labels, strict=False) if label]
    axes.figure.legend(*zip(*entries, strict=True), loc="outside upper left", **options)
