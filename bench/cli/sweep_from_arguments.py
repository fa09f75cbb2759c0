"""Builds a :class:`Sweep` from the command line ``bench sweep PROTOCOL NAME=A,B``, which needs no script."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import combinations
from pathlib import Path
from typing import Any

import msgspec

from protocols.family import Family

from .. import plugins
from ..bundle import families
from ..errors import UsageError, nearest_name
from ..faults.placeholders import FAULT, NONE
from ..results.grid import UNUSED, axis_title, listed
from ..subject import all_names, declares_family, protocol_of, subject_of
from ..sweep import Options, Sweep, scripts
from ..sweep.capacity import SEARCHES
from ..sweep.faults import FaultAxes
from ..sweep.probes import probing
from ..trial import Trial
from ..trial.capacity import MAX, RATE
from ..trial.params import format_value
from ..trial.presets import axis_preset
from . import programs
from .axes import PROTOCOL, SEED, Subject, split
from .trial_options import OPTIONS, arguments
from .variants import FLAG, variants_of

LIVE, SEEDS = 3, 20
"""The default numbers of live and of simulated trials per cell."""
TIMED = ("duration", "duration_s", "warmup", "warmup_s", "fault", "faults", "nemesis", "mutant")
"""If one of these options or axes is given, the probes of ``rate=max`` have the full length of a trial."""


def is_protocol(name: str) -> bool:
    """Whether this is the name of a protocol or of a real system."""
    return subject_of(name).installed


def script_of(
    name: str | Path, what: str = "sweep", *, others: Sequence[object] = (), trial_options: Collection[str] = ()
) -> Path | None:
    """Return the path of the sweep or study script of that name, or None for a protocol or a real system.

    A file that declares a protocol counts as a protocol. If a script and a protocol have the same name, the script is
    chosen, unless the rest of the command makes sense only for a protocol.

    Args:
        name: the first name on the command line.
        what: ``sweep`` or ``study``.
        others: the other names on the command line.
        trial_options: the options of ``bench run`` that were given. Any but ``--fault`` selects the protocol.

    Raises:
        UsageError: the name is not that of a script, a protocol or a real system.
    """
    compared = any(not isinstance(each, str) or is_protocol(each) or each.endswith(".py") for each in others)
    only_for_protocols = compared or set(trial_options) - ({"fault"} if what == "sweep" else set())
    if is_protocol(str(name)) and (only_for_protocols or not (Path(name).is_file() or scripts.named(str(name), what))):
        return None
    located = families.locate(Path(name)) if str(name).endswith(".py") else None
    try:
        path = scripts.find(name if located is None or located == Path(name).resolve() else located, what)
    except scripts.UnknownScriptError:
        text = str(name)
        if "/" in text:
            raise
        if text.lower() in (*plugins.AKIN, *plugins.PARTS):
            raise plugins.unknown_product(f"{what} script or protocol", text, ()) from None
        verb = "list sweeps" if what == "sweep" else "tune"
        stems = [script.path.stem for script in scripts.discover(what=what)]
        known = {*stems, *all_names()}
        nearest = nearest_name(f"{what} script", text, known)
        raise UsageError(f"{nearest} ('bench {verb}' lists the scripts, and 'bench list' the protocols)") from None
    return None if declares_family(path) else path


def script_faults(name: str, trial_options: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the values of ``--fault``, the only option of ``bench run`` that a script's trial function accepts.

    Raises:
        UsageError: another option of ``bench run`` was given.
    """
    for option in trial_options:
        if option != "fault":
            flag = OPTIONS[option].opts[0]
            raise UsageError(
                f"{flag} does not apply to the sweep {name}, whose script makes the trials: "
                f"its --help lists the axes that NAME=VALUE changes"
            )
    return tuple(trial_options.get("fault", ()))


def for_script(
    sweep: Sweep,
    name: str,
    options: Options,
    axes: Sequence[str],
    trial_options: Mapping[str, Any],
    variants: Sequence[str] = (),
) -> Options:
    """Return the options with all that a command line changes in a script's sweep. ``name`` is the script's.

    Raises:
        UsageError: the script has its own trial function, to which an option does not apply.
    """
    if sweep.origin is not None:
        trial_options = {name: value or (NONE,) if name == FAULT else value for name, value in trial_options.items()}
        for option, value in trial_options.items():
            if not arguments({option: value}) and OPTIONS[option].opts[0] in sweep.origin.keywords:
                raise UsageError(f"{option}={value!r} cannot take back what the sweep {name} gives: change the script")
        flags = [*arguments(dict(trial_options)), *(word for text in variants for word in (FLAG, text))]
        return replace(options, overrides=(*axes, *flags))
    if variants:
        raise UsageError(f"{FLAG} does not apply to the sweep {name}, whose script makes the trials")
    return replace(options, overrides=tuple(axes), faults=script_faults(name, trial_options))


def protocol_sweep(
    names: Sequence[str | Path | Family],
    axes: Mapping[str, str],
    trial_options: Mapping[str, Any],
    options: Options,
    variants: Sequence[str] = (),
) -> tuple[Sweep, Options]:
    """Return a sweep of the named protocols over a grid, and the options to run it with.

    Args:
        names: protocols, real systems, or files that declare a protocol.
        axes: maps the name of each axis to its values, as the user typed them.
        trial_options: the options of ``bench run`` that were given.
        options: the options of the sweep, as they were given.
        variants: the text of each ``--variant``. Variants come after ``names`` on the axis ``protocol``.

    Raises:
        UsageError: a name, a value or an option is invalid.
    """
    if not names and not variants:
        raise UsageError("the list of protocols is empty: name at least one")
    named = list(map(protocol_of, names))
    labelled = variants_of(variants, named)
    if not any(subject_of(each.protocol).takes_bin for each in labelled.values()):
        named = programs.among(named, trial_options)
    protocols = (*named, *labelled)
    torture = bool(trial_options.get("torture"))
    real = any(subject_of(name).real for name in (*named, *(each.protocol for each in labelled.values())))
    runtime = _choose_runtime(options, torture and not real)
    subject = Subject(protocols, trial_options, runtime or "ray", variants=labelled).with_fault_axes(axes)
    subject.check_variants(axes)
    distinct_protocols = list(dict.fromkeys(subject.names.values()) if labelled else protocols)
    grid = _parse_grid(subject, axes)
    faults = subject.faults or FaultAxes((), {})
    setting_axes = [name for name in grid if name != PROTOCOL and name not in faults.grid]
    fault_points = {tuple(point.values()) for point in faults.points}

    def trial(**point: Any) -> Trial:
        built = subject.trial(**point)
        also_simulated = runtime is None and subject_of(built.protocol).simulated
        return msgspec.structs.replace(built, runtime="sim") if also_simulated else built

    def trial_for_seed(seed: int, **point: Any) -> Trial:
        return trial(seed=seed, **point)

    def is_cell(**point: Any) -> bool:
        protocol = point.get(PROTOCOL, protocols[0])
        applies = all(subject.applies(name, protocol) == (point[name] != UNUSED) for name in setting_axes)
        return applies and tuple(point[name] for name in faults.grid) in fault_points

    numeric = [name for name in setting_axes if any(isinstance(value, int | float) for value in grid[name])]
    typed_names = [families.typed(name.name) if isinstance(name, Family) else str(name) for name in names]
    if typed_names and scripts.named(typed_names[0]):
        typed_names.insert(0, "--protocol")
    typed_names += [word for text in variants for word in (FLAG, text)]
    titles = [subject_of(name).title(trial_options) for name in named]
    titles += labelled
    fixed = arguments(dict(trial_options))
    has_program = any(subject_of(each).takes_bin for each in distinct_protocols)
    sweep = Sweep(
        name="-".join(distinct_protocols),
        question=_question(titles, [name for name in setting_axes if len(set(grid[name]) - {UNUSED}) > 1], faults),
        grid=grid,
        trial=trial_for_seed if torture or any(SEED in each for each in trial_options.get("param", ())) else trial,
        where=is_cell if len(protocols) > 1 or faults.grid else None,
        seeds=SEEDS,
        live=LIVE,
        metric="p99_s",
        stated=[each.meaning for each in labelled.values()]
        + [_unequal(subject.unequal_conditions)] * bool(subject.unequal_conditions)
        + [sentence for name in numeric for sentence in subject.lower_end(name)]
        + subject.reach(axes)
        + subject.notes(grid)
        + [f"Every trial had the fault '{fault}'." for fault in faults.faults if faults.grid]
        + [programs.ALIKE] * (len(distinct_protocols) > 1 and has_program),
        command=shlex.join(
            ["bench", "sweep", *typed_names, *(f"{name}={text}" for name, text in axes.items()), *fixed]
        ),
        fixed=shlex.join([*(f"{name}=..." for name in sorted(axes)), *fixed]),
        conditions=(*faults.grid, *[PROTOCOL] * bool(subject.unequal_conditions)),
        variants=tuple(labelled),
    )
    if labelled:
        _check_distinct(subject, {name: values[0] for name, values in grid.items() if values[0] != MAX})
    if MAX in grid.get(RATE, ()):
        sweep = _for_capacity(sweep, {*axes, *trial_options}, replace(options, runtime=runtime))
    return sweep, replace(options, runtime=runtime)


def _unequal(options: Sequence[str]) -> str:
    differing = listed([axis_title(name) for name in options])
    return f"The variants differ in their {differing}, so they ran under different conditions."


def _check_distinct(subject: Subject, point: Mapping[str, Any]) -> None:
    """Refuse two labels for the same trial. A folder stores each trial once, so one cell would stay empty."""
    trials = {}
    for label in subject.protocols:
        with suppress(UsageError):  # the sweep reports this error later, with the name of the cell
            trials[label] = subject.trial(**{**point, PROTOCOL: label})
    for one, other in combinations(trials, 2):
        if trials[one] == trials[other]:
            raise UsageError(f"{one} and {other} have the same protocol and settings: leave one of them out")


def _for_capacity(sweep: Sweep, given: set[str], options: Options) -> Sweep:
    """Adapt the sweep to ``rate=max``. ``given`` holds the names of the axes and trial options that were given."""
    if len(sweep.grid[RATE]) > 1:
        raise UsageError("rate=max searches for the rate, so it takes no other values: write rate=max alone")
    for name in sorted(given & {"threads", "torture"}) + ["precision"] * (options.precision is not None):
        raise UsageError(f"--{name} does not apply to rate=max: leave it out")
    assert sweep.trial is not None
    timed = not given.isdisjoint(TIMED)
    return replace(sweep, trial=probing(sweep.trial, options.runtime or "ray", timed=timed), seeds=SEARCHES)


def _choose_runtime(options: Options, torture: bool) -> str | None:
    """Return ``ray`` by default, ``sim`` if the options ask for simulated trials, and None if they ask for both."""
    runtime = options.runtime
    if runtime is None and options.seeds == 0 and not options.live:
        raise UsageError("nothing to run with --seeds 0: give at least 1, or ask for live trials with --live")
    if runtime is None and (options.live == 0 or torture):
        runtime = "sim"
    if runtime is None and not (options.live and (options.seeds or options.precision)):
        runtime = "ray"
    if runtime == "sim" and options.live:
        raise UsageError(f"--live {options.live} does not apply to a sweep in the simulator: give --seeds")
    for name in ("precision", "service"):
        if runtime == "ray" and getattr(options, name) is not None:
            raise UsageError(f"--{name} applies only to simulated trials: give --runtime sim too")
    return runtime


def _parse_grid(subject: Subject, axes: Mapping[str, str]) -> dict[str, list[Any]]:
    """Parse the values of each axis. A protocol that lacks a parameter gets the value ``UNUSED`` on its axis."""
    protocols = subject.protocols
    compared = len(protocols) > 1 or subject.variants or not axes
    grid: dict[str, list[Any]] = {PROTOCOL: list(protocols)} if compared else {}
    for name, text in axes.items():
        if subject.faults is not None and subject.faults.has(name):
            stored = name if name in subject.faults.grid else f"{name}_s"
            grid[stored] = list(dict.fromkeys(point[stored] for point in subject.faults.points))
            continue
        texts = map(format_value, axis_preset(text)) if text.startswith("@") else split(text)
        grid[name] = [subject.value(name, each) for each in texts]
        if UNUSED in grid[name]:
            raise UsageError(f"{name}={text} has an empty value: remove the extra comma")
        if not all(subject.applies(name, protocol) for protocol in protocols):
            grid[name].append(UNUSED)
    return grid


def _question(protocols: Sequence[str], varied: Sequence[str], faults: FaultAxes) -> str:
    start = f"How do {listed(protocols)} compare" if len(protocols) > 1 else f"How does {protocols[0]} perform"
    if faults.grid:
        one = FAULT not in faults.grid and len(faults.faults) == 1
        start += f" under '{faults.faults[0]}'" if one else " under different faults"
        start += "," * bool(varied)
    return f"{start} by {listed([axis_title(name) for name in varied])}?" if varied else f"{start}?"
