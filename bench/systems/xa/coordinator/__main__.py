"""The process of a coordinator: ``python -m bench.systems.xa.coordinator SETUP``, where ``SETUP`` is JSON.

Clients send a request and wait for its answer, each as MessagePack behind its length in four bytes. The password of
both databases is in ``PGPASSWORD``.
"""

import asyncio
import os
import sys
from functools import partial
from pathlib import Path
from typing import Any

import msgspec
import uvloop

from .activemq import BrokerSession
from .branch import Database
from .log import DecisionLog
from .manager import Aborted, Coordinator, InDoubt, Served, Settings
from .mariadb import MariaSession
from .postgres import PostgresSession
from .wire import LENGTH, Answer, frame

BROKER = "activemq"
SESSIONS: dict[str, Any] = {"postgres": PostgresSession, "mariadb": MariaSession, BROKER: BrokerSession}


class Setup(msgspec.Struct, frozen=True):
    """Where everything is.

    Attributes:
        port: of 127.0.0.1, where it listens.
        log: the file of decisions.
        databases: their ports by name.
        settings: see there.
        rows: databases that hold rows; all are looked after.
    """

    port: int
    log: str
    databases: dict[str, int]
    settings: Settings
    rows: tuple[str, ...]


async def serve(coordinator: Coordinator, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Answer one client, one request after the other, until it leaves."""
    decode = msgspec.msgpack.Decoder(Served).decode
    try:
        while True:
            length = int.from_bytes(await reader.readexactly(LENGTH), "big")
            request = decode(await reader.readexactly(length))
            try:
                answer = Answer("ok", await coordinator.execute(request))
            except Aborted as error:
                answer = Answer("refused", why=str(error))
            except InDoubt as error:
                answer = Answer("unsure", why=str(error))
            writer.write(frame(answer))
    except (asyncio.IncompleteReadError, ConnectionError):
        writer.close()


async def main(setup: Setup) -> None:
    """See the module."""
    patience_s = setup.settings.patience_s
    databases = {
        name: Database(name, partial(SESSIONS[name].connect, port, patience_s, os.environ["PGPASSWORD"]))
        for name, port in setup.databases.items()
    }
    log = DecisionLog(Path(setup.log))
    rows = [databases[name] for name in setup.rows]
    coordinator = Coordinator(rows, log, setup.settings, databases.get(BROKER))
    server = await asyncio.start_server(partial(serve, coordinator), "127.0.0.1", setup.port)
    async with server, asyncio.TaskGroup() as recovery:
        for database in databases.values():
            recovery.create_task(coordinator.recover(database))
        await server.serve_forever()


if __name__ == "__main__":
    uvloop.run(main(msgspec.json.decode(sys.argv[1], type=Setup)))
