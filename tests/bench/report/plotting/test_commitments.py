"""The figure of votes and decisions shows the doubt that there was, and no other."""

from typing import Any

from bench.history.emitted import Emitted, Events
from bench.report.plotting.commitments import Doubt, _draw, doubts


def log(*rows: tuple[str, str, dict[str, Any]]) -> Events:
    """Events of n2, a second apart."""
    return Events(
        [Emitted(at * 10**9, "n2", name, {"transaction": of, **more}) for at, (name, of, more) in enumerate(rows)]
    )


def test_a_vote_after_the_decision_is_no_doubt() -> None:
    assert doubts(log(("Decided", "a", {"commit": False}), ("Voted", "a", {"yes": True}))) == []
    assert doubts(log(("Voted", "a", {"yes": True}))) == [Doubt("n2", "a", 0.0, None)]


def test_the_figure_names_who_is_blocked_by_whom() -> None:
    found = doubts(
        log(
            ("Voted", "a", {"yes": True}),
            ("Waits", "a", {"whom": ["n1"]}),
            ("Waits", "b", {"whom": ["a"]}),
            ("Decided", "a", {"commit": True}),
        )
    )
    assert found == [Doubt("n2", "a", 0.0, 3.0, commit=True, whom="n1", held_up=1)]
    assert [text.get_text() for text in _draw(found, 3.0).axes[0].texts] == ["waits for n1, blocks 1 other"]
