"""Values of Python as the command line would hand them over."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .. import limits

if TYPE_CHECKING:
    pass

_TIMES = ("duration", "warmup", "liveness", "nemesis_interval", "nemesis_length", "clock_offset")
_NUMBERS = ("value_bytes", "bandwidth", "write_share", "conflict_share", "insert_share")
"""Numbers that may also be given as they are typed, such as ``"1KiB"``."""
REGIONS = ("server_regions", "client_regions")
_REPEATED = ("fault", "faults", "param", "env", "files")


def as_typed(name: str, value: Any) -> Any:
    """A value as it would be typed."""
    limits.check_depth(value, name)
    if name in ("param", "env") and isinstance(value, Mapping):
        return tuple(f"{key}={param_text(each)}" for key, each in value.items())
    if name in REGIONS and isinstance(value, Mapping):
        return "+".join(f"{region}:{count}" for region, count in value.items())
    if name in REGIONS and isinstance(value, list | tuple):
        return "+".join(map(str, value))
    if name in _REPEATED:
        return tuple(map(str, (value,) if isinstance(value, str | Path) else value))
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
    if isinstance(values, (str, int, float)):
        return (values,)
    return tuple(limits.CELLS.listed(values, f"the axis {name} has too many values"))
