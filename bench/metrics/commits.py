"""Metrics of atomic commitment over the load. The final read that follows it would dilute them with many more."""

from __future__ import annotations

from collections.abc import Iterable
from statistics import fmean

from ..history.emitted import Emitted
from ..units import seconds
from .catalog import ABORTED, MEAN_IN_DOUBT


def commit_metrics(events: Iterable[Emitted], start: int, end: int) -> dict[str, float]:
    """The mean time in doubt and the share of aborts, of the transactions whose first event is between two ns."""
    first_seen: dict[str, int] = {}
    in_doubt_since: dict[tuple[str, str], int] = {}
    committed: dict[str, bool] = {}
    waits = []
    for event in events:
        if event.name not in ("Voted", "Decided") or (name := event.fields.get("transaction")) is None:
            continue
        if not start <= first_seen.setdefault(name, event.at) < end:
            continue
        if event.name == "Decided":
            committed.setdefault(name, event.fields["commit"])
            if (since := in_doubt_since.pop((event.node, name), None)) is not None:
                waits.append(seconds(event.at - since))
        elif event.fields["yes"]:
            in_doubt_since.setdefault((event.node, name), event.at)
    found = {ABORTED: 1 - fmean(committed.values())} if committed else {}
    # A participant that never learned the outcome has no time, and a mean without it would be too low.
    return found | ({MEAN_IN_DOUBT: fmean(waits)} if waits and not in_doubt_since else {})
