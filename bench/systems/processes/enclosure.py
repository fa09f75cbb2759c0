"""A call in a child process that lives in the clients' namespace of a private network, with no way out.

Clients must reach the addresses that servers announce, and a process with threads cannot enter a user namespace. So a
trial with packet-level links runs in this child as a whole. Its parent stays in the machine's network, and passes the
child's calls on to the keepers of the servers. The child kills itself when its parent dies.
"""

import os
import signal
import subprocess
import traceback
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from itertools import count
from multiprocessing.connection import Connection
from queue import SimpleQueue
from threading import Lock, Thread
from typing import Any, cast

from ...errors import HarnessError, UsageError
from .children import start_child
from .keepers import Call

Say = Callable[[Any], None]
"""Passes news of the trial, which must be picklable, from the child to its parent."""

END_S = 30.0
"""Seconds that an interrupted child may take to end its servers."""


class _Channel:
    """One end of the pipe, to which several threads write."""

    def __init__(self, pipe: Connection) -> None:
        self.pipe = pipe
        self._lock = Lock()

    def send(self, *message: Any) -> None:
        with self._lock, suppress(OSError):  # the reader notices that the other process has ended
            self.pipe.send(message)


class Enclosure:
    """The child, as its parent sees it."""

    def __init__(self, entrance: Sequence[str]) -> None:
        """``entrance``: the words before a command that run it in the clients' namespace."""
        self._child, pipe = start_child(entrance, __name__)
        self._channel = _Channel(pipe)
        self._said: SimpleQueue[tuple[str, Any]] = SimpleQueue()

    def run[T](self, function: Callable[[Call, Say], T], call: Call, say: Say) -> T:
        """The result of ``function(call, say)`` in the child, or its exception. Function and result must be picklable.

        Raises:
            HarnessError: the child died.
        """
        self._channel.send(function)
        Thread(target=self._listen, args=(call,), daemon=True).start()  # it goes on after Ctrl-C, for the clean-up
        while True:
            kind, what = self._said.get()
            if kind == "result":
                return cast(T, what)
            if kind == "error":
                raise what
            say(what)

    def _listen(self, call: Call) -> None:
        with self._channel.pipe as pipe:
            try:
                while True:
                    kind, *what = pipe.recv()
                    if kind == "call":
                        call(*what[1:]).add_done_callback(partial(self._answer, what[0]))
                    else:
                        self._said.put((kind, what[0]))
            except (EOFError, OSError):
                error: Exception = HarnessError(f"the process of the trial's clients ended with {self._child.wait()}")
            except Exception as other:
                error = other
        self._said.put(("error", error))

    def _answer(self, number: int, answer: Future[Any]) -> None:
        error = answer.exception()
        self._channel.send(number, error, None if error else answer.result())

    def close(self) -> None:
        """Interrupt the child if it still works, and wait until it has cleaned up."""
        try:
            self._child.send_signal(signal.SIGINT)
            with suppress(subprocess.TimeoutExpired):
                self._child.wait(END_S)
        finally:
            self._child.kill()
            self._child.wait()


class _Parent:
    """The parent, as the child sees it."""

    def __init__(self, pipe: Connection) -> None:
        self.channel = _Channel(pipe)
        self._numbers = count()
        self._waiting: dict[int, Future[Any]] = {}

    def call(self, node: str, order: str, *arguments: Any) -> Future[Any]:
        number = next(self._numbers)
        answer = self._waiting[number] = Future()
        self.channel.send("call", number, node, order, *arguments)
        return answer

    def listen(self) -> None:
        try:
            with suppress(EOFError, OSError):
                while True:
                    number, error, result = self.channel.pipe.recv()
                    if error is None:
                        self._waiting.pop(number).set_result(result)
                    else:
                        self._waiting.pop(number).set_exception(error)
        finally:
            os.kill(os.getpid(), signal.SIGKILL)


def serve(pipe: Connection) -> None:
    """The child's main function."""
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a parent in the background has passed on SIG_IGN
    parent = _Parent(pipe)
    try:
        (function,) = pipe.recv()
        Thread(target=parent.listen, daemon=True).start()
        last = "result", function(parent.call, partial(parent.channel.send, "say"))
    except BaseException as error:
        if not isinstance(error, UsageError | HarnessError | KeyboardInterrupt):
            error.add_note(f"In the trial's private network:\n{traceback.format_exc()}")
        last = "error", error
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    parent.channel.send(*last)
    os._exit(0)  # threads of client libraries must not keep the parent waiting
