"""Running a study: search, measure again, conclude; resumable at any point."""

import math
import os
import shlex
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import msgspec

from ..errors import EXIT_HARNESS, EXIT_VALID, EXIT_VIOLATION, worst_exit
from ..execution.runner import stop_on_sigterm
from ..report.benchmark.goal import judged_bounds
from ..report.sentences import lost_hosts
from ..results import mirror
from ..results.grid import axis_title
from ..results.lock import alone
from ..results.result import SweepResult
from ..results.running import StateFile
from ..results.store import Description, RunFolder
from ..results.study.live import LiveResult
from ..results.study.phases import PHASE
from ..results.study.record import COMMAND, ObjectiveNote, StudyResult
from ..spec.study_options import TuneOptions
from ..stats.contest import RACE_S
from ..support.bundle.loading import unchanging
from ..support.exits import EXIT_INTERRUPTED
from ..support.literal import escaped_output
from ..support.pace import Abandoned
from ..support.provenance import provenance
from ..sweep.phases import stopped_before_report
from ..sweep.preparing import new_folder, typed_name
from ..units import listed, plural, were
from . import advice, ends, feasibility, metrics, promised, racing, steps
from .budget import Budget
from .confirming import Again, Contest
from .declarations import Searched
from .described import settled_by
from .dryrun import dry_run, warning
from .goals import labels_of
from .limiting import limits
from .live import again_live
from .measurement import Measurement
from .measuring import Measuring, Wanted
from .options import begun, check, echo_files, files_read, resolve, unused_settings
from .outcome import outcome_of, tried
from .progress import Progress
from .sampling import sample
from .settling import settled
from .study import Study
from .sustained import Sustaining
from .system_limits import to_paste
from .width import Generations


class Tuning:
    """One sitting of a study.

    Args:
        study: resolved.
        options: of this sitting.
        script: path of the script, for the record.
    """

    def __init__(self, study: Study, options: TuneOptions, script: str = "") -> None:
        self.study = study
        self.options = options
        self.folder = options.out or new_folder(study.name)
        self.script = script
        self.began = time.monotonic() if options.began is None else options.began
        self.header: StudyResult

    def run(self) -> StudyResult:
        """Search, measure again, conclude. What finishes is kept, also when interrupted.

        Raises:
            UsageError: the folder cannot be used.
        """
        mirror.check_writable(self.folder)
        with alone(self.folder), unchanging():
            return self._run()

    def _run(self) -> StudyResult:
        self._open()
        self.progress = Progress(self.study, plain=self.options.plain, began=self.began)
        measuring = Measuring(
            self.study,
            self.folder,
            jobs=self.options.jobs,
            address=self.options.address,
            wait_s=self.options.wait_s,
            floor=self.options.floor,
            finished=self.progress.finished,
            remark=self.progress.note,
            sitting=len(self.header.description.sittings),
            cuts=self.began + (self.options.budget_s or math.inf),
        )
        self.header = msgspec.structs.replace(self.header, version=measuring.identity)
        self._save(self.header)  # a study that is killed has no later chance to say which trials are its own
        if measuring.kept:
            reused = len(measuring.current)
            others = len(measuring.kept) - reused
            unused = f"; {others:,} of other code versions are not reused" * bool(others)
            self.progress.note(f"resuming {measuring.folder}: {were(reused, 'trial')} already run{unused}")
        self.progress.follow(measuring.runner, self.folder.name, len(measuring.current))
        with StateFile(self.folder, self.progress.state) as state:
            try:
                result = self._conclude(measuring)
                state.remove()
            except KeyboardInterrupt:
                result = self._write(measuring, self.header)
            except Abandoned:
                state.stopped_by = "Its budget ended during a trial, so it needs a larger one."
                result = self._write(measuring, msgspec.structs.replace(self.header, cut_short=True))
            finally:
                measuring.close()
                self.progress.close()
        return result

    def _open(self) -> None:
        before = StudyResult.begun_in(self.folder)
        study = self.study
        self.header = StudyResult(
            description=self._description(before.description if before else None),
            settings=dict(study.settings),
            unused=unused_settings(study),
            across=tuple(study.across),
            system=study.system,
            current=study.current,
            sampler=study.sampler,
            seed=study.seed,
            candidates=study.candidates,
            confirm=study.confirm,
            looks=tuple(study.looks),
            parameters=tuple(study.parameters),
            objectives=tuple(
                ObjectiveNote(
                    name=each.name,
                    statistic=each.statistic,
                    unit=each.unit,
                    maximise=each.maximise,
                    label=each.label,
                    searched=isinstance(each.figure, Searched),
                    column=metrics.column_of(each),
                )
                for each in study.objectives
            ),
            constraints=tuple(each.name for each in study.constraints),
            labels=labels_of(study),
            want=study.want,
            stalls=study.stalls,
            computed=study.computed,
            runtime=study.runtime,
            raced=self.options.decide or (before is not None and before.raced),
            generations=before.generations if before else (),
            columns=tuple(filter(None, map(metrics.column_of, study.constraints))),
        )
        if before is not None:  # the study.json of an earlier release is the only place that has its description
            RunFolder(self.folder).describe(self.header.description)
        self._save(self.header)

    def _description(self, before: Description | None) -> Description:
        """Return what ``sweep.json`` says of the study, with this sitting after the earlier ones."""
        study, origin = self.study, provenance()
        columns = [*map(metrics.column_of, study.objectives), *map(metrics.column_of, study.constraints)]
        return Description(
            name=study.name,
            question=study.question,
            script=self.script,
            biases=tuple(study.biases),
            read=files_read(study, self.options) or (before.read if before else ()),
            code_version=origin["code_version"],
            sittings=(*(before.sittings if before else ()), origin),
            stated=tuple(study.stated),
            shown=tuple(dict.fromkeys(filter(None, columns))),
            command=study.command and COMMAND + study.command,
            conditions=(*(study.across[0] if study.across else ()), PHASE),
            resume=_resume(study, self.options, self.script),
        )

    def _conclude(self, measuring: Measuring) -> StudyResult:
        study, progress = self.study, self.progress
        how = {"ray": " with live trials", "sim": " in the simulator"}.get(study.runtime, "")
        how += f", under {plural(len(study.across), 'condition')}" * bool(study.across)
        progress.phase(f"searching for the best {listed([*map(axis_title, study.parameters)])}{how}")
        # After an edit of the code every trial runs again, so the earlier sizes bind nothing.
        sizes = self.header.generations if measuring.current else ()
        budget = Budget(study, self.options.budget_s, self.began, lambda: measuring.ran)
        who = "the best candidates and the defaults again"

        def confirm(wanted: Sequence[Wanted]) -> list[Measurement]:
            nonlocal who
            wanted = budget.affordable(wanted, measuring.unknown)
            seeds = plural(len({seed for _, seed in wanted}), "fresh seed")
            progress.phase(f"measuring {who} on {seeds}", measuring.unknown(wanted))
            who = "the next candidate"
            return measuring.measure(wanted)

        def settle(rows: Sequence[Again]) -> list[Again]:
            return settled(rows, measuring, budget, progress.phase, more=self._adds_seeds)

        generations = Generations(study, measuring.room, sizes, self._begin_generation, budget.searches_on)
        sampled = sample(
            study, measuring.measure, confirm, progress.told, generations, measuring.run_ahead, budget.goes_on, settle
        )
        found, rows = sampled.search, sampled.finalists
        longer = Sustaining(study, measuring.measure, progress.phase)
        rows = longer.confirmed(rows, len(found.candidates))
        if longer.parameter:  # a lower rate may lead now
            rows = longer.confirmed(settle(rows), len(found.candidates))
        if self.header.raced:
            rows = self._raced(rows, measuring, lambda rows: longer.confirmed(rows, len(found.candidates)))
        contest = Contest(rows, study)
        finalists = contest.finalists()
        best = None if contest.winner is None else finalists[contest.winner]
        first, *lead = advice.choice(contest, _afresh(study, self.options))
        lead.insert(0, " ".join([first, *advice.harm(contest, finalists)]))
        lead += [*limits(study, found, rows, best), *feasibility.verdict(contest)]
        rest = advice.rests_on(contest, finalists)
        curves, margins = sampled.around(contest, longer.failures)
        (lead if len(margins) == 1 else rest).extend(margins)
        lead += [*ends.told(contest), *promised.told(study)]
        lead += _out_of_time(budget, len(found.candidates))
        comparisons = advice.compare(contest, finalists)
        if best is None:
            lead, rest = [*lead, *rest], []
        else:
            lead += [*advice.gain(contest, finalists, comparisons), *longer.told(best.point)]
        rest += feasibility.told(contest, finalists, best)
        if void := advice.all_void(rows):
            lead, rest = void, []
        stored = measuring.current
        lead += map(advice.Doubt, lost_hosts.told([each.result for each in stored if each.result is not None]))
        lines = (*lead, *rest)
        if study.system and (caveat := study.systems[study.system].caveat):
            lines += (caveat,)
        real = any(study.is_real(row.point) for row in rows)
        result = msgspec.structs.replace(
            self.header,
            description=msgspec.structs.replace(self.header.description, finished=True, live=study.confirm * real),
            cut_short=budget.cut_short,
            bounds=() if void else judged_bounds(contest.summary()),
            answer=tuple(map(str, lines)),
            doubts=tuple(at for at, line in enumerate(lines) if isinstance(line, advice.Doubt)),
            extremes=tuple(at for at, line in enumerate(lines) if isinstance(line, advice.Extreme)),
            decision=None if void else contest.judgement,
            lead=len(lead),
            details=advice.details(finalists, study),
            recommended=None if best is None else best.name,
            undecided=best is not None and 0 < len(best.alike) == len(contest.safe) - 1,
            form=None if void else contest.decision.form,
            finalists=tuple(finalists),
            comparisons=tuple(comparisons),
            left_out=tuple(promised.left_out(study)),
            tried=tried(found, study),
            optuna_s=found.optuna_s,
            paste="" if best is None else to_paste(study, best.point),
            steps=tuple(steps.told(finalists, study)),
            curves=curves,
            real=real,
        )
        return self._write(measuring, result)

    @property
    def _adds_seeds(self) -> bool:
        """Whether finalists may get more fresh seeds, because neither the user nor a script gave their number."""
        by_default = bool(self.study.command) or self.study.confirm == Study.confirm
        given = self.options.confirm is not None or (self.study.runtime == "ray" and bool(self.options.live))
        return self.options.decide or (by_default and not given)

    def _begin_generation(self, sizes: tuple[int, ...]) -> None:
        if (size := min(sizes[-1], self.study.candidates)) > max((self.study.generation, *sizes[:-1])):
            self.progress.note(f"trying {size} candidates at a time instead of {self.study.generation}")
        self.header = msgspec.structs.replace(self.header, generations=sizes)
        self._save(self.header)

    def _raced(
        self, rows: list[Again], measuring: Measuring, sustained: Callable[[list[Again]], list[Again]]
    ) -> list[Again]:
        """The finalists after the race. Without ``--decide``, only the trials of an earlier race are added."""
        budget_s = RACE_S if self.options.budget_s is None else self.options.budget_s
        while True:
            if self.options.decide:
                before = racing.raced(rows, measuring, self.began + budget_s, self.progress.phase)
            else:
                before = racing.with_stored(rows, measuring)
            # The race may have a new leader, whose rate has to hold too. If it does not, the others race on.
            rows = sustained(before)
            if sum(row.held is False for row in rows) == sum(row.held is False for row in before):
                return rows

    def _write(self, measuring: Measuring, result: StudyResult) -> StudyResult:
        kept = measuring.current
        result = msgspec.structs.replace(
            result,
            trials=len(kept),
            violations=sum(each.unsafe for each in kept),
            stuck=sum(each.stuck for each in kept),
            failed=sum(each.error is not None for each in kept),
            description=msgspec.structs.replace(result.description, took_s=time.monotonic() - self.began),
            ran=measuring.ran,
            looked_up=measuring.looked_up,
        )
        self._save(result)
        return result

    def _save(self, result: StudyResult) -> None:
        result.write(RunFolder(self.folder))


def _out_of_time(budget: Budget, tried: int) -> list[str]:
    """What the budget has cost the answer."""
    if budget.cut_short:
        return [
            f"The budget cut the study short with {plural(tried, 'candidate')}, so a better setting may have been "
            "missed. To go on, run the command again with its folder as --out."
        ]
    return ["The budget was spent before the next candidate could be confirmed: raise --budget."] * budget.spent


def tune(study: Study, options: TuneOptions | None = None, script: str = "") -> tuple[StudyResult, Path]:
    """Run a study, or what is left of it; its result and its folder.

    Raises:
        UsageError: nothing was started or written.
    """
    study, asked = settled_by(study, options or TuneOptions())
    study = resolve(study, asked)
    check(study, call=begun(study, asked) is None)
    sitting = Tuning(study, asked, script)
    return sitting.run(), sitting.folder


def _resume(study: Study, options: TuneOptions, script: str) -> str:
    """The command without ``--out``, whose folder holds all other options; empty if only a program can start it."""
    if not study.command and not script:
        return ""
    words = shlex.split(study.command) or [options.script or script]
    if study.command and options.script:  # the script would fill in its own goal and runtime, and not the folder's
        words = [options.script, *options.changes, *_goal_and_runtime(study)]
    return shlex.join(["bench", "tune", *words, *options.resuming()])


def _afresh(study: Study, options: TuneOptions) -> str:
    """The command that runs a study without a script again in a new folder; empty for any other study."""
    command = _resume(study, replace(options, script=""), "")
    return study.command and f"{command} {shlex.join(_goal_and_runtime(study))}"


def _goal_and_runtime(study: Study) -> list[str]:
    return ["--runtime", study.runtime, *["--want", study.want] * bool(study.want)]


@escaped_output()
def execute(study: Study, options: TuneOptions, script: str = "", path: Path | None = None) -> int:
    """Run, report, and print the answer; return the exit code, which is 4 where nothing keeps the constraints."""
    return _execute(*settled_by(study, options), script, path)


def _execute(study: Study, options: TuneOptions, script: str, path: Path | None) -> int:
    from ..report.pages.study_screen import study_opening
    from . import publishing
    from .run import write_report

    stop_on_sigterm()
    options = replace(options, script="" if path is None else typed_name(path))
    echo_files(study, options)
    if options.dry_run:
        dry_run(study, options)
        return EXIT_VALID
    target = None if options.publish is None else publishing.target_of(study, options, path)
    finished = _finished(study, options)
    if finished is None:
        if begun(study, options) is None:
            _warn(study, options)
        result, folder = tune(study, options, script)
    else:
        result, folder = finished
    place = mirror.shown(folder)
    if not result.finished:
        print(f"stopped: {were(result.trials, 'trial')} kept; to resume, run the same command with --out {place}")
        return exit_code(result) if result.cut_short else EXIT_INTERRUPTED
    live = None
    if options.live and not result.real:
        try:
            live = _live(resolve(study, replace(options, out=folder, settings=())), result, folder, options)
        except KeyboardInterrupt:
            print(f"stopped: live trials are kept; to resume, run the same command with --out {place}")
            return EXIT_INTERRUPTED
    print()
    stored = SweepResult.load(folder)
    top = study_opening(stored)
    print(f"{replace(top, rest=()).text()}\n")
    for line in top.rest:
        print(line)
    for line in live.answer if live is not None else ():
        print(line)
    if result.stuck:
        print(
            f"{result.stuck} trials violated liveness (no wrong answer, but no service in time): their candidates are "
            "ruled out"
        )
    if result.failed:
        print(f"to repeat the failed trials, run the same command with --out {place}")
    if result.violations:
        print(f"{result.violations} trials violated a safety property: bench replay {place}/violations/FILE")
    if result.paste:
        heading = f"for {result.system}" if result.system else "configuration"
        print(f"{heading}:\n{result.paste}\n")
    sys.stdout.flush()
    try:  # The plots take seconds, in which the answer can be read.
        report = write_report(stored)
    except KeyboardInterrupt:
        print(stopped_before_report(folder))
        return EXIT_INTERRUPTED
    print(f"report: {mirror.shown(report)}")
    if target is not None:
        publishing.publish(study, options, stored, target)
        print(f"published: {os.path.relpath(target.folder)}")
    return exit_code(result, live)


def _warn(study: Study, options: TuneOptions) -> None:
    """Say of a long study how long it takes, unless a budget limits it."""
    asked = resolve(study, options)
    check(asked)
    if options.budget_s is None and (text := warning(asked, options.jobs)):
        print(f"{text} If you stop it with Ctrl-C, the finished trials are kept.", flush=True)


def _finished(study: Study, options: TuneOptions) -> tuple[StudyResult, Path] | None:
    """The study of the folder, if it has ended: a search is not repeated to add live trials or to publish it."""
    if options.decide or (not options.live and options.publish is None):
        return None
    if options.out is None or (before := begun(study, options)) is None or not before.finished:
        return None
    asked = resolve(study, options)
    if before.failed or before.cut_short or tuple(asked.stated) != before.description.stated:
        return None
    if options.runtime == "ray" and not before.real:
        return None
    if (asked.candidates, asked.confirm) != (before.candidates, before.confirm):
        return None
    if options.seeds is not None and before.looks != (options.seeds,):
        return None
    return before, options.out


def _live(study: Study, result: StudyResult, folder: Path, options: TuneOptions) -> LiveResult:
    progress = Progress(replace(study, runtime="ray"), plain=options.plain, began=options.began)
    try:
        with alone(folder), StateFile(folder, progress.state) as state, ExitStack() as stack:
            stack.callback(state.remove)  # the study has finished, whatever becomes of its live trials
            return again_live(
                study,
                result,
                folder,
                options.live or 0,
                progress,
                jobs=options.jobs,
                address=options.address,
                wait_s=options.wait_s,
                floor=options.floor,
            )
    finally:
        progress.close()


def exit_code(result: StudyResult, live: LiveResult | None = None) -> int:
    """1 after a violation of safety, also in ``live`` trials, 70 after a failure, and otherwise that of its goal."""
    codes = [EXIT_VIOLATION] * bool(result.violations or (live and live.violations))
    codes += [EXIT_HARNESS] * bool(result.failed)
    return worst_exit([*codes, outcome_of(result).value])
