"""Figure 8 of the paper, by hand: an entry of an earlier term that a majority holds can still be overwritten."""

from __future__ import annotations

import pytest

from bench.trial.mutation import load_family
from tests.protocols.consensus.group import Group


def elect(group: Group, candidate: str, voter: str) -> None:
    """The candidate stands until it has the voter's vote. All its other messages are lost."""
    while group[candidate].role != "leader":
        group.take()
        group[candidate].election_timeout(group.rigs[candidate].engine, None)
        group.deliver(group.take(to=[voter]))
        group.deliver(group.take(to=[candidate]))


@pytest.mark.parametrize(("mutant", "committed"), [(None, 0), ("old-term-committed-by-counting", 1)])
def test_only_the_mutant_commits_the_old_entry(mutant: str | None, committed: int) -> None:
    family = load_family("miniraft", mutant)
    group = Group(3, lambda: family.server(family.server_config()))
    elect(group, "n1", "n2")
    group.submit("n1", 1)
    elect(group, "n3", "n2")
    group.submit("n3", 2)
    group["n1"].observe(group.rigs["n1"].engine, group["n3"].term)
    elect(group, "n1", "n2")
    group.settle("n1", "n2")
    assert group["n1"].log == group["n2"].log != []
    assert group["n1"].commit == committed

    group["n3"].observe(group.rigs["n3"].engine, group["n1"].term)
    elect(group, "n3", "n2")
    group.settle("n3", "n2")
    assert group["n2"].log == group["n3"].log != group["n1"].log
