"""Would other seeds give the same recommendation?

The fresh seeds are drawn anew, with replacement, and the recommendation is made again from these.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence

import numpy as np

from .advice import compromise
from .outcome import Again, Finalist
from .resampling import Stability
from .search import excesses, front, value
from .study import Study
from .tie_break import safest

DRAWS = 200
FEWEST = 5
"""Fresh seeds that it takes: draws from fewer mostly repeat them, and so agree."""


def stability(rows: Sequence[Again], best: Finalist | None, study: Study, draws: int = DRAWS) -> Stability:
    """Make the recommendation again and again, each time from other seeds.

    A seed is drawn for all candidates at once, as they share it. Who is tried is not varied: that takes another search.
    """
    rng = np.random.default_rng(study.seed)
    trials = len(rows[0].found) if rows else 0
    chosen = Counter(_recommended(rows, rng.integers(0, trials, trials).tolist(), study) for _ in range(draws))
    mine = "" if best is None else best.name
    alike = () if best is None else best.alike
    return Stability(
        draws=draws,
        same=chosen[mine],
        alike=sum(chosen[name] for name in alike),
        others={name: times for name, times in chosen.most_common() if name != mine and name not in alike},
    )


def _recommended(rows: Sequence[Again], seeds: Sequence[int], study: Study) -> str:
    names, values, drawn = [], [], []
    for row in rows:
        found = [row.found[seed] for seed in seeds]
        mine = [value(found, each.name, each.quantile) for each in study.objectives]
        if all(each <= 0 for each in excesses(found, study)) and all(map(math.isfinite, mine)):
            names.append(row.name)
            values.append(mine)
            drawn.append(found)
    safe = safest(drawn, study)
    names, values = [names[i] for i in safe], [values[i] for i in safe]
    best = front(values, study)
    return names[best[compromise([values[i] for i in best], study)]] if best else ""


def told(found: Stability, finalists: Sequence[Finalist]) -> str:
    """One sentence."""
    drawn = f"of {found.draws} draws of other seeds"
    if finalists and finalists[0].trials < FEWEST:
        return f"Other seeds may recommend something else: it takes --confirm {FEWEST} or more to find out."
    if found.stable and finalists and not any(each.feasible for each in finalists):
        return f"Other seeds find no setting either: {drawn}, {found.same} end without one."
    if found.stable:
        also = f", {found.alike} to one that cannot be distinguished from it" if found.alike else ""
        return f"Other seeds give the same recommendation: {drawn}, {found.same} lead to it{also}."
    name, times = next(iter(found.others.items()))
    other = next((each.settings for each in finalists if each.name == name), "")
    instead = f"to {other}" if other else "to none, as no candidate meets the constraints"
    return f"Other seeds may recommend something else: {drawn}, {times} lead {instead}."
