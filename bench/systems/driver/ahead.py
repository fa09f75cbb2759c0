"""What a sweep finds out about its trials of real systems before the first one runs."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import closing

import msgspec

from ...errors import UsageError
from ...faults.nemesis import GENERAL
from ...faults.notation import parse_fault
from ...runtime.ray.workers import shipping
from ...trial import Trial
from ...trial.mutation import load_family
from ...trial.params import build_configs
from ..processes import namespaces
from ..processes.keepers import HERE, Keepers
from ..processes.machines import Machines, among
from ..registry import description_of
from .occupying import check_machines
from .run import SystemRun

LINK_KINDS = frozenset({"partition", "slow-link", "lossy-link"})
"""The faults of a nemesis that hit links between members."""
ELSEWHERE = Machines([shipping.Place(node="elsewhere")])
"""It stands for any cluster, in a trial that is not run."""


def planned(trial: Trial, machines: Machines | None) -> SystemRun:
    """The trial before it starts. It raises :class:`UsageError` if it is refused."""
    family = load_family(trial.protocol)
    settings = build_configs(family, trial.params, trial.nodes)[0]
    return SystemRun(trial, description_of(trial.protocol), family, settings, lambda text: None, machines)


def _for_any_seed(trial: Trial) -> Trial:
    """The trial with a partition in place of a nemesis that draws faults of links for some seed."""
    if trial.nemesis is None or LINK_KINDS.isdisjoint(trial.nemesis.kinds or GENERAL["ray"]):
        return trial
    partition = parse_fault("isolate n1 at 0s for 1s")
    return msgspec.structs.replace(trial, nemesis=None, faults=(*trial.faults, partition))


def needs_private_network(trial: Trial, *, far: bool) -> bool:
    """Whether a trial runs in one with some seed; ``far``: its members are on several machines."""
    try:
        return planned(_for_any_seed(trial), ELSEWHERE if far else None).between.packets
    except UsageError:
        return False


def takes_private_network(trial: Trial, *, far: bool) -> bool:
    """Whether a trial could run in one."""
    can = description_of(trial.protocol).capabilities
    return can.spans_privately if far else can.packet_links and namespaces.missing() is None


def leaves_this_machine() -> bool:
    """Whether members would, on the connected cluster."""
    return among(shipping.machines()) is not None


def check_cluster(trials: Iterable[Trial]) -> list[str]:
    """Check that every machine of the connected cluster can run these trials. Returns the warnings about them.

    Raises:
        UsageError: one cannot, or all trials are refused. If only some are, the others can still run.
    """
    if not leaves_this_machine():
        return []
    machines = Machines(shipping.survey(shipping.machines()).values())
    kinds: dict[object, SystemRun] = {}
    refusals = []
    for trial in trials:
        try:
            run = planned(_for_any_seed(trial), machines)
        except UsageError as error:
            refusals.append(error)
            continue
        if run.system.missing(run.settings, trial.nodes) is None:
            kinds[trial.protocol, run.between.packets, *run.system.binaries(run.settings, trial.nodes)] = run
    if refusals and not kinds:
        raise refusals[0]
    machines.keepers = {place.node: place for place in (*machines.places, HERE)}
    with closing(Keepers(machines.keepers.values())) as keepers:
        machines.call = keepers.call
        return list(dict.fromkeys(warning for run in kinds.values() for warning in check_machines(machines, run)))
