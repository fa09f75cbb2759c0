"""Turns what the generators of a live trial have recorded into one sample per second.

A driver asks each generator for a :class:`Tally` of the last second, and gives the answers to a :class:`Sampler`. The
generator reads its tally from the history that it records anyway, so a request costs no more when it is watched.
"""

from bisect import bisect_right
from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np

from ..faults.load import with_load_changes
from ..history import OK
from ..metrics.histograms import cdf, histogram_of, merged
from ..metrics.latency import rank_of, requests_needed
from ..trial import LatencyHistogram, Trial
from ..trial.sample import Sample
from ..workload.generator import SECOND, Load

EARLY = 50_000_000
"""The ns before each full second at which a sample is taken. Faults are often due on the second, and must not wait."""
PATIENCE_S = 0.5
"""The seconds, beyond a round trip, that a process has to answer. Otherwise the sample lacks what it knows."""
MOST_NAMED = 3
"""A fault with more targets than this is shown with their number."""


class Tally(NamedTuple):
    """The requests of one generator that ended in an interval.

    Attributes:
        served: the latencies of those that succeeded, from when each was due.
        failed: how many failed or timed out.
        shed: the arrivals that were shed since the load began. Their times are not recorded.
    """

    served: LatencyHistogram
    failed: int
    shed: int


def tally_of(load: Load, since: int, until: int) -> Tally:
    """Tally the requests that ended after ``since`` and by ``until``, in ns from the start of the load."""
    columns = load.builder.columns  # in order of completion
    rows = slice(bisect_right(columns["completed"], since), bisect_right(columns["completed"], until))
    completed, intended, outcome = (np.asarray(columns[name][rows]) for name in ("completed", "intended", "outcome"))
    latencies = (completed - intended)[outcome == OK]
    return Tally(histogram_of(latencies), len(outcome) - len(latencies), load.shed)


def intervals(duration: int) -> Iterator[tuple[int, int]]:
    """Yield the begin and the end of each sample's interval, in ns from the start of a load of this duration."""
    for end in range(SECOND - EARLY, duration, SECOND):
        yield max(0, end - SECOND), end


class Sampler:
    """Makes the samples of one load, in order.

    Args:
        trial: the trial that runs.
        has_leader: whether the subject is known to have a leader. Otherwise the samples say nothing of leaders until
            one appears, because a program need not announce any.
    """

    def __init__(self, trial: Trial, *, has_leader: bool = False) -> None:
        self._duration = trial.duration
        self._has_leader = has_leader
        changes = with_load_changes([], trial.faults, trial.duration)
        self._load_changes = [
            {"kind": each.kind, "targets": (), "start": each.start, "end": each.end} for each in changes
        ]
        self._shed = 0
        self._recent: deque[tuple[int, LatencyHistogram]] = deque()  # by the begin of their intervals

    def sample(
        self,
        interval: tuple[int, int],
        tallies: Sequence[Tally] | None,
        leader: str | None,
        faults: Iterable[Mapping[str, Any]],
        origin: int = 0,
    ) -> Sample:
        """Return the sample of an interval.

        Args:
            interval: one of :func:`intervals`.
            tallies: one for each generator, or None if any of them did not answer.
            leader: the leader's name. It is empty if no server leads, and None if that is unknown.
            faults: the injector's records.
            origin: the start of the load by the clock of those records.
        """
        since, until = interval
        self._has_leader = self._has_leader or bool(leader)
        active = [*_active(faults, origin + since, origin + until), *_active(self._load_changes, since, until)]
        return Sample(
            at_s=(until + EARLY) / SECOND,
            duration_s=self._duration / SECOND,
            faults=tuple(dict.fromkeys(active)),
            leader=leader if self._has_leader else None,
            **({} if tallies is None else self._requests(tallies, since, until)),
        )

    def _requests(self, tallies: Sequence[Tally], since: int, until: int) -> dict[str, Any]:
        """Return the fields of a sample that describe its requests."""
        served = merged(each.served for each in tallies)
        shed_before, self._shed = self._shed, sum(each.shed for each in tallies)
        fields = {
            "served_per_s": served.total * SECOND / (until - since),
            "errors": sum(each.failed for each in tallies) + self._shed - shed_before,
        }
        if not served.total:  # an earlier p99 would hide the outage
            return fields
        recent, needed = self._recent, requests_needed("p99")
        recent.append((since, served))
        while sum(each.total for _, each in recent) - recent[0][1].total >= needed:
            recent.popleft()
        window = merged(each for _, each in recent)
        if window.total < needed:
            return fields
        bucket = np.searchsorted(np.cumsum(window.counts), rank_of("p99", window.total))
        return fields | {"p99_s": float(cdf(window)[0][bucket]), "p99_window_s": (until - recent[0][0]) / SECOND}


def _active(faults: Iterable[Mapping[str, Any]], since: int, until: int) -> Iterator[str]:
    """Name each fault that began in an interval, however short, and each that lasted for a quarter of it."""
    for fault in faults:
        lasted = fault["end"] is None or fault["end"] > since + (until - since) / 4
        if fault["start"] <= until and (lasted or fault["start"] > since):
            targets = fault["targets"]
            named = ", ".join(targets) if len(targets) <= MOST_NAMED else f"of {len(targets)} nodes"
            yield f"{fault['kind']} {named}".strip()
