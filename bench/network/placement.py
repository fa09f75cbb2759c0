"""In which regions the servers and clients of a trial are."""

from __future__ import annotations

import re
import unicodedata
from collections import Counter
from collections.abc import Sequence
from itertools import cycle, groupby, islice

from msgspec.structs import replace

from .. import limits
from ..errors import UsageError, unknown_name
from ..units import listed
from .spec import Network

NAMED = 9
"""Of more servers than this, only the number in each region is given."""
UNUSED_NAMED = 3


def folded(name: str) -> str:
    """A name without the differences of case, and of the two ways to write an accent."""
    return unicodedata.normalize("NFKC", name).casefold()


def region_named(text: str, names: Sequence[str], what: str = "region") -> str:
    """The region of that name, or the only one whose label has these words, as ``Virginia (us-east-1)`` has two.

    Raises:
        UsageError: there is none, or there are several. The message calls the text ``what``.
    """
    if text in names:
        return text
    wanted = folded(text.strip())
    found = [name for name in names if folded(name) == wanted]
    for letter in (r"[\w-]", r"[^\W_]") if wanted else ():  # a whole code comes before a part of a longer one
        word = re.compile(rf"(?<!{letter}){re.escape(wanted)}(?!{letter})")
        found = found or [name for name in names if word.search(folded(name))]
    if not found:
        raise unknown_name(what, text, names)
    if len(found) > 1:
        raise UsageError(f"{what} {text!r} is ambiguous: it is a part of {listed([repr(name) for name in found])}")
    return found[0]


def region_list(text: str, what: str) -> list[str]:
    """The entries of a list of regions, as they were typed.

    >>> region_list("VA:2+EU", "--server-regions"), region_list("VA, EU", "--server-regions")
    (['VA', 'VA', 'EU'], ['VA', 'EU'])

    Raises:
        UsageError: it is malformed or too long.
    """
    found: list[str] = []
    for part in map(str.strip, text.split("+" if "+" in text else ",")):
        counted = re.fullmatch(r"(.*?)\s*[:=]\s*(\d{1,300})", part)
        name, count = (counted[1], int(counted[2])) if counted else (part, 1)
        if not name or not count:
            raise UsageError(f"{what} {text!r} is malformed: write regions as in VA+VA+EU, or with counts as VA:2+EU")
        limits.NODES.check(len(found) + count, what)
        found += [name] * count
    return found


def regions_of(network: Network, nodes: int) -> list[str]:
    """The region of each of so many nodes, servers first and then clients. Empty if the network places none."""
    regions = network.regions
    return [] if regions is None else [regions.names[each] for each in islice(cycle(regions.place), nodes)]


def region_lists(network: Network, servers: int, clients: int) -> tuple[str, str]:
    """The regions of the servers and those of the clients, as :func:`region_list` reads them."""

    def typed(regions: Sequence[str]) -> str:
        runs = ((name, len(list(run))) for name, run in groupby(regions))
        return "+".join(f"{name}:{count}" if count > 1 or ":" in name else name for name, count in runs)

    where = regions_of(network, servers + clients)
    rest = where[servers:]
    period = next((size for size in range(1, len(rest)) if rest[size:] == rest[:-size]), len(rest))
    return typed(where[:servers]), typed(rest[:period])


def placed(
    network: Network, servers: int, clients: int, server_regions: Sequence[str] = (), client_regions: Sequence[str] = ()
) -> Network:
    """The network with its servers and clients in these regions. A list that is too short repeats.

    By default the servers stay, and the clients take all regions in turn, beginning with the first. So they are in
    the same regions however many servers there are.
    """
    regions = network.regions
    if regions is None or not regions.place:
        return network
    before = regions_of(network, servers + clients)
    where = [
        *islice(cycle(server_regions or before), servers),
        *islice(cycle(client_regions or regions.names), clients),
    ]
    if where == before:  # the same trial must keep its identity
        return network
    return replace(network, regions=replace(regions, place=tuple(map(regions.names.index, where))))


def in_turn(network: Network) -> Network:
    """The network as its name or its file gives it: the servers take its regions in turn, and then the clients."""
    regions = network.regions
    if regions is None or not regions.place:
        return network
    return replace(network, regions=replace(regions, place=tuple(range(len(regions.names)))))


def placement(network: Network, servers: int, clients: int) -> str:
    """As in ``servers: n1 in VA, n2 in OR; clients: 4 in VA, 4 in OR``. Empty if the network has no regions."""
    regions = network.regions
    if regions is None or not regions.place:
        return ""
    where = regions_of(network, servers + clients)

    def counts(places: list[str]) -> str:
        found = Counter(places)
        return ", ".join(f"{found[region]} in {region}" for region in regions.names if found[region])

    named = ", ".join(f"n{number} in {region}" for number, region in enumerate(where[:servers], 1))
    text = f"servers: {named if servers <= NAMED else counts(where[:servers])}; clients: {counts(where[servers:])}"
    if unused := [region for region in regions.names if region not in where]:
        text += f"; no node in {', '.join(unused) if len(unused) <= UNUSED_NAMED else f'{len(unused)} other regions'}"
    return text
