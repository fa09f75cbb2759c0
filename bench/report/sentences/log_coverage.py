"""Which part of a timed log of pings some trials replayed, in words."""

from __future__ import annotations

import math
import shlex
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ...network.replay import start_of
from ...network.round_trips import percentiles
from ...network.stretches import WORST, Log, logs_of
from ...trial import Trial
from ...units import plural
from ..tables.model import seconds_text

ROUND_TRIPS = 30
LONGEST = 120 * 10**9
"""The longest load that is suggested, in ns."""
TO_TEST = "To test the worst stretch: "
"""Begins a line of an answer that ends with a command."""


class Coverage(NamedTuple):
    """``part`` is a phrase, ``details`` are sentences, and ``options`` test a worst stretch that was missed."""

    part: str
    details: str
    options: dict[str, str]


def coverage(cells: Sequence[Sequence[Trial]]) -> Coverage | None:
    """Of the cell and the log that were covered worst; None if every log was replayed in full, or there is none."""
    found = []
    for trials in cells:
        first = trials[0]
        for log in logs_of(first.network, first.duration - first.warmup):
            if log.window < log.trace.length:
                starts = [(start_of(log.trace, each.seed) + each.warmup) % log.trace.length for each in trials]
                found.append((log, starts, sum(map(log.has_worst, starts)), first.warmup))
    if not found:
        return None
    log, starts, hits, warmup = min(
        found, key=lambda each: (each[2] / len(each[1]), each[0].window / each[0].trace.length)
    )
    details = f"{_worst(log, hits, len(starts))} {_round_trips(log, starts)}"
    return Coverage(_part(log, starts), details, _options(log, warmup) if hits < len(starts) else {})


def run_notes(trial: Trial) -> list[str]:
    """The same for a single run."""
    if (found := coverage([[trial]])) is None:
        return []
    remedy = f" {TO_TEST}give {worst_command('', found.options)}." if found.options else ""
    return [f"The load replays only {found.part}. {found.details}{remedy}"]


def worst_command(command: str, options: Mapping[str, str]) -> str:
    """The same command with these options. One that it has as an axis stays as it is."""
    words = shlex.split(command)
    axes = {f"--{word.partition('=')[0].removesuffix('_s')}" for word in words if "=" in word}
    for flag, value in options.items():
        if flag in words:
            del words[words.index(flag) : words.index(flag) + 2]
        words += [flag, value] * (flag not in axes)
    return shlex.join(words)


def _options(log: Log, warmup: int) -> dict[str, str]:
    """The replay ends with the load, so that must outlast an outage, and many of the slowest round trips."""
    begin, end = log.outage or (0, 0)
    needed = min(LONGEST, max(2 * (end - begin), ROUND_TRIPS * log.round_trips([log.worst])[1]))
    longer = {"--duration": str(math.ceil((warmup + needed) / 1e9))} if needed > log.window else {}
    return longer | {"--trace-order": WORST}


def _time(ns: float) -> str:
    return f"{ns / 1e9:,.0f} s" if ns >= 100e9 else f"{ns / 1e9:.3g} s"


def _part(log: Log, starts: Sequence[int]) -> str:
    window, whole = _time(log.window), f"the log's {_time(log.trace.length)}"
    if len(set(starts)) > 1:
        return f"{len(set(starts))} random stretches of {window} out of {whole}"
    return f"{window} of {whole}, from {_time(starts[0])} on" if starts[0] else f"the first {window} of {whole}"


def _worst(log: Log, hits: int, trials: int) -> str:
    tested = {0: "was not tested", trials: "was tested"}.get(hits, f"was in only {hits} of {plural(trials, 'trial')}")
    if log.outage is None:
        if hits == trials:
            return "That includes its worst stretch, or one that is as slow."
        return f"Its worst stretch, at {_time(log.worst)}, {tested}."
    begin, end = log.outage
    partly = ", but outlasts the load: raise --duration" * (hits == trials and end > log.worst + log.window)
    return f"Its worst stretch, an outage of {_time(end - begin)} at {_time(begin)}, {tested}{partly}."


def _round_trips(log: Log, starts: list[int]) -> str:
    both = zip(log.round_trips(sorted(set(starts))), 2 * percentiles(log.samples), strict=True)
    median, p99 = ([seconds_text(each / 1e9) for each in pair] for pair in both)
    return (
        f"The median round trip is {median[0]} in the replayed part and {median[1]} in the whole log. "
        f"The p99 is {p99[0]} against {p99[1]}."
    )
