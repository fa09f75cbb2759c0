"""The transaction manager: locks, prepares, decides, tells the decision, and finishes what others have left."""

import asyncio
import time
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

import msgspec

from protocols.requests import Balances, Cas, Order, Read, Supply, Transaction, Transfer, Write
from protocols.statemachine import Command, KeyValue

from .branch import Database, Rows, Session, Unreachable
from .log import DecisionLog

SETTLED = "settled"
"""First word of a line in the log of the process: the name of a transaction, how it ended, where, and when (ns)."""

Served = Read | Write | Cas | Transaction | Transfer | Balances | Order | Supply


class Aborted(Exception):
    """The transaction certainly did not happen."""


class InDoubt(Exception):
    """The transaction may have happened: the only database that it changed did not answer."""


class Settings(msgspec.Struct, frozen=True):
    """What a coordinator does when.

    Attributes:
        patience_s: after which a transaction that is not prepared everywhere is aborted.
        recovery_interval_s: between two looks for transactions that nobody finished.
        decision: ``logged`` before anybody is told, or ``told`` first, which is a mistake.
        recovery: settles what its ``log`` tells, or, by mistake, is ``hasty`` and aborts what has no record yet, or is
            not done (``none``).
        read_locks: whether readers lock what they read; else they may see one half of a transaction.
    """

    patience_s: float = 1.0
    recovery_interval_s: float = 1.0
    decision: str = "logged"
    recovery: str = "log"
    read_locks: bool = True


@dataclass
class Branch:
    """A database's part of a transaction."""

    database: Database
    session: Session
    keys: Collection[str]
    changes: Rows = field(default_factory=dict)


class Coordinator:
    """The coordinator of all transactions on some databases."""

    def __init__(
        self, databases: Sequence[Database], log: DecisionLog, settings: Settings, receipts: Database | None = None
    ) -> None:
        """``receipts``: where each transfer sends one."""
        self._databases = databases
        self._log = log
        self._receipts = receipts
        self._settings = settings
        self._begun = 0
        self._under_way: set[str] = set()

    def _split(self, keys: Collection[str]) -> list[tuple[Database, list[str]]]:
        """Which rows are where. All transactions lock in this order, so databases cannot wait for each other."""
        homes: dict[int, list[str]] = {}
        for key in sorted(set(keys)):
            homes.setdefault(ord(key[-1]) % len(self._databases), []).append(key)
        return [(self._databases[home], homes[home]) for home in sorted(homes)]

    async def execute(self, request: Served) -> bytes | None:
        """Run a request as one transaction; returns the answer of a state machine.

        Raises:
            Aborted, InDoubt: there is none.
        """
        self._begun += 1
        name = f"{self._log.life}.{self._begun}"
        self._under_way.add(name)
        branches: list[Branch] = []
        try:
            try:
                async with asyncio.timeout(self._settings.patience_s):
                    value = await self._work(name, request, branches)
                    written = [branch for branch in branches if branch.changes]
                    read_only = [branch for branch in branches if not branch.changes]
                    await self._vote(read_only, written)
            except (Unreachable, TimeoutError) as error:
                for branch in branches:  # what is prepared is rolled back by :meth:`recover`
                    branch.database.lost(branch.session, error)
                raise Aborted(str(error) or "a database did not vote in time") from None
            for branch in read_only:
                branch.database.back(branch.session)
            if len(written) > 1:
                await self._decide(name, written)
            elif written and not await self._end(written[0]):
                raise InDoubt(f"{written[0].database.name} did not answer")
        finally:
            self._under_way.discard(name)
        return value

    async def _work(self, name: str, request: Served, branches: list[Branch]) -> bytes | None:
        """Lock and read all rows, run the request on them, and write what it changed."""
        keys, reads = touched(request)
        lock = "UPDATE" if not reads else "SHARE" if self._settings.read_locks else ""
        parts = self._split(keys)
        sends = self._receipts is not None and isinstance(request, Transfer)
        rows: Rows = {}
        for database, here in parts:
            await database.rows(here)
            branches.append(Branch(database, await database.session(), here))
            await branches[-1].session.begin(name if (len(parts) > 1 and not reads) or sends else None)
            rows |= await branches[-1].session.read(here, lock)
        machine = KeyValue()
        machine.data = dict(rows)
        value = machine.apply(Command("", 1, request))
        for branch in branches:
            branch.changes = {key: machine.data[key] for key in branch.keys if machine.data.get(key) != rows.get(key)}
        if self._receipts is not None and isinstance(request, Transfer) and value:
            receipt = f"{request.source} {request.target} {request.amount}".encode()
            branches.append(Branch(self._receipts, await self._receipts.session(), (), {name: receipt}))
            await branches[-1].session.begin(name)
        await asyncio.gather(*(branch.session.write(branch.changes) for branch in branches if branch.changes))
        assert value is None or isinstance(value, bytes)
        return value

    async def _vote(self, read_only: Sequence[Branch], written: Sequence[Branch]) -> None:
        """The first phase. A single branch that wrote needs no vote: its own commit is the decision.

        A branch that only read votes by its commit, as with ``XA_RDONLY``. That proves that it still had its locks when
        the last one was taken elsewhere. A database that restarted has dropped them, and the rows may have changed.

        Raises:
            Unreachable: a branch did not vote yes.
        """
        votes = [branch.session.end(commit=True) for branch in read_only]
        if len(written) > 1:
            votes += [branch.session.prepare() for branch in written]
        await asyncio.gather(*votes)

    async def _decide(self, name: str, prepared: Sequence[Branch]) -> None:
        """Commit what is prepared everywhere. A database that misses it learns it from :meth:`recover`."""
        if self._settings.decision == "told":
            for branch in prepared:
                await self._end(branch)
        await self._log.commit(name)
        if self._settings.decision != "told":
            await self._end_all(prepared)

    async def _end(self, branch: Branch) -> bool:
        """Commit a branch; returns whether the database says that it did."""
        try:
            async with asyncio.timeout(self._settings.patience_s):
                await branch.session.end(commit=True)
        except (Unreachable, TimeoutError) as error:
            branch.database.lost(branch.session, error)
            return False
        branch.database.back(branch.session)
        return True

    async def _end_all(self, branches: Sequence[Branch]) -> None:
        await asyncio.gather(*map(self._end, branches))

    async def recover(self, database: Database) -> None:
        """Finish transactions that are prepared there and that nobody works on, again and again.

        The log decides, and not whether another database still has them: asking a second time for the commit of what is
        committed fails like asking for what never was.
        """
        while self._settings.recovery != "none":
            database.doubts.clear()
            try:
                async with asyncio.timeout(self._settings.patience_s):
                    await self._settle(database)
            except (Unreachable, TimeoutError):
                await asyncio.sleep(self._settings.recovery_interval_s)  # it is down
                continue
            with suppress(TimeoutError):
                await asyncio.wait_for(database.doubts.wait(), self._settings.recovery_interval_s)

    async def _settle(self, database: Database) -> None:
        session = await database.session()
        try:
            for name in await session.prepared():
                if name in self._under_way and self._settings.recovery != "hasty":
                    continue
                committed = name in self._log.committed
                await session.settle(name, committed)
                word = "committed" if committed else "aborted"
                print(SETTLED, name, word, database.name, time.monotonic_ns(), flush=True)
        except BaseException as error:
            database.lost(session, error)
            raise
        database.back(session)


def touched(request: Any) -> tuple[list[str], bool]:
    """The keys of a request, and whether it only reads them."""
    match request:
        case Transaction(steps):
            return [key for _, key, _ in steps], all(function == "r" for function, _, _ in steps)
        case Transfer(source, target):
            return [source, target], False
        case Order():
            return [account for account, _ in request.changes("sent")], False
        case Supply():
            return [account for account, _ in request.changes], False
        case Balances(accounts):
            return list(accounts), True
    return [request.key], isinstance(request, Read)
