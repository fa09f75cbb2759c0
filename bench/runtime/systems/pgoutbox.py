"""The transactional outbox on PostgreSQL, with NATS JetStream or RabbitMQ behind it.

The members are n1, PostgreSQL; n2, the relay; n3, the consumer with its inbox; n4, the broker. Clients are the
application: each order and its event are one transaction.
"""

from __future__ import annotations

import asyncio
import itertools
import time
from collections.abc import Collection, Mapping
from random import Random
from typing import TYPE_CHECKING, Any, ClassVar

from protocols.events import Attempted, Sequenced
from protocols.requests.effects import Submit

from ...checkers.verdict import Verdict
from ...errors import UsageError
from ..services.database import connect, errors, session
from ..services.relay import DISCARDED, READS
from .interface import Asked, Group, Refused, Unsure
from .members import brokers
from .members.application import DATABASE, ApplicationGroup
from .members.servers import LOOPBACK, REQUEST_TIMEOUT, check_choices, settings_of
from .postgres import Postgres

if TYPE_CHECKING:
    from .members.links import Links

RELAY, CONSUMER, BROKER = "n2", "n3", "n4"
STALLED_S = 20.0
"""Seconds beyond the poll interval without an arrival, after which the outbox counts as stuck."""
MARKER_S = 0.25
ORDER = """
WITH locked AS (
    INSERT INTO accounts VALUES ($2, 1) ON CONFLICT (account) DO UPDATE SET version = accounts.version + 1
    RETURNING version
) UPDATE orders SET version = locked.version FROM locked WHERE request = $1
"""
EVENT = "INSERT INTO outbox (request) VALUES ($1)"


class PgOutbox:
    """See :class:`.interface.System`."""

    name = "pgoutbox"
    about = "an outbox in PostgreSQL, a relay, an inbox and a broker (Debian: nats-server or rabbitmq-server)"
    promises = "none"
    does_more = "SQL, and a broker with a disk of its own between relay and consumer"
    defaults: ClassVar[Mapping[str, Any]] = {
        "broker": "nats",
        "reads": "pending",
        "poll_s": 0.1,
        "batch": 100,
        "transaction_s": 0.002,
        "confirms": True,
        "window_s": 120.0,
        "inbox": True,
        "request_timeout_s": 1.0,
    }
    choices: ClassVar[Mapping[str, Collection[str]]] = {"broker": tuple(brokers.LIBRARIES), "reads": tuple(READS)}
    explains: ClassVar[Mapping[str, str]] = {
        "broker": "between relay and consumer",
        "reads": "pending: all rows not yet published; cursor: id > last, which skips; xmin: by transaction id",
        "poll_s": "between two polls of the relay; after a full batch it polls at once",
        "batch": "rows of one poll at most",
        "transaction_s": "mean work of a transaction before it locks its account, and again before it commits",
        "confirms": "whether the relay waits for the broker's acknowledgement before it deletes a row",
        "window_s": "how long JetStream remembers message ids; RabbitMQ remembers none",
        "inbox": "whether the consumer discards messages that it has applied",
        "request_timeout_s": REQUEST_TIMEOUT,
    }
    nodes = 4
    kind = "effects"
    requests = (Submit,)
    no_links = "whose relay and consumer connect directly"
    front: Links | None = None

    def kinds(self, settings: Any) -> Mapping[str, tuple[str, ...]]:
        """See :class:`.interface.System`. Without confirms or inbox the promise stays, and a crash breaks it."""
        promise = {"pending": "exactly-once,order", "cursor": "at-most-once,order", "xmin": "exactly-once"}
        return {self.kind: (f"effects:{promise[settings.reads]}",)}

    def allows(self, settings: Any, kind: str) -> Mapping[str, str]:
        """See :class:`.interface.Asked`."""
        return {"lost_effects": "the relay's cursor passes rows that commit late (reads=cursor)"}

    def missing(self) -> str | None:
        """See :class:`.interface.System`. One of the brokers is enough."""
        return Postgres().missing() or (brokers.missing("rabbitmq") and brokers.missing("nats"))

    def version(self) -> str:
        """See :class:`.interface.System`."""
        return f"PostgreSQL {Postgres().version()}"

    def check(self, nodes: int, settings: Mapping[str, Any]) -> None:
        """See :class:`.interface.Asked`."""
        if nodes != self.nodes:
            raise UsageError(f"nodes {nodes} of pgoutbox is out of range: 4, database, relay, consumer and broker")
        check_choices(self, settings)
        if (window_s := settings_of(self.name, self.defaults, settings, None)["window_s"]) < 0.1:
            raise UsageError(f"window_s {window_s:g} of pgoutbox is out of range: at least 0.1 seconds")

    async def start(self, nodes: int, settings: Mapping[str, Any]) -> Group:
        """See :class:`.interface.System`."""
        self.check(nodes, settings)
        missing = Postgres().missing() or brokers.missing(settings.get("broker", self.defaults["broker"]))
        group = OutboxGroup(self.name, nodes, settings_of(self.name, self.defaults, settings, missing))
        group.front = self.front
        await group.begin()
        return group


class OutboxGroup(ApplicationGroup):
    """See :class:`.interface.Group`."""

    def command(self, member: str) -> list[str]:
        """See :class:`.members.servers.LocalGroup`."""
        if member == BROKER:
            return brokers.set_up(self.settings["broker"], self.servers, member, self.ports[BROKER])
        return self.service("relay" if member == RELAY else "consumer", self.ports[BROKER])

    async def serves(self, member: str) -> bool:
        """See :class:`.members.servers.LocalGroup`. Both brokers listen only after they have recovered."""
        if member != BROKER:
            return await super().serves(member)
        try:
            _, writer = await asyncio.open_connection(LOOPBACK, self.ports[BROKER])
        except OSError:
            return False
        writer.close()
        return True

    async def client(self, number: int) -> Asked:
        """See :class:`.interface.Group`."""
        return OutboxClient(self, number)

    async def audit(self) -> list[Verdict]:
        """The verdict on whether the outbox drains. What was ordered and applied goes into the record as events."""
        await self.clients_done()
        async with session(self.ports[DATABASE]) as database:
            # an order that committed is owed downstream, also if its client never learned of that
            for request, account, version in await database.fetch("SELECT * FROM orders"):
                self.say(DATABASE, Attempted(request, "ok"))
                self.say(DATABASE, Sequenced(request, account, version))
            self.settled = await self._drained(database)
            await self.read_ledger(database, CONSUMER)
        discarded = self.servers.log(RELAY).read_text().count(DISCARDED)
        return [
            Verdict(
                name="relay",
                verdict="valid" if self.settled else "invalid",
                reason="" if self.settled else f"nothing arrived for {STALLED_S:g} s although all members were up",
                figures={"discarded_by_broker": float(discarded)},
            )
        ]

    async def _drained(self, database: Any) -> bool:
        """Whether a marker gets through: whatever has not arrived before it never will. Markers may be lost too."""
        arrived, deadline, markers = -1, 0.0, itertools.count()
        while not await database.fetchval("SELECT count(*) FROM ledger WHERE request LIKE '#%'"):
            if (count := await database.fetchval("SELECT count(*) FROM arrivals")) > arrived:
                arrived, deadline = count, time.monotonic() + STALLED_S + self.settings["poll_s"]
            if time.monotonic() > deadline:
                return False
            await database.execute(EVENT, f"#{next(markers)}")
            await asyncio.sleep(MARKER_S)
        return True


class OutboxClient:
    """See :class:`.interface.Asked`: a connection for each order under way."""

    def __init__(self, group: OutboxGroup, number: int) -> None:
        self._group = group
        self._number = number
        self._rng = Random(number)
        self._idle: list[Any] = []

    async def ask(self, request: Submit) -> None:
        """See :class:`.interface.Asked`. Only an order whose COMMIT was sent may have happened."""
        connection, committing = None, False
        with self._group.requesting(self._number, request.id):
            try:
                async with asyncio.timeout(self._group.settings["request_timeout_s"]):
                    connection = self._idle.pop() if self._idle else await self._connect()
                    await self._order(connection, request)
                    committing = True
                    await connection.execute("COMMIT")
            except errors() as error:
                if connection is not None:
                    connection.terminate()
                raise (Unsure if committing else Refused)(str(error) or "no answer in time") from None
            self._idle.append(connection)

    async def _connect(self) -> Any:
        host, port = await self._group.way(DATABASE, self._group.ports[DATABASE], self._number)
        return await connect(port, host)

    async def _order(self, connection: Any, request: Submit) -> None:
        rate = 1 / self._group.settings["transaction_s"]
        await connection.execute("BEGIN")
        await connection.execute("INSERT INTO orders VALUES ($1, $2)", request.id, request.key)
        await asyncio.sleep(self._rng.expovariate(rate))
        await connection.execute(ORDER, request.id, request.key)
        await connection.execute(EVENT, request.id)  # under the account's lock, so its ids rise with its versions
        await asyncio.sleep(self._rng.expovariate(rate))

    async def close(self) -> None:
        """See :class:`.interface.Asked`."""
        while self._idle:
            self._idle.pop().terminate()
