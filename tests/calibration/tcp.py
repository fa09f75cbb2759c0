"""Reliable links against this kernel's TCP: ``python -m tests.calibration.tcp [SECONDS [RATE]]``.

Small requests are echoed over links that lose packets in both directions: by real TCP through the relays of a private
network, for SECONDS per row, and by the simulator with ``--reliable``. A busy connection has Poisson arrivals at RATE
per second. An idle one has one request at a time, so that nothing follows a lost packet.
"""

from __future__ import annotations

import asyncio
import socket
import struct
import sys
import time
from random import Random

import numpy as np

from bench.network import Constant
from bench.runtime.ray.orders import LinkTrouble
from tests.bench.systems.proxy.private import private_network

from .systems import SIMULATED

BUSY_CONNECTIONS, IDLE_CONNECTIONS = 4, 20
PAUSE_S = 0.01
"""Between an answer and the next request of an idle connection, so that the relay keeps up."""
SIMULATED_REQUESTS = 30_000
STAMP = struct.Struct("d92x")

Connection = tuple[socket.socket, socket.socket]


class Echo(asyncio.Protocol):
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self.transport = transport

    def data_received(self, data: bytes) -> None:
        self.transport.write(data)


async def _round_trips_s(connection: Connection, rate: float | None, seconds: float, rng: Random) -> list[float]:
    for end in connection:
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    echo, _ = await asyncio.get_running_loop().create_connection(Echo, sock=connection[1])
    reader, writer = await asyncio.open_connection(sock=connection[0])
    found: list[float] = []

    async def receive(answers: int) -> None:
        for _ in range(answers):
            (sent,) = STAMP.unpack(await reader.readexactly(STAMP.size))
            found.append(time.monotonic() - sent)

    began = due = time.monotonic()
    if rate is None:
        while time.monotonic() < began + seconds:
            await asyncio.sleep(rng.expovariate(1 / PAUSE_S))
            writer.write(STAMP.pack(time.monotonic()))
            await receive(1)
    else:
        receiving = asyncio.create_task(receive(requests := round(rate * seconds)))
        for _ in range(requests):
            due += rng.expovariate(rate)
            await asyncio.sleep(due - time.monotonic())
            writer.write(STAMP.pack(time.monotonic()))
        await receiving
    writer.close()
    echo.close()
    return found


async def round_trips_s(connections: list[Connection], rate: float | None, seconds: float) -> list[float]:
    """Those of all connections, each at that rate, or with one request at a time."""
    talks = (_round_trips_s(each, rate, seconds, Random(seed)) for seed, each in enumerate(connections))
    return [each for found in await asyncio.gather(*talks) for each in found]


def real_s(delay_ms: int, loss: float, rate: float | None, seconds: float) -> list[float]:
    """The p99 and the p99.9 of TCP."""
    with private_network(Constant(delay_ms * 1_000_000), segments=True) as network:
        connections = [network.stream("n2", "n3") for _ in range(BUSY_CONNECTIONS if rate else IDLE_CONNECTIONS)]
        network.impose(dict.fromkeys([("n2", "n3"), ("n3", "n2")], LinkTrouble(loss=loss)))
        found = asyncio.run(round_trips_s(connections, rate, seconds))
    return list(np.percentile(found, [99, 99.9]))


def simulated_s(delay_ms: int, loss: float, rate: float | None) -> list[float]:
    """The same of a reliable link."""
    per_request_s = 1 / rate if rate else 2 * (delay_ms / 1000 + loss * 0.2)
    latency = SIMULATED.run(
        clients=1,
        rate=rate,
        duration=round(SIMULATED_REQUESTS * per_request_s),
        latency=f"{delay_ms}ms",
        loss=loss,
        reliable=True,
        param=["retry_s=60s", "operation_timeout_s=120s"],
    ).latency_s
    return [latency.p99, latency.p999]


def main(seconds: float = 15, busy_rate: float = 200) -> None:
    print("| connection | delay | loss | p99 of TCP | of the model | ratio | p99.9 of TCP | of the model | ratio |")
    print("|---" + "|--:" * 8 + "|")
    for rate in (busy_rate, None):
        for delay_ms in (1, 10):
            for loss in (0.0, 0.001, 0.01, 0.05):  # without loss, a row shows what the machine adds
                pairs = zip(simulated_s(delay_ms, loss, rate), real_s(delay_ms, loss, rate, seconds), strict=True)
                cells = [f"{real * 1e3:.0f} ms | {model * 1e3:.0f} ms | {model / real:.2f}" for model, real in pairs]
                kind = "busy" if rate else "idle"
                print(f"| {kind} | {delay_ms} ms | {loss * 100:g}% | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main(*map(float, sys.argv[1:]))
