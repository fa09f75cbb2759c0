"""Recognizes the answers that releases up to 0.4.0 stored as text alone.

These patterns describe stored files, so they stay as they are when today's answers are reworded.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

OF_THE_SUMMARY = re.compile(
    r"Choose .+?(: it (has|is) | for every value of )|Equal(:| at | with | for every )|Undecided\b"
    r"|No setting meets your goal|Every setting has a bad outcome|Your goal \(|The result (for .+ )?is: "
    r"|From .+ (rises|falls) from |These trials show no clear difference in "
)
"""The start of a sweep's answer that the summary gave, and not a script."""
BREACH = re.compile(r"a breach of (?P<key>.+?) (?P<sign>[<>]=) (?P<limit>.+)")
"""The name of a study's constraint that was a bound of ``--want``."""


def lines_of_a_study(lines: Sequence[str]) -> tuple[tuple[int, ...], tuple[int, ...]]:
    """The indices of the lines that doubt a constraint, and of those that name the best setting for one objective."""
    doubts = tuple(at for at, line in enumerate(lines) if at and line.startswith("Not settled:"))
    return doubts, tuple(at for at, line in enumerate(lines) if line.startswith("Where "))
