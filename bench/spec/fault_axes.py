"""The faults that a sweep adds to its trials, and the axes that vary them."""

import functools
import itertools
import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

import msgspec

from protocols.annotations import signature_of

from ..errors import UsageError
from ..faults.notation import parse_repeated
from ..faults.placeholders import (
    FAULT,
    check_placeholders,
    faults_at,
    fills,
    placeholders,
    placeholders_of_times,
    split_faults,
    typed_axis,
)
from ..results.grid import UNUSED, Build, Cell, Point, describe, resolve, split
from ..results.own import IDENTITY
from ..subject import subject_of
from ..support import limits
from ..trial import Trial
from .building.faults import read_faults
from .scalars import seconds_with_unit, with_unit


def with_faults(build: Build, texts: Sequence[str]) -> Build:
    """A function like ``build``, whose trials have these faults in addition to their own.

    Raises:
        UsageError: a fault is malformed.
    """
    for text in texts:
        parse_repeated(text)

    @functools.wraps(build)  # the grid is checked against its signature
    def faulty(*seed: int, **point: Any) -> Trial:
        trial = build(*seed, **point)
        subject = subject_of(trial.protocol, trial.mutant)
        faults = read_faults(texts, subject, trial)
        subject.check_schedule(trial, faults, remedy="give an earlier time")
        return msgspec.structs.replace(trial, faults=(*trial.faults, *faults))

    return faulty


@dataclass(frozen=True)
class FaultAxes:
    """Faults for every trial, and the axes that vary them.

    Attributes:
        faults: as ``--fault`` takes them, with placeholders.
        grid: the axis ``fault`` and those of the placeholders, as they are stored.
    """

    faults: tuple[str, ...]
    grid: Mapping[str, list[Any]]

    @classmethod
    def among(
        cls, axes: Mapping[str, Sequence[Any] | str], faults: Sequence[str], taken: Mapping[str, str], flag: str = ""
    ) -> FaultAxes:
        """Those of some axes that vary the faults.

        Args:
            axes: name -> its values, or the text that was typed for them.
            faults: as ``--fault`` takes them.
            taken, flag: as for :func:`bench.faults.placeholders.check_placeholders`.

        Raises:
            UsageError: a placeholder or one of these axes is invalid.
        """
        whole = _values(FAULT, axes[FAULT], split_faults) if FAULT in axes else []
        names = placeholders([*whole, *faults])
        columns = {name: f"the column {name}" for name in IDENTITY}
        check_placeholders(names, axes, {**columns, FAULT: f"the axis {FAULT}", **taken}, flag)
        times = placeholders_of_times([*whole, *faults])
        grid: dict[str, list[Any]] = {}
        for name, values in axes.items():
            if name == FAULT:
                grid[name] = whole
            elif fills(name, names):
                written = seconds_with_unit if name in times else with_unit
                stored, typed = typed_axis(name, list(map(written, _values(name, values, split))))
                grid[stored] = typed
        return cls(tuple(faults), resolve(grid))

    def has(self, name: str) -> bool:
        """Whether an axis, as it was typed or as it is stored, is one of these."""
        return name in self.grid or (f"{name}_s" in self.grid and name in self._placeholders)

    @functools.cached_property
    def _placeholders(self) -> list[str]:
        return placeholders([*self.grid.get(FAULT, ()), *self.faults])

    @functools.cached_property
    def points(self) -> list[Point]:
        """Every combination. A placeholder has no value beside a fault that does not contain it."""
        limits.CELLS.check_total(math.prod(map(len, self.grid.values())), "the combinations of the faults")
        found: dict[tuple[Any, ...], Point] = {}
        for values in itertools.product(*self.grid.values()):
            point = dict(zip(self.grid, values, strict=True))
            used = [FAULT, *placeholders([point.get(FAULT, ""), *self.faults])]
            point = {name: value if fills(name, used) else UNUSED for name, value in point.items()}
            found[tuple(point.values())] = point
        return list(found.values())

    def at(self, point: Mapping[str, Any]) -> list[str]:
        """The faults of a cell."""
        return faults_at({name: point[name] for name in self.grid}, self.faults)

    def cell(self, plain: Cell, point: Point) -> Cell:
        """A cell of the other axes, with the faults at one of :attr:`points`.

        Raises:
            UsageError: one of them is invalid there; the cell is named.
        """
        if not self.faults and not self.grid:
            return plain
        point = plain.point | point
        try:
            texts = self.at(point)
            template = with_faults(lambda: plain.template, texts)()
            template.validate()
        except UsageError as error:
            raise UsageError(f"cell {describe(point)}: {error}") from None
        return replace(plain, point=point, template=template, seeded=plain.seeded and with_faults(plain.seeded, texts))

    def stated(self) -> list[str]:
        """A sentence for each of the faults that all cells have."""
        return [f"Every trial also has the fault '{fault}'." for fault in self.faults]


def _values(name: str, values: Sequence[Any] | str, parts: Callable[[str], list[str]]) -> list[Any]:
    if not isinstance(values, str) or values.startswith("@"):
        found = resolve({name: values})[name]
    elif UNUSED in (found := list(parts(values))):
        raise UsageError(f"{name}={values} has an empty value: remove the extra comma")
    if name == FAULT and not all(isinstance(each, str) for each in found):
        raise UsageError(f"the axis {FAULT} takes faults as text, such as 'none' or 'crash leader at 1s'")
    return found


def of_script(
    build: Build, grid: Mapping[str, Sequence[Any] | str], overrides: Sequence[str], faults: Sequence[str]
) -> FaultAxes:
    """The axes that vary the faults of a script's sweep. An axis ``fault`` that its trial function takes is its own.

    Raises:
        UsageError: a placeholder or one of these axes is invalid.
    """
    try:
        parameters = list(signature_of(build).parameters.values())
    except (TypeError, ValueError):
        parameters = []
    named = [each.name for each in parameters if each.kind is not each.VAR_KEYWORD]
    axes = dict(grid)
    for name, _, text in (each.partition("=") for each in overrides):
        if text.strip():  # a malformed one is reported with the other axes
            axes.pop(f"{name.strip()}_s", None)
            axes[name.strip()] = text.strip()
    if FAULT in named or (FAULT in grid and len(named) < len(parameters)):
        axes.pop(FAULT, None)
    return FaultAxes.among(axes, faults, {name: f"the script's parameter {name}" for name in named})
