"""CPU time and peak memory of ``bench check`` on long histories.

``python -m tests.benchmarks.checking [--beside OTHER_CHECKOUT] [--rounds N]`` prints the medians of the rounds. Each
measurement is a process of its own, and the two checkouts take turns. The histories are written once and kept in
``--folder``.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
from multiprocessing import get_context
from pathlib import Path
from statistics import median
from typing import NamedTuple

ROOT = Path(__file__).parents[2]
HISTORIES = ("register", "independent", "list-append")
DEFAULT_ROWS = ("register.jsonl", "list-append.jsonl")
ROWS = tuple(f"{name}.{suffix}" for suffix in ("jsonl", "edn") for name in HISTORIES)

_WITHOUT_START_UP = """
import json, pathlib, sys, tempfile, time
from click.testing import CliRunner
from bench.cli.check import command
def check(path):
    return json.loads(CliRunner().invoke(command, [str(path), "--model", "kv", "--json"]).stdout)["verdict"]
with tempfile.TemporaryDirectory() as folder:  # the first lines, so that everything is imported
    short = pathlib.Path(folder, "short.txt")
    short.write_text("".join(pathlib.Path(sys.argv[1]).read_text().splitlines(keepends=True)[:20]))
    check(short)
began = time.process_time()
verdict = check(sys.argv[1])
print(json.dumps({"verdict": verdict, "cpu_s": time.process_time() - began}))
"""


class Measured(NamedTuple):
    cpu_s: float
    peak_gb: float
    verdict: str


def measure(checkout: Path, arguments: list[str]) -> Measured:
    """Run Python in that checkout. It prints JSON with a verdict, and its own CPU time if only a part counts."""
    environment = os.environ | {"PYTHONPATH": str(checkout)}
    command = [sys.executable, *arguments]
    with subprocess.Popen(command, cwd=checkout, env=environment, stdout=subprocess.PIPE) as child:
        assert child.stdout is not None
        output = child.stdout.read()
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
    if not output:
        raise SystemExit(f"the check in {checkout} ended with code {child.returncode} and no verdict")
    told = json.loads(output)
    peak = usage.ru_maxrss * (1 if sys.platform == "darwin" else 1024)
    return Measured(told.get("cpu_s", usage.ru_utime + usage.ru_stime), peak / 1e9, told["verdict"])


def _write(path: Path, name: str, count: int) -> None:
    from . import history_files

    history_files.write(path, name, count)


def history(folder: Path, row: str, count: int) -> Path:
    """The file of that row, written if it is not there yet."""
    path = folder.resolve() / f"{count}-{row}"
    if not path.is_file():
        folder.mkdir(parents=True, exist_ok=True)
        # In another process, because a child's peak memory starts at that of its parent.
        with get_context("spawn").Pool(1) as pool:
            pool.apply(_write, (path, row.partition(".")[0], count))
    return path


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--beside", type=Path, metavar="OTHER_CHECKOUT", help="measure this checkout too, in turns")
    parser.add_argument("--rounds", type=int, default=5, help="[default: 5]")
    parser.add_argument("--beside-rounds", type=int, help="fewer rounds for the other checkout [default: --rounds]")
    parser.add_argument("--operations", type=int, default=1_000_000, help="a multiple of 10000 [default: 1000000]")
    parser.add_argument("--rows", nargs="*", choices=ROWS, default=DEFAULT_ROWS, help=f"[default: {DEFAULT_ROWS}]")
    parser.add_argument("--folder", type=Path, default=ROOT / "runs" / "checking", help="[default: runs/checking]")
    parser.add_argument("--kv", type=Path, metavar="FILE", help="also time Porcupine's c50-bad.txt, without start-up")
    given = parser.parse_args()
    rows = {}
    for row in given.rows:
        path = history(given.folder, row, given.operations)
        name = f"{row}, {given.operations:,} operations, {path.stat().st_size / 1e6:.0f} MB"
        rows[name] = ["-m", "bench", "check", str(path), "--json", "--budget", "600"]
    if given.kv is not None:
        rows[f"{given.kv.name}, without start-up"] = ["-c", _WITHOUT_START_UP, str(given.kv.resolve())]
    rounds = {ROOT: given.rounds}
    if given.beside is not None:
        rounds[given.beside.resolve()] = given.beside_rounds or given.rounds
    print("| history | checkout | verdict | CPU seconds | peak memory, GB |\n|---|---|---|---|---|")
    for name, arguments in rows.items():
        found: dict[Path, list[Measured]] = {}
        for number in range(max(rounds.values())):
            for checkout in (each for each in rounds if number < rounds[each]):
                found.setdefault(checkout, []).append(measure(checkout, arguments))
        for checkout, some in found.items():
            verdicts = ", ".join(sorted({each.verdict for each in some}))
            cpu_s, peak_gb = median(each.cpu_s for each in some), median(each.peak_gb for each in some)
            print(f"| {name} | {checkout.name} | {verdicts} | {cpu_s:.2f} | {peak_gb:.2f} |", flush=True)


if __name__ == "__main__":
    main()
