"""The setting that one would choose among cells that ran under equal conditions."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..checkers import harm as harms
from ..stats.decision import ANSWER, Frequency
from .cells import Group
from .contest import DECIDED, EQUAL, Entry, Form, Reason, Sample, standing
from .goals import Goal
from .metrics import Measure, counts, measure
from .outcomes import VIOLATION, VOID, avoidable, frequencies, has, is_final, set_aside

Cause = Measure | str
"""A ranked metric, the name of a bad outcome, or the text of a bound."""


@dataclass(frozen=True)
class Decision:
    """What to choose under one set of conditions.

    Attributes:
        conditions: the values of the axes that are conditions.
        groups: the cells that were compared.
        aside: those that were set aside, each with its bad outcomes or the text of the bounds that it missed.
        winner: the cell that leads, also if the answer is not decided. None if every cell was set aside.
        merits: the metrics that put it ahead of other cells, in the order of the ranking.
        best: whether its median in the last of these is the best among the cells that the earlier ones left.
        unmeasured: the harms that other cells did, and that were not measured for it.
        tied: the other cells that the trials have not ruled out.
        unavoidable: its own bad outcomes, which no other cell avoids.
        faster: a cell that was set aside although it is better than the winner, and the metric in which it is.
        form: ``decided``, ``equal`` or ``undecided``.
        ruled_out: the cells that are shown to be worse, and in what.
        doubts: for cells in ``tied``, the first thing in which the trials leave them open.
        ranking: the metrics by which the cells were ranked.
    """

    conditions: Mapping[str, Any]
    groups: tuple[Group, ...]
    aside: Mapping[Group, Sequence[str]] = field(default_factory=dict)
    winner: Group | None = None
    merits: tuple[Measure, ...] = ()
    best: bool = True
    unmeasured: tuple[str, ...] = ()
    tied: tuple[Group, ...] = ()
    unavoidable: tuple[str, ...] = ()
    faster: tuple[Group, Measure] | None = None
    form: Form = DECIDED
    ruled_out: Mapping[Group, Cause] = field(default_factory=dict)
    doubts: Mapping[Group, Cause] = field(default_factory=dict)
    ranking: tuple[Measure, ...] = ()

    @property
    def deciding(self) -> Sequence[Measure]:
        """The ranked metrics up to the last one that rules a cell out or leaves one open; all of them if equal."""
        if self.form == EQUAL:
            return self.ranking
        causes = [*self.ruled_out.values(), *self.doubts.values()]
        return self.ranking[: 1 + max((at for at, each in enumerate(self.ranking) if each in causes), default=0)]

    @property
    def remaining(self) -> tuple[Group, ...]:
        """The cells that are not ruled out, the leader first."""
        return self.tied if self.winner is None else (self.winner, *self.tied)


def sample_of(group: Group, metric: Measure) -> Sample:
    """One metric of a cell, by seed."""
    trials = [each for each in group.trials if metric.harm or counts(each)]
    sample = Sample.of({each.seed: metric.read(each) for each in trials}, metric.maximise)
    found = group.estimate(metric) if metric.harm else None
    return sample if found is None else replace(sample, estimate=(found.value, found.value))


def decide(
    conditions: Mapping[str, Any], groups: Sequence[Group], ranking: Sequence[Measure], goal: Goal, decisions: int = 1
) -> Decision:
    """Set aside the cells with a bad outcome, rank the rest, and find out what the trials show.

    Args:
        conditions: under which all of them ran.
        groups: at least one.
        ranking: the metrics that decide, the first one first.
        goal: the user's bounds.
        decisions: how many are made in the same sweep. They share the chance of a false claim.
    """
    seen = {group: frequencies(group.trials) for group in groups}
    outcomes = {group: {name: has(name, found) for name, found in seen[group].items()} for group in groups}
    aside = {group: missed for group in groups if (missed := goal.missed_by(group.trials))}
    aside |= {group: [VOID] for group in groups if not group.counted}
    bounded = [goal.columns[bound.key] for bound in goal.bounds]
    within = {group: outcomes[group] for group in groups if group not in aside}
    aside |= set_aside(within, bounded)
    left = [group for group in groups if group not in aside]
    # Where every cell did the same harm, doing less of it comes before speed.
    shared = [name for name in harms.WORDS if left and all(outcomes[group].get(name) for group in left)]
    ranking = ranking if goal.order else [*(measure(name) for name in shared if name not in bounded), *ranking]
    counting = avoidable(within, bounded)
    entries = {group: _entry(group, seen[group], aside.get(group, ()), counting, ranking, goal) for group in groups}
    found = standing(entries, ANSWER.among(decisions), strict=bool(goal.order))

    def causes(reasons: Mapping[Group, Reason]) -> dict[Group, Cause]:
        return {group: ranking[each] if isinstance(each, int) else each for group, each in reasons.items()}

    winner = found.leader
    decision = Decision(
        conditions,
        tuple(groups),
        aside,
        winner,
        tied=tuple(group for group in found.remaining if group is not winner),
        form=found.form,
        ruled_out=causes(found.ruled_out),
        doubts=causes(found.doubts),
        ranking=tuple(ranking),
    )
    if winner is None:
        return decision
    merits, best = _merits(winner, {group: found.ruled_out.get(group) for group in groups}, entries)
    ahead = (
        (min(better, key=lambda group: entries[group].samples[at].costs[1]), ranking[at])
        for at in (*merits, *range(len(ranking)))
        if (better := [group for group in aside if entries[group].samples[at].leads(entries[winner].samples[at])])
    )
    return replace(
        decision,
        merits=tuple(ranking[at] for at in merits),
        best=best,
        unmeasured=tuple(name for name in harms.WORDS if name not in outcomes[winner] and _any_has(outcomes, name)),
        unavoidable=tuple(name for name, had in outcomes[winner].items() if had and name not in bounded),
        faster=next(ahead, None),
    )


def _entry(
    group: Group,
    seen: Mapping[str, Frequency],
    aside: Sequence[str],
    counting: Collection[str],
    ranking: Sequence[Measure],
    goal: Goal,
) -> Entry:
    """A cell as a contest sees it. Missing a bound is a bad outcome, and so is having no usable trial."""
    missed = Counter(text for each in group.counted for text in goal.missed_by([each]))
    outcomes = {each.text: Frequency(missed[each.text], len(group.counted)) for each in goal.bounds}
    outcomes |= {name: found for name, found in seen.items() if name in counting}
    outcomes[VOID] = Frequency(0 if group.counted else len(group.trials), len(group.trials))
    events = [each.text for each in goal.bounds if not each.limit or measure(goal.columns[each.key]).always]
    return Entry(
        group.name,
        [sample_of(group, each) for each in ranking],
        outcomes,
        aside,
        final=[name for name in aside if is_final(name) or name in events],
        refuted=VIOLATION if seen[VIOLATION].hits and aside else "",
    )


def _any_has(outcomes: Mapping[Group, Mapping[str, bool]], name: str) -> bool:
    return any(each.get(name) for each in outcomes.values())


def _merits(
    winner: Group, reasons: Mapping[Group, Reason | None], entries: Mapping[Group, Entry]
) -> tuple[list[int], bool]:
    """The metrics that put a cell ahead, up to the first in which it is the best of the cells that are left.

    Against a cell that is not ruled out, that is the first metric in which its median is better.
    """
    own = entries[winner].samples
    behind: dict[Group, int] = {}
    for group, reason in reasons.items():
        leads = (at for at, theirs in enumerate(entries[group].samples) if own[at].leads(theirs))
        if reason is None and not entries[group].aside:
            reason = next(leads, None)
        if isinstance(reason, int) and own[reason].ranges:
            behind[group] = reason
    merits = sorted(set(behind.values()))
    for count, merit in enumerate(merits, 1):
        left = [group for group, at in behind.items() if at >= merit]
        if all(own[merit].costs[0] < entries[group].samples[merit].costs[1] for group in left):
            return merits[:count], True
    return merits[:1], False
