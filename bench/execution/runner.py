"""The loop that runs many trials: it keeps an executor busy, retries lost trials, and stops at the budget.

The phases of a sweep, a study or a question call :meth:`Runner.run` with a plan and an executor. The *plan* proposes
*jobs*, each of which is a trial with its place in the grid, and is told their results. The *executor* runs each trial,
by default with :func:`bench.run.run_trial`, in this process or in a worker. The runner skips the trials that are
stored, and passes new results to the :class:`.recorder.Recorder`.

A trial is *lost* if its worker or host dies. It is submitted again up to ``RETRIES`` times, and then stored as failed.

Campaigns, which search many seeds for a violation, use :func:`in_order` instead, because they keep only counts and may
stop at any seed.
"""

import itertools
import math
import signal
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass

import msgspec

from ..assessment.assess import failed
from ..results.grid import Point, describe
from ..results.store import Row
from ..support.pace import Abandoned, watching
from ..trial import Result, Trial, burst
from ..trial.sample import Sample
from .executor import RETRIES, Answer, Executor, Lost, Tag
from .losses import announcement
from .monitor import Monitor
from .plan import Job, Plan
from .preloads import live_preload_s
from .recorder import Recorder

POLL_S = 0.5
OVERRUN_S = 10.0
"""The seconds for which a simulated trial may run although the budget has ended."""
LIVE_OVERHEAD_S = 1.0
"""Estimated seconds that a live trial takes besides its load, for the first election, healing, liveness and checks."""


@dataclass
class _Task[T]:
    """An encoded trial for an executor. ``item`` is the value by which the caller identifies it."""

    item: T
    encoded: bytes
    began: float = 0.0
    reruns: int = 0
    occupied_s: float | None = None


def _run_tasks[T](
    take: Callable[[int], _Task[T] | None],
    executor: Executor,
    started: Callable[[T], None] = lambda _: None,
    withdrawn: Callable[[], list[Tag]] = list,
    sampled: Callable[[T, Sample], None] = lambda item, sample: None,
    ended: Callable[[T], None] = lambda _: None,
) -> Iterator[list[tuple[_Task[T], Answer]]]:
    """Submit tasks, and yield batches of finished ones until none is running and ``take`` has no more.

    ``take`` receives the number of running tasks, and returns the next task or None. ``withdrawn`` returns the tasks
    that it has just taken back from the executor. ``sampled`` receives the samples of live trials, and ``ended`` each
    task that has stopped running, even if it was lost and will run again.
    """
    running: dict[Tag, _Task[T]] = {}
    tags = itertools.count()
    executor.sampled = lambda tag, sample: sampled(running[tag].item, sample)
    while True:
        while len(running) < executor.slots and (task := take(len(running))) is not None:
            running[tag := next(tags)] = task
            executor.submit(tag, task.encoded)
            task.began = time.monotonic()
            started(task.item)
        for unstarted in withdrawn():
            del running[unstarted]
        if not running:
            return
        finished = []
        for done, answer in executor.collect(POLL_S):
            task = running[done]
            ended(task.item)
            if isinstance(answer, Lost) and (answer.blameless or task.reruns < RETRIES):
                task.reruns += 1
                executor.submit(done, task.encoded)
            else:
                task.occupied_s = executor.occupied_s(done)
                finished.append((running.pop(done), answer.answer if isinstance(answer, Lost) else answer))
        yield finished


def in_order(trials: Iterable[bytes], executor: Executor) -> Iterator[Answer]:
    """Run encoded trials, and yield their answers in the same order. A trial is taken only when a worker is free."""
    tasks = (_Task(number, encoded) for number, encoded in enumerate(trials))
    buffered: dict[int, Answer] = {}
    next_number = 0
    for finished in _run_tasks(lambda running: next(tasks, None) if running < executor.workers else None, executor):
        buffered |= {task.item: answer for task, answer in finished}
        while next_number in buffered:
            yield buffered.pop(next_number)
            next_number += 1


@dataclass(frozen=True)
class Budget:
    """A time limit for a plan.

    No trial starts if it is expected to end after ``ends``, a time on the monotonic clock. The first ``least`` trials
    of the plan are exempt. After ``cuts``, the running trials are abandoned once none has finished for ``OVERRUN_S``.
    The executor may still be running them, so it is then only fit to be closed.
    """

    ends: float = math.inf
    least: int = 0
    cuts: float = math.inf


UNLIMITED = Budget()


class Mean:
    """A running mean, which takes constant time and memory per value."""

    def __init__(self) -> None:
        self.count = 0
        self.value = 0.0

    def add(self, value: float) -> None:
        """Add a value to the mean."""
        self.count += 1
        self.value += (value - self.value) / self.count


class Runner[J: Job]:
    """Runs the trials of a plan that are not done yet, and stores their results.

    Args:
        recorder: stores the results.
        finished: called with the trials that have just been stored.
        remark: called with each message that an executor has for the user.

    Attributes:
        took: the mean duration of a trial in seconds, for each runtime.
        monitor: receives the samples of the live trials that are running.
        label: names the cell of a point for the monitor.
    """

    def __init__(
        self, recorder: Recorder, finished: Callable[[Sequence[tuple[J, Row]]], None], remark: Callable[[str], None]
    ) -> None:
        self.recorder = recorder
        self.took = {"sim": Mean(), "ray": Mean()}
        self.monitor = Monitor()
        self.label: Callable[[Point], str] = describe
        self._finished, self._remark = finished, remark
        self._lost_hosts: list[str] = []  # the next row stores them

    def expected_s(self, trial: Trial) -> float:
        """Return the expected seconds for this trial. For a simulated trial it is 0 until one has finished."""
        took = self.took[trial.runtime]
        return estimate_live_s(trial) if trial.runtime == "ray" and not took.count else took.value

    def run(
        self,
        plan: Plan[J],
        executor: Callable[[], Executor],
        budget: Budget = UNLIMITED,
        started: Callable[[J], None] = lambda _: None,
    ) -> int:
        """Run a plan until it or the budget ends. Finished trials are stored even if an exception is raised.

        Args:
            plan: what to run.
            executor: returns the executor. It is called only if a trial has to run, so resuming a finished run starts
                nothing. The caller closes the executor.
            budget: the time limit for this plan.
            started: called with each job that has been handed to the executor.

        Returns:
            The number of trials for which the budget left no time, as far as the plan knows them.
        """
        queue = _Queue(plan, self.recorder, budget, self.expected_s)
        if not queue.ready():
            return queue.over_budget
        active = executor()
        stop_on_sigterm()
        running, heard = 0, time.monotonic()

        def take(ahead: int) -> _Task[tuple[str, J]] | None:
            nonlocal running
            if not queue.ready(ahead / active.workers):
                return None
            key, job = queue.pop()
            running, active.wanted = ahead + 1, plan.wanted() or 0
            return _Task((key, job), msgspec.json.encode(job.trial))

        def withdrawn() -> list[Tag]:
            # A trial may wait longer than was expected when it was submitted, as when other work holds the CPUs.
            tags = active.withdraw() if queue.is_too_late() else []
            queue.give_up(len(tags))
            return tags

        def check_time(*_: float) -> None:
            if time.monotonic() > max(budget.cuts, heard + OVERRUN_S):
                raise Abandoned

        def sampled(item: tuple[str, J], sample: Sample) -> None:
            key, job = item
            self.monitor.add(key, self.label(job.point) or job.trial.protocol, job.trial.seed, sample)

        batches = _run_tasks(
            take, active, lambda item: started(item[1]), withdrawn, sampled, lambda item: self.monitor.end(item[0])
        )
        try:
            with watching(check_time):  # a trial in this process keeps the loop from looking
                for finished in batches:
                    self._store(finished, plan, active)
                    running, heard = running - len(finished), time.monotonic() if finished else heard
                    check_time()
        except Abandoned:
            queue.give_up(running)
        finally:
            self.monitor.end_all()
            self.recorder.flush()
        return queue.over_budget

    def _store(self, finished: Sequence[tuple[_Task[tuple[str, J]], Answer]], plan: Plan[J], active: Executor) -> None:
        """Store the results of finished tasks, and tell the plan and the user."""
        if hosts := active.lost_hosts():
            self._lost_hosts += hosts
            self._remark(announcement(hosts))
        rows = [(task.item[1], self._row(task, answer, active)) for task, answer in finished]
        self.recorder.add([row for _, row in rows])
        self._finished(rows)
        for job, row in rows:
            plan.tell(job, row.result)
        for remark in active.remarks():
            self._remark(remark)

    def _row(self, task: _Task[tuple[str, J]], answer: Answer, executor: Executor) -> Row:
        """Build the row of a finished task, and update the mean duration. An answer that is text is a failure."""
        key, job = task.item
        if isinstance(answer, str):
            result = failed(job.trial, answer, {})
        else:
            result = msgspec.json.decode(answer, type=Result)
            # With one slot no trial waits in a queue, so it is timed here, which includes starting its actors.
            took_s = time.monotonic() - task.began if executor.slots == 1 else task.occupied_s or result.took_s
            self.took[job.trial.runtime].add(took_s)
        hosts, self._lost_hosts = tuple(self._lost_hosts), []
        return self.recorder.row(key, job, msgspec.structs.replace(result, reruns=task.reruns, lost_hosts=hosts))


class _Queue[J: Job]:
    """The jobs of a plan that are not done and that fit the budget.

    For a job that is already done, the plan receives the stored result if the recorder remembers it. ``over_budget`` is
    the number of jobs for which the budget left no time.
    """

    def __init__(self, plan: Plan[J], recorder: Recorder, budget: Budget, expected_s: Callable[[Trial], float]) -> None:
        self._plan, self._recorder, self._budget, self._expected_s = plan, recorder, budget, expected_s
        self._next: tuple[str, J] | None = None
        self._latest: Trial | None = None
        self._taken = 0
        self.over_budget = 0

    def ready(self, ahead: float = 0.0) -> bool:
        """Return whether a job can start. ``ahead`` is the number of trials that each worker must finish first."""
        while self._next is None and (job := self._plan.take()) is not None:
            self._taken += 1
            key = self._recorder.key(job.trial, job.attempt)
            if key not in self._recorder.done:
                self._next = key, job
            elif (result := self._recorder.done[key]) is not None:
                self._plan.tell(job, result)
        if self._next is None or self.over_budget:
            return False
        ends = time.monotonic() + self._expected_s(self._next[1].trial) * (1 + ahead)
        if ends > self._budget.ends and self._taken > self._budget.least:
            self.over_budget = 1 + (self._plan.wanted() or 0)
        return not self.over_budget

    def pop(self) -> tuple[str, J]:
        """Remove the job that is ready, and return its key and the job."""
        found, self._next = self._next, None
        assert found is not None
        self._latest = found[1].trial
        return found

    def is_too_late(self) -> bool:
        """Return whether a trial like the last one would end after the budget, even if it started now."""
        if self._latest is None or self._budget.least:  # the trials that wait may be exempt
            return False
        return time.monotonic() + self._expected_s(self._latest) > self._budget.ends

    def give_up(self, count: int) -> None:
        """Count jobs that were handed out but will not run. No further job starts then."""
        if count:
            self.over_budget = count + (self.over_budget or self._plan.wanted() or 0)


def estimate_live_s(trial: Trial) -> float:
    """Estimate the wall time of a live trial, for use until one has been timed."""
    around_s = LIVE_OVERHEAD_S + live_preload_s(trial)
    burst_s = 0.0 if trial.burst is None else trial.warmup / 1e9 + burst.LIVE_S + around_s
    return trial.duration / 1e9 + around_s + burst_s


def stop_on_sigterm() -> None:
    """Treat SIGTERM like Ctrl-C. Call this again after Ray has started, because Ray installs its own handler."""
    if threading.current_thread() is threading.main_thread():
        signal.signal(signal.SIGTERM, signal.default_int_handler)
