"""Our requests as transactions of PostgreSQL. Each does what an application does: it reads, decides and writes."""

from typing import Any

from protocols.requests import Balances, Cas, Order, Read, Supply, Transaction, Transfer, Write
from protocols.requests.transactions import Changes, balances_as, lists_as, opening

TABLES = """
CREATE TABLE {0}registers (key text PRIMARY KEY, value bigint);
CREATE TABLE {0}lists (key text PRIMARY KEY, value bigint[]);
CREATE TABLE {0}accounts (key text PRIMARY KEY, value bigint);
CREATE TABLE {0}locks (key text PRIMARY KEY);
CREATE SEQUENCE {0}tokens;
"""
"""The field takes a schema and its dot."""
SCHEMA = TABLES.format("")
GET = "SELECT value FROM {} WHERE key = $1"
PUT = "INSERT INTO {} VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = excluded.value"
ADD = "INSERT INTO {} VALUES ($1, $2) ON CONFLICT (key) DO NOTHING RETURNING value"


async def transact(connection: Any, request: Any, isolation: str, first: str = "", schema: str = "") -> Any:
    """Carry a request out in one transaction. The caller bounds the time of all of it, the rollback included.

    ``first``: statements that begin the transaction, in the same round trip. ``schema``: see :class:`Asking`.
    """
    import asyncpg

    await connection.execute(f"BEGIN ISOLATION LEVEL {isolation}; {first}")
    try:
        value = await Asking(connection, schema).do(request)
    except (asyncpg.TransactionRollbackError, asyncpg.LockNotAvailableError):
        await connection.execute("ROLLBACK")
        raise
    await connection.execute("COMMIT")
    return value


class Asking:
    """One transaction on a connection. With a ``schema``, no statement depends on the session's search path."""

    def __init__(self, connection: Any, schema: str = "") -> None:
        self._connection = connection
        self._prefix = f"{schema}." if schema else ""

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
                    add = ADD.format(f"{self._prefix}registers")
                    if await self._connection.fetchval(add, key, _number(new)) is not None:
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
        return await self._connection.fetchval(GET.format(self._prefix + table) + " FOR UPDATE" * lock, key)

    async def _put(self, table: str, key: str, value: Any) -> None:
        await self._connection.execute(PUT.format(self._prefix + table), key, value)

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
