"""Takes a trial of a real system to its machines, and into its private network if it has one."""

import time
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from protocols.family import Family
from protocols.requests import Read

from ...errors import UsageError
from ...support.bundle.systems import Parcel
from ...trial import Trial
from ...trial.record import RunRecord
from ...trial.sample import Sample, current_listener, listening
from ...workload.loads import kind_of, make_load
from ..declared.description import Description
from ..processes.enclosure import Enclosure, Say
from ..processes.keepers import HERE, Call
from ..processes.machines import Machines
from ..processes.rights import ask_for_rights
from ..proxy.packets import CLIENTS
from ..registry import description_of
from .between import left_out
from .family import family_of
from .occupying import occupied
from .run import SystemRun


def run_system(
    trial: Trial,
    system: Description[Any],
    family: Family,
    settings: Any,
    progress: Callable[[str], None] | None = None,
    machines: Machines | None = None,
    history: Path | None = None,
) -> RunRecord:
    """Run a live trial of a real system.

    Args:
        trial: validated, with its faults.
        system: what is started.
        family: of it; see :func:`.family.family_of`.
        settings: of its servers.
        progress: called with a few words whenever the run enters another phase.
        machines: the machines for its members; None: all on this one.
        history: what clients see is streamed to this path + ``.unfinished``, and stays there if this process dies.

    Raises:
        UsageError: it cannot be run here, or not with this trial.
        HarnessError: a server did not start.
    """
    registers = kind_of(trial.workload, family).name == "register" != family.kind
    if registers and Read not in system.requests:
        raise UsageError(f"{system.name} has no registers to read or write: it serves {', '.join(family.kinds)}")
    # A load that it cannot serve is refused before anybody installs or starts a server for it.
    make_load(trial.workload, trial.seed, trial.duration, family)
    if reason := system.missing(settings, trial.nodes):
        raise UsageError(reason)
    plan = partial(SystemRun, trial, system, family, settings, machines=machines, history=history)
    if machines is not None and machines.far and plan(say=_say_nothing).between.packets:
        ask_for_rights(machines)
    run = plan(say=progress or _say_nothing)
    if run.between.obstacle:
        raise UsageError(f"{system.name} cannot run as asked: {run.between.obstacle}")
    record = run.run() if machines is None and not run.between.packets else _on_machines(run, trial, history)
    record.untried = left_out(trial, system)
    return record


def _say_nothing(text: str) -> None:
    pass


def _pass_on(say: Callable[[str], None], news: str | Sample) -> None:
    """Pass on a phase or a sample of a trial that runs in a private network."""
    if isinstance(news, str):
        say(news)
    elif (listener := current_listener()) is not None:
        listener(news)


def _on_machines(run: SystemRun, trial: Trial, history: Path | None) -> RunRecord:
    machines, began = run.machines or Machines(), time.monotonic()
    with occupied(machines, run) as warnings:
        if run.between.packets:
            given = Parcel.of(trial.protocol), trial, msgspec.structs.asdict(run.settings), machines, history
            with closing(Enclosure(machines.ask(HERE, "entrance", CLIENTS))) as enclosure:
                record = enclosure.run(partial(_run_enclosed, *given), machines.call, partial(_pass_on, run.say))
        else:
            record = run.run()
    record.warnings += warnings
    record.took_s = time.monotonic() - began
    return record


def _run_enclosed(
    parcel: Parcel,
    trial: Trial,
    given: dict[str, Any],
    machines: Machines,
    history: Path | None,
    call: Call,
    say: Say,
) -> RunRecord:
    """Run a trial in the child inside its private network, which finds the system by its name."""
    parcel.unpack()
    machines.call = call
    system = description_of(trial.protocol)
    family = family_of(system)
    with listening(say):
        return SystemRun(trial, system, family, family.server_config(**given), say, machines, history).run()
