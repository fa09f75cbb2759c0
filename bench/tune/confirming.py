"""The finalists of a search, measured again on fresh seeds.

The candidates that did best owe part of it to their seeds, and only seeds that the search has not seen show how much.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

import msgspec

from ..results.decision import Difference, Judgement
from ..stats.contest import EQUAL, Entry, Standing, best_of
from ..stats.decision import ANSWER, Frequency
from ..stats.intervals import share
from ..stats.sample import Sample
from ..summary import Group
from ..summary import metrics as summary
from ..summary.choice import allowed_harms
from ..summary.differences import Side, clear_differences
from ..summary.outcomes import RISKS, VOID, is_final
from ..summary.promises import risk_of
from . import metrics
from .choice import costs_of, pareto, samples_in, samples_of, standing_of
from .conditions import by_condition
from .declarations import Objective, Point
from .log import Measurement, harm_of, same_point, written
from .measuring import Wanted
from .outcome import Estimate, Finalist, Kept, fresh_seeds
from .search import MOST_VOID, STUCK, VIOLATIONS, Candidate, Search, broken_flags, finalists, hardest, same_setting
from .study import YOURS, Study
from .tie_break import safest
from .unresolved import best_in_doubt, finding_of, open_constraints

Measure = Callable[[Sequence[Wanted]], list[Measurement]]
GoesOn = Callable[[], bool]
"""Is asked before a further finalist is measured, and returns whether the budget allows that."""

NOT_HELD = "a longer trial"
"""What rules out a finalist whose rate was not sustained."""
OUTSIDE = "the searched range"
"""What rules out a protocol's default that the user did not offer as a choice. It is measured only for comparison."""


@dataclass(frozen=True)
class Again:
    """A candidate or default with its measurements on fresh seeds.

    ``held`` says whether its rate was sustained in longer trials, and is None if that was not tried.
    """

    name: str
    candidate: Candidate | None
    point: Point
    found: tuple[Measurement, ...]
    source: str = ""
    default: bool = False
    held: bool | None = None

    @property
    def searched(self) -> Sequence[Measurement]:
        """Its trials in the search."""
        return self.candidate.found if self.candidate else ()

    @property
    def every(self) -> list[Measurement]:
        """With the trials of the search: a rare loss need not come up again on the fresh seeds."""
        return [*self.found, *self.searched]

    @property
    def group(self) -> Group:
        """All its trials as a cell of a summary."""
        return Group(self.point, "", tuple(metrics.results(self.every)))

    def estimates(self, study: Study) -> list[summary.Estimate | None]:
        """One for each objective."""
        return [metrics.estimate(self.found, each) for each in study.objectives]


def again(
    study: Study, search: Search, measure: Measure, more: Sequence[Candidate] = (), goes_on: GoesOn = lambda: True
) -> list[Again]:
    """Measure the finalists, ``more`` and every default on fresh seeds. While all finalists fail, the next follows."""
    rows, best = defaults_of(study, search), finalists(search, study)
    for candidate in [*best, *more, *best_in_doubt(search, study)]:
        if not _among(candidate.point, rows, study):
            rows.append(Again(f"#{candidate.number}", candidate, candidate.point, ()))
    rows = on_fresh_seeds(rows, study, measure)
    # A default or a safe reserve that passes does not end this, because a better candidate may pass too.
    while not _any_passed(best, rows, study):
        left = [each for each in search.candidates if each.feasible and not _among(each.point, rows, study)]
        best = [each for each in finalists(Search(left), study) if each.feasible]
        best = best if len(study.objectives) > 1 else best[:1]
        if not best or not goes_on():
            break
        rows += on_fresh_seeds([Again(f"#{each.number}", each, each.point, ()) for each in best], study, measure)
    return rows


def _any_passed(candidates: Sequence[Candidate], rows: Sequence[Again], study: Study) -> bool:
    passed = [rows[at] for at in Contest(rows, study).feasible]
    return any(_among(each.point, passed, study) for each in candidates)


def _among(point: Point, rows: Sequence[Again], study: Study) -> bool:
    return any(same_setting(point, row.point, study) for row in rows)


def defaults_of(study: Study, search: Search) -> list[Again]:
    """The defaults as finalists, not yet measured."""
    rows = []
    for default in study.defaults:
        tried = next((each for each in search.candidates if same_point(each.point, default.point)), None)
        rows.append(Again(default.name, tried, dict(default.point), (), default.source, True))
    return rows


def on_fresh_seeds(rows: Sequence[Again], study: Study, measure: Measure) -> list[Again]:
    """The finalists with their trials on fresh seeds, which are the same for all."""
    found = measure([(row.point, seed) for seed in fresh_seeds(study) for row in rows])
    return [replace(row, found=tuple(found[at :: len(rows)])) for at, row in enumerate(rows)]


def kept(found: Sequence[Measurement], study: Study, earlier: Sequence[Measurement] = ()) -> dict[str, Kept]:
    """How each constraint fared, violations of safety first, then of liveness; each under its worst condition.

    A harm that no trial may have also counts if one of the ``earlier`` trials of the search had it.
    """
    fared = {VIOLATIONS: _kept([each.unsafe for each in found]), STUCK: _kept([each.stuck for each in found])}
    for each in study.constraints:
        trials = [*found, *earlier] if any(metrics.harmed(earlier, each)) else found
        findings = (finding_of(part, each) for part in by_condition(found))
        passes = all(finding.passes for finding in findings if finding)
        flags = broken_flags(hardest(trials, each), each)
        own = _kept(flags, each.tolerated, computed=each.computed is not None, passes=passes)
        pooled = each.seen is not None and not metrics.harmed(trials, each)
        fared[each.name] = msgspec.structs.replace(own, pooled=pooled)
    return fared


def _kept(flags: Sequence[bool], tolerated: float = 0.0, *, computed: bool = False, passes: bool = True) -> Kept:
    found = share(list(flags))
    broken, n = sum(flags), len(flags)
    if n == 0:
        word = "unknown"
    elif tolerated == 0:
        word = "broken" if broken else "holds"
    elif found.high <= tolerated:
        word = "holds"
    elif found.low > tolerated:
        word = "broken"
    else:
        word = "likely" if passes and found.estimate <= tolerated else "unlikely"
    return Kept(broken=broken, trials=n, share=Estimate.of(found), tolerated=tolerated, word=word, computed=computed)


def apart(a: Again, b: Again, objective: Objective, comparisons: int) -> bool:
    """Whether the trials show that two differ in an objective, as one of so many comparisons."""
    samples = samples_in(objective, [a.found, b.found], (0, 1))
    return len(best_of(dict(enumerate(samples)), ANSWER.among(comparisons))) == 1


class Contest:
    """The finalists under the constraints of a study. All numbers in its attributes are indices of ``rows``.

    Attributes:
        estimates, constraints: of each row.
        unresolved: of each row, the constraints of which its trials cannot tell.
        aside: of each row, the bad outcomes for which it is set aside.
        feasible: those that keep the constraints and are not set aside.
        safe: those of them that are not passed over for a safer one.
        front: those of the safe ones that no other dominates.
        samples: of each row, one for each objective.
    """

    def __init__(self, rows: Sequence[Again], study: Study) -> None:
        self.rows, self.study = rows, study
        self.estimates = [row.estimates(study) for row in rows]
        self.constraints = [kept(row.found, study, row.searched) for row in rows]
        self.unresolved = [open_constraints(row.found, study) for row in rows]
        outside = [bool(study.command) and row.default and not study.inside(row.point) for row in rows]
        admitted = [self._admitted(at) and not outside[at] for at in range(len(rows))]
        bad = metrics.aside([metrics.outcomes(row.every, study) for row in rows], admitted)
        for at, row in enumerate(rows):  # the candidate that rules a harm out need not be a finalist
            risks = [name for name in RISKS.values() if row.candidate and name in row.candidate.aside]
            risks += [RISKS[harm] for harm in [study.allowed_harm(row.point)] if harm]
            bad[at] = tuple(dict.fromkeys([*risks, *bad[at]]))
        self.aside = [
            bad[at] + (NOT_HELD,) * (row.held is False) + (OUTSIDE,) * outside[at] for at, row in enumerate(rows)
        ]
        self.feasible = [at for at in range(len(rows)) if admitted[at] and not self.aside[at]]
        self.safe = [self.feasible[at] for at in safest([rows[at].found for at in self.feasible], study)]
        self.samples: list[list[Sample]] = samples_of([row.found for row in rows], self.safe, study)
        self.front = [self.safe[at] for at in pareto(costs_of([self.samples[at] for at in self.safe]))]

    @cached_property
    def standing(self) -> Standing[int]:
        """The form of the answer, and the rows that the trials have not ruled out."""
        outcomes = {name for names in self.aside for name in names} - {NOT_HELD, OUTSIDE}
        entries = {at: self._entry(at, sorted(outcomes)) for at in range(len(self.rows))}
        return standing_of(entries, self.study, lambda at, by: allowed_harms(self.rows[at].group, self.rows[by].group))

    @property
    def winner(self) -> int | None:
        """The row that leads; None if none is feasible. The present setting leads unless another is shown better."""
        leader = self.standing.leader
        mine = (at for at in self.standing.remaining if at in self.safe and self.rows[at].name == YOURS)
        return next((at for at in mine if leader is not None and self._alike(at, leader)), leader)

    @property
    def rivals(self) -> list[int]:
        """The rows beside the winner that no trial has refuted, the nearest first."""
        return [at for at in (self.standing.leader, *self.standing.rivals) if at is not None and at != self.winner]

    @cached_property
    def judgement(self) -> Judgement:
        """The decision as it is stored."""
        found, rows, winner = self.standing, self.rows, self.winner
        rival = next(iter(self.rivals), None)
        causes = {
            at: why if isinstance(why, str) else self.study.objectives[why].name for at, why in found.ruled_out.items()
        }
        differences: tuple[Difference, ...] = ()
        if winner is not None and rival is not None:
            sides = {
                each.name: (self._side(winner, at), self._side(rival, at))
                for at, each in enumerate(self.study.objectives)
            }
            differences = clear_differences(sides, proven=causes.get(rival, ""))
        sound = [row.group for at, row in enumerate(rows) if not self.constraints[at][VIOLATIONS].broken]
        equal = [rows[at].group for at in found.remaining if found.form == EQUAL]
        return Judgement(
            form=found.form,
            leader=None if winner is None else rows[winner].point,
            remaining=tuple(rows[at].point for at in found.remaining),
            ruled_out=tuple((rows[at].point, cause) for at, cause in causes.items()),
            rival=None if rival is None else rows[rival].point,
            differences=differences,
            risk=None if winner is None else risk_of(rows[winner].group, sound, equal),
            unresolved=tuple((rows[at].point, name) for at in found.remaining for name in self.unresolved[at]),
            futile=found.futile,
        )

    def _side(self, row: int, objective: int) -> Side:
        return Side(
            self.samples[row][objective], metrics.estimate(self.rows[row].found, self.study.objectives[objective])
        )

    def _entry(self, at: int, bad: Sequence[str]) -> Entry:
        """A row as a contest sees it. More trials may clear it of a bad outcome, or of a constraint in doubt."""
        row, constraints, unresolved = self.rows[at], self.constraints[at], self.unresolved[at]
        outcomes = {name: metrics.frequency(row.every, name) for name in bad}
        outcomes |= {name: Frequency(each.broken, each.trials) for name, each in constraints.items()}
        aside = [*(name for name, each in constraints.items() if each.word not in ("holds", "likely")), *self.aside[at]]
        lasting = [name for name in aside if name in (NOT_HELD, OUTSIDE, *RISKS.values())]
        lasting += [name for name, each in constraints.items() if each.word in ("broken", "unknown")]
        lasting = [name for name in lasting if name not in unresolved]
        if at not in self.safe and not aside:  # its trials were void or measured too little, or another is safer
            aside = lasting = [VOID]
        final = lasting + [name for name in aside if is_final(name)]
        name = self.study.described(row.point)
        refuted, blind = next(iter(lasting), ""), any(each.blind for each in unresolved.values())
        return Entry(name, self.samples[at], outcomes, aside, final, refuted, [*unresolved], blind)

    def _admitted(self, at: int) -> bool:
        row = self.rows[at]
        return (
            row.held is not False
            and all(each.word in ("holds", "likely") for each in self.constraints[at].values())
            and metrics.comparable([math.nan if each is None else each.value for each in self.estimates[at]])
            and all(sum(not each.counts for each in part) <= MOST_VOID * len(part) for part in by_condition(row.found))
        )

    def _alike(self, one: int, other: int) -> bool:
        # Every pair is compared in every objective, and each comparison is a chance to see a difference by luck.
        standard = ANSWER.among(math.comb(max(2, len(self.feasible)), 2) * len(self.study.objectives))
        pairs = zip(self.samples[one], self.samples[other], strict=True)
        return not any(own.beats(theirs, standard) or theirs.beats(own, standard) for own, theirs in pairs)

    def finalists(self) -> list[Finalist]:
        """Each row as ``study.json`` stores it."""
        return [self._finalist(at) for at in range(len(self.rows))]

    def _finalist(self, at: int) -> Finalist:
        row, study = self.rows[at], self.study
        names = [each.name for each in study.objectives]
        searched = dict(zip(names, map(written, row.candidate.values), strict=True)) if row.candidate else None
        others = [other for other in self.safe if other != at] if at in self.safe else []
        harmed, of_trials = harm_of(row.found), study.trial is not None
        return Finalist(
            name=row.name,
            point=row.point,
            settings=study.described(row.point),
            default=row.default,
            source=row.source,
            searched=searched,
            objectives=dict(zip(names, map(Estimate.stored, self.estimates[at]), strict=True)),
            constraints=self.constraints[at],
            violations=self.constraints[at][VIOLATIONS].broken,
            void=sum(not each.counts for each in row.found),
            trials=len(row.found),
            feasible=at in self.feasible,
            front=at in self.front,
            alike=tuple(self.rows[other].name for other in others if self._alike(at, other)),
            harm=harmed.total,
            harmful=harmed.harmful,
            passed_over=at in self.feasible and at not in self.safe,
            keys=tuple(each.key for each in row.found) if of_trials else (),
            shown=study.set_to(row.point) if of_trials else {},
            aside=self.aside[at],
        )
