"""What a report says of a search for capacity."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable

from ..results.result import SweepResult
from ..stats.bottleneck import BUSY, SHARED_CORES, UNKNOWN
from ..trial import Result
from ..trial.capacity import HEADROOM
from ..units import plural

PROBES = "Each probe is a trial at one rate. The rate holds if the system keeps up and meets any bounds of --want."
MARGIN = (
    f"The capacity is about {1 - HEADROOM:.0%} below the highest rate that held, because a short trial can hide a "
    "slowly growing backlog."
)
NOTE = (
    f"{MARGIN} Its brackets reach up to a rate that did not hold, and the limit is the bottleneck at that rate. "
    "Latencies are measured at the capacity. Each number is the median over a cell's searches."
)
SHARED = (
    f'The limit "{SHARED_CORES}" means that the processes had to wait for a free core on their machine, so the '
    "capacity may be higher with more cores or hosts."
)
NODE = re.compile(r"\b[a-z_]+\d+(?:>[a-z_]+\d+)?\b")
"""A node or a link in the name of a limit."""
UNIDENTIFIED = (
    f'A limit is "{UNKNOWN}" if no CPU, disk, link, lock, stated service time or load generator was measured as '
    f"saturated ({BUSY:.0%} busy). A timeout, or a bound of the protocol on what is in flight, may be the cause."
)


def limit_text(trials: Iterable[Result]) -> str:
    """What limited most of a cell's searches. Which node leads depends on the seed, so all of those are named."""
    found = [each.capacity for each in trials if each.capacity]
    if not found:
        return "-"
    limits, generators = [each.limit for each in found], max(each.generators for each in found)
    ((kind, _),) = Counter(NODE.sub("", each, count=1) for each in limits).most_common(1)
    alike = [each for each in limits if NODE.sub("", each, count=1) == kind]
    nodes = sorted({node for each in alike for node in NODE.findall(each)[:1]})
    text = NODE.sub(" or ".join(nodes), alike[0], count=1)
    return f"{text}, with {generators} generators" if generators > 1 else text


def method(result: SweepResult) -> list[str]:
    """Sentences on the probes and the load of a sweep with ``rate=max``; none for any other sweep."""
    if (searches := result.description.searches) is None:
        return []
    count = "1 search" if len(searches) == 1 else f"{len(searches)} searches"
    probes = plural(len(result.rows), "probe")
    said = [f"{count} ran {probes} (trials at one rate). Only the probes at capacity are counted here."]
    live = sorted({each.capacity.generators for each in searches if each.capacity and each.runtime == "ray"} - {0})
    if live:
        said.append(f"The load came from {f'{live[0]} to ' * (len(live) > 1)}{plural(live[-1], 'generator')}.")
    if any(each.capacity and each.capacity.limit == SHARED_CORES for each in searches):
        said.append(SHARED)
    if any(each.capacity and each.capacity.limit == UNKNOWN for each in searches):
        said.append(UNIDENTIFIED)
    bounds = (each.capacity for each in searches if each.capacity and each.capacity.reason)
    for limit, reason in dict.fromkeys((each.limit, each.reason) for each in bounds):
        said.append(f"A capacity that is limited by the {limit} is only a lower bound: {reason}.")
    return said
