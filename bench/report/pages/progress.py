"""How far a run has come, as its page and the list of runs show it.

A served page has two speeds. Its progress and the plots of its running trials are fetched every second, and take a few
milliseconds to make. The report below them takes seconds of CPU time, which live trials on this machine need. So
``progress.js`` loads the report again only after new trials, and after a pause that grows with that cost.
"""

from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import msgspec

from ...errors import UsageError
from ...history.storage import UNFINISHED
from ...results import running
from ...results.answer import ANSWER
from ...results.files import holds_trials
from ...results.single_runs import HISTORY, RESULT, TRIAL
from ...results.stored_trials import decode_trial
from ...support.files.text import json_text
from ...units import in_words, plural
from ..drawings import running_trial
from .violations import Again

REPORT_SHARE = 0.03
"""The share of one CPU that an open page may spend on rendering the report of a running run again."""
SHORTEST_PAUSE_S = 10.0
"""Between two such reports, so that a cheap one can be read before it changes."""
MOST_PLOTTED = 4
"""Of the trials that run side by side. The others get one line each."""
WORDS = {"running": "running", "interrupted": "interrupted", "unfinished": "not ended"}


@dataclass(frozen=True)
class Progress:
    """A run that has not finished.

    Attributes:
        status: a key of :data:`WORDS`, as :class:`bench.results.running.Standing` explains them.
        state: what it last wrote of itself; None if it wrote nothing.
        single: it is one trial, which cannot be resumed.
        command: resumes it, or runs a single trial again; empty if there is none.
        has_results: it has stored anything from which a report can be made.
    """

    status: str
    state: running.State | None
    single: bool
    command: str
    has_results: bool

    @property
    def word(self) -> str:
        """The status for people."""
        return WORDS[self.status]

    @property
    def count(self) -> str:
        """``18 of 180 trials``; empty for a single trial, and if the run has not said."""
        if self.state is None or self.single:
            return ""
        if not self.state.total:
            return plural(self.state.done, "trial")
        return f"{self.state.done:,} of {plural(self.state.total, 'trial')}"

    @property
    def left(self) -> str:
        """``about 2 min left``; empty without an estimate."""
        if self.state is None or self.state.left_s is None:
            return ""
        return f"{'at most' if self.state.at_most else 'about'} {in_words(max(1.0, self.state.left_s))} left"

    def with_stored(self, trials: int) -> Progress:
        """Return it with this count if it has stopped. Its last state can be a second older than its last trial."""
        if self.status == "running" or self.state is None:
            return self
        total = self.state.total and max(trials, self.state.total)
        return replace(self, state=msgspec.structs.replace(self.state, done=trials, total=total))

    @property
    def brief(self) -> str:
        """The count and the time left."""
        return ", ".join(filter(None, (self.count, self.left)))


def progress_of(folder: Path, again: Again | None = None) -> Progress | None:
    """Return the progress of the run in a folder, or None if it has finished.

    Raises:
        UsageError: the state is a link, which may lead out of the folder.
    """
    if (folder / running.FILE).is_symlink():
        raise UsageError(f"{running.FILE} is a link, which may lead out of the folder")
    status, state, resume = running.standing(folder)
    if holds_trials(folder):
        stored = any(folder.glob("trials/part-*")) or (folder / "trials.jsonl").is_file()
        return None if status == "finished" else Progress(status, state, False, resume, stored)
    if (folder / RESULT).is_file() or (folder / ANSWER).is_file():
        return None
    if status == "running":  # its history is still growing, and judging that would take the trial's CPUs
        return Progress(status, state, True, "", False)
    stored = any((folder / name).is_file() for name in (HISTORY, HISTORY + UNFINISHED))
    return Progress("interrupted" if state else "unfinished", state, True, _again(folder, again), stored)


def _again(folder: Path, again: Again | None) -> str:
    if again is None or (folder / TRIAL).is_symlink():
        return ""
    try:
        return again(decode_trial(json_text(folder / TRIAL), folder / TRIAL)) or ""
    except UsageError, msgspec.MsgspecError:  # its report says what is wrong with the file
        return ""


def part(progress: Progress | None) -> str:
    """Return the HTML that the script of a page fetches every second."""
    trials = progress.state.trials if progress and progress.state else ()
    plotted = [(each, running_trial.panels(each.samples)) for each in trials[:MOST_PLOTTED]]
    return _render("progress.html", progress=progress, trials=plotted + [(each, []) for each in trials[MOST_PLOTTED:]])


def above(report: str, progress: Progress | None, cost_s: float) -> str:
    """Return a report with the progress at its top, and its answer marked as provisional.

    A finished run gets only the script, which puts the reader back in place after the last update.

    Args:
        report: the HTML of the report.
        progress: None if the run has finished.
        cost_s: the CPU time that rendering the report took.
    """
    if progress is not None:
        pause_s = max(SHORTEST_PAUSE_S, cost_s / REPORT_SHARE)
        top = _render("progress_top.html", progress=progress, part=part(progress), pause_s=pause_s)
        report = report.replace("</h1>", f"</h1>\n{top}", 1)
    start, end, rest = report.rpartition("</body>")
    return f"{start}<script>{_render('progress.js')}</script>\n{end}{rest}"


def alone(progress: Progress, title: str, folder: str) -> str:
    """Return the page of a run that has no results yet."""
    return above(_render("no_results.html", title=title, folder=folder), progress, 0.0)


def _render(template: str, **values: Any) -> str:
    from ..templates import environment

    return str(environment().get_template(template).render(**values))
