"""The metrics that ``--want`` can name in a study without a script: the columns of a sweep's frame."""

from __future__ import annotations

from collections.abc import Callable

from ..checkers.harm import WORDS as HARMS
from ..results.figure import LATENCIES, figure_of, more_is_better
from ..results.grid import axis_title, in_seconds
from ..stats.rare import MONTH_S
from ..summary.metrics import EVENTS, LONGEST_OUTAGE, OUTAGE, measure
from ..trial import Result
from .study import Objective, Rate

UNDETECTED = (
    "For the bound, an undetected outage counts as the longest that this load could miss. More load detects "
    "shorter ones."
)
OUTAGES = (OUTAGE, LONGEST_OUTAGE)
TITLES = {OUTAGE: "outage", LONGEST_OUTAGE: "outage", "harmful": "harm"}
TITLES |= {name: f"{axis_title(name)} latency" for name in LATENCIES}


def objective(column: str, key: str = "") -> Objective:
    """A column as an objective. A harm is a percentage, because its count would favour whatever serves least."""
    title = TITLES.get(column, axis_title(column))
    if column in HARMS:
        return Objective(title, _share(column, 100), unit="%", key=key)
    unit = "s" if in_seconds(column) else "operations/s" if column.endswith("_ops_s") else ""
    return Objective(title, column, maximise=more_is_better(column), unit=unit, key=key, always=column in EVENTS)


def rate(column: str) -> Rate:
    """The rate over all trials that a bound such as ``0.1%`` or ``1/hour`` limits."""
    if column in HARMS:
        return Rate(axis_title(column), HARMS[column].split()[0].removesuffix("s"), _share(column, 1), f"{column}_of")
    return Rate(axis_title(column), "month", lambda result: figure_of(result, column) / _months(result), _months)


def outage_at_most(result: Result) -> float | None:
    """The longest outage, or if the load could detect none, the longest that it may have missed."""
    found = measure(LONGEST_OUTAGE).read(result)
    return None if found is None else found.worst


def _share(harm: str, scale: int) -> Callable[[Result], float | None]:
    def share(result: Result) -> float | None:
        found = result.harm.get(harm)
        return scale * found.count / found.of if found is not None and found.of else None

    return share


def _months(result: Result) -> float:
    return result.duration_s / MONTH_S
