"""Sentences on trials whose faults or recovery did not go as their options suggest."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence

from ...errors import UsageError
from ...faults.load import Rates
from ...faults.notation import format_fault
from ...faults.spec import Ramp
from ...metrics.longest_outage import had_fault
from ...subject import subject_of
from ...trial import Result
from ...trial.durations import durations
from ...units import exact_duration, plural, seconds
from ..tables.model import seconds_text
from ..tables.stages import rate_text
from .setup import family_of
from .tour import is_tour, nemesis_remarks, tour_remarks

LATE = 50_000_000
"""A fault that begins so many ns late has moved by about the time in which protocols suspect a server."""
FAILOVER_TIMEOUT = re.compile(r"((election|view|failover|broker_session)_)?timeout_s|lease_s|term_s")
"""The parameters of a server that have to run out before another server takes over."""


def remarks(results: Sequence[Result]) -> list[str]:
    """Which faults were late or missing, whether the load was too short, and what was not tried."""
    kinds = (_late_faults, _idle_nemesis, _too_short, _cut_ramps, tour_remarks, nemesis_remarks)
    return [sentence for kind in kinds for sentence in kind(results)]


def fault_notes(results: Sequence[Result]) -> list[str]:
    """The most frequent ways in which faults did not go as scheduled, such as finding no leader, over some trials."""
    trials: Counter[str] = Counter()
    for result in results:
        notes = {fault.note for fault in result.faults if fault.note}
        trials.update(sorted(notes) if result.spec.nemesis is None else ())
    return [f"When a fault was due in {plural(count, 'trial')}, {note}." for note, count in trials.most_common(3)]


def _cut_ramps(results: Iterable[Result]) -> Iterable[str]:
    """One sentence is enough, because the remedy is the same for all trials."""
    for trial in (each.spec for each in results):
        for ramp in trial.faults:
            if isinstance(ramp, Ramp) and trial.workload.rate and ramp.at < trial.duration < ramp.at + ramp.length:
                reached = rate_text(Rates(trial.workload.rate, trial.faults).at(trial.duration))
                remedy = f"use --duration {exact_duration(ramp.at + ramp.length)} for all of it"
                yield f"The load ended when '{format_fault(ramp)}' had reached {reached}: {remedy}."
                return


def _idle_nemesis(results: Sequence[Result]) -> Iterable[str]:
    # A violation ends a simulated trial, perhaps before its first fault.
    drawn = [each for each in results if each.spec.nemesis is not None and each.verdict != "invalid"]
    if idle := sum(not had_fault(each) for each in drawn):
        where = f" in {plural(idle, 'trial')}" * (len(results) > 1)
        yield f"The nemesis drew no fault{where}: use a longer --duration or a shorter --nemesis-interval."


def _late_faults(results: Sequence[Result]) -> Iterable[str]:
    late: dict[str, list[int]] = defaultdict(list)
    for result in (each for each in results if not is_tour(each)):  # a tour's faults often wait for a leader
        scheduled = {format_fault(each): each.at for each in result.spec.faults}
        for fault in result.faults:
            if (by := fault.start - scheduled.get(fault.detail, fault.start)) >= LATE:
                late[fault.detail].append(by)
    for detail, delays in late.items():
        where = f" in {plural(len(delays), 'trial')}" * (len(results) > 1)
        yield f"'{detail}' began {'up to ' * (len(delays) > 1)}{seconds_text(seconds(max(delays)))} late{where}."


def _too_short(results: Iterable[Result]) -> Iterable[str]:
    """One sentence is enough, because the remedy is the same for all trials."""
    for result in results:
        starts = [seconds(each.start) for each in result.faults if seconds(each.start) < result.duration_s]
        if not result.unavailable_censored or result.overloaded or not starts or result.spec.nemesis is not None:
            continue
        left_s, timeouts = result.duration_s - max(starts), _failover_timeouts(result)
        ended = f"The load ended {seconds_text(left_s)} after the last fault began"
        if longer := [(length_s, name) for name, length_s in timeouts.items() if length_s >= left_s]:
            length_s, name = max(longer)
            yield f"{ended}, but {name} is up to {seconds_text(length_s)}: use a longer --duration to see a recovery."
            return
        if not timeouts and not subject_of(result.protocol).simulated:  # a server's defaults are not known here
            yield f"{ended}. If the system's own timeouts are longer, use a longer --duration to see a recovery."
            return


def _failover_timeouts(result: Result) -> dict[str, float]:
    if (family := family_of(result.spec)) is None:
        return {}
    try:
        found = durations(result.spec, family, result.spec.params)
    except UsageError:  # the stored parameters are those of another version of the protocol
        return {}
    return {each.name: each.seconds for each in found if each.server and FAILOVER_TIMEOUT.fullmatch(each.name)}
