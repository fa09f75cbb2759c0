"""The outage of all requests: the longest gap between two acknowledgements, if chance does not explain it.

:mod:`.waits` has the outages of one client or key, and :mod:`.longest_outage` decides which of them a summary shows.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, replace

import numpy as np
from numpy.typing import NDArray

from ..faults.spec import FaultRecord
from ..history import NEVER, OK, History
from ..units import nanoseconds, seconds
from .requests import FEWEST, Requests
from .waits import idle_periods, lengths_outside, unasked_periods, watched_from

IntArray = NDArray[np.int64]

RESOLUTION_LEVEL = 0.95
USUAL_MEDIANS = 10
"""A response of up to so many medians is merely slow."""
TIE_S = 2e-9
"""A simulated closed loop asks again 1 ns after an answer, so a gap may exceed a response by that much."""


def _answers(history: History, start: int, end: int) -> IntArray:
    """The times of the acknowledgements within [start, end]."""
    times = history.completed[history.outcome == OK].astype(np.int64)
    return np.asarray(times[(times >= start) & (times <= end)])


def maximal_gap_quantile(n: int, rate: float, level: float = RESOLUTION_LEVEL) -> float:
    """Length in seconds that the longest of ``n`` exponential gaps exceeds with probability 1 - ``level``.

    P(max <= x) = (1 - exp(-rate x))^n, solved for x.
    """
    return -math.log(-math.expm1(math.log(level) / n)) / rate if n > 0 else 0.0


@dataclass(frozen=True)
class Unavailability:
    """The longest silence of a trial, in seconds.

    Attributes:
        longest: between two successive acknowledged operations, or an edge of the window and the nearest one.
        starts: ns at which it began.
        threshold: the length that the longest gap exceeds in one trial of twenty if operations complete at random at
            ``rate``, or a usual response if that is longer; a gap up to here is no outage. None where there is no rate.
        unavailable: ``longest`` less one mean gap (the wait for the next operation, had nothing been wrong) if it is
            above the threshold, else 0. The whole window if nothing was acknowledged.
        rate: acknowledged operations a second before the first fault (see :func:`unavailability`), 0 if none were.
        censored: the outage had not ended with the window: nothing was acknowledged for longer than the threshold
            before its end (or ever), nor within the threshold after it. ``unavailable`` is then only the part that was
            seen.
    """

    longest: float
    starts: int
    threshold: float | None
    unavailable: float
    rate: float
    censored: bool


def _gaps(times: IntArray, start: int, end: int) -> tuple[IntArray, IntArray]:
    """Lengths and beginnings of the gaps between ``times`` and the edges of [start, end]."""
    bounds = np.concatenate(([start], np.sort(times), [end])).astype(np.int64)
    return np.diff(bounds), bounds[:-1]


def completion_rate(times: IntArray, start: int, end: int, first_fault: int | None) -> float:
    """Acknowledged operations a second while nothing was wrong.

    From the first acknowledgement (the time until a system first serves is an outage, not its rate) to the first
    fault, warm-up included; where that holds fewer than 20 operations, over [start, end] without its longest gap.

    Args:
        times: ns of every acknowledgement of the load phase, from 0.
        start, end: the measured window.
        first_fault: ns; None without one.
    """
    times = np.sort(times)
    if first_fault is not None:
        before = times[times < first_fault]
        if len(before) > FEWEST and first_fault > before[0]:
            return (len(before) - 1) / seconds(first_fault - int(before[0]))
    inside = times[(times >= start) & (times <= end)]
    gaps, _ = _gaps(inside, start, end)
    rest = (end - start) - int(gaps.max())
    return len(inside) / seconds(rest) if rest > 0 else 0.0


def unavailability(requests: Requests, *, bursts: bool = False) -> Unavailability | None:
    """The longest gap between successive acknowledged operations, if chance does not explain it.

    With n gaps in the window, its two edges included, and the rate before the first fault,

        unavailable = longest gap - 1 / rate, if longest gap > threshold, else 0,

    where the threshold is what the longest of n exponential gaps exceeds once in twenty trials
    (:func:`maximal_gap_quantile`), and no less than a usual response (the 99th percentile before the first fault):
    answers of a closed loop come in groups, and between two of them nothing is wrong. It only decides whether there was
    an outage; how long it was does not depend on how many gaps lie around it. Time in which an ``idle`` fault or a
    lower rate kept the clients from asking is no part of a gap, and neither is the wait for the first client to
    connect. The window begins with the first fault if that came during the warm-up. If that fault came before any
    answer, a usual response is the median of the load, and the first gap begins that long after the load does.

    With ``bursts``, those of a replayed trace, no fault says when the calm ended, and the 99th percentile may be the
    outage itself: a usual response is then at most :data:`USUAL_MEDIANS` times the median.

    Returns:
        None for an empty window.
    """
    history, load_end, faults = requests.history, requests.end, requests.faults
    if load_end <= requests.start:
        return None
    warmup = watched_from(requests)
    if warmup < requests.start:  # the gap that a fault opens begins with the last answer before it
        warmup = int(_answers(history, 0, warmup).max(initial=0)) or warmup
    if requests.connecting.any():
        warmup = max(warmup, int(history.completed[requests.served].min()))
    times = _answers(history, warmup, load_end)
    first_fault = min((fault.start for fault in faults), default=None)
    usual = _usual_response(requests, load_end if first_fault is None else first_fault, bursts)
    # When the clients ask again, the first answer is one response away.
    unasked = [*idle_periods(history, faults), *unasked_periods(history, faults)]
    if not usual:
        usual = _median_response(requests)
        unasked.append((0, 0))  # The same holds when they first ask.
    idle = [(start, min(end, load_end) + nanoseconds(usual)) for start, end in unasked]
    window = seconds(int(lengths_outside(idle, np.array([warmup]), np.array([load_end]))[0]))
    if len(times) == 0:
        return Unavailability(
            longest=window, starts=warmup, threshold=None, unavailable=window, rate=0.0, censored=window > 0
        )
    gaps, starts = _gaps(times, warmup, load_end)
    gaps = lengths_outside(idle, starts, starts + gaps)
    at = int(np.argmax(gaps))
    longest = seconds(int(gaps[at]))
    rate = completion_rate(_answers(history, 0, load_end), warmup, load_end, first_fault)
    if rate <= 0:
        last = at == len(gaps) - 1
        return Unavailability(
            longest=longest, starts=int(starts[at]), threshold=None, unavailable=longest, rate=0.0, censored=last
        )
    threshold = max(maximal_gap_quantile(len(gaps), rate), usual)
    later = history.completed[(history.outcome == OK) & (history.completed > load_end)]
    tail = seconds(int(gaps[-1]))
    # What lasted past the end of the load is known whole once something was answered after it: a hiccup of some
    # milliseconds there does not make an earlier outage any longer. But the harness's repair is no recovery.
    recovered = len(later) and not requests.repaired.any()
    whole = tail + seconds(int(later.min()) - load_end) if recovered else math.inf
    return Unavailability(
        longest=longest,
        starts=int(starts[at]),
        threshold=threshold,
        unavailable=longest - 1 / rate if longest > threshold + TIE_S else 0.0,
        rate=rate,
        censored=tail > threshold and whole > longest and whole - tail > threshold,
    )


def if_a_client_waited(gap: Unavailability, history: History) -> Unavailability:
    """The same, but without an outage unless a request failed within the gap, or waited for a tenth of it."""
    ends = gap.starts + round(gap.longest * 1e9)
    within = (history.intended < ends) & (history.completed > gap.starts)
    waited = history.completed - history.intended > (ends - gap.starts) / 10
    if (within & (waited | (history.outcome != OK))).any():
        return gap
    return replace(gap, unavailable=0.0, censored=False)


def followed_to_its_end(
    gap: Unavailability, history: History, load_end: int, faults: Iterable[FaultRecord], boots: Iterable[int] = ()
) -> Unavailability:
    """The same, with an outage that outlasted the load measured up to the first acknowledgement after the load.

    That is its true end only if the system recovered by itself while a client was waiting. It stays a lower bound if:

    - a fault was in force or a server was started between the end of the load and that acknowledgement, because then
      the heal ended the outage, or the liveness phase prolonged it;
    - no operation was under way for longer than the threshold, because then the system may have recovered unnoticed;
    - the system never served during the load, so that there is no rate to compare with.

    Args:
        gap: what :func:`unavailability` found within the window.
        history: of the trial, with the operations that ended after the load.
        load_end: ns.
        faults: all that fired, including those of the liveness phase.
        boots: ns at which servers were started. The heal also starts those that were fenced or crashed by themselves.
    """
    acknowledged = history.completed[history.outcome == OK]
    later = acknowledged[acknowledged > load_end]
    if not gap.censored or gap.threshold is None or not len(later):
        return gap
    faults = tuple(faults)
    began, ended = int(acknowledged[acknowledged <= load_end].max()), int(later.min())
    if (
        any(fault.start <= ended and (fault.end is None or fault.end >= load_end) for fault in faults)
        or any(load_end <= at <= ended for at in boots)
        or seconds(_longest_idle(history, load_end, ended)) > gap.threshold
    ):
        return gap
    (length,) = lengths_outside(idle_periods(history, faults), np.array([began]), np.array([ended]))
    whole = seconds(int(length))  # the longest gap of the trial, or it would not have been censored
    return replace(gap, longest=whole, starts=began, unavailable=whole - 1 / gap.rate, censored=False)


def _longest_idle(history: History, start: int, end: int) -> int:
    """The longest time within [start, end] without an operation under way; one that never ended does not count."""
    rows = (history.invoked <= end) & (history.completed > start) & (history.completed < NEVER)
    order = np.argsort(history.invoked[rows])
    busy_until = np.maximum.accumulate(np.concatenate(([start], history.completed[rows][order])))
    return int((history.invoked[rows][order] - busy_until[:-1]).max(initial=0))


def _usual_response(requests: Requests, calm_until: int, bursts: bool) -> float:
    """The 99th percentile in seconds of what was answered before the first fault, from invocation; 0 for nothing.

    Operations that waited for the system to start, and those of the warm-up, count only where too few others do.
    They would hide every outage that is shorter than the start.
    """
    history = requests.history
    rows = requests.served & (history.completed < calm_until)
    if np.count_nonzero(connected := rows & ~requests.connecting) >= FEWEST:
        rows = connected
    for since in (int(history.completed[rows].min(initial=calm_until)), requests.start):
        if np.count_nonzero(later := rows & (history.invoked >= since)) >= FEWEST:
            rows = later
    took = (history.completed[rows] - history.invoked[rows]).astype(np.int64)
    if not len(took):
        return 0.0
    usual = float(np.quantile(took, 0.99))
    return seconds(min(usual, USUAL_MEDIANS * float(np.median(took))) if bursts else usual)


def _median_response(requests: Requests) -> float:
    """The median in seconds of the requests of the load that were sent after the first answer; 0 for none.

    A fault at the start leaves no calm time to compare with. A higher percentile could be an outage itself.
    """
    history = requests.history
    rows = requests.served & (history.completed <= requests.end)
    rows &= history.invoked >= history.completed[rows].min(initial=requests.end)
    return seconds(float(np.median(history.completed[rows] - history.invoked[rows]))) if rows.any() else 0.0


def silent_periods(history: History, warmup: int, load_end: int, rate: float) -> list[tuple[int, int]]:
    """(start, end) of every gap longer than chance makes the longest one in 19 of 20 undisturbed trials."""
    gaps, starts = _gaps(_answers(history, warmup, load_end), warmup, load_end)
    limit = maximal_gap_quantile(len(gaps), rate) * 1e9 if rate > 0 else 0.0
    return [(int(start), int(start + gap)) for start, gap in zip(starts, gaps, strict=True) if gap > limit]
