"""From a trial back to the command that runs it."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Mapping
from typing import Any

import msgspec

from ..bundle import families
from ..faults.repeats import format_faults
from ..faults.spec import Nemesis
from ..faults.values import format_latency
from ..network.latency import Constant
from ..network.measured import file_of
from ..network.placement import in_turn
from ..network.presets import NETWORKS
from ..network.spec import Network
from ..subject import subject_of
from ..trial import Trial
from ..trial.extremes import NONE
from ..trial.params import format_value
from ..trial.timing import timing_of
from ..trial.torture import torture
from ..units import exact_duration, seconds
from ..workload.loads import REGISTER, other_mixes
from ..workload.maelstrom import PREFIX
from ..workload.spec import SKEWED, YCSB, Workload
from . import programs
from .build import GENERAL, NO_NEMESIS, RunOptions, duration_of
from .regions import region_arguments


def same_trial(one: Trial, other: Trial) -> bool:
    """Whether both are the same run; a trial read from a file has lists where the original had tuples."""
    return msgspec.json.encode(one, order="deterministic") == msgspec.json.encode(other, order="deterministic")


def _duration_text(ns: int) -> str:
    """Seconds where they are exact, as people type them."""
    text = repr(seconds(ns)).removesuffix(".0")
    return text if "e" not in text and duration_of(text, "") == ns else exact_duration(ns)


def _typed(name: str, value: Any) -> str:
    """A parameter's value, with units where bare numbers might be asked for them."""
    text = format_value(value)
    if not name.endswith("_s"):
        return text
    return "".join(re.sub(r"^\d{2,}(\.\d+)?$", r"\g<0>s", part) for part in re.split(r"(\.\.|,)", text))


def param_options(params: Mapping[str, Any]) -> str:
    """Parameters as they are typed."""
    return " ".join(f"--param {shlex.quote(f'{name}={_typed(name, value)}')}" for name, value in params.items())


def _files(typed: RunOptions | None) -> dict[str, str]:
    """The options that named files of measurements, as they were typed."""
    if typed is None:
        return {}
    given = {"network": typed.network, "latency": typed.latency, "client-latency": typed.client_latency}
    known = typed.network is not None and typed.network.partition(":")[0] in NETWORKS
    return {
        name: text
        for name, text in given.items()
        if text is not None and file_of(text) and not (known and name == "network")
    }


def _arguments(trial: Trial, typed: RunOptions | None) -> Iterable[str]:
    """Every option that differs from its default."""
    files = _files(typed)
    workload, network, usual, plain = trial.workload, trial.network, programs.defaults_of(trial), Network()

    def option(name: str, value: Any, default: Any) -> Iterable[str]:
        return () if value == default else (f"--{name}", format_value(value))

    def span(name: str, value: int, default: int) -> Iterable[str]:
        return () if value == default else (f"--{name}", _duration_text(value))

    if trial.existing is not None:  # never with --allow-remote, which is for the user to say each time
        yield from ("--connect", trial.existing.url)
    rate_by_default = trial.existing is not None or usual.workload.rate is not None
    if rate_by_default and workload.rate is None and workload.threads == usual.workload.threads:
        yield from ("--threads", str(workload.threads))
    yield from ("--runtime", trial.runtime)
    yield from option("nodes", trial.nodes, usual.nodes if trial.existing is None else trial.nodes)
    yield from option("clients", workload.clients, usual.workload.clients)
    yield from option("threads", workload.threads, usual.workload.threads)
    yield from ("--duration", _duration_text(trial.duration))
    yield from span("warmup", trial.warmup, usual.warmup)
    if not trial.derives_liveness:
        yield from ("--liveness", _duration_text(trial.liveness))
    elif trial.liveness != usual.liveness:  # a torture trial's own default, which no option sets
        family = subject_of(trial.protocol, trial.mutant).family
        yield from ("--liveness", _duration_text(timing_of(trial, family).liveness))
    yield from option("rate", workload.rate, None)
    if workload.rate is not None:
        yield from option("arrival", workload.arrival, usual.workload.arrival)
    yield from _asked(workload)
    if workload.conflicts is None:
        yield from option("keys", workload.keys, usual.workload.keys)
    yield from option("conflict-share", workload.conflicts, None)
    yield from option("distribution", workload.distribution, usual.workload.distribution)
    if workload.distribution in SKEWED:
        yield from option("skew", workload.skew, usual.workload.skew)
    yield from ("--key-draw", YCSB) if workload.draws_as_ycsb else ()
    yield from option("insert-share", workload.inserts, 0)
    yield from option("value-bytes", workload.value_bytes, usual.workload.value_bytes)
    yield from ("--preload",) if workload.preloaded else ()
    shape = (network.latency, in_turn(network).regions)
    base = [name for name, each in NETWORKS.items() if (each.latency, each.regions) == shape]
    if base:
        yield from ("--network", base[0])
    elif network.regions is not None and "latency" in files:  # a log of several links
        yield from ("--latency", files["latency"])
    elif network.regions is not None:
        yield from ("--network", files.get("network", f"regions({', '.join(network.regions.names)})"))
    elif network.latency != Constant(0):
        yield from ("--latency", files.get("latency", format_latency(network.latency)))
    yield from region_arguments(trial)
    yield from option("leader-region", trial.leader_region, usual.leader_region)
    if network.client_latency is not None:
        yield from ("--client-latency", files.get("client-latency", format_latency(network.client_latency)))
    if files and typed is not None and typed.trace_order is not None:
        yield from ("--trace-order", typed.trace_order)
    asked = typed is not None and typed.loss is not None and bool(files)  # 0, too: else the measured one counts
    yield from option("loss", network.loss, None if asked else plain.loss)
    yield from option("duplication", network.duplication, plain.duplication)
    yield from ("--fifo",) if network.fifo else ()
    if isinstance(network.reliable, bool):
        yield "--reliable" if network.reliable else "--no-reliable"
    yield from option("bandwidth", network.bandwidth, plain.bandwidth)
    for text in format_faults(trial.faults, trial.duration):
        yield from ("--fault", text)
    if trial.nemesis is not None:
        yield from ("--nemesis", ",".join(trial.nemesis.kinds) or GENERAL)
        yield from span("nemesis-interval", trial.nemesis.interval, Nemesis().interval)
        yield from span("nemesis-length", trial.nemesis.length, Nemesis().length)
    elif trial.mutant is not None and not trial.faults:
        yield from ("--nemesis", NO_NEMESIS)
    yield from ("--seed", str(trial.seed))
    for name, value in trial.params.items():
        own = programs.as_options(name, value) if subject_of(trial.protocol).takes_bin else None
        yield from ("--param", f"{name}={_typed(name, value)}") if own is None else own
    yield from option("mutant", trial.mutant, None)
    if trial.runtime == "sim":  # each world's own options are refused in the other, where they do nothing
        yield from span("clock-offset", trial.clock_offset, usual.clock_offset)
        yield from option("clock-drift-ppm", trial.clock_drift_ppm, usual.clock_drift_ppm)
        yield from () if trial.invariants else ("--no-invariants",)
        yield from ("--codec",) if trial.codec else ()
    else:
        yield from option("actor-nodes", trial.actor_nodes, usual.actor_nodes)
        yield from ("--machine-per-server",) if trial.machine_per_server else ()
        yield from option("link", trial.link, usual.link)
        yield from option("restart", trial.restart, usual.restart)
        yield from option("generators", trial.generators, usual.generators)
        yield from ("--spans",) if trial.trace else ()
        yield from option("record-mb", trial.record_mb, usual.record_mb)
        yield from option("log-mb", trial.log_mb, usual.log_mb)
    yield from option("check-budget", trial.check_budget_s, usual.check_budget_s)


def _asked(workload: Workload) -> Iterable[str]:
    """What the load asks for: a named mix, or the shares."""
    if workload.kind.startswith(PREFIX):
        return ("--workload", workload.kind.removeprefix(PREFIX))
    if workload.kind not in ("", REGISTER):
        for name, (kind, mix) in other_mixes().items():
            if kind.name == workload.kind and workload.functions in ((), mix):
                return ("--workload", name)
    mix = workload.functions or workload.mix
    if mix == Workload().mix:
        return ("--workload", REGISTER) if workload.kind else ()
    return ("--mix", ",".join(f"{name}={format_value(share)}" for name, share in mix))


def command_of(trial: Trial, typed: RunOptions | None = None, address: str | None = None) -> str:
    """The ``bench run`` command that runs this trial again, on the cluster at ``address`` if it ran on one.

    Options do not reach everything (service times; regions and measured latencies, unless ``typed``, the options that
    the trial was made from, name their files): such a trial is run again by ``bench replay``, and the command here is
    only close to it.
    """
    protocol = families.typed(trial.protocol)
    mutant = () if trial.mutant is None else ("--mutant", trial.mutant)
    for extremes, said in ((None, ()), ((), ("--extremes", NONE))) if trial.runtime == "sim" else ():
        if same_trial(trial, torture(trial.protocol, trial.seed, trial.mutant, extremes=extremes)):
            return shlex.join(("bench", "run", protocol, "--torture", *said, *mutant, "--seed", str(trial.seed)))
    named = () if subject_of(trial.protocol).takes_bin else (protocol,)
    if address is None and trial.distance:  # A stored trial does not name its cluster, but this one needs it.
        address = "auto"
    cluster = ("--address", address) if address is not None and trial.runtime == "ray" else ()
    return shlex.join(("bench", "run", *named, *_arguments(trial, typed), *cluster))
