"""What is compared: the trials of a sweep, of a run, or of a folder of runs, by cell and world."""

from collections.abc import Hashable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import msgspec

from protocols.parameters import PER_TRIAL

from ..errors import UsageError
from ..faults.notation import format_fault
from ..metrics.catalog import STALENESS
from ..results.files import STUDY
from ..results.grid import describe
from ..results.mirror import fetched
from ..results.result import SweepResult
from ..results.searches import asks_capacity
from ..results.spelling import identity
from ..results.stored_trials import read_result
from ..stats.significance import FEWEST
from ..summary.cells import Group
from ..summary.metrics import Measure
from ..summary.sweeps import measures_of, summarize
from ..summary.thresholds import Threshold
from ..trial import Result
from ..trial.capacity import MAX, RATE
from ..trial.derived import Derived
from ..units import plural

RESULT = "result.json"


@dataclass(frozen=True)
class Side:
    """One of the two.

    Attributes:
        name: of its folder.
        cells: name of a cell and its world -> its trials.
        provenance: of its latest sitting.
        machines: id -> what it is, of every machine that was its driver. The trials record their own hosts.
        probes: of a sweep with ``rate=max``, the open-loop probes of each cell. Its trials are then the last probe of
            each search, which carries the capacity.
        bounds: those of ``--want``, within which such a sweep searched.
        ranking, shown: the metrics by which it is ranked, and those of its table.
        allowed: the harms that its goal allows.
        meanings: what the name of each of a sweep's cells means, however its values were spelled.
        ended: False for a sweep that is still running, or was interrupted.
    """

    name: str
    cells: Mapping[str, tuple[Result, ...]]
    provenance: Mapping[str, Any] = field(default_factory=dict)
    machines: Mapping[str, str] = field(default_factory=dict)
    probes: Mapping[str, tuple[Result, ...]] = field(default_factory=dict)
    bounds: str = ""
    ranking: tuple[Measure, ...] = ()
    shown: tuple[Measure, ...] = ()
    allowed: tuple[str, ...] = ()
    meanings: Mapping[str, tuple[Hashable, str]] = field(default_factory=dict)
    ended: bool = True

    def named_like(self, other: Side) -> Side:
        """This side, in which a cell with the same values as one of the other side has that one's name."""
        theirs = {meaning: name for name, meaning in other.meanings.items() if name not in self.cells}
        unmatched = {name: meaning for name, meaning in self.meanings.items() if name not in other.cells}
        names = {name: theirs.pop(meaning) for name, meaning in unmatched.items() if meaning in theirs}
        return replace(
            self,
            cells={names.get(name, name): trials for name, trials in self.cells.items()},
            probes={names.get(name, name): trials for name, trials in self.probes.items()},
            meanings={names.get(name, name): meaning for name, meaning in self.meanings.items()},
        )

    @property
    def derived(self) -> Derived:
        """The load that was derived for its trials, and the shortest of their derived durations."""
        return self.derived_in(self.cells)

    def derived_in(self, cells: Iterable[str]) -> Derived:
        """The same for the trials of these cells."""
        values = [each.spec.derived_values for cell in cells for each in self.cells[cell]]
        return Derived.of(*sorted(values, key=lambda each: each.get("duration", 0), reverse=True))

    @property
    def covered(self) -> frozenset[Hashable]:
        """What its values were derived for: the identities of a sweep's cells, and the notation of their faults."""
        faults = (fault for trials in self.cells.values() for each in trials[:1] for fault in each.spec.faults)
        return frozenset([*(cell for cell, _ in self.meanings.values()), *map(format_fault, faults)])

    @property
    def code(self) -> str:
        """Its commit (or the hash of its sources), for people."""
        commit = self.provenance.get("commit")
        dirty = " with changes" if self.provenance.get("dirty") else ""
        return (
            f"commit {str(commit)[:10]}{dirty}" if commit else f"code {self.provenance.get('code_version', 'unknown')}"
        )


def load(path: Path | str, *, by_setting: bool = False) -> Side:
    """The folder of a sweep or of a run, a sweep's URI, a run's JSON, or a folder that holds runs.

    ``by_setting``: cells are what was run, also where a sweep names them by its axes.

    Raises:
        UsageError: it is none of these, or a file cannot be read.
    """
    path = fetched(path)
    if (path / STUDY).is_file():
        raise UsageError(f"{path} is a study, whose trials were selected: sweep its finalists to compare them")
    if (path / "sweep.json").is_file():
        sweep = SweepResult.load(path)
        if not by_setting:
            return of_sweep(sweep)
        last = sweep.description.sittings[-1] if sweep.description.sittings else {}
        rows = sweep.unlengthened.rows
        return of_results(path.name, [msgspec.structs.replace(row.result, provenance=last) for row in rows])
    if path.is_file():
        return of_results(path.parent.name or path.name, [_read(path)])
    if not path.is_dir():
        raise UsageError(f"there is no run {path}: give the folder of a sweep or of a run")
    files = [path / RESULT] if (path / RESULT).is_file() else sorted(path.glob(f"*/{RESULT}"))
    if not files:
        raise UsageError(f"{path} holds neither a sweep (sweep.json) nor runs ({RESULT})")
    return of_results(path.name, [_read(file) for file in files])


def _read(file: Path) -> Result:
    try:
        return read_result(file)
    except OSError as error:
        raise UsageError(f"{file} cannot be read: {error.strerror}") from None
    except msgspec.MsgspecError as error:
        raise UsageError(f"{file} is not the result of a run: {error}") from None


def _world(result: Result) -> str:
    return "live" if result.runtime == "ray" else "simulated"


def machines_of(provenances: Iterable[Mapping[str, Any]]) -> dict[str, str]:
    """Id -> description of the machines in some provenances."""
    found = {}
    for each in provenances:
        machine = each.get("machine") or {}
        if "id" in machine:
            text = f"{machine.get('cpu')}, {machine.get('cores')} cores, kernel {machine.get('kernel')}"
            found[str(machine["id"])] = text
    return found


def of_sweep(sweep: SweepResult) -> Side:
    """The trials of a sweep; those of other code or of cells no longer in its grid are left out.

    So are the longer trials that a goal in doubt needed, because the other side need not have them.
    """
    judged, sittings = sweep.unlengthened.judged, sweep.description.sittings
    points = [dict(point) for point in judged.description.points]
    rows = [row for row in judged.rows if row.point in points]
    summary = summarize(sweep)
    allowed = summary.goal.allowed
    accepted = (*allowed, *[STALENESS] * ("stale_reads" in allowed))
    side = Side(
        name=sweep.folder.name,
        cells=_by_cell((row.point, row.result) for row in rows),
        provenance=sittings[-1] if sittings else {},
        machines=machines_of(sittings),
        ranking=summary.ranking,
        shown=tuple(each for each in summary.columns if each.built_in not in accepted),
        allowed=allowed,
        meanings={_name(row.point, row.result): (identity(row.point), _world(row.result)) for row in rows},
        ended=not sweep.interrupted,
    )
    if sweep.description.searches is None:
        return side
    probes = _by_cell((row.point | {RATE: MAX}, row.result) for row in sweep.rows if not asks_capacity(row.point))
    bounds = ", ".join(each.text for each in summary.goal.bounds)
    return replace(side, probes={cell: probes.get(cell, ()) for cell in side.cells}, bounds=bounds)


def _name(point: Mapping[str, Any], result: Result) -> str:
    return f"{describe(point)} ({_world(result)})"


def _by_cell(trials: Iterable[tuple[Mapping[str, Any], Result]]) -> dict[str, tuple[Result, ...]]:
    cells: dict[str, list[Result]] = {}
    for point, result in trials:
        cells.setdefault(_name(point, result), []).append(result)
    return {name: tuple(results) for name, results in cells.items()}


def of_results(name: str, results: Iterable[Result]) -> Side:
    """Single runs: those that differ in nothing but their seed are trials of one cell."""
    listed = list(results)
    cells: dict[str, list[Result]] = {}
    for result in listed:
        cells.setdefault(_cell(result), []).append(result)
    provenances = [result.provenance for result in listed]
    groups = [Group({}, found[0].runtime, tuple(found)) for found in cells.values() if len(found) >= FEWEST]
    return Side(
        name=name,
        cells={cell: tuple(found) for cell, found in cells.items()},
        provenance=provenances[-1] if provenances else {},
        machines=machines_of(provenances),
        shown=measures_of(groups),
    )


def _cell(result: Result) -> str:
    """What was run, in words and, where words do not tell all, a hash: without its seed and its burst."""
    params = {name: value for name, value in result.spec.params.items() if value != PER_TRIAL}
    spec = msgspec.structs.replace(result.spec.at_distance(0), seed=0, params=params, derived=Derived())
    mutant = f", mutant {spec.mutant}" if spec.mutant else ""
    return f"{spec.protocol}, {plural(spec.nodes, 'node')}{mutant}, setting {spec.key('')[:6]} ({_world(result)})"


def tolerances(thresholds: Iterable[Threshold]) -> dict[str, float]:
    """What the thresholds of a sweep allow a metric to get worse by."""
    return {each.metric: each.worse_by for each in thresholds if each.worse_by is not None}
