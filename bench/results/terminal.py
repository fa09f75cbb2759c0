"""An answer and its table as text for a terminal."""

from __future__ import annotations

import shlex
import shutil
import textwrap
from collections.abc import Sequence
from itertools import zip_longest
from typing import TYPE_CHECKING

from ..literal import one_line

if TYPE_CHECKING:
    from .answer import Answer, Comparison, Given

GAP = "   "


def terminal_width() -> int:
    """The columns of the terminal, from 80 to 120."""
    return min(120, max(80, shutil.get_terminal_size((120, 24)).columns))


def wrapped_text(text: str) -> str:
    """A paragraph that fits the terminal."""
    return textwrap.fill(one_line(text), terminal_width(), break_on_hyphens=False, break_long_words=False)


def table_text(table: Comparison, width: int | None = None) -> str:
    """Aligned columns, with ``>`` before the recommended row. Cells are wrapped to fit into ``width``."""
    sources = [f"({each})" if each else "" for each in table.sources()]
    head = [table.heading, *table.columns]
    body = [[one_line(text) for text in (row.label, *table.cells(row))] for row in table.rows]
    columns = list(zip(["", *sources], head, *body, strict=True))
    # A heading wraps before any cell does.
    widths = [max(min(len(name), 26), len(source), *map(len, cells)) for source, name, *cells in columns]
    room = (width or terminal_width()) - len(GAP) * len(widths)
    least = [max(12, len(source), *map(len, cells)) for source, _, *cells in columns]
    while sum(widths) > room and (spare := [at for at, size in enumerate(widths) if size > least[at]]):
        widths[max(spare, key=widths.__getitem__)] -= 1
    while sum(widths) > room and max(widths) > 14:
        widths[widths.index(max(widths))] -= 1

    def lines(texts: Sequence[str], mark: str = "", below: Sequence[str] = ()) -> list[str]:
        wrapped = [textwrap.wrap(text, size, break_on_hyphens=False) for text, size in zip(texts, widths, strict=True)]
        for parts, more in zip(wrapped, below, strict=False):
            parts.extend([more] * bool(more))
        return [
            (f" {mark if not at else '':2}" + GAP.join(map(str.ljust, parts, widths))).rstrip()
            for at, parts in enumerate(zip_longest(*wrapped, fillvalue=""))
        ]

    rows = [lines(texts, ">" * row.recommended) for texts, row in zip(body, table.rows, strict=True)]
    return "\n".join(line for part in (lines(head, below=["", *sources]), *rows) for line in part)


def typed(inputs: Sequence[Given]) -> str:
    """Inputs as they are typed in a shell."""
    return " ".join(f"{each.name}={shlex.quote(one_line(each.value))}" for each in inputs)


def as_text(answer: Answer) -> str:
    """The answer for a terminal."""

    def paragraph(text: str, indent: str = "  ") -> str:
        return textwrap.fill(text, terminal_width(), subsequent_indent=indent, break_on_hyphens=False, break_long_words=False)

    warning = ["A real server disagrees with this answer: see below."] * answer.contradicted
    parts = [paragraph(answer.recommendation, ""), *warning, "", table_text(answer.table), ""]
    for block in answer.configuration:
        parts += [f"{block.where}:", *(f"    {line}" for line in block.lines), ""]
    if answer.checks:
        parts += [paragraph(answer.live, ""), "", table_text(answer.checked), ""]
    notes = [f"{each.name}={one_line(each.value)}: {each.note}." for each in answer.inputs if each.note]
    listed = {
        "You gave": [typed([each for each in answer.inputs if not each.default])],
        "Defaults": [typed([each for each in answer.inputs if each.default])],
        "Assumes": [*answer.assumes, *notes],
        "Not covered": list(answer.not_covered),
        "Trials": [answer.trials if answer.checks else f"{answer.trials} {answer.live}".strip()],
    }
    for name, texts in listed.items():
        if len(texts) > 1:
            parts += [f"{name}:", *(paragraph(f"  - {text}", "    ") for text in texts)]
        elif any(texts):
            parts.append(paragraph(f"{name}: {texts[0]}"))
    return "\n".join([*parts, f"report: {answer.report}"])
