"""Which finalist leads a study, and whether the trials decide that: by the rule of a sweep, or at the knee."""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import cache

import numpy as np

from ..stats.contest import DECIDED, EQUAL, UNDECIDED, Entry, Form, Reason, Standing, by_medians, is_futile, standing
from ..stats.decision import ANSWER
from ..stats.intervals import quantile
from ..stats.sample import Sample
from ..summary.metrics import Estimate, beats, cost
from . import metrics
from .declarations import Objective
from .log import Measurement
from .study import Study

Estimates = Sequence[Estimate | None]
"""Of one candidate, one for each objective."""
Allows = Callable[[int, int], Collection[str]]
"""The harms that one finalist is known to allow, and another is not."""

WIDE = 6
"""An objective whose values on the front span more than this factor is scaled by its logarithm."""


def samples_of(finalists: Sequence[Sequence[Measurement]], rivals: Sequence[int], study: Study) -> list[list[Sample]]:
    """For the trials of each finalist, a sample of each objective under its worst condition.

    Where the latencies of all ``rivals`` omit an outage, they are compared as they were measured.
    """
    columns = [samples_in(objective, finalists, rivals) for objective in study.objectives]
    return [list(row) for row in zip(*columns, strict=True)]


def samples_in(objective: Objective, finalists: Sequence[Sequence[Measurement]], rivals: Sequence[int]) -> list[Sample]:
    """As :func:`samples_of`, for one objective."""
    parts = [metrics.worst_parts(found, objective)[0] for found in finalists]
    found = [metrics.estimate(part, objective) for part in parts]
    as_measured = not objective.maximise and all(math.isinf(cost(found[at], False)) for at in rivals)
    return [_sample(*each, objective, as_measured) for each in zip(parts, found, strict=True)]


def _sample(trials: Sequence[Measurement], found: Estimate | None, objective: Objective, as_measured: bool) -> Sample:
    if found is None:
        return Sample({}, objective.maximise)
    # Finalists share their seeds in the same order, so a trial's place pairs it with those of the others.
    readings = {at: metrics.reading(each, objective) for at, each in enumerate(trials)}
    if as_measured:
        readings = {at: each and each._replace(worst=each.value) for at, each in readings.items()}
    sample = Sample.of(readings, objective.maximise)
    value = found.value if as_measured else found.worst
    estimate = value, value
    if any(least < most for least, most in sample.ranges.values()):
        least, most = (quantile(ends, objective.quantile) for ends in np.array([*sample.ranges.values()]).T)
        estimate = 0.0 if found.at_most else least, most
    return replace(sample, estimate=estimate, value=value, q=objective.quantile)


def better(one: Estimate | None, other: Estimate | None, objective: Objective, comparisons: int) -> bool:
    """Whether the trials show that the first estimate is the better one, as one of so many comparisons."""
    return beats(one, other, objective.maximise, comparisons, objective.quantile)


def costs_of(candidates: Sequence[Sequence[Sample]]) -> list[list[float]]:
    """For each candidate, what orders it in each objective; lower is better. Undetected outages are all alike."""
    return [[each.cost if each.exact or each.maximise else 0.0 for each in samples] for samples in candidates]


def pareto(costs: Sequence[Sequence[float]]) -> list[int]:
    """The indices of the candidates for which no other one is better in one objective and as good in the rest."""

    def dominates(one: Sequence[float], other: Sequence[float]) -> bool:
        return list(one) != list(other) and all(a <= b for a, b in zip(one, other, strict=True))

    return [at for at, own in enumerate(costs) if not any(dominates(other, own) for other in costs)]


def is_ranked(study: Study) -> bool:
    """Whether the objectives have an order. If not, the study seeks a compromise between them."""
    return bool(study.want) or len(study.objectives) == 1


def aims_of(study: Study) -> list[int | None]:
    """The settings worth finding, each as the index of the objective that comes first. None is the compromise."""
    return [0] if is_ranked(study) else [None, *range(len(study.objectives))]


def leader_of(entries: Mapping[int, Entry], study: Study) -> int:
    """The best of at least one finalist by the estimates alone."""
    if is_ranked(study):
        return by_medians(entries)[0]
    keys, costs = list(entries), costs_of([each.samples for each in entries.values()])
    front = pareto(costs)
    return keys[front[knee([costs[at] for at in front])]]


def standing_of(entries: Mapping[int, Entry], study: Study, allows: Allows = lambda at, by: ()) -> Standing[int]:
    """The leader among some finalists, those that remain beside it, and the form of the answer."""
    if is_ranked(study) or all(each.aside for each in entries.values()):
        return standing(entries, allows=allows)
    return _at_the_knee(entries, study, allows)


def _at_the_knee(entries: Mapping[int, Entry], study: Study, allows: Allows) -> Standing[int]:
    """The knee leads. A finalist that is shown to be worse in any objective is another compromise, and is out."""
    standard = ANSWER.among(math.comb(sum(not each.refuted for each in entries.values()), 2))

    @cache
    def duels(one: int, other: int) -> list[Standing[int]]:
        """The contests of two finalists, with each objective first in one of them."""
        pairs = ({key: _rotated(entries[key], at) for key in (one, other)} for at in range(len(study.objectives)))
        return [standing(each, standard, allows=allows) for each in pairs]

    left = [key for key in entries if not entries[key].aside]
    # Chance can put a finalist on the front that is equal to another in one objective, and worse in the rest.
    sound = [
        key
        for key in left
        if not any(all(key in each.ruled_out for each in duels(*sorted((key, by)))) for by in left if by != key)
    ]
    leader = leader_of({key: entries[key] for key in sound or left}, study)
    remaining, ruled_out, doubts = [leader], dict[int, Reason](), dict[int, Reason]()
    for key in entries.keys() - {leader}:
        found = duels(*sorted((key, leader)))
        lost = next((at for at, each in enumerate(found) if key in each.ruled_out), None)
        if lost is not None:
            ruled_out[key] = _unrotated(found[lost].ruled_out[key], lost, study)
            continue
        remaining.append(key)
        if found[0].form != EQUAL:
            doubts[key] = next(iter(found[0].doubts.values()), 0)
    form: Form = DECIDED if len(remaining) == 1 else UNDECIDED if doubts else EQUAL
    rivals = [key for key in by_medians(entries) if key != leader and not entries[key].refuted]
    rivals.sort(key=lambda key: key in ruled_out)
    futile = form == UNDECIDED and is_futile([entries[key] for key in remaining])
    return Standing(form, leader, (leader, *sorted(remaining[1:])), ruled_out, doubts, tuple(rivals), futile)


def _rotated(entry: Entry, first: int) -> Entry:
    return replace(entry, samples=[*entry.samples[first:], *entry.samples[:first]])


def _unrotated(reason: Reason, first: int, study: Study) -> Reason:
    return (reason + first) % len(study.objectives) if isinstance(reason, int) else reason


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
