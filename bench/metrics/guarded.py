"""The requests that were lost with the resource that their lock guards, and not with the lock service.

Our lock protocols keep each resource on one of their servers, without a copy. A fault of that server takes it away,
although the locks themselves may be served throughout.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from protocols.family import Family
from protocols.locking.guarded import guarding
from protocols.locking.holder import Holder

from ..history import NEVER
from ..trial import Trial
from ..trial.programs import server_names
from ..workload.loads import kind_of
from .requests import Requests
from .waits import STOPS

RESOURCE_LOST = "the resource that the lock guards was on a server that was down or cut off"


def lost_with_resource(requests: Requests, trial: Trial, family: Family) -> dict[str, NDArray[np.bool_]]:
    """The requests that could not reach their resource at some time while they were open, under that reason."""
    if not requests.faults or not issubclass(family.client, Holder) or kind_of(trial.workload, family).name != "lock":
        return {}
    history, servers = requests.history, server_names(trial)
    keys, key_of = np.unique(history.key, return_inverse=True)
    home = np.array([guarding(f"k{key}", servers) for key in keys], str)[key_of]
    clients = {f"c{number + 1}": number for number in range(trial.workload.clients)}
    lost = np.zeros(len(history), bool)
    for fault in requests.faults:
        away = np.isin(home, fault.targets) & (fault.kind in STOPS)
        for server in servers if fault.links else ():
            cut_off = [clients[end] for link in fault.links if server in link for end in link if end in clients]
            away |= (home == server) & np.isin(history.client, cut_off)
        end = NEVER if fault.end is None else fault.end
        lost |= away & (history.completed >= fault.start) & (history.intended < end)
    return {RESOURCE_LOST: lost}
