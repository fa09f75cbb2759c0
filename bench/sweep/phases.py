"""Runs the cells of a sweep: a first look, then live trials, then simulation on every core."""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import replace

import msgspec

from ..bundle import families, loading, programs
from ..errors import UsageError
from ..execution import cluster as hosts
from ..execution import live
from ..execution import parallel_live as lanes
from ..execution.pools import Pool, choose, on_cluster
from ..execution.worker import ENTRY, THEN, bundle_of, run_one
from ..provenance import provenance
from ..results.grid import Build, Cell, Point, same
from ..results.mirror import shown
from ..results.result import ENDED_EARLY, Options, SweepResult
from ..results.store import Description, Row, RunFolder, alone
from ..stats.assess import failed
from ..stats.knee import Saturation
from ..stats.looks import Precision
from ..trial import Result, Trial
from ..units import plural
from .plan import Fixed, Plan, Saturating, UntilNarrow
from .preparing import default_folder, estimate_live_s
from .progress import Board, Mean, Progress, make_progress

FIRST_LOOK_S = 6.0
FIRST_SHARE = 0.05
"""The first look stops after so many seconds and that share of a budget: something to read at once, not a phase."""
LIVE_SHARE = 0.75
"""Of a budget: no live trial starts after it, so that something is left for the simulation, which gives the answer."""
AHEAD = 2
"""Trials handed to the pool a worker: one running, one waiting."""


class Runner:
    """One start of a sweep.

    Args:
        description: of the sweep, without its sittings.
        cells: of the grid.
        options: with ``seeds`` and ``live`` resolved.
        entry: the function that runs a trial, by name.
        progress: makes the display for a board.
        at: the cell at a point that is not of the grid: a search for a knee goes to such points.
        build: the function that made the cells' trials. Its script enters the code version.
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
    ) -> None:
        self.cells = list(cells)
        self._at = at
        self.options = options
        self.entry = entry
        self.bundle = bundle_of(entry, (cell.template for cell in cells), [build])
        self.code = self.bundle.version
        self.folder = RunFolder(options.out or default_folder(description.name))
        self.description = description
        self.seeds, self.live = description.seeds, description.live
        self.precision: Precision | None = description.precision
        self.saturation: Saturation | None = description.saturation
        self.notes: list[str] = []
        self.took = {"sim": Mean(), "ray": Mean()}
        self.began = time.monotonic() if options.began is None else options.began
        self.deadline = None if options.budget_s is None else self.began + options.budget_s
        ends = None if options.exact else self.deadline
        self.board = Board(self.cells, description.metric, self.seeds, self.live, deadline=ends, began=self.began)
        self._make_progress = progress or (lambda board: make_progress(board, plain=options.plain))
        self.progress: Progress
        self.done: set[str] = set()
        self.known: dict[str, Result] = {}
        self.workers_of = {"sim": 1, "ray": 1}
        self._pool: Pool | None = None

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
            stack.callback(self._close_pool)
            self._check_hosts()
            with alone(self.folder.path):
                return self._run()

    def _check_hosts(self) -> None:
        """Before anything is run or written. A pool on a cluster checks its machines when it starts."""
        if self.seeds and on_cluster(self.options.address, self.options.jobs):
            self._open_pool(None)
        if self.live:
            hosts.check_live(self.options.address, (cell.template for cell in self.cells if cell.lives))
            self._close_pool()  # live trials come first, with a connection of their own

    def _open_pool(self, trials: int | None) -> Pool:
        address, jobs = self.options.address, self.options.jobs
        self._pool = choose(
            trials, address=address, jobs=jobs, entry=self.entry, bundle=self.bundle, wait_s=self.options.wait_s
        )
        stop_on_sigterm()
        return self._pool

    def _close_pool(self) -> None:
        if self._pool is not None:
            self._pool.close()
            self._pool = None

    def _run(self) -> SweepResult:
        self._open()
        self.progress = self._make_progress(self.board)
        interrupted = False
        try:
            self._restore()
            self._first_look()
            if self.live:
                lives = [replace(cell, enough=None) for cell in self.cells if cell.lives]  # enough is of simulated ones
                waiting = [cell for cell in lives if cell.waits]
                if waiting and not live.needs_ray(self.options.address, [cell.template for cell in waiting]):
                    self._together(Fixed(waiting, self.live, alternate=True))
                    lives = [cell for cell in lives if not cell.waits]
                if lives:
                    self._live(Fixed(lives, self.live, alternate=True))
            if self.seeds:
                plan = self._simulated()
                self._simulate(plan)
                if self.options.seeds_asked is not None and (left := plan.wanted()):
                    self._remark(f"The budget left no time for {left} of the simulated trials that were asked for.")
            if self.saturation is not None:
                search = self._search(self.saturation)
                if self.seeds:
                    self._simulate(search)
                else:
                    self._live(search)
        except KeyboardInterrupt:
            interrupted = True
            self.notes.append("It was stopped before its end.")
        finally:
            self._close_pool()
            self.progress.close()
        self.folder.compact()
        self._describe(finished=not interrupted)
        return SweepResult.load(self.folder.path)

    def _open(self) -> None:
        before = self.folder.description()
        if before is not None and before.name != self.description.name:
            raise UsageError(f"{self.folder} holds the sweep {before.name}: give another folder with --out")
        self.folder.create()
        sittings = () if before is None else before.sittings
        self.description = msgspec.structs.replace(
            self.description,
            points=self._points(before),
            code_version=self.code,
            sittings=(*sittings, provenance() | {"code_version": self.code}),
        )
        self._describe(finished=False)

    def _points(self, before: Description | None) -> tuple[Point, ...]:
        """Those of the grid, and those that an earlier sitting's search went to: their cells are made again."""
        if self.saturation is not None and before is not None:
            axis = self.saturation.axis
            for point in before.points:
                like = next((c for c in self.cells if same(c.point, point | {axis: c.point[axis]})), None)
                if like is not None and not any(same(c.point, point) for c in self.cells):
                    self._add(point)
        return tuple(cell.point for cell in self.cells)

    def _add(self, point: Point) -> Cell:
        """A cell beside those of the grid."""
        assert self._at is not None
        cell = replace(self._at(point), index=len(self.cells))
        self.cells.append(cell)
        self.board.add()
        return cell

    def _describe(self, *, finished: bool) -> None:
        self.description = msgspec.structs.replace(
            self.description, notes=tuple(self.notes), took_s=time.monotonic() - self.began, finished=finished
        )
        self.folder.describe(self.description)

    def _restore(self) -> None:
        """Take note of what earlier sittings finished. A trial that failed runs again, and its row is replaced."""
        self.done = self.folder.keys()
        for part in self.folder.damaged():
            self.progress.note(f"{shown(part)} cannot be read (a loss of power does that): its trials run again")
        if not self.done:
            return
        points = {repr(sorted(cell.point.items())): cell for cell in self.cells}
        decides = self.precision is not None or self.saturation is not None
        kept = lost = 0
        outdated = []
        for row in self.folder.rows():
            cell = points.get(repr(sorted(row.point.items())))
            if cell is None or row.code_version != self.code:
                continue
            # A notebook's function, or a file of latencies, can give the same cell another trial.
            if row.key != cell.trial(row.result.runtime, row.result.seed).key(self.code):
                outdated.append(row.key)
                continue
            if row.result.error is not None:
                lost += 1
                self.done.remove(row.key)
                continue
            kept += 1
            if decides:
                self.known[row.key] = row.result
            self.board.tallies[cell.index].add(row.result, self.board.metric)
        self.description = msgspec.structs.replace(self.description, outdated=tuple(outdated))
        self._describe(finished=False)
        again = f"; repeating {plural(lost, 'failed trial')}" if lost else ""
        left = len(self.done) - kept
        ignored = f"; {left} of other code or other cells are left out" if left else ""
        self.progress.note(f"resuming {self.folder}: {kept} trials are done{again}{ignored}")

    # --- bookkeeping -------------------------------------------------------------------------------------------------

    def _wanted(self, cell: Cell, runtime: str, seed: int) -> tuple[str, Trial] | None:
        """(key, trial), or None if it is done."""
        trial = cell.trial(runtime, seed)
        key = trial.key(self.code)
        return None if key in self.done else (key, trial)

    def _finished(self, batch: Sequence[tuple[str, Cell, Result]]) -> None:
        """Keep results, then show them."""
        rows = [
            Row(
                key=key,
                point=cell.point,
                code_version=result.provenance.get("code_version", self.code),  # a worker says which it ran
                sitting=len(self.description.sittings),
                finished=time.time(),
                result=msgspec.structs.replace(result, provenance=families.paths(result.protocol)),
            )
            for key, cell, result in batch
        ]
        self.folder.append(rows)
        self.board.remaining_s = self._remaining()
        for key, cell, result in batch:
            self.done.add(key)
            if self.precision is not None or self.saturation is not None:
                self.known[key] = result
            self.progress.finished(cell, result)

    def _remaining(self) -> float | None:
        """Seconds until every trial asked for is done, from how long those of this sitting took."""
        seconds = 0.0
        seeds = self.precision.first if self.precision is not None else self.seeds
        for runtime, wanted in (("ray", self.live), ("sim", seeds)):
            left = sum(
                max(0, wanted * cell.lives - tally.live if runtime == "ray" else cell.of(wanted) - tally.sim)
                for cell, tally in zip(self.cells, self.board.tallies, strict=True)
            )
            if left and not self.took[runtime].count and runtime == "sim":
                return None
            seconds += left * self._each(runtime) / self.workers_of[runtime]
        return seconds

    def _late(self, each_s: float, share: float = 1.0, runtime: str = "sim") -> bool:
        """Whether another trial of that length would end after (this share of) the budget."""
        if self.deadline is None or self.options.budget_s is None or (self.options.exact and runtime == "sim"):
            return False
        return time.monotonic() + each_s > self.began + share * self.options.budget_s

    # --- phases ------------------------------------------------------------------------------------------------------

    def _first_look(self) -> None:
        """One seed of each cell in this process: something to read at once, and bad parameters end here."""
        if not self.seeds or on_cluster(self.options.address, self.options.jobs):
            return
        until = time.monotonic() + FIRST_LOOK_S + FIRST_SHARE * (self.options.budget_s or 0.0)
        self.progress.phase("simulating one seed per cell")
        for cell in self.cells:
            if time.monotonic() > until or self._late(0.0):
                return
            wanted = self._wanted(cell, "sim", 1) if cell.of(1) else None
            if wanted is not None:
                key, trial = wanted
                started = time.monotonic()
                result = run_one(trial, self.entry)
                self.took["sim"].add(time.monotonic() - started)
                self._finished([(key, cell, result)])

    @property
    def _live_entry(self) -> str:
        """What runs a live trial, with what measures it: nothing stands in for a live world."""
        return ENTRY + self.entry[len(self.entry.partition(THEN)[0]) :]

    def _together(self, plan: Plan) -> None:
        """Trials of real systems that mostly wait, several at once on this machine."""
        if (following := self._following(plan, "ray")) is None:
            return
        self._in_lanes(self.options.jobs or lanes.WAITING, plan, following)

    def _in_lanes(
        self, most: int, plan: Plan, following: tuple[Cell, str, Trial, int], trials: live.LiveTrials | None = None
    ) -> None:
        pool = lanes.Lanes(most, self._live_entry, self.bundle, trials)
        try:
            stop_on_sigterm()
            self.progress.phase(pool.name)
            self._drain(pool, plan, following, "ray")
        finally:
            self.workers_of["ray"] = 1
            pool.close()

    def _live(self, plan: Plan) -> None:
        following = self._following(plan, "ray")
        if following is None:
            return
        address, entry, wait_s = self.options.address, self._live_entry, self.options.wait_s
        if needed := live.needs_ray(address, [cell.template for cell in self.cells if cell.lives]):
            self.progress.phase("starting Ray and its actors")
        try:
            session = live.live_session(address, entry=entry, name=self.description.name, wait_s=wait_s)
            with session if needed else live.no_session(entry) as run_live:
                stop_on_sigterm()
                number = 0
                while following is not None:
                    cell, key, trial, seed = following
                    number += 1
                    took = self.took["ray"]
                    each = took.value if took.count else estimate_live_s(trial)
                    left = 1 + (plan.wanted() or 0)
                    if self._late(each, LIVE_SHARE if self.seeds else 1.0, "ray"):
                        total = number - 1 + left
                        self._remark(f"The budget left no time for {left} of {plural(total, 'live trial')}.")
                        return
                    if isinstance(run_live, live.LiveTrials) and self._side_by_side(run_live, plan, following):
                        return
                    self.progress.phase(f"live trial {number} of {number - 1 + left}: {cell.label}")
                    started = time.monotonic()
                    result = run_live(trial)
                    took.add(time.monotonic() - started)
                    self._finished([(key, cell, result)])
                    plan.tell(cell, seed, result)
                    following = self._following(plan, "ray")
        except UsageError:
            raise
        except Exception as error:  # the cluster, not a trial: those never raise
            self._remark(f"{ENDED_EARLY}: {type(error).__name__}: {error}")

    def _side_by_side(self, trials: live.LiveTrials, plan: Plan, following: tuple[Cell, str, Trial, int]) -> bool:
        """Run the rest of the plan in lanes, if Ray has room for more than one trial now; returns whether it had."""
        most = self.options.jobs or lanes.MOST
        asked = min(most, 1 + (plan.wanted() or 0))
        if asked < 2 or lanes.way_to(trials) is None:
            return False
        if not trials.session.reservations.room_for_several(trials.session.demand(following[2]), asked):
            return False
        for cell in self.cells:  # now, since measuring a floor takes every core of its machines
            if cell.lives:
                trials.floor(cell.trial("ray", 1))
        self._in_lanes(most, plan, following, trials)
        if self.deadline is not None and (left := plan.wanted()):
            self._remark(f"The budget left no time for at least {plural(left, 'live trial')}.")
        return True

    def _remark(self, text: str) -> None:
        self.notes.append(text)
        self.progress.note(text)

    def _simulated(self) -> Plan:
        """Seeds round-robin over the cells; where no number was asked for, as many as a budget has time for."""
        if self.precision is not None:
            return UntilNarrow([cell for cell in self.cells if cell.of(1)], self.precision)
        endless = self.deadline is not None and self.options.seeds_asked is None
        return Fixed(list(self.cells), None if endless else self.seeds)

    def _search(self, asked: Saturation) -> Plan:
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

        return Saturating(list(groups.values()), asked, at)

    def _following(self, plan: Plan, runtime: str) -> tuple[Cell, str, Trial, int] | None:
        """The next trial of a plan that is not done: (cell, key, trial, seed). The plan is told of those that are."""
        while (item := plan.take()) is not None:
            cell, seed = item
            wanted = self._wanted(cell, runtime, seed)
            if wanted is not None:
                return cell, *wanted, seed
            key = cell.trial(runtime, seed).key(self.code)
            if key in self.known:
                plan.tell(cell, seed, self.known[key])
        return None

    def _simulate(self, plan: Plan) -> None:
        if self._late(self._each()):
            return
        following = self._following(plan, "sim")
        if following is None:
            return
        if self._pool is None:
            self.progress.phase("starting workers for the simulation")
            left = plan.wanted() if isinstance(plan, Fixed) and self.saturation is None else None
            self._pool = self._open_pool(None if left is None else left + 1)
        verb = "searching for the knee" if isinstance(plan, Saturating) else "simulating"
        self.progress.phase(f"{verb}, {self._pool.name}")
        self._drain(self._pool, plan, following)

    def _each(self, runtime: str = "sim") -> float:
        took = self.took[runtime]
        if not took.count and runtime == "ray":
            return estimate_live_s(self.cells[0].template)
        return took.value

    def _drain(
        self, pool: Pool, plan: Plan, following: tuple[Cell, str, Trial, int] | None, runtime: str = "sim"
    ) -> None:
        """Keep every worker busy until the plan or the budget ends."""
        share = LIVE_SHARE if runtime == "ray" and self.seeds else 1.0
        running: dict[str, tuple[Cell, Trial, int]] = {}
        over = False
        while True:
            self.workers_of[runtime] = pool.workers
            while not over and len(running) < AHEAD * pool.workers:
                if self._late(self._each(runtime) * (1 + len(running) / pool.workers), share, runtime):
                    over = True
                    break
                following = following or self._following(plan, runtime)
                if following is None:
                    break  # the plan is at its end, or waits to be told
                cell, key, trial, seed = following
                following = None
                running[key] = (cell, trial, seed)
                pool.submit(key, msgspec.json.encode(trial))
            if not running:
                return
            batch: list[tuple[str, Cell, Result]] = []
            told = []
            for tag, answer in pool.collect(0.5):
                cell, trial, seed = running.pop(str(tag))
                if isinstance(answer, bytes):
                    result = msgspec.json.decode(answer, type=Result)
                    self.took[runtime].add(result.took_s)
                else:
                    result = failed(trial, answer, {})
                if reruns := pool.reruns.pop(tag, 0):
                    result = msgspec.structs.replace(result, reruns=reruns)
                batch.append((str(tag), cell, result))
                told.append((cell, seed, result))
            self._finished(batch)
            for cell, seed, result in told:
                plan.tell(cell, seed, result)
            for remark in pool.remarks():
                self._remark(remark)


def stop_on_sigterm() -> None:
    """Treat SIGTERM as Ctrl-C. To be called again after Ray has started: it puts in a handler of its own."""
    if threading.current_thread() is threading.main_thread():
        signal.signal(signal.SIGTERM, signal.default_int_handler)
