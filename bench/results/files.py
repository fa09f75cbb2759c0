"""The files from which a run is read. A damaged one is named, and no output replaces one."""

from __future__ import annotations

import functools
import os
import sys
from fnmatch import fnmatchcase
from pathlib import Path

from ..errors import UsageError
from ..literal import one_line
from . import mirror

DESCRIPTIONS = ("sweep.json", "study.json", "answer.json", "trial.json")
"""A folder with one of these is a run. ``result.json`` is not enough, because ``--json`` may write one anywhere."""
STORED = (
    *DESCRIPTIONS, "result.json", "checks.json", "conclusion.json", "live.json", "trials.jsonl", "*trials/part-*",
    "history.parquet", "history.parquet.unfinished", "events.jsonl.gz", "spans.otlp.json", "messages.tsv",
    "evidence/*/*", "logs/*.log", "figures/own-*", "bulk/*.gz", "*/bulk/*.gz",
)  # fmt: skip
"""Patterns of the files that hold a run. Pages, tables and plots can be written again, so they are not among them."""


def check_not_stored(target: Path, *inputs: Path) -> None:
    """Raise :class:`UsageError` if a file at ``target`` would be read as part of a run, or is one of the inputs."""
    file = Path(os.path.realpath(target))
    if any(file == Path(os.path.realpath(each)) for each in inputs):
        raise UsageError(f"{mirror.shown(target)} is what this command reads, and would be lost: give another name")
    for folder in file.parents:
        stored = any(fnmatchcase(file.relative_to(folder).as_posix(), pattern) for pattern in STORED)
        if stored and any(os.path.isfile(folder / name) for name in DESCRIPTIONS):
            raise UsageError(
                f"{mirror.shown(target)} belongs to the files from which the run {folder.name} is read: "
                "give another name"
            )


def damage(file: Path, content: str) -> str:
    """The sentence about a file that cannot be read, and whose ``content``, such as ``its trials``, is missing."""
    return f"{mirror.shown(file)} is damaged or cannot be read, so {content} are left out."


def report_damage(file: Path, content: str) -> None:
    """Name such a file on standard error. A file that does not exist is not damaged: not every run has every file."""
    if os.path.isfile(file):
        warn_once(damage(file, content), file)


def warn_once(sentence: str, file: Path) -> None:
    """Say something about a file on standard error, unless it has been said."""
    _say_once(one_line(sentence), file.resolve())


@functools.cache
def _say_once(sentence: str, file: Path) -> None:
    """One command reads a file many times."""
    del file
    print(f"bench: {sentence}", file=sys.stderr)
