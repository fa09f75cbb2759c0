"""Whether a published result is still what its command would produce."""

from __future__ import annotations

import math
from dataclasses import dataclass
from pathlib import Path

import msgspec

from ..errors import UsageError
from ..execution.worker import run_one
from ..results.grid import frozen
from ..stats import tradeoffs
from ..sweep import scripts
from ..sweep.command import parse
from ..sweep.digests import grid_digest, script_digest
from ..sweep.published import REFERENCE, Published, read_reference, row_of
from ..sweep.publishing import cell_at
from ..units import plural

TOLERANCE = 1e-6
"""Platforms differ in the last digits of sums and logarithms, and tables show far fewer digits than this."""
SHOWN = 3


@dataclass(frozen=True)
class Finding:
    """``state`` is ``current``, ``stale`` or ``unchecked``, and ``reason`` says why."""

    state: str
    reason: str


def examine(folder: Path) -> Finding:
    """Compare the script and the grid with the record, then run the reference trials again.

    Paths in the recorded command start from the current folder.

    Raises:
        UsageError: the record cannot be read, or its command no longer works.
    """
    record = Published.read(folder)
    commit = f"commit {record.commit[:10]}" if record.commit else "an unknown commit"
    if not record.script_digest:
        return Finding("unchecked", f"run without a script, at {commit}")
    if record.words[1] == "tune":
        return _examine_study(folder, record, commit)
    if not any(cell.seeds for cell in record.cells):
        return Finding("unchecked", f"live, measured at {commit}")
    if record.calibrated:
        return Finding("unchecked", f"simulated with the service times of one machine, at {commit}")
    script = scripts.find(record.words[2])
    sweep = scripts.load(script)
    try:
        options = parse(sweep, record.words[3:])
    except SystemExit:
        raise UsageError(f"the recorded command is invalid: {record.command}") from None
    sweep = sweep.under(options)
    cells = sweep.cells(options.overrides)[: options.cells]
    if grid_digest(cells) != record.grid_digest:
        return Finding("stale", "the grid or the trial of a cell has changed")
    if script_digest(script) != record.script_digest:
        return Finding("stale", f"the code of {script.name} has changed")
    reference = read_reference(folder)
    if not reference or not all(0 <= index < len(record.cells) for index, _, _ in reference):
        return Finding("stale", f"{REFERENCE} is missing or damaged")
    timings: set[str] = set()
    for index, seed, stored in reference:
        point = {name: frozen(value) for name, value in record.cells[index].point.items()}
        cell = cells[index] if index < len(cells) else cell_at(sweep, point, index)
        trial = cell.trial("sim", seed)
        now = row_of(run_one(trial, sweep.runs))
        if "error" in now:
            raise UsageError(f"the trial of {cell.label} with seed {seed} fails: {now['error']}")
        if set(differences(stored, now)) - timings:
            # Simulation is exact, so a number that differs between two runs here is a timing of this machine.
            again = row_of(run_one(trial, sweep.runs))
            timings |= {name for name in now if again.get(name) != now[name] and _number(now[name]) is not None}
        if changed := [name for name in differences(stored, now) if name not in timings]:
            told = [f"{name} was {stored.get(name, 'absent')}, is {now.get(name, 'absent')}" for name in changed]
            more = [f"and {len(told) - SHOWN} more"] * (len(told) > SHOWN)
            return Finding("stale", f"{cell.label}, seed {seed}: {'; '.join(told[:SHOWN] + more)}")
    notes = [f"{plural(len(reference), 'trial')} compared"]
    notes += [f"not compared, as they vary from run to run: {', '.join(sorted(timings))}"] * bool(timings)
    notes += [f"its live trials, measured at {commit}, are unchecked"] * any(cell.live for cell in record.cells)
    return Finding("current", "; ".join(notes))


def _examine_study(folder: Path, record: Published, commit: str) -> Finding:
    from ..tune import command, log, publishing
    from ..tune import scripts as studies
    from ..tune.options import resolve

    if not (folder / publishing.REFERENCE).is_file():
        return Finding("unchecked", f"live, measured at {commit}")
    script = scripts.find(record.words[2], "study")
    if script_digest(script, "study") != record.script_digest:
        return Finding("stale", f"the code of {script.name} has changed")
    try:
        stored = msgspec.json.decode((folder / publishing.REFERENCE).read_bytes(), type=list[log.Measurement])
    except msgspec.MsgspecError:
        return Finding("stale", f"{publishing.REFERENCE} is damaged")
    study = resolve(studies.load(script), command.parse(record.words[3:]))
    for before, now in zip(stored, publishing.measured_again(study, stored), strict=True):
        if changed := differences(publishing.row_of(before), publishing.row_of(now)):
            return Finding("stale", f"{study.described(before.point)}: {', '.join(changed[:SHOWN])} changed")
    return Finding("current", f"{plural(len(stored), 'trial')} compared")


def differences(stored: dict[str, str], now: dict[str, str]) -> list[str]:
    """The columns in which two rows differ, the verdict first. A stored row may lack the optional metrics."""
    names = dict.fromkeys(["verdict", *stored, *(name for name in now if name not in tradeoffs.NAMES)])
    return [name for name in names if not _equal(stored.get(name, ""), now.get(name, ""))]


def _equal(one: str, other: str) -> bool:
    first, second = _number(one), _number(other)
    if first is None or second is None or (one.isdigit() and other.isdigit()):
        return one == other
    return math.isclose(first, second, rel_tol=TOLERANCE, abs_tol=1e-12)


def _number(text: str) -> float | None:
    try:
        return float(text)
    except ValueError:
        return None
