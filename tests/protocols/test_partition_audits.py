"""Audits expose mistakes that no history shows in ``partitioned``, ``leaderless`` and ``joins``."""

from __future__ import annotations

from typing import Any

import pytest

from bench.runtime.sim.engine import SimEngine

from .test_audits import MS, failed, loaded

RANGES = {"placement": "range", "report_s": 0.05, "split_keys": 1}


@pytest.mark.parametrize(
    ("protocol", "params", "target", "mistake", "audit"),
    [
        ("partitioned", RANGES, "partitioning.store.shaping.Coordinator._split_large", None, "decides_as_set"),
        ("partitioned", RANGES, "partitioning.store.shapes.middle_of_keys", "", "shapes_as_ordered"),
        (
            "partitioned",
            {"move_every_s": 0.02, "pause_s": 0.001},
            "partitioning.store.moving.Outgoing.little_is_left",
            False,
            "chunks_are_sent_in_order",
        ),
        ("leaderless", {"routing": "near"}, "replication.leaderless.client.Client._coordinator", "n1", "asks_as_set"),
        ("leaderless", {"clock": "lamport"}, "replication.leaderless.client.Client._hear", None, "asks_as_set"),
    ],
)
def test_a_feature_that_is_silently_off_is_found(
    monkeypatch: pytest.MonkeyPatch, protocol: str, params: dict[str, Any], target: str, mistake: Any, audit: str
) -> None:
    trial = loaded(protocol, duration=600 * MS, **params)
    assert not failed(trial)
    monkeypatch.setattr(f"protocols.{target}", lambda *_: mistake)
    assert audit in failed(trial)


def test_a_timer_that_is_never_set_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    set_timer = SimEngine.set_timer
    monkeypatch.setattr(SimEngine, "set_timer", lambda ctx, name, *_: name == "handoff" or set_timer(ctx, name, *_))
    assert "background_as_set" in failed(loaded("leaderless", hint_interval_s=0.01, anti_entropy_s=0.05))
