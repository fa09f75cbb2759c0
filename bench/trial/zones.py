"""Whether the zones by which a consistency level counts are within the regions of the network."""

from __future__ import annotations

import re

from protocols.family import Family

from ..network.placement import regions_of
from . import Trial
from .params import build_configs


def zones_across_regions(trial: Trial, family: Family) -> list[str]:
    """A sentence if a level counts by zone and a zone has servers in several regions, with the zones that match.

    Raises:
        UsageError: the trial's parameters are invalid.
    """
    regions = regions_of(trial.network, trial.nodes)
    if len(set(regions)) < 2 or "zones" not in family.client_config.__struct_fields__:
        return []
    from protocols.replication.leaderless import config, places, required

    client = build_configs(family, trial.params, trial.nodes)[1]
    if not isinstance(client, config.ClientConfig):
        return []
    levels = [each for each in (client.read_level, client.write_level) if required.by_zone(each)]
    first: dict[str, str] = {}
    for position, region in enumerate(regions if levels else ()):
        zone = places.zone_of(position, client.zones)
        if first.setdefault(zone, region) != region:
            matching = ",".join(re.sub(r"[^\w.-]+", "-", each) for each in regions)
            return [
                f"{levels[0]} counts by zone, but zone {zone} has servers in both {first[zone]} and {region}, because "
                f"the servers take the zones in turn. Give --param zones={matching} to match the regions."
            ]
    return []
