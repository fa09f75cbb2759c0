"""The questions that are being answered: each in a private folder, for a bounded time, and only a few at once."""

import itertools
import secrets
import shutil
import sys
import tempfile
import threading
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal

from ...results.answer import ANSWER
from ...support.literal import printable
from ...sweep.preparing import default_folder
from .answering import Event, Order
from .bounds import Bounds
from .child import Child
from .submission import Sent, Submission

State = Literal["running", "answered", "wrong", "stopped", "late", "failed"]
POLL_S = 0.1


class Busy(Exception):
    """No further question can be started now."""


@dataclass
class Job:
    """One run of a form.

    Attributes:
        id: the end of its address: its ``name``, and a part that nobody can guess.
        name: of the folder that its answer gets among the runs.
        submission: what it runs.
        sent: what the form held, to fill it in again.
        state: it leaves ``running`` only when all its processes have ended.
        progress: the latest event; None while the inputs are read.
        trials: how many have ended, in all batches.
        messages: of ``wrong``, by input.
        last: the event with which it was answered or refused.
    """

    id: str
    name: str
    submission: Submission
    sent: Sent
    state: State = "running"
    progress: Event | None = None
    trials: int = 0
    messages: dict[str, str] = field(default_factory=dict)
    last: Event | None = None
    began: float = field(default_factory=time.monotonic)
    stopping: threading.Event = field(default_factory=threading.Event)
    ended: threading.Event = field(default_factory=threading.Event)

    def stop(self) -> None:
        """End it if it runs, and wait until its processes are gone."""
        self.stopping.set()
        self.ended.wait()


class Jobs:
    """The latest jobs of a server. Only a complete answer is stored in ``root``."""

    def __init__(self, root: Path, bounds: Bounds) -> None:
        self._root, self._bounds = root, bounds
        self._jobs: dict[str, Job] = {}
        self._lock = threading.RLock()
        self._closed = False

    def get(self, id: str) -> Job | None:
        """None if there is none, or it has been forgotten."""
        return self._jobs.get(id)

    def stored(self, id: str) -> str | None:
        """The folder with the answer of a job, even of one that an earlier server ran; None if there is none."""
        name = id.rpartition("-")[0]
        return name if name and (self._root / name / ANSWER).is_file() else None

    def running(self) -> list[Job]:
        """The oldest first."""
        with self._lock:
            return [each for each in self._jobs.values() if each.state == "running"]

    def start(self, submission: Submission, sent: Sent) -> Job:
        """Begin to answer.

        Raises:
            Busy: too many run already, or the server is ending.
        """
        with self._lock:
            if self._closed:
                raise Busy("The server is ending.")
            if len(self.running()) >= self._bounds.running:
                raise Busy("Other questions are being answered. Wait for one, or stop it from the start page.")
            base, taken = default_folder(submission.question).name, {each.name for each in self._jobs.values()}
            names = (base + f"-{number}" * (number > 1) for number in itertools.count(1))
            name = next(each for each in names if each not in taken and not (self._root / each).exists())
            job = Job(f"{name}-{secrets.token_hex(8)}", name, submission, sent)
            ended = [each for each in self._jobs.values() if each.state != "running"]
            for old in ended[: max(0, len(self._jobs) + 1 - self._bounds.remembered)]:
                del self._jobs[old.id]
            threading.Thread(target=self._run, args=(job,), daemon=True).start()
            self._jobs[job.id] = job
        return job

    def read(self, submission: Submission) -> Job:
        """Have files read, and wait for that. It counts as a running job, and is forgotten when it has ended.

        Raises:
            Busy: as :meth:`start`.
        """
        job = self.start(submission, Sent())
        job.ended.wait()
        with self._lock:
            self._jobs.pop(job.id, None)
        return job

    def close(self) -> None:
        """Stop all, and start no more."""
        with self._lock:
            self._closed = True
            running = self.running()
        for job in running:
            job.stopping.set()
        for job in running:
            job.ended.wait()

    def _run(self, job: Job) -> None:
        state: State = "failed"
        try:
            with tempfile.TemporaryDirectory(prefix="quorumbench-", ignore_cleanup_errors=True) as scratch:
                state = self._answer(job, Path(scratch))
        except OSError as error:
            _log(job, [str(error)])
        finally:
            job.state = state
            job.ended.set()

    def _answer(self, job: Job, scratch: Path) -> State:
        folder, out = scratch / "form", Path("runs") / job.name
        folder.mkdir()
        while job.submission.files:
            name, data = job.submission.files.popitem()
            (folder / name).write_bytes(data)
        asked = job.submission
        order = Order(asked.question, asked.typed, str(out), str(scratch), asked.reads, asked.budget_s)
        child = Child(order, folder, self._bounds)
        try:
            state = self._follow(job, child)
        finally:
            child.end()
        if state == "failed":
            _log(job, list(child.log))
        if state == "answered" and not order.reads:
            self._root.mkdir(exist_ok=True)
            # Between file systems a move is a copy, and the list of runs skips hidden folders meanwhile.
            Path(shutil.move(folder / out, self._root / f".{job.id}")).rename(self._root / job.name)
        return state

    def _follow(self, job: Job, child: Child) -> State:
        while not child.ended:
            if job.stopping.is_set():
                return "stopped"
            if time.monotonic() - job.began > self._bounds.seconds_for(job.submission.budget_s):
                return "late"
            for event in child.events(POLL_S):
                if event.kind == "answered" or event.kind == "wrong":
                    job.messages, job.last = event.messages, event
                    return event.kind
                job.progress = event
                job.trials += event.kind == "trial"
        return "failed"


def _log(job: Job, lines: list[str]) -> None:
    """The reason of a failure names paths, so it goes to the terminal and not to the page."""
    print(printable("\n".join([f"{job.submission.command} failed:", *lines])), file=sys.stderr, flush=True)
