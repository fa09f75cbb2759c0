"""The state of a running sweep: which trials are done, its stored description, and its progress display."""

import functools
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

import msgspec

from ..assessment.machine import worth_repeating
from ..errors import UsageError
from ..execution.executor import Executor
from ..execution.runner import Runner
from ..results.grid import Cell, Point
from ..results.repeats import superseded
from ..results.result import SweepResult
from ..results.searches import asks_capacity, is_search, with_capacities
from ..results.store import Description, Row, RunFolder, Search
from ..spec.sweep_options import Options
from ..stats.looks import Precision
from ..support.provenance import provenance
from ..trial.capacity import CAPACITY, MAX, RATE
from ..trial.remedies import round_trips
from ..units import plural
from .generators import with_added
from .plan import CellJob
from .preparing import new_folder
from .progress import Board, Progress


class Bookkeeping:
    """Keeps the folder and the progress display up to date, while :class:`.phases.Phases` decides what runs.

    ``code`` is the version of all the trials' code, and ``own_versions`` has that of each protocol. The other arguments
    are those of :class:`.phases.Phases`.

    Attributes:
        searches: whether the sweep searches for the capacity of each cell (``rate=max``).
        notes: sentences for the report about how the sweep went.
    """

    def __init__(
        self,
        description: Description,
        cells: Sequence[Cell],
        options: Options,
        code: str,
        own_versions: Mapping[str, str],
        at: Callable[[Point], Cell] | None,
    ) -> None:
        self.cells = list(cells)
        self._make_cell = at
        self.options = options
        self.code, self.own_versions = code, own_versions
        self.folder = RunFolder(options.out or new_folder(description.name))
        self.searches = is_search(description.command, (cell.point for cell in cells))
        if self.searches:
            description = msgspec.structs.replace(description, metric=CAPACITY, searches=())
        self.description = description
        self.seeds, self.live = description.seeds, description.live
        self.precision: Precision | None = description.precision
        self.notes: list[str] = []
        self.ended_early = False
        self.began = time.monotonic() if options.began is None else options.began
        self.deadline = None if options.budget_s is None else self.began + options.budget_s
        ends = None if options.exact else self.deadline
        self.board = Board(self.cells, description.metric, self.seeds, self.live, deadline=ends, began=self.began)
        self.board.monitor.run = self.folder.path.name
        self.progress: Progress
        self.runner: Runner[CellJob]
        self._executor: Executor | None = None
        self._live_executor: Executor | None = None
        self._stored_searches: Sequence[Search] = ()
        self._just_finished: list[CellJob] = []
        self._rows: dict[str, Row] | None = None  # all trials so far, loaded when a race first needs them
        self._noted_round_trip = 0  # the longest round trip between hosts that a note has mentioned, in ns

    # --- the folder ---------------------------------------------------------------------------------------------------

    def _open_folder(self) -> None:
        """Create or reopen the folder, and add this invocation to the stored description."""
        before = self.folder.description()
        if before is not None and before.name != self.description.name:
            raise UsageError(f"{self.folder} holds the sweep {before.name}: give another folder with --out")
        self.folder.create()
        sittings = () if before is None else before.sittings
        if before is not None and before.code_version == self.code:
            self._stored_searches = before.searches or ()
        resumed = msgspec.structs.replace(self.description, points=self._restore_points(before), sittings=sittings)
        self.description = resumed.with_sitting(provenance(), self.code, self.own_versions)
        self._save_description(finished=False)

    def _restore_points(self, before: Description | None) -> tuple[Point, ...]:
        """Return the grid's points, and those that searches added in earlier invocations."""
        if self.searches and before is not None:
            grid = [cell.point for cell in self.cells]
            return *grid, *(each for each in before.points if each not in grid and each | {RATE: MAX} in grid)
        return tuple(cell.point for cell in self.cells)

    def _reuse_stored_trials(self) -> None:
        """Mark the trials that earlier invocations finished as done.

        A trial that failed, or that is void because the machine disturbed it, runs again and its row is replaced.
        """
        if self.folder.keys():
            for cell in self.cells:  # a file of bulk data that was lost is written again, and costs no trial
                self.folder.bulk.store(cell.template)
        rows = self.folder.rows()
        if not rows:
            return
        placed, outdated = self._place(rows)
        reused = failed = void = 0
        replaced = superseded([row for _, row in placed])
        for cell, row in placed:
            if row.result.error is not None:
                failed += 1
                continue
            if worth_repeating(row.result) and row.key not in replaced:
                void += 1
                continue
            reused += 1
            self.runner.recorder.mark_done(row)
            if not self.searches:  # with rate=max the board counts whole searches, not their probes
                self.board.tallies[cell.index].add(row.result, self.board.metric)
        self.description = msgspec.structs.replace(self.description, outdated=tuple(outdated))
        self._save_description(finished=False)
        repeats = f"; repeating {plural(failed, 'failed trial')}" if failed else ""
        repeats += f"; repeating {plural(void, 'trial')} that the machine made void" if void else ""
        unused = len(rows) - reused - failed - void
        ignored = f"; {unused} of other code versions or other cells are not reused" if unused else ""
        done = "1 trial is done" if reused == 1 else f"{reused} trials are done"
        self.progress.note(f"resuming {self.folder}: {done}{repeats}{ignored}")
        self._note_round_trip([row for row in rows if row.key in self.runner.recorder.done])

    def _place(self, rows: Sequence[Row]) -> tuple[list[tuple[Cell, Row]], list[str]]:
        """Return the stored trials that a cell would run, each with that cell, and the keys of the outdated ones.

        A cell's trial can change even in one code version: with a notebook's function, a file of latencies, or the
        settings of a variant. A folder holds each trial once, so one that another cell would now run moves there.
        """

        def keyed(
            cell: Cell, rate: float | None, runtime: str, seed: int, attempt: int, longer: int
        ) -> tuple[str, Cell]:
            if rate is not None:
                cell = self._cell_at(cell.point | {RATE: rate})
            trial = cell.trial(runtime, seed)
            trial = trial.lengthened(longer if trial.may_be_longer else 1)
            return self.runner.recorder.key(with_added(trial, attempt) if self.searches else trial, attempt), cell

        @functools.cache
        def cells_by_key(rate: float | None, runtime: str, seed: int, attempt: int, longer: int) -> dict[str, Cell]:
            cells = (cell for cell in self.cells if cell.of(seed) == seed)
            return dict(keyed(cell, rate, runtime, seed, attempt, longer) for cell in cells)

        points = {repr(sorted(cell.point.items())): cell for cell in self.cells}
        placed, moved, outdated = [], [], []
        for row in rows:
            if not self.description.is_current(row.code_version, row.result.protocol):
                continue
            own = points.get(repr(sorted((row.point | {RATE: MAX} if self.searches else row.point).items())))
            rate = row.point.get(RATE) if self.searches and not asks_capacity(row.point) else None
            which = (rate, row.result.runtime, row.result.seed, row.attempt, row.result.spec.derived.longer)
            key, cell = ("", None) if own is None else keyed(own, *which)
            if cell is not None and key == row.key:
                placed.append((cell, row))
            elif (other := cells_by_key(*which).get(row.key)) is not None:
                moved.append((other, msgspec.structs.replace(row, point=other.point)))
            elif own is not None:
                outdated.append(row.key)
        self.folder.append([row for _, row in moved])
        return placed + moved, outdated

    def _cell_at(self, point: Point) -> Cell:
        assert self._make_cell is not None
        return self._make_cell(point)

    def _save_description(self, *, finished: bool) -> None:
        self.description = msgspec.structs.replace(
            self.description,
            notes=tuple(self.notes),
            took_s=time.monotonic() - self.began,
            finished=finished,
            ended_early=self.ended_early,
        )
        self.folder.describe(self.description)

    def _aim_at(self, seeds: int) -> None:
        """Set the number of simulated seeds per cell that the progress counts up to, and that the folder states."""
        self.seeds = self.board.seeds = seeds
        self.description = msgspec.structs.replace(self.description, seeds=seeds)

    def _result_so_far(self) -> SweepResult:
        """Return the sweep's result with the trials that have finished. The folder is read only once."""
        if self._rows is None:
            self._rows = {row.key: row for row in SweepResult.load(self.folder.path).rows}
        rows = with_capacities(list(self._rows.values()), self.description.searches or ())
        return SweepResult(self.folder.path, self.description, rows)

    def _simulated_so_far(self) -> SweepResult:
        """Return the same without live trials, so that those of an earlier invocation do not steer the simulation."""
        result = self._result_so_far()
        return replace(result, rows=tuple(row for row in result.rows if row.result.runtime == "sim"))

    # --- progress -----------------------------------------------------------------------------------------------------

    def _finished(self, batch: Sequence[tuple[CellJob, Row]]) -> None:
        """Update the progress display with trials that the runner has just stored."""
        self._note_round_trip([row for _, row in batch])
        if self._rows is not None:
            self._rows |= {row.key: row for _, row in batch}
        if self.searches:
            self._just_finished = [job for job, _ in batch]
            return
        self.board.expect(self._estimate_remaining_s())
        for job, row in batch:
            self.progress.finished(job.cell, row.result)

    def _note_round_trip(self, rows: Sequence[Row]) -> None:
        """Add a note on the round trip between these trials' hosts, if it is over 10% above the last one noted."""
        distance = max((row.result.spec.host_round_trip for row in rows), default=0)
        if distance > 1.1 * self._noted_round_trip:
            self._noted_round_trip = distance
            self._add_note(f"Round trip: {round_trips(distance, (cell.template for cell in self.cells))}.")

    def _add_note(self, text: str) -> None:
        """Show a note now, and keep it for the report."""
        self.notes.append(text)
        self.progress.note(text)

    def _show_race_status(self, text: str) -> None:
        if text != self.board.race:
            self.board.race = text
            self.progress.note(text)

    def _trials_left(self, runtime: str) -> int:
        """Count the requested trials of a runtime that have not finished."""
        if runtime == "ray" and self.options.finalists and self.description.finalist_cells is None:
            planned = self.live * min(self.options.finalists, len(self.cells))
            return max(0, planned - sum(tally.live for tally in self.board.tallies))
        seeds = self.precision.first if self.precision is not None else self.seeds
        return sum(
            max(0, self.live * cell.lives - tally.live if runtime == "ray" else cell.of(seeds) - tally.sim)
            for cell, tally in zip(self.cells, self.board.tallies, strict=True)
        )

    def _estimate_remaining_s(self) -> float | None:
        """Estimate the seconds until all requested trials are done, from the trials of this invocation."""
        seconds = 0.0
        for runtime in ("ray", "sim"):
            if not (left := self._trials_left(runtime)):
                continue
            if runtime == "sim" and not self.runner.took[runtime].count:
                return None
            each = self.runner.expected_s(msgspec.structs.replace(self.cells[0].template, runtime=runtime))
            executor = self._live_executor if runtime == "ray" else self._executor
            seconds += left * each / (1 if executor is None else executor.workers)
        return seconds
