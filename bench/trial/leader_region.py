"""Moves the leader into the region that a trial names or draws, before its load begins, in the simulator and on actors.

The cluster elects a leader as it always does. If that one is elsewhere, the operator asks it to hand over. Nothing
holds the leadership there afterwards: a failover elects whichever server the protocol would.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from protocols.family import Family
from protocols.node import TransferLeadership

from ..errors import Refused, UsageError, unknown_name
from ..faults.targets import zones_of
from ..units import NS_PER
from . import Trial

DRAWN = "per-trial"
"""As a trial's ``leader_region``, it stands for the region that the seed draws."""
ATTEMPTS = 20
ROUND_TRIPS = 4
"""The time allowed to one handover. Zab's is the longest: one message, and then three round trips."""
MARGIN = 50 * NS_PER["ms"]
"""The time allowed beyond those round trips, for syncs and handlers."""


def can_place_leader(family: Family) -> bool:
    """Whether the protocol has a leader that hands over to a named server."""
    return family.leader is not None and TransferLeadership in family.server.handlers.admin


def check_leader_region(trial: Trial, family: Family) -> None:
    """Raise :class:`UsageError` if the trial names a region that its leader cannot be moved to."""
    region = trial.leader_region
    if not isinstance(region, str):
        return
    if not can_place_leader(family):
        raise UsageError(
            f"leader_region does not apply to {family.name}: it needs a leader that can hand over to a chosen server, "
            "as in raft, paxos, vr and zab"
        )
    if trial.network.regions is None:
        raise UsageError(
            f"leader_region {region} needs a network with regions: give --network ec2-2013, or a file of round trips"
        )
    if trial.early:
        raise UsageError("leader_region does not apply to an early trial, whose load begins before there is a leader")
    zones = _servers_by_region(trial)
    if region == DRAWN:
        return
    if region not in zones:
        raise unknown_name("leader_region", region, zones)
    if not zones[region]:
        occupied = ", ".join(name for name, servers in zones.items() if servers)
        raise Refused(
            f"leader_region {region} has no server: choose one of {occupied}, or put one there with --server-regions"
        )


def _servers_by_region(trial: Trial) -> dict[str, tuple[str, ...]]:
    return zones_of(trial.network, [f"n{number + 1}" for number in range(trial.nodes)], ())


def _first_leaders(trial: Trial) -> tuple[str, ...]:
    """The servers of the leader's region. Consecutive seeds take the regions in turn, in the order of their names."""
    zones = _servers_by_region(trial)
    if trial.leader_region != DRAWN:
        return zones[trial.leader_region or ""]
    occupied = sorted(name for name, servers in zones.items() if servers)
    return zones[occupied[trial.seed % len(occupied)]]


def place_leader(
    trial: Trial,
    leader: Callable[[], str | None],
    ask: Callable[[str, TransferLeadership], object],
    rest: Callable[[int], None],
) -> None:
    """Have the leader hand over until one in the trial's region has led for some round trips, or give up.

    Args:
        trial: it may name no region, and then nothing happens.
        leader: which server leads now, if any.
        ask: gives a server a request of the operator.
        rest: lets the cluster run for so many ns.
    """
    if trial.leader_region is None or trial.network.regions is None:
        return
    wanted = _first_leaders(trial)
    pause = ROUND_TRIPS * max(map(max, trial.network.regions.rtt)) + MARGIN
    before = None
    for _ in range(ATTEMPTS):
        present = leader()
        if present in wanted and present == before:
            return
        if present is not None and present not in wanted:
            ask(present, TransferLeadership(wanted[0]))
        before = present
        rest(pause)


def misplaced_leader(trial: Trial, leaders: Sequence[tuple[int, str]]) -> str | None:
    """Why the trial is void, if its load began without a leader in the region that it names.

    ``leaders`` is the record's. Nobody asked for a drawn region, whose servers may not even be members.
    """
    if trial.leader_region in (None, DRAWN):
        return None
    earlier = [server for at, server in leaders if at <= 0]
    if earlier and earlier[-1] in _first_leaders(trial):
        return None
    return f"no server in {trial.leader_region} was the leader when the load began"


def leader_changes(trial: Trial, leaders: Sequence[tuple[int, str]]) -> int:
    """Elections won after the first, without those that moved the leader into its region."""
    if trial.leader_region is not None:
        return sum(at > 0 for at, _ in leaders)
    return max(0, len(leaders) - 1)
