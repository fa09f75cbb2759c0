"""``bench report``: the HTML report of a run or a sweep."""

from pathlib import Path
from typing import TYPE_CHECKING

import click

from ..results.files import check_writable
from ..support.collector import infrequent_gc
from ..support.options import EXPLAIN_HELP, LOCAL_PATH, TRUST_HELP, option, verb

if TYPE_CHECKING:
    from ..sweep import Row, SweepResult
    from ..trial import Result
    from ..trial.record import RunRecord

PICTURES = (".pdf", ".svg", ".png")

HELP = """Write the report of RUN: the folder of a sweep, study, run or answer, the JSON of a run, part of a name in
runs/, latest, or the URI of a sweep or study.

Several RUNs give one report. Those that ask the same question of the same kind of trials are joined: whatever differs
between them becomes an axis, and trials from other machines or other code are never pooled. Any other sweep, study or
run gets its own section, below a summary of all answers. The summary is also printed, and the exit code is the worst
of all sections.

The report is one HTML file that needs no network. With --markdown there is report.md beside it, with its plots as PNG
files in figures/, to be put into a README.

Each row of a report leads to its trials. Of up to 120 trials, each has a page there. Of more, 50 have one: flagged
trials, and the median trial of each cell. --trial writes the page of any trial, with its logs in full. It replays a
simulated trial to do so.

If --out ends in .csv, .md or .tex, it gets the report's first table instead, with all its rows. The LaTeX needs the
package booktabs. For a plot as PDF, SVG or PNG, use bench plot.

If --out ends in .txt, it gets the history of a run, or of the --trial of a sweep, with one operation per line.

--explain, --trial and a history may simulate trials again. If their protocol came from a file, it is executed only if
your own command stored the run, or with --trust.

Names and values are never interpreted as HTML, LaTeX, terminal commands or formulas. In CSV files, text that begins
with a character such as = or @ gets a leading apostrophe, so that a spreadsheet does not run it.

\b
Examples:
  bench report runs/election_timeout-20250101-120000
  bench report 1a2b3c4d --out report.html
  bench report 1a2b3c4d --markdown
  bench report latest --explain           with where the time of requests goes
  bench report runs/raft runs/paxos       both in one report, runs/raft+paxos.html
  bench report grid study live            a summary, and a section for each
  bench report latest --trial 5f0c2a9e    the page of one trial
  bench report latest --out table.tex     the table, for a paper
  bench report latest --out history.txt   the history, for grep
  bench report --index                    runs/index.html, over all reports written
"""


@verb("report", HELP)
@click.argument("runs", metavar="[RUN]...", nargs=-1)
@option("Options", "--out", type=LOCAL_PATH, help="File to write.  [default: report.html in the run]")
@option(
    "Options",
    "--trial",
    "key",
    metavar="KEY",
    help="Write the page of one trial. The start of its key will do.  [default: the whole report]",
)
@option("Options", "--markdown", is_flag=True, help="Write report.md and figures/*.png too, beside the HTML.")
@option("Options", "--explain", is_flag=True, help=EXPLAIN_HELP)
@option("Options", "--trust", is_flag=True, help=TRUST_HELP)
@option("Options", "--index", is_flag=True, help="Write an index over all runs instead.")
@infrequent_gc()
def command(
    runs: tuple[str, ...],
    out: Path | None,
    markdown: bool,
    index: bool,
    key: str | None = None,
    explain: bool = False,
    trust: bool = False,
) -> int:
    """Find the run, render it, say where."""
    from ..errors import UsageError
    from ..report.sources import is_answer, load, load_holding, load_joined, source_of
    from ..results import mirror, single_runs
    from ..results.files import check_not_stored

    if index:
        if runs or out is not None or markdown or key is not None or explain or trust:
            raise UsageError("--index takes no other argument: it writes index.html into runs/")
        from ..report.pages.index import write

        click.echo(str(write(single_runs.RUNS)))
        return 0
    if not runs:
        raise UsageError("which RUN? Give latest, its folder, or part of its name in runs/ ('bench list runs')")
    as_table = _is_table(out, markdown, key)
    source = source_of(runs[0])
    as_history = out is not None and out.suffix.lower() == ".txt"
    if explain:
        _check_explained(list(map(source_of, runs)), key is not None or as_table or as_history)
    if out is not None:
        check_not_stored(out, *map(source_of, runs))
    if len(runs) > 1 and not (as_table or as_history or key is not None):
        from .report_whole import report_several

        return report_several(runs, out, markdown=markdown, explain=explain, trust=trust)
    joined = None if len(runs) == 1 else load_joined(runs) if key is None else load_holding(key, runs)
    folder = joined.folder if joined else source if source.is_dir() else source.parent
    if out is not None and as_history:
        if markdown:
            raise UsageError(f"--out {out} would get only the history: with --markdown, give a name that ends in .html")
        click.echo(mirror.shown(_write_history(joined or load(source), key, out, trust)))
        return 0
    if key is not None:
        click.echo(mirror.shown(_write_trial(source, joined, key, out, trust)))
        return 0
    target = out or folder / "report.html"
    check_writable(target)
    mirror.check_writable(target)

    if as_table:
        click.echo(mirror.shown(_write_table(source, joined, target)))
        return 0
    if is_answer(source):
        if markdown:
            raise UsageError("--markdown is for sweeps, studies and runs: an answer has report.html and answer.json")
        from ..report.pages import answer
        from ..report.render import write_page

        click.echo(str(write_page(answer.page(answer.load(folder), folder), target)))
        return 0
    from .report_whole import write_whole

    write_whole([load(source)], target, markdown=markdown, explain=explain, trust=trust)
    return 0


def _check_explained(sources: list[Path], partial: bool) -> None:
    """Raise :class:`UsageError` unless the whole report of a run or a sweep is asked for."""
    from ..errors import UsageError
    from ..report.sources import is_answer

    if partial:
        raise UsageError("--explain adds a section to the whole report: leave out --trial, and name an .html file")
    if all((source / "study.json").is_file() or is_answer(source) for source in sources):
        raise UsageError("--explain is for runs and sweeps, not for studies and answers: sweep these settings")


def _is_table(out: Path | None, markdown: bool, key: str | None) -> bool:
    """Whether ``--out`` asks for the table instead of the page.

    Raises:
        UsageError: it asks for a plot, or the options do not go together.
    """
    from ..errors import UsageError
    from ..report.tables.table_files import FORMATS

    extension = "" if out is None else out.suffix.lower()
    if extension in PICTURES:
        raise UsageError(
            f"--out {out}: a report is HTML, and its table is .csv, .md or .tex. "
            f"For a plot as {extension[1:].upper()}, use 'bench plot RUN --out {out}'"
        )
    if extension in FORMATS and (markdown or key is not None):
        other = "--markdown" if markdown else "--trial"
        raise UsageError(f"--out {out} would get only the table: with {other}, give a name that ends in .html")
    if markdown and key is not None:
        raise UsageError("the page of a trial has no Markdown form: leave out --markdown or --trial")
    return extension in FORMATS


def _write_table(source: Path, joined: SweepResult | None, target: Path) -> Path:
    """Write the first table of a report in the format that the file's extension names."""
    from ..errors import UsageError
    from ..report.pages import answer
    from ..report.pages.first_screen import Opening
    from ..report.render import kept_in, write_page
    from ..report.sources import is_answer, load
    from ..report.tables.table_files import FORMATS
    from ..results import mirror

    folder = source if source.is_dir() else source.parent
    if joined is None and is_answer(source):
        top = Opening("", table=answer.load(folder).table)
    else:
        result = joined or load(source)
        kept = kept_in(result.folder)
        top = kept.opening(result)
    table = next(iter(top.tables().values()), None)
    if table is None:
        raise UsageError(f"{mirror.shown(folder)} has no table, because no trial has finished")
    write_page(FORMATS[target.suffix.lower()].write(table), target)
    mirror.push(target)
    return target


def _write_history(result: SweepResult, key: str | None, target: Path, trust: bool) -> Path:
    """Write the history of a run, or of one trial of a sweep, as text."""
    from ..errors import UsageError
    from ..report.render import write_page
    from ..report.sentences.single_trial import only, stored_history
    from ..report.tables.history_text import history_text
    from ..results import mirror
    from ..results.histories import history_of
    from ..results.keys import row_with

    if key is None and only(result) is None:
        raise UsageError(f"--out {target} gets the history of one trial: name it with --trial KEY")
    check_writable(target)
    mirror.check_writable(target)
    row = result.rows[0] if key is None else row_with(key, result.whole.rows, result.folder_of)
    history = stored_history(result)
    if history is None:
        history = history_of(result.folder_of(row.sitting), row, trust=trust)
    write_page(history_text(history), target)
    mirror.push(target)
    return target


def _write_trial(source: Path, joined: SweepResult | None, key: str, out: Path | None, trust: bool) -> Path:
    """Write the page of one trial, by default into the folder of its sweep."""
    from ..errors import UsageError
    from ..report.render import write_page
    from ..report.sources import load
    from ..report.trials import alone
    from ..results import mirror
    from ..results.keys import KEY, row_with
    from ..results.stored_code import load_protocol
    from ..spec.command import command_of

    if joined is None and not any((source / name).is_file() for name in mirror.DESCRIPTIONS):
        raise UsageError(f"--trial names a trial of a sweep or a study, but {source} is neither: leave out --trial")
    result = joined or load(source)
    row = row_with(key, result.whole.rows, result.folder_of)
    folder = result.folder_of(row.sitting)
    target = out or folder / f"trial-{row.key[:KEY]}.html"
    check_writable(target)
    mirror.check_writable(target)

    def replay(row: Row) -> tuple[Result, RunRecord]:
        load_protocol(row.result, folder, trust=trust)
        return alone.replay_installed(row)

    write_page(alone.page(result, row, replay, command_of), target)
    mirror.push(target)
    return target
