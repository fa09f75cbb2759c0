"""How often should a Raft leader send heartbeats?

A follower starts an election when it hears nothing for an election timeout. Rare heartbeats save messages, but a few
lost ones then depose a healthy leader. The leader is also killed once, to show the effect on the outage.
"""

from __future__ import annotations

import msgspec

from bench.network.presets import network
from bench.sweep import Sweep
from bench.trial import Result, Trial
from bench.trial.presets import leader_crash
from bench.trial.record import RunRecord
from bench.units import nanoseconds

TIMEOUT_S = (0.15, 0.3)


def trial(loss: float, heartbeat_s: float) -> Trial:
    """Five servers; timeouts of 150 to 300 ms without PreVote, so that every doubt is an election."""
    return leader_crash(
        "raft",
        100.0,
        nodes=5,
        network=msgspec.structs.replace(network("zones"), loss=loss),
        at_s=5.0,
        down_s=2.0,
        load_s=8.0,
        liveness=nanoseconds(60),
        params={"heartbeat_s": heartbeat_s, "election_timeout_s": TIMEOUT_S, "pre_vote": False, "retry_s": 0.1},
    )


def measure(result: Result, _: RunRecord) -> dict[str, float | None]:
    """Whether a healthy leader was deposed, what the heartbeats cost, and the time to recover from the crash."""
    phases = result.recovery_s.detect, result.recovery_s.elect, result.recovery_s.commit
    return {
        "needless": float(result.leader_changes > 1),
        "messages_per_s": result.messages.server / result.duration_s,
        # From the crash to the next leader's first commit; clients' own losses would blur a silence of theirs.
        "recovered_s": None if None in phases else sum(phases),
    }


sweep = Sweep(
    name="heartbeat_interval",
    question="How often should a Raft leader send heartbeats?",
    grid={"loss": [0.0, 0.05, 0.2], "heartbeat_s": [0.015, 0.0375, 0.075, 0.1, 0.14]},
    trial=trial,
    measure=measure,
    seeds=40,
    metric="unavailable_s",
    choose=("heartbeat_s",),
    want="needless <= 5%, then messages_per_s",
    show=("recovered_s",),
    shares=("needless",),
    titles={
        "needless": "trials with a needless election",
        "messages_per_s": "number of server messages per second",
        "recovered_s": "time from the crash to the next commit",
    },
    axes={
        "loss": "Share of the messages that the network loses, from 0 to 1. Each is lost independently of the others.",
        "heartbeat_s": "Time between two heartbeats of the leader. A longer interval saves messages, but fewer lost "
        "heartbeats then suffice to start an election.",
    },
    biases=(
        "Messages are lost independently. A burst that drops several heartbeats in a row acts like a pause of the "
        "leader.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
