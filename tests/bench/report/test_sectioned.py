"""``bench report A B C``: a section for each run that cannot be joined, below one summary."""

import re
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner, Result

import bench
from bench.cli import main
from bench.report.render import kept_in
from bench.report.stored_markup import own_page
from bench.report.templates import paragraphs
from bench.sweep import RunFolder, SweepResult
from bench.systems.registry import description_of

from ...browser import Page, browsing, chromium
from .test_browser import clean
from .test_trial_pages import VOID, made, stored, text_of

needs_browser = pytest.mark.skipif(chromium() is None, reason="there is no Chromium here (apt-get install chromium)")
SHORT = {"rate": 50, "duration": 1.5, "fault": "pause leader at 300ms for 200ms"}
WANT = "no needless elections, then p99"
LOOSE_ENDS = """(() => {
  const ids = [...document.querySelectorAll("[id]")].map((each) => each.id), loose = [];
  // The tools of a single trial's metrics are only a download, and name no table.
  for (const element of document.querySelectorAll(".run > :not(.run-title) :not([data-for$=-keys])")) {
    for (const { name, value } of element.attributes) {
      const reference = name == "data-for" ? /(.+)/ : name.endsWith("href") ? /^#(.*)/ : /url\\(#(.+?)\\)/;
      const [, id] = value.match(reference) ?? [];
      if (id !== undefined && document.getElementById(id)?.closest(".run") !== element.closest(".run")) loose.push(id);
    }
  }
  return [ids.filter((id, at) => ids.indexOf(id) !== at), loose];
})()"""
"""The ids that occur twice, and the references that lead nowhere or into another section."""


def report(*words: object) -> Result:
    return CliRunner().invoke(main, ["report", *map(str, words)])


def visible(tab: Page, selector: str) -> list[str]:
    found = f"[...document.querySelectorAll('{selector}')].filter((each) => each.checkVisibility())"
    return list(tab.run(f"{found}.map((each) => each.id)"))


@pytest.fixture(name="tab")
def fixture_tab() -> Iterator[Page]:
    with browsing() as browser:
        yield browser.page()


@pytest.fixture(scope="module", name="runs")
def fixture_runs(tmp_path_factory: pytest.TempPathFactory) -> list[Path]:
    """Two sweeps of the same trials with different goals, and a study. All have the same anchors and plots."""
    root, timeouts = tmp_path_factory.mktemp("runs"), {"election_timeout_s": ["50ms", "400ms"]}
    for name, want in (("grid", WANT), ("strict", "p99 <= 1us")):
        bench.run_sweep("raft", timeouts, runtime="sim", seeds=3, jobs=1, want=want, out=root / name, **SHORT)
    small = {"runtime": "sim", "jobs": 1, "seeds": 1, "confirm": 3, "invariants": False}
    bench.run_study("raft", timeouts, want=WANT, out=root / "study", **small, **SHORT)
    return [root / name for name in ("grid", "study", "strict")]


@pytest.fixture(scope="module", name="written")
def fixture_written(runs: list[Path]) -> tuple[Path, Result]:
    out = runs[0].parent / "three.html"
    return out, report(*runs, "--out", out, "--markdown")


def test_the_page_the_terminal_and_the_markdown_begin_with_each_runs_own_answer(
    runs: list[Path], written: tuple[Path, Result]
) -> None:
    out, done = written
    html = own_page(out.read_text())
    assert html is not None
    summary = text_of(html[html.index('<nav id="summary"') : html.index('<section class="run"')])
    answers = [paragraphs(kept_in(each).opening(SweepResult.load(each)).lead)[0] for each in runs]
    assert len(set(answers)) == 3
    markdown = out.with_suffix(".md").read_text().partition("\n## ")[0].replace("\\", "").replace("&lt;", "<")
    for text in (summary, " ".join(done.stdout.split()), markdown):
        places = [text.index(each) for each in answers]
        assert places == sorted(places)
    assert done.exit_code == 4, "no setting meets the goal of the last sweep"


def test_each_section_of_the_markdown_has_its_own_plots(written: tuple[Path, Result]) -> None:
    out, _ = written
    plots = re.findall(r"\]\((figures/.+?)\)", out.with_suffix(".md").read_text())
    assert {Path(each).parent.name for each in plots} == {"section-1", "section-2", "section-3"}
    assert len(set(plots)) == len(plots) and all((out.parent / each).is_file() for each in plots)


@pytest.mark.parametrize(("changes", "code"), [({}, 0), (VOID, 3), ({"verdict": "invalid"}, 1)])
def test_the_exit_code_is_the_worst_of_all(
    changes: dict[str, str], code: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    stored(tmp_path / "a", [made(3, 1)])
    stored(tmp_path / "b", [made(3, 1, "ray", **changes)])
    done = report("a", "b", "a")
    assert (done.exit_code, done.stdout.splitlines()[-1]) == (code, "runs/a+b.html")
    assert Path("runs/a+b.html").read_text().count('<section class="run"') == 2


def test_an_unfinished_run_leaves_the_exit_code_open(tmp_path: Path) -> None:
    stored(tmp_path / "a", [made(3, 1)])
    described = stored(tmp_path / "b", [made(3, 1, "ray")]).description
    RunFolder(tmp_path / "b").describe(msgspec.structs.replace(described, finished=False))
    assert report(tmp_path / "a", tmp_path / "b", "--out", tmp_path / "both.html").exit_code == 3


def test_a_trial_is_found_in_any_section(runs: list[Path], tmp_path: Path) -> None:
    grid, study, strict = runs
    key, out = SweepResult.load(study).rows[-1].key, tmp_path / "trial.html"
    assert report(grid, study, "--trial", key, "--out", out).exit_code == 0
    assert key[:8] in out.read_text()
    assert report(grid, strict, "--trial", SweepResult.load(grid).rows[0].key, "--out", out).exit_code == 2


@needs_browser
@pytest.mark.external
def test_links_and_controls_stay_within_their_section(written: tuple[Path, Result], tab: Page) -> None:
    clean(tab, written[0])
    tab.look()
    tab.open(written[0].as_uri())
    assert tab.run(LOOSE_ENDS) == [[], []]
    tab.click("#s3 .scores tbody a")
    assert (visible(tab, ".run, #summary, .overview"), len(visible(tab, "#s3 .page.cell"))) == (["s3"], 1)
    tab.click("#s3 .page:target tbody a")
    assert len(visible(tab, "#s3 .page.trial")) == len(visible(tab, ".page")) == 1
    tab.click("#s3 .page:target .steps a")
    assert (tab.run("location.hash"), visible(tab, ".run, #summary")) == ("#s3", ["summary", "s1", "s2", "s3"])
    tab.open(f"{written[0].as_uri()}#s3-results")
    tab.until("document.getElementById('s3-results').checkVisibility()")
    tab.click("#s3-table-cells th button")
    assert tab.run("[...document.querySelectorAll('[aria-sort]')].map((e) => e.closest('.run').id)") == ["s3"]
    assert tab.seen.complaints == []


@needs_browser
@pytest.mark.external
def test_on_paper_each_section_begins_a_page_and_nothing_is_folded_or_cut_off(
    written: tuple[Path, Result], tab: Page
) -> None:
    width = round((297 - 2 * 12) / 25.4 * 96)  # A4 in landscape, within its margins
    tab.look(width=width, medium="print")
    tab.open(written[0].as_uri())
    assert tab.run("[...document.querySelectorAll('.run')].map((e) => getComputedStyle(e).breakBefore)") == ["page"] * 3
    assert visible(tab, "[id$=-provenance]") == ["s1-provenance", "s2-provenance", "s3-provenance"]
    assert visible(tab, ".page") == []
    assert tab.run("document.documentElement.scrollWidth") <= width


@needs_browser
@pytest.mark.external
@pytest.mark.live
def test_live_trials_and_a_real_server_beside_a_simulated_grid(runs: list[Path], tmp_path: Path, tab: Page) -> None:
    if reason := description_of("etcd").missing():
        pytest.skip(reason)
    live = {"rate": 50, "duration": 1.5, "floor": False}
    bench.run_sweep("raft", {"nodes": [1, 3]}, seeds=1, out=tmp_path / "actors", **live)
    bench.run_sweep("etcd", seeds=1, nodes=1, out=tmp_path / "etcd", **live)
    out = tmp_path / "all.html"
    assert report(runs[0], tmp_path / "actors", tmp_path / "etcd", "--out", out).exit_code in (0, 3)
    clean(tab, out)
    tab.look()
    tab.open(out.as_uri())
    assert tab.run(LOOSE_ENDS) == [[], []]
    counts = tab.run("[...document.querySelectorAll('#summary .badges > :first-child')].map((e) => e.textContent)")
    assert counts == ["6 simulated trials", "2 live trials", "1 live trial"]
    tab.click("#s2 .scores tbody a")
    tab.click("#s2 .page:target tbody a")
    assert len(visible(tab, "#s2 .page.trial")) == len(visible(tab, ".page")) == 1
