"""Writes the whole report for ``bench report``: that of one run, or that of several with a section for each."""

from collections.abc import Sequence
from pathlib import Path

import click

from ..errors import EXIT_UNKNOWN, worst_exit
from ..report import render, sectioned
from ..report.pages.markdown import write_markdown
from ..report.sources import load_sections
from ..results import mirror, single_runs
from ..results.files import check_writable
from ..results.result import SweepResult
from ..results.study.live import LiveResult
from ..spec.command import command_of
from ..summary import summarize
from ..summary.explanation import Explanation, beside_a_result, explain_sweep
from .progress import progress

LONGEST_NAME = 200


def report_several(runs: Sequence[str], out: Path | None, *, markdown: bool, explain: bool, trust: bool) -> int:
    """Print the summary of several runs, write their report, and return the worst of their exit codes."""
    results = load_sections(runs)
    name = "+".join(each.folder.resolve().name for each in results)[:LONGEST_NAME]
    target = out or single_runs.RUNS / f"{name}.html"
    if out is None:
        target.parent.mkdir(exist_ok=True)
    check_writable(target)
    mirror.check_writable(target)
    click.echo(sectioned.summary_text([sectioned.RunSection(each) for each in results]) + "\n")
    write_whole(results, target, markdown=markdown, explain=explain, trust=trust)
    return worst_exit(map(_exit_code, results))


def write_whole(results: Sequence[SweepResult], target: Path, *, markdown: bool, explain: bool, trust: bool) -> None:
    """Write the report of one result, or one with a section for each of several, and print the names of its files."""
    text_file = target.parent / f"{target.stem}.md"
    if len(results) == 1:
        explanation = _explanation(results[0], trust) if explain else None
        written = [render(results[0], target, again=command_of, explanation=explanation)]
        written += [write_markdown(results[0], text_file, explanation=explanation)] if markdown else []
    else:
        sections = [_section(each, explain, trust) for each in results]
        written = [sectioned.write_sectioned(sections, target, command_of)]
        written += [sectioned.write_sectioned_markdown(sections, text_file)] if markdown else []
    mirror.push(target)
    for file in written:
        click.echo(mirror.shown(file))


def _section(result: SweepResult, explain: bool, trust: bool) -> sectioned.RunSection:
    """A section that cannot be explained, such as that of a real server, costs the others nothing but a warning."""
    if not explain or result.study is not None:
        return sectioned.RunSection(result)
    return sectioned.RunSection(result, beside_a_result(lambda: _explanation(result, trust)))


def _explanation(result: SweepResult, trust: bool) -> Explanation:
    """Explain the trials, and print what was found."""
    with progress(quiet=False) as say:
        found = explain_sweep(result, say, trust=trust)
    click.echo(f"{found}\n")
    return found


def _exit_code(result: SweepResult) -> int:
    """The exit code that follows from the stored trials and the stored goal. An unfinished run decides nothing."""
    if result.study is None:
        codes = [result.exit_code(), summarize(result).outcome.value]
    else:
        from ..tune.api import exit_code

        codes = [exit_code(result.study, LiveResult.load(result.folder))]
    return worst_exit(codes + [EXIT_UNKNOWN] * result.interrupted)
