"""When the longest outage only repeats the length of a partition, because a client was on its wrong side."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ..metrics.longest_outage import longer_outages, longest_outage
from ..trial import Result
from ..units import seconds
from .metrics import counts

SLACK = 0.25
"""A client's outage begins with its next request and ends with a retry, so it may differ from the fault by so much."""


def only_cut_off(settings: Iterable[Sequence[Result]]) -> bool:
    """Whether that holds for the trials of every setting. The outage of all requests then ranks them instead."""
    listed = list(settings)
    return bool(listed) and all(map(_mostly_cut_off, listed))


def _mostly_cut_off(trials: Sequence[Result]) -> bool:
    longer = [each for each in trials if counts(each) and _longest_wait_s(each) > (each.unavailable_s or 0.0)]
    return 2 * sum(map(_waited_for_the_heal, longer)) > len(longer)


def _longest_wait_s(trial: Result) -> float:
    """The longest outage omits a client's wait if the fault raised the median so far that it passes for a response."""
    return max([longest_outage(trial)[0] or 0.0, *(each.length_s for each in longer_outages(trial).values())])


def _waited_for_the_heal(trial: Result) -> bool:
    waited_s = _longest_wait_s(trial)
    clients = {each.client for each in (trial.write_outage, trial.read_outage) if each is not None}
    for fault in trial.faults:
        # The links of a large partition are not stored.
        cut = any(clients.intersection(link) for link in fault.links) if fault.links else fault.kind == "partition"
        end_s = trial.duration_s if fault.end is None else min(trial.duration_s, seconds(fault.end))
        length_s = end_s - seconds(fault.start)
        if cut and abs(waited_s - length_s) <= SLACK * length_s:
            return True
    return False
