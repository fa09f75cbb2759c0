"""Makes the cells of a sweep or a study without a script differ only in what was swept.

Whatever is decided here is written into the trial, so a stored trial runs again by itself. What cannot be made alike
is said in the answer, by :mod:`bench.report.sentences.reservations`.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from ..network.placement import placed
from ..subject import subject_of
from ..trial import Trial
from ..trial.client_timers import with_equal_timers
from . import programs
from .build import RunOptions, build_trial


def cell_trial(options: RunOptions, names: Sequence[str], *, sizes_differ: bool) -> Trial:
    """The trial of one cell.

    Args:
        options: those of the cell.
        names: the protocols and real systems of all cells.
        sizes_differ: whether other cells may have other servers.

    Raises:
        UsageError: the options are invalid.
    """
    trial = with_links_of_servers(programs.alike(build_trial(options), names), names)
    if len(names) > 1:
        trial = with_equal_timers(trial, subject_of(trial.protocol).family, [subject_of(name).family for name in names])
    if sizes_differ and options.client_regions is None:
        network = placed(trial.network, trial.nodes, trial.workload.clients)
        trial = msgspec.structs.replace(trial, network=network)
    return trial


def with_links_of_servers(trial: Trial, names: Sequence[str]) -> Trial:
    """The trial with reliable links, if real servers meet protocols, all use TCP, and the user has not decided."""
    real = [name for name in names if subject_of(name).real]
    models = [name for name in names if name not in real]
    if not (real and models) or trial.network.reliable is not msgspec.UNSET:
        return trial
    from ..systems.registry import description_of

    if any(subject_of(name).family.datagrams for name in models):
        return trial
    if any(description_of(name).capabilities.datagrams for name in real):
        return trial
    return msgspec.structs.replace(trial, network=msgspec.structs.replace(trial.network, reliable=True))
