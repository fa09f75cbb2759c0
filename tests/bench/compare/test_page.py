"""The page of ``bench compare``: what it shows, where it is written, and what it never replaces."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from bench.cli import main
from bench.compare import compare, load
from bench.compare.page import of_folders
from bench.report import render
from bench.report.pages import documents, index
from tests.bench.report.pages.stored_runs import rows_of, sweep_of
from tests.bench.report.test_render import text

DEFAULT = Path("runs/a-vs-b.html")


@pytest.fixture(autouse=True)
def two_sweeps(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Every p99 of the second is 1.2 times that of the first."""
    monkeypatch.chdir(tmp_path)
    sweep_of(Path("runs/a"), rows_of(range(1, 10)))
    sweep_of(Path("runs/b"), rows_of(range(1, 10), slower=1.2, params={"note": "<b>x"}))


def compared(*words: str) -> Result:
    return CliRunner().invoke(main, ["compare", "runs/a", "runs/b", *words])


def row_of(html: str, metric: str) -> str:
    return next(row for row in html.split("<tr") if f'<th scope="row">{metric}</th>' in row)


def test_the_file_has_the_changes_of_the_terminal_and_is_the_page_that_is_served() -> None:
    done = compared()
    assert (done.exit_code, done.stdout.split()[-1], done.stderr) == (4, "REGRESSION", f"report: {DEFAULT}\n")
    found = documents.read(DEFAULT)
    assert found is not None and (found.kind, found.answer) == ("comparison", "REGRESSION")
    assert found.html == of_folders(Path("runs/a"), Path("runs/b"), False, "")
    row = row_of(found.html, "p99")
    (interval,) = re.findall(r"\+20\.0% \((.*?)\)", done.stdout)
    assert all(part in row for part in ("+20.0%", interval, "regression"))
    low, estimate = map(float, re.findall(r"left: ([\d.]+)%", row.partition('class="trials"')[0]))
    assert 50 < low < estimate < 100 and "right: 0.0%" in row, "the only change spans the half that means more"
    places = [float(each) for each in re.findall(r"left: ([\d.]+)%", row.partition('class="trials"')[2])]
    # The values are 10.01 to 10.09 ms, and 12.012 to 12.108 ms.
    assert [places[at] for at in (0, 8, 9, 17)] == [0, round(8 / 2.098, 1), round(200.2 / 2.098, 1), 100]
    assert "&lt;b&gt;x" in row_of(found.html, "params note") and "<b>x" not in found.html
    assert "could not be drawn" not in found.html and found.html.count('class="figure"') == 1


def test_only_an_unchanged_page_of_an_earlier_comparison_is_replaced() -> None:
    assert [compared().stderr for _ in range(2)] == [f"report: {DEFAULT}\n"] * 2
    edited = DEFAULT.read_text().replace("<main>", "<main>my notes")
    DEFAULT.write_text(edited)
    assert compared().stderr == "report: runs/a-vs-b-2.html\n"
    report = render(Path("runs/a"), Path("report.html"))
    written = report.read_text()
    assert [compared("--out", str(each)).exit_code for each in (DEFAULT, report, "runs/a/sweep.json")] == [2, 2, 2]
    assert compared("--out", "new.html", "--json", "new.html").exit_code == 2
    assert (DEFAULT.read_text(), report.read_text()) == (edited, written)
    assert [each.name for each in index.entries(Path("runs")) if each.is_document] == ["a-vs-b-2.html"]


def test_a_page_that_cannot_be_written_leaves_the_exit_code() -> None:
    Path("runs").rename("stored")
    Path("runs").write_text("a file")
    done = CliRunner().invoke(main, ["compare", "stored/a", "stored/b"])
    assert done.exit_code == 4 and "cannot be written" in done.stderr


def test_a_refusal_replaces_the_page_of_an_earlier_comparison() -> None:
    assert compared("--out", "page.html").exit_code == 4
    sweep_of(Path("runs/b"), [], machine="other")
    assert compared("--out", "page.html").exit_code == 2
    words = text(Path("page.html").read_text())
    assert "CPU other" in words and "bench compare runs/a runs/b --force" in words and "REGRESSION" not in words


def test_a_comparison_with_a_sweep_that_has_not_ended_is_provisional() -> None:
    sweep_of(Path("runs/c"), rows_of(range(1, 5)), finished=False)
    notes = [compare(load("runs/a"), load(f"runs/{name}")).notes for name in "bc"]
    assert [any("provisional" in note for note in each) for each in notes] == [False, True]
