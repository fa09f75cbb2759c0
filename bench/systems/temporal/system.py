"""Temporal: the orders of a shop as sagas, whose steps workers carry out on a ledger.

The members are n1, the server, and its workers. A step is done at least once, so each has a key in the ledger
(:mod:`bench.systems.temporal.workflows`).
"""

import asyncio
import sqlite3
from collections import Counter
from collections.abc import Iterable, Mapping
from contextlib import suppress
from datetime import timedelta
from typing import Any

from protocols.requests import Balances, Order, Supply
from protocols.requests.transactions import Changes, balances_as, opening

from ...checkers.verdict import Verdict
from ...errors import UsageError
from ..declared import Asked, Cluster, Declared, Member, Options, Refused, Role, Settings, Unsure
from .program import TemporalServer, Worker, connect
from .workflows.ledger import Ledger

SERVER, LEDGER = "server", "ledger"
ENDING_S = 60.0
"""Seconds that sagas may take to end once every fault is undone."""
LOOK_S = 0.05


class TemporalSettings(Settings, frozen=True, kw_only=True):
    """Settings of Temporal.

    Attributes:
        keys: Whether each step has an idempotency key. Without keys, a step may be done twice if its worker dies.
        step_timeout_s: Time after which another worker takes over the step of one that has died.
    """

    keys: bool = True
    step_timeout_s: float = 2.0
    request_timeout_s: float = 10.0

    def validate(self, nodes: int) -> None:
        """Refuse a server without a worker."""
        super().validate(nodes)
        if nodes < 2:
            raise UsageError(f"nodes {nodes} of temporal is out of range: a server and its workers, at least 2")


class TemporalCluster(Cluster[TemporalSettings]):
    """The server and its workers, with what the audit needs to know about the orders."""

    def open(self) -> None:
        """Create the ledger, which the workers share."""
        self.ledger = Ledger(self.servers.folder / LEDGER)
        self.endings: dict[Order, str] = {}  # empty: its client was not told
        self.supplied: list[Changes] = []
        self.under_way = 0


async def _audit(cluster: TemporalCluster) -> list[Verdict]:
    """Whether the ledger is exact once every saga has ended, also those whose clients have given up."""
    from temporalio.client import WorkflowFailureError
    from temporalio.service import RPCError

    try:
        async with asyncio.timeout(ENDING_S):
            while cluster.under_way:
                await asyncio.sleep(LOOK_S)
            client = await connect(cluster.one(SERVER))
            endings = {order: told or await _ending(client, order) for order, told in list(cluster.endings.items())}
    except WorkflowFailureError as error:
        return [Verdict(name="ledger", verdict="invalid", reason=f"a saga was left half done: {error.cause}")]
    except (TimeoutError, RPCError, RuntimeError):
        return [Verdict(name="ledger", verdict="unknown", reason=f"not every saga ended within {ENDING_S:g} s")]
    return [balanced(cluster.ledger, endings, cluster.supplied)]


async def _ending(client: Any, order: Order) -> str:
    """How its saga ends; one that the server never began counts as refused."""
    from temporalio.service import RPCError, RPCStatusCode

    try:
        return str(await client.get_workflow_handle(f"order-{order.number}").result())
    except RPCError as error:
        if error.status != RPCStatusCode.NOT_FOUND:
            raise
        return "refused"


def balanced(ledger: Ledger, endings: Mapping[Order, str], supplied: Iterable[Changes]) -> Verdict:
    """Whether each account has changed by exactly these orders and supplies."""
    owed = Counter({account: 0 for order in endings for account, _ in order.changes("sent")})
    for changes in (*supplied, *(order.changes(ending) for order, ending in endings.items())):
        owed.update(dict(changes))
    accounts = sorted(owed)
    wrong = [
        f"{account} holds {held}, and by the orders {opening(account) + owed[account]}"
        for account, held in zip(accounts, ledger.balances(accounts), strict=True)
        if held != opening(account) + owed[account]
    ]
    return Verdict(
        name="ledger",
        verdict="invalid" if wrong else "valid",
        reason=f"{len(wrong)} of {len(accounts)} accounts: {wrong[0]}" if wrong else "",
        figures={"sagas": float(len(endings))},
        examined=len(accounts),
    )


class TemporalClient:
    """See :class:`..interface.Asked`."""

    def __init__(self, cluster: TemporalCluster) -> None:
        self._cluster = cluster
        self._client: Any = None

    async def connected(self) -> Any:
        """Its client of the server, which reconnects by itself once it has been connected.

        Raises:
            Refused: the server does not answer.
        """
        if self._client is None:
            try:
                async with asyncio.timeout(self._cluster.settings.request_timeout_s):
                    self._client = await connect(self._cluster.one(SERVER))
            except (RuntimeError, TimeoutError) as error:
                raise Refused(str(error) or "no connection in time") from None
        return self._client

    async def ask(self, request: Any) -> Any:
        """See :class:`..interface.Asked`. Balances and supplies are of the ledger itself."""
        self._cluster.under_way += 1
        try:
            return await self._ask(request)
        except sqlite3.OperationalError as error:  # a worker stands still in the middle of a step
            raise Refused(f"the ledger: {error}") from None
        finally:
            self._cluster.under_way -= 1

    async def _ask(self, request: Any) -> Any:
        if isinstance(request, Balances):
            return balances_as(await asyncio.to_thread(self._cluster.ledger.balances, request.accounts))
        if isinstance(request, Supply):
            await asyncio.to_thread(self._cluster.ledger.change, f"{request.number}.supply", request.changes)
            self._cluster.supplied.append(request.changes)
            return None
        return await self._order(request)

    async def _order(self, order: Order) -> bytes:
        from temporalio.client import WorkflowFailureError
        from temporalio.service import RPCError

        from .workflows.saga import QUEUE, OrderSaga

        client, settings = await self.connected(), self._cluster.settings
        self._cluster.endings[order] = ""
        arguments = [order.number, order.buyer, order.article, order.pieces, order.taken, settings.step_timeout_s]
        try:
            async with asyncio.timeout(settings.request_timeout_s):
                ending = await client.execute_workflow(
                    OrderSaga.run,
                    args=arguments,
                    id=f"order-{order.number}",
                    task_queue=QUEUE,
                    task_timeout=timedelta(seconds=settings.step_timeout_s),
                )
        except (TimeoutError, RPCError, WorkflowFailureError) as error:
            raise Unsure(str(error) or "no answer in time") from None
        self._cluster.endings[order] = ending
        return str(ending).encode()

    async def close(self) -> None:
        """See :class:`..interface.Asked`."""


def _worker(cluster: TemporalCluster, member: Member) -> Options:
    server = cluster.one(SERVER)
    return {"server": f"{server.address}:{server.port}", "ledger": LEDGER, "keys": cluster.settings.keys}


async def _client(cluster: TemporalCluster, number: int) -> Asked:
    client = TemporalClient(cluster)
    with suppress(Refused):  # it starts while the server is away, and connects for its first order
        await client.connected()
    return client


async def _leader(cluster: TemporalCluster, shard: str) -> Member | None:
    server = cluster.one(SERVER)
    return server if server.alive else None


DECLARED: Declared[TemporalSettings, TemporalCluster] = Declared(
    name="temporal",
    about="orders of a shop as sagas, by a server and its workers (conda-forge: temporalio-cli)",
    does_more="timers of years, signals, queries, versions of workflows and a console",
    settings=TemporalSettings,
    requests=(Order, Supply, Balances),
    kind="transactions",
    promises="none",
    kinds=lambda settings: {"transactions": ("shop",)},
    allows=lambda settings, kind: {"partial_reads": "a saga commits each step separately, and promises no isolation"},
    # A dead worker's open polls take tasks, each of which has to time out.
    failover_s=lambda settings: 3 * settings.step_timeout_s,
    cluster=TemporalCluster,
    roles=lambda settings, nodes: [Role(SERVER, TemporalServer()), Role("worker", Worker(), nodes - 1, _worker)],
    client=_client,
    leader=_leader,
    audit=_audit,
)
