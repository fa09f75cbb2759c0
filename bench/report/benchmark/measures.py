"""The metrics of a benchmark: how each is read from a trial, summarized over trials, and written."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ...checkers import harm as harms
from ...results.answer import shown
from ...results.grid import axis_title, in_seconds
from ...results.result import LATENCIES
from ...results.store import CENSORED, extra, flat
from ...stats.intervals import median_interval
from ...stats.tradeoffs import SHARES
from ...trial import Result
from .. import model
from ..outages import longer_outages
from .groups import Group

OUTAGE = "unavailable_s"
OF_ONE_CLIENT = {"writes": "write_outage_s", "reads": "read_outage_s"}
HIDDEN = 3.0
"""One client's outage gets a column from this multiple of the outage of all. Less is the time until its next retry."""
SCALES = {"": 1, "/s": 1, "s": 1, "ms": 1e3, "µs": 1e6, "%": 100}


class Summary(NamedTuple):
    """A metric of one group.

    Attributes:
        value, low, high: the estimate and its interval, whose ends are NaN for one trial.
        values: one per trial.
        resolution: the most that a value of 0 may stand for.
    """

    value: float
    low: float
    high: float
    values: Sequence[float]
    resolution: float = 0.0


@dataclass(frozen=True)
class Measure:
    """A column of numbers.

    Attributes:
        name: its suffix gives the unit.
        title: for a heading or a sentence.
        read: the value of a trial; None if it was not measured, infinite if it was longer than could be observed.
        harm: the name of the harm whose share it is; empty for other metrics.
    """

    name: str
    title: str
    read: Callable[[Result], float | None]
    harm: str = ""

    def of(self, group: Group) -> Summary | None:
        """The median with its interval. A median would hide rare harm, so that has its total share and its range."""
        read = map(self.read, group.trials if self.harm else group.counted)
        values = [value for value in read if value is not None and not math.isnan(value)]
        if not values:
            return None
        if self.harm and len(values) > 1:
            total = harms.total(each.harm for each in group.trials)[self.harm]
            return Summary(total.count / total.of, min(values), max(values), values)
        found = median_interval(values)
        unseen = [each for each in group.counted if self.name == OUTAGE and each.faults and not each.unavailable_s]
        resolution = max((each.unavailable_resolution_s or 0.0 for each in unseen), default=0.0)
        return Summary(found.estimate, found.low, found.high, values, resolution)

    def text(self, value: float) -> str:
        """A value with its unit."""
        if math.isinf(value):
            return "no recovery" if self.name in CENSORED else model.BEYOND
        if self.name == OUTAGE and not value:
            return "none"
        if in_seconds(self.name):
            return model.seconds_text(value)
        if self.name.endswith("_share") or self.name in SHARES:
            return f"{_number(100 * value)}%"
        return _number(value) + "/s" * self.name.endswith("_ops_s")

    def told(self, found: Summary) -> str:
        """The value of a group. An outage that was too short to detect is an upper bound."""
        return f"< {self.text(found.resolution)}" if found.resolution and not found.value else self.text(found.value)

    def span(self, found: Summary) -> str:
        """The interval in the unit of the value; empty for one trial, or if both ends read the same."""
        if math.isnan(found.low) or self.text(found.low) == self.text(found.high):
            return ""
        if not found.value and found.high < found.resolution:  # the upper bound that is shown covers all trials
            return ""
        scale = SCALES.get(self.told(found).lstrip("< -0123456789.,"))
        if scale is None or not found.value or math.isinf(found.high) or found.low < 0:
            return f"({self.text(found.low) if found.low else 0} to {self.text(found.high)})"
        return f"({_number(found.low * scale)}-{_number(found.high * scale)})"


def _number(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 else shown(value)


THROUGHPUT = Measure("throughput_ops_s", "throughput", lambda trial: trial.throughput_ops_s)
UNAVAILABLE = Measure(OUTAGE, "outage", lambda trial: math.inf if trial.unavailable_censored else trial.unavailable_s)
UNSERVED = Measure("unserved_share", "unserved requests", lambda trial: trial.latency_s.censored)
OF_SERVED = " of served"


def latency(quantile: str, groups: Sequence[Group]) -> Measure:
    """A quantile over all requests. If it falls among unserved ones in any trial, it is over served ones in all."""
    trials = [each for group in groups for each in group.counted]
    served = any(getattr(each.latency_s, quantile) is None and each.served_s.p50 is not None for each in trials)

    def read(trial: Result) -> float | None:
        value: float | None = getattr(trial.served_s if served else trial.latency_s, quantile)
        return math.inf if value is None and trial.latency_s.censored else value

    return Measure(f"{quantile}_s", quantile + OF_SERVED * served, read)


def _harm(name: str) -> Measure:
    def read(trial: Result) -> float | None:
        found = trial.harm.get(name)
        return found.count / found.of if found is not None and found.of else None

    return Measure(f"{name}_share", axis_title(name), read, name)


def _column(name: str) -> Measure:
    def read(trial: Result) -> float | None:
        row = flat(trial) | extra(trial)
        value = row.get(name)
        if name in CENSORED and row[CENSORED[name]]:
            return math.inf
        if value is None and name in LATENCIES and trial.latency_s.censored:
            return math.inf
        return float(value) if isinstance(value, (int, float)) else None

    return Measure(name, "one client's " * (name in OF_ONE_CLIENT.values()) + axis_title(name.rpartition(".")[2]), read)


def _hides_outage(group: Group, kind: str) -> bool:
    """Whether in most trials with faults one client waited much longer for ``reads`` or ``writes`` than all did."""

    def hides(trial: Result) -> bool:
        found = longer_outages(trial).get(kind) if trial.faults else None
        of_all = max(trial.unavailable_s or 0.0, trial.unavailable_resolution_s or 0.0)
        return found is not None and found.length_s > HIDDEN * of_all

    return 2 * sum(map(hides, group.counted)) > len(group.counted)


def measures_of(groups: Sequence[Group], more: Sequence[str]) -> list[Measure]:
    """The standard metrics, ``more`` columns of the frame, and each harm that happened."""
    found = [THROUGHPUT, latency("p50", groups), latency("p99", groups), UNAVAILABLE]
    found += [_column(name) for kind, name in OF_ONE_CLIENT.items() if any(_hides_outage(g, kind) for g in groups)]
    if any(each.latency_s.censored for group in groups for each in group.counted):
        found.append(UNSERVED)
    done = harms.done(harms.total(each.harm for group in groups for each in group.trials))
    taken = {*done, *(each.name for each in found)}
    found += [_column(name) for name in more if name not in taken]
    return [*found, *map(_harm, done)]
