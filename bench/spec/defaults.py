"""The defaults that depend on other options, on the subject, or on the other cells: the lowest layer.

Every route to a trial calls :func:`with_defaults`. A default that is the same everywhere is that of the trial's field.
"""

from __future__ import annotations

import math
from dataclasses import replace
from functools import lru_cache
from typing import Literal

import msgspec

from protocols.parameters import PER_TRIAL

from ..errors import UsageError
from ..faults.placeholders import FAULT
from ..faults.spec import length_of
from ..subject import Subject, subject_of
from ..trial import Trial
from ..trial.params import build_configs, read_params, seed_names
from ..trial.spec import check_nodes
from ..units import NS_PER, nanoseconds, seconds
from .building import programs
from .building.faults import repetitions
from .experiment import Experiment
from .trial_options import TrialOptions

SECOND = NS_PER["s"]
DURATION = {"sim": SECOND, "ray": 10 * SECOND}
"""The length of a load without faults: enough for the percentiles, and back at the prompt soon."""
DURATION_WITH_FAULTS = {"sim": 5 * SECOND, "ray": 10 * SECOND}
SYSTEM_DURATION = 5 * SECOND
"""The shortest load of a real system, and the load of the protocols beside one."""
AFTER_FAILOVER_S = 1.0
"""Seconds of load that should follow the failover of a real system."""
STUDY_S, STUDY_WITH_RANDOM_FAULTS_S, STUDY_RECOVERY_S = 2.0, 5.0, 1.5
"""The load of a study: without faults, with random or preset ones, and after the last fault that was written out."""
PROGRAM_NEMESIS = ("partition", "pause", "slow-link")
"""The general mix of a program. Most programs keep nothing on disk and expect no duplicates, so those must be named."""


def with_defaults(cell: TrialOptions, experiment: Experiment) -> TrialOptions:
    """Fill in what the user did not give for one cell of an experiment. What the user gave always wins.

    Args:
        cell: the options that the user gave for it. Those that are None were not given.
        experiment: has all cells, likewise, in :meth:`.experiment.Experiment.cells`.
    """
    subject = subject_of(cell.protocol, cell.mutant)
    cell = replace(cell, runtime=runtime_of(cell, experiment), param=(*cell.param, *_own_draws(cell, experiment)))
    if cell.torture:  # the seed draws the rest
        return cell
    nodes = nodes_of(cell, experiment)
    derived = replace(
        _load_of_programs(cell, experiment, nodes),
        nodes=nodes,
        duration=_duration(cell, subject, experiment, nodes) if cell.duration is None else None,
        # A mutant's cell without faults must differ from those with faults in nothing else.
        nemesis=False if cell.mutant and FAULT in experiment.varied else None,
    )
    return _with_general_mix(cell.over(derived), experiment)


def runtime_of(cell: TrialOptions, experiment: Experiment) -> Literal["sim", "ray"]:
    """Where a cell runs. Protocols run on actors if they are compared with what cannot be simulated."""
    real = experiment.purpose != "describe" and any(each.real for each in experiment.subjects)
    return cell.runtime or ("ray" if real or any(each.takes_bin for each in experiment.subjects) else "sim")


def nodes_of(cell: TrialOptions, experiment: Experiment) -> int:
    """The number of a cell's servers."""
    if cell.nodes is not None:
        return cell.nodes
    if cell.server_regions is not None and cell.server_regions.nodes is not None:
        return cell.server_regions.nodes
    subject, usual = subject_of(cell.protocol), Trial(protocol=cell.protocol).nodes
    if subject.real and experiment.purpose == "describe":  # it has the size of a protocol, unless it refuses that
        try:
            build_configs(subject.family, {}, usual)
        except UsageError:
            return subject.default_nodes
        return usual
    return subject.default_nodes


def _duration(cell: TrialOptions, subject: Subject, experiment: Experiment, nodes: int) -> int:
    if experiment.purpose == "tune":
        return study_duration(experiment)
    if experiment.purpose != "describe" and any(each.real for each in experiment.subjects):
        return _system_duration(cell, subject, nodes) if subject.real else SYSTEM_DURATION
    has_faults = cell.fault or cell.faults or cell.nemesis is not None or cell.mutant is not None
    return (DURATION_WITH_FAULTS if has_faults or FAULT in experiment.varied else DURATION)[cell.runtime or "sim"]


def _system_duration(cell: TrialOptions, subject: Subject, nodes: int) -> int:
    """:data:`SYSTEM_DURATION`, or more if the load would end before the failover that its last fault causes."""
    starts = [seconds(fault.at) for fault, _, _ in repetitions(cell.fault) if fault.at < SYSTEM_DURATION]
    if not starts and not cell.nemesis:
        return SYSTEM_DURATION
    check_nodes(nodes)
    assert subject.system is not None
    settings = build_configs(subject.family, read_params(subject.family, cell.param), nodes)[0]
    failover_s = subject.system.failover_s(settings)
    needed_s = math.ceil(max(starts, default=failover_s) + failover_s + AFTER_FAILOVER_S) if failover_s else 0
    return max(needed_s * SECOND, SYSTEM_DURATION)


@lru_cache(maxsize=4)
def study_duration(experiment: Experiment) -> int:
    """The length of all trials of a study. It needs dozens of them, so they are shorter than that of ``bench run``."""
    options = experiment.options
    least_s = STUDY_WITH_RANDOM_FAULTS_S if options.nemesis is not None or options.faults else STUDY_S
    faults = repetitions(fault for cell in experiment.cells([FAULT]) for fault in cell.fault)
    ends = [(until or fault.at + (every or 0)) + length_of(fault) for fault, every, until in faults]
    return max([(options.warmup or 0) + nanoseconds(least_s), *(end + nanoseconds(STUDY_RECOVERY_S) for end in ends)])


def _load_of_programs(cell: TrialOptions, experiment: Experiment, nodes: int) -> TrialOptions:
    """The load of a program's workload, which the protocols and real systems beside it get too."""
    if not any(each.takes_bin for each in experiment.subjects):
        return TrialOptions()
    alone = len(experiment.subjects) == 1
    load = programs.default_workload(programs.kind_asked(cell), nodes if alone else cell.nodes or 1)
    return TrialOptions(
        clients=load.clients,
        rate=load.rate if cell.threads is None else None,
        keys=None if alone or cell.conflict_share is not None else load.keys,
    )


def _with_general_mix(cell: TrialOptions, experiment: Experiment) -> TrialOptions:
    """A nemesis without kinds gets those that every program and real system of the experiment can be given."""
    if not cell.nemesis or cell.nemesis.kinds:
        return cell
    kinds: tuple[str, ...] = ()
    if any(each.takes_bin for each in experiment.subjects):
        kinds = PROGRAM_NEMESIS
    elif systems := [each.system for each in experiment.subjects if each.system is not None]:
        from ..systems.driver.between import common_faults

        kinds = tuple(common_faults(systems))
    return replace(cell, nemesis=msgspec.structs.replace(cell.nemesis, kinds=kinds))


def _own_draws(cell: TrialOptions, experiment: Experiment) -> list[tuple[str, str]]:
    """The parameters that give each trial of a cell its own ring, unless one is given. They would repeat one draw."""
    if not experiment.compares or cell.torture:  # that draws its own parameters
        return []
    family = subject_of(cell.protocol).family
    named = {family.aliases.get(name, name) for name, _ in cell.param}
    return [(name, PER_TRIAL) for name in seed_names(family) if name not in named]
