"""``--bin``: from the options of a run, a sweep or a study to the trial of a user's program, and back."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

import click
import msgspec
from click.core import ParameterSource

from ..errors import UsageError, unknown_name
from ..subject import subject_of
from ..trial import Trial
from ..trial.durations import round_trip_s
from ..trial.params import describe, format_value
from ..trial.programs import NOT_SIMULATED, PROGRAM
from ..workload.common import common_load
from ..workload.maelstrom import KINDS, LIN_KV, PREFIX, WORKLOADS, OneObject
from ..workload.spec import Workload
from .workload_file import expanded

if TYPE_CHECKING:
    from .build import RunOptions

FLAGS = {"bin": "--bin", "args": "--args", "env": "--env", "files": "--with"}
"""The options that are parameters of a program."""
NEMESIS = "partition,pause,slow-link"
"""Its default random faults. Most programs keep nothing on disk and expect no duplicates, so those must be named."""
OURS = {LIN_KV: None, "txn-list-append": "list-append"}
"""The workloads of a program that protocols and real systems have too, under our names."""
TIMEOUT = "request_timeout_s"
ALIKE = (
    "All clients have the same latency and timeout. After a timeout or a broken connection they turn to another "
    "server. Those of our protocols also follow redirects."
)


def among(names: Sequence[str], given: Mapping[str, Any]) -> list[str]:
    """The names of what is to run, with the program among them if ``--bin`` is given."""
    return [*names, PROGRAM] if given.get("bin") and PROGRAM not in names else list(names)


def live(given: dict[str, Any]) -> dict[str, Any]:
    """The options of ``bench run``, in which a program runs on actors unless the user has said otherwise."""
    context = click.get_current_context(silent=True)
    asked = context is not None and context.get_parameter_source("runtime") is ParameterSource.COMMANDLINE
    return {**given, "runtime": "ray"} if subject_of(given["protocol"]).takes_bin and not asked else given


def random_faults(nemesis: str | None) -> str | None:
    """What ``--nemesis`` asks for, where no kinds are named."""
    return NEMESIS if nemesis in ("general", "") else nemesis


def completed(options: RunOptions) -> RunOptions:
    """The options with a program's own as parameters, and with the defaults of its workload.

    Raises:
        UsageError: one of them applies only to a program, or not to one.
    """
    own = {name: value for name in FLAGS if (value := getattr(options, name))}
    if not subject_of(options.protocol).takes_bin:
        if own or options.log_mb is not None:
            flag = FLAGS[next(iter(own))] if own else "--log-mb"
            raise UsageError(f"{flag} is for your own program (--bin), not for {options.protocol}")
        return options
    if options.runtime == "sim" or options.torture:
        raise UsageError(f"{NOT_SIMULATED}: leave out {'--torture' if options.torture else '--runtime sim'}")
    for name in ("clock_offset", "clock_drift_ppm"):
        if getattr(options, name) is not None:
            raise UsageError(f"--{name.replace('_', '-')} does not apply: a program uses the host's own clock")
    if options.mutant is not None:
        raise UsageError("--mutant does not apply to a program, whose source we do not have")
    default = _default_workload(PREFIX + (options.workload or LIN_KV), options.nodes or Trial(protocol="").nodes)
    if default.keys == 1 and options.keys not in (None, 1):
        raise UsageError(f"--keys {options.keys} does not apply to the workload {options.workload}, which has no keys")
    texts = {name: shlex.join(value) if isinstance(value, tuple) else value for name, value in own.items()}
    return replace(
        options,
        param=(*(f"{name}={text}" for name, text in texts.items()), *options.param),
        clients=default.clients if options.clients is None else options.clients,
        rate=default.rate if options.rate is None and options.threads is None else options.rate,
        nemesis=random_faults(options.nemesis),
    )


def _default_workload(kind: str, nodes: int) -> Workload:
    """It has a client at every server."""
    plain = Workload(clients=max(Workload().clients, nodes))
    if kind not in KINDS:
        return plain
    return msgspec.structs.replace(plain, kind=kind, keys=KINDS[kind].keys, rate=KINDS[kind].rate)


def workload_named(name: str) -> Workload:
    """One of Maelstrom's workloads.

    Raises:
        UsageError: it has none of that name.
    """
    if name not in WORKLOADS:
        raise unknown_name("workload of a program", name, WORKLOADS)
    return msgspec.structs.replace(_default_workload(PREFIX + name, 1), rate=None)


def defaults_of(trial: Trial) -> Trial:
    """A trial with the defaults that ``bench run`` has for this one's protocol and workload."""
    takes_bin = subject_of(trial.protocol).takes_bin
    workload = _default_workload(trial.workload.kind, trial.nodes) if takes_bin else Workload()
    return Trial(protocol=trial.protocol, workload=workload)


def with_timeout(trial: Trial) -> Trial:
    """The trial, whose clients of ``lin-kv`` wait as long as those of real etcd unless it says otherwise."""
    if TIMEOUT in trial.params or trial.workload.kind in KINDS:
        return trial
    return msgspec.structs.replace(trial, params={**trial.params, TIMEOUT: _timeout_s(trial)})


def _timeout_s(trial: Trial) -> float:
    from ..systems.driver.patience import patient

    seconds: float = patient({TIMEOUT: 1.0}, trial.duration / 1e9, round_trip_s(trial)).get(TIMEOUT, 1.0)
    return max(0.001, round(seconds, 3))


def as_options(name: str, value: Any) -> list[str] | None:
    """The words that set a parameter which is an option; None for any other."""
    if name not in FLAGS:
        return None
    values = shlex.split(value) if name in ("env", "files") else [value]
    return [word for each in values for word in (FLAGS[name], each)]


def notes(trial: Trial) -> tuple[str, ...]:
    """What a user should know before this trial."""
    unread = trial.nodes - trial.workload.clients
    if isinstance(KINDS.get(trial.workload.kind), OneObject) and unread > 0:
        return (f"{unread} of the {trial.nodes} servers have no client, so nobody reads what they hold",)
    return ()


# --- beside protocols and real systems ------------------------------------------------------------------------------


def beside(given: dict[str, Any], names: Sequence[str]) -> dict[str, Any]:
    """The options of one row in a table of several, of which one may be a program.

    Raises:
        UsageError: the workload is one that only programs have.
    """
    if not any(subject_of(each).takes_bin for each in names):
        return given
    given = expanded(given)  # before the defaults below, which would override the file
    workload = given["workload"]
    if workload in WORKLOADS and workload not in OURS:
        raise UsageError(f"only a program serves the workload {workload}: compare on {' or '.join(OURS)}")
    default = _default_workload(PREFIX + (workload or LIN_KV), given["nodes"] or 1)
    shared = ("clients", "keys") if given["conflict_share"] is None else ("clients",)
    given = given | {name: getattr(default, name) for name in shared if given[name] is None}
    if given["rate"] is None and given["threads"] is None:
        given["rate"] = default.rate
    if subject_of(given["protocol"]).takes_bin:
        return given
    without = {"bin": None, "args": None, "env": (), "files": (), "log_mb": None}
    return given | without | {"workload": OURS.get(workload, workload)}


def alike(trial: Trial, names: Sequence[str]) -> Trial:
    """The trial with the same load as the other rows of its table, and the same clients if one is a program's."""
    if len(names) < 2:
        return trial
    family = subject_of(trial.protocol).family
    load = common_load(trial.workload, family, [subject_of(name).family for name in names])
    trial = msgspec.structs.replace(trial, workload=load)
    if not any(subject_of(each).takes_bin for each in names):
        return trial
    seconds = _timeout_s(trial)
    # A client of ours that retries no sooner than it gives up sends each request once.
    same = {TIMEOUT: seconds, "operation_timeout_s": seconds, "retry_s": seconds, "client_faults": True}
    known = {each.name for each in describe(family) if each.role != "server" or each.name in (TIMEOUT, "client_faults")}
    chosen = {name: value for name, value in same.items() if name in known}
    return msgspec.structs.replace(trial, params={**chosen, **trial.params})


# --- axes -----------------------------------------------------------------------------------------------------------


def is_axis(name: str) -> bool:
    """Whether this names an argument or an environment variable of a program."""
    return name.startswith(("arg.", "env."))


def axis_value(name: str, text: str) -> Any:
    """One value of such an axis. It is a number if that is written the same again, so that plots can scale it.

    Raises:
        UsageError: the name is invalid.
    """
    if not re.fullmatch(r"arg\.\w[\w.-]*|env\.[A-Za-z_]\w*", name, re.ASCII):
        raise UsageError(f"the axis {name} is malformed: write arg.NAME or env.NAME")
    for kind in (int, float):
        if re.fullmatch(r"-?\d{1,15}(\.\d+)?", text) and (kind is float or "." not in text) and str(kind(text)) == text:
            return kind(text)
    return text


def with_axis(given: dict[str, Any], name: str, value: Any) -> dict[str, Any]:
    """The options with this value: as a variable, in place of ``{NAME}`` among the arguments, or as ``--NAME=``."""
    what, _, key = name.partition(".")
    text = value if isinstance(value, str) else str(value) if isinstance(value, float) else format_value(value)
    if what == "env":
        return given | {"env": (*given.get("env", ()), f"{key}={text}")}
    try:
        words, place = shlex.split(given.get("args") or ""), f"{{{key}}}"
    except ValueError:  # the trial says what is wrong with them
        return given
    if any(place in word for word in words):
        return given | {"args": shlex.join(word.replace(place, text) for word in words)}
    return given | {"args": shlex.join([*words, f"--{key}={text}"])}
