"""``report.md``: the same answer, figures and tables for a README, with the figures as PNG files beside it."""

import html
import re
from collections.abc import Sequence
from pathlib import Path

from ...errors import UsageError
from ...results.result import SweepResult
from ...results.table import Table
from ...summary.explanation.found import Explanation
from ...support.atomic import write_file
from ..plotting.panels import panels as first_panels
from ..plotting.panels import standard_panels
from ..plotting.pictures import on_white
from ..render import OWN, Kept, draw_png, kept_in, provenance_of, write_page
from ..sentences import live, setup, single_trial
from ..sentences.basis import ESTIMATES
from ..tables import explained, flagged, model
from ..tables.table_files import plain, table
from . import harm, violations
from .first_screen import Opening

FOLDER = "figures"


def write_markdown(
    result: SweepResult, out: Path, kept: Kept | None = None, explanation: Explanation | None = None
) -> Path:
    """Write the Markdown and its figures.

    Args:
        result: of a sweep, or of a single trial.
        out: the file; figures go to ``figures/`` beside it.
        kept: what the sweep's script concluded; without, what is kept in its folder.
        explanation: where the time of its requests went.

    Returns:
        ``out``.

    Raises:
        UsageError: it cannot be written.
    """
    kept = kept_in(result.folder) if kept is None else kept
    return write_page(with_figures(result, out, Path(FOLDER), kept, explanation), out)


def with_figures(result: SweepResult, out: Path, address: Path, kept: Kept, explanation: Explanation | None) -> str:
    """Write the figures into the folder at ``address``, which is relative to the file ``out``, and return the Markdown.

    Raises:
        UsageError: they cannot be written.
    """
    folder = out.parent / address
    try:
        figures = [(title, caption, f"{address}/{name}") for title, caption, name in _figures(result, kept, folder)]
        return text(result, kept, figures) + ("" if explanation is None else _explained(explanation, folder, address))
    except OSError as error:
        raise UsageError(f"the report cannot be written to {out}: {error.strerror}") from None


def text(result: SweepResult, kept: Kept, figures: Sequence[tuple[str, str, str]] = ()) -> str:
    """The Markdown. ``figures``: (title, caption, address)."""
    trial = single_trial.only(result)
    parts = [f"## {plain(result.description.question)}"]
    if trial is not None and (headline := harm.headline(trial)) is not None:
        parts.append(f"**{headline.word}**{plain(headline.caveat)}")
    top = kept.opening(result)
    lead, *below = first_screen(top)
    parts += [lead, f"To decide: {_code(top.command)}" * bool(top.command), *below]
    parts += [f"⚠️ {plain(line)}" for line in top.warnings if trial is None]
    parts += [f"```\n{top.paste}\n```" * bool(top.paste), *plots(figures[:1])]
    parts.append(" · ".join(plain(words) for words, _ in model.totals(result)))
    broken, total = violations.listed(result)
    if broken:
        parts.append("### Violations")
        more = f"\n\nThe first {len(broken)} of {total}." if total > len(broken) else ""
        parts.append("\n".join(_violation(each) for each in broken) + more)
    lost = harm.total_table(result)
    parts += ["### Harm", table(lost)] if lost is not None and result.harmful else []
    correctness = [table(lost)] if lost is not None and not result.harmful else []
    correctness += [table(model.matrix(result))] if result.rows else []
    parts.append(folded("Correctness and harm", [*correctness, *map(_flagged, flagged.groups(result))]))
    numbers = [table(top.whole.as_table(), most=None)] if top.whole else []
    numbers += _with_note(top.scores) if top.brief and top.scores else []
    numbers += [part for _, title, each in top.folds() for part in (f"### {title}", *_with_note(each))]
    parts += [folded("All numbers", [*numbers, *_results(result)]), folded("More plots", plots(figures[1:]))]
    details = (*top.rest, *kept.details, *top.details, *(result.description.biases if result.study else ()))
    accuracy = ["\n".join(f"- {plain(line)}" for line in details)]
    if (floor := live.floor_table(result.rows)) is not None:
        accuracy += ["### Floor of the machine", live.cores_sentence(result.rows), table(floor)]
    parts.append(folded("How far to trust it", accuracy))
    facts = setup.setup(result) + provenance_of(result)
    parts.append(folded("What ran", ["\n".join(f"- {plain(name)}: {plain(words)}" for name, words in facts)]))
    return "\n\n".join(part for part in parts if part) + "\n"


def first_screen(top: Opening) -> list[str]:
    """The paragraphs of the answer, its table and its conditions."""
    parts = [plain(top.lead), *(part for each in top.summaries for part in _with_note(each))]
    if top.table is not None:
        parts += [table(top.marked(top.table)), f"*{plain(top.note)}*" * bool(top.note)]
    for each in top.sections:
        parts += [f"**{plain(each.heading)}**" * bool(each.heading), plain(each.sentence), *_with_note(each.table)]
    parts += [plain(" ".join(top.facts)), *(f"⚠️ {plain(line)}" for line in top.cautions)]
    return parts


def _with_note(scores: Table) -> list[str]:
    return [table(scores), f"*{plain(scores.note)}*" * bool(scores.note)]


def folded(title: str, parts: Sequence[str]) -> str:
    """A section that opens on a click; nothing if it would be empty."""
    summary = f"<details><summary>{html.escape(' '.join(title.split()))}</summary>"
    return "\n\n".join([summary, *filter(None, parts), "</details>"]) if any(parts) else ""


def plots(figures: Sequence[tuple[str, str, str]]) -> list[str]:
    """The paragraphs of figures, each given as title, caption and address."""
    parts = []
    for title, caption, address in figures:
        parts += [f"### {plain(title)}", f"![{plain(title)}]({address})", f"*{plain(caption)}*" * bool(caption)]
    return parts


def _results(result: SweepResult) -> list[str]:
    trial, bound = single_trial.only(result), live.bound_sentence(result.rows)
    parts = []
    if trial is not None and trial.error is None:
        parts.append(table(single_trial.key_figures(trial)))
    elif result.rows and trial is None:
        parts.append(table(model.cell_table(result)))
        parts.append(
            f"*{ESTIMATES} Brackets give the 95% interval, or the range of up to 5 trials. Latency "
            "is measured from the intended start.*"
        )
    return [*parts, f"▲ {plain(bound)}" * bool(bound)]


def _explained(found: Explanation, folder: Path, address: Path) -> str:
    """The section on where the time goes, with its bars drawn into the folder."""
    parts = [f"### {explained.TITLE}", *map(plain, found.notes)]
    for number, (part, panel) in enumerate(zip(explained.parts(found), explained.panels(found), strict=True)):
        parts += [table(part.table), *map(plain, part.sentences)]
        if draw_png(panel, target := folder / f"split-{number}.png"):
            parts.append(f"![{plain(panel.title)}]({address}/{target.name})")
    for title, pair in explained.examples(found):
        parts.append(folded(title, [f"{plain(each.title)}\n\n{table(each.steps)}" for each in pair]))
    return "\n" + "\n\n".join(parts) + "\n"


def _violation(each: violations.Shown) -> str:
    lines = [f"- **{plain(each.title)}**"]
    lines += [f"  - {plain(one.name)}{f': {plain(one.reason)}' if one.reason else ''}" for one in each.broken]
    return "\n".join([*lines, *[f"  - `{each.command}`"] * bool(each.command)])


def _flagged(group: flagged.Group) -> str:
    """Folded, as there may be thousands."""
    lines = [
        f"- seed {each.seed}: {plain(each.what)}" + (f": {_code(each.command)}" if each.command else "")
        for each in group.trials
    ]
    return folded(f"{group.title}: {group.counts}", ["\n".join(lines)])


def _code(words: str) -> str:
    """A code span, with more backticks around it than it has in a row."""
    fence = "`" * (1 + max(map(len, re.findall("`+", words)), default=0))
    return f"{fence}{words}{fence}"


def _figures(result: SweepResult, kept: Kept, folder: Path) -> list[tuple[str, str, str]]:
    """Draw the plots again, or copy those of the script. Return the title, the caption and the file name of each."""
    folder.mkdir(parents=True, exist_ok=True)
    made = []
    for number, (title, caption, svg) in enumerate(kept.figures):
        source, target = result.folder / OWN.format(number), folder / f"own-{number}.png"
        if not source.is_file():  # of a sweep that ended before they were kept
            if not svg:
                continue
            target = target.with_suffix(".svg")
            write_file(target, on_white(svg))
        elif source.resolve() != target.resolve():
            write_file(target, source.read_bytes())
        made.append((title, caption, target.name))
    for number, panel in enumerate(first_panels(result)):
        target = folder / f"benchmark-{number}.png"
        if draw_png(panel, target):
            made.append((panel.title, panel.caption, target.name))
    for number, panel in enumerate(standard_panels(result, curves=not kept.figures)):
        target = folder / f"general-{number}.png"
        if draw_png(panel, target):
            made.append((panel.title, panel.caption, target.name))
    return made
