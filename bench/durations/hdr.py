"""Interval logs of HdrHistogram, as jHiccup, cassandra-stress and YCSB write them.

Of stalls, only the longest of each interval counts. jHiccup records every wake-up of a thread, and for one stall of a
second it adds the thousand that the thread missed, so the counts in its histograms are no numbers of stalls.

These logs do not name their unit. ``Interval_Max`` is taken as milliseconds, unless a suffix such as ``FILE#us`` gives
the unit of the recorded values. If a log has several tags, the one with the longest duration is read, unless
``FILE#TAG`` selects another.

Reading syncs or jobs, or giving a unit, requires format 1.2 or later. Except on x86-64, it also requires ``pip install
hdrhistogram``.
"""

import re
import zlib
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from typing import NamedTuple

from ..errors import UsageError, unknown_name
from ..network.quantities import UNITS
from ..support.files.text import refuse
from .measured import Durations, Kind

_PAYLOAD = re.compile(r"\bHIST[A-Za-z0-9+/]{8,}=*")
_NUMBER = r"-?\d+(?:[.,]\d+)?"
DOUBTFUL_MS = 0.05
"""The median of the maxima below which the values were probably not recorded in nanoseconds."""


class _Interval(NamedTuple):
    line: int
    seconds: float
    longest_ms: float
    payload: str


def is_hdr_log(lines: Sequence[str]) -> bool:
    """Whether these lines are such a log, with or without its header."""
    return any(
        "Interval_Compressed_Histogram" in line or re.search(r"\d\W+HIST[FIig]\w{4}", line) for line in lines[:50]
    )


def read_hdr_log(path: Path, lines: Sequence[tuple[int, str]], kind: Kind, part: str) -> Durations:
    """The durations of one tag; ``part`` may name it, and the unit in which the values were recorded.

    Raises:
        UsageError: the log is empty or damaged, or its unit is in doubt.
    """
    tags = _intervals(path, lines)
    pieces = [piece for piece in part.split("#") if piece]
    unit = next((UNITS[piece] / 1e9 for piece in pieces if piece in UNITS), 0.0)
    tag = next((piece for piece in pieces if piece not in UNITS), None)
    notes = []
    if tag is None:
        tag = max(tags, key=lambda each: max(interval.longest_ms for interval in tags[each]))
        if len(tags) > 1:
            notes.append(f"of {len(tags)} tags, {tag or 'the unnamed one'} has the longest")
    elif tag not in tags:
        raise unknown_name(f"tag or unit of {path}", tag, [*filter(None, tags), "ns", "us", "ms"])
    intervals = tags[tag]
    hiccups = any("jHiccup" in line for _, line in lines[:10])
    if not unit and not hiccups:
        ycsb = any("#[Logging for:" in line for _, line in lines[:10])  # it records microseconds
        if ycsb or median([each.longest_ms for each in intervals if each.longest_ms] or [0]) < DOUBTFUL_MS:
            raise UsageError(f"{path} does not say the unit of its values: write {path}#ns, {path}#us or {path}#ms")
        notes.append("Interval_Max taken as milliseconds: if that is wrong, add #us or #ms for the unit of the values")
    single = kind in ("sync", "job") and not hiccups
    counts: Counter[float] = Counter()
    if single or unit:
        histograms = [_decoded(path, each) for each in intervals]
        unit = unit or _implied_unit(intervals, histograms)
        for values in filter(None, histograms):
            taken = values if single else {max(values): 1}
            counts.update({value * unit: count for value, count in taken.items()})
    else:
        counts.update(round(each.longest_ms / 1e3, 9) for each in intervals)
    if not counts:
        raise UsageError(f"{path} has only empty histograms: measure for longer")
    return Durations(
        counts=counts,
        noun="stall" if hiccups else kind,
        source="jHiccup's log" if hiccups else "HdrHistogram log",
        observed_s=sum(each.seconds for each in intervals) or None,
        only=None if single else "maxima",
        notes=tuple(notes),
    )


def _intervals(path: Path, lines: Sequence[tuple[int, str]]) -> dict[str, list[_Interval]]:
    """By tag. A line that is repeated, as in overlapping copies of a log, counts once."""
    tags: dict[str, list[_Interval]] = {}
    for line, number in {line: number for number, line in lines}.items():
        payload = None if line.lstrip('"').startswith("#") else _PAYLOAD.search(line)
        if payload is None:
            continue
        before = line[: payload.start()]
        separator = next((each for each in ";\t|," if each in before), None)
        cells = [cell for each in before.split(separator) if (cell := each.strip(' "'))]
        tag = cells.pop(0).removeprefix("Tag=") if cells and cells[0].startswith("Tag=") else ""
        if len(cells) != 3 or not all(re.fullmatch(_NUMBER, cell) and len(cell) < 30 for cell in cells):
            refuse(path, number, "this interval is damaged: it should read START,LENGTH,MAX,HIST...")
        _, seconds, longest = (float(cell.replace(",", ".")) for cell in cells)
        tags.setdefault(tag, []).append(_Interval(number, seconds, longest, payload[0]))
    if not tags:
        raise UsageError(f"{path} is an HdrHistogram log without an interval: measure for longer")
    return tags


def _decoded(path: Path, interval: _Interval) -> dict[int, int]:
    """Value -> count, with each value at the upper end of its bucket."""
    import numpy as np

    try:
        from hdrh.codec import HdrCookieException, HdrLengthException
        from hdrh.histogram import HdrHistogram
    except ImportError:
        raise UsageError(f"the histograms in {path} need a library: pip install hdrhistogram") from None

    try:
        histogram = HdrHistogram.decode(interval.payload)
    except (HdrCookieException, HdrLengthException, zlib.error, ValueError, IndexError, OverflowError):
        refuse(path, interval.line, "this histogram is cut off, or older than format 1.2: leave it out, or log again")
    counts = np.ctypeslib.as_array(histogram.counts)
    values = {at: histogram.get_value_from_index(at) for at in np.flatnonzero(counts).tolist()}
    return {histogram.get_highest_equivalent_value(value): int(counts[at]) for at, value in values.items()}


def _implied_unit(intervals: Sequence[_Interval], histograms: Sequence[dict[int, int]]) -> float:
    """The seconds in a recorded value, given that the column of maxima is in milliseconds."""
    longest = max(max(values, default=0) for values in histograms)
    ratio = max(each.longest_ms for each in intervals) / 1e3 / max(longest, 1)
    return float(f"{ratio:.0e}")
