"""The rules of turns find mistakes that do no harm in a short trial. The real code passes."""

from __future__ import annotations

import pytest

from ..planting import plant
from ..test_audits import failed, loaded

RULES = "rules_are_followed"
ALONE = ("pause n2 at 400ms for 700ms", "pause n3 at 400ms for 700ms")


@pytest.mark.parametrize(
    ("audit", "function", "right", "wrong", "faults"),
    [
        (RULES, "vr.viewchange.ViewChanges.view_timeout", ">= self.quorum", ">= self.quorum - 1", ALONE),
        (RULES, "zab.recovery.Recovery.leader_timeout", "left > 0", "left <= -10**9", ()),
        (RULES, "paxos.proposer.Proposer._ask_ourselves", "self.basic or", "True or", ()),
        (RULES, "raft.replication.Replication.heartbeat", "if not progress.probing and", "if True or", ()),
        ("log_is_persisted", "raft.replication.Replication._store", 'ctx.append("log", fresh)', "pass", ()),
    ],
)
def test_a_mistake_is_found_in_the_turn_that_makes_it(
    monkeypatch: pytest.MonkeyPatch, audit: str, function: str, right: str, wrong: str, faults: tuple[str, ...]
) -> None:
    trial = loaded(function.partition(".")[0], *faults)
    assert not failed(trial)
    plant(monkeypatch, f"consensus.{function}", right, wrong)
    assert audit in failed(trial)
