"""``--finalists``: only the best settings of a simulated grid run live, and the answer rests on those trials."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec
import pytest
from click.testing import CliRunner

import bench
from bench.cli import main
from bench.report.pages.first_screen import opening
from bench.report.sentences import finalists as said
from bench.report.sentences.conclusions import answer
from bench.results.grid import Cell
from bench.summary import summarize
from bench.sweep import Description, Options, RunFolder, Sweep, SweepResult
from bench.sweep.finalists import choose_finalists
from bench.trial import Result

from ..summary.made import OPEN, by_nodes, cell, swept

LIVE = msgspec.structs.replace(OPEN, runtime="ray")
GRID = ["sweep", "raft", "election_timeout_s=100ms,200ms,400ms", "--fault", "crash leader at 300ms", "--rate", "100"]
GRID += ["--duration", "2", "--seeds", "3", "--jobs", "1", "--want", "outage", "--runtime", "sim"]


def best(result: SweepResult, count: int, never_live: int = 0) -> list[tuple[Any, ...]]:
    points = enumerate(result.description.points)
    cells = [Cell(at, point, OPEN, lives=point.get("nodes") != never_live) for at, point in points]
    result = replace(result, description=msgspec.structs.replace(result.description, most_finalists=count))
    return [tuple(each.point.values()) for each in choose_finalists(result, cells, count)]


def outages(*seconds: float, **described: Any) -> SweepResult:
    return by_nodes(*map(cell, seconds), **described)


@pytest.mark.parametrize(("count", "nodes"), [(1, [3]), (2, [3, 1]), (9, [3, 1, 4, 2])])
def test_without_a_goal_the_default_ranking_chooses(count: int, nodes: list[int]) -> None:
    assert best(outages(0.2, 0.8, 0.1, 0.4), count) == [(each,) for each in nodes]


def test_the_goal_ranks_and_excludes() -> None:
    cells = cell(0.1, 0.04), cell(0.2, 0.02), cell(0.9, 0.01)
    assert best(by_nodes(*cells, want="p99"), 2) == [(3,), (2,)]
    assert best(by_nodes(*cells, want="outage <= 500ms, then p99"), 3) == [(2,), (1,)]
    assert best(by_nodes(*cells, want="outage <= 50ms"), 3) == []


def test_a_violation_or_the_script_excludes_a_setting() -> None:
    assert best(by_nodes(cell(0.1, verdict="invalid"), cell(0.2), cell(0.4)), 3) == [(2,), (3,)]
    assert best(outages(0.1, 0.2, 0.4), 2, never_live=1) == [(2,), (3,)]


def test_each_condition_has_its_own_finalists() -> None:
    seconds = {(3, 10): 0.1, (5, 10): 0.2, (3, 20): 0.9, (5, 20): 0.4}
    result = swept(({"nodes": nodes, "rate": rate}, cell(each)) for (nodes, rate), each in seconds.items())
    assert best(result, 1) == [(3, 10), (5, 20)]


def test_conditions_alone_are_ranked_only_by_an_objective() -> None:
    cells = [({"rate": 10}, cell(0.2)), ({"rate": 20}, cell(0.1))]
    assert best(swept(cells), 1) == []
    assert said.NO_SETTINGS in answer(swept(cells, most_finalists=1, finalist_cells=()))
    assert best(swept(cells, want="outage"), 1) == [(20,)]
    assert best(outages(0.1), 3) == [(1,)]


def confirmed(simulated: list[float], live: dict[int, list[Result]], count: int = 2, **described: Any) -> SweepResult:
    """A grid with these outages, whose first cells are the finalists."""
    finalists = tuple({"nodes": nodes} for nodes in range(1, count + 1))
    grid = outages(*simulated, most_finalists=count, finalist_cells=finalists, **described)
    rows = swept(({"nodes": nodes}, trials) for nodes, trials in live.items()).rows
    return replace(grid, rows=(*grid.rows, *(msgspec.structs.replace(row, key=f"live{row.key}") for row in rows)))


def test_the_answer_compares_only_the_live_trials_of_the_finalists() -> None:
    """Every simulated outage is shorter than the live ones, and the live trials reverse the order of the finalists."""
    result = confirmed(
        [0.1, 0.2, 0.3, 0.4, 0.5], {1: cell(2.0, spec=LIVE), 2: cell(1.0, spec=LIVE)}, want="outage <= 3s"
    )
    summary, top = summarize(result), opening(result, "", None)
    (decision,) = summary.decisions
    assert [(each.point["nodes"], each.runtime) for each in decision.groups] == [(1, "ray"), (2, "ray")]
    assert (summary.form, summary.winner.point, summary.outcome.name) == ("decided", {"nodes": 2}, "MET")
    assert [(len(each.table.rows), each.table.recommended) for each in top.sections] == [(2, (1,)), (5, ())]
    assert "best 2 of 5" in top.lead and "In the simulation, nodes 1 led" in top.lead
    assert not any(f"{each} ms" in top.lead for each in (100, 200, 300, 400, 500))


def test_a_stored_range_is_still_a_finalist(tmp_path: Path) -> None:
    point = {"election_timeout_s": (0.1, 0.2)}
    folder = RunFolder(tmp_path)
    folder.create()
    folder.describe(Description(name="raft", question="?", points=(point,), most_finalists=1, finalist_cells=(point,)))
    assert SweepResult.load(tmp_path).description.finalist_cells == (point,)


def test_a_tie_at_the_cut_is_told() -> None:
    live = {1: cell(1.0, spec=LIVE), 2: cell(2.0, spec=LIVE)}
    assert "does not rule out 2 more settings" in answer(confirmed([0.1, 0.1, 0.1, 0.1, 0.9], live))
    assert "does not rule out" not in answer(confirmed([0.1, 0.2, 0.4], live))


def test_a_finalist_without_a_live_trial_leaves_the_goal_open() -> None:
    for live in ({1: cell(1.0, spec=LIVE)}, {}):
        assert summarize(confirmed([0.1, 0.2, 0.4], live, want="outage <= 3s")).outcome.name == "OPEN"


def test_the_finalist_that_ran_first_is_not_recommended_for_that() -> None:
    summary = summarize(confirmed([0.1, 0.2, 0.4], {2: cell(1.0, spec=LIVE)}, want="outage <= 3s"))
    assert summary.winner is not None and (summary.winner.runtime, summary.winner.cell) == ("sim", {"nodes": 1})


def test_the_live_trials_of_earlier_finalists_take_no_part() -> None:
    result = confirmed([0.1, 0.2, 0.4], {1: cell(1.0, spec=LIVE), 2: cell(1.0, spec=LIVE)})
    fewer = msgspec.structs.replace(result.description, most_finalists=1, finalist_cells=({"nodes": 1},))
    assert [group.cell for group in summarize(replace(result, description=fewer)).leading] == [{"nodes": 1}]


def test_one_finalist_under_each_condition_is_compared_with_no_other() -> None:
    grid = [({"nodes": nodes, "rate": rate}, cell(nodes / 10)) for nodes in (3, 5) for rate in (10, 20)]
    points = ({"nodes": 3, "rate": 10}, {"nodes": 3, "rate": 20})
    result = swept(grid, most_finalists=1, finalist_cells=points, want="outage")
    rows = swept((point, cell(point["rate"] / 10, spec=LIVE)) for point in points).rows
    result = replace(result, rows=(*result.rows, *(msgspec.structs.replace(row, key=f"l{row.key}") for row in rows)))
    assert summarize(result).decisions == ()
    assert "up to 1 under each of 2 conditions" in opening(result, "", None).lead


@pytest.mark.parametrize("options", [{}, {"latency": "200ms"}, {"fault": "crash leader at 1s"}, {"want": "throughput"}])
def test_the_trials_are_those_of_a_simulated_sweep_and_of_a_live_one(options: dict[str, str]) -> None:
    def first_cell(**more: Any) -> Cell:
        return Sweep.of("raft", {"nodes": [3, 5]}, **options, **more).chosen(Options())[0]

    for runtime in ("sim", "ray"):
        assert first_cell(finalists=1).trial(runtime, 1) == first_cell(runtime=runtime).trial(runtime, 1)


@pytest.mark.parametrize(
    ("words", "named"),
    [
        (["raft", "nodes=3,5", "--finalists", "0"], "at least 1"),
        (["raft", "nodes=3,5", "--finalists", "1", "--runtime", "ray"], "--runtime ray"),
        (["raft", "nodes=3,5", "--finalists", "1", "--no-live"], "--no-live"),
        (["raft", "nodes=3,5", "--finalists", "1", "--seeds", "0"], "--seeds 0"),
        (["raft", "etcd", "--finalists", "1"], "etcd can only run live"),
    ],
)
def test_what_contradicts_finalists_is_refused(words: list[str], named: str) -> None:
    done = CliRunner().invoke(main, ["sweep", *words, "--dry-run"])
    assert (done.exit_code, named in done.output) == (2, True)


def test_a_dry_run_counts_the_live_trials_of_the_finalists() -> None:
    output = CliRunner().invoke(main, [*GRID, "--finalists", "2", "--live", "4", "--dry-run"]).output
    assert "9 simulated trials" in output and "8 live trials" in output


def test_if_no_setting_meets_the_goal_nothing_runs_live(tmp_path: Path) -> None:
    result = bench.run_sweep("raft", {"nodes": [1, 3]}, want="p99 <= 1us", finalists=1, seeds=1, jobs=1, out=tmp_path)
    assert ({row.result.runtime for row in result.rows}, result.description.finalist_cells) == ({"sim"}, ())
    assert said.NONE_ELIGIBLE in answer(result) and "--finalists 1" in result.description.resume


@pytest.mark.live
def test_adding_finalists_reuses_the_simulated_trials_and_runs_only_the_best_live(tmp_path: Path) -> None:
    def rows_after(*more: str) -> dict[str, tuple[str, float, float]]:
        done = CliRunner().invoke(main, [*GRID, "--out", str(tmp_path), "--no-floor", *more])
        assert done.exit_code == 0, done.output
        rows = SweepResult.load(tmp_path).rows
        return {row.key: (row.result.runtime, row.point["election_timeout_s"], row.finished) for row in rows}

    simulated, both = rows_after(), rows_after("--finalists", "2", "--live", "1")
    assert simulated.items() <= both.items()
    assert sorted(both[key][:2] for key in both.keys() - simulated.keys()) == [("ray", 0.1), ("ray", 0.2)]
    assert rows_after("--finalists", "2", "--live", "1") == both
