"""What a person sees while a study runs: one line in place on a terminal, a line every few seconds elsewhere."""

from __future__ import annotations

import math
import time
from typing import Any, Protocol

from ..literal import printable
from ..trial import promises
from ..units import plural
from . import metrics
from .advice import value_text
from .declarations import Searched
from .log import Measurement, sample
from .outcome import Estimate
from .search import Search
from .study import SEEN, Study

LINE_EVERY_S = 5.0


class Progress(Protocol):
    """Shows how far a study has come."""

    def phase(self, text: str, trials: int | None = None) -> None:
        """Something else is going on now, with so many trials, if that is known."""
        ...

    def note(self, text: str) -> None:
        """Something a person should know, kept on the screen."""
        ...

    def finished(self, found: Measurement) -> None:
        """A trial ended."""
        ...

    def told(self, search: Search) -> None:
        """A generation ended."""
        ...

    def close(self) -> None:
        """No more to come."""
        ...


class Lines:
    """Plain lines: each generation, each violation and failure, and every five seconds the count of trials."""

    def __init__(self, study: Study, began: float | None = None) -> None:
        self.study = study
        self.candidates = study.candidates if study.points is None else len(study.points)
        self.began = time.monotonic()
        self.zero = self.began if began is None else began
        self.last = self.began
        self.search_s = 0.0
        self.text = ""
        self.expected: int | None = None
        self.first, self.since = 0, self.began
        self.trials = self.violations = self.stuck = self.failed = self.tried = self.harmful = 0

    def show(self, text: str) -> None:
        """A line with the time since the start."""
        print(f"[{time.monotonic() - self.zero:5.1f} s] {printable(text)}", flush=True)

    def headline(self) -> str:
        """Phase, trials, violations and failures."""
        parts = [self.text, plural(self.trials, "trial")]
        parts += [promises.told(self.violations, self.stuck)]
        parts += [f"harm in {plural(self.harmful, 'trial')}"] * bool(self.harmful)
        parts += [f"{self.failed} failed"] * bool(self.failed)
        return ", ".join(part for part in parts if part)

    def remaining(self) -> str:
        """Of the phase: from how long its trials (in the search: its candidates) took so far."""
        if self.expected is not None:
            done = self.trials - self.first
            left = (time.monotonic() - self.since) / done * (self.expected - done) if done else 0.0
            return f" ({done} of {self.expected} in this phase), about {left:.0f} s left" if done else ""
        if not self.tried or self.tried >= self.candidates or not self.trials:
            return ""
        left = max(0.0, self.search_s - (time.monotonic() - self.began))
        return f", about {left:.0f} s of search left"

    def phase(self, text: str, trials: int | None = None) -> None:
        """See :class:`Progress`."""
        self.text = text
        self.expected, self.first, self.since = trials, self.trials, time.monotonic()
        self.show(text)

    def note(self, text: str) -> None:
        """See :class:`Progress`."""
        self.show(text)

    def finished(self, found: Measurement) -> None:
        """See :class:`Progress`."""
        self.trials += 1
        self.violations += found.unsafe
        self.stuck += found.stuck
        self.harmful += found.harmful
        self.failed += found.error is not None
        if found.unsafe or (found.error is not None and self.failed <= 3):
            what = "violates a safety property" if found.error is None else f"failed: {found.error}"
            self.note(f"{self.study.described(found.point)}, seed {found.seed}: {what}")
        self.tick()

    def tick(self) -> None:
        """Show the headline, if it is time to."""
        if time.monotonic() - self.last >= LINE_EVERY_S:
            self.last = time.monotonic()
            self.show(self.headline() + self.remaining())

    def count(self, search: Search) -> None:
        """Count the candidates. After the first ones, say so if the study waits for a metric that no trial has."""
        first = () if self.tried else search.candidates
        if complete := [one for each in first for one in each.found if one.trial == "complete"]:
            for name in self.study.figures:
                if not sample(complete, name) and not name.endswith(SEEN):
                    self.note(f"no trial so far could measure '{name}'; without it nothing can be recommended")
        self.tried = len(search.candidates)
        self.search_s = (time.monotonic() - self.began) / self.tried * self.candidates

    def told(self, search: Search) -> None:
        """See :class:`Progress`."""
        self.count(search)
        self.last = time.monotonic()
        self.show(f"{standing(search, self.study)}{self.remaining()}")

    def close(self) -> None:
        """See :class:`Progress`."""


class Status(Lines):
    """The same in place."""

    def __init__(self, study: Study) -> None:
        from ..console import Console

        super().__init__(study)
        self.console = Console()
        self.best = ""
        self.status: Any = self.console.status("starting")
        self.status.start()

    def show(self, text: str) -> None:
        """Change the line."""
        self.status.update(f"{text}{self.best}")

    def note(self, text: str) -> None:
        """A line that stays."""
        self.console.print(text, highlight=False, markup=False)

    def tick(self) -> None:
        """Always."""
        self.show(self.headline() + self.remaining())

    def told(self, search: Search) -> None:
        """A generation's line stays in sight until the next."""
        self.count(search)
        self.best = f"\n{standing(search, self.study)}"
        self.tick()

    def close(self) -> None:
        """Leave the terminal as it was."""
        self.status.stop()


def standing(search: Search, study: Study) -> str:
    """Candidates so far, how many were given up, and the best value of each objective among those that hold."""
    fates = [each.fate for each in search.candidates]
    parts = [f"{len(fates)} of {plural(study.candidates if study.points is None else len(study.points), 'candidate')}"]
    dropped = {"broken": "ruled out", "beaten": "clearly worse"}
    parts += [f"{fates.count(fate)} {words}" for fate, words in dropped.items() if fate in fates]
    good = [each for each in search.candidates if each.feasible and each.fate == "measured"]
    for i, objective in enumerate(study.objectives):
        known = [each for each in good if math.isfinite(each.values[i])]
        if known and not isinstance(objective.figure, Searched):  # one lucky trial would set a searched value's record
            best = (max if objective.maximise else min)(known, key=lambda each: each.values[i])
            found = Estimate.stored(metrics.estimate(best.found, objective))
            parts.append(f"best {objective.title} {value_text(found, objective.unit)}")
    return ", ".join(parts)


def make_progress(study: Study, *, plain: bool | None = None, began: float | None = None) -> Progress:
    """In place if standard output is a terminal, or else plain lines, whose clock starts at ``began``."""
    import sys

    return Lines(study, began) if plain or not sys.stdout.isatty() else Status(study)
