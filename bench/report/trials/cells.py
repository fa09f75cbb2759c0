"""The trials of each cell, worst first, and the choice of those that get a page in the report."""

import math
import shlex
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import chain, zip_longest

import msgspec

from ...metrics.catalog import THROUGHPUT
from ...metrics.sustained import overloaded
from ...results.grid import describe
from ...results.keys import KEY
from ...results.mirror import shown
from ...results.result import SweepResult
from ...results.store import Row
from ...summary import Group, Measure, summarize
from ...summary.metrics import Estimate, counts, measure
from ...trial import Result
from ..benchmark.disturbance import disturbed_trials
from ..sentences.numbers import estimate_text
from ..tables import flagged
from ..tables.model import cell_anchor, world

SMALL_SWEEP, MOST_PAGES = 120, 50
"""Of up to the first number of trials, each has a page in the report. Of more, at most the second number have one."""
SLOW = 2.0
"""A trial is flagged as slow if it is this many times worse than the median of its cell."""
FEWEST = 3
"""Of fewer trials, the median does not show what is normal."""


@dataclass(frozen=True)
class Listed:
    """One trial in the list of its cell.

    Attributes:
        row: as it is stored.
        anchor: id of its page, if it gets one.
        flags: why it deserves a look, in a word or two each; the most serious first.
        median: whether it is the median trial of its cell.
    """

    row: Row
    anchor: str
    flags: tuple[str, ...]
    median: bool

    @property
    def key(self) -> str:
        """As much of its key as a command needs."""
        return self.row.key[:KEY]

    @property
    def remark(self) -> str:
        """Its flags, and whether it is the median."""
        return ", ".join([*self.flags, *["median"] * self.median])

    @property
    def look(self) -> str:
        """The class that colours its remark."""
        return flagged.look(self.flags) if self.flags else ""


@dataclass(frozen=True, eq=False)
class CellTrials:
    """The trials of one cell in one runtime.

    Attributes:
        result: the sweep.
        group: the cell in its summary.
        rows: its trials.
        measures: the metrics to show.
        ranking: the metrics that order the trials.
    """

    result: SweepResult
    group: Group
    rows: tuple[Row, ...]
    measures: tuple[Measure, ...]
    ranking: tuple[Measure, ...]

    @property
    def anchor(self) -> str:
        """The id of its list."""
        return cell_anchor(self.group)

    @property
    def title(self) -> str:
        """The values of its axes, and its runtime."""
        return f"{describe(self.rows[0].point) or self.group.name} ({world(self.group.runtime)})"

    @cached_property
    def trials(self) -> list[Listed]:
        """Flagged trials first, and otherwise from the worst to the best."""
        ordered = sorted(self.rows, key=lambda row: [-_cost(each, row.result) for each in self.ranking])
        counted = [row for row in ordered if counts(row.result)]
        median = counted[(len(counted) - 1) // 2] if counted else None
        listed = [Listed(row, self._anchor_of(row), self._flags(row.result), row is median) for row in ordered]
        return sorted(listed, key=_urgency)

    def times_worse(self, metric: Measure, trial: Result) -> float:
        """How many times worse than the cell's median a trial is; NaN where that is not known."""
        own, median = metric.read(trial), self.group.estimate(metric)
        if own is None or median is None or len(median.readings) < FEWEST or not counts(trial):
            return math.nan
        worse, better = (median.value, own.value) if metric.maximise else (own.best, median.value)
        return worse / better if better > 0 else math.inf if worse > 0 else math.nan

    @cached_property
    def speeds(self) -> list[Measure]:
        """The metrics in which a trial can be slow."""
        return [each for each in self.measures if each.unit == "s" or each.name == THROUGHPUT]

    def values(self, trial: Result) -> list[str]:
        """Its :attr:`measures` as text."""
        return [reading_text(each, trial) for each in self.measures]

    @cached_property
    def sweeps(self) -> list[str]:
        """The folders that hold its trials: one, unless several sweeps were joined."""
        return [*dict.fromkeys(shown(self.result.folder_of(row.sitting)) for row in self.rows)]

    def command(self, row: Row) -> str:
        """The command that writes the page of one of its trials."""
        return shlex.join(["bench", "report", shown(self.result.folder_of(row.sitting)), "--trial", row.key[:KEY]])

    def _anchor_of(self, row: Row) -> str:
        # A live trial that ran in two of the joined sweeps has the same key in both.
        return f"trial-{row.key[:KEY]}" + f"-{row.sitting}" * bool(self.result.sources)

    @cached_property
    def _disturbed(self) -> set[int]:
        return set(map(id, disturbed_trials(self.group, self.measures)))

    def _flags(self, trial: Result) -> tuple[str, ...]:
        slow = any(self.times_worse(each, trial) >= SLOW for each in self.speeds)
        return (
            *flagged.reasons(trial),
            *["overloaded"] * overloaded(trial),
            *["slow"] * slow,
            *["disturbed"] * (id(trial) in self._disturbed),
        )


def reading_text(metric: Measure, trial: Result) -> str:
    """A metric of one trial, as the table of the summary writes it."""
    reading = metric.read(trial) if metric.harm or counts(trial) else None
    if reading is None:
        return "–"
    value, _, worst = reading
    return estimate_text(metric, Estimate(value, math.nan, math.nan, (reading,), reading.at_most, worst))


def _cost(metric: Measure, trial: Result) -> float:
    """The value that a list shows, so that it is in order. An outage too short to detect counts as its lower bound."""
    reading = metric.read(trial)
    if reading is None:
        return math.inf
    return -reading.value if metric.maximise else reading.best if reading.at_most else reading.value


def _urgency(trial: Listed) -> int:
    if not trial.flags:
        return 3
    return 0 if trial.look == "invalid" else 2 if trial.flags == ("disturbed",) else 1


def cells_of(result: SweepResult) -> list[CellTrials]:
    """The cells that ran trials of a protocol. The value of a function has no evidence to show.

    With ``rate=max``, the cells of the first screen are followed by one for each rate that was probed.
    """
    if result.description.searches is not None:
        probes = replace(result, description=msgspec.structs.replace(result.description, searches=None))
        return [*cells_of(result.judged), *cells_of(probes)]
    if not any(row.result.protocol for row in result.rows):
        return []
    summary = summarize(result)
    row_of = {id(row.result): row for row in result.rows}
    ranking = summary.ranking or (measure("p99_s"),)
    return [
        CellTrials(result, group, tuple(row_of[id(each)] for each in group.trials), summary.measures, ranking)
        for group in summary.groups
    ]


def with_pages(cells: Sequence[CellTrials], first: Collection[str], most: int) -> list[tuple[CellTrials, Listed]]:
    """All trials if there are at most so many. Otherwise the flagged ones, and the median of each cell.

    If these are too many, each kind gets half. The cells take turns, so that one bad cell cannot use up all pages.

    Args:
        cells: all of them.
        first: the anchors of the cells that go first, because they are on the first screen.
        most: the number of pages.
    """
    if sum(len(cell.rows) for cell in cells) <= most:
        return [(cell, each) for cell in cells for each in cell.trials]
    most = min(most, MOST_PAGES)
    ordered = sorted(cells, key=lambda cell: cell.anchor not in first)
    turns = zip_longest(*([(cell, each) for each in cell.trials if each.flags] for cell in ordered))
    suspects = sorted(filter(None, chain.from_iterable(turns)), key=lambda pair: _urgency(pair[1]))
    medians = [(cell, each) for cell in ordered for each in cell.trials if each.median]
    share = max(most // 2, most - len(medians))
    chosen = {each.anchor: (cell, each) for cell, each in (*suspects[:share], *medians, *suspects[share:])}
    return list(chosen.values())[:most]
