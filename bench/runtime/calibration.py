"""The simulator's service times, derived from live measurements.

They follow from two numbers of the floor. A saturated null protocol spends all its time on messages: each costs its
sender and its receiver one ``message``, and the server handles one and sends one per operation, so that its rate of
messages is 1 / ``message``. A round trip on the idle bare link is two batches of one message handled and one sent, so
that rtt = 2 * (``wakeup`` + 2 * ``message``); if the null protocol's own work exceeds that, ``wakeup`` is 0.

The last floor of each machine is kept in ``results/local/floor.json``, so that simulations can be calibrated from it.
"""

from datetime import UTC, datetime
from pathlib import Path
from typing import Literal, get_args

import msgspec

from ..errors import UsageError, unknown_name
from ..support.atomic import write_file
from ..support.files.text import json_text
from ..support.provenance import machine
from ..trial import Floor, ServiceTimes

PLACE = Path("results/local/floor.json")
"""File of kept floors, relative to the current folder; not for git."""
Service = Literal["default", "calibrated"]
"""Sources of service times for simulations: the same on every machine, or this machine's floor."""
SERVICES: tuple[str, ...] = get_args(Service)


class Calibration(msgspec.Struct, frozen=True, kw_only=True):
    """What calibrates a simulation; kept with each sweep that uses it.

    Attributes:
        machine: see :func:`bench.support.provenance.machine`, its ``id``.
        measured: when, UTC, ISO 8601.
        message, wakeup, fsync: service times, ns.
    """

    machine: str
    measured: str
    message: int
    wakeup: int
    fsync: int

    def apply(self, base: ServiceTimes) -> ServiceTimes:
        """``base`` with these times; those that are not derived (cost per byte, spread of syncs) stay."""
        return msgspec.structs.replace(base, message=self.message, wakeup=self.wakeup, fsync=self.fsync)


class Kept(msgspec.Struct, frozen=True, kw_only=True):
    """A floor as it is kept."""

    measured: str
    floor: Floor


def calibrate(floor: Floor, fsync_s: float, base: ServiceTimes | None = None) -> ServiceTimes:
    """Service times for a simulation of the machine that ``floor`` was measured on.

    Args:
        floor: measured by ``bench floor`` or with a live trial.
        fsync_s: median seconds of one fdatasync there (``fsync_p50_s`` of a floor, ``costs`` of a live result).
        base: source of the times that are not derived (cost per byte, spread of syncs).
    """
    message = 1e9 / (floor.null_peak_messages_s or floor.null_messages_s)
    wakeup = max(0.0, floor.link_rtt_s * 1e9 / 2 - 2 * message)
    return msgspec.structs.replace(
        base or ServiceTimes(), message=round(message), wakeup=round(wakeup), fsync=round(fsync_s * 1e9)
    )


def keep(floor: Floor, place: Path = PLACE) -> None:
    """Remember a floor of this machine, in place of an earlier one; those of other machines stay.

    A disturbed floor is ignored.

    Raises:
        UsageError: the file cannot be written.
    """
    if floor.disturbed:
        return
    floors = {**_floors(place), machine()["id"]: Kept(measured=_now(), floor=floor)}
    try:
        place.parent.mkdir(parents=True, exist_ok=True)
        write_file(place, msgspec.json.format(msgspec.json.encode(floors), indent=2) + b"\n")
    except OSError as error:
        raise UsageError(f"the floor cannot be written to {place}: {error.strerror}") from None


def kept(place: Path = PLACE) -> Calibration:
    """The calibration from the last floor of this machine.

    Raises:
        UsageError: none was measured.
    """
    found = _floors(place).get(machine()["id"])
    if found is None:
        raise UsageError(
            f"no floor of this machine is kept in {place}, so nothing can be calibrated: run bench floor --save first, "
            "while the machine is idle"
        )
    floor = found.floor
    times = calibrate(floor, floor.fsync_p50_s or ServiceTimes().fsync / 1e9)
    return Calibration(
        machine=machine()["id"],
        measured=found.measured,
        message=times.message,
        wakeup=times.wakeup,
        fsync=times.fsync,
    )


def is_kept(place: Path = PLACE) -> bool:
    """Whether a floor of this machine is kept there."""
    return machine()["id"] in _floors(place)


def check_service(service: str) -> None:
    """Raise :class:`UsageError` unless it is one of :data:`SERVICES`."""
    if service not in SERVICES:
        raise unknown_name("service", service, SERVICES)


def _floors(place: Path) -> dict[str, Kept]:
    """The kept floors by machine; an unreadable file counts as none, and the next floor replaces it."""
    try:
        return msgspec.json.decode(json_text(place), type=dict[str, Kept])
    except (OSError, UsageError, msgspec.MsgspecError):
        return {}


def _now() -> str:
    return datetime.now(UTC).isoformat(timespec="seconds")
