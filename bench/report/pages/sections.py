"""The tables of the first screen of a sweep with parts: one for each part."""

from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from ...results.answer import sentences
from ...results.result import SweepResult
from ...results.table import Table
from ...summary import Summary, summarize
from ...summary.parts import makes_a_choice, parts_of
from ...units import listed
from ..benchmark.axes import effects_table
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


def simulated_sections(summary: Summary) -> Callable[[int], list[Section]] | None:
    """Return what lays out the simulated grid below the table of its finalists; None if no finalist ran live."""
    if summary.live_only is None or summary.simulated_only is None:
        return None
    simulated = summary.simulated_only
    effects = [Section(each, "In the simulation") for each in [effects_table(simulated.effects.variations)] if each]
    heading = "All simulated settings" if effects else "In the simulation"
    settings = simulated.answering
    settings = replace(settings, asked=(*settings.ranking[:1], *settings.asked))  # that metric chose the finalists
    return lambda width: [*effects, Section(brief_table(settings, (), width), heading)]


def shared_note(sections: Sequence[Section]) -> str:
    """The notes of these tables as one. Each sentence stands once, and names its tables unless it holds for all."""
    noted = [each for each in sections if each.table.note]
    tables: dict[str, list[str]] = defaultdict(list)
    for each in noted:
        for sentence in sentences(each.table.note):
            tables[sentence].append(f'"{each.heading}"' if each.heading else "the first table")
    return " ".join(
        sentence if len(names) == len(noted) else f"{sentence.removesuffix('.')} (in {listed(names)})."
        for sentence, names in tables.items()
    )
