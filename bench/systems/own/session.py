"""Calls the functions of a server's file under a timeout, and classifies what they raise.

The driver's event loop also carries the links between members, so nothing of the user's runs on it. A session has a
thread, with an event loop of its own for ``async`` functions. The thread is a daemon, unlike those of an executor,
because a function may never return.
"""

from __future__ import annotations

import asyncio
import inspect
from _thread import start_new_thread
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from contextlib import closing, suppress
from functools import partial
from queue import SimpleQueue
from threading import Semaphore
from typing import Any

from ...errors import UsageError
from ..interface import Refused, Unsure
from .http import Client
from .mistakes import raised
from .recipe import Function, Recipe

THREADS = 4096
"""The largest number of sessions with a thread in one trial, including those whose function has not returned."""
_closing: set[asyncio.Future[Any]] = set()


class Session:
    """One connection to a member, which serves one call at a time."""

    def __init__(self, recipe: Recipe, client: Client, threads: Semaphore | None) -> None:
        """Without ``threads``, functions run on the caller's event loop."""
        self._recipe = recipe
        self._client = client
        self._threads = threads
        self._calls: SimpleQueue[tuple[Callable[[], Any], Future[Any]] | None] = SimpleQueue()
        if threads is not None:
            if not threads.acquire(blocking=False):
                raise UsageError(
                    f"the functions of {recipe.name} occupy {THREADS:,} threads: lower the rate or the number of "
                    "clients, and pass client.timeout_s to the library that they use"
                )
            # Thread.start would hold up the loop until the new thread runs, which takes long on a busy machine.
            start_new_thread(self._serve, (threads,))

    async def connect(self) -> None:
        """Call the file's ``connect``, if it has one."""
        if self._recipe.calls.connect is not None:
            self._client.connection = await self.call("connect", self._recipe.calls.connect)

    async def call(self, what: str, function: Function, *arguments: object) -> Any:
        """What a function returns; ``what`` is its name in messages.

        Raises:
            Refused: it reported that nothing happened.
            Unsure: it raised something else, or did not return in time.
            UsageError: it has a mistake that no state of the server explains.
        """
        client, refused = self._client, self._recipe.refused
        client._begin_call()
        try:
            async with asyncio.timeout(client.timeout_s):
                return await self._begin(partial(function, client, *arguments))
        except Refused as error:
            raise Refused(f"{what} was refused: {error}".removesuffix(": ")) from None
        except TimeoutError:
            raise Unsure(f"{what} did not return within {client.timeout_s:g} s (request_timeout_s)") from None
        except (NameError, ImportError, UsageError) as error:
            raise UsageError(raised(what, function, error)) from None
        except Exception as error:
            outcome = Refused if refused is not None and refused.search(str(error)) else Unsure
            raise outcome(raised(what, function, error)) from None

    def _begin(self, call: Callable[[], Any]) -> Awaitable[Any]:
        if self._threads is None:
            coroutine: Awaitable[Any] = call()
            return coroutine
        future: Future[Any] = Future()
        self._calls.put((call, future))
        return asyncio.wrap_future(future)

    def _serve(self, threads: Semaphore) -> None:
        with closing(asyncio.Runner()) as runner:  # it creates its loop on first use
            for call, future in iter(self._calls.get, None):
                if future.set_running_or_notify_cancel():
                    try:
                        future.set_result(self._finish(runner, call()))
                    except (StopIteration, SystemExit, asyncio.CancelledError) as error:  # they would upset the loop
                        future.set_exception(RuntimeError(repr(error)).with_traceback(error.__traceback__))
                    except Exception as error:
                        future.set_exception(error)
            self._client._close()
            with suppress(Exception):  # the connection may be broken, or have nothing to close
                self._finish(runner, self._client.connection.close())
        threads.release()

    def _finish(self, runner: asyncio.Runner, result: Any) -> Any:
        return runner.run(asyncio.wait_for(result, self._client.timeout_s)) if inspect.isawaitable(result) else result

    def usable(self) -> bool:
        """False if its connection says that it is closed, as ours for Redis and those of asyncpg do."""
        connection = self._client.connection
        closed = getattr(connection, "is_closed", None) or getattr(connection, "broken", False)
        return (closed() if callable(closed) else closed) is not True

    def close(self) -> None:
        """Close it, without waiting for a function that still runs."""
        if self._threads is not None:
            self._calls.put(None)
        elif (connection := self._client.connection) is not None:
            # asyncpg's close would wait for a server that may be paused.
            closed = getattr(connection, "terminate", connection.close)()
            if inspect.isawaitable(closed):
                task = asyncio.ensure_future(closed)
                _closing.add(task)  # the loop itself holds only weak references
                task.add_done_callback(_closing.discard)
