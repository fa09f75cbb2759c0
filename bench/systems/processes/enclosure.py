"""A call in a child process that has a network namespace of its own, with no way out.

A process with threads cannot enter a user namespace, and an ordinary user has no other way to get a network namespace.
So a trial with packet-level links runs in this child as a whole, with its clients. The child keeps the user's id. It
kills itself when its parent dies, and the janitor of its servers then cleans up as after any killed driver.
"""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import threading
import traceback
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from multiprocessing.connection import Connection, Pipe
from typing import Any, TypeVar, cast

from ...errors import HarnessError, UsageError

T = TypeVar("T")
Say = Callable[[str], None]

TOOLS = {"unshare": "util-linux", "nsenter": "util-linux", "ip": "iproute2"}
"""The programs that are needed, with Debian's package of each."""
WAYS = (("--net",), ("--net", "--user", "--map-current-user", "--keep-caps"))
"""Options of ``unshare``: those that need root, and those that do not."""
END_S = 30.0
"""Seconds that an interrupted child may take to end its servers."""

_inside = False


def tool(name: str) -> str:
    """The path of one of :data:`TOOLS`, which an ordinary user may not have on the PATH; empty if it is missing."""
    return shutil.which(name) or shutil.which(name, path="/usr/sbin:/sbin") or ""


def inside() -> bool:
    """Whether this process is such a child, and may therefore change its network."""
    return _inside


@cache
def _unshare() -> tuple[str, ...]:
    """The words before a command that give it a network namespace.

    Raises:
        UsageError: there are none on this machine.
    """
    for name, package in TOOLS.items():
        if not tool(name):
            raise UsageError(f"packet-level links need the program {name}: install Debian's package {package}")
    for options in WAYS:
        words = (tool("unshare"), *options)
        # Some distributions grant the namespace but no rights in it, so this attempt has to use one.
        attempt = [*words, tool("ip"), "link", "add", "type", "veth"]
        done = subprocess.run(attempt, capture_output=True, text=True, check=False)
        if not done.returncode:
            return words
    reason = done.stderr.strip().partition("\n")[0]
    raise UsageError(
        f"packet-level links need a network namespace, which this process cannot set up ({reason}): run it as root, "
        "or allow unprivileged user namespaces; in Docker, start the container with --cap-add SYS_ADMIN "
        "--cap-add NET_ADMIN"
    )


def missing() -> str | None:
    """Why there can be no packet-level links on this machine, in a sentence; None if there can."""
    try:
        _unshare()
    except UsageError as error:
        return str(error)
    return None


def _network() -> int:
    return os.stat("/proc/thread-self/ns/net").st_ino


def enclosed(function: Callable[[Say], T], say: Say) -> T:
    """The result of ``function(say)`` in the child, or its exception. Function and result must be picklable.

    Raises:
        UsageError: :func:`missing` has a reason.
        HarnessError: the child died.
    """
    words = _unshare()
    ours, theirs = Pipe()
    with ours:
        with theirs:
            child = subprocess.Popen(
                [*words, sys.executable, "-P", "-c", f"import {__name__} as it; it.serve({theirs.fileno()})"],
                stdin=subprocess.DEVNULL,
                pass_fds=[theirs.fileno()],
                env={**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
                start_new_session=True,  # Ctrl-C reaches it once, through this process
            )
        try:
            return cast(T, _outcome(ours, function, say, child))
        finally:
            _end(child, ours)


def _outcome(pipe: Connection, function: Callable[[Say], Any], say: Say, child: subprocess.Popen[bytes]) -> Any:
    request: Any = (_network(), function)
    while True:
        try:
            if request is not None:
                pipe.send(request)
            request, (kind, what) = None, pipe.recv()
        except (EOFError, ConnectionError):
            raise HarnessError(f"the process in the run's network namespace ended with {child.wait()}") from None
        if kind == "result":
            return what
        if kind == "error":
            raise what
        say(what)


def _end(child: subprocess.Popen[bytes], pipe: Connection) -> None:
    """Interrupt the child if it still works, and wait until it has cleaned up."""
    try:
        child.send_signal(signal.SIGINT)
        with suppress(EOFError, OSError):
            while pipe.poll(END_S) and os.read(pipe.fileno(), 1 << 16):  # else a long last message would block it
                pass
    finally:
        child.kill()
        child.wait()


def serve(descriptor: int) -> None:
    """The child's main function."""
    global _inside
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a parent in the background has passed on SIG_IGN
    os.set_inheritable(descriptor, False)
    pipe = Connection(descriptor)

    def follow_parent() -> None:
        with suppress(OSError):
            pipe.poll(None)  # it sends nothing more, so this is its end
        os.kill(os.getpid(), signal.SIGKILL)

    try:
        outer, function = pipe.recv()
        _inside = _network() != outer
        threading.Thread(target=follow_parent, daemon=True).start()
        last = "result", function(lambda text: pipe.send(("say", text)))
    except BaseException as error:
        if not isinstance(error, UsageError | HarnessError | KeyboardInterrupt):
            error.add_note(f"In the run's network namespace:\n{traceback.format_exc()}")
        last = "error", error
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    with suppress(OSError):
        pipe.send(last)
    os._exit(0)  # threads of client libraries must not keep the parent waiting
