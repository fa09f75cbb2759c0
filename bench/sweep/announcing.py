"""What a sweep says before trials that would otherwise keep its user waiting without a word."""

from collections.abc import Sequence

from ..execution.preloads import announcement
from ..execution.runner import estimate_live_s
from ..results.grid import Cell
from ..units import exact_duration, in_words

LONG_S = 60.0
"""Live trials that take longer than this together are announced."""


def preloads(cells: Sequence[Cell], seeds: int, live: int, entry: str) -> list[str]:
    """Return the sentences on preloaded keys, because the first trial prints nothing for as long as that takes."""
    simulated = [cell.trial("sim", 1) for cell in cells if seeds and cell.template.workload.preload]
    on_actors = [cell.trial("ray", 1) for cell in cells if live and cell.lives]
    return [*filter(None, (announcement(simulated, entry), announcement(on_actors)))]


def live_length(cells: Sequence[Cell], live: int) -> list[str]:
    """Return how long the live trials will take, if a derived duration makes them longer than the user may expect."""
    trials = [
        cell.trial("ray", 1) for cell in cells if live and cell.lives and "duration" in cell.template.derived_values
    ]
    if (total_s := live * sum(map(estimate_live_s, trials))) <= LONG_S:
        return []
    load = exact_duration(trials[0].duration)
    return [f"Each trial needs {load} of load, so the live ones need {in_words(total_s)} in a row."]
