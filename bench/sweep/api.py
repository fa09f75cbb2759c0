"""The sweep API: a sweep declares a question, a grid of cells, the trial of each cell, and how to conclude."""

from __future__ import annotations

import math
import shlex
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec

from .. import limits, waiting
from ..bundle.functions import name_of
from ..durations import FromFile
from ..durations.settings import given, read_lines
from ..errors import (
    Refused,
    UsageError,
    unknown_name,
)
from ..execution.server_links import same_links
from ..execution.worker import COMPUTED, ENTRY, THEN
from ..results import mirror
from ..results.evidence import limit_in_bytes
from ..results.grid import Build, Cell, Point, calibrated, changed, check_names, expand, override, resolve
from ..results.result import Conclusion, Options, SweepResult, check_metric
from ..results.store import Description, RunFolder, Skipped
from ..runtime.calibration import Calibration, Service, check_service, kept
from ..stats.looks import Precision
from ..summary.goals import column_in_goal, goal_of
from ..summary.metrics import column_of
from ..summary.thresholds import Threshold
from ..trial import Result
from ..units import plural
from . import race, resuming
from .computed import trial_of
from .executing import execute, process_start
from .faults import FaultAxes, of_script
from .origin import Origin, settled, titled
from .phases import Phases
from .plots import check_plots
from .preparing import check_cells, check_installed, check_resumed, check_rights, script_name, stated_by
from .runtimes import as_asked, check_live
from .skipping import skipped_of

if TYPE_CHECKING:
    from protocols.family import Family

    from ..trial.record import RunRecord


@dataclass(frozen=True)
class Sweep:
    """The declaration of a sweep.

    Attributes:
        name: the prefix of the name of the run's folder.
        question: the question that the sweep answers, as one sentence.
        grid: maps each axis to its values, or to the name of a preset (``"@lan-to-wan"``, :mod:`bench.trial.presets`).
            An axis whose name ends in ``_s`` holds seconds, and a range is a tuple. The last axis varies fastest.
        trial: returns the trial of a cell, given the cell's value of each axis as keyword arguments. The sweep fills in
            the trial's runtime and seed. If the function has a parameter ``seed`` without a default, it also receives
            the seed, so that it can derive settings from it. A trial with ``runtime="ray"`` is never simulated: its
            seeds run live.
        seeds: the number of simulated trials per cell. With a budget, more seeds run round-robin until it is spent.
        precision: how narrow the confidence interval of each cell must become. It replaces a fixed number of seeds.
        live: the number of live trials per cell. They never run at the same time as simulated trials.
        budget_s: the limit on the total wall time, in seconds. None means no limit.
        metric: the column by which cells are ranked first, lowest best unless it is ``maximised``. It is also
            shown while the sweep runs.
        thresholds: bounds that every cell must meet. They are judged as those of ``want`` are.
        conclude: turns the result into an answer, with text and plots.
        service: the service times of simulated trials. ``default`` times are the same on every machine, and
            ``calibrated`` ones come from the last floor measured on this machine. A resumed sweep keeps the times that
            it began with.
        biases: sentences for the report about what could make the results misleading.
        entry: the function that runs a trial, as ``module:function``.
        measure: computes additional metrics from the result and the record of each trial. They become ordinary columns,
            which ``metric``, a threshold or a panel may name.
        compute: replaces ``trial`` in a sweep that runs no protocol. It returns the metrics of a cell, given the cell's
            values and ``seed`` as keyword arguments.
        where: returns whether a combination of values, given as keyword arguments, is a cell. None keeps them all.
        parts: for a sweep with an axis ``part``, maps a part to those of its axes that not all parts have. In a part
            that lacks such an axis, ``trial`` is called without it.
        live_where: returns whether a cell has live trials, and is called like ``where``. None means all cells.
        enough: returns the maximum number of simulated trials for a cell, and is called like ``where``. None means no
            maximum.
        named: axes that accept only the names listed in the grid. Any other value is refused before a trial runs.
        files: maps each axis that accepts a file of measured pauses, stalls, syncs or job lengths to how the file is
            read.
        axes: maps an axis to its description for ``--help``, in full sentences.
        waits: returns whether a cell's trials spend most of their time waiting for the timeouts of a real system, and
            is called like ``where``. Several such trials run at once on one machine, so their response times mean
            little. The other cells follow, one at a time.
        faults: faults to add to every trial, written as for ``bench run --fault``, which replaces them. A
            placeholder such as ``{delay}`` takes the values of the axis of that name, which ``trial`` does not receive.
            Times, such as ``"10ms"``, are stored as seconds under ``delay_s``. Unless ``trial`` takes it, an axis
            ``fault`` holds whole faults, or ``"none"``.
        stated: sentences that the report's first screen shows.
        live_instead: for a sweep with ``compute``, a command that measures the same thing on actors.
        command, fixed: for a sweep without a script, its command line, and the part of it that all trials share.
        conditions: axes through which ``trial`` itself varies the faults. Their values are never recommended.
        variants: for a sweep without a script, the values of the axis ``protocol`` that are labels of ``--variant``.
        want, show, decide: the defaults of the options of these names. The user's ``--want`` replaces ``want``, the
            metrics of ``--show`` follow those of ``show``, and ``--no-decide`` turns ``decide`` off.
        plots: the plots that begin the report. Each is a dictionary with keyword arguments of :func:`bench.plot`.
        origin: filled in by :meth:`of`.
        choose: the axes of which the answer chooses one setting for all values of the other axes. A setting is judged
            by its worst cell in each metric. Only the axes in ``conditions`` get an answer for each of their values.
        titles: maps a metric of the script to what tables and sentences call it.
        shares: the script's metrics that are a share of bad cases. Like a harm, each is taken over all trials.
        maximised: the script's metrics of which more is better. Those whose names end in ``_ops_s`` always are.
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
    measure: Callable[[Result, RunRecord], Mapping[str, float | None]] | None = None
    compute: Callable[..., Mapping[str, float | None]] | None = None
    where: Callable[..., bool] | None = None
    parts: Mapping[str, Sequence[str]] = field(default_factory=dict)
    live_where: Callable[..., bool] | None = None
    enough: Callable[..., int | None] | None = None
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
    want: str = ""
    show: Sequence[str] = ()
    decide: bool = False
    plots: Sequence[Mapping[str, Any]] = ()
    origin: Origin | None = field(default=None, repr=False, compare=False)
    choose: Sequence[str] = ()
    titles: Mapping[str, str] = field(default_factory=dict)
    shares: Sequence[str] = ()
    maximised: Sequence[str] = ()

    @staticmethod
    def of(
        protocols: str | Path | Family | Sequence[str | Path | Family] = (),
        grid: Mapping[str, Any] | None = None,
        *,
        variants: str | Sequence[str] = (),
        want: str = "",
        show: str | Sequence[str] = (),
        decide: bool = False,
        plots: Sequence[Mapping[str, Any]] = (),
        note: str | Sequence[str] = (),
        name: str = "",
        question: str = "",
        **options: Any,
    ) -> Sweep:
        """Declare the sweep that ``bench sweep PROTOCOL AXIS=VALUES --OPTION VALUE`` runs, in the same words.

        It runs on actors by default. Whatever the command that runs the script names replaces the script's own.

        Args:
            protocols: a protocol, a real system, a file that declares one, or a ``Family``. A list compares several.
                It may be left out if there are ``variants``.
            grid: maps each axis to a list of values, or to the text that would follow ``AXIS=``.
            variants, want, show, decide, note: as ``--variant``, ``--want``, ``--show``, ``--decide`` and ``--note``.
            plots: the plots that begin the report. Each is a dictionary with keyword arguments of :func:`bench.plot`.
            name: by default, that of the script's file.
            question: by default, the first paragraph of the script's docstring.
            options: those of every trial, as in :func:`bench.make_trial`, such as ``rate``, ``latency``, ``fault`` and
                ``param``. Also ``seeds``, ``live``, ``runtime``, ``precision``, ``budget``, ``service``, ``jobs``,
                ``address``, ``wait``, ``floor``, ``evidence_mb``, ``fail_on_harm``, ``explain`` and ``full_table``.

        Raises:
            UsageError: an argument is invalid.
        """
        from ..python.scripts import sweep_of

        own = {"variants": variants, "want": want, "show": show, "decide": decide, "plots": plots, "note": note}
        return sweep_of(protocols, grid, own | {"name": name, "question": question}, options)

    @property
    def runs(self) -> str:
        """The name of the function that the workers call for each trial."""
        if self.compute is not None:
            return f"{COMPUTED}{THEN}{name_of(self.compute)}"
        return self.entry if self.measure is None else f"{self.entry}{THEN}{name_of(self.measure)}"

    def _fault_axes(self, overrides: Sequence[str]) -> FaultAxes:
        return FaultAxes((), {}) if self.trial is None else of_script(self.trial, self.grid, overrides, self.faults)

    def cell_at(self, point: Point, overrides: Sequence[str] = ()) -> Cell:
        """Return the cell at a point. The point may lie outside the grid, as those that a search adds do."""
        faults = self._fault_axes(overrides)
        own = {name: [value] for name, value in point.items() if not faults.has(name)}
        (plain,) = expand(own, self.trial or trial_of, parts=self.parts)
        return faults.cell(plain, point)

    def under(self, options: Options) -> Sweep:
        """Return this sweep with the faults of ``options`` in place of its own, if the options have any."""
        return replace(self, faults=options.faults) if options.faults else self

    def check(self) -> None:
        """Raise :class:`UsageError` for the first part of the declaration that is invalid."""
        if (self.compute is None) == (self.trial is None):
            raise UsageError("a sweep has a trial, or compute: one of them, and not both")
        if self.faults and self.compute is not None:
            raise self._error_for_compute("--fault does not apply to this sweep")
        for name in (*self.named, *self.files, *self.axes, *self.choose):
            if name not in self.grid:
                raise unknown_name("axis", name, self.grid)
        self._check_metrics()
        if not self.command:  # Sweep.of has checked them against the script's own axes, which an override may remove
            check_plots(self)

    def _error_for_compute(self, refused: str) -> UsageError:
        instead = self.live_instead or "bench sweep PROTOCOL NAME=VALUE,VALUE"
        return UsageError(f"{refused}: a function computes its metrics; to measure on actors, run {instead}")

    def _check_metrics(self) -> None:
        if self.measure is not None or self.compute is not None:
            return  # the names of the script's own metrics are known only after a trial has run
        check_metric(self.metric)
        for threshold in self.thresholds:
            check_metric(column_in_goal(threshold.metric))
        if self.precision is not None:
            self.precision.validate()
            check_metric(self.precision.metric)

    def cells(self, overrides: Sequence[str] = ()) -> list[Cell]:
        """Return the cells. Each override, written ``key=v1,v2``, replaces the values of one axis.

        Raises:
            UsageError: an override or a cell is invalid.
        """
        sweep, options = settled(self, Options(overrides=overrides))
        return sweep._expand_grid(options.overrides)[0]

    def _expand_grid(self, overrides: Sequence[str]) -> tuple[list[Cell], tuple[Skipped, ...]]:
        """Return the cells, and the combinations that the protocol refuses. Fault axes vary fastest."""
        self.check()
        faults = self._fault_axes(overrides)
        refused: list[tuple[Point, Refused]] = []
        plain = self._cells_without_faults(overrides, faults, refused)
        limits.CELLS.check_total(len(plain) * len(faults.points), "the grid with its faults")
        refused = [(point | each, error) for point, error in refused for each in faults.points]
        cells = [faults.cell(cell, each) for cell in plain for each in faults.points]
        check_cells(cells, self.runs, refused)
        refused_points = {repr(point) for point, _ in refused}
        cells = [cell for cell in cells if repr(cell.point) not in refused_points]
        return [replace(cell, index=index) for index, cell in enumerate(cells)], skipped_of(refused, cells)

    def _cells_without_faults(
        self, overrides: Sequence[str], faults: FaultAxes, refused: list[tuple[Point, Refused]]
    ) -> list[Cell]:
        """Expand only the axes that the script's functions receive, leaving out the fault axes."""
        own = resolve({name: values for name, values in self.grid.items() if not faults.has(name)})
        others = [each for each in overrides if not faults.has(each.partition("=")[0].strip())]
        measured = given(others, self.files, own)
        grid = override(own, measured.overrides) | measured.files
        check_names(grid, {name: own[name] for name in self.named if name in own})
        cells = expand(grid, self.trial or trial_of, self.where, self.enough, self.parts, own, refused)
        if self.waits is not None:
            cells = [replace(cell, waits=self.waits(**cell.point)) for cell in cells]
        if self.live_where is None:
            return cells
        return [replace(cell, lives=self.live_where(**cell.point)) for cell in cells]

    def chosen(self, options: Options) -> list[Cell]:
        """Return the cells that a run with these options would have, with their service times.

        Raises:
            UsageError: there are no cells, or they are invalid.
        """
        return self.planned(options)[0]

    def planned(self, options: Options) -> tuple[list[Cell], Options]:
        """Return the cells of a run, and the options with the numbers of trials per cell filled in.

        Raises:
            UsageError: there are no cells, or they or the options are invalid.
        """
        sweep, options = settled(self, options)
        return sweep._plan(options)[:2]

    def _plan(self, options: Options) -> tuple[list[Cell], Options, tuple[Skipped, ...]]:
        """Like :meth:`planned`, but also return the combinations that are skipped."""
        options = self.resolve(options)
        if self.measure is None and self.compute is None:  # a script's own metrics are not known yet
            self._shown_columns(options)
            goal_of(options.want or self.want)
        cells, skipped = self.under(options)._expand_grid(options.overrides)
        cells, options = as_asked(cells[: options.cells], options)
        if not options.seeds:
            cells = [replace(cell, index=index) for index, cell in enumerate(each for each in cells if each.lives)]
            if not cells:
                raise UsageError("none of these cells has live trials: leave out --runtime ray")
        self._check_trial_limit(cells, options)
        if options.live:
            check_live(cells)
        return calibrated(cells, self.calibration(options)), options, skipped

    def _check_trial_limit(self, cells: Sequence[Cell], options: Options) -> None:
        """Refuse a sweep with more trials than the limit allows, unless a budget will end it earlier."""
        precision = self._precision(options)
        asked = {"live trials": options.live or 0, "seeds": options.seeds or 0}
        if options.budget_s is not None and not options.exact:
            asked = {}
        if precision is not None:
            asked["seeds"] = precision.most
        for what, each in asked.items():
            total = sum(cell.of(each) if what == "seeds" else each for cell in cells)
            limits.TRIALS.check_total(total, f"{plural(len(cells), 'cell')} with {limits.number(each)} {what} each")

    def calibration(self, options: Options) -> Calibration | None:
        """Return the calibration that gives simulated trials their service times, or None for the default times.

        Raises:
            UsageError: no floor is stored for this machine, or the run's folder was begun with other service times.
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
        """Validate the options, and fill in the sweep's own values for those that were not given.

        Raises:
            UsageError: a number is out of range.
        """
        if options.resolved:
            return options
        options = replace(options, decide=(options.decide or self.decide) and not options.no_decide)
        seeds = self.seeds if options.seeds is None else options.seeds
        live = self.live if options.live is None else options.live
        own_budget = race.BUDGET_S if options.decide else self.budget_s
        budget = own_budget if options.budget_s is None else options.budget_s
        if options.runtime not in (None, "sim", "ray"):
            raise UsageError(f"unknown runtime {options.runtime!r}: sim or ray")
        if options.runtime == "sim":
            live = 0
        if options.runtime == "ray":
            # Nothing is simulated, so an explicit number of seeds means that many live trials.
            live, seeds = (options.seeds or max(live, 1)) if options.live is None else live, 0
        for name, value in (("seeds", seeds), ("live", live)):
            if value < 0:
                raise UsageError(f"{name} {value} is out of range: at least 0")
        if live and self.compute is not None:
            raise self._error_for_compute("nothing of this sweep runs live")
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
        """Run the trials that are not stored yet, and return the result of the whole sweep.

        Raises:
            UsageError: the sweep or an option is invalid. Nothing was started or written.
        """
        if self.origin is not None:
            sweep, asked = settled(self, options or Options())
            if not asked.script:  # the command that resumes it has to say all that it declares
                asked = replace(asked, want=asked.want or sweep.want, show=(*sweep.show, *asked.show))
            return sweep.run(asked, script)
        cells, options, skipped = self._plan(options or Options())
        calibration, with_faults = self.calibration(options), self.under(options)
        fixed = self.fixed or shlex.join(word for fault in options.faults for word in ("--fault", fault))
        check_resumed(options.out, self.name, fixed)
        faults = with_faults._fault_axes(options.overrides)
        if not options.seeds:
            check_installed(cells)
            check_rights(cells)
        live = [cell.trial("ray", seed) for cell in cells if options.live and cell.lives for seed in (1, 2)]
        links = same_links(live, options.address)

        def calibrated_cell_at(point: Point) -> Cell:
            return changed(calibrated([with_faults.cell_at(point, options.overrides)], calibration), links)[0]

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
            stated=(*self.stated, *stated_by(cells), *faults.stated(), *options.notes),
            shown=self._shown_columns(options),
            want=options.want or self.want,
            command=self.command,
            fixed=fixed,
            skipped=skipped,
            decide=options.decide,
            resume=resuming.command_of(self.command, options),
            conditions=(*self.conditions, *faults.grid),
            variants=tuple(self.variants),
            choose=tuple(self.choose),
            titles=dict(self.titles),
            shares=tuple(self.shares),
            maximised=tuple(self.maximised),
        )
        if options.out is not None:
            mirror.check_writable(options.out)  # fail before waiting for a cluster
        if options.address is not None:
            from ..run import find_cluster

            find_cluster(options.address)  # fail before anything is written
        return Phases(
            description,
            changed(cells, links),
            options,
            entry=self.runs,
            at=calibrated_cell_at,
            build=self.trial,
            report=_write_partial_report,
        ).run()

    def _shown_columns(self, options: Options) -> tuple[str, ...]:
        """Return the columns that ``--show`` names. A name may be given with or without its unit."""
        own = [self.show] if isinstance(self.show, str) else self.show
        names = [name.strip() for each in (*own, *options.show) for name in each.split(",")]
        if self.measure is None and self.compute is None:
            return tuple(dict.fromkeys(column_of(name, "metric in --show") for name in names))
        return tuple(dict.fromkeys(names))  # these may be the script's own metrics, which are not known yet

    def _precision(self, options: Options) -> Precision | None:
        """Return the precision to reach in this run. An explicit number of seeds turns the sweep's own off."""
        if options.precision is not None:
            declared = self.precision or Precision(metric=self.metric, width=options.precision)
            return msgspec.structs.replace(declared, width=options.precision)
        return self.precision if options.seeds_asked is None else None

    def main(self, argv: Sequence[str] | None = None) -> int:
        """Run the sweep as a script that takes the options of ``bench sweep``, and return the exit code."""
        from .command import parse

        script = script_name(Path(sys.argv[0]))
        sweep = titled(self, sys.modules["__main__"])
        options = parse(sweep, sys.argv[1:] if argv is None else argv)
        return execute(sweep, replace(options, began=options.began or process_start()), script, Path(sys.argv[0]))


def _write_partial_report(result: SweepResult) -> None:
    """Write the report of a sweep that ended early. It omits the script's conclusion, which may need all trials."""
    from ..report import render

    report = render(result, result.folder / "report.html")
    mirror.push(report)
    print(f"report: {mirror.shown(report)}")
