"""One kind of link for all trials of a sweep or study, so that its cost is not taken for that of a setting."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

import msgspec

from .. import run
from ..trial import Trial
from .cluster import connected, has_cluster
from .live import needs_ray


def same_links(samples: Sequence[Trial], address: str | None) -> Callable[[Trial], Trial] | None:
    """A function that moves a trial into the private network, if one of these live trials needs that; else None.

    It is None too if they ask for different links, which are then what is being compared.
    """
    real = [trial for trial in samples if run.starts_servers(trial)]
    if not real or len({trial.link for trial in samples}) > 1:
        return None
    from ..systems.driver import ahead

    far = needs_ray(address, samples) and has_cluster(address)
    if far and any(ahead.needs_private_network(trial, far=True) for trial in real):
        with connected(address):
            far = ahead.leaves_this_machine()
    if any(ahead.needs_private_network(trial, far=far) for trial in real):
        return partial(_in_private_network, far=far)
    return None


def _in_private_network(trial: Trial, *, far: bool) -> Trial:
    from ..systems.driver import ahead

    if not run.starts_servers(trial) or not ahead.takes_private_network(trial, far=far):
        return trial
    # What a nemesis needs depends on the seed, which is filled in later.
    if trial.nemesis is None and ahead.needs_private_network(trial, far=far):
        return trial
    return msgspec.structs.replace(trial, link="packets")
