"""The client that a server's functions get: a member's address, and HTTP requests to it."""

from __future__ import annotations

import select
import socket
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from http.client import HTTPConnection
from json import dumps, loads
from typing import Any
from urllib.parse import urlencode

from ..interface import Refused
from .member import Member

ELSEWHERE = (301, 307, 308)
"""The redirects that ask for the same request at another server. 302 and 303 may follow a request that had effect."""


@dataclass(frozen=True)
class Response:
    """An HTTP response.

    Attributes:
        status: Its status code.
        text: Its body.
        headers: Its headers, by their names in lower case.
    """

    status: int
    text: str
    headers: Mapping[str, str]

    def json(self) -> Any:
        """The body, parsed as JSON."""
        return loads(self.text)


class HttpError(Exception):
    """A response with an unexpected status. Its text is ``HTTP 503: the body``."""

    def __init__(self, response: Response) -> None:
        super().__init__(f"HTTP {response.status}: {response.text.strip()}")
        self.response = response


class _Connection(HTTPConnection):
    """Sends a request in one piece. Its base class sends the body separately, which a link would delay or lose anew."""

    def request(self, *arguments: Any, **options: Any) -> None:
        self._pieces: list[bytes] = []
        super().request(*arguments, **options)
        super().send(b"".join(self._pieces))

    def send(self, data: Any) -> None:
        self._pieces.append(data)


class Client:
    """The way to one member. It serves one call at a time, and never repeats a request.

    Attributes:
        member: The member that is asked.
        host: The address to connect to. It is a proxy's if the trial delays or cuts the links of clients.
        port: The port to connect to.
        timeout_s: The time that one call of a function may take.
        connection: What the file's ``connect`` returned.
    """

    def __init__(
        self, member: Member, where: tuple[str, int], timeout_s: float, reach: Callable[[], tuple[str, int]]
    ) -> None:
        self.member = member
        self.host, self.port = where
        self.timeout_s = timeout_s
        self.connection: Any = None
        self._reach = reach
        self._http = _Connection(member.address, member.port)
        self._sent = False

    def get(self, path: str, **options: Any) -> Response:
        """A GET; see :meth:`request`."""
        return self.request("GET", path, **options)

    def put(self, path: str, body: str | bytes | None = None, **options: Any) -> Response:
        """A PUT; see :meth:`request`."""
        return self.request("PUT", path, body, **options)

    def post(self, path: str, body: str | bytes | None = None, **options: Any) -> Response:
        """A POST; see :meth:`request`."""
        return self.request("POST", path, body, **options)

    def request(
        self,
        method: str,
        path: str,
        body: str | bytes | None = None,
        *,
        json: Any = None,
        params: Mapping[str, Any] | None = None,
        headers: Mapping[str, str] | None = None,
        allow: Collection[int] = (),
    ) -> Response:
        """Make an HTTP request. ``params`` go into the query, and ``json`` is encoded as the body.

        Raises:
            Refused: the first request of a call found no connection, or was redirected.
            HttpError: the status is neither 2xx nor in ``allow``.
        """
        if json is not None:
            body, headers = dumps(json), {"Content-Type": "application/json", **(headers or {})}
        if params:
            path += ("&" if "?" in path else "?") + urlencode(params)
        untouched = not self._sent  # an earlier request of the same call may have had an effect
        try:
            self._connect()
        except OSError as error:
            if untouched:
                raise Refused(f"no connection: {error}") from None
            raise
        self._sent = True
        try:
            self._http.request(method, path, body.encode() if isinstance(body, str) else body, headers or {})
            with self._http.getresponse() as raw:
                fields = {name.lower(): value for name, value in raw.getheaders()}
                response = Response(raw.status, raw.read().decode(errors="replace"), fields)
        except BaseException:
            self._http.close()
            raise
        if 200 <= response.status < 300 or response.status in allow:
            return response
        if response.status in ELSEWHERE and untouched:
            raise Refused(f"HTTP {response.status}: redirected")
        raise HttpError(response)

    def _connect(self) -> None:
        if self._http.sock is not None:
            idle = select.poll()
            idle.register(self._http.sock, select.POLLIN)
            if not idle.poll(0):  # an idle connection is readable only once the server has closed it
                return
            self._http.close()
        self._http.sock = socket.create_connection(self._reach(), self.timeout_s)
        self._http.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def _begin_call(self) -> None:
        self._sent = False

    def _close(self) -> None:
        self._http.close()
