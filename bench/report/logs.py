"""The logs of a program's servers: stored beside a run, and shown in its report."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from ..literal import printable
from ..trial import Trial
from ..trial.programs import is_program, server_names
from ..units import plural

LOGS = "logs"
SHOWN = 1_000_000
"""Bytes of all logs together in a report. Each gets the same share, from its end."""


class Shown(NamedTuple):
    """One log on a page."""

    title: str
    text: str


def write_logs(logs: Mapping[str, bytes], folder: Path) -> None:
    """Store each as ``logs/NAME.log``."""
    for name, log in logs.items():
        (folder / LOGS).mkdir(exist_ok=True)
        (folder / LOGS / f"{name}.log").write_bytes(log)


def shown(folder: Path, trial: Trial) -> list[Shown]:
    """The logs of the run in that folder. Links are not followed, because a page may be served to others."""
    found = []
    for name in server_names(trial) if is_program(trial.protocol) else ():
        path = folder / LOGS / f"{name}.log"
        if path.is_file() and path.resolve().parent == folder.resolve() / LOGS:
            log = path.read_bytes()
            end = log if len(log) <= SHOWN // trial.nodes else log[-(SHOWN // trial.nodes) :].partition(b"\n")[2]
            lines = plural(len(end.splitlines()), "line")
            title = f"{name}: {lines}" if end is log else f"{name}: the last {lines}"
            found.append(Shown(title, printable(end.decode(errors="replace").replace("\r\n", "\n"))))
    return found
