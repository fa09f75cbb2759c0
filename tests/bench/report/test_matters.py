"""What a run says of what its protocol is about."""

from __future__ import annotations

from bench.faults.notation import parse_fault
from bench.network.latency import Exponential
from bench.network.spec import Network
from bench.report.protocol_metrics import matters
from bench.run import run_trial
from bench.trial import Trial
from bench.workload.spec import Workload


def told(**fields: object) -> dict[str, str]:
    trial = Trial(duration=2_000_000_000, nodes=5, workload=Workload(clients=4, rate=200.0), **fields)  # type: ignore[arg-type]
    return dict(matters(run_trial(trial)[0]))


def test_stale_reads_false_alarms_and_time_to_become_equal() -> None:
    weak = {"read_level": "ONE", "write_level": "ONE"}
    stale = told(protocol="leaderless", params=weak, network=Network(latency=Exponential(20_000_000)))
    assert "% of " in stale["stale reads"]
    assert "version" in stale["stale reads"]
    assert stale["equal servers"]
    noticed = told(protocol="heartbeat", faults=(parse_fault("crash n2 at 500ms for 1s"),))["detection"]
    assert noticed.startswith("a crash noticed after ")
    assert noticed.endswith("0 false alarms")
    assert "detection" not in told(protocol="raft")
