"""Harm: what the users of a system lost, whether or not the system had promised otherwise.

It is counted from what clients were told, against the state that was read after healing. What was not measured is
absent, never 0. The modules of this package count it, one per sort of evidence.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import Final

import msgspec


class Harm(msgspec.Struct, frozen=True):
    """One sort of harm in one run.

    Attributes:
        count: how often it happened.
        of: how often it could have happened: the acknowledged writes, the reads, the holds.
        example: one case, in words; empty if the count is 0.
    """

    count: int
    of: int
    example: str = ""


Harms = dict[str, Harm]
"""By the names of :data:`WORDS`."""

WORDS: Final = {
    "lost_writes": "updates lost",
    "lost_effects": "effects lost",
    "duplicated_effects": "effects duplicated",
    "double_holds": "holds overlapped another",
    "stale_reads": "reads stale",
    "partial_reads": "reads saw part of a transaction",
    "resurrected_deletes": "deletes undone",
}
"""Every name of a harm, in the order in which they are shown, with the words that follow "3 of 58"."""


def counted(examples: Collection[str], of: int) -> Harm:
    """The harm of which these are the cases."""
    return Harm(len(examples), of, next(iter(examples), ""))


def done(harm: Mapping[str, Harm]) -> Harms:
    """The harms that happened, in the order of :data:`WORDS`."""
    return {name: harm[name] for name in WORDS if name in harm and harm[name].count}


def told(harm: Mapping[str, Harm]) -> str:
    """``32 of 58 updates lost, 66 of 67 holds overlapped another``; empty if no harm happened."""
    return ", ".join(f"{each.count:,} of {each.of:,} {WORDS[name]}" for name, each in done(harm).items())


def lines(harm: Mapping[str, Harm]) -> list[str]:
    """A line with an example for each harm that happened, and one for all that were measured and did not."""
    found = [f"{told({name: each})}: {each.example}" for name, each in done(harm).items()]
    spared = ", ".join(f"0 of {each.of:,} {WORDS[name]}" for name, each in harm.items() if not each.count)
    return [*found, spared] if spared else found


def total(harms: Iterable[Mapping[str, Harm]]) -> Harms:
    """The sum over several runs, each harm with its first example."""
    found: Harms = {}
    for harm in harms:
        for name, each in harm.items():
            so_far = found.get(name, Harm(0, 0))
            found[name] = Harm(so_far.count + each.count, so_far.of + each.of, so_far.example or each.example)
    return {name: found[name] for name in WORDS if name in found}
