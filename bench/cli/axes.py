"""What a sweep or a study without a script can vary, and the trial at each point."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from protocols.family import Family
from protocols.parameters import PER_TRIAL

from ..errors import UsageError, unknown_name
from ..faults.placeholders import FAULT
from ..network.measured import file_of
from ..results.grid import UNUSED, listed
from ..results.grid import split as split
from ..results.ranges import check_stepless
from ..subject import subject_of
from ..sweep.faults import FaultAxes
from ..trial import Trial
from ..trial.capacity import MAX, RATE
from ..trial.leader_region import can_place_leader
from ..trial.params import Parameter, check_units, client_names, describe, format_value, parse_param, seed_names
from ..units import exact_duration, seconds
from . import programs, variants
from .alike import cell_trial
from .build import DURATION_WITH_FAULTS, NO_NEMESIS, RunOptions, duration_of
from .input_notes import input_notes
from .systems import DURATION, for_system, random_faults
from .trial_options import OPTIONS, converted, with_rivals
from .variants import Variant

PROTOCOL = "protocol"
"""The axis that compares several protocols or systems."""
TIMES = ("latency", "client_latency", "duration", "warmup", "clock_offset", "nemesis_interval", "nemesis_length")
"""As axes, these hold the text that was typed. With ``_s`` appended, they hold seconds."""
VARIED = (
    "nodes", "clients", "threads", "rate", "arrival", "workload", "keys", "distribution", "skew", "zipf", "value_bytes",
    "network", "loss", "duplication", "fifo", "bandwidth", "clock_drift_ppm", "link", "actor_nodes", "restart",
    "generators", "write_share", "conflict_share", "leader_region", "preload", "machine_per_server", "key_draw",
    "insert_share", "server_regions", "client_regions", "reliable", *TIMES,
)  # fmt: skip
"""The options of ``bench run`` that can be axes."""
FILES = ("network", "latency", "client_latency")
"""The options that may name a file of measurements."""
LOAD = "load."
"""Goes before an option whose name is also that of a parameter, as in ``load.keys``."""
SEED = "{seed}"
"""In ``--param``, it stands for the seed of each trial, as in ``token_seed={seed}``."""
RATIO = 2.0
"""The upper end of a range over its lower end, where the default does not give one."""


def assignments(texts: Sequence[str]) -> dict[str, str]:
    """Several ``NAME=VALUES``, by name.

    Raises:
        UsageError: one is malformed, or a name occurs twice.
    """
    found: dict[str, str] = {}
    for text in texts:
        name, _, values = (part.strip() for part in text.partition("="))
        name = name if programs.is_axis(name) else name.replace("-", "_")
        if not name or not values:
            raise UsageError(f"{text!r} is malformed: write NAME=VALUE,VALUE, as in nodes=3,5")
        if name in found:
            raise UsageError(f"{name} is given twice: write {name}={found[name]},{values}")
        found[name] = values
    return found


@dataclass(frozen=True)
class Subject:
    """Protocols or real systems, and what all of their trials have in common.

    Attributes:
        protocols: their names, or the labels of variants.
        options: those of ``bench run`` that were given, as in :class:`.build.RunOptions`.
        runtime: ``ray`` or ``sim``.
        faults: the axes that vary the faults, from :meth:`with_fault_axes`.
        variants: what each of those labels stands for.
    """

    protocols: tuple[str, ...]
    options: Mapping[str, Any] = field(default_factory=dict)
    runtime: str = "ray"
    faults: FaultAxes | None = None
    variants: Mapping[str, Variant] = field(default_factory=dict)

    @cached_property
    def names(self) -> dict[str, str]:
        """Each of ``protocols`` -> the name of the protocol that runs for it."""
        return {each: self.variants[each].protocol if each in self.variants else each for each in self.protocols}

    @cached_property
    def _families(self) -> dict[str, Family]:
        return {each: subject_of(name).family for each, name in self.names.items()}

    @cached_property
    def parameters(self) -> dict[str, dict[str, Parameter]]:
        """The name of each parameter -> the protocols that have it -> its description there."""
        found: dict[str, dict[str, Parameter]] = {}
        for protocol, family in self._families.items():
            for each in describe(family):
                found.setdefault(each.name, {})[protocol] = each
        return found

    @cached_property
    def aliases(self) -> dict[str, str]:
        """Each other name of a parameter -> its own."""
        return {alias: name for family in self._families.values() for alias, name in family.aliases.items()}

    @cached_property
    def varied(self) -> dict[str, str]:
        """The name of each axis that is no parameter -> the option that it sets."""
        names = {name: name for name in VARIED} | {f"{name}_s": name for name in TIMES}
        return {LOAD + name if name in self.parameters else name: option for name, option in names.items()}

    def with_fault_axes(self, axes: Mapping[str, str], flag: str = "") -> Subject:
        """This subject, whose faults are varied by those of these axes that are ``fault`` or fill a placeholder.

        Raises:
            UsageError: a placeholder or one of those axes is invalid.
        """
        return replace(self, faults=FaultAxes.among(axes, self.options.get("fault", ()), {}, flag))

    def _meaning(self, name: str) -> str:
        """The option or the parameter of that name, in words; empty if there is none."""
        if name in self.parameters:
            return f"the parameter {name} of {listed([*self.parameters[name]])}"
        return f"the option --{self.varied[name].replace('_', '-')}" if name in self.varied else ""

    def varies_faults(self, name: str) -> bool:
        """Whether an axis is ``fault`` or fills a placeholder."""
        return self.faults is not None and self.faults.has(name)

    def faults_at(self, point: Mapping[str, Any]) -> list[str]:
        """The scheduled faults of a cell, as ``--fault`` takes them."""
        return list(self.options.get("fault", ())) if self.faults is None else self.faults.at(point)

    def applies(self, name: str, protocol: str) -> bool:
        """Whether an axis means something to one of the protocols."""
        if programs.is_axis(name):
            return subject_of(self.names[protocol]).takes_bin
        if owners := [each for each, family in self._families.items() if name in client_names(family)]:
            return protocol in owners
        if name == "leader_region" and any(map(can_place_leader, self._families.values())):
            return can_place_leader(self._families[protocol])
        return name not in self.parameters or protocol in self.parameters[name]

    def value(self, name: str, text: str) -> Any:
        """One value of an axis. A single number for a parameter that is a range stands for its lower end.

        Raises:
            UsageError: there is no such axis, or this is not one of its values.
        """
        if programs.is_axis(name) and any(subject_of(each).takes_bin for each in self.names.values()):
            return programs.axis_value(name, text)
        if name in self.parameters:
            protocol = next(iter(self.parameters[name]))
            family = self._families[protocol]
            check_units(family, [f"{name}={text}"])
            if self.ratio(name, protocol) is not None and re.fullmatch(r"\d*\.?\d[\w-]*", text):
                return parse_param(family, f"{name}={text}..{text}")[1][0]
            try:
                value = parse_param(family, f"{name}={text}")[1]
            except UsageError:
                if self.ratio(name, protocol) is None:
                    check_stepless(name, text)
                raise
            return "none" if value is None else value  # pandas would take None for a missing value
        option = self._option(name)
        check_stepless(name, text)
        if option == RATE and text == MAX:
            return MAX
        if name.endswith("_s"):
            return seconds(duration_of(text, name))
        return converted(option, text)

    def _option(self, name: str) -> str:
        if name in self.varied:
            return self.varied[name]
        if name == PROTOCOL:
            raise UsageError("to compare protocols, name them one after the other, as in: raft paxos nodes=3,5")
        if name in (*OPTIONS, "runtime", "seed", "seeds"):
            flag = "seeds" if name == "seed" else name.replace("_", "-")
            raise UsageError(f"{name} cannot be varied: give it as the option --{flag}")
        if len(name) == 1:  # the error says which parameter has this letter in the paper
            parse_param(self._families[self.protocols[0]], f"{name}=")
        options = [each for each in self.varied if not each.endswith("_s")]
        known = [*self.parameters, *options, FAULT]
        raise unknown_name(f"parameter or option of {', '.join(self.protocols)}", name, known)

    @cached_property
    def _settings(self) -> dict[str, dict[str, Any]]:
        """The typed values that each variant sets."""
        found: dict[str, dict[str, Any]] = {}
        for label, variant in self.variants.items():
            try:
                alone = Subject((variant.protocol,))
                values = {name: alone._setting(name, text) for name, text in variant.settings.items()}
            except UsageError as error:
                raise UsageError(f"variant {label}: {error}") from None
            found[label] = {self._renamed(name, alone): value for name, value in values.items()}
        return found

    def _renamed(self, name: str, alone: Subject) -> str:
        """The name that an axis of one protocol has here, where another may have a parameter of the same name."""
        if name not in alone.varied:
            return name
        plain = name.removeprefix(LOAD)
        return LOAD + plain if plain in self.parameters else plain

    def _setting(self, name: str, text: str) -> Any:
        if name == FAULT or (name, text) == (RATE, MAX):
            shared = "faults" if name == FAULT else "search for the capacity"
            raise UsageError(f"all variants share the {shared}: give {name}={text} as an axis")
        return self.value(name, text)

    @cached_property
    def unequal_conditions(self) -> list[str]:
        """The options of the load and the network in which variants make the trials differ."""
        given: dict[str, dict[str, Any]] = {}
        for label, settings in self._settings.items():
            for name, value in settings.items():
                if name in self.varied and name not in variants.OPTIONS:
                    given.setdefault(self.varied[name], {})[label] = _as_option(name, value)
        return [
            option
            for option, values in given.items()
            if self._matters(option, {values.get(each, self.options.get(option)) for each in self.protocols})
        ]

    def _matters(self, option: str, values: set[Any]) -> bool:
        """Whether these values give different trials. Two may be spellings of the same, or of the default (None)."""
        if len(values) == 1:
            return False
        protocol = self.names[self.protocols[0]]
        common = {name: value for name, value in self.options.items() if name not in ("param", FAULT, option)}
        others = {name: value for name, value in common.items() if name not in with_rivals([option])}
        options = (common if value is None else others | {option: value} for value in values)
        try:
            first, *rest = (Subject((protocol,), each, self.runtime).trial() for each in options)
        except UsageError:  # it makes sense only together with an axis or another setting
            return True
        return any(each != first for each in rest)

    def check_variants(self, axes: Iterable[str]) -> None:
        """Raise :class:`UsageError` if a variant is invalid, or sets what an axis varies."""
        for label, settings in self._settings.items():
            own = {self._field(name, label) for name in settings}
            for name in axes:
                if self._field(name, label) in own and not self.varies_faults(name):
                    raise UsageError(f"{name} is an axis, and the variant {label} sets it too: leave one of them out")

    def _field(self, name: str, protocol: str) -> str:
        """The parameter of which this name may be an alias, or the flag of the option that it sets."""
        if name in self.varied:
            return OPTIONS[self.varied[name]].opts[0]
        return self._families[protocol].aliases.get(name, name)

    def ratio(self, name: str, protocol: str) -> float | None:
        """The upper end over the lower end in the default of a parameter that is a range; None for any other name."""
        parameter = self.parameters.get(name, {}).get(protocol)
        if parameter is None or not parameter.type.startswith("a range"):
            return None
        low, dots, high = parameter.default.partition("..")
        return float(high) / float(low) if dots and float(low) > 0 else RATIO

    def lower_end(self, name: str) -> list[str]:
        """Sentences that say what a single number means for this axis; none unless it is a range."""
        return [
            f"For {protocol}, {name} is a range. The value shown is its lower end, and the upper end is "
            f"{'twice' if ratio == 2 else f'{ratio:.3g} times'} as high."
            for protocol in self.protocols
            if (ratio := self.ratio(name, protocol)) is not None
        ]

    def reach(self, axes: Iterable[str]) -> list[str]:
        """A sentence for each parameter, among ``--param`` and these axes, that only some of the protocols have.

        There is also one for each placeholder that has the name of a parameter or an option.
        """
        filled = filter(self._meaning, self.faults.grid if self.faults else ())
        said = [f"The axis {name} only fills a placeholder. It does not set {self._meaning(name)}." for name in filled]
        axes = [name for name in axes if not self.varies_faults(name)]
        for name in (*(text.partition("=")[0].strip() for text in self.options.get("param", ())), *axes):
            reached = [protocol for protocol in self.protocols if self.applies(name, protocol)]
            if name in self.parameters and (others := [each for each in self.protocols if each not in reached]):
                said.append(f"{name} reaches only {listed(reached)}. It is no parameter of {listed(others)}.")
        return said

    def notes(self, grid: Mapping[str, Sequence[Any]]) -> list[str]:
        """Sentences about the workloads and the files of latencies, among the options and these axes."""
        axes = [name for name in grid if name in self.varied and not self.varies_faults(name)]
        values = {self.varied[name]: list(grid[name]) for name in axes}
        for name, value in (each for settings in self._settings.values() for each in settings.items()):
            if name in self.varied:
                values.setdefault(self.varied[name], []).append(value)
        return input_notes(self.options, values)

    def trial(self, /, **point: Any) -> Trial:
        """The trial of the cell with these values (see :mod:`.alike`). ``protocol`` and ``seed`` may be among them.

        Raises:
            UsageError: it is invalid.
        """
        protocol = point.pop(PROTOCOL, self.protocols[0])
        given = {**self.options, "seed": point.pop("seed", None), "runtime": self.runtime}
        settings = self._settings.get(protocol, {})
        own = {self._field(name, protocol) for name in settings}  # these replace what is given for all trials
        params = [
            self._with_seed(text, protocol, given["seed"])
            for text in given.pop("param", ())
            if self.applies(name := text.partition("=")[0].strip(), protocol) and self._field(name, protocol) not in own
        ]
        replaced = with_rivals(self.varied[name] for name in settings if name in self.varied)
        given = {name: value for name, value in given.items() if name not in replaced}
        varied = {name: value for name, value in point.items() if not self.varies_faults(name)}
        for name, value in (settings | varied).items():
            if value == UNUSED or not self.applies(name, protocol):
                continue
            if programs.is_axis(name):
                given = programs.with_axis(given, name, value)
            elif name in self.parameters:
                params.append(f"{name}={_typed(name, self._widened(name, protocol, value))}")
            elif (option := self._option(name)) in given:
                raise UsageError(f"{option} is given twice: leave out the axis or the option {OPTIONS[option].opts[0]}")
            else:
                given[option] = _as_option(name, value)
        if not given.get("torture"):  # that draws its own parameters
            params += self._own_draws(protocol, params)
        if any(self.varied.get(name) in FILES for name in self._differing(varied)) and not any(
            file_of(given.get(name) or "") for name in FILES
        ):
            given.pop("trace_order", None)  # it is meant for the cells that have a file
        given = self._with_faults(given, point)
        options = RunOptions(protocol=self.names[protocol], param=tuple(params), **given)
        return self._build(vars(options), self._sizes_differ(varied))

    def _differing(self, axes: Iterable[str]) -> list[str]:
        """These axes, and all that the variants set."""
        return [*axes, *(name for settings in self._settings.values() for name in settings)]

    def _sizes_differ(self, axes: Iterable[str]) -> bool:
        """Whether the cells may differ in their servers: by an axis, a variant, or the default of a real system."""
        if any(self.varied.get(name) in ("nodes", "server_regions") for name in self._differing(axes)):
            return True
        return "nodes" not in self.options and len({subject_of(each).default_nodes for each in self.names.values()}) > 1

    def _with_seed(self, text: str, protocol: str, seed: int | None) -> str:
        """A ``--param`` with the seed filled in. A study builds its trials without one, and sets it afterwards."""
        if seed is None and text in [f"{name}={SEED}" for name in seed_names(self._families[protocol])]:
            return text.replace(SEED, PER_TRIAL)
        return text.replace(SEED, str(seed or 1))

    def _own_draws(self, protocol: str, params: Sequence[str]) -> list[str]:
        """The parameters that give each trial its own ring, unless one is given. Trials would else repeat one draw."""
        named = {self._field(text.partition("=")[0].strip(), protocol) for text in params}
        return [f"{name}={PER_TRIAL}" for name in seed_names(self._families[protocol]) if name not in named]

    def _with_faults(self, given: dict[str, Any], point: Mapping[str, Any]) -> dict[str, Any]:
        """The options with the faults of a cell. A cell without any differs from the others in nothing else."""
        if self.faults is None or not self.faults.grid:
            return given
        alike: dict[str, Any] = {}
        if not any(subject_of(each).real for each in self.names.values()):
            alike["duration"] = exact_duration(DURATION_WITH_FAULTS[self.runtime])
        if given.get("mutant"):
            alike["nemesis"] = NO_NEMESIS
        return alike | given | {"fault": tuple(self.faults.at(point))}

    def _widened(self, name: str, protocol: str, value: Any) -> Any:
        ratio = self.ratio(name, protocol)
        if ratio is None or not isinstance(value, int | float):
            return value
        return value, type(value)(value * ratio)

    def _build(self, given: dict[str, Any], sizes_differ: bool) -> Trial:
        names = tuple(dict.fromkeys(self.names.values()))
        real = [name for name in names if subject_of(name).real]
        if real and self.runtime != "ray":
            raise UsageError(f"{real[0]} is a real server, which cannot be simulated: use --runtime ray")
        if any(subject_of(each).takes_bin for each in names) and len(names) > 1:
            given = programs.beside(given | {"nemesis": programs.random_faults(given["nemesis"])}, names)
        if real:  # protocols beside them get the same random faults and the same length of load
            given = given | {"nemesis": random_faults(given["nemesis"], real)}
            if given["protocol"] in real:
                given = for_system(given)
            if not given["torture"]:
                given["duration"] = given["duration"] or DURATION
        return cell_trial(RunOptions(**given), names, sizes_differ=sizes_differ)


def _as_option(name: str, value: Any) -> Any:
    """The value of an axis as its option takes it."""
    return _typed(name, value) if name.endswith("_s") else value


def _typed(name: str, value: Any) -> str:
    """A value as text. Seconds get their unit, without which a large number would be questioned."""
    if isinstance(value, tuple):
        return "..".join(_typed(name, each) for each in value)
    if name.endswith("_s") and isinstance(value, float) and value > 0:
        return f"{value:.9f}s"
    return format_value(value)
