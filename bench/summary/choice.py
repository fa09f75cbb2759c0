"""The setting that one would choose among cells that ran under equal conditions."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import combinations
from typing import Any, TypeVar

from ..checkers import harm as harms
from ..stats.significance import exceeds
from .cells import Group
from .goals import Goal
from .metrics import Measure, measure
from .outcomes import VOID, outcomes_of, set_aside

Key = TypeVar("Key")

MOST_COMPARED = 60
"""Of more cells, only those with the best medians are compared pair by pair."""


@dataclass(frozen=True)
class Decision:
    """What to choose under one set of conditions.

    Attributes:
        conditions: the values of the axes that are conditions.
        groups: the cells that were compared.
        aside: those that were set aside, each with its bad outcomes or the text of the bounds that it missed.
        winner: None if every cell was set aside.
        merits: the metrics that made it win, in the order of the ranking.
        best: whether its median in the last of these is the best among the cells that the earlier ones left.
        unmeasured: the harms that other cells did, and that were not measured for it.
        tied: the cells that the trials cannot distinguish from it.
        unavoidable: its own bad outcomes, which no other cell avoids.
        faster: a cell that was set aside although it is better than the winner, and the metric in which it is.
    """

    conditions: Mapping[str, Any]
    groups: tuple[Group, ...]
    aside: Mapping[Group, Sequence[str]] = field(default_factory=dict)
    winner: Group | None = None
    merits: tuple[Measure, ...] = ()
    best: bool = True
    unmeasured: tuple[str, ...] = ()
    tied: tuple[Group, ...] = ()
    unavoidable: tuple[str, ...] = ()
    faster: tuple[Group, Measure] | None = None


def winner_of(
    costs: Mapping[Key, Sequence[float]], beats: Callable[[Key, Key, int], bool]
) -> tuple[Key, dict[Key, int | None]]:
    """The winner among some cells, and for each other one the index of the metric in which it wins, if there is one.

    Between two cells, the first metric in which they differ decides, unless the medians of an earlier one are further
    apart the other way: undecided is not equal. If none decides, their medians do. The winner loses the fewest of these
    contests (Copeland's rule), so a cell never gains by getting worse.

    Args:
        costs: of each cell, the median of each metric in the order of the ranking; lower is better.
        beats: whether the trials show that one cell is better than another in the metric with that index.
    """
    keys = sorted(costs, key=lambda key: tuple(costs[key]))[:MOST_COMPARED]

    def decides(one: Key, other: Key, at: int) -> bool:
        *earlier, own = (_lead(mine, theirs) for mine, theirs in zip(costs[one][: at + 1], costs[other], strict=False))
        return all(-lead <= own for lead in earlier) and beats(one, other, at)

    decided: dict[tuple[Key, Key], int] = {}
    losses: Counter[Key] = Counter()
    for ahead, behind in combinations(keys, 2):
        pairs = ((ahead, behind), (behind, ahead))
        contests = ((pair, at) for at in range(len(costs[ahead])) for pair in pairs if decides(*pair, at))
        pair, at = next(contests, (pairs[0], None))
        losses[pair[1]] += 1
        if at is not None:
            decided[pair] = at
    best = min(keys, key=losses.__getitem__)
    return best, {other: decided.get((best, other)) for other in keys if other != best}


def _lead(mine: float, theirs: float) -> float:
    """By what share one cost is lower than another, from -1 to 1."""
    if mine == theirs:
        return 0.0
    if math.isinf(mine) or math.isinf(theirs):
        return math.copysign(1.0, theirs - mine)
    return (theirs - mine) / max(abs(mine), abs(theirs))


def decide(
    conditions: Mapping[str, Any], groups: Sequence[Group], ranking: Sequence[Measure], goal: Goal, decisions: int = 1
) -> Decision:
    """Set aside the cells with a bad outcome, and rank the rest.

    Args:
        conditions: under which all of them ran.
        groups: at least one.
        ranking: the metrics that decide, the first one first.
        goal: the user's bounds.
        decisions: how many are made in the same sweep. They share the chance of a false claim.
    """
    outcomes = {group: outcomes_of(group.trials) for group in groups}
    aside = {group: missed for group in groups if (missed := goal.missed_by(group.trials))}
    aside |= {group: [VOID] for group in groups if not group.counted}
    bounded = [goal.columns[bound.key] for bound in goal.bounds]
    aside |= set_aside({group: outcomes[group] for group in groups if group not in aside}, bounded)
    left = [group for group in groups if group not in aside]
    if not left:
        return Decision(conditions, tuple(groups), aside)
    # Where every cell did the same harm, doing less of it comes before speed.
    shared = [name for name in harms.WORDS if all(outcomes[group].get(name) for group in left)]
    ranking = ranking if goal.order else [*(measure(name) for name in shared if name not in bounded), *ranking]
    comparisons = decisions * len(ranking) * math.comb(len(left), 2)

    def beats(one: Group, other: Group, at: int) -> bool:
        return ranking[at].beats(one.estimate(ranking[at]), other.estimate(ranking[at]), comparisons)

    costs = {group: [each.cost(group.estimate(each)) for each in ranking] for group in groups}
    winner, won = winner_of({group: costs[group] for group in left}, beats)
    merits, best = _merits(winner, won, costs)
    ahead = (
        (min(better, key=lambda group: costs[group][at]), ranking[at])
        for at in (*merits, *range(len(ranking)))
        if (better := [group for group in aside if exceeds(costs[winner][at], costs[group][at])])
    )
    return Decision(
        conditions,
        tuple(groups),
        aside,
        winner,
        merits=tuple(ranking[at] for at in merits if winner.estimate(ranking[at]) is not None),
        best=best,
        unmeasured=tuple(name for name in harms.WORDS if name not in outcomes[winner] and _any_has(outcomes, name)),
        tied=tuple(group for group, at in won.items() if at is None),
        unavoidable=tuple(name for name, has in outcomes[winner].items() if has and name not in bounded),
        faster=next(ahead, None),
    )


def _any_has(outcomes: Mapping[Group, Mapping[str, bool]], name: str) -> bool:
    return any(each.get(name) for each in outcomes.values())


def _merits(
    winner: Group, won: Mapping[Group, int | None], costs: Mapping[Group, Sequence[float]]
) -> tuple[list[int], bool]:
    """The metrics that made a cell win, up to the first in which it is the best of the cells that are left.

    Against a cell that it does not beat significantly, that is the first metric in which its median is better.
    """
    own = costs[winner]
    by_medians = {group: next((at for at, cost in enumerate(costs[group]) if own[at] < cost), None) for group in won}
    reasons = (by_medians[group] if at is None else at for group, at in won.items())
    merits = sorted({at for at in reasons if at is not None})
    for count, merit in enumerate(merits, 1):
        left = [group for group, at in won.items() if at is None or at >= merit]
        if not any(exceeds(own[merit], costs[group][merit]) for group in left):
            return merits[:count], True
    return merits[:1], False
