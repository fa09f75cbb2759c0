"""The phases of a sweep, each a plan for the runner: a first look, live trials, simulation, a search for a knee."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, nullcontext
from dataclasses import replace
from pathlib import Path

import msgspec

from ..bundle import loading, programs
from ..errors import UsageError
from ..execution.cluster import check_live
from ..execution.executor import ClusterLost, Executor
from ..execution.live import needs_ray
from ..execution.parallel_live import WAITING, Lanes, choose_live
from ..execution.plan import Listed, Plan
from ..execution.pools import Here, choose, on_cluster
from ..execution.recorder import Recorder
from ..execution.runner import Budget, Runner, stop_on_sigterm
from ..execution.worker import ENTRY, THEN, bundle_of
from ..provenance import provenance
from ..report.libraries import imported_meanwhile
from ..results.evidence import EvidenceStore
from ..results.grid import Build, Cell, Point, describe, same
from ..results.lock import alone
from ..results.mirror import shown
from ..results.repeats import key_of, superseded
from ..results.result import Options, SweepResult
from ..results.searches import asks_capacity, is_search, with_capacities
from ..results.store import Description, Row, RunFolder, Search
from ..runtime import gcs
from ..stats.knee import Saturation
from ..stats.looks import Precision
from ..stats.machine import worth_repeating
from ..summary.goals import goal_of
from ..trial.capacity import CAPACITY, MAX, RATE
from ..trial.remedies import round_trips
from ..units import plural
from .capacity import Probed, Searching
from .generators import with_added
from .plan import CellJob, Fixed, Saturating, UntilNarrow
from .preparing import default_folder
from .progress import Board, Progress, make_progress
from .race import Judge, Race

FIRST_LOOK_S = 6.0
FIRST_SHARE = 0.05
"""The first look stops after so many seconds and that share of a budget: something to read at once, not a phase."""
LIVE_SHARE = 0.75
"""Of a budget: no live trial starts after it, so that something is left for the simulation, which gives the answer."""


def how_to_resume(folder: Path) -> str:
    """The line that a sweep prints when it has ended early."""
    return f"finished trials are stored; to resume, run the same command with --out {shown(folder)}"


def stopped_before_report(folder: Path) -> str:
    """The line that a sweep or study prints after Ctrl-C, once all of its trials have run."""
    return f"stopped: all trials are kept; for the report, run the same command with --out {shown(folder)}"


def _racing(plan: Plan[CellJob]) -> bool:
    """Whether a race is past its first round. It then has no number of trials that it could fall short of."""
    return isinstance(plan, Race) and plan.turns > 0


class Phases:
    """One start of a sweep.

    Args:
        description: of the sweep, without its sittings.
        cells: of the grid.
        options: with ``seeds`` and ``live`` resolved.
        entry: the function that runs a trial, by name.
        progress: makes the display for a board.
        at: the cell at a point that is not of the grid: a search for a knee goes to such points.
        build: the function that made the cells' trials. Its script enters the code version.
        least: simulated trials that start however little of the budget is left.
        first_look: whether to simulate one seed of each cell in this process before workers start.
        report: writes the report of what is stored, if the cluster is lost.
    """

    def __init__(
        self,
        description: Description,
        cells: Sequence[Cell],
        options: Options,
        *,
        entry: str = ENTRY,
        progress: Callable[[Board], Progress] | None = None,
        at: Callable[[Point], Cell] | None = None,
        build: Build | None = None,
        least: int = 0,
        first_look: bool = True,
        report: Callable[[SweepResult], object] = lambda result: None,
    ) -> None:
        self.cells = list(cells)
        self._at, self._least, self._looks_first = at, least, first_look
        self._report = report
        self.options = options
        self.entry = entry
        self.bundle = bundle_of(entry, (cell.template for cell in cells), [build])
        self.code = self.bundle.version
        self.folder = RunFolder(options.out or default_folder(description.name))
        self.searches = is_search(description.command, (cell.point for cell in cells))
        if self.searches:
            description = msgspec.structs.replace(description, metric=CAPACITY, searches=())
        self.description = description
        self.seeds, self.live = description.seeds, description.live
        self.precision: Precision | None = description.precision
        self.saturation: Saturation | None = description.saturation
        self.notes: list[str] = []
        self.ended_early = False
        self.began = time.monotonic() if options.began is None else options.began
        self.deadline = None if options.budget_s is None else self.began + options.budget_s
        ends = None if options.exact else self.deadline
        self.board = Board(self.cells, description.metric, self.seeds, self.live, deadline=ends, began=self.began)
        self._make_progress = progress or (lambda board: make_progress(board, plain=options.plain))
        self.progress: Progress
        self.runner: Runner[CellJob]
        self._executor: Executor | None = None
        self._live_executor: Executor | None = None
        self._searching: Searching | None = None
        self._searched: Sequence[Search] = ()
        self._fresh: list[CellJob] = []
        self._rows: dict[str, Row] | None = None  # all trials so far, once a race has asked for them
        self._distance = 0  # the longest round trip between hosts that has been stated

    # --- the whole ---------------------------------------------------------------------------------------------------

    def run(self) -> SweepResult:
        """Everything that is not done yet; what finishes is kept, also when interrupted.

        Raises:
            UsageError: a trial cannot be, the folder holds another sweep or is in use, no cluster answers at the
                address, or one of its machines cannot run the code.
        """
        with loading.unchanging(), ExitStack() as stack:
            loading.hold(self.bundle.texts)
            programs.expect(self.bundle.programs)
            stack.callback(self._close_executor)
            self._check_hosts()
            with alone(self.folder.path):
                return self._run()

    def _check_hosts(self) -> None:
        """Before anything is run or written. A pool on a cluster checks its machines when it starts."""
        if self.seeds and on_cluster(self.options.address, self.options.jobs):
            self._open_pool(None)
        if self.live:
            check_live(self.options.address, (cell.template for cell in self.cells if cell.lives))
            self._close_executor()  # live trials come first, with a connection of their own

    def _open_pool(self, trials: int | None) -> Executor:
        address, jobs = self.options.address, self.options.jobs
        self._executor = choose(
            trials, address=address, jobs=jobs, entry=self.entry, bundle=self.bundle, wait_s=self.options.wait_s
        )
        stop_on_sigterm()
        return self._executor

    def _close_executor(self) -> None:
        if self._executor is not None:
            self._executor.close()
            self._executor = None

    def _close_live_executor(self) -> None:
        executor, self._live_executor = self._live_executor, None
        if executor is not None:
            executor.close()

    def _run(self) -> SweepResult:
        self._open()
        self.progress = self._make_progress(self.board)
        decides = self.precision is not None or self.saturation is not None or self.searches or self.options.decide
        recorder = Recorder(self.folder, self.code, self.code, len(self.description.sittings), remembers=decides)
        recorder.evidence = EvidenceStore(self.folder.path, self.options.evidence_mb, self._remark)
        self.runner = Runner(recorder, self._finished, self._remark)
        interrupted = False
        try:
            self._restore()
            with gcs.before_exit(self._abandon):
                if self.searches:
                    self._capacities()
                else:
                    self._grid()
        except ClusterLost as error:
            self._leave_report(str(error))
            raise
        except KeyboardInterrupt:
            interrupted = True
            self.notes.append("It was stopped before its end.")
        finally:
            self._close_executor()
            self.progress.close()
        self.folder.compact()
        self._describe(finished=not interrupted)
        return SweepResult.load(self.folder.path)

    def _leave_report(self, cause: str) -> None:
        self.ended_early = True
        self.notes.append(f"The sweep ended early: {cause}")
        self._describe(finished=True)
        self._report(SweepResult.load(self.folder.path))

    def _abandon(self, cause: str) -> None:
        """Before the process exits. This runs in another thread, while that of the sweep is blocked."""
        self.progress.close()
        try:
            self._leave_report(cause)
        finally:
            print(how_to_resume(self.folder.path))

    def _grid(self) -> None:
        self._first_look()
        if self.live:
            lives = [replace(cell, enough=None) for cell in self.cells if cell.lives]  # enough is of simulated ones
            waiting = [cell for cell in lives if cell.waits]
            if waiting and not needs_ray(self.options.address, [cell.template for cell in waiting]):
                self._together(Fixed(waiting, self.live, "ray"))
                lives = [cell for cell in lives if not cell.waits]
            self._live(self._raced(Fixed(lives, self.live, "ray"), "ray"))
        left = self._simulate(self._raced(self._simulated(), "sim")) if self.seeds else 0
        if left and self.options.seeds_asked is not None:
            self._remark(f"The budget left no time for {left} of the simulated trials that were asked for.")
        if self.saturation is not None and self.seeds:
            self._simulate(self._search(self.saturation, "sim"))
        elif self.saturation is not None:
            self._live(self._search(self.saturation, "ray"))

    def _open(self) -> None:
        before = self.folder.description()
        if before is not None and before.name != self.description.name:
            raise UsageError(f"{self.folder} holds the sweep {before.name}: give another folder with --out")
        self.folder.create()
        sittings = () if before is None else before.sittings
        if before is not None and before.code_version == self.code:
            self._searched = before.searches or ()
        self.description = msgspec.structs.replace(
            self.description,
            points=self._points(before),
            code_version=self.code,
            sittings=(*sittings, provenance() | {"code_version": self.code}),
        )
        self._describe(finished=False)

    def _points(self, before: Description | None) -> tuple[Point, ...]:
        """Those of the grid, and those that an earlier sitting's search went to: their cells are made again."""
        if self.searches and before is not None:
            grid = [cell.point for cell in self.cells]
            return *grid, *(each for each in before.points if each not in grid and each | {RATE: MAX} in grid)
        if self.saturation is not None and before is not None:
            axis = self.saturation.axis
            for point in before.points:
                like = next((c for c in self.cells if same(c.point, point | {axis: c.point[axis]})), None)
                if like is not None and not any(same(c.point, point) for c in self.cells):
                    self._add(point)
        return tuple(cell.point for cell in self.cells)

    def _cell_at(self, point: Point) -> Cell:
        assert self._at is not None
        return self._at(point)

    def _add(self, point: Point) -> Cell:
        """A cell beside those of the grid."""
        cell = replace(self._cell_at(point), index=len(self.cells))
        self.cells.append(cell)
        self.board.add()
        return cell

    def _describe(self, *, finished: bool) -> None:
        self.description = msgspec.structs.replace(
            self.description,
            notes=tuple(self.notes),
            took_s=time.monotonic() - self.began,
            finished=finished,
            ended_early=self.ended_early,
        )
        self.folder.describe(self.description)

    def _restore(self) -> None:
        """Take note of what earlier sittings finished.

        A trial that failed, or that its machine made void, runs again, and its row is replaced.
        """
        rows = self.folder.rows()
        if not rows:
            return
        points = {repr(sorted(cell.point.items())): cell for cell in self.cells}
        kept = lost = hindered = 0
        outdated, replaced = [], superseded(rows)
        for row in rows:
            cell = points.get(repr(sorted((row.point | {RATE: MAX} if self.searches else row.point).items())))
            if cell is None or row.code_version != self.code:
                continue
            if self.searches and not asks_capacity(row.point):
                cell = self._cell_at(row.point)
            # A notebook's function, or a file of latencies, can give the same cell another trial.
            trial = cell.trial(row.result.runtime, row.result.seed)
            if row.key != key_of(with_added(trial, row.attempt) if self.searches else trial, self.code, row.attempt):
                outdated.append(row.key)
                continue
            if row.result.error is not None:
                lost += 1
                continue
            if worth_repeating(row.result) and row.key not in replaced:
                hindered += 1
                continue
            kept += 1
            self.runner.recorder.mark_done(row)
            if not self.searches:  # the board counts searches, which are told of their stored probes
                self.board.tallies[cell.index].add(row.result, self.board.metric)
        self.description = msgspec.structs.replace(self.description, outdated=tuple(outdated))
        self._describe(finished=False)
        again = f"; repeating {plural(lost, 'failed trial')}" if lost else ""
        again += f"; repeating {plural(hindered, 'trial')} that the machine made void" if hindered else ""
        left = len(rows) - kept - lost - hindered
        ignored = f"; {left} of other code versions or other cells are not reused" if left else ""
        self.progress.note(f"resuming {self.folder}: {kept} trials are done{again}{ignored}")
        self._state_distance([row for row in rows if row.key in self.runner.recorder.done])

    # --- bookkeeping -------------------------------------------------------------------------------------------------

    def _finished(self, batch: Sequence[tuple[CellJob, Row]]) -> None:
        self._state_distance([row for _, row in batch])
        if self._rows is not None:
            self._rows |= {row.key: row for _, row in batch}
        if self.searches:
            self._fresh = [job for job, _ in batch]
            return
        self.board.remaining_s = self._remaining()
        for job, row in batch:
            self.progress.finished(job.cell, row.result)

    def _state_distance(self, rows: Sequence[Row]) -> None:
        """Say how far apart the hosts of these trials were, unless about that much has been said."""
        distance = max((row.result.spec.distance for row in rows), default=0)
        if distance > 1.1 * self._distance:
            self._distance = distance
            self._remark(f"Round trip: {round_trips(distance, (cell.template for cell in self.cells))}.")

    def _remark(self, text: str) -> None:
        self.notes.append(text)
        self.progress.note(text)

    def _remaining(self) -> float | None:
        """Seconds until every trial asked for is done, from how long those of this sitting took."""
        seconds = 0.0
        seeds = self.precision.first if self.precision is not None else self.seeds
        for runtime, wanted in (("ray", self.live), ("sim", seeds)):
            left = sum(
                max(0, wanted * cell.lives - tally.live if runtime == "ray" else cell.of(wanted) - tally.sim)
                for cell, tally in zip(self.cells, self.board.tallies, strict=True)
            )
            if not left:
                continue
            if runtime == "sim" and not self.runner.took[runtime].count:
                return None
            each = self.runner.expected_s(msgspec.structs.replace(self.cells[0].template, runtime=runtime))
            executor = self._live_executor if runtime == "ray" else self._executor
            seconds += left * each / (1 if executor is None else executor.workers)
        return seconds

    def _ends(self, runtime: str) -> float:
        """When the budget for trials of this runtime ends."""
        if self.options.budget_s is None or (self.options.exact and runtime == "sim"):
            return math.inf
        return self.began + self.options.budget_s * (LIVE_SHARE if runtime == "ray" and self.seeds else 1.0)

    # --- phases ------------------------------------------------------------------------------------------------------

    def _first_look(self) -> None:
        """One seed of each cell in this process: something to read at once, and bad parameters end here."""
        if not self.seeds or not self._looks_first or on_cluster(self.options.address, self.options.jobs):
            return
        until = time.monotonic() + FIRST_LOOK_S + FIRST_SHARE * (self.options.budget_s or 0.0)
        self.progress.phase("simulating one seed per cell")
        self.runner.run(Fixed(self.cells, 1), lambda: Here(self.entry), Budget(min(until, self._ends("sim"))))

    @property
    def _live_entry(self) -> str:
        """What runs a live trial, with what measures it: nothing stands in for a live world."""
        return ENTRY + self.entry[len(self.entry.partition(THEN)[0]) :]

    def _together(self, plan: Plan[CellJob]) -> None:
        """Trials of real systems that mostly wait, several at once on this machine."""
        self._run_live(plan, lambda: Lanes(self.options.jobs or WAITING, self._live_entry, self.bundle))

    def _live(self, plan: Plan[CellJob]) -> None:
        options = self.options

        def start() -> Executor:
            samples = [cell.trial("ray", 1) for cell in self.cells if cell.lives]
            if needs_ray(options.address, samples):
                self.progress.phase("starting Ray" if options.address is None else "connecting to Ray")
            return choose_live(
                samples,
                address=options.address,
                jobs=options.jobs,
                entry=self._live_entry,
                bundle=self.bundle,
                name=self.description.name,
                wait_s=options.wait_s,
                floor=options.floor,
                progress=self.progress.phase,
            )

        try:
            self._run_live(plan, start)
        except UsageError:
            raise
        except Exception as error:  # the cluster, not a trial: those never raise
            self.ended_early = True
            self._remark(f"Live trials ended early: {type(error).__name__}: {error}")

    def _run_live(self, plan: Plan[CellJob], start: Callable[[], Executor]) -> None:
        """Run a plan on an executor of its own, which ends with it: no simulation runs beside live trials."""
        number = 0

        def executor() -> Executor:
            self._live_executor = start()
            return self._live_executor

        def started(job: CellJob) -> None:
            nonlocal number
            number += 1
            assert self._live_executor is not None
            if self.searches:
                return
            if self._live_executor.slots == 1:
                of = "" if _racing(plan) else f" of {number + (plan.wanted() or 0)}"
                again = f", repeating seed {job.trial.seed}, which the machine disturbed" * bool(job.attempt)
                self.progress.phase(f"live trial {number}{of}: {job.cell.label}{again}")
            elif self.board.phase != self._live_executor.name:
                self.progress.phase(self._live_executor.name)

        try:
            left = self.runner.run(plan, executor, Budget(self._ends("ray")), started)
            with imported_meanwhile() if self.options.reports else nullcontext():  # Ray takes over a second to stop
                self._close_live_executor()
        finally:
            self._close_live_executor()
        if left and not _racing(plan):
            self._remark(f"The budget left no time for {left} of {plural(number + left, 'live trial')}.")

    def _simulated(self) -> Plan[CellJob]:
        """Seeds round-robin over the cells; where no number was asked for, as many as a budget has time for."""
        if self.precision is not None:
            return UntilNarrow([cell for cell in self.cells if cell.of(1)], self.precision)
        endless = self.deadline is not None and self.options.seeds_asked is None and not self.options.decide
        return Fixed(list(self.cells), None if endless else self.seeds)

    def _raced(self, first: Plan[CellJob], runtime: str) -> Plan[CellJob]:
        """With ``--decide``, a race that begins with this plan, if the answer will rest on trials of this runtime."""
        lives = [cell for cell in self.cells if self.live and cell.lives]
        simulated = [cell for cell in self.cells if cell.of(self.seeds)]
        cells, leading = (lives, "ray") if len(lives) >= len(simulated) else (simulated, "sim")
        if not self.options.decide or runtime != leading or self.saturation is not None:
            return first
        judge = Judge(cells, runtime, self._stored, self._remaining_settings)

        def next_turn() -> Plan[CellJob] | None:
            executor = self._live_executor or self._executor
            jobs = judge.next_trials(1 if executor is None else executor.workers)
            if not jobs or not isinstance(first, Searching):
                return Listed(jobs) if jobs else None
            for job in jobs:
                first.add(job.cell, job.trial.seed)
            return first

        return Race(first, next_turn)

    def _stored(self) -> SweepResult:
        """The sweep with its trials so far. The folder is read only once."""
        if self._rows is None:
            self._rows = {row.key: row for row in SweepResult.load(self.folder.path).rows}
        rows = with_capacities(list(self._rows.values()), self.description.searches or ())
        return SweepResult(self.folder.path, self.description, rows)

    def _remaining_settings(self, text: str) -> None:
        if text != self.board.race:
            self.board.race = text
            self.progress.note(text)

    def _search(self, asked: Saturation, runtime: str) -> Plan[CellJob]:
        """For the knee of each setting: cells that differ in the load only."""
        groups: dict[str, list[Cell]] = {}
        for cell in self.cells:
            setting = sorted((name, value) for name, value in cell.point.items() if name != asked.axis)
            groups.setdefault(repr(setting), []).append(cell)

        def at(like: Cell, rate: float) -> Cell:
            point = like.point | {asked.axis: rate}
            cell = self._add(point)
            self.description = msgspec.structs.replace(self.description, points=tuple(c.point for c in self.cells))
            self._describe(finished=False)
            return cell

        return Saturating(list(groups.values()), asked, at, runtime)

    def _capacities(self) -> None:
        """Search for the capacity of each cell: live first, as in a grid."""

        def at(point: Point) -> Cell:
            if point not in self.description.points:  # before its trial is stored, which would not be read otherwise
                self.description = msgspec.structs.replace(self.description, points=(*self.description.points, point))
                self._describe(finished=False)
            return self._cell_at(point)

        # A script's own metrics are known only once they were measured, so each probe is judged by the standard ones.
        goal = goal_of(self.description.want)
        if self.live:
            lives = [cell for cell in self.cells if cell.lives]
            self._searching = Searching(lives, self.live, "ray", goal, at, self._probed, self._searched)
            self._live(self._raced(self._searching, "ray"))
        if self.seeds:
            self._searching = Searching(self.cells, self.seeds, "sim", goal, at, self._probed, self._searched)
            if left := self._simulate(self._raced(self._searching, "sim")):
                self._remark(f"The budget left no time for about {plural(left, 'simulated probe')}.")

    def _probed(self, probed: Probed) -> None:
        """Show a probe that has just run, and store the outcome of a search that has ended."""
        job, plan = probed.job, self._searching
        assert plan is not None
        if job in self._fresh:
            executor = self._live_executor or self._executor
            each_s = self.runner.expected_s(job.trial) / (1 if executor is None else executor.workers)
            self.board.remaining_s = plan.wanted() * each_s
            outcome = {None: "a closed loop gave the first rate", True: "held", False: "did not hold"}[probed.held]
            if probed.repeat_with:
                outcome = f"the load generator was the limit; repeating with {probed.repeat_with} generators"
            left = f" (about {plural(plan.wanted(), 'probe')} to go)" * bool(plan.wanted())
            self.progress.phase(f"{describe(job.point)}, seed {job.trial.seed}: {outcome}{left}")
        if probed.ended is not None:
            search, last = probed.ended
            searches = (*(self.description.searches or ()), search)
            self.description = msgspec.structs.replace(self.description, searches=searches)
            self._describe(finished=False)
            self.progress.finished(job.cell, last)

    def _simulate(self, plan: Plan[CellJob]) -> int:
        """Returns the number of trials for which the budget left no time."""

        def executor() -> Executor:
            if self._executor is None:
                self.progress.phase("starting workers for the simulation")
                left = plan.wanted() if isinstance(plan, Fixed) and self.saturation is None else None
                self._executor = self._open_pool(None if left is None else left + 1)
            verb = "searching for the knee" if isinstance(plan, Saturating) else "simulating"
            self.progress.phase(f"{verb} in {self._executor.name}")
            return self._executor

        left = self.runner.run(plan, executor, Budget(self._ends("sim"), self._least))
        return 0 if _racing(plan) else left
