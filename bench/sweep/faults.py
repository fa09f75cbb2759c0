"""``--fault`` for the sweep of a script: further faults in the trial of every cell."""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Any

import msgspec

from ..faults.notation import parse_fault
from ..results.grid import Build
from ..run import check_schedule
from ..trial import Trial


def with_faults(build: Build, texts: Sequence[str]) -> Build:
    """A function like ``build``, whose trials have these faults in addition to their own.

    Raises:
        UsageError: a fault is malformed.
    """
    faults = tuple(map(parse_fault, texts))

    @functools.wraps(build)  # the grid is checked against its signature
    def faulty(**point: Any) -> Trial:
        trial = build(**point)
        check_schedule(trial, faults, remedy="give an earlier time")
        return msgspec.structs.replace(trial, faults=(*trial.faults, *faults))

    return faulty
