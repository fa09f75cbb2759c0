"""The trials of each cell and runtime, and which axes the user can choose."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from operator import attrgetter
from typing import Any

from ..metrics.catalog import CENSORED
from ..results.grid import PART, UNUSED, describe, show
from ..results.joined import ORIGINS
from ..results.own import is_own
from ..results.result import SweepResult
from ..results.variables import variable_names
from ..spec.declaration import SETTING
from ..spec.trial_options import TrialOptions
from ..stats.decision import Frequency
from ..trial import Result, Trial
from .disturbance import undisturbed_values
from .first_leaders import by_first_leader
from .metrics import Estimate, Measure, Reading, columns_named, counts
from .outcomes import frequencies

SETTINGS = {name: each.into for name, each in TrialOptions.declared().items() if each.axis == SETTING}
"""The options that the user can choose, each with the field of a trial that shows its value, if one does."""
LOADS = ("rate", "clients")
"""Axes that are a load: of an open loop, and of a closed one."""
CONDITIONS = (*(name for name, each in TrialOptions.declared().items() if each.always_condition), "load", "rtt", PART)
"""Axes that are conditions even where a script derives a parameter from them, such as a timeout from the latency."""


@dataclass(frozen=True, eq=False)
class Group:
    """The trials of one cell in one runtime. ``point`` has only the axes that distinguish the cells.

    ``conditions`` names the axes that the sweep itself knows to be conditions, and ``variant`` is the label of its
    ``--variant``, if it has one.

    A group with ``cells`` is one setting of a sweep with ``choose``. It has the trials of all these cells, and its
    value of a metric is that of the worst of them.

    ``same_faults`` names the conditions that change no fault.
    ``cell`` has the values of all axes. ``expected`` maps a metric and the name of a paper or formula to its value.
    ``called`` is what a study calls it, in place of its axes. ``replaced`` are the short trials in whose place
    it has longer ones.
    """

    point: Mapping[str, Any]
    runtime: str
    trials: tuple[Result, ...]
    _estimates: dict[tuple[Measure, bool], Estimate | None] = field(default_factory=dict, repr=False)
    conditions: tuple[str, ...] = ()
    variant: str = ""
    cells: tuple[Group, ...] = ()
    same_faults: tuple[str, ...] = ()
    cell: Mapping[str, Any] = field(default_factory=dict)
    expected: Mapping[tuple[str, str], float] = field(default_factory=dict)
    called: str = ""
    replaced: tuple[Result, ...] = ()
    _readings: dict[Measure, list[Reading | None]] = field(default_factory=dict, init=False, repr=False)

    @property
    def parts(self) -> tuple[Group, ...]:
        """The cells of a setting, or else the cell itself."""
        return self.cells or (self,)

    @property
    def fault_axes(self) -> tuple[str, ...]:
        """The ``conditions`` that its trials can spell out as faults. A computed cell has no faults to show."""
        axes = self.conditions if self.trials[0].protocol else ()
        # Variants may differ in their load or network.
        return tuple(axis for axis in axes if axis not in ("protocol", *self.same_faults))

    @property
    def protocol(self) -> str:
        """The label of its variant, or else the name of its protocol."""
        return self.variant or self.trials[0].protocol

    @property
    def label(self) -> str:
        """The values of its axes, for a table or a legend."""
        return values_text(self.point) or self.protocol

    @property
    def name(self) -> str:
        """Its axes and their values, for a sentence."""
        return self.called or point_text(self.point) or self.protocol

    @property
    def counted(self) -> list[Result]:
        """The trials whose numbers describe the system."""
        return [each for each in self.trials if counts(each)]

    @cached_property
    def frequencies(self) -> Mapping[str, Frequency]:
        """In how many of its trials each bad outcome occurred."""
        return frequencies(self.trials)

    def readings(self, measure: Measure) -> Sequence[Reading | None]:
        """A metric of each of its :attr:`counted` trials."""
        if measure not in self._readings:
            self._readings[measure] = [measure.read(each) for each in self.counted]
        return self._readings[measure]

    def by_seed(self, measure: Measure) -> dict[int, Reading | None]:
        """The :meth:`readings` by the seeds of their trials."""
        return {each.seed: found for each, found in zip(self.counted, self.readings(measure), strict=True)}

    def undisturbed(self, measure: Measure) -> dict[int, float]:
        """For each seed whose trial the machine disturbed, the best value that a metric could have had otherwise."""
        return undisturbed_values(self.worst(measure).counted, measure)

    def estimate(self, measure: Measure) -> Estimate | None:
        """A metric over its trials; None if none of them measured it."""
        if (key := (measure, measure.limited)) not in self._estimates:
            self._estimates[key] = measure.of(self.worst(measure).trials)
        return self._estimates[key]

    def with_only(self, trials: Sequence[Result]) -> Group:
        """The same cell with some of its trials."""
        return replace(self, trials=tuple(trials), _estimates={}, cells=(), replaced=())

    def at_equal_length(self, measure: Measure) -> Group:
        """The cell with the trials of which a metric can be compared with that of any other cell."""
        return self.short if measure.depends_on_length else self

    @cached_property
    def short(self) -> Group:
        """The cell as it was before any trial was lengthened."""
        if not self.replaced:
            return self
        return self.with_only([each for each in (*self.replaced, *self.trials) if each.spec.derived.longer == 1])

    @cached_property
    def _cases(self) -> list[Group]:
        return [self.with_only(each) for each in by_first_leader(self.counted).values()]

    def is_split(self, measure: Measure) -> bool:
        """Whether only the trials with one first leader count in a metric; see :meth:`worst`."""
        return len(self._cases) > 1 and self.worst(measure) in self._cases

    def measuring(self, measure: Measure) -> list[Group]:
        """Its cells to which a metric applies, and at least one."""

        def applies(cell: Group) -> bool:
            # A script leaves a metric out where it does not apply, and gives None where it could not be measured.
            if measure.own and cell.counted:
                return any(is_own(measure.name, each) for each in cell.trials)
            return not measure.harm or cell.estimate(measure) is not None

        return [*filter(applies, self.cells)] or [self.parts[0]]

    def worst(self, measure: Measure) -> Group:
        """The cell by which it is judged in a metric. A cell that should have a value and has none is the worst.

        If a named server led in half of the trials, their median outage would lie between two modes, so the trials of
        the worse case count. So they do in a metric that a goal bounds.
        """
        if (equal := self.at_equal_length(measure)) is not self:
            return equal.worst(measure)
        if not self.cells:
            by_case = measure.built_in in CENSORED or (measure.limited and not measure.depends_on_length)
            cases = self._cases if by_case and not (measure.always or measure.harm) else ()
            measured = [each for each in cases if each.estimate(measure)] if len(cases) > 1 else []
            return max(measured, key=lambda each: measure.cost(each.estimate(measure)), default=self)

        def cost(cell: Group) -> tuple[float, float]:
            found = cell.estimate(measure)
            # A bound on events has to hold in every trial, so a rare one must not hide behind another cell's median.
            most = max(each.worst for each in found.readings) if found and measure.always else 0.0
            return math.inf if found is None else most, measure.cost(found)

        return max(self.measuring(measure), key=cost).worst(measure)


def values_text(point: Mapping[str, Any]) -> str:
    """``3, 150-300 ms``."""
    return ", ".join(show(name, value) for name, value in point.items() if value != UNUSED)


def point_text(point: Mapping[str, Any]) -> str:
    """``raft, nodes 3``."""
    return describe(point).removeprefix("protocol ")


def groups_of(result: SweepResult) -> list[Group]:
    """The cells in the order of the grid, each with its live trials before its simulated ones."""
    replaced, result = _replaced(result), result.judged
    points = [dict(point) for point in result.description.points]
    varying = [name for name in result.axes if len({repr(point[name]) for point in points}) > 1]
    trials: dict[tuple[int, str], list[Result]] = {}
    for cell, row in result.in_cells():
        trials.setdefault((cell, row.result.runtime), []).append(row.result)
    described = result.description
    columns = columns_named((each.metric for each in described.expected), (row.result for row in result.rows))
    expected = {(name, each.name): each.at(points) for name, each in zip(columns, described.expected, strict=True)}
    groups = [
        Group(
            {name: points[cell][name] for name in varying},
            runtime,
            tuple(trials[cell, runtime]),
            conditions=described.conditions,
            variant=described.variant_at(points[cell]),
            cell=points[cell],
            replaced=tuple(replaced.get((cell, runtime), ())),
            expected={key: value for key, values in expected.items() if (value := values[cell]) is not None},
        )
        for cell, runtime in sorted(trials, key=lambda each: (each[0], each[1] != "ray"))
    ]
    same = tuple(axis for axis in described.conditions if axis in varying and groups and _has_same_faults(axis, groups))
    return [replace(group, same_faults=same) for group in groups] if same else groups


def _replaced(result: SweepResult) -> dict[tuple[int, str], list[Result]]:
    """By cell and runtime, the trials of the first length that longer ones have replaced."""
    found: dict[tuple[int, str], list[Result]] = {}
    if any(row.result.spec.derived.longer > 1 for row in result.rows):
        judged, short = {row.key for row in result.judged.rows}, {row.key for row in result.unlengthened.judged.rows}
        for cell, row in result.in_cells():
            if row.key in short and row.key not in judged:
                found.setdefault((cell, row.result.runtime), []).append(row.result)
    return found


def _has_same_faults(axis: str, groups: Sequence[Group]) -> bool:
    lines = [[group.trials[0].spec for group in line] for line in lines_along(axis, groups) if len(line) > 1]
    alike = all((spec.faults, spec.nemesis) == (line[0].faults, line[0].nemesis) for line in lines for spec in line)
    return axis != "fault" and bool(lines) and alike


def settings_of(cells: Sequence[Group], choose: Sequence[str], points: Sequence[Mapping[str, Any]]) -> list[Group]:
    """A group for each setting, runtime and value of the declared conditions.

    Args:
        cells: from :func:`groups_of`.
        choose: the axes that make a setting. The cells of a part that has none of them are left out.
        points: of the whole grid, with the axes that do not vary.
    """
    if all(point.get(axis, UNUSED) == UNUSED for point in points for axis in choose):
        return []
    settings: dict[tuple[str, str], list[Group]] = {}
    axes = [axis for cell in cells[:1] for axis in cell.point if axis in (*choose, *cell.conditions)]
    for cell in cells:
        if any(cell.point.get(axis) != UNUSED for axis in choose):
            settings.setdefault((repr([cell.point[axis] for axis in axes]), cell.runtime), []).append(cell)
    return [
        Group(
            {axis: own[0].point[axis] for axis in axes},
            runtime,
            tuple(trial for cell in own for trial in cell.trials),
            conditions=own[0].conditions,
            variant=own[0].variant,
            cells=tuple(own),
            same_faults=own[0].same_faults,
            expected=own[0].expected if len(own) == 1 else {},
        )
        for (_, runtime), own in settings.items()
    ]


def leading(groups: Sequence[Group]) -> list[Group]:
    """The groups that an answer rests on: the live ones with numbers, unless more cells were simulated."""
    known = [group for group in groups if group.counted]
    live, simulated = ([group for group in known if group.runtime == runtime] for runtime in ("ray", "sim"))
    live_cells, simulated_cells = (sum(len(group.parts) for group in each) for each in (live, simulated))
    return live if live_cells >= simulated_cells else simulated


def conditions_of(groups: Sequence[Group]) -> tuple[str, ...]:
    """The axes that the user meets (load, network, faults), as opposed to the settings, which the user can choose.

    An axis is a setting if it changes the protocol, its parameters, or the number or the regions of the servers.
    """
    if not groups:
        return ()
    if groups[0].cells:  # the script has said which axes are settings
        return tuple(axis for axis in groups[0].point if axis in groups[0].conditions)
    return tuple(axis for axis in groups[0].point if axis in groups[0].conditions or _is_condition(axis, groups))


def _is_condition(axis: str, groups: Sequence[Group]) -> bool:
    specs = [group.trials[0].spec for group in groups]
    if any(axis in spec.params for spec in specs) or SETTINGS.get(axis) == "":
        return False
    if axis.removeprefix("trial.") in ORIGINS:
        return True
    # Where a function computes the cells, nothing shows that the user can choose an axis.
    if axis.removesuffix("_s").removesuffix("_ms") in CONDITIONS or not any(g.trials[0].protocol for g in groups):
        return True
    lines = [line for line in lines_along(axis, groups) if len(line) > 1]
    settings = [[_setting(group.trials[0].spec) for group in line] for line in lines]
    if not settings:  # it changes only together with another axis, as in sweeps that were joined
        name = axis.removeprefix("trial.").removeprefix("load.")
        return name in variable_names() and name not in ("protocol", "mutant", *SETTINGS)
    return all(each == line[0] for line in settings for each in line)


def _setting(spec: Trial) -> tuple[Any, ...]:
    return spec.protocol, spec.mutant, spec.params, *(attrgetter(field)(spec) for field in SETTINGS.values() if field)


def lines_along(axis: str, groups: Sequence[Group]) -> list[list[Group]]:
    """The sets of groups that differ only in this axis."""
    return split_by([name for name in groups[0].point if name != axis], groups)


def split_by(axes: Sequence[str], groups: Sequence[Group]) -> list[list[Group]]:
    """The sets of groups that agree in these axes."""
    parts: dict[str, list[Group]] = {}
    for group in groups:
        parts.setdefault(repr([group.point[name] for name in axes]), []).append(group)
    return list(parts.values())
