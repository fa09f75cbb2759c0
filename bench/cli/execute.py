"""Running the trial of ``bench run``: progress, what is kept, and what is shown."""

import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING

from ..errors import EXIT_USAGE, HarnessError, Interrupted, worst_exit
from ..execution.lengths import check_lengths
from ..execution.preloads import announcement
from ..network.placement import placement
from ..network.telling import told
from ..report.sentences.log_coverage import replayed_part
from ..results.single_runs import HISTORY, begin, encode, keep, keep_partial
from ..run import run_trial
from ..runtime.calibration import keep as keep_floor
from ..runtime.conventions import is_users
from ..single.summary import console, print_summary, verdict_line
from ..single.violation import print_violation
from ..spec.building import programs
from ..spec.input_notes import input_notes
from ..spec.trial_options import TrialOptions
from ..subject import subject_of
from ..support.atomic import write_file
from ..support.literal import print_json
from ..support.platforms import require_linux
from ..trial import Result, Trial
from ..trial.claims import caveats, stated
from ..trial.record import RunRecord
from ..trial.remedies import notes
from ..units import exact_duration, plural
from . import hooks
from .progress import progress, watched
from .seed_search import Found, hunt, wanted

if TYPE_CHECKING:
    from ..compare import Side
    from ..subject.existing import Visit


@dataclass(frozen=True)
class Output:
    """Where results go: ``json_to`` a file or ``-``, ``store`` under ``runs/``, ``quiet`` for the verdict only.

    ``baseline``: to compare with, on other machines too if ``force``; a metric may be worse by what is ``tolerated``.
    ``shrink``: a violation is made small at once. ``fail_on_harm``: a valid run that did harm exits with code 4.
    ``logs``: the log of each server of a program is printed. ``explain``: so is where the time of requests went.
    ``notes``: about the command line, which are printed before the trial.
    """

    json_to: str | None = None
    store: bool = True
    quiet: bool = False
    baseline: Side | None = None
    tolerated: Mapping[str, float] = field(default_factory=dict)
    force: bool = False
    shrink: bool = False
    fail_on_harm: bool = False
    logs: bool = False
    explain: bool = False
    notes: Sequence[str] = ()

    @property
    def json_path(self) -> Path | None:
        """The file to write, if it is one."""
        return None if self.json_to in (None, "-") else Path(self.json_to or "")


def doubts(trial: Trial) -> Iterator[str]:
    """Parameters in seconds that outlast the trial, as milliseconds do that were given as seconds."""
    if subject_of(trial.protocol).takes_bin:
        return
    for name, value in trial.params.items():
        numbers = [each for each in (value if isinstance(value, tuple | list) else (value,)) if type(each) is float]
        if name.endswith("_s") and numbers and min(numbers) * 1e9 > trial.duration:
            given = "..".join(f"{each:g}" for each in numbers)
            yield (
                f"{name}={given} is in seconds and longer than the trial ({exact_duration(trial.duration)}); "
                f"milliseconds are written {given.replace('..', 'ms..')}ms"
            )


def execute(
    options: TrialOptions,
    trial: Trial,
    output: Output,
    address: str | None,
    visit: Visit | None = None,
    wait: float | None = None,
    floor: bool = True,
) -> int:
    """Run, keep, show; returns the exit code."""
    if trial.runtime != "sim":
        require_linux()  # before its folder is made
    check_lengths([trial])
    if not output.quiet:
        family = subject_of(trial.protocol, trial.mutant).family
        derived = (*notes(trial, family), *caveats(trial, family), *stated(trial, family))
        derived += tuple(subject_of(trial.protocol).notes(trial))
        derived += tuple(programs.notes(trial))
        where = filter(None, [placement(trial.network, trial.nodes, trial.workload.clients)])
        read = (*told(trial.network), *where, *input_notes(options), *replayed_part([trial]))
        for doubt in (*read, *output.notes, *doubts(trial), *derived, *filter(None, [announcement([trial])])):
            console(to_stderr=True).print(f"note: {doubt}", soft_wrap=True, highlight=False)
    folder: Path | None = None
    try:
        with progress(output.quiet) as say:
            found = hunt(options, say) if wanted(options) else None
        # A scenario of steps has no metrics, so it cannot stand in where the result is written, compared or explained.
        measured = output.json_to is not None or output.baseline is not None or output.explain
        if found is not None and found.scenario is not None and not measured:
            return _run_scenario(found.scenario, len(found.results), output.quiet)
        with progress(output.quiet) as say:
            trial = trial if found is None else found.trial
            if output.store and trial.runtime == "ray":
                folder = begin(trial)  # what clients see is kept there while the trial goes
            history = None if folder is None else folder / HISTORY
            with watched(trial, folder, say) as enter:
                result, record = run_trial(
                    trial,
                    address=address,
                    progress=enter,
                    history=history,
                    visit=visit,
                    wait=wait,
                    floor=floor,
                    single=True,
                )
    except HarnessError as error:
        kept = None if folder is None else keep_partial(folder, error.history)
        if kept is None:
            raise
        raise HarnessError(f"{error} (what clients saw until then: bench check {kept})", error.history) from error
    except KeyboardInterrupt:
        kept = None if folder is None else keep_partial(folder, None)
        what = "nothing was stored" if kept is None else f"what clients saw until then: bench check {kept}"
        raise Interrupted(f"the trial was not finished, {what}") from None
    except BaseException:
        if folder is not None:
            keep_partial(folder, None)
        raise
    for name, log in record.logs.items() if output.logs else ():
        for line in log.decode(errors="replace").splitlines():
            print(f"{name}: {line}", file=sys.stderr)
    stored = None
    try:
        if output.store:
            result, stored = keep(result, record.history, folder, record)
    finally:  # a full disk must not cost the verdict
        _deliver(result, record, found, output, stored, options, address)
    if output.store and address is None and record.floor is not None:
        keep_floor(record.floor)
    if not output.quiet and (doubt := _not_repeatable(trial, result, record.took_s)):
        console(to_stderr=True).print(f"warning: {doubt}", soft_wrap=True, highlight=False)
    if output.explain:
        print_explanation([result], output)
    if output.shrink and result.violations and stored is not None:
        hooks.required_scenarios("--shrink").shrink(trial, result.violations[0].name, stored, quiet=output.quiet)
    codes = [each.exit_code(output.fail_on_harm) for each in (result, *(found.results if found is not None else ()))]
    if output.baseline is not None:
        codes.append(_against(result, output))
        if codes[-1] == EXIT_USAGE:
            return EXIT_USAGE
    return worst_exit(codes)


def print_explanation(results: Sequence[Result], output: Output) -> None:
    """Simulate the trials again with their critical paths, and print where the time went."""
    from ..summary.explanation import beside_a_result, explain_results

    try:
        with progress(output.quiet) as say:
            found = beside_a_result(lambda: explain_results(results, say))
    except KeyboardInterrupt:
        raise Interrupted("the trial is complete, but was not explained") from None
    if found is not None:
        print(f"\n{found}", file=sys.stderr if output.json_to == "-" else sys.stdout, flush=True)


def _run_scenario(script: Path, seeds: int, quiet: bool) -> int:
    if not quiet:
        console().print(f"no violation in {plural(seeds, 'seed')}, so the stored scenario of this mutant runs instead")
    code = hooks.required_scenarios(str(script)).run(str(script), quiet=quiet)
    if not quiet:
        console().print(f"run again with: bench run {shlex.quote(str(script))}", soft_wrap=True, markup=False)
    return code


def _not_repeatable(trial: Trial, result: Result, took_s: float) -> str:
    """Why a short simulation of a user's protocol cannot be replayed; empty if it can."""
    if trial.runtime != "sim" or not is_users(subject_of(trial.protocol).family):
        return ""
    from ..determinism import REPEATED_S, difference

    return difference(trial, result.trace_hash) if took_s <= REPEATED_S else ""


def _deliver(
    result: Result,
    record: RunRecord,
    found: Found | None,
    output: Output,
    folder: Path | None,
    options: TrialOptions,
    address: str | None,
) -> None:
    """Write the JSON that was asked for, and show the result even if that fails."""
    try:
        if output.json_to == "-":
            print_json(encode(result))
        elif output.json_path is not None:
            write_file(output.json_path, encode(result))
    finally:
        _show(result, record, found, output, folder, options, address)


def _against(result: Result, output: Output) -> int:
    from ..compare.show import against
    from ..compare.sides import of_results

    assert output.baseline is not None
    after = of_results("this run", [result])
    return against(output.baseline, after, output.tolerated, force=output.force, quiet=output.quiet)


def _show(
    result: Result,
    record: RunRecord,
    found: Found | None,
    output: Output,
    folder: Path | None,
    options: TrialOptions,
    address: str | None,
) -> None:
    out = console(to_stderr=output.json_to == "-")
    if output.quiet:
        out.print(verdict_line(result))
        return
    print_summary(out, result, None if folder is None else str(folder))
    if found is not None:
        seeds = f"{len(found.results)} seed{'s' if len(found.results) > 1 else ''}"
        invalid = result.verdict == "invalid"
        out.print(f"found in {seeds}" if invalid else f"no violation in {seeds}: try others (--seed) or other faults")
    if result.verdict == "invalid":
        out.print()
        print_violation(out, result, folder, typed=options, address=address, record=record)
