"""The table of a conclusion, from the rows of a sweep."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from ..results.answer import Choice, Comparison, Metric, Source, counted, number, words
from ..results.grid import UNUSED, axis_title, show

if TYPE_CHECKING:
    import pandas as pd

Column = Callable[["pd.DataFrame"], Metric]
"""Makes one cell of the table from the trials of one row."""


def _source(rows: pd.DataFrame) -> Source:
    return "measured" if "runtime" in rows and (rows["runtime"] == "ray").all() else "simulated"


def statistic(metric: str, unit: str = "", how: str = "median", source: Source | None = None) -> Column:
    """The median, or the ``mean``, ``max``, ``min`` or ``sum``, of a metric; a dash where no trial has it."""

    def cell(rows: pd.DataFrame) -> Metric:
        if metric not in rows or rows[metric].isna().all():
            return words("-")
        return number(rows[metric].astype(float).agg(how), unit, source or _source(rows))

    return cell


def share_of(events: str, of: str | None = None) -> Column:
    """The sum of one metric over the sum of another; without ``of``, the share of trials in which it is above 0.

    The interval assumes independent cases. Where those of one trial are not, leave ``of`` out or use the mean.
    """

    def cell(rows: pd.DataFrame) -> Metric:
        if events not in rows or (known := rows.dropna(subset=events)).empty:
            return words("-")
        if of is None:
            return counted((known[events] > 0).sum(), len(known), _source(rows))
        return counted(known[events].sum(), known[of].sum(), _source(rows))

    return cell


def compared(
    frame: pd.DataFrame,
    by: str | Sequence[str],
    columns: Mapping[str, Column],
    *,
    recommended: Mapping[str, Any] | None = None,
    heading: str = "",
) -> Comparison:
    """One row for each value of some axes, in the order of the frame.

    Args:
        frame: complete trials of one world, as from :meth:`SweepResult.complete`.
        by: the axes. Of several, those with a single value are left out of the rows' names.
        columns: heading -> what makes its cells.
        recommended: axis -> value, of the rows to mark.
        heading: of the first column; by default the names of the axes.
    """
    axes = [by] if isinstance(by, str) else list(by)
    named = [axis for axis in axes if frame[axis].nunique() > 1] or axes[:1]
    choices = []
    for _, rows in frame.groupby(axes, sort=False, dropna=False, observed=True):
        first = rows.iloc[0]
        setting = ", ".join(show(axis, _plain(first[axis])) for axis in named if first[axis] != UNUSED)
        chosen = recommended is not None and all(first[axis] == value for axis, value in recommended.items())
        choices.append(Choice(setting, tuple(make(rows) for make in columns.values()), recommended=chosen))
    return Comparison(tuple(columns), tuple(choices), heading or ", ".join(map(axis_title, named)))


def _plain(value: Any) -> Any:
    """Python's own number for one of numpy's."""
    return value.item() if hasattr(value, "item") else value
