"""The links of a trial: their bandwidths, and the ends by which their messages and bytes are counted."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from protocols.family import RESOURCE

from ..network.bandwidth import Limits
from ..network.placement import regions_of
from .harness import LinkCost
from .spec import Trial

HEADER_BYTES = 200
"""Bytes that a request puts on a link beside its value."""
MOST_APART = 32
"""Servers up to which each is an end of its own. The number of links grows with the square, and each is stored."""


class End(NamedTuple):
    """One end of a link: a server, or all ``clients`` of a region. In a large cluster, all ``servers`` of a region."""

    name: str
    region: str


def regions_by_node(trial: Trial, services: Sequence[str] = ()) -> dict[str, str]:
    """The region of each server, client and service, or an empty name if the network places none."""
    servers = (f"n{number + 1}" for number in range(trial.nodes))
    names = [*servers, *(f"c{number + 1}" for number in range(trial.workload.clients)), *services]
    found = dict(zip(names, regions_of(trial.network, len(names)) or [""] * len(names), strict=True))
    if RESOURCE in found:
        found[RESOURCE] = found.get("c1", "")
    return found


def limits_of(trial: Trial, services: Sequence[str] = ()) -> Limits:
    """The bandwidths of a trial. ``services`` names its nodes that are neither servers nor clients."""
    machines = trial.server_machines() if trial.bandwidth or trial.machines else {}
    cards = {name: machine.bandwidth for name, machine in machines.items() if machine.bandwidth}
    between = {} if trial.network.regions is None else trial.network.regions.bandwidths()
    regions = regions_by_node(trial, services) if between else {}
    used = set(regions.values())
    between = {pair: rate for pair, rate in between.items() if used.issuperset(pair)}
    return Limits(cards, between, trial.network.bandwidth, regions)


def sending_s(trial: Trial) -> float:
    """The time for which a request occupies the narrowest card or link if every server gets a copy; else 0."""
    narrowest = limits_of(trial).narrowest
    return trial.nodes * (trial.workload.mean_bytes + HEADER_BYTES) / narrowest if narrowest else 0.0


def ends_of(trial: Trial, services: Sequence[str] = ()) -> dict[str, End]:
    """The end as which each node counts."""
    found = {}
    for number, (node, region) in enumerate(regions_by_node(trial, services).items()):
        if number < trial.nodes:
            found[node] = End(node if trial.nodes <= MOST_APART else "servers", region)
        else:
            found[node] = End(node if node in services else "clients", region)
    return found


def link_costs(
    sent: Iterable[tuple[End, End, int, int]], ends: Mapping[str, End], *, sized: bool = True, counted: bool = True
) -> tuple[LinkCost, ...]:
    """Sum up (source, target, messages, bytes) by link, in the order of the nodes. Idle links are left out.

    ``sized`` and ``counted`` say whether bytes and messages were measured.
    """
    totals: dict[tuple[End, End], tuple[int, int]] = {}
    for source, target, messages, size in sent:
        if messages or size:
            before = totals.get((source, target), (0, 0))
            totals[source, target] = before[0] + messages, before[1] + size
    order = {end: place for place, end in enumerate(dict.fromkeys(ends.values()))}
    return tuple(
        LinkCost(
            source=source.name,
            target=target.name,
            source_region=source.region,
            target_region=target.region,
            messages=totals[source, target][0] if counted else None,
            bytes=totals[source, target][1] if sized else None,
        )
        for source, target in sorted(totals, key=lambda link: (order[link[0]], order[link[1]]))
    )
