"""True and false as values: to Python they equal 1 and 0, to a store they do not."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import msgspec

from ..history.operations import Operation


class Truth(msgspec.Struct, frozen=True):
    """True or false, equal to nothing else."""

    value: bool

    def __repr__(self) -> str:
        return "true" if self.value else "false"


def apart(value: Any) -> Any:
    """The value with each bool in it told apart from a number."""
    if type(value) is bool:
        return Truth(value)
    if type(value) is tuple and _holds_truth(value):
        return tuple([apart(each) for each in value])
    return value


def _holds_truth(value: tuple[Any, ...]) -> bool:
    for each in value:  # noqa: SIM110 (a generator takes three times as long)
        if type(each) is bool or (type(each) is tuple and _holds_truth(each)):
            return True
    return False


def told_apart(operations: Sequence[Operation]) -> Sequence[Operation]:
    """The operations with such values; whether a set contains something stays a bool."""

    def strange(value: Any) -> bool:
        return type(value) is bool or (type(value) is tuple and _holds_truth(value))

    if not any(strange(each.argument) or strange(each.result) or strange(each.key) for each in operations):
        return operations
    return [
        msgspec.structs.replace(
            each,
            key=apart(each.key),
            argument=apart(each.argument),
            result=each.result if each.function == "contains" else apart(each.result),
        )
        for each in operations
    ]
