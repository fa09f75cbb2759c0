"""Lets a simulated sweep stop before its last seed, once its answer is settled."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from ..execution.plan import Plan
from ..network.stretches import logs_of
from ..results.grid import Cell
from ..results.result import SweepResult
from ..results.searches import is_search
from ..spec.sweep_options import Options
from ..summary import summarize
from ..summary.stability import is_settled
from ..trial import Trial
from .plan import CellJob, Fixed
from .planning import open_ended
from .race import Race

if TYPE_CHECKING:
    from .api import Sweep

LOOKS = (5, 10)
"""The seeds per cell after which a sweep looks whether it needs the rest."""


def looks_of(sweep: Sweep, options: Options, cells: Sequence[Cell]) -> tuple[int, ...]:
    """Return the numbers of seeds after which a sweep may stop. There are none if it has to run all its seeds."""
    spends_budget = options.budget_s is not None and not options.decide
    if "sim" not in open_ended(sweep, options) or spends_budget or (options.live and not options.finalists):
        return ()
    # Only the shared answer is known to be settled. A comparison, a script or a published result may need more.
    if not sweep.has_shared_answer or options.baseline is not None or options.publish is not None:
        return ()
    if is_search(sweep.command, (cell.point for cell in cells)) or any(_needs_every_seed(c.template) for c in cells):
        return ()
    return tuple(each for each in LOOKS if each < (options.seeds or 0))


def _needs_every_seed(trial: Trial) -> bool:
    """Return whether each seed tries something new: another chance of a violation, or another stretch of a log."""
    hunts = trial.mutant is not None or trial.nemesis is not None
    return hunts or bool(logs_of(trial.network, trial.duration - trial.warmup))


def until_settled(
    cells: Sequence[Cell], looks: Sequence[int], so_far: Callable[[], SweepResult], aim_at: Callable[[int], None]
) -> Plan[CellJob]:
    """Return the plan that gives each cell the seeds of one look after another, until the answer is settled.

    Args:
        cells: of the sweep.
        looks: the rising numbers of seeds per cell. The last one ends the plan in any case.
        so_far: returns the result with the trials that have finished.
        aim_at: is told the number of seeds before they run.
    """
    seeds, *later = looks

    def next_turn() -> Plan[CellJob] | None:
        nonlocal seeds
        if not later:
            return None
        summary = summarize(so_far())
        # A resumed sweep does not stop below the seeds that it has, so that all its cells end with equally many.
        if all(len(each.trials) <= seeds for each in summary.groups) and is_settled(summary):
            return None
        done, seeds = seeds, later.pop(0)
        aim_at(seeds)
        return Fixed(cells, seeds, first=done + 1)

    aim_at(seeds)
    return Race(Fixed(cells, seeds), next_turn)
