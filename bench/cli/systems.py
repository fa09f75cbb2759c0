"""``bench run SYSTEM``: which options mean something to a real server, and what its JSON also has."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import replace
from typing import Any

import click
import msgspec
from click.core import ParameterSource

from ..errors import UsageError
from ..faults.notation import parse_repeated
from ..plugins import AKIN
from ..subject import subject_of
from ..trial import Result, Trial, check_nodes
from ..trial.params import build_configs, parse_params
from .build import GENERAL, NO_NEMESIS, RunOptions
from .regions import server_count

DURATION = "5"
"""Seconds, where nothing is said."""
AFTER_S = 1.0
"""Seconds of load that should follow a failover."""
TAKEN = (
    "protocol", "runtime", "nodes", "seed", "duration", "warmup", "liveness", "clients", "threads", "rate", "arrival",
    "workload", "mix", "keys", "distribution", "skew", "zipf", "latency", "client_latency", "trace_order", "network",
    "loss", "bandwidth", "fault", "nemesis", "nemesis_interval", "nemesis_length", "param", "check_budget", "link",
    "write_share", "conflict_share", "preload", "generators", "machine_per_server", "key_draw", "insert_share",
    "server_regions", "client_regions", "reliable", "torture",
)  # fmt: skip
"""The options of ``bench run`` that mean something to a real server; output is as of any run."""


def random_faults(nemesis: str | None, names: Iterable[str]) -> str | None:
    """What ``--nemesis`` asks for: where no kinds are named, those that each of these systems can be given."""
    if nemesis not in (GENERAL, ""):
        return nemesis
    from ..systems.driver.between import common_faults
    from ..systems.registry import description_of

    return ",".join(common_faults([description_of(name) for name in names]))


def for_system(given: dict[str, Any]) -> dict[str, Any]:
    """The options of a run, as they are where a server runs: live, and for 5 s or as long as its failover takes.

    Raises:
        UsageError: one of them does not apply to it.
    """
    usual = RunOptions(protocol="")
    for option, value in given.items():
        if option not in TAKEN and value != getattr(usual, option):
            taken = ", ".join(f"--{each.replace('_', '-')}" for each in TAKEN[2:])
            raise UsageError(
                f"--{option.replace('_', '-')} does not apply to {given['protocol']}, which is a real server: its "
                f"options are {taken}, and those of the output"
            )
    context = click.get_current_context(silent=True)
    asked = context is not None and context.get_parameter_source("runtime") is ParameterSource.COMMANDLINE
    if asked and given["runtime"] != "ray":
        name = given["protocol"]
        model = f", or run its model {AKIN[name]!r}" if name in AKIN else ""
        raise UsageError(f"{name} is a real server, which cannot be simulated: leave --runtime out{model}")
    nodes = server_count(given["nodes"], given.get("server_regions"))
    nodes = subject_of(given["protocol"]).default_nodes if nodes is None else nodes
    return {
        **given,
        "runtime": "ray",
        "nemesis": random_faults(given["nemesis"], [given["protocol"]]),
        "duration": given["duration"] or (None if given.get("torture") else default_duration(given, nodes)),
        "nodes": nodes,
    }


def for_program(options: RunOptions) -> RunOptions:
    """The options of ``make_trial``, whose defaults are those of protocols unless a real system would refuse them."""
    if not subject_of(options.protocol).real:
        return options
    from ..systems.registry import description_of

    system, nodes = description_of(options.protocol), server_count(options.nodes, options.server_regions)
    if nodes is None:
        try:
            build_configs(subject_of(options.protocol).family, {}, Trial(protocol="").nodes)
        except UsageError:
            nodes = system.nodes
    return replace(options, nodes=nodes, nemesis=random_faults(options.nemesis, [options.protocol]))


def default_duration(given: dict[str, Any], nodes: int) -> str:
    """:data:`DURATION`, or more if the load would end before the failover that its last fault causes."""
    from ..systems.registry import description_of

    starts = [at for text in given["fault"] if (at := parse_repeated(text)[0].at / 1e9) < float(DURATION)]
    if not starts and given["nemesis"] in (None, NO_NEMESIS):
        return DURATION
    check_nodes(nodes)
    family = subject_of(given["protocol"]).family
    settings = build_configs(family, parse_params(family, given["param"]), nodes)[0]
    failover_s = description_of(given["protocol"]).failover_s(settings)
    needed = math.ceil(max(starts, default=failover_s) + failover_s + AFTER_S) if failover_s else 0
    return str(max(needed, int(DURATION)))


def as_before(result: Result) -> dict[str, Any]:
    """The result as plain data, with the keys that the JSON of a real system's run has always had."""
    told = str(result.provenance.get("workers", [{}])[0].get("system", ""))
    found: dict[str, Any] = msgspec.to_builtins(result)
    found["faults"] = [
        {**fault, "at_s": fault["start"] / 1e9, "target": ", ".join(fault["targets"])} for fault in found["faults"]
    ]
    return found | {
        "system": result.protocol,
        "version": told.rpartition(" ")[2],
        "refused": result.operations.fail,
        "back_s": result.figures.get("system.back_s"),
        "server_cpu_s": {name: cost.cpu_s for name, cost in result.costs.items()},
        "driver_cpu_s": None if result.bias is None else result.bias.generator_cpu * result.duration_s,
        "verdicts": {name: word for name, word in result.checks.items() if name != "liveness"},
    }
