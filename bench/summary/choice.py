"""The setting that one would choose among cells that ran under equal conditions."""

import math
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from ..checkers import harm as harms
from ..metrics.catalog import LONGEST_OUTAGE, OUTAGE, UNSERVED
from ..results.decision import Difference, Judgement, Risk
from ..stats.compromise import at_the_knee
from ..stats.contest import CHALLENGERS, DECIDED, EQUAL, RACE_S, Entry, Form, Reason, standing
from ..stats.decision import ANSWER, Frequency, Standard
from ..stats.sample import Sample
from .cells import Group
from .differences import Side, clear_differences, concession
from .goals import Goal
from .judging import Finding, Outcome
from .metrics import Measure, Reading, measure
from .outcomes import UNRECOVERED, VIOLATION, VOID, avoidable, is_final
from .promises import risk_of, stronger_than
from .screening import bounded_by, screen
from .unresolved import OpenBound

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
        rivals: the cells beside the winner that had no violation, the nearest first.
        asked: further metrics that the user asked to see, and ``shown``: all those of the table.
        standard: by which its differences are tested.
        findings: what the trials of each cell say of each bound, by its text.
        futile: it is undecided, and further trials under the same load would not change that.
        compromise: the winner is the knee of the front.
        keeps: the winner is the user's present setting.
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
    rivals: tuple[Group, ...] = ()
    asked: tuple[Measure, ...] = ()
    shown: tuple[Measure, ...] = ()
    standard: Standard = ANSWER
    findings: Mapping[Group, Mapping[str, Finding]] = field(default_factory=dict)
    futile: bool = False
    compromise: bool = False
    keeps: bool = False

    @cached_property
    def unresolved(self) -> dict[Group, dict[str, OpenBound]]:
        """For the cells that have any, the bounds of which their trials cannot tell, by their text."""
        return _unresolved(self.findings)

    @cached_property
    def in_doubt(self) -> dict[Group, dict[str, OpenBound]]:
        """Those of :attr:`unresolved` that may still be chosen, because nothing else sets them aside."""
        return {
            group: bounds
            for group, bounds in self.unresolved.items()
            if group in self.remaining and all(name in bounds for name in self.aside.get(group, ()))
        }

    @property
    def outcome(self) -> Outcome:
        """Whether the leader meets the bounds. Without a leader, they are open if a cell is set aside only in doubt."""
        if self.winner is not None:
            return Outcome.of_all(each.outcome for each in self.findings[self.winner].values())
        return Outcome.OPEN if self.in_doubt else Outcome.MISSED

    @property
    def deciding(self) -> Sequence[Measure]:
        """The ranked metrics up to the last one that rules a cell out or leaves one open; all of them if equal."""
        if self.form == EQUAL:
            return self.ranking
        causes = [*self.ruled_out.values(), *self.doubts.values()]
        return self.ranking[: 1 + max((at for at, each in enumerate(self.ranking) if each in causes), default=0)]

    @cached_property
    def excused(self) -> dict[Group, Measure]:
        """The cells in doubt that are behind the leader in a metric, by no more than the machine disturbed them."""
        return {
            group: cause
            for group, cause in self.doubts.items()
            if self.winner and isinstance(cause, Measure)
            if sample_of(group, cause).is_excused_against(sample_of(self.winner, cause))
        }

    @property
    def remaining(self) -> tuple[Group, ...]:
        """The cells that are not ruled out, the leader first."""
        return self.tied if self.winner is None else (self.winner, *self.tied)

    @cached_property
    def rival(self) -> Group | None:
        """The cell with which the answer compares the winner: the nearest, unless another has more to be told."""
        if self.form == EQUAL:
            if not (unequal := [*filter(self.unequal, self.tied)]):
                return self.tied[0]
            first = self.unequal(unequal[0])[0]
            unequal.sort(key=lambda each: sample_of(each, first).costs[1], reverse=True)
            return next(filter(self.differences_from, unequal[:CHALLENGERS]), unequal[0])
        return max(self.rivals, key=lambda each: max(self.conceded(each).values(), default=0), default=None)

    @cached_property
    def differences(self) -> dict[Measure, Difference]:
        """What clearly differs between the winner and its rival."""
        return self.differences_from(self.rival)

    def differences_from(self, rival: Group | None) -> dict[Measure, Difference]:
        """What clearly differs between the winner and any other cell."""
        winner = self.winner
        if winner is None or rival is None:
            return {}
        further = self.unequal(rival) if self.form == EQUAL else self.asked
        metrics = {each.name: each for each in (*self.ranking, *further)}
        sides = {name: (_side(winner, each), _side(rival, each)) for name, each in metrics.items()}
        standard = self.standard.among(len(self.tied) if self.form == EQUAL else 1)  # any of them may be the rival
        found = clear_differences(sides, standard, _name(self.ruled_out.get(rival, "")))
        return {metrics[each.metric]: each for each in found}

    @cached_property
    def risk(self) -> Risk | None:
        """In what the winner promises less than another cell, or else one that is equal to it."""
        return None if self.winner is None else risk_of(self.winner, self.rivals, self.tied * (self.form == EQUAL))

    @cached_property
    def ahead(self) -> list[Measure]:
        """The ranked metrics in which the winner's median is better than that of the closest cell that remains."""
        if self.winner is None or not self.tied:
            return []
        pairs = ((each, sample_of(self.winner, each), sample_of(self.tied[0], each)) for each in self.ranking)
        return [each for each, own, theirs in pairs if own.leads(theirs) and not theirs.is_excused_against(own)]

    @cached_property
    def stronger(self) -> Group | None:
        """The best setting of the winner's protocol that promises more consistency, durability or tolerated crashes."""
        return None if self.winner is None else stronger_than(self.winner, self.rivals)

    def unequal(self, rival: Group) -> list[Measure]:
        """The table's unranked metrics whose medians differ, and those asked for that are not shown to be equal."""
        assert self.winner is not None
        found = []
        for metric in (each for each in self.shown if each not in self.ranking):
            own, theirs = sample_of(self.winner, metric), sample_of(rival, metric)
            if own.leads(theirs) or theirs.leads(own) or (metric in self.asked and not own.equals(theirs)):
                found.append(metric)
        return found

    def conceded(self, rival: Group) -> dict[Measure, float]:
        """If a later gain decided against a rival, the share by which the winner may be worse in earlier metrics."""
        cause = self.ruled_out.get(rival)
        if self.form != DECIDED or self.compromise or self.winner is None or not isinstance(cause, Measure):
            return {}
        earlier = self.ranking[: self.ranking.index(cause)]
        shares = {each: concession(sample_of(self.winner, each), sample_of(rival, each)) for each in earlier}
        return {each: share for each, share in shares.items() if share is not None}

    def stored(self) -> Judgement:
        """The decision without its trials."""
        conceded = {} if self.rival is None else self.conceded(self.rival)
        return Judgement(
            form=self.form,
            leader=None if self.winner is None else dict(self.winner.point),
            remaining=tuple(dict(group.point) for group in self.remaining),
            ruled_out=tuple((dict(group.point), _name(cause)) for group, cause in self.ruled_out.items()),
            rival=None if self.rival is None else dict(self.rival.point),
            differences=tuple(self.differences.values()),
            conceded={each.name: share for each, share in conceded.items()},
            risk=self.risk,
            unresolved=tuple(
                (dict(each.point), text) for each in self.remaining for text in self.unresolved.get(each, ())
            ),
            futile=self.futile,
        )


def _unresolved(findings: Mapping[Group, Mapping[str, Finding]]) -> dict[Group, dict[str, OpenBound]]:
    doubts = {group: {text: each.doubt for text, each in own.items() if each.doubt} for group, own in findings.items()}
    return {group: own for group, own in doubts.items() if own}


def _name(cause: Cause) -> str:
    return cause if isinstance(cause, str) else cause.name


def _side(group: Group, metric: Measure) -> Side:
    return Side(sample_of(group, metric), group.estimate(metric))


def sample_of(group: Group, metric: Measure) -> Sample:
    """One metric of a cell, by seed."""
    cell = group.worst(metric)
    readings = {each.seed: metric.read(each) for each in cell.trials} if metric.harm else cell.by_seed(metric)
    sample = replace(Sample.of(readings, metric.maximise), undisturbed=group.undisturbed(metric))
    if metric.quantile != 0.5 and sample.ranges:
        value, least, most = Reading.over(map(Reading, sample.points, sample.least, sample.most), metric.quantile)
        sample = replace(sample, estimate=(least, most), value=value, q=metric.quantile)
    found = group.estimate(metric)
    sample = replace(sample, pooled=found.worst) if found and found.together else sample
    return sample.complement() if metric.is_availability else sample


def alike(one: Group, other: Group, ranking: Sequence[Measure], among: int) -> bool:
    """Whether the trials tell two of so many settings apart in no metric. Each pair may seem to differ by luck."""
    standard = ANSWER.among(math.comb(max(2, among), 2) * len(ranking))
    pairs = ((sample_of(one, each), sample_of(other, each)) for each in ranking)
    return not any(own.beats(theirs, standard) or theirs.beats(own, standard) for own, theirs in pairs)


def decide(
    conditions: Mapping[str, Any],
    groups: Sequence[Group],
    ranking: Sequence[Measure],
    goal: Goal,
    decisions: int = 1,
    shown: Sequence[Measure] = (),
    *,
    excluded: Mapping[Group, Sequence[str]] | None = None,
    present: Group | None = None,
) -> Decision:
    """Set aside the cells with a bad outcome, rank the rest, and find out what the trials show.

    Args:
        conditions: under which all of them ran.
        groups: at least one.
        ranking: the metrics that decide, the first one first.
        goal: the user's bounds.
        decisions: how many are made in the same sweep. They share the chance of a false claim.
        shown: the table's metrics. They say which of several equal cells is marked.
        excluded: the bad outcomes and the bounds for which a cell is known to be out, whatever further trials show.
        present: the user's setting, which leads unless the leader is shown to differ from it.
    """
    excluded, bounded = excluded or {}, bounded_by(goal)
    seen, outcomes, findings, aside, within = screen(groups, goal, excluded)
    left = [group for group in groups if group not in aside]
    # Where every cell did the same harm, doing less of it comes before speed.
    shared = [name for name in harms.WORDS if left and all(outcomes[group].get(name) for group in left)]
    ranking = ranking if goal.order else [*(measure(name) for name in shared if name not in bounded), *ranking]
    counting, standard = avoidable(within, bounded), ANSWER.among(decisions)
    unresolved = _unresolved(findings)
    for group in [group for group in unresolved if group not in within]:  # a bad outcome may yet rule it out
        # An outage that outlasted the load, and the requests that it left, are what such a bound cannot yet judge.
        of_outage = any(each.metric.built_in in (OUTAGE, LONGEST_OUTAGE) for each in unresolved[group].values())
        same = (UNRECOVERED, UNSERVED) if of_outage and outcomes[group][UNRECOVERED] else ()
        bad = [name for name, had in outcomes[group].items() if had and name in counting and name not in same]
        aside[group] = sorted([*aside[group], *bad], key=lambda name: name in unresolved[group])
    entries = {
        group: _entry(group, seen[group], aside.get(group, ()), counting, ranking, goal, findings[group])
        for group in groups
    }
    for group in (each for each in groups if excluded.get(each)):
        own = entries[group]
        entries[group] = replace(own, final=[*own.final, *excluded[group]], refuted=own.refuted or excluded[group][0])
    if goal.compromise:
        found = at_the_knee(entries, allowed_harms)
    else:
        found = standing(entries, standard, strict=bool(goal.order), allows=allowed_harms)

    def causes(reasons: Mapping[Group, Reason]) -> dict[Group, Cause]:
        return {group: ranking[each] if isinstance(each, int) else each for group, each in reasons.items()}

    winner = _best_shown(found.remaining, shown) if found.form == EQUAL else found.leader
    doubts = dict(found.doubts)
    if winner and present in left and present in found.remaining and alike(present, winner, ranking, len(left)):
        doubts |= {winner: doubts[present]} if present in doubts else {}
        winner = present
    decision = Decision(
        conditions,
        tuple(groups),
        aside,
        winner,
        tied=tuple(group for group in found.remaining if group is not winner),
        form=found.form,
        ruled_out=causes(found.ruled_out),
        doubts=causes(doubts),
        ranking=tuple(ranking),
        rivals=tuple(group for group in (found.leader, *found.rivals) if group is not None and group is not winner),
        shown=tuple(shown),
        standard=standard,
        findings=findings,
        futile=found.futile,
        compromise=goal.compromise,
        keeps=present is not None and winner is present,
    )
    if winner is None:
        return decision
    merits, best = _merits(winner, {group: found.ruled_out.get(group) for group in groups}, entries)
    ahead = (
        (min(better, key=lambda group: entries[group].samples[at].costs[1]), ranking[at])
        for at in (*merits, *range(len(ranking)))
        if (better := [group for group in aside if entries[group].samples[at].leads(entries[winner].samples[at])])
    )
    counted_harms = [name for name in harms.WORDS if name not in goal.allowed]
    return replace(
        decision,
        merits=tuple(ranking[at] for at in merits),
        best=best,
        unmeasured=tuple(name for name in counted_harms if name not in outcomes[winner] and _any_has(outcomes, name)),
        unavoidable=tuple(name for name, had in outcomes[winner].items() if had and name not in bounded),
        faster=next(ahead, None),
    )


def allowed_harms(group: Group, rival: Group) -> Collection[str]:
    """The harms that a setting is known to allow, and its rival is not."""
    risk = risk_of(group, [rival])
    return () if risk is None else risk.harms


def _best_shown(equal: Sequence[Group], shown: Sequence[Measure]) -> Group:
    """The first of some equal cells, unless another is worse in nothing, and better in the table or promises more."""
    best = equal[0]
    for group in equal[1:]:
        pairs = [(sample_of(group, each), sample_of(best, each)) for each in shown]
        if any(theirs.leads(own) for own, theirs in pairs):
            continue
        if any(own.leads(theirs) for own, theirs in pairs) or (risk_of(best, [group]) and not risk_of(group, [best])):
            best = group
    return best


def _entry(
    group: Group,
    seen: Mapping[str, Frequency],
    aside: Sequence[str],
    counting: Collection[str],
    ranking: Sequence[Measure],
    goal: Goal,
    findings: Mapping[str, Finding],
) -> Entry:
    """A cell as a contest sees it. Missing a bound is a bad outcome, and so is having no usable trial."""
    # Further trials may bring the share of breaches back within what is tolerated, but no other miss is taken back.
    tolerant = {each.text for each in goal.bounds if each.tolerated}
    missed = [text for text in aside if text in findings.keys() - tolerant and findings[text].outcome == Outcome.MISSED]
    outcomes = {text: Frequency(0, len(group.counted)) for text in findings}
    outcomes |= {text: broken for text in tolerant if (broken := findings[text].broken)}
    outcomes |= {name: found for name, found in seen.items() if name in counting}
    void = next((cell for cell in group.parts if not cell.counted), None)
    outcomes[VOID] = Frequency(0, len(group.trials)) if void is None else Frequency(len(void.trials), len(void.trials))
    doubts = {text: each.doubt for text, each in findings.items() if each.doubt}
    return Entry(
        group.name,
        [sample_of(group, each) for each in ranking],
        outcomes,
        aside,
        final=[name for name in aside if is_final(name) or name in missed],
        refuted=VIOLATION if seen[VIOLATION].hits and aside else next(iter(missed), ""),
        unresolved=[*doubts],
        blind=any(each.blind or each.remedy.cost_s > RACE_S for each in doubts.values()),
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
