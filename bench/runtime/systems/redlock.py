"""Redlock as people run it: independent Redis servers, and pottery's lock on a majority of them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, ClassVar

from protocols.requests import Inspect, Update

from .interface import Asked, Group
from .members.holders import LOCK_ALLOWS, LOCK_DEFAULTS, Holder, Library, lacking, lock_promises
from .members.servers import check_choices, settings_of
from .redis import PERSISTENCE, Redis, RedisGroup

if TYPE_CHECKING:
    from .members.links import Links


class RedisRedlock:
    """See :class:`.interface.System`."""

    name = "redis-redlock"
    about = "a lock on a majority of five Redis servers (Debian: redis-server; PyPI: pottery)"
    promises = "none"
    does_more = Redis.does_more
    defaults: ClassVar[Mapping[str, Any]] = {
        "persistence": "rdb",
        "request_timeout_s": 0.2,  # short beside the time to live: a failed attempt waits for every server
        "lock_ttl_s": 2.0,
        **LOCK_DEFAULTS,
    }
    choices: ClassVar[Mapping[str, tuple[str, ...]]] = {"persistence": tuple(PERSISTENCE)}
    explains: ClassVar[Mapping[str, str]] = {name: Redis.explains[name] for name in defaults}
    nodes = 5
    kind = "lock"
    requests = (Update, Inspect)
    clock_jumps = True
    links: Links | None = None  # servers never talk to each other: a partition shows only in whom clients reach
    front: Links | None = None

    def kinds(self, settings: Any) -> Mapping[str, tuple[str, ...]]:
        """See :class:`.interface.System`."""
        return {"lock": lock_promises(settings)}

    def allows(self, settings: Any, kind: str) -> Mapping[str, str]:
        """See :class:`.interface.Asked`."""
        return LOCK_ALLOWS

    def missing(self) -> str | None:
        """See :class:`.interface.System`."""
        return Redis().missing() or lacking("pottery")

    def version(self) -> str:
        """See :class:`.interface.System`."""
        return Redis().version()

    def check(self, nodes: int, settings: Mapping[str, Any]) -> None:
        """See :class:`.interface.Asked`."""
        check_choices(self, settings)
        settings_of(self.name, self.defaults, settings, None)

    async def start(self, nodes: int, settings: Mapping[str, Any]) -> Group:
        """See :class:`.interface.System`."""
        self.check(nodes, settings)
        group = RedlockGroup(settings_of(self.name, self.defaults, settings, self.missing()), nodes=nodes)
        group.front = self.front
        await group.begin()
        return group


class RedlockGroup(RedisGroup):
    """See :class:`.interface.Group`. No server leads: faults aimed at the leader hit the first."""

    async def holder(self, number: int) -> Asked:
        """See :class:`.interface.Asked`."""
        return await Holder(self, number, self.guarded, self.settings).start(Library("redis", "Redlock"), self.ports)

    client = holder
