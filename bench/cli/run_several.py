"""``bench run NAME NAME ...``: protocols and real systems side by side, under the same trial, in one table."""

import re
from collections.abc import Sequence

from rich.text import Text

from ..errors import UsageError, worst_exit
from ..execution.lengths import check_lengths
from ..execution.preloads import announcement
from ..metrics.longest_outage import outages_text
from ..report.sentences import sharing
from ..report.sentences.log_coverage import replayed_part
from ..report.sentences.schedule import remarks
from ..report.sentences.setup import differing_loads, placements
from ..results.single_runs import check_runs, keep
from ..results.table import Cell, Column, Table
from ..run import run_trial
from ..single.summary import closing_line, console, duration, number
from ..spec.common_load import SAME_CLIENTS
from ..spec.experiment import Experiment
from ..spec.input_notes import input_notes
from ..spec.resolving import trials_of
from ..spec.trial_options import TrialOptions
from ..subject import subject_of, title_of
from ..summary.explanation import check_explainable
from ..support.bundle import CODE
from ..support.bundle.copies import Copy
from ..trial import Result
from ..units import listed
from .execute import Output, print_explanation
from .progress import progress, watched

COLUMNS = ("", "operations/s", "p50", "p99", "unavailable", "longest wait for a write", "verdict")
UNLIMITED = 1000
"""A width at which each row stays on one line, with its whole verdict."""


def run_beside(
    names: Sequence[str],
    given: TrialOptions,
    output: Output,
    address: str | None = None,
    wait: float | None = None,
    floor: bool = True,
) -> int:
    """Run one after the other, and print the table; the exit code is the worst of all."""
    if len(set(names)) < len(names):
        raise UsageError(f"{', '.join(names)}: one of them is named twice")
    if output.json_to is not None or output.baseline is not None or output.shrink:
        raise UsageError("--json, --baseline and --shrink apply only to a run of one protocol or system")
    wanted = trials_of(Experiment.single(names, given))
    if address is not None and wanted[0].runtime != "ray":
        raise UsageError("--address applies only to a live cluster: give --runtime ray too")
    check_lengths(wanted)
    if output.explain:
        check_explainable(wanted)
    if output.store:
        check_runs()
    results: list[Result] = []
    for trial in wanted:
        if not output.quiet and (text := announcement([trial])):
            console(to_stderr=True).print(f"note: {trial.protocol}: {text}", soft_wrap=True, highlight=False)
        with (
            progress(output.quiet) as say,
            watched(trial, None, lambda text, trial=trial: say(f"{trial.protocol}: {text}")) as enter,  # type: ignore[misc]
        ):
            result, record = run_trial(trial, address=address, wait=wait, floor=floor, progress=enter)
        if output.store:
            result, folder = keep(result, record.history, None, record)
            if (copy := Copy.of(result.protocol, result.provenance)).path and not output.quiet:
                note = f"note: {folder / CODE} holds a copy of {listed(copy.files)}"
                console(to_stderr=True).print(note, soft_wrap=True, highlight=False, markup=False)
        results.append(result)
    out, table = console(), Text(_table(results).text(UNLIMITED))
    for result in results:
        verdict = closing_line(result, short=True)
        table.highlight_regex(rf"(?m)(?<= ){re.escape(verdict.plain)}$", verdict.style)
    out.print(table, soft_wrap=True)
    if any(subject_of(each).takes_bin for each in names):
        out.print(SAME_CLIENTS)
    said = (*placements(wanted), *input_notes(given), *replayed_part(wanted[:1]), *differing_loads(wanted))
    said += tuple(sharing.cautions([(title_of(result.spec), [result]) for result in results]))
    for sentence in (*said, *remarks(results)):
        out.print(sentence, markup=False, soft_wrap=True)
    if any(result.latency_s.p99 is None for result in results):
        out.print("A dash stands for a percentile that too many failed requests leave unknown.")
    for result in results:
        if longer := outages_text(result, duration):
            out.print(f"{title_of(result.spec)}: longest outage of one client: {longer}", markup=False)
        for warning in result.warnings:
            out.print(f"warning: {warning}", markup=False, soft_wrap=True)
        for violation in result.violations:
            out.print(f"{title_of(result.spec)}: {violation.name}: {violation.reason}", markup=False)
        if result.harmful and result.verdict != "invalid":
            out.print(f"{title_of(result.spec)}: {closing_line(result).plain}", markup=False)
    if output.explain:
        print_explanation(results, output)
    return worst_exit([result.exit_code(output.fail_on_harm) for result in results])


def _table(results: Sequence[Result]) -> Table:
    """A row each."""
    in_burst = {"operations/s": "operations/s in a burst"} if any(each.burst for each in results) else {}
    table = Table([Column(in_burst.get(name, name)) for name in COLUMNS])
    for result in results:
        outage = duration(result.unavailable_s) + (" or more" if result.unavailable_censored else "")
        writes = result.write_outage
        texts = (
            title_of(result.spec),
            number(result.throughput_ops_s),
            duration(result.latency_s.p50),
            duration(result.latency_s.p99),
            outage,
            duration(writes.length_s) + " or more" * writes.censored if writes and result.faults else "",
            closing_line(result, short=True).plain,
        )
        table.rows.append([Cell(text) for text in texts])
    return table
