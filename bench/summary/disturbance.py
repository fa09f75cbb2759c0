"""Whether the machine held a trial up long enough to change one of its metrics.

A delay is compared with the median of the trial's cell, never with the trial's own value. Otherwise a trial would be
marked less often the more it was harmed, and would be repeated because of its result.

Whatever a disturbed trial's delays can have added to a metric is no evidence against its setting, so answers also
compare its :func:`undisturbed_values`.
"""

import math
from collections.abc import Iterator, Sequence
from statistics import median
from typing import NamedTuple

from ..assessment.held_up import LONGEST, TAIL, TYPICAL, Delay, delays
from ..metrics.catalog import (
    BACK_TO_NORMAL,
    CATCH_UP,
    IN_DOUBT,
    LATENCY_COLUMNS,
    LONGEST_OUTAGE,
    OUTAGE,
    PROPAGATION_MAX,
    THROUGHPUT,
)
from ..trial import Result
from ..trial.burst import of_throughput
from ..trial.capacity import CAPACITY
from .metrics import Measure, measure

SHARE = 0.2
"""A delay matters from this share of the time that it may have lengthened."""
TIMES = {TYPICAL: 4, TAIL: 4, LONGEST: 1}
"""How often a request may meet such a delay: at each of about four hops, but the longest one only once."""
LEAST_S = {TYPICAL: 0.001, TAIL: 0.005, LONGEST: 0.005}
"""An idle machine has delays up to these. They are part of every live number, and no other trial would avoid them."""
_OUTAGES = (OUTAGE, LONGEST_OUTAGE, "write_outage_s", "read_outage_s")
_OF_FAILOVER = ("detect_s", "elect_s", "commit_s", "leaderless_s", BACK_TO_NORMAL, CATCH_UP)
_OF_DETECTORS = ("detection_first_s", "detection_s", "detection_max_s", "spread_s")
_SINGLE = (*_OUTAGES, *_OF_FAILOVER, *_OF_DETECTORS, IN_DOUBT, PROPAGATION_MAX, "convergence.after_s", "streaming_s")
"""The lengths of single events, which one delay can lengthen by all of its own length."""
_OF_STATISTIC = {
    "p50": TYPICAL,
    "mean": TYPICAL,
    "p90": TAIL,
    "p95": TAIL,
    "p99": TAIL,
    "p999": LONGEST,
    "max": LONGEST,
}
_AT_RISK = {
    **{name: (_OF_STATISTIC[column.statistic], name) for name, column in LATENCY_COLUMNS.items()},
    **{name: (LONGEST, name) for name in _SINGLE},
    **{name: (TAIL, name) for name in ("during_p99_s", "before_p99_s", "after_p99_s")},
    **{name: (TYPICAL, name) for name in ("during_p50_s", "before_p50_s", "after_p50_s")},
    THROUGHPUT: (TYPICAL, "p50_s"),
    CAPACITY: (TYPICAL, "p50_s"),
}
"""For each metric that delays can change: the column of the delay, and the time with which it is compared."""
_SLOWER = {"p50": 0.5, "p90": 0.1, "p95": 0.05, "p99": 0.01}
_BEYOND = {name: _SLOWER.get(column.statistic) for name, column in LATENCY_COLUMNS.items()}
"""For each percentile, the share of the requests that are slower."""


class Disturbance(NamedTuple):
    """A delay that could have changed one metric of a trial.

    Attributes:
        cause: in words.
        delay_s: its length: the median, the 99th percentile or the longest, whichever concerns the metric.
        added_s: the most that it can have added to the time with which it is compared.
        share: the same, as a share of that time in the median trial.
    """

    cause: str
    delay_s: float
    added_s: float
    share: float


def disturbances_of(trials: Sequence[Result], metric: Measure) -> list[Disturbance | None]:
    """For each trial of one cell, the largest delay if it could have changed this metric, and otherwise None."""
    if metric.built_in not in _AT_RISK or all(each.bias is None for each in trials):
        return [None] * len(trials)
    column, time = _AT_RISK[metric.built_in]
    trials = list(map(of_throughput, trials)) if metric.built_in == THROUGHPUT else trials
    if (usual := measure(time).median(trials)) is None:
        return [None] * len(trials)
    usual_s = usual.value
    if math.isinf(usual_s):  # nothing lengthens that, but delays that slowed the served requests may have caused it
        column, time, usual_s = TYPICAL, "p50_s", median(each.served_s.p50 or 0.0 for each in trials)
    found = []
    for trial in trials:
        effects = [each for delay in delays(trial) for each in _effects(trial, delay, column, time, usual_s)]
        if metric.name == THROUGHPUT:
            effects += [each for delay in delays(trial) for each in _stalling(trial, delay, usual_s)]
        # An open loop that was sustained has its offered rate, whatever delayed it.
        exposed = metric.name != THROUGHPUT or trial.spec.workload.closed
        large = (each for each in effects if exposed and each.share > SHARE)
        found.append(max(large, key=lambda each: each.added_s, default=None))
    return found


def _effects(trial: Result, delay: Delay, column: str, time: str, usual_s: float) -> Iterator[Disturbance]:
    """What the delays of one cause can have added to a time, unless an idle machine has them too."""
    length_s = delay.in_outage_s if time in _OUTAGES and delay.in_outage_s is not None else delay.of(column)
    if length_s > LEAST_S[column]:
        yield _disturbance(delay.cause, length_s, TIMES[column] * length_s, usual_s)
    if (beyond := _BEYOND.get(time)) and not trial.spec.workload.closed:
        # One stall delays a single timer or sync, but also all requests that an open loop sends meanwhile. Those of its
        # first moments wait the longest, and they are the slowest 1% once these moments are 1% of the load.
        added_s = delay.longest_s - beyond * trial.duration_s
        if added_s > LEAST_S[LONGEST]:
            yield _disturbance(delay.cause, delay.longest_s, added_s, usual_s)


def _stalling(trial: Result, delay: Delay, usual_s: float) -> Iterator[Disturbance]:
    """What rare delays cost the throughput, which follows the mean latency and not the median.

    A delay that one in a hundred meets adds a hundredth of its length to that mean.
    """
    if delay.tail_s > LEAST_S[TAIL]:
        yield _disturbance(delay.cause, delay.tail_s, TIMES[TAIL] * delay.tail_s / 100, usual_s)
    if trial.duration_s:
        yield _disturbance(delay.cause, delay.longest_s, usual_s * delay.longest_s / trial.duration_s, usual_s)


def _disturbance(cause: str, delay_s: float, added_s: float, usual_s: float) -> Disturbance:
    return Disturbance(cause, delay_s, added_s, added_s / usual_s if usual_s else math.inf if added_s else 0.0)


def undisturbed_values(trials: Sequence[Result], metric: Measure) -> dict[int, float]:
    """For the disturbed trials of one cell, by their seeds: the best value that they could have had undisturbed."""
    values = {}
    for trial, found in zip(trials, disturbances_of(trials, metric), strict=True):
        if found is None or (reading := metric.read(trial)) is None:
            continue
        if metric.unit == "s":
            values[trial.seed] = max(0.0, reading.value - found.added_s)
        else:  # a throughput is inversely proportional to the time that a request takes
            values[trial.seed] = reading.value / (1 - found.share) if found.share < 1 else math.inf
    return values
