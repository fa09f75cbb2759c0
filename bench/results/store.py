"""Where a sweep or a study keeps its trials: a folder of small Parquet files, one added as trials finish.

Each part is written beside its place and renamed into it, so a reader never sees half of one and a kill at any moment
loses only what was still running. A row holds the flat figures for people and pandas, and the whole result as JSON,
which refers to its bulk data (:mod:`bench.results.bulk`). If the folder is the local copy of a URI
(:mod:`bench.results.mirror`), every change is there before the call that makes it returns.
"""

import secrets
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import msgspec

from ..errors import UsageError
from ..history.parquet import read_table
from ..runtime.calibration import Calibration
from ..stats.looks import Precision
from ..support import limits
from ..support.atomic import replacing, sync, write_file
from ..support.collector import infrequent_gc
from ..support.files.stored import SCHEMA_VERSION, read_stored
from ..trial import Result
from ..trial.capacity import Capacity
from ..trial.derived import Derived
from . import bulk, mirror
from .columns import flat, schema_of
from .files import STUDY, SWEEP, damage, has_content, report_damage, warn_once
from .grid import Point, frozen
from .presentation import Expected, StoredPart
from .study.phases import phase_of
from .study.upgrades import description_in, listed_in
from .upgrades import upgrade_description

COMPACT_AT = 256
"""Parts beyond this number are merged into one: thousands of tiny files are slow to read and to copy."""
TRIALS_OF_PART = "its trials, unless they were run again,"
"""What a damaged part costs. Resuming runs them again, and leaves the part as it is."""
OWN_VERSIONS = "own_versions"
"""In a sitting, the versions of the protocols that needed only a part of its code."""
PART_BYTES = 64 * limits.MIB
"""The size in memory up to which trials are put into one part: some thousands of them."""


class Row(msgspec.Struct, frozen=True, kw_only=True):
    """A finished (or failed) trial.

    Attributes:
        key: :meth:`bench.trial.Trial.key`.
        point: the cell's values.
        code_version: of the code that ran it.
        sitting: which start of the sweep ran it, from 1.
        finished: seconds since the epoch.
        result: without its provenance, which is stored once a sitting, except for the path of a protocol file.
        derived: what a study computed from the result with its own functions, as JSON; empty in a sweep.
        attempt: 1 or 2 if it repeats a trial that the machine disturbed.
        phase: in a study, ``search``, ``confirm`` or ``sustain``; empty in a sweep.
    """

    key: str
    point: Point
    code_version: str
    sitting: int
    finished: float
    result: Result
    derived: dict[str, Any] = {}
    attempt: int = 0
    phase: str = ""


class Skipped(msgspec.Struct, frozen=True):
    """A combination of the grid that is no cell, because the protocol refuses it.

    Attributes:
        point: the values of all axes.
        reason: the protocol's own sentence.
    """

    point: Point
    reason: str


class Search(msgspec.Struct, frozen=True, kw_only=True):
    """A search for a cell's capacity that has ended.

    Attributes:
        point, runtime, seed, attempt: of the probe by which it is judged.
        capacity: None if no rate held, or a violation or a failure ended the search.
    """

    point: Point
    runtime: str
    seed: int
    capacity: Capacity | None
    attempt: int = 0


class Description(msgspec.Struct, frozen=True, kw_only=True):
    """What a run folder holds, as JSON beside the trials (``sweep.json``).

    Attributes:
        schema_version: of the format. An older description is upgraded as it is read.
        name, question: of the sweep or the study.
        script: path of its script inside the project, or its file name.
        points: the cells in order. A study stores none, because its rows say which it has tried.
        seeds, live: simulated and live trials asked for a cell.
        budget_s: seconds it was given, None without a limit.
        metric: the column it is about.
        biases: sentences on what could mislead in it.
        read: what was read from the user's files of measurements, one line per file.
        calibration: where its simulations took their service times from, fixed by its first sitting; None: the default.
        precision: how narrow intervals were to become; None for a fixed number of seeds.
        code_version: of the latest sitting.
        sittings: provenance of each start.
        notes: what went wrong on the way, for people.
        took_s: wall time of the latest sitting.
        finished: whether the latest sitting ended by itself.
        stated: sentences that the first screen and the published answer always show.
        shown: further columns of the frame that the first screen shows for each cell.
        want: the goal by which a setting is chosen; empty for the default rule.
        command: the command line of a sweep without a script; empty for all others.
        fixed: what the command line set for all trials, which must be the same when the run is resumed.
        outdated: keys of stored trials that their cells would not run any more, although the code version is the same.
        skipped: the combinations that the protocol refuses. They are not among ``points``.
        conditions: the axes that vary the faults. They are conditions, whatever else follows from them.
        searches: of a sweep with ``rate=max``, those that have ended; None for any other sweep.
        decide: the latest sitting raced the settings.
        most_finalists: the number of ``--finalists``; 0 without that option.
        finalist_cells: the cells that were chosen for live trials, the best first; None until they are.
        resume: the command line that adds trials to it, without ``--out``; empty if there is none.
        ended_early: trials are missing because the cluster failed.
        variants: the values of the axis ``protocol`` that are labels of ``--variant``.
        choose, titles, shares, maximised: as the script declares them; see :class:`bench.sweep.Sweep`.
        own_table: the first table has only the metrics in ``shown`` and ``want``, because the script has named them.
        parts: the groups of cells that have a table of their own.
        expected: the values of papers and formulas, which stand beside the measured ones.
        derived: the duration, rate and keys that were derived for all cells. Resuming keeps them where it can.
        hidden_axes: axes and objectives whose columns hold the built-in metric of that name. Only sweeps and studies up
            to 0.6.0 have any.
    """

    schema_version: int = SCHEMA_VERSION
    name: str
    question: str
    script: str = ""
    points: tuple[Point, ...] = ()
    seeds: int = 0
    live: int = 0
    budget_s: float | None = None
    metric: str = "unavailable_s"
    biases: tuple[str, ...] = ()
    read: tuple[str, ...] = ()
    calibration: Calibration | None = None
    precision: Precision | None = None
    code_version: str = ""
    sittings: tuple[dict[str, Any], ...] = ()
    notes: tuple[str, ...] = ()
    took_s: float = 0.0
    finished: bool = False
    stated: tuple[str, ...] = ()
    shown: tuple[str, ...] = ()
    command: str = ""
    fixed: str = ""
    outdated: tuple[str, ...] = ()
    want: str = ""
    skipped: tuple[Skipped, ...] = ()
    conditions: tuple[str, ...] = ()
    searches: tuple[Search, ...] | None = None
    ended_early: bool = False
    decide: bool = False
    most_finalists: int = 0
    finalist_cells: tuple[Point, ...] | None = None
    resume: str = ""
    variants: tuple[str, ...] = ()
    choose: tuple[str, ...] = ()
    titles: dict[str, str] = {}
    shares: tuple[str, ...] = ()
    maximised: tuple[str, ...] = ()
    own_table: bool = False
    parts: tuple[StoredPart, ...] = ()
    expected: tuple[Expected, ...] = ()
    derived: Derived = Derived()
    hidden_axes: tuple[str, ...] = ()

    def version_of(self, protocol: str, sitting: int = -1) -> str:
        """The version of the code that the trials of a protocol needed in a sitting, by default in the latest."""
        origin = self.sittings[sitting] if self.sittings else {}
        whole = self.code_version if sitting == -1 else origin.get("code_version", "")
        return str(origin.get(OWN_VERSIONS, {}).get(protocol, whole))

    def is_current(self, code_version: str, protocol: str) -> bool:
        """Whether a trial that ran under this version of all the sweep's code ran what its protocol needs now."""
        if code_version == self.code_version:
            return True
        then = (at for at, each in enumerate(self.sittings) if each.get("code_version") == code_version)
        return any(self.version_of(protocol, at) == self.version_of(protocol) for at in then)

    def with_sitting(self, origin: Mapping[str, Any], code_version: str, own: Mapping[str, str]) -> Description:
        """With one more sitting, whose code has this version as a whole, and those for each protocol."""
        differing = {protocol: version for protocol, version in own.items() if version != code_version}
        sitting = {**origin, "code_version": code_version} | ({OWN_VERSIONS: differing} if differing else {})
        return msgspec.structs.replace(self, code_version=code_version, sittings=(*self.sittings, sitting))

    def variant_at(self, point: Point) -> str:
        """The label of a cell's variant; empty if it has none."""
        return str(point["protocol"]) if point.get("protocol") in self.variants else ""


def _frozen(point: Point) -> Point:
    return {name: frozen(value) for name, value in point.items()}


def _fits(size: int, rows: int) -> bool:
    """Whether a part may be so large. Reading counts Parquet's own overhead towards its limit, so half is left free."""
    return size <= min(PART_BYTES, limits.TABLE_BYTES.most // 2) and rows <= limits.TRIALS.most


def left_out(file: Path, name: Path) -> str:
    """The sentence about a file of :attr:`RunFolder.unreadable`, which is called ``name`` in it."""
    if file.parent.name != bulk.FOLDER:
        return damage(name, TRIALS_OF_PART)
    return (
        f"{mirror.shown(name)} {bulk.cause(file)}. It holds input of trials, such as a ping log, so those trials are "
        "left out. Copy it from the original folder, or resume the run with the same input."
    )


class RunFolder:
    """The files of one run of a sweep or a study."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.parts = path / "trials"
        self.bulk = bulk.BulkFiles(path)
        files = self._files()
        self._next = 1 + max((int(p.stem.split("-")[1]) for p in files), default=0)
        self._unmerged = files
        self.unreadable: set[Path] = set()
        """The parts, and the files of bulk data, that reading has had to leave out so far."""
        # A URI has no lock. A driver that was taken for dead must not overwrite the parts of its successor.
        self._writer = f"-{secrets.token_hex(4)}" if mirror.is_mirrored(path) else ""

    def __str__(self) -> str:
        return mirror.shown(self.path)

    def _files(self) -> list[Path]:
        return sorted(self.parts.glob("part-*.parquet"))

    def create(self) -> None:
        """Make the folder.

        Raises:
            UsageError: it cannot be written to.
        """
        try:
            self.parts.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise UsageError(f"the folder {self.path} cannot be written to: {error.strerror}") from None
        for left_over in (*self.parts.glob("*.tmp"), *self.bulk.folder.glob("*.tmp")):
            left_over.unlink()

    # --- description -------------------------------------------------------------------------------------------------

    def describe(self, description: Description) -> None:
        """Write ``sweep.json``."""
        self.write_json(SWEEP, description)

    def description(self) -> Description | None:
        """What ``sweep.json`` says; None without one, or if a power loss has emptied it.

        Raises:
            UsageError: it is there and cannot be read.
        """
        file = self.path / SWEEP
        if not has_content(file):
            return self._description_of_earlier_study()
        try:
            found = read_stored(file, Description, upgrade_description)
        except msgspec.MsgspecError, OSError:
            raise UsageError(f"{mirror.shown(file)} is not the description of a sweep") from None
        if found.searches:
            searches = tuple(msgspec.structs.replace(each, point=_frozen(each.point)) for each in found.searches)
            found = msgspec.structs.replace(found, searches=searches)
        if found.finalist_cells:
            found = msgspec.structs.replace(found, finalist_cells=tuple(map(_frozen, found.finalist_cells)))
        skipped = tuple(Skipped(_frozen(each.point), each.reason) for each in found.skipped)
        return msgspec.structs.replace(found, points=tuple(map(_frozen, found.points)), skipped=skipped)

    def _description_of_earlier_study(self) -> Description | None:
        file = self.path / STUDY
        try:
            fields = description_in(file) if has_content(file) else None
            return None if fields is None else msgspec.convert(fields, Description)
        except (msgspec.MsgspecError, OSError) as error:
            raise UsageError(f"{mirror.shown(file)} is not the result of a study: {error}") from None

    def write_json(self, name: str, value: object) -> None:
        """As :meth:`write`, of a value as indented JSON."""
        self.write(name, msgspec.json.format(msgspec.json.encode(value), indent=2) + b"\n")

    def write(self, name: str, content: bytes) -> None:
        """Write a file of the folder, at once or not at all."""
        file = self.path / name
        file.parent.mkdir(exist_ok=True)
        write_file(file, content, follow_links=False)
        mirror.push_files([file])

    # --- trials ------------------------------------------------------------------------------------------------------

    def append(self, rows: Sequence[Row]) -> None:
        """Add finished trials as one part, unless they are too much for one."""
        if not rows:
            return
        import pyarrow as pa

        derived, repeats = any(row.derived for row in rows), any(row.attempt for row in rows)
        phases = any(row.phase for row in rows)
        listed = [
            {
                "key": row.key,
                "point": msgspec.json.encode(row.point).decode(),
                "code_version": row.code_version,
                "sitting": row.sitting,
                "finished": row.finished,
                **flat(row.result),
                "result": self.bulk.encode(row.result),
                **({"derived": msgspec.json.encode(row.derived).decode()} if derived else {}),
                **({"attempt": row.attempt} if repeats else {}),
                **({"phase": row.phase} if phases else {}),
            }
            for row in rows
        ]
        schema = schema_of(tuple(listed[0]))
        self._unmerged += self._write(pa.Table.from_pylist(listed, schema=schema), small=True)
        if len(self._unmerged) >= COMPACT_AT:  # only these: rewriting all would take ever longer as the sweep goes on
            self._compact(self._unmerged)

    def _write(self, table: Any, *, small: bool = False) -> list[Path]:
        """Write new parts. A small one, written between two trials, omits what makes large files fast to search."""
        import pyarrow.parquet as pq

        if (half := len(table) // 2) and not _fits(table.nbytes, len(table)):
            return self._write(table.slice(0, half), small=small) + self._write(table.slice(half), small=small)
        file = self.parts / f"part-{self._next:06d}{self._writer}.parquet"
        self._next += 1
        kind = {"use_dictionary": False, "write_statistics": False} if small else {"compression": "zstd"}
        with replacing(file, follow_links=False) as sink:
            pq.write_table(table, sink, **kind)
        mirror.push_files([file])
        return [file]

    def _compact(self, files: Sequence[Path]) -> None:
        """Merge files into few. A kill in between leaves trials twice on disk, and :meth:`rows` reads each key once."""
        # A failed trial may have run again. Its earlier row must not move to a part that comes after the later one.
        latest = {
            key: (file, at)
            for file, table in self._tables(["key"], files)
            for at, key in enumerate(table.column("key").to_pylist())
        }
        self._unmerged = []
        group: dict[Path, Any] = {}
        size = count = 0
        for file, table in self._tables(files=files):
            if group and not _fits(size + table.nbytes, count + len(table)):
                self._merge(group, latest)
                group, size, count = {}, 0, 0
            group[file] = table
            size, count = size + table.nbytes, count + len(table)
        if group:
            self._merge(group, latest)

    def _merge(self, tables: Mapping[Path, Any], latest: Mapping[str, tuple[Path, int]]) -> None:
        """Replace parts by one with their ``latest`` rows, which are given as a file and a position for each key."""
        import pyarrow as pa

        current = [
            latest.get(key, (file, at)) == (file, at)
            for file, table in tables.items()
            for at, key in enumerate(table.column("key").to_pylist())
        ]
        if len(tables) == 1 and all(current):
            return
        # parts of an earlier version may lack columns
        merged = pa.concat_tables(tables.values(), promote_options="default")
        written = self._write(merged if all(current) else merged.filter(pa.array(current))) if any(current) else []
        # A dropped row is replaced by one in a later part, which may not have reached the disk either.
        later = {latest[key][0] for key in merged.column("key").to_pylist() if key in latest} - tables.keys()
        sync(*written, *sorted(later))
        for file in tables:
            file.unlink()
        mirror.push_files(list(tables))

    def compact(self) -> None:
        """Merge all parts into one, or into as few as :data:`PART_BYTES` allows."""
        files = self._files()
        if len(files) > 1:
            self._compact(files)

    def keys(self) -> set[str]:
        """The keys of all finished trials."""
        found: set[str] = set()
        for _, table in self._tables(["key"]):
            found.update(table.column("key").to_pylist())
        return found

    def damaged(self) -> list[Path]:
        """Parts that cannot be read: a loss of power may leave a file without its content. Their trials run again."""
        whole = {file for file, _ in self._tables(["key"])}
        return [file for file in self._files() if file not in whole]

    def _tables(
        self, columns: list[str] | None = None, files: Sequence[Path] | None = None, optional: Sequence[str] = ()
    ) -> Iterator[tuple[Path, Any]]:
        """Every part, or every one of ``files``, that can be read, with what it holds. The others are named."""
        import pyarrow as pa

        for file in self._files() if files is None else files:
            try:
                yield file, read_table(file, columns, rows=limits.TRIALS, optional=optional)
            except pa.ArrowInvalid, OSError:
                if file.exists():  # a running sweep may have merged it meanwhile
                    self.unreadable.add(file)
                    report_damage(file, TRIALS_OF_PART)

    @infrequent_gc()
    def rows(self) -> list[Row]:
        """Every finished trial, once, in the order they finished.

        Raises:
            UsageError: a part was written by a version of this program whose results cannot be read any more.
        """
        found: dict[str, Row] = {}
        columns = ["key", "point", "code_version", "sitting", "finished", "result"]
        for file, table in self._tables(columns, optional=["derived", "attempt", "phase"]):
            # Not all at once: up to release 0.5.0, each row held its own bulk data.
            for raw in (each for batch in table.to_batches(max_chunksize=16) for each in batch.to_pylist()):
                derived = raw.get("derived") or "{}"
                limits.check_nesting(derived, file)
                limits.check_nesting(raw["point"], file)
                try:
                    point = msgspec.json.decode(raw["point"], type=dict[str, Any])
                    result = self.bulk.decode(raw["result"], file)
                    computed = msgspec.json.decode(derived, type=dict[str, Any])
                except bulk.Lost as lost:
                    found.pop(raw["key"], None)
                    self.unreadable.add(lost.file)
                    warn_once(left_out(lost.file, lost.file), lost.file)
                    continue
                except msgspec.MsgspecError as error:
                    raise UsageError(
                        f"{mirror.shown(file)} is damaged, or holds results of another version of quorumbench: {error}"
                    ) from None
                found[raw["key"]] = Row(
                    key=raw["key"],
                    point=_frozen(point),
                    code_version=raw["code_version"],
                    sitting=raw["sitting"],
                    finished=raw["finished"],
                    result=result,
                    derived=computed,
                    attempt=raw.get("attempt") or 0,
                    # Up to release 0.7.0, only its seed said in which phase of a study a trial ran.
                    phase=raw.get("phase") or (phase_of(result.seed) if computed else ""),
                )
        # A user's own file of that name may lie in the folder of a sweep.
        if (self.path / STUDY).is_file():
            found |= {row.key: row for row in self._rows_of_earlier_study(found)}
        return sorted(found.values(), key=lambda row: row.finished)

    def _rows_of_earlier_study(self, stored: Mapping[str, Row]) -> Iterator[Row]:
        """Yield the trials of ``trials.jsonl`` that have no row, or a row without the values of their objectives."""
        for line in listed_in(self.path):
            if (row := stored.get(line.key)) is None:
                point = _frozen(line.point)
                row = Row(key=line.key, point=point, code_version="", sitting=1, finished=0.0, result=line.result)
            if not row.derived.keys() >= {"figures", "version"}:
                derived = {"figures": line.figures, "version": line.version}
                yield msgspec.structs.replace(row, derived=derived, phase=phase_of(line.seed))
