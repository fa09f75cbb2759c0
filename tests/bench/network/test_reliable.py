"""A loss on a reliable link: single cases whose times follow from arithmetic, and whole simulated trials."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from heapq import heappop, heappush
from itertools import count
from pathlib import Path as File
from random import Random
from statistics import median
from typing import Any

import msgspec
import pytest

import bench
from bench.network import Constant, Network
from bench.network.delivered import Tally
from bench.network.ordering import Path
from bench.network.reliable import Stream
from bench.run import run_trial
from bench.trial import Result
from tests.calibration.systems import SIMULATED

MS = 1_000_000


def arrivals_ms(sends_ms: list[int], lost: set[int], cut_ms: int = 10**6) -> list[float | None]:
    """Of messages over a link of 10 ms, which loses the transmissions with these numbers."""
    path, transmissions, order = Path(Constant(10 * MS), Random(1), None, Tally()), count(), count()
    path.loss, path.random = 0.5, lambda: float(next(transmissions) not in lost)
    timers: list[tuple[int, int, Callable[[], None]]] = []
    arrived: list[float | None] = []

    def at(when: int, call: Callable[[], None]) -> None:
        heappush(timers, (when, next(order), call))

    def deliver(when: int | None, number: int) -> None:
        assert number == len(arrived)
        arrived.append(when and when / MS)

    stream = Stream(path, at, deliver)
    at(cut_ms * MS, partial(path.settle, [], 1.0, cut=False))
    for number, sent in enumerate(sends_ms):
        at(sent * MS, partial(stream.send, sent * MS, number))
    while timers:
        heappop(timers)[2]()
    return arrived


@pytest.mark.parametrize(
    ("sends", "lost", "arrivals"),
    [
        pytest.param([0], {0}, [230], id="idle: 200 ms and a round trip"),
        pytest.param([0], {0, 1, 2}, [220 + 440 + 880 + 10], id="the timeout doubles"),
        pytest.param([0, 8, 40], {0}, [38, 38, 50], id="busy: the next acknowledgement shows the loss"),
        pytest.param([0, 1], {0}, [35, 35], id="not within the window for reordering"),
        pytest.param([0, 1, 2], {2}, [10, 11, 232], id="earlier messages do not help"),
        pytest.param([0, 8, 40], {0, 2}, [70, 70, 70], id="a lost retransmission is noticed too"),
        pytest.param([0, 8, 40, 48, 80], {0, 3, 5}, [38, 38, 298, 298, 298], id="but not soon after another loss"),
        pytest.param([0, 1, 8], {0, 1}, [38, 38, 38], id="two losses are repaired together"),
        pytest.param([0, 100], {0, 1}, [230, 250], id="a retransmission shows another loss"),
    ],
)
def test_a_loss_becomes_a_delay(sends: list[int], lost: set[int], arrivals: list[int]) -> None:
    assert arrivals_ms(sends, lost) == arrivals


def test_a_cut_takes_the_messages_that_wait() -> None:
    assert arrivals_ms([0, 1, 8], {1}, cut_ms=20) == [10, None, None]


def echoes(**options: Any) -> Result:
    return SIMULATED.run(**{"clients": 1, "rate": 500, "duration": 2, "latency": "10ms", "reliable": True} | options)


def test_a_lone_client_waits_for_the_timeout() -> None:
    latency = echoes(rate=None, duration=20, loss=0.02).latency_s
    assert (latency.p50, latency.p99) == pytest.approx((0.02, 0.24), rel=0.01)


@pytest.mark.parametrize("source", ["option", "fault", "file"])
def test_a_busy_client_waits_a_round_trip_or_two(source: str, tmp_path: File) -> None:
    pings = tmp_path / "pings.csv"
    pings.write_text("rtt_ms\n" + ("20\n" * 24 + "lost\n") * 4)
    options: dict[str, dict[str, Any]] = {
        "option": {"loss": 0.02},
        "fault": {"fault": "lossy-link n1 by 0.02 at 0s for 2s"},
        "file": {"latency": pings},
    }
    trials = [echoes(seed=seed, **options[source]).latency_s for seed in range(1, 6)]
    assert not any(each.censored for each in trials)
    assert 0.04 < median(each.p99 for each in trials) < 0.12  # about one trial in five meets a timeout


@pytest.mark.parametrize("fault", ["lossy-link n1 by 1", "send-omission n1 by 0.5", "crash n1"])
def test_only_random_loss_is_repaired(fault: str) -> None:
    assert echoes(rate=100, param="retry_s=60s", fault=f"{fault} at 500ms for 500ms").latency_s.censored > 0.05


def test_duplication_has_no_effect_and_the_trial_says_so() -> None:
    def raft(**options: Any) -> Result:
        return run_trial(bench.make_trial("raft", rate=50, duration=0.3, reliable=True, **options))[0]

    doubled = raft(duplication=0.5)
    assert doubled.trace_hash == raft().trace_hash
    assert doubled.warnings[0].startswith("--duplication has no effect")


def test_ordered_links_record_their_delay_and_fifo_admits_to_lengthening_it() -> None:
    wide = partial(echoes, latency="lognormal(20ms,0.8)", duration=4)
    reliable, fifo = wide(), wide(reliable=None, fifo=True)
    assert reliable.link_delays["clients"].p50_s == pytest.approx(0.02, rel=0.1) and not reliable.warnings
    delay = fifo.link_delays["clients"]
    assert delay.stated_p50_s == pytest.approx(0.02, rel=0.1)
    assert 2 * delay.p50_s == pytest.approx(fifo.latency_s.p50, rel=0.15)
    assert "was not the stated one" in fifo.warnings[0] and "--reliable" in fifo.warnings[0]
    assert not wide(reliable=None, duration=0.2).link_delays


def test_raft_stays_correct_under_loss_a_narrow_link_and_repeated_faults() -> None:
    options: dict[str, Any] = {"latency": "lognormal(5ms,0.8)", "loss": 0.05, "bandwidth": 1e5, "rate": 50}
    trial = bench.make_trial("raft", reliable=True, duration=3, nemesis="general", **options)
    assert run_trial(trial)[0].verdict == "valid"


def test_a_network_without_the_option_is_stored_as_before() -> None:
    assert b"reliable" not in msgspec.json.encode(Network())
