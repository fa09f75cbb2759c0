"""Audits and drift expose planted mistakes in locks and leases, and the real code passes the same trials."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from bench.errors import UsageError
from bench.faults.notation import parse_fault
from bench.network import Constant, Network
from bench.run import run_trial
from bench.runtime.engine import Engine
from bench.trial import Trial
from bench.trial.params import build_configs
from bench.trial.sessions import scripted
from bench.workload.spec import Workload
from protocols.locking.holder import Holder
from protocols.locking.setnx import client as setnx_client
from protocols.membership.lease import ServerConfig as LeaseConfig
from protocols.registry import load

MS = 1_000_000


def failed(trial: Trial) -> set[str]:
    return {each.name for each in run_trial(trial)[0].violations}


def loaded(protocol: str, *faults: str, duration: int = 1200 * MS, **params: Any) -> Trial:
    return Trial(
        protocol=protocol,
        nodes=3,
        duration=duration,
        params=params,
        network=Network(latency=Constant(MS)),
        workload=Workload(clients=3, keys=2, rate=40.0),
        faults=tuple(map(parse_fault, faults)),
    )


@pytest.mark.parametrize(
    ("protocol", "key", "params"),
    [
        ("setnx", "done:", {}),
        ("setnx", "token:", {}),
        ("redlock", "lock:", {"keeps": "all"}),
        ("kubelease", "evicted", {"max_sessions": 1}),
        ("failoverlock", "stamps:", {}),
        ("etcdlock", "value:", {}),
        ("lease", "promised", {}),
        ("views", "promised", {}),
        ("swim", "incarnation", {}),
    ],
)
def test_a_dropped_write_is_found_without_the_crash_that_would_lose_it(
    monkeypatch: pytest.MonkeyPatch, protocol: str, key: str, params: dict[str, Any]
) -> None:
    trial = loaded(protocol, *["pause n3 at 100ms for 600ms"] * (protocol == "views"), **params)
    assert not failed(trial)
    persist = Engine.persist
    monkeypatch.setattr(Engine, "persist", lambda ctx, name, value: name.startswith(key) or persist(ctx, name, value))
    assert "state_is_persisted" in failed(trial)


def test_a_plug_in_with_a_role_of_its_own_inherits_no_audits() -> None:
    family = load("setnx")
    derived = replace(family, server=type("Server", (family.server,), {}))
    assert family.own_audits() and not derived.own_audits()
    assert replace(derived, audits=lambda: family.audits()[:1]).own_audits()


def test_a_write_that_is_retried_after_the_lock_expired_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    params = {"ttl_s": 0.15, "work_s": 0.05}
    trial = scripted("setnx", ["c1 update k0 1 at 10ms"], ["crash n2 at 40ms for 500ms"], 1.0, params, invariants=True)
    assert "writes_while_held" not in failed(trial)
    monkeypatch.setattr(Holder, "_lost", lambda self, ctx, task: False)
    assert "writes_while_held" in failed(trial)


def test_the_stated_drift_exposes_a_lock_without_its_margin(monkeypatch: pytest.MonkeyPatch) -> None:
    family = load("setnx")
    params = {"clock": "monotonic", "keeps": "all", "drift_factor": 0.4, "work_s": 0.01}
    ppm = family.drift_ppm(*build_configs(family, params, 3))
    faults = [f"clock-drift n1 by {ppm:.0f}ppm at 0ms for 1s", "pause c1 at 20ms for 800ms"]
    trial = scripted("setnx", ["c1 update k0 1 at 10ms", "c2 update k0 2 at 50ms"], faults, 1.0, params)
    assert "mutual-exclusion" not in failed(trial)
    monkeypatch.setattr(setnx_client, "valid_until", lambda sent, ttl, factor: sent + ttl)
    assert "mutual-exclusion" in failed(trial)


@pytest.mark.parametrize("side", ["held", "waited"])
def test_a_lease_without_one_of_its_margins_is_found(monkeypatch: pytest.MonkeyPatch, side: str) -> None:
    monkeypatch.setattr(LeaseConfig, side, property(lambda config: int(config.term_s * 1e9)))
    assert "drift_margin" in failed(loaded("lease", duration=300 * MS))


@pytest.mark.parametrize("protocol", ["zkrecipes", "etcdlock", "chubby"])
def test_the_guarded_resource_outlives_the_disk_of_a_member_of_the_service(protocol: str) -> None:
    calls = ["c1 update k0 1 at 10ms", "c2 update k0 2 at 1500ms"]
    result, _ = run_trial(scripted(protocol, calls, ["lose-disk n2 at 1s for 100ms"], 3.0, {"fence": True}))
    assert (result.operations.ok, result.checks["no-lost-updates"]) == (2, "valid")


@pytest.mark.parametrize(
    ("protocol", "name", "value"),
    [
        ("redlock", "drift_factor", 0.6),
        ("chubby", "drift_factor", -0.1),
        ("setnx", "reserved_tokens", -1),
        ("etcdlock", "history_versions", 129),
        ("views", "resend_entries", 0),
        ("swim", "max_relays", 0),
        ("swim", "join_retry_s", 0.0),
    ],
)
def test_a_bound_out_of_range_is_refused(protocol: str, name: str, value: float) -> None:
    with pytest.raises(UsageError, match=f"{name} .* is out of range"):
        build_configs(load(protocol), {name: value}, 3)
