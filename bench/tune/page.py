"""The HTML report of a study."""

from __future__ import annotations

import math
import shlex
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ..checkers.harm import Harm
from ..report.pages.first_screen import Opening
from ..report.render import deciding, draw, write_page
from ..report.sentences.basis import basis
from ..report.sentences.phrases import outcome_noun
from ..report.templates import environment
from ..results import mirror
from ..results.answer import Choice, Comparison, Metric, Source, words
from ..results.grid import axis_title, show
from ..results.harmed import Harmed, harm_in
from ..results.stored_trials import read_result
from ..results.table import Cell, Column, Table
from ..stats.contest import EQUAL, UNDECIDED
from ..units import plural
from . import benchmark
from .advice import ruled_out_by, spanned, text_of
from .live import LiveResult
from .log import read
from .outcome import Estimate, Finalist, Kept, ObjectiveNote, StudyResult
from .panels import panels
from .search import STUCK, VIOLATIONS
from .study import YOURS, shown_name

_HARM = Column("harm", "what clients lost, promised or not, summed over the trials", numeric=False)
_LOOK = {"holds": "valid", "likely": "valid", "unlikely": "invalid", "broken": "invalid", "unknown": "unknown"}
MOST_TRIED = 300
MOST_BROKEN = 10


def render(result: StudyResult, folder: Path, out: Path) -> Path:
    """Write the report.

    Raises:
        UsageError: it cannot be written there.
    """
    return write_page(page(result, folder), out)


def page(result: StudyResult, folder: Path) -> str:
    """The HTML of the report."""
    provenance = result.sittings[-1] if result.sittings else {}
    figures = draw(panels(result), "study")
    measured = draw(benchmark.panels(result, folder), "benchmark")
    plot = None if measured and not result.curves else deciding(figures)
    html = (
        environment()
        .get_template("study.html")
        .render(
            question=result.question,
            opening=opening(result, folder),
            measured=measured,
            amber=any(each.harmful for each in result.finalists if each.name == result.recommended),
            paste=result.paste,
            steps=result.steps,
            details=result.details,
            live=() if (live := LiveResult.load(folder)) is None else live.answer,
            live_rows=None if live is None else live_table(live, result),
            badges=badges(result),
            violations=_violations(folder, result),
            violations_total=result.violations,
            comparisons=[each.text for each in result.comparisons],
            sources=[(shown_name(each.name), each.source) for each in result.finalists if each.default and each.source],
            plot=plot,
            figures=[each for each in figures if each is not plot],
            finalists=finalist_table(result) if result.finalists else None,
            influences=influence_table(result) if result.influences else None,
            tried=tried_table(result) if result.tried else None,
            tried_total=len(result.tried),
            settings=[
                f"{axis_title(name)} {_shown(name, value)}"
                for name, value in result.settings.items()
                if name not in result.unused
            ],
            read=result.read,
            arguments=result.command,
            biases=result.biases,
            provenance=_provenance(result, provenance),
            folder=folder.name,
            date=str(provenance.get("time", ""))[:10],
        )
    )
    return str(html)


def opening(result: StudyResult, folder: Path | None = None) -> Opening:
    """The lead of the answer, and the finalists. With the folder, also what their clients saw."""
    measured = None if folder is None else benchmark.as_sweep(result, folder)
    harmed = measured is None and any(each.harm for each in result.finalists)
    ruled_out = any(each.ruled_out for each in result.finalists)
    notes = [note for note in result.objectives if not note.searched]  # the setting already shows a searched value
    bounds = () if notes else result.constraints
    rows = []
    source: Source = "measured" if result.real else "computed" if result.computed else "simulated"
    for each in result.ranked:
        texts = [spanned(each.objectives[note.name], note.unit) for note in notes]
        texts += [_constraint(each.constraints[name]).text for name in bounds]
        cells = [Metric(text=text, source=source) for text in texts]
        cells += [words(_harm(each.harmful, each.trials, each.harm).text)] * harmed
        cells += [words(_why_ruled_out(each, result))] * ruled_out
        label = each.settings if each.name == YOURS else each.title
        rows.append(Choice(label, tuple(cells), each.name == YOURS, each.name == result.recommended))
    titles = [f"{note.title}{' (worst case)' * bool(result.across)}" for note in notes]
    titles += [f"trials with {result.labels.get(name, name)}" for name in bounds]
    columns = (*titles, *["harm"] * harmed, *["why it is ruled out"] * ruled_out)
    lines = result.answer or ("The study has not ended yet.",)
    # A recommendation that may break a constraint must not hide that in a folded part.
    doubts = [line for at, line in enumerate(lines) if at in result.doubts]
    said = [line for at, line in enumerate(lines) if at not in result.doubts]
    if result.failed:
        doubts.append(f"{plural(result.failed, 'trial')} failed, so a better candidate may have been missed.")
    end = min(result.extremes, default=len(said))  # the table has those, and the doubts come after them
    note = basis((("live" if result.real else "simulated", each.trials) for each in result.ranked), "finalist")
    found = Opening.of(said[:end], Comparison(columns, tuple(rows)), note, doubts)
    found = replace(found, rest=(*found.rest, *said[end:]), facts=result.stated, mark=result.mark)
    if result.lead > 1 or result.form in (EQUAL, UNDECIDED):  # all of it qualifies the first sentence
        found = replace(found, lead="\n".join(said[: result.lead]), rest=tuple(said[result.lead :]))
    futile = result.decision is not None and result.decision.futile
    if result.form == UNDECIDED and not futile and result.resume and folder is not None:
        found = replace(found, command=f"{result.resume} --out {shlex.quote(mirror.shown(folder))} --decide")
    return found if measured is None else benchmark.with_scores(found, result, measured)


def _why_ruled_out(each: Finalist, result: StudyResult) -> str:
    if not each.ruled_out:
        return ""
    unresolved = result.decision is not None and any(point == each.point for point, _ in result.decision.unresolved)
    if each.passed_over or (unresolved and not each.aside):
        return "the trials leave a constraint in doubt"
    return ", ".join(ruled_out_by(each, result.labels)) or "too little was observed"


def badges(result: StudyResult) -> list[tuple[str, str]]:
    """How many trials ran and how they ended: texts, each with the class that colours it."""
    listed = [(plural(len(result.tried), "candidate"), ""), (plural(result.trials, "trial"), "")]
    amber = Harmed(result.trials, result.harmful, result.unchecked, {}).badges()
    if result.violations:
        listed.append((f"{result.violations} violated a safety property", "invalid"))
    else:
        listed.append(("no safety property violated", "" if amber else "valid"))
    listed += amber
    if result.stuck:
        listed.append((f"{result.stuck} violated liveness", "unknown"))
    if result.failed:
        listed.append((f"{result.failed} failed", "unknown"))
    if result.undecided:
        listed.append(("no significant difference", "unknown"))
    return listed


def _violations(folder: Path, result: StudyResult) -> list[tuple[str, str]]:
    """(what broke, the command that replays it) of the first trials that violated a safety property."""
    listed = []
    for file in sorted((folder / "violations").glob("*.json"))[:MOST_BROKEN] if result.violations else ():
        found = read_result(file)
        reasons = [f"{each.name.replace('_', ' ')}: {each.reason}".rstrip(": ") for each in found.violations]
        listed.append((f"Seed {found.seed}. {'; '.join(reasons)}", f"bench replay {shlex.quote(str(file))}"))
    return listed


# --- tables ---------------------------------------------------------------------------------------------------------


def _estimate(found: Estimate, note: ObjectiveNote) -> Cell:
    value = found.number
    sortable: float | str = "" if math.isnan(value) else min(value, 1e300)
    title = f"{note.statistic} of {plural(found.n, 'trial')}"
    text, _, span = spanned(found, note.unit).partition(" (")
    span = span if note.unit == "s" else span.replace(f" {note.unit})", ")")  # it stands behind the value
    return Cell(f"{text}\n({span}" if span else text, sortable, "number", title)


def _constraint(kept: Kept) -> Cell:
    if kept.computed:
        return Cell(f"{'yes' if kept.broken else 'no'}, by calculation", kept.broken, f"number {_LOOK[kept.word]}")
    text = f"{'yes' if kept.broken else 'no'}, over all trials" if kept.pooled else f"{kept.broken} of {kept.trials}"
    low, high = kept.share.bounds
    title = f"{kept.word}; {low:.1%} to {high:.1%} of trials, {kept.tolerated:.0%} tolerated"
    return Cell(text, kept.broken / kept.trials if kept.trials else 1.0, f"number {_LOOK[kept.word]}", title)


def _harm(harmful: int, trials: int, harm: Mapping[str, Harm]) -> Cell:
    if not harmful:
        return Cell("none", 0) if harm else Cell("not measured", "", "none")
    return Cell(harm_in(harmful, trials, harm).removeprefix("harm "), harmful / trials, "remark amber")


def live_table(live: LiveResult, result: StudyResult) -> Table:
    """Each objective of each finalist in both worlds."""
    units = {note.name: note.unit for note in result.objectives}
    table = Table(
        [
            Column("candidate", numeric=False),
            Column("objective", numeric=False),
            Column("simulated", "median of the fresh seeds"),
            Column("live", "median"),
            Column("inside", "live trials inside the middle 90% of the simulated ones"),
            Column("", numeric=False),
        ]
    )
    for row in live.rows:
        simulated, lived = read(row.simulated), read(row.live)
        table.rows.append(
            [
                Cell(shown_name(row.finalist), row.finalist),
                Cell(result.title_of(row.objective), row.objective),
                Cell(text_of(simulated, units[row.objective]), min(simulated, 1e300), "number"),
                Cell(text_of(lived, units[row.objective]), min(lived, 1e300), "number"),
                Cell(f"{row.inside} of {row.trials}", row.inside, "number", f"p = {row.p:.2g}"),
                Cell("differs" if row.differs else "", int(row.differs)),
            ]
        )
    return table


def finalist_table(result: StudyResult) -> Table:
    """Finalists and defaults on fresh seeds, the recommended one first."""
    always = [name for name in (VIOLATIONS, STUCK) if all(name in each.constraints for each in result.finalists)]
    constraints = [*always, *result.constraints]
    measured = any(each.harm for each in result.finalists)
    table = Table(
        [
            Column("candidate", numeric=False),
            Column("", numeric=False),
            Column("settings", numeric=False),
            *(Column(o.title, f"{o.statistic} with its {result.interval}") for o in result.objectives),
            *[_HARM] * measured,
            *(Column(result.labels.get(name, name), "trials that broke it") for name in constraints),
            Column("void", "trials whose metrics are meaningless"),
        ]
    )
    for each in sorted(result.finalists, key=lambda each: each.name != result.recommended):
        chosen = "remark amber" if each.harmful else "remark chosen"
        table.rows.append(
            [
                Cell(shown_name(each.name), each.name),
                Cell(_remark(each, result), look=chosen if each.name == result.recommended else "remark"),
                Cell(each.settings.replace(", ", "\n"), each.settings, "lines"),
                *(_estimate(each.objectives[note.name], note) for note in result.objectives),
                *[_harm(each.harmful, each.trials, each.harm)] * measured,
                *(_constraint(each.constraints[name]) for name in constraints),
                Cell(str(each.void), each.void, "number"),
            ]
        )
    return table


def _remark(each: Finalist, result: StudyResult) -> str:
    if each.name == result.recommended:
        return f"{result.mark}, with harm" if each.harmful else result.mark
    if not each.feasible:
        return "set aside" if each.aside else "breaks a constraint"
    if each.passed_over:
        return "a constraint is in doubt"
    if result.recommended in each.alike:
        return "not significantly different"
    return "on the front" if each.front else "another is better"


def influence_table(result: StudyResult) -> Table:
    """The parameters, most important first, for each figure."""
    table = Table([Column("metric", numeric=False), Column("parameter", numeric=False), Column("share"), Column("90%")])
    for each in result.influences:
        span = "–" if math.isnan(each.low) else f"{each.low:.0%} to {each.high:.0%}"
        share = Cell(f"{each.share:.0%}", each.share, "number")
        table.rows.append([Cell(result.title_of(each.figure)), Cell(axis_title(each.parameter)), share, Cell(span)])
    return table


def tried_table(result: StudyResult) -> Table:
    """The candidates of the search."""
    measured = any(each.harm for each in result.tried)
    table = Table(
        [
            Column("number"),
            *(Column(axis_title(name)) for name in result.parameters),
            *(Column(note.title, f"{note.statistic}, on the seeds of the search") for note in result.objectives),
            *[_HARM] * measured,
            Column("seeds", "trials it was given"),
            Column("", numeric=False),
        ]
    )
    for each in result.tried[:MOST_TRIED]:
        broken = [result.labels.get(name, name) for name, excess in each.excess.items() if excess > 0]
        broken += map(outcome_noun, each.aside)
        remark = shown_name(each.default or "")
        if not each.seeds:
            remark = "these values do not go together"
        elif broken:
            remark = f"{remark}: ruled out because of {', '.join(broken)}".lstrip(": ")
        elif each.fate == "beaten":
            remark = f"{remark}: beaten early".lstrip(": ")
        set_to = [(name, each.point[name]) for name in result.parameters]
        found = [(note, read(each.values[note.name])) for note in result.objectives]
        texts = [("less than " * (note.name in each.at_most) + text_of(one, note.unit), one) for note, one in found]
        table.rows.append(
            [
                Cell(str(each.number), each.number, "number"),
                *(Cell(_shown(name, value), _sortable(value), "number") for name, value in set_to),
                *(Cell(text, _finite(value), "number") for text, value in texts),
                *[_harm(each.harmful, each.seeds, each.harm)] * measured,
                Cell(str(each.seeds), each.seeds, "number"),
                Cell(remark, look="remark"),
            ]
        )
    return table


def _shown(name: str, value: Any) -> str:
    if isinstance(value, bool):
        return "on" if value else "off"
    return show(name, float(f"{value:.3g}") if isinstance(value, float) else value)


def _sortable(value: Any) -> float | str:
    return value if isinstance(value, (int, float)) else str(value)


def _finite(value: float) -> float | str:
    return "" if math.isnan(value) else min(value, 1e300)


def _provenance(result: StudyResult, last: dict[str, Any]) -> list[tuple[str, str]]:
    machine, versions = last.get("machine", {}), last.get("versions", {})
    dirty = f", with changes {last['dirty']}" if last.get("dirty") else ""
    in_optuna = f"; {result.optuna_s:.2g} s of it in Optuna" * bool(result.optuna_s)
    listed = [
        ("command", shlex.join(last.get("argv", []))),
        ("commit", f"{last.get('commit') or 'not a git checkout'}{dirty}"),
        ("code version", str(last.get("code_version", ""))),
        ("time", str(last.get("time", ""))),
        ("took", f"{result.took_s:.0f} s, {plural(result.ran, 'trial')} run and {result.looked_up} known before"),
        ("search", f"{result.sampler}, seed {result.seed}{in_optuna}"),
        ("sittings", str(len(result.sittings))),
        ("machine", f"{machine['cpu']}, {machine['cores']} cores, {machine['memory_gib']} GiB" if machine else ""),
        ("versions", ", ".join(f"{name} {version}" for name, version in versions.items())),
        ("script", result.script),
    ]
    return [(name, text) for name, text in listed if text]
