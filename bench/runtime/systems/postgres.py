"""PostgreSQL: one server, with registers, and with transactions at each of its isolation levels.

A transaction does what an application does: it reads, decides, and writes back its decision. Each client has a
connection of its own, over asyncpg. A transaction that the server aborts by itself (class 40) did not happen; if the
connection breaks, the outcome is unknown.
"""

from __future__ import annotations

import asyncio
import importlib.util
import os
import shutil
import subprocess
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from secrets import token_hex
from typing import TYPE_CHECKING, Any, ClassVar

from protocols.requests import Balances, Cas, Inspect, Order, Read, Supply, Transaction, Transfer, Update, Write
from protocols.requests.transactions import Changes, balances_as, lists_as, opening

from ...checkers.harm import WORDS
from .interface import Asked, Group, Refused, Unsure
from .members.guarded import Guarded
from .members.holders import LOCK_ALLOWS, LOCK_DEFAULTS, LOCK_EXPLAINS, Holder, Library, lock_promises
from .members.servers import REQUEST_TIMEOUT, LocalGroup, check_choices, check_single, settings_of

if TYPE_CHECKING:
    from .members.links import Links
    from .members.machines import Machines

USER = "postgres"
CONNECTIONS = 1000
"""That are admitted: each client has one of its own. By default there are 100, and people put a pool before them."""
CONNECT_S = 1.0
"""Seconds that a connection may take."""
PROMISES: Mapping[str, tuple[str, ...]] = {
    "read committed": (),
    "repeatable read": ("snapshot-isolation",),
    "serializable": ("serializable",),
}
"""Promises of its documentation (section 13.2) to an application that first reads and then writes. READ COMMITTED
promises nothing: each statement sees a snapshot of its own, so updates are lost."""
LOCKS = {"advisory": Library("postgres", "Advisory"), "skip-locked": Library("postgres", "SkipLocked")}
SCHEMA = """
CREATE TABLE registers (key text PRIMARY KEY, value bigint);
CREATE TABLE lists (key text PRIMARY KEY, value bigint[]);
CREATE TABLE accounts (key text PRIMARY KEY, value bigint);
CREATE TABLE locks (key text PRIMARY KEY);
CREATE SEQUENCE tokens;
"""
PUT = "INSERT INTO {} VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = excluded.value"
ADD = "INSERT INTO registers VALUES ($1, $2) ON CONFLICT (key) DO NOTHING RETURNING value"


class Postgres:
    """See :class:`.interface.System`."""

    name = "postgres"
    about = "one server, with transactions at each isolation level (Debian: postgresql)"
    promises = "cas-register"
    does_more = "SQL, many versions of each row on disk, indexes and access control"
    defaults: ClassVar[Mapping[str, Any]] = {
        "isolation": "serializable",
        "synchronous_commit": True,
        "request_timeout_s": 1.0,
        "lock": "advisory",
        "lock_ttl_s": 0.0,
        **LOCK_DEFAULTS,
    }
    choices: ClassVar[Mapping[str, Collection[str]]] = {"isolation": tuple(PROMISES), "lock": tuple(LOCKS)}
    explains: ClassVar[Mapping[str, str]] = {
        "isolation": "of every transaction",
        "synchronous_commit": "whether a commit waits for the disk; else a crash may take the last ones",
        "request_timeout_s": REQUEST_TIMEOUT,
        "lock": "pg_advisory_lock, or a row FOR UPDATE SKIP LOCKED",
        "lock_ttl_s": "seconds after which the server closes a silent holder's session; 0: never",
        **LOCK_EXPLAINS,
    }
    nodes = 1
    requests = (Read, Write, Cas, Transaction, Transfer, Balances, Order, Supply, Update, Inspect)
    machines: Machines | None = None
    front: Links | None = None

    def kinds(self, settings: Any) -> Mapping[str, tuple[str, ...]]:
        """See :class:`.interface.System`."""
        lock = lock_promises(settings)
        if not settings.synchronous_commit:  # no promise holds through a crash; the models are only measured
            return {"register": ("read-consistency", "bounded-staleness"), "transactions": (), "lock": lock}
        return {"register": (self.promises,), "transactions": PROMISES[settings.isolation], "lock": lock}

    def allows(self, settings: Any, kind: str) -> Mapping[str, str]:
        """See :class:`.interface.Asked`."""
        if kind == "lock":
            return LOCK_ALLOWS
        if not settings.synchronous_commit:
            return dict.fromkeys(WORDS, "a crash loses the last commits (synchronous_commit=false)")
        return dict.fromkeys(WORDS, f"the isolation level allows it (isolation={settings.isolation})")

    def missing(self) -> str | None:
        """See :class:`.interface.System`."""
        if program("postgres") is None:
            return "PostgreSQL is not installed: install Debian's package postgresql"
        if importlib.util.find_spec("asyncpg") is None:
            return "PostgreSQL's client asyncpg is not installed: pip install asyncpg"
        return None

    def version(self) -> str:
        """See :class:`.interface.System`."""
        told = subprocess.run([program("postgres") or "", "--version"], capture_output=True, text=True, check=True)
        return told.stdout.split()[2]

    def check(self, nodes: int, settings: Mapping[str, Any]) -> None:
        """See :class:`.interface.Asked`."""
        check_single(self.name, nodes)
        check_choices(self, settings)
        settings_of(self.name, self.defaults, settings, None)

    async def start(self, nodes: int, settings: Mapping[str, Any]) -> Group:
        """See :class:`.interface.System`."""
        self.check(nodes, settings)
        group = PostgresGroup(settings_of(self.name, self.defaults, settings, self.missing()), self.machines)
        group.front = self.front
        await group.begin()
        return group


def program(name: str) -> str | None:
    """Where a program of PostgreSQL is; Debian keeps them out of the PATH. The newest, if there are several."""
    found = sorted(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"), key=lambda path: int(path.parts[4]))
    return str(found[-1]) if found else shutil.which(name)


def as_user(command: Sequence[str]) -> list[str]:
    """The command, run as another user if we are root, because PostgreSQL refuses to run as root."""
    if os.geteuid():
        return list(command)
    return ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--init-groups", *command]


class PostgresGroup(LocalGroup):
    """See :class:`.interface.Group`."""

    def __init__(self, settings: Mapping[str, Any], machines: Machines | None = None) -> None:
        super().__init__("postgres", 1, machines)
        self.settings = settings
        self.port = 0
        self.guarded = Guarded(bool(settings.get("lock_fence")))
        self._password: str | None = None

    async def prepare(self) -> None:
        """See :class:`.members.servers.LocalGroup`."""
        (member,) = self.members
        (self.port,) = self.servers.ports(member, 1)
        access = ["-A", "trust"]
        if self.servers.exposed:
            self._password = token_hex(16)
            self.servers.put(member, "password", self._password.encode())
            self.servers.put(member, "access", f"host all {USER} all scram-sha-256\n".encode())
            access = ["-A", "scram-sha-256", "--pwfile", "password"]
        if not os.geteuid():
            self.servers.run(member, ["chown", "-R", f"{USER}:", "."])
        self.servers.run(member, as_user([program("initdb") or "", *access, "-N", "-U", USER, "-D", "data"]))

    def command(self, member: str) -> list[str]:
        """See :class:`.members.servers.LocalGroup`."""
        given = {
            "listen_addresses": self.servers.address(member),
            "port": self.port,
            "unix_socket_directories": "",
            "max_connections": CONNECTIONS,
            "deadlock_timeout": "100ms",  # two transfers in opposite order; by default it is as long as clients wait
            "synchronous_commit": "on" if self.settings["synchronous_commit"] else "off",
            "default_transaction_isolation": self.settings["isolation"],
        }
        if self.servers.exposed:
            given["hba_file"] = "access"
        options = [part for name, value in given.items() for part in ("-c", f"{name}={value}")]
        return as_user([program("postgres") or "", "-D", "data", *options])

    async def begin(self) -> None:
        """See :class:`.members.servers.LocalGroup`."""
        await super().begin()
        connection = await self.connect()
        await connection.execute(SCHEMA)
        await connection.close()

    async def connect(self, client: int | None = None) -> Any:
        """A new connection, of a client or for us."""
        import asyncpg

        (member,) = self.members
        within_s = CONNECT_S if self.front is None else max(CONNECT_S, self.settings["request_timeout_s"])
        async with asyncio.timeout(within_s):
            host, port = await self.way(member, self.port, client)
            return await asyncpg.connect(
                host=host, port=port, user=USER, database=USER, password=self._password, timeout=within_s
            )

    async def serves(self, member: str) -> bool:
        """See :class:`.members.servers.LocalGroup`."""
        import asyncpg

        try:
            await (await self.connect()).close()
        except (OSError, TimeoutError, asyncpg.PostgresError):
            return False
        return True

    async def client(self, number: int) -> Asked:
        """See :class:`.interface.Group`."""
        client = PostgresClient(self, number)
        if self.front is not None:
            await client.early()
        return client

    async def holder(self, number: int) -> Asked:
        """See :class:`.interface.Asked`."""
        holder = Holder(self, number, self.guarded, self.settings)
        return await holder.start(LOCKS[self.settings["lock"]], {"n1": self.port}, self._password)

    async def leader(self) -> str | None:
        """See :class:`.interface.Group`."""
        return "n1" if self.servers.alive("n1") else None

    async def disconnect(self) -> None:
        """Do nothing: the clients own the connections."""


class PostgresClient:
    """See :class:`.interface.Asked`: a connection for each operation under way."""

    def __init__(self, group: PostgresGroup, number: int) -> None:
        self._group = group
        self._number = number
        self._idle: list[Any] = []  # connections; an open loop asks for the next operation before the last has ended

    async def early(self) -> None:
        """Connect before the first request: far from the server that takes several round trips."""
        import asyncpg

        with suppress(OSError, asyncpg.PostgresError):
            self._idle.append(await self._group.connect(self._number))

    async def ask(self, request: Any) -> Any:
        """See :class:`.interface.Asked`."""
        import asyncpg
        from asyncpg.exceptions import InternalClientError

        reads = isinstance(request, Read | Balances)
        try:
            connection = self._idle.pop() if self._idle else await self._group.connect(self._number)
        except (OSError, TimeoutError, asyncpg.PostgresError) as error:
            raise Refused(f"no connection: {error}") from None
        try:
            async with asyncio.timeout(self._group.settings["request_timeout_s"]), connection.transaction():
                value = await Asking(connection).do(request)
        except asyncpg.exceptions.TransactionRollbackError as error:
            self._idle.append(connection)
            raise Refused(str(error)) from None
        except (OSError, TimeoutError, asyncpg.PostgresError, InternalClientError, asyncpg.InterfaceError) as error:
            connection.terminate()
            raise (Refused if reads else Unsure)(str(error) or "no answer in time") from None
        self._idle.append(connection)
        return value

    async def close(self) -> None:
        """See :class:`.interface.Client`."""
        for connection in self._idle:
            connection.terminate()


class Asking:
    """One transaction on a connection."""

    def __init__(self, connection: Any) -> None:
        self._connection = connection

    async def do(self, request: Any) -> Any:
        """Carry out the request."""
        match request:
            case Read(key):
                return _bytes(await self._get("registers", key))
            case Write(key, value):
                await self._put("registers", key, _number(value))
            case Cas(key, expected, new):
                found = await self._get("registers", key, lock=True)
                if found is None and expected is None:  # no row is there to be locked: another client may add one now
                    if await self._connection.fetchval(ADD, key, _number(new)) is not None:
                        return None
                    found = await self._get("registers", key, lock=True)
                elif expected is not None and found == _number(expected):
                    await self._put("registers", key, _number(new))
                return _bytes(found)
            case Transaction(steps):
                seen = []
                for function, key, element in steps:
                    held = await self._get("lists", key) or []
                    if function == "r":
                        seen.append(held)
                    else:
                        await self._put("lists", key, [*held, element])
                return lists_as(seen)
            case Transfer(source, target, amount):
                before = await self._balance(source)
                if before < amount:
                    return b""
                await self._put("accounts", source, before - amount)
                await self._put("accounts", target, await self._balance(target) + amount)
                return b"1"
            case Order():
                short = await self._balance(request.article) < request.pieces
                if short or await self._balance(request.buyer) < request.price:
                    return b""
                await self._change(request.changes(request.ending))
                return request.ending.encode()
            case Supply():
                await self._change(request.changes)
            case Balances(accounts):
                return balances_as([await self._balance(account) for account in accounts])
        return None

    async def _get(self, table: str, key: str, *, lock: bool = False) -> Any:
        return await self._connection.fetchval(
            f"SELECT value FROM {table} WHERE key = $1{' FOR UPDATE' if lock else ''}", key
        )

    async def _put(self, table: str, key: str, value: Any) -> None:
        await self._connection.execute(PUT.format(table), key, value)

    async def _balance(self, account: str) -> int:
        held = await self._get("accounts", account)
        return opening(account) if held is None else int(held)

    async def _change(self, changes: Changes) -> None:
        for account, amount in changes:
            await self._put("accounts", account, await self._balance(account) + amount)


def _number(value: bytes) -> int:
    return int.from_bytes(value[:8], "big")


def _bytes(value: int | None) -> bytes | None:
    return None if value is None else value.to_bytes(8, "big")
