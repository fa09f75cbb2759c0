"""The progress of a study, on the board of a sweep. That gets a cell whenever a new setting has run."""

import time

import msgspec

from ..execution.plan import Job
from ..execution.runner import Runner
from ..results.grid import Cell, Point, describe
from ..results.running import State
from ..results.store import Row
from ..sweep.progress import Board, Tally, make_progress
from ..units import plural
from . import metrics
from .measurement import sample
from .search import Search
from .study import SEEN, Study


class Progress:
    """Shows how far a study has come.

    Args:
        study: resolved.
        plain: print lines, even to a terminal.
        began: when the command started, on the monotonic clock.
    """

    def __init__(self, study: Study, *, plain: bool | None = None, began: float | None = None) -> None:
        self._study = study
        self._cells: list[Cell] = []
        self._by_point: dict[str, Cell] = {}
        columns = [*map(metrics.column_of, study.objectives), *map(metrics.column_of, study.constraints)]
        metric = next(filter(None, columns), "p99_s")
        self._board = Board(self._cells, metric, 0, study.runtime == "ray", searches=True)
        self._board.began = self._board.began if began is None else began
        self._shown = make_progress(self._board, plain=plain or None)
        self._text, self._expected, self._done, self._since = "", 0, 0, time.monotonic()
        self._checked = False
        self._reused = 0

    def follow(self, runner: Runner[Job], run: str, reused: int) -> None:
        """Show the live trials of a runner. ``run`` names the study's folder; ``reused`` counts stored trials."""
        runner.monitor, runner.label = self._board.monitor, lambda point: describe(self._cell_of(point))
        self._board.monitor.run, self._reused = run, reused

    def state(self) -> State:
        """Return how far the study has come. Only a phase with a known number of trials has a total."""
        return self._board.state(max(0, self._expected - self._done) if self._expected else None, self._reused)

    def _cell_of(self, point: Point) -> Point:
        """Return the settings and the condition that a point of the search stands for."""
        return self._study.set_to(point) | {name: point[name] for name in (*self._study.across, {})[0]}

    def phase(self, text: str, trials: int = 0) -> None:
        """Something else is going on now, with so many trials, if that is known."""
        self._text, self._expected, self._done, self._since = text, trials, 0, time.monotonic()
        self._board.expect(None)
        self._shown.phase(text)

    def note(self, text: str) -> None:
        """Show something that a person should know, and keep it on the screen."""
        self._shown.note(text)

    def finished(self, row: Row) -> None:
        """Count a trial."""
        if (cell := self._by_point.get(repr(row.point))) is None:
            point = self._cell_of(row.point)
            cell = self._by_point[repr(row.point)] = Cell(len(self._cells), point, row.result.spec)
            self._board.tallies.append(Tally())
            self._cells.append(cell)
        self._done += 1
        if self._expected:
            self._estimate(self._done, self._expected)
        computed = not row.result.protocol and row.result.error is None  # no check has judged the value of a function
        self._shown.finished(cell, msgspec.structs.replace(row.result, verdict="none") if computed else row.result)

    def told(self, search: Search) -> None:
        """Count the candidates. After the first ones, say so if the study waits for a metric that no trial has."""
        study, tried = self._study, len(search.candidates)
        complete = [one for each in search.candidates for one in each.found if one.trial == "complete"]
        for name in () if self._checked or not complete else study.figures:
            if not sample(complete, name) and not name.endswith(SEEN):
                self.note(f"no trial so far could measure '{name}'; without it nothing can be recommended")
        self._checked = True
        total = study.planned if tried <= study.planned else study.most_candidates
        self._board.phase = f"{self._text}, {tried} of {plural(total, 'candidate')}"
        self._estimate(tried, total)

    def _estimate(self, done: int, total: int) -> None:
        self._board.expect((time.monotonic() - self._since) / done * max(0, total - done))

    def close(self) -> None:
        """Leave the terminal as it was."""
        self._shown.close()
