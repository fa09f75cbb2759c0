"""The generator of a live trial: it drives :class:`bench.workload.generator.Load` against its host's client nodes."""

from __future__ import annotations

import asyncio
from array import array
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from time import process_time_ns
from typing import Any

import msgspec

from protocols.family import Family
from protocols.node import Fail, Info, Ok, Outcome

from ....trial import Trial
from ....trial.in_flight import in_flight
from ....workload import preload
from ....workload.closed import ClosedLoad, Reply
from ....workload.final import FinalRead, Order, Seen, final_read
from ....workload.generator import Part
from ....workload.loads import kind_of, make_load
from ...phases import PROBES
from ..machine.alarm import Alarm
from ..machine.hostclock import monotonic_ns
from ..orders import LoadReport
from .local import LocalNode
from .saving import DETAILS, UP_TO
from .storage import append_note

RETRY = 50_000_000
"""ns until a closed loop whose client is down tries again."""
_SAMPLE = 20_000

_encode = msgspec.msgpack.Encoder().encode

HandOver = Callable[[LocalNode, int, Any], None]
"""(client, operation, request)."""


class Generator:
    """The generator. Times are ns from the start of the load, unless CLOCK_MONOTONIC is named."""

    def __init__(
        self,
        trial: Trial,
        family: Family,
        alarm: Alarm,
        clients: Sequence[LocalNode],
        hand_over: HandOver,
        part: Part | None = None,
    ) -> None:
        most = in_flight(trial, family).of(part, trial.workload.clients)
        how: dict[str, Any] = {"max_open": most, "part": part, "ahead": True, "params": trial.params}
        self.load = make_load(trial.workload, trial.seed, trial.duration, family, faults=trial.faults, **how)
        self._ahead = self.load if isinstance(self.load, ClosedLoad) else None
        self._kind = kind_of(trial.workload, family)
        self._closed_loop = trial.workload.closed
        self._threads = trial.workload.threads
        self._duration = trial.duration
        self._alarm = alarm
        first = part.first if part is not None else 0
        self._mine = range(first, first + len(clients))
        # by number; clients of other generators are never looked up
        self._clients = [*(clients[0] for _ in range(first)), *clients]
        self._numbers = {id(client): number for number, client in zip(self._mine, clients, strict=True)}
        self._hand_over = hand_over
        self._started = 0
        self._over = False
        self._probing = False
        self._final: FinalRead | None = None
        self._preload = preload.Preload(self.load, trial.workload.keys, part) if trial.workload.preloaded else None
        self._probes: set[int] = set()  # operations of the liveness phase under way
        self._wanted: dict[int, int] = {}
        self._served: asyncio.Event = asyncio.Event()
        self._lateness: array[int] = array("q")
        self._cpu_began = 0
        self._cpu = 0.0
        self._saved = 0
        self._saving = False
        self._opened = 0

    def start(self, at: int) -> None:
        """Begin the load at ``at`` (CLOCK_MONOTONIC)."""
        self._end_preloading(at)
        self._started = at
        self._alarm.at(at, self._begin_load)
        self._alarm.at(at + self._duration, self._load_ended)

    def _begin_load(self) -> None:
        self._cpu_began = process_time_ns()
        if self._closed_loop:
            for client in self._mine:
                for _ in range(self._threads):
                    self._again(client)
        else:
            self._next_arrival()

    def _load_ended(self) -> None:
        self._cpu = (process_time_ns() - self._cpu_began) / self._duration

    def _now(self) -> int:
        return monotonic_ns() - self._started

    # --- preloading: its times are those of CLOCK_MONOTONIC, until the start of the load is known ---------------------

    async def write_keys(self, limit: int) -> int:
        """See :class:`bench.runtime.preloading.Loader`."""
        keys = self._preload
        assert keys is not None
        if not self._probing:
            self._probing = True  # so that no answer starts an operation of the load
            for client in self._mine:
                self._write_key(client)
        if keys.left:
            with suppress(TimeoutError):
                async with asyncio.timeout(limit / 1e9):
                    await self._served.wait()
        keys.goes_on(self._now())
        _ = self.load.builder  # unpacking the rows at the start of the load would delay it
        return keys.left

    def _write_key(self, client: int) -> None:
        if self._preload is None or not self._preload.left or self._clients[client].engine is None:
            return
        if (begun := self._preload.write(client, self._now())) is None:
            self._alarm.at(monotonic_ns() + preload.RETRY, self._write_key, client)
        else:
            self._hand_over(self._clients[client], *begun)

    def _written(self, keys: preload.Preload, operation: int, outcome: Outcome, client: int) -> None:
        self._alarm.at(monotonic_ns() + keys.ended(operation, outcome), self._write_key, client)
        if not keys.left:
            self._served.set()

    def _end_preloading(self, start: int) -> None:
        if self._preload is not None:
            self._preload, self._probing = None, False
            self.load.begins_at(start)

    # --- operations --------------------------------------------------------------------------------------------------

    def _next_arrival(self) -> None:
        """Hand over all operations that are due; each keeps the time at which it was meant to start."""
        while (arrival := self.load.next_arrival()) is not None:
            intended, client = arrival
            now = self._now()
            if intended > now:
                self._alarm.at(self._started + intended, self._due, client, intended)
                return
            self._begin(client, intended, now)

    def _due(self, client: int, intended: int) -> None:
        self._begin(client, intended, self._now())
        self._next_arrival()

    def _begin(self, client: int, intended: int, now: int) -> None:
        if self._over:
            return
        begun: tuple[int, Any] | None
        if self._probing:
            begun = (self._final or self.load).probe(client, now)
            self._probes.add(begun[0])
        else:
            begun = self.load.start(client, intended, now)
            if not self._closed_loop:
                self._lateness.append(now - intended)
        if begun is None:
            return  # shed: too many under way
        operation, request = begun
        node = self._clients[client]
        if node.engine is None:
            # There is no client to send it, so it definitely does not happen.
            self.load.finish(operation, Fail("the client is down"), now)
        else:
            self._hand_over(node, operation, request)

    def reply(self, operation: int, outcome: Outcome) -> tuple[int, Any] | None:
        """Record the end of a client's operation; returns its next one, (operation, request), if due at once."""
        now = monotonic_ns() - self._started
        client = self.load.finish(operation, outcome, now)
        if self._closed_loop and client >= 0 and now < self._duration and not self._probing and not self._over:
            if self._clients[client].engine is not None:
                return self.load.start(client, now, now)
            self._again(client)
        elif self._probing and client >= 0:
            if self._preload is None:
                self._probed(operation, outcome, client)
            else:
                self._written(self._preload, operation, outcome, client)
        return None

    def follow(self, replies: Sequence[Reply]) -> Iterable[tuple[int, Any]]:
        """As :meth:`reply` for each, with operation 0 where none follows.

        The history may lag until :meth:`settle`, which must be called in the same tick.
        """
        if self._ahead is not None and not self._probing and not self._over:
            now = monotonic_ns() - self._started
            if now < self._duration and (following := self._ahead.follow(replies, now)) is not None:
                return following
        return (self.reply(operation, outcome) or (0, None) for operation, outcome, _, _ in replies)

    def follow_one(self, operation: int, outcome: Outcome) -> tuple[int, Any] | None:
        """As :meth:`reply`, but faster, for a client that is up."""
        if type(outcome) is Ok and self._ahead is not None and not self._probing and not self._over:
            now = monotonic_ns() - self._started
            if now < self._duration and (following := self._ahead.follow_one(operation, outcome, now)) is not None:
                return following
        return self.reply(operation, outcome)

    def settle(self) -> None:
        """Do what :meth:`follow` has put off; once the requests have left, this overlaps with the servers' work."""
        if self._ahead is not None:
            self._ahead.settle()

    def _probed(self, operation: int, outcome: Outcome, client: int) -> None:
        """Record that an operation has ended in the liveness phase."""
        if operation in self._probes:  # else it began before the heal, and its end proves nothing
            self._probes.remove(operation)
            if type(outcome) is Ok and not (self._final and self._final.goes_on(client, outcome.value)):
                self._wanted[client] -= 1
            if self._wanted[client] > 0:
                self._again(client)
            elif all(left <= 0 for left in self._wanted.values()):
                self._served.set()

    def refused(self, operation: int) -> None:
        """Record that the client died before it took up the operation."""
        following = self.reply(operation, Fail("the client is down"))
        assert following is None, "nobody is there to be asked"

    def _again(self, client: int) -> None:
        """Start the next operation of a closed loop, or of a probe."""
        now = self._now()
        if self._over or (not self._probing and now >= self._duration):
            return
        if self._clients[client].engine is None:
            self._alarm.at(monotonic_ns() + RETRY, self._again, client)
        else:
            self._begin(client, now, now)

    def client_died(self, node: LocalNode) -> None:
        """End a dead client's operations as unknown: they may still happen."""
        number = self._numbers[id(node)]
        now = self._now()
        for operation in self.load.under_way(number):
            self.load.finish(operation, Info("the client died"), now)
            if self._preload is not None:
                self._preload.ended(operation, Info("the client died"))
            elif operation in self._probes or (self._closed_loop and not self._probing):
                self._probes.discard(operation)
                self._alarm.at(monotonic_ns() + 1, self._again, number)

    # --- the end -----------------------------------------------------------------------------------------------------

    async def probe(self, limit: int) -> list[str]:
        """Have every client complete some operations; returns the names of those that did not within ``limit`` ns."""
        return await self._probe(limit, None)

    async def read_back(self, order: Order) -> Seen:
        """Have the clients read everything that they have written."""
        if (final := self._final_read(order)) is None:
            return "answers"
        await self._probe(order.limit, final)
        # A read that is stuck keeps retrying, and a run that does not end quietly cannot show what it is stuck on.
        with suppress(TimeoutError):
            async with asyncio.timeout(order.limit / 1e9):
                while self._probes:
                    self._served.clear()
                    await self._served.wait()
        return final.seen(order, self._kind, self._duration)

    def _final_read(self, order: Order) -> FinalRead | None:
        return final_read(self.load, order.copies)

    async def _probe(self, limit: int, final: FinalRead | None) -> list[str]:
        self._final = final
        self._probing = True
        self._probes.clear()
        self._served.clear()
        self._wanted = dict.fromkeys(self._mine, PROBES)
        for client in self._wanted:
            self._again(client)
        try:
            async with asyncio.timeout(limit / 1e9):
                await self._served.wait()
        except TimeoutError:
            pass
        late = [self._clients[client].name for client, left in self._wanted.items() if left > 0]
        self._wanted = dict.fromkeys(self._wanted, 0)
        return late

    def unsaved(self) -> bytes:
        """The rows recorded since the last call, and the time up to which they go, encoded; see :mod:`.saving`.

        An operation that has begun since then and is still under way gets a row that says it may have happened; its end
        becomes another row (see :func:`bench.history.storage.settle`). So the saved rows always are a whole history.
        """
        if not self._started:
            return b""
        columns = self.load.builder.columns
        first, self._saved = self._saved, len(self.load.builder)
        opened, self._opened = self.load.opened(self._opened)
        note = {UP_TO: self._now().to_bytes(8, "little", signed=True)}
        if first != self._saved or len(opened):
            for name, column in columns.items():
                note[name] = (column[first : self._saved] + opened.columns[name]).tobytes()
            if told := self.load.told(columns["argument"][first : self._saved] + opened.columns["argument"]):
                note[DETAILS] = told
        return _encode(note)

    def save(self, path: Path) -> None:
        """Write unsaved rows to the file, off the event loop: so a killed generator leaves its history."""
        if not self._saving and (rows := self.unsaved()):
            self._saving = True
            asyncio.get_running_loop().run_in_executor(None, self._append, path, rows)

    def _append(self, path: Path, rows: bytes) -> None:
        try:
            with path.open("ab", buffering=0) as file:
                append_note(file.fileno(), (rows,))
        finally:
            self._saving = False

    def report(self) -> LoadReport:
        """End the load, and report; operations under way may have happened."""
        self._over = True
        abandoned = self.load.abandon(self._now())
        self._end_preloading(self._now() + preload.GAP)  # if the trial ended before its load
        step = max(1, len(self._lateness) // _SAMPLE)
        columns = self.load.builder.columns
        return LoadReport(
            columns={name: column.tobytes() for name, column in columns.items()},
            offered=self.load.offered,
            shed=self.load.shed,
            lateness=tuple(self._lateness[::step]),
            cpu=self._cpu,
            abandoned=abandoned,
            failures=self.load.failures,
            details=self.load.told(columns["argument"]),
        )
