"""The first screen of a study: the advice that its search stored, above the table of its finalists."""

import shlex
from dataclasses import replace

from ...results import mirror
from ...results.grid import axis_title
from ...results.result import SweepResult
from ...results.study.live import LiveResult
from ...results.study.phases import CONFIRM
from ...results.study.record import StudyResult, shown_name
from ...results.table import Table
from ...stats.contest import EQUAL, UNDECIDED
from ...summary.study_settings import finalists_of, variations_in
from ...units import plural
from ..benchmark import conditions, disturbance
from ..benchmark.axes import effects_table
from ..benchmark.finalists import Finalists, comparison
from ..benchmark.goal import goal_table
from ..sentences.basis import basis
from ..sentences.study_words import mark_of, setting_text
from ..tables import search
from .first_screen import Opening, noted

SPARED = "Invariants were checked for the finalists, and on the first seed of each candidate."


def study_opening(result: SweepResult) -> Opening:
    """Return how the report of a study begins. A study of a function has only the table that its search stored."""
    study = result.study
    assert study is not None
    top = replace(_advice(study), paste=study.paste, details=_details(study), folds=lambda: _folds(result, study))
    top = replace(top, goal=goal_table(study.bounds), effects=effects_table(variations_in(result, study)))
    futile = study.decision is not None and study.decision.futile
    if study.form == UNDECIDED and not futile and (resume := study.description.resume) and result.rows:
        top = replace(top, command=f"{resume} --out {shlex.quote(mirror.shown(result.folder))} --decide")
    finalists = finalists_of(result, study)
    if not any(each.keys for each, _ in finalists):
        return top
    table, fresh = (
        Finalists(study, finalists),
        replace(result, rows=tuple(r for r in result.rows if r.phase == CONFIRM)),
    )
    cells = list(dict.fromkeys(cell for group in table.groups for cell in group.parts))
    ran = f"The study ran {plural(study.trials, 'trial')}. The table has those of its finalists on fresh seeds."
    spared = [SPARED] * any(row.result.spec.is_spared for row in result.rows)
    return replace(
        top,
        table=None,
        whole=None,
        note="",
        scores=noted(table.full(), disturbance.further_metrics(table.groups, table.measures, table.deciding)),
        disturbed=disturbance.count_disturbed(fresh, table.deciding),
        brief=table.brief,
        facts=(*_settings(study), ran, *spared, *conditions.facts(fresh, cells)),
        brief_facts=(" ".join([*conditions.brief_facts(fresh, cells), *spared]), *top.warnings),
        cautions=tuple(conditions.cautions(fresh, cells, table.deciding)),
        doubts=tuple(conditions.doubts(fresh, cells, table.deciding)),
    )


def _advice(study: StudyResult) -> Opening:
    """The opening from what the search stored, without its trials."""
    unanswered = "The budget ended before there was an answer." if study.cut_short else "The study has not ended yet."
    lines, stated = study.answer or (unanswered,), study.description.stated
    # A recommendation that may break a constraint must not hide that in a folded part.
    doubts = [line for at, line in enumerate(lines) if at in study.doubts]
    said = [line for at, line in enumerate(lines) if at not in study.doubts]
    if study.failed:
        doubts.append(f"{plural(study.failed, 'trial')} failed, so a better candidate may have been missed.")
    end = min(study.extremes, default=len(said))  # the table has those, and the doubts come after them
    note = basis((("live" if study.real else "simulated", each.trials) for each in study.ranked), "finalist")
    found = Opening.of(said[:end], comparison(study), note, doubts)
    found = replace(found, rest=(*found.rest, *said[end:]), mark=mark_of(study))
    found = replace(found, facts=(*_settings(study), *stated), brief_facts=(" ".join(stated), *doubts))
    if study.lead or study.form in (EQUAL, UNDECIDED):  # all of it qualifies the first sentence
        found = replace(found, lead="\n".join(said[: study.lead]), rest=tuple(said[study.lead :]))
    return found


def _settings(study: StudyResult) -> list[str]:
    """The settings of a script. A terminal leaves them out, because its user has just typed them or can list them."""
    used = {name: value for name, value in study.settings.items() if name not in study.unused}
    text = ", ".join(f"{axis_title(name)} {setting_text(name, value)}" for name, value in used.items())
    return [f"For: {text}."] * bool(text) + [f"Read {line}." for line in study.description.read]


def _details(study: StudyResult) -> tuple[str, ...]:
    compared = [f"Compared with {each.text}" for each in study.comparisons]
    sources = [f"{shown_name(each.name)}: {each.source}." for each in study.finalists if each.default and each.source]
    influences = [
        f"{axis_title(each.parameter)} explains {each.share:.0%} of the differences in {study.title_of(each.figure)}."
        for each in study.influences
    ]
    return (*study.steps, *compared, *sources, *study.details, *influences)


def _folds(result: SweepResult, study: StudyResult) -> list[tuple[str, str, Table]]:
    folds = [("tried", "What was tried", search.tried(result, study))] if study.finalists or study.tried else []
    if live := LiveResult.load(result.folder):
        folds.append(("live", "Measured live", search.live(live, study)))
    return folds
