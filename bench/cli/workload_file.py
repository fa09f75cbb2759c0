"""``--workload FILE`` as the options that it stands for; see :mod:`bench.workload.ycsb`."""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from .. import plugins
from ..errors import UsageError
from ..workload import ycsb
from ..workload.loads import other_mixes
from ..workload.maelstrom import WORKLOADS
from ..workload.presets import PRESETS


def names_file(workload: str | None) -> bool:
    """Whether ``--workload`` names a file. The name of a workload wins over a file of that name."""
    if workload is None or workload in PRESETS or workload in WORKLOADS:
        return False
    looks_like_one = os.path.exists(workload) or os.sep in workload or workload.endswith(".properties")
    return looks_like_one and workload not in other_mixes() and workload not in plugins.names("workloads")


def given_names(options: Mapping[str, Any]) -> set[str]:
    """The names of the options that are set."""
    return {name for name, value in options.items() if value is not None}


def expanded(options: Mapping[str, Any]) -> dict[str, Any]:
    """The options of ``bench run``, with those that a workload file stands for in its place.

    Raises:
        UsageError: the file is invalid, or another option chooses the operations too.
    """
    if not names_file(workload := options.get("workload")):
        return dict(options)
    given = given_names(options)
    for name in given & {"mix", "write_share"}:
        raise UsageError(f"give --workload or --{name.replace('_', '-')}, not both")
    translated = ycsb.translate(Path(str(workload)), given, options.get("key_draw"))
    return {**options, **translated.options, "workload": None}


def workload_notes(workload: str, given: Collection[str], key_draw: str | None = None) -> tuple[str, ...]:
    """What a workload file stands for, or how a preset differs from YCSB; ``given``: the options that are set."""
    if names_file(workload):
        return ycsb.translate(Path(workload), given, key_draw).notes
    return tuple(filter(None, [ycsb.preset_note(workload, given)]))
