"""The actor that starts, signals and ends the members of a real system on its machine."""

from __future__ import annotations

import asyncio
from typing import Any

from ...runtime.ray.machine.hostclock import monotonic_ns
from ...runtime.ray.machine.sensors import MachineReport, Sensor
from ...runtime.ray.machine.turns import Turns
from .environment import allow_open_files
from .servers import Servers


class Keeper:
    """The owner of one machine's :class:`.servers.Servers`. If it dies, its janitor ends them."""

    def __init__(self, what: str, address: str) -> None:
        allow_open_files()
        self._servers = Servers(what, address, apart=True)
        self._turns = Turns()
        self._address = address

    async def do(self, method: str, *arguments: Any) -> Any:
        """Call a method of these servers."""
        return getattr(self._servers, method)(*arguments)

    async def do_in_turn(self, number: int, at: int, method: str, member: str, *arguments: Any) -> int:
        """Signal or restart a member after the orders with lower numbers, and not before ``at``.

        Returns when that took effect. Both times are ns of this machine's clock.
        """
        async with self._turns.take(number, at):
            began = monotonic_ns()
            getattr(self._servers, method)(member, *arguments)
            age = self._servers.since_signal(member)
            return began if age is None else max(began, monotonic_ns() - age)

    async def begin_load(self) -> None:
        """Begin to measure this machine."""
        self._sensor = Sensor()

    async def end_load(self) -> MachineReport:
        """What was measured since then."""
        return self._sensor.report(self._address, self._address, self._servers.folder)

    async def clock(self) -> int:
        """The time of this machine's clock, ns."""
        return monotonic_ns()

    async def version(self, system: str) -> str:
        """The version of the server that is installed here."""
        from ..registry import system_named

        return system_named(system).version()

    async def stay(self) -> None:
        """Never return: a caller that waits for it notices the death of this process."""
        await asyncio.Event().wait()
