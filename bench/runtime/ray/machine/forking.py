"""The script that a local Ray runs to start a worker. It has the fork server make that worker, and waits for its end.

The worker gets this process's arguments, environment, working folder and standard streams. This script uses nothing
but the standard library, so it starts in a few hundredths of a second. See :mod:`..workers.forks`.
"""

import marshal
import os
import socket
import sys

SOCKET = "forks"
"""The name of the server's socket in Ray's temporary folder."""
STREAMS = (0, 1, 2)


def main() -> None:
    """Order a worker, and return when it has ended."""
    folder = next(word for word in sys.argv if word.startswith("--temp-dir=")).partition("=")[2]
    with socket.socket(socket.AF_UNIX) as server:
        server.connect(os.path.join(folder, SOCKET))
        socket.send_fds(server, [b"\0"], STREAMS)
        server.sendall(marshal.dumps((sys.argv[1:], dict(os.environ), os.getcwd())))
        server.recv(1)


if __name__ == "__main__":
    main()
