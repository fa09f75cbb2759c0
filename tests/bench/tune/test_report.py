"""A study has the tables, the pages of trials, the replays and the plots of a sweep."""

import csv
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

import bench
from bench.cli import main
from bench.report.benchmark.finalists import RULED_OUT
from bench.report.pages.study_screen import study_opening
from bench.report.plotting.panels import panels
from bench.report.tables.search import tried
from bench.results.result import SweepResult
from bench.tune import StudyRun

SMALL = {"runtime": "sim", "jobs": 1, "seeds": 1, "invariants": False}


@pytest.fixture(scope="module")
def timeouts(tmp_path_factory: pytest.TempPathFactory) -> StudyRun:
    """A pause of 200 ms always deposes a leader with a timeout of 50 ms, and never one with 400 ms."""
    load = {"rate": 20, "duration": 1.5, "fault": "pause leader at 300ms for 200ms", "want": "no needless elections"}
    values, out = {"election_timeout_s": ["50ms", "400ms"]}, tmp_path_factory.mktemp("timeouts")
    return bench.run_study("raft", values, confirm=4, out=out, **load, **SMALL)


def invoke(*words: object) -> str:
    result = CliRunner().invoke(main, [*map(str, words)])
    assert result.exit_code == 0, result.output
    return result.output


def test_every_trial_has_a_page_to_which_the_tables_lead(timeouts: StudyRun) -> None:
    trials, html = SweepResult.load(timeouts.folder), (timeouts.folder / "report.html").read_text()
    assert len(re.findall(r'id="trial-[0-9a-f]{12}"', html)) == len(trials.rows) == timeouts.result.trials
    for table in (study_opening(trials).sections[0].table, tried(trials, timeouts.result)):
        links = [cell.link for row in table.rows for cell in row if cell.link]
        assert len(set(links)) == len(table.rows) and all(f'id="{each[1:]}"' in html for each in links)


def test_a_trial_of_the_search_is_opened_and_replayed_by_its_key(timeouts: StudyRun, tmp_path: Path) -> None:
    rows = SweepResult.load(timeouts.folder).rows
    key = next(
        row.key[:8] for row in rows if row.point["phase"] == "search" and row.result.metrics["needless_elections"]
    )
    assert "identical" in invoke("replay", timeouts.folder, "--trial", key, "--quiet")
    invoke("report", timeouts.folder, "--trial", key, "--out", tmp_path / "trial.html")
    assert key in (tmp_path / "trial.html").read_text()


def test_the_saved_table_counts_the_trials_that_ruled_a_setting_out(timeouts: StudyRun, tmp_path: Path) -> None:
    invoke("report", timeouts.folder, "--out", tmp_path / "table.csv")
    rows = list(csv.DictReader((tmp_path / "table.csv").open()))
    reasons = {row["election timeout"].split()[0]: row[RULED_OUT] for row in rows}
    assert reasons["400"] == "" and "needless elections in 4 of 4 trials" in reasons["50"]


def test_two_whole_numbers_get_a_heat_map_of_every_setting(tmp_path: Path) -> None:
    values, load = {"read_level": (1, 3), "write_level": (1, 3)}, {"rate": 50, "duration": 0.4, "latency": "2ms"}
    run = bench.run_study(
        "leaderless", values, want="no stale reads, then p50", confirm=2, out=tmp_path, **load, **SMALL
    )
    heat, _ = panels(SweepResult.load(tmp_path))
    numbers = [each for each in heat.draw().axes[0].texts if each.get_text()]
    assert (len(numbers), len(run.result.left_out)) == (6, 3)


def test_a_study_is_neither_joined_nor_compared_nor_resumed_as_a_sweep(timeouts: StudyRun) -> None:
    folder = str(timeouts.folder)
    sweep = ["sweep", "raft", "--runtime", "sim", "--jobs", "1", "--out", folder]
    for words in (["report", folder, "--out", "table.csv", folder], ["compare", folder, folder], sweep):
        done = CliRunner().invoke(main, words)
        assert done.exit_code == 2 and "study" in done.output
