"""What a person sees while a sweep runs: a live table on a terminal, plain lines elsewhere."""

import math
import sys
import time
from bisect import insort
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol, TextIO

from ..checkers import harm as harms
from ..execution.monitor import Monitor
from ..metrics.catalog import LATENCIES, metric_of
from ..metrics.declaration import RATE, SECONDS
from ..results.columns import all_columns
from ..results.figure import figure_of
from ..results.grid import Cell, axis_title, show, spaced
from ..results.harmed import unchecked
from ..results.running import State
from ..support.literal import printable
from ..trial import Result, promises
from ..trial.sample import Sample
from ..units import plural

if TYPE_CHECKING:
    from rich.console import Group
    from rich.table import Table

LINE_EVERY_S = 5.0
LATEST = 12
"""The table of a study shows so many of its latest cells."""
MOST_RUNNING = 8
"""The terminal shows the samples of so many trials that run side by side."""


@dataclass
class Tally:
    """Where one cell stands.

    Attributes:
        metric: its values by runtime, in ascending order.
        silent: trials in which the system had not recovered when the load ended.
        stuck: those of the invalid that violated liveness alone.
        harmful: trials that did harm; ``harm`` is its sum.
        unchecked: valid trials in which no safety property was checked.
    """

    sim: int = 0
    live: int = 0
    failed: int = 0
    void: int = 0
    silent: int = 0
    invalid: int = 0
    stuck: int = 0
    metric: dict[str, list[float]] = field(default_factory=lambda: {"sim": [], "ray": []})
    harmful: int = 0
    unchecked: int = 0
    harm: harms.Harms = field(default_factory=dict)
    valid: int = 0
    unknown: int = 0

    def add(self, result: Result, metric: str) -> None:
        """Count a finished trial."""
        if result.runtime == "ray":
            self.live += 1
        else:
            self.sim += 1
        self.failed += result.error is not None
        self.invalid += result.verdict == "invalid"
        self.valid += result.verdict == "valid"
        self.unknown += result.verdict == "unknown" and result.trial == "complete"
        self.stuck += result.verdict == "invalid" and promises.only_liveness(promises.failed(result.checks))
        self.void += result.trial == "void" and result.error is None
        self.harmful += result.harmful
        self.unchecked += unchecked(result)
        self.harm = harms.total([self.harm, result.harm])
        if result.trial != "complete":
            return
        self.silent += result.unavailable_censored
        if not math.isnan(value := figure_of(result, metric, optional=True)):
            insort(self.metric[result.runtime], value)

    def median(self, runtime: str) -> float:
        """Of the metric over complete trials; NaN without any."""
        values = self.metric[runtime]
        return (values[(len(values) - 1) // 2] + values[len(values) // 2]) / 2 if values else math.nan

    @property
    def verdict(self) -> str:
        """In one word."""
        if self.invalid:
            return f"{self.invalid} violated{' liveness' if self.stuck == self.invalid else ''}"
        if self.failed:
            return f"{self.failed} failed"
        parts = [f"{self.void} void"] * bool(self.void) + [f"{self.silent} not recovered"] * bool(self.silent)
        parts += [f"{self.harmful} with harm"] * bool(self.harmful) + ["safety not checked"] * bool(self.unchecked)
        parts += [f"{self.unknown} unknown"] * bool(self.unknown)
        return ", ".join(parts) or ("valid" if self.valid else "")


@dataclass
class Board:
    """Everything there is to show.

    Attributes:
        cells: of the grid.
        metric: the column shown.
        seeds, live: trials wanted a cell; a budget may add more seeds.
        phase: what is going on, in a few words.
        deadline: monotonic time at which the budget ends, None without one.
        remaining_s: estimate of the time that the planned trials still take, as of the monotonic time ``estimated``.
        ended: no more trials will come.
        race: during a race, which settings remain.
        fills_budget: trials are added until the deadline.
        searches: a study adds the cells as it goes.
        monitor: has the samples of the live trials that are running.
    """

    cells: Sequence[Cell]
    metric: str
    seeds: int
    live: int
    phase: str = ""
    deadline: float | None = None
    remaining_s: float | None = None
    began: float = field(default_factory=time.monotonic)
    tallies: list[Tally] = field(default_factory=list)
    ended: bool = False
    race: str = ""
    searches: bool = False
    fills_budget: bool = False
    estimated: float = field(default_factory=time.monotonic)
    monitor: Monitor = field(default_factory=Monitor)

    def __post_init__(self) -> None:
        """One tally a cell."""
        self.tallies = [Tally() for _ in self.cells]

    @property
    def done(self) -> int:
        """Trials finished."""
        return sum(tally.sim + tally.live for tally in self.tallies)

    @property
    def left_s(self) -> float | None:
        """Seconds until the end, as far as known."""
        budget_s = math.inf if self.deadline is None else max(0.0, self.deadline - time.monotonic())
        if self._only_the_deadline_is_known or (self.fills_budget and self.deadline is not None):
            return budget_s
        return self.remaining_s and min(budget_s, max(0.0, self.remaining_s - (time.monotonic() - self.estimated)))

    @property
    def _only_the_deadline_is_known(self) -> bool:
        """Whether the results decide how many trials follow, so that the run may end well before its deadline."""
        is_open = bool(self.race) or self.searches or not self.remaining_s
        return self.deadline is not None and is_open and not self.fills_budget

    def expect(self, remaining_s: float | None) -> None:
        """Set the estimate of the time left, which counts down from now on."""
        self.remaining_s, self.estimated = remaining_s, time.monotonic()

    def state(self, to_come: int | None, earlier: int = 0) -> State:
        """Return the state for the run's folder.

        Args:
            to_come: the trials that have yet to finish, or None if that is unknown.
            earlier: the finished trials that the tallies do not count.
        """
        done = earlier + self.done
        total = None if to_come is None else done + to_come
        at_most, trials = self._only_the_deadline_is_known, self.monitor.trials()
        return State(done=done, total=total, left_s=self.left_s, at_most=at_most, phase=self.phase, trials=trials)

    def headline(self) -> str:
        """Phase, trials, elapsed and remaining time, in one line."""
        failed, invalid, stuck = (sum(getattr(t, n) for t in self.tallies) for n in ("failed", "invalid", "stuck"))
        parts = ["" if self.ended else self.phase, plural(len(self.cells), "cell"), plural(self.done, "trial")]
        parts += [f"{failed} failed"] if failed else []
        parts.append(promises.told(invalid - stuck, stuck))
        if harmful := sum(tally.harmful for tally in self.tallies):
            parts.append(f"harm in {plural(harmful, 'trial')}")
        parts.append(f"{time.monotonic() - self.began:.0f} s")
        if self.left_s is not None and not self.ended:
            parts.append(f"{'at most' if self._only_the_deadline_is_known else 'about'} {self.left_s:.0f} s left")
        return ", ".join(part for part in parts if part)


class Progress(Protocol):
    """Shows a board as it changes."""

    def phase(self, text: str) -> None:
        """Something else is going on now."""
        ...

    def note(self, text: str) -> None:
        """Something a person should know, kept on the screen."""
        ...

    def finished(self, cell: Cell, result: Result) -> None:
        """A trial ended."""
        ...

    def close(self) -> None:
        """No more to come."""
        ...


def _value(number: float, metric: str) -> str:
    if math.isnan(number):
        return "-"
    if math.isinf(number):
        return "unanswered" if metric in LATENCIES else "beyond"  # what was observed, in half of the trials or more
    unit = metric_of(metric).unit
    if unit == RATE:
        return f"{number:,.0f}/s" if number >= 10 else f"{number:.3g}/s"
    return spaced(float(f"{number:.3g}")) if unit == SECONDS else f"{number:.4g}"


def _running_line(cell: str, seed: int, sample: Sample) -> str:
    return f"{cell}, seed {seed}: {sample}"


class Lines:
    """Plain lines: each live trial, a sample of a long one now and then, and the simulation every five seconds."""

    def __init__(self, board: Board, stream: TextIO | None = None) -> None:
        self.board = board
        self.stream = stream or sys.stdout
        self.last = -math.inf
        board.monitor.show = self._sampled

    def _sampled(self, cell: str, seed: int, sample: Sample) -> None:
        if sample.is_logged:
            self._print(f"[{time.monotonic() - self.board.began:5.1f} s] {_running_line(cell, seed, sample)}")

    def _print(self, text: str) -> None:
        print(printable(text), file=self.stream, flush=True)

    def phase(self, text: str) -> None:
        """See :class:`Progress`."""
        self.board.phase = text
        self._print(f"[{time.monotonic() - self.board.began:5.1f} s] {text}")

    def note(self, text: str) -> None:
        """See :class:`Progress`."""
        self._print(text)

    def finished(self, cell: Cell, result: Result) -> None:
        """See :class:`Progress`."""
        self.board.tallies[cell.index].add(result, self.board.metric)
        elapsed = time.monotonic() - self.board.began
        first = self.last == -math.inf and self.board.done == 1  # counting takes a pass over all cells
        if result.runtime == "ray" or result.error is not None or result.verdict == "invalid" or first:
            metric = self.board.metric
            shown = all_columns(result).get(metric)
            value = figure_of(result, metric, optional=True) if shown is None else float(shown)
            figure = f"{axis_title(metric)} {_value(value, metric)}"
            word = result.error or (result.void_reason if result.trial == "void" else result.verdict)
            if word == "none":
                word = "computed"
            elif word == "unknown" and "unknown" not in result.checks.values():
                word = "unknown: no check failed, but there is too little evidence for a verdict"
            elif word == "valid":
                word = "valid" + promises.caveat(result.harm, "", result.checks)
            world = "live" if result.runtime == "ray" else "sim"
            self._print(f"[{elapsed:5.1f} s] {world} {cell.label}: {figure}, {word}")
        if result.runtime == "sim" and elapsed - self.last >= LINE_EVERY_S:
            self.last = elapsed
            self._print(f"[{elapsed:5.1f} s] {self.board.headline()}")

    def close(self) -> None:
        """See :class:`Progress`."""
        self.board.ended = True
        self._print(f"[{time.monotonic() - self.board.began:5.1f} s] {self.board.headline()}")


class LiveTable:
    """A table that changes in place."""

    def __init__(self, board: Board) -> None:
        from rich.live import Live

        from ..support.console import Console

        self.board = board
        self.console = Console()
        self.live = Live(
            console=self.console, get_renderable=self._render, refresh_per_second=2, vertical_overflow="visible"
        )
        self.live.start()

    def _render(self) -> Group:
        """Return the table, and below it the latest sample of each running trial, where a long table hides none."""
        from rich.console import Group
        from rich.text import Text

        trials = self.board.monitor.trials()
        lines = [_running_line(each.cell, each.seed, each.samples[-1]) for each in trials[:MOST_RUNNING]]
        if len(trials) > MOST_RUNNING:
            lines.append(f"and {plural(len(trials) - MOST_RUNNING, 'more trial')}")
        return Group(self._table(), *map(Text, lines))

    def _table(self) -> Table:
        from rich.table import Table

        board = self.board
        table = Table(title=board.headline(), title_justify="left", title_style="bold", box=None, pad_edge=False)
        # A study adds cells while another thread draws them.
        shown = list(zip(board.cells, board.tallies, strict=False))[-LATEST if board.searches else 0 :]
        axes = list(dict.fromkeys(name for cell, _ in shown for name in cell.point))
        for name in axes:
            table.add_column(axis_title(name), justify="right")
        title = axis_title(board.metric)
        table.add_column(f"{title}\nsimulated", justify="right")
        table.add_column("seeds", justify="right")
        if board.live:
            table.add_column(f"{title}\nlive", justify="right")
            table.add_column("trials", justify="right")
        table.add_column("verdict")
        measured = any(tally.harm for tally in board.tallies)
        if measured:
            table.add_column("harm")
        for cell, tally in shown:
            row = [show(name, cell.point[name]) if name in cell.point else "" for name in axes]
            seeds, live = ("", "") if board.searches else (f"/{cell.of(board.seeds)}", f"/{board.live * cell.lives}")
            row += [_value(tally.median("sim"), board.metric), f"{tally.sim}{seeds}"]
            if board.live:
                row += [_value(tally.median("ray"), board.metric), f"{tally.live}{live}"]
            amber = tally.failed or tally.void or tally.silent or tally.harmful or tally.unchecked or tally.unknown
            style = "red" if tally.invalid else "yellow" if amber else None
            row.append(tally.verdict)
            row += [harms.told(tally.harm) or ("none" if tally.harm else "-")] * measured
            table.add_row(*row, style=style)
        return table

    def phase(self, text: str) -> None:
        """See :class:`Progress`."""
        self.board.phase = text
        self.live.refresh()

    def note(self, text: str) -> None:
        """See :class:`Progress`."""
        self.console.print(text, highlight=False, markup=False)

    def finished(self, cell: Cell, result: Result) -> None:
        """See :class:`Progress`."""
        self.board.tallies[cell.index].add(result, self.board.metric)
        if result.error is not None:
            self.note(f"failed: {cell.label}, seed {result.seed}: {result.error}")

    def close(self) -> None:
        """See :class:`Progress`."""
        self.board.ended = True
        self.live.stop()


def make_progress(board: Board, *, plain: bool | None = None) -> Progress:
    """A live table if standard output is a terminal, plain lines otherwise or if asked for."""
    use_lines: Any = not sys.stdout.isatty() if plain is None else plain
    return Lines(board) if use_lines else LiveTable(board)
