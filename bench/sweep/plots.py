"""The plots that a script asks for in the words of ``bench plot``."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from ..errors import UsageError, unknown_name
from ..report.sentences.conclusions import concluded
from ..results.files import warn_once
from ..results.grid import resolve
from ..results.result import Conclusion, SweepResult
from ..summary.clients import PARTS
from ..summary.metrics import column_of
from ..trial.capacity import MAX

if TYPE_CHECKING:
    from ..report.plotting.request import Request
    from .api import Sweep

EXAMPLE = "plots=[{'x': 'nodes', 'y': 'p99'}]"


def conclusion_of(sweep: Sweep, result: SweepResult) -> tuple[Conclusion, str | None]:
    """As :func:`bench.report.sentences.conclusions.concluded`, with the sweep's plots before those of its conclusion.

    A plot that does not fit the trials is left out with a note. An override may have left its axis only one value.
    """
    conclusion, problem = concluded(result, sweep.conclude)
    if not sweep.plots or not any(row.result.trial == "complete" for row in result.rows):
        return conclusion, problem
    from ..report.plotting.draw import panel
    from ..report.plotting.request import requested

    panels = []
    problems = _each(sweep.plots, lambda request: panels.append(panel(requested(result, request))))
    notes = [f"The report leaves out {each}." for each in problems]
    for note in notes:
        warn_once(note, result.folder)
    return replace(conclusion, panels=(*panels, *conclusion.panels), details=(*conclusion.details, *notes)), problem


def check_plots(sweep: Sweep) -> None:
    """Raise :class:`UsageError` for a plot that is malformed or has an unknown name, before any trial runs."""
    if not isinstance(sweep.plots, list | tuple):
        raise UsageError(f"plots={sweep.plots!r} is invalid: give a list of dictionaries, as in {EXAMPLE}")
    if not sweep.plots:
        return
    from ..report.plotting.plot import RUNTIME
    from ..report.plotting.request import check_request, selected

    axes = [*sweep.grid, *PARTS, RUNTIME]
    own_metrics = sweep.measure is not None or sweep.compute is not None  # their names are known only after a trial

    def is_axis(name: str) -> bool:
        return not {name, f"{name}_s", name.removesuffix("_s")}.isdisjoint(axes)

    def check(request: Request) -> None:
        check_request(request)
        for name in (*request.by, *request.where):
            if not is_axis(name):
                raise unknown_name("axis", name, axes)
        for axis, known in resolve(sweep.grid).items():
            if MAX not in known:  # the rates that a search will try are not known yet
                selected(axis, [given for name, given in request.where.items() if axis in (name, f"{name}_s")], known)
        for name in () if own_metrics else request.y:
            column_of(name)
        if request.x and not is_axis(request.x) and not own_metrics:
            try:
                column_of(request.x)
            except UsageError:
                raise unknown_name("axis or metric", request.x, axes) from None

    for problem in _each(sweep.plots, check):
        raise UsageError(problem)


def _each(plots: Sequence[Any], use: Callable[[Request], None]) -> list[str]:
    """Call ``use`` with the request of each plot, and return the errors."""
    from ..report.plotting.request import request_of

    keywords = list(inspect.signature(request_of).parameters)
    problems = []
    for at, plot in enumerate(plots):
        try:
            _check_arguments(plot, keywords)
            use(request_of(**plot))
        except UsageError as error:
            problems.append(f"plots[{at}]: {error}")
    return problems


def _check_arguments(plot: Any, keywords: Sequence[str]) -> None:
    if not isinstance(plot, Mapping):
        raise UsageError(f"{plot!r} is invalid: give a dictionary, as in {EXAMPLE}")
    for name, value in plot.items():
        if name not in keywords:
            raise unknown_name("argument of a plot", str(name), keywords)
        if name in ("where", "labels"):
            if not isinstance(value, Mapping):
                raise UsageError(f"{name}={value!r} is invalid: give a dictionary")
            continue
        several = isinstance(value, list | tuple) and (name == "by" or name.startswith("y"))
        if not all(isinstance(each, str) for each in (value if several else [value])):
            raise UsageError(f"{name}={value!r} is invalid: give the text that bench plot would take")
