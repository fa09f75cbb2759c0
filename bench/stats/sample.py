"""One metric of one setting, and what its trials show beside those of another."""

import math
from collections.abc import Mapping
from dataclasses import KW_ONLY, dataclass, field
from functools import cached_property
from statistics import median

from .decision import ANSWER, EQUAL, Standard, is_above, shown_at_most, shown_below, standard_of
from .significance import FEWEST, below
from .spread import Spread


@dataclass(frozen=True)
class Sample:
    """One metric of one setting.

    Attributes:
        ranges: for each seed, the least and the most that the value may be. They are the same if it is exact.
        maximise: whether more is better.
        estimate: such a range in place of the medians, such as another quantile.
        pooled: its value over all trials together. It takes the place of the median, which would hide rare events.
        value: the estimate within the range of the medians; None for its worse end.
        values: for each seed whose range has an estimate within it, and is not only a bound, that estimate.
        q: the quantile that is compared.
        spread: that it shares with the other settings of its contest.
        undisturbed: for each seed whose trial a machine disturbed, the best value that it could have had otherwise.
    """

    ranges: Mapping[int, tuple[float, float]]
    maximise: bool = False
    _: KW_ONLY
    estimate: tuple[float, float] | None = None
    pooled: float | None = None
    value: float | None = None
    values: Mapping[int, float] = field(default_factory=dict)
    q: float = 0.5
    spread: Spread | None = None
    undisturbed: Mapping[int, float] = field(default_factory=dict)

    @classmethod
    def of(cls, readings: Mapping[int, tuple[float, float, float] | None], maximise: bool) -> Sample:
        """From each seed's value, best and worst. A latency that omits a stall or a backlog counts as unanswered."""
        ends = {seed: each[1:] for seed, each in readings.items() if each is not None}
        if maximise:
            return cls({seed: (worst, best) for seed, (best, worst) in ends.items()}, True)
        ranges = {seed: (worst if math.isinf(worst) else best, worst) for seed, (best, worst) in ends.items()}
        values = {seed: each[0] for seed, each in readings.items() if each and 0 < ranges[seed][0] < ranges[seed][1]}
        value = median(values.get(seed, most) for seed, (_, most) in ranges.items()) if ranges else None
        return cls(ranges, value=value, values=values)

    def complement(self) -> Sample:
        """Return the sample of what a share lacks to 100%. It is better wherever this one is."""
        ranges = {seed: (1 - most, 1 - least) for seed, (least, most) in self.ranges.items()}
        estimate = self.estimate and (1 - self.estimate[1], 1 - self.estimate[0])
        pooled = None if self.pooled is None else 1 - self.pooled
        return Sample(ranges, not self.maximise, estimate=estimate, pooled=pooled, q=1 - self.q)

    @cached_property
    def least(self) -> list[float]:
        """The lower end of each trial's range."""
        return [each[0] for each in self.ranges.values()]

    @cached_property
    def most(self) -> list[float]:
        """The upper end of each trial's range."""
        return [each[1] for each in self.ranges.values()]

    @cached_property
    def points(self) -> list[float]:
        """One value for each trial: its estimate, or else the upper end of its range."""
        return [self.values.get(seed, most) for seed, (_, most) in self.ranges.items()]

    @cached_property
    def costs(self) -> tuple[float, float]:
        """The medians of the best and of the worst that it may be, with the sign that makes lower better."""
        if not self.ranges:
            return math.inf, math.inf
        given = self.estimate if self.pooled is None else (self.pooled, self.pooled)
        least, most = given or (median(self.least), median(self.most))
        return (-most, -least) if self.maximise else (least, most)

    @property
    def cost(self) -> float:
        """The one value within :attr:`costs` that orders settings whose ranges overlap."""
        if self.value is None or self.pooled is not None:
            return self.costs[1]
        return -self.value if self.maximise else self.value

    @property
    def exact(self) -> bool:
        """Whether its median is an estimate, and not only a bound."""
        return self.costs[0] == self.costs[1] or self.costs[0] > 0

    @property
    def unbounded(self) -> bool:
        """Whether it is only a lower bound, such as a capacity that the load generator did not reach."""
        return self.costs[0] == -math.inf and math.isfinite(self.costs[1])

    def leads(self, other: Sample, margin: float = EQUAL) -> bool:
        """Whether its median is better. A bound leads only a value beyond it, and never another bound."""
        return is_above(other.costs[0], self.costs[1], margin)

    def is_excused_against(self, better: Sample) -> bool:
        """Whether another sample leads it, but by no more than the disturbances of its own trials can account for."""
        if not self.undisturbed or not better.ranges or not better.leads(self):
            return False
        hoped = [self.undisturbed.get(seed, point) for seed, point in zip(self.ranges, self.points, strict=True)]
        own, theirs = (_quantile(each, self.q) for each in (hoped, better.points))
        return not (is_above(theirs, own) if self.maximise else is_above(own, theirs))

    def beats(self, other: Sample, standard: Standard | int = ANSWER, by: float = 0.0, *, comparisons: int = 1) -> bool:
        """Whether the trials show that it is better, by more than a share. What was measured beats what was not."""
        if not other.ranges:
            return len(self.ranges) >= FEWEST
        standard = standard_of(standard, comparisons)
        if not self.leads(other, standard.margin) or other.is_excused_against(self):
            return False
        small, large = (other, self) if self.maximise else (self, other)
        # The ranges are apart. Their ends vary more than the estimates do, so chance is ruled out on the latter.
        lower = {seed: small.values.get(seed, most) for seed, (_, most) in small.ranges.items()}
        upper = {seed: large.values.get(seed, least) for seed, (least, _) in large.ranges.items()}
        raised = {seed: value * (1 + math.copysign(by, value)) for seed, value in lower.items()}
        if self.q == 0.5:
            return shown_below(raised, upper, standard, self.spread)
        level = standard.level(min(len(self.ranges), len(other.ranges)))
        return below(list(raised.values()), list(upper.values()), alpha=level, q=self.q)

    def _nearest(self, seed: int, value: float) -> float:
        """The point of a trial's range that is nearest to a value."""
        least, most = self.ranges[seed]
        return min(max(value, least), most)

    def at_most_worse(self, other: Sample, share: float) -> bool:
        """Whether the trials show that it is worse by at most this share, or by less than the metric's resolution."""
        if other.unbounded or other.leads(self, share):
            return False
        high, low = (other, self) if self.maximise else (self, other)
        seeds = [seed for seed in self.ranges if seed in other.ranges]
        allowed = [low.ranges[seed][1] for seed in seeds]
        if shown_at_most([high.ranges[seed][0] for seed in seeds], allowed, share):
            return True
        # Ranges that overlap do not differ at all, so their varying widths must not pass for noise.
        return bool(high.values) and shown_at_most([*map(high._nearest, seeds, allowed)], allowed, share)

    def equals(self, other: Sample) -> bool:
        """Whether the trials show that both lie within 5% of each other, or within the metric's resolution."""
        if not self.ranges or not other.ranges:
            return not self.ranges and not other.ranges
        if self.leads(other) or other.leads(self):
            return False
        return self.at_most_worse(other, EQUAL) and other.at_most_worse(self, EQUAL)


def _quantile(values: list[float], q: float) -> float:
    """The values may be infinite, so no other quantile than the median lies between two of them."""
    return median(values) if q == 0.5 else sorted(values)[round(q * (len(values) - 1))]
