"""The metrics of commit protocols, from events whose right values follow from arithmetic."""

import pytest

from bench.history.emitted import Emitted
from bench.metrics.commits import commit_metrics

MS = 1_000_000


def voted(at_ms: int, node: str, name: str, *, yes: bool = True) -> Emitted:
    return Emitted(at_ms * MS, node, "Voted", {"transaction": name, "yes": yes})


def decided(at_ms: int, node: str, name: str, *, commit: bool = True) -> Emitted:
    return Emitted(at_ms * MS, node, "Decided", {"transaction": name, "commit": commit})


def test_only_the_transactions_of_the_load_count_also_if_they_end_after_it() -> None:
    events = [
        *(voted(0, "n1", "warm-up"), decided(500, "n1", "warm-up", commit=False)),
        *(voted(100, "n1", "a"), voted(110, "n2", "a"), decided(120, "n1", "a"), decided(140, "n2", "a")),
        *(voted(200, "n1", "b", yes=False), decided(200, "n1", "b", commit=False)),
        *(voted(990, "n1", "c"), decided(1090, "n1", "c")),
        *(voted(2000, "n1", "final read"), decided(2001, "n1", "final read")),
    ]
    found = commit_metrics(sorted(events, key=lambda each: each.at), [], 50 * MS, 1000 * MS, 3000 * MS)
    assert found == pytest.approx(
        {"aborted_share": 1 / 3, "in_doubt_s": 0.1, "mean_in_doubt_s": (0.02 + 0.03 + 0.1) / 3}
    )


def test_a_participant_that_never_decides_is_in_doubt_until_the_end_unless_it_crashed() -> None:
    events = [voted(0, "n1", "a"), voted(0, "n2", "a"), decided(10, "n1", "a")]
    assert commit_metrics(events, [(20 * MS, "n1")], 0, 1000 * MS, 3000 * MS)["in_doubt_s"] == 3
    assert commit_metrics(events, [(20 * MS, "n2")], 0, 1000 * MS, 3000 * MS)["in_doubt_s"] == 0.01


def test_other_protocols_have_neither() -> None:
    assert commit_metrics([Emitted(0, "n1", "Decided")], [], 0, 1000 * MS, 3000 * MS) == {}
