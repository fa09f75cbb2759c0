"""The options of a sweep, beside those of its trials."""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Literal

from ..errors import UsageError
from ..support import limits
from ..support.options import EXPLAIN_HELP, FULL_TABLE_HELP
from .declaration import Shorthand, option
from .running import OUTPUT, SIZE, WHERE, Running
from .scalars import Flag, Megabytes, Share, Text, Whole
from .structures import SERVICES, StoredRun
from .trial_options import RUNTIMES

if TYPE_CHECKING:  # --help imports this module, and should not wait for msgspec
    from ..trial.derived import Derived


@dataclass(frozen=True, kw_only=True)
class Options(Running):
    """How to run a sweep this time.

    Attributes:
        overrides: each is ``AXIS=V1,V2``, and replaces the values of that axis. A script with its own trial function
            reads them as values like those of its own grid.
        faults: replace the faults that such a script adds to every trial. They are written as for ``--fault``.
        resolved: whether what was not given has been filled in from the sweep.
        seeds_asked, live_asked: ``seeds`` and ``live`` as they were before that.
        exact: filled in: seeds were asked for and no budget was, so the sweep's own budget limits only live trials.
        reports: filled in: a report follows the trials.
        derived: filled in: the derived values of the baseline.
        baseline_covers: filled in: the identities of its cells, and their faults.
        adds_clients: filled in: nobody chose the clients, so a search for capacity may add simulated ones.
    """

    overrides: Sequence[str] = ()
    faults: Sequence[str] = ()
    resolved: bool = False
    seeds_asked: int | None = None
    live_asked: int | None = None
    exact: bool = False
    reports: bool = False
    derived: Derived | None = None
    baseline_covers: frozenset[Hashable] | None = None
    adds_clients: bool = False

    # fmt: off
    show: Sequence[str] = option(
        OUTPUT, Text(), "More columns for the table.",
        default="none", metavar="METRIC,...", repeated=True, adds=True, resumes=True,
    )
    want: str = option(
        OUTPUT, Text(),
        "What to choose a setting by, such as 'p99 <= 50ms, then outage'. Exit code 4 if none meets it.",
        unset="", default="none", metavar="GOAL", resumes=True,
    )
    runtime: Literal["sim", "ray"] | None = option(
        SIZE, RUNTIMES, "Use only this runtime.",
        default="ray; both for a script with its own trial function", resumes=True,
    )
    seeds: int | None = option(
        SIZE, Whole(least=0),
        "Exact number of simulated trials per cell, or of live ones if none is simulated. Each cell gets its first "
        "seed before any gets its second.",
        default="the script's; 3 live, or up to 20 simulated until the answer is settled", resumes=True,
    )
    live: int | None = option(
        SIZE, Whole(least=0),
        "Live trials per cell. Every other pass runs backwards, so that a machine that slows down does not penalize "
        "the last cells.",
        default="the script's; 3", shorthand=Shorthand("--no-live", 0, "Simulation only."), resumes=True,
    )
    finalists: int | None = option(
        SIZE, Whole(),
        "Simulate all cells, and give live trials only to this many settings: the best by the goal, under each "
        "condition. Add it to the command of a simulated sweep, with its --out, to reuse its trials.",
        default="none", resumes=True,
    )
    precision: float | None = option(
        SIZE, Share(),
        "Add seeds until intervals are within +- this share. Each cell is analysed after every 20 seeds, up to 200, "
        "with intervals that are widened for these interim analyses (Bonferroni).",
        default="the script's", resumes=True,
    )
    cells: int | None = option(
        SIZE, Whole(), "Run only this many cells, from the first.",
        default="all", one_run=True, resumes=True,
    )
    service: str | None = option(
        SIZE, SERVICES, "Simulated service times: fixed, or calibrated from this machine's floor.",
        default="the script's",
    )
    evidence_mb: float | None = option(WHERE, Megabytes(), limits.EVIDENCE_HELP, resumes=True)
    full_table: bool = option(OUTPUT, Flag(), FULL_TABLE_HELP, unset=False)
    explain: bool = option(OUTPUT, Flag(), EXPLAIN_HELP, unset=False)
    baseline: Path | None = option(
        OUTPUT, StoredRun(), "Compare with an earlier run; exit code 4 for a regression.",
        default="none", one_run=True,
    )
    fail_on_harm: bool = option(
        OUTPUT, Flag(), "Exit with code 4 if a trial did harm, such as a lost write.",
        unset=False, resumes=True,
    )
    force: bool = option(
        OUTPUT, Flag(), "Compare even if the baseline comes from another machine.",
        unset=False, one_run=True,
    )
    # fmt: on

    def check_finalists(self) -> None:
        """Raise :class:`UsageError` if the number of finalists is out of range, or another option contradicts it."""
        if self.finalists is None:
            return
        if self.finalists < 1:
            raise UsageError(f"finalists {self.finalists} is out of range: at least 1, or leave out --finalists")
        if self.publish is not None:
            raise UsageError("--publish needs the same cells in every run, but finalists depend on the trials")
        given = {"--runtime ray": self.runtime == "ray", "--seeds 0": self.seeds == 0, "--no-live": self.live == 0}
        for flag in filter(given.get, given):
            raise UsageError(f"--finalists simulates all cells and runs the best ones live: leave out {flag}")

    def over(self, earlier: Options) -> Options:
        """See :meth:`.declaration.Layer.over`. What would contradict this layer's runtime or seeds gives way."""
        contradicted = {
            "live": (self.runtime == "sim" and not self.finalists)
            or (self.runtime == "ray" and self.seeds is not None)
            or bool(self.finalists and earlier.live == 0),
            "runtime": bool(self.finalists)
            or (self.live is not None and bool(self.live) != (earlier.runtime == "ray")),
            "finalists": self.runtime is not None or self.live == 0,
            "seeds": self.precision is not None,
            "precision": self.seeds is not None or self.runtime == "ray",
            "service": self.runtime == "ray",
        }
        return super().over(earlier.without(name for name, gives_way in contradicted.items() if gives_way))
