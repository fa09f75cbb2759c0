"""The options that place servers, clients and the leader in regions, and the way back from a trial to them."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from ..errors import UsageError
from ..network.placement import in_turn, placed, region_list, region_lists, region_named
from ..trial import Trial

SERVERS, CLIENTS = "--server-regions", "--client-regions"


def server_count(nodes: int | None, server_regions: str | None) -> int | None:
    """The number of servers, if one of these options gives it. A single region stands for all of them."""
    if nodes is not None or server_regions is None:
        return nodes
    regions = region_list(server_regions, SERVERS)
    return None if regions == [server_regions.strip()] else len(regions)


def with_regions(trial: Trial, server_regions: str | None, client_regions: str | None) -> Trial:
    """The trial with its nodes in these regions, and with its leader's region as the network spells it.

    Raises:
        UsageError: the network does not have them.
    """
    regions = trial.network.regions

    def named(flag: str, text: str | None) -> list[str]:
        if text is None:
            return []
        if regions is None:
            raise UsageError(
                f"{flag} {text} needs a network with regions: give --network ec2-2013, or a file of round trips"
            )
        return [region_named(each, regions.names, f"region in {flag}") for each in region_list(text, flag)]

    if regions is not None and isinstance(trial.leader_region, str):
        trial = replace(trial, leader_region=region_named(trial.leader_region, regions.names, "leader_region"))
    servers, clients = named(SERVERS, server_regions), named(CLIENTS, client_regions)
    if not servers and not clients:
        return trial
    return replace(trial, network=placed(trial.network, trial.nodes, trial.workload.clients, servers, clients))


def region_arguments(trial: Trial) -> Iterator[str]:
    """The options that place the nodes as this trial does; none if they take the regions in turn."""
    servers, clients = region_lists(trial.network, trial.nodes, trial.workload.clients)
    default = region_lists(in_turn(trial.network), trial.nodes, trial.workload.clients)
    if servers != default[0]:
        yield from (SERVERS, servers)
    if (servers, clients) != default:
        yield from (CLIENTS, clients)
