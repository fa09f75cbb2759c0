"""The table of a benchmark, and its forms for a terminal and for Markdown."""

from __future__ import annotations

import textwrap
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import zip_longest
from typing import NamedTuple

from ...literal import one_line
from ...results.answer import Choice, Comparison, words
from ...results.grid import axis_title, listed
from ...results.harmed import unchecked
from ...stats.intervals import LEVEL, median_interval
from ...trial import Result
from .. import model
from .conditions import disturbances
from .groups import Group, overloaded
from .measures import OF_SERVED, UNSERVED, Measure, measures_of

GAP = "  "
WIDEST = 26
"""Characters of a terminal's column; longer texts are wrapped."""


class Entry(NamedTuple):
    """A value, the interval or remark below it, and the class that colours it."""

    text: str
    below: str = ""
    look: str = ""


@dataclass(frozen=True)
class Scores:
    """A row per cell and runtime, whose first entry names it. ``note`` says how to read the numbers."""

    headings: tuple[str, ...]
    rows: tuple[tuple[Entry, ...], ...]
    note: str

    def comparison(self) -> Comparison:
        """The same with one text per entry."""
        texts = ([f"{each.text} {each.below}".strip() for each in row] for row in self.rows)
        rows = tuple(Choice(label, tuple(map(words, others))) for label, *others in texts)
        return Comparison(self.headings[1:], rows, self.headings[0])

    def text(self, width: int) -> str:
        """Aligned columns. Those that do not fit continue in a second table, so that no number is broken."""
        first, *others = (_lines(name, [row[at] for row in self.rows]) for at, name in enumerate(self.headings))
        blocks = [[first]]
        for column in others:
            if sum(len(each[0][0] + GAP) for each in blocks[-1]) + len(column[0][0]) > width:
                blocks.append([first])
            blocks[-1].append(column)
        return "\n\n".join(map(_block, blocks))


def _lines(heading: str, entries: Sequence[Entry]) -> list[list[str]]:
    """The lines of a column's heading, of the rule below it and of each entry, all of one width."""
    body = [[line for text in each[:2] for line in textwrap.wrap(one_line(text), WIDEST)] for each in entries]
    width = min(WIDEST, max(map(len, [*heading.split(), *(line for lines in body for line in lines)])))
    parts = [textwrap.wrap(one_line(heading), width), ["-" * width], *body]
    return [[line.ljust(width) for line in lines or [""]] for lines in parts]


def _block(columns: Sequence[list[list[str]]]) -> str:
    widths = [len(column[0][0]) for column in columns]
    lines = (line for row in zip(*columns, strict=True) for line in zip_longest(*row, fillvalue=""))
    return "\n".join(GAP.join(map(str.ljust, line, widths)).rstrip() for line in lines)


def scores_of(groups: Sequence[Group], more: Sequence[str]) -> Scores:
    """The table of some groups, with ``more`` columns of the frame."""
    measures = measures_of(groups, more)
    both = len({group.runtime for group in groups}) > 1
    labels = [Entry(group.label, f"({model.world(group.runtime)})" * both) for group in groups]
    columns = [(", ".join(map(axis_title, groups[0].point)) or "protocol", labels)]
    for measure in measures:
        heading = "harm: " * bool(measure.harm) + measure.title
        columns.append((heading, [_entry(measure, group) for group in groups]))
    if not any(measure.harm for measure in measures):
        columns.append(("harm", [_harmless(group) for group in groups]))
    columns.append(("verdict", [_verdict(group.trials) for group in groups]))
    rows = tuple(zip(*(entries for _, entries in columns), strict=True))
    return Scores(tuple(name for name, _ in columns), rows, _note(groups, measures))


_MISSING = Entry("not measured", look="faint")


def _may_hide(group: Group) -> set[str]:
    """The harms whose counts are only lower bounds."""
    return {name for trial in group.trials for name, each in trial.harm.items() if each.at_least}


def _harmless(group: Group) -> Entry:
    if not _harms([group]):
        return _MISSING
    return Entry("none seen" if _may_hide(group) else "none")


def _entry(measure: Measure, group: Group) -> Entry:
    found = measure.of(group)
    if found is None:
        return _MISSING if measure.harm else Entry("-", look="faint")
    bad = found.value == float("inf") or (found.value > 0 and (measure is UNSERVED or bool(measure.harm)))
    text = measure.told(found)
    if measure.harm in _may_hide(group):
        text = f"at least {text}" if found.value else "none seen"
    return Entry(text, measure.span(found), "amber" * bad)


def _outcome(trial: Result) -> str:
    if trial.error is not None:
        return "failed"
    if trial.verdict != "invalid" and (trial.trial == "void" or overloaded(trial)):
        return "overloaded" if overloaded(trial) else "void"
    return "safety not checked" if unchecked(trial) else trial.verdict


def _verdict(trials: Sequence[Result]) -> Entry:
    """The worst outcome, and in how many of the trials."""
    counts = Counter(map(_outcome, trials))
    order = ("invalid", "failed", "overloaded", "void", "unknown", "safety not checked", "valid")
    worst = min(counts, key=order.index)
    disturbed = sum(bool(disturbances(each)) for each in trials)
    doubtful = worst != "valid" or disturbed or any(each.harmful or each.unavailable_censored for each in trials)
    look = "invalid" if worst in order[:2] else "warn" if doubtful else "valid"
    return Entry(f"{worst} {counts[worst]}/{len(trials)}", f"({disturbed} disturbed)" * bool(disturbed), look)


def _harms(groups: Sequence[Group]) -> list[str]:
    """The harms that were measured and could have happened."""
    names = (name for group in groups for trial in group.trials for name, each in trial.harm.items() if each.of)
    return [axis_title(name) for name in dict.fromkeys(names)]


def _note(groups: Sequence[Group], measures: Sequence[Measure]) -> str:
    said = [_intervals(sorted({len(group.counted) for group in groups} - {0}))]
    if any(each.title.endswith(OF_SERVED) for each in measures):
        said.append('Unserved requests were refused or never answered; "of served" leaves them out.')
    if measured := _harms(groups):
        how = ", as a share over all trials" * any(each.harm for each in measures)
        said.append(f"Harm measured{how}: {listed(measured)}.")
    return " ".join(filter(None, said))


def _intervals(sizes: Sequence[int]) -> str:
    """What the brackets mean for groups of these sizes."""
    levels = {size: median_interval(range(size)).level for size in sizes if size > 1}
    if not levels:
        return "One trial per cell gives no interval." * bool(sizes)
    few = [f"{level:.0%} for {size} trials" for size, level in levels.items() if level < LEVEL]
    kinds = ["a 95% interval"] * (len(few) < len(levels))
    kinds += [f"the range, which holds the true median with a confidence of {listed(few)}"] * bool(few)
    single = " One trial gives no interval." * (1 in sizes)
    return f"Medians over trials. Where trials differ, brackets give {', or '.join(kinds)}.{single}"
