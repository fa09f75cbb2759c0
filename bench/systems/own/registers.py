"""A client of the load: it turns requests into calls of the file's functions, and tries members that do not refuse."""

from __future__ import annotations

import reprlib
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from protocols.requests import Cas, Read, Write

from ...checkers.verdict import Verdict
from ...errors import UsageError
from ...units import plural
from ..declared import Member, Refused, Unsure
from ..declared.pinning import PIN
from ..declared.pool import Unsent
from ..declared.rotation import Rotation
from .program import ROLE
from .recipe import Calls
from .session import Session

if TYPE_CHECKING:
    from .cluster import OwnCluster

DIGITS = 18
"""A history stores values as signed numbers of 64 bits."""
UNWRITTEN: int = 10**DIGITS
"""The numbers above it stand for damaged values in a history. No two are equal, or a cas could match one."""
PLAIN_BYTES = 16
"""A value of up to this size, which is the default, is only its number, so that a server may store it as one."""


class Damaged(Exception):
    """A function returned something that nobody wrote. Once reads have worked, that is the server's fault."""


def _text(value: bytes) -> str:
    """Decimal digits need no escaping in a URL, in JSON or in SQL. Zeros in front give a value its size."""
    return str(int.from_bytes(value[:8], "big")).zfill(len(value) if len(value) > PLAIN_BYTES else 0)


def _value(what: str, found: object) -> bytes | None:
    text = (found.decode(errors="replace") if isinstance(found, bytes) else str(found)).strip()
    if found is None or not text:
        return None
    if not (text.isascii() and text.isdigit() and len(text.lstrip("0")) <= DIGITS):
        raise Damaged(f"{what} returned {reprlib.repr(found)}, which nobody wrote")
    return int(text[-DIGITS:]).to_bytes(8, "big")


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


def intact_values(damaged: Sequence[str]) -> list[Verdict]:
    """The violation that quotes the first damaged value, which a history cannot hold; nothing if there was none."""
    if not damaged:
        return []
    reason = f"{damaged[0]}; the history shows {plural(len(damaged), 'such value')} as numbers above 10^{DIGITS}"
    return [Verdict(name="intact_values", verdict="invalid", reason=reason)]


class Mismatch(Exception):
    """A compare-and-set found another value, and did not say which. Another member would find the same."""


class RegisterClient:
    """See :class:`..interface.Asked`."""

    def __init__(self, cluster: OwnCluster, number: int) -> None:
        self._cluster = cluster
        self._pool = cluster.pool(number)
        # If reads followed writes to the leader, stale reads at followers would go unseen.
        self._reads = Rotation(self._own(cluster.readers, number))
        self._writes = Rotation(self._own(cluster.writers, number))
        self._wrote_at = self._writes.turn

    def _own(self, serving: list[str], number: int) -> int:
        return self._cluster.members.index(serving[number % len(serving)])

    async def ask(self, request: Any) -> bytes | None:
        """See :class:`..interface.Asked`."""
        cluster = self._cluster
        if (pin := PIN.get()) is not None and pin.member:
            pin.obeyed, pin.promised = True, cluster.recipe.read_at == "any"
            return await self._at(cluster.member[pin.member], request)
        try:
            return await (self._read if isinstance(request, Read) else self._write)(request)
        except Mismatch:
            raise Refused("cas found another value") from None

    async def _read(self, request: Read) -> bytes | None:
        cluster = self._cluster
        try:
            if cluster.load_over:  # the final read must not take a replica's lag for lost writes
                return await self._in_turn(self._reads, request, self._wrote_at, (Refused, Unsure))
            if cluster.recipe.read_at == "writer":
                return await self._attempt(request, self._wrote_at)
            # This is no copy in the background: a member that has just returned is the likeliest to be stale.
            if self._tests(self._reads):
                with suppress(Refused, Unsure):
                    return await self._reads.test(partial(self._attempt, request))
            return await self._in_turn(self._reads, request, self._reads.turn, (Refused,))
        except Unsure as error:
            raise Refused(str(error)) from None  # a read changes nothing

    async def _write(self, request: Any) -> bytes | None:
        if len(self._cluster.writers) > 1 and self._tests(self._writes):  # otherwise writes just follow the leader
            with suppress(Refused):
                return await self._writes.test(partial(self._attempt, request))
        return await self._in_turn(self._writes, request, self._writes.turn, (Refused,))

    def _tests(self, rotation: Rotation) -> bool:
        return rotation.is_due(free=False) and len(self._cluster.members) > 1 and not self._cluster.load_over

    async def _in_turn(
        self, rotation: Rotation, request: Any, turn: int, harmless: tuple[type[Exception], ...]
    ) -> bytes | None:
        """Ask one member after the other while their errors are harmless, each at most once."""
        last = turn + len(self._cluster.members) - 1
        while True:
            try:
                return await self._attempt(request, turn)
            except Unsent:
                # The backlog is the client's own. Leaving a sound leader for it would triple the calls, and feed it.
                raise
            except (Refused, Unsure) as error:
                rotation.failed(turn)
                if turn == last or not isinstance(error, harmless):
                    raise
            turn += 1

    async def _attempt(self, request: Any, turn: int) -> bytes | None:
        members = self._cluster.of(ROLE)
        answer = await self._at(members[turn % len(members)], request)
        if isinstance(request, Write):
            self._wrote_at = turn
        return answer

    async def _at(self, member: Member, request: Any) -> bytes | None:
        try:
            return await self._pool.use(member, partial(carry_out, self._cluster.recipe.calls, request))
        except (Refused, Unsure) as error:
            self._cluster.count_error(f"{member.name}: {error}")
            raise
        except Damaged as error:
            damaged = self._cluster.damaged
            damaged.append(f"for {request.key} at {member.name}, {error}")
            return (UNWRITTEN + len(damaged)).to_bytes(8, "big")

    async def close(self) -> None:
        """Close its sessions."""
        self._pool.close()
