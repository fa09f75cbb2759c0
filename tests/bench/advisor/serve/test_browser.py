"""The forms in Chromium, on a phone and on a desktop, as a user goes through them.

Set ``QUORUMBENCH_SCREENSHOTS`` to a folder to get a picture of each step.
"""

import os
from pathlib import Path

import msgspec
import pytest

from bench.advisor.questions import catalog
from bench.advisor.questions.messages import REBALANCES

from ....browser import Page, browsing, chromium
from ...report.pages.test_harm import LOST, NONE, made
from ..review.samples import SAMPLES, SECRET
from .served import GC_LOG, SLOW, alive, answering, serving, until

pytestmark = [
    pytest.mark.long,
    pytest.mark.external,
    pytest.mark.skipif(chromium() is None, reason="there is no Chromium here (apt-get install chromium)"),
]
PAUSES = "[data-name=pauses]"


def shown(tab: Page, selector: str) -> list[str]:
    return list(
        tab.run(f"[...document.querySelectorAll('{selector}')].filter(e => e.offsetHeight).map(e => e.innerText)")
    )


def choose(tab: Page, selector: str, value: str) -> None:
    tab.run(f"""{{ const select = document.querySelector('{selector}'); select.value = '{value}';
      select.dispatchEvent(new Event('input', {{ bubbles: true }})); }}""")


def ended(tab: Page) -> str:
    tab.until("![undefined, 'running'].includes(document.getElementById('ask').dataset.state)")
    return str(tab.run("document.getElementById('ask').dataset.state"))


def sound(tab: Page, width: int, step: str = "") -> None:
    assert tab.run("document.documentElement.scrollWidth") <= width, step
    assert tab.seen.complaints == []
    assert all(each.startswith(("http://127.0.0.1:", "data:")) for each in tab.seen.requests)
    if step and (folder := os.environ.get("QUORUMBENCH_SCREENSHOTS")):
        tab.screenshot(Path(folder) / f"{step}-{width}.png", whole=False)


@pytest.mark.parametrize("width", [390, 1280])
def test_a_user_asks_stops_and_finds_runs(tmp_path: Path, width: int) -> None:
    root = tmp_path / "runs"
    for name, harm in (("harmless", NONE), ("harmful", LOST)):
        (root / name).mkdir(parents=True)
        (root / name / "result.json").write_bytes(msgspec.json.encode(made(harm=harm)))
    with serving(root) as (_, server), browsing() as browser:
        tab = browser.page()
        tab.look(width=width)
        tab.open(server.address())
        sound(tab, width, "start")
        tab.type("#search input", "my agents are flapping")
        tab.until("document.querySelector('#search output').value.startsWith('1 of')")
        tab.type("#search input", "ran twice")
        choose(tab, "#search select", "Redisson")
        tab.follow(".questions tr:not([hidden]) a")
        assert "Lease time" in shown(tab, ".field > label") and "Skew" not in shown(tab, ".field > label")
        choose(tab, "#input-system", "shedlock")
        assert tab.run("document.getElementById('input-ttl').placeholder") == "default: 10m"
        choose(tab, "#input-system", "redis")
        sound(tab, width, "form")

        tab.type("#input-job", "20s..90s")
        tab.type("#input-ttl", "30")
        tab.type("#input-workers", "<img>")
        tab.paste("#input-pauses", GC_LOG)
        assert len(shown(tab, "textarea:not(details:not([open]) *)")) == 1
        tab.click("[type=submit]")
        assert ended(tab) == "wrong"
        ttl, workers = shown(tab, ".field .wrong")
        assert "'<img>'" in workers and "30s or 30ms?" in ttl
        sound(tab, width, "wrong")

        tab.type("#input-ttl", "30s")
        tab.type("#input-workers", "3")
        tab.type("#input---budget", "70")
        tab.click("[type=submit]")
        assert shown(tab, "#progress") and not shown(tab, ".wrong")
        assert ended(tab) == "answered"
        for _ in range(2):  # a reload shows the same
            assert shown(tab, "#result .answer.invalid")[0].startswith("Unsafe") and shown(tab, "#result .recommended")
            assert "7.9 s" in shown(tab, "#assumes")[0] and len(shown(tab, "#result .paste")) > 1
            command = "bench ask lock-ttl system=redis ttl=30s job=20s..90s workers=3 pauses=pauses.txt --budget 70"
            assert shown(tab, "#command") == [command]
            assert tab.run(f"document.querySelector('{PAUSES} textarea').value") == GC_LOG
            sound(tab, width, "answer")
            tab.open(tab.run("location.href"))
            assert ended(tab) == "answered"
        tab.follow("#report")
        assert shown(tab, ".answer.invalid")[0].startswith("Unsafe")
        sound(tab, width, "report")
        tab.follow(".eyebrow a[href*=lock-ttl]")
        assert tab.run("['ttl', 'job'].map(name => document.getElementById(`input-${name}`).value)") == [
            "30s",
            "20s..90s",
        ]

        tab.open(server.address(f"ask/{SLOW}"))
        (tmp_path / "my <b>gc.log").write_text(GC_LOG)
        tab.click("[data-name=stalls] summary")
        tab.upload("[data-name=stalls] [type=file]", tmp_path / "my <b>gc.log")
        tab.click("[type=submit]")
        tab.until("document.querySelector('#progress progress').value > 0")
        processes = answering()
        assert "trials simulated" in shown(tab, "#progress")[0]
        sound(tab, width, "running")
        tab.click("#stop")
        assert ended(tab) == "stopped" and processes
        until(lambda: not alive(processes))
        assert shown(tab, "#command") == ["bench ask gossip system=consul stalls='my <b>gc.log'"]
        sound(tab, width, "stopped")

        tab.follow("header a[href$='/#runs']")
        assert len(shown(tab, ".runs tbody tr")) == 3
        parts = "[...document.querySelectorAll('.runs .what, .runs .what *')]"
        assert not tab.run(f"{parts}.some(e => e.clientHeight && e.scrollHeight > e.clientHeight)")  # none is cut off
        sound(tab, width, "runs")
        assert shown(tab, ".runs td[colspan]")[0].startswith("Unsafe")
        for safety, runs in (("safe", 0), ("unsafe", 1), ("", 3)):
            choose(tab, "#find [name=safety]", safety)
            assert len(shown(tab, ".runs tbody tr")) == runs
        choose(tab, "#find [name=word]", "harm")
        assert shown(tab, ".runs td.harm") == ["32 of 58 updates lost"]
        choose(tab, "#find [name=word]", "")
        tab.type("#find input", "lock-ttl")
        assert shown(tab, ".runs .what a") == shown(tab, "[data-name=lock-ttl] a")

        for name in catalog.paths():
            tab.open(server.address(f"ask/{name}"))
            sound(tab, width)


@pytest.mark.parametrize("width", [390, 1280])
def test_the_search_ranks_as_the_command_does(tmp_path: Path, width: int) -> None:
    listed = "[...document.querySelectorAll('.questions tbody tr:not([hidden])')].map(row => row.dataset.name)"
    with serving(tmp_path) as (_, server), browsing() as browser:
        tab = browser.page()
        tab.look(width=width)
        tab.open(server.address())
        every = tab.run(listed)
        # A pasted message, and the same words in an order that no row has.
        for words in ("leader election lost", "lost leader election"):
            first = catalog.search(words)[0].name
            assert first == "leader-lease"
            tab.type("#search input", words)
            tab.until(f"{listed}[0] === '{first}'")
            assert (len(tab.run(listed)) == 1) == words.endswith("lost")
            sound(tab, width, words.replace(" ", "-"))
        # A key that a sweep answers, although the row of ZooKeeper's session has its words.
        tab.type("#search input", "session.timeout.ms")
        tab.until("!document.querySelector('.measured').hidden")
        assert shown(tab, ".measured code") == [REBALANCES.section, f"bench sweep {REBALANCES.sweep}"]
        assert not shown(tab, "#nothing")
        sound(tab, width, "rebalances")
        tab.type("#search input", " ")
        assert tab.run(listed) == every and not shown(tab, ".measured")


def test_an_answer_is_cards_on_a_phone_and_a_table_again_in_a_wide_window(tmp_path: Path) -> None:
    cells = "[...document.querySelector('#result tbody tr').cells]"
    with serving(tmp_path) as (_, server), browsing() as browser:
        tab = browser.page()
        tab.look(width=390)
        tab.open(server.address("ask/visibility-timeout") + "&job=60s..90s&timeout=30s")
        tab.click("[type=submit]")
        assert ended(tab) == "answered"
        labels = tab.run(f"{cells}.slice(1).map(cell => getComputedStyle(cell, '::before').content)")
        assert '"run twice (computed)"' in labels
        assert shown(tab, "#result .hint.after")[0] == "AWS CLI"
        for width, columns in ((390, 1), (1280, len(labels) + 1), (390, 1)):
            tab.look(width=width)
            tab.until(f"innerWidth === {width}")
            assert len(set(tab.run(f"{cells}.map(cell => cell.getBoundingClientRect().x)"))) == columns
            tab.run("document.getElementById('result').scrollIntoView()")
            sound(tab, width, "resized")


@pytest.mark.parametrize("width", [390, 1280])
def test_a_user_reviews_files_and_fills_a_form_with_one(tmp_path: Path, width: int) -> None:
    for name in ("patroni.yml", "sentinel.conf"):
        (tmp_path / name).write_text(SAMPLES[name])
    (tmp_path / "gc.log").write_text(GC_LOG)
    with serving(tmp_path / "runs") as (_, server), browsing() as browser:
        tab = browser.page()
        tab.look(width=width)
        tab.open(server.address())
        tab.follow("#to-review")
        tab.upload("#files", tmp_path / "patroni.yml")
        tab.type("#inputs", "pauses=..8s")
        tab.click("[type=submit]")
        tab.until("!document.getElementById('findings').hidden")
        assert "patroni.yml:11 fsync = off" in shown(tab, "#findings .invalid")[0]
        assert SECRET not in tab.run("document.body.innerHTML")
        sound(tab, width, "review")

        tab.follow("#findings a")
        assert tab.run("document.getElementById('input-retry-timeout').value") == "4s"
        tab.upload("#files", tmp_path / "sentinel.conf")
        tab.until("!document.getElementById('filled').hidden")
        assert tab.run("document.getElementById('input-down-after').value") == "1000ms"
        assert shown(tab, ".field > label")[:3] == ["Fill in from your files", "System", "Down after"]
        tab.upload("#files", tmp_path / "gc.log")
        tab.until(f"document.querySelector('{PAUSES} [type=file]').files[0]?.name === 'gc.log'")
        sound(tab, width, "filled")
