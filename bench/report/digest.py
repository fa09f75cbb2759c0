"""The short table at the top of a report whose script gives none: a few cells, and the metric that ranks them."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import numpy as np

from ..checkers import harm as harms
from ..results.answer import Choice, Comparison, Metric, Source, words
from ..results.grid import UNUSED, axis_title, in_seconds, show
from ..results.harmed import Harmed
from ..results.result import SweepResult, observed
from ..stats.intervals import FEW
from ..trial import Result
from ..trial.programs import is_program
from ..units import plural
from . import model, single_trial
from .protocol_metrics import matters

MOST_ROWS = 8
"""Rows that fit beside the plot on the first screen."""
HANDFUL = 6
"""Cells that are shown of a grid with more than :data:`MOST_ROWS`."""
MOST_AXES = 3
"""Up to this many axes get a column each. More share one."""
OF_A_TRIAL = (
    "operations",
    "throughput",
    "response time, p50",
    "response time, p99",
    "unavailable",
    "outage of writes",
    "outage of reads",
)
Values = dict[int, list[float]]
"""The index of a cell -> a metric of its complete trials."""


def trial_digest(trial: Result) -> Comparison | None:
    """The harm and the main metrics of a single trial; None if it failed."""
    if trial.error is not None:
        return None
    rows = [(harms.WORDS[name], f"{each.count:,} of {each.of:,}") for name, each in trial.harm.items() if each.count]
    metrics = single_trial.key_figures(trial).rows
    rows += [(name.text, value.text) for name, value, _ in metrics if name.text in OF_A_TRIAL]
    rows += [(name, text) for name, text in matters(trial) if name != "measured"]  # that one holds the leftovers
    known = [Choice(name, (words(text),)) for name, text in rows if text != "–"]
    if is_program(trial.protocol):  # its users look for these first
        known.sort(key=lambda each: each.setting not in dict(matters(trial)))
    return Comparison(("value",), tuple(known[:MOST_ROWS]), "metric")


def digest(result: SweepResult) -> tuple[Comparison | None, str]:
    """The table of a sweep, and a note on how to read it and which cells it leaves out."""
    trials: dict[int, list[Result]] = {}
    for cell, _, rows in model.groups(result):
        trials.setdefault(cell, []).extend(row.result for row in rows)
    if not trials:
        return None, ""
    measured = _measured(result)
    cells = _chosen(trials, measured[0][2] if measured else {})
    columns = _axes(result, cells)
    columns += [(_title(name), [_metric(name, by, of.get(cell, [])) for cell in cells]) for name, by, of in measured]
    for title, counts in (("violations", _violations), ("void or failed", _void)):
        if any(counts(trials[cell]) for cell in cells):
            columns.append((title, [words(_share(counts(trials[cell]), trials[cell])) for cell in cells]))
    if any(each.harm for cell in cells for each in trials[cell]):
        columns.append(("harm", [words(_harm(trials[cell])) for cell in cells]))
    (heading, labels), *others = columns
    choices = (Choice(label.text, tuple(column[at] for _, column in others)) for at, label in enumerate(labels))
    sizes = [len(of[cell]) for *_, of in measured for cell in cells if cell in of]
    notes = [_statistic(sizes)] if sizes and max(sizes) > 1 else []
    if len(cells) < len(trials):
        which = f", including the lowest and highest {axis_title(measured[0][0])}" if measured else ""
        notes.append(f"{len(cells)} of {len(trials):,} cells{which}; the report has the others under Results.")
    return Comparison(tuple(title for title, _ in others), tuple(choices), heading), " ".join(notes)


def _measured(result: SweepResult) -> list[tuple[str, Source, Values]]:
    """The sweep's metric in each runtime. If it shows nothing, like an outage without faults, two other metrics."""
    frame = result.frame()
    frame = frame[frame["cell"] >= 0]
    simulated: Source = "simulated" if model.ran(row.result for row in result.rows) else "computed"
    sources: dict[str, Source] = {"sim": simulated, "ray": "measured"}

    def columns(name: str) -> list[tuple[str, Source, Values]]:
        values = observed(frame, name).dropna()
        found: dict[str, Values] = {runtime: {} for runtime in sources}
        for (runtime, cell), group in values.groupby([frame["runtime"], frame["cell"]]):
            found[str(runtime)][int(str(cell))] = [float(each) for each in group]
        return [(name, sources[runtime], of) for runtime, of in found.items() if of]

    own = columns(result.description.metric)
    outage = any(np.median(values) for *_, of in own for values in of.values())
    if own and (outage or result.description.metric != "unavailable_s"):
        return own
    names = [name for row in result.rows for name in row.result.figures if "." not in name]
    others = [*dict.fromkeys([*names, *("throughput_ops_s", "p99_s") * (simulated == "simulated")])][:2]
    return [column for name in others for column in columns(name)]


def _chosen(trials: dict[int, list[Result]], values: Values) -> list[int]:
    """All cells if they are few. Otherwise some with violations or harm, and both ends of the metric's range."""
    if len(trials) <= MOST_ROWS:
        return list(trials)
    violated = [cell for cell, each in trials.items() if _violations(each)]
    harmed = [cell for cell, each in trials.items() if Harmed.of(each).harmful]
    ranked = sorted(values, key=lambda cell: float(np.median(values[cell])))
    ends = [cell for pair in zip(ranked, reversed(ranked), strict=True) for cell in pair]
    return sorted([*dict.fromkeys([*violated[:2], *harmed[:2], *ends, *trials])][:HANDFUL])


def _axes(result: SweepResult, cells: Sequence[int]) -> list[tuple[str, list[Metric]]]:
    """The columns that name the cells: the axes that vary in the grid."""
    every = result.description.points
    points = [every[cell] for cell in cells]
    varying = [name for name in result.axes if len({repr(point[name]) for point in every}) > 1] or list(result.axes)
    used = [name for name in varying if any(point[name] != UNUSED for point in points)]

    def label(point: dict[str, Any]) -> str:
        return ", ".join(f"{axis_title(name)} {show(name, point[name])}" for name in used if point[name] != UNUSED)

    if not 0 < len(used) <= MOST_AXES:
        return [("setting", [words(label(dict(point)) or "default") for point in points])]
    return [(axis_title(name), [words(show(name, point[name])) for point in points]) for name in used]


def _title(name: str) -> str:
    return axis_title(name) + " [ops/s]" * name.endswith("_ops_s")


def _metric(name: str, source: Source, values: Sequence[float]) -> Metric:
    if not values:
        return words("–")
    found, text = model.interval_of(values), model.seconds_text if in_seconds(name) else model.number_text
    if not math.isfinite(found.estimate):
        return Metric(text=model.BEYOND, source=source)
    spread = found.known and not found.few and math.isfinite(found.high) and text(found.low) != text(found.high)
    span = f" ({text(found.low)} to {text(found.high)})" if spread else ""
    return Metric(text=text(found.estimate) + span, value=found.estimate, unit="s" * in_seconds(name), source=source)


def _statistic(sizes: Sequence[int]) -> str:
    if max(sizes) < FEW:
        return f"Means of at most {plural(max(sizes), 'trial')}."
    return "Medians with 95% intervals" + (f", or means of fewer than {FEW} trials." if min(sizes) < FEW else ".")


def _violations(trials: Sequence[Result]) -> int:
    return sum(each.verdict == "invalid" for each in trials)


def _void(trials: Sequence[Result]) -> int:
    return sum(each.trial != "complete" for each in trials)


def _share(count: int, trials: Sequence[Result]) -> str:
    return f"{count:,} of {plural(len(trials), 'trial')}" if count else "none"


def _harm(trials: Sequence[Result]) -> str:
    found = Harmed.of(trials)
    return harms.told(found.total) if found.harmful else "none" if found.total else "not measured"
