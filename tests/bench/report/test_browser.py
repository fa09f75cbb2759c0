"""Every page in a real browser: nothing logged, nothing loaded, nothing wider than a phone, and its controls work."""

import csv
import io
import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import msgspec
import pytest

from bench.compare.page import of_folders
from bench.report import render
from bench.report.pages.serving import Server
from bench.report.pages.site import Site
from bench.report.sources import load
from bench.report.trials.cells import SMALL_SWEEP, cells_of
from bench.results.answer import Choice, Comparison, words
from bench.spec.command import command_of
from bench.sweep import RunFolder
from bench.trial import Result
from tests.seeds import catching_seed

from ...browser import Browser, Page, browsing, chromium
from .test_render import conclusion, description, rows
from .test_trial_pages import made, stored

pytestmark = [
    pytest.mark.external,
    pytest.mark.skipif(chromium() is None, reason="there is no Chromium here (apt-get install chromium)"),
]
PHONE = 390
SIDEWAYS = """[...document.querySelectorAll('body *')].filter(e => e.scrollWidth > e.clientWidth + 1
  && ['auto', 'scroll'].includes(getComputedStyle(e).overflowX)).map(e => e.className)"""
SMALLEST_TEXT = """Math.min(99, ...[...document.querySelectorAll('svg text')].filter(e => e.getClientRects().length)
  .map(e => parseFloat(getComputedStyle(e).fontSize) * e.ownerSVGElement.getScreenCTM().a))"""


@pytest.fixture(scope="module", name="browser")
def fixture_browser() -> Iterator[Browser]:
    with browsing() as browser:
        yield browser


@pytest.fixture(name="tab")
def fixture_tab(browser: Browser) -> Page:
    return browser.page()


@pytest.fixture(scope="module", name="caught")
def fixture_caught() -> Result:
    """A real mutant's violation."""
    from bench.run import run_trial
    from bench.trial.torture import torture

    return run_trial(torture("raft", catching_seed("raft", "half-is-a-majority"), "half-is-a-majority"))[0]


@pytest.fixture(scope="module", name="sweep_page")
def fixture_sweep_page(tmp_path_factory: pytest.TempPathFactory, caught: Result) -> Path:
    """A report of a sweep, with everything in it that can go wrong, and a violation that can be replayed."""
    files = RunFolder(tmp_path_factory.mktemp("run") / "sweep")
    files.create()
    files.describe(description())
    made = rows()
    made.append(msgspec.structs.replace(made[0], key="caught", finished=99.0, result=caught))
    files.append(made)
    return render(files.path, files.path / "report.html", conclusion())


@pytest.fixture(scope="module", name="trial_page")
def fixture_trial_page(tmp_path_factory: pytest.TempPathFactory, caught: Result) -> Path:
    folder = tmp_path_factory.mktemp("run") / "trial"
    folder.mkdir()
    (folder / "result.json").write_bytes(msgspec.json.encode(caught))
    return render(folder, folder / "report.html", again=command_of)


def clean(tab: Page, file: Path, fragment: str = "") -> None:
    """Open a page in both schemes, on a phone and on paper; it must be silent, alone, and fit."""
    address = file.as_uri()
    for width, dark, medium in ((1280, False, "screen"), (1280, True, "screen"), (PHONE, False, "screen"),
                                (1000, False, "print")):  # fmt: skip
        tab.look(width=width, dark=dark, medium=medium)
        tab.open("about:blank")
        tab.open(address + fragment)
        assert tab.seen.complaints == []
        asked = [each for each in tab.seen.requests if not each.startswith("data:")]
        assert [each.partition("#")[0] for each in asked] == [address]
        if medium == "screen":
            assert tab.run("document.documentElement.scrollWidth") <= width
        if width == PHONE:
            assert set(tab.run(SIDEWAYS)) <= {"diagram", "picture", "picture wide"}, "a table scrolls sideways"
            assert tab.run(SMALLEST_TEXT) >= 8, "a drawing was scaled down too far"


@contextmanager
def serving(root: Path) -> Iterator[Server]:
    with Server(Site(root, load, command_of, of_folders), 0) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05})
        thread.start()
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()


def colours(tab: Page) -> list[str]:
    return [str(each) for each in tab.run("""(() => {
      const style = getComputedStyle(document.body);
      return [style.backgroundColor, style.color];
    })()""")]  # fmt: skip


def test_the_report_of_a_sweep(tab: Page, sweep_page: Path) -> None:
    clean(tab, sweep_page)
    clean(tab, sweep_page, "#violation-2")


def test_a_row_leads_to_its_trials_and_their_pages(tab: Page, sweep_page: Path) -> None:
    tab.look()
    tab.open("about:blank")
    tab.open(sweep_page.as_uri() + "#results")
    tab.click("#table-cells a[href^='#cell-']")
    tab.until("location.hash.startsWith('#cell-')")
    cell = tab.run("location.hash")
    assert tab.run(f"document.querySelectorAll('{cell} tbody tr:not(:has(a))').length") == 0
    tab.click(f"{cell} tbody a")
    tab.until("document.querySelector('.trial:target svg')?.checkVisibility()")
    for fragment in (tab.run("location.hash"), cell):
        clean(tab, sweep_page, fragment)


def test_a_trial_without_a_page_has_a_command_in_a_file_and_a_link_when_served(tab: Page, tmp_path: Path) -> None:
    sweep = stored(tmp_path / "large", [made(nodes, seed, "ray") for nodes in (3, 5) for seed in range(SMALL_SWEEP)])
    cell = f"#{cells_of(sweep)[0].anchor}"
    last = f"{cell} tbody tr:last-child td"
    tab.look()
    tab.open(render(sweep, sweep.folder / "report.html").as_uri() + cell)
    tab.click(last)
    key = tab.run(f"document.querySelector('{last}').textContent")
    assert tab.run(f"document.querySelector('{cell} .command code').textContent").endswith(f"--trial {key}")
    with serving(tmp_path) as server:
        tab.open(server.address("large/") + cell)
        tab.follow(f"{last} a")
        assert f"trial {key}" in tab.run("document.querySelector('.eyebrow').textContent")
        assert tab.seen.complaints == []


def test_the_filter_of_runs_still_applies_after_back(tab: Page, trial_page: Path, tmp_path: Path) -> None:
    shutil.copytree(trial_page.parent, tmp_path / "trial")
    stored(tmp_path / "sweep", [made(3, 1), made(5, 1)])
    shown = "[...document.querySelectorAll('.runs tbody tr')].filter(row => !row.hidden).length"
    with serving(tmp_path) as server:
        tab.look()
        tab.open(server.address())
        tab.type("#find input", "half-is-a-majority")
        tab.run("addEventListener('unload', () => {})")  # keeps the page out of the browser's cache of live pages
        tab.follow(".runs tr:not([hidden]) .what a")
        tab.back()
        tab.until("document.querySelector('#find input')?.value && document.readyState == 'complete'")
        assert tab.run(shown) == 1


def test_the_cards_of_a_phone_are_sorted_by_a_menu(tab: Page, sweep_page: Path) -> None:
    tab.look(width=PHONE)
    tab.open("about:blank")
    tab.open(sweep_page.as_uri() + "#results")
    tab.until("document.querySelector('#results .sorting').checkVisibility()")
    assert not tab.run("document.querySelector('.by-heading').checkVisibility()")
    assert tab.run("(box => box.scrollHeight - box.clientHeight)(document.querySelector('#results .scroll'))") == 0
    for way, descending in (("↓", True), ("↑", False)):
        nodes = tab.run(f"""(menu => {{
          menu.value = 'nodes {way}';
          menu.dispatchEvent(new Event('input'));
          return [...document.querySelectorAll('#table-cells tbody tr')].map(row => Number(row.cells[0].dataset.v));
        }})(document.querySelector('#results .sorting select'))""")
        assert len(set(nodes)) > 1 and nodes == sorted(nodes, reverse=descending)


def test_every_plot_is_saved_as_an_svg_that_needs_no_page(tab: Page, sweep_page: Path) -> None:
    tab.open(sweep_page.as_uri())
    saved = tab.run("""[...document.querySelectorAll('figure a.save')].map(link => {
      link.addEventListener('click', event => event.preventDefault());
      link.click();
      return decodeURIComponent(link.href.slice(link.href.indexOf(',') + 1));
    })""")
    assert len(saved) == tab.run("document.querySelectorAll('figure svg').length") > 2
    for svg in saved:
        assert ElementTree.fromstring(svg).tag == "{http://www.w3.org/2000/svg}svg"
        assert "var(--" not in svg and "currentColor" not in svg


def test_the_report_of_a_trial(tab: Page, trial_page: Path) -> None:
    clean(tab, trial_page)
    clean(tab, trial_page, "#violation-1")


def test_no_line_breaks_within_an_option_or_before_a_unit(tab: Page, sweep_page: Path) -> None:
    answer = "Choose " + "--heartbeat-interval=20 for 1.52 s, " * 9
    file = render(sweep_page.parent, sweep_page.with_name("options.html"), replace(conclusion(), answer=answer))
    tab.look(width=PHONE)
    tab.open(file.as_uri())
    assert answer.strip() in tab.run("document.querySelector('.answer').textContent")
    whole = tab.run("""[...document.querySelectorAll('.answer .whole')]
      .filter(each => each.offsetHeight < 40 && each.getClientRects().length == 1).map(each => each.textContent)""")
    assert whole.count("--heartbeat-interval=20") == whole.count("1.52 s,") == 9


def test_the_first_screen_holds_the_plot_however_long_the_answer_and_the_table(tab: Page, sweep_page: Path) -> None:
    table = Comparison(("loss",), tuple(Choice(f"setting {at}", (words("none"),)) for at in range(60)))
    wordy = replace(conclusion(), answer="This is one of many sentences in a long answer. " * 40, table=table)
    tab.look(width=1280, height=800)
    tab.open(render(sweep_page.parent, sweep_page.with_name("wordy.html"), wordy).as_uri())
    for part in (".decision table", ".decision svg", ".decision a[href='#violation-1']"):
        assert 0 < tab.run(f'document.querySelector("{part}").getBoundingClientRect().bottom') <= 800


def test_a_link_opens_a_folded_part_and_paper_shows_all_of_them(tab: Page, sweep_page: Path) -> None:
    visible = "document.querySelector('#flagged p').checkVisibility()"
    for medium, fragment, shown in (("screen", "", False), ("screen", "#flagged", True), ("print", "", True)):
        tab.look(medium=medium)
        tab.open("about:blank")
        tab.open(sweep_page.as_uri() + fragment)
        assert tab.run(visible) is shown


def test_dark_is_dark_and_paper_is_white(tab: Page, sweep_page: Path) -> None:
    def brightness(text: str) -> int:
        return sum(int(part) for part in text[text.index("(") + 1 : -1].split(",")[:3])

    seen = {}
    for name, dark, medium in (("light", False, "screen"), ("dark", True, "screen"), ("paper", True, "print")):
        tab.look(dark=dark, medium=medium)
        tab.open(sweep_page.as_uri())
        paper, ink = map(brightness, colours(tab))
        seen[name] = paper > ink
    assert seen == {"light": True, "dark": False, "paper": True}


def test_a_table_is_sorted_by_its_headings(tab: Page, sweep_page: Path) -> None:
    tab.look()
    tab.open(sweep_page.as_uri())
    column = tab.run("[...document.querySelectorAll('#table-cells th')].map(h => h.textContent)").index("outage")
    values = (
        f"[...document.querySelectorAll('#table-cells tbody tr')]"
        f".map(r => r.cells[{column}].dataset.v).filter(v => v !== '').map(Number)"
    )
    press = f"document.querySelectorAll('#table-cells th button')[{column}].click()"
    tab.run(press)
    up = tab.run(values)
    tab.run(press)
    down = tab.run(values)
    assert len(up) > 2
    assert up == sorted(up)
    assert down == sorted(up, reverse=True)


SHOWN = "[...document.querySelectorAll('#table-cells tbody tr')].filter(r => r.offsetHeight > 0).length"


def test_a_table_is_filtered_by_choice_and_by_words(tab: Page, sweep_page: Path) -> None:
    tab.look()
    tab.open("about:blank")
    tab.open(sweep_page.as_uri() + "#results")
    every = tab.run(SHOWN)

    def choose(number: int, value: str) -> None:
        tab.run(f"""(() => {{
          const select = document.querySelectorAll('[data-for=table-cells] select')[{number}];
          select.value = {value!r};
          select.dispatchEvent(new Event('input'));
        }})()""")

    labels = "document.querySelectorAll('[data-for=table-cells] label')"
    assert tab.run(f"[...{labels}].map(l => l.firstChild.data.trim())") == [
        "nodes",
        "rtt",
        "world",
        "failures survived",
    ]
    choose(0, "3")
    three = tab.run(SHOWN)
    assert 0 < three < every
    choose(2, "live")
    live = tab.run(SHOWN)
    assert 0 < live < three
    assert tab.run("document.querySelector('[data-for=table-cells] output').textContent") == f"{live} of {every} rows"
    choose(0, "")
    choose(2, "")
    tab.run("""(() => {
      const words = document.querySelector('[data-for=table-cells] input');
      words.value = 'LIVE 5';
      words.dispatchEvent(new Event('input'));
    })()""")
    assert 0 < tab.run(SHOWN) < every
    texts = tab.run(SHOWN.removesuffix(".length") + ".map(r => r.textContent)")
    assert all("live" in each and "5" in each for each in texts)


def test_what_is_saved_is_csv_with_every_trial(tab: Page, sweep_page: Path) -> None:
    tab.look()
    tab.open(sweep_page.as_uri())
    saved = {
        name: tab.run(f"fetch(document.querySelector('a[download=\"{name}\"]').href).then(r => r.text())")
        for name in ("trials.csv", "cells.csv")
    }
    trials = list(csv.DictReader(io.StringIO(saved["trials.csv"])))
    assert len(trials) == len(rows()) + 1
    assert {each["runtime"] for each in trials} == {"sim", "ray"}
    assert sum(each["verdict"] == "invalid" for each in trials) == 2
    cells = list(csv.DictReader(io.StringIO(saved["cells.csv"])))
    first = cells[0]
    assert (first["nodes"], first["rtt_s"], first["world"]) == ("3", "0.001", "simulated")
    assert (
        float(first["unavailable_s_low"]) <= float(first["unavailable_s_median"]) <= float(first["unavailable_s_high"])
    )


def test_a_violation_is_a_page_whose_diagram_tells_what_is_under_the_pointer(
    tab: Page, trial_page: Path, caught: Result
) -> None:
    tab.look(height=4000)
    tab.open(trial_page.as_uri())
    assert tab.run("document.querySelector('#violation-1').offsetHeight") == 0
    tab.run("document.querySelector('a[href=\"#violation-1\"]').click()")
    assert tab.run("document.querySelector('#whole').offsetHeight") == 0
    page = str(tab.run("document.querySelector('#violation-1').innerText"))
    assert caught.violations[0].reason in page
    assert f"bench replay {trial_page.parent}" in page
    assert f"bench run raft --torture --mutant half-is-a-majority --seed {caught.seed}" in page
    place = tab.run("""(() => {
      const middle = (each) => {
        const box = each.getBoundingClientRect();
        return [box.x + box.width / 2, box.y + box.height / 2];
      };
      // a message whose middle no mark of a server lies over
      const line = [...document.querySelectorAll('#violation-1 svg line')].find(
        (each) => each.querySelector('title')?.textContent.includes('→')
          && document.elementFromPoint(...middle(each)) === each);
      return [...middle(line), line.querySelector('title').textContent];
    })()""")
    tab.call("Input.dispatchMouseEvent", type="mouseMoved", x=place[0], y=place[1])
    box = "(() => { const b = document.getElementById('contents-of'); return b.hidden ? '' : b.textContent })()"
    told = str(tab.run(box))
    assert "→" in told
    assert "ms" in told
    tab.run("document.querySelector('.steps a').click()")
    assert tab.run("document.querySelector('#violation-1').offsetHeight") == 0
    assert tab.run("document.querySelector('#whole').offsetHeight") > 0


def test_what_the_page_carries_replays(tab: Page, trial_page: Path, caught: Result, tmp_path: Path) -> None:
    from bench.results import single_runs
    from bench.run import run_trial

    tab.look()
    tab.open(trial_page.as_uri())
    file = tmp_path / "carried.json"
    link = "document.querySelector('#violation-1 a[download]')"
    file.write_text(str(tab.run(f"fetch({link}.href).then(r => r.text())")))
    recorded = single_runs.load(str(file))
    again, _ = run_trial(recorded.trial)
    assert again.trace_hash == caught.trace_hash
    assert again.violations[0].reason == caught.violations[0].reason


def test_print_holds_the_report_and_every_violation(tab: Page, sweep_page: Path, tmp_path: Path) -> None:
    tab.look(medium="print")
    tab.open(sweep_page.as_uri())
    shown = tab.run("[...document.querySelectorAll('.page:not(.trial, .cell)')].map(p => p.offsetHeight > 0)")
    assert shown == [True, True]
    tab.pdf(tmp_path / "report.pdf")
    assert (tmp_path / "report.pdf").read_bytes().startswith(b"%PDF")


def test_the_page_of_bench_check(tab: Page, tmp_path: Path) -> None:
    from bench.checkers.judging import Options, judge
    from bench.foreign.page import write_page
    from bench.foreign.readers import read

    from ..foreign.test_check import STALE, jsonl

    file = Path(jsonl(tmp_path / "stale.jsonl", STALE))
    recorded = read(file)
    verdicts = judge(recorded.history, "register", 20.0, Options(), format=recorded.format, path=file)
    clean(tab, write_page(tmp_path / "page.html", recorded, "register", verdicts, Options()))


def test_the_page_of_a_study(tab: Page, tmp_path: Path) -> None:
    from bench.results.result import SweepResult
    from bench.tune import TuneOptions, tune
    from bench.tune.run import write_report

    from ..tune import studies

    _, folder = tune(studies.study(candidates=8, confirm=4), TuneOptions(out=tmp_path, jobs=1, plain=True))
    page = write_report(SweepResult.load(folder))
    clean(tab, page)
    tab.look()
    tab.open(page.as_uri())
    assert "recommended" in tab.run("document.querySelector('.decision tbody tr').innerText")
    tab.open("about:blank")
    tab.open(page.as_uri() + "#tried")
    first = "document.querySelector('#tried tbody tr')"
    assert tab.run(f"{first}.innerText").split()[-1] == "recommended"
    assert tab.run(f"{first}.getBoundingClientRect().right") <= 1280


def test_the_index_and_what_is_served(tab: Page, sweep_page: Path, trial_page: Path, tmp_path: Path) -> None:
    from bench.report.pages.index import write

    root = tmp_path / "runs"
    for page in (sweep_page, trial_page):
        shutil.copytree(page.parent, root / page.parent.name)
    clean(tab, write(root))
    with serving(root) as server:
        tab.look()
        for path, part in (("", ""), ("sweep/", ""), ("trial/", "#violation-1")):
            tab.open("about:blank")
            tab.open(server.address(path) + part)
            assert tab.seen.complaints == []
            asked = [each for each in tab.seen.requests if not each.startswith("data:")]
            assert all(each.startswith(server.address().partition("?")[0]) for each in asked)
        assert tab.run("document.querySelector('#violation-1').offsetHeight > 0")
        tab.open(server.address("sweep/"))
        assert tab.run("document.querySelectorAll('[data-for=table-cells] select').length") == 4, "its script runs"
        tab.open(server.address())
        links = "[...document.querySelectorAll('.runs .what a')].map(a => a.getAttribute('href')).sort()"
        assert tab.run(links) == [
            "sweep/",
            "trial/",
        ]
        tab.run("""(() => {
          const form = document.getElementById('find');
          form.words.value = 'half-is-a-majority';
          form.dispatchEvent(new Event('input'));
        })()""")
        shown = "[...document.querySelectorAll('.runs tbody tr')].filter(row => row.offsetHeight > 0).length"
        assert tab.run(shown) == 1


@pytest.mark.long
def test_a_script_in_the_files_of_a_run_does_not_run(tab: Page, sweep_page: Path, tmp_path: Path) -> None:
    from bench.report.render import Kept

    evil = "<script>document.title = 'owned'</script>"
    root = tmp_path / "runs"
    shutil.copytree(sweep_page.parent, root / "sweep")
    kept = Kept("Yes.", (), (("t", "c", f"<svg onload=\"document.title = 'owned'\">{evil}</svg>"),))
    (root / "sweep" / "conclusion.json").write_bytes(msgspec.json.encode(kept))
    shutil.copytree(sweep_page.parent, root / "written")
    file = root / "written" / "report.html"
    file.write_text(file.read_text().replace("</main>", f"{evil}</main>"))
    with serving(root) as server:
        tab.look()
        for name in ("sweep", "written"):
            tab.open(server.address(f"{name}/"))
            assert tab.run("document.title") == "Which is <better>?"
            assert tab.run("document.documentElement.outerHTML.includes('owned')") is False
            assert tab.run("document.querySelectorAll('[data-for=table-cells] select').length") == 4


def test_a_wide_table_does_not_squeeze_its_plot(tab: Page, sweep_page: Path) -> None:
    tab.look(width=1280, height=800)
    tab.open(sweep_page.as_uri())
    width = tab.run("""(part => {
      part.classList.add('benchmark');
      part.firstElementChild.style.minWidth = `${part.clientWidth - 360}px`;
      return part.lastElementChild.clientWidth;
    })(document.querySelector('.decision'))""")
    assert width > 380
