"""What a published result records, so that it can be reproduced and recognised as stale."""

import csv
import gzip
import io
import re
import shlex
import zlib
from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from ..errors import UsageError
from ..report.sentences.basis import basis
from ..results.bulk import BulkFiles, Lost
from ..results.columns import all_columns
from ..results.decision import Ruling
from ..results.grid import Cell, frozen
from ..results.store import Row
from ..support.atomic import write_file
from ..support.files.stored import read_stored
from ..trial import Result
from .upgrades import upgrade_provenance

RESULTS = "results"
PROVENANCE = "provenance.json"
REFERENCE = "reference.csv"
LIVE = "live.json.gz"
SIMULATED = "simulated"
"""The subfolder with a newer simulated part, in a result that was published without :data:`LIVE`."""
ORIGIN = ("commit", "dirty", "code_version", "time", "machine", "versions")


class Ran(msgspec.Struct, frozen=True):
    """The trials of one cell: the seeds from 1 to ``seeds`` were simulated, those from 1 to ``live`` ran live."""

    point: dict[str, Any]
    seeds: int
    live: int


class Published(msgspec.Struct, frozen=True, kw_only=True):
    """The contents of ``provenance.json``.

    Attributes:
        command: reproduces the result, from the folder that contains ``results/``.
        commit, dirty, code_version, time, machine, versions: of the run; see :mod:`bench.support.provenance`.
        calibrated: the simulated service times were those of that machine.
        script_digest, grid_digest: see :mod:`bench.sweep.digests`. The first is empty if there is no script.
        cells: in the order of the grid, followed by those that a search added. A study has none.
        live_origin: the :data:`ORIGIN` of the live trials, if they were kept from an earlier run.
        alike_by: the title of the metric in which the trials show no difference between any cells; else empty.
        ruling: the decisions of a sweep; None if its answer is a script's own.
        recommended: the settings that the result recommends. None for a study, and for releases up to 0.5.0.
        servers: the real servers of its trials, each with its version. None for releases up to 0.5.0.
    """

    command: str
    commit: str | None
    dirty: str | None
    code_version: str
    time: str
    machine: dict[str, Any]
    versions: dict[str, str]
    calibrated: bool
    script_digest: str
    grid_digest: str
    cells: tuple[Ran, ...]
    live_origin: dict[str, Any] | None = None
    alike_by: str = ""
    ruling: Ruling | None = None
    recommended: tuple[str, ...] | None = None
    servers: tuple[str, ...] | None = None

    @classmethod
    def read(cls, folder: Path) -> Published:
        """The record of a published result.

        Raises:
            UsageError: it cannot be read.
        """
        try:
            found = read_stored(folder / PROVENANCE, cls, partial(upgrade_provenance, folder))
            if found.words[:2] not in (["bench", "sweep"], ["bench", "tune"]) or len(found.words) < 3:
                raise ValueError("its command is not bench sweep SCRIPT or bench tune SCRIPT")
        except (msgspec.MsgspecError, OSError, ValueError) as error:
            raise UsageError(f"{PROVENANCE} cannot be read: {error}") from None
        return found

    @property
    def words(self) -> list[str]:
        """The command as arguments."""
        return shlex.split(self.command)

    @property
    def origin(self) -> dict[str, Any]:
        """The code and the machine of the run."""
        return {name: getattr(self, name) for name in ORIGIN}

    @property
    def release(self) -> str:
        """The version of quorumbench that ran its trials; of the live ones, if those were kept from an earlier run."""
        return str((self.live_origin or self.origin)["versions"].get("quorumbench", "an unknown release"))

    def write(self, folder: Path) -> None:
        """Write one line per field and per cell, which keeps both the file and its diffs short."""
        fields = msgspec.structs.asdict(self)
        cells = ",\n".join(f"    {_json(cell)}" for cell in fields.pop("cells"))
        lines = "".join(f'  "{name}": {_json(value)},\n' for name, value in fields.items())
        write_file(folder / PROVENANCE, f'{{\n{lines}  "cells": [\n{cells}\n  ]\n}}\n')


class _StoredTrials(msgspec.Struct, frozen=True):
    """:class:`LiveTrials` in their file, where results refer to their bulk data."""

    measure_digest: str
    rows: list[dict[str, msgspec.Raw]]


class LiveTrials(msgspec.Struct, frozen=True):
    """The live trials of a result that also has simulated ones, so that those can be repeated without them.

    Attributes:
        measure_digest: see :func:`bench.sweep.digests.measure_digest`.
    """

    measure_digest: str
    rows: tuple[Row, ...]

    @classmethod
    def read(cls, folder: Path) -> LiveTrials:
        """The live trials of a published result.

        Raises:
            UsageError: they cannot be read.
        """
        files = BulkFiles(folder)

        def decoded(fields: dict[str, msgspec.Raw]) -> Row:
            plain = {
                name: files.decode(bytes(raw), LIVE) if name == "result" else msgspec.json.decode(raw)
                for name, raw in fields.items()
            }
            row = msgspec.convert(plain, Row)
            return msgspec.structs.replace(row, point={name: frozen(value) for name, value in row.point.items()})

        try:
            found = msgspec.json.decode(gzip.decompress((folder / LIVE).read_bytes()), type=_StoredTrials)
            return cls(found.measure_digest, tuple(map(decoded, found.rows)))
        except (msgspec.MsgspecError, OSError, EOFError, zlib.error, Lost) as error:
            raise UsageError(f"{LIVE} cannot be read: {error}") from None

    def write(self, folder: Path) -> None:
        """Write them without the paths of the machine that ran them."""
        files = BulkFiles(folder)
        results = (files.encode(msgspec.structs.replace(row.result, history="", provenance={})) for row in self.rows)
        rows = [
            msgspec.structs.asdict(row) | {"result": msgspec.Raw(result)}
            for row, result in zip(self.rows, results, strict=True)
        ]
        content = msgspec.json.encode(_StoredTrials(self.measure_digest, rows))
        write_file(folder / LIVE, gzip.compress(content, mtime=0))


def _json(value: Any) -> str:
    return msgspec.json.format(msgspec.json.encode(value), indent=0).decode()


def basis_of(folder: Path) -> str:
    """The sentences below a table of a published result: its complete trials, and whether its cells are alike."""
    cells = folder / "cells.csv"
    if not cells.is_file():  # a study
        record = Published.read(folder)
        confirmed = re.search(r" --confirm (\d+)", record.command)
        if confirmed is None:
            return ""
        least = basis([("", int(confirmed[1]))], "finalist")
        return f"At least {least}" if "--decide" in record.words else least
    with cells.open(newline="", encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    sizes = [(row["world"], int(row["complete"])) for row in rows]
    if searched := any(row.get("rate") == "max" for row in rows):
        # The rows are the probed rates. The table rests on one search per seed, and on its trial at capacity.
        asked = dict(re.findall(r" --(seeds|live) (\d+)", Published.read(folder).command))
        sizes = [(world, int(asked["live" if world == "live" else "seeds"])) for world, _ in sizes]
    alike = Published.read(folder).alike_by if (folder / PROVENANCE).is_file() else ""
    said = basis(sizes, alike_by=alike)
    if searched and "--decide" in Published.read(folder).words:  # a race adds searches to those that were asked for
        said = f"At least {said}"
    if (folder / SIMULATED).is_dir():
        return f"{said} The simulated numbers are out of date; the result's folder `{SIMULATED}` has newer ones."
    kept = (folder / LIVE).is_file() and Published.read(folder).live_origin
    return f"{said} The live trials ran on earlier code than the simulated ones." if kept else said


def write_basis(folder: Path) -> None:
    """Put those sentences below the result's own table, once its other files are written."""
    if (table := folder / "table.md").is_file():
        write_file(table, f"{tables_in(table.read_text(encoding='utf-8'))}\n\n{basis_of(folder)}\n")


def tables_in(text: str) -> str:
    """The tables of a ``table.md`` with the headings of their parts, and without what stands below the last one."""
    paragraphs = text.rstrip().split("\n\n")
    last = max(at for at, each in enumerate(paragraphs) if each.startswith("|"))
    return "\n\n".join(paragraphs[: last + 1])


def row_of(result: Result) -> dict[str, str]:
    """The whole row of a trial as text: verdicts, harm and metrics, without its wall time and what it lacks."""
    row = all_columns(result) | {f"check.{name}": word for name, word in result.checks.items()}
    return {
        name: f"{value:.9g}" if isinstance(value, float) else str(value)
        for name, value in row.items()
        if name not in ("took_s", "runtime") and value not in (None, "") and value == value
    }


def sample(cells: Sequence[Cell], had: Sequence[Cell] = ()) -> list[Cell]:
    """A few cells in which every protocol occurs with every name on every axis, and both ends of each numeric axis.

    They have as many other numbers as that allows. ``had``: cells that count as chosen, and are not returned.
    """
    numbers = defaultdict(list)
    for axis, value in (each for cell in cells for each in cell.point.items()):
        if isinstance(value, (int, float)) and not isinstance(value, bool):
            numbers[axis].append(value)
    ends = {axis: (min(values), max(values)) for axis, values in numbers.items()}

    def features(cell: Cell) -> tuple[set[Any], set[Any]]:
        # A computed cell has no trial, so only its point can name a protocol.
        protocol = cell.template.protocol or str(cell.point.get("protocol", ""))
        names = {(protocol, axis, value) for axis, value in cell.point.items() if isinstance(value, (str, bool))}
        at_ends = {repr((axis, value)) for axis, value in cell.point.items() if value in ends.get(axis, ())}
        return names | at_ends | {(protocol, cell.template.mutant)}, set(map(repr, cell.point.items()))

    offers = [(cell, *features(cell)) for cell in cells]
    needed = {each for _, names, _ in offers for each in names} - {each for cell in had for each in features(cell)[0]}
    seen: set[Any] = set()
    chosen = []
    while needed:
        cell, names, values = max(offers, key=lambda offer: (len(offer[1] & needed), len(offer[2] - seen)))
        chosen.append(cell)
        needed -= names
        seen |= values
    return sorted(chosen, key=lambda cell: cell.index)


def servers_of(results: Iterable[Result]) -> tuple[str, ...]:
    """The real servers that these trials ran, each with its version."""
    return tuple(sorted({each for result in results for each in result.server_versions}))


def write_reference(folder: Path, rows: Sequence[tuple[int, Result]]) -> None:
    """Store the trials that are run again to check the result, each with the index of its cell."""
    listed = [{"#cell": str(cell), **row_of(result)} for cell, result in rows]
    text = io.StringIO()
    writer = csv.DictWriter(text, list(dict.fromkeys(name for row in listed for name in row)), lineterminator="\n")
    writer.writeheader()
    writer.writerows(listed)
    write_file(folder / REFERENCE, text.getvalue())


def read_reference(folder: Path) -> list[tuple[int, int, dict[str, str]]]:
    """The cell's index, the seed and the row of each stored trial; none if the file is missing or damaged."""
    try:
        with (folder / REFERENCE).open(newline="", encoding="utf-8") as file:
            rows = [{name: text for name, text in row.items() if text} for row in csv.DictReader(file)]
        return [(int(row.pop("#cell")), int(row["seed"]), row) for row in rows]
    except (OSError, KeyError, ValueError, csv.Error):
        return []
