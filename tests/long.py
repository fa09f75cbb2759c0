"""``make long``: every test at full length, part by part; after a kill it goes on where it was.

A part that passed is not run again until a source, a test or (of the pages) a page changes. What each printed lies in
``runs/long/``.
"""

from __future__ import annotations

import argparse
import ctypes
import os
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO

import msgspec
import xxhash

from tests.effort import LONG

ROOT = Path(__file__).parent.parent
FOLDER = ROOT / "runs" / "long"
PYTEST = (sys.executable, "-m", "pytest", "-rfEs")
SOURCES = (".py", ".toml", ".txt", ".csv", ".html", ".js", ".css")
AT_ONCE = ("-n", "logical", "--dist", "worksteal", "-m", "not live and not alone")
BATTERY = "tests/protocols/test_conformance.py"
MUTANTS = "tests/protocols/test_mutants.py"


@dataclass(frozen=True)
class Part:
    """A part of the tests.

    Attributes:
        arguments: of pytest.
        reads: endings of the files that decide whether it is out of date.
    """

    name: str
    arguments: tuple[str, ...]
    reads: tuple[str, ...] = SOURCES


PARTS = (
    Part("batteries", (*AT_ONCE, BATTERY)),
    Part("mutants", (*AT_ONCE, MUTANTS)),
    Part("protocols", (*AT_ONCE, "tests/protocols", f"--ignore={BATTERY}", f"--ignore={MUTANTS}")),
    Part("checkers", (*AT_ONCE, "tests/bench/checkers")),
    Part("harness", (*AT_ONCE, "tests/bench", "--ignore=tests/bench/checkers")),
    Part("pages", (*AT_ONCE, "tests/docs", "tests/experiments"), (*SOURCES, ".md")),
    Part("live", ("-n", "2", "--dist", "loadgroup", "-m", "live and not alone", "--ignore=tests/benchmarks")),
    Part("alone", ("-m", "alone")),
    Part("speed", ("--benchmark-enable", "--benchmark-quiet", "-m", "not alone", "tests/benchmarks")),
)


class Done(msgspec.Struct):
    """How a part ended, and over which files."""

    files: str
    code: int
    took_s: float
    words: str


def digest(endings: tuple[str, ...]) -> str:
    """Of all files with these endings that git tracks or would."""
    listed = subprocess.run(
        ["git", "ls-files", "--cached", "--others", "--exclude-standard"],
        cwd=ROOT, capture_output=True, text=True, check=True,
    ).stdout.splitlines()  # fmt: skip
    found = xxhash.xxh3_64()
    for path in sorted(path for path in set(listed) if path.endswith(endings) and (ROOT / path).is_file()):
        found.update(path.encode() + b"\0" + (ROOT / path).read_bytes())
    return found.hexdigest()


def _end_with_us() -> None:
    """In a child, before it is another program: what is started anew must not run beside what a kill left."""
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(1, signal.SIGINT)  # PR_SET_PDEATHSIG; by SIGINT tests stop what they have started


def _pytest(arguments: Sequence[str], out: IO[str]) -> int:
    """The exit code."""
    command, env = (*PYTEST, *arguments), os.environ | {LONG: "1"}
    process = subprocess.Popen(
        command, cwd=ROOT, env=env, stdout=out, stderr=out,
        preexec_fn=_end_with_us,  # noqa: PLW1509 - there is one thread
    )  # fmt: skip
    try:
        return process.wait()
    except KeyboardInterrupt:
        process.wait()  # it has heard that, too
        raise


def run(part: Part, known: Done | None) -> Done:
    """Run a part, unless it passed over the same files."""
    files = digest(part.reads)
    if known is not None and known.files == files and known.code == 0:
        print(f"{part.name:<10} {known.words} (passed before, in {known.took_s / 60:.1f} min)", flush=True)
        return known
    print(f"{part.name:<10} ...", end="", flush=True)
    began = time.monotonic()
    log = FOLDER / f"{part.name}.log"
    with log.open("w") as out:
        code = _pytest(part.arguments, out)
    took = time.monotonic() - began
    words = next((line for line in reversed(log.read_text().splitlines()) if " in " in line), "ended without a word")
    print(f"\r{part.name:<10} {words.strip('= ')}" + (f": see {log.relative_to(ROOT)}" if code else ""), flush=True)
    return Done(files, code, took, words.strip("= "))


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the parts; 1 if one failed."""
    parser = argparse.ArgumentParser(prog="make long", description=__doc__)
    parser.add_argument("parts", nargs="*", help=f"of {', '.join(part.name for part in PARTS)}; all by default")
    wanted = parser.parse_args(arguments).parts
    if unknown := set(wanted) - {part.name for part in PARTS}:
        parser.error(f"no part {min(unknown)!r}: there are {', '.join(part.name for part in PARTS)}")
    FOLDER.mkdir(parents=True, exist_ok=True)
    place = FOLDER / "parts.json"
    done = msgspec.json.decode(place.read_bytes(), type=dict[str, Done]) if place.exists() else {}
    asked = [part for part in PARTS if not wanted or part.name in wanted]
    for part in asked:
        try:
            done[part.name] = run(part, done.get(part.name))
        except KeyboardInterrupt:
            print(f"\nstopped: the same command goes on with {part.name}")
            return 130
        place.write_bytes(msgspec.json.encode(done))
    failed = [part.name for part in asked if done[part.name].code]
    took = sum(done[part.name].took_s for part in asked) / 60
    print(f"{took:.0f} min in all; {'failed: ' + ', '.join(failed) if failed else 'passed'}")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
