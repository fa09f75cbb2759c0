"""The options of ``bench run`` that shape a trial, for the verbs that run many trials."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

import click
from click.core import ParameterSource

from ..errors import UsageError
from ..options import SectionedOption
from . import run
from .run_options import FAULTS, LOAD, NETWORK, PROGRAM, TRIAL

SECTIONS = (TRIAL, LOAD, NETWORK, FAULTS, PROGRAM, "Cluster")
CHECKS = ("check_budget", "invariants", "codec", "record_mb")
OF_THE_VERB = ("runtime", "seed", "service", "address", "wait", "no_floor")
"""A sweep or a study decides these for all of its trials."""
OPTIONS: dict[str, click.Option] = {
    str(each.name): each
    for each in run.command.params
    if isinstance(each, SectionedOption)
    and (each.section in SECTIONS or each.name in CHECKS)
    and each.name not in OF_THE_VERB
}
RIVALS = (
    ("rate", "threads"), ("arrival", "threads"), ("network", "latency"), ("zipf", "skew"), ("zipf", "distribution"),
    ("workload", "mix"), ("write_share", "workload"), ("write_share", "mix"),
    ("conflict_share", "keys"), ("conflict_share", "distribution"),
)  # fmt: skip
"""Pairs of options of which a trial takes only one."""


def with_rivals(names: Iterable[str]) -> set[str]:
    """All that these options replace, where they override others."""
    given = set(names)
    return given.union(*(pair for pair in RIVALS if not given.isdisjoint(pair)))


def trial_options(command: click.Command) -> click.Command:
    """Add the options to a verb. This decorator stands above ``@verb``."""
    command.params.extend(OPTIONS.values())
    return command


def take(given: dict[str, Any]) -> dict[str, Any]:
    """Remove these options from the arguments of the running verb, and return those that were typed."""
    source = click.get_current_context().get_parameter_source
    values = {name: given.pop(name) for name in OPTIONS}
    return {name: value for name, value in values.items() if source(name) is ParameterSource.COMMANDLINE}


def converted(name: str, value: Any) -> Any:
    """A value of an option as the command line would hand it over: a rate of 100 must be the same trial as 100.0.

    Raises:
        UsageError: it is not of the option's type.
    """
    option = OPTIONS[name]
    try:
        return value if option.multiple else option.type.convert(str(value), None, None)
    except click.BadParameter as error:
        raise UsageError(f"{name}={value} is invalid: {error.message.rstrip('.')}") from None


def arguments(options: dict[str, Any]) -> list[str]:
    """The options as the words of a command line, in the order of the help."""
    words: list[str] = []
    for name, option in OPTIONS.items():
        value = options.get(name)
        if isinstance(value, bool):
            words += option.opts if value else option.secondary_opts
        elif value is not None:
            for each in value if option.multiple else [value]:
                words += [option.opts[0], str(each).removesuffix(".0") if isinstance(each, float) else str(each)]
    return words
