"""The grid of a sweep: named axes, the cells they span, and overrides from the command line."""

import functools
import inspect
import itertools
import math
import re
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any

import msgspec

from protocols.annotations import signature_of

from ..errors import Refused, UsageError, unknown_name
from ..metrics.declaration import SECONDS, title_of, unit_of
from ..runtime.calibration import Calibration
from ..support import limits
from ..trial import Trial
from ..trial.derived import Derived
from ..trial.params import largest
from ..trial.presets import axis_preset
from ..units import (
    bits_text,
    check_seconds,
    exact_size,
    parse_bandwidth,
    parse_duration,
    parse_size,
    rounded_duration,
    seconds,
    unit_for,
)
from .ranges import generated

Point = dict[str, Any]
MANY_CELLS = 5_000
"""From so many cells on, building and checking their trials takes seconds."""
Build = Callable[..., Trial]


PART = "part"
"""The axis that says which part of a study a cell belongs to, where it has several."""
UNUSED = ""
"""The value of an axis in a part that does not have it."""


@dataclass(frozen=True)
class Cell:
    """One combination of the axes' values, and the trial it stands for (runtime and seed are filled in later).

    Attributes:
        index: in the order of the grid.
        point: the axes' values.
        template: the trial.
        enough: number of simulated trials beyond which more add nothing new; None: there is no such number.
        seeded: the trial of a seed, where it is more than the template with that seed.
        lives: whether it has live trials if any are asked for.
        waits: whether its live trials mostly wait, so that several can share a machine.
        least_live: the shortest ns of load in its live trials, if their duration is derived and nothing is scheduled.
    """

    index: int
    point: Point
    template: Trial
    enough: int | None = None
    seeded: Callable[[int], Trial] | None = None
    lives: bool = True
    waits: bool = False
    least_live: int = 0

    def of(self, seeds: int) -> int:
        """How many simulated trials this cell gets if so many are asked for."""
        return seeds if self.enough is None else min(seeds, self.enough)

    @property
    def label(self) -> str:
        """The point in words: ``nodes 3, rtt 1 ms``."""
        return describe(self.point)

    def trial(self, runtime: str, seed: int) -> Trial:
        """The trial of this cell in one world with one seed."""
        made = self.template if self.seeded is None else self.seeded(seed)
        if runtime == "ray" and made.duration < self.least_live and made.may_be_longer:
            made = made.with_derived(Derived(duration=self.least_live))
        return msgspec.structs.replace(made, runtime=runtime, seed=seed)


def expand(
    grid: Mapping[str, Sequence[Any] | str],
    build: Build,
    where: Callable[..., bool] | None = None,
    enough: Callable[..., int | None] | None = None,
    parts: Mapping[str, Sequence[str]] | None = None,
    own: Mapping[str, Sequence[Any]] | None = None,
    refused: list[tuple[Point, Refused]] | None = None,
) -> list[Cell]:
    """Every cell for which ``where`` is true, the last axis varying fastest.

    Args:
        grid, build, where, parts: see :class:`bench.sweep.Sweep`.
        enough: see :class:`Cell`.
        own: the script's own values of each axis, to name the nearest of an unknown one.
        refused: receives the combinations that the protocol refuses, which are then left out instead of raising.

    Raises:
        UsageError: an axis is empty, no cell is left, or the trial of a cell cannot be (the cell is named).
    """
    resolved = resolve(grid)
    check_build(resolved, build)
    if parts:
        if PART not in resolved:
            raise UsageError(f"a sweep with parts needs the axis {PART}")
        check_names(resolved, {PART: list(parts)})
    points = _points(resolved, where, parts)
    if not points:
        raise UsageError("the script has no cell with these values together; its own are shown by --dry-run")
    if len(points) >= MANY_CELLS:
        print(f"Checking the trials of {len(points):,} cells.", file=sys.stderr, flush=True)
    seeded = "seed" not in resolved and "seed" in _needed(build)
    cells: list[Cell] = []
    for point in points:
        given = {name: value for name, value in point.items() if value != UNUSED or not parts}
        try:
            made = template(build, given | {"seed": 1} if seeded else given, own)
        except UsageError as error:
            if refused is None or not isinstance(error.__cause__, Refused):
                raise
            refused.append((point, error.__cause__))
            continue
        cells.append(
            Cell(
                len(cells),
                point,
                made,
                None if enough is None else enough(**point),
                functools.partial(_of_seed, build, given) if seeded else None,
            )
        )
    return cells


def _points(
    grid: Mapping[str, Sequence[Any]], where: Callable[..., bool] | None, parts: Mapping[str, Sequence[str]] | None
) -> list[Point]:
    """The combinations that are cells. They are counted before any is made, and never all held at once."""
    sizes = [len(values) for values in grid.values()]
    limit = limits.COMBINATIONS if parts or where is not None else limits.CELLS
    limit.check_total(math.prod(sizes), f"a grid of {' x '.join(f'{size:,}' for size in sizes)} values")

    def selected() -> Iterator[Point]:
        seen = set()
        for values in itertools.product(*grid.values()):
            point = dict(zip(grid, values, strict=True))
            if parts:
                point = _used(point, parts)
                if (used := tuple(point.values())) in seen:
                    continue
                seen.add(used)
            if where is None or where(**point):
                yield point

    return limits.CELLS.listed(selected(), "the grid has too many cells")


def check_names(grid: Mapping[str, Sequence[Any]], known: Mapping[str, Sequence[Any]]) -> None:
    """Raise :class:`UsageError` for the first value that an axis in ``known`` does not have; the nearest is named."""
    for axis, names in known.items():
        for value in grid[axis]:
            if value not in names:
                raise unknown_name(axis, str(value), map(str, names))


def _used(point: Point, parts: Mapping[str, Sequence[str]]) -> Point:
    """The point without values on the axes of other parts."""
    others = {axis for part, axes in parts.items() for axis in axes if part != point[PART]} - {*parts[point[PART]]}
    return {name: UNUSED if name in others else value for name, value in point.items()}


def _of_seed(build: Build, point: Point, seed: int) -> Trial:
    return template(build, point | {"seed": seed})


def template(build: Build, point: Point, own: Mapping[str, Sequence[Any]] | None = None) -> Trial:
    """The trial at a point, as the script makes it; ``own`` as for :func:`expand`.

    Raises:
        UsageError: it cannot be; the cell is named.
    """
    try:
        found = build(**point)
        if not isinstance(found, Trial):
            raise UsageError(f"the script's trial function returns {type(found).__name__}, not a Trial")
        found.validate()
    except UsageError as error:
        raise UsageError(f"cell {describe(point)}: {error}") from error
    except Exception as error:
        axis = next((n for n, v in point.items() if isinstance(error, KeyError) and error.args == (v,)), None)
        if axis is not None:
            if own is not None and isinstance(point[axis], str) and point[axis] not in own[axis]:
                raise unknown_name(axis, point[axis], map(str, own[axis])) from None
            raise UsageError(f"the script knows no {axis} {point[axis]!r}; its own are shown by --dry-run") from None
        what = f"{type(error).__name__}: {error}"
        raise UsageError(f"cell {describe(point)}: the script's trial function fails: {what}") from None
    return found


def resolve(grid: Mapping[str, Sequence[Any] | str]) -> dict[str, list[Any]]:
    """The grid with the values of presets, ``"@NAME"``, in the place of their names.

    Raises:
        UsageError: an axis has no values, or one twice, or is no list; or there is no such preset.
    """
    resolved: dict[str, list[Any]] = {}
    for name, values in grid.items():
        if isinstance(values, str):
            values = axis_preset(values)
        if isinstance(values, Mapping) or not isinstance(values, Iterable):
            raise UsageError(f"the axis {name} of the grid is {values!r}: give a list of values, or '@' and a preset")
        resolved[name] = limits.CELLS.listed(values, f"the axis {name} of the grid has too many values")
        limits.check_depth(resolved[name], f"the axis {name} of the grid")
        if not resolved[name]:
            raise UsageError(f"the axis {name} of the grid has no values")
        for value in _repeated(resolved[name]):
            raise UsageError(f"the axis {name} of the grid has the value {show(name, value)} twice")
    return resolved


def _repeated(values: Sequence[Any]) -> Iterator[Any]:
    """The values that equal an earlier one."""
    with suppress(TypeError):  # lists cannot be hashed, and are compared in pairs
        if len(set(values)) == len(values):
            return
    yield from (value for place, value in enumerate(values) if value in values[:place])


def check_build(grid: Mapping[str, Sequence[Any]], build: Build) -> None:
    """Raise :class:`UsageError` where the axes are not the parameters of the script's trial function."""
    try:
        parameters = signature_of(build).parameters
    except (TypeError, ValueError):
        return  # a builtin: it will say itself what it cannot take
    if any(each.kind is inspect.Parameter.VAR_KEYWORD for each in parameters.values()):
        return
    for name in grid:
        if name not in parameters:
            raise unknown_name("parameter of the script's trial function", name, parameters)
    for name in _needed(build):
        if name not in grid and name != "seed":
            raise UsageError(f"the script's trial function needs {name}, and the grid has no such axis")


def _needed(build: Build) -> list[str]:
    """The parameters without which it cannot be called."""
    try:
        parameters = signature_of(build).parameters.values()
    except (TypeError, ValueError):
        return []
    free = (inspect.Parameter.VAR_POSITIONAL, inspect.Parameter.VAR_KEYWORD)
    return [each.name for each in parameters if each.default is inspect.Parameter.empty and each.kind not in free]


def same(one: Mapping[str, Any], other: Mapping[str, Any]) -> bool:
    """Whether two points are equal."""
    return repr(sorted(one.items())) == repr(sorted(other.items()))


def calibrated(cells: Iterable[Cell], calibration: Calibration | None) -> list[Cell]:
    """The cells with service times from a floor, where they simulate; unchanged without one."""
    return changed(cells, None if calibration is None else functools.partial(_calibrated, calibration))


def _calibrated(calibration: Calibration, trial: Trial) -> Trial:
    return msgspec.structs.replace(trial, service=calibration.apply(trial.service))


def changed(cells: Iterable[Cell], change: Callable[[Trial], Trial] | None) -> list[Cell]:
    """The cells with a change to each of their trials, if there is one."""
    if change is None:
        return list(cells)
    return [
        replace(
            cell,
            template=change(cell.template),
            seeded=cell.seeded and functools.partial(_changed_seed, change, cell.seeded),
        )
        for cell in cells
    ]


def _changed_seed(change: Callable[[Trial], Trial], seeded: Callable[[int], Trial], seed: int) -> Trial:
    return change(seeded(seed))


# --- values as people write and read them ---------------------------------------------------------------------------


def axis_title(name: str) -> str:
    """``election_timeout_s`` as ``election timeout``, ``throughput_ops_s`` as ``throughput``: without the unit."""
    return "value size" if name == "value_bytes" else title_of(name)


def in_seconds(name: str) -> bool:
    """Whether an axis or a figure of that name is a time: a rate, ``..._ops_s`` or ``..._per_s``, is none."""
    return unit_of(name) == SECONDS


def is_bandwidth(name: str, value: Any) -> bool:
    """Return whether a value of an axis is the bytes per second of all cards, or of one server's.

    The options give a float. Whole numbers are those of a script's own axis, whose unit is unknown.
    """
    return name.rpartition(".")[2] == "bandwidth" and isinstance(value, float)


def show(name: str, value: Any) -> str:
    """A value for people: durations (axes ending in ``_s``) with their unit, ranges as ``50-100 ms`` in one unit."""
    if isinstance(value, (tuple, list)):
        if name.endswith("_s") and len(value) == 2:
            low, high = value
            unit, size = unit_for(low or high)
            return f"{low / size:.6g}-{high / size:.6g} {unit}"
        return "-".join(show(name, v) for v in value)
    if in_seconds(name) and isinstance(value, (int, float)):
        return spaced(value)
    if name == "value_bytes" and isinstance(value, int):
        return exact_size(value)
    if is_bandwidth(name, value) and value:
        return bits_text(value, 6)
    if name == "loss" and isinstance(value, float):
        return f"{100 * value:g}%"
    if name.rpartition(".")[2] == "cpu" and isinstance(value, float):
        return f"{value:g}x"
    if isinstance(value, float):
        return f"{value:.0f}" if 1e6 <= value < 1e12 else f"{value:g}"  # a million is not written as 1e+06
    return str(value)


def spaced(value_s: float) -> str:
    """Seconds in the usual unit: ``20 ms``."""
    return rounded_duration(value_s, 6, gap=" ")


def describe(point: Mapping[str, Any]) -> str:
    """A point in words."""
    return ", ".join(f"{axis_title(name)} {show(name, value)}" for name, value in point.items() if value != UNUSED)


def frozen(value: Any) -> Any:
    """A value read back from JSON as it was: lists become tuples."""
    return tuple(frozen(v) for v in value) if isinstance(value, list) else value


# --- overrides ------------------------------------------------------------------------------------------------------


def override(grid: Mapping[str, Sequence[Any] | str], overrides: Iterable[str]) -> dict[str, list[Any]]:
    """The grid with axes replaced by ``key=v1,v2``; a range is written ``0.05..0.1``, a duration may carry its unit.

    Raises:
        UsageError: not of that form, no such axis (the nearest is named), or not a value of the axis' kind.
    """
    grid = resolve(grid)
    changed = {name: list(values) for name, values in grid.items()}
    for text in overrides:
        name, equals, listed = text.partition("=")
        name = name.strip()
        if not equals or not name or not listed.strip():
            raise UsageError(f"override {text!r} is malformed: write AXIS=VALUE,VALUE as in {_example(grid)}")
        if name not in grid:
            raise unknown_name("axis", name, grid)
        if listed.strip().startswith("@"):
            changed[name] = list(axis_preset(listed.strip(), grid[name][0]))
            continue
        if any(generated(piece) for piece in _pieces(listed) if piece not in grid[name]):
            listed = ",".join(split(listed))
        if name.endswith("_s"):
            check_seconds(name, listed, largest(*grid[name]))
        changed[name] = [_value(name, part, grid[name][0]) for part in _listed(listed, grid[name])]
    return changed


def split(text: str) -> list[str]:
    """The values between commas. A comma in brackets, as in ``lognormal(2ms, 0.5)``, is part of a value.

    A range with a step stands for the values that it generates (:mod:`.ranges`).
    """
    return [value for piece in _pieces(text) for value in generated(piece) or [piece]]


def _pieces(text: str) -> list[str]:
    values, depth = [""], 0
    for piece in re.split(r"([(),])", text):
        depth += (piece == "(") - (piece == ")")
        if piece == "," and depth == 0:
            values.append("")
        else:
            values[-1] += piece
    return [value.strip() for value in values]


def _listed(text: str, known: Sequence[Any]) -> list[str]:
    """The parts between commas; a known value that contains commas itself stays whole."""
    parts = [part.strip() for part in text.split(",")]
    most = 1 + max((value.count(",") for value in known if isinstance(value, str)), default=0)
    found = []
    while parts:
        whole = next((end for end in range(min(most, len(parts)), 1, -1) if ", ".join(parts[:end]) in known), 1)
        found.append(", ".join(parts[:whole]))
        del parts[:whole]
    return found


def _example(grid: Mapping[str, Sequence[Any]]) -> str:
    for name, values in grid.items():
        return f"{name}={','.join(_written(value) for value in list(values)[:2])}"
    return "nodes=3,5"


def _written(value: Any) -> str:
    return f"{value[0]:g}..{value[1]:g}" if isinstance(value, tuple) and len(value) == 2 else str(value)


def value_like(name: str, given: Any, like: Any) -> Any:
    """Text or a value of Python as a value of the same kind as ``like``, an existing value of the axis.

    Raises:
        UsageError: it is of another kind.
    """
    if isinstance(given, str):
        return _value(name, given, like)
    if isinstance(like, tuple) and isinstance(given, tuple):
        return tuple(value_like(name, each, 0.0) for each in given)
    if type(like) in (int, float) and type(given) in (int, float) and (type(like) is float or given % 1 == 0):
        return type(like)(given)
    if isinstance(like, str) and isinstance(given, int | float):  # a name or a number, as a quorum is
        return str(given)
    if type(given) is not type(like):
        raise UsageError(f"{name}={given!r} is not a value of that axis: give one like {like!r}")
    return given


def _value(name: str, text: str, like: Any) -> Any:
    """``text`` as a value of the same kind as ``like``, an existing value of the axis."""
    try:
        if isinstance(like, tuple):
            low, dots, high = text.partition("..")
            if not dots:
                raise ValueError("a range")
            return (_number(name, low), _number(name, high))
        if isinstance(like, bool):
            return {"true": True, "false": False}[text.lower()]
        if is_bandwidth(name, like):
            return float(parse_bandwidth(text, name))
        if isinstance(like, int):
            return parse_size(text, name) if name == "value_bytes" else int(text)
        if isinstance(like, float):
            return _number(name, text)
        return text
    except (ValueError, KeyError):
        raise UsageError(f"{name}={text} is not a value of that axis: write it like {_written(like)}") from None


def _number(name: str, text: str) -> float:
    try:
        return float(text)
    except ValueError:
        if not name.endswith("_s"):
            raise
        try:
            return seconds(parse_duration(text))
        except UsageError:
            raise ValueError(text) from None
