"""The files of a study that are for reading elsewhere: its report as HTML and as Markdown, and its trials as CSV."""

from __future__ import annotations

from pathlib import Path

from ..atomic import write_file
from ..errors import UsageError
from ..report.pages import markdown
from ..report.pages.downloads import frame_csv
from ..report.render import draw_png
from ..report.tables.table_files import plain
from ..results import mirror
from . import benchmark
from .frames import StudyRun
from .live import LiveResult
from .outcome import StudyResult
from .page import opening, render
from .panels import panels

CSV = "trials.csv"


def write_report(
    result: StudyResult, folder: Path, out: Path | None = None, *, as_markdown: bool = False
) -> list[Path]:
    """Write the HTML report and, if asked for, the Markdown; returns these files. The folder also gets the CSV.

    Raises:
        UsageError: they cannot be written there.
    """
    out = out or folder / "report.html"
    written = [render(result, folder, out)]
    try:
        if out.parent == folder:  # a report that goes elsewhere leaves the folder as it is
            write_file(folder / CSV, frame_csv(StudyRun(result, folder).frame()))
        if as_markdown:
            written.append(out.with_suffix(".md"))
            write_file(written[-1], _markdown(result, folder, out.parent / markdown.FOLDER))
    except OSError as error:
        raise UsageError(f"the report cannot be written to {out.parent}: {error.strerror}") from None
    mirror.push(out)
    return written


def _markdown(result: StudyResult, folder: Path, figures: Path) -> str:
    """The text. Its plots are drawn into the folder ``figures``."""
    figures.mkdir(exist_ok=True)
    drawn = [
        (panel.title, panel.caption, f"{figures.name}/study-{number}.png")
        for number, panel in enumerate([*benchmark.panels(result, folder), *panels(result)])
        if draw_png(panel, figures / f"study-{number}.png")
    ]
    top, live = opening(result, folder), LiveResult.load(folder)
    details = [*top.rest, *result.details, *(each.text for each in result.comparisons), *result.biases]
    parts = [f"## {plain(result.question)}", *markdown.first_screen(top)]
    parts += [f"⚠️ {plain(line)}" for line in top.warnings]
    if result.violations:
        parts.append(f"⚠️ Trials that violated a safety property: {result.violations}.")
    parts += [f"```\n{result.paste}\n```" * bool(result.paste), *map(plain, result.steps)]
    parts += map(plain, () if live is None else live.answer)
    parts += markdown.plots(drawn[:1])
    parts.append(markdown.folded("Details", ["\n".join(f"- {plain(line)}" for line in details)]))
    parts.append(markdown.folded("More plots", markdown.plots(drawn[1:])))
    return "\n\n".join(filter(None, parts)) + "\n"
