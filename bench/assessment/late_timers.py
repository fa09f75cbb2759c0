"""Finds how late the timers of a live trial were through no fault's doing, and how much of that fell within an outage.

A paused or slowed process has late timers on purpose. All other lateness comes from the machine.
"""

import msgspec

from ..metrics.periods import Period, Periods, without
from ..metrics.series import period_of
from ..trial import Bias
from ..trial.record import RunRecord
from ..units import seconds
from .machine import STOPPING


def with_late_timers(record: RunRecord, outages: Periods) -> Bias | None:
    """Return the record's bias with the longest delay of a timer during the load, and the longest within an outage."""
    if record.bias is None or record.late_timers is None:
        return record.bias
    waits: list[Period] = []
    for nodes, periods in record.late_timers.items():
        stopping = (each for each in record.faults if each.kind in STOPPING and not {*nodes}.isdisjoint(each.targets))
        during_load = ((max(0, due), min(called, record.load_end)) for due, called in periods)
        waits += without(during_load, [period_of(each, record.load_end) for each in stopping])
    overlaps = (min(end, until) - max(start, since) for start, end in waits for since, until in outages)
    return msgspec.structs.replace(
        record.bias,
        timer_delay_s=seconds(max([0, *(end - start for start, end in waits)])),
        timer_delay_in_outage_s=seconds(max([0, *overlaps])),
    )
