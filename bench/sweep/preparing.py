"""Before a sweep runs: where it is kept, whether its cells can be run, and how long they will take."""

import itertools
import os
import time
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path

import msgspec

from ..errors import HarnessError, Refused, UsageError
from ..execution.lengths import simulated_s
from ..execution.preloads import simulated_preload_s, without_long_preload
from ..execution.runner import estimate_live_s
from ..execution.worker import ENTRY, THEN, run_one
from ..results.files import STUDY, check_ours
from ..results.grid import Cell, Point, axis_title
from ..results.mirror import shown
from ..results.single_runs import LATEST, RUNS
from ..results.spelling import same_words
from ..results.store import RunFolder
from ..subject import subject_of
from ..support.hidden import hide_in_line, why_another
from ..support.provenance import ROOT
from ..trial.claims import stated_together, unused

GOLDEN = 0.6180339887
ESTIMATE_S = 3.0
"""An estimate may take so long, and a trial."""
WARM_UP = 10_000_000
"""The ns of load in a trial that runs before the timed ones, because the first also imports what all need."""


def stated_by(cells: Sequence[Cell]) -> list[str]:
    """What the protocols of these cells require a report to say, each sentence once."""
    trials = [cell.template for cell in cells if cell.template.protocol]
    families = {name: subject_of(name).family for name in {trial.protocol for trial in trials}}
    return [*unused_axes(cells), *stated_together([(trial, families[trial.protocol]) for trial in trials])]


def unused_axes(cells: Sequence[Cell]) -> list[str]:
    """A sentence for each axis of which the protocols know that it changes nothing in any cell."""
    trials = [cell.template for cell in cells if cell.template.protocol]
    reasons = [unused(each, subject_of(each.protocol).family) for each in trials]
    axes = (axis for each in reasons[:1] for axis in each if len({repr(cell.point.get(axis)) for cell in cells}) > 1)
    return [
        f"The axis {axis_title(axis)} cannot matter here, because {reasons[0][axis]}."
        for axis in axes
        if all(axis in each for each in reasons)
    ]


def default_folder(name: str) -> Path:
    """``runs/NAME-DATE-TIME`` in the current folder."""
    return Path("runs") / f"{name}-{datetime.now():%Y%m%d-%H%M%S}"


def new_folder(name: str) -> Path:
    """Create the default folder of a run. If another run of the same second has it, ``-2``, ``-3`` ... is appended.

    Creating it is what reserves it, also against other processes. If it cannot be created, the first write says why.
    """
    base = default_folder(name)
    for number in itertools.count(1):
        folder = base if number == 1 else Path(f"{base}-{number}")
        try:
            folder.mkdir(parents=True)
        except OSError:
            if os.path.lexists(folder):
                continue
        break
    return folder


def release_if_empty(folder: Path) -> None:
    """Remove a new folder whose run was refused before it wrote anything."""
    with suppress(OSError):
        folder.rmdir()


def baseline_folder(given: Path, name: str, out: Path | None) -> Path:
    """The folder that ``--baseline`` means. ``latest`` is the last run of the sweep of this name, other than ``out``.

    Raises:
        UsageError: there is no such run.
    """
    if given != Path(LATEST) or given.exists():
        return given
    for file in sorted(RUNS.glob("*/sweep.json"), key=lambda each: each.stat().st_mtime_ns, reverse=True):
        if (out is None or file.parent.resolve() != out.resolve()) and not file.with_name(STUDY).is_file():
            with suppress(UsageError):  # a damaged folder may be that of any sweep
                if (before := RunFolder(file.parent).description()) is not None and before.name == name:
                    return file.parent
    raise UsageError(
        f"--baseline {LATEST} finds no earlier run of the sweep {name} in {RUNS}/: "
        "run it once without --baseline, or give the folder of a run"
    )


def script_name(path: Path) -> str:
    """A script's path inside the project, or its file name."""
    try:
        return path.resolve().relative_to(ROOT).as_posix()
    except ValueError:
        return path.name


def typed_name(path: Path) -> str:
    """How ``bench sweep`` names a script: one of ours by its section and name, and any other by its path."""
    if path.resolve().is_relative_to(ROOT / "experiments"):
        return path.resolve().relative_to(ROOT / "experiments").with_suffix("").as_posix()
    return str(path)


def check_cells(cells: Sequence[Cell], entry: str, refused: list[tuple[Point, Refused]] | None = None) -> None:
    """Raise :class:`UsageError` for the first cell that is the trial of another, or whose parameters are invalid.

    If ``refused`` is given, it receives the cells that the protocol refuses, and these raise nothing.
    """
    seen: dict[str, Cell] = {}
    for cell in cells:
        other = seen.setdefault(cell.template.key(""), cell)
        if other is not cell:
            raise UsageError(
                f"cells {other.label} and {cell.label} run the same trial: one of the axes changes nothing"
            )
    if entry.partition(THEN)[0] != ENTRY:
        return  # a stand-in knows nothing of protocols
    from .. import run

    for cell in cells:
        try:
            run.prepare(cell.template)
        except UsageError as error:
            if refused is None or not isinstance(error, Refused):
                raise UsageError(f"cell {cell.label}: {error}") from None
            refused.append((cell.point, error))
        except HarnessError:
            continue


def check_resumed(folder: Path | None, name: str, fixed: str) -> None:
    """Raise :class:`UsageError` if the folder is not ours, or has trials with other options that would share cells."""
    if folder is None:
        return
    check_ours(folder, "sweep.json")
    before = RunFolder(folder).description()
    if before is not None and before.name == name and not same_words(began := hide_in_line(before.fixed), fixed):
        raise UsageError(
            f"{shown(folder)} holds trials with {began or 'no options'}, not with {fixed or 'no options'}: "
            f"give the same to resume it, or another folder with --out{why_another(began, fixed)}"
        )


def check_installed(cells: Sequence[Cell]) -> None:
    """Raise :class:`UsageError` if a user's own server cannot run, or if no cell's server is installed."""
    subjects = {name: subject_of(name) for name in dict.fromkeys(cell.template.protocol for cell in cells)}
    if own := [cell.template for cell in cells if subjects[cell.template.protocol].previews]:
        for trial in own:
            subjects[trial.protocol].check_start(trial)
        return
    reasons = [reason for subject in subjects.values() if (reason := subject.missing())]
    if len(reasons) == len(subjects):
        raise UsageError("; ".join(dict.fromkeys(reasons)))


def check_rights(cells: Sequence[Cell]) -> None:
    """Raise :class:`UsageError` if the faults of a cell need rights that this user does not have."""
    for cell in cells:
        try:
            subject_of(cell.template.protocol).check_rights(cell.template)
        except UsageError as error:
            raise UsageError(f"cell {cell.label}: {error}") from None


def estimate_s(cells: Sequence[Cell], seeds: int, live_trials: int, workers: int, entry: str) -> tuple[float, float]:
    """(simulated, live) seconds a sweep will take: one seed of some cells all over the grid is run and timed."""
    simulated = 0.0
    some = [cell for cell in cells if cell.of(seeds)]
    if some:
        first = without_long_preload(some[0].trial("sim", 2))
        run_one(msgspec.structs.replace(first, duration=min(first.duration, WARM_UP), warmup=0, faults=()), entry)
        took: list[float] = []
        began = time.perf_counter()
        places = sorted(range(len(some)), key=lambda place: place * GOLDEN % 1.0)  # evenly spread, however many
        for place in places:
            trial = some[place].trial("sim", 1)
            trial_s = simulated_preload_s(trial, entry) + simulated_s(without_long_preload(trial), entry)
            took.append(trial_s * some[place].of(seeds))
            if time.perf_counter() - began > ESTIMATE_S:
                break
        simulated = sum(took) / len(took) * len(some) / workers
    return simulated, live_trials * sum(
        estimate_live_s(cell.trial("ray", 1)) for cell in cells if live_trials and cell.lives
    )
