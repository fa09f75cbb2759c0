"""The outage of single clients in words, where ``unavailable_s`` understates it."""

from __future__ import annotations

from collections.abc import Callable

from ..stats.summary import USUAL_MEDIANS
from ..trial import ClientOutage, Result

TOLERANCE = 1.1
"""Up to this multiple of ``unavailable_s``, a client's outage is taken for the same one."""


def longer_outages(result: Result) -> dict[str, ClientOutage]:
    """Those of ``writes`` and ``reads`` for which one client waited longer than ``unavailable_s`` says.

    The longest wait of a healthy run is its slowest response, which is no outage.
    """
    usual = 2 * (result.unavailable_resolution_s or 0.0)
    if result.latency_s.p50 is not None and result.faults:
        usual = min(usual, USUAL_MEDIANS * result.latency_s.p50)
    least = max(usual, TOLERANCE * (result.unavailable_s or 0.0))
    both = {"writes": result.write_outage, "reads": result.read_outage}
    return {name: each for name, each in both.items() if each is not None and each.length_s > least}


def outages_text(result: Result, time: Callable[[float], str]) -> str:
    """``writes 31s (c2), reads 2s (c5)``, with times as ``time`` writes them; empty if neither is longer."""
    return ", ".join(
        f"{name} {'at least ' * each.censored}{time(each.length_s)} ({each.client})"
        for name, each in longer_outages(result).items()
    )
