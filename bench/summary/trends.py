"""How the metrics change along one axis. :mod:`.axes` has the effects of several."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from ..metrics.catalog import THROUGHPUT, UNSERVED
from ..stats.decision import Standard, is_above
from ..stats.effects import paired_ratio
from ..stats.sample import Sample
from ..stats.significance import ALPHA, FEWEST, trend
from ..stats.spread import shared_spread
from .cells import Group
from .leader_cases import factors_by_case
from .metrics import Estimate, Measure
from .ordering import is_ordered

LARGE = 2.0
"""Medians that differ by this factor are mentioned even if the trials do not show the change."""
SLIGHT = 1.2
"""A change by less than this factor yields to a larger one, even of a less important metric."""
EFFECTS = Standard(repeated=False)
"""Of all the effects of a sweep together. No race waits for one, so their test is not repeated."""

Proven = Mapping[tuple[Group, str], Group]
"""The leader of each cell that a decision has ruled out, by that cell and the name of the metric."""


@dataclass(frozen=True)
class Change:
    """A metric whose medians differ between two cells.

    Attributes:
        measure: the metric.
        before, after: the cells in the order of the axis. Names have none, so there the better cell is first.
        values: their medians.
        shown: whether the trials rule out chance.
        notable: whether it deserves a mention even if they do not: it is large, or ``always`` holds.
        always: every trial at one end of the axis lies beyond every trial at the other.
    """

    measure: Measure
    before: Group
    after: Group
    values: tuple[float, float]
    shown: bool
    notable: bool
    always: bool

    @property
    def rises(self) -> bool:
        """Whether the value after is the higher one."""
        return self.values[1] > self.values[0]

    @property
    def factor(self) -> float:
        """The value after over the value before; infinite after nothing."""
        return self.values[1] / self.values[0] if self.values[0] else math.inf

    @property
    def size(self) -> float:
        """The larger value over the smaller one."""
        return _ratio(self.values)

    @property
    def reversed(self) -> Change:
        """The same in the other direction."""
        return replace(self, before=self.after, after=self.before, values=self.values[::-1])


@dataclass(frozen=True)
class Trend:
    """What one axis does.

    Attributes:
        axis: its name; empty if the cells differ in several axes whose effects cannot be told apart.
        line: the cells along it.
        changes: in the order of the metrics' importance.
        excused: the metrics that differ along it by no more than the machine disturbed the trials. They have no change.
    """

    axis: str
    line: tuple[Group, ...]
    changes: tuple[Change, ...]
    excused: tuple[Measure, ...] = ()

    @property
    def shown(self) -> list[Change]:
        """The changes that the trials show, the slight ones last."""
        return sorted((each for each in self.changes if each.shown), key=lambda each: each.size < SLIGHT)


def _ratio(values: Sequence[float]) -> float:
    low, high = min(map(abs, values), default=0.0), max(map(abs, values), default=0.0)
    return 1.0 if low == high else high / low if low else math.inf


def trend_of(line: Sequence[Group], measures: Sequence[Measure], proven: Proven) -> Trend:
    """The trend along some cells, which are in order. ``measures`` has the most important metric first."""
    axes = [axis for axis in line[0].point if len({repr(group.point[axis]) for group in line}) > 1]
    axis = axes[0] if len(axes) == 1 else ""
    ordered = bool(axis) and is_ordered(axis, line)
    # What is the same in all trials of a seed cannot differ by chance, and needs no share of the test's level.
    varying = [each for each in measures if not follows_the_load(each, line) and _varies(each, line)]
    # The most important metric gets half of that level.
    shares = [min(2, len(varying)), *[2 * (len(varying) - 1)] * (len(varying) - 1)]
    changes, excused = [], []
    for at, each in enumerate(varying):
        cells = _without_excused(each, line)
        change = _change(each, cells, EFFECTS.among(shares[at]), proven, ordered=ordered) if cells[1:] else None
        if change is not None and not _is_excused(change):
            changes.append(change)
        elif change is not None or len(cells) < sum(group.estimate(each) is not None for group in line):
            excused.append(each)
    return Trend(axis, tuple(line), tuple(changes), tuple(excused))


def _without_excused(measure: Measure, line: Sequence[Group]) -> list[Group]:
    """The cells that measured a metric, but not those which only their disturbances may have put behind the best."""
    samples = samples_of(measure, {group: found for group in line if (found := group.estimate(measure)) is not None})
    best = min(samples.values(), key=lambda each: each.cost)
    return [group for group, sample in samples.items() if not sample.is_excused_against(best)]


def _is_excused(change: Change) -> bool:
    known = {group: found for group in (change.before, change.after) if (found := group.estimate(change.measure))}
    one, other = samples_of(change.measure, known).values()
    return one.is_excused_against(other) or other.is_excused_against(one)


def _varies(measure: Measure, line: Sequence[Group]) -> bool:
    estimates = filter(None, (group.estimate(measure) for group in line))
    return len({tuple(sorted(each.best for each in found.readings)) for found in estimates}) > 1


def follows_the_load(measure: Measure, line: Sequence[Group]) -> bool:
    """Whether a metric only repeats the number of requests.

    That holds for the throughput of open loops that were served in full, and for the share of the unserved requests if
    their number is always the same, as when a client dies with one.
    """
    trials = [trial for group in line for trial in group.counted]
    if measure.built_in == UNSERVED:
        counts = {each.operations.fail + each.operations.info for each in trials}
        return len(counts) == 1 and 0 not in counts
    closed = any(trial.spec.workload.closed or trial.burst for trial in trials)
    served = not (closed or any(trial.overloaded or trial.latency_s.censored for trial in trials))
    return measure.built_in in (THROUGHPUT, f"during_{THROUGHPUT}") and served


def _change(
    measure: Measure, line: Sequence[Group], standard: Standard, proven: Proven, *, ordered: bool
) -> Change | None:
    """Between the ends of the line, unless the metric peaks or dips between them, or the line has no order."""
    known = {group: found for group in line if (found := group.estimate(measure)) is not None}
    samples = samples_of(measure, known)
    ranked = sorted(known, key=lambda group: known[group].value, reverse=measure.maximise)
    first, *middle, last = known
    better, worse = sorted((first, last), key=ranked.index)
    # Along an order, three tests share the level: of both ends, of any pair, and of all trials together.
    standard = standard.among(3 if ordered and middle else 1)
    of_any_pair = standard.among(math.comb(len(known), 2))

    def beats(one: Group, other: Group) -> bool:
        ends = ordered and {one, other} == {first, last}
        return samples[one].beats(samples[other], standard if ends else of_any_pair)

    peaks = beats(ranked[0], better) or beats(worse, ranked[-1])
    if peaks or not ordered or not _apart(measure, known[better], known[worse]):
        better, worse = ranked[0], ranked[-1]
    if not _apart(measure, known[better], known[worse]) or not samples[better].leads(samples[worse]):
        return None
    shown = proven.get((worse, measure.name)) in known
    shown = shown or any(beats(better, each) or beats(each, worse) for each in known)
    if not shown and ordered and middle:
        shown = trend([each.least for each in samples.values()], round(ALPHA / standard.alpha))
    low, high = sorted((better, worse), key=lambda group: known[group].value)
    small, big = (high, low) if measure.is_availability else (low, high)
    before, after = sorted((better, worse), key=line.index) if ordered else (better, worse)
    large = is_above(known[high].value, known[low].value, LARGE - 1)
    always = max(samples[small].most) < min(samples[big].least) and (not ordered or {low, high} == {first, last})
    return Change(measure, before, after, (known[before].value, known[after].value), shown, large or always, always)


def samples_of(measure: Measure, known: Mapping[Group, Estimate]) -> dict[Group, Sample]:
    """The samples that show an effect. A latency under overload or beside a stall can be seen to rise here."""
    samples = {}
    for group, found in known.items():
        readings = {seed: each for seed, each in group.worst(measure).by_seed(measure).items() if each}
        seen = {
            seed: each._replace(worst=each.value) if math.isinf(each.worst) else each for seed, each in readings.items()
        }
        sample = replace(Sample.of(seen, measure.maximise), pooled=found.value if found.together else None)
        sample = replace(sample, undisturbed=group.undisturbed(measure))
        samples[group] = sample.complement() if measure.is_availability else sample
    spread = shared_spread(each.most for each in samples.values())
    return {group: replace(each, spread=spread) for group, each in samples.items()}


def _apart(measure: Measure, one: Estimate, other: Estimate) -> bool:
    """False if their medians are equal, or if one is a bound that the other may lie within."""
    low, high = sorted((one, other), key=lambda each: each.value)
    return not high.at_most and not low.at_least and measure.differs(low.value, high.value)


def factor_between(measure: Measure, before: Group, after: Group) -> tuple[float, float] | None:
    """The 95% interval of the value after over the value before; None unless enough trials have exact ones."""
    one, other = before.estimate(measure), after.estimate(measure)
    if one is None or other is None or any(each.at_most or each.at_least for each in (one, other)):
        return None
    readings = [group.worst(measure).by_seed(measure) for group in (before, after)]
    values = [{seed: each.value for seed, each in own.items() if each} for own in readings]
    seeds = [seed for seed in values[0] if seed in values[1]]
    if len(seeds) < FEWEST or not all(0 < own[seed] < math.inf for own in values for seed in seeds):
        return None
    low, high = paired_ratio([values[1][seed] for seed in seeds], [values[0][seed] for seed in seeds])
    # The interval is that of a mean, and the table has medians.
    seen = other.value / one.value if 0 < one.value < math.inf and 0 < other.value < math.inf else low
    return min(low, seen), max(high, seen)


def largest_change(measure: Measure, line: Sequence[Group]) -> float | None:
    """The share by which the metric of any cell could still differ from that of the first; None if it is unknown."""
    factors = [factor_between(measure, line[0], group) for group in line[1:]]
    known = [each for each in factors if each is not None]
    # A change while a named server leads must not vanish among the trials in which it follows.
    ends = [*(end for each in known for end in each), *factors_by_case(measure, line)]
    return max(abs(end - 1) for end in ends) if len(known) == len(factors) else None
