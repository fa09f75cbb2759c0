"""The data structure behind the invariant ``visibility``."""

from random import Random

from protocols.consensus.epaxos.invariants import Frontier


def test_a_frontier_answers_as_a_scan_of_all_pairs_would() -> None:
    rng = Random(1)
    for _ in range(50):
        frontier, pairs = Frontier(), [(rng.randrange(12), rng.randrange(12)) for _ in range(rng.randrange(10))]
        for pair in pairs:
            frontier.add(*pair)
        for after in range(12):
            for below in range(13):
                assert frontier.has(after, below) == any(number > after and deps < below for number, deps in pairs)
