"""The rule by which a script's conclusion may call one setting better than another."""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike

from .intervals import LEVEL

FEWEST = 3
"""Trials that each setting needs. Fewer cannot show how much a metric varies with the seed."""
MARGIN = 0.02
"""A smaller relative difference decides nothing, however exactly a simulation repeats it."""


def below(lower: ArrayLike, upper: ArrayLike, level: float = LEVEL) -> bool:
    """Whether independent trials show that the first metric is lower than the second, by Welch's two-sided t test.

    Where that test is undefined, because nothing varies or a value is infinite, the ranges must not overlap.
    """
    from scipy.stats import ttest_ind_from_stats

    low, high = np.asarray(lower, dtype=float), np.asarray(upper, dtype=float)
    if min(len(low), len(high)) < FEWEST:
        return False
    if np.isinf(low).any() or np.isinf(high).any() or not (low.std() or high.std()):
        return _exceeds(high.min(), low.max())
    test = ttest_ind_from_stats(
        low.mean(), low.std(ddof=1), len(low), high.mean(), high.std(ddof=1), len(high), equal_var=False
    )
    return _exceeds(high.mean(), low.mean()) and bool(test.pvalue < 1 - level)


def _exceeds(high: float, low: float) -> bool:
    return bool(high > low and high - low > MARGIN * min(abs(low), abs(high)))
