"""What a person sees: cells, what is done and failed, and how long it will take."""

import io
import time
from dataclasses import replace

import msgspec
import pytest

from bench.assessment.assess import failed
from bench.results.grid import Cell
from bench.support.console import Console
from bench.sweep.progress import Board, Lines, LiveTable, make_progress
from bench.trial import Latency, Trial

from . import fake


def board(metric: str = "unavailable_s") -> Board:
    cells = [Cell(i, {"nodes": nodes}, Trial(protocol="raft", nodes=nodes)) for i, nodes in enumerate((3, 5, 7))]
    return Board(cells, metric, seeds=4, live=0, phase="simulating", remaining_s=12.0)


def fill(one: Board) -> Board:
    for cell, outage in zip(one.cells, (0.3, 0.1, 0.2), strict=True):
        for seed in (1, 2):
            one.tallies[cell.index].add(fake.result(cell.trial("sim", seed), outage), one.metric)
    one.tallies[2].add(failed(one.cells[2].trial("sim", 3), "no", {}), one.metric)
    return one


def test_the_headline_counts_cells_and_trials() -> None:
    headline = fill(board()).headline()
    assert "3 cells, 7 trials, 1 failed" in headline and headline.endswith("about 12 s left")


def test_the_last_line_promises_no_more_time() -> None:
    out = io.StringIO()
    Lines(fill(board()), out).close()
    assert "7 trials" in out.getvalue()
    assert "left" not in out.getvalue()


def test_the_table_shows_every_cell(monkeypatch: pytest.MonkeyPatch) -> None:
    out = io.StringIO()
    monkeypatch.setattr("bench.support.console.Console", lambda: Console(file=out, force_terminal=True, width=110))
    one = board()
    table = LiveTable(one)
    fill(one)
    table.phase("searching")
    table.close()
    shown = out.getvalue()
    assert "valid" in shown
    assert "1 failed" in shown
    assert "3 cells, 7 trials" in shown and "3/4" in shown


def test_a_rate_is_no_duration(capsys: pytest.CaptureFixture[str]) -> None:
    one = board("throughput_ops_s")
    Lines(one).finished(one.cells[0], fake.result(one.cells[0].trial("sim", 1)))
    assert "throughput 101/s" in capsys.readouterr().out


def test_without_a_terminal_there_are_plain_lines(capsys: pytest.CaptureFixture[str]) -> None:
    one = board()
    lines = make_progress(one)
    assert isinstance(lines, Lines)
    lines.phase("simulating")
    lines.finished(one.cells[0], failed(one.cells[0].trial("sim", 1), "the disk is on fire", {}))
    lines.note("Ray died")
    lines.close()
    printed = capsys.readouterr().out
    assert "sim nodes 3: unavailable -, the disk is on fire" in printed
    assert "Ray died\n" in printed
    assert "\x1b" not in printed


@pytest.mark.parametrize("check", ["valid", "unknown"])
def test_an_unknown_trial_whose_checks_passed_says_so(check: str) -> None:
    one, out = board(), io.StringIO()
    result = fake.result(one.cells[0].trial("sim", 1))
    result = msgspec.structs.replace(result, verdict="unknown", checks={"mutual-exclusion": check})
    Lines(one, out).finished(one.cells[0], result)
    assert ("unknown: no check failed" in out.getvalue()) == (check == "valid")


def test_a_percentile_among_the_unserved_requests_is_unanswered() -> None:
    out, one = io.StringIO(), board("p99_s")
    result = fake.result(one.cells[0].trial("sim", 1), latency_s=Latency(p50=0.1, censored=0.4))
    Lines(one, out).finished(one.cells[0], result)
    assert "p99 unanswered" in out.getvalue()


@pytest.mark.parametrize(
    ("estimate_s", "changes", "left_s", "at_most"),
    [
        (30, {}, 30, False),
        (900, {}, 600, False),
        (30, {"fills_budget": True}, 600, False),
        (30, {"race": "2 settings remain"}, 600, True),
        (None, {}, 600, True),
    ],
)
def test_a_budget_is_the_time_left_only_if_the_run_may_need_it(
    estimate_s: float | None, changes: dict[str, object], left_s: float, at_most: bool
) -> None:
    one = replace(board(), deadline=time.monotonic() + 600, **changes)
    one.expect(estimate_s)
    assert (one.state(1).left_s, one.state(1).at_most) == (pytest.approx(left_s, abs=5), at_most)
