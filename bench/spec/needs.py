"""What one cell needs of its load. It follows from declarations and round trips, and never from measured speed."""

from __future__ import annotations

from typing import NamedTuple

from protocols.family import Family

from ..subject import subject_of
from ..trial import Trial
from ..trial.durations import durations, round_trip_s
from ..trial.mutation import brought
from ..trial.params import build_configs
from ..trial.timing import work_s
from ..workload.spec import Workload

MODEST_RATE = 100.0
"""Requests per second that a real server or a user's code is taken to sustain."""
OWN_RATE = 2000.0
"""Requests per second that our protocols sustain without latency, also on actors."""


class Needs(NamedTuple):
    """The needs of one cell.

    Attributes:
        failover_s: the longest time that it should take to detect a failure, fail over and converge.
        operation_s: how long one request takes without faults or contention.
        rate: the highest requests per second that it should sustain, also while a tolerated fault lasts.
        keys: how many it takes to spread the load as a real one is spread.
        detects: whether its job is to detect failures, so that time and not requests makes its result.
    """

    failover_s: float
    operation_s: float
    rate: float
    keys: int
    detects: bool


def needs_of(trial: Trial) -> Needs:
    """The needs of a trial's subject with its parameters, network and kind of workload.

    They do not depend on the trial's duration, rate, faults or seed.

    Raises:
        UsageError: its parameters are invalid.
    """
    subject = subject_of(trial.protocol, trial.mutant)
    family = subject.family
    params = {**brought(trial.protocol, trial.mutant, trial.params), **trial.params}
    server = build_configs(family, params, trial.nodes)[0]
    found = durations(trial, family, params)
    if subject.system is not None:
        failover_s = subject.system.failover_s(server)
    else:
        failover_s = 2 * max((each.seconds for each in found if each.server and each.meaning == "expiry"), default=0.0)
    return Needs(
        failover_s=failover_s,
        operation_s=work_s(found) + 2 * round_trip_s(trial),
        rate=MODEST_RATE if subject.real or subject.takes_bin else OWN_RATE,
        keys=Workload().keys,
        detects=detects(family),
    )


def detects(family: Family) -> bool:
    """Whether its job is to detect failures."""
    return family.opinions is not None and not family.opinions.incidental
