"""Trials of real systems, on an adapter whose server is a dictionary in this process."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from pathlib import Path
from typing import Any, ClassVar

import pytest

from bench.assessment.assess import assess
from bench.errors import UsageError
from bench.faults.notation import parse_fault
from bench.faults.spec import Nemesis
from bench.network.latency import Constant
from bench.network.spec import Network
from bench.sweep import Options, Sweep
from bench.systems.driver.family import family_of
from bench.systems.driver.launching import run_system
from bench.systems.interface import Unsure
from bench.systems.registry import OURS
from bench.trial import Result, Trial
from bench.trial.params import build_configs
from bench.tune import Choice, Objective, Study, TuneOptions, tune
from bench.workload.spec import Workload

MS = 1_000_000


class Memory:
    """System, group and client at once. ``forgets``: a restarted server has lost its data."""

    name = "memory"
    about = "a dictionary"
    promises = "cas-register"
    does_more = "nothing"
    defaults: ClassVar[Mapping[str, float]] = {"request_timeout_s": 0.02}
    members = ("n1", "n2", "n3")

    def __init__(self, *, forgets: bool = False) -> None:
        self.forgets = forgets
        self.data: dict[str, int] = {}
        self.down = False
        self.closed = False

    def missing(self) -> str | None:
        return None

    def version(self) -> str:
        return "1.0"

    async def start(self, nodes: int, settings: Mapping[str, float]) -> Memory:
        assert settings.keys() <= self.defaults.keys()
        assert all(value != self.defaults[name] for name, value in settings.items()), "what is as usual is not said"
        return self

    async def client(self, number: int) -> Memory:
        return self

    async def leader(self) -> str | None:
        return None if self.down else "n2"

    def kill(self, member: str) -> None:
        assert member == "n2"
        self.down = True

    async def restart(self, member: str) -> None:
        self.down = False
        if self.forgets:
            self.data = {}

    def cpu_s(self) -> dict[str, float]:
        return dict.fromkeys(self.members, 0.0)

    async def _turn(self) -> None:
        await asyncio.sleep(0.001)
        if self.down:
            await asyncio.sleep(0.02)
            raise Unsure("no answer")

    async def read(self, key: str) -> int | None:
        await self._turn()
        return self.data.get(key)

    async def write(self, key: str, value: int) -> None:
        await self._turn()
        self.data[key] = value

    async def cas(self, key: str, expected: int, value: int) -> bool:
        await self._turn()
        if self.data.get(key) != expected:
            return False
        self.data[key] = value
        return True

    async def close(self) -> None:
        self.closed = True


def run(system: Any, **fields: Any) -> Result:
    load = fields.pop("workload", Workload(clients=4, keys=2))
    trial = Trial(
        protocol="memory", runtime="ray", duration=500 * MS, liveness=2000 * MS, workload=load, **fields
    )  # fmt: skip
    family = family_of(system)
    return assess(trial, run_system(trial, system, family, build_configs(family, {}, 3)[0]), family, {})


@pytest.mark.parametrize("rate", [None, 400.0])
def test_it_is_loaded_hurt_asked_whether_it_serves_and_judged(rate: float | None) -> None:
    system = Memory()
    load = Workload(clients=4, keys=2, rate=rate)
    result = run(system, workload=load, faults=(parse_fault("crash leader at 100ms for 100ms"),))
    assert result.checks == {"linearizable": "valid", "liveness": "valid"}
    assert result.operations.ok > 50
    (fault,) = result.faults
    assert fault.targets == ("n2",)
    assert fault.end is not None
    # The end of a fault is noted after the restart, so a write can be answered just before it.
    assert result.figures["system.back_s"] >= 0.095, "not while the member is down"
    assert system.closed


def test_lost_data_are_found() -> None:
    crash = parse_fault("crash leader at 200ms for 20ms")
    result = run(Memory(forgets=True), workload=Workload(clients=4, keys=60), faults=(crash,))
    assert result.checks["linearizable"] == "invalid"


class Careless(Memory):
    """Its settings say that it may lose data."""

    def kinds(self, settings: Any) -> Mapping[str, tuple[str, ...]]:
        return {"register": ("read-consistency",)}


def test_what_a_setting_does_not_promise_is_measured_and_no_violation() -> None:
    crash = parse_fault("crash leader at 200ms for 20ms")
    load = Workload(clients=4, keys=60, mix=(("read", 0.5), ("write", 0.5)))
    result = run(Careless(forgets=True), workload=load, faults=(crash,))
    assert result.checks == {"read-consistency": "valid", "liveness": "valid"}
    assert result.measured == {"cas-register": "invalid"}
    assert result.verdict == "valid"


def test_a_server_that_stays_down_is_started_again_before_it_is_asked_to_serve() -> None:
    result = run(Memory(), faults=(parse_fault("crash n2 at 300ms"),))
    assert result.checks["liveness"] == "valid"
    assert result.faults[0].end is not None


def test_what_it_cannot_be_given_is_refused() -> None:
    with pytest.raises(UsageError, match="leave the latency out"):
        run(Memory(), network=Network(latency=Constant(MS)))
    with pytest.raises(UsageError, match="cannot be parted"):
        run(Memory(), nemesis=Nemesis(kinds=("partition",), interval=50 * MS))
    with pytest.raises(UsageError, match="crashes and pauses"):
        run(Memory(), faults=(parse_fault("slow-link leader by 10ms at 1s for 1s"),))


class Nervous(Memory):
    """It begins a term with each look that is taken at it, and another member leads."""

    term = 1

    async def terms(self) -> int:
        self.term += 1
        return self.term

    async def leader(self) -> str:
        return self.members[self.term % 3]


def test_terms_that_begin_without_a_fault_are_counted() -> None:
    assert "system.needless_terms" not in run(Memory()).figures
    assert run(Nervous()).figures["system.needless_terms"] == 1


def test_terms_are_counted_through_pauses_until_the_first_crash() -> None:
    faults = ("pause c1 at 10ms for 10ms", "crash n2 at 300ms for 20ms", "crash n2 at 400ms for 20ms")
    figures = run(Nervous(), faults=tuple(map(parse_fault, faults))).figures
    assert (figures["system.needless_terms"], figures["system.terms_before_crash"]) == (1, 2)


def test_who_leads_is_noted() -> None:
    class Waking(Memory):
        looks = 0

        async def leader(self) -> str:
            self.looks += 1
            return "n1" if self.looks < 2 else "n2"

    assert run(Waking()).leader_changes == 1


def test_a_study_tunes_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(OURS, "memory", Memory)  # type: ignore[arg-type]

    def trial(request_timeout_s: float) -> Trial:
        return Trial(protocol="memory", params={"request_timeout_s": request_timeout_s}, duration=50 * MS)

    study = Study(
        name="patience",
        question="How patient?",
        parameters={"request_timeout_s": Choice((0.02, 0.03))},
        trial=trial,
        objectives=[Objective("operations", "ok", maximise=True, unit="")],
        looks=(1,),
        confirm=2,
    )
    result, _ = tune(study, TuneOptions(out=tmp_path, plain=True))
    assert result.finished and result.trials == 6 and result.failed == 0


def test_a_sweep_over_it_needs_no_ray(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def started(*arguments: Any) -> None:
        raise AssertionError("Ray was started")

    monkeypatch.setitem(OURS, "memory", Memory)  # type: ignore[arg-type]
    monkeypatch.setattr("bench.runtime.ray.driver.session.RaySession", started)

    def trial(clients: int) -> Trial:
        return Trial(protocol="memory", runtime="ray", duration=100 * MS, workload=Workload(clients=clients))

    sweep = Sweep(name="crowd", question="How many?", grid={"clients": [1, 2]}, trial=trial, seeds=0, live=2)
    found = sweep.run(Options(out=tmp_path / "out", plain=True))
    assert [row.result.verdict for row in found.rows] == ["valid"] * 4


@pytest.mark.parametrize(("params", "told"), [({}, {"request_timeout_s": 0.01}), ({"request_timeout_s": 0.02}, {})])
def test_a_timeout_that_is_given_stays_even_if_it_is_the_default(params: dict[str, Any], told: dict[str, Any]) -> None:
    started = []

    class Telling(Memory):
        async def start(self, nodes: int, settings: Mapping[str, float]) -> Memory:
            started.append(dict(settings))
            return self

    system = Telling()
    family = family_of(system)
    trial = Trial(protocol="memory", runtime="ray", duration=50 * MS, params=params)
    run_system(trial, system, family, build_configs(family, params, 3)[0])
    assert started == [told]


@pytest.mark.parametrize("single_threaded", [False, True])
def test_a_result_says_whether_the_server_can_use_several_cores(single_threaded: bool) -> None:
    system: Any = Memory()
    system.single_threaded = single_threaded
    assert run(system).bias.multithreaded is not single_threaded
