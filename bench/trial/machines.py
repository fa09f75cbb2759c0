"""The machines of the servers: the speed of their CPUs, their time per sync, and their network cards."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import msgspec

from ..network.placement import regions_of
from ..network.spec import Network


class Machine(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True, omit_defaults=True):
    """How the machine of one server, or those of a region's servers, differ from the others for the whole trial.

    A server's own value comes before that of its region. Where both are None, the value for all servers applies.

    Attributes:
        of: the name of the server or of the region.
        cpu: speed of the CPU. With 2, work takes half as long, and with 0.25 four times as long.
        fsync: ns that one sync takes.
        bandwidth: bytes per second that the network card sends; 0 is no limit.
    """

    of: str
    cpu: float | None = None
    fsync: int | None = None
    bandwidth: float | None = None


def of_servers(machines: Sequence[Machine], network: Network, nodes: int, common: Machine) -> dict[str, Machine]:
    """The machine of each server: its own values, then those of its region, then the ``common`` ones."""
    given = {each.of: each for each in machines}
    regions = regions_of(network, nodes) or [""] * nodes
    found = {}
    for number, region in enumerate(regions, 1):
        name = f"n{number}"
        layers = (common, *(given[place] for place in (region, name) if place in given))
        values = {field: value for layer in layers for field, value in values_of(layer).items()}
        found[name] = Machine(of=name, **values)
    return found


def values_of(machine: Machine) -> dict[str, Any]:
    """The fields that a machine sets, without its name."""
    fields = msgspec.structs.asdict(machine)
    return {name: value for name, value in fields.items() if name != "of" and value is not None}
