"""The plots of a benchmark: throughput and latency over time, and latency against throughput."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from ...faults.spec import FaultRecord
from ...results.grid import axis_title
from ...results.result import Panel, SweepResult
from ...summary import Group, Measure, measure
from ...summary.cells import LOADS, leading, values_text
from ...summary.metrics import THROUGHPUT, overloaded
from ...trial import Result, Timeline
from .. import model
from ..plots import INK, LINE, PAPER, WIDTH, style
from ..scales import round_steps
from .conditions import benchmarked

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

MOST_LINES = 6
PEAK = 2.5
"""Throughput is drawn up to this multiple of its median, or the burst after an outage would flatten the outage."""
MOST_CURVES = 8
COLOURS = (0, 1, 2, 4, 7, 9, 3, 5)
"""Places in the palette, whose second and fourth colours are hard to distinguish as thin lines."""
TOGETHER = 150_000_000
"""Faults of one kind that begin within so many ns are drawn as one."""


def panels(result: SweepResult) -> list[Panel]:
    """Latency against throughput if the load is an axis, then the course of the trials; empty for no benchmark."""
    groups = benchmarked(result)
    return [*_curves(groups), *_over_time(leading(groups))] if groups else []


def _some(count: int, most: int) -> list[int]:
    """At most ``most`` of ``count`` places, evenly spread from the first to the last."""
    return [round(at) for at in np.linspace(0, count - 1, min(count, most))]


def _legend(figure: Figure, lines: Sequence[Any], labels: Sequence[str], axes: Sequence[str]) -> None:
    columns = max(1, LINE // (max(map(len, labels)) + 7))
    figure.legend(
        lines,
        [textwrap.fill(label, LINE) for label in labels],
        title=textwrap.fill(", ".join(map(axis_title, axes)), LINE),
        loc="outside upper left",
        alignment="left",
        ncols=math.ceil(len(labels) / math.ceil(len(labels) / columns)),
        handlelength=1.6,
        columnspacing=1.2,
    )


def _latency_axis(axes: Axes, title: str) -> None:
    """Milliseconds, on a logarithmic scale if an outage would flatten everything else."""
    from matplotlib.ticker import FuncFormatter, LogLocator, NullLocator

    low, high = axes.dataLim.intervaly
    if 0 < 10 * low < high:
        axes.set_yscale("log")
        axes.yaxis.set_major_locator(LogLocator(subs=(1.0,) if high > 300 * low else (1.0, 3.0), numticks=12))
        axes.yaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:,g}"))
        axes.yaxis.set_minor_locator(NullLocator())
    else:
        axes.set_ylim(0, 1.1 * high if high > 0 else 1)
    axes.set_ylabel(f"{title} [ms]")


# --- over time ------------------------------------------------------------------------------------------------------


def _timeline(trial: Result) -> Timeline:
    """Simulated trials and those of earlier versions have only whole seconds."""
    whole = trial.time_series[: int(trial.duration_s)]
    return trial.timeline or Timeline(
        step_s=1.0, ok=tuple(ok for _, ok, _ in whole), unserved=(), p99_s=tuple(p99 for *_, p99 in whole)
    )


def _faults(trial: Result) -> list[FaultRecord]:
    return [fault for fault in trial.faults if fault.start < trial.duration_s * 1e9]


def _together(one: FaultRecord, other: FaultRecord) -> bool:
    return one.kind == other.kind and abs(one.start - other.start) <= TOGETHER


def _severity(trial: Result) -> tuple[bool, float, float]:
    return trial.unavailable_censored, trial.unavailable_s or 0, trial.latency_s.p99 or math.inf


def typical(group: Group) -> Result:
    """The trial with the median outage, or p99 among equal outages. An average would blur outages that differ."""
    ranked = sorted(group.counted, key=_severity)
    return ranked[len(ranked) // 2]


def _over_time(groups: Sequence[Group]) -> list[Panel]:
    known = [group for group in groups if len(_timeline(typical(group)).ok) > 1]
    if not known:
        return []
    ranked = sorted(known, key=lambda group: _severity(typical(group)))
    drawn = sorted((ranked[at] for at in _some(len(ranked), MOST_LINES)), key=known.index)
    steps = " or ".join(f"{step:g}\u00a0s" for step in sorted({_timeline(typical(group)).step_s for group in drawn}))
    cells = "each cell" if len(drawn) == len(groups) else f"{len(drawn)} of the {len(groups)} cells"
    caption = f"The {model.world(drawn[0].runtime)} trial with the median outage in {cells}, in steps of {steps}."
    caption += " The p99 is of served requests, by when they were due."
    caption += " Faults are shaded." * any(_faults(typical(g)) for g in drawn)
    return [Panel("Throughput and latency over time", caption, lambda: _draw_over_time(drawn))]


def _draw_over_time(groups: Sequence[Group]) -> Figure:
    from matplotlib.figure import Figure

    trials = [typical(group) for group in groups]
    timelines = [_timeline(trial) for trial in trials]
    heights = [3, 3, 2] if any(any(each.unserved) for each in timelines) else [3, 3]
    with style() as palette:
        figure = Figure(figsize=(WIDTH, 3.1 + 0.2 * sum(heights)))
        stack = list(figure.subplots(len(heights), sharex=True, height_ratios=heights))
        for each, colour in zip(timelines, COLOURS, strict=False):
            middles = (np.arange(len(each.ok)) + 0.5) * each.step_s
            look = {"color": palette[colour], "linewidth": 1.3, "marker": "o", "markersize": 1.6}
            look["drawstyle"] = "default" if each.unserved else "steps-mid"  # whole seconds show no slope
            stack[0].plot(middles, np.array(each.ok) / each.step_s, **look)
            stack[1].plot(middles, np.array(each.p99_s, dtype=float) * 1e3, **look)
            if any(each.unserved):
                stack[2].plot(middles, np.array(each.unserved) / each.step_s, **look)
        _legend(figure, list(stack[0].lines), [group.label for group in groups], list(groups[0].point))
        if any(map(_faults, trials)):
            _cut_peaks(stack[0], timelines)
        for axes, title in zip(stack[::2], ("throughput [ops/s]", "unserved/s"), strict=False):
            axes.set_ylim(bottom=-0.04 * axes.get_ylim()[1])
            axes.set_ylabel(title)
            round_steps(axes.yaxis, 4)
        _latency_axis(stack[1], "p99")
        stack[-1].set_xlim(0, max(trial.duration_s for trial in trials))
        stack[-1].set_xlabel("time since the load began [s]")
        _mark_faults(stack, trials, [palette[colour] for colour in COLOURS])
        figure.align_ylabels()
        return figure


def _cut_peaks(axes: Axes, timelines: Sequence[Timeline]) -> None:
    served = [[count / each.step_s for count in each.ok if count] or [0.0] for each in timelines]
    top, peak = PEAK * max(float(np.median(each)) for each in served), max(map(max, served))
    if peak > 1.5 * top:  # a slightly higher peak is not worth cutting
        axes.set_ylim(top=top)
        box = {"facecolor": PAPER, "linewidth": 0, "alpha": 0.8, "pad": 1}
        axes.text(1, 0.97, f"peak: {peak:,.0f}", transform=axes.transAxes, ha="right", va="top", size=8.5, bbox=box)


def _mark_faults(stack: Sequence[Axes], trials: Sequence[Result], colours: Sequence[Any]) -> None:
    """Shade each fault once: grey if several trials had it, and otherwise in the colour of its trial."""
    length = stack[0].get_xlim()[1]
    marked: list[FaultRecord] = []
    free = 0.0  # where the last label ends
    every = [(fault, at) for at, trial in enumerate(trials) for fault in _faults(trial)]
    for fault, at in sorted(every, key=lambda each: each[0].start):
        if any(_together(fault, other) for other in marked):
            continue
        marked.append(fault)
        shared = len(trials) == 1 or any(_together(fault, other) for other, whose in every if whose != at)
        colour = INK if shared else colours[at]
        start, end = fault.start / 1e9, length if fault.end is None else min(length, fault.end / 1e9)
        for axes in stack:
            axes.axvspan(start, end, color=colour, alpha=0.07, linewidth=0)
            axes.axvline(start, color=colour, linewidth=0.8, linestyle=":")
        label = fault.detail.partition(" at ")[0]
        label = label if 0 < len(label) <= LINE // 3 else fault.kind
        if start >= free:
            stack[0].text(start, 1.03, label, transform=stack[0].get_xaxis_transform(), color=colour, fontsize=8.5)
            free = start + length * (len(label) + 2) / LINE


# --- latency against throughput -------------------------------------------------------------------------------------


def _curves(groups: Sequence[Group]) -> list[Panel]:
    load = next((name for name in LOADS if name in groups[0].point), "")
    settings: dict[str, list[Group]] = {}
    for group in groups:
        if group.counted and isinstance(group.point.get(load), (int, float)):
            others = {name: value for name, value in group.point.items() if name != load}
            settings.setdefault(values_text(others) or group.trials[0].protocol, []).append(group)
    if all(len({group.point[load] for group in each}) < 2 for each in settings.values()):
        return []
    names = list(settings)
    drawn = {names[at]: settings[names[at]] for at in _some(len(names), MOST_CURVES)}
    caption = f"One point per value of {load}, with the intervals of the table."
    caption += " Hollow points were overloaded." * any(overloaded(each) for group in groups for each in group.trials)
    caption += f" {len(drawn)} of {len(names)} settings are drawn." * (len(drawn) < len(names))
    measures = [measure("p50_s"), measure("p99_s")]
    unanswered = any((found := group.estimate(measures[1])) and math.isinf(found.value) for group in groups)
    caption += " A percentile among unserved requests has no point." * unanswered
    return [Panel("Latency against throughput", caption, lambda: _draw_curves(drawn, load, measures))]


def _draw_curves(settings: dict[str, list[Group]], load: str, measures: Sequence[Measure]) -> Figure:
    from matplotlib.figure import Figure

    every = [group for groups in settings.values() for group in groups]
    runtimes = sorted({group.runtime for group in every})
    with style() as palette:
        figure = Figure(figsize=(WIDTH, 3.2))
        lines = {}
        for axes, metric in zip(figure.subplots(1, 2), measures, strict=True):
            for (label, groups), colour in zip(settings.items(), COLOURS, strict=False):
                for runtime, dashes in zip(runtimes, ("-", "--"), strict=False):
                    if own := sorted((g for g in groups if g.runtime == runtime), key=lambda g: g.point[load]):
                        name = label + f" ({model.world(runtime)})" * (runtimes != ["ray"])
                        lines[name] = _curve(axes, own, metric, palette[colour], dashes)
            _latency_axis(axes, metric.title)
            axes.set_xlim(0, 1.05 * axes.get_xlim()[1])
            axes.set_xlabel("throughput [ops/s]")
            round_steps(axes.xaxis, 4)
        _legend(figure, list(lines.values()), list(lines), [name for name in every[0].point if name != load])
        return figure


def _curve(axes: Axes, groups: Sequence[Group], metric: Measure, colour: Any, dashes: str) -> Any:
    xs, ys = [], []
    for group in groups:
        x, y = group.estimate(measure(THROUGHPUT)), group.estimate(metric)
        if x is None or y is None or math.isinf(y.value):
            continue
        xs.append(x.value)
        ys.append(y.value * 1e3)
        axes.plot([x.low, x.high], [ys[-1]] * 2, [x.value] * 2, [y.low * 1e3, y.high * 1e3], color=colour, lw=0.8)
        face = PAPER if any(map(overloaded, group.trials)) else colour
        axes.plot(xs[-1], ys[-1], "o", color=colour, markerfacecolor=face, markersize=5, zorder=4)
    return axes.plot(xs, ys, dashes, color=colour, linewidth=1.4)[0]
