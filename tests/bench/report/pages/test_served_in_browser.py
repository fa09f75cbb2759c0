"""``bench serve`` in a real browser: finding and comparing runs, and pages that follow a run."""

import os
import shlex
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from bench.checkers.harm import Harm
from bench.cli import main
from bench.report.pages import progress
from bench.report.render import write_page
from bench.report.sources import load
from bench.results.running import RunningTrial, State, StateFile
from bench.systems.registry import description_of
from bench.trial import Trial
from tests.browser import Page, browsing, chromium

from ...advisor.serve.served import until
from ...sweep.fake import result
from ..test_browser import PHONE, clean, serving
from .stored_runs import rows_of, sweep_of
from .test_progress import SAMPLES

pytestmark = [
    pytest.mark.external,
    pytest.mark.skipif(chromium() is None, reason="there is no Chromium here (apt-get install chromium)"),
]
RUNS = Path("runs")
STATUS = "document.getElementById('progress')?.dataset.status"


@pytest.fixture(name="tab")
def fixture_tab(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Page]:
    monkeypatch.chdir(tmp_path)
    RUNS.mkdir()
    with browsing() as browser:
        tab = browser.page()
        tab.look(height=600)
        yield tab


def texts(tab: Page, selector: str) -> list[str]:
    return list(tab.run(f'[...document.querySelectorAll("{selector}")].map(each => each.innerText.trim())'))


def listed(tab: Page) -> list[str]:
    return list(tab.run("[...document.querySelectorAll('.runs tbody tr:not([hidden])')].map(row => row.dataset.name)"))


def compare(tab: Page, *names: str) -> None:
    for name in names:
        assert not tab.run("document.getElementById('compare').checkVisibility()")
        tab.click(f"[data-name={name}] input")
    tab.follow("#compare")


@pytest.mark.parametrize("width", [PHONE, 1280])
def test_two_ticked_runs_are_compared(tab: Page, width: int) -> None:
    sweep_of(RUNS / "a", rows_of(range(1, 10)))
    sweep_of(RUNS / "b", rows_of(range(1, 10), slower=1.25, fsync=2_000_000))
    sweep_of(RUNS / "c", rows_of(range(1, 10)), machine="other")
    tab.look(width=width)
    with serving(RUNS) as server:
        tab.open(server.address())
        compare(tab, "b", "a")
        assert (texts(tab, ".answer .word"), texts(tab, "tr.invalid .change")) == (["REGRESSION"], ["+25.0%"])
        assert texts(tab, "#differences .condition > *") == ["fsync", "none", "2ms"]
        assert {"before", "after"} <= set(tab.run("[...document.querySelectorAll('svg text')].map(e => e.textContent)"))
        tab.follow(".eyebrow a[href^=compare]")
        assert "-20.0%" in texts(tab, "td.change") and not texts(tab, "tr.invalid")
        tab.follow(".eyebrow a")
        compare(tab, "a", "c")
        assert "CPU other" in texts(tab, "#reason")[0]
        tab.follow("#force")
        assert texts(tab, ".answer .word") == ["NO DIFFERENCE"]
        assert (tab.seen.complaints, tab.run("document.documentElement.scrollWidth")) == ([], width)


def test_the_files_of_compare_and_report_stand_alone_and_are_listed(tab: Page) -> None:
    sweep_of(RUNS / "a", rows_of(range(1, 10)))
    sweep_of(RUNS / "b", rows_of(range(1, 10), slower=1.25, fsync=2_000_000))
    assert [CliRunner().invoke(main, [verb, "runs/a", "runs/b"]).exit_code for verb in ("compare", "report")] == [4, 0]
    clean(tab, (RUNS / "a-vs-b.html").resolve())
    (RUNS / "stranger.html").write_text("<title>not signed</title>")
    with serving(RUNS) as server:
        tab.look()
        tab.open(server.address())
        assert sorted(listed(tab)) == ["a", "a+b.html", "a-vs-b.html", "b"]
        for name in ("a+b.html", "a-vs-b.html"):
            tab.follow(f"[data-name='{name}'] a")
            assert texts(tab, ".answer") and texts(tab, "figure a.save"), "its script runs"
            tab.follow(".eyebrow a")
        assert tab.seen.complaints == []
        tab.open(server.address("stranger.html"))
        assert texts(tab, "h1") == ["404 Not Found"]


def test_a_page_that_an_earlier_release_signed_keeps_its_script(tab: Page) -> None:
    write_page("<title>old</title><script>document.title = 'ran'</script>", RUNS / "a+b.html")
    with serving(RUNS) as server:
        tab.open(server.address("a+b.html"))
        assert tab.run("document.title") == "ran"


def test_a_refusal_leads_to_the_start_page(tab: Page) -> None:
    with serving(RUNS) as server:
        for page in ("no/such/run/", "compare?before=gone&after=too&"):
            tab.open(server.address(page).replace("&?", "&"))
            tab.follow("main a")
            assert texts(tab, "h1") == ["All runs"]
        tab.open(server.address().replace(server.token, "stale"))
        assert server.token not in tab.run("document.documentElement.outerHTML")
        tab.type("[name=token]", server.token)
        tab.follow("[type=submit]")
        assert texts(tab, "h1") == ["All runs"]


def test_the_list_finds_what_was_typed(tab: Page) -> None:
    typed = 'bench sweep raft --latency "lognormal(20ms,0.5)" --fsync 2ms'
    stored = "bench sweep raft --latency 'lognormal(20ms, 0.5)' --fsync 0.002"
    sweep_of(RUNS / "a", rows_of(range(1, 3)), typed, command=stored)
    sweep_of(RUNS / "b", rows_of(range(1, 3)), "bench sweep raft --latency 2ms --fsync 8ms")
    (RUNS / "harmful").mkdir()
    harmful = result(Trial(protocol="raft"), harm={"lost_writes": Harm(count=1, of=9)})
    (RUNS / "harmful" / "result.json").write_bytes(msgspec.json.encode(harmful))
    with serving(RUNS) as server:
        tab.open(server.address())
        assert texts(tab, "[data-name=a] code") == ["raft --latency 'lognormal(20ms,0.5)' --fsync 2ms"]
        for words in (typed, stored, "lognormal(20ms,0.5)", "--fsync 2ms", "--fsync=2ms"):
            tab.type("#find input", words)
            assert listed(tab) == ["a"], words
        tab.type("#find input", " ")
        tab.run(
            "{ const form = document.forms.find; form.word.value = 'valid'; form.dispatchEvent(new Event('input')) }"
        )
        assert sorted(listed(tab)) == ["a", "b", "harmful"]


def test_a_phone_shows_harm_in_lines_and_enlarges_a_plot_that_is_tapped(tab: Page) -> None:
    (RUNS / "a").mkdir()
    harm = Harm(count=1, of=9, example="an acknowledged write of k1 was missing from the final read " * 3)
    (RUNS / "a" / "result.json").write_bytes(
        msgspec.json.encode(result(Trial(protocol="raft"), harm={"lost_writes": harm}))
    )
    with serving(RUNS) as server:
        tab.open(server.address("a/"))
        for width in (100, PHONE):  # a table that was once too wide stays a list of cards
            tab.look(width=width)
            tab.run("dispatchEvent(new Event('resize'))")
        assert tab.run("document.querySelector('.harms tbody tr').offsetHeight") < 160
        assert tab.run("getComputedStyle(document.querySelector('.harms .remark'), '::before').content") == "none"
        plot_width = "document.querySelector('svg.figure').getBoundingClientRect().width"
        assert tab.run(plot_width) == pytest.approx(PHONE, abs=10)
        tab.click("svg.figure")
        assert tab.run(plot_width) > 1.5 * PHONE and tab.run("document.documentElement.scrollWidth") == PHONE


def test_a_page_follows_its_run_and_keeps_the_place_of_its_reader(tab: Page, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(progress, "SHORTEST_PAUSE_S", 0.0)
    monkeypatch.setattr(progress, "REPORT_SHARE", 100.0)
    files = sweep_of(RUNS / "a", [], finished=False, resume="bench sweep raft")
    states = [State(total=9)]
    place = "[[...document.querySelectorAll('details[open] > section')].map(each => each.id), "
    place += "Math.round(document.getElementById('provenance').getBoundingClientRect().top)]"

    def report_has(trials: int) -> None:
        tab.until(
            f"document.readyState === 'complete' && /^{trials} /.test(document.querySelector('.badges')?.innerText)"
        )

    def finish(seeds: range, *running: RunningTrial) -> None:
        files.append(rows_of(seeds))
        states.append(State(done=seeds[-1], total=9, left_s=30, trials=running))

    with serving(RUNS) as server, StateFile(files.path, lambda: states[-1]) as file:
        tab.open(server.address("a/"))
        assert (texts(tab, ".count"), texts(tab, ".answer")) == (["0 of 9 trials"], [])
        finish(range(1, 4))
        report_has(3)
        assert "3 of 9 trials" in texts(tab, "#provisional")[0]
        tab.click("details:has(#numbers) > summary")
        tab.click("details:has(#what-ran) > summary")
        tab.run("scrollBy(0, 40); window.sameDocument = true")
        before = tab.run(place)
        assert before[0] == ["numbers", "what-ran"] and tab.run("scrollY") > 200

        states.append(State(done=3, total=9, trials=(RunningTrial("nodes 3", 4, SAMPLES),)))
        tab.until("document.querySelectorAll('#progress svg').length === 3")
        assert tab.run("window.sameDocument") and tab.run(place) == [before[0], pytest.approx(before[1], abs=1)]
        finish(range(4, 7))
        report_has(6)
        assert tab.run(place) == [before[0], pytest.approx(before[1], abs=1)]

        finish(range(7, 10))
        sweep_of(files.path, [])
        file.remove()
        tab.until("!document.getElementById('watched')")
        report_has(9)
        assert tab.run(place) == [before[0], pytest.approx(before[1], abs=1)]
        assert (texts(tab, "#provisional"), tab.seen.complaints) == ([], [])


def test_the_list_follows_a_run_until_it_is_interrupted(tab: Page) -> None:
    folder, states = sweep_of(RUNS / "a", rows_of(range(1, 3)), finished=False).path, [State(done=2, total=9)]
    with serving(RUNS) as server:
        with StateFile(folder, lambda: states[-1]):
            tab.open(server.address())
            tab.click(".runs input")
            states.append(State(done=5, total=9, left_s=20))
            tab.until("document.querySelector('.progress output').value === '5 of 9 trials, about 20 s left'")
        tab.until("document.querySelector('tr[data-status=interrupted] input:checked')")
        assert texts(tab, ".progress") == ["Interrupted 2 of 9 trials"], "only these are stored"


@contextmanager
def started(command: str) -> Iterator[subprocess.Popen[bytes]]:
    """A command of bench, whose processes are all gone afterwards."""
    with subprocess.Popen([sys.executable, "-m", *shlex.split(command)], start_new_session=True) as process:
        try:
            yield process
        finally:
            process.send_signal(signal.SIGINT)  # it then stops its actors and servers
            try:
                process.wait(60)
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)


def open_when(tab: Page, address: str, selector: str) -> None:
    """Open a page again and again, until it has an element."""

    def found() -> list[str]:
        tab.open(address)
        return texts(tab, selector)

    until(found)


@pytest.mark.parametrize(
    "command",
    [
        "bench sweep raft nodes=3,5 --seeds 12",
        "bench tune raft election_timeout_s=100ms..1s --want p99 --candidates 8 --seeds 3 --confirm 3",
    ],
)
def test_a_killed_run_is_resumed_by_the_command_on_its_page(tab: Page, command: str) -> None:
    with serving(RUNS) as server:
        with started(f"{command} --runtime sim --duration 1s --jobs 1 --out runs/a") as process:
            open_when(tab, server.address(), "tr[data-status=running]")
            tab.until("/^[1-9]/.test(document.querySelector('.progress output').value)")
            assert texts(tab, ".what code")[0].startswith(command.split(maxsplit=2)[2])
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        tab.open(server.address("a/"))
        assert tab.run(STATUS) == "interrupted"
        with started(texts(tab, "#resume")[0]) as process:
            assert process.wait() == 0
        tab.until("!document.getElementById('watched') && document.querySelector('.answer')")
    assert {row.sitting for row in load(RUNS / "a").rows} == {1, 2}


@pytest.mark.live
@pytest.mark.parametrize(
    "command", ["bench run raft --runtime ray", "bench sweep raft --live 1 --no-floor", "bench run etcd"]
)
def test_a_live_trial_is_plotted_while_it_runs(tab: Page, command: str) -> None:
    if "etcd" in command and (reason := description_of("etcd").missing()):
        pytest.skip(reason)
    options = "--rate 100 --duration 12s --fault 'crash leader at 3s for 4s'"
    with serving(RUNS) as server, started(f"{command} {options}") as process:
        open_when(tab, server.address(), "tr[data-status=running]")
        tab.follow(".what a")
        tab.until("document.querySelector('#progress rect.fault')")
        assert tab.run("document.querySelector('rect.fault').textContent").startswith("crash")
        # Outside the outage, the system serves the rate that it is offered.
        tab.until("Math.abs(document.querySelector('.panels h3 span')?.innerText - 100) < 40")
        tab.until("!document.getElementById('watched') && document.querySelector('.answer')")
        assert (process.wait(), tab.seen.complaints) == (0, [])
