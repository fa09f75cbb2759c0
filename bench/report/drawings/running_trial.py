"""The plots of a live trial that is still running: requests served, p99 and errors by second, with bands for faults.

They are drawn every second beside the trial, so they are plain SVG, which takes a millisecond, and not Matplotlib's.
"""

import math
from collections.abc import Callable, Sequence
from itertools import groupby
from typing import NamedTuple

from ...trial.sample import Sample
from ..tables.model import seconds_text
from .canvas import BLUE, FAINT, INK, ORANGE, RED, RULE, Canvas, fit
from .theme import themed

WIDTH, HEIGHT = 380, 170
"""In px. That is about the width of a phone, so the labels keep their size there."""
LEFT, RIGHT, TOP, BOTTOM = 54, 366, 22, 148
FONT = 12
BAND = "#b08d57"
MOST_DOTS = 60
"""A longer line has no dots, except on a value that has no neighbour."""


class Panel(NamedTuple):
    """One plot, with its title and the latest value in words."""

    title: str
    latest: str
    svg: str


class _Series(NamedTuple):
    title: str
    colour: str
    read: Callable[[Sample], float | None]
    text: Callable[[float], str]


def _count(value: float) -> str:
    return f"{value:,.0f}"


SERIES = (
    _Series("Requests served per second", BLUE, lambda sample: sample.served_per_s, _count),
    _Series("p99 latency", ORANGE, lambda sample: sample.p99_s, seconds_text),
    _Series("Errors per second", RED, lambda sample: sample.errors, _count),
)


class _Frame(NamedTuple):
    """The ranges of a plot, and their place on the canvas."""

    first_s: float
    last_s: float
    highest: float

    def x(self, at_s: float) -> float:
        return LEFT + (RIGHT - LEFT) * (at_s - self.first_s) / (self.last_s - self.first_s)

    def y(self, value: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * value / self.highest


def panels(samples: Sequence[Sample]) -> list[Panel]:
    """Return the plots of the present load. A burst begins at 0 s again, so it replaces the load before it."""
    present = [each for each in samples if each.burst == samples[-1].burst]
    return [_panel(series, present) for series in SERIES] if present else []


def fault_periods(samples: Sequence[Sample]) -> list[tuple[float, float, tuple[str, ...]]]:
    """Return (from, to, faults) for each stretch of samples with the same faults. A sample covers the second before."""
    periods = []
    for faults, same in groupby(samples, key=lambda each: each.faults):
        times = [each.at_s for each in same]
        if faults:
            periods.append((max(0.0, times[0] - 1), times[-1], faults))
    return periods


def _panel(series: _Series, samples: Sequence[Sample]) -> Panel:
    values = [series.read(each) for each in samples]
    highest = max((each for each in values if each is not None), default=0.0)
    step = _round_up(max(highest / 3, 1e-6 if series.text is seconds_text and highest else 1))
    # A long trial keeps only its latest samples.
    first_s = max(0.0, math.floor(samples[0].at_s) - 1) if samples[0].at_s > 3 else 0.0
    last_s = max(samples[-1].duration_s, samples[-1].at_s, first_s + 1)
    frame = _Frame(first_s, last_s, step * max(1, math.ceil(highest / step)))
    canvas = Canvas(WIDTH, HEIGHT, series.title)
    _draw_faults(canvas, frame, samples)
    _draw_axes(canvas, frame, step, series.text)
    _draw_line(canvas, frame, series, samples)
    latest = "not measured" if values[-1] is None else series.text(values[-1])
    return Panel(series.title, latest, themed(canvas.svg()))


def _round_up(value: float) -> float:
    """The next of 1, 2, 5, 10, 20 and so on."""
    power = 10.0 ** math.floor(math.log10(value))
    return next(each * power for each in (1, 2, 5, 10) if each * power >= value * (1 - 1e-9))


def _draw_faults(canvas: Canvas, frame: _Frame, samples: Sequence[Sample]) -> None:
    periods = fault_periods(samples)
    starts = [*(frame.x(start) for start, _, _ in periods), WIDTH]
    for (_, end_s, faults), left, following in zip(periods, starts, starts[1:], strict=False):
        name = "; ".join(faults)
        extra = 'class="fault" opacity=".25"'
        canvas.rect(left, TOP, frame.x(end_s) - left, BOTTOM - TOP, BAND, extra, hover=name)
        if following - left > 3 * FONT:
            canvas.text(left, TOP - 6, fit(name, following - left - 4, FONT), FONT, INK)


def _draw_axes(canvas: Canvas, frame: _Frame, step: float, text: Callable[[float], str]) -> None:
    for number in range(round(frame.highest / step) + 1):
        y = frame.y(number * step)
        canvas.line(LEFT, y, RIGHT, y, RULE if number else FAINT)
        canvas.text(LEFT - 5, y + 4, text(number * step), FONT, FAINT, 'text-anchor="end"')
    step_s = _round_up(max(1.0, (frame.last_s - frame.first_s) / 6))
    for number in range(math.ceil(frame.first_s / step_s), math.floor(frame.last_s / step_s) + 1):
        at_s = number * step_s
        canvas.text(frame.x(at_s), BOTTOM + 17, f"{at_s:g} s", FONT, FAINT, 'text-anchor="middle"')


def _draw_line(canvas: Canvas, frame: _Frame, series: _Series, samples: Sequence[Sample]) -> None:
    """A second that was not measured leaves a gap, because a line through it would state a value."""
    for _, stretch in groupby(samples, key=lambda each: series.read(each) is None):
        measured = [(each, value) for each in stretch if (value := series.read(each)) is not None]
        places = [(frame.x(each.at_s), frame.y(value)) for each, value in measured]
        if len(places) > 1:
            points = " ".join(f"{x:.1f},{y:.1f}" for x, y in places)
            canvas.add(f'<polyline points="{points}" fill="none" stroke="{series.colour}" stroke-width="2"')
        if len(places) == 1 or len(samples) <= MOST_DOTS:
            for x, y in places:
                canvas.add(f'<circle cx="{x:.1f}" cy="{y:.1f}" r="2.5" fill="{series.colour}"')
