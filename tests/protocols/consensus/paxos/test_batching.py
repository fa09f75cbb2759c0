"""The limit on the commands of one slot."""

import pytest

import bench


@pytest.mark.parametrize(("max_entries", "least", "most"), [(1, 3.7, 4.3), (4, 0.9, 1.3), (256, 0.0, 0.5)])
def test_a_slot_costs_four_messages_and_holds_at_most_max_entries(max_entries, least, most):
    """With one slot at a time, 32 clients keep it full. Two followers get a proposal, and each answers."""
    param = {"max_entries": max_entries, "window": 1}
    result = bench.run_trial("paxos", clients=32, write_share=1, duration=1, latency="1ms", param=param).result
    assert result.verdict == "valid"
    assert least <= result.messages_per_operation <= most
