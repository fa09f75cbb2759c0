"""The fork server, which makes the workers of a local Ray.

A new interpreter needs most of a second to import Ray and a host, and each crash in a trial uses up a worker. The
server imports both once, and forks a copy of itself whenever the raylet runs :mod:`..machine.forking`. A copy registers
with the raylet under its own process id, so it is an ordinary worker, which a crash kills as any other.
"""

import gc
import importlib
import marshal
import os
import signal
import socket
import socketserver
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from select import select

from ... import ray_internals
from ...embedded import installed
from ..machine import forking

PRELOADED = (ray_internals.WORKER_MODULE, "uvloop", "bench.runtime.ray.node.host")
_SERVE = f"import sys; sys.path[:] = sys.argv[2:]; import {__name__} as forks; forks.serve(int(sys.argv[1]))"


class ForkServer:
    """The server's process. It ends with its workers when it is closed, or when this process dies."""

    def __init__(self, folder: Path) -> None:
        """Start it without waiting for it. ``folder`` is Ray's temporary one, which no other user may enter."""
        with socket.socket(socket.AF_UNIX) as listener:  # it listens at once, so orders can wait for the imports
            listener.bind(str(folder / forking.SOCKET))
            listener.listen(socket.SOMAXCONN)
            self._process = subprocess.Popen(
                [sys.executable, "-P", "-c", _SERVE, str(listener.fileno()), *installed(sys.path)],
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                env={**os.environ, "OPENBLAS_NUM_THREADS": "1"},  # a process with threads must not fork
                pass_fds=[listener.fileno()],
                process_group=0,  # Ctrl-C must not reach it
            )

    def alive(self) -> bool:
        """Whether its process runs."""
        return self._process.poll() is None

    def close(self) -> None:
        """End it and its workers, and wait for that."""
        self._process.communicate(b"\n")  # a process that the user has forked would keep the pipe from closing


class _Worker(socketserver.StreamRequestHandler):
    """Turns a copy of the server into the worker that was ordered."""

    server: _Server

    def handle(self) -> None:
        self.server.socket.close()
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        os.setpgid(0, 0)  # the raylet kills the process group of a worker that it ends
        _, streams, _, _ = socket.recv_fds(self.connection, 1, len(forking.STREAMS))
        arguments, environment, folder = marshal.load(self.rfile)
        for number, stream in zip(forking.STREAMS, streams, strict=True):
            os.dup2(stream, number)
            os.close(stream)
        os.environ.clear()
        os.environ.update(environment)
        os.chdir(folder)
        ray_internals.run_worker(arguments)


class _Server(socketserver.ForkingUnixStreamServer):
    max_children = sys.maxsize


def serve(listener: int) -> None:
    """Make a worker per connection to a listening socket until standard input has a line or ends. Then kill them."""
    for name in PRELOADED:
        importlib.import_module(name)
    gc.freeze()  # a collection would write to these objects, and so copy their pages into each worker
    server = _Server("", _Worker, bind_and_activate=False)
    server.socket.close()
    server.socket = socket.socket(fileno=listener)
    signal.signal(signal.SIGCHLD, lambda *_: server.collect_children())  # to Ray, a zombie looks alive
    while sys.stdin not in select([server, sys.stdin], [], [])[0]:
        server.handle_request()
    for pid in list(server.active_children or ()):
        with suppress(ProcessLookupError):
            os.killpg(pid, signal.SIGKILL)
    os._exit(0)
