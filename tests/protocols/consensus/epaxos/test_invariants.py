"""The invariant ``visibility``, and the data structure behind it."""

from random import Random
from types import SimpleNamespace
from typing import Any

import pytest

from protocols.consensus.epaxos.invariants import Facts, Frontier, Visibility
from protocols.consensus.epaxos.messages import Id
from protocols.consensus.epaxos.states import Journal
from protocols.requests import Write
from protocols.statemachine import Command


def test_a_frontier_answers_as_a_scan_of_all_pairs_would() -> None:
    rng = Random(1)
    for _ in range(50):
        frontier, pairs = Frontier(), [(rng.randrange(12), rng.randrange(12)) for _ in range(rng.randrange(10))]
        for pair in pairs:
            frontier.add(*pair)
        for after in range(12):
            for below in range(13):
                assert frontier.has(after, below) == any(number > after and deps < below for number, deps in pairs)


@pytest.mark.parametrize(("key", "violated"), [("old", False), ("new", True)])
def test_an_instance_that_a_crash_undid_counts_under_its_new_key_only(key: str, violated: bool) -> None:
    decisions = Facts()
    visibility = Visibility(decisions)

    def life(*keys: str) -> str | None:
        """The only server commits a write of each key, none of which depends on another."""
        decisions.forget("n1")
        visibility.restarted("n1")
        committed: Journal[Id] = Journal()
        for number, each in enumerate(keys, 1):
            decisions.add("n1", (0, number), (Command("s", number, Write(each, b"")), (0,)))
            committed.append((0, number))
        view: Any = SimpleNamespace(committed=committed)
        return visibility.step("n1", view, {})

    assert life("old") is None
    assert (life("new", key) is not None) == violated
