"""A client of the load: it turns requests into calls of the file's functions, and tries members that do not refuse."""

from __future__ import annotations

import reprlib
from functools import partial
from typing import TYPE_CHECKING, Any

from protocols.requests import Cas, Read, Write

from ...errors import UsageError
from ..declared import Errors, Member, Refused, Router, Unsure
from .program import ROLE
from .recipe import Calls
from .session import Session

if TYPE_CHECKING:
    from .cluster import OwnCluster

DIGITS = 18
"""A history stores values as signed numbers of 64 bits."""


def _text(value: bytes) -> str:
    """Decimal digits need no escaping in a URL, in JSON or in SQL."""
    return str(int.from_bytes(value[:8], "big"))


def _value(what: str, found: object) -> bytes | None:
    text = (found.decode(errors="replace") if isinstance(found, bytes) else str(found)).strip()
    if found is None or not text:
        return None
    if not (text.isascii() and text.isdigit() and len(text) <= DIGITS):
        raise UsageError(
            f"{what} returned {reprlib.repr(found)}, which nobody wrote: it must return the digits that it found at "
            "the key, or None if there are none, and raise if the server reports an error"
        )
    return int(text).to_bytes(8, "big")


async def carry_out(calls: Calls, request: Any, session: Session) -> bytes | None:
    """The answer to a request; it raises what :meth:`.session.Session.call` does."""
    match request:
        case Read(key) if calls.read is not None:
            return _value("read", await session.call("read", calls.read, key))
        case Write(key, value) if calls.write is not None:
            if await session.call("write", calls.write, key, _text(value)) is False:
                raise Unsure("write returned False")
            return None
        case Cas(key, expected, value) if calls.cas is not None:
            found = await session.call("cas", calls.cas, key, expected and _text(expected), _text(value))
            if found is False:  # without the value that it found, the history can only say that nothing happened
                raise Mismatch
            return expected if found is True else _value("cas", found)
    raise UsageError(f"the server's file has no function for {type(request).__name__}: use another workload")


class Mismatch(Exception):
    """A compare-and-set found another value, and did not say which. Another member would find the same."""


class RegisterClient:
    """See :class:`..interface.Asked`."""

    def __init__(self, cluster: OwnCluster, number: int) -> None:
        self._cluster = cluster
        self._pool = cluster.pool(number)
        # If reads followed writes to the leader, stale reads at followers would go unseen.
        self._reads = Router(cluster, self._first_turn(cluster.readers, number), ROLE, Errors())
        self._writes = Router(cluster, self._first_turn(cluster.writers, number), ROLE, Errors())
        self._wrote_at = self._writes.turn

    def _first_turn(self, serving: list[str], number: int) -> int:
        return self._cluster.members.index(serving[number % len(serving)])

    async def ask(self, request: Any) -> bytes | None:
        """Ask one member after the other while they refuse, each at most once."""
        cluster, reads = self._cluster, isinstance(request, Read)
        router, members = self._reads if reads else self._writes, cluster.of(ROLE)
        begin, attempts = router.turn, len(members)
        if reads and cluster.load_over:  # the final read must not take a replica's lag for lost writes
            begin = self._wrote_at
        elif reads and cluster.recipe.read_at == "writer":
            begin, attempts = self._wrote_at, 1
        for turn in range(begin, begin + attempts):
            try:
                answer = await self._at(members[turn % len(members)], request)
            except Mismatch:
                raise Refused("cas found another value") from None
            except (Refused, Unsure) as error:
                outcome = router.meaning(error, turn, reads=reads) or error
                if isinstance(error, Unsure) and not (reads and cluster.load_over):
                    break
            else:
                if isinstance(request, Write):
                    self._wrote_at = turn
                return answer
        raise outcome

    async def _at(self, member: Member, request: Any) -> bytes | None:
        try:
            return await self._pool.use(member, partial(carry_out, self._cluster.recipe.calls, request))
        except (Refused, Unsure) as error:
            self._cluster.count_error(f"{member.name}: {error}")
            raise

    async def close(self) -> None:
        """Close its sessions."""
        self._pool.close()
