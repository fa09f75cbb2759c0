"""The table that every report shows: formatted cells, each with the raw value to sort by."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import zip_longest

from ..literal import one_line
from ..results.answer import Choice, Comparison, words

GAP = "  "
WIDEST = 26
"""Characters of a terminal's column; longer texts are wrapped."""


@dataclass(frozen=True)
class Cell:
    """One cell of a table.

    Attributes:
        text: what it shows.
        value: what it sorts by.
        look: the class that colours it.
        title: its tooltip.
        link: where in the page it leads.
        below: an interval or a remark, in a second line.
    """

    text: str
    value: float | str = ""
    look: str = ""
    title: str = ""
    link: str = ""
    below: str = ""


@dataclass(frozen=True)
class Column:
    """A column: heading, explanation, whether its heading stands upright to save room, and whether to filter by it."""

    name: str
    title: str = ""
    upright: bool = False
    numeric: bool = True
    facet: bool = False


@dataclass
class Table:
    """Columns and rows of cells, a note on how to read them, and the indices of the recommended rows."""

    columns: list[Column]
    rows: list[list[Cell]] = field(default_factory=list)
    note: str = ""
    recommended: tuple[int, ...] = ()

    def comparison(self) -> Comparison:
        """The same as it is stored and published, with one text per cell."""
        heading, *names = (column.name for column in self.columns)
        texts = ([f"{each.text} {each.below}".strip() for each in row] for row in self.rows)
        rows = (
            Choice(label, tuple(map(words, others)), recommended=at in self.recommended)
            for at, (label, *others) in enumerate(texts)
        )
        return Comparison(tuple(names), tuple(rows), heading)

    def text(self, width: int) -> str:
        """Aligned columns. Those that do not fit continue in a second table, so that no number is broken."""
        first, *others = (_lines(each.name, [row[at] for row in self.rows]) for at, each in enumerate(self.columns))
        marks = [[" "], [" "], *([">" if at in self.recommended else " "] for at in range(len(self.rows)))]
        start = [marks, first] if self.recommended else [first]
        blocks = [[*start]]
        for column in others:
            if sum(len(each[0][0] + GAP) for each in blocks[-1]) + len(column[0][0]) > width:
                blocks.append([*start])
            blocks[-1].append(column)
        return "\n\n".join(map(_block, blocks))


def _lines(heading: str, cells: Sequence[Cell]) -> list[list[str]]:
    """The lines of a column's heading, of the rule below it and of each cell, all of one width."""
    texts = [(one_line(each.text), one_line(each.below)) for each in cells]
    body = [[line for text in both for line in textwrap.wrap(text, WIDEST)] for both in texts]
    width = min(WIDEST, max(map(len, [*heading.split(), *(line for lines in body for line in lines)])))
    parts = [textwrap.wrap(one_line(heading), width), ["-" * width], *body]
    return [[line.ljust(width) for line in lines or [""]] for lines in parts]


def _block(columns: Sequence[list[list[str]]]) -> str:
    widths = [len(column[0][0]) for column in columns]
    lines = (line for row in zip(*columns, strict=True) for line in zip_longest(*row, fillvalue=""))
    return "\n".join(GAP.join(map(str.ljust, line, widths)).rstrip() for line in lines)
