"""The process of a relay (:mod:`.packets`, :mod:`.connections`). It has nothing else to do, so nothing delays it.

It takes orders from its parent, and ends when that does.
"""

import asyncio
import gc
import os
import sys
from contextlib import suppress
from multiprocessing.connection import Connection
from threading import Lock
from typing import Any

import uvloop

from ...errors import HarnessError
from ..processes.children import start_child
from ..processes.namespaces import entitled, entrance
from .connections import ConnectionRelay
from .packets import Relay
from .peers import CONNECT_S, BaseRelay, Plan

START_S = 60.0
ANSWER_S = CONNECT_S + 2


class RelayProcess:
    """A relay, as its parent sees it.

    Attributes:
        address: where the other relays reach it.
        entrances: for each of its namespaces, the words before a command that run it there.
    """

    def __init__(self, plan: Plan) -> None:
        """Start it.

        Raises:
            UsageError: this machine forbids network namespaces.
            HarnessError: it does not start.
        """
        self._lock = Lock()
        self._name = f"the relay of the {'private network' if plan.addresses else 'TCP proxy'}"
        self._process, self._pipe = start_child(entitled() if plan.addresses else (), __name__)
        try:
            self.address, descriptors = self.ask("open", plan, within_s=START_S)
        except BaseException:
            self.close()
            raise
        self.entrances = {name: entrance(entitled(), self._process.pid, each) for name, each in descriptors.items()}

    def check(self) -> None:
        """Raise :class:`HarnessError` if it has ended."""
        if (code := self._process.poll()) is not None:
            raise HarnessError(f"{self._name} ended with {code}, and no fault had asked for that")

    def ask(self, order: str, *arguments: Any, within_s: float = ANSWER_S) -> Any:
        """The result of one of the orders of its kind of :class:`.peers.BaseRelay`.

        Raises:
            HarnessError: the order failed, or the relay has ended or does not answer.
        """
        with self._lock:
            try:
                self._pipe.send((order, arguments))
                if not self._pipe.poll(within_s):
                    self.close()  # its late answer would be taken for that of the next order
                    raise HarnessError(f"{self._name} did not answer within {within_s:g} s")
                answer = self._pipe.recv()
            except (EOFError, OSError):
                self.close()
                self.check()
                raise
        if isinstance(answer, HarnessError):
            raise answer
        return answer

    def close(self) -> None:
        """End it. Each namespace then ends with the last process in it."""
        self._process.kill()
        self._process.wait()
        self._pipe.close()


def serve(pipe: Connection) -> None:
    """The child's main function."""
    with suppress(EOFError, ConnectionError):
        uvloop.run(_serve(pipe))
    sys.stderr.flush()
    os._exit(0)


async def _serve(pipe: Connection) -> None:
    ordered = asyncio.Event()
    asyncio.get_running_loop().add_reader(pipe.fileno(), ordered.set)
    gc.freeze()  # a collection of all that was imported would stop the links for 0.1 s
    relay: BaseRelay | None = None
    while True:
        while not pipe.poll():
            ordered.clear()
            await ordered.wait()
        order, arguments = pipe.recv()
        try:
            if relay is None:
                (plan,), arguments = arguments, ()
                relay = Relay(plan) if plan.addresses else ConnectionRelay(plan)
            answer = await getattr(relay, order)(*arguments)
        except HarnessError as error:
            answer = error
        pipe.send(answer)
