"""Mistakes that clients hardly notice are found by an audit, in a trial that the real code passes."""

from __future__ import annotations

from typing import Any

import pytest

from bench.faults.notation import parse_fault
from bench.network import Constant, Network
from bench.run import run_trial
from bench.trial import Trial
from bench.workload.spec import Workload
from protocols.node import MILLISECOND as MS
from protocols.registry import load
from tests.protocols.planting import plant

FAST = {"period_s": 0.02, "floor_s": 0.001, "grace_s": 0.1, "cap_s": 1.0}
TOTAL = {"order": "timestamps"}
PROBES = {"probe_interval_s": 0.01, "probe_timeout_s": 0.005}
GROUPS = {"groups": 1, "replicas": 2}
FEW = {"read_from": "quorum", "request_timeout_s": 0.15}
COORDINATOR = "replication.leaderless.coordinator:Coordinator"
REFEREE = "crash n1 at 10ms for 280ms"
SIDES = {"strategy": "keep-referee", "timeout_s": 0.12, "stable_s": 0.02}
DRAIN = "drain leader at 50ms grace 20ms for 50ms"
PAUSE = "pause n2 at 60ms for 220ms"
ESTIMATE = "deadline_follows_arrivals"

# function, right, wrong, audit, fault, parameters
CASES: list[tuple[str, str, str, str, str, dict[str, Any]]] = [
    ("consensus.zab.handover:HandOver.drain", "status != LEADING", "status == LEADING", "hands_over", DRAIN, {}),
    ("consensus.vr.viewchange:ViewChanges.drain", "> 1", "< 1", "hands_over", DRAIN, {}),
    ("consensus.paxos.handover:HandOver.drain", "not self.basic", "self.basic", "hands_over", DRAIN, {}),
    ("consensus.raft.election:Elections.drain", "not voters", "voters", "hands_over", DRAIN, {}),
    ("membership.lease.server:Server.drain", "self._hand_over(ctx)", "self.leaving = False", "hands_over", DRAIN, {}),
    ("consensus.vr.normal:NormalOperation.flush", "prepared ==", "prepared !=", "requests_prepared", PAUSE, {}),
    (
        "consensus.vr.recovery:Recoveries.recovery_response",
        "< self.quorum",
        "< 1",
        "recovers_from_majority",
        "lose-disk n2 at 50ms for 10ms",
        {},
    ),
    ("membership.heartbeat.estimators:Accrual.arrived", " and not suspected", "", ESTIMATE, PAUSE, FAST),
    (
        "membership.heartbeat.estimators:Bertier.arrived",
        " and number == self.window.last + 1",
        "",
        ESTIMATE,
        PAUSE,
        FAST | {"detector": "bertier"},
    ),
    ("broadcast.server:Server._deliver", "message.sender == ctx.id and", "", "answers_on_delivery", PAUSE, TOTAL),
    ("broadcast.buffer:Buffer.deliver", "turn != ctx.turn", "True", "held_back_counted", PAUSE, {}),
    ("membership.swim.order:Order.next", "self._left == 0", "True", "probes_in_turn", "", PROBES),
    ("membership.swim.server:Server.probe", "target in self.suspicions", "True", "accusations_are_founded", "", PROBES),
    ("partitioning.replicated.server:Server.start", "ctx.id in members", "True", "groups_are_placed", "", GROUPS),
    ("membership.splitbrain.server:Server.do", "self.epoch > 0", "self.epoch <= 0", "holder_is_named", "", {}),
    ("membership.splitbrain.server:Server.tick", "if self._mine(ctx)", "if False", "holder_is_followed", "", {}),
    ("membership.splitbrain.strategy:survives", "referee in side", "True", "strategy_is_followed", REFEREE, SIDES),
    ("gossip.server:Server.do", "type(request) is not Read", "True", "requests_take_effect", "", {}),
    ("gossip.server:Server.start", 'rumors == "pull"', "k < 0", "rounds_go_on", "", {"rumors": "pull"}),
    ("partitioning.joins.worker:Worker.begin", "right if self", "right if not self", "join_is_complete", "", {}),
    (f"{COORDINATOR}._count", "== len(work.replicas)", "== 2", "writes_await_replicas", "", {}),
    (f"{COORDINATOR}.get", "< len(replicas)", "< 2", "reads_speculate", PAUSE, FEW | {"speculate_s": 0.01}),
    (f"{COORDINATOR}.get", "!= here", "== here", "reads_nearby", "", FEW | {"zones": ("a", "b")}),
]


@pytest.mark.parametrize(("function", "right", "wrong", "audit", "fault", "params"), CASES, ids=[c[0] for c in CASES])
def test_an_audit_finds_the_mistake(
    monkeypatch: pytest.MonkeyPatch, function: str, right: str, wrong: str, audit: str, fault: str, params: Any
) -> None:
    protocol = function.partition(":")[0].split(".")[-2]
    trial = Trial(
        protocol=protocol,
        nodes=5 if protocol == "swim" else 3,
        params=params,
        duration=300 * MS,
        liveness=1000 * MS,
        faults=(parse_fault(fault),) if fault else (),
        network=Network(latency=Constant(2 * MS)),
        workload=Workload(clients=3, keys=4, rate=100.0, kind=load(protocol).kind),
    )
    assert not run_trial(trial)[0].violations
    plant(monkeypatch, function, right, wrong)
    assert audit in {each.name for each in run_trial(trial)[0].violations}
