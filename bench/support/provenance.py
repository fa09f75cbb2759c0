"""Where a result comes from: code, versions, machine, command and time. No host name, no path of this machine."""

import functools
import importlib.metadata
import json
import os
import platform
import subprocess
import sys
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from itertools import pairwise
from pathlib import Path
from typing import Any

import xxhash

from .hidden import hide_in_command
from .platforms import cpu_model, visible_cores
from .uris import redacted
from .version import __version__

ROOT = Path(__file__).resolve().parents[2]
SOURCES = ("protocols", "bench")
PACKAGES = ("ray", "msgspec", "uvloop", "numpy", "scipy", "pandas", "pyarrow", "xxhash", "optuna")


@functools.cache
def code_version() -> str:
    """A hash of the sources, data and entry points of ``protocols/`` and ``bench/``, the same on every machine.

    Computed once a process and without git, so it also holds for an installed copy or an unpacked archive. Together
    with a trial it identifies a result: an edit of the code makes earlier results another code's.
    """
    digest = xxhash.xxh3_128()
    for package in SOURCES:
        for name in sorted(_source_files(package)):
            digest.update(name.encode() + b"\0")
            digest.update((ROOT / name).read_bytes() + b"\0")
    return digest.hexdigest()[:16]


def _source_files(package: str) -> Iterator[str]:
    """Their paths from the root. Every command waits for this, and ``Path.rglob`` takes twice as long."""
    for folder, _, names in os.walk(ROOT / package):
        inside = Path(folder).relative_to(ROOT).as_posix()
        files = (name for name in names if name.endswith((".py", ".csv", "entry_points.txt")))
        yield from (f"{inside}/{name}" for name in files if os.path.isfile(os.path.join(folder, name)))


def _git(root: Path, *arguments: str) -> str | None:
    """Output of a git command in ``root``; None without git, outside a checkout, or when it fails."""
    try:
        done = subprocess.run(
            ["git", "-C", str(root), *arguments],
            capture_output=True,
            text=True,
            errors="replace",
            timeout=10,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired):
        return None
    return done.stdout if done.returncode == 0 else None


def _installed_commit(root: Path) -> str | None:
    """What an installer noted of the repository that it took this code from (``direct_url.json``, PEP 610)."""
    for found in importlib.metadata.distributions(name="quorumbench", path=[str(root)]):
        origin = json.loads(found.read_text("direct_url.json") or "{}")
        noted = origin.get("vcs_info", {}).get("commit_id")
        return None if noted is None else str(noted)
    return None


@functools.cache
def commit(root: Path = ROOT) -> tuple[str | None, str | None]:
    """(commit, hash of what differs from it or None if nothing does); (None, None) where no commit is known.

    It is known in a git checkout, and of what was installed from a repository. Untracked files are not part of the
    difference; :func:`code_version` covers them where they are sources. Nor is ``results/``: publishing one result
    does not change the code that measures the next.
    """
    head = _git(root, "rev-parse", "HEAD")
    top = _git(root, "rev-parse", "--show-toplevel")
    if head is None or top is None or Path(top.strip()).resolve() != root.resolve():
        # An installed copy inside somebody else's checkout is not that checkout's commit.
        return _installed_commit(root), None
    diff = _git(root, "diff", "HEAD", "--binary", "--", ".", ":(exclude)results") or ""
    return head.strip(), xxhash.xxh3_64_hexdigest(diff.encode()) if diff else None


@functools.cache
def machine() -> dict[str, Any]:
    """CPU model, cores, memory, system and kernel, and ``id``: a hash of these, equal on alike machines."""
    import psutil

    described: dict[str, Any] = {
        "cpu": cpu_model(),
        "cores": visible_cores(),
        "memory_gib": round(psutil.virtual_memory().total / 2**30, 1),
        "system": platform.system(),
        "kernel": platform.release(),
    }
    described["id"] = xxhash.xxh3_64_hexdigest(repr(sorted(described.items())).encode())[:12]
    return described


@functools.cache
def versions() -> dict[str, str]:
    """Version of Python and of each package a result may depend on; packages that are not installed are left out."""
    # The metadata of an editable installation keeps the version that it was installed with.
    found = {"python": platform.python_version(), "quorumbench": __version__}
    for name in PACKAGES:
        try:
            found[name] = importlib.metadata.version(name)
        except importlib.metadata.PackageNotFoundError:
            continue
    return found


def _shown(argv: Sequence[str]) -> list[str]:
    """The command with its program as a path inside the project, or by its name alone, and without credentials."""
    if not argv:
        return []
    program = Path(argv[0])
    try:
        first = program.resolve().relative_to(ROOT).as_posix()
    except (ValueError, OSError):
        first = program.name
    if first.startswith((".venv/", "bench/__main__")) or program.name == "bench":
        first = "bench"
    words = ["***" if before == "--password" else word for before, word in pairwise(hide_in_command(argv))]
    return [first, *("--password=***" if word.startswith("--password=") else redacted(word) for word in words)]


def provenance(argv: Sequence[str] | None = None) -> dict[str, Any]:
    """Everything needed to judge where a result comes from, as JSON types.

    Args:
        argv: the command; this process' own by default.

    Returns:
        ``commit`` and ``dirty`` (None outside a git checkout), ``code_version``, ``versions``, ``machine``, ``argv``,
        ``time`` (UTC, ISO 8601).
    """
    head, dirty = commit()
    return {
        "commit": head,
        "dirty": dirty,
        "code_version": code_version(),
        "versions": versions(),
        "machine": machine(),
        "argv": _shown(sys.argv if argv is None else argv),
        "time": datetime.now(UTC).isoformat(timespec="seconds"),
    }
