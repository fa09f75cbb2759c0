"""How closely the simulator watches a trial that is run for its metrics, and not to find a mistake in the code.

Invariants and audits change nothing that happens in a trial, but take up to half of its time. Our own protocols pass
them under torture, so measuring those needs few of them. The history of every trial is checked in any case.
"""

from msgspec.structs import replace

from protocols.family import Family, Invariant
from protocols.registry import MODULES, load

from ..faults.spec import Byzantine, ClockDrift, ClockError, ClockJump, LeapSecond, LoseDisk, Suspend
from .claims import promised
from .spec import Trial

FIRST_SEEDS = 2
"""The seeds of a cell that keep all invariants. Two cover both cases of a named server that takes turns as leader."""
AUDITED_TURNS = 100_000
"""The turns for which a measured trial without faults is audited. Later ones only repeat the same steps."""
BEYOND_THE_MODEL = (Byzantine, ClockDrift, ClockError, ClockJump, LeapSecond, LoseDisk, Suspend)
"""The faults that break what a protocol may assume, so that correct code may violate an invariant in any seed."""


def is_only_measured(trial: Trial) -> bool:
    """Return whether a trial runs one of our own protocols, without a mutant or a nemesis."""
    built_in = MODULES.get(trial.protocol, "").startswith("protocols.")
    return built_in and trial.mutant is None and trial.nemesis is None


def spot_checked(trial: Trial, last_seed: int = FIRST_SEEDS) -> Trial:
    """Return the trial with all invariants only up to a seed, unless every seed needs them."""
    skewed = trial.clock_offset or trial.clock_drift_ppm
    if skewed or not is_only_measured(trial) or any(isinstance(each, BEYOND_THE_MODEL) for each in trial.faults):
        return trial
    if not promised(
        trial, load(trial.protocol)
    ):  # without a model, invariants may be its only check of safety
        return trial
    return replace(trial, derived=replace(trial.derived, last_watched=last_seed))


def invariants_of(trial: Trial, family: Family) -> list[Invariant]:
    """Return the invariants that watch a simulated trial. One that is spared keeps those that give its metrics."""
    if not trial.invariants:
        return []
    return [each for each in family.invariants() if not trial.is_spared or _measures(each)]


def audited_turns(trial: Trial) -> int | None:
    """Return the number of turns after which the audits of a trial end, or None if they see all."""
    return AUDITED_TURNS if is_only_measured(trial) and not trial.faults else None


def _measures(invariant: Invariant) -> bool:
    gives_metrics = hasattr(invariant, "figures") or hasattr(invariant, "discarded")
    return gives_metrics and not getattr(invariant, "incidental", False)
