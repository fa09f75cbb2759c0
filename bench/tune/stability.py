"""Would other seeds give the same recommendation?

The fresh seeds are drawn anew, with replacement, and the recommendation is made again from these.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence

import numpy as np

from ..stats.contest import Entry
from . import metrics
from .choice import leader_of, samples_of
from .conditions import by_condition
from .confirming import Contest
from .outcome import Finalist
from .resampling import Stability
from .search import excesses
from .tie_break import safest

DRAWS = 200
FEWEST = 5
"""Fresh seeds that it takes: draws from fewer mostly repeat them, and so agree."""


def stability(contest: Contest, best: Finalist | None, draws: int = DRAWS) -> Stability:
    """Make the recommendation again and again, each time from other seeds.

    A seed is drawn for all candidates at once, as they share it. Who is tried is not varied: that takes another search.
    """
    rng = np.random.default_rng(contest.study.seed)
    trials = len(by_condition(contest.rows[0].found)[0]) if contest.rows else 0
    ends = Counter(_recommended(contest, rng.integers(0, trials, trials).tolist()) for _ in range(draws))
    mine = "" if best is None else best.name
    alike = () if best is None else best.alike
    return Stability(
        draws=draws,
        same=ends[mine],
        alike=sum(ends[name] for name in alike),
        others={name: times for name, times in ends.most_common() if name != mine and name not in alike},
    )


def _recommended(contest: Contest, seeds: Sequence[int]) -> str:
    """The leader on these seeds."""
    study = contest.study
    drawn = {
        at: [part[seed] for part in by_condition(row.found) for seed in seeds]
        for at, row in enumerate(contest.rows)
        if not contest.aside[at]
    }
    drawn = {at: found for at, found in drawn.items() if max(excesses(found, study)) <= 0}
    estimates = {at: [metrics.estimate(found, each) for each in study.objectives] for at, found in drawn.items()}
    left = [at for at in drawn if metrics.comparable([each.value if each else math.nan for each in estimates[at]])]
    left = [left[at] for at in safest([drawn[at] for at in left], study)]
    if not left:
        return ""
    samples = samples_of([drawn[at] for at in left], range(len(left)), study)
    entries = {at: Entry(study.described(contest.rows[at].point), own) for at, own in zip(left, samples, strict=True)}
    return contest.rows[leader_of(entries, study)].name


def told(found: Stability, finalists: Sequence[Finalist], conditions: int = 1) -> str:
    """One sentence."""
    drawn = f"of {found.draws} resamples of the trials"
    if finalists and finalists[0].trials < FEWEST * conditions:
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
