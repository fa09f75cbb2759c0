"""Values of Python as the command line would hand them over."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from numbers import Real
from pathlib import Path
from typing import Any

from .. import limits
from ..errors import UsageError
from ..hidden import hide, hide_parameter
from ..units import rounded_duration

_TIMES = ("duration", "warmup", "liveness", "nemesis_interval", "nemesis_length", "clock_offset")
_NUMBERS = ("value_bytes", "bandwidth", "write_share", "conflict_share", "insert_share")
"""Numbers that may also be given as they are typed, such as ``"1KiB"``."""
REGIONS = ("server_regions", "client_regions")
_REPEATED = ("fault", "faults", "files")


def as_typed(name: str, value: Any) -> Any:
    """A value as it would be typed."""
    limits.check_depth(value, name)
    if name in ("param", "env"):
        if isinstance(value, Mapping):
            value = [f"{key}={param_text(each)}" for key, each in value.items()]
        return tuple((hide if name == "env" else hide_parameter)(str(each)) for each in axis_values(name, value))
    if name == "nemesis" and isinstance(value, bool | list | tuple):
        return {True: "general", False: "none"}[value] if isinstance(value, bool) else ",".join(value)
    if name == "mix" and isinstance(value, Mapping):
        return ",".join(f"{operation}={share}" for operation, share in value.items())
    if name in REGIONS and isinstance(value, Mapping):
        return "+".join(f"{region}:{count}" for region, count in value.items())
    if name in REGIONS and isinstance(value, list | tuple):
        return "+".join(map(str, value))
    if name in _REPEATED:
        return tuple(map(str, axis_values(name, value)))
    if isinstance(value, Path):
        return str(value)
    if name in _NUMBERS and isinstance(value, str):
        from ..cli.trial_options import converted

        return converted(name, value)
    if name in _TIMES and isinstance(value, (int, float)):
        return f"{value!r}"
    if name in ("latency", "client_latency") and isinstance(value, (int, float)):
        return f"{value:.9f}s"
    return value


def param_text(value: Any) -> str:
    """The value of a parameter as it would be typed; a pair is a range."""
    if isinstance(value, (tuple, list)):
        return "..".join(param_text(each) for each in value)
    return str(value).lower() if isinstance(value, bool) else str(value)


def axis_values(name: str, values: Iterable[Any]) -> tuple[Any, ...]:
    """The values of an axis; a single one need not be in a list."""
    if isinstance(values, str) or not isinstance(values, Iterable):
        return (values,)
    return tuple(limits.CELLS.listed(values, f"the axis {name} has too many values"))


def typed_options(options: Mapping[str, Any]) -> dict[str, Any]:
    """Options of ``bench run`` as the command line would hand them over. None stands for one that is not given."""
    from ..cli.trial_options import converted

    return {name: converted(name, as_typed(name, value)) for name, value in options.items() if value is not None}


def typed_axes(grid: Mapping[str, Any]) -> dict[str, str]:
    """The values of each axis as they would be typed.

    Raises:
        UsageError: an axis has no values, or too many.
    """
    typed = {}
    for name, given in grid.items():
        values = axis_values(name, given)
        limits.check_depth(values, f"the axis {name}")
        if not values:
            raise UsageError(f"the axis {name} of the grid has no values")
        if name in ("latency", "client_latency"):  # numbers are seconds, as in make_trial
            values = tuple(rounded_duration(float(each), 6) if isinstance(each, Real) else each for each in values)
        if name == "fault":
            values = tuple("none" if each is None else each for each in values)
            if not all(isinstance(each, str) for each in values):
                raise UsageError("each value of the axis fault is one fault: give the faults of all cells as fault=")
        if name in REGIONS:
            values = tuple(as_typed(name, each) for each in values)
        typed[name] = ",".join(map(param_text, values))
    return typed


def typed_range(name: str, value: Any) -> str:
    """What a study searches, as it would be typed: a pair is a range, a list holds choices, and the rest is fixed."""
    limits.check_depth(value, name)
    if isinstance(value, list | range):
        choices = limits.CANDIDATES.listed(value, f"{name} has too many values")
        return ",".join(typed_range(name, as_typed(name, each) if name in REGIONS else each) for each in choices)
    if isinstance(value, tuple):
        if len(value) != 2:
            raise UsageError(f"{name}={value} is not a range: give (low, high), or a list of choices")
        return "..".join(typed_range(name, each) for each in value)
    return param_text(as_typed(name, value))
