"""The sweep API: a question, a grid, a trial per cell, and what to conclude from the results."""

from __future__ import annotations

import math
import os
import shlex
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec

from .. import limits, waiting
from ..bundle.functions import name_of
from ..durations import FromFile
from ..durations.settings import echo, given, read_lines
from ..errors import (
    EXIT_HARNESS,
    EXIT_THRESHOLD,
    EXIT_USAGE,
    EXIT_VALID,
    HarnessError,
    Refused,
    UsageError,
    storage_exit,
    unknown_name,
    worst_exit,
)
from ..execution.runner import stop_on_sigterm
from ..execution.worker import COMPUTED, ENTRY, THEN
from ..literal import escaped_output
from ..report.conclusions import concluded
from ..results import mirror
from ..results.evidence import limit_in_bytes
from ..results.grid import Build, Cell, Point, calibrated, check_names, expand, override, resolve
from ..results.result import Conclusion, Options, SweepResult, check_metric
from ..results.store import Description, RunFolder, Skipped
from ..runtime.calibration import Calibration, Service, check_service, kept
from ..stats.knee import Saturation
from ..stats.looks import Precision
from ..summary import summarize
from ..summary.goals import goal_of
from ..summary.metrics import column_of
from ..summary.thresholds import Threshold
from ..trial import Result
from ..units import plural
from . import publishing, race, resuming
from .computed import trial_of
from .dryrun import dry_run
from .explain import refusal
from .faults import FaultAxes, of_script
from .phases import Phases, how_to_resume, stopped_before_report
from .preparing import check_cells, check_installed, check_resumed, check_rights, script_name, stated_by, typed_name
from .runtimes import as_asked, check_live
from .skipping import skipped_of

if TYPE_CHECKING:
    from ..trial.record import RunRecord

EXIT_INTERRUPTED = 130
REPORT_S = 12.0
"""Of a budget, kept for the report; of a small budget, a tenth."""


@dataclass(frozen=True)
class Sweep:
    """A sweep, as a script declares it.

    Attributes:
        name: the start of the name of the run's folder.
        question: what it asks, as one sentence.
        grid: axis -> values, or the name of a preset (``"@lan-to-wan"``, :mod:`bench.trial.presets`); names ending in
            ``_s`` hold seconds, ranges are tuples. The last axis varies fastest.
        trial: called with one value of each axis by name, returns the trial of that cell. Its runtime and seed are
            filled in by the sweep. A parameter ``seed`` without a default gets that, for trials that differ by it in
            more than chance. A trial that says ``runtime="ray"`` is never simulated: its seeds run live.
        seeds: simulated trials per cell. With a budget, more follow round-robin until it is spent.
        precision: instead of a number of seeds, how narrow the interval of each cell must become.
        saturation: after the grid, bisect from the values of ``rate`` to the highest that keeps a latency bound.
        live: live trials per cell, one after the other and never beside simulation.
        budget_s: seconds of wall time in total, with everything; None for as long as it takes.
        metric: the column by which cells are ranked first, lowest best; ``--want "highest NAME"`` reverses that. It is
            also shown while the sweep runs.
        thresholds: bounds on the median of each cell. Missing one gives exit code 4.
        conclude: what follows from the result, in words and plots.
        service: ``default`` service times, the same on every machine, or those ``calibrated`` from the last floor of
            this one; a sweep that is resumed keeps those it began with.
        biases: sentences on what could mislead, for the report.
        entry: the function that runs a trial, as ``module:function``.
        measure: further metrics of each trial, from its result and its record: columns like any other, so a metric, a
            threshold or a panel may name them.
        compute: instead of ``trial``, where nothing runs: the metrics of a cell, called with its values and ``seed`` by
            name.
        where: which combinations of the grid are cells, called with one value of each axis by name; None: all.
        parts: for a study of several parts, which the axis ``part`` names: the axes that only some of them have. In the
            others ``trial`` is called without them.
        live_where: which cells have live trials, called like ``where``; None: all.
        enough: the most simulated trials that a cell has a use for, called like ``where``; None: as many as asked for.
        renamed: former options of the script's command line -> the axis or option that does the same.
        named: axes whose values are names, of which the grid has all there are: another is refused before any work.
        files: axes that take a file of measured pauses, stalls, syncs or job lengths, and how.
        axes: axis -> what it means, in full sentences, for ``--help``.
        waits: which cells' trials of a real system mostly wait for its timeouts, called like ``where``. Several of
            them run at once on one machine, so their response times mean little. The other cells follow, one at a time.
        faults: faults to add to every trial, written as for ``bench run --fault``, which replaces them. A
            placeholder such as ``{delay}`` takes the values of the axis of that name, which ``trial`` does not receive.
            Times, such as ``"10ms"``, are stored as seconds under ``delay_s``. Unless ``trial`` takes it, an axis
            ``fault`` holds whole faults, or ``"none"``.
        stated: sentences that the report's first screen shows.
        live_instead: of a sweep with ``compute``, a command that measures the same thing on actors.
        command, fixed: of a sweep without a script, its command line and the part of it that all trials share.
        conditions: axes by which ``trial`` itself varies the faults. No value of them is ever recommended.
        variants: of a sweep without a script, the labels of ``--variant`` among the values of ``protocol``.
    """

    name: str
    question: str
    grid: Mapping[str, Sequence[Any] | str]
    trial: Build | None = None
    seeds: int = 20
    live: int = 0
    budget_s: float | None = None
    metric: str = "unavailable_s"
    thresholds: Sequence[Threshold] = ()
    conclude: Callable[[SweepResult], Conclusion] | None = None
    service: Service = "default"
    biases: Sequence[str] = field(default_factory=tuple)
    entry: str = ENTRY
    precision: Precision | None = None
    saturation: Saturation | None = None
    measure: Callable[[Result, RunRecord], Mapping[str, float | None]] | None = None
    compute: Callable[..., Mapping[str, float | None]] | None = None
    where: Callable[..., bool] | None = None
    parts: Mapping[str, Sequence[str]] = field(default_factory=dict)
    live_where: Callable[..., bool] | None = None
    enough: Callable[..., int | None] | None = None
    renamed: Mapping[str, str] = field(default_factory=dict)
    named: Sequence[str] = ()
    files: Mapping[str, FromFile] = field(default_factory=dict)
    axes: Mapping[str, str] = field(default_factory=dict)
    waits: Callable[..., bool] | None = None
    faults: Sequence[str] = ()
    stated: Sequence[str] = ()
    live_instead: str = ""
    command: str = ""
    fixed: str = ""
    conditions: Sequence[str] = ()
    variants: Sequence[str] = ()

    @property
    def runs(self) -> str:
        """What the workers call for each trial."""
        if self.compute is not None:
            return f"{COMPUTED}{THEN}{name_of(self.compute)}"
        return self.entry if self.measure is None else f"{self.entry}{THEN}{name_of(self.measure)}"

    def _fault_axes(self, overrides: Sequence[str]) -> FaultAxes:
        return FaultAxes((), {}) if self.trial is None else of_script(self.trial, self.grid, overrides, self.faults)

    def cell_at(self, point: Point, overrides: Sequence[str] = ()) -> Cell:
        """The cell at a point that need not be of the grid, such as one that a search added."""
        faults = self._fault_axes(overrides)
        own = {name: [value] for name, value in point.items() if not faults.has(name)}
        (plain,) = expand(own, self.trial or trial_of, parts=self.parts)
        return faults.cell(plain, point)

    def under(self, options: Options) -> Sweep:
        """This sweep with the faults that the options give."""
        return replace(self, faults=options.faults) if options.faults else self

    def check(self) -> None:
        """Raise :class:`UsageError` for the first part of the declaration that is invalid."""
        if (self.compute is None) == (self.trial is None):
            raise UsageError("a sweep has a trial, or compute: one of them, and not both")
        if self.faults and self.compute is not None:
            raise self._computed("--fault does not apply to this sweep")
        for name in (*self.named, *self.files, *self.axes):
            if name not in self.grid:
                raise unknown_name("axis", name, self.grid)
        self._check_metrics()

    def _computed(self, refused: str) -> UsageError:
        instead = self.live_instead or "bench sweep PROTOCOL NAME=VALUE,VALUE"
        return UsageError(f"{refused}: a function computes its metrics; to measure on actors, run {instead}")

    def _check_metrics(self) -> None:
        if self.measure is not None or self.compute is not None:
            return  # what they measure is known once they have
        check_metric(self.metric)
        for threshold in self.thresholds:
            check_metric(threshold.metric)
        if self.precision is not None:
            self.precision.validate()
            check_metric(self.precision.metric)
        if self.saturation is not None:
            self.saturation.validate()
            check_metric(self.saturation.metric)
            if self.saturation.axis not in self.grid:
                raise unknown_name("axis of a load", self.saturation.axis, self.grid)

    def cells(self, overrides: Sequence[str] = ()) -> list[Cell]:
        """The cells, with axes replaced by ``key=v1,v2``.

        Raises:
            UsageError: an override or a cell is invalid.
        """
        return self._expanded(overrides)[0]

    def _expanded(self, overrides: Sequence[str]) -> tuple[list[Cell], tuple[Skipped, ...]]:
        """The cells, and the combinations that the protocol refuses. The axes of the faults vary fastest."""
        self.check()
        faults = self._fault_axes(overrides)
        refused: list[tuple[Point, Refused]] = []
        plain = self._plain_cells(overrides, faults, refused)
        limits.CELLS.check_total(len(plain) * len(faults.points), "the grid with its faults")
        refused = [(point | each, error) for point, error in refused for each in faults.points]
        cells = [faults.cell(cell, each) for cell in plain for each in faults.points]
        check_cells(cells, self.runs, refused)
        out = {repr(point) for point, _ in refused}
        cells = [cell for cell in cells if repr(cell.point) not in out]
        return [replace(cell, index=index) for index, cell in enumerate(cells)], skipped_of(refused, cells)

    def _plain_cells(
        self, overrides: Sequence[str], faults: FaultAxes, refused: list[tuple[Point, Refused]]
    ) -> list[Cell]:
        """The cells of the axes that the script's own functions receive."""
        own = resolve({name: values for name, values in self.grid.items() if not faults.has(name)})
        others = [each for each in overrides if not faults.has(each.partition("=")[0].strip())]
        measured = given(others, self.files, own)
        grid = override(own, measured.overrides) | measured.files
        check_names(grid, {name: own[name] for name in self.named if name in own})
        cells = expand(grid, self.trial or trial_of, self.where, self.enough, self.parts, own, refused)
        if self.saturation is not None:
            for value in {cell.point[self.saturation.axis] for cell in cells}:
                if not isinstance(value, (int, float)) or value <= 0:
                    name = self.saturation.axis
                    raise UsageError(f"the axis {name} holds {value!r}: a load to search over is a rate above 0")
        if self.waits is not None:
            cells = [replace(cell, waits=self.waits(**cell.point)) for cell in cells]
        if self.live_where is None:
            return cells
        return [replace(cell, lives=self.live_where(**cell.point)) for cell in cells]

    def chosen(self, options: Options) -> list[Cell]:
        """The cells of a run, with the service times that it takes; ``options`` are resolved.

        Raises:
            UsageError: there are none, or they are invalid.
        """
        return self.planned(options)[0]

    def planned(self, options: Options) -> tuple[list[Cell], Options]:
        """The cells of a run, and its options with the numbers of trials that these cells get.

        Raises:
            UsageError: there are no cells, or they or the options are invalid.
        """
        return self._planned(options)[:2]

    def _planned(self, options: Options) -> tuple[list[Cell], Options, tuple[Skipped, ...]]:
        options = self.resolve(options)
        if self.measure is None and self.compute is None:  # what these measure is known only once they have run
            self._shown(options)
            goal_of(options.want)
        cells, skipped = self.under(options)._expanded(options.overrides)
        cells, options = as_asked(cells[: options.cells], options)
        if not options.seeds:
            cells = [replace(cell, index=index) for index, cell in enumerate(each for each in cells if each.lives)]
            if not cells:
                raise UsageError("none of these cells has live trials: leave out --runtime ray")
        self._check_trials(cells, options)
        if options.live:
            check_live(cells)
        return calibrated(cells, self.calibration(options)), options, skipped

    def _check_trials(self, cells: Sequence[Cell], options: Options) -> None:
        """Refuse more trials than the limit allows, unless a budget ends them."""
        precision = self._precision(options)
        asked = {"live trials": options.live or 0, "seeds": options.seeds or 0}
        if options.budget_s is not None and not options.exact:
            asked = {}
        if precision is not None:
            asked["seeds"] = precision.most
        if self.saturation is not None:
            asked["seeds of a search"] = self.saturation.seeds
        for what, each in asked.items():
            total = sum(cell.of(each) if what == "seeds" else each for cell in cells)
            limits.TRIALS.check_total(total, f"{plural(len(cells), 'cell')} with {limits.number(each)} {what} each")

    def calibration(self, options: Options) -> Calibration | None:
        """Where the service times of simulated trials come from; None for the default.

        Raises:
            UsageError: no floor of this machine is kept, or the folder of the run began with others.
        """
        asked = self.service if options.service is None else options.service
        check_service(asked)
        folder = None if options.out is None else RunFolder(options.out)
        before = None if folder is None else folder.description()
        if before is None or not before.sittings:
            return kept() if asked == "calibrated" else None
        began = "default" if before.calibration is None else "calibrated"
        if options.service is not None and asked != began:
            raise UsageError(f"{folder} began with {began} service times: give another folder with --out")
        return before.calibration

    def resolve(self, options: Options) -> Options:
        """The options with the sweep's own values where none were given.

        Raises:
            UsageError: a number is out of range.
        """
        if options.resolved:
            return options
        seeds = self.seeds if options.seeds is None else options.seeds
        live = self.live if options.live is None else options.live
        own_budget = race.BUDGET_S if options.decide else self.budget_s
        budget = own_budget if options.budget_s is None else options.budget_s
        if options.runtime not in (None, "sim", "ray"):
            raise UsageError(f"unknown runtime {options.runtime!r}: sim or ray")
        if options.runtime == "sim":
            live = 0
        if options.runtime == "ray":
            # Seeds asked for by name are then trials of the only world there is.
            live, seeds = (options.seeds or max(live, 1)) if options.live is None else live, 0
        for name, value in (("seeds", seeds), ("live", live)):
            if value < 0:
                raise UsageError(f"{name} {value} is out of range: at least 0")
        if live and self.compute is not None:
            raise self._computed("nothing of this sweep runs live")
        if seeds + live == 0:
            raise UsageError("nothing to run: neither seeds nor live trials are asked for")
        if budget is not None and not 0 < budget < math.inf:
            raise UsageError(f"budget {budget:g} is out of range: seconds, above 0")
        if options.precision is not None and not 0 < options.precision < math.inf:
            raise UsageError(f"precision {options.precision:g} is out of range: a share of the median, above 0")
        if options.precision is not None and options.seeds is not None:
            raise UsageError("give either seeds or a precision: the precision decides the number of seeds")
        for name, number in (("jobs", options.jobs), ("cells", options.cells)):
            if number is not None and number < 1:
                raise UsageError(f"{name} {number} is out of range: at least 1")
        limits.PROCESSES.check(options.jobs or 0, "jobs")
        waiting.limits(options.wait_s)
        limit_in_bytes(options.evidence_mb)
        exact = options.seeds is not None and options.budget_s is None and not options.decide
        options = replace(options, seeds_asked=options.seeds, live_asked=options.live)
        return replace(options, seeds=seeds, live=live, budget_s=budget, exact=exact, resolved=True)

    def run(self, options: Options | None = None, script: str = "") -> SweepResult:
        """Run what is not done yet.

        Raises:
            UsageError: nothing was started or written.
        """
        cells, options, skipped = self._planned(options or Options())
        calibration, faulty = self.calibration(options), self.under(options)
        fixed = self.fixed or shlex.join(word for fault in options.faults for word in ("--fault", fault))
        check_resumed(options.out, self.name, fixed)
        faults = faulty._fault_axes(options.overrides)
        if not options.seeds:
            check_installed(cells)
            check_rights(cells)

        def at(point: Point) -> Cell:
            return calibrated([faulty.cell_at(point, options.overrides)], calibration)[0]

        description = Description(
            name=self.name,
            question=self.question,
            script=script,
            seeds=options.seeds or 0,
            live=options.live or 0,
            budget_s=options.budget_s,
            metric=self.metric,
            biases=tuple(self.biases),
            read=read_lines(options.overrides, self.files, self.grid),
            calibration=calibration,
            precision=self._precision(options),
            saturation=self.saturation,
            stated=(*self.stated, *stated_by(cells), *faults.stated(), *options.notes),
            shown=self._shown(options),
            want=options.want,
            command=self.command,
            fixed=fixed,
            skipped=skipped,
            decide=options.decide,
            resume=resuming.command_of(self.command, options),
            conditions=(*self.conditions, *faults.grid),
            variants=tuple(self.variants),
        )
        if options.out is not None:
            mirror.check_writable(options.out)  # before any wait for a cluster
        if options.address is not None:
            from ..run import find_cluster

            find_cluster(options.address)  # before anything is written
        return Phases(description, cells, options, entry=self.runs, at=at, build=self.trial, report=_report).run()

    def _shown(self, options: Options) -> tuple[str, ...]:
        """The columns that ``--show`` names, with or without their units."""
        names = [name.strip() for each in options.show for name in each.split(",")]
        if self.measure is None and self.compute is None:
            return tuple(map(column_of, names))
        return tuple(names)  # only the trials show which of these the script measures itself

    def _precision(self, options: Options) -> Precision | None:
        """What is asked for this time; a number of seeds that was asked for is just that."""
        if options.precision is not None:
            like = self.precision or Precision(metric=self.metric, width=options.precision)
            return msgspec.structs.replace(like, width=options.precision)
        return self.precision if options.seeds_asked is None else None

    def main(self, argv: Sequence[str] | None = None) -> int:
        """The command line of a script, with the options of ``bench sweep``; returns the exit code."""
        from .command import parse

        script = script_name(Path(sys.argv[0]))
        options = parse(self, sys.argv[1:] if argv is None else argv)
        return execute(self, replace(options, began=options.began or process_start()), script, Path(sys.argv[0]))


def _report(result: SweepResult) -> None:
    """Write the report of a sweep that cannot go on. The script's own conclusion may need the missing trials."""
    from ..report import render

    report = render(result, result.folder / "report.html")
    mirror.push(report)
    print(f"report: {mirror.shown(report)}")


def process_start() -> float:
    """When this process began, on the monotonic clock: what was spent on imports counts against a budget."""
    import psutil

    created: float = psutil.Process(os.getpid()).create_time()
    return time.monotonic() - (time.time() - created)


@escaped_output()
def execute(sweep: Sweep, options: Options, script: str = "", path: Path | None = None) -> int:
    """Run, report, and print the answer; returns the exit code, 130 after Ctrl-C."""
    try:
        echo(options.overrides, sweep.files, sweep.grid)
        if options.dry_run:
            dry_run(sweep, options)
            return EXIT_VALID
        return _execute(sweep.under(options), options, script, path)
    except UsageError as error:
        print(f"bench: {refusal(error, script)}", file=sys.stderr)
        return 2
    except HarnessError as error:
        print(f"bench: {error}", file=sys.stderr)
        print("finished trials are stored; to resume, run the same command with --out and the folder of the run")
        return EXIT_HARNESS
    except OSError as error:
        return storage_exit(error)


def _execute(sweep: Sweep, options: Options, script: str, path: Path | None) -> int:
    from ..compare.show import against, baseline
    from ..compare.sides import of_sweep, tolerances
    from ..report import render
    from ..report.first_screen import opening

    stop_on_sigterm()
    target = None if options.publish is None else publishing.target_for(sweep, path, options)
    done = None if target is None else publishing.finished(sweep, options)
    options = replace(sweep.resolve(options), script="" if path is None else typed_name(path), reports=True)
    before = None if options.baseline is None else baseline(options.baseline, force=options.force)
    budget = options.budget_s
    if budget is not None:
        options = replace(options, budget_s=budget - min(REPORT_S, 0.1 * budget))
    result = done or sweep.run(options, script)
    if result.interrupted:
        folder = mirror.shown(result.folder)
        print(f"stopped: {len(result.rows)} trials are kept; to resume, run the same command with --out {folder}")
        return EXIT_INTERRUPTED
    conclusion, problem = concluded(result, sweep.conclude)
    broken = [sentence for threshold in sweep.thresholds for sentence in threshold.broken_by(result)]
    for sentence in broken:
        print(f"threshold: {sentence}")
    for sentence in result.uncounted():
        print(f"trials: {sentence}")
    print()
    print(opening(result, conclusion.answer, conclusion.table).text(), flush=True)
    try:  # The plots take seconds, in which the answer can be read.
        report = render(result, result.folder / "report.html", conclusion=conclusion)
    except KeyboardInterrupt:
        print(stopped_before_report(result.folder))
        return EXIT_INTERRUPTED
    mirror.push(report)
    print(f"report: {mirror.shown(report)}")
    if result.ended_early:
        print(how_to_resume(result.folder))
    if conclusion.invitation:
        print(conclusion.invitation)
    if problem:
        print(f"bench: {problem}", file=sys.stderr)
        return EXIT_USAGE
    if target is not None:
        record = publishing.publish(sweep, options, result, target)
        print(f"published: {os.path.relpath(target.folder)}, as {record.command}")
    missed = bool(options.want) and not summarize(result).goal_met
    codes = [result.exit_code(options.fail_on_harm)] + [EXIT_THRESHOLD] * (bool(broken) or missed)
    if before is not None:
        codes.append(against(before, of_sweep(result), tolerances(sweep.thresholds), force=options.force))
        if codes[-1] == EXIT_USAGE:
            return EXIT_USAGE
    return worst_exit(codes)
