"""Checks after a sweep that the simulated trials of a user's actors or asyncio code replay."""

from collections.abc import Callable, Iterator, Sequence

from ..results.grid import Cell
from ..results.result import SweepResult
from ..subject import subject_of


def replay_notes(cells: Sequence[Cell], so_far: Callable[[], SweepResult]) -> Iterator[str]:
    """Repeat one short trial of each hosted protocol, a violation if there is one, and yield a note if it differs."""
    subjects = map(subject_of, dict.fromkeys(cell.template.protocol for cell in cells))
    hosted = [each.name for each in subjects if each.simulated and each.family.server.hosted]
    if not hosted:
        return
    from ..determinism import REPEATED_S, difference

    results = [row.result for row in so_far().rows]
    short = [each for each in results if each.runtime == "sim" and each.trace_hash and each.took_s <= REPEATED_S]
    short.sort(key=lambda each: each.verdict != "invalid")
    for name in hosted:
        first = next((each for each in short if each.protocol == name), None)
        if first is not None and (sentence := difference(first.spec, first.trace_hash)):
            yield f"{sentence}."
