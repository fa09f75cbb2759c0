"""What clients saw of the finalists of a live study, in the table and the plots of every benchmark."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import msgspec

from ..report.benchmark import conditions, plots
from ..report.benchmark.table import scores_of
from ..report.first_screen import Opening
from ..results.grid import UNUSED, Point, frozen
from ..results.result import Panel, SweepResult
from ..results.store import Description, Row, RunFolder
from ..summary.cells import groups_of
from ..summary.sweeps import measures_of
from .outcome import StudyResult


def as_sweep(result: StudyResult, folder: Path) -> SweepResult | None:
    """The live trials on fresh seeds, with a cell for each finalist; None if there are none."""
    finalists = [each for each in result.ranked if each.keys]
    stored = {row.key: row for row in RunFolder(folder).rows()} if finalists else {}
    axes = dict.fromkeys(name for each in finalists for name in each.shown)
    points: list[Point] = []
    rows: list[Row] = []
    for each in finalists:
        point = {name: frozen(each.shown.get(name, UNUSED)) for name in axes}
        if point not in points:  # two systems may have the same default
            points.append(point)
            rows += [msgspec.structs.replace(stored[key], point=point) for key in each.keys if key in stored]
    description = Description(
        name=result.name,
        question=result.question,
        points=tuple(points),
        live=result.confirm,
        sittings=result.sittings,
        finished=result.finished,
        stated=result.stated,
    )
    return SweepResult(folder, description, tuple(rows)) if rows else None


def with_scores(top: Opening, result: StudyResult, measured: SweepResult) -> Opening:
    """The opening with the benchmark's table, the hosts, and what disturbed the trials."""
    groups = groups_of(measured)
    fresh = f"After a search with {result.trials - len(measured.rows)} trials, these settings were measured again."
    return replace(
        top,
        scores=scores_of(groups, measures_of(groups, result.columns)) if groups else None,
        facts=(fresh, *conditions.facts(measured, groups)),
        cautions=tuple(conditions.cautions(measured, groups)),
    )


def panels(result: StudyResult, folder: Path) -> list[Panel]:
    """Throughput and latency over time; nothing for a study that did not run live."""
    measured = as_sweep(result, folder)
    return [] if measured is None else plots.panels(measured)
