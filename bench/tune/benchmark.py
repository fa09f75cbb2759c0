"""What clients saw of the finalists of a study, in the table and the plots of every benchmark."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

import msgspec

from ..report.benchmark import conditions
from ..report.benchmark.table import scores_of
from ..report.pages.first_screen import Opening
from ..report.plotting.defaults import timeline_plots
from ..report.plotting.draw import panel
from ..results.grid import UNUSED, Point, frozen
from ..results.result import Panel, SweepResult
from ..results.store import Description, Row, RunFolder
from ..summary.cells import groups_of, leading
from ..summary.sweeps import measures_of
from ..units import plural
from .outcome import Finalist, StudyResult


def as_sweep(result: StudyResult, folder: Path) -> SweepResult | None:
    """The trials on fresh seeds, with a cell for each finalist and condition; None if there are none."""
    finalists = [each for each in result.ranked if each.keys]
    stored = {row.key: row for row in RunFolder(folder).rows()} if finalists else {}
    axes = dict.fromkeys(name for each in finalists for name in each.shown)
    points: list[Point] = []
    rows: list[Row] = []
    across = [{name: frozen(value) for name, value in each.items()} for each in result.across] or [{}]
    for each in finalists:
        seeds = len(each.keys) // len(across)
        for at, condition in enumerate(across):
            point, keys = _cell(each, axes) | condition, each.keys[at * seeds : (at + 1) * seeds]
            if point not in points:  # two systems may have the same default
                points.append(point)
                rows += [msgspec.structs.replace(stored[key], point=point) for key in keys if key in stored]
    description = Description(
        name=result.name,
        question=result.question,
        points=tuple(points),
        live=result.confirm * result.real,
        sittings=result.sittings,
        finished=result.finished,
        stated=result.stated,
        conditions=tuple(across[0]),
    )
    return SweepResult(folder, description, tuple(rows)) if rows else None


def _cell(finalist: Finalist, axes: Iterable[str]) -> Point:
    return {name: frozen(finalist.shown.get(name, UNUSED)) for name in axes}


def with_scores(top: Opening, result: StudyResult, measured: SweepResult) -> Opening:
    """The opening with the summary's table, the conditions of the trials, and what disturbed them."""
    groups = groups_of(measured)
    fresh = f"The study ran {plural(result.trials, 'trial')}. The finalists were measured again on fresh seeds."
    best = [each for each in result.finalists if each.name == result.recommended]
    settings = [name for name in groups[0].point if name not in measured.description.conditions]
    chosen = [group for group in groups for each in best if _cell(each, settings).items() <= group.point.items()]
    served = any(row.result.operations.ok for row in measured.rows)  # a failure detector has no clients
    measures = measures_of(groups, [*result.ranked_by, *result.columns])
    deciding = [each for each in measures if each.name in (*result.ranked_by, *result.columns)]
    return replace(
        top,
        scores=replace(scores_of(groups, measures, chosen), mark=top.mark) if served else None,
        facts=(fresh, *conditions.facts(measured, groups)),
        cautions=tuple(conditions.cautions(measured, groups)),
        doubts=tuple(conditions.doubts(measured, groups, deciding)),
    )


def panels(result: StudyResult, folder: Path) -> list[Panel]:
    """Throughput and latency over time; nothing for a study that did not run live."""
    measured = as_sweep(result, folder) if result.real else None
    finalists = [] if measured is None else leading(groups_of(measured))
    return [panel(plot.fitted()) for plot in timeline_plots(finalists, together=True)]
