"""The syncs in a report of fio, written with ``--output-format=json`` or ``json+``."""

import json
import math
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import msgspec

from ..errors import UsageError
from .measured import Durations, of_processes

_REPORT = re.compile(r'^\{\s*"(?:fio version|client_stats|disk_util)"|\{\s*"fio version"', re.MULTILINE)
"""Where a report begins, also if ``jq -S`` has sorted its keys."""
_TEXT = re.compile(r"^\S+: \(groupid=\d+, jobs=\d+\)", re.MULTILINE)
_COMMAND = "run fio with --fdatasync=1 --output-format=json+"


class _Latencies(msgspec.Struct):
    """In nanoseconds. Only ``json+`` has ``bins``, and early versions have no ``N``."""

    max: int = 0
    count: int = msgspec.field(default=0, name="N")
    percentile: dict[float, int] = {}
    bins: dict[int, int] = {}


class _Syncs(msgspec.Struct):
    lat_ns: _Latencies = msgspec.field(default_factory=_Latencies)
    total_ios: int = 0


class _Direction(msgspec.Struct):
    runtime: int = 0


class _Job(msgspec.Struct):
    jobname: str = ""
    sync: _Syncs = msgspec.field(default_factory=_Syncs)
    write: _Direction = msgspec.field(default_factory=_Direction)
    job_runtime: int = 0


class _Report(msgspec.Struct):
    jobs: list[_Job] = []
    client_stats: list[_Job] = []


def read_fio(path: Path, text: str) -> Durations | None:
    """The syncs of all jobs; None if this is not fio's output.

    Of several reports, the one with the longest sync counts: with ``--status-interval``, each includes those before it.

    Raises:
        UsageError: it is fio's text, is damaged, or has no syncs.
    """
    if '"fio version"' not in text or not _REPORT.search(text):
        if _TEXT.search(text):
            raise UsageError(f"{path} is fio's text, which rounds its counts: {_COMMAND}")
        return None
    reports = []
    for report in _reports(path, text):
        jobs = [job for job in (*report.jobs, *report.client_stats) if job.jobname != "All clients"]
        if found := [each for job in jobs if (each := _syncs(job))]:
            reports.append(of_processes(found) if len(found) > 1 else found[0])
    if not reports:
        raise UsageError(f"{path} is a report of fio without the lengths of syncs: {_COMMAND} (fio 3.5 or later)")
    return max(reports, key=lambda each: (each.longest, each.count))


def _reports(path: Path, text: str) -> Iterator[_Report]:
    """fio prints its notes and its text before and after them, which only the standard decoder can skip."""
    for start in _REPORT.finditer(text):
        try:
            yield msgspec.convert(json.JSONDecoder().raw_decode(text, start.start())[0], _Report, strict=False)
        except (ValueError, RecursionError, msgspec.ValidationError):
            raise UsageError(f"{path} is a report of fio that is damaged or cut off: write it with --output") from None


def _syncs(job: _Job) -> Durations | None:
    latencies = job.sync.lat_ns
    counts = +(Counter(latencies.bins) or _between_percentiles(latencies, latencies.count or job.sync.total_ios))
    if not counts or not latencies.max:
        return None
    # A bin is named by its middle, and the last holds all above 17 s, so only the maximum is exact.
    counts[max(counts)] -= 1
    counts[latencies.max] += 1
    lengths: Counter[float] = Counter()
    for nanoseconds, count in (+counts).items():
        lengths[min(nanoseconds, latencies.max) / 1e9] += count
    return Durations(
        counts=lengths,
        noun="sync",
        source="fio" if latencies.bins else "fio, each sync taken as the next percentile above it; json+ is exact",
        observed_s=(job.job_runtime or job.write.runtime) / 1e3 or None,
        bounded=not latencies.bins,
    )


def _between_percentiles(latencies: _Latencies, total: int) -> Counter[int]:
    """With the number of syncs and their maximum, percentiles are the bounds of a histogram."""
    counts: Counter[int] = Counter()
    below = 0
    known = sorted((percent, length) for percent, length in latencies.percentile.items() if 0 < percent < 100)
    for percent, length in [*known, (100.0, latencies.max)] if known else ():
        rank = math.floor(total * percent / 100)
        counts[length] += rank - below
        below = rank
    return counts
