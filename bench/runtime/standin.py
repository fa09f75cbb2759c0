"""A script that a raylet starts in place of its agents and workers; see :mod:`.lean`.

- ``idle`` does nothing.
- ``listen IP PORT_FILE COMMAND...`` reserves a port and writes it to the file. Once the raylet connects, it becomes the
  real agent (``COMMAND``) at that port. The raylet retries until the agent answers.
- ``worker SOCKET COMMAND...`` has the fork server (:mod:`.forkserver`) run a worker, and lives as long as that does.
  If the worker needs a runtime environment, or the server is gone, it runs ``COMMAND`` itself.

All end with the raylet. The script needs nothing but the standard library, and starts in some milliseconds.
"""

import marshal
import os
import select
import socket
import sys

CHECK_S = 0.5
"""Seconds between two checks whether the raylet still runs."""


def wait_for(*sockets: socket.socket) -> None:
    """Return when one of them can be read, or exit when the raylet has."""
    while not select.select(sockets, (), (), CHECK_S)[0]:
        if os.getppid() != raylet:
            sys.exit()


def listen(ip: str, port_file: str, *command: str) -> None:
    """See the module."""
    with socket.create_server((ip, 0), family=socket.AF_INET6 if ":" in ip else socket.AF_INET) as server:
        port = server.getsockname()[1]
        with open(f"{port_file}.new", "w") as file:
            file.write(str(port))
        os.replace(f"{port_file}.new", port_file)
        wait_for(server)
    os.execv(command[0], [*command, f"--runtime-env-agent-port={port}"])


def worker(address: str, python: str, setup: str, *arguments: str) -> None:
    """See the module. The command is Python, Ray's script that sets up runtime environments, and the worker's own."""
    if any(word.startswith("--serialized-runtime-env-context=") for word in arguments):
        os.execv(python, [python, setup, *arguments])
    argv = [word for word in arguments if not word.startswith("--language=")]  # meant for the setup script
    with socket.socket(socket.AF_UNIX) as server:
        if argv[0].endswith(".py") and forked(server, address, argv):  # else it begins with options for Python
            wait_for(server)
            return
    os.execv(python, [python, *argv])


def forked(server: socket.socket, address: str, argv: list[str]) -> bool:
    """Ask for a process with these arguments, and our environment, folder and standard streams.

    It also gets a pipe whose other end stays open, and unused, for as long as this process lives.
    """
    lifeline, _ = os.pipe()
    try:
        server.connect(address)
        socket.send_fds(server, [b"."], [0, 1, 2, lifeline])
        server.sendall(marshal.dumps((argv, dict(os.environ), os.getcwd())))
        return bool(server.recv(1))
    except OSError:
        return False


raylet = os.getppid()

if __name__ == "__main__":
    if sys.argv[1] == "listen":
        listen(*sys.argv[2:])
    elif sys.argv[1] == "worker":
        worker(*sys.argv[2:])
    else:
        wait_for()
