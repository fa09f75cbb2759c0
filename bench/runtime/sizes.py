"""Sizes of messages on the wire, estimated without encoding them; bandwidth and CPU time are charged by them."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from operator import attrgetter
from typing import Any, get_type_hints

import msgspec

MAX_FRAME = 16 * 2**20
"""Bytes of messages in one frame at most. A larger message is dropped, by live links as in the simulator."""

_FRAME = 12
_NUMBER = 5

_CONSTANT: dict[type, int] = {int: _NUMBER, float: 9, bool: 1, type(None): 1}
Sizer = Callable[[Any], int]


def size_of(value: Any) -> int:
    """About how many bytes msgpack needs for ``value``.

    >>> size_of(b"12345678")
    10
    """
    return _sizers[type(value)](value)


def _sum(values: Iterable[Any], total: int) -> int:
    """The simulator weighs every message, so the most common parts are measured here without a further call."""
    for value in values:
        kind = type(value)
        if kind in _CONSTANT:
            total += _CONSTANT[kind]
        elif kind is str:
            total += len(value) + 1
        elif kind is bytes:
            total += len(value) + 2
        else:
            total += _sizers[kind](value)
    return total


def _size_of_tuple(value: tuple[Any, ...]) -> int:
    """The size of a long tuple, from four items: entries of a message are alike, and this runs once per message."""
    count = len(value)
    if count <= 4:
        return _sum(value, 3) if value else 1
    return 3 + _sum((value[0], value[count // 3], value[2 * count // 3], value[-1]), 0) * count // 4


def _learn(kind: type) -> Sizer:
    """A sizer for one type of message: constant parts are added up once, the others are measured for each message."""
    if kind in (*_CONSTANT, str, bytes):
        return lambda value: _sum((value,), 0)
    if not issubclass(kind, msgspec.Struct):
        return lambda value: _NUMBER  # enumerations and the like
    hints = get_type_hints(kind)
    varying = [name for name in kind.__struct_fields__ if hints[name] not in (int, float, bool)]
    fixed = _FRAME + _NUMBER * (len(kind.__struct_fields__) - len(varying))
    if not varying:
        return lambda value: fixed
    fields = attrgetter(*varying)
    if len(varying) == 1:
        return lambda value: _sum((fields(value),), fixed)
    return lambda value: _sum(fields(value), fixed)


class _Sizers(dict[type, Sizer]):
    def __missing__(self, kind: type) -> Sizer:
        return self.setdefault(kind, _learn(kind))


_sizers = _Sizers({tuple: _size_of_tuple, frozenset: lambda value: _sum(value, 3)})
