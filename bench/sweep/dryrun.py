"""``--dry-run``: the cells of a sweep, and an estimate of its time."""

from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import compress
from typing import TYPE_CHECKING

from ..assessment.machine import worth_repeating
from ..execution.preloads import live_preload_s
from ..execution.runner import LIVE_OVERHEAD_S
from ..execution.worker import own_versions
from ..results import mirror
from ..results.grid import Cell, axis_title, describe, show
from ..results.repeats import key_of
from ..results.searches import is_search
from ..results.store import Row, RunFolder
from ..spec.sweep_options import Options
from ..stats.contest import RACE_S
from ..support.platforms import usable_cores
from ..units import in_words, plural
from .capacity import expected_probes
from .described import settled_by
from .finalists import only_these_live
from .planning import plan, precision_of
from .preparing import estimate_s
from .probes import LIVE_S
from .runtimes import as_stored
from .stopping import looks_of

if TYPE_CHECKING:
    from .api import Sweep


def dry_run(sweep: Sweep, options: Options) -> None:
    """Print the cells, their number and about how long they will take."""
    sweep, options = settled_by(sweep, options)
    cells, options, grid = plan(sweep, options)
    commands = commands_of(cells)
    seeds, live = options.seeds or 0, options.live or 0
    precision = precision_of(sweep, options)
    if precision is not None and seeds:
        seeds = precision.first
    looks = looks_of(sweep, options, cells)
    seeds = looks[0] if looks else seeds
    titles = [axis_title(name) for name in cells[0].point]
    rows = [[show(name, value) for name, value in cell.point.items()] for cell in cells]
    widths = [max(len(row[i]) for row in [titles, *rows]) for i in range(len(titles))]
    for row in [titles, *rows]:
        print("  ".join(text.rjust(width) for text, width in zip(row, widths, strict=True)).rstrip())
    for each in grid.skipped:
        print(f"skipped {describe(each.point)}: {each.reason}")
    for text in commands:
        print(text)
    workers = options.jobs or usable_cores()
    if options.finalists:
        cells = _with_likely_finalists(cells, options)
        best = plural(min(options.finalists, len(cells)), "setting")
        print(f"live trials: only for the best {best} under each condition")
    if is_search(sweep.command, (cell.point for cell in cells)):
        _searches(cells, seeds, live, workers, sweep.runs)
        return
    simulated_s, live_s = estimate_s(cells, seeds, live, workers, sweep.runs)
    simulated, lives = sum(cell.of(seeds) for cell in cells), live * sum(cell.lives for cell in cells)
    if options.out is not None and (stored := RunFolder(options.out).rows()):
        done = _finished(stored, cells, {"sim": seeds, "ray": live}, sweep)
        unused = len(stored) - done.total()
        others = f"; {unused} of other code versions or other cells will not be reused" * bool(unused)
        print(f"{mirror.shown(options.out)} holds {plural(done.total(), 'finished trial')}{others}")
        simulated, simulated_s = simulated - done["sim"], simulated_s * (1 - done["sim"] / max(1, simulated))
        lives, live_s = lives - done["ray"], live_s * (1 - done["ray"] / max(1, lives))
    print(f"{plural(len(cells), 'cell')}, {trials_text(simulated, simulated_s, lives, live_s, workers)}")
    if precision is not None and seeds:
        print(
            f"precision: after {precision.first} seeds per cell, {precision.step} more up to {precision.most} where "
            f"the interval of {axis_title(precision.metric)} is wider than +-{precision.width:.1%}"
        )
    if looks:
        later = " and then ".join(map(str, (*looks[1:], options.seeds)))
        print(f"after {seeds} seeds per cell, it goes on to {later} unless the answer is settled")
    if options.decide:
        print(race_text(options.budget_s or RACE_S))
    elif options.budget_s is not None and not (options.exact and not live):
        if options.exact:
            what = "it limits live trials, but not the requested seeds"
        else:
            what = "fewer seeds if that is short" + ", more if time is left" * (options.seeds_asked is None)
        print(f"budget {options.budget_s:g} s: {what}")


def _with_likely_finalists(cells: Sequence[Cell], options: Options) -> list[Cell]:
    """The finalists are not known yet, so those of the folder's last run stand for them, or else the first cells."""
    before = None if options.out is None else RunFolder(options.out).description()
    if before is not None and before.finalist_cells and before.most_finalists == options.finalists:
        return only_these_live(cells, before.finalist_cells)
    return only_these_live(cells, [cell.point for cell in cells if cell.lives][: options.finalists])


def _finished(stored: Sequence[Row], cells: Sequence[Cell], wanted: Mapping[str, int], sweep: Sweep) -> Counter[str]:
    """How many of the wanted trials of each runtime need not run again."""
    versions = own_versions(sweep.runs, (cell.template for cell in cells), [sweep.trial])
    usable = [row for row in stored if row.result.error is None and not worth_repeating(row.result)]
    keys = {row.key for row in usable}
    forms = as_stored(cells, usable)
    done: Counter[str] = Counter()
    for cell in cells:
        for runtime, count in (("sim", cell.of(wanted["sim"])), ("ray", wanted["ray"] * cell.lives)):
            for trial in (cell.trial(runtime, seed) for seed in range(1, count + 1)):
                done[runtime] += any(key_of(each, versions[trial.protocol]) in keys for each in forms(trial))
    return done


def commands_of(cells: Sequence[Cell]) -> list[str]:
    """Return the commands that start the servers of each cell that has any, under a heading."""
    from ..subject import subject_of

    found = {cell.label: subject_of(cell.template.protocol).commands(cell.template) for cell in cells}
    return ["\n  ".join([f"commands of {label}:", *lines]) for label, lines in found.items() if lines]


def trials_text(simulated: int, simulated_s: float, live: int, live_s: float, workers: int) -> str:
    """Return the number of trials in each runtime, with the time that they take."""
    parts = [
        f"{plural(simulated, 'simulated trial')} (about {in_words(simulated_s)} on {plural(workers, 'core')})",
        f"{plural(live, 'live trial')} (about {in_words(live_s)})",
    ]
    return " and ".join(compress(parts, (simulated, live))) or "no trials"


def race_text(budget_s: float) -> str:
    """Return what ``--decide`` adds."""
    return f"then a race, until the answer is decided or equal, for at most {budget_s:g} s in total"


def _searches(cells: Sequence[Cell], seeds: int, live: int, workers: int, entry: str) -> None:
    """Print the estimate for ``rate=max``. A simulated probe takes about as long as its cell's closed loop."""
    simulated, lives = expected_probes(seeds), expected_probes(live)
    simulated_s, _ = estimate_s(cells, simulated, 0, workers, entry)
    templates = [cell.template for cell in cells if cell.lives]
    lengths_s = [max(LIVE_S, each.duration / 1e9) + LIVE_OVERHEAD_S + live_preload_s(each) for each in templates]
    parts = [
        f"{plural(simulated * len(cells), 'simulated probe')} ({simulated_s:.0f} s on {plural(workers, 'core')})",
        f"{plural(lives * len(lengths_s), 'live probe')} ({lives * sum(lengths_s):.0f} s)",
    ]
    probes = " and ".join(compress(parts, (simulated, lives)))
    print(f"{plural(len(cells), 'cell')}; the searches take about {probes}")
