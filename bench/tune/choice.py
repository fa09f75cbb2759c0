"""Which finalist a study recommends: the winner by the summary's rule, or the knee between several objectives."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence

import numpy as np

from ..summary.choice import winner_of
from ..summary.metrics import Estimate, beats, cost
from .study import Objective, Study

Estimates = Sequence[Estimate | None]
"""Of one candidate, one for each objective."""
Beats = Callable[[int, int, int], bool]
"""Whether the trials show that one candidate is better than another in an objective, all three by their indices."""

WIDE = 6
"""An objective whose values on the front span more than this factor is scaled by its logarithm."""


def better(one: Estimate | None, other: Estimate | None, objective: Objective, comparisons: int) -> bool:
    """Whether the trials show that the first estimate is the better one, as one of so many comparisons."""
    return beats(one, other, objective.maximise, comparisons, objective.quantile)


def costs_of(candidates: Sequence[Estimates], study: Study) -> list[list[float]]:
    """For each candidate, what orders it in each objective; lower is better.

    Where the latencies of all candidates omit an outage, they are ordered as they were measured.
    """
    columns = []
    for at, objective in enumerate(study.objectives):
        found = [each[at] for each in candidates]
        column = [cost(each, objective.maximise) for each in found]
        if not objective.maximise and all(map(math.isinf, column)):
            column = [math.inf if each is None else each.value for each in found]
        columns.append(column)
    return [list(row) for row in zip(*columns, strict=True)]


def pareto(costs: Sequence[Sequence[float]]) -> list[int]:
    """The indices of the candidates for which no other one is better in one objective and as good in the rest."""

    def dominates(one: Sequence[float], other: Sequence[float]) -> bool:
        return list(one) != list(other) and all(a <= b for a, b in zip(one, other, strict=True))

    return [at for at, own in enumerate(costs) if not any(dominates(other, own) for other in costs)]


def chosen(costs: Sequence[Sequence[float]], shown: Beats, study: Study) -> int:
    """The index of the recommended one among at least one candidate."""
    if study.want or len(study.objectives) == 1:
        return winner_of(dict(enumerate(costs)), shown)[0]
    front = pareto(costs)
    return front[knee([costs[at] for at in front])]


def knee(front: Sequence[Sequence[float]]) -> int:
    """The index of the costs that are nearest to the best of every objective, each scaled to its range on the front."""
    columns = [_scaled(column) for column in zip(*front, strict=True)]
    return int(np.argmin(np.hypot.reduce(np.array(columns), axis=0)))


def _scaled(costs: Sequence[float]) -> list[float]:
    """0 for the best and 1 for the worst. An infinite cost stays so, unless all are."""
    finite = [each for each in costs if math.isfinite(each)]
    if not finite:
        return [0.0] * len(costs)
    low, high = min(finite), max(finite)
    if low * high > 0 and max(low / high, high / low) > WIDE:
        return [math.log(each / low) / math.log(high / low) if math.isfinite(each) else each for each in costs]
    return [(each - low) / (high - low or 1.0) for each in costs]
