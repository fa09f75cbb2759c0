"""Splits a sweep into its parts, each of which is summarized as a sweep of its own."""

from dataclasses import replace

import msgspec

from ..metrics.catalog import OUTAGE
from ..results.grid import PART, UNUSED
from ..results.presentation import StoredPart
from ..results.result import SweepResult
from .sweeps import summarize


def parts_of(result: SweepResult) -> list[tuple[StoredPart, SweepResult]]:
    """Return each part that has trials, with these trials. A sweep without parts has none.

    A choice is made over all parts, so a sweep that asks for one has only those that add a table to it.
    """
    result = result.judged
    described = result.description
    asks_for_choice = bool(described.choose or described.want or described.decide or described.most_finalists)
    found = []
    for part in described.parts or _values_of_the_axis(result):
        own = _only(result, part)
        takes_part = any(point.get(axis) != UNUSED for point in own.description.points for axis in described.choose)
        if own.rows and (part.show or not asks_for_choice or (described.choose and not takes_part)):
            found.append((part, own))
    return found


def makes_a_choice(result: SweepResult) -> bool:
    """Return whether the answer begins with a choice. There is none if only parts without the settings have run."""
    summary = summarize(result)
    return summary.choice_first and not (result.description.choose and summary.by_setting is None)


def _values_of_the_axis(result: SweepResult) -> list[StoredPart]:
    """A grid with an axis ``part`` has these parts, unless its script declares others."""
    names = list(dict.fromkeys(point[PART] for point in result.description.points if PART in point))
    parts = [StoredPart(str(name), without={PART: tuple(each for each in names if each != name)}) for name in names]
    return parts if len(parts) > 1 else []


def _only(result: SweepResult, part: StoredPart) -> SweepResult:
    described = result.description
    rows = tuple(row for row in result.rows if part.has(row.point))
    own = {name for row in result.rows for name in row.result.figures}
    elsewhere = own - {name for row in rows for name in row.result.figures}
    shown = part.show or tuple(name for name in described.shown if name not in elsewhere)
    first = (*part.show, *([] if described.metric in elsewhere else [described.metric]), *shown)
    description = msgspec.structs.replace(
        described,
        question=part.question or described.question,
        points=tuple(filter(part.has, described.points)),
        metric=first[0] if first else OUTAGE,
        shown=shown,
        own_table=bool(part.show) or (described.own_table and bool(shown)),
        parts=(),
        want="",
        choose=(),
        decide=False,
        most_finalists=0,
        finalist_cells=None,
    )
    return replace(result, description=description, rows=rows)
