"""What people type for a sweep is understood, or refused with the reason."""

import subprocess
import sys

import pytest

PROTOCOL = """
import dataclasses
from protocols.registry import load

family = dataclasses.replace(load("null"), name="beside")
"""
SCRIPT = """
import bench

result = bench.run_sweep("beside_the_script.py", runtime="sim", seeds=1, jobs=1, rate=200, duration=0.2, out="run")
"""


@pytest.mark.parametrize("verb", ["sweep", "tune"])
def test_a_space_after_a_comma_does_not_end_a_list(bench, verb):
    spaced, plain = (bench(verb, "raft", *words, "--dry-run") for words in (["nodes=3,", "5"], ["nodes=3,5"]))
    assert (spaced.exit_code, spaced.output) == (0, plain.output)


def test_no_seeds_are_no_live_trials_unless_those_are_asked_for(bench):
    alone = bench("sweep", "raft", "nodes=3,5", "--seeds", 0, "--dry-run")
    assert alone.exit_code == 2 and "--live" in alone.output
    live = bench("sweep", "raft", "nodes=3,5", "--seeds", 0, "--live", 2, "--dry-run")
    assert live.exit_code == 0 and "4 live trials" in live.output


def test_a_sweep_finds_a_protocol_file_beside_the_script_that_names_it(tmp_path):
    (folder := tmp_path / "scripts").mkdir()
    (folder / "beside_the_script.py").write_text(PROTOCOL)
    (folder / "script.py").write_text(SCRIPT + "print(result.rows[0].result.protocol)")
    done = subprocess.run(
        [sys.executable, folder / "script.py"], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert done.stdout.split()[-1:] == ["beside"], done.stderr
