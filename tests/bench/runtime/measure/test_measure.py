import asyncio
import csv
import os
import signal
import socket
import subprocess
import sys
from threading import Event

import pytest

from bench.network.latency import Empirical
from bench.network.measured import read_latency, read_network
from bench.runtime.measure import files
from bench.runtime.measure.echo import EVERY_S, listen
from bench.runtime.measure.station import Found, measure

FIRST, SECOND = "127.0.0.11", "127.0.0.12"


async def both(first, second):
    """Two machines measure each other for a moment."""
    one, here, port = await listen(FIRST, 0)
    two, there, other = await listen(SECOND, 0)
    one.known, two.known = first, second
    try:
        return await asyncio.gather(
            one.ask({"b": (SECOND, other)}, 3 * EVERY_S, 0.2), two.ask({"a": (FIRST, port)}, 3 * EVERY_S, 0.2)
        )
    finally:
        here.close()
        there.close()


def test_each_datagram_to_who_answers_has_its_round_trip():
    found = asyncio.run(both({SECOND}, {FIRST}))
    for (pings,) in (each.values() for each in found):
        assert len(pings) == 3
        assert all(took is not None and took < 0.2 for _, took in pings)


def test_who_was_not_named_is_not_answered():
    first, second = asyncio.run(both({SECOND}, set()))
    assert [took for _, took in first["b"]] == [None] * 3
    assert [took for _, took in second["a"]] == [None] * 3, "an answer of who is not known is no answer either"


def test_an_answer_at_the_meeting_does_not_hide_a_later_loss():
    async def run():
        one, here, _ = await listen(FIRST, 0)
        two, there, other = await listen(SECOND, 0)
        one.known, two.known = {SECOND}, {FIRST}
        peers = {"b": (SECOND, other)}
        try:
            assert await one.meet(peers, 30) == []
            two.known = set()
            return await one.ask(peers, EVERY_S / 2, 0.0)
        finally:
            here.close()
            there.close()

    assert [took for _, took in asyncio.run(run())["b"]] == [None]


def test_machines_tell_each_other_what_they_found():
    async def run():
        one, here, _ = await listen(FIRST, 0)
        two, there, other = await listen(SECOND, 0)
        one.known, two.known = {SECOND}, {FIRST}
        two.medians = {0: 0.25, 2: 0.5}
        numbers = {"a": 0, "b": 1, "c": 2}
        try:
            return await one.hear({"b": (SECOND, other)}, numbers)
        finally:
            here.close()
            there.close()

    assert asyncio.run(run()) == {("b", "a"): 0.25, ("b", "c"): 0.5}


def test_a_stopped_process_has_stalled():
    code = """
import sys
from threading import Event, Thread
from bench.runtime.measure import stalls
over, found = Event(), []
watching = Thread(target=lambda: found.extend(stalls.watch(over)))
watching.start()
print(flush=True)
sys.stdin.readline()
over.set()
watching.join()
print(max(length for _, length in found))
"""
    process = subprocess.Popen([sys.executable, "-c", code], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    try:
        process.stdout.readline()
        os.kill(process.pid, signal.SIGSTOP)
        Event().wait(0.3)  # that is how long it must not run
        os.kill(process.pid, signal.SIGCONT)
        out, _ = process.communicate("\n", timeout=30)
    finally:
        process.kill()
    assert float(out) >= 0.29


def test_one_machine_alone_measures_itself(tmp_path):
    found = asyncio.run(measure(None, {}, 0.5, tmp_path))
    assert found.pings == {}
    assert found.syncs and all(took > 0 for _, took in found.syncs)
    assert list(tmp_path.iterdir()) == [], "the file that was synced is gone"


def test_what_is_written_is_read_by_other_verbs(tmp_path):
    pings = [(number / 5, None if number == 3 else 0.080) for number in range(10)]
    found = {"eu": Found({"us": pings}, [(1.0, 0.25)], [(0.2, 0.001)])}
    files.write(found, tmp_path, {("us", "eu"): 0.082})
    network = read_network(tmp_path / "network.csv")
    assert network.regions is not None and network.regions.names == ("eu", "us")
    latency = read_latency(tmp_path / "ping-eu-us.csv")
    assert isinstance(latency, Empirical) and 0 < latency.loss < 0.1
    assert list(csv.reader((tmp_path / "stalls-eu.csv").open())) == [["time", "stall_ms"], ["1.000", "250.000"]]
    assert files.longest_stall(found) == 0.25
    assert dict(files.lines(found))["eu to us"].endswith("10.00% lost")


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["10.0.0.1"], "write NAME=ADDRESS, as in eu=10.0.0.1"),
        (["a=127.0.0.1", "a=127.0.0.2", "--me", "a"], "two machines are called 'a'"),
        (["a=127.0.0.1", "b=127.0.0.2"], "which of a, b is this machine?"),
        (["eu=127.0.0.1", "us=127.0.0.2", "--me", "ue"], "did you mean"),
        (["a=127.0.0.1", "--me", "a"], "there is one machine"),
        (["a=localhost", "b=127.0.0.1", "--me", "a"], "have the same address"),
        (["a=127.0.0.1", "b=[::1]", "--me", "a", "--wait", "0.01"], "mix IPv4 and IPv6"),
        (["--wait", "0"], "out of range"),
        (["--duration", "0"], "out of range"),
        (["a=127.0.0.1", "b=127.0.0.2", "--address", "auto"], "leave NAME=ADDRESS and --me out"),
    ],
)
def test_what_cannot_be_measured_is_refused(words, said, tmp_path, monkeypatch):
    from click.testing import CliRunner

    from bench.cli import main

    monkeypatch.chdir(tmp_path)
    done = CliRunner().invoke(main, ["measure", *words])
    assert done.exit_code == 2
    assert said in done.stderr
    assert list(tmp_path.iterdir()) == []


def test_a_measurement_that_fails_leaves_no_folder(tmp_path):
    from click.testing import CliRunner

    from bench.cli import main

    with socket.socket(type=socket.SOCK_DGRAM) as taken:
        taken.bind((FIRST, 0))
        words = [f"a={FIRST}", f"b={SECOND}", "--me", "a", "--port", str(taken.getsockname()[1]), "--wait", "0.01"]
        done = CliRunner().invoke(main, ["measure", *words, "--out", str(tmp_path / "new")])
    assert done.exit_code == 2 and "cannot listen" in done.stderr
    assert list(tmp_path.iterdir()) == []


def test_a_table_of_the_users_is_not_overwritten(tmp_path):
    from click.testing import CliRunner

    from bench.cli import main

    (tmp_path / "network.csv").write_text("mine")
    assert CliRunner().invoke(main, ["measure", "--duration", "1", "--out", str(tmp_path)]).exit_code == 2
    assert {file.name: file.read_text() for file in tmp_path.iterdir()} == {"network.csv": "mine"}
