"""Where single runs are kept: ``runs/<timestamp>-<protocol>-<hash>/`` with the result, the trial and the history."""

import os
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec

from ..checkers.harm import Harm
from ..checkers.verdict import Verdict, merge
from ..errors import UsageError, unknown_name
from ..history import History
from ..support.atomic import write_file
from ..support.files.stored import SCHEMA_VERSION
from ..support.files.text import json_text
from ..support.limits import LimitExceeded
from ..support.uris import is_uri, redacted
from ..trial import Result, Trial
from .files import DESCRIPTIONS
from .stored_code import load_protocol
from .stored_trials import decode_result, decode_trial, encode_trial

if TYPE_CHECKING:
    from ..trial.record import RunRecord

RUNS = Path("runs")
RESULT, TRIAL, HISTORY = "result.json", "trial.json", "history.parquet"
OBSERVED, LOGS = "checks.json", "logs"


class Observed(msgspec.Struct, frozen=True):
    """The verdict of each check of a run, and why the run is void, if it is.

    Invariants and liveness cannot be recomputed from a history, so they are evidence too, and have a file beside it.
    """

    checks: list[Verdict]
    void_reason: str = ""
    not_applicable: dict[str, str] = {}
    happened: tuple[str, ...] | None = None
    lost_writes: Harm | None = None
    hindrance: str = ""
    stale_reads: Harm | None = None
    schema_version: int = SCHEMA_VERSION


def observed(result: Result) -> Observed:
    """What a result says of its checks."""
    reasons = {each.name: each.reason for each in reversed(result.violations)}
    checks = [
        Verdict(name=name, verdict=merge([word]), reason=reasons.get(name, ""), examined=result.examined.get(name))
        for name, word in result.checks.items()
    ]
    idle = result.verdict == "unknown" and all(word == "valid" for word in result.checks.values())
    too_few = "too few operations were acknowledged to reveal a violation" * idle
    unproven = result.void_reason or result.unproven or too_few
    lost, stale = result.harm.get("lost_writes"), result.harm.get("stale_reads")
    return Observed(checks, unproven, result.not_applicable, result.happened, lost, result.hindrance, stale)


def check_runs() -> None:
    """Raise :class:`UsageError` unless a run could be kept; nothing is created."""
    folder = RUNS if RUNS.exists() else Path()
    if not folder.is_dir() or not os.access(folder, os.W_OK):
        raise UsageError(f"{RUNS}/ cannot be written here: run in another folder, or give --no-store")


def encode(result: Result) -> bytes:
    """The JSON of a result, indented, ``schema_version`` first."""
    return msgspec.json.format(msgspec.json.encode(result), indent=2) + b"\n"


def begin(trial: Trial) -> Path:
    """A folder for a run, with the trial in it."""
    from ..support.provenance import code_version

    stamp = datetime.now(UTC).strftime("%Y%m%dT%H%M%S")
    name = f"{stamp}-{trial.protocol}-{trial.key(code_version())[:8]}"
    folder = RUNS / name
    attempt = 1
    while True:
        try:
            folder.mkdir(parents=True)
            break
        except FileExistsError:
            attempt += 1
            folder = RUNS / f"{name}-{attempt}"
    write_file(folder / TRIAL, msgspec.json.format(encode_trial(trial), indent=2) + b"\n")
    return folder


def keep(
    result: Result, history: History | None, folder: Path | None = None, record: RunRecord | None = None
) -> tuple[Result, Path]:
    """Store a run, in the ``folder`` with which it began if it has one; the result says where its history is.

    Of the ``record``, what nodes emitted, their spans, their messages and the logs of programs are stored beside it.
    """
    from ..history import spans
    from ..history.emitted import STORED, write_events
    from ..history.storage import UNFINISHED, write_history
    from ..support.bundle import copies
    from ..trial import messages
    from ..trial.record import events_of, spans_of

    folder = folder or begin(result.spec)
    loaded = copies.loaded(result.protocol, live=result.runtime != "sim")
    if stored := copies.store(result.protocol, folder, loaded):
        copied = stored[0].provenance(result.protocol)
        result = msgspec.structs.replace(result, provenance=result.provenance | copied)
    if history is not None:
        write_history(history, folder / HISTORY)
        result = msgspec.structs.replace(result, history=HISTORY)
    if record is not None and record.emitted:
        write_events(events_of(record).rows, folder / STORED)
    if record is not None and (traced := spans_of(record)):
        spans.write_spans(traced, folder / spans.STORED)
    if record is not None and record.recording is not None:
        write_file(folder / messages.STORED, messages.as_text(record.recording))
    if record is not None:
        write_logs(record.logs, folder)
    write_file(folder / OBSERVED, msgspec.json.encode(observed(result)) + b"\n")
    write_file(folder / RESULT, encode(result))
    (folder / (HISTORY + UNFINISHED)).unlink(missing_ok=True)
    return result, folder


def write_logs(logs: Mapping[str, bytes], folder: Path) -> None:
    """Store each as ``logs/NAME.log``."""
    for name, log in logs.items():
        (folder / LOGS).mkdir(exist_ok=True)
        write_file(folder / LOGS / f"{name}.log", log)


def keep_partial(folder: Path, history: History | None) -> Path | None:
    """Store what is known of a run that did not end: there is no result, but what clients saw can be judged.

    Args:
        folder: with which it began; removed if nothing is known.
        history: None: what was streamed to the folder.

    Returns:
        where the history is, if there is any.
    """
    from ..history.storage import UNFINISHED, finish_history, write_history

    path = folder / HISTORY
    left = folder / (HISTORY + UNFINISHED)
    try:
        if history is not None and len(history):
            write_history(history, path)
            left.unlink(missing_ok=True)
            return path
        found = finish_history(path)
    except (OSError, UsageError):  # what was streamed stays as it is
        return left if left.exists() else None
    if found is not None and len(found):
        return path
    for file in (path, folder / TRIAL):
        file.unlink(missing_ok=True)
    folder.rmdir()
    return None


def find_history(name: str) -> Path:
    """The history that a file, a run's folder, or part of its name means; of a run that did not end, what is left.

    Raises:
        UsageError: none, or several.
    """
    from ..history.storage import UNFINISHED

    if Path(name).suffix and not Path(name).is_dir():
        return Path(name)
    folder = _folder(locate(name, f"{HISTORY}*", RESULT))
    left = folder / (HISTORY + UNFINISHED)
    if left.is_file() and not (folder / HISTORY).is_file():
        return left
    if not (folder / HISTORY).is_file():
        raise UsageError(f"{folder} holds no {HISTORY}: give the folder of a run that kept one, or a file")
    return folder / HISTORY


def find_events(name: str) -> Path:
    """The log of what nodes emitted that a file, a run's folder, or part of its name means.

    Raises:
        UsageError: none, or several.
    """
    from ..history.emitted import STORED

    folder = _folder(locate(name, RESULT))
    if not (folder / STORED).is_file():
        raise UsageError(f"{folder} holds no {STORED}: its nodes emitted nothing, or it was not kept")
    return folder / STORED


def _folder(path: Path) -> Path:
    return path if path.is_dir() else path.parent


def judge_partial(folder: Path) -> Result | None:
    """What can be said of a run that did not end, from what clients saw until then; None if the folder is none of one.

    Raises:
        UsageError: its files cannot be read.
    """
    from ..assessment.assess import assess
    from ..history.history import NEVER
    from ..history.storage import read_history
    from ..run import prepare
    from ..support.provenance import provenance
    from ..trial.record import RunRecord

    if (folder / RESULT).is_file() or not (folder / TRIAL).is_file():
        return None
    trial = load(str(folder / TRIAL)).trial
    path = find_history(str(folder))
    history = read_history(path)
    ended = history.completed[history.completed < NEVER]
    load_end = min(trial.duration, max(int(ended.max(initial=0)), trial.warmup + 1))
    result = assess(trial, RunRecord(history=history, load_end=load_end), prepare(trial)[0], provenance())
    reason = f"the run did not end: this is what clients saw in its first {load_end / 1e9:.1f} s"
    verdict = result.verdict if result.verdict == "invalid" else "unknown"
    return msgspec.structs.replace(
        result, trial="void", void_reason=reason, verdict=verdict, error="the run did not end", history=path.name
    )


@dataclass(frozen=True)
class Recorded:
    """A run that was found.

    Attributes:
        trial: what was run.
        result: what came out; None if only the trial was kept.
        path: the file it was read from.
    """

    trial: Trial
    result: Result | None
    path: Path

    def load_protocol(self) -> None:
        """Run the protocol's file, if it came from one, and name it. The user has asked to run the trial again."""
        if self.result is not None:
            load_protocol(self.result, _folder(self.path), trust=True)


LATEST = "latest"
"""Stands for the run, sweep or study that was written last."""


def locate(name: str, *holding: str) -> Path:
    """The folder or file that a path, a URI, :data:`LATEST`, or part of a name in ``runs/`` means.

    Args:
        name: as the user gave it.
        holding: patterns of files, tried in turn. Part of a name then matches only folders with such a file, so that
            a sweep of Raft does not make ``bench replay raft`` ambiguous.

    Raises:
        UsageError: none, or several.
    """
    if not name.strip():  # as an unset variable of a script leaves it
        raise UsageError(f"the name of the run is empty: give its folder, or part of its name in {RUNS}/")
    if is_uri(name):
        from .mirror import fetched

        return fetched(name)
    if Path(name).exists():
        return Path(name)
    if name == LATEST:
        return _latest()
    folders = sorted(each for each in RUNS.glob("*") if each.is_dir())
    ambiguous: list[str] = []
    for pattern in holding or (None,):
        known = [each.name for each in folders if pattern is None or any(each.glob(pattern))]
        found = [each for each in known if name in each]
        if len(found) == 1:
            return RUNS / found[0]
        ambiguous = found or ambiguous
    if ambiguous:
        raise UsageError(f"{name!r} could be any of {len(ambiguous)} runs: {', '.join(ambiguous[-4:])}")
    if "/" in name or not known:
        raise UsageError(f"there is no run {name!r}: give the folder of a run, or part of its name in {RUNS}/")
    raise unknown_name("run", name, known[-20:])


def is_run(folder: Path) -> bool:
    """Whether a folder holds a sweep, a single run, a study, or an answer."""
    return any((folder / name).is_file() for name in (*DESCRIPTIONS, RESULT))


def _latest() -> Path:
    runs = [each for each in RUNS.glob("*") if is_run(each)]
    if not runs:
        raise UsageError(f"there is no run in {RUNS}/ yet")
    return max(runs, key=lambda each: each.stat().st_mtime)


def find(name: str) -> Path:
    """The result file of a single run (see :func:`locate`), or its trial file if it did not end.

    Raises:
        UsageError: none, or several.
    """
    path = locate(name, RESULT)
    if not path.is_dir():
        return path
    for file in (RESULT, TRIAL):
        if (path / file).is_file():
            return path / file
    raise UsageError(f"{redacted(name) if is_uri(name) else path} holds no {RESULT}: give the folder of a run")


def load(name: str) -> Recorded:
    """Read a recorded run.

    Raises:
        UsageError: there is none, or it is not one.
    """
    path = find(name)
    try:
        data = json_text(path)
    except LimitExceeded:
        raise
    except UsageError as error:
        raise UsageError(f"{path} is not the JSON of a run: {error}") from None
    try:
        if '"spec"' in data:
            result = decode_result(data.encode(), where=path)
            return Recorded(result.spec, result, path)
        return Recorded(decode_trial(data, path), None, path)
    except msgspec.DecodeError as error:
        raise UsageError(f"{path} is not the JSON of a run: {error}") from None
