"""``--finalists``: which cells of a simulated grid get live trials."""

from collections.abc import Sequence
from dataclasses import replace

from ..errors import UsageError
from ..results.grid import Cell, Point
from ..results.result import SweepResult
from ..spec.deriving import LIVE_S
from ..summary import Group, summarize
from ..summary.finalists import contests_of, eligible
from ..units import nanoseconds
from .runtimes import only_live
from .settling import cell_of

LIVE_TRIALS = 3
"""The live trials of each finalist, unless the user or the script gives their number."""


def as_candidates(cells: Sequence[Cell]) -> list[Cell]:
    """Return the cells of a simulated grid, whose live trials will be as long as those of a live sweep.

    Raises:
        UsageError: a cell cannot be simulated, so nothing could rank it.
    """
    for cell in filter(only_live, cells):
        raise UsageError(
            f"--finalists ranks the cells by simulated trials, but the cell {cell.label} can only run live: "
            "leave it out, and give --decide to race the settings live"
        )
    return [replace(cell, least_live=nanoseconds(LIVE_S)) for cell in cells]


def choose_finalists(result: SweepResult, cells: Sequence[Cell], count: int) -> list[Cell]:
    """Return the cells of the best settings under each combination of conditions, the best first.

    ``result`` has only simulated trials. A setting that the script allows no live trials gives way to the next one.
    """

    def live_cells(setting: Group) -> list[Cell]:
        return [cell for part in setting.parts if (cell := cell_of(part, cells)).lives]

    ranked = ([*filter(None, map(live_cells, eligible(each)))] for each in contests_of(summarize(result)))
    return [cell for settings in ranked for own in settings[:count] for cell in own]


def only_these_live(cells: Sequence[Cell], points: Sequence[Point]) -> list[Cell]:
    """Return the cells with live trials at these points, and at no others."""
    return [replace(cell, lives=cell.point in points) for cell in cells]
