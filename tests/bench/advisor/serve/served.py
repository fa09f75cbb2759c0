"""A real server with forms on loopback, a client that asks as its pages do, and the processes that it starts."""

import base64
import http.client
import json
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import psutil

from bench.advisor.serve.bounds import Bounds
from bench.advisor.serve.server import AskingServer
from bench.report.pages.site import Site
from bench.report.sources import load

GC_LOG = "".join(
    f"[{at}.000s][info][gc] GC({at // 900}) Pause Full (System.gc()) 40M->29M(64M) {length}.000ms\n"
    for at, length in ((900, 2100), (1800, 350), (2700, 7900))
)
SLOW = "gossip"
"""A question whose trials take long enough to be stopped."""


@dataclass
class Client:
    address: str
    """As the server prints it."""

    @property
    def port(self) -> int:
        return int(urlsplit(self.address).port or 0)

    @property
    def base(self) -> str:
        return f"/{self.address.partition('token=')[2]}"

    def ask(self, path: str, body: bytes | None = None, **headers: str | None) -> tuple[int, str]:
        """A GET, or a POST of ``body``, below the token. A header that is None is left out."""
        path = self.base + path.removeprefix(self.base)
        own = {"Origin": f"http://127.0.0.1:{self.port}", "Content-Type": "application/json"} if body else {}
        given = own | {name.replace("_", "-"): value for name, value in headers.items()}
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)) as connection:
            sent = {name: value for name, value in given.items() if value is not None}
            connection.request("POST" if body else "GET", path, body, sent)
            reply = connection.getresponse()
            return reply.status, reply.read().decode()

    def start(self, question: str, values: dict[str, str] | None = None, **files: dict[str, str]) -> dict[str, Any]:
        return self.json(f"/ask/{question}", json.dumps({"values": values or {}, "files": files}).encode())

    def json(self, path: str, body: bytes | None = None) -> Any:
        status, text = self.ask(path, body)
        assert status == 200, text
        return json.loads(text)

    def end(self, status: dict[str, Any]) -> dict[str, Any]:
        """The last status of a job."""
        if status["state"] != "running":
            return status
        return until(lambda: (now := self.json(f"{status['address']}/status"))["state"] != "running" and now)


def file(data: str | bytes, name: str = "", **more: str) -> dict[str, str]:
    return {"name": name, "data": base64.b64encode(data.encode() if isinstance(data, str) else data).decode(), **more}


def until[T](found: Callable[[], T]) -> T:
    deadline = time.monotonic() + 200
    while not (value := found()):
        assert time.monotonic() < deadline
        time.sleep(0.1)
    return value


def answering(server: int | None = None) -> list[psutil.Process]:
    """The answering processes of a server (default: this process), and all below them."""
    found = []
    for child in psutil.Process(server).children():
        with suppress(psutil.NoSuchProcess):
            if "bench.advisor.serve.answering" in child.cmdline():
                found += [child, *child.children(recursive=True)]
    return found


def alive(processes: list[psutil.Process]) -> list[psutil.Process]:
    found = []
    for each in processes:
        with suppress(psutil.NoSuchProcess):
            found += [each] * (each.is_running() and each.status() != psutil.STATUS_ZOMBIE)
    return found


@contextmanager
def serving(root: Path, bounds: Bounds | None = None) -> Iterator[tuple[Client, AskingServer]]:
    with AskingServer(Site(root, load), 0, bounds) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02})
        thread.start()
        try:
            yield Client(server.address()), server
        finally:
            server.shutdown()
            thread.join()
