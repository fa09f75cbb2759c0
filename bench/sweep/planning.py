"""What one run of a sweep does: its cells, their numbers of trials, and their service times."""

import math
from collections.abc import Sequence
from dataclasses import fields, replace
from typing import TYPE_CHECKING

import msgspec

from ..errors import (
    UsageError,
)
from ..execution.lengths import check_lengths
from ..results.evidence import limit_in_bytes
from ..results.grid import Cell, calibrated
from ..results.measurable import check_measurable
from ..results.metric_names import known_column
from ..results.store import RunFolder
from ..runtime.calibration import Calibration, check_service, kept
from ..spec.sweep_options import Options
from ..stats.contest import RACE_S
from ..stats.looks import Precision
from ..summary.goals import goal_of
from ..summary.metrics import column_of
from ..support import limits
from ..units import plural
from .expanding import Grid, error_for_compute, expand_grid
from .finalists import LIVE_TRIALS, as_candidates
from .runtimes import as_asked, check_live

if TYPE_CHECKING:
    from .api import Sweep


def plan(sweep: Sweep, options: Options) -> tuple[list[Cell], Options, Grid]:
    """Return the cells of a run, its options with their numbers filled in, and the whole grid."""
    options = resolved(sweep, options)
    asked: list[str] = []
    if sweep.measure is None and sweep.compute is None:  # a script's own metrics are not known yet
        asked += [*shown_columns(sweep, options), *goal_of(options.want or sweep.want).columns.values()]
        asked += [known_column(each.metric) or each.metric for each in sweep.thresholds]
    grid = expand_grid(sweep.under(options), options)
    cells = grid.cells[: options.cells]
    cells, options = as_asked(as_candidates(cells) if options.finalists else cells, options)
    if not options.seeds:
        cells = [replace(cell, index=index) for index, cell in enumerate(each for each in cells if each.lives)]
        if not cells:
            raise UsageError("none of these cells has live trials: leave out --runtime ray")
    _check_trial_limit(sweep, cells, options)
    if options.live:
        check_live(cells)
    simulated = [cell.trial("sim", 1) for cell in cells if cell.of(options.seeds or 0)]
    trials = [*simulated, *(cell.trial("ray", 1) for cell in cells if options.live and cell.lives)]
    check_lengths(trials, sweep.runs)
    check_measurable(asked, trials)
    return calibrated(cells, calibration_of(sweep, options)), options, grid


def _check_trial_limit(sweep: Sweep, cells: Sequence[Cell], options: Options) -> None:
    """Refuse a sweep with more trials than the limit allows, unless a budget will end it earlier."""
    precision = precision_of(sweep, options)
    asked = {"live trials": options.live or 0, "seeds": options.seeds or 0}
    if options.budget_s is not None and not options.exact:
        asked = {}
    if precision is not None:
        asked["seeds"] = precision.most
    for what, each in asked.items():
        some = cells if what == "seeds" else cells[: options.finalists]
        total = sum(cell.of(each) if what == "seeds" else each for cell in some)
        limits.TRIALS.check_total(total, f"{plural(len(some), 'cell')} with {limits.number(each)} {what} each")


def calibration_of(sweep: Sweep, options: Options) -> Calibration | None:
    """Return the calibration that gives simulated trials their service times, or None for the default times.

    Raises:
        UsageError: no floor is stored for this machine, or the run's folder was begun with other service times.
    """
    asked = sweep.service if options.service is None else options.service
    check_service(asked)
    folder = None if options.out is None else RunFolder(options.out)
    before = None if folder is None else folder.description()
    if before is None or not before.sittings:
        return kept() if asked == "calibrated" else None
    began = "default" if before.calibration is None else "calibrated"
    if options.service is not None and asked != began:
        raise UsageError(f"{folder} began with {began} service times: give another folder with --out")
    return before.calibration


def resolved(sweep: Sweep, options: Options) -> Options:
    """Validate the options, and fill in the sweep's own values for those that were not given.

    Raises:
        UsageError: a number is out of range.
    """
    if options.resolved:
        return options
    options = replace(options, decide=(options.decide or sweep.decide) and not options.no_decide)
    seeds = sweep.seeds if options.seeds is None else options.seeds
    live = sweep.live if options.live is None else options.live
    own_budget = RACE_S if options.decide else sweep.budget_s
    budget = own_budget if options.budget_s is None else options.budget_s
    if options.runtime not in (None, "sim", "ray"):
        raise UsageError(f"unknown runtime {options.runtime!r}: sim or ray")
    options.check_finalists()
    if options.finalists:
        live = live or LIVE_TRIALS
    elif options.runtime == "sim":
        live = 0
    if options.runtime == "ray":
        # Nothing is simulated, so an explicit number of seeds means that many live trials.
        live, seeds = (options.seeds or max(live, 1)) if options.live is None else live, 0
    for name, value in (("seeds", seeds), ("live", live)):
        if value < 0:
            raise UsageError(f"{name} {value} is out of range: at least 0")
    if live and sweep.compute is not None:
        raise error_for_compute(sweep, "nothing of this sweep runs live")
    if seeds + live == 0:
        raise UsageError("nothing to run: neither seeds nor live trials are asked for")
    replace(options, budget_s=budget).check()
    if options.precision is not None and not 0 < options.precision < math.inf:
        raise UsageError(f"precision {options.precision:g} is out of range: a share of the median, above 0")
    if options.precision is not None and options.seeds is not None:
        raise UsageError("give either seeds or a precision: the precision decides the number of seeds")
    if options.cells is not None and options.cells < 1:
        raise UsageError(f"cells {options.cells} is out of range: at least 1")
    limit_in_bytes(options.evidence_mb)
    exact = options.seeds is not None and options.budget_s is None and not options.decide
    options = replace(options, seeds_asked=options.seeds, live_asked=options.live)
    return replace(options, seeds=seeds, live=live, budget_s=budget, exact=exact, resolved=True)


def open_ended(sweep: Sweep, options: Options) -> list[str]:
    """Return the runtimes for which neither the resolved options nor the script give the number of trials."""
    defaults = {each.name: each.default for each in fields(sweep)}
    # The numbers of a described sweep are among its options, and its fields only hold their defaults.
    own = {name for name in ("seeds", "live") if sweep.spec is None and getattr(sweep, name) != defaults[name]}
    seeds_given = options.seeds_asked is not None or "seeds" in own
    given = {
        "sim": seeds_given or precision_of(sweep, options) is not None,
        "ray": options.live_asked is not None or "live" in own or (options.seeds_asked and not options.seeds),
    }
    return [runtime for runtime, is_given in given.items() if not is_given]


def shown_columns(sweep: Sweep, options: Options) -> tuple[str, ...]:
    """Return the columns that ``--show`` names. A name may be given with or without its unit."""
    names = [name.strip() for each in (*sweep.show, *options.show) for name in each.split(",")]
    if sweep.measure is None and sweep.compute is None:
        return tuple(dict.fromkeys(column_of(name, "metric in --show") for name in names))
    return tuple(dict.fromkeys(names))  # these may be the script's own metrics, which are not known yet


def precision_of(sweep: Sweep, options: Options) -> Precision | None:
    """Return the precision to reach in this run. An explicit number of seeds turns the sweep's own off."""
    if options.precision is not None:
        declared = sweep.precision or Precision(metric=sweep.metric, width=options.precision)
        return msgspec.structs.replace(declared, width=options.precision)
    return sweep.precision if options.seeds_asked is None else None
