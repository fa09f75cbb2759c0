"""From the options of ``bench run`` to a trial; :mod:`.command` is the way back."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, fields
from functools import partial
from pathlib import Path
from typing import Any, Literal

import msgspec

from protocols.family import Family

from .. import plugins
from ..errors import UsageError, unknown_name
from ..faults.nemesis import check_kinds
from ..faults.presets import schedule
from ..faults.repeats import parse_faults
from ..faults.spec import AnyFault, Nemesis
from ..network.latency import Latency, parse_latency
from ..network.measured import file_of, is_file, logged_network, network_of, read_latency
from ..network.spec import Network
from ..network.stretches import WORST, from_worst
from ..network.telling import shortest_round_trip
from ..run import prepare
from ..runtime.calibration import check_service, kept
from ..subject import subject_of
from ..trial import ServiceTimes, Trial, check_duration, check_nodes
from ..trial.clockbound import sparing_clocks
from ..trial.durations import durations
from ..trial.extremes import parse_extremes
from ..trial.harness import Link
from ..trial.leader_region import check_leader_region
from ..trial.mutation import find_mutant
from ..trial.params import build_configs, check_units, parse_params
from ..trial.programs import server_names
from ..trial.torture import torture
from ..units import NS_PER, check_seconds, exact_duration, parse_duration, rounded_duration
from ..workload.loads import REGISTER, check_preload, kind_of, other_mixes, served, with_functions
from ..workload.maelstrom import LIN_KV
from ..workload.plugged import plugged_workload
from ..workload.presets import PRESETS
from ..workload.registry import kind_named
from ..workload.shares import mix_of_writes, with_conflicts
from ..workload.spec import FUNCTIONS, PLAIN, SKEWED, Workload
from . import programs
from .regions import server_count, with_regions
from .tour import toured
from .workload_file import expanded

DURATION = {"sim": NS_PER["s"], "ray": 10 * NS_PER["s"]}
"""ns of load where nothing is said: enough for the percentiles, and back at the prompt soon."""
DURATION_WITH_FAULTS = {"sim": 5 * NS_PER["s"], "ray": 10 * NS_PER["s"]}
RUNTIMES = ("ray", "sim")
LINKS: tuple[Link, ...] = ("packets", "proxy", "ray", "tcp")
RESTARTS = ("ray", "supervisor")
LIVE_ONLY = ("actor_nodes", "generators", "spans", "record_mb", "machine_per_server")
SIMULATED_ONLY = ("clock_offset", "clock_drift_ppm", "invariants", "codec")
REPLACED = {"write_share": ("workload", "mix"), "conflict_share": ("keys", "distribution", "skew", "zipf")}
"""The options that each share would contradict."""
GENERAL = "general"
"""What ``--nemesis`` without kinds means."""
NO_NEMESIS = "none"
"""For a mutant without faults, which otherwise gets the nemesis."""
SHAPED_BY_SEED = (
    "protocol", "runtime", "nodes", "duration", "seed", "param", "mutant", "check_budget", "torture", "extremes",
)  # fmt: skip
"""The options that ``--torture`` leaves to the user; the seed draws the rest."""


@dataclass(frozen=True, kw_only=True)
class RunOptions:
    """The options of ``bench run`` as typed, except that numbers are numbers; None or empty where not given."""

    protocol: str
    runtime: str = "sim"
    nodes: int | None = None
    clients: int | None = None
    threads: int | None = None
    duration: str | None = None
    warmup: str | None = None
    liveness: str | None = None
    rate: float | None = None
    arrival: str | None = None
    workload: str | None = None
    mix: str | None = None
    keys: int | None = None
    distribution: str | None = None
    skew: float | None = None
    zipf: float | None = None
    value_bytes: int | None = None
    network: str | None = None
    latency: str | None = None
    client_latency: str | None = None
    trace_order: str | None = None
    loss: float | None = None
    duplication: float | None = None
    fifo: bool = False
    bandwidth: float | None = None
    fault: tuple[str, ...] = ()
    faults: tuple[str, ...] = ()
    nemesis: str | None = None
    nemesis_interval: str | None = None
    nemesis_length: str | None = None
    seed: int | None = None
    param: tuple[str, ...] = ()
    mutant: str | None = None
    clock_offset: str | None = None
    clock_drift_ppm: float | None = None
    invariants: bool = True
    codec: bool = False
    actor_nodes: int | None = None
    link: str | None = None
    restart: str | None = None
    generators: int | None = None
    service: str | None = None
    check_budget: float | None = None
    torture: bool = False
    spans: bool = False
    extremes: str | None = None
    bin: str | None = None
    args: str | None = None
    env: tuple[str, ...] = ()
    files: tuple[str, ...] = ()
    write_share: float | None = None
    conflict_share: float | None = None
    leader_region: str | None = None
    record_mb: float | None = None
    log_mb: float | None = None
    preload: bool | None = None
    machine_per_server: bool = False
    key_draw: str | None = None
    insert_share: float | None = None
    server_regions: str | None = None
    client_regions: str | None = None
    reliable: bool | None = None


def duration_of(text: str, what: str) -> int:
    """``10`` (seconds) or ``500ms``, as ns.

    Raises:
        UsageError: neither, or negative.
    """
    try:
        return parse_duration(text if text.strip()[-1:].isalpha() else f"{text}s", what)
    except (UsageError, OverflowError):
        allowed = "write seconds or a unit, as in 10 or 500ms (us, ms, s, min, h)"
        raise UsageError(f"{what} {text!r} is not a duration: {allowed}") from None


def _given(**values: Any) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value is not None}


def parse_mix(text: str, known: Collection[str] | None = FUNCTIONS) -> tuple[tuple[str, float], ...]:
    """``read=0.9,write=0.1``.

    Args:
        text: as typed.
        known: functions; None: whatever has a name.

    Raises:
        UsageError: malformed, or not a function; the sum is the workload's to check.
    """
    mix = []
    for part in text.split(","):
        name, _, share = (piece.strip() for piece in part.partition("="))
        if known is not None and name not in known:
            raise unknown_name("function", name, known)
        try:
            mix.append((name, float(share)))
        except ValueError:
            raise UsageError(f"mix {text!r} is malformed: write for example read=0.9,write=0.1") from None
        if name in [other for other, _ in mix[:-1]]:
            raise UsageError(f"mix {text!r} names {name} twice")
    return tuple(mix)


def _nodes(options: RunOptions) -> int:
    """Checked first: names are made from it."""
    nodes = Trial(protocol=options.protocol).nodes if options.nodes is None else options.nodes
    check_nodes(nodes)
    return nodes


def _named(name: str, family: Family) -> Workload:
    """The workload of that name.

    Raises:
        UsageError: there is none.
    """
    if subject_of(family.name).takes_bin and name not in PRESETS:
        return programs.workload_named(name)
    if name in PRESETS:
        return Workload(mix=PRESETS[name], kind="" if family.kind == REGISTER else REGISTER)
    others = other_mixes()
    if name in others:
        kind, mix = others[name]
        return Workload(kind=kind.name, functions=mix)
    found = plugged_workload(name)
    if found is None:
        raise unknown_name("workload", name, (*PRESETS, *others, *plugins.names("workloads")))
    return found


def _check_shares(options: RunOptions) -> None:
    for share, replaced in REPLACED.items():
        for name in replaced if getattr(options, share) is not None else ():
            # A program's workload lin-kv says which requests it understands, and not how often they come.
            if getattr(options, name) is not None and (name, options.workload) != ("workload", LIN_KV):
                chosen = "the mix of operations" if share == "write_share" else "the keys"
                raise UsageError(f"--{share.replace('_', '-')} already chooses {chosen}: give it or --{name}, not both")


def _workload(options: RunOptions, family: Family) -> Workload:
    _check_shares(options)
    if options.workload is not None and options.mix is not None:
        raise UsageError("give --workload or --mix, not both")
    if options.zipf is not None and (options.distribution is not None or options.skew is not None):
        raise UsageError("--zipf SKEW stands for --distribution zipfian --skew SKEW: give one or the other")
    if options.arrival is not None and options.rate is None:
        raise UsageError("--arrival applies only to an open loop: give --rate too")
    usual = Workload()
    if options.workload is not None:
        usual = _named(options.workload, family)
    elif options.mix is not None:
        usual = with_functions(usual, parse_mix(options.mix, None))
    if options.write_share is not None:
        usual = with_functions(usual, mix_of_writes(options.write_share))
    mix = None
    mix_given = any(each is not None for each in (options.workload, options.mix, options.write_share))
    if kind_of(usual, family).name == REGISTER and mix_given:
        mix, known = usual.mix, served(kind_named(REGISTER), family)
        missing = [function for function, share in mix if share > 0 and function not in known]
        if missing:
            offered = ", ".join(known) or "nothing"
            raise UsageError(f"the clients of {family.name} offer {offered}, not {missing[0]}")
    distribution = "zipfian" if options.zipf is not None else options.distribution
    if options.workload == "ycsb-d" and distribution is None:
        distribution = "latest"
    workload = msgspec.structs.replace(
        usual,
        **_given(
            clients=options.clients,
            threads=options.threads,
            rate=options.rate,
            arrival=options.arrival,
            keys=options.keys,
            distribution=distribution,
            skew=options.skew if options.zipf is None else options.zipf,
            mix=mix,
            value_bytes=options.value_bytes,
            preload=None if options.preload is None else options.preload or msgspec.UNSET,
            key_draw=msgspec.UNSET if options.key_draw == PLAIN else options.key_draw,
            insert_share=None if options.insert_share is None else options.insert_share or msgspec.UNSET,
        ),
    )
    workload.validate()
    check_preload(workload, family)
    if options.conflict_share is not None:
        workload = with_conflicts(workload, options.conflict_share)
        kind_of(workload, family)  # refuses all but registers
    if options.skew is not None and workload.distribution not in SKEWED:
        raise UsageError(
            f"--skew {options.skew:g} does not apply to keys that are {workload.distribution}: "
            "give --distribution zipfian or latest too"
        )
    return workload


def _latency(text: str | None, options: RunOptions) -> Latency | None:
    """The latency that a text says or a file has; a loss that was asked for counts, not the measured one."""
    if text is None or not is_file(text):
        return None if text is None else parse_latency(text)
    found = read_latency(Path(text), options.trace_order or "time")
    return found if options.loss is None else msgspec.structs.replace(found, loss=0.0)


def _network(options: RunOptions) -> Network:
    named = Network()
    if options.network is not None:
        named = network_of(options.network, options.trace_order or "time")
    if options.network is not None and options.latency is not None:
        raise UsageError("--network already sets the latency: give it or --latency, not both")
    given = (options.latency, options.client_latency, options.network)
    if options.trace_order is not None and not any(text is not None and file_of(text) for text in given):
        raise UsageError(
            "--trace-order applies only to a measured trace: give --latency FILE or --client-latency FILE too"
        )
    logged = None if options.latency is None else logged_network(options.latency, options.trace_order or "time")
    named = logged or named
    if options.loss is not None and named.regions is not None:
        named = msgspec.structs.replace(named, regions=named.regions.without_loss())
    network = msgspec.structs.replace(
        named,
        **_given(
            latency=None if logged else _latency(options.latency, options),
            client_latency=_latency(options.client_latency, options),
            loss=options.loss,
            duplication=options.duplication,
            fifo=options.fifo or None,
            reliable=options.reliable,
            bandwidth=options.bandwidth,
        ),
    )
    network.validate()
    return network


def _faults(options: RunOptions, family: Family, duration: int) -> tuple[AnyFault, ...]:
    servers = server_names(Trial(protocol=options.protocol, nodes=_nodes(options)))
    faults = list(parse_faults(options.fault, duration))
    for name in options.faults:
        if " at " in name:
            raise UsageError(f"--faults takes a failure model, such as crash: for one fault, write --fault {name!r}")
        faults += schedule(name, duration, servers, family, options.runtime)
    return tuple(faults)


def _nemesis(options: RunOptions, family: Family, default: Nemesis | None) -> Nemesis | None:
    if options.nemesis is None:
        if options.nemesis_interval is not None or options.nemesis_length is not None:
            raise UsageError("--nemesis-interval and --nemesis-length need --nemesis")
        return default
    if options.nemesis == NO_NEMESIS:
        return None
    named = "" if options.nemesis == GENERAL else options.nemesis
    kinds = tuple(kind.strip() for kind in named.split(",") if kind.strip())
    check_kinds(kinds, options.runtime)
    for kind in kinds:
        # What a program excludes cannot be scheduled either.
        if kind in family.excludes and not subject_of(family.name).takes_bin:
            raise UsageError(f"--nemesis {kind}: {family.name} excludes it (Family.excludes); schedule it with --fault")
    for name, text in (("interval", options.nemesis_interval), ("length", options.nemesis_length)):
        check_seconds(f"--nemesis-{name}", text or "", getattr(Nemesis(), name) / 1e9)
    nemesis = Nemesis(
        kinds=kinds,
        **_given(
            interval=options.nemesis_interval and duration_of(options.nemesis_interval, "--nemesis-interval"),
            length=options.nemesis_length and duration_of(options.nemesis_length, "--nemesis-length"),
        ),
    )
    for name in ("interval", "length"):
        if getattr(nemesis, name) < NS_PER["ms"]:
            raise UsageError(f"--nemesis-{name} {exact_duration(getattr(nemesis, name))} is out of range: at least 1ms")
    return nemesis


def build_trial(options: RunOptions) -> Trial:
    """The trial that the options describe, checked as far as it can be without running it.

    A mutant without faults gets the nemesis, for without faults most mistakes do not show.

    Raises:
        UsageError: with one sentence for the first option that is wrong.
    """
    if options.torture and subject_of(options.protocol).real:
        return _tour(options)
    if not options.torture:
        options = RunOptions(**expanded(vars(options)) | {"nodes": server_count(options.nodes, options.server_regions)})
    options = programs.completed(options)
    family = subject_of(options.protocol, options.mutant).family
    check_units(family, options.param)
    if options.torture:
        return _torture(options, family)
    if options.extremes is not None:
        raise UsageError(f"--extremes {options.extremes} needs --torture")
    if options.runtime not in RUNTIMES:
        raise unknown_name("runtime", options.runtime, RUNTIMES)
    runtime: Literal["sim", "ray"] = "ray" if options.runtime == "ray" else "sim"
    _check_world(options)
    nodes = _nodes(options)
    calm = not (options.fault or options.faults) and options.nemesis is None and options.mutant is None
    usual = (DURATION if calm else DURATION_WITH_FAULTS)[runtime]
    duration = usual if options.duration is None else duration_of(options.duration, "--duration")
    check_duration(duration)  # before faults are drawn for all of it
    workload, network = _workload(options, family), _network(options)
    faults = _faults(options, family, duration)
    bare_mutant = options.mutant is not None and not faults
    params = parse_params(family, options.param)
    trial = Trial(
        protocol=options.protocol,
        runtime=runtime,
        nodes=nodes,
        params=params,
        mutant=options.mutant,
        duration=duration,
        network=network,
        workload=workload,
        faults=faults,
        nemesis=_nemesis(options, family, Nemesis() if bare_mutant else None),
        invariants=options.invariants,
        codec=options.codec,
        trace=options.spans,
        **_given(
            seed=options.seed,
            warmup=options.warmup and duration_of(options.warmup, "--warmup"),
            liveness=options.liveness and duration_of(options.liveness, "--liveness"),
            clock_offset=options.clock_offset and duration_of(options.clock_offset, "--clock-offset"),
            clock_drift_ppm=options.clock_drift_ppm,
            actor_nodes=options.actor_nodes,
            link=_link(options),
            restart=_restart(options),
            generators=options.generators,
            service=_service(options),
            check_budget_s=options.check_budget,
            leader_region=options.leader_region,
            record_mb=options.record_mb,
            log_mb=options.log_mb,
            machine_per_server=options.machine_per_server or None,
        ),
    )
    trial = with_regions(trial, options.server_regions, options.client_regions)
    check_leader_region(trial, family)
    if faults:
        subject_of(trial.protocol, trial.mutant).check_schedule(trial, faults, remedy="raise --duration")
    if options.liveness and trial.derives_liveness:
        trial = msgspec.structs.replace(trial, default_liveness=None)
    trial.validate()
    if options.trace_order == WORST:
        trial = msgspec.structs.replace(trial, network=from_worst(trial.network, trial.warmup, trial.duration))
    _check_rest(trial)
    if options.mutant is not None:
        params = {**find_mutant(family, options.mutant).params, **params}
    build_configs(family, params, trial.nodes)
    _check_reach(trial, family, params)
    if subject_of(trial.protocol).takes_bin:
        trial = programs.with_timeout(trial)
        prepare(trial)
    return sparing_clocks(trial, family)


def _link(options: RunOptions) -> Link | None:
    if options.link is None:
        return None
    if options.link not in LINKS:
        raise unknown_name("link", options.link, LINKS)
    if options.runtime != "ray":
        raise UsageError("--link applies only to live trials: give --runtime ray too")
    return next(link for link in LINKS if link == options.link)


def _restart(options: RunOptions) -> Literal["supervisor", "ray"] | None:
    if options.restart is None:
        return None
    if options.restart not in RESTARTS:
        raise unknown_name("restart", options.restart, RESTARTS)
    if options.runtime != "ray":
        raise UsageError("--restart applies only to live trials: give --runtime ray too")
    return "ray" if options.restart == "ray" else "supervisor"


def _service(options: RunOptions) -> ServiceTimes | None:
    if options.service is None:
        return None
    check_service(options.service)
    if options.runtime != "sim":
        raise UsageError(f"--service applies only to simulated trials: leave it out, or --runtime {options.runtime}")
    return kept().apply(ServiceTimes()) if options.service == "calibrated" else None


def _tour(options: RunOptions) -> Trial:
    """The trial of the tour that the seed draws for a real system."""
    family = subject_of(options.protocol, options.mutant).family
    check_units(family, options.param)
    duration = duration_of(options.duration, "--duration") if options.duration else None
    ordinary, tour = toured(options, family, _nodes(options), duration)
    return msgspec.structs.replace(build_trial(ordinary), tour=tour)


def _torture(options: RunOptions, family: Family) -> Trial:
    """The trial of the full nemesis that the seed draws."""
    if options.runtime != "sim":
        raise UsageError(f"--torture exists in the simulator only, not in --runtime {options.runtime}")
    for field in fields(options):
        if field.name not in SHAPED_BY_SEED and getattr(options, field.name) != field.default:
            flag = "no-" * (field.default is True) + field.name.replace("_", "-")
            raise UsageError(f"--torture draws everything from the seed: leave --{flag} out")
    if options.nodes is not None:
        _nodes(options)
    if options.duration:
        check_duration(duration_of(options.duration, "--duration"))
    draw = partial(
        torture,
        options.protocol,
        1 if options.seed is None else options.seed,
        options.mutant,
        extremes=None if options.extremes is None else parse_extremes(options.extremes),
        **_given(
            nodes=options.nodes,
            duration=options.duration and duration_of(options.duration, "--duration"),
            check_budget_s=options.check_budget,
        ),
    )
    trial = draw()
    if options.param:
        trial = draw(params={**trial.params, **parse_params(family, options.param)})
    trial.validate()
    _check_rest(trial)
    build_configs(family, trial.params, trial.nodes)
    return trial


def _check_world(options: RunOptions) -> None:
    """Refuse what would do nothing in this world: who asks for it believes that it does something."""
    others = LIVE_ONLY if options.runtime == "sim" else SIMULATED_ONLY
    for field in fields(options):
        if field.name in others and getattr(options, field.name) != field.default:
            name = field.name.replace("_", "-")
            if options.runtime == "sim":
                raise UsageError(f"--{name} applies only to live trials: give --runtime ray too")
            raise UsageError(
                f"--{'no-' if name == 'invariants' else ''}{name} applies only to simulated trials: leave it out"
            )


def _check_reach(trial: Trial, family: Family, params: dict[str, Any]) -> None:
    """Refuse a network on which nobody can be served in time: the verdict would blame the protocol for it."""
    trip = shortest_round_trip(trial.network)
    # Who has raised a timeout as well means a slow network, and gets the time that it needs.
    raised = any(each.given and each.counted for each in durations(trial, family, params))
    if 0 < trial.liveness <= trip and not (raised and trial.derives_liveness):
        raise UsageError(
            f"round trips take {rounded_duration(trip / 1e9)}, and clients have to be served within --liveness "
            f"({exact_duration(trial.liveness)}): did you mean ms, not s? Otherwise raise --liveness"
        )


def _check_rest(trial: Trial) -> None:
    """What ``Trial.validate`` leaves to whoever makes a trial by hand."""
    if trial.check_budget_s <= 0:
        raise UsageError(f"--check-budget {trial.check_budget_s:g} is out of range: seconds, above 0")
    if trial.actor_nodes < 0:
        raise UsageError(f"--actor-nodes {trial.actor_nodes} is out of range: 1 or more, or 0 to choose")
    if not 0 <= trial.clock_drift_ppm < 1e6:
        raise UsageError(f"--clock-drift-ppm {trial.clock_drift_ppm:g} is out of range: 0 to below 1000000")
