"""Durations and sizes as people write them (``2ms``, ``1KiB``), and the integer nanoseconds and bytes used inside."""

import math
import re
from collections.abc import Sequence
from decimal import Decimal
from fractions import Fraction

from .errors import UsageError

NS_PER = {"ns": 1, "us": 1_000, "ms": 1_000_000, "s": 1_000_000_000, "min": 60_000_000_000, "h": 3_600_000_000_000}
NS_PER["d"] = 24 * NS_PER["h"]
_DURATION = re.compile(r"\s*([0-9]*\.?[0-9]+(?:e-?[0-9]+)?)\s*(ns|us|µs|ms|s|min|h|d)?\s*", re.IGNORECASE)
BYTES_PER = {"B": 1, "kB": 10**3, "MB": 10**6, "GB": 10**9, "KiB": 2**10, "MiB": 2**20, "GiB": 2**30}
_SIZE = re.compile(r"\s*([0-9]{1,30}|[0-9]{0,30}\.[0-9]{1,30})\s*((?i:[kmg]i?)?B)?\s*")
"""The B must be a capital, because ``100Mb`` usually means bits."""

MUCH = 100
"""A bare number that is this many times its typical value is hardly meant in seconds."""


class UnitMissing(UsageError):
    """A number could be seconds or milliseconds."""


def seconds(ns: float) -> float:
    """Nanoseconds as seconds."""
    return ns / 1e9


def nanoseconds(s: float) -> int:
    """Seconds as whole nanoseconds."""
    return round(s * 1e9)


def parse_duration(text: str, what: str = "duration") -> int:
    """``"2ms"`` as nanoseconds; a bare ``0`` needs no unit.

    Raises:
        UsageError: not a duration.
    """
    match = _DURATION.fullmatch(text)
    if match is None:
        raise UsageError(f"{what} {text!r} is not a duration: write a number and a unit, as in 2ms or 1.5s")
    if match[2] is None and float(match[1]) != 0:
        raise UnitMissing(f"{what} {text!r} has no unit: {match[1]}s or {match[1]}ms?")
    unit = (match[2] or "s").lower().replace("µ", "u")
    ns = float(match[1]) * NS_PER[unit]
    if math.isinf(ns):
        raise UsageError(f"{what} {text!r} is out of range: it is too large for a number")
    return round(ns)


def parse_share(text: str) -> float:
    """A share, which may be written as a percentage. NaN if the text is no number.

    >>> parse_share("0.07"), parse_share("7%")
    (0.07, 0.07)
    """
    written = text.strip()
    try:
        return float(Decimal(written[:-1]) / 100) if written.endswith("%") else float(written)
    except (ValueError, ArithmeticError):
        return math.nan


def parse_size(text: str, what: str = "size") -> int:
    """``"1KiB"`` as bytes. A bare number is bytes, ``kB`` is 1,000 of them and ``KiB`` 1,024.

    Raises:
        UsageError: not a size, or not a whole number of bytes.
    """
    match = _SIZE.fullmatch(text)
    if match is None:
        raise UsageError(f"{what} {text!r} is not a size: write bytes or a unit, as in 1KiB ({', '.join(BYTES_PER)})")
    unit = next(each for name, each in BYTES_PER.items() if name.lower() == (match[2] or "B").lower())
    size = Fraction(match[1]) * unit
    if size.denominator != 1:
        raise UsageError(f"{what} {text!r} is not a whole number of bytes")
    return int(size)


def parse_bandwidth(text: str, what: str = "bandwidth") -> float:
    """Return the bytes per second of a number, a size such as ``10MB`` or ``10MB/s``, or bits as in ``100Mbit``.

    Raises:
        UsageError: the unit is unknown.
        ValueError: the text is no number.
    """
    text = text.strip()
    if bits := re.fullmatch(r"([\d.]+\s*(?i:[kmg]i?)?)(?:(?i:bits?(?:/s|/sec)?)|bps|b/s)", text):
        return parse_size(f"{bits[1]}B", what) / 8
    if not re.fullmatch(r"[\d.]+\s*[A-Za-z/]+", text):
        return float(text)
    try:
        return parse_size(text.removesuffix("/s"), what)
    except UsageError as error:
        raise UsageError(f"{error}, or bits, as in 100Mbit (kbit, Mbit, Gbit)") from None


def exact_size(size: int) -> str:
    """Bytes as a whole number of some unit, such as ``100 kB`` or ``4 KiB``. A decimal unit comes first."""
    unit = next(name for name in ("GB", "MB", "kB", "GiB", "MiB", "KiB", "B") if size % BYTES_PER[name] == 0)
    return f"{size // BYTES_PER[unit]} {unit}"


def bit_unit(bytes_per_s: float) -> tuple[str, float]:
    """Return the unit in bits per second that suits a bandwidth, and the bytes per second of one such unit."""
    units = (("Gbit/s", 1e9 / 8), ("Mbit/s", 1e6 / 8), ("kbit/s", 1e3 / 8))
    return next((each for each in units if bytes_per_s >= each[1]), ("bit/s", 1 / 8))


def bits_text(bytes_per_s: float, digits: int = 3) -> str:
    """Return a bandwidth in bits per second.

    >>> bits_text(12_500_000)
    '100 Mbit/s'
    """
    name, size = bit_unit(bytes_per_s)
    return f"{bytes_per_s / size:.{digits}g} {name}"


def check_seconds(name: str, text: str, typical_s: float) -> None:
    """Ask for the unit of bare numbers (``75``, ``150..300``) that make no sense in seconds, as milliseconds do not.

    Args:
        name: of what is given, for the question.
        text: as typed; what has a unit is meant as it stands.
        typical_s: the largest typical value, such as a default; 0 if there is none to compare with.

    Raises:
        UnitMissing: the question.
    """
    parts = [part.strip() for part in re.split(r"\.\.|,", text)]
    bare = [part for part in parts if re.fullmatch(r"\d+(?:\.\d*)?", part)]
    if bare and typical_s > 0 and min(map(float, bare)) >= max(10.0, MUCH * typical_s):
        each = ("..".join(f"{part}{unit}" if part in bare else part for part in parts) for unit in ("s", "ms"))
        typical = rounded_duration(typical_s)
        raise UnitMissing(f"{name} {text}: {' or '.join(each)}? Write the unit; a typical value is {typical}")


def exact_duration(ns: int) -> str:
    """Whole ns in the largest unit that fits, without rounding: ``1.234567s``; :func:`parse_duration` reads it back."""
    sign, size = ("-", -ns) if ns < 0 else ("", ns)
    for unit in ("s", "ms", "us"):
        if size >= NS_PER[unit]:
            if type(size) is int and size < 2**50:  # a float holds it closely enough to be read back
                whole, rest = divmod(size, NS_PER[unit])
                return f"{sign}{whole}{('.' + str(NS_PER[unit] + rest)[1:]).rstrip('.0')}{unit}"
            text = f"{(Decimal(size) / NS_PER[unit]).normalize():f}{unit}"
            if parse_duration(text) == size:
                return sign + text
    return f"{sign}{size}ns" if size else "0s"


def unit_for(length_s: float, *, long: bool = False) -> tuple[str, float]:
    """The unit in which a duration is printed, and its seconds. Only ``long`` allows units above seconds."""
    longer = (("days", 86_400, 2 * 86_400), ("h", 3600, 3600), ("min", 60, 120)) if long else ()
    units = (*longer, ("s", 1, 1), ("ms", 1e-3, 1e-3), ("us", 1e-6, 1e-6))
    fitting = ((unit, size) for unit, size, least in units if abs(length_s) >= least)
    return next(fitting, ("ns", 1e-9) if length_s else ("s", 1))


def rounded_duration(length_s: float, digits: int = 3, *, gap: str = "", long: bool = False) -> str:
    """Seconds with so many significant digits, and ``gap`` before the unit of :func:`unit_for`.

    >>> rounded_duration(0.0012345), rounded_duration(0.9996), rounded_duration(3582, gap=" ", long=True)
    ('1.23ms', '1s', '59.7 min')
    """
    unit, size = unit_for(length_s if long and length_s > 100 else float(f"{length_s:.{digits}g}"), long=long)
    number = length_s / size
    if long and 999 < number < 1e9:
        return f"{number:,.0f}{gap}{unit}"
    return f"{float(f'{number:.{digits}g}'):.{max(digits, 6)}g}{gap}{unit}"


def length_text(length_s: float) -> str:
    """A length of time in a sentence: ``18.4 ms``, ``59.7 min``, ``20,151 days``."""
    return rounded_duration(length_s, gap=" ", long=True)


def listed(words: Sequence[str]) -> str:
    """``a, b and c``."""
    return " and ".join([", ".join(words[:-1]), words[-1]] if len(words) > 1 else words)


def plural(count: int, thing: str) -> str:
    """``1 trial``, ``2,000 trials``, ``2 histories``."""
    if count != 1:
        thing = re.sub(r"(?<=[^aeiou])y$", "ie", thing) + "s"
    return f"{count:,} {thing}"


def were(count: int, thing: str) -> str:
    """``1 operation was``, ``2 operations were``."""
    return f"{plural(count, thing)} {'was' if count == 1 else 'were'}"


def in_words(length_s: float) -> str:
    """Seconds, or minutes, as a person says them."""
    if length_s < 100:
        return f"{max(1, round(length_s))} s"
    return f"{round(length_s / 60)} minutes" if length_s < 3 * 3600 else f"{round(length_s / 3600)} hours"
