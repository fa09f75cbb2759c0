"""A small HTTP store. Its primary logs each write and copies it to the backups, which refuse clients."""

import argparse
import os
import socketserver
import threading
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler
from pathlib import Path


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        if not given.primary and given.reads == "primary":
            return self.answer(503, "not the primary")
        with lock:
            return self.answer(200, data[self.path]) if self.path in data else self.answer(404, "no such key")

    def do_PUT(self) -> None:
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if not given.primary and "Copy" not in self.headers:
            return self.answer(503, "not the primary")
        with lock:
            found = data.get(self.path, "")
            if self.headers.get("Expected", found) == found and not (given.reads == "frozen" and found):
                with journal.open("a") as file:
                    print(self.path, value, file=file)
                data[self.path] = value
                for backup in given.backups:
                    with suppress(OSError, HTTPException), closing(HTTPConnection(backup, timeout=1)) as connection:
                        connection.request("PUT", self.path, value, {"Copy": "yes"})
                        connection.getresponse().read()
        return self.answer(200, found)

    def answer(self, status: int, text: str) -> None:
        self.wfile.write(f"HTTP/1.1 {status} -\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 128


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("listen")
    parser.add_argument("folder", type=Path)
    parser.add_argument("--create", action="store_true", help="fails if the journal exists")
    parser.add_argument("--primary", action="store_true")
    parser.add_argument("--daemon", action="store_true")
    parser.add_argument("--backups", nargs="*", default=[])
    parser.add_argument("--reads", default="primary", help="primary, any, or frozen: keys keep their first value")
    given = parser.parse_args()
    if given.daemon:
        if os.fork():
            os._exit(0)
        os.setsid()
    journal, lock = given.folder / "journal", threading.Lock()
    journal.touch(exist_ok=not given.create)
    data = dict(line.split() for line in journal.read_text().splitlines())
    host, port = given.listen.split(":")
    print("serving as", "primary" if given.primary else "backup")
    Server((host, int(port)), Handler).serve_forever()
