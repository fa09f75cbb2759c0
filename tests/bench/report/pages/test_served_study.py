"""A study with more trials than its report has pages for, as ``bench serve`` shows it."""

import http.client
import re
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import bench
from bench.report.pages import index
from bench.report.pages.serving import Server
from bench.report.pages.site import Site
from bench.report.sources import load
from bench.report.tables.search import tried
from bench.report.trials.cells import SMALL_SWEEP, cells_of
from bench.report.trials.chart import chart_of
from bench.report.trials.findings import needless_changes
from bench.results.keys import KEY
from bench.results.result import SweepResult
from bench.spec.command import command_of
from tests.browser import browsing, chromium

type Get = Callable[[str], tuple[int, str]]


@pytest.fixture(scope="module")
def study(tmp_path_factory: pytest.TempPathFactory) -> SweepResult:
    """The pause deposes a leader whose timeout is short, and the crash deposes any."""
    run = bench.run_study(
        "raft",
        {"election_timeout_s": ("50ms", "300ms")},
        want="no needless elections, then outage",
        fault=["pause leader at 100ms for 120ms", "crash leader at 450ms"],
        rate=30,
        duration=1.2,
        warmup=0,
        invariants=False,
        candidates=20,
        seeds=6,
        confirm=4,
        runtime="sim",
        jobs=1,
        out=tmp_path_factory.mktemp("runs") / "study",
    )
    return SweepResult.load(run.folder)


@pytest.fixture(scope="module")
def get(study: SweepResult) -> Iterator[Get]:
    """Returns the status and the text of an address that is relative to the study's page."""
    with Server(Site(study.folder.parent, load, command_of), 0) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05})
        thread.start()

        def ask(address: str) -> tuple[int, str]:
            connection = http.client.HTTPConnection("127.0.0.1", server.server_address[1], timeout=60)
            path = "" if address == "../" else f"study/{address.removeprefix('./')}"
            connection.request("GET", f"/{server.token}/{path}")
            answer = connection.getresponse()
            text = answer.read().decode()
            connection.close()
            return answer.status, text

        yield ask
        server.shutdown()
        thread.join()


def links_in(html: str) -> list[str]:
    return [each for each in re.findall(r'<a [^>]*?href="([^"]*)"', html) if not each.startswith("data:")]


def test_every_link_leads_to_a_page(study: SweepResult, get: Get) -> None:
    status, html = get("./")
    # The page's script turns each key without a page in the report into a link.
    scripted = re.findall(rf"<tr><td>([0-9a-f]{{{KEY}}})</td>", html)
    embedded = re.findall(r'id="trial-(\w+)"', html)
    assert status == 200 and len(study.rows) > SMALL_SWEEP > len(embedded)
    assert sorted([*scripted, *embedded]) == sorted(row.key[:KEY] for row in study.rows)
    anchors = {"", *re.findall(r' id="([^"]+)"', html)}
    assert {each[1:] for each in links_in(html) if each.startswith("#")} <= anchors
    further = {each for each in links_in(html) if not each.startswith("#")}
    for key in scripted:
        status, page = get(f"trial-{key}.html")
        assert status == 200 and f"trial {key}" in page
        further.update(links_in(page))
    assert {each: get(each)[0] for each in further} == {"../": 200, "./": 200}


def test_each_dot_of_the_curve_leads_to_its_trials(study: SweepResult, get: Get) -> None:
    assert study.study is not None
    (curve,), lists = study.study.curves, {row.key: cell.anchor for cell in cells_of(study) for row in cell.rows}
    plot = next(each for each in re.findall(r"<svg .*?</svg>", get("./")[1], re.DOTALL) if "by election" in each)
    assert Counter(links_in(plot)) == Counter(f"#{lists[dot.key]}" for dot in curve.dots)


@pytest.mark.external
@pytest.mark.skipif(chromium() is None, reason="there is no Chromium here (apt-get install chromium)")
def test_a_click_on_a_dot_opens_its_list(study: SweepResult) -> None:
    with browsing() as browser:
        tab = browser.page()
        tab.look()
        tab.open((study.folder / "report.html").as_uri())
        tab.run("document.querySelector('.decision figure').focus()")  # which enlarges it
        tab.click("svg.figure a")
        tab.until("document.querySelector('.cell:target') !== null")


def test_a_setting_that_was_proposed_several_times_has_one_row(study: SweepResult) -> None:
    assert study.study is not None
    counts = [row[-2] for row in tried(study, study.study).rows]
    assert len({each.link for each in counts}) == len(counts) < len(study.study.tried)
    assert sum(int(each.text) for each in counts) == len(study.rows)


def test_the_trials_of_a_cell_are_in_the_order_of_the_values_that_they_show(study: SweepResult) -> None:
    for cell in cells_of(study):
        readings = (cell.ranking[0].read(each.row.result) for each in cell.trials if not each.flags)
        shown = [each.value for each in readings if each and not each.at_most]
        assert shown == sorted(shown, reverse=True)


def test_a_trial_names_its_needless_election_and_labels_its_faults(study: SweepResult) -> None:
    trials = [row.result for row in study.rows]
    assert [len(needless_changes(each)) for each in trials] == [each.metrics["needless_elections"] for each in trials]
    trial = next(each for each in trials if each.metrics["needless_elections"] == 1)
    chart = chart_of(trial)
    assert chart is not None and 0.1 < needless_changes(trial)[0].at_s < 0.45
    assert [each.label.split()[0] for each in chart.faults] == ["pause", "crash"]
    assert ["needless" in each.label for each in chart.leaders] == [False, True, False]


def test_the_list_of_runs_counts_its_trials_and_has_its_command(study: SweepResult) -> None:
    entry = index.entry(Path(study.folder))
    assert (entry.size, entry.kind) == (f"{len(study.rows)} trials", "study, simulated")
    assert entry.inputs.startswith("raft election_timeout_s=50ms..300ms")
