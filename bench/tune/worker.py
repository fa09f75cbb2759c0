"""What runs in a worker process for a study of a pure function: one encoded call in, its figures out."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from typing import Any

import msgspec

from ..bundle.functions import find, name_of
from .log import Measurement, written

__all__ = ["Call", "call_encoded", "call_one", "find", "name_of"]


class Call(msgspec.Struct, frozen=True, kw_only=True):
    """A call of a study's function: ``given`` are its arguments but the seed."""

    key: str
    point: dict[str, Any]
    given: dict[str, Any]
    seed: int


def call_encoded(call: bytes, name: str) -> bytes:
    """Call the function. Whatever goes wrong becomes a measurement with that error."""
    return msgspec.json.encode(call_one(msgspec.json.decode(call, type=Call), find(name)))


def call_one(call: Call, function: Callable[..., Mapping[str, float | None]]) -> Measurement:
    """As :func:`call_encoded`, in this process."""
    began = time.perf_counter()
    try:
        figures = function(**call.given, seed=call.seed)
        kept = {name: None if value is None else written(float(value)) for name, value in figures.items()}
    except Exception as error:
        text = f"{type(error).__name__}: {error}"
        return Measurement(
            key=call.key, point=call.point, seed=call.seed, trial="void", verdict="unknown", error=text, reason=text
        )
    took = time.perf_counter() - began
    return Measurement(key=call.key, point=call.point, seed=call.seed, figures=kept, took_s=took)
