"""What ``ping`` and ``fping`` print, on Linux, macOS and Windows, in any language: a round trip or a loss each.

Replies are known by their shape (``icmp_seq=4 ... = 41.2 ms``), not by words, which systems translate. Lost pings are
those whose number is missing, and on Windows, which gives none, the lines between replies that are none.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import pairwise
from typing import NamedTuple

from .quantities import Numbers, seconds_of

_REPLY = re.compile(r"[=<]\s*(\d+(?:[.,]\d+)?)\s*(ms|мс|us|µs|s|sec)(?![^\W\d_])", re.IGNORECASE)
_SEQUENCE = re.compile(r"\b(?:icmp_)?seq(?:uence)?\s*[= ]\s*(\d+)", re.IGNORECASE)
_TOTALS = re.compile(r"^(\d++)[^\d%]+(\d+)\b.*%")
"""``5 packets transmitted, 4 received, 20% packet loss``."""
_FPING = re.compile(r"(?<!\S)(\S++)\s+: \[(\d+)\], (?:.*?\d+ bytes, ([\d.]+) ms|timed out)")
_FPING_ROW = re.compile(r"^(\S+)\s+:((?:\s+(?:\d+(?:\.\d+)?|-))+)$")
_ALIVE = re.compile(r"^(\S+) is alive \(([\d.]+) ms")
_EPOCH = re.compile(r"^\W*(\d{9,}(?:\.\d+)?)\b")
_DATE = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?")
_CLOCK = re.compile(r"(?<![\w:.])(\d{1,2}:\d\d:\d\d(?:[.,]\d+)?(?:\s*[AP]M)?)(?![\w:]*::|:\w*:)", re.IGNORECASE)
_HEAD = re.compile(r"PING (\S+) ?\(", re.IGNORECASE)
_WAITED = re.compile(r"no (?:response|reply|answer)|timed?[ -]?out|unreachable|refused|failed", re.IGNORECASE)
"""Then the time of a line is how long was waited, as ``tcping`` has it."""
_NO_UNIT = re.compile(r"\btime\s*[=<]\s*([\d.,]+)\s*$", re.IGNORECASE)
WRAP = 1 << 16
"""Numbers of pings begin anew there."""


class Ping(NamedTuple):
    """One ping. ``sent``: seconds, None if unknown; ``rtt``: seconds, None if it was lost; ``host``: that answered."""

    sent: float | None
    rtt: float | None
    host: str = ""


class _Line(NamedTuple):
    """A ping as its line has it: ``stamp`` is the text of a time, when the line was printed."""

    stamp: str
    rtt: float | None
    host: str = ""


def read_pings(lines: Iterable[str]) -> list[Ping] | None:
    """The pings in a text, in their order; None if it is no output of such a program."""
    found: list[_Line] = []
    heads: list[tuple[int, str]] = []  # where the pings of each run begin, and whom it asked
    rows: list[_Line] = []  # of fping -C, which repeats what it may have said line by line
    numbered = _Numbered()
    silent: list[_Line] | None = None  # lines since the last reply without a number, which are losses if none ends them
    for line in lines:
        line = line.strip().lstrip("\ufeff").replace("\N{NO-BREAK SPACE}", " ")
        stamp = _stamp(line)
        if match := _FPING.search(line):
            numbered.add(int(match[2]), _Line(stamp, None if match[3] is None else float(match[3]) / 1e3, match[1]))
        elif match := _FPING_ROW.match(line):
            rows += [_Line("", None if each == "-" else float(each) / 1e3, match[1]) for each in match[2].split()]
        elif match := _ALIVE.match(line):
            rows.append(_Line("", float(match[2]) / 1e3, match[1]))
        elif (line.upper().startswith("PING ") and "(" in line) or line.startswith("--- "):
            numbered.end(found, line.startswith("--- "))
            if match := _HEAD.match(line):
                heads.append((len(found), match[1]))
        elif match := _SEQUENCE.search(line):
            rtt = None if "DUP!" in line else _round_trip(line)
            if rtt is not None or "DUP!" not in line:
                numbered.add(int(match[1]), _Line(stamp, rtt))
        elif match := _TOTALS.match(line):
            numbered.totals(found, int(match[1]), int(match[2]))
        elif (rtt := _round_trip(line)) is not None:
            found += [*(silent or ()), _Line(stamp, None if _WAITED.search(line) else rtt)]
            silent = []
        elif line.endswith((":", "\N{FULLWIDTH COLON}")):  # the head of a run, or of its totals
            found += silent or ()
            silent = [] if silent is None else None
        elif silent is not None and re.search(r"[^\W\d_]", line.replace(stamp, "")):
            silent.append(_Line(stamp, None))
    numbered.end(found)
    if len({host for _, host in heads}) > 1:
        for (first, host), (last, _) in pairwise([*heads, (len(found), "")]):
            found[first:last] = [each._replace(host=host) for each in found[first:last]]
    found = found or rows
    return _timed(found) if any(each.rtt is not None for each in found) else None


def what_is_missing(lines: Iterable[tuple[int, str]], found: bool) -> tuple[int, str] | None:
    """The number of a line, and what it lacks for :func:`read_pings`, which has ``found`` pings or none.

    A reply without a unit would count as a lost ping.
    """
    totals = None
    for number, line in lines:
        if _SEQUENCE.search(line) and (match := _NO_UNIT.search(line)):
            return number, f"time={match[1]} has no unit: write {match[1]} ms if it is that"
        if totals is None and _TOTALS.match(line.strip()):
            totals = number
    if found or totals is None:
        return None
    return totals, "these are the totals of ping: keep the lines of its replies, too"


class _Numbered:
    """Pings that have numbers, of the run under way: those that are missing were lost."""

    def __init__(self) -> None:
        self._pings: dict[tuple[str, int], _Line] = {}
        self._last: dict[str, int] = {}
        self._ended: list[int] | None = None

    def add(self, number: int, ping: _Line) -> None:
        last = self._last.get(ping.host, number)
        number += WRAP * ((last - number + WRAP // 2) // WRAP)
        self._last[ping.host] = number
        if ping.rtt is not None or (ping.host, number) not in self._pings:
            self._pings[ping.host, number] = ping

    def end(self, found: list[_Line], totals_follow: bool = False) -> None:
        """The run is over: all between its first and its last number is known now."""
        if totals_follow:
            return
        for host in self._last:
            numbers = [number for name, number in self._pings if name == host]
            every = range(min(numbers), max(numbers) + 1)
            found += [self._pings.get((host, number), _Line("", None, host)) for number in every]
        self._pings.clear()
        self._last.clear()

    def totals(self, found: list[_Line], sent: int, received: int) -> None:
        """What the program counted: it knows of losses at the ends, where numbers tell nothing."""
        numbers = [number for _, number in self._pings]
        answered = sum(each.rtt is not None for each in self._pings.values())
        if numbers and answered == received and sent > max(numbers) - min(numbers) + 1:  # else a part of the output
            first = min(*numbers, 1)
            for number in (first, first + sent - 1):
                self._pings.setdefault(("", number), _Line("", None))
        self.end(found)


def _round_trip(line: str) -> float | None:
    """Of a reply, in seconds; None for other lines, among them the totals of Windows, which have three times."""
    found = _REPLY.findall(line)
    if len(found) != 1:
        return None
    sign = "<" if re.search(r"<\s*" + re.escape(found[0][0]), line) else ""
    number, unit = Numbers([found[0][0]], usually_comma=True).read(sign + " ".join(found[0]))
    return number * unit / 1e9


def _stamp(line: str) -> str:
    """The time in front of a line, as ``ping -D``, ``fping -D``, ``--apple-time`` and ``ts`` put it there."""
    if match := _EPOCH.match(line):
        return match[1]
    found = _DATE.search(line[:40]) or _CLOCK.search(line[:48])
    return found[0] if found else ""


def _timed(found: list[_Line]) -> list[Ping]:
    """With times of sending, if the answered ones have times; of lost ones it lies between its neighbours'."""
    answered = [place for place, each in enumerate(found) if each.rtt is not None]
    times = seconds_of([found[place].stamp for place in answered]) if all(found[i].stamp for i in answered) else None
    if times is None:
        return [Ping(None, each.rtt, each.host) for each in found]
    sent: list[float] = []
    known = {place: time - (found[place].rtt or 0.0) for place, time in zip(answered, times, strict=True)}
    step = (known[answered[-1]] - known[answered[0]]) / max(1, answered[-1] - answered[0])
    before = answered[0]
    for place in range(len(found)):
        if place in known:
            before = place
            sent.append(known[place])
            continue
        after = next((each for each in answered if each > place), None) if place > before else before
        if after is None or after == before:
            sent.append(known[before] + step * (place - before))
        else:
            share = (place - before) / (after - before)
            sent.append(known[before] + share * (known[after] - known[before]))
    return [Ping(time, each.rtt, each.host) for time, each in zip(sent, found, strict=True)]
