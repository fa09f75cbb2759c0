"""One parameter in three worlds: the simulator, our actors and a real system, in one plot and one table."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from ..results.answer import Comparison
from ..results.result import Panel, SweepResult
from .comparisons import compared, statistic
from .subsets import only

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

SIMULATOR, ACTORS = "simulator", "our actors"


class Plotted(NamedTuple):
    """One metric of a plot: the columns that hold its samples, its label with the unit, and the factor to that unit."""

    columns: Sequence[str]
    label: str
    scale: float = 1.0


def with_worlds(result: SweepResult, real: Mapping[str, str]) -> pd.DataFrame:
    """The complete trials with a column ``world``; ``real``: the title of each real system on the axis ``system``."""
    frame = result.complete()
    if frame.empty:
        return frame
    ours = frame["runtime"].map({"sim": SIMULATOR, "ray": ACTORS})
    return frame.assign(world=frame["system"].map(real).fillna(ours)).sort_values("cell", kind="stable")


def _worlds(frame: pd.DataFrame) -> list[str]:
    return sorted(frame["world"].unique(), key=lambda world: (world != SIMULATOR, world != ACTORS))


def table(frame: pd.DataFrame, axis: str, heading: str, metric: str, unit: str) -> Comparison:
    """The means of a metric, with a row for each value of the axis and a column for each world."""
    columns = {world: only(statistic(metric, unit, "mean"), world=world) for world in _worlds(frame)}
    return compared(frame, axis, columns, heading=heading)


def panel(frame: pd.DataFrame, axis: str, x_label: str, metrics: Sequence[Plotted], *, title: str) -> Panel:
    """A bar for the mean of each world at each value of the axis, and a dot for each sample."""

    def draw() -> Figure:
        import numpy as np
        from matplotlib.figure import Figure

        from ..report.drawings.theme import INK, PAPER, WIDTH
        from ..report.plotting.style import style

        values, worlds = list(frame[axis].unique()), _worlds(frame)
        width = 0.8 / len(worlds)
        with style() as palette:
            figure = Figure(figsize=(WIDTH, 1.3 + 1.9 * len(metrics)))
            rows = figure.subplots(len(metrics), 1, squeeze=False, sharex=True)[:, 0]
            for axes, metric in zip(rows, metrics, strict=True):
                for number, world in enumerate(worlds):
                    for place, value in enumerate(values):
                        trials = frame[(frame["world"] == world) & (frame[axis] == value)]
                        samples = trials[list(metric.columns)].to_numpy(float).ravel() * metric.scale
                        if not len(samples := samples[~np.isnan(samples)]):
                            continue
                        x, mean = place + (number - (len(worlds) - 1) / 2) * width, samples.mean()
                        axes.bar(x, mean, 0.9 * width, color=palette[number], label=world)
                        spread = np.linspace(-0.3, 0.3, len(samples) + 2)[1:-1] * width
                        axes.scatter(x + spread, samples, s=9, color=PAPER, edgecolor=INK, linewidths=0.6, zorder=3)
                        top = {"xy": (x, samples.max()), "xytext": (0, 4), "textcoords": "offset points"}
                        axes.annotate(f"{mean:.{int(0 < mean < 100)}f}", ha="center", fontsize=8, **top)
                axes.set_ylim(0, 1.12 * axes.get_ylim()[1])  # room for the highest number
                axes.set_ylabel(metric.label)
                axes.tick_params(axis="x", length=0)
                axes.grid(axis="x", visible=False)
            rows[-1].set_xticks(range(len(values)), [each if isinstance(each, str) else f"{each:g}" for each in values])
            rows[-1].set_xlabel(x_label)
            bars, labels = rows[0].get_legend_handles_labels()
            legend = dict(zip(labels, bars, strict=True))
            figure.legend(legend.values(), legend.keys(), loc="outside upper left", ncols=len(worlds))
            return figure

    return Panel(title=title, caption="Bars and numbers are means, and each dot is one sample.", draw=draw)
