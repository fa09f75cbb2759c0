"""Redis: one server, with registers, queues, transactions and locks, at each of its ways to persist.

Commands and scripts run one at a time, so the settings differ only in what survives a crash. Each client has a
connection of its own; hiredis, the parser of Redis' own C client, reads the answers.
"""

from __future__ import annotations

import asyncio
import importlib.util
import shutil
import subprocess
from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import closing, suppress
from secrets import token_hex
from typing import TYPE_CHECKING, Any, ClassVar

from protocols.locking.setnx.config import valid_until
from protocols.requests import Balances, Cas, Dequeue, Enqueue, Inspect, Read, Transaction, Transfer, Update, Write
from protocols.requests.queue import SIZE
from protocols.requests.transactions import OPENING, balances_as, lists_as, opening

from ...checkers.harm import WORDS
from ..ray.machine.hostclock import monotonic_ns
from .interface import Asked, Group, Refused, Unsure
from .members.connection import Connection, Reconnecting
from .members.guarded import PATIENCE_S, Guarded, Worker
from .members.holders import LOCK_ALLOWS, LOCK_DEFAULTS, LOCK_EXPLAINS, Holder, Library, lock_promises
from .members.servers import REQUEST_TIMEOUT, LocalGroup, check_choices, check_single, settings_of

if TYPE_CHECKING:
    from hiredis import Reader

    from .members.links import Links
    from .members.machines import Machines

PERSISTENCE: Mapping[str, tuple[str, ...]] = {
    "none": ("--save", "", "--appendonly", "no"),
    "rdb": ("--appendonly", "no"),
    "everysec": ("--save", "", "--appendonly", "yes", "--appendfsync", "everysec"),
    "always": ("--save", "", "--appendonly", "yes", "--appendfsync", "always"),
}
"""No persistence, snapshots at the times of Redis' own default, or a log synced each second or before each answer."""
DURABLE = "always"
"""The only one at which a crash loses nothing that was acknowledged: by the notes in ``redis.conf``, ``everysec`` can
lose a second of writes, and snapshots some minutes."""
LOCKS = ("script", "redis-py")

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
  return redis.call('INCR', KEYS[2])
end
return owner == ARGV[1] and redis.call('GET', KEYS[2])"""
GIVE = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])"
JUMP = """
for _, key in ipairs(redis.call('KEYS', '*lock:*')) do
  local left = redis.call('PTTL', key)
  if left >= 0 then redis.call('PEXPIRE', key, left - ARGV[1]) end
end"""
"""What a jump of the wall clock does to Redis, which keeps the time of day at which each key expires."""


class Redis:
    """See :class:`.interface.System`."""

    name = "redis"
    about = "one server in memory, with each way to persist (Debian: redis-server)"
    promises = "cas-register"
    does_more = "data structures of many kinds, expiry, scripts and publish/subscribe"
    defaults: ClassVar[Mapping[str, Any]] = {
        "persistence": "rdb",
        "request_timeout_s": 1.0,
        "lock_ttl_s": 1.0,
        **LOCK_DEFAULTS,
        "lock": "script",
    }
    choices: ClassVar[Mapping[str, Collection[str]]] = {"persistence": tuple(PERSISTENCE), "lock": LOCKS}
    explains: ClassVar[Mapping[str, str]] = {
        "persistence": "nothing, snapshots, or a log that is synced each second or before each answer",
        "request_timeout_s": REQUEST_TIMEOUT,
        "lock_ttl_s": "seconds after which a lock is free although nobody gave it back",
        **LOCK_EXPLAINS,
        "lock": "a script that sets the key and draws a token, never renewed; or redis-py's lock, renewed",
    }
    nodes = 1
    clock_jumps = True
    requests = (Read, Write, Cas, Enqueue, Dequeue, Transaction, Transfer, Balances, Update, Inspect)
    machines: Machines | None = None
    front: Links | None = None

    def kinds(self, settings: Any) -> Mapping[str, tuple[str, ...]]:
        """See :class:`.interface.System`."""
        fence = lock_promises(settings)
        if settings.persistence != DURABLE:  # no promise holds through a crash; the models are only measured
            weak = ("read-consistency", "bounded-staleness")
            return {"register": weak, "queue": (), "transactions": (), "lock": fence}
        return {
            "register": (self.promises,),
            "queue": ("queue",),
            "transactions": ("strict-serializable",),
            "lock": ("mutual-exclusion", *fence) if settings.lock == "script" else fence,
        }

    def allows(self, settings: Any, kind: str) -> Mapping[str, str]:
        """See :class:`.interface.Asked`."""
        if kind == "lock":
            return LOCK_ALLOWS
        crash = f"a crash loses what is not on disk yet (persistence={settings.persistence})"
        return {} if settings.persistence == DURABLE else dict.fromkeys(WORDS, crash)

    def missing(self) -> str | None:
        """See :class:`.interface.System`."""
        if shutil.which("redis-server") is None:
            return "Redis is not installed: install Debian's package redis-server, or put redis-server on the PATH"
        if importlib.util.find_spec("hiredis") is None:
            return "Redis' parser hiredis is not installed: pip install hiredis"
        return None

    def version(self) -> str:
        """See :class:`.interface.System`."""
        told = subprocess.run(["redis-server", "--version"], capture_output=True, text=True, check=True).stdout
        return told.partition("v=")[2].partition(" ")[0]

    def check(self, nodes: int, settings: Mapping[str, Any]) -> None:
        """See :class:`.interface.Asked`."""
        check_single(self.name, nodes)
        check_choices(self, settings)
        settings_of(self.name, self.defaults, settings, None)

    async def start(self, nodes: int, settings: Mapping[str, Any]) -> Group:
        """See :class:`.interface.System`."""
        self.check(nodes, settings)
        group = RedisGroup(settings_of(self.name, self.defaults, settings, self.missing()), self.machines)
        group.front = self.front
        await group.begin()
        return group


class RedisGroup(LocalGroup):
    """See :class:`.interface.Group`."""

    def __init__(self, settings: Mapping[str, Any], machines: Machines | None = None, nodes: int = 1) -> None:
        super().__init__("redis", nodes, machines)
        self.settings = settings
        self.port = 0
        self.ports: dict[str, int] = {}
        self.guarded = Guarded(settings["lock_fence"])
        self._password = ""

    async def prepare(self) -> None:
        """See :class:`.members.servers.LocalGroup`."""
        if self.servers.exposed:
            self._password = token_hex(16)
        for member in self.members:
            (self.ports[member],) = self.servers.ports(member, 1)
            self.servers.put(member, "redis.conf", f'requirepass "{self._password}"\n'.encode())
        self.port = self.ports["n1"]

    def command(self, member: str) -> list[str]:
        """See :class:`.members.servers.LocalGroup`."""
        place = ["--bind", self.servers.address(member), "--port", str(self.ports[member])]
        files = ["--dbfilename", f"{member}.rdb", "--appendfilename", f"{member}.aof"]  # members share a folder
        return ["redis-server", "redis.conf", *place, *files, *PERSISTENCE[self.settings["persistence"]]]

    async def connect(self, client: int | None = None, member: str = "n1") -> Resp:
        """A new connection, of a client or for us."""
        within_s = self.settings["request_timeout_s"]
        where = await self.way(member, self.ports[member], client)
        _, connection = await asyncio.get_running_loop().create_connection(lambda: Resp(within_s), *where)
        if self._password:
            await connection.command("AUTH", self._password)
        return connection

    async def serves(self, member: str) -> bool:
        """See :class:`.members.servers.LocalGroup`. While it loads its data it refuses everything."""
        try:
            connection = await self.connect(member=member)
            answer = await connection.command(b"GET", b"k")
        except (OSError, Refused, Unsure):
            return False
        connection.close()
        return answer is None or isinstance(answer, bytes)

    async def client(self, number: int) -> Asked:
        """See :class:`.interface.Group`."""
        connection = Reconnecting(lambda: self.connect(number), self.settings["request_timeout_s"])
        await connection.early()
        return RedisClient(connection, f"c{number + 1}", self)

    async def holder(self, number: int) -> Asked:
        """See :class:`.interface.Asked`."""
        if self.settings["lock"] == "script":
            return await self.client(number)
        library = Library("redis", "Single", "redis")
        return await Holder(self, number, self.guarded, self.settings).start(library, self.ports, self._password)

    async def jump_clock(self, member: str, offset: int) -> bool:
        """See :class:`.interface.Asked`."""
        with suppress(OSError, Refused, Unsure), closing(await self.connect(member=member)) as connection:
            await connection.command("EVAL", JUMP, 0, offset // 1_000_000)
            return True
        return False

    async def leader(self) -> str | None:
        """See :class:`.interface.Group`."""
        return "n1" if self.servers.alive("n1") else None

    async def disconnect(self) -> None:
        """Do nothing: the clients own the connections."""


class Resp(Connection):
    """Redis' protocol."""

    def __init__(self, within_s: float) -> None:
        import hiredis

        super().__init__(within_s)
        self._reader: Reader = hiredis.Reader()
        self._pack: Callable[[Any], bytes] = hiredis.pack_command

    def answers(self, data: bytes) -> Iterable[Any]:
        """See :class:`.members.connection.Connection`."""
        self._reader.feed(data)
        while (answer := self._reader.gets()) is not False:
            yield answer

    async def command(self, *words: bytes | str | int) -> Any:
        """The answer of Redis.

        Raises:
            Refused: Redis answered with an error, and did nothing. (The writes of a script stay if it fails later. But
                a lack of memory or disk shows at its first write, and a key here never has a value of another type.)
            Unsure: there was no answer.
        """
        answer = await self.ask(self._pack(words))
        if isinstance(answer, Exception):
            raise Refused(str(answer))
        return answer


class RedisClient:
    """See :class:`.interface.Asked`."""

    def __init__(self, connection: Reconnecting[Resp], name: str, group: RedisGroup) -> None:
        self._connection = connection
        self._ttl_ms = round(group.settings["lock_ttl_s"] * 1000)
        times = group.settings["lock_work_s"], group.settings.get("lock_wait_s", PATIENCE_S)
        self.worker = Worker(name, group.guarded, self._take, self._give, *times)

    async def _take(self, lock: str, owner: str) -> tuple[int, int] | None:
        """One attempt. A retry after a lost answer finds that it has the lock already."""
        asked = monotonic_ns()
        try:
            connection = await self._connection.get()
            token = await connection.command("EVAL", TAKE, 2, f"lock:{lock}", f"token:{lock}", owner, self._ttl_ms)
        except (Refused, Unsure):
            return None
        return None if token is None else (int(token), valid_until(asked, self._ttl_ms * 1_000_000) - monotonic_ns())

    async def _give(self, lock: str, owner: str) -> None:
        """Delete the key if it is still ours; if nobody answers, it runs out."""
        with suppress(Refused, Unsure):
            connection = await self._connection.get()
            await connection.command("EVAL", GIVE, 1, f"lock:{lock}", owner)

    async def ask(self, request: Any) -> Any:
        """See :class:`.interface.Asked`."""
        if isinstance(request, Update | Inspect):
            return await self.worker.ask(request)
        connection = await self._connection.get()
        try:
            return await _do(connection.command, request)
        except Unsure as error:
            if isinstance(request, Read | Balances):
                raise Refused(str(error)) from None  # a read without an answer changed nothing
            raise

    async def close(self) -> None:
        """See :class:`.interface.Asked`."""
        self.worker.dead = True
        self._connection.close()


async def _do(command: Any, request: Any) -> Any:
    match request:
        case Read(key):
            return await command("GET", key)
        case Write(key, value):
            await command("SET", key, value)
        case Cas(key, expected, value):
            return await command("EVAL", CAS, 1, key, value, *(() if expected is None else (expected,)))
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
