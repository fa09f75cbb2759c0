"""Floors of the last day, so that a run of a few seconds need not measure its machine first.

They are kept in the user's cache folder, one file per number of clients; all trials use that of ``FLOOR_CLIENTS``. A
floor belongs to one machine (or one running cluster), one version of this code and one version of Ray; if any of them
changes, it is measured anew.

A disturbed floor (:attr:`bench.trial.Floor.disturbed`) never becomes the floor of the day, and replaces none. It is set
aside for some minutes, so that runs on a machine that is still busy do not each measure another disturbed one.
"""

import os
import time
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec
import xxhash

from ....support.atomic import write_file
from ....support.provenance import code_version, machine, versions
from ....trial import Floor

if TYPE_CHECKING:
    from ..workers.cluster import Cluster

KEPT_S = 24 * 3600
"""How long a floor is valid."""
DISTURBED_S = 600
"""How long a disturbed floor may stand in while the machine stays busy."""


def recall(place: str, clients: int) -> Floor | None:
    """The undisturbed floor that :func:`remember` kept, unless it is older than a day."""
    return _read(_file(place, clients), KEPT_S)


def recall_disturbed(place: str, clients: int) -> Floor | None:
    """The disturbed floor of the last minutes, if there is one."""
    return _read(_file(place, clients, disturbed=True), DISTURBED_S)


def client_counts(place: str) -> list[int]:
    """The numbers of clients for which a floor is kept or set aside."""
    found = (_read(file, KEPT_S) for file in _folder().glob(f"{place}-*.json"))
    return sorted({floor.clients for floor in found if floor is not None})


def _read(file: Path, valid_s: float) -> Floor | None:
    try:
        age = time.time() - file.stat().st_mtime
        return msgspec.json.decode(file.read_bytes(), type=Floor) if 0 <= age < valid_s else None
    except (OSError, msgspec.MsgspecError):
        return None


def remember(place: str, floor: Floor) -> None:
    """Keep a floor for a day, in place of an earlier one, or set a disturbed one aside.

    If it cannot be written, each run measures its own.
    """
    file = _file(place, floor.clients, floor.disturbed)
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
        for old in file.parent.iterdir():
            if time.time() - old.stat().st_mtime > KEPT_S:
                old.unlink(missing_ok=True)
        write_file(file, msgspec.json.encode(floor))
    except OSError:
        return


def forget(place: str, clients: int) -> None:
    """Remove the floor that is kept for so many clients."""
    with suppress(OSError):
        _file(place, clients).unlink()


def place_of(cluster: Cluster) -> str:
    """Identity of what a floor was measured on: this machine, or a running cluster until it is restarted."""
    import ray

    if cluster.embedded:
        of = [machine()["id"]]
    else:
        of = sorted(node["NodeID"] for node in ray.nodes() if node["Alive"])  # type: ignore[no-untyped-call]
    return xxhash.xxh3_64_hexdigest(repr((of, code_version(), versions())).encode())


def _file(place: str, clients: int, disturbed: bool = False) -> Path:
    return _folder() / f"{place}-{clients}{'-disturbed' if disturbed else ''}.json"


def _folder() -> Path:
    cache = os.environ.get("XDG_CACHE_HOME") or "~/.cache"
    return Path(cache).expanduser() / "quorumbench" / "floors"
