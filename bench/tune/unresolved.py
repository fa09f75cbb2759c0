"""The constraints of which a candidate's trials cannot tell, because their bounds lie inside its range."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ..checkers.harm import WORDS as HARMS
from ..summary.judging import Finding, Outcome, judge
from ..summary.metrics import measure
from ..summary.unresolved import OpenBound
from . import metrics
from .conditions import by_condition
from .declarations import Constraint
from .log import Measurement
from .search import Candidate, Search, excesses, finalists, with_aside
from .study import Study


def open_constraints(found: Sequence[Measurement], study: Study) -> dict[str, OpenBound]:
    """By its name, each constraint that is open under some condition, and broken under none."""
    return {each.name: bound for each in study.constraints if (bound := _open(found, each))}


def finding_of(found: Sequence[Measurement], constraint: Constraint) -> Finding | None:
    """What the trials of one condition say of a bound on a column. None for a harm, a rate or a function's metric."""
    column, trials = constraint.figure, metrics.results(found)
    if not trials or not isinstance(column, str) or column in HARMS or constraint.computed or constraint.seen:
        return None
    return judge(measure(column), constraint.limits, trials, tolerated=constraint.tolerated)


def _open(found: Sequence[Measurement], constraint: Constraint) -> OpenBound | None:
    findings = [each for part in by_condition(found) if (each := finding_of(part, constraint))]
    if Outcome.of_all(each.outcome for each in findings) != Outcome.OPEN:
        return None
    return next(each.doubt for each in findings if each.doubt)


def best_in_doubt(search: Search, study: Study) -> list[Candidate]:
    """The best candidate that the search gave up only for open constraints. As a finalist, it has to be ruled out."""
    doubtful = []
    for candidate in (each for each in search.candidates if not each.admitted):
        if names := open_constraints(candidate.found, study):
            others = replace(study, constraints=[each for each in study.constraints if each.name not in names])
            doubtful.append(replace(candidate, excess=excesses(candidate.found, others), fate="measured"))
    feasible = [each for each in with_aside(doubtful) if each.feasible]
    return finalists(Search(feasible), study)[:1] if feasible else []
