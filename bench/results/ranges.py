"""The values of an axis that a range generates: ``3..9:2``, ``100..800:x2``, or ``range(3,10,2)`` as in Hydra."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator, Mapping
from decimal import Decimal

from .. import limits
from ..errors import UsageError
from ..units import BYTES_PER, NS_PER

NUMBER = r"-?\d*\.?\d+(?:e-?\d{1,2})?"
QUANTITY = rf"{NUMBER}[A-Za-z%]*"
STEPPED = re.compile(rf"({QUANTITY})\.\.({QUANTITY}):(?:x({NUMBER})|({QUANTITY}))")
CALL = re.compile(rf"range\((\s*{QUANTITY}\s*(?:,\s*{QUANTITY}\s*){{0,2}})\)")
DIGITS = 6
"""The significant digits of a geometric range's values, unless they are whole numbers."""


def generated(text: str) -> list[str]:
    """The values as they would be typed; none if the text is not a range with a step.

    >>> generated("3..9:2"), generated("250ms..1s:x2"), generated("range(3,9,2)"), generated("1s..2s")
    (['3', '5', '7', '9'], ['250ms', '500ms', '1000ms'], ['3', '5', '7'], [])

    Raises:
        UsageError: it never reaches its end, has too many values, or has units that do not go together.
    """
    if match := STEPPED.fullmatch(text):
        first, last, factor, step = match.groups()
        return _values(text, first, last, step, factor, inclusive=True)
    if match := CALL.fullmatch(text):
        arguments = [each.strip() for each in match[1].split(",")]
        first, last, step = ("0", *arguments, "1") if len(arguments) == 1 else (*arguments, "1")[:3]
        return _values(text, first, last, step, None, inclusive=False)
    return []


def check_stepless(name: str, text: str) -> None:
    """Raise :class:`UsageError` if the value is a range of two numbers, which an axis of single numbers cannot take."""
    if re.fullmatch(rf"{QUANTITY}\.\.{QUANTITY}", text):
        raise UsageError(
            f"{name}={text} is a range: list the values, as in {name}={text.replace('..', ',')}, "
            f"or give a step or a factor, as in {name}={text}:STEP or {name}={text}:x2"
        )


def _values(text: str, first: str, last: str, step: str | None, factor: str | None, *, inclusive: bool) -> list[str]:
    numbers, unit = _in_one_unit(text, [first, last, *filter(None, [step])])
    start, end = numbers[:2]
    if factor is None:
        endless = _linear(text, start, numbers[2])
        rising = numbers[2] > 0
    else:
        endless = _geometric(text, start, end, Decimal(factor))
        rising = Decimal(factor) > 1

    def within(value: Decimal) -> bool:
        return inclusive if value == end else (value < end) == rising

    values = limits.CELLS.listed(itertools.takewhile(within, endless), f"the range {text} has too many values")
    if not values:
        raise UsageError(f"the range {text} has no values: its step must lead from the first number towards the second")
    return [f"{value.normalize():f}{unit}" for value in values]


def _linear(text: str, start: Decimal, step: Decimal) -> Iterator[Decimal]:
    if not step:
        raise UsageError(f"the range {text} never ends: give a step other than 0")
    return (start + step * count for count in itertools.count())


def _geometric(text: str, start: Decimal, end: Decimal, factor: Decimal) -> Iterator[Decimal]:
    if min(start, end, factor) <= 0 or factor == 1:
        raise UsageError(f"the range {text} never ends: its ends and its factor must be above 0, and the factor not 1")
    exact = (start * factor**count for count in itertools.count())
    return (value if value == int(value) else Decimal(f"{value:.{DIGITS}g}") for value in exact)


def _in_one_unit(text: str, quantities: list[str]) -> tuple[list[Decimal], str]:
    """The numbers in the smallest of their units, and that unit. Only 0 may lack a unit that another number has."""
    parts = [(Decimal(number), each[len(number) :]) for each in quantities for number in re.findall(f"^{NUMBER}", each)]
    units = {unit for number, unit in parts if unit or number}
    if len(units) <= 1:
        return [number for number, _ in parts], "".join(units)
    tables: tuple[Mapping[str, int], ...] = (NS_PER, BYTES_PER)
    sizes = next((each for each in tables if units <= each.keys()), None)
    if sizes is None:
        raise UsageError(f"the range {text} mixes units: give each number a unit of the same kind, as in 0s..1s:250ms")
    smallest = min(units, key=sizes.__getitem__)
    return [number * sizes.get(unit, 0) / sizes[smallest] for number, unit in parts], smallest
