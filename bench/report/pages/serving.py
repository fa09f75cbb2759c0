"""The runs of a folder in a browser: over loopback only, read-only, and nothing outside the folder.

What keeps it so:

- The socket is bound to 127.0.0.1. A page elsewhere that makes its name resolve to it (DNS rebinding) is refused by its
  ``Host`` header, and any other by ``Origin`` and ``Sec-Fetch-Site``.
- Other users of the machine lack the token. It is new at each start, and begins the path of every page. A browser
  would send a cookie to every other port as well.
- No ``Referer`` carries that path away (``Referrer-Policy``). Markup can lift that policy, so stored markup is shown
  only as :mod:`..stored_markup` allows. A report's links are relative, so a saved one lacks the token.
- ``GET`` and ``HEAD`` only; nothing on disk changes. An add-on may add forms, which write answers.
- An address is split and unquoted once; ``..``, hidden names and anything with a backslash or a NUL are refused. Files
  are opened part by part below the folder without following links.
- Nothing of a response may load from elsewhere (``Content-Security-Policy``), nor be framed or read by other sites. Of
  scripts only those of the templates run, and those of a page with the user's signature, told by their hash:
  not what somebody put into the files of a run.
"""

import hmac
import os
import re
import secrets
import stat
import traceback
from collections.abc import Callable
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, quote, unquote_to_bytes, urlsplit

from ...errors import UsageError
from ...support import private
from .responses import Moved, Refused, not_found, policy, policy_for, refusal_page
from .site import Site

LOOPBACK = "127.0.0.1"
TOKEN_IN_PATH = re.compile(r"/([^/?#]*)")
TOKEN_IN_QUERY = re.compile(r"(?<=[?&])token=([^&#]*)&?")
TRIAL_PAGE = re.compile(r"trial-(\w+)\.html")
SCRIPT = re.compile(rb"<script>(.*?)</script>", re.DOTALL)
TYPES = {
    ".json": "application/json",
    ".parquet": "application/vnd.apache.parquet",
    ".csv": "text/csv; charset=utf-8",
    ".md": "text/plain; charset=utf-8",
    ".png": "image/png",
}
"""What is handed out of a run's folder, by the end of its name; its report comes as the page of the run."""
HTML = "text/html; charset=utf-8"
TEXT = "text/plain; charset=utf-8"
HEADERS = {
    "X-Content-Type-Options": "nosniff",
    "X-Frame-Options": "DENY",
    "Referrer-Policy": "no-referrer",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cache-Control": "no-cache",
}


def parts_of(target: str) -> tuple[list[str], bool]:
    """The names in the path of a request, unquoted once, and whether it ends in a slash.

    Raises:
        Refused: it is no path below the folder.
    """
    if not target.startswith("/"):
        raise Refused(HTTPStatus.BAD_REQUEST, "The address must begin with a slash.")
    try:
        path = unquote_to_bytes(target.partition("?")[0].partition("#")[0]).decode("utf-8")
    except UnicodeDecodeError:
        raise Refused(HTTPStatus.BAD_REQUEST, "The address is not UTF-8.") from None
    parts = path[1:].split("/")
    folder = parts[-1] == ""
    names = parts[:-1] if folder else parts
    if any(not name or name.startswith(".") or "\\" in name or "\0" in name for name in names):
        raise not_found()
    return names, folder


def read_below(root: Path, names: list[str]) -> bytes:
    """The bytes of a regular file below ``root``, opened name by name without following a link.

    Raises:
        Refused: there is none.
    """
    opened = []
    try:
        opened.append(os.open(root, os.O_RDONLY | os.O_DIRECTORY))
        for name in names[:-1]:
            opened.append(os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=opened[-1]))
        # without O_NONBLOCK, opening a pipe would wait for its writer
        opened.append(os.open(names[-1], os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=opened[-1]))
        if not stat.S_ISREG(os.fstat(opened[-1]).st_mode):
            raise not_found()
        with os.fdopen(opened.pop(), "rb") as file:
            return file.read()
    except OSError, ValueError:
        raise not_found() from None
    finally:
        for descriptor in opened:
            os.close(descriptor)


class Handler(BaseHTTPRequestHandler):
    """Answers one connection."""

    server_version = "quorumbench"
    sys_version = ""
    protocol_version = "HTTP/1.1"
    timeout = 15
    site: Site
    token: str
    _admitted = False
    """Whether the present request has the token."""

    @property
    def base(self) -> str:
        """What the path of every page begins with."""
        return f"/{self.token}"

    def do_GET(self) -> None:
        """A page, or a file."""
        self._answer(self._get)

    def do_HEAD(self) -> None:
        """The same without its body."""
        self._answer(self._get)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("do_"):  # any other method
            return self._refuse_method
        raise AttributeError(name)

    def _refuse_method(self) -> None:
        self.close_connection = True  # its body is not read
        refused = Refused(HTTPStatus.METHOD_NOT_ALLOWED, "This is for reading: GET and HEAD only.")
        self._send(refused.status, TEXT, f"{refused}\n".encode(), {"Allow": "GET, HEAD"})

    def _get(self, names: list[str], folder: bool) -> None:
        self._send(HTTPStatus.OK, *self._found(names, folder))

    def _answer(self, respond: Callable[[list[str], bool], None]) -> None:
        if "Content-Length" in self.headers or "Transfer-Encoding" in self.headers:
            self.close_connection = True  # a body that is left unread must not be taken for the next request
        self._admitted = False
        try:
            self._check_host()
            self._check_origin()
            self._check_token()
            self._admitted = True
            respond(*parts_of(self.path))
        except Moved as moved:
            self._send(HTTPStatus.MOVED_PERMANENTLY, HTML, b"", {"Location": self.base + moved.to})
        except Refused as refused:
            self._refuse(refused)
        except BrokenPipeError, ConnectionResetError:
            self.close_connection = True
        except OSError, ValueError:  # a name that no file can have, a file that went away meanwhile
            self._refuse(not_found())
        except Exception as error:  # one broken run takes down no other
            traceback.print_exc()  # its text may name paths, so it stays out of the page
            text = f"The page could not be made ({type(error).__name__}). The terminal of bench serve says why."
            self._refuse(Refused(HTTPStatus.INTERNAL_SERVER_ERROR, text))

    def _refuse(self, refused: Refused) -> None:
        """A browser gets a page that leads on, and a script gets the sentence."""
        if self._wants_page:
            self._send(refused.status, HTML, refusal_page(refused, f"{self.base}/" * self._admitted).encode())
        else:
            self._send(refused.status, TEXT, f"{refused}\n".encode())

    @property
    def _wants_page(self) -> bool:
        return self.command == "GET" and "text/html" in self.headers.get("Accept", "")

    @property
    def query(self) -> dict[str, str]:
        """The values after the question mark of the request."""
        return dict(parse_qsl(urlsplit(self.path).query))

    def _check_host(self) -> None:
        address: Any = self.server.server_address
        port = address[1]
        allowed = {f"{name}:{port}" for name in (LOOPBACK, "localhost")}
        allowed |= {LOOPBACK, "localhost"} if port == 80 else set()
        hosts = self.headers.get_all("Host") or []
        if len(hosts) != 1 or hosts[0].strip().lower() not in allowed:
            raise Refused(
                HTTPStatus.MISDIRECTED_REQUEST, f"This server answers to http://{LOOPBACK}:{port} only, from here."
            )

    def _check_origin(self) -> None:
        """Another site may link to a page, since opening one changes nothing. It may ask for nothing else."""
        ours = [f"http://{self.headers['Host'].strip().lower()}"]
        reading = self.command in ("GET", "HEAD")
        purpose = (self.headers["Sec-Fetch-Mode"], self.headers["Sec-Fetch-Dest"])
        linked = reading and purpose == ("navigate", "document")
        own = self.headers.get("Sec-Fetch-Site", "none") in ("same-origin", "none")
        # Browsers name the origin of every POST, so one without it comes from no page of ours.
        if self.headers.get_all("Origin", ours if reading else []) != ours or not (own or linked):
            raise Refused(HTTPStatus.FORBIDDEN, "Requests from other origins are refused.")

    def _check_token(self) -> None:
        """Take the token off the address. It is the first name of the path, or ``?token=`` in the query.

        Raises:
            Moved: a browser has the token elsewhere than in the path, where the links of a page need it.
        """
        in_path = TOKEN_IN_PATH.match(self.path)
        if in_path is not None and self._is_token(in_path[1]):
            self.path = self.path[in_path.end() :]
            if not self.path.startswith("/"):
                raise Moved(f"/{self.path}")
        elif any(map(self._is_token, TOKEN_IN_QUERY.findall(self.path))):
            self.path = TOKEN_IN_QUERY.sub("", self.path).rstrip("?&")
            if self._wants_page:
                raise Moved(self.path)
        else:
            raise Refused(HTTPStatus.FORBIDDEN, "Open the address that bench serve has printed, with its token.")

    def _is_token(self, given: str) -> bool:
        return hmac.compare_digest(given.encode(), self.token.encode())

    def _found(self, names: list[str], folder: bool) -> tuple[str, bytes] | tuple[str, bytes, dict[str, str]]:
        if not names:
            return HTML, self.site.index()
        if names == ["compare"] and not folder and (query := self.query):
            return HTML, self.site.comparison(query.get("before", ""), query.get("after", ""), "force" in query)
        if len(names) == 1 and not folder:
            if (self.site.root / names[0]).is_dir():
                raise Moved(f"/{quote(names[0], safe='')}/")
            # A signed page cannot be rendered again, so it keeps the scripts of the release that wrote it.
            page = self.site.document(names[0])
            return HTML, page, {"Content-Security-Policy": policy_for(SCRIPT.findall(page))}
        if names[1:] == ["progress"] and not folder:
            return HTML, self.site.progress(names[0])
        if len(names) == 1 or names[1:] == ["report.html"]:
            return HTML, self.site.report(names[0])
        if len(names) == 2 and not folder and (trial := TRIAL_PAGE.fullmatch(names[1])):
            return HTML, self.site.trial(names[0], trial[1])
        kind = TYPES.get(os.path.splitext(names[-1])[1])
        if folder or kind is None:
            raise not_found()
        return kind, read_below(self.site.root, names)

    def _send(self, status: HTTPStatus, kind: str, body: bytes, more: dict[str, str] | None = None) -> None:
        self.send_response(status)
        own = {"Content-Security-Policy": policy(), "Content-Type": kind, "Content-Length": str(len(body))}
        if self.close_connection:
            own["Connection"] = "close"
        for name, value in (HEADERS | own | (more or {})).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:
        """Nothing: the reader is at the same machine."""


class Server(ThreadingHTTPServer):
    """Serves a site on loopback."""

    daemon_threads = True

    def __init__(self, site: Site, port: int, handler: type[Handler] = Handler) -> None:
        """``port``: 0 takes any that is free.

        Raises:
            UsageError: the port is taken, or not for everybody.
        """
        self.token = secrets.token_hex(private.BYTES)
        try:
            super().__init__((LOOPBACK, port), type("SiteHandler", (handler,), {"site": site, "token": self.token}))
        except OSError as error:
            why = (
                "is taken" if isinstance(error, OSError) and error.errno == 98 else f"cannot be used: {error.strerror}"
            )
            raise UsageError(f"port {port} {why}: give another with --port, or 0 for any that is free") from None

    def address(self, page: str = "") -> str:
        """The address of a page for the browser, with the token."""
        return f"http://{LOOPBACK}:{self.server_address[1]}/{page}?token={self.token}"
