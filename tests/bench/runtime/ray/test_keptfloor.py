"""Floors that stand for a day."""

import os
import time
from types import SimpleNamespace
from typing import Any

import pytest
from msgspec.structs import replace

from bench.runtime.ray.driver import floor, keptfloor
from bench.runtime.ray.driver.session import RaySession
from bench.trial import Floor

FLOOR = Floor(clients=8, link_rtt_s=1e-4, link_messages_s=1e5, null_messages_s=1e4, log_ops_s=1e3)


@pytest.fixture(autouse=True)
def _own_cache(tmp_path: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))


def test_a_floor_stands_for_a_day_its_place_and_its_clients(tmp_path: Any) -> None:
    assert keptfloor.recall("here", 8) is None
    keptfloor.remember("here", FLOOR)
    assert keptfloor.recall("here", 8) == FLOOR
    assert keptfloor.recall("there", 8) is keptfloor.recall("here", 16) is None
    (file,) = (tmp_path / "quorumbench" / "floors").iterdir()
    yesterday = time.time() - keptfloor.KEPT_S - 1
    os.utime(file, (yesterday, yesterday))
    assert keptfloor.recall("here", 8) is None
    keptfloor.remember("there", FLOOR)
    assert not file.exists(), "old ones are cleared away"


def test_a_cache_that_cannot_be_written_or_read_costs_nothing(tmp_path: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "file").write_text("")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "file"))
    keptfloor.remember("here", FLOOR)
    assert keptfloor.recall("here", 8) is None


def test_a_session_measures_only_what_nobody_has_measured_today(monkeypatch: pytest.MonkeyPatch) -> None:
    measured = []

    def measure(session: Any, clients: int, known: Floor | None) -> Floor:
        measured.append((clients, known is not None))
        return FLOOR

    monkeypatch.setattr("bench.runtime.ray.driver.measuring.measure", measure)
    cluster = SimpleNamespace(embedded=True, started_ray=lambda processes: None)
    monkeypatch.setattr("bench.runtime.ray.driver.session.Cluster", lambda *a, **k: cluster)
    monkeypatch.setattr("bench.runtime.ray.driver.session.Pool", lambda *a: None)
    keptfloor.remember(keptfloor.place_of(SimpleNamespace(embedded=True)), FLOOR)  # type: ignore[arg-type]
    session = RaySession()
    assert session.floor(8) == FLOOR
    assert measured == []
    session.floor(8, anew=True)
    session.floor(8, anew=True)
    assert measured == [(8, False)], "a floor of this session is as new as it gets"
    session.floor(16)
    assert measured == [(8, False), (16, True)]


BUSY = replace(FLOOR, log_ops_s=500.0, load=0.5)


def test_a_disturbed_floor_replaces_none_and_is_set_aside_for_minutes(tmp_path: Any) -> None:
    keptfloor.remember("here", BUSY)
    assert keptfloor.recall("here", 8) is None and keptfloor.recall_disturbed("here", 8) == BUSY
    (file,) = (tmp_path / "quorumbench" / "floors").iterdir()
    os.utime(file, (time.time() - keptfloor.DISTURBED_S - 1,) * 2)
    assert keptfloor.recall_disturbed("here", 8) is None
    keptfloor.remember("here", FLOOR)
    keptfloor.remember("here", BUSY)
    assert keptfloor.recall("here", 8) == FLOOR


@pytest.fixture(name="machine")
def fixture_machine(monkeypatch: pytest.MonkeyPatch) -> Any:
    """A machine whose ``load`` a test sets, and the numbers of clients of the floors ``measured`` on it."""
    machine = SimpleNamespace(load=0.0, measured=[], embedded=True, started_ray=lambda pids: None, close=lambda: None)
    machine.alive = lambda: True

    def measure(session: Any, clients: int, **_: Any) -> Floor:
        machine.measured.append(clients)
        found = replace(FLOOR, clients=clients, load=machine.load, log_ops_s=2e3)
        keptfloor.remember(keptfloor.place_of(machine), found)
        return found

    monkeypatch.setattr("bench.runtime.ray.driver.measuring.measure", measure)
    monkeypatch.setattr("bench.runtime.ray.driver.session.Cluster", lambda *a, **k: machine)
    monkeypatch.setattr("bench.runtime.ray.driver.session.Pool", lambda *a: machine)
    monkeypatch.setattr("bench.runtime.ray.driver.session.present_load", lambda pool: machine.load)
    return machine


def test_a_busy_machine_is_measured_once_and_again_when_it_is_idle(machine: Any) -> None:
    machine.load = 0.5
    session = RaySession()
    assert session.floor(8).disturbed and session.floor(8).disturbed and RaySession().floor(8).disturbed
    assert machine.measured == [8]
    machine.load = 0.05
    assert not RaySession().floor(8).disturbed
    machine.load = 0.5
    assert not RaySession().floor(8).disturbed
    assert machine.measured == [8, 8]


@pytest.mark.parametrize(("load", "rate"), [(0.05, 2e3), (0.5, 1e3)])
def test_the_whole_floor_renews_all_others_unless_it_is_disturbed(machine: Any, load: float, rate: float) -> None:
    place = keptfloor.place_of(machine)
    for clients in (8, 16, 64):
        keptfloor.remember(place, replace(FLOOR, clients=clients))
    machine.load = load
    floor.measure(None, 8, whole=True)
    assert [keptfloor.recall(place, clients).log_ops_s for clients in (8, 16, 64)] == [rate] * 3
