"""Operations rewritten into the form that a model's check takes. A row of :mod:`.table` names the one it needs."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from ..history.operations import Operation
from ..history.readers.micro import are_micro_operations


def unchanged(operations: Sequence[Operation]) -> Sequence[Operation]:
    """For models that take operations as they were read."""
    return operations


def by_key(operations: Sequence[Operation]) -> Sequence[Operation]:
    """Operations whose values are all ``[key, value]``, as in Jepsen's independent tests, with their keys apart."""
    if not operations:
        return operations
    for operation in operations:
        argument = operation.argument
        inner = operation.function == "cas"
        if operation.key is not None or not isinstance(argument, tuple) or len(argument) != 2:
            return operations
        if inner and not (isinstance(argument[1], tuple) and len(argument[1]) == 2):
            return operations
    found = []
    for operation in operations:
        key, argument = operation.argument
        result = operation.result
        if isinstance(result, tuple) and len(result) == 2 and result[0] == key:
            result = result[1]
        found.append(msgspec.structs.replace(operation, key=key, argument=argument, result=result))
    return found


def broadcasts_as_adds(operations: Sequence[Operation]) -> Sequence[Operation]:
    """Maelstrom's ``broadcast`` adds an element to a set."""
    return [
        msgspec.structs.replace(each, function="add") if each.function == "broadcast" else each for each in operations
    ]


def as_transactions(operations: Sequence[Operation]) -> Sequence[Operation]:
    """Some transactions are named after what they do: ``read [["read", "x", nil]]``."""
    return [
        msgspec.structs.replace(each, function="txn") if are_micro_operations(each.argument) else each
        for each in operations
    ]
