"""The main module of a further load generator: it drives some of a trial's clients; see :mod:`.generators`."""

import asyncio
import os
import socket
import sys
import traceback
from collections.abc import Collection, Coroutine, Mapping
from typing import Any

import uvloop

from ...runtime.ray.machine.alarm import Alarm
from ...runtime.ray.node.generator import Generator
from ...runtime.ray.orders import LoadReport
from ...runtime.sampling import Tally
from ...trial import Trial
from ...workload.final import Order, Seen
from ...workload.generator import Part
from ..declared.cluster import Cluster
from ..declared.description import Contacts, Started
from ..proxy.links import Links, Pair
from ..registry import description_of
from .between import proxy
from .family import family_of
from .generators import UNASKED, put, take
from .linkfaults import Troubles
from .nodes import Connection, connect_all


class Generating:
    """What the driver can call; it is also the :class:`.nodes.Home` of its clients."""

    group: Started

    def __init__(self, writer: asyncio.StreamWriter) -> None:
        self._writer = writer
        self._tasks: set[asyncio.Task[None]] = set()
        self._links: Links | None = None

    async def prepare(
        self, trial: Trial, settings: Mapping[str, Any], contacts: Contacts, part: Part, proxied: bool
    ) -> None:
        """Connect the clients, through a proxy in this process if ``proxied``."""
        system = description_of(trial.protocol)
        family = family_of(system)
        self.trial = trial
        self.group = system.for_generator(family.server_config(**settings), contacts)
        alarm = Alarm(asyncio.get_running_loop())
        if proxied:
            assert isinstance(self.group, Cluster)
            self._links = self.group.front = proxy(trial, alarm, self.group.layout)
        mine = range(part.first, part.first + part.clients)
        self._clients = {number: Connection(f"c{number + 1}", number, self) for number in mine}
        await connect_all(self._clients.values(), together=proxied or bool(trial.host_round_trip))
        clients: Any = list(self._clients.values())
        self.generator = Generator(trial, family, alarm, clients, Connection.begin, part)  # type: ignore[arg-type]

    async def write_keys(self, limit: int) -> int:
        """Go on preloading."""
        return await self.generator.write_keys(limit)

    async def start(self, at: int) -> None:
        """Begin the load at that time."""
        if self._links is not None:
            self._links.begin(at, self.trial.duration)
        self.generator.start(at)

    async def impose(self, cut: Collection[Pair], troubles: Troubles) -> None:
        """See :meth:`Links.impose`."""
        assert self._links is not None
        self._links.impose(cut, troubles)

    async def client(self, number: int, verb: str) -> None:
        """Kill, pause, resume or restart a client."""
        await getattr(self._clients[number], verb)()

    async def end_load(self) -> None:
        """Let reads be fresh from now on."""
        self.group.load_over = True

    async def probe(self, limit: int) -> list[str]:
        """See :class:`Generator`, here and below."""
        return await self.generator.probe(limit)

    async def tally(self, since: int, until: int) -> Tally:
        """The requests that ended in an interval of the load."""
        return self.generator.tally(since, until)

    async def under_way(self) -> int:
        """How many requests have not ended yet."""
        return self.generator.load.open_count

    async def read_back(self, order: Order) -> Seen:
        """Read what these clients have written."""
        return await self.generator.read_back(order)

    async def unsaved(self) -> bytes:
        """The rows since the last call."""
        return self.generator.unsaved()

    async def report(self) -> LoadReport:
        """End the load."""
        return self.generator.report()

    def go(self, coroutine: Coroutine[Any, Any, None]) -> None:
        """Run something in the background; an exception of it ends the trial."""
        task = asyncio.create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._ended)

    def _ended(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            self.broke(error)

    def broke(self, error: BaseException) -> None:
        """End the trial. The error goes as text, because those of libraries need not be picklable."""
        put(self._writer, UNASKED, RuntimeError(f"in a load generator:\n{''.join(traceback.format_exception(error))}"))

    async def answer(self, number: int, method: str, arguments: tuple[Any, ...]) -> None:
        """Carry out a call of the driver."""
        put(self._writer, number, await getattr(self, method)(*arguments))


async def _serve(descriptor: int) -> None:
    reader, writer = await asyncio.open_connection(sock=socket.socket(fileno=descriptor))
    generating = Generating(writer)
    while (message := await take(reader)) is not None:
        generating.go(generating.answer(*message))
    os._exit(0)  # the driver is gone, and threads of client libraries must not keep this process


if __name__ == "__main__":
    uvloop.run(_serve(int(sys.argv[1])))
