"""The trials of each cell and runtime. Live and simulated trials are never in the same group."""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ...results.grid import UNUSED, describe, show
from ...results.result import SweepResult
from ...stats.assess import MINIMUM_SHARE, SHORT
from ...trial import Result
from .. import model, single_trial


@dataclass(frozen=True, eq=False)
class Group:
    """One row of the table. ``point`` has only the axes that distinguish the rows."""

    point: Mapping[str, Any]
    runtime: str
    trials: tuple[Result, ...]

    @property
    def label(self) -> str:
        """The values of its axes, for a table or a legend."""
        return values_text(self.point) or self.trials[0].protocol

    @property
    def name(self) -> str:
        """Its axes and their values, for a sentence."""
        return describe(self.point).removeprefix("protocol ") or self.trials[0].protocol

    @property
    def counted(self) -> list[Result]:
        """The trials whose numbers describe the system. An overloaded one may be void, but that is what clients saw."""
        return [each for each in self.trials if each.trial == "complete" or _fell_short(each)]


def values_text(point: Mapping[str, Any]) -> str:
    """``3, 150-300 ms``."""
    return ", ".join(show(name, value) for name, value in point.items() if value != UNUSED)


def _fell_short(trial: Result) -> bool:
    return (trial.void_reason or "").startswith(SHORT)


def overloaded(trial: Result) -> bool:
    """Whether the system fell behind the offered load before any fault.

    One that answers in bursts is not void for that, as the gaps count as outages. Its backlog shows it: that grows in
    both halves of the time, which a single stall does not explain.
    """
    course = trial.timeline
    if trial.trial == "void" or course is None or trial.spec.workload.closed:
        return _fell_short(trial)
    calm_s = min([trial.duration_s, *(fault.start / 1e9 for fault in trial.faults)])
    steps = int(calm_s / course.step_s)

    def behind(part: slice) -> bool:
        due = sum(course.due[part])
        return sum(course.ok[part]) + sum(course.unserved[part]) < MINIMUM_SHARE * due - math.sqrt(due)

    return behind(slice(steps // 2)) and behind(slice(steps // 2, steps))


def groups_of(result: SweepResult) -> list[Group]:
    """The cells that ran live, each with its simulated trials after it; all cells of a sweep without a script."""
    described = result.description
    if single_trial.only(result) is not None and not (described.live or described.command):
        return []  # a single run has a page of its own
    if not described.command and all(row.result.runtime != "ray" for row in result.rows):
        return []
    every = [each for each in model.groups(result) if model.ran(row.result for row in each[2])]
    cells = {cell for cell, runtime, _ in every if runtime == "ray" or described.command}
    varying = [name for name in result.axes if len({repr(point[name]) for point in described.points}) > 1]
    return [
        Group({name: described.points[cell][name] for name in varying}, runtime, tuple(row.result for row in rows))
        for cell, runtime, rows in sorted(every, key=lambda each: (each[0], each[1] != "ray"))
        if cell in cells
    ]


def leading(groups: list[Group]) -> list[Group]:
    """The groups that sentences and plots rest on: the live ones with numbers, or else the simulated ones."""
    known = [group for group in groups if group.counted]
    return [group for group in known if group.runtime == "ray"] or known
