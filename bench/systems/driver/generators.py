"""Further processes that drive the load of a real system, as the trial sees them; :mod:`.generating` runs in each.

They are on the driver's machine and read its clock, so that their rows make one history without any conversion. That
holds on a cluster too, where they get the servers' addresses and credentials over a socket pair. Each delays and cuts
the links of its own clients.
"""

import asyncio
import os
import pickle
import socket
import subprocess
import sys
from collections.abc import Callable
from itertools import count
from typing import Any

from ...errors import HarnessError
from ...trial import Trial
from ...workload.generator import Part
from ..declared.description import Description
from .between import Between

ANSWER_S = 60.0
"""The time that a generator may take for a call, beyond what the call itself waits for."""
UNASKED = -1
"""The number of a message with which a generator ends the trial."""


def why_one(trial: Trial, system: Description[Any], between: Between) -> str:
    """Why only the driver's own process can drive this load; empty if others can."""
    if trial.connect is not None:
        return "with --connect, only the driver talks to the server"
    if not system.capabilities.generators:
        return f"the clients of {system.name} run in the driver only"
    if trial.workload.kind == "lock":
        return "the driver keeps what the locks guard"
    return "only one process of clients is inside the private network" if between.packets else ""


def put(writer: asyncio.StreamWriter, *message: Any) -> None:
    """Send a message to the other process."""
    data = pickle.dumps(message)
    if not writer.is_closing():
        writer.write(len(data).to_bytes(8, "big") + data)


async def take(reader: asyncio.StreamReader) -> Any:
    """The next message of the other process; None once that has ended."""
    try:
        return pickle.loads(await reader.readexactly(int.from_bytes(await reader.readexactly(8), "big")))
    except (asyncio.IncompleteReadError, ConnectionError):
        return None


class Remote:
    """A generator's process. It ends by itself when the driver does.

    Args:
        part: the clients that it drives.
        broke: called with the error that ends the trial, if it has one or dies.
    """

    def __init__(self, part: Part, broke: Callable[[BaseException], None]) -> None:
        self.part = part
        self.name = f"g{part.number + 1}"
        self.clients = [RemoteClient(number, self) for number in range(part.first, part.first + part.clients)]
        self._broke = broke
        self._numbers = count()
        self._waiting: dict[int, asyncio.Future[Any]] = {}
        self._error: BaseException | None = None
        self._writer: asyncio.StreamWriter | None = None
        self._socket, theirs = socket.socketpair()
        with theirs:
            self._process = subprocess.Popen(
                [sys.executable, "-P", "-m", f"{__package__}.generating", str(theirs.fileno())],
                stdin=subprocess.DEVNULL,
                pass_fds=[theirs.fileno()],
                env={**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
                start_new_session=True,  # Ctrl-C is for the driver, which then ends it
            )

    async def open(self) -> None:
        """Get ready for calls, whose answers come while :meth:`listen` runs."""
        self._reader, self._writer = await asyncio.open_connection(sock=self._socket)

    async def listen(self) -> None:
        """Pass answers on, until cancelled or until the generator fails."""
        while (message := await take(self._reader)) is not None and message[0] != UNASKED:
            number, answer = message
            if (future := self._waiting.get(number)) is not None and not future.done():
                future.set_result(answer)
        if self._writer is None:  # it was closed
            return
        self._error = HarnessError(f"the load generator {self.name} died") if message is None else message[1]
        self._broke(self._error)
        for future in self._waiting.values():
            if not future.done():
                future.set_exception(self._error)

    async def call(self, method: str, *arguments: Any, waits_s: float = 0.0) -> Any:
        """The result of a method of :class:`.generating.Generating`, which may wait for so long.

        Raises:
            HarnessError: the generator has died, or does not answer.
        """
        if self._error is not None:
            raise self._error
        if self._writer is None:
            raise HarnessError(f"the load generator {self.name} has been stopped")
        number = next(self._numbers)
        future = self._waiting[number] = asyncio.get_running_loop().create_future()
        put(self._writer, number, method, arguments)
        try:
            return await asyncio.wait_for(future, waits_s + ANSWER_S)
        except TimeoutError:
            raise HarnessError(f"the load generator {self.name} did not answer within {ANSWER_S:g} s") from None
        finally:
            del self._waiting[number]

    def close(self) -> None:
        """End the process."""
        writer, self._writer = self._writer, None
        self._process.kill()
        self._process.wait()
        if writer is None:
            self._socket.close()
        else:
            writer.transport.abort()


class RemoteClient:
    """A client of another generator, as a target of faults; see :class:`.nodes.Connection`."""

    def __init__(self, number: int, remote: Remote) -> None:
        self.name = f"c{number + 1}"
        self._number = number
        self._remote = remote

    async def kill(self) -> None:
        """End it."""
        await self._remote.call("client", self._number, "kill")

    async def pause(self) -> None:
        """Stop it."""
        await self._remote.call("client", self._number, "pause")

    async def resume(self) -> None:
        """Let it go on."""
        await self._remote.call("client", self._number, "resume")

    async def restart(self) -> None:
        """Start it again."""
        await self._remote.call("client", self._number, "restart")
