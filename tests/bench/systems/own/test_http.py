"""What the HTTP client puts on its connection."""

from __future__ import annotations

import socket

from bench.systems.own.http import _Connection


def test_the_head_and_the_body_of_a_request_leave_together() -> None:
    connection = _Connection("n1")
    ours, theirs = socket.socketpair(type=socket.SOCK_DGRAM)  # it keeps the borders between sends
    with ours, theirs:
        connection.sock = ours
        connection.request("PUT", "/key", b"value")
        sent = theirs.recv(1000)
    assert sent.startswith(b"PUT /key ") and sent.endswith(b"\r\n\r\nvalue")
