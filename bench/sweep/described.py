"""From a description in :mod:`bench.spec` to the grid and the trials of a sweep."""

import functools
import shlex
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import combinations
from typing import TYPE_CHECKING, Any, Literal

import msgspec

from ..errors import UsageError, unknown_name
from ..faults.placeholders import FAULT, fills, placeholders
from ..results.grid import UNUSED, Build, axis_title
from ..spec import sentences
from ..spec.axes import PROTOCOL, axis_words, typed_axes
from ..spec.common_load import SAME_CLIENTS, beside_a_program
from ..spec.declaration import CONDITION
from ..spec.experiment import Experiment
from ..spec.fault_axes import FaultAxes
from ..spec.layers import Spec
from ..spec.resolving import trial_at
from ..spec.scalars import is_number
from ..spec.sparing import may_spare_invariants
from ..spec.structures import Fault
from ..spec.sweep_options import Options
from ..spec.trial_options import TrialOptions, flag, with_rivals
from ..spec.variants import FLAG
from ..subject import protocol_of, subject_of
from ..trial import ServiceTimes, Trial
from ..trial.capacity import MAX, RATE
from ..trial.watching import spot_checked
from ..units import listed
from . import scripts
from .capacity import SEARCHES
from .fields import check_takes_axes
from .probes import probing

if TYPE_CHECKING:
    from .api import Sweep

TIMED = ("duration", "warmup", "fault", "faults", "nemesis", "mutant")
"""If one of these is given, as an option or as an axis, the probes of ``rate=max`` have the full length of a trial."""


def settled(sweep: Sweep, given: Spec[Options]) -> tuple[Sweep, Options]:
    """Apply a command line, or a call in Python, to a sweep. Return the sweep to run, and its options.

    Raises:
        UsageError: an axis or an option is invalid, or does not apply to a script with its own trial function.
    """
    if sweep.spec is None:
        return _with_own_trials(sweep, given)
    spec = given.over(sweep.spec)
    built, runtime = built_from(spec)
    check_takes_axes(sweep, built["grid"])
    options = replace(spec.running, runtime=runtime, changes=given.words_in(spec))
    chosen = {*spec.options.named(), *built["grid"]}
    options = replace(options, adds_clients=chosen.isdisjoint(("clients", "client_regions")))
    if not options.script:  # the command that resumes it has to say all that it declares
        options = replace(options, want=options.want or sweep.want, show=(*sweep.show, *options.show))
    built |= {
        "name": sweep.name or built["name"],
        "question": sweep.question or built["question"],
        "where": _both(built["where"], sweep.where),
        "stated": (*built["stated"], *sweep.stated),
        "conditions": (*built["conditions"], *sweep.conditions),
        "choose": tuple(name for name in sweep.choose if name in built["grid"]),  # an option may have replaced an axis
    }
    sweep = replace(sweep, **built, spec=None)
    named = (options.want or sweep.want, *sweep.show, *options.show, sweep.metric)
    if sweep.has_shared_answer and may_spare_invariants(spec.options, named):
        sweep = replace(sweep, trial=_spot_checking(built["trial"]))
    return sweep, options


def _spot_checking(build: Build) -> Build:
    @functools.wraps(build)  # the grid is checked against its signature
    def trial(**point: Any) -> Trial:
        return spot_checked(build(**point))

    return trial


def settled_by(sweep: Sweep, options: Options) -> tuple[Sweep, Options]:
    """Like :func:`settled`, for the axes and faults in these options. Any sweep without a spec stays as it is."""
    if sweep.spec is None:
        return sweep, options
    faults = TrialOptions.read({FAULT: options.faults})
    return settled(sweep, Spec(replace(options, overrides=(), faults=()), (), faults, typed_axes(options.overrides)))


def _with_own_trials(sweep: Sweep, given: Spec[Options]) -> tuple[Sweep, Options]:
    """Only the script knows what its axes hold, so text stays text until its grid reads it."""
    for refused in (*map(flag, given.options.without([FAULT]).named()), *[FLAG] * bool(given.variants)):
        raise UsageError(
            f"{refused} does not apply to the sweep {sweep.name}, whose script makes the trials: "
            "its --help lists the axes that NAME=VALUE changes"
        )
    faults = tuple(map(Fault().show, given.options.fault))
    typed = {name: axis for name, axis in given.axes.items() if axis.is_typed}
    values = {name: axis.values() for name, axis in given.axes.items() if name not in typed}
    filled = placeholders([*(faults or sweep.faults), *map(str, values.get(FAULT, ()))])
    for name in values:
        if name not in (*sweep.grid, FAULT) and not fills(name, filled):
            raise unknown_name("axis", name, sweep.grid)
    replaced = {f"{name}_s" for name in values if name not in sweep.grid}  # the axis delay_s, by delay
    grid = {name: each for name, each in sweep.grid.items() if name not in replaced} | values
    return replace(sweep, grid=grid), replace(given.running, overrides=axis_words(typed), faults=faults)


def built_from(spec: Spec[Options]) -> tuple[dict[str, Any], Literal["sim", "ray"] | None]:
    """The fields of a sweep that follow from its spec, and its runtime, which is None for both.

    Raises:
        UsageError: a name, a value or an option is invalid.
    """
    names = (*map(protocol_of, spec.protocols), *(each.protocol for each in spec.variants))
    tortured = bool(spec.options.torture) and all(subject_of(each).on_actors for each in names)
    runtime = _runtime(spec.running, tortured or (spec.default_runtime == "sim" and not spec.running.live))
    # Where cells run in both, they are built for actors, which have no use for service times.
    for_all = replace(spec.options.without(() if runtime else ["service"]), runtime=runtime or "ray")
    experiment = Experiment(replace(spec, options=for_all), "sweep")
    faults = experiment.faults
    _check_variants(experiment)
    grid = _grid(experiment)
    chosen = [name for name in grid if name != PROTOCOL and name not in faults.grid]
    unequal = _unequal_conditions(experiment)
    typed = spec.names()
    if typed and scripts.named(typed[0]):
        typed.insert(0, "--protocol")
    fields: dict[str, Any] = {
        "name": "-".join([each.name for each in experiment.subjects] if spec.variants else experiment.protocols),
        "question": _question(experiment, [name for name in chosen if len(set(grid[name]) - {UNUSED}) > 1]),
        "grid": grid,
        "trial": _trial_function(experiment, runtime, spec.options.service),
        "where": _cells_only(experiment, chosen) if len(experiment.protocols) > 1 or faults.grid else None,
        "stated": _stated(experiment, grid, unequal),
        "command": shlex.join(["bench", "sweep", *typed, *spec.words()]),
        "fixed": shlex.join([*(f"{name}=..." for name in sorted(spec.axes)), *spec.options.words()]),
        "conditions": (*faults.grid, *[PROTOCOL] * bool(unequal)),
        "variants": tuple(experiment.variants),
    }
    if spec.variants:
        _check_distinct(experiment, {name: values[0] for name, values in grid.items() if values[0] != MAX})
    if MAX in grid.get(RATE, ()) and RATE not in faults.grid:
        fields |= {"trial": _probing(fields["trial"], experiment, grid[RATE]), "seeds": SEARCHES}
    return fields, runtime


def _runtime(options: Options, simulated: bool) -> Literal["sim", "ray"] | None:
    """Return ``ray`` by default, ``sim`` if the options ask for simulated trials, and None if they ask for both."""
    options.check_finalists()
    if options.finalists:  # with --runtime sim too, which then says where the whole grid runs
        return None
    runtime = options.runtime
    if runtime is None and options.seeds == 0 and not options.live:
        raise UsageError("nothing to run with --seeds 0: give at least 1, or ask for live trials with --live")
    if runtime is None and (options.live == 0 or simulated):
        runtime = "sim"
    if runtime is None and not (options.live and (options.seeds or options.precision)):
        runtime = "ray"
    if runtime == "sim" and options.live:
        raise UsageError(f"--live {options.live} does not apply to a sweep in the simulator: give --seeds")
    for name in ("precision", "service"):
        if runtime == "ray" and getattr(options, name) is not None:
            raise UsageError(f"--{name} applies only to simulated trials: give --runtime sim too")
    return runtime


def _grid(experiment: Experiment) -> dict[str, list[Any]]:
    """The labels of each axis. A protocol that lacks a parameter gets ``UNUSED`` on its axis."""
    protocols, vocabulary, faults = experiment.protocols, experiment.vocabulary, experiment.faults
    compared = len(protocols) > 1 or experiment.variants or not experiment.axes
    grid: dict[str, list[Any]] = {PROTOCOL: list(protocols)} if compared else {}
    for name, axis in experiment.axes.items():
        if faults.has(name):
            stored = name if name in faults.grid else f"{name}_s"
            grid[stored] = list(dict.fromkeys(point[stored] for point in faults.points))
        else:
            everywhere = all(vocabulary.applies(name, protocol) for protocol in protocols)
            grid[name] = vocabulary.labels(name, axis) + [UNUSED] * (not everywhere)
    return grid


def _trial_function(experiment: Experiment, runtime: str | None, service: object) -> Build:
    def trial(**point: Any) -> Trial:
        built = trial_at(experiment, point)
        if runtime is not None or not subject_of(built.protocol).simulated:
            return built
        times = built.service
        if isinstance(service, ServiceTimes):
            times = msgspec.structs.replace(service, **experiment.cell(point).values_for("service"))
        return msgspec.structs.replace(built, runtime="sim", service=times)

    def trial_for_seed(seed: int, **point: Any) -> Trial:
        return trial(seed=seed, **point)

    return trial_for_seed if experiment.draws_by_seed else trial


def _cells_only(experiment: Experiment, chosen: Sequence[str]) -> Callable[..., bool]:
    """Tells the cells from the combinations in which a protocol has a value for a parameter that it lacks."""
    faults = experiment.faults
    fault_points = {tuple(point.values()) for point in faults.points}

    def is_cell(**point: Any) -> bool:
        protocol = point.get(PROTOCOL, experiment.protocols[0])
        applies = all(experiment.vocabulary.applies(name, protocol) == (point[name] != UNUSED) for name in chosen)
        return applies and tuple(point[name] for name in faults.grid) in fault_points

    return is_cell


def _both(one: Callable[..., bool] | None, other: Callable[..., bool] | None) -> Callable[..., bool] | None:
    if one is None or other is None:
        return one or other
    return lambda **point: one(**point) and other(**point)


def _probing(trial: Build, experiment: Experiment, rates: Sequence[Any]) -> Build:
    """The trial function for ``rate=max``."""
    if len(rates) > 1:
        raise UsageError("rate=max searches for the rate, so it takes no other values: write rate=max alone")
    options, precision = experiment.vocabulary.options, experiment.spec.running.precision
    axes = (options[name].name if name in options else name for name in experiment.axes)
    given = {*experiment.options.given(), *axes}
    for name in sorted(given & {"threads", "torture"}) + ["precision"] * (precision is not None):
        raise UsageError(f"--{name} does not apply to rate=max: leave it out")
    return probing(trial, experiment.options.runtime or "ray", timed=not given.isdisjoint(TIMED))


# --- variants -------------------------------------------------------------------------------------------------------


def _check_variants(experiment: Experiment) -> None:
    """Raise :class:`UsageError` if a variant is invalid, or sets what an axis varies."""
    field = experiment.vocabulary.field
    for label, settings in experiment.settings.items():
        own = {field(name, label) for name in settings}
        for name in experiment.axes:
            if field(name, label) in own and not experiment.faults.has(name):
                raise UsageError(f"{name} is an axis, and the variant {label} sets it too: leave one of them out")


def _check_distinct(experiment: Experiment, point: Mapping[str, Any]) -> None:
    """Refuse two labels for the same trial. A folder stores each trial once, so one cell would stay empty."""
    trials = {}
    for label in experiment.protocols:
        with suppress(UsageError):  # the sweep reports this error later, with the name of the cell
            trials[label] = trial_at(experiment, {**point, PROTOCOL: label})
    for one, other in combinations(trials, 2):
        if trials[one] == trials[other]:
            raise UsageError(f"{one} and {other} have the same protocol and settings: leave one of them out")


def _unequal_conditions(experiment: Experiment) -> list[str]:
    """The conditions in which variants make the trials differ."""
    vocabulary = experiment.vocabulary
    given: dict[str, dict[str, Any]] = {}
    for label, settings in experiment.settings.items():
        for name, value in settings.items():
            if (option := vocabulary.options.get(name)) is not None and option.axis == CONDITION:
                given.setdefault(option.name, {})[label] = vocabulary.option_value(name, value)
    unequal = []
    for name, values in given.items():
        common = experiment.options.value_of(name)
        if _matters(experiment, name, {values.get(label, common) for label in experiment.protocols}):
            unequal.append(name)
    return unequal


def _matters(experiment: Experiment, option: str, values: set[Any]) -> bool:
    """Whether these values give different trials. One may be the default, which None stands for too."""
    if len(values) == 1:
        return False
    first = (experiment.subjects[0].name,)
    common = experiment.options.without(("param", FAULT, option))
    others = common.without(with_rivals([option]))
    layers = (common if value is None else others.with_value(option, value) for value in values)
    try:
        one, *rest = (trial_at(Experiment.single(first, each, "sweep"), {}) for each in layers)
    except UsageError:  # it makes sense only together with an axis or another setting
        return True
    return any(each != one for each in rest)


# --- in words -------------------------------------------------------------------------------------------------------


def _question(experiment: Experiment, varied: Sequence[str]) -> str:
    faults: FaultAxes = experiment.faults
    program = {"bin": experiment.options.bin}
    names = [each if each in experiment.variants else subject_of(each).title(program) for each in experiment.protocols]
    start = f"How do {listed(names)} compare" if len(names) > 1 else f"How does {names[0]} perform"
    if faults.grid:
        one = FAULT not in faults.grid and len(faults.faults) == 1
        start += f" under '{faults.faults[0]}'" if one else " under different faults"
        start += "," * bool(varied)
    return f"{start} by {listed([axis_title(name) for name in varied])}?" if varied else f"{start}?"


def _stated(experiment: Experiment, grid: Mapping[str, Sequence[Any]], unequal: Sequence[str]) -> list[str]:
    faults = experiment.faults
    said = [each.meaning for each in experiment.variants.values()]
    if unequal:
        differing = listed([axis_title(name) for name in unequal])
        said.append(f"The variants differ in their {differing}, so they ran under different conditions.")
    numeric = [name for name, labels in grid.items() if name not in faults.grid and any(map(is_number, labels))]
    said += [*sentences.lower_ends(experiment, numeric), *sentences.reach(experiment)]
    said += sentences.inputs(experiment, grid)
    said += [f"Every trial had the fault '{fault}'." for fault in faults.faults if faults.grid]
    return said + [SAME_CLIENTS] * beside_a_program(experiment)
