"""Audits expose planted mistakes in the stores and the delivery protocols, and the real code passes the same trials."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from bench.runtime.engine import Engine
from bench.runtime.sim.run import Simulation
from bench.trial import Trial
from bench.trial.params import build_configs
from protocols.delivery.jobs import Server as JobServer
from protocols.delivery.retrying import Retrying
from protocols.registry import load
from protocols.replication.leaderless import ServerConfig
from protocols.replication.leaderless.invariants import QuorumsIntersect
from protocols.replication.leaderless.items import Item, Sibling, Version

from .test_audits import MS, failed, loaded

SHORT = 300 * MS


@pytest.mark.parametrize(
    ("protocol", "key", "params", "audit"),
    [
        ("leaderless", "item:", {}, "state"),
        ("leaderless", "clock", {"clock": "lamport"}, "clock"),
        ("mvcc", "token", {}, "token"),
        ("mvcc", "evicted", {"max_sessions": 1}, "state"),
        ("partitioned", "directory", {"move_every_s": 0.02}, "state"),
        ("indexed", "applied:", {}, "state"),
        ("joins", "session:", {}, "state"),
        ("gossip", "item:", {}, "state"),
        ("broadcast", "proposal:", {"order": "timestamps"}, "state"),
        ("outbox", "sequence", {}, "state"),
        ("delivery", "epoch", {}, "epoch"),
        ("idempotency", "reply:", {}, "state"),
        ("jobs", "added:", {}, "state"),
        ("lockless", "receipt:", {}, "state"),
    ],
)
def test_a_dropped_write_is_found_without_a_crash(
    monkeypatch: pytest.MonkeyPatch, protocol: str, key: str, params: dict[str, Any], audit: str
) -> None:
    trial = loaded(protocol, duration=4 * SHORT, **params)
    assert not failed(trial)
    persist = Engine.persist
    monkeypatch.setattr(Engine, "persist", lambda ctx, name, value: name.startswith(key) or persist(ctx, name, value))
    assert f"{audit}_is_persisted" in failed(trial)


def test_an_abd_server_must_remember_that_it_lost_its_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    trial = loaded("abd", "lose-disk n1 at 50ms for 10ms", duration=SHORT)
    assert not failed(trial)
    persist = Engine.persist
    monkeypatch.setattr(Engine, "persist", lambda ctx, name, value: name == "silent" or persist(ctx, name, value))
    assert "state_is_persisted" in failed(trial)


def test_an_abd_quorum_that_is_one_short_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("protocols.replication.abd.client.quorum", lambda asked, n: n // 2)
    assert "quorums_are_counted" in failed(loaded("abd", duration=SHORT))


def test_a_client_that_gives_up_early_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    def give_up(node: Retrying, ctx: Any, call: Any) -> None:
        call.given_up = True
        node.finish(ctx, call, node.given_up(call))

    trial = loaded("delivery", "crash n1 at 10ms for 200ms", duration=SHORT)
    assert not failed(trial)
    attempt = Retrying.attempt
    monkeypatch.setattr(Retrying, "attempt", lambda *turn: give_up(*turn) if turn[2].tried else attempt(*turn))
    assert "tries_are_used" in failed(trial)


def test_jobs_that_no_worker_takes_are_a_violation(monkeypatch: pytest.MonkeyPatch) -> None:
    send = Engine.send
    monkeypatch.setattr(Engine, "send", lambda ctx, to, what: type(what).__name__ == "Receive" or send(ctx, to, what))
    assert "convergence" in failed(Trial(protocol="jobs", nodes=2, duration=20 * MS, liveness=1000 * MS))


def test_the_broker_forgets_the_ids_of_old_jobs() -> None:
    trial, family = loaded("jobs", dedup_s=0.05), load("jobs")
    run = Simulation(trial, family, *build_configs(family, trial.params, trial.nodes))
    run.run()
    engine = run.world.servers[0].engine
    assert engine is not None and isinstance(engine.node, JobServer)
    assert sum(each.engine.node.effects for each in run.world.servers if each.engine) > 30
    assert len(engine.image.keys) < 12


@pytest.mark.parametrize(("grace_s", "excused"), [(0.2, True), (0.0, False)])
def test_a_late_delete_binds_reads_only_if_tombstones_stay(grace_s: float, excused: bool) -> None:
    old, tombstone = (Item((), (Sibling(Version(time, "c1"), b"", time == 2, 0),)) for time in (1, 2))
    view: Any = SimpleNamespace(config=ServerConfig(grace_s=grace_s), servers=("n1", "n2", "n3"))
    check = QuorumsIntersect()
    check.event("n1", view, {}, ("wrote", "k", tombstone, "QUORUM", ("n1", "n2"), ()))
    check.event("n1", view, {}, ("began", 1, "k"))
    assert (check.event("n1", view, {}, ("read", 1, "k", old, "QUORUM", ("n1", "n3"), ())) is None) == excused


def test_an_id_that_is_forgotten_early_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("protocols.delivery.expiring.SECOND", 1000)
    assert "keys_last" in failed(loaded("jobs", duration=SHORT))


def test_rumors_that_are_never_told_are_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("protocols.gossip.Server._hot_items", lambda node, ctx: ())
    assert "rumors_are_told" in failed(loaded("gossip", duration=SHORT))
