"""Bounds that a script declares on every cell of its sweep."""

from __future__ import annotations

from dataclasses import dataclass

from ..results.grid import describe
from ..results.harmed import COLUMNS
from ..results.result import Counts, SweepResult
from .bounds import Limits
from .metrics import stored_measure


@dataclass(frozen=True)
class Threshold:
    """A bound on a cell's median that the sweep must keep; exit code 4 where it does not.

    What was longer than could be observed counts as infinite, and so does a latency under overload or of a closed loop
    with an outage. An outage too short to detect counts as the longest that the load could have missed. A metric that
    no trial measured meets no bound.

    Attributes:
        metric: a column of :meth:`SweepResult.frame`.
        at_most, at_least: bounds, None for none.
        worse_by: share by which the median may be worse than that of a ``--baseline``; without one, not at all.
    """

    metric: str
    at_most: float | None = None
    at_least: float | None = None
    worse_by: float | None = None

    def broken_by(self, result: SweepResult) -> list[str]:
        """One sentence for each cell and runtime whose median is out of bounds."""
        result = result.without_repeated
        frame = result.frame()
        if frame.empty or (self.at_most is None and self.at_least is None):
            return []
        if self.metric not in frame or (frame[self.metric].isna().all() and self.metric in COLUMNS):
            return [f"no trial measured {self.metric}, so its bound cannot be checked"]
        metric = stored_measure(self.metric, (row.result for row in result.rows)).bounded  # a harm is a count here
        sentences = []
        for (cell, runtime), rows in frame.groupby(["cell", "runtime"]):
            point = describe(result.description.points[int(str(cell))])
            where = f"{point} ({'live' if runtime == 'ray' else 'simulated'})"
            if told := Counts.of(rows).text():
                where += f", {told}"
            found = metric.of(result.rows[at].result for at in rows.index)
            if found is None:
                sentences.append(f"{where}: no complete trial measured {self.metric}")
            elif self.at_most is not None and not Limits(self.at_most, detected_only=True).met(found.readings):
                problem = f"is above {self.at_most:g}"
                if found.value <= self.at_most:
                    problem = "meets no bound, because the system was overloaded or a closed loop had a longer outage"
                sentences.append(f"{where}: median {self.metric} {'up to ' * found.at_most}{found.value:.4g} {problem}")
            elif not Limits(at_least=self.at_least).met(found.readings):
                value = 0 if found.at_most else found.value
                sentences.append(f"{where}: median {self.metric} {value:.4g} is below {self.at_least:g}")
        return sentences
