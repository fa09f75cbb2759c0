"""Parts, a leading sentence and expected values, in a sweep whose metrics follow from arithmetic."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from bench.errors import UsageError
from bench.refresh.pages import Includes
from bench.report.pages.first_screen import Opening, opening
from bench.report.render import kept_in, render
from bench.report.sentences.choice import untried
from bench.results.answer import sentences
from bench.sweep import Conclusion, Findings, Model, Options, Part, Sweep, SweepResult, execute, summarize
from bench.sweep.concluding import conclusion_of
from tests.experiments.small import run as run_script
from tests.experiments.small import script


def cost(part: str, seed: int, servers: int = 1, delay_s: float = 0.0) -> dict[str, float]:
    return {"links": servers * (servers - 1) / 2} if part == "size" else {"round_trip_s": 2 * delay_s}


def lead(found: Findings) -> str:
    most, fewest = max(found.every("links")), found.of("links", servers=3)
    found.require(fewest.beats(most))
    return f"{most.at('servers')} servers have {most} links, and a trip takes {found.of('round_trip_s', delay_s=0.01)}."


SWEEP = Sweep(
    name="mesh",
    question="What does a mesh cost?",
    grid={"part": ["size", "distance"], "servers": [3, 5, 9], "delay_s": [0.01, 0.02]},
    compute=cost,
    seeds=5,
    parts={
        "size": Part("How many links?", show=["links"], axes=["servers"], where={"servers": [3, 9]}),
        "distance": Part(show=["round_trip_s"], axes=["delay_s"]),
    },
    expected=[Model("squared", "links", lambda servers: servers**2 / 2)],
    plots=[{"x": "servers", "y": "links", "where": {"part": "size"}, "title": "Links"}],
    lead=lead,
)


def run(folder: Path, *overrides: str, sweep: Sweep = SWEEP) -> tuple[SweepResult, Conclusion, Opening]:
    result = sweep.run(Options(out=folder, jobs=1, overrides=overrides))
    found, problem = conclusion_of(sweep, result)
    assert problem is None
    return result, found, opening(result, found.answer, found.table, found.ruling)


def tables(top: Opening) -> dict[str, list[list[str]]]:
    return {each.heading: [[cell.text for cell in row] for row in each.table.rows] for each in top.sections}


def test_each_part_has_only_its_own_axes_rows_and_metrics(tmp_path: Path) -> None:
    assert tables(run(tmp_path)[2]) == {
        "How many links?": [["3", "3", "4.5"], ["9", "36", "40.5"]],
        "Distance": [["10 ms", "20.0 ms"], ["20 ms", "40.0 ms"]],
    }


def test_the_saved_table_has_the_metrics_of_all_parts() -> None:
    result = run_script("exactly-once/outbox_or_commit", "way=outbox 10 ms")
    headings = {column.name for column in opening(result, "", None).tables()["scores"].columns}
    assert {"orders accepted", "answered after", "visible downstream after"} <= headings


def test_the_stored_run_shows_the_same_without_its_script(tmp_path: Path) -> None:
    result, found, top = run(tmp_path)
    render(result, tmp_path / "report.html", found)
    again = kept_in(tmp_path).opening(SweepResult.load(tmp_path))
    assert (again.lead, tables(again)) == (top.lead, tables(top))
    assert top.lead == "9 servers have 36 links, and a trip takes 20.0 ms."


def test_values_of_the_command_line_are_all_shown_and_a_sentence_without_its_cell_is_dropped(tmp_path: Path) -> None:
    _, found, top = run(tmp_path, "servers=4,5")
    assert tables(top)["Size"] == [["4", "6", "8"], ["5", "10", "12.5"]]
    assert "a trip takes" not in found.answer and "10" in found.answer
    assert "40.0 ms" in top.sections[1].sentence


def test_a_part_that_did_not_run_has_no_table_and_no_plot(tmp_path: Path) -> None:
    _, found, top = run(tmp_path, "part=distance")
    assert list(tables(top).values()) == [[["10 ms", "20.0 ms"], ["20 ms", "40.0 ms"]]]
    assert not found.panels and not [each for each in found.details if "leaves out" in each]


def test_expected_values_are_drawn_beside_the_measured_ones(tmp_path: Path) -> None:
    (panel,) = run(tmp_path, "part=size")[1].panels
    lines = [list(each.get_ydata()) for each in panel.draw().axes[0].lines]
    assert panel.title == "Links" and [3, 10, 36] in lines and [4.5, 12.5, 40.5] in lines


def test_a_goal_of_the_command_line_comes_before_the_sentence_of_the_script(tmp_path: Path) -> None:
    result = SWEEP.run(Options(out=tmp_path, jobs=1, want="links <= 100"))
    found, _ = conclusion_of(SWEEP, result)
    assert "a trip takes" in found.details[0] and "a trip takes" not in found.answer


def test_a_published_result_has_the_table_of_each_part(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (file := tmp_path / "mesh.py").write_text("sweep = None")
    assert execute(SWEEP, Options(jobs=1, publish=""), "mesh.py", file) == 0
    pages = Includes(tmp_path, tmp_path / "README.md")
    assert all(row in pages.table("mesh") for row in ("| 9 | 36 | 40.5 |", "| 20 ms | 40.0 ms |"))
    only = pages.table("mesh", ["round trip"])
    assert "| 20 ms | 40.0 ms |" in only and "| 36 |" not in only


def test_a_condition_that_changes_no_fault_is_not_spelled_as_one() -> None:
    result = run_script("distributed-transactions/saga_broker", "style=events", "broker_s=0,0.004")
    assert [group.fault_axes for group in summarize(result).groups] == [(), ()]


def test_only_the_verdict_of_a_choice_follows_the_sentence_and_the_details_keep_the_rest(tmp_path: Path) -> None:
    grid = {"part": ["size"], "servers": [3, 5, 9]}
    plain = Sweep("mesh", "Which size?", grid, compute=cost, seeds=5, choose=["servers"], want="links >= 5, then links")
    result, alone, _ = run(tmp_path, sweep=plain)
    verdict, *reasons = sentences(alone.answer)
    led, _ = conclusion_of(replace(plain, lead=lambda _: "Own."), result)
    assert led.answer.splitlines() == ["Own.", verdict] and led.ruling == alone.ruling
    assert reasons and set(reasons) <= set(led.details)


def test_the_caveats_of_a_choice_stay_beside_the_sentence() -> None:
    name = "exactly-once/transaction_length"
    result = run_script(name, "records=10,1000", "delay_s=5ms")
    (caveat,) = untried(summarize(result).answering)
    assert caveat in conclusion_of(replace(script(name).sweep, lead=lambda _: "Own."), result)[0].answer


def test_the_invitation_is_the_last_line_of_the_terminal(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert execute(replace(SWEEP, invitation="try this"), Options(jobs=1, out=tmp_path), "mesh.py", None) == 0
    assert capsys.readouterr().out.splitlines()[-1] == "try this"


def test_a_sentence_that_fails_keeps_the_trials(tmp_path: Path) -> None:
    broken = replace(SWEEP, lead=lambda found: str(found.of("links", serves=3)))
    result = broken.run(Options(out=tmp_path, jobs=1))
    found, problem = conclusion_of(broken, result)
    assert found.answer and problem is not None and "servers" in problem


@pytest.mark.parametrize(
    ("changes", "named"),
    [
        ({"parts": {"size": Part(axes=["server"])}}, "servers"),
        ({"parts": {"size": Part(where={"servers": 4})}}, "value of servers"),
        ({"expected": [Model("m", "links", lambda servers: 1 / (servers - 3))]}, "ZeroDivisionError"),
    ],
)
def test_a_wrong_declaration_is_refused_before_any_trial(changes: dict, named: str, tmp_path: Path) -> None:
    with pytest.raises(UsageError, match=named):
        replace(SWEEP, **changes).run(Options(out=tmp_path / "run", jobs=1))
    assert not (tmp_path / "run").exists()
