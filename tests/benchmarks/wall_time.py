"""The wall time of the demo and of the scripts of experiments/cluster by phase, also beside another checkout.

    python -m tests.benchmarks.wall_time demo quorums --rounds 3 --beside OTHER_CHECKOUT

Each run measures the floor, as a first one does. The other checkout needs its own ``.venv``. The folder keeps each
run's output, and a later call runs only the rounds that it lacks.
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path
from statistics import median

from bench.support.provenance import ROOT

from .harness import in_turns


def words_of(name: str, tree: Path) -> list[str]:
    """The arguments of ``bench`` for the demo or a script, as that checkout has them."""
    if name == "demo":
        recipe = re.search(r"/bench (sweep .*?) \$\(SIMULATE\)", (tree / "Makefile").read_text(), re.DOTALL)
        assert recipe is not None
        return shlex.split(recipe[1].replace("\\\n", ""))
    script = tree / "experiments" / "cluster" / f"{name}.py"
    return ["tune" if "Study.of(" in script.read_text() else "sweep", str(script)]


def run(name: str, tree: Path, times: Path, log: Path) -> None:
    """Run it once, and append its phases to ``times``."""
    command = [tree / ".venv/bin/python", "-P", Path(__file__).with_name("wall_phases.py"), times]
    with tempfile.TemporaryDirectory() as cache, log.open("w") as output:
        own = {"PYTHONPATH": str(tree), "XDG_CACHE_HOME": cache, "MPLCONFIGDIR": str(log.parent / "fonts")}
        words = [*map(str, command), *words_of(name, tree)]
        subprocess.run(words, cwd=log.parent, env=os.environ | own, stdout=output, stderr=output, check=False)


def rounds_in(times: Path) -> list[dict[str, float]]:
    return [json.loads(line) for line in times.read_text().splitlines()] if times.exists() else []


def main() -> None:
    parser = argparse.ArgumentParser(description="The wall time of live sweeps by phase.")
    parser.add_argument("names", nargs="+", metavar="NAME", help="demo, or a script such as quorums")
    parser.add_argument("--beside", type=Path, metavar="OTHER_CHECKOUT")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--out", type=Path, default=Path("runs", "wall_time"), help="[default: %(default)s]")
    given = parser.parse_args()
    trees = {"here": ROOT} | ({} if given.beside is None else {"beside": given.beside.resolve()})
    folder = given.out.resolve()
    folder.mkdir(parents=True, exist_ok=True)
    for name in given.names:
        files = {side: folder / f"{name}-{side}.jsonl" for side in trees}
        for side in in_turns(trees, given.rounds):
            if (done := len(rounds_in(files[side]))) < given.rounds:
                run(name, trees[side], files[side], folder / f"{name}-{side}-{done + 1}.log")
        for side, file in files.items():
            rounds = rounds_in(file)
            walls = sorted(sum(each.values()) for each in rounds)
            phases = sorted({phase for each in rounds for phase in each})
            parts = ", ".join(f"{phase} {median(each.get(phase, 0) for each in rounds):.1f}" for phase in phases)
            print(f"{name}, {side}: {median(walls):.1f} s ({walls[0]:.1f} to {walls[-1]:.1f}); {parts}", flush=True)


if __name__ == "__main__":
    main()
