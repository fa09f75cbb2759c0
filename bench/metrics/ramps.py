"""The rate at which a system fell behind a ramp."""

from __future__ import annotations

import numpy as np

from ..trial import Trial
from ..trial.record import RunRecord
from ..units import seconds
from .catalog import FELL_BEHIND
from .overload import LEAST_BACKLOG, Overload
from .periods import Times
from .requests import Requests
from .series import series_of


def fell_behind(trial: Trial, record: RunRecord, requests: Requests) -> dict[str, float]:
    """The metric of that name, for the first rising ramp that the system fell behind; empty if it kept up with all."""
    if requests.rates is None:
        return {}
    rates, history = requests.rates, requests.history
    ramps = [each for each in series_of(trial, requests.faults, requests.end) if each.kind == "ramp"]
    rising = [(start, end) for start, end in (each.periods[0] for each in ramps) if rates.at(end - 1) > rates.at(start)]
    answers = np.sort(history.completed[requests.served])
    # A backlog that begins late in a ramp may become clear only while its last rate is held.
    for until in [*(end for _, end in rising), requests.end] if rising else []:
        overload = Overload(trial, record, until if until < requests.end else None)
        if not overload.shown():
            continue
        for start, end in rising:
            backlog = overload.backlog
            first, last = backlog.standing(np.array([min(start, until), min(end, until)]))
            since = max(start, backlog.last_at(first + 1))
            if last > first + 1 and since < end:
                # From then on the system served all that it could, until a longer queue perhaps made it slower.
                ends = {max(since + 1, backlog.last_at(first + LEAST_BACKLOG)), (since + until) // 2, until}
                cycle = max(each.cycle for each in overload.series) or 1  # only whole cycles of a fault have a rate
                ends = {since + max(1, (each - since) // cycle) * cycle for each in ends}
                served = max(_rate(answers - backlog.quickest, since, each) for each in ends)
                return {FELL_BEHIND: min(served, rates.at(min(end - 1, *ends)))}
    return {}


def _rate(times: Times, start: int, end: int) -> float:
    first, last = np.searchsorted(times, [start, end], "right")
    return int(last - first) / seconds(max(1, end - start))
