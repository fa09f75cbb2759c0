"""The metrics that ``--want`` can name in a study without a script: the columns of a sweep's frame."""

from __future__ import annotations

from collections.abc import Callable

from ..checkers.harm import WORDS as HARMS
from ..errors import unknown_name
from ..results.figure import figure_of
from ..results.grid import axis_title, in_seconds
from ..results.result import LATENCIES, more_is_better
from ..results.store import metrics
from ..stats import tradeoffs
from ..stats.rare import MONTH_S
from ..trial import Result
from .study import Objective, Rate

OUTAGE = "unavailable_s"
UNDETECTED = (
    "For the bound, an undetected outage counts as the longest that this load could miss. More load detects "
    "shorter ones."
)
ALIASES = {"outage": "unavailable_s", "median": "p50_s", "harm": "harmful", "harms": "harmful"}
TITLES = {"unavailable_s": "outage", "harmful": "harm"} | {name: f"{axis_title(name)} latency" for name in LATENCIES}
EVENTS = (
    "needless_elections", "leader_changes", "mistakes", "undetected", "false_suspicions", "waited_for_dead",
    "refused_requests", "falsely_refused", "fail", "info", "harmful",
)  # fmt: skip
"""Counts of what should not happen. A bound on one must hold in every trial, not just in the median trial."""


def short_names() -> dict[str, str]:
    """The name of each column without its unit, and the aliases, each with its column."""
    return {each.removesuffix("_s").removesuffix("_ops"): each for each in (*metrics(), *tradeoffs.NAMES)} | ALIASES


def column_of(name: str) -> str:
    """The column that a name stands for. Its unit may be left out, as in ``p99``.

    Raises:
        UsageError: there is none; the nearest is named.
    """
    short = short_names()
    if name in short.values() or "." in name:  # checks add columns of their own, such as convergence.after_s
        return name
    if found := short.get(name) or short.get(f"{name}s"):
        return found
    raise unknown_name("metric in --want", name, short)


def objective(column: str, key: str = "") -> Objective:
    """A column as an objective. A harm is a percentage, because its count would favour whatever serves least."""
    title = TITLES.get(column, axis_title(column))
    if column in HARMS:
        return Objective(title, _share(column, 100), unit="%", key=key)
    unit = "s" if in_seconds(column) else "operations/s" if column.endswith("_ops_s") else ""
    maximise = more_is_better(column) or column in ("accuracy", "served_while_down")
    return Objective(title, column, maximise=maximise, unit=unit, key=key, always=column in EVENTS)


def rate(column: str, bound: str) -> Rate | None:
    """The rate over all trials that a bound such as ``0.1%`` or ``1/hour`` limits; None if it limits the column."""
    if column in HARMS:
        return Rate(axis_title(column), HARMS[column].split()[0].removesuffix("s"), _share(column, 1), f"{column}_of")
    if column in EVENTS and "/" in bound:
        return Rate(axis_title(column), "month", lambda result: figure_of(result, column) / _months(result), _months)
    return None


def outage_at_most(result: Result) -> float:
    """The outage, or if a fault caused none that the load could detect, the longest that it may have missed."""
    outage = figure_of(result, OUTAGE)
    return (result.unavailable_resolution_s or 0.0) if result.faults and outage == 0 else outage


def _share(harm: str, scale: int) -> Callable[[Result], float | None]:
    def share(result: Result) -> float | None:
        found = result.harm.get(harm)
        return scale * found.count / found.of if found is not None and found.of else None

    return share


def _months(result: Result) -> float:
    return result.duration_s / MONTH_S
