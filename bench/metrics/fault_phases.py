"""Throughput and latency before, during and after the scheduled faults of a trial."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

import numpy as np
from numpy.typing import NDArray

from ..history import NEVER, OK, History
from ..trial import FaultPhases, Phase
from ..units import seconds
from .latency import quantiles
from .periods import Period, merged, touched, without
from .requests import FEWEST, Requests, Rows
from .series import period_of
from .throughput import answers, throughput, within_window

TOLERANCE = 1.5
"""A run of operations is as before up to this multiple of the 90th percentile of the runs before the first fault."""


def fault_phases(requests: Requests) -> FaultPhases | None:
    """The phases of the measured window; None if no fault began during the load.

    A request counts towards the throughput of the phase in which it was due. So does its latency, unless a fault began
    while it was open: then it belongs to the faults, whose cost would otherwise show up before them.
    """
    lengths = [period_of(each, requests.end) for each in requests.disturbances]
    periods = merged(lengths)
    if not periods:
        return None
    history, first, last = requests.history, periods[0][0], periods[-1][1]
    hit = touched(periods, history.intended, history.completed)

    def calm_phase(spans: Sequence[Period], rate_before: float = 0.0) -> Phase:
        return _phase(requests, spans, requests.due_in(spans) & ~hit, rate_before)

    before = calm_phase([(requests.start, first)])
    rate = before.throughput_ops_s or 0.0
    gaps = [(end, start) for (_, end), (start, _) in pairwise(periods)]
    waited = requests.waited(lengths)
    during = _phase(requests, periods, requests.due & hit, rate, waited)
    loss = None
    if during.throughput_ops_s is not None and requests.loops:
        loss = 1 - during.throughput_ops_s / rate if rate else None
    elif during.throughput_ops_s is not None and (served := served_share(requests, lengths)) is not None:
        loss = 1 - served
    later = requests.timed & (history.completed >= first)
    back, censored = _back_to_normal(history, _calm(requests, first), later, (first, last), requests.end)
    return FaultPhases(
        before=before,
        during=during,
        between=calm_phase(gaps, rate) if gaps else None,
        after=calm_phase([(last, requests.end)], rate),
        throughput_loss=loss,
        back_to_normal_s=None if back is None else seconds(back),
        back_to_normal_censored=censored,
    )


def served_share(requests: Requests, periods: Sequence[Period]) -> float | None:
    """Of the requests that were due in some periods, the share that was served without waiting for a period's end.

    They may overlap. None if no request was due. It is not known when requests were shed, so all count as unserved.
    """
    due = requests.due_in(periods)
    if not due.any():
        return None
    served = due & requests.served & ~requests.waited(periods)
    return int(np.count_nonzero(served)) / (int(np.count_nonzero(due)) + requests.shed)


def _calm(requests: Requests, first: int) -> Rows:
    """The requests that show normal service before the first fault. A surge that is over by then is not normal."""
    over = [each.start for each in requests.faults if each.end is not None and each.end <= first]
    # The first of them may be a ramp with which the load began.
    for until in [*over[:2], first]:
        calm = requests.connected_among(requests.due & (requests.history.completed < until))
        if np.count_nonzero(calm & requests.served) >= FEWEST:
            break
    return calm


def _phase(
    requests: Requests, spans: Sequence[Period], rows: Rows, rate_before: float, waited: Rows | None = None
) -> Phase:
    """The phase with these times and, for its latency, these requests. Only that of the faults has ``waited``.

    A phase that served next to nothing still has a throughput if it was long enough to serve more. That of a closed
    loop leaves out the time in which it was idle, because the phases' throughputs are compared with each other.
    """
    spans = within_window(requests, spans)
    length_s = seconds(sum(end - start for start, end in spans))
    if requests.loops:
        spans = without(spans, [period_of(each, requests.end) for each in requests.faults if each.kind == "idle"])
    asked = answers(requests, spans) if requests.loops else int(np.count_nonzero(requests.due_in(spans)))
    has_rate = max(asked, rate_before * seconds(sum(end - start for start, end in spans))) >= FEWEST
    rows = requests.connected_among(rows)
    count = int(np.count_nonzero(rows)) + (0 if waited is None else requests.shed)
    took = requests.took[rows & requests.served]
    return Phase(
        length_s=length_s,
        operations=count,
        throughput_ops_s=throughput(requests, spans, waited) if has_rate else None,
        latency_s=quantiles(took, count - len(took)) if count >= FEWEST else None,
    )


def _back_to_normal(
    history: History, calm: NDArray[np.bool_], later: NDArray[np.bool_], faults: Period, load_end: int
) -> tuple[int | None, bool]:
    """The time from the first fault until service was as before, and whether that is only a lower bound.

    Runs of consecutive operations are compared with those before the fault, by their mean latency and by their
    failures. The mean covers throughput too: a closed loop slows down in proportion to it, and an open loop that falls
    behind has a growing queue. Slow runs that begin after the faults have ended and service has recovered do not count.
    """
    if np.count_nonzero(calm & (history.outcome == OK)) < FEWEST or not later.any():
        return None, False
    first, last = faults
    normal_latency, normal_failures = (np.quantile(each, 0.9) for each in _runs(history, _in_order(history, calm)))
    rows = _in_order(history, later)
    latency, failures = _runs(history, rows)
    bad = (latency > TOLERANCE * normal_latency) | (failures > TOLERANCE * normal_failures)
    slowest = (history.completed - history.intended)[calm & (history.outcome == OK)].max()
    unusual = (history.outcome[rows] != OK) | (history.completed[rows] - history.intended[rows] > TOLERANCE * slowest)
    bad = _beyond_chance(bad, unusual)
    under_faults = np.flatnonzero(bad & (history.intended[rows[: len(bad)]] <= last))
    if not len(under_faults):
        return 0, False
    recovered = np.flatnonzero(~bad[under_faults[-1] :])
    if not len(recovered):
        return load_end - first, True
    good = under_faults[-1] + recovered[0]
    affected = rows[: good + _slow_beginning(history, rows[good : good + FEWEST], TOLERANCE * normal_latency)]
    ended = history.completed[affected]
    return max(0, int(np.where(ended < NEVER, ended, history.intended[affected]).max()) - first), False


def _beyond_chance(bad: NDArray[np.bool_], unusual: NDArray[np.bool_]) -> NDArray[np.bool_]:
    """The bad runs, except brief episodes without an ``unusual`` operation.

    Ordinary slow operations sometimes fall close together, and a long fault is likely to contain such a cluster.
    """
    kept, starts = bad.copy(), np.flatnonzero(bad)
    for episode in np.split(starts, np.flatnonzero(np.diff(starts) > FEWEST) + 1):
        if len(episode) and episode[-1] - episode[0] < 2 * FEWEST:
            kept[episode] = unusual[episode[0] : episode[-1] + FEWEST].any()
    return kept


def _slow_beginning(history: History, run: NDArray[np.intp], limit: float) -> int:
    """How many operations at the start of a good run were still slow, which the fast ones after them hide in its mean.

    They end where their summed excess over the limit is largest, so a fast read among slow writes does not end them.
    """
    excess = np.where(history.outcome[run] == OK, history.completed[run] - history.intended[run] - limit, 0)
    return int(np.append(0, np.cumsum(excess)).argmax())


def _in_order(history: History, chosen: NDArray[np.bool_]) -> NDArray[np.intp]:
    rows = np.flatnonzero(chosen)
    return rows[np.argsort(history.intended[rows], kind="stable")]


def _runs(history: History, rows: NDArray[np.intp]) -> tuple[NDArray[np.float64], NDArray[np.float64]]:
    """The mean latency and the share of failures of the run that begins at each operation."""
    ok = history.outcome[rows] == OK
    took = np.where(ok, history.completed[rows] - history.intended[rows], 0)
    length = min(len(rows), FEWEST)

    def sums(values: NDArray[np.generic]) -> NDArray[np.float64]:
        running = np.concatenate(([0], np.cumsum(values, dtype=np.int64)))
        return np.asarray(running[length:] - running[:-length], np.float64)

    served = sums(ok)
    return sums(took) / np.maximum(served, 1), 1 - served / length
