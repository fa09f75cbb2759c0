"""``make long``: every test at full length, part by part; after a kill it goes on where it was.

A part that passed is not run again until a source, a test or (of the pages) a page changes. What each printed lies in
``runs/long/``. The live tests mostly wait, so the parts that do not depend on real time use the idle cores.
"""

from __future__ import annotations

import argparse
import ctypes
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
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
OWN_PARTS = ("protocols", "bench/checkers", "docs", "experiments", "benchmarks")
"""Folders of tests that other parts run. The part ``harness`` takes all the rest, so that no new folder is missed."""
NICENESS = 10
INTERRUPTED = 2
"""The exit code of pytest after Ctrl-C."""
_LIBC = ctypes.CDLL(None) if sys.platform == "linux" else None


@dataclass(frozen=True)
class Part:
    """A part of the tests.

    Attributes:
        arguments: of pytest.
        reads: endings of the files that decide whether it is out of date.
        background: whether it runs at low priority, beside the nearest earlier part that does not.
    """

    name: str
    arguments: tuple[str, ...]
    reads: tuple[str, ...] = SOURCES
    background: bool = False


PARTS = (
    Part("live", ("-n", "2", "--dist", "loadgroup", "-m", "live and not alone", "--ignore=tests/benchmarks")),
    Part("batteries", (*AT_ONCE, BATTERY), background=True),
    Part("mutants", (*AT_ONCE, MUTANTS), background=True),
    Part("protocols", (*AT_ONCE, "tests/protocols", f"--ignore={BATTERY}", f"--ignore={MUTANTS}"), background=True),
    Part("checkers", (*AT_ONCE, "tests/bench/checkers"), background=True),
    Part("harness", (*AT_ONCE, "tests", *(f"--ignore=tests/{folder}" for folder in OWN_PARTS))),
    Part("pages", (*AT_ONCE, "tests/docs", "tests/experiments"), (*SOURCES, ".md")),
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


def _prepare(background: bool) -> None:
    """In a child, before it is another program: what is started anew must not run beside what a kill left."""
    if _LIBC is not None:
        _LIBC.prctl(1, signal.SIGINT)  # PR_SET_PDEATHSIG; by SIGINT tests stop what they have started
    if background:
        os.nice(NICENESS)
        with suppress(OSError):  # Linux shares the CPU between sessions first, and every server has its own
            Path("/proc/self/autogroup").write_bytes(b"%d" % NICENESS)


def _pytest(arguments: Sequence[str], out: IO[str], background: bool = False) -> int:
    """The exit code."""
    command, env = (*PYTEST, *arguments), os.environ | {LONG: "1"}
    process = subprocess.Popen(
        command, cwd=ROOT, env=env, stdout=out, stderr=out, start_new_session=background,
        preexec_fn=partial(_prepare, background),  # noqa: PLW1509 - it takes no lock that another thread may hold
    )  # fmt: skip
    try:
        return process.wait()
    except KeyboardInterrupt:
        if background:  # the terminal reaches only its own session
            os.killpg(process.pid, signal.SIGINT)
        process.wait()
        raise


def run(part: Part, known: Done | None) -> Done:
    """Run a part, unless it passed over the same files."""
    files = digest(part.reads)
    if known is not None and known.files == files and known.code == 0:
        print(f"{part.name:<10} {known.words} (passed before, in {known.took_s / 60:.1f} min)", flush=True)
        return known
    print(f"{part.name:<10} ...", flush=True)
    began = time.monotonic()
    log = FOLDER / f"{part.name}.log"
    with log.open("w") as out:
        code = _pytest(part.arguments, out, part.background)
    took = time.monotonic() - began
    words = next((line for line in reversed(log.read_text().splitlines()) if " in " in line), "ended without a word")
    print(f"{part.name:<10} {words.strip('= ')}" + (f": see {log.relative_to(ROOT)}" if code else ""), flush=True)
    return Done(files, code, took, words.strip("= "))


def _groups(parts: Sequence[Part]) -> list[list[Part]]:
    """Each part of the foreground, followed by those that run beside it."""
    groups: list[list[Part]] = []
    for part in parts:
        if part.background and groups and not groups[-1][0].background:
            groups[-1].append(part)
        else:
            groups.append([part])
    return groups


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
    began, storing, ended = time.monotonic(), threading.Lock(), set[str]()

    def finish(part: Part) -> None:
        outcome = run(part, done.get(part.name))
        with storing:
            done[part.name] = outcome
            place.write_bytes(msgspec.json.encode(done))
        if outcome.code != INTERRUPTED:
            ended.add(part.name)

    try:
        for first, *beside in _groups(asked):
            if not beside:
                finish(first)
                continue
            with ThreadPoolExecutor(1) as pool:
                foreground = pool.submit(finish, first)
                for part in beside:
                    finish(part)
                foreground.result()
    except KeyboardInterrupt:
        left = next((part for part in asked if part.name not in ended), asked[-1])
        print(f"\nstopped: the same command goes on with {left.name}")
        return 130
    failed = [part.name for part in asked if done[part.name].code]
    took = (time.monotonic() - began) / 60
    print(f"{took:.0f} min in all; {'failed: ' + ', '.join(failed) if failed else 'passed'}")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
