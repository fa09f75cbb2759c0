"""Measures candidates: each batch that the search asks for is a plan for the runner."""

import math
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from itertools import islice
from pathlib import Path
from typing import Any

import msgspec

from ..assessment.machine import worth_repeating
from ..errors import UsageError, unknown_name
from ..execution.cluster import check_live
from ..execution.executor import Executor
from ..execution.parallel_live import Live, choose_live
from ..execution.plan import Job, Listed, Plan
from ..execution.pools import choose, on_cluster
from ..execution.recorder import Recorder
from ..execution.runner import Budget, Runner
from ..execution.worker import THEN
from ..results.figure import figure_of
from ..results.repeats import MOST_REPEATS, key_of
from ..results.store import Row, RunFolder
from ..results.study.numbers import Number, written
from ..results.study.phases import CONFIRM, phase_of
from ..subject import same_links
from ..support.bundle import families, loading, programs
from ..support.pace import Abandoned
from ..support.platforms import usable_cores
from ..support.provenance import code_version
from ..trial import Result, Trial
from ..trial.bulk import has_bulk
from .declarations import Point
from .measurement import Measurement, measurements_in
from .study import Study
from .versions import bundle_for, samples, script_hash
from .width import Room, seeds_at_once
from .worker import call_encoded, call_of, returned

MOST_WITH_BULK = 10
"""Files in ``violations/`` from which a trial with bulk data gets none, as each holds a copy. All keep their rows."""

Wanted = tuple[Point, int]
"""(candidate, seed)."""

GATHER_S = 0.004
"""About what it takes to write a file of rows. Calls of a function that take less are stored together."""


def _runs_again(found: Measurement) -> bool:
    """Whether the harness could not finish a stored trial, or the machine made it void."""
    return found.error is not None or (found.result is not None and worth_repeating(found.result))


class Measuring:
    """Runs trials for a study and stores them.

    Args:
        study: with the settings it is run with.
        folder: of the study. The trials that it holds are not run again.
        jobs: trials at once; None for as many as there are CPUs for.
        address: of a running Ray cluster.
        finished: called with each trial that was run.
        remark: called with what went wrong and was repaired, and with what live trials are waiting for.
        sitting: which start of the study this is, from 1.
        wait_s: seconds to wait for a cluster's CPUs.
        repeats_live: run the candidates of a simulated study live. ``folder`` is then a subfolder of the study.
        floor: whether live results are compared with the floor.
        cuts: when the user's budget ends, on the monotonic clock. A long simulated trial is then abandoned.
    """

    def __init__(
        self,
        study: Study,
        folder: Path,
        *,
        jobs: int | None = None,
        address: str | None = None,
        finished: Callable[[Row], None] = lambda _: None,
        remark: Callable[[str], None] = lambda _: None,
        sitting: int = 1,
        wait_s: float | None = None,
        repeats_live: bool = False,
        floor: bool = True,
        cuts: float = math.inf,
    ) -> None:
        self.study = study
        self._budget = Budget(cuts=cuts if study.runtime == "sim" else math.inf)
        self.folder = RunFolder(folder)
        self.jobs, self.address, self.wait_s = jobs, address, wait_s
        self.finished = finished
        self._floor, self._remark = floor, remark
        self._repeats_live = repeats_live
        self.bundle = bundle_for(study)
        self._links = same_links(list(samples(study)), address)
        loading.hold(self.bundle.texts)
        programs.expect(self.bundle.programs)
        # The names from the bundle, since a function that keeps state gets another name once it has run.
        self.entry = THEN.join([study.entry] * (study.function is None) + list(self.bundle.functions))
        self.identity = f"{code_version()} {script_hash(study, self.bundle)}"
        self.folder.create()
        self.kept = {key: each for key, each in measurements_in(self.folder).items() if not _runs_again(each)}
        recorder = Recorder(
            self.folder,
            self.identity,
            self.bundle.version,
            sitting,
            derive=self._derived,
            gather_s=0.0 if study.function is None else GATHER_S,
            done=dict.fromkeys(self.kept),
            say=remark,
        )
        self.runner = Runner(recorder, self._stored, remark)
        self._executor: Executor | None = None
        self._ahead: set[str] = set()  # keys of trials that ran before the search asked for them
        self._longer: dict[bytes, int] = {}
        self.ran = 0
        self.looked_up = 0

    def close(self) -> None:
        """Stop the workers, and merge the parts of the folder."""
        if self._executor is not None:
            self._executor.close()
            self._executor = None
        self.folder.compact()

    @property
    def current(self) -> list[Measurement]:
        """The stored trials that today's code and script ran."""
        return [each for each in self.kept.values() if each.version == self.identity]

    def lengthen(self, point: Point, factor: int) -> None:
        """From now on, let the fresh trials of a finalist last so many times their derived duration."""
        for each in self.study.across or [{}]:
            self._longer[msgspec.json.encode(point | each, order="deterministic")] = factor

    def _job(self, point: Point, seed: int) -> Job:
        study = self.study
        if study.function is not None:
            return Job(call_of(study.arguments(point), seed), point, phase=phase_of(seed))
        trial = study.build(point, seed, live=self._repeats_live)
        if self._longer and phase_of(seed) == CONFIRM and trial.may_be_longer:
            trial = trial.lengthened(self._longer.get(msgspec.json.encode(point, order="deterministic"), 1))
        if self._repeats_live:
            trial = msgspec.structs.replace(trial, runtime="ray")
            trial.validate()
        if trial.protocol in families.FILES and trial.protocol not in self.bundle.protocols:
            raise UsageError(
                f"only some candidates use the protocol {trial.protocol}: select it by a Choice of its own"
            )
        return Job(trial if self._links is None else self._links(trial), point, phase=phase_of(seed))

    def _jobs(self, wanted: Sequence[Wanted]) -> list[Job]:
        return [self._job(point | each, seed) for each in self.study.across or [{}] for point, seed in wanted]

    def unknown(self, wanted: Sequence[Wanted]) -> int:
        """How many of these have not been measured yet."""
        return len({job.trial.key(self.identity) for job in self._jobs(wanted)} - self.kept.keys())

    def measure(self, wanted: Sequence[Wanted]) -> list[Measurement]:
        """A measurement for each, in order, and that for one condition after the other. Known ones are not run."""
        jobs = self._jobs(wanted)
        keys = [job.trial.key(self.identity) for job in jobs]
        todo: dict[str, Job] = {}
        for key, job in zip(keys, jobs, strict=True):
            if key not in self.kept:
                todo.setdefault(key, job)  # two candidates may come to the same trial
        self.looked_up += len(set(keys) - self._ahead) - len(todo)
        self._ahead.difference_update(keys)
        self._run_all(list(todo.values()))
        return self._found(jobs, keys, wanted)

    def room(self) -> Room:
        """How many trials can run at once. Only a cluster, or live trials, need their executor to tell."""
        live = self.study.runtime == "ray"
        if self._executor is None and not live and not on_cluster(self.address, self.jobs):
            return Room(self.jobs or usable_cores())
        if self._executor is None and live and next(samples(self.study), None) is None:
            return Room()  # no corner is valid, so only its first batch shows what its trials need
        executor = self._executor or self._start(())
        return Room(executor.capacity(), (self.jobs or 0) if isinstance(executor, Live) else 0)

    def run_ahead(self, now: Sequence[Wanted], later: Iterable[Wanted]) -> None:
        """If the trials that are wanted now leave CPUs idle, run them together with as many later ones as fit."""
        if not any(job.trial.key(self.identity) not in self.kept for each in now for job in self._jobs([each])):
            return
        if (spare := seeds_at_once(self.study, self.room().trials) - len(now)) > 0:
            jobs = self.missing([*now, *islice(later, spare)])
            self._ahead.update(job.trial.key(self.identity) for job in jobs)
            self._run_all(jobs)

    def _run_all(self, jobs: Sequence[Job]) -> None:
        if self.runner.run(Listed(jobs), lambda: self._start([job.trial for job in jobs]), self._budget):
            self._remark("The budget ended during a trial. Give a larger --budget, or a shorter --duration.")
            raise Abandoned

    def stored(self, wanted: Sequence[Wanted]) -> list[Measurement]:
        """As :meth:`measure`, for trials that have all been measured."""
        jobs = self._jobs(wanted)
        return self._found(jobs, [job.trial.key(self.identity) for job in jobs], wanted)

    def missing(self, wanted: Sequence[Wanted]) -> list[Job]:
        """The trials among these that have not been measured, each once, and all conditions of one seed together."""
        jobs = {job.trial.key(self.identity): job for each in wanted for job in self._jobs([each])}
        return [job for key, job in jobs.items() if key not in self.kept]

    def repeat(self, found: Measurement) -> Job | None:
        """The next attempt at a trial; None if it has had all."""
        job = self._job(found.point, found.seed)
        attempts = range(1, MOST_REPEATS + 1)
        free = (each for each in attempts if key_of(job.trial, self.identity, each) not in self.kept)
        return None if (attempt := next(free, None)) is None else replace(job, attempt=attempt)

    def run(self, plan: Plan[Job], points: Sequence[Point], ends: float) -> None:
        """Run a plan for these candidates until it ends, or until ``ends`` on the monotonic clock."""
        like = [job.trial for job in self._jobs([(point, seed) for point in points for seed in (1, 2)])]
        self.runner.run(plan, lambda: self._start(like), Budget(ends))

    @property
    def workers(self) -> int:
        """How many trials can run at once; 1 until the first has started."""
        return 1 if self._executor is None else self._executor.workers

    def _latest(self, job: Job, key: str) -> Measurement:
        """The last attempt at a trial that the harness finished. Only a race repeats any, and only live ones."""
        attempts = range(MOST_REPEATS, 0, -1) if job.trial.runtime == "ray" else ()
        repeats = (self.kept.get(key_of(job.trial, self.identity, each)) for each in attempts)
        return next((each for each in repeats if each is not None and each.error is None), self.kept[key])

    def _found(self, jobs: Sequence[Job], keys: Sequence[str], wanted: Sequence[Wanted]) -> list[Measurement]:
        found = [self._latest(job, key) for job, key in zip(jobs, keys, strict=True)]
        if not self.study.across:
            return found
        return [msgspec.structs.replace(each, condition=at // len(wanted)) for at, each in enumerate(found)]

    def _start(self, first: Sequence[Trial]) -> Executor:
        """The executor for all batches, of which this is the first. It is empty if its size depends on the executor."""
        if self._executor is not None:
            return self._executor
        study = self.study
        where: dict[str, Any] = {"address": self.address, "entry": self.entry, "bundle": self.bundle}
        where["wait_s"] = self.wait_s
        if study.function is not None:
            # Local calls are too short to start a Ray for, which a given number of jobs prevents.
            jobs = self.jobs if on_cluster(self.address, self.jobs) else self.jobs or usable_cores()
            self._executor = choose(len(first) if len(first) <= 2 else None, jobs=jobs, work=call_encoded, **where)
        elif self._repeats_live or study.runtime == "ray" or any(trial.runtime == "ray" for trial in first[:1]):
            like = [*first, *(() if self._repeats_live else samples(study))]
            check_live(self.address, like)
            self._executor = choose_live(
                like, jobs=self.jobs, name=study.name, floor=self._floor, progress=self._remark, **where
            )
        else:
            # More generations follow than this first batch: it is the study that is worth starting Ray for.
            self._executor = choose(max(len(first), study.candidates * study.looks[0]), jobs=self.jobs, **where)
        return self._executor

    def _derived(self, result: Result) -> dict[str, Any]:
        """What the row of a result gets, so that its measurement can be read without the study's script."""
        return {"version": self.identity, "figures": self._figures(result) if result.trial == "complete" else {}}

    def _figures(self, result: Result) -> dict[str, Number]:
        """The value of each objective and constraint."""
        wanted = self.study.figures
        if self.study.function is None:
            return {name: written(figure_of(result, figure)) for name, figure in wanted.items()}
        found = returned(result)
        for name, figure in wanted.items():
            if figure not in found:
                raise unknown_name(f"metric of {name}, among those of the function,", str(figure), found)
        return {name: found[str(figure)] for name, figure in wanted.items()}

    def _stored(self, batch: Sequence[tuple[Job, Row]]) -> None:
        for _, row in batch:
            found = self.kept[row.key] = Measurement.of(row)
            self.ran += 1
            if found.unsafe:
                self._keep_violation(row)
            self.finished(row)

    def _keep_violation(self, row: Row) -> None:
        """Write its result as a file of its own, which ``bench replay`` takes."""
        result = row.result
        folder = RunFolder(self.folder.path.parent) if self._repeats_live else self.folder
        if has_bulk(result.spec) and len(list(folder.path.glob("violations/*.json"))) >= MOST_WITH_BULK:
            return
        name = f"violations/{'live-' * self._repeats_live}{result.spec.key('')[:8]}-seed-{result.seed}.json"
        origin = {"code_version": row.code_version, **result.provenance}
        folder.write_json(name, msgspec.structs.replace(result, provenance=origin))
