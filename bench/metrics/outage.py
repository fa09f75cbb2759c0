"""The outage of all requests: the longest gap between two acknowledgements, if chance does not explain it.

:mod:`.waits` has the outages of one client or key, and :mod:`.longest_outage` decides which of them a summary shows.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, replace

import numpy as np
from numpy.typing import NDArray

from ..faults.spec import LOAD_CHANGES, SLOWING, FaultRecord
from ..history import NEVER, OK, History
from ..units import nanoseconds, seconds
from .periods import lengths_outside
from .requests import FEWEST, Requests, Rows
from .series import period_of
from .waits import idle_periods, unasked_periods, watched_from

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
        surge: how many times the trial's own rate was offered during the gap, if that was more.
    """

    longest: float
    starts: int
    threshold: float | None
    unavailable: float
    rate: float
    censored: bool
    surge: float = 1.0


def _gaps(times: IntArray, start: int, end: int) -> tuple[IntArray, IntArray]:
    """Lengths and beginnings of the gaps between ``times`` and the edges of [start, end]."""
    bounds = np.concatenate(([start], np.sort(times), [end])).astype(np.int64)
    return np.diff(bounds), bounds[:-1]


def completion_rate(times: IntArray, start: int, end: int, first_fault: int | None, outages: int = 1) -> float:
    """Acknowledged operations a second while nothing was wrong.

    From the first acknowledgement (the time until a system first serves is an outage, not its rate) to the first
    fault, warm-up included; where that holds fewer than 20 operations, over [start, end] without its longest gaps.

    Args:
        times: ns of every acknowledgement of the load phase, from 0.
        start, end: the measured window.
        first_fault: ns; None without one.
        outages: how many of the longest gaps to leave out.
    """
    times = np.sort(times)
    if first_fault is not None:
        before = times[times < first_fault]
        if len(before) > FEWEST and first_fault > before[0]:
            return (len(before) - 1) / seconds(first_fault - int(before[0]))
    inside = times[(times >= start) & (times <= end)]
    gaps, _ = _gaps(inside, start, end)
    outages = min(outages, len(gaps))
    rest = (end - start) - int(np.partition(gaps, -outages)[-outages:].sum())
    return (len(gaps) - outages) / seconds(rest) if rest > 0 else 0.0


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

    Under a surge or a ramp, the rate follows the requests that were due, so each gap has a threshold of its own.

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
        warmup = max(warmup, _connected_at(requests))
    times = _answers(history, warmup, load_end)
    usual = _usual_response(requests, requests.disturbances[0].start if faults else load_end, bursts)
    stopped = [*idle_periods(history, faults)]
    if not usual:
        usual = _median_response(requests)
        stopped.append((0, 0))
    # When the clients ask again, or for the first time, the first answer is one response away.
    response = nanoseconds(usual)
    quickest = int(requests.took[requests.served].min(initial=response))
    idle = [(start, min(end, load_end) + response) for start, end in stopped]
    unasked = idle + [(start, min(end, load_end) + quickest) for start, end in unasked_periods(history, faults)]
    window = seconds(int(lengths_outside(unasked, np.array([warmup]), np.array([load_end]))[0]))
    if len(times) == 0:
        return Unavailability(
            longest=window, starts=warmup, threshold=None, unavailable=window, rate=0.0, censored=window > 0
        )
    gaps, starts = _gaps(times, warmup, load_end)
    ends = starts + gaps
    offered = _offered(requests, np.append(starts, load_end) - quickest)
    gaps = np.where(offered < 1, lengths_outside(unasked, starts, ends), lengths_outside(idle, starts, ends))
    rate = _own_rate(requests, warmup)
    if rate <= 0:
        at = int(np.argmax(gaps))
        longest, last = seconds(int(gaps[at])), at == len(gaps) - 1
        return Unavailability(
            longest=longest, starts=int(starts[at]), threshold=None, unavailable=longest, rate=0.0, censored=last
        )
    chance, surge = maximal_gap_quantile(len(gaps), rate), np.maximum(offered, 1)
    thresholds = np.maximum(chance / surge, usual)
    outages = gaps / 1e9 > thresholds + TIE_S
    count = int(np.count_nonzero(outages))  # the other outages are no part of the mean gap either
    serving = max(rate, _own_rate(requests, warmup, count)) if count > 1 else rate
    at = int(np.argmax(np.where(outages, gaps, 0) if outages.any() else gaps))
    longest = seconds(int(gaps[at]))
    later = history.completed[(history.outcome == OK) & (history.completed > load_end)]
    tail = seconds(int(gaps[-1]))
    # What lasted past the end of the load is known whole once something was answered after it: a hiccup of some
    # milliseconds there does not make an earlier outage any longer. But the harness's repair is no recovery.
    recovered = len(later) and not requests.repaired.any() and later.min() < requests.repair
    whole = tail + seconds(int(later.min()) - load_end) if recovered else math.inf
    unended = bool(outages[-1] and whole > longest and whole - tail > thresholds[-1])
    return Unavailability(
        longest=longest,
        starts=int(starts[at]),
        threshold=float(thresholds[at]) if outages[at] else max(_resolution(requests, chance, rate), usual),
        unavailable=longest - 1 / (serving * float(surge[at])) if outages[at] else 0.0,
        rate=rate,
        censored=unended and not _merely_slowed(requests, int(starts[-1])),
        surge=float(surge[at]),
    )


def _merely_slowed(requests: Requests, last_answer: int) -> bool:
    """Whether the load ended between two answers of a system that a fault has made steadily slow."""
    history, end = requests.history, requests.end
    slowed = any(each.kind in SLOWING and (each.end is None or each.end >= end) for each in requests.failures)
    under_way = (history.intended < end) & (history.completed > last_answer)
    return bool(slowed and under_way.any() and requests.served[under_way].all() and not requests.late.any())


def _connected_at(requests: Requests) -> int:
    """When the first answer came, less the time for which requests had been asked in vain before it."""
    history, served = requests.history, requests.served
    in_vain = history.intended[served].min() - history.intended.min()
    return int(history.completed[served].min() - in_vain)


def _offered(requests: Requests, edges: IntArray) -> NDArray[np.float64]:
    """The rate between successive times, as a multiple of the trial's own."""
    if requests.rates is None:
        return np.ones(len(edges) - 1)
    return np.round(np.diff(requests.steady(edges)) / np.maximum(1, np.diff(edges)), 4)


def _own_rate(requests: Requests, warmup: int, outages: int = 1) -> float:
    """The :func:`completion_rate` that the trial would have without its surges and ramps."""
    first_fault = requests.faults[0].start if requests.faults else None  # steady time is real time up to here
    start, end = requests.steady(np.array([warmup, requests.end])).tolist()
    times = _answers(requests.history, 0, requests.end)
    steady = completion_rate(requests.steady(times), start, end, first_fault, outages)
    if requests.rates is None or end <= 0:
        return steady
    # A saturated system answers no faster under a surge, which steady time mistakes for a lower rate. It would have
    # kept up with the trial's own rate, as far as it was seen to answer that fast.
    seen = completion_rate(times, warmup, requests.end, first_fault, outages)
    asked = (requests.served | requests.repaired) & (requests.history.intended < requests.end)
    return max(steady, min(seen, int(np.count_nonzero(asked)) / seconds(end)))


def _resolution(requests: Requests, chance: float, rate: float) -> float:
    """The longest outage that could have been missed at the rate during the failures, or without any, of the window."""
    periods = [period_of(each, requests.end) for each in requests.failures] or [(requests.start, requests.end)]
    lowest = min(float(_offered(requests, np.array([start, end + nanoseconds(chance)]))[0]) for start, end in periods)
    if lowest >= 1:
        return chance / lowest
    return min(seconds(requests.end), chance + (1 / max(lowest, 1e-9) - 1) / rate)  # nobody may have asked meanwhile


def if_a_client_waited(gap: Unavailability, history: History, *, at_a_rate: bool = False) -> Unavailability:
    """The same, but without an outage unless a request failed within the gap, or waited for a tenth of it.

    Of a load ``at_a_rate``, the quickest request shows how long one is on its way, which is no waiting.
    """
    ends = gap.starts + round(gap.longest * 1e9)
    within = (history.intended < ends) & (history.completed > gap.starts)
    took, served = history.completed - history.intended, (history.outcome == OK) & ~within
    if at_a_rate and served.any():
        took = np.minimum(history.completed, ends) - history.intended - took[served].min()
    waited = took > (ends - gap.starts) / 10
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
    faults = tuple(each for each in faults if each.kind not in LOAD_CHANGES)
    began, ended = int(acknowledged[acknowledged <= load_end].max()), int(later.min())
    if (
        any(fault.start <= ended and (fault.end is None or fault.end >= load_end) for fault in faults)
        or any(load_end <= at <= ended for at in boots)
        or seconds(_longest_idle(history, load_end, ended)) > gap.threshold
    ):
        return gap
    (length,) = lengths_outside(idle_periods(history, faults), np.array([began]), np.array([ended]))
    whole = seconds(int(length))  # the longest gap of the trial, or it would not have been censored
    mean_gap = gap.longest - gap.unavailable
    return replace(gap, longest=whole, starts=began, unavailable=whole - mean_gap, censored=False)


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
    usual = min(float(np.quantile(took, 0.99)), _without_queueing(requests, rows, 1.0))
    return seconds(min(usual, USUAL_MEDIANS * float(np.median(took))) if bursts else usual)


def _median_response(requests: Requests) -> float:
    """The median in seconds of the requests of the load that were sent after the first answer; 0 for none.

    A fault at the start leaves no calm time to compare with. A higher percentile could be an outage itself.
    """
    history = requests.history
    rows = requests.served & (history.completed <= requests.end)
    rows &= history.invoked >= history.completed[rows].min(initial=requests.end)
    if not rows.any():
        return 0.0
    median = float(np.median(history.completed[rows] - history.invoked[rows]))
    return seconds(min(median, _without_queueing(requests, rows, 0.9)))


def _without_queueing(requests: Requests, rows: Rows, quantile: float) -> float:
    """A generous bound in ns on the response of some requests of an open loop, had they found no queue.

    The time in a queue lengthens a response, but not the gaps between the answers, and so it must hide no outage.
    """
    if requests.loops or np.count_nonzero(rows) < 2:
        return math.inf
    took = requests.history.completed - requests.history.invoked
    answered, quickest = requests.history.completed[rows], took[requests.served].min()
    order = np.argsort(answered)
    waited_in_a_gap = np.minimum(np.diff(answered[order]), took[rows][order][1:] - quickest)
    return float(quickest + 3 * np.quantile(waited_in_a_gap, quantile))


def silent_periods(history: History, warmup: int, load_end: int, rate: float) -> list[tuple[int, int]]:
    """(start, end) of every gap longer than chance makes the longest one in 19 of 20 undisturbed trials."""
    gaps, starts = _gaps(_answers(history, warmup, load_end), warmup, load_end)
    limit = maximal_gap_quantile(len(gaps), rate) * 1e9 if rate > 0 else 0.0
    return [(int(start), int(start + gap)) for start, gap in zip(starts, gaps, strict=True) if gap > limit]
