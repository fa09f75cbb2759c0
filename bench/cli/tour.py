"""``--torture`` for a real system: the ordinary options that its tour stands for."""

from __future__ import annotations

from dataclasses import replace
from math import inf
from typing import TYPE_CHECKING, Any

from protocols.family import Family

from ..errors import UsageError
from ..faults.tour import Tour
from ..trial.params import build_configs, parse_params
from ..units import exact_duration
from ..workload.loads import REGISTER

if TYPE_CHECKING:
    from .build import RunOptions

RATE, OTHER_RATE = 100.0, 50.0
"""Requests per second: of registers, and of other kinds of workload."""
CLIENTS = 96
"""Of so many, some still ask a leader that has been deposed."""
KEYS, SKEW = 5000, 1.0
"""A few of these keys are hot. Most are written once at most, so that no later write hides a loss."""
DELAY_MS = 5, 25
"""A delay between members widens the time in which they disagree."""
SHORTEST_UNIT = 200_000_000
"""The ns that stand for a failover if ``--duration`` is the shortest that is accepted."""


def toured(options: RunOptions, family: Family, nodes: int, duration: int | None) -> tuple[RunOptions, Tour]:
    """The options with the tour's faults, and with its load and network wherever the user has given none.

    Raises:
        UsageError: an option contradicts it.
    """
    from ..systems.driver.patience import TIMEOUT
    from ..systems.registry import description_of
    from ..systems.tour.planning import plan, refusal

    if options.extremes is not None:
        raise UsageError(f"--extremes applies only to simulated protocols, not to {options.protocol}")
    system = description_of(options.protocol)
    params = parse_params(family, options.param)
    settings = build_configs(family, params, nodes)[0]
    tour, length, unit = plan(system, settings, nodes, 1 if options.seed is None else options.seed, duration)
    if unit < SHORTEST_UNIT:
        least = -(-length * SHORTEST_UNIT // max(1, unit) // 10**9)
        raise UsageError(f"--duration {options.duration} is too short for --torture: at least {least}s")
    chosen = _load(options, family)
    # A client that gives up sooner never hears what a leader tells it on stepping down.
    patience_s = min(system.failover_s(settings), unit / 1e9)
    if _of_registers(options, family) and TIMEOUT not in params and getattr(settings, TIMEOUT, inf) < patience_s:
        chosen["param"] = (*options.param, f"{TIMEOUT}={patience_s:g}s")
    # The delay must not be what keeps the trial off a cluster.
    spans = system.capabilities.machines or system.capabilities.spans_privately
    partition, layout = ["partition isolate n1 at 1s for 1s"], system.layout(settings, nodes)
    refused = refusal(system, layout, partition) or refusal(system, layout, partition, far=spans)
    if nodes > 1 and not (options.latency or options.network or refused):
        chosen |= {"latency": "uniform({}ms,{}ms)".format(*DELAY_MS), "client_latency": options.client_latency or "0"}
    faults = (*(text for step in tour.steps for text in step.faults), *options.fault)
    return replace(options, torture=False, runtime="ray", duration=exact_duration(length), fault=faults, **chosen), tour


def _of_registers(options: RunOptions, family: Family) -> bool:
    return family.kind == REGISTER and options.workload in (None, REGISTER)


def _load(options: RunOptions, family: Family) -> dict[str, Any]:
    registers = _of_registers(options, family)
    chosen: dict[str, Any] = {}
    if options.rate is None and options.threads is None:
        chosen["rate"] = RATE if registers else OTHER_RATE
    if registers and options.clients is None:
        chosen["clients"] = CLIENTS
    of_keys = (options.keys, options.distribution, options.skew, options.zipf, options.conflict_share, options.key_draw)
    if registers and all(each is None for each in of_keys):
        chosen |= {"keys": KEYS, "zipf": SKEW}
    return chosen
