"""Columns of times as people and spreadsheets write them: numbers in some unit, dates, and a spreadsheet's days."""

import re
import statistics
from collections.abc import Sequence
from datetime import UTC, datetime
from itertools import pairwise

import numpy as np
from numpy.typing import NDArray

from ..errors import UsageError
from .quantities import DAY, LONG_UNITS, UNITS, Numbers, unit_of, words

_COMPACT = re.compile(r"20\d\d(?:0[1-9]|1[0-2])(?:0[1-9]|[12]\d|3[01])(?:\d{4}|\d{6})?")
"""A date in digits alone, as ``date +%Y%m%d%H%M%S`` prints it."""
_MERIDIEM = re.compile(r"(?i)\b([ap])\.\s?m\b\.?")
"""``p.m.`` and ``p. m.``, which pandas takes only without the dots."""
_SECONDS = re.compile(r"(?<!\d)\d\d?:\d\d:([0-5]\d(?:[.,]\d+)?)(?![\d:])")
_SERVER_DAY = re.compile(r"^(\d\d/[A-Za-z]{3}/\d{4}):")
"""The day of ``01/Mar/2026:12:00:00``, as web servers write it."""
_TIME_OF_DAY = re.compile(r"\D*\d\d?:[\d:.,]+[^\d+-]*(?:[+-][\d:]+)?")
_SERIAL = (36_526, 73_051)
"""Days since 1900 from 2000 to 2099, as spreadsheets count them."""


def seconds_of(cells: Sequence[str], name: str = "") -> list[float] | None:
    """Times, of a column of that ``name``, in seconds from the first; None if they are no times or tell nothing.

    Plain numbers are seconds, unless the name says another unit or they are so large that they count from 1970 in ms,
    us or ns. Times of day go on after midnight.

    Raises:
        UsageError: the order of day and month matters and is not clear.
    """
    numbers = clock_of(cells, name)
    if numbers is None or min(numbers) == max(numbers):
        return None
    first = min(numbers)
    return [number - first for number in numbers]


def clock_of(cells: Sequence[str], name: str = "", *, dense: bool = False) -> list[float] | None:
    """As :func:`seconds_of`, but numbers keep their origin, and times that are all equal are returned too.

    ``dense``: whether over a thousand rows per second are plausible, as they are for requests and not for pings.
    """
    if cells and not unit_of(name) and all(map(_COMPACT.fullmatch, cells)):
        return dates_of([f"{cell[:8]}T{cell[8:] or '00'}" for cell in cells])
    return _numbers_of(cells, name, dense) or dates_of(cells)


def may_be_days(times: Sequence[float], name: str) -> bool:
    """Whether times that were taken as seconds may as well be a spreadsheet's dates, which count days."""
    first, last = min(times), max(times)
    return not unit_of(name) and _SERIAL[0] <= first < last < min(_SERIAL[1], first + 366)


def _numbers_of(cells: Sequence[str], name: str, dense: bool) -> list[float] | None:
    if (found := _read_numbers(cells)) is None:
        return None
    values, units = np.array(found, np.float64).T
    if not np.isfinite(values).all() or values.min() < 0:
        return None
    plain = in_seconds(values, name, dense=dense)
    return [float(each) for each in np.where(units > 0, values * units / 1e9, plain)]


def _read_numbers(cells: Sequence[str]) -> list[tuple[float, int]] | None:
    """Each number with its unit. If no cell shows the decimal mark, the order does: 1,250 after 900 is no 1.25."""
    if not cells or not re.search(r"\d", cells[0]) or ":" in cells[0]:  # Many dates need not be tried one by one.
        return None
    own = Numbers(cells)
    if own.decided:
        return _read_all(own, cells)
    ways = [way for shown in ("0.5", "0,5") if (way := _read_all(Numbers([shown]), cells))]
    ascending = [way for way in ways if way == sorted(way)]
    return ascending[0] if len(ascending) == 1 else _read_all(own, cells)


def _read_all(numbers: Numbers, cells: Sequence[str]) -> list[tuple[float, int]] | None:
    try:
        return [numbers.read(cell) for cell in cells]
    except ValueError:
        return None


def in_seconds(values: NDArray[np.float64], name: str, *, dense: bool = False) -> NDArray[np.float64]:
    """Times that are numbers without a unit of their own, as :func:`clock_of` reads them."""
    if not unit_of(name) and _SERIAL[0] <= values.min() < values.max() < _SERIAL[1] and _are_days(values, dense):
        return np.round(values * DAY, 3)
    unit = _time_unit(values.max(), name)
    return values if unit == UNITS["s"] else values * unit / 1e9


def _are_days(values: NDArray[np.float64], dense: bool) -> bool:
    """Whether numbers in the range of a spreadsheet's dates are such dates, and not seconds."""
    distinct = np.unique(values)
    # Chance would hardly make all long fractions whole seconds of a day, or whole milliseconds.
    for digits, per_day in ((4, DAY), (6, 1000 * DAY)):
        long = distinct[np.round(distinct, digits) != distinct] * per_day
        if len(long) > 1 and (abs(long - np.round(long)) < 0.05).all():
            return True
    # As seconds, over a thousand would be in one. A spreadsheet shows five decimals, and a program's clock has more.
    crowded = np.median(np.diff(distinct)) < 0.001
    return bool(crowded and (not dense or _has_five_decimals(distinct)))


def _has_five_decimals(values: NDArray[np.float64]) -> bool:
    return bool((np.round(values, 5) == values).all() and (np.round(values, 4) != values).any())


def _time_unit(largest: float, name: str) -> float:
    """The ns in one unit of a column of plain times with this name; see :func:`seconds_of`."""
    long = next((LONG_UNITS[word] for word in reversed(words(name)) if word in LONG_UNITS), 0)
    by_size = 1 if largest > 1e17 else 1_000 if largest > 1e14 else 1_000_000 if largest > 1e11 else UNITS["s"]
    return by_size if largest > 1e11 and (largest > 1e17 or not unit_of(name)) else long or unit_of(name) or UNITS["s"]


def dates_of(cells: Sequence[str]) -> list[float] | None:
    """Dates in any form as seconds from some origin; None if they are no dates. It raises as :func:`seconds_of`."""
    try:
        dates = [datetime.fromisoformat(cell.replace(",", ".")) for cell in cells]
        return [(date if date.tzinfo else date.replace(tzinfo=UTC)).timestamp() for date in dates]
    except ValueError:
        pass
    import pandas as pd

    # Only the distinct minutes go through the reader of dates in any form, which is slow.
    minutes, seconds = zip(*map(_minute_and_seconds, cells), strict=True)
    places, distinct = pd.factorize(np.array(minutes, object))
    texts = pd.Series([*map(_as_pandas_reads, distinct)])
    ways = []
    for day_first in _day_first(list(distinct)):
        try:
            parsed = pd.to_datetime(texts, format="mixed", dayfirst=day_first, utc=True)
        except (ValueError, TypeError, OverflowError):
            continue
        times = ((parsed - parsed.min()) / pd.Timedelta(seconds=1)).to_numpy()[places] + np.array(seconds)
        if not np.isnan(times).any():
            found = np.round(times - times.min(), 9).tolist()
            ways.append(_past_midnight(found) if _TIME_OF_DAY.fullmatch(cells[0]) else found)
    if len(ways) == 2 and ways[0] != ways[1]:
        # A log that passes midnight once would span a month if its days were read as months.
        likely = [way for way in ways if max(way) < 2 * DAY] or [way for way in ways if way == sorted(way)]
        if len(likely) != 1:
            raise UsageError(f"{cells[0]!r} may begin with the day or with the month: write 2024-05-31 10:00:00")
        return likely[0]
    return ways[0] if ways else None


def _as_pandas_reads(date: str) -> str:
    """A date without the marks that pandas does not know, such as the brackets of a web server and Kibana's ``@``."""
    return _SERVER_DAY.sub(r"\1 ", _MERIDIEM.sub(r"\1m", date.strip("[] "))).replace(" @", "")


def _minute_and_seconds(date: str) -> tuple[str, float]:
    """A date at the beginning of its minute, and the seconds since then."""
    if (found := _SECONDS.search(date)) is None:
        return date, 0.0
    return f"{date[: found.start(1)]}00{date[found.end(1) :]}", float(found[1].replace(",", "."))


def _day_first(cells: Sequence[str]) -> tuple[bool, ...]:
    """Whether the day comes before the month; both answers if no single date settles that."""
    if re.match(r"\d{4}\D", cells[0]):  # nobody writes year, day, month
        return (False,)
    pairs = filter(None, (re.match(r"(\d\d?)[/.-](\d\d?)[/.-]", cell) for cell in cells))
    settled = {int(pair[1]) > 12 for pair in pairs if max(int(pair[1]), int(pair[2])) > 12}
    return tuple(settled) if len(settled) == 1 else (True, False)


def _past_midnight(times: Sequence[float]) -> list[float]:
    """Times of day in a row, on as many days as it takes."""
    days, before, found = 0, times[0], []
    for time in times:
        days += time < before - DAY / 2
        found.append(time + days * DAY)
        before = time
    return found


def spread(times: Sequence[float]) -> list[float]:
    """Ascending times, those apart that are equal because a clock showed whole seconds or minutes."""
    distinct = sorted(set(times))
    step = step_of(times)
    follows = dict(zip(distinct, [*distinct[1:], distinct[-1] + step], strict=True))
    apart: list[float] = []
    start = 0
    while start < len(times):
        end = start
        while end < len(times) and times[end] == times[start]:
            end += 1
        span = min(step, follows[times[start]] - times[start])
        apart += [times[start] + span * place / (end - start) for place in range(end - start)]
        start = end
    return apart


def step_of(times: Sequence[float]) -> float:
    """The median distance of ascending times that are not equal."""
    distinct = sorted(set(times))
    return statistics.median(later - earlier for earlier, later in pairwise(distinct))
