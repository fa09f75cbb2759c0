"""Runs the phases of a sweep in order, by giving the runner one plan after another.

:func:`.starting.run` creates a :class:`Phases` with the sweep's cells, and gets back the stored result. Each phase
pairs a *plan*, which proposes the next trial, with an *executor*, which is where trials run, and passes both to
:class:`bench.execution.runner.Runner`. There are three phases:

1. The *preview* simulates one seed of each cell in this process, to show results and reject bad parameters early.
2. The *live* trials run in real time, on Ray actors or against real servers.
3. The *simulated* trials run in virtual time, in a pool of workers. They never run beside live trials.

With ``--finalists``, the simulated trials come before the live ones, because they choose the cells that get those.

The last two may continue as a *race*, which adds trials only where the answer is still open: to cells that may or may
not meet a bound of the goal, and with ``--decide`` to the settings that are not ruled out. With ``rate=max``, *capacity
searches* replace all phases. Each trial of such a search is a *probe*, which tests whether a cell sustains one rate.
"""

import math
import time
from collections.abc import Callable, Collection, Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path

import msgspec

from ..errors import UsageError
from ..execution.cluster import check_live
from ..execution.executor import ClusterLost, Executor
from ..execution.lanes import WAITING, Lanes
from ..execution.live import needs_ray
from ..execution.parallel_live import choose_live
from ..execution.plan import Listed, Plan
from ..execution.pools import Here, choose, on_cluster
from ..execution.recorder import Recorder
from ..execution.runner import Budget, Runner, stop_on_sigterm
from ..execution.worker import ENTRY, THEN, bundle_of, own_versions
from ..report.sentences.capacity import MARGIN, PROBES
from ..results.evidence import EvidenceStore
from ..results.grid import Build, Cell, Point, describe
from ..results.lock import alone
from ..results.mirror import shown
from ..results.result import SweepResult
from ..results.running import State, StateFile
from ..results.store import Description
from ..runtime import gcs
from ..spec.sweep_options import Options
from ..summary import summarize
from ..summary.goals import goal_of, has_bounds
from ..summary.thresholds import Threshold
from ..support import hashing
from ..support.bundle import loading, programs
from ..units import plural
from .announcing import live_length, preloads
from .bookkeeping import Bookkeeping
from .capacity import Probed, Searching
from .finalists import choose_finalists, only_these_live
from .plan import CellJob, Fixed, UntilNarrow
from .preparing import release_if_empty, unused_axes
from .progress import Board, Progress, make_progress
from .race import Judge, Race
from .replaying import replay_notes
from .settling import Settling
from .stopping import until_settled

PREVIEW_S = 6.0
PREVIEW_SHARE = 0.05
"""The preview may take ``PREVIEW_S`` seconds plus this share of the budget."""
LIVE_SHARE = 0.75
"""The share of the budget that live trials may use, if the sweep also has simulated trials."""
SIMULATED_SHARE = 0.5
"""The share of the budget that simulated trials may use, if live trials of finalists follow."""


def how_to_resume(folder: Path) -> str:
    """Return the line that a sweep prints when it has ended early."""
    return f"finished trials are stored; to resume, run the same command with --out {shown(folder)}"


def stopped_before_report(folder: Path) -> str:
    """Return the line that a sweep or study prints if Ctrl-C arrives after all of its trials have run."""
    return f"stopped: all trials are kept; for the report, run the same command with --out {shown(folder)}"


def _past_first_round(plan: Plan[CellJob]) -> bool:
    """Return whether the plan is a race past its first round, which has no fixed number of trials to miss."""
    return isinstance(plan, Race) and plan.turns > 0


class Phases(Bookkeeping):
    """One invocation of a sweep, which either begins the sweep or resumes it.

    Args:
        description: the description to store. Its ``sittings``, the provenance of each invocation, are filled in here.
        cells: the cells of the grid.
        options: the options, with ``seeds`` and ``live`` resolved.
        entry: the name of the function that runs a trial.
        progress: creates the progress display for a :class:`Board`.
        at: returns the cell at a point outside the grid. Searches over the rate need such cells.
        build: the function that made the cells' trials. Its script is part of the code version.
        least: the number of simulated trials that start even if the budget is spent.
        first_look: whether to run the preview: one seed of each cell, simulated in this process before workers start.
        report: writes a report of the stored trials if the cluster is lost.
        thresholds: the limits on metrics that the sweep's script declares.
        open_ended: the runtimes whose number of trials the user did not fix. An undecided bound may add trials there.
        looks: the numbers of simulated seeds after which the sweep stops if its answer is settled.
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
        thresholds: Sequence[Threshold] = (),
        open_ended: Collection[str] = (),
        looks: Sequence[int] = (),
    ) -> None:
        self.entry = entry
        self.bundle = bundle_of(entry, (cell.template for cell in cells), [build])
        own = own_versions(entry, (cell.template for cell in cells), [build])
        super().__init__(description, cells, options, self.bundle.version, own, at)
        self._min_trials, self._previews = least, first_look
        self._write_report = report
        self._thresholds, self._open_ended, self._looks = thresholds, open_ended, looks
        self._has_bounds = bool(thresholds) or has_bounds(description.want)
        self._settling: Settling | None = None
        self._make_progress = progress or (lambda board: make_progress(board, plain=options.plain))
        self._searching: Searching | None = None

    # --- start and end -----------------------------------------------------------------------------------------------

    def run(self) -> SweepResult:
        """Run the trials that are not stored yet. Finished trials are stored even if the sweep is interrupted.

        Raises:
            UsageError: a trial is invalid, the folder holds another sweep or is in use, no cluster answers at the
                address, or one of its machines cannot run the code.
        """
        hashing.forbid_restart()
        with loading.unchanging(), ExitStack() as stack:
            if self.options.out is None:
                stack.callback(release_if_empty, self.folder.path)
            loading.hold(self.bundle.texts)
            programs.expect(self.bundle.programs)
            stack.callback(self._close_executor)
            self._check_hosts()
            with alone(self.folder.path):
                self._open_folder()
                self.board.fills_budget = bool(self.seeds and self._endless)
                with StateFile(self.folder.path, self._state) as state:
                    result = self._run()
                    if self.description.finished:
                        state.remove()
                return result

    def _state(self) -> State:
        """Return how far the sweep has come. Its total is unknown while a budget or the results may add trials."""
        left = self._trials_left("ray") + self._trials_left("sim")
        adds = self.precision is not None or self.options.decide or self._has_bounds
        return self.board.state(None if self.board.fills_budget or (adds and not left) else left)

    def _check_hosts(self) -> None:
        """Check the hosts before anything is run or written. A pool on a cluster checks them when it starts."""
        if self.seeds and on_cluster(self.options.address, self.options.jobs):
            self._open_pool(None)
        if self.live:
            check_live(self.options.address, (cell.template for cell in self.cells if cell.lives))
            self._close_executor()  # live trials come first, with a connection of their own

    def _open_pool(self, trials: int | None) -> Executor:
        """Start the executor for simulated trials. ``trials`` is how many it will get, or None if that is unknown."""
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
        """Run all phases, and load the result from what was stored. The caller has locked and opened the folder."""
        candidates = list(self.cells)
        if self.options.finalists:
            self.cells[:] = only_these_live(candidates, ())  # the board has the same list
        preloaded = preloads(self.cells, self.seeds, self.live, self.entry)
        for sentence in (*unused_axes(self.cells), *preloaded, *live_length(self.cells, self.live)):
            print(sentence, flush=True)
        self.progress = self._make_progress(self.board)
        plans_need_results = any((self.precision, self.searches, self.options.decide, self._has_bounds, self._looks))
        recorder = Recorder(
            self.folder, self.code, self.code, len(self.description.sittings), remembers=plans_need_results
        )
        recorder.own_versions = self.own_versions
        recorder.say = self.progress.note
        recorder.evidence = EvidenceStore(self.folder.path, self.options.evidence_mb, self._add_note)
        self.runner = Runner(recorder, self._finished, self._add_note)
        self.runner.monitor = self.board.monitor
        interrupted = False
        try:
            self._reuse_stored_trials()
            with gcs.before_exit(self._report_before_exit):
                self._run_phases(candidates)
            if self.entry == ENTRY:  # a script's own function may run something else than the trial
                for note in replay_notes(self.cells, self._result_so_far):
                    self._add_note(note)
        except ClusterLost as error:
            self._report_early_end(str(error))
            raise
        except KeyboardInterrupt:
            interrupted = True
            self.notes.append("The sweep was stopped before its end.")
        finally:
            self._close_executor()
            self.progress.close()
        self.folder.compact()
        self._save_description(finished=not interrupted)
        return SweepResult.load(self.folder.path)

    def _report_early_end(self, cause: str) -> None:
        """Store why the sweep ended early, and write a report of the trials that had finished."""
        self.ended_early = True
        self.notes.append(f"The sweep ended early: {cause}")
        self._save_description(finished=True)
        self._write_report(SweepResult.load(self.folder.path))

    def _report_before_exit(self, cause: str) -> None:
        """Write the report before the process exits. Another thread calls this while the sweep's is blocked."""
        self.progress.close()
        try:
            self._report_early_end(cause)
        finally:
            print(how_to_resume(self.folder.path))

    def _run_phases(self, candidates: Sequence[Cell]) -> None:
        """Run the preview and the trials of both runtimes. Finalists are chosen among the ``candidates``."""
        live, simulated = self._run_live_grid, self._simulate_grid
        if self.searches:
            self.progress.note(f"{PROBES}\n{MARGIN}")
            live, simulated = partial(self._search_capacities, "ray"), partial(self._search_capacities, "sim")
        else:
            self._run_preview()
        if self.live and not self.options.finalists:
            live()
        if self.seeds:
            simulated()
        if self.options.finalists and self._choose_finalists(candidates, self.options.finalists):
            self._close_executor()  # no simulation runs beside live trials
            live()

    def _choose_finalists(self, candidates: Sequence[Cell], count: int) -> bool:
        """Leave live trials to the best cells, store which these are, and return whether there are any."""
        points = tuple(cell.point for cell in choose_finalists(self._simulated_so_far(), candidates, count))
        self.cells[:] = only_these_live(candidates, points)
        self.description = msgspec.structs.replace(self.description, finalist_cells=points)
        self._save_description(finished=False)
        self.board.expect(self._estimate_remaining_s())
        which = [f"finalists: {'; '.join(map(describe, points))}"] * bool(points)
        for sentence in (*which, *preloads(self.cells, 0, self.live, self.entry), *live_length(self.cells, self.live)):
            self.progress.note(sentence)
        return bool(points)

    def _run_live_grid(self) -> None:
        # Cell.enough limits only simulated trials.
        live_cells = [replace(cell, enough=None) for cell in self.cells if cell.lives]
        waiting = [cell for cell in live_cells if cell.waits]
        if waiting and not needs_ray(self.options.address, [cell.template for cell in waiting]):
            self._run_waiting_trials(self._missing_live_trials(waiting))
            live_cells = [cell for cell in live_cells if not cell.waits]
        self._run_live(self._with_race(self._missing_live_trials(live_cells), "ray"))

    def _simulate_grid(self) -> None:
        not_run = self._simulate(self._with_race(self._simulation_plan(), "sim"))
        if self._endless and self._settling is not None and self._settling.needless:
            self._simulate(Fixed(list(self.cells), None))
        if not_run and self.options.seeds_asked is not None:
            self._add_note(f"The budget left no time for {not_run} of the simulated trials that were asked for.")

    def _missing_live_trials(self, cells: Sequence[Cell]) -> Plan[CellJob]:
        """Plan the live trials of these cells. A resumed sweep omits the stored ones, so that it counts the others."""
        plan, recorder = Fixed(cells, self.live, "ray"), self.runner.recorder
        if not any(tally.live for tally in self.board.tallies):
            return plan
        return Listed([job for job in iter(plan.take, None) if recorder.key(job.trial) not in recorder.done])

    def _budget_end(self, runtime: str) -> float:
        """Return when the budget for trials of this runtime ends, on the monotonic clock."""
        if self.options.budget_s is None or (self.options.exact and runtime == "sim"):
            return math.inf
        first, share = ("sim", SIMULATED_SHARE) if self.options.finalists else ("ray", LIVE_SHARE)
        return self.began + self.options.budget_s * (share if runtime == first and self.seeds else 1.0)

    # --- phases ------------------------------------------------------------------------------------------------------

    def _run_preview(self) -> None:
        """Simulate one seed of each cell in this process, to show results at once and reject bad parameters early."""
        if not self.seeds or not self._previews or on_cluster(self.options.address, self.options.jobs):
            return
        until = time.monotonic() + PREVIEW_S + PREVIEW_SHARE * (self.options.budget_s or 0.0)
        self.progress.phase("simulating one seed per cell")
        ends = self._budget_end("sim")
        self.runner.run(Fixed(self.cells, 1), lambda: Here(self.entry), Budget(min(until, ends), cuts=ends))

    @property
    def _live_entry(self) -> str:
        """The entry point of live trials: always the standard one, followed by the sweep's ``measure``, if any."""
        return ENTRY + self.entry[len(self.entry.partition(THEN)[0]) :]

    def _run_waiting_trials(self, plan: Plan[CellJob]) -> None:
        """Run trials of real systems that mostly wait for timeouts, several at once on this machine."""
        self._run_on_live_executor(plan, lambda: Lanes(self.options.jobs or WAITING, self._live_entry, self.bundle))

    def _run_live(self, plan: Plan[CellJob]) -> None:
        """Run a plan of live trials. If the cluster fails, add a note and let the sweep continue."""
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
            self._run_on_live_executor(plan, start)
        except UsageError:
            raise
        except Exception as error:  # the cluster failed; a failed trial is stored and never raises
            self.ended_early = True
            self._add_note(f"Live trials ended early: {type(error).__name__}: {error}")

    def _run_on_live_executor(self, plan: Plan[CellJob], start: Callable[[], Executor]) -> None:
        """Run a plan on a new executor and then close it, so that no simulation runs beside live trials."""
        number, done_before = 0, len(self.runner.recorder.done)

        def executor() -> Executor:
            self._live_executor = start()
            return self._live_executor

        def started(job: CellJob) -> None:
            nonlocal number
            number += 1
            assert self._live_executor is not None
            if self.searches:
                return
            if number == 1:
                self.board.expect(self._estimate_remaining_s())
            if self._live_executor.slots == 1:
                of = "" if _past_first_round(plan) else f" of {number + (plan.wanted() or 0)}"
                again = f", repeating seed {job.trial.seed}, which the machine disturbed" * bool(job.attempt)
                self.progress.phase(f"live trial {number}{of}: {job.cell.label}{again}")
            elif self.board.phase != self._live_executor.name:
                self.progress.phase(self._live_executor.name)

        try:
            left = self.runner.run(plan, executor, Budget(self._budget_end("ray")), started)
        finally:
            self._close_live_executor()
        if left and not _past_first_round(plan):
            ran = len(self.runner.recorder.done) - done_before  # some of those that were handed out may not have run
            self._add_note(f"The budget left no time for {left} of {plural(ran + left, 'live trial')}.")

    def _simulation_plan(self) -> Plan[CellJob]:
        """Plan seeds round-robin over the cells. Without an explicit number, seeds run until the budget ends."""
        if self.precision is not None:
            return UntilNarrow([cell for cell in self.cells if cell.of(1)], self.precision)
        if self._looks:
            return until_settled(self.cells, (*self._looks, self.seeds), self._simulated_so_far, self._aim_at)
        return Fixed(list(self.cells), None if self._endless and not self._has_bounds else self.seeds)

    @property
    def _endless(self) -> bool:
        """Whether simulated seeds run until the budget ends. Bounds that are undecided get their trials first."""
        unlimited = self.options.seeds_asked is None and self.precision is None and not self.options.decide
        return self.deadline is not None and unlimited

    def _with_race(self, first: Plan[CellJob], runtime: str) -> Plan[CellJob]:
        """Return a plan that runs ``first``, then the trials that undecided bounds need, then those of ``--decide``.

        ``--decide`` races in one runtime only: the one that covers more cells, or the live one if they are equal
        or there are finalists.
        """
        live_cells = [cell for cell in self.cells if self.live and cell.lives]
        simulated = [cell for cell in self.cells if cell.of(self.seeds)]
        leads = (runtime == "ray") == (len(live_cells) >= len(simulated))
        races = self.options.decide and (runtime == "ray" if self.options.finalists else leads)
        cells, leads = live_cells if runtime == "ray" else simulated, leads or bool(self.options.finalists)
        if not races and not self._has_bounds:
            return first
        judge = Judge(cells, runtime, self._show_race_status)
        ends = None if math.isinf(end := self._budget_end(runtime)) else end
        more = races or runtime in self._open_ended or (runtime == "sim" and self._endless)
        settling = self._settling = Settling(
            cells, runtime, self._thresholds, self.progress.note, leads=leads, more=more, ends=ends
        )

        def next_turn() -> Plan[CellJob] | None:
            executor, result = self._live_executor or self._executor, self._result_so_far()
            workers = 1 if executor is None else executor.workers
            jobs = settling.next_trials(summarize(result), workers) if self._has_bounds else []
            if races and not jobs:
                jobs = judge.next_trials(result, workers)
            if not jobs or not isinstance(first, Searching):
                return Listed(jobs) if jobs else None
            for job in jobs:
                first.add(job.cell, job.trial.seed)
            return first

        return Race(first, next_turn)

    def _search_capacities(self, runtime: str) -> None:
        """Search for the capacity of each cell that has trials of this runtime."""

        def at(point: Point) -> Cell:
            # Store the point before its trial, because a row is loaded only if the description lists its point.
            if point not in self.description.points:
                self.description = msgspec.structs.replace(self.description, points=(*self.description.points, point))
                self._save_description(finished=False)
            return self._cell_at(point)

        # A script's own metrics are not known before a trial has run, so probes are judged by the standard metrics.
        goal = goal_of(self.description.want)
        if runtime == "ray":
            live_cells = [cell for cell in self.cells if cell.lives]
            self._searching = Searching(live_cells, self.live, "ray", goal, at, self._on_probe, self._stored_searches)
            self._run_live(self._with_race(self._searching, "ray"))
        else:
            told, ended, adds = self._on_probe, self._stored_searches, self.options.adds_clients
            self._searching = Searching(self.cells, self.seeds, "sim", goal, at, told, ended, adds_clients=adds)
            if left := self._simulate(self._with_race(self._searching, "sim")):
                self._add_note(f"The budget left no time for about {plural(left, 'simulated probe')}.")

    def _on_probe(self, probed: Probed) -> None:
        """Show a probe that has just run, and store the outcome of a search that has ended."""
        job, plan = probed.job, self._searching
        assert plan is not None
        if job in self._just_finished:
            executor = self._live_executor or self._executor
            each_s = self.runner.expected_s(job.trial) / (1 if executor is None else executor.workers)
            self.board.expect(plan.wanted() * each_s)
            outcome = {None: "estimated the rate to start from", True: "held", False: "did not hold"}[probed.held]
            if probed.repeat_with:
                more = f"{probed.repeat_with} generators" if job.trial.runtime == "ray" else "twice as many clients"
                outcome = f"the load generator was the limit; repeating with {more}"
            left = f" (about {plural(plan.wanted(), 'probe')} to go)" * bool(plan.wanted())
            self.progress.phase(f"{describe(job.point)}, seed {job.trial.seed}: {outcome}{left}")
        if probed.ended is not None:
            search, last = probed.ended
            searches = (*(self.description.searches or ()), search)
            self.description = msgspec.structs.replace(self.description, searches=searches)
            self._save_description(finished=False)
            self.progress.finished(job.cell, last)

    def _simulate(self, plan: Plan[CellJob]) -> int:
        """Run a plan of simulated trials, and return the number of trials for which the budget left no time."""

        def executor() -> Executor:
            if self._executor is None:
                self.progress.phase("starting workers for the simulation")
                known = isinstance(plan, Fixed) or (isinstance(plan, Race) and not self.options.decide)
                left = plan.wanted() if known and not self.searches and self.precision is None else None
                self._executor = self._open_pool(None if left is None else left + 1)
            self.progress.phase(f"simulating in {self._executor.name}")
            return self._executor

        ends = self._budget_end("sim")
        left = self.runner.run(plan, executor, Budget(ends, self._min_trials, math.inf if self._min_trials else ends))
        return 0 if _past_first_round(plan) else left
