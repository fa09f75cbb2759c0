"""A comparison as an HTML page, which ``bench compare`` writes and ``bench serve`` shows.

The page decides nothing. Its findings and sentences are those of :mod:`.words`, which the terminal prints too.
"""

import math
import shlex
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, NamedTuple

from ..errors import UsageError
from ..report.plotting.draw import panel
from ..report.plotting.plot import CDF, Plot
from ..report.render import Drawn, draw
from ..report.templates import environment
from ..results import mirror
from ..results.result import Panel
from ..summary import Estimate, Group
from ..units import listed, plural
from . import words
from .changes import Change, Pair
from .comparing import Comparison, OtherMachines, compare, with_intervals
from .sides import Side, load

MOST_PLOTS = 12
"""Only the first cells get a plot, because each takes a tenth of a second or more. Those that changed come first."""
FIRST_REMARKS = 5
"""Further remarks are folded, so that the first metrics are in view."""
LOOKS = {"plain": "", "bad": "invalid", "good": "valid", "note": "unknown"}
"""The class that colours each kind of line."""
LARGEST_FACTOR = 10.0
"""The bars of intervals end at a change by this factor, so that one huge change does not shrink all others to dots."""


class Bar(NamedTuple):
    """The interval of a change and its estimate, in percent of the width of a scale that has 0 in its middle."""

    low: float
    estimate: float
    high: float


class Dot(NamedTuple):
    """A trial's value, in percent of the range of both sides. It is a ``bound`` if the true value may lie beyond."""

    at: float
    bound: bool


@dataclass(frozen=True)
class MetricRow:
    """A change in words and in pictures. ``dots`` has the trials before, and those after."""

    texts: words.ChangeRow
    bar: Bar | None
    dots: tuple[list[Dot], list[Dot]]


@dataclass(frozen=True)
class CellPart:
    """The part of the page about one cell."""

    name: str
    trials: str
    rows: list[MetricRow]
    plot: Drawn | None


def page(found: Comparison, before: Side, after: Side) -> str:
    """Return the HTML of a comparison that has its intervals, and was made of these sides."""
    kind, conclusion = words.conclusion(found)
    return _render(
        "comparison.html",
        found=found,
        look=LOOKS[kind],
        conclusion=conclusion + words.caveat(found),
        worse=listed([*dict.fromkeys(words.change_row(found, each).metric for each in found.regressions)]),
        conditions=words.conditions_warning(found),
        remarks=[*words.verdict_lines(found), *(("note", text) for text in words.doubts(found))],
        cells=_cells(found, before, after.named_like(before)),
        most_plots=MOST_PLOTS,
        first_remarks=FIRST_REMARKS,
        text="\n".join([*(text for _, text in words.lines(found)), conclusion + words.caveat(found)]),
        looks=LOOKS,
    )


def refusal(before: Path, after: Path, error: UsageError, forced: str = "") -> str:
    """Return the page of a comparison that was refused. ``forced`` is the address that compares the runs anyway."""
    runs = shlex.join([mirror.shown(before), mirror.shown(after)])
    return _render(
        "comparison_refused.html",
        before=before.name,
        after=after.name,
        reason=str(error),
        runs=runs,
        can_force=isinstance(error, OtherMachines),
        forced=forced,
    )


def of_folders(before: Path, after: Path, force: bool, forced: str) -> str:
    """Return the page of ``bench compare`` without options, or that of its :func:`refusal`."""
    try:
        old, new = load(before), load(after)
        found = compare(old, new, force=force)
    except UsageError as error:
        return refusal(before, after, error, forced)
    return page(with_intervals(found, old, new), old, new)


def _render(template: str, **values: Any) -> str:
    return str(environment().get_template(template).render(**values))


def _cells(found: Comparison, before: Side, after: Side) -> list[CellPart]:
    changes: dict[str, list[Change]] = {each.cell: [] for each in words.by_importance(found.changes)}
    for change in found.changes:
        changes[change.cell].append(change)
    ends = (end for each in found.changes for end in (each.change, each.low, each.high) if end)
    widest = max((abs(_log_factor(end)) for end in ends), default=0.0) or 1.0
    parts = []
    for number, (cell, own) in enumerate(changes.items()):
        pairs = [Pair.of(before, after, cell, each.metric) for each in own]
        rows = [
            MetricRow(words.change_row(found, each), _bar(each, widest), _dots(pair.before, pair.after))
            for each, pair in zip(own, pairs, strict=True)
        ]
        trials = f"{plural(len(before.cells[cell]), 'trial')} before, {len(after.cells[cell]):,} after"
        plot = draw([_distributions(before, after, cell, pairs)], f"cell{number}-")[0] if number < MOST_PLOTS else None
        parts.append(CellPart(cell, trials, rows, plot))
    return parts


def _bar(change: Change, widest: float) -> Bar | None:
    if change.change is None or change.low is None or change.high is None:
        return None
    return Bar(*(50 + 50 * _log_factor(each) / widest for each in (change.low, change.change, change.high)))


def _log_factor(share: float) -> float:
    """On this scale, a halving is as far from no change as a doubling."""
    return math.log(min(LARGEST_FACTOR, max(1 / LARGEST_FACTOR, 1 + share)))


def _dots(before: Estimate, after: Estimate) -> tuple[list[Dot], list[Dot]]:
    """A trial without a finite value, such as an outage that never ended, is a bound at the right edge."""
    finite = [each.value for side in (before, after) for each in side.readings if math.isfinite(each.value)]
    least, most = min(finite, default=0.0), max(finite, default=0.0)

    def dots(side: Estimate) -> list[Dot]:
        places = [(each.value - least) / (most - least) if most > least else 0.5 for each in side.readings]
        return [
            Dot(100 * place if math.isfinite(each.value) else 100.0, each.at_most or math.isinf(each.worst))
            for each, place in zip(side.readings, places, strict=True)
        ]

    return dots(before), dots(after)


def _distributions(before: Side, after: Side, cell: str, pairs: Sequence[Pair]) -> Panel:
    """The latency of all requests on both sides, or the first metric over the trials if that would say nothing.

    The last probes of two searches for a capacity ran at different rates, and early releases stored no histograms.
    """
    sides = {"before": before.cells[cell], "after": after.cells[cell]}
    groups = tuple(Group({"side": name}, trials[0].runtime, trials) for name, trials in sides.items())
    plot = Plot(CDF, groups, by=("side",), names={"side": ""})
    if cell in before.probes or not all(any(trial.histograms for trial in each.counted) for each in groups):
        plot = replace(plot, y=(pairs[0].metric,))
    return panel(plot)
