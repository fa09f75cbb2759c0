"""A page shows what matters: its headline, its colours, its first plot, and all columns of a saved table."""

import csv
import importlib
import io
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner

from bench.cli import main
from bench.report.benchmark.brief import service_cell
from bench.report.pages import downloads, index
from bench.report.pages.first_screen import opening
from bench.report.render import Drawn, Kept, page
from bench.report.sources import load
from bench.report.tables import model
from bench.report.tables.table_files import as_csv
from bench.report.templates import endorsing
from bench.report.trials.parts import _beside
from bench.results.table import Cell, Table
from bench.summary import Group, summarize
from bench.sweep import SweepResult

from ..test_trial_pages import made, stored
from .test_harm import LOST

QUORUMS = "leaderless read_level=1,3 latency=1ms,20ms --param write_level=1"
FRESH, SURVIVED = "reads see every write", "failures survived"


@pytest.fixture(scope="module", name="quorums")
def fixture_quorums(tmp_path_factory: pytest.TempPathFactory) -> SweepResult:
    folder = tmp_path_factory.mktemp("runs") / "quorums"
    small = f"--runtime sim --jobs 1 --seeds 1 --duration 1 --rate 50 --plain --out {folder}"
    ran = CliRunner().invoke(main, ["sweep", *QUORUMS.split(), *small.split()])
    assert ran.exit_code == 0, ran.output
    return load(folder)


def test_saved_tables_have_the_promises_beside_the_metrics(quorums: SweepResult) -> None:
    """Of three replicas, with writes to one, only a read of all three overlaps, and it survives no crash."""
    saved = list(csv.DictReader(io.StringIO(as_csv(opening(quorums, "", None).tables()["scores"]))))
    expected = {("1", "no", "2"), ("3", "yes", "0")}
    assert {(row["read level"], row[FRESH], row[SURVIVED]) for row in saved} == expected
    assert all(row["read p50"].endswith("ms") for row in saved)
    cells = downloads.cells_frame(quorums)
    assert set(zip(cells["read_level"].map(str), cells[FRESH], cells[SURVIVED], strict=True)) == expected
    assert {"p99", FRESH, SURVIVED} <= {column.name for column in model.cell_table(quorums).columns}


@pytest.mark.long
@pytest.mark.skipif(not shutil.which("pdflatex"), reason="needs pdflatex")
def test_the_saved_latex_compiles(quorums: SweepResult, tmp_path: Path) -> None:
    table = tmp_path / "table.tex"
    assert CliRunner().invoke(main, ["report", str(quorums.folder), "--out", str(table)]).exit_code == 0
    assert FRESH in table.read_text()
    document = r"\documentclass{article}\usepackage{booktabs}\begin{document}\input{table}\end{document}"
    (tmp_path / "paper.tex").write_text(document)
    ran = subprocess.run(
        ["pdflatex", "-halt-on-error", "paper"], cwd=tmp_path, capture_output=True, input=b"", check=False
    )
    assert ran.returncode == 0, ran.stdout.decode(errors="replace")


def test_a_cell_leads_to_the_same_setting_under_the_other_conditions(quorums: SweepResult) -> None:
    groups = summarize(quorums).groups
    beside = _beside(groups)
    for group in groups:
        same = [model.cell_anchor(each) for each in groups if each.point["read_level"] == group.point["read_level"]]
        assert [anchor for _, anchor in beside[model.cell_anchor(group)]] == same and len(same) == 2


def test_the_list_of_runs_has_the_inputs_and_the_answer(quorums: SweepResult) -> None:
    entry = index.entry(quorums.folder)
    assert "read_level=1,3" in entry.inputs and entry.answer
    assert f"<code>{entry.inputs}</code>" in re.sub("</?bdi.*?>", "", index.page(quorums.folder.parent, [entry]))


def test_the_first_sentence_and_the_own_plots_come_first(quorums: SweepResult, monkeypatch: pytest.MonkeyPatch) -> None:
    def draw(panels: list[object], prefix: str) -> list[Drawn]:
        return [Drawn(prefix, "", f'<svg id="{prefix}"></svg>')]

    monkeypatch.setattr(importlib.import_module("bench.report.render"), "draw", draw)
    own = tuple((name, "", f'<svg id="{name}"></svg>') for name in ("one", "two"))
    markup = page(quorums, Kept("Take 1.5 s. It is safe.", (), own), write=False)
    assert re.findall(r'<svg id="(\w+)"', markup) == ["one", "two", "benchmark", "general"]
    assert "<p>Take 1.5 s.</p>" in markup


def test_no_badge_of_a_comparison_is_green(tmp_path: Path) -> None:
    alone, compared = stored(tmp_path / "a", [made(3, 1)]), stored(tmp_path / "b", [made(3, 1), made(5, 1)])
    assert ["valid" in dict(model.totals(each)).values() for each in (alone, compared)] == [True, False]


def test_only_a_recommended_row_without_harm_is_green() -> None:
    recommended, leading = Table([]), Table([], mark="leads so far")
    assert endorsing(recommended, [Cell("1 ms")])
    assert not endorsing(recommended, [Cell("1%", look="amber harm")])
    assert not endorsing(leading, [Cell("1 ms")])


def test_harm_decides_the_word_and_the_colour_of_a_cell_that_serves(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("bench.report.benchmark.brief.service_of", lambda _: "serves")
    safe, harmful = (service_cell(Group({}, "sim", (trial,))) for trial in (made(3, 1), made(3, 1, harm=LOST)))
    assert (safe.text, harmful.text, harmful.look) == ("serves", "serves, with harm", "amber harm")
