"""What people type for a sweep is understood, or refused with the reason."""

import json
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


def test_a_percentage_is_the_same_trial_as_its_share(bench):
    def trace(loss, by):
        fault = f"lossy-link leader by {by} at 100ms for 100ms"
        done = bench("run", "raft", "--rate", 200, "--duration", 0.3, "--loss", loss, "--fault", fault, "--json", "-")
        return json.loads(done.stdout)["trace_hash"]

    assert trace("7%", "29%") == trace("0.07", "0.29") != trace("0.7%", "29%")
    assert bench("run", "raft", "--loss", "a%").exit_code == bench("run", "raft", "--loss", "101%").exit_code == 2


def test_a_chain_that_the_servers_cut_short_says_so(bench):
    load = ("--runtime", "sim", "--jobs", 1, "--seeds", 5, "--duration", 0.3, "--latency", "5ms")
    short, whole = (" ".join(bench("sweep", "chain", "length=3,4", "--nodes", n, *load).output.split()) for n in (3, 4))
    assert "gave identical trials" in short and "servers, here 3" in short and "does not matter" not in short
    assert "identical" not in whole and "servers, here" not in whole and "The others are spares" in whole
