"""A process that imports Ray and our hosts once, and forks the workers of a local Ray.

A new worker spends nearly all of its start on imports. This server does them while the driver imports and starts Ray.
The raylet starts a stand-in for each worker (:mod:`.standin`), which asks for a fork; the fork registers with the
raylet under its own pid. Either of the two ends when the other does. The server ends with the driver.

The file is also the server's script, so it imports nothing of quorumbench.
"""

from __future__ import annotations

import fcntl
import gc
import importlib
import marshal
import os
import runpy
import select
import signal
import socket
import subprocess
import sys
from collections.abc import Sequence

OF_RAY = ("ray._private.workers.default_worker", "uvloop")
"""Modules that every worker imports before its first task."""


class ForkServer:
    """The driver's handle.

    Attributes:
        address: path of the socket, at which requests can be made at once.
    """

    def __init__(self, folder: str, path: Sequence[str], modules: Sequence[str]) -> None:
        """Start the server.

        Args:
            folder: for the socket; nobody else may have access to it.
            path: folders to search first for modules.
            modules: to import besides Ray's.
        """
        self.address = os.path.join(folder, "forks")
        # Ray reads these two only when it is imported. A worker without a job joins that of its first task, as those
        # do that a raylet starts in advance. It watches this process, and learns of the raylet's end by its stand-in.
        fixed = {"RAY_JOB_ID": "ffffffff", "RAY_RAYLET_PID": str(os.getpid())}
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(self.address)
            listener.listen(socket.SOMAXCONN)
            self._process = subprocess.Popen(
                [sys.executable, "-P", __file__, str(listener.fileno()), ",".join(modules), *path],
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                pass_fds=[listener.fileno()],
                env={"OMP_NUM_THREADS": "1", **os.environ, **fixed},  # as Ray sets it before a worker imports numpy
                process_group=0,  # Ctrl-C must not reach it
            )

    def close(self) -> None:
        """End the server; workers that it has forked go on."""
        self._process.kill()
        self._process.communicate()


def random_id_of_a_fork() -> bytes:
    """The first id that Ray draws in a fork.

    Ray seeds its generator at first use, and never again. If an import has used it, as defining an actor class does,
    all forks draw the same ids, and crash when they store objects under them.
    """
    import ray

    reading, writing = os.pipe()
    if (pid := os.fork()) == 0:
        try:
            os.write(writing, ray.NodeID.from_random().binary())
        finally:
            os._exit(0)
    os.close(writing)
    os.waitpid(pid, 0)
    with open(reading, "rb") as drawn:
        return drawn.read()


def serve(listener: socket.socket) -> socket.socket:
    """Fork for each request, and exit when standard input ends. Returns only in a fork, with its connection."""
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # the kernel reaps them
    while 0 not in select.select([0, listener.fileno()], (), ())[0]:
        connection, _ = listener.accept()
        if os.fork() == 0:
            listener.close()
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            return connection
        connection.close()
    sys.exit()


def become_worker(connection: socket.socket) -> None:
    """Take over what the stand-in was started with, and run Ray's worker."""
    *streams, lifeline = socket.recv_fds(connection, 1, 4)[1]
    os.set_inheritable(lifeline, False)
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
        os.close(stream)
    with connection.makefile("rb") as request:
        sys.argv, environment, folder = marshal.load(request)
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    # Ray's settings, such as authentication, come from the environment.
    importlib.import_module("ray._raylet").Config.initialize("")
    os.setpgid(0, 0)  # the raylet kills the process group of a worker that ends
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})  # as in all of Ray's processes
    # The only event on this pipe is the end of the stand-in. The kernel then kills us, even if we are stopped.
    fcntl.fcntl(lifeline, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(lifeline, fcntl.F_SETSIG, signal.SIGKILL)
    fcntl.fcntl(lifeline, fcntl.F_SETFL, os.O_ASYNC)
    connection.sendall(b".")  # fails if it has ended already
    runpy.run_path(sys.argv[0], run_name="__main__")


def main(listener: str, modules: str, *path: str) -> None:
    """The server. If an import fails or makes forks unsafe, it ends, and workers start without it."""
    sys.path[:0] = path
    gc.disable()
    for module in (*OF_RAY, *filter(None, modules.split(","))):
        importlib.import_module(module)
    if random_id_of_a_fork() == random_id_of_a_fork():
        return
    gc.freeze()  # so that no fork copies these pages only to collect garbage
    gc.enable()
    become_worker(serve(socket.socket(fileno=int(listener))))


if __name__ == "__main__":
    main(*sys.argv[1:])
