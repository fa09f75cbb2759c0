"""Every report opens with two sentences and a short table, whatever its script concludes. Answers are runs, too."""

import importlib
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from bench.cli import main
from bench.report import render
from bench.report.pages import index, markdown
from bench.report.pages.first_screen import opening, split
from bench.report.pages.site import Site
from bench.report.plotting.panels import general_panels
from bench.report.render import Drawn, Kept, kept_in, page
from bench.report.sources import load
from bench.results.answer import Answer, Choice, Comparison, words
from bench.sweep import Conclusion
from bench.trial import Latency

from .pages.test_harm import LOST, NONE, made, stored

LONG = Comparison(("loss",), tuple(Choice(f"row {at}", (words("none"),), at == 17, at == 29) for at in range(30)))
SVG = '<svg id="deciding"></svg>'


@pytest.fixture(autouse=True)
def fixture_no_drawing(monkeypatch: pytest.MonkeyPatch) -> None:
    """Drawing takes seconds. The first plot is one that failed."""
    plots = [Drawn("failed", "", ""), Drawn("a", "", SVG), Drawn("b", "", '<svg id="other"></svg>')]
    monkeypatch.setattr(importlib.import_module("bench.report.render"), "all_figures", lambda *_: plots)


@pytest.mark.parametrize(
    ("lines", "lead", "rest"),
    [
        (["Take 1.5 s. It is safe. It is slow.", "More."], "Take 1.5 s. It is safe.", ("It is slow.", "More.")),
        (["", "One.\n\nTwo.\nThree."], "One. Two.", ("Three.",)),
        (["Take it.", "By size:", "3: fast"], "Take it.", ("By size:", "3: fast")),
        (["3: fast", "5: slow", "7: slower"], "3: fast\n5: slow", ("7: slower",)),
        (["Take it.", "X" * 500], "Take it.", ("X" * 500,)),
        ([" "], "", ()),
    ],
)
def test_an_answer_is_split_after_two_sentences(lines: list[str], lead: str, rest: tuple[str, ...]) -> None:
    assert split(lines) == (lead, rest)


def test_an_old_conclusion_gets_a_table_and_its_third_sentence_is_folded(tmp_path: Path) -> None:
    result = stored(tmp_path, [made(1, harm=LOST), made(2, harm=NONE)])
    (tmp_path / "conclusion.json").write_text('{"answer": "First. Second. Third.", "details": [], "figures": []}')
    kept = kept_in(tmp_path)
    pages = (page(result, kept).partition("<body>")[2], markdown.text(result, kept, [("deciding", "", "a.png")]))
    for text in pages:
        top, _, folded = text.partition("<details")
        order = [top.index(part) for part in ("First.", "Second.", "201 ms", "There was harm in 1 of 2", "deciding")]
        assert order == sorted(order)
        assert "Third." in folded and "Third." not in top and 'id="other"' not in top


def test_a_large_grid_shows_its_extremes_its_violation_and_its_harm(tmp_path: Path) -> None:
    special = {7: made(7, verdict="invalid"), 9: made(9, harm=LOST)}
    result = stored(tmp_path, [special.get(nodes) or made(nodes) for nodes in range(1, 102)])
    found = opening(result, "Take 1. It is fast.", None)
    shown = [row[0].text for row in found.scores.rows]
    assert len(shown) == 12 and {"1", "7", "9", "101"} <= set(shown) and "12 of 101 rows" in found.scores.note
    assert found.lead.endswith("violated: nodes 7 (1 of 1 trial). Take 1.") and found.rest == ("It is fast.",)


def test_a_long_table_is_stored_whole_and_shortened_without_losing_the_marked_rows(tmp_path: Path) -> None:
    result = stored(tmp_path, [made(1), made(2)])
    render(result, tmp_path / "first.html", Conclusion("Take it.", table=LONG))
    top, _, folded = render(tmp_path, tmp_path / "again.html").read_text().partition("<body>")[2].partition("<details")
    assert top.count('scope="row"') == 8 and "row 17 (current)" in top and "row 29" in top and "22 more rows" in top
    assert folded.count('scope="row"') == 30


def test_the_terminal_ends_with_two_sentences_and_the_table(tmp_path: Path) -> None:
    rest, lead, table, *_ = opening(stored(tmp_path, [made(1), made(2)]), "A. B. C.", None).text().split("\n\n")
    assert (rest, lead) == ("C.", "A. B.") and "201 ms" in table.splitlines()[-1]


@pytest.mark.parametrize(("metric", "title"), [("throughput_ops_s", "Throughput"), ("p99_s", "p99")])
def test_without_a_plot_of_its_own_a_sweep_opens_with_its_metric(tmp_path: Path, metric: str, title: str) -> None:
    cells = [made(1), msgspec.structs.replace(made(2), throughput_ops_s=5.0, latency_s=Latency(p99=1.0))]
    cells = [msgspec.structs.replace(each, unavailable_s=0.0) for each in cells]  # or a closed loop's p99 ranks nothing
    assert general_panels(stored(tmp_path, cells, metric=metric), curves=True)[0].title.startswith(title)


def test_a_sweep_without_finished_trials_has_no_table(tmp_path: Path) -> None:
    assert "<table" not in page(stored(tmp_path, []), Kept("", (), ())).partition("<details")[0]


def test_an_answer_is_listed_served_and_rendered_again(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    folder = tmp_path / "runs" / "ttl-1"
    folder.mkdir(parents=True)
    stored(folder / "trials-1", [made()])
    answer = Answer(question="ttl", title="Which TTL?", recommendation="Take 30 s.", table=LONG)
    (folder / "answer.json").write_bytes(msgspec.json.encode(answer))
    (folder / "plot.svg").write_text(SVG)
    assert [(each.kind, each.answer) for each in index.entries(folder.parent)] == [("answer", "Take 30 s.")]
    assert "ttl-1  answer" in CliRunner().invoke(main, ["list", "runs"]).stdout
    assert SVG.encode() in Site(folder.parent, load).report("ttl-1")
    assert CliRunner().invoke(main, ["report", "latest"]).exit_code == 0
    assert SVG in (folder / "report.html").read_text()
    (folder / "plot.svg").write_bytes(b"\xff my notes")
    refused = CliRunner().invoke(main, ["report", "ttl-1"])
    assert refused.exit_code == 2 and "plot.svg is not a plot" in refused.stderr
