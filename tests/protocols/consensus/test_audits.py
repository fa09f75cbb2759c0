"""Mistakes that no client notices for a long time are caught when they are made."""

from __future__ import annotations

from typing import Any

import pytest

from bench.faults.notation import parse_fault
from bench.history import INFO
from bench.network import Constant, Network
from bench.run import run_trial
from bench.trial import Trial
from bench.workload.spec import Workload
from protocols.node import MILLISECOND as MS
from tests.protocols.planting import plant


def failed(protocol: str, *faults: str, nodes: int = 3, **params: Any) -> set[str]:
    trial = Trial(
        protocol=protocol,
        nodes=nodes,
        params=params,
        duration=300 * MS,
        early=not faults,
        liveness=1000 * MS,
        faults=tuple(map(parse_fault, faults)),
        network=Network(latency=Constant(2 * MS)),
        workload=Workload(clients=2, rate=100.0),
    )
    return {each.name for each in run_trial(trial)[0].violations}


def nothing(*arguments: object) -> None:
    """Takes the place of a step that is forgotten."""


@pytest.mark.parametrize(
    ("protocol", "step"),
    [
        ("raft", "raft.core.Core._save"),
        ("vr", "vr.core.Core._save"),
        ("zab", "zab.core.Core._save"),
    ],
)
def test_a_dropped_write_is_caught_without_a_crash(monkeypatch: pytest.MonkeyPatch, protocol: str, step: str) -> None:
    monkeypatch.setattr(f"protocols.consensus.{step}", nothing)
    assert "state_is_persisted" in failed(protocol)


@pytest.mark.parametrize(
    ("protocol", "function", "mistake"),
    [
        ("paxos", "paxos.proposer.quorums", lambda one, two, n: (1, n)),
        ("vr", "vr.normal.quorum_index", lambda values, n: max(values)),
        ("zab", "zab.broadcast.quorum_index", lambda values, n: max(values)),
        ("pbft", "pbft.core.quorum", lambda n: 1),
        ("epaxos", "epaxos.committing.fast_quorum", lambda n: 2),
    ],
)
def test_a_short_quorum_is_caught_before_it_does_harm(
    monkeypatch: pytest.MonkeyPatch, protocol: str, function: str, mistake: object
) -> None:
    monkeypatch.setattr(f"protocols.consensus.{function}", mistake)
    assert "quorum_reached" in failed(protocol, nodes=5, **({"thrifty": True} if protocol == "epaxos" else {}))


@pytest.mark.parametrize(
    ("function", "right", "wrong", "check", "setting"),
    [
        ("raft.election:Elections.vote", "self.role == CANDIDATE and", "", "stale_messages_ignored", {}),
        (
            "raft.client:Client._again",
            "now < self.heard",
            "now >= self.heard",
            "retries_when_unanswered",
            {"fault": "pause leader at 100ms for 190ms", "retry_s": 0.03},
        ),
        (
            "paxos.acceptor:Acceptor._has_leader",
            'self.config.mode == "basic" or',
            "",
            "prepares_answered",
            {"mode": "basic"},
        ),
        ("paxos.synod:quorums", " and not phase2", "", "quorum_reached", {"nodes": 5, "phase2_quorum": 2}),
        (
            "pbft.views:Views._open",
            "self.queue = list(self.waiting)",
            "pass",
            "requests_ordered",
            {"fault": "crash n1 at 50ms for 240ms", "nodes": 4, "view_timeout_s": 0.05, "retry_s": 0.03},
        ),
    ],
)
def test_a_step_that_is_out_of_turn_or_missing_is_caught(
    monkeypatch: pytest.MonkeyPatch, function: str, right: str, wrong: str, check: str, setting: dict[str, Any]
) -> None:
    params = dict(setting)
    protocol, fault = function.partition(".")[0], params.pop("fault", "pause n3 at 290ms for 1ms")
    assert not failed(protocol, fault, **params)
    plant(monkeypatch, f"consensus.{function}", right, wrong)
    assert check in failed(protocol, fault, **params)


def test_a_follower_that_never_catches_up_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    fault = "crash follower at 10ms for 250ms"
    assert not failed("raft", fault, snapshot_entries=2, snapshot_trailing=0)
    monkeypatch.setattr("protocols.consensus.raft.snapshots.Snapshots._send_piece", nothing)
    assert failed("raft", fault, snapshot_entries=2, snapshot_trailing=0) == {"catch_up"}


def test_a_client_that_dies_in_a_stall_does_not_delay_its_next_incarnation() -> None:
    faults = ("stall c1 at 50ms for 2s", "crash c1 at 150ms for 10ms")
    trial = Trial(
        protocol="raft",
        nodes=3,
        duration=400 * MS,
        faults=tuple(map(parse_fault, faults)),
        workload=Workload(clients=2, keys=1, rate=300.0),
        network=Network(latency=Constant(5 * MS)),
    )
    result, record = run_trial(trial)
    later = (record.history.intended > 160 * MS) & (record.history.intended < 400 * MS)
    assert later.any() and (record.history.invoked[later] < 401 * MS).all()
    assert not result.violations


def test_replicated_bounds_the_sessions_of_each_group() -> None:
    def unknown(max_sessions: int) -> int:
        params = {"groups": 1, "max_sessions": max_sessions}
        result, record = run_trial(Trial(protocol="replicated", nodes=3, params=params, duration=100 * MS))
        assert not result.violations
        return int((record.history.outcome == INFO).sum())

    assert unknown(1) > unknown(0) == 0
