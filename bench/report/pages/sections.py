"""The tables of the first screen of a sweep with parts: one for each part."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ...results.result import SweepResult
from ...results.table import Table
from ...summary import summarize
from ...summary.parts import makes_a_choice, parts_of
from ..benchmark.brief import brief_table
from ..sentences.conclusions import first_sentence
from ..sentences.phrases import capitalized


@dataclass(frozen=True)
class Section:
    """One table of a first screen.

    Attributes:
        table: its rows.
        heading: the question of its part; empty for the table of the whole sweep.
        sentence: the answer of its part, unless the script's own sentence speaks for all parts.
    """

    table: Table
    heading: str = ""
    sentence: str = ""


def part_sections(result: SweepResult, answer: str) -> Callable[[int], list[Section]] | None:
    """Return what lays out the parts for a width, below this answer; None for a sweep without parts."""
    if not (parts := parts_of(result)):
        return None
    first = first_sentence(parts[0][1])
    others = [first_sentence(own) if first in answer else "" for _, own in parts[1:]]
    several = len(parts) > 1 or makes_a_choice(result)
    headings = [part.question or capitalized(part.name) * several for part, _ in parts]
    summaries = [summarize(own) for _, own in parts]
    return lambda width: [
        Section(brief_table(summary, (), width), heading, sentence)
        for summary, heading, sentence in zip(summaries, headings, ["", *others], strict=True)
    ]
