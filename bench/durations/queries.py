"""The JSON in which Prometheus answers a query. Only the raw buckets of a histogram hold durations."""

import json
from pathlib import Path

import msgspec

from ..errors import UsageError


class _Series(msgspec.Struct):
    metric: dict[str, str] = {}
    value: tuple[float, str] | None = None
    values: list[tuple[float, str]] = []


class _Data(msgspec.Struct):
    result: list[_Series]


class _Answer(msgspec.Struct):
    data: _Data


def as_scrapes(path: Path, text: str) -> list[tuple[int, str]] | None:
    """The answer as lines of the text format, a scrape for each of its times; None if it is no such answer.

    Raises:
        UsageError: it holds no raw buckets.
    """
    if not text.lstrip().startswith("{") or '"resultType"' not in text:
        return None
    try:
        result = msgspec.json.decode(text, type=_Answer).data.result
    except (msgspec.DecodeError, RecursionError):
        result = []
    # Every function drops the name, so a series that has one is as it was scraped.
    if not any(each.metric.get("__name__", "").endswith("_bucket") for each in result):
        raise UsageError(
            f"{path} is an answer of Prometheus, but not one with the raw buckets of a histogram, and rates, averages "
            "and percentiles hide the long durations: query NAME_bucket without any function, or save /metrics"
        )
    lines = []
    for each in result:
        labels = ",".join(f"{key}={json.dumps(value)}" for key, value in each.metric.items() if key != "__name__")
        name = each.metric.get("__name__", "")
        points = [each.value] if each.value else each.values
        lines += [(at, f"{name}{{{labels}}} {value} {at:.3f}") for at, value in points]
    return [(1, line) for _, line in sorted(lines, key=lambda each: each[0])]
