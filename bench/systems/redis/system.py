"""Redis: one server, with registers, queues, transactions and locks, at each of its ways to persist.

Commands and scripts run one at a time, so the settings differ only in what survives a crash.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any, Literal

import msgspec

from protocols.locking.setnx.config import valid_until
from protocols.node import Ok
from protocols.requests import Balances, Cas, Dequeue, Enqueue, Inspect, Read, Transaction, Transfer, Update, Write
from protocols.requests.queue import SIZE
from protocols.requests.transactions import OPENING, balances_as, lists_as, opening
from protocols.risks import CLOCK_FAULT, CRASH, Happened, Promise

from ...checkers.harm import WORDS
from ...errors import UsageError
from ...runtime.ray.machine.hostclock import monotonic_ns
from ..clients.connection import Reconnecting
from ..clients.short_path import DONE, ShortPath
from ..declared import Asked, Capabilities, Cluster, Declared, Member, Options, Refused, Role, Router, Unsure
from ..declared.settings import LockSettings
from ..locks.guarded import Worker
from ..locks.holders import LOCK_ALLOWS, Library, Locking, lock_promises
from .existing import ExistingRedis
from .program import ERRORS, REDIS, UNANSWERED, ReplyError, Resp, connect, once

SERVER = "server"
Persistence = Literal["none", "rdb", "everysec", "always"]
PERSISTENCE: Mapping[Persistence, Options] = {
    "none": {"save": '""', "appendonly": "no"},
    "rdb": {"appendonly": "no"},
    "everysec": {"save": '""', "appendonly": "yes", "appendfsync": "everysec"},
    "always": {"save": '""', "appendonly": "yes", "appendfsync": "always"},
}
"""No persistence, snapshots at the times of Redis' own default, or a log synced each second or before each answer."""
DURABLE = "always"
"""The only one at which a crash loses nothing that was acknowledged: by the notes in ``redis.conf``, ``everysec`` can
lose a second of writes, and snapshots some minutes."""

CAS = """
local found = redis.call('GET', KEYS[1])
if found == (ARGV[2] or false) then redis.call('SET', KEYS[1], ARGV[1]) end
return found"""
TRANSACTION = """
local seen = {}
for i, key in ipairs(KEYS) do
  if ARGV[i] == '' then seen[#seen + 1] = redis.call('LRANGE', key, 0, -1) else redis.call('RPUSH', key, ARGV[i]) end
end
return seen"""
TRANSFER = """
local function held(key) return tonumber(redis.call('GET', key) or ARGV[2]) end
if held(KEYS[1]) < tonumber(ARGV[1]) then return '' end
redis.call('SET', KEYS[1], held(KEYS[1]) - ARGV[1])
redis.call('SET', KEYS[2], held(KEYS[2]) + ARGV[1])
return '1'"""

TAKE = """
local owner = redis.call('GET', KEYS[1])
if not owner then
  redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
  return {redis.call('INCR', KEYS[2]), ARGV[2]}
end
return owner == ARGV[1] and {redis.call('GET', KEYS[2]), redis.call('PTTL', KEYS[1])}"""
"""Answers with the token and the milliseconds that the key has left, or with nil if another owner has it."""
GIVE = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])"
JUMP = """
for _, key in ipairs(redis.call('KEYS', '*lock:*')) do
  local left = redis.call('PTTL', key)
  if left >= 0 then redis.call('PEXPIRE', key, left - ARGV[1]) end
end"""
"""What a jump of the wall clock does to Redis, which keeps the time of day at which each key expires."""


class RedisSettings(LockSettings, frozen=True, kw_only=True):
    """Settings of Redis.

    Attributes:
        persistence: What survives a crash: nothing, snapshots (RDB), or an append-only file that is synced every second
            or before each answer.
        lock_ttl_s: Time after which a lock expires if it is not released.
        lock: The kind of lock: a script that sets the key and draws a token, and is never renewed; or redis-py's lock,
            which is renewed.
        shared_connections: Number of connections that all clients share, which pipelines their commands. Each
            load generator has this many. 0 gives each client its own.
        short_path: Whether requests on registers are sent by callbacks, which costs the load generator less than a
            coroutine each.
    """

    persistence: Persistence = "rdb"
    lock_ttl_s: float = 1.0
    lock: Literal["script", "redis-py"] = "script"
    shared_connections: int = 0
    short_path: bool = True


class RedisCluster(Cluster[RedisSettings]):
    """The server, and the connections that its clients share."""

    def open(self) -> None:
        """Begin without connections."""
        self._shared: dict[int, Reconnecting[Resp]] = {}

    def connection(self, number: int) -> Reconnecting[Resp]:
        """A new connection for a client, or the one that it shares.

        Raises:
            UsageError: it would share one, but has links of its own.
        """
        server, within_s, count = self.one(SERVER), self.settings.request_timeout_s, self.settings.shared_connections

        async def connected() -> Resp:
            return await connect(server, await self.reach(server, number), within_s)

        own = Reconnecting(connected, within_s)
        if count and self.front is not None:
            raise UsageError(
                f"shared_connections {count} of redis is invalid where the links of clients are delayed or cut: "
                "only 0 gives each client a link of its own"
            )
        return self._shared.setdefault(number % count, own) if count else own

    async def close_shared(self) -> None:
        """Close the shared connections."""
        for each in self._shared.values():
            each.close()


def notes(settings: RedisSettings, kind: str) -> Sequence[str]:
    """Say that commands are pipelined: the rate is then not that of so many separate clients."""
    if not (count := settings.shared_connections) or (kind == "lock" and settings.lock != "script"):
        return ()
    return [f"clients share {count} connection{'s' * (count > 1)}, so their commands are pipelined"]


def kinds(settings: RedisSettings) -> Mapping[str, tuple[str, ...]]:
    """What it promises."""
    fence = lock_promises(settings)
    if settings.persistence != DURABLE:  # no promise holds through a crash; the models are only measured
        return {"register": ("read-consistency", "bounded-staleness"), "queue": (), "transactions": (), "lock": fence}
    return {
        "register": ("cas-register",),
        "queue": ("queue",),
        "transactions": ("strict-serializable",),
        "lock": ("mutual-exclusion", *fence) if settings.lock == "script" else fence,
    }


def in_run(settings: RedisSettings, kind: str, happened: Happened) -> Promise | None:
    """Without a crash, it does not matter when data reaches the disk. A clock that jumps lets a lock expire early."""
    if CRASH in happened or (kind == "lock" and CLOCK_FAULT in happened):
        return None
    durable = msgspec.structs.replace(settings, persistence=DURABLE)
    return Promise(kinds(durable)[kind], allows(durable, kind))


def allows(settings: RedisSettings, kind: str) -> Mapping[str, str]:
    """Why harm breaks no promise."""
    if kind == "lock":
        return LOCK_ALLOWS
    crash = f"a crash loses what is not on disk yet (persistence={settings.persistence})"
    return {} if settings.persistence == DURABLE else dict.fromkeys(WORDS, crash)


def persisting(cluster: Cluster[Any], member: Member) -> Options:
    """The options of a server for the setting ``persistence``."""
    return PERSISTENCE[cluster.settings.persistence]


async def jump_clock(cluster: Cluster[Any], member: Member, offset: int) -> bool:
    """Let the locks of a server expire so many ns earlier; returns whether it was reached."""
    with suppress(*UNANSWERED):
        await once(member, "EVAL", JUMP, 0, offset // 1_000_000)
        return True
    return False


class ScriptedLocking(Locking):
    """A client that takes locks by the scripts above, over whatever carries its commands."""

    def __init__(self, cluster: Cluster[Any], number: int) -> None:
        settings = cluster.settings
        self._ttl_ms = round(settings.lock_ttl_s * 1000)
        times = settings.lock_work_s, settings.lock_wait_s
        self.worker = Worker(f"c{number + 1}", cluster.guarded, self._take, self._give, *times)

    async def _command(self, *words: bytes | str | int) -> Any:
        """The answer to a command that writes. It raises ``Refused`` or ``Unsure``."""
        raise NotImplementedError

    async def _take(self, lock: str, owner: str) -> tuple[int, int] | None:
        """One attempt. A retry after a lost answer finds that it has the lock already, for the rest of its TTL."""
        asked = monotonic_ns()
        try:
            held = await self._command("EVAL", TAKE, 2, f"lock:{lock}", f"token:{lock}", owner, self._ttl_ms)
        except (Refused, Unsure):
            return None
        if held is None:
            return None
        token, left_ms = map(int, held)
        return token, valid_until(asked, left_ms * 1_000_000) - monotonic_ns()

    async def _give(self, lock: str, owner: str) -> None:
        """Delete the key if it is still ours; if nobody answers, it runs out."""
        with suppress(Refused, Unsure):
            await self._command("EVAL", GIVE, 1, f"lock:{lock}", owner)


class RedisClient(ScriptedLocking, ShortPath):
    """See :class:`..interface.Asked`: one connection, on which requests may follow each other without waiting."""

    def __init__(self, cluster: RedisCluster, number: int) -> None:
        super().__init__(cluster, number)
        self.short = cluster.settings.short_path
        self.connection = cluster.connection(number)
        self._shares = bool(cluster.settings.shared_connections)
        self._router = Router(cluster, number, SERVER, ERRORS)

    def send(self, operation: int, request: Any) -> bool:
        """See :class:`..clients.short_path.ShortPath`."""
        connection, kind = self.connection.now, type(request)
        if connection is None:
            return False
        if kind is Write:
            return connection.send(connection.pack(("SET", request.key, request.value)), self._written, operation)
        if kind is Read:
            return connection.send(connection.pack(("GET", request.key)), self._read, operation)
        return kind is Cas and connection.send(connection.pack(_swap(request)), self._found, operation)

    def _written(self, operation: int, answer: Any) -> None:
        if type(answer) is bytes or not isinstance(answer, Exception):  # a failing isinstance() is slow
            self.caller.ended(operation, DONE)
        else:
            self._found(operation, answer)

    def _read(self, operation: int, answer: Any) -> None:
        self._found(operation, answer, reads=True)

    def _found(self, operation: int, answer: Any, *, reads: bool = False) -> None:
        if isinstance(answer, Exception):
            error = answer if isinstance(answer, Unsure) else ReplyError(str(answer))
            self.failed(operation, error, self._router, self._router.turn, reads=reads)
        else:
            self.caller.ended(operation, Ok(answer))

    async def _command(self, *words: bytes | str | int) -> Any:
        async def send(member: Member) -> Any:
            return await (await self.connection.get()).command(*words)

        return await self._router.ask(send)

    async def ask(self, request: Any) -> Any:
        """See :class:`..interface.Asked`."""
        if isinstance(request, Update | Inspect):
            return await self.worker.ask(request)

        async def send(member: Member) -> Any:
            return await carry_out((await self.connection.get()).command, request)

        return await self._router.ask(send, reads=isinstance(request, Read | Balances))

    async def close(self) -> None:
        """See :class:`..interface.Asked`."""
        self.worker.dead = True
        if not self._shares:
            self.connection.close()


def _swap(request: Cas) -> tuple[bytes | str | int, ...]:
    return "EVAL", CAS, 1, request.key, request.value, *(() if request.expected is None else (request.expected,))


async def carry_out(command: Any, request: Any) -> Any:
    """The answer to one of our requests, by ``Resp.command`` of a connection."""
    match request:
        case Read(key):
            return await command("GET", key)
        case Write(key, value):
            await command("SET", key, value)
        case Cas():
            return await command(*_swap(request))
        case Enqueue(key, number):
            await command("RPUSH", key, number)
        case Dequeue(key):
            taken = await command("LPOP", key)
            return None if taken is None else int(taken).to_bytes(SIZE, "big")
        case Transaction(steps):
            keys, elements = [key for _, key, _ in steps], ["" if each is None else each for _, _, each in steps]
            seen = await command("EVAL", TRANSACTION, len(keys), *keys, *elements)
            return lists_as([[*map(int, each)] for each in seen])
        case Transfer(source, target, amount):
            return await command("EVAL", TRANSFER, 2, source, target, amount, OPENING)
        case Balances(accounts):
            found = zip(accounts, await command("MGET", *accounts), strict=True)
            return balances_as([opening(account) if held is None else int(held) for account, held in found])
    return None


async def _client(cluster: RedisCluster, number: int) -> Asked:
    client = RedisClient(cluster, number)
    await client.connection.early()
    return client


async def _holder(cluster: RedisCluster, number: int) -> Asked:
    if cluster.settings.lock == "script":
        return await _client(cluster, number)
    return await cluster.process(number, Library("redis", "Single", "redis"), cluster.of(SERVER))


class _Existing(ExistingRedis):
    carry_out = staticmethod(carry_out)


DECLARED: Declared[RedisSettings, RedisCluster] = Declared(
    name="redis",
    focus=("read_p99", "write_p99"),
    about="one server in memory, with each way to persist (Debian: redis-server)",
    does_more="data structures of many kinds, expiry, scripts and publish/subscribe",
    settings=RedisSettings,
    nodes=1,
    requests=(Read, Write, Cas, Enqueue, Dequeue, Transaction, Transfer, Balances, Update, Inspect),
    kinds=kinds,
    allows=allows,
    in_run=in_run,
    notes=notes,
    values="bytes",
    capabilities=Capabilities(client_links=True, machines=True, packet_links=True, power_loss=True, generators=True),
    single_threaded=True,
    cluster=RedisCluster,
    roles=lambda settings, nodes: [Role(SERVER, REDIS, options=persisting)],
    client=_client,
    holder=_holder,
    existing=_Existing,
    jump_clock=jump_clock,
    disconnect=RedisCluster.close_shared,
)
