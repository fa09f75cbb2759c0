"""Audits of PBFT and EPaxos find mistakes that only cost time or memory in a short run. The real code passes."""

from __future__ import annotations

from random import Random
from typing import Any

import pytest

from protocols.consensus.epaxos.invariants import Frontier
from tests.protocols.planting import plant

from .test_audits import failed

QUIET = "pause n3 at 290ms for 1ms"
CHANGE = {"fault": "crash n1 at 50ms for 240ms", "nodes": 4, "view_timeout_s": 0.05, "retry_s": 0.03}
OFTEN = {"checkpoint_interval": 2, "window": 4, "nodes": 4}
BEHIND = {"fault": "crash n3 at 20ms for 150ms", "checkpoint_instances": 1, "trailing_instances": 0, "recovery_s": 0.02}
CASES = [
    ("pbft.ordering:Ordering._speak", "self.primary != ctx.id", "True", "role_is_kept", {}),
    ("pbft.ordering:Ordering._weigh", "not slot.decided and ", "", "votes_once", {}),
    ("pbft.ordering:Ordering.request", "source not in self.vouched", "False", "arrivals_are_handled", CHANGE),
    ("pbft.quorum:choose", "number < first + window", "number < first", "views_are_justified", CHANGE),
    ("pbft.checkpoints:Checkpoints._stabilize", "< self.quorum", "< self.quorum - 1", "checkpoints_are_vouched_for",
     OFTEN),
    ("pbft.repeating:Repeating._keep_asking", "not self.repeating and ", "", "repeats_what_is_lacking", {}),
    ("pbft.client:Client.request", "self.retry < self.patience", "False", "retries_in_time", {}),
    ("epaxos.committing:Committing._end_phase_1", "deps == known", "deps != known", "ballots_are_kept", {}),
    ("epaxos.forgetting:Forgetting._save", 'ctx.persist(f"key:{name}", ', "(", "checkpoints_are_complete",
     {"checkpoint_instances": 2}),
    ("epaxos.transfer:Transfer.get_states", "tuple(keys)", "tuple(keys[1:])", "transfers_are_in_order", BEHIND),
    ("epaxos.replica:Replica.flush", "len(page) == 1", "False", "messages_are_well_formed", {}),
]  # fmt: skip


@pytest.mark.parametrize(("function", "right", "wrong", "check", "setting"), CASES, ids=[case[3] for case in CASES])
def test_a_mistake_is_found_in_the_turn_that_makes_it(
    monkeypatch: pytest.MonkeyPatch, function: str, right: str, wrong: str, check: str, setting: dict[str, Any]
) -> None:
    params = dict(setting)
    protocol, fault = function.partition(".")[0], params.pop("fault", QUIET)
    assert not failed(protocol, fault, **params)
    plant(monkeypatch, f"consensus.{function}", right, wrong)
    assert check in failed(protocol, fault, **params)


def test_a_frontier_answers_as_a_scan_of_all_pairs_would() -> None:
    rng = Random(1)
    for _ in range(50):
        frontier, pairs = Frontier(), [(rng.randrange(12), rng.randrange(12)) for _ in range(rng.randrange(10))]
        for pair in pairs:
            frontier.add(*pair)
        for after in range(12):
            for below in range(13):
                assert frontier.has(after, below) == any(number > after and deps < below for number, deps in pairs)
