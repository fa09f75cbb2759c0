"""The guide's own program, errors and leader run by their file's path, with a relative binary."""

import re
import sys
from pathlib import Path

import pytest

import bench

GUIDE = Path(bench.__file__).parents[1] / "docs" / "add-a-system.md"
STORE = """
import socketserver, sys
given, data = dict(each[2:].split("=") for each in sys.argv[1:]), {"LEADER": "n2"}

class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        key, _, value = self.rfile.readline().decode().strip().partition(" ")
        if value:
            data[key] = value
        serves = key == "LEADER" or given["data"] == "n2"
        self.wfile.write((data.get(key, "") if serves else "ERR not leader").encode() + b"\\n")

socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer((given["host"], int(given["client"])), Handler).serve_forever()
"""
REST = """
from bench.systems.declared import Cluster, Declared, Role, Router, Settings
from protocols.requests import Read, Write

class Client:
    def __init__(self, cluster, number):
        self.cluster, self.number, self.router = cluster, number, Router(cluster, number, "server", ERRORS)

    async def ask(self, request):
        reads = isinstance(request, Read)
        line = request.key if reads else f"{request.key} {request.value.hex()}"
        found = await self.router.ask(lambda member: send(self.cluster, member, self.number, line), reads=reads)
        return bytes.fromhex(found) if reads and found else None

    async def close(self):
        pass

async def client(cluster, number):
    return Client(cluster, number)

LINES = Declared(
    name="lines", about="", does_more="", settings=Settings, requests=(Read, Write), cluster=Cluster,
    roles=lambda settings, nodes: [Role("server", Store(), nodes)], client=client, leader=leader,
)
"""


@pytest.mark.live
def test_it_runs() -> None:
    Path("store").write_text(f"#!{sys.executable}{STORE}")
    Path("store").chmod(0o755)
    Path("lines.py").write_text(re.findall(r"```python\n(.*?)```", GUIDE.read_text(), re.DOTALL)[1] + REST)
    result = bench.run_trial("lines.py", clients=2, duration=2, fault="pause leader at 1s for 50ms").result
    assert result.checks["linearizable"] == "valid"
    assert result.operations.fail >= 1  # the first client began at n1
    assert [each.targets for each in result.faults] == [("n2",)]
