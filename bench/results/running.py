"""The state of a run that is in progress, which it keeps in its folder so that other processes can show it.

The run replaces ``running.json`` about once per second, and removes it when it finishes. It holds a lock on each
version of the file. The kernel releases that lock when the process ends, so a file without it is that of an interrupted
run. The lock of the folder is not used for this, because a reader that tested it could make a starting run fail.
"""

import fcntl
import os
import shlex
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Literal, NamedTuple, Self

import msgspec

from ..errors import UsageError
from ..trial.sample import Sample
from . import mirror
from .store import RunFolder

FILE = "running.json"
EVERY_S = 1.0
STALE_S = 30.0
"""On a file system without locks, a run counts as interrupted once its state is older than this."""


class RunningTrial(msgspec.Struct, frozen=True):
    """A live trial whose load has begun, with the label of its cell and its latest samples, oldest first."""

    cell: str
    seed: int
    samples: tuple[Sample, ...] = ()


class State(msgspec.Struct, frozen=True, kw_only=True):
    """How far a run has come.

    Attributes:
        done: the trials that have finished, including those of earlier invocations.
        total: the trials that are planned so far, never fewer than ``done``. It is None if that is unknown, as when a
            budget decides. It can change, because a sweep may stop early or add trials.
        left_s: the estimated seconds from ``updated`` until the end, or None if there is no estimate yet.
        at_most: ``left_s`` is only the rest of a budget, which the run may not need.
        phase: what the run is doing, in a few words.
        trials: the live trials that are running.
        stopped_by: a sentence on why the run has stopped before its end; empty if it did not stop by itself.
        updated: when this was written, in seconds since the epoch.
    """

    done: int = 0
    total: int | None = None
    left_s: float | None = None
    at_most: bool = False
    phase: str = ""
    trials: tuple[RunningTrial, ...] = ()
    stopped_by: str = ""
    updated: float = 0.0


class Standing(NamedTuple):
    """Whether a run has ended.

    Attributes:
        status: ``unfinished`` means that the run has not ended and has no state, so its process may or may not be
            alive. That is so for a run at a URI, and for one of release 0.7.0 or earlier.
        state: the latest state of a run that is running or interrupted. An interrupted one has no running trials.
        resume: the command that resumes an interrupted or unfinished run. It is empty if there is none, as for a single
            trial or a sweep that a program started.
    """

    status: Literal["running", "interrupted", "unfinished", "finished"]
    state: State | None = None
    resume: str = ""


class StateFile:
    """A context in which a thread keeps the state in a run's folder up to date. Failing to write it ends no run.

    The file stays behind unless :meth:`remove` is called. A run at a URI writes none, since nobody sees its local copy.

    Args:
        folder: the run's folder, which exists.
        state: returns the current state. Another thread calls it.

    Attributes:
        stopped_by: see :class:`State`.
    """

    def __init__(self, folder: Path, state: Callable[[], State]) -> None:
        self._path, self._state = folder / FILE, state
        self.stopped_by = ""
        self._locked: int | None = None
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._keep_writing, name="state", daemon=True)

    def __enter__(self) -> Self:
        """Write the first state, and start the thread."""
        if not mirror.is_mirrored(self._path):
            self._write()
            self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        """Write the last state unless the file was removed, and release its lock."""
        if self._stop():
            self._write()
        self._hold(None)

    def remove(self) -> None:
        """Delete the state, because the run has finished."""
        self._stop()
        with suppress(OSError):
            self._path.unlink()

    def _stop(self) -> bool:
        """End the thread, and return whether it was running."""
        was_running = self._thread.is_alive()
        self._over.set()
        if was_running:
            self._thread.join()
        return was_running

    def _keep_writing(self) -> None:
        while not self._over.wait(EVERY_S):
            self._write()

    def _write(self) -> None:
        """Replace the file by one that is already locked. It is not synced, which would delay the servers' syncs."""
        state = msgspec.structs.replace(self._state(), stopped_by=self.stopped_by, updated=time.time())
        content = msgspec.json.encode(state)
        beside = self._path.with_name(f".{FILE}.tmp")
        with suppress(OSError):
            beside.unlink(missing_ok=True)  # if it were a link, it could direct the write out of the folder
            with beside.open("xb") as file:
                with suppress(OSError):  # the file system has no locks
                    fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                file.write(content)
                file.flush()
                beside.replace(self._path)
                self._hold(os.dup(file.fileno()))

    def _hold(self, descriptor: int | None) -> None:
        if self._locked is not None:
            os.close(self._locked)
        self._locked = descriptor


def standing(folder: Path) -> Standing:
    """Return whether the run in a folder is running, interrupted or finished, and how far it has come."""
    state, alive = _read(folder / FILE)
    if alive:
        return Standing("running", state)
    try:
        description = RunFolder(folder).description()
    except UsageError:  # whoever loads the run reports the damage
        description = None
    if state is None and (description is None or description.finished):
        return Standing("finished")
    command = "" if description is None else description.resume
    resume = command and f"{command} --out {shlex.quote(mirror.shown(folder))}"
    if state is None:
        return Standing("unfinished", None, resume)
    return Standing("interrupted", msgspec.structs.replace(state, trials=(), left_s=None), resume)


def _read(path: Path) -> tuple[State | None, bool]:
    """Return the state in a file, or None if it is missing or damaged, and whether its writer is alive."""
    while path.is_file():
        try:
            with path.open("rb") as file:
                state = msgspec.json.decode(file.read(), type=State)
                try:
                    fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
                except BlockingIOError:
                    return state, True
                except OSError:
                    return state, time.time() - state.updated < STALE_S
                # The writer also releases a version that it has just replaced or removed.
                if os.path.samestat(os.fstat(file.fileno()), path.stat()):
                    return state, False
        except OSError, msgspec.DecodeError:
            break
    return None, False
