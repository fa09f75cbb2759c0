"""What was measured, as files that ``--network``, ``--latency`` and studies read, and as lines for a person."""

import csv
import io
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from statistics import median
from typing import Any

from ...durations import read_durations
from ...errors import UsageError
from ...network.tables import opened
from ...support.atomic import write_file
from ...support.literal import to_cell
from ...units import rounded_duration
from .echo import Ping
from .station import Found


def file_name(name: str) -> str:
    """A machine's name as a part of the name of a file."""
    return re.sub(r"[^\w.-]+", "_", name)


def write(
    found: Mapping[str, Found],
    folder: Path,
    told: Mapping[tuple[str, str], float] | None = None,
    length_s: float | None = None,
) -> None:
    """One table of round trips between all machines, and one of each pair, of stalls and of syncs over time.

    Args:
        found: by the name of the machine that found it.
        folder: is there.
        told: (one, other) -> the median round trip in s, as other machines found it.
        length_s: for how long stalls were looked for: what is rare is reckoned from it.
    """
    pairs = [(one, other, pings) for one, each in found.items() for other, pings in each.pings.items()]
    if pairs:
        medians = {(one, other): middle(pings) for one, other, pings in pairs} | dict(told or {})
        rows = ((*pair, _ms(took)) for pair, took in sorted(medians.items()) if took is not None)
        _write(folder / "network.csv", ("from", "to", "rtt_ms"), rows)
    for one, other, pings in pairs:
        name = f"ping-{file_name(one)}-{file_name(other)}.csv"
        _write(folder / name, ("time", "rtt_ms"), ((f"{at:.3f}", _ms(took)) for at, took in pings))
    looked = () if length_s is None else (f"{length_s:g}",)
    for name, each in found.items():
        for what, column, times in (("stalls", "stall_ms", each.stalls), ("syncs", "sync_ms", each.syncs)):
            table = ((f"{at:.3f}", _ms(length), *looked) for at, length in times)
            _write(folder / f"{what}-{file_name(name)}.csv", ("time", column, "measured_s")[: 2 + len(looked)], table)


def _write(path: Path, header: Sequence[str], rows: Iterable[Sequence[Any]]) -> None:
    text = io.StringIO()
    csv.writer(text, lineterminator="\n").writerows(map(to_cell, row) for row in [header, *rows])
    write_file(path, text.getvalue())


def _ms(seconds: float | None) -> str:
    return "" if seconds is None else f"{seconds * 1e3:.3f}"


def middle(pings: Sequence[Ping]) -> float | None:
    """The median of those that were answered, in seconds."""
    answered = [took for _, took in pings if took is not None]
    return median(answered) if answered else None


def _quantile(values: Iterable[float], share: float) -> float:
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(share * len(ordered)))]


def _spread(times: Sequence[float]) -> str:
    middle, p99, longest = map(rounded_duration, (median(times), _quantile(times, 0.99), max(times)))
    return f"{middle}, p99 {p99}, longest {longest}"


def lines(found: Mapping[str, Found]) -> Iterator[tuple[str, str]]:
    """(what, figures) of each pair and machine."""
    for one, each in found.items():
        for other, pings in each.pings.items():
            answered = [took for _, took in pings if took is not None]
            lost = 1 - len(answered) / len(pings) if pings else 1.0
            if not answered:
                yield f"{one} to {other}", "no answer: do datagrams get through, and does the other side measure too?"
                continue
            yield f"{one} to {other}", f"round trip {_spread(answered)}, {lost:.2%} lost"
    for name, each in found.items():
        longest = sorted((length for _, length in each.stalls), reverse=True)
        text = ", ".join(map(rounded_duration, longest[:3])) if longest else "none of 2ms or longer"
        yield f"stalls of {name}", f"{len(longest):,}, the longest: {text}" if longest else text
    for name, each in found.items():
        if each.syncs:
            yield f"syncs of {name}", f"median {_spread([length for _, length in each.syncs])}"


def longest_stall(found: Mapping[str, Found]) -> float:
    """In seconds, of all machines; 0 without any."""
    return max((length for each in found.values() for _, length in each.stalls), default=0.0)


def stalls_of(path: Path) -> tuple[list[float], float]:
    """(the stalls in a file, for how long they were looked for) in seconds; see :func:`read_durations`."""
    found = read_durations(path, "stall")
    return [each for each, count in found.counts.items() for _ in range(count)], found.observed_s or found.longest


def of_one_machine(path: Path) -> bool:
    """Whether a file is a table of stalls or syncs that :func:`write` wrote: its times would pass for delays."""
    try:
        return bool(re.search(r"\b(?:stall|sync)_ms\b", opened(path).head(200)))
    except (OSError, ValueError, UsageError):
        return False
