"""Measures candidates: looks up what was measured before, and runs the rest on every core, as Ray tasks or live."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from functools import partial
from typing import Any

import msgspec
import xxhash

from ..bundle import families, loading, programs
from ..errors import UsageError, unknown_name
from ..execution.cluster import check_live
from ..execution.live import RunLive, live_session, needs_ray
from ..execution.pools import Here, Pool, choose, on_cluster
from ..execution.worker import THEN, run_one
from ..provenance import code_version
from ..results.figure import figure_of
from ..results.harmed import unchecked
from ..results.store import Row, RunFolder
from ..stats.assess import failed
from ..sweep.phases import stop_on_sigterm
from ..trial import Result, Trial, promises
from .log import Log, Measurement, written
from .study import Point, Study
from .versions import bundle_for, samples, script_hash
from .worker import Call, call_encoded

Wanted = tuple[Point, int]
"""(candidate, seed)."""


class Measuring:
    """Runs trials for a study and keeps them.

    Args:
        study: with the settings it is run with.
        log: of its folder.
        jobs: trials at once; None for every core.
        address: of a running Ray cluster.
        finished: called with each trial that was run.
        keep: called with each result in which a safety property was violated.
        sitting: which start of the study this is, from 1.
    """

    def __init__(
        self,
        study: Study,
        log: Log,
        *,
        jobs: int | None = None,
        address: str | None = None,
        finished: Callable[[Measurement], None] = lambda _: None,
        keep: Callable[[Result], None] = lambda _: None,
        sitting: int = 1,
        wait_s: float | None = None,
    ) -> None:
        self.study = study
        self.log = log
        self.jobs, self.address, self.wait_s = jobs, address, wait_s
        self.finished, self.keep = finished, keep
        self.bundle = bundle_for(study)
        loading.hold(self.bundle.texts)
        programs.expect(self.bundle.programs)
        # The names from the bundle, since a function that keeps state gets another name once it has run.
        self.entry = THEN.join([study.entry] * (study.function is None) + list(self.bundle.functions))
        self.identity = f"{code_version()} {script_hash(study, self.bundle)}"
        self.pool: Pool | None = None
        self.sitting = sitting
        self.results = RunFolder(log.path.parent)
        self._rows: list[Row] = []
        self._session = ExitStack()
        self._run_live: RunLive | None = None
        self.ran = 0
        self.looked_up = 0

    def close(self) -> None:
        """Stop the workers."""
        if self.pool is not None:
            self.pool.close()
            self.pool = None
        self._session.close()
        self._run_live = None
        self.results.compact()

    # --- identity ----------------------------------------------------------------------------------------------------

    def _task(self, point: Point, seed: int) -> tuple[str, Trial | Call]:
        """(key, what to run)."""
        study = self.study
        if study.function is not None:
            given = {**study.settings, **point}
            blob = msgspec.json.encode([given, seed], order="deterministic")
            key = xxhash.xxh3_128_hexdigest(blob + self.identity.encode())
            return key, Call(key=key, point=point, given=given, seed=seed)
        trial = study.build(point, seed)
        if trial.protocol in families.FILES and trial.protocol not in self.bundle.protocols:
            raise UsageError(
                f"only some candidates use the protocol {trial.protocol}: select it by a Choice of its own"
            )
        return trial.key(self.identity), trial

    def unknown(self, wanted: Sequence[Wanted]) -> int:
        """How many of these have not been measured yet."""
        return len({key for point, seed in wanted if (key := self._task(point, seed)[0]) not in self.log.kept})

    # --- running -----------------------------------------------------------------------------------------------------

    def measure(self, wanted: Sequence[Wanted]) -> list[Measurement]:
        """A measurement for each, in order; those that are known are not run."""
        tasks = [self._task(point, seed) for point, seed in wanted]
        todo: dict[str, tuple[Wanted, Trial | Call]] = {}
        for each, (key, task) in zip(wanted, tasks, strict=True):
            if key not in self.log.kept:
                todo.setdefault(key, (each, task))
        self.looked_up += len({key for key, _ in tasks} - set(todo))
        if todo:
            self._run(todo)
        return [self.log.kept[key] for key, _ in tasks]

    def _start(self, trials: int, first: Trial | Call) -> Pool:
        """The pool, started when it is first needed: resuming a finished study starts none."""
        if self.pool is None:
            pool = partial(choose, address=self.address, entry=self.entry, bundle=self.bundle, wait_s=self.wait_s)
            if self.study.function is not None:
                # Local calls are too short to start a Ray for, which a given number of jobs prevents.
                jobs = self.jobs if on_cluster(self.address, self.jobs) else self.jobs or _cores()
                expected = trials if trials <= 2 else None
                self.pool = pool(expected, jobs=jobs, work=call_encoded)
            elif isinstance(first, Trial) and first.runtime == "ray":
                check_live(self.address, samples(self.study))
                self.pool = Here(self.entry, self._live)  # one at a time: each has the machine to itself
            else:
                # More generations follow than this first batch: it is the study that is worth starting Ray for.
                expected = max(trials, self.study.candidates * self.study.looks[0])
                self.pool = pool(expected, jobs=self.jobs)
            stop_on_sigterm()
        return self.pool

    def _live(self, trial: bytes, entry: str) -> bytes:
        """Run a live trial. The actors are started for the first that needs them, and kept for all others."""
        decoded = msgspec.json.decode(trial, type=Trial)
        if not needs_ray(self.address, [decoded]):
            return msgspec.json.encode(run_one(decoded, entry))
        if self._run_live is None:
            session = live_session(self.address, entry=entry, name=self.study.name, wait_s=self.wait_s)
            self._run_live = self._session.enter_context(session)
            stop_on_sigterm()  # Ray installs its own handler
        return msgspec.json.encode(self._run_live(decoded))

    def _run(self, todo: dict[str, tuple[Wanted, Trial | Call]]) -> None:
        pool = self._start(len(todo), next(iter(todo.values()))[1])
        for key, (_, task) in todo.items():
            pool.submit(key, msgspec.json.encode(task))
        left = set(todo)
        while left:
            batch = []
            for tag, answer in pool.collect(0.5):
                key = str(tag)
                left.discard(key)
                (point, seed), task = todo[key]
                measured = self._measurement(key, point, seed, task, answer)
                batch.append(msgspec.structs.replace(measured, version=self.identity))
            self._store_rows()  # first, so that after a kill every trial in the log has its result
            self.log.add(batch)
            self.ran += len(batch)
            for found in batch:
                self.finished(found)

    def _store_rows(self) -> None:
        if self._rows:
            self.results.create()
            self.results.append(self._rows)
            self._rows = []

    def _measurement(self, key: str, point: Point, seed: int, task: Trial | Call, answer: bytes | str) -> Measurement:
        if isinstance(task, Call):
            if isinstance(answer, bytes):
                return self._named(msgspec.json.decode(answer, type=Measurement))
            return Measurement(
                key=key, point=point, seed=seed, trial="void", verdict="unknown", error=answer, reason=answer
            )
        result = msgspec.json.decode(answer, type=Result) if isinstance(answer, bytes) else failed(task, answer, {})
        found = measurement(key, point, seed, result, self.study)
        version = result.provenance.get("code_version", self.bundle.version)  # a worker says which it ran
        self._rows.append(
            Row(key=key, point=point, code_version=version, sitting=self.sitting, finished=time.time(), result=result)
        )
        if found.unsafe:
            origin = {"code_version": version, **families.paths(result.protocol)}
            self.keep(msgspec.structs.replace(result, provenance=origin))
        return found

    def _named(self, found: Measurement) -> Measurement:
        """With the figures of a function under the names of the objectives and constraints they belong to."""
        if found.error is not None:
            return found
        figures = {}
        for name, figure in self.study.figures.items():
            if figure not in found.figures:
                raise unknown_name(f"metric of {name}, among those of the function,", str(figure), found.figures)
            figures[name] = found.figures[str(figure)]
        return msgspec.structs.replace(found, figures=figures)


def measurement(key: str, point: Point, seed: int, result: Result, study: Study) -> Measurement:
    """What a study keeps of a result."""
    complete = result.trial == "complete"
    figures: dict[str, Any] = {}
    if complete:
        figures = {name: written(figure_of(result, figure)) for name, figure in study.figures.items()}
    return Measurement(
        key=key,
        point=point,
        seed=seed,
        figures=figures,
        trial=result.trial,
        verdict=result.verdict,
        checks=promises.failed(result.checks),
        error=result.error,
        reason=result.void_reason,
        took_s=result.took_s,
        harm=result.harm,
        unchecked=unchecked(result),
        result=result,
    )


def _cores() -> int:
    import os

    return len(os.sched_getaffinity(0))
