"""The trials of a sweep that one sentence of a conclusion, or one column of its table, rests on."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from ..results.answer import Metric
from .comparisons import Column

if TYPE_CHECKING:
    import pandas as pd


def one_world(frame: pd.DataFrame) -> pd.DataFrame:
    """The simulated trials, or the live ones if there are no others. A median over both would describe neither."""
    simulated = frame[frame["runtime"] == "sim"]
    return simulated if len(simulated) else frame


def only(column: Column, **values: Any) -> Column:
    """The column, made from those trials of a row that have these values on their axes."""

    def cell(rows: pd.DataFrame) -> Metric:
        for axis, value in values.items():
            rows = rows[rows[axis] == value]
        return column(rows)

    return cell
