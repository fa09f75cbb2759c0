"""Where ``bench compare`` writes its page. It replaces no file but a page that it wrote itself for this user."""

import itertools
import os
import re
from pathlib import Path

from ..errors import UsageError
from ..report.pages import documents
from ..results import single_runs
from ..results.files import check_writable
from .comparing import Comparison

LONGEST_NAME = 100
"""Bytes of each side's name in that of the file, which may have 255."""


def default(found: Comparison) -> Path:
    """Return ``runs/BEFORE-vs-AFTER.html``, with a number if another file has that name."""
    stem = "-vs-".join(map(_short, (found.before, found.after)))
    files = (single_runs.RUNS / f"{stem}{f'-{number}' * (number > 1)}.html" for number in itertools.count(1))
    return next(filter(_is_replaceable, files))


def check(out: Path, json_to: str | None) -> None:
    """Raise :class:`UsageError` unless the page can be written to the file of ``--out``."""
    if out.suffix != ".html" or out.name.startswith("."):
        raise UsageError(f"--out {out} gets a page: give a name such as comparison.html, or use --json for JSON")
    if json_to is not None and os.path.realpath(json_to) == os.path.realpath(out):
        raise UsageError(f"--out and --json are both {out}: give each its own file")
    check_writable(out)
    if not _is_replaceable(out):
        raise UsageError(f"--out {out} exists, and your bench compare did not write it: give another name")


def _short(name: str) -> str:
    plain = re.sub(r"[^\w.+=-]+", "-", name).lstrip(".")
    return plain.encode()[:LONGEST_NAME].decode(errors="ignore") or "run"


def _is_replaceable(file: Path) -> bool:
    if not os.path.lexists(file):
        return True
    found = documents.read(file)
    return found is not None and found.kind == documents.COMPARISON
