"""Which of several axes matters to a metric: each one's share of the variation, its range, and their interaction."""

import math
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import permutations
from statistics import fmean, median
from typing import Any

import numpy as np

from ..errors import UsageError
from ..metrics.catalog import LATENCIES
from ..metrics.ranges import range_of
from ..results.grid import UNUSED, axis_title, show
from ..stats.decision import EQUAL, is_above
from ..stats.significance import ALPHA
from ..stats.variance import Array, Fit, Term, fit_effects
from ..subject import subject_of
from ..trial import Result
from ..trial.durations import durations
from ..trial.patience import TIMEOUT
from ..trial.timing import timing_of
from .cells import Group, split_by
from .metrics import Measure
from .ordering import in_order, is_ordered
from .trends import SLIGHT

MOST_METRICS = 2
"""The effects on so many metrics are shown."""
SLIGHT_SHARE = 0.01
"""A smaller share of the variation is negligible."""


@dataclass(frozen=True)
class AxisEffect:
    """What one axis does to a metric, on average over the other axes.

    Attributes:
        axis: its name.
        share: of the variation.
        values: its values in their order, and ``levels``: the metric at each of them.
        ordered: whether that order means anything.
        best, worst: the places of two values among these.
        differs: the estimates at these two differ by more than 5%, and ``shown``: that is no chance.
        least, most: the ends of the 95% interval of that difference, as shares. They are infinite with too few trials.
        interacts: the share of the variation in its interactions.
        excused: they differ by no more than the machine disturbed the trials at the worst value, so it is not shown.
    """

    axis: str
    share: float
    values: Sequence[Any]
    levels: Sequence[float]
    ordered: bool
    best: int
    worst: int
    differs: bool
    shown: bool
    least: float
    most: float
    interacts: float
    excused: bool = False

    @property
    def hardly_matters(self) -> bool:
        """Whether it is shown to do next to nothing, or little beside the other axes, and interacts with none."""
        small = self.most <= EQUAL or (self.share < SLIGHT_SHARE and self.most <= SLIGHT - 1)
        return small and self.interacts < SLIGHT_SHARE


@dataclass(frozen=True)
class Interaction:
    """How the effect of one axis depends on another.

    Attributes:
        first, second: the axes, the one with the larger share first.
        share: of the variation.
        levels: the metric for each value of the second axis, at each value of the first.
        shown: the trials show that the effect of the first differs between two values of the second.
    """

    first: AxisEffect
    second: AxisEffect
    share: float
    levels: Sequence[Sequence[float]]
    shown: bool


@dataclass(frozen=True, eq=False)
class Variation:
    """The effects of several axes on one metric.

    Attributes:
        measure: the metric.
        values: those of each axis, in their order, and ``ordered``: the axes whose values are no names.
        fit: of the metric, or of its logarithm if ``logarithmic``. Its levels are then geometric means.
        censored: in some trials the metric had no finite value, and its lower bound counts instead.
        gains: for each cell that the machine disturbed, the factor by which its median could have differed otherwise.
            The other cells have 1.
    """

    measure: Measure
    values: Mapping[str, Sequence[Any]]
    ordered: Collection[str]
    fit: Fit
    logarithmic: bool
    censored: bool
    gains: Mapping[Group, float] = field(default_factory=dict)

    @cached_property
    def effects(self) -> list[AxisEffect]:
        """Those of all axes, the largest share first."""
        return sorted(map(self._effect, range(len(self.values))), key=lambda each: -each.share)

    @property
    def changing(self) -> set[str]:
        """The axes that are shown to change the metric, or that seem to and explain more than chance does."""
        chance = max(self.fit.chance + self.fit.rest, SLIGHT_SHARE)
        seeming = {each.axis for each in self.effects if each.differs and each.share > chance and not each.excused}
        alone = seeming | {each.axis for each in self.effects if each.shown}
        pair = self.interaction
        return alone | ({pair.first.axis, pair.second.axis} if pair.shown else set())

    @property
    def is_large(self) -> bool:
        """Whether an axis is shown to change the metric by more than a slight factor."""
        return any(each.shown and max(each.levels) > SLIGHT * min(each.levels) for each in self.effects)

    @property
    def interactions(self) -> float:
        """The share of the variation between cells that no axis explains by itself."""
        return self.fit.rest + sum(share for term, share in self.fit.shares.items() if len(term) == 2)

    def share_of(self, *axes: str) -> float:
        """Return the share of one axis or of the interaction of two; 0 if they do not vary among its cells."""
        names = list(self.values)
        return self.fit.shares[tuple(sorted(map(names.index, axes)))] if self.values.keys() >= set(axes) else 0.0

    @cached_property
    def interaction(self) -> Interaction:
        """The largest one between two axes."""
        names, shares = list(self.values), self.fit.shares
        pairs = [term for term in shares if len(term) == 2]
        pair = max(pairs, key=shares.__getitem__)
        first, second = (each for each in self.effects if names.index(each.axis) in pair)
        own, other = names.index(first.axis), names.index(second.axis)
        weights = [
            [self.fit.weights({own: at, other: there}) for at in range(len(first.values))]
            for there in range(len(second.values))
        ]
        # Opposite effects may cancel on average, which would make the best and the worst value the same one.
        low, high = (first.best, first.worst) if first.differs else (0, -1)
        changes = [row[high] - row[low] for row in weights]
        gap = max(changes, key=self.fit.value) - min(changes, key=self.fit.value)
        claims = len(pairs) * math.comb(len(first.values), 2) * math.comb(len(changes), 2)
        shown = self._relative(self.fit.value(gap)) > EQUAL and self._excludes_zero(gap, pair, claims)
        shown = shown and not first.excused and not second.excused
        levels = [[self._level(each) for each in row] for row in weights]
        return Interaction(first, second, shares[pair], levels, shown)

    def _effect(self, at: int) -> AxisEffect:
        axis = list(self.values)[at]
        weights = [self.fit.weights({at: place}) for place in range(len(self.values[axis]))]
        levels = [self._level(each) for each in weights]
        low, *_, high = sorted(range(len(levels)), key=levels.__getitem__)
        change = weights[high] - weights[low]
        size, margin = self.fit.value(change), self.fit.margin(change, (at,), ALPHA)
        claims = len(self.values) * math.comb(len(levels), 2)
        differs = self.measure.differs(levels[low], levels[high])
        best, worst = (high, low) if self.measure.maximise else (low, high)
        excused = differs and self._is_excused(axis, worst, levels[worst], levels[best])
        shown = differs and not excused and self._excludes_zero(change, (at,), claims)
        interacts = sum(share for term, share in self.fit.shares.items() if len(term) == 2 and at in term)
        least, most = self._relative(size - margin), self._relative((size + margin) / self.fit.kept[at,])
        share, values, ordered = self.fit.shares[at,], self.values[axis], axis in self.ordered
        return AxisEffect(
            axis, share, values, levels, ordered, best, worst, differs, shown, least, most, interacts, excused
        )

    def _is_excused(self, axis: str, worst: int, level: float, best_level: float) -> bool:
        """Whether the cells at the worst value of an axis could have reached the best level if undisturbed."""
        gains = [gain for group, gain in self.gains.items() if group.point[axis] == self.values[axis][worst]]
        if all(each == 1 for each in gains):
            return False
        hoped = level * fmean(gains)
        return not (is_above(best_level, hoped) if self.measure.maximise else is_above(hoped, best_level))

    def _excludes_zero(self, change: Array, term: Term, claims: int) -> bool:
        return abs(self.fit.value(change)) > self.fit.margin(change, term, ALPHA / claims)

    def _level(self, weights: Array) -> float:
        """A fit may leave the range of the cells, as an average of them cannot."""
        value = float(np.clip(self.fit.value(weights), self.fit.means.min(), self.fit.means.max()))
        return math.exp(value) if self.logarithmic else round(value, 12)

    def _relative(self, change: float) -> float:
        """Return a change on the scale of the fit as a share of the metric."""
        if math.isinf(change):
            return change
        sizes = 1 - self.fit.means if self.measure.is_availability else abs(self.fit.means)
        return math.expm1(min(change, 700)) if self.logarithmic else change / (float(sizes.mean()) or 1)


def variation_of(measure: Measure, groups: Sequence[Group]) -> Variation | None:
    """Return what the axes do to a metric; None unless its cells differ in several axes that they can tell apart."""
    groups = _unnested(groups)
    trials = {group: own for group in in_order(groups) if (own := _by_seed(measure, group.worst(measure)))}
    axes = [axis for group in groups[:1] for axis in group.point]
    values = {axis: _values_of(axis, [*trials]) for axis in axes}
    values = {axis: own for axis, own in values.items() if len(own) > 1}
    if len(values) < 2:
        return None
    # Times and counts change by factors, and so their effects add up on a logarithmic scale.
    logarithmic = measure.unit != "share" and all(each > 0 for own in trials.values() for each in own.values())
    scale = math.log if logarithmic else float
    ordered = [axis for axis in values if is_ordered(axis, [*trials])]
    fit = fit_effects(
        [[own.index(group.point[axis]) for axis, own in values.items()] for group in trials],
        [axis in ordered for axis in values],
        [{seed: scale(value) for seed, value in own.items()} for own in trials.values()],
    )
    censored = any(each and math.isinf(each.value) for group in trials for each in group.readings(measure))
    gains = {group: _gain(own, group.undisturbed(measure)) for group, own in trials.items()}
    return None if fit is None else Variation(measure, values, ordered, fit, logarithmic, censored, gains)


def _gain(values: Mapping[int, float], undisturbed: Mapping[int, float]) -> float:
    if not undisturbed or not (seen := median(values.values())):
        return 1.0
    return median(undisturbed.get(seed, value) for seed, value in values.items()) / seen


def variations_of(
    groups: Sequence[Group], wanted: Sequence[Measure], others: Sequence[Measure] = (), governed: Sequence[Measure] = ()
) -> list[Variation]:
    """Return the effects on the first ``wanted`` metrics that are not constant.

    Without any, return those on the first of the ``others`` that changes much. A second follows if it shows a further
    axis, or if it is ``governed`` and changes much too.
    """
    if found := [*filter(None, (variation_of(each, groups) for each in wanted))]:
        return [each for each in found if len({*each.fit.means}) > 1][:MOST_METRICS] or found[:1]
    found = [*filter(None, (variation_of(each, groups) for each in others))]
    found.sort(key=lambda each: (not each.is_large, not each.changing))
    further = [
        each for each in found[1:] if each.changing - found[0].changing or (each.is_large and each.measure in governed)
    ]
    return [*found[:1], *further][:MOST_METRICS]


def _unnested(groups: Sequence[Group]) -> Sequence[Group]:
    """An axis that only some protocols or faults have cannot be told from theirs, so the two become one axis."""
    for inner, outer in permutations(groups[0].point if groups else (), 2):
        parts = split_by([outer], groups)
        uses = {frozenset(each.point[inner] != UNUSED for each in part) for part in parts}
        repeated = all(len(part) > 1 and part[0].point[outer] != UNUSED for part in parts)
        if repeated and uses == {frozenset([True]), frozenset([False])}:
            return _unnested([_joined(each, outer, inner) for each in groups])
    return groups


def _joined(group: Group, outer: str, inner: str) -> Group:
    point = dict(group.point)
    values = [show(axis, value) for axis in (outer, inner) if (value := point.pop(axis)) != UNUSED]
    return replace(group, point={f"{axis_title(outer)} and {axis_title(inner)}": " and ".join(values)} | point)


def _values_of(axis: str, groups: Sequence[Group]) -> list[Any]:
    return [*{repr(group.point[axis]): group.point[axis] for group in in_order(groups, [axis])}.values()]


def _by_seed(measure: Measure, cell: Group) -> dict[int, float]:
    found = zip(cell.counted, cell.readings(measure), strict=True)
    # The shortest outage that a trial could have detected depends on its load, which must not count as an effect.
    values = {trial.seed: 0.0 if each.at_most else _finite(measure, trial, each.value) for trial, each in found if each}
    return {seed: value for seed, value in values.items() if math.isfinite(value)}


def _finite(measure: Measure, trial: Result, value: float) -> float:
    """An unanswered percentile counts as the clients' timeout, and a time that had not ended as what was seen of it."""
    if math.isfinite(value) or measure.unit != "s":
        return value
    if measure.built_in in LATENCIES:
        return _patience_s(trial)
    seen = range_of(trial, measure.built_in)
    return seen[0] if seen and 0 < seen[0] < math.inf else trial.duration_s


def _patience_s(trial: Result) -> float:
    """The time after which clients give a request up; the length of the load if that is not known."""
    try:
        family = subject_of(trial.protocol).family
        found = durations(trial.spec, family, timing_of(trial.spec, family).params)
    except UsageError:  # the protocol of a stored run may not be installed
        return trial.duration_s
    limits = (each.seconds for each in found if each.meaning == "operation" or each.name == TIMEOUT)
    return max(limits, default=trial.duration_s)
