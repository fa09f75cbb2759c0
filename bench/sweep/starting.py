"""Prepares a sweep whose options are final, and hands it to :class:`.phases.Phases`, which runs the trials.

:meth:`bench.sweep.Sweep.run` calls :func:`run`, for the command line and for Python alike. It expands the grid into
cells, makes the checks that can fail before anything is written, and builds the sweep's *description*: its name,
question and options. The phases store the description beside the trials, so that the folder can be resumed, and
reported without the script.
"""

import shlex
import time
from dataclasses import replace
from typing import TYPE_CHECKING

from ..durations.settings import read_lines
from ..results import mirror
from ..results.grid import Cell, Point, calibrated, changed
from ..results.result import SweepResult
from ..results.store import Description
from ..spec.sweep_options import Options
from ..subject import same_links
from ..trial.derived import Derived
from ..units import exact_duration
from . import resuming
from .derived import changes, recorded
from .expanding import cell_at, fault_axes
from .lengthening import LONGER, longer_duration
from .phases import Phases
from .planning import calibration_of, open_ended, plan, precision_of, resolved, shown_columns
from .preparing import check_installed, check_resumed, check_rights, stated_by
from .presenting import presentation
from .stopping import looks_of

if TYPE_CHECKING:
    from .api import Sweep


def run(sweep: Sweep, options: Options, script: str) -> SweepResult:
    """Run the trials that are not stored yet, and return the result of the whole sweep.

    ``script`` is the name of the sweep's script, for the description. It is empty if there is none. If a derived
    duration proves too short, the sweep runs again with a longer one.

    Raises:
        UsageError: the sweep or an option is invalid. Nothing was started or written.
    """
    options = replace(options, began=time.monotonic()) if options.began is None else options
    result = _run(sweep, options, script)
    if (duration := longer_duration(result, resolved(sweep, options), sweep.runs)) is None:
        return result
    print(f"A trial had not recovered when its load ended, but did within {exact_duration(duration)}.", flush=True)
    derived = Derived.of((options.derived or Derived()).values(), {"duration": duration, "longer": LONGER})
    return _run(sweep, replace(options, out=options.out or result.folder, derived=derived), script)


def _run(sweep: Sweep, options: Options, script: str) -> SweepResult:
    cells, options, grid = plan(sweep, options)
    calibration, with_faults = calibration_of(sweep, options), sweep.under(options)
    fixed = sweep.fixed or shlex.join(word for fault in options.faults for word in ("--fault", fault))
    check_resumed(options.out, sweep.name, fixed)
    faults = fault_axes(with_faults, options.overrides)
    if not options.seeds:
        check_installed(cells)
        check_rights(cells)
    live = [cell.trial("ray", seed) for cell in cells if options.live and cell.lives for seed in (1, 2)]
    links = same_links(live, options.address)

    def calibrated_cell_at(point: Point) -> Cell:
        return changed(calibrated([cell_at(with_faults, point, options.overrides, grid.shared)], calibration), links)[0]

    description = Description(
        name=sweep.name,
        question=sweep.question,
        script=script,
        seeds=options.seeds or 0,
        live=options.live or 0,
        budget_s=options.budget_s,
        biases=tuple(sweep.biases),
        read=read_lines(options.overrides, sweep.files, sweep.grid),
        calibration=calibration,
        precision=precision_of(sweep, options),
        stated=(*sweep.stated, *stated_by(cells), *faults.stated(), *options.notes),
        shown=shown_columns(sweep, options),
        want=options.want or sweep.want,
        command=sweep.command,
        fixed=fixed,
        skipped=grid.skipped,
        decide=options.decide,
        most_finalists=options.finalists or 0,
        resume=resuming.command_of(sweep.command, options),
        conditions=(*sweep.conditions, *faults.grid),
        variants=tuple(sweep.variants),
        derived=recorded(options, grid.shared.values),
        **presentation(sweep, [cell.point for cell in cells]),
    )
    for sentence in changes(options, grid.shared.values):
        print(sentence)
    if options.out is not None:
        mirror.check_writable(options.out)  # fail before waiting for a cluster
    if options.address is not None:
        from ..run import find_cluster

        find_cluster(options.address)  # fail before anything is written
    return Phases(
        description,
        changed(cells, links),
        options,
        entry=sweep.runs,
        at=calibrated_cell_at,
        build=sweep.trial,
        report=_write_partial_report,
        thresholds=sweep.thresholds,
        open_ended=open_ended(sweep, options),
        looks=looks_of(sweep, options, cells),
    ).run()


def _write_partial_report(result: SweepResult) -> None:
    """Write the report of a sweep that ended early. It omits the script's conclusion, which may need all trials."""
    from ..report import render

    report = render(result, result.folder / "report.html")
    mirror.push(report)
    print(f"report: {mirror.shown(report)}")
