"""The sweeps on clocks at a small size, and the commands of their page's incidents."""

from __future__ import annotations

import re
import shlex

import pytest

from bench.errors import EXIT_VALID
from tests.experiments.commands import Incident, checks, incidents, replay
from tests.experiments.small import concluded, run

pytestmark = pytest.mark.long
SECTION = "distributed-time"
INCIDENTS = incidents(SECTION)


@pytest.mark.parametrize(
    ("name", "overrides", "said"),
    [
        ("timestamp_order", "skew_s=0.015", "wall kept no order.*truetime kept all three orders"),
        ("max_offset", "skew_s=0.09 max_offset_s=0.1,0.25", "90 ms behind, the smallest safe .* is 250 ms"),
        ("max_offset", "skew_s=0.2 max_offset_s=0.05,0.25,0.5 think_s=0", "200 ms behind, the smallest .* is 500 ms"),
        (
            "commit_wait",
            "epsilon_s=0.004,0.1 sync_s=0.00025",
            r"4 ms, a commit takes at least 8\.\d+ ms.* 12\d commits",
        ),
        ("commit_wait", "epsilon_s=0,0.004 sync_s=0.01 clients=1", r"4 ms, commit wait adds 0\.\d to (7\.9|8\.\d) ms"),
        ("lww_clock_skew", "'scheme=register, hlc' skew_s=0.2,1", r"(?m)^register, hlc \|.*\| 1 s$"),
        ("vector_size", "actors=3,20", r"(?s)unpruned [^\n]*\| 0%\n.*10 entries [^\n]*\| (4[6-9]|5[0-4])(\.\d)?%"),
        ("sibling_explosion", "writes=10,30", "30 with plain version vectors and 2 with dotted"),
        ("reused_dots", "code=mutant", "lost in 2 of 2 trials with code that reuses dots"),
        ("reused_dots", "code=real", "lost in 0 of 2 trials with the correct code"),
    ],
)
def test_the_answer(name: str, overrides: str, said: str) -> None:
    script = f"distributed-time/{name}"
    result = run(script, *shlex.split(overrides))
    found = concluded(script, result)
    assert found.table
    rows = [" | ".join([row.setting, *found.table.cells(row)]) for row in found.table.rows]
    assert re.search(said, "\n".join([found.answer, *rows]))
    assert {row.result.exit_code() for row in result.rows} == {EXIT_VALID}


def test_a_read_that_returns_the_latest_write_among_siblings_is_not_stale() -> None:
    assert not run(f"{SECTION}/sibling_explosion", "writes=10,30").harmful


def test_the_page_has_its_incidents() -> None:
    assert len(INCIDENTS) >= 10
    assert set(checks(SECTION)) == {each.name for each in INCIDENTS}


@pytest.mark.parametrize("incident", INCIDENTS, ids=lambda each: each.name)
def test_an_incident_fails_and_is_survived(incident: Incident) -> None:
    replay(SECTION, incident)
