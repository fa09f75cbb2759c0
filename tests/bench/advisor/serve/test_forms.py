"""The forms and their guards, as far as no process has to start."""

import functools
import json
import os
import shlex
from collections.abc import Iterator
from html.parser import HTMLParser
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from bench.advisor.questions import catalog
from bench.advisor.questions.question import Question
from bench.advisor.questions.situation import read
from bench.advisor.serve.bounds import Bounds
from bench.advisor.serve.fields import fields_of
from bench.advisor.serve.server import AskingServer
from bench.advisor.serve.submission import TYPED, Measurement, Sent, Submission, Wrong, accept
from bench.durations.reading import names_file

from .served import GC_LOG, Client, file, serving

Served = tuple[Client, AskingServer]
SMALL = Bounds(request_bytes=4000, file_bytes=1000, running=0)
"""No job can start, so a request that passes every guard ends with 429."""
PASSED = 429


@pytest.fixture(scope="module", name="served")
def fixture_served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    root = tmp_path_factory.mktemp("served") / "runs"
    (root / "broken").mkdir(parents=True)
    (root / "broken" / "answer.json").write_text("{}")
    with serving(root, SMALL) as served:
        yield served


@pytest.fixture(name="client")
def fixture_client(served: Served) -> Client:
    return served[0]


@functools.cache
def question(name: str) -> Question[Any]:
    return catalog.load(catalog.paths()[name])


def accepted(name: str, values: dict[str, str] | None = None, **files: Measurement) -> Submission:
    return accept(question(name), Sent(values or {}, files), Bounds())


class Tags(HTMLParser):
    def __init__(self, html: str) -> None:
        super().__init__()
        self.found: list[tuple[str, dict[str, Any]]] = []
        self.feed(html)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.found.append((tag, dict(attrs)))


@pytest.mark.parametrize("name", catalog.paths())
def test_every_question_has_a_form_whose_defaults_parse(client: Client, name: str) -> None:
    status, html = client.ask(f"/ask/{name}")
    tags = Tags(html).found
    shown = {each["data-name"]: json.loads(each["data-default"]) for _, each in tags if "data-default" in each}
    assert shown.pop("--budget") == "60"
    assert status == 200 and list(shown) == [each.name for each in fields_of(question(name))]
    labelled = {each["for"] for tag, each in tags if tag == "label" and "for" in each}
    assert labelled - {"files", "input---budget"} == {f"input-{key}" for key in shown}
    systems = next((each.options for each in fields_of(question(name)) if each.name == "system"), ("",))
    for system in systems:
        values = {key: each if isinstance(each, str) else each.get(system, "") for key, each in shown.items()}
        values |= {"system": system} if system else {}
        _, given = read(question(name).situation, accepted(name, values).typed)
        assert {each.name: each.value for each in given} == {key: value for key, value in values.items() if value}
    examples = [
        each["href"] for tag, each in tags if tag == "a" and each["href"].startswith(f"{client.base}/ask/{name}?")
    ]
    assert len(examples) == len(question(name).examples)


def test_choices_are_selects_and_measurements_can_be_given() -> None:
    fields = {each.name: each for each in fields_of(question("lock-ttl"))}
    assert fields["system"].options == ("redis", "redisson", "shedlock") and fields["db-time"].options == ("yes", "no")
    assert [name for name, each in fields.items() if each.pasted] == ["job", "pauses"]
    assert (fields["ttl"].label, fields["pause-rate"].label) == ("TTL", "Pause rate") and "30s" in fields["ttl"].hint
    assert [each.name for each in fields_of(question("max-offset")) if each.pasted] == ["offsets"]
    assert "network" in [each.name for each in fields_of(question("leader-placement")) if each.pasted]


def test_the_start_page_offers_every_question_and_searches_as_bench_ask_does(client: Client) -> None:
    links = {each["href"] for tag, each in Tags(client.ask("/")[1]).found if tag == "a"}
    assert links >= {f"{client.base}/ask/{name}" for name in catalog.paths()}
    assert client.json("/ask/search?words=my+agents+are+flapping") == ["gossip"]
    assert client.json("/ask/search?words=zzzz") == []
    assert client.json("/ask/search?words=max.poll.interval.ms") == ["exactly-once/rebalances"]


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, PASSED),
        ({"Sec_Fetch_Site": "same-origin"}, PASSED),
        ({"Origin": None}, 403),
        ({"Origin": "null"}, 403),
        ({"Origin": "http://other.example"}, 403),
        ({"Origin": "http://127.0.0.1:1"}, 403),
        ({"Sec_Fetch_Site": "same-site"}, 403),
        ({"Sec_Fetch_Site": "cross-site", "Sec_Fetch_Mode": "navigate", "Sec_Fetch_Dest": "document"}, 403),
        ({"Host": "other.example", "Origin": "http://other.example"}, 421),
        ({"Content_Type": "text/plain"}, 415),
        ({"Content_Length": "4001"}, 413),
        ({"Content_Length": "-1"}, 411),
    ],
)
def test_only_our_own_pages_start_a_question(client: Client, headers: dict[str, str | None], status: int) -> None:
    assert client.ask("/ask/lock-ttl", b"{}", **headers)[0] == status


def test_no_question_starts_without_the_token(client: Client) -> None:
    assert Client(f"{client.address}0").ask("/ask/lock-ttl", b"{}")[0] == 403


def test_another_origin_stops_nothing(client: Client) -> None:
    assert client.ask("/ask/lock-ttl/0/stop", b"{}")[0] == 404
    assert client.ask("/ask/lock-ttl/0/stop", b"{}", Origin="http://other.example")[0] == 403


def test_forms_are_on_for_loopback_only(served: Served, monkeypatch: pytest.MonkeyPatch) -> None:
    client, server = served
    assert server.socket.getsockname()[0] == "127.0.0.1"
    monkeypatch.setattr(server, "server_address", ("0.0.0.0", client.port))  # as if; no test opens such a socket
    assert client.ask("/ask/lock-ttl", b"{}")[0] == 405
    assert client.ask("/ask/lock-ttl")[0] == 404 and "/ask/" not in client.ask("/")[1]


def test_only_a_declared_question_starts(client: Client, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("own.py").write_text("open('ran', 'w')")
    for name in ("own.py", str(tmp_path / "own.py").replace("/", "%2F"), "nothing", "--live", "search"):
        assert client.ask(f"/ask/{name}", b"{}")[0] == 404
    assert client.ask("/ask/own.py")[0] == 404 and not Path("ran").exists()


@pytest.mark.parametrize("name", ["--live", "live", "out", "--out", "budget", "jobs", "ttl=1s --live", ""])
def test_only_declared_inputs_are_taken(client: Client, name: str) -> None:
    assert client.start("lock-ttl", {name: "1"})["messages"][""].startswith("unknown input")
    assert client.start("lock-ttl", **{name: file("1s")})["messages"][""].startswith("unknown input")


@pytest.mark.parametrize(
    "body", [b"[", b"\xff", b'{"live": true}', b'{"values": {"ttl": 1}}', b'{"files": {"job": {}}}']
)
def test_what_is_no_form_is_refused(client: Client, body: bytes) -> None:
    assert client.ask("/ask/lock-ttl", body)[0] == 400


def test_values_and_files_are_bounded(client: Client) -> None:
    messages = client.start("lock-ttl", {"ttl": "1" * 1001}, job=file("1" * 1001), workers=file("3"))["messages"]
    assert "at most 1,000" in messages["ttl"] and "compress the file" in messages["job"]
    assert "takes no such measurement" in messages["workers"]
    assert "both a value and" in client.start("lock-ttl", {"job": "1s"}, job=file("1s"))["messages"]["job"]


def test_no_input_of_any_question_takes_a_path(tmp_path: Path) -> None:
    log = tmp_path / "gc.log"
    paths = [f"{log}", f" {log}", f"{log}#a", f"{log}@1h", f"@{log}", f"1s,{log}", f"±{log}", f"+/-{log}", "../gc.log"]
    paths += ["./gc.log", "a/../../gc.log", ".±./gc.log", "~", "~/gc.log", "*.log", "g?.log", ".@1h", "..#a", "a\0"]
    for asked, path in product(catalog.questions(), paths):
        values = {each.name: path for each in fields_of(asked)}
        with pytest.raises(Wrong) as wrong:
            accept(asked, Sent(values), Bounds())
        assert wrong.value.messages.keys() == values.keys()
    with pytest.raises(Wrong):
        accepted("lock-ttl", pauses=Measurement(b"1s", part="/../../gc.log"))
    with pytest.raises(Wrong, match="paste or upload it"):
        accepted("lock-ttl", {"pauses": "gc.log"})


def test_no_piece_of_a_typed_value_leaves_the_private_folders() -> None:
    for text in filter(TYPED.fullmatch, map("".join, product("a./ ,±", repeat=5))):
        for piece in (text, *text.replace("±", "").replace(",", " ").split()):
            assert os.path.normpath(os.path.join("/private/form", piece)).startswith("/private"), text


@pytest.mark.parametrize(
    "value", ["10 / day", "1/1,000", "us-east/eu:80ms", "+/-5ms", "mix(0.9: 1ms, 0.1: 2µs)", "<8s"]
)
def test_the_forms_of_values_can_be_typed(value: str) -> None:
    assert accepted("election-timeout", {"network": value}).typed


@pytest.mark.parametrize(
    "name", ["../../gc.log", "/gc.log", "..", ".", "5s", "1.log", "lan", "a#b@1h", "p99:1s", "x(1)", "é" * 300, "a\0b"]
)
def test_an_upload_is_stored_in_the_folder_and_read_from_there(
    name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    found = accepted("lock-ttl", pauses=Measurement(GC_LOG.encode(), name, over="24h"))
    ((stored, data),) = found.files.items()
    assert Path(stored).resolve().parent == tmp_path.resolve() and names_file(stored)
    Path(stored).write_bytes(data)
    pauses = read(question("lock-ttl").situation, found.typed)[0].pauses
    assert (pauses.longest, pauses.measured.observed_s) == (7.9, 86_400)


def test_a_column_of_a_measurement_can_be_named() -> None:
    found = accepted("lock-ttl", pauses=Measurement(b"", "a.csv", part="pause [ms]", over="2h"))
    assert found.typed == [("pauses", "a.csv#pause [ms]@2h")]


def test_the_command_is_quoted_and_names_the_users_files() -> None:
    found = accepted("lock-ttl", {"job": "lognormal(2s, 1)", "ttl": " "}, pauses=Measurement(b"", "it's $(my) gc.log"))
    assert shlex.split(found.command) == [
        "bench",
        "ask",
        "lock-ttl",
        "job=lognormal(2s, 1)",
        "pauses=it's $(my) gc.log",
    ]
    twice = accepted("lock-ttl", job=Measurement(b"1s", "a.csv"), pauses=Measurement(b"2s", "a.csv"))
    assert twice.command.endswith("job=a.csv pauses=pauses-a.csv") and list(twice.files.values()) == [b"1s", b"2s"]
    assert twice.notes == ["Save the file that you chose for pauses as pauses-a.csv."]


def test_text_stays_text_in_the_form(client: Client) -> None:
    tags = Tags(client.ask("/ask/lock-ttl?ttl=%22%3E%3Cimg%3E&system=%3Cimg%3E")[1]).found
    assert "img" not in dict(tags) and [each["value"] for _, each in tags if each.get("id") == "input-ttl"] == [
        '"><img>'
    ]


def test_no_page_says_where_the_runs_are(client: Client, tmp_path_factory: pytest.TempPathFactory) -> None:
    root = tmp_path_factory.getbasetemp()
    for path in ("/", "/broken/"):
        text = client.ask(path)[1]
        assert "broken/answer.json is not an answer" in text and str(root) not in text


def test_a_form_can_raise_the_budget_and_then_runs_longer() -> None:
    asked = accepted("lock-ttl", {"ttl": "30s", "--budget": "120s"})
    assert (asked.budget_s, asked.typed) == (120, [("ttl", "30s")])
    assert asked.command == "bench ask lock-ttl ttl=30s --budget 120"
    assert [Bounds().seconds_for(each) for each in (None, 5, 120)] == [180, 180, 360]


@pytest.mark.parametrize("budget", ["0", "601", "nan", "-1", "2m", "5 --live"])
def test_an_invalid_budget_is_refused_at_its_field(budget: str) -> None:
    with pytest.raises(Wrong) as refused:
        accepted("lock-ttl", {"--budget": budget})
    assert list(refused.value.messages) == ["--budget"]
