"""Whether ``bench tune`` was given a study or protocols."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from protocols.family import Family

from ..bundle import families
from ..errors import UsageError, unknown_name
from ..subject import protocol_of
from ..tune import Study, StudyResult, TuneOptions
from ..tune.runtimes import RUNTIMES
from ..tune.scripts import load
from ..tune.study import Sampler
from . import programs
from .protocol_study import study_of
from .sweep_from_arguments import script_of
from .trial_options import OPTIONS, arguments


def chosen(
    names: Sequence[Study | Family | str | Path], trial_options: Mapping[str, Any], options: TuneOptions
) -> tuple[Study, TuneOptions, Path | None]:
    """The study, the options to run it with, and its script if it has one.

    Raises:
        UsageError: a name, a value or an option is invalid.
    """
    if not names:
        raise UsageError("name a study or a protocol, as in: bench tune raft nodes=3,5")
    first = names[0]
    script = None
    if isinstance(first, str | Path):
        script = script_of(first, "study", others=names[1:], trial_options=trial_options)
    study = first if script is None else load(script)
    if not isinstance(study, Study):
        return of_protocols(names, trial_options, options), replace(options, settings=(), across=()), None
    if study.origin is not None:
        words = (*map(str, names[1:]), *options.settings, *arguments(dict(trial_options)))
        return study, replace(options, settings=words), script
    for name in trial_options:
        raise UsageError(
            f"{OPTIONS[name].opts[0]} does not apply to the study {study.name}, which makes its own trials: "
            f"NAME=VALUE changes its settings ({', '.join(study.settings) or 'it has none'})"
        )
    # A study takes no second name, so the others are reported as malformed settings.
    return study, replace(options, settings=(*map(str, names[1:]), *options.settings)), script


def of_protocols(
    names: Sequence[Any], trial_options: Mapping[str, Any], options: TuneOptions, default: Sampler | None = None
) -> Study:
    """The study of a command without a script. ``default`` is its sampler, unless the options or the folder have one.

    Raises:
        UsageError: a name, a value or an option is invalid.
    """
    if trial_options.get("torture"):
        raise UsageError("--torture draws the parameters at random, so they cannot be tuned: use --nemesis for faults")
    runtime, sampler = options.runtime, options.sampler
    if (before := StudyResult.begun_in(options.out)) is not None:
        runtime, sampler = runtime or before.runtime, sampler or before.sampler
    if runtime and runtime not in RUNTIMES:
        raise unknown_name("runtime", runtime, RUNTIMES)
    protocols = programs.among(list(dict.fromkeys(map(protocol_of, names))), trial_options)
    typed = [families.typed(name.name) if isinstance(name, Family) else str(name) for name in names]
    goal, sampler = bool(options.want), sampler or default
    return study_of(typed, protocols, options.settings, trial_options, runtime or "ray", goal, options.across, sampler)
