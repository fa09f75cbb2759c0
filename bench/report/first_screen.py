"""The first screen of a report: at most two sentences and a short table. Pages, Markdown and the terminal share it."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from dataclasses import dataclass, replace

import msgspec

from ..literal import one_line
from ..results.answer import Comparison, sentences
from ..results.result import SweepResult
from ..results.terminal import GAP, table_text, terminal_width, wrapped_text
from ..units import plural
from . import advice, model, single_trial
from .basis import ALIKE, basis
from .benchmark import conditions
from .benchmark.groups import groups_of
from .benchmark.lead import lead as benchmark_lead
from .benchmark.table import Scores, scores_of
from .conclusions import VIOLATE, alike_by
from .digest import MOST_ROWS, digest, trial_digest

MOST_CHARACTERS = 480
"""Four lines of a page. A second sentence that would pass this is folded, to keep the plot on the first screen."""
SHORTENED = "The whole table, with"


@dataclass(frozen=True)
class Opening:
    """How a report begins.

    Attributes:
        lead: at most two sentences.
        rest: what the answer says beyond them, line by line.
        table: at most :data:`MOST_ROWS` rows; None if there is nothing to tabulate.
        note: how many trials the table rests on, how to read it, and how many rows it leaves out.
        whole: the table with all its rows, if it was shortened.
        warnings: sentences on harm, which are never folded.
        scores: the table of a benchmark; None if nothing ran live and the sweep has a script.
        facts: sentences on where and how the trials ran.
        cautions: sentences on disturbed, overloaded, void and failed trials.
    """

    lead: str
    rest: tuple[str, ...] = ()
    table: Comparison | None = None
    note: str = ""
    whole: Comparison | None = None
    warnings: tuple[str, ...] = ()
    scores: Scores | None = None
    facts: tuple[str, ...] = ()
    cautions: tuple[str, ...] = ()

    @classmethod
    def of(
        cls, lines: Sequence[str], table: Comparison | None, note: str = "", warnings: Sequence[str] = ()
    ) -> Opening:
        """The opening of an answer and a table of any length."""
        lead, rest = split(lines)
        if table is None or len(table.rows) <= MOST_ROWS:
            return cls(lead, rest, table if table and table.rows else None, note, None, tuple(warnings))
        rows = table.rows
        first = sorted(range(len(rows)), key=lambda at: not (rows[at].recommended or rows[at].current))[:MOST_ROWS]
        short = msgspec.structs.replace(table, rows=tuple(rows[at] for at in sorted(first)))
        more = f"{SHORTENED} {plural(len(rows) - MOST_ROWS, 'more row')}, is below."
        return cls(lead, rest, short, f"{note} {more}".strip(), table, tuple(warnings))

    def text(self) -> str:
        """The end of a terminal's output. A terminal cannot fold, so the rest of the answer stands above the lead."""
        parts = ["\n".join(self.rest), self.lead]
        if table := self.whole or self.table:
            note = self.note.partition(SHORTENED)[0].strip()  # a terminal shows all rows
            lines = textwrap.wrap(one_line(note), terminal_width(), initial_indent=GAP, subsequent_indent=GAP)
            parts.append("\n".join([table_text(table), *lines]))
        below = [" ".join(self.facts)] * bool(self.facts) + [*self.warnings, *self.cautions]
        if self.scores is not None:
            parts[1] = "\n".join(map(wrapped_text, self.lead.splitlines()))
            parts += [self.scores.text(terminal_width()), wrapped_text(self.scores.note)]
            below = [wrapped_text(each) for each in below]
        end = "\n" * bool(table or self.scores)
        return "\n\n".join(filter(None, parts)) + end + "".join(f"\n{each}" for each in below)


def split(lines: Sequence[str]) -> tuple[str, tuple[str, ...]]:
    """The first two sentences of some lines, and the lines that remain."""
    left = [each for line in lines for each in line.splitlines() if each.strip()]
    lead: list[str] = []
    while left and len(lead) < 2:
        sentence = sentences(left[0])[0]
        # A sentence that ends in a colon introduces the lines after it, and stays with them.
        if lead and (sentence.endswith(":") or len(lead[0]) + len(sentence) > MOST_CHARACTERS):
            break
        lead.append(sentence)
        left[:1] = filter(None, [left[0].strip().removeprefix(sentence).strip()])
    return (" " if lead and lead[0].endswith((".", "!", "?")) else "\n").join(lead), tuple(left)


def answer_lines(result: SweepResult, answer: str) -> list[str]:
    """The whole answer: violations, then what the script says, or else what follows from the rows."""
    if result.description.command and result.rows and not answer.strip():
        answer = benchmark_lead(result)
    if answer.strip():
        told = VIOLATE in sentences(answer)[0]
        return [*([] if told else advice.violated(result)), *answer.splitlines()]
    trial = single_trial.only(result)
    return [single_trial.answer(trial)] if trial is not None else advice.answer(result).splitlines()


def _sizes(result: SweepResult) -> list[tuple[str, int]]:
    """The world of each cell, and its complete trials."""
    return [
        (model.world(runtime), sum(row.result.trial == "complete" for row in rows))
        for _, runtime, rows in model.groups(result)
    ]


def opening(result: SweepResult, answer: str, table: Comparison | None) -> Opening:
    """The opening of a sweep or a single trial. Without a ``table`` of the script's own, one is made from the rows."""
    trial, note = single_trial.only(result), ""
    groups, described = groups_of(result), result.description
    covered = bool(groups) and sum(len(group.trials) for group in groups) == len(result.rows)
    # Where the benchmark's table has every cell, it takes the sweep's metric as a column and replaces the digest.
    more = dict.fromkeys([*described.shown, *[described.metric] * (covered and table is None)])
    itemized = table is None and trial is not None  # the metrics of a single trial
    if table is None and not covered:
        table, note = (trial_digest(trial), "") if trial is not None and trial.protocol else digest(result)
    lines = answer_lines(result, answer)
    if table is not None and not itemized:
        said = any(ALIKE in line for line in lines)
        note = f"{basis(_sizes(result), alike_by='' if said else alike_by(result))} {note}".strip()
    found = Opening.of(lines, table, note, advice.harmed(result))
    found = replace(
        found,
        scores=scores_of(groups, list(more)) if groups else None,
        facts=tuple(conditions.facts(result, groups)),
        cautions=tuple(conditions.cautions(result, groups)),
    )
    return replace(found, rest=()) if found.rest == (single_trial.CLEAN,) else found  # the headline has said that
