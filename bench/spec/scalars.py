"""The types of options that hold a number, a flag or a name. Each reads text, a value of Python, or one of numpy."""

import math
import os
from abc import ABC, abstractmethod
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal
from fractions import Fraction
from typing import Any, ClassVar

from ..errors import UsageError, unknown_name
from ..units import (
    NS_PER,
    check_seconds,
    exact_duration,
    nanoseconds,
    parse_bandwidth,
    parse_duration,
    parse_share,
    parse_size,
    seconds,
)


def plain(given: Any) -> Any:
    """The value of Python that one of numpy or pandas stands for. An array becomes a list."""
    if type(given).__name__ == "timedelta64":
        return given.astype("timedelta64[us]").item()
    if isinstance(given, Decimal | Fraction):
        return float(given)
    return given.tolist() if hasattr(given, "tolist") else given


def with_unit(given: Any) -> Any:
    """A ``timedelta`` as text with a unit, also inside a tuple. Any other value stays."""
    if isinstance(given, tuple):
        return tuple(map(with_unit, given))
    return exact_duration(nanoseconds(given.total_seconds())) if isinstance(given, timedelta) else given


def seconds_with_unit(given: Any) -> Any:
    """Like :func:`with_unit`, and a number is seconds. Zero needs no unit."""
    is_seconds = is_number(given) and given != 0 and math.isfinite(given)
    return exact_duration(nanoseconds(given)) if is_seconds else with_unit(given)


def is_number(value: Any) -> bool:
    """Whether a value is an integer or a float. ``True`` is neither."""
    return isinstance(value, int | float) and not isinstance(value, bool)


def invalid(name: str, given: Any, expected: str) -> UsageError:
    """The error for a value of another type. ``name`` is the option's flag or keyword, whichever the user wrote."""
    return UsageError(f"{_said(name, given)} is invalid: give {expected}")


def _said(name: str, given: Any) -> str:
    return f"{name}{' ' if name.startswith('-') else '='}{given!r}"


class Type(ABC):
    """How the values of an option are read and written.

    Attributes:
        metavar: stands for a value in the help.
        unit: of a bare number.
        takes: what Python may give for it, in words.
        labels_itself: whether a value is also what an axis stores. Otherwise an axis stores text.
    """

    metavar = "TEXT"
    unit = ""
    takes = "text"
    labels_itself = False

    @abstractmethod
    def read(self, given: Any, name: str) -> Any:
        """Return the value that the user means. ``given`` has passed through :func:`plain`.

        Raises:
            UsageError: it is no value of this type. The message calls the option ``name``.
        """

    def show(self, value: Any) -> str:
        """Return a value as it is typed on a command line."""
        return repr(value).removesuffix(".0") if isinstance(value, float) else str(value)


@dataclass(frozen=True)
class Number(Type):
    """A finite number. Unless ``least`` is given, the code that uses it checks its range."""

    least: float | None = None

    metavar = "NUMBER"
    labels_itself = True
    takes = "a number"

    def read(self, given: Any, name: str) -> Any:
        """See :meth:`Type.read`."""
        try:
            number = self._parsed(given, name) if isinstance(given, str) else given
            value = self._converted(number) if is_number(number) else None
        except (ValueError, OverflowError):
            value = None
        if value is None:
            raise invalid(name, given, self.takes)
        if self.least is not None and value < self.least:
            raise UsageError(f"{name} {self.show(value)} is out of range: at least {self.least:g}")
        return value

    def _parsed(self, text: str, name: str) -> float:
        return float(text)

    def _converted(self, number: float) -> float | None:
        return float(number) if math.isfinite(number) else None


class Whole(Number):
    """An integer. A float without a fraction is one too, as ``numpy.linspace`` returns them."""

    metavar = "INTEGER"
    takes = "a whole number"

    def _parsed(self, text: str, name: str) -> float:
        return int(text)

    def _converted(self, number: float) -> float | None:
        return int(number) if number == int(number) else None


class Seconds(Number):
    """A number of seconds, which is stored as that."""

    metavar = "SECONDS"
    unit = "s"
    takes = "a number of seconds"


class Megabytes(Number):
    """A number of megabytes."""

    metavar = "MB"
    takes = "a number of megabytes"
    unit = "MB"


class Share(Number):
    """A number or a percentage."""

    metavar = "SHARE"
    takes = "a number or a percentage"

    def _parsed(self, text: str, name: str) -> float:
        return parse_share(text)


class Speed(Number):
    """A speed as a factor, with or without an ``x``."""

    metavar = "SPEED"
    takes = "a factor, such as 2x or 0.25x"

    def _parsed(self, text: str, name: str) -> float:
        return float(text.strip().removesuffix("x"))

    def show(self, value: float) -> str:
        """See :meth:`Type.show`."""
        return f"{super().show(value)}x"


class Size(Whole):
    """Bytes, with or without a unit."""

    metavar = "SIZE"
    unit = "bytes"
    takes = "a whole number of bytes, or a size such as 1KiB"

    def _parsed(self, text: str, name: str) -> float:
        try:
            return int(text)
        except ValueError:
            return parse_size(text, name)


class Bandwidth(Number):
    """Bytes per second: a number, a size such as ``10MB`` or ``10MB/s``, or bits as in ``100Mbit`` and ``1Gbps``."""

    metavar = "SIZE"
    unit = "bytes/s"
    takes = "a number of bytes per second, a size such as 10MB, or bits as in 100Mbit"

    def _parsed(self, text: str, name: str) -> float:
        return parse_bandwidth(text, name)


@dataclass(frozen=True)
class Time(Type):
    """A length of time, as whole nanoseconds. A bare number is seconds.

    Attributes:
        typical_s: if given, a bare number that is far larger is refused, because it was probably meant in ms.
    """

    typical_s: float = 0.0

    metavar = "TIME"
    takes = "seconds, a timedelta, or text such as 500ms"
    unit = "s"

    def read(self, given: Any, name: str) -> int:
        """See :meth:`Type.read`."""
        length = given.total_seconds() if isinstance(given, timedelta) else given
        if isinstance(length, str):
            check_seconds(name, length, self.typical_s)
        try:
            if isinstance(length, str):
                return parse_duration(length if length.strip()[-1:].isalpha() else f"{length}s", name)
            if is_number(length) and length >= 0:
                return nanoseconds(length)
        except (UsageError, OverflowError):
            pass
        allowed = "write seconds or a unit, as in 10 or 500ms (us, ms, s, min, h)"
        raise UsageError(f"{name} {given!r} is not a duration: {allowed}")

    def show(self, value: int) -> str:
        """Seconds where they are exact, as people type them."""
        text = super().show(seconds(value))
        questioned = self.typical_s and value >= 10 * NS_PER["s"]
        return exact_duration(value) if "e" in text or questioned or nanoseconds(seconds(value)) != value else text


class Flag(Type):
    """On or off. The command line gives no value, but an axis does."""

    metavar = ""
    takes = "true or false"
    labels_itself = True
    WORDS: ClassVar[dict[str, bool]] = {
        **dict.fromkeys(("true", "t", "yes", "y", "on", "1"), True),
        **dict.fromkeys(("false", "f", "no", "n", "off", "0"), False),
    }

    def read(self, given: Any, name: str) -> bool:
        """See :meth:`Type.read`."""
        value = self.WORDS.get(given.strip().lower()) if isinstance(given, str) else given
        if not isinstance(value, int) or value not in (0, 1):
            raise invalid(name, given, self.takes)
        return bool(value)

    def show(self, value: bool) -> str:
        """See :meth:`Type.show`."""
        return "true" if value else "false"


class Text(Type):
    """A name, a sentence or a path."""

    labels_itself = True

    def read(self, given: Any, name: str) -> str:
        """See :meth:`Type.read`."""
        if isinstance(given, os.PathLike):
            return str(given)
        if not isinstance(given, str):
            raise invalid(name, given, self.takes)
        return given


class Choice(Text):
    """One of some names. ``noun`` is what errors call it."""

    def __init__(self, noun: str, names: Iterable[str]) -> None:
        self.noun, self.names = noun, tuple(names)
        self.metavar, self.takes = "|".join(self.names), f"{', '.join(self.names[:-1])} or {self.names[-1]}"

    def read(self, given: Any, name: str) -> str:
        """See :meth:`Type.read`."""
        if (text := super().read(given, name)) not in self.names:
            raise unknown_name(self.noun, text, self.names)
        return text
