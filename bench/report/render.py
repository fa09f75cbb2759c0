"""Renders the report of a sweep, a study or one trial as a self-contained HTML file. This is the last step of each.

:func:`bench.sweep.executing.execute` calls :func:`render` after it has printed the answer, and ``bench report`` calls
it for a stored run. ``bench serve`` calls :func:`page`, which returns the HTML. That function gathers the sentences,
tables and plots from the packages beside this module, and fills in ``templates/report.html``.

The *first screen* is the short answer and table at the top of the page. A *conclusion* is the answer with any details
and plots that a sweep's script adds. It is stored in the run's folder as a :class:`Kept`, so that the report can be
written again without the script. A *panel* is a plot that has not been drawn yet.
"""

import functools
import os
import shlex
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import msgspec

from ..errors import UsageError
from ..results.answer import Comparison
from ..results.decision import Ruling
from ..results.files import damage, warn_once
from ..results.hosts import hosts_of
from ..results.result import Conclusion, Panel, SweepResult
from ..results.store import Description, Row, left_out
from ..results.stored_trials import read_result
from ..subject import title_of
from ..summary.explanation.found import Explanation
from ..support.atomic import write_file
from ..support.collector import infrequent_gc
from ..support.files.stored import SCHEMA_VERSION, read_stored
from ..support.limits import LimitExceeded
from ..trial import Result
from ..units import listed, plural
from . import stored_markup
from .pages import harm, logs, violations
from .pages.first_screen import COMMANDS, Opening, opening
from .pages.long_parts import LongParts
from .pages.room import fitted
from .pages.study_screen import study_opening
from .plotting.labels import draw_as_typed
from .plotting.panels import panels as first_panels
from .plotting.panels import standard_panels
from .plotting.pictures import to_png, to_svg
from .plotting.style import style
from .sentences import clocks, live, setup, single_trial, warnings
from .tables import explained, model
from .tables.stages import stage_table
from .templates import environment
from .upgrades import upgrade_conclusion


@dataclass(frozen=True)
class Drawn:
    """A plot that has been rendered as SVG for the page."""

    title: str
    caption: str
    svg: str


class Kept(msgspec.Struct, frozen=True):
    """A conclusion as it is stored in the run's folder, so that ``bench report`` does not need the script.

    ``ruling`` is None if the answer is a script's own. ``judge_again`` marks an answer of the summary whose decision
    was not stored.
    """

    answer: str
    details: tuple[str, ...]
    figures: tuple[tuple[str, str, str], ...]
    table: Comparison | None = None
    ruling: Ruling | None = None
    judge_again: bool = False
    schema_version: int = SCHEMA_VERSION

    def opening(self, result: SweepResult) -> Opening:
        """The first screen. A study has stored its answer with its search."""
        if result.study is not None:
            return study_opening(result)
        return opening(result, "" if self.judge_again else self.answer, self.table, self.ruling)


def render(
    source: Path | SweepResult,
    out: Path,
    conclusion: Conclusion | None = None,
    *,
    again: violations.Again | None = None,
    explanation: Explanation | None = None,
) -> Path:
    """Write the report of a sweep or a study.

    Args:
        source: a sweep's result or its folder, or the folder or JSON of a single run.
        out: the HTML file.
        conclusion: the script's conclusion. None uses the one that an earlier call stored in the folder.
        again: returns the ``bench run`` command that repeats a trial. The report shows it beside violations.
        explanation: where the time of its requests went, as :func:`bench.explain` returns it.

    Returns:
        ``out``.

    Raises:
        UsageError: the source is neither a sweep nor a run, or ``out`` cannot be written.
    """
    result = source if isinstance(source, SweepResult) else load(source)
    kept = _store_conclusion(result, conclusion) if conclusion is not None else kept_in(result.folder)
    return write_page(page(result, kept, again=again, explanation=explanation), out)


def write_page(html: str, out: Path) -> Path:
    """Write a report to ``out``, and return that path.

    Raises:
        UsageError: it cannot be written there.
    """
    try:
        out.parent.mkdir(parents=True, exist_ok=True)
        # bench serve hands out a run's stored report only if it has the user's signature.
        write_file(out, stored_markup.signed(html) if out.suffix == ".html" else html)
    except OSError as error:
        raise UsageError(f"the report cannot be written to {out}: {error.strerror}") from None
    return out


def load(path: Path) -> SweepResult:
    """Load a sweep's folder, or the folder or JSON file of a single run.

    Raises:
        UsageError: the path is none of these, or cannot be read.
    """
    if path.is_dir() and (path / "result.json").is_file():
        path = path / "result.json"  # the folder of a single run
    if path.is_dir():
        return SweepResult.load(path)
    try:
        result = read_result(path)
    except OSError as error:
        raise UsageError(f"{path} cannot be read: {error.strerror}") from None
    except msgspec.MsgspecError:
        raise UsageError(f"{path} is neither the folder of a sweep nor the JSON of a result") from None
    return single(result, path.parent)


def single(result: Result, folder: Path) -> SweepResult:
    """Wrap the result of one trial as a sweep with one cell."""
    code = str(result.provenance.get("code_version", ""))
    point = {"protocol": result.protocol, "nodes": result.nodes, "seed": result.seed}
    key = result.spec.key(code)
    row = Row(key=key, point=point, code_version=code, sitting=1, finished=0.0, result=result)
    nodes = f"{result.nodes} node{'s' if result.nodes > 1 else ''}"
    description = Description(
        name=result.protocol,
        question=f"One trial of {title_of(result.spec)} on {nodes}, seed {result.seed}",
        points=(point,),
        stated=result.stated,
        code_version=code,
        sittings=(result.provenance,) if result.provenance else (),
        took_s=result.took_s,
        finished=True,
    )
    return SweepResult(folder, description, (row,))


# --- plots ----------------------------------------------------------------------------------------------------------


def draw(panels: list[Panel], prefix: str) -> list[Drawn]:
    """Draw the plots. A plot that fails is replaced by its error, so that the rest of the page is still written.

    ``prefix`` starts the SVG ids, which must differ between two lists of plots on one page.
    """
    drawn = []
    for i, panel in enumerate(panels):
        try:
            with style():
                svg = to_svg(draw_as_typed(panel.draw), panel.title, f"{prefix}{i}")
        except Exception as error:
            drawn.append(Drawn(panel.title, f"This plot could not be drawn: {type(error).__name__}: {error}", ""))
            continue
        drawn.append(Drawn(panel.title, panel.caption, svg))
    return drawn


NO_DRAWING = "This stored plot is left out, because it holds more than a drawing, such as a script or a link."
OWN = "figures/own-{}.png"
"""Where a script's own plots are stored as PNG files for ``report.md``, which is written without the script."""


def _store_conclusion(result: SweepResult, conclusion: Conclusion) -> Kept:
    """Draw a conclusion's plots and return its stored form, which is also written if the folder is writable."""
    figures = tuple((drawn.title, drawn.caption, drawn.svg) for drawn in draw(list(conclusion.panels), "own"))
    kept = Kept(conclusion.answer, tuple(conclusion.details), figures, conclusion.table, conclusion.ruling)
    if result.folder.is_dir() and os.access(result.folder, os.W_OK):
        write_file(result.folder / "conclusion.json", msgspec.json.encode(kept), follow_links=False)
        for number, panel in enumerate(conclusion.panels):
            file = result.folder / OWN.format(number)
            file.parent.mkdir(exist_ok=True)
            draw_png(panel, file)
    return kept


def draw_png(panel: Panel, target: Path) -> bool:
    """Draw a plot into a PNG file, and return whether that succeeded."""
    try:
        with style():
            data = to_png(draw_as_typed(panel.draw))
    except Exception:
        return False  # the HTML report shows the error
    write_file(target, data)
    return True


def kept_in(folder: Path) -> Kept:
    """Return the conclusion that is stored in the folder, or an empty one if there is none.

    A damaged one counts as missing, with a warning: the trials can be judged without it.

    Raises:
        UsageError: the file is beyond a limit.
    """
    file = folder / "conclusion.json"
    if not file.is_file():
        return Kept("", (), ())
    try:
        kept = read_stored(file, Kept, functools.partial(upgrade_conclusion, folder))
    except LimitExceeded:
        raise
    except msgspec.MsgspecError, UsageError, OSError:
        warn_once(f"{damage(file, 'its answer and its plots')} The trials are judged again.", file)
        return Kept("", (), ())
    figures = tuple(
        (title, caption, svg) if not svg or stored_markup.only_draws(svg) else (title, NO_DRAWING, "")
        for title, caption, svg in kept.figures
    )
    return msgspec.structs.replace(kept, figures=figures)


# --- the page -------------------------------------------------------------------------------------------------------

HOME = "<!--home-->"
"""The placeholder that ``bench serve`` replaces with a link to the list of runs."""
STUDY_PLOTS = 2
"""The first screen of a study has at most so many plots."""


@infrequent_gc()
def page(
    result: SweepResult,
    kept: Kept,
    *,
    write: bool = True,
    again: violations.Again | None = None,
    explanation: Explanation | None = None,
    framed: bool = True,
) -> str:
    """The HTML of the report.

    Args:
        result: the result of a sweep, a study or a single trial.
        kept: the script's conclusion.
        write: whether files for ``bench replay`` may be written to the folder.
        again: returns the command that repeats a trial. The report shows it beside violations.
        explanation: where the time of its requests went.
        framed: if false, the head, the styles and the scripts are left to the report of which this is a section.
    """
    top = kept.opening(result)
    first_plots, figures = _placed_plots(result, kept, top)
    trial = single_trial.only(result)
    ran = model.ran(row.result for row in result.rows) or not result.rows
    broken, broken_total = violations.shown(result, write=write, again=again)
    description = result.description
    provenance = description.sittings[-1] if description.sittings else {}
    render_with = functools.partial(
        environment().get_template("report.html").render,
        question=description.question,
        headline=harm.headline(trial) if trial is not None else None,
        opening=top,
        study=result.study,
        commands=COMMANDS,
        one_host=all(len(hosts_of(row.result)) < 2 for row in result.rows),
        explained=None if explanation is None else _explained(explanation),
        harmful=result.harmful,
        harm=harm.total_table(result),
        details=(*kept.details, *top.details),
        badges=badges_of(result, top),
        first_plots=first_plots,
        figures=figures,
        stages=stage_table(trial) if trial is not None and trial.stages else None,
        keys=single_trial.key_figures(trial) if trial is not None and trial.error is None else None,
        recovered=single_trial.recovery_table(trial) if trial is not None else None,
        fired=single_trial.fault_table(trial) if trial is not None else None,
        logs=logs.shown(result.folder, trial.spec) if trial is not None else None,
        fired_total=len(trial.faults) if trial is not None else 0,
        trials_total=len(result.rows),
        ran=ran,
        matrix=model.matrix(result) if model.judged(row.result for row in result.rows) else None,
        not_applicable=model.not_applicable(result),
        violations_total=broken_total,
        bound=live.bound_sentence(result.rows),
        floor=live.floor_table(result.rows),
        ran_live=bool(live.live(result.rows)),
        pinned=live.pinned_text(result.rows),
        cores=live.cores_sentence(result.rows),
        late=live.late_table(result.rows),
        costs=live.cost_table(result),
        projection=live.projection_table(result),
        bias=warnings.bias_table(result.rows),
        doubts=warnings.sentences(result.rows),
        machines=warnings.machine_table(result.rows),
        clocks=clocks.clock_table(result.rows),
        power=clocks.power_sentence(result.rows),
        biases=description.biases,
        notes=_notes(result),
        setup=setup.setup(result),
        provenance=provenance_of(result),
        folder=result.folder.name,
        date=str(provenance.get("time", ""))[:10],
        home=HOME,
        framed=framed,
    )
    long_parts = LongParts(result, top, broken)
    return fitted(lambda room: str(render_with(**long_parts.within(room))))


def badges_of(result: SweepResult, top: Opening) -> list[tuple[str, str]]:
    """Return the text and the look of each badge below the answer."""
    return model.totals(result) + [(f"▲ {top.disturbed:,} disturbed", "amber")] * bool(top.disturbed)


def _placed_plots(result: SweepResult, kept: Kept, top: Opening) -> tuple[list[Drawn], list[Drawn]]:
    """Return the plots of the first screen, and those in the folded section. A script's own plots come first."""
    figures, own = all_figures(result, kept), len(kept.figures)
    measured = draw(first_panels(result), "benchmark")
    ordered = [*figures[:own], *measured, *figures[own:]]
    room = len(measured) + bool(top.table or own or not measured) if top.scores else 1
    room = min(room, STUDY_PLOTS) if result.study else room
    first = [each for each in ordered if each.svg][:room]
    return first, [each for each in ordered if each not in first]


def _explained(found: Explanation) -> dict[str, Any]:
    """Return the template's arguments for the section of ``--explain``, which shows where latency comes from."""
    return {
        "parts": explained.parts(found, draw(explained.panels(found), "split")),
        "notes": found.notes,
        "examples": explained.examples(found),
        "more": len(found.splits) > explained.MOST_EXAMPLES,
    }


def all_figures(result: SweepResult, kept: Kept) -> list[Drawn]:
    """Return the script's own plots, followed by the standard ones."""
    standard = draw(standard_panels(result, curves=not kept.figures), "general")
    return [Drawn(*figure) for figure in kept.figures] + standard


def deciding(figures: list[Drawn]) -> Drawn | None:
    """Return the plot for the first screen, which is the first one that could be drawn."""
    return next((each for each in figures if each.svg), None)


def _notes(result: SweepResult) -> list[str]:
    """Return the notes on the run as a whole, such as which trials were left out and whether it was resumed."""
    notes = list(result.description.notes)
    if result.other_code:
        notes.append(f"{result.other_code} trials in this folder were run by other code and are left out.")
    if result.other_cells:
        count = plural(len(result.other_cells), "trial")
        notes.append(f"The last command omitted the cells of {count} in this folder. bench.load() returns those too.")
    notes += [left_out(file, Path(file.parent.name, file.name)) for file in result.damaged]
    if result.interrupted and not notes and result.study is None:  # the answer of a study says so
        notes.append("The sweep has not ended yet.")
    if result.sources:
        notes.append(f"This report joins {listed([folder.name for folder in dict.fromkeys(result.sources)])}.")
    elif len(result.description.sittings) > 1:
        notes.append(f"It was run in {len(result.description.sittings)} sessions.")
    return notes


def provenance_of(result: SweepResult) -> list[tuple[str, str]]:
    """Return (name, text) pairs that say where, when, how and with which code the trials were run."""
    if result.sources:
        return _provenance_of_each(result)
    provenance: dict[str, Any] = result.description.sittings[-1] if result.description.sittings else {}
    machine = provenance.get("machine", {})
    versions = provenance.get("versions", {})
    dirty = provenance.get("dirty")
    commit = provenance.get("commit") or "not a git checkout"
    lines = [
        ("command", shlex.join(provenance.get("argv", []))),
        ("commit", f"{commit}, with changes {dirty}" if dirty else str(commit)),
        ("code version", str(provenance.get("code_version", result.description.code_version))),
        ("time", str(provenance.get("time", ""))),
        ("took", f"{result.description.took_s:.0f} s" if result.description.took_s >= 1 else ""),
        (
            "machine",
            f"{machine.get('cpu')}, {machine.get('cores')} cores, {machine.get('memory_gib')} GiB, "
            f"{machine.get('system')} {machine.get('kernel')}"
            if machine
            else "",
        ),
        ("versions", ", ".join(f"{name} {version}" for name, version in versions.items())),
        ("service times", live.service_text(result)),
        ("script", result.description.script),
    ]
    return [(name, text) for name, text in lines if text]


def _provenance_of_each(result: SweepResult) -> list[tuple[str, str]]:
    """Return the provenance of each of the joined sweeps, from its latest invocation."""
    lines = []
    for folder, invocation in dict(zip(result.sources, result.description.sittings, strict=True)).items():
        own = msgspec.structs.replace(result.description, sittings=(invocation,), took_s=0.0, calibration=None)
        lines += [(f"{folder.name}: {name}", text) for name, text in provenance_of(SweepResult(folder, own, ()))]
    return lines
