"""Equal timers for the clients of protocols that are compared. Under loss or faults, a p99 is often such a timer."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from protocols.family import Family

from . import Trial
from .durations import durations, round_trip_s
from .mutation import brought
from .params import CLIENT
from .timing import accepted, too_short

TIMERS = (("operation_timeout_s",), ("retry_cap_s",), ("backoff_max_s",), ("answer_s",), ("retry_s", "ask_again_s"))
"""The names of each timer by which a client waits for an answer. A limit comes before the timer that it limits.

Leases, polls and the waits after a refusal are part of a protocol, and mean something else in each."""


def with_equal_timers(trial: Trial, family: Family, compared: Sequence[Family]) -> Trial:
    """The trial with the largest of these protocols' defaults for each timer of its clients that it does not set."""
    for names in TIMERS:
        longest = max((seconds for each in compared for seconds in _defaults(each, names).values()), default=0.0)
        for name, default in _defaults(family, names).items():
            if default < longest:
                trial = _raised(trial, family, name, longest)
    return trial


def _defaults(family: Family, names: Sequence[str]) -> dict[str, float]:
    """Those of these timers that its clients have. A default of 0 or None stands for one that is off or derived."""
    config = family.client_config()
    values = {name: getattr(config, name) for name in names if name in config.__struct_fields__}
    return {name: float(value) for name, value in values.items() if isinstance(value, int | float) and value > 0}


def _raised(trial: Trial, family: Family, name: str, seconds: float) -> Trial:
    given = {**brought(trial.protocol, trial.mutant, trial.params), **trial.params}
    timer = {CLIENT + name if name in family.server_config.__struct_fields__ else name: seconds}
    if name in given or CLIENT + name in given or not accepted(family, given | timer, trial.nodes):
        return trial
    short = too_short(trial, durations(trial, family, given | timer), round_trip_s(trial))
    if any(each.name == name for each, _ in short):  # the run derives a longer one, but only if none is set
        return trial
    return msgspec.structs.replace(trial, params=trial.params | timer)
