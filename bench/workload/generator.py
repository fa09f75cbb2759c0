"""The load of a trial: which operation comes next, when, at which client, and the history that results.

It has no clock and does no I/O: the caller passes ``now``, in ns from the start of the load, and carries the operations
to the client nodes. So the simulator and the live generators share it, and a seed gives the same load in both.
"""

from bisect import bisect_right
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from itertools import accumulate, pairwise
from math import log
from random import Random
from struct import Struct
from typing import Any

import msgspec
import numpy as np

from protocols.node import Info, Ok, Outcome
from protocols.requests import Cas, Delete, Read, Request, Write

from ..faults.load import Rates
from ..history import FAIL, INFO, NEVER, NIL, NOTHING, OK, History, HistoryBuilder
from ..history.history import CAS, READ, WRITE
from .choosing import check_deletes, conflict_chooser, effective_mix, key_chooser
from .recording import FUNCTIONS
from .sizes import SMALLEST, parse_sizes
from .spec import Call, Workload

SECOND = 1_000_000_000
DELETE = FUNCTIONS.index("delete")
MAX_OPEN = 10_000
"""Operations under way by default. :mod:`bench.trial.in_flight` allows more at a high rate, and fewer large ones."""
STALE_CAS = 0.1
"""Share of compare-and-sets that expect nil or an older value than the last one seen, so that they also fail."""

ANOTHER = b"another"
"""The value of a compare-and-set that did not find what it expected, where the system does not say what it found."""

ROW = (
    "process",
    "function",
    "key",
    "argument",
    "expected",
    "intended",
    "invoked",
    "client",
    "result",
    "completed",
    "outcome",
)
"""Columns of the history in the order in which they become known."""
pack_row = Struct(f"={len(ROW)}q").pack
"""Rows wait as bytes until somebody looks: packing one costs a third of appending to so many columns."""


def _unpack(packed: bytearray, builder: HistoryBuilder) -> None:
    rows = np.frombuffer(packed, dtype=np.int64).reshape(-1, len(ROW))
    for place, name in enumerate(ROW):
        column = builder.columns[name]
        column.frombytes(rows[:, place].astype(column.typecode).tobytes())


OpenRow = tuple[int, int, int, int, int, int, int, int]


class Part(msgspec.Struct, frozen=True):
    """What one of several generators drives.

    Attributes:
        number: of the generator, from 0; ``of``: how many there are.
        first: the first of its clients; ``clients``: how many they are, one after the other.
    """

    number: int
    of: int
    first: int
    clients: int


def split(clients: int, generators: int) -> list[Part]:
    """The parts of several generators: as many clients each as can be, in order."""
    bounds = [number * clients // generators for number in range(generators + 1)]
    return [Part(number, generators, first, end - first) for number, (first, end) in enumerate(pairwise(bounds))]


class Load:
    """The operations of one trial.

    Open loop: take :meth:`next_arrival` until None and :meth:`start` each at its time. Closed loop: start one
    operation a client at time 0, and another whenever one ends. Either way, :meth:`finish` each with its outcome and
    :meth:`abandon` the rest. If the first request of an operation in ``second_steps`` succeeds, take its second
    one out and send that under the same id instead.

    Attributes:
        rates: the surges and ramps of an open loop, if it has any; set it before the first arrival.
        offered: arrivals handed out so far (open loop).
        shed: arrivals refused because ``max_open`` operations were under way.
        duplicates: outcomes of operations that were unknown or had ended already; ignored.
        second_steps: by operation, the request that is to be sent once the first one has succeeded.
    """

    __slots__ = (
        "_all_clients",
        "_arrivals",
        "_bounds",
        "_builder",
        "_codes",
        "_constant",
        "_draw_key",
        "_drawn",
        "_due",
        "_duration",
        "_ended",
        "_free",
        "_gap",
        "_key_of_client",
        "_latest",
        "_mine",
        "_names",
        "_next_process",
        "_open",
        "_operation",
        "_padding",
        "_previous",
        "_probe_codes",
        "_probes",
        "_rng",
        "_rows",
        "_script",
        "_seen",
        "_served",
        "_size_of",
        "_step",
        "_time",
        "_value",
        "duplicates",
        "failures",
        "max_open",
        "offered",
        "rates",
        "second_steps",
        "shed",
    )

    def __init__(
        self,
        workload: Workload,
        seed: int,
        duration: int,
        functions: tuple[str, ...] = FUNCTIONS,
        *,
        max_open: int = MAX_OPEN,
        part: Part | None = None,
    ) -> None:
        """Prepare the load.

        Args:
            workload: validated.
            seed: of everything drawn.
            duration: ns; no arrival of an open loop is later.
            functions: what the protocol's clients understand; the mix is restricted to them.
            max_open: operations under way beyond which an arrival is shed.
            part: of one of several generators. All together have the arrivals that one would have, at the same times
                and clients, and no two of them write the same value or use the same process.
        """
        part = part or Part(0, 1, 0, workload.clients)
        other = f"/{part.number}" if part.number else ""
        self._served = functions
        self._mix(workload, functions)
        self._all_clients = workload.clients
        self._mine = range(part.first, part.first + part.clients)
        self._drawn = 0
        self._step = part.of
        self._duration = duration
        self._constant = workload.arrival == "constant"
        self._gap = SECOND / workload.rate if workload.rate else 0.0
        self._time = 0.0
        self._latest = 0  # when the last arrival that was handed out is due
        # arrivals have their own source: what operations are made does not change when they come
        self._arrivals = Random(f"{seed}/load/arrivals")
        self._rng = Random(f"{seed}/load/operations{other}")
        self._probes = 0
        keys, conflicts = Random(f"{seed}/load/keys{other}"), workload.conflict_share
        self._draw_key = key_chooser(workload, keys, part.number, part.of)
        self._key_of_client = None if conflicts is None else conflict_chooser(workload, conflicts, keys)
        self._names = [f"k{index}" for index in range(workload.keys)]
        self._padding = bytes(workload.mean_bytes - SMALLEST)
        self._size_of: Callable[[int, int], int] | None = None  # from a value's number and key, if sizes differ
        if (sizes := parse_sizes(workload.value_bytes)).varies:
            size_of = sizes.drawn(seed)
            self._size_of = lambda number, key: size_of(number)
        self._seen = [NIL] * workload.keys
        self._previous = [NIL] * workload.keys
        # what the liveness phase writes is none of the script's values, and no other generator's
        scripted = self._scripted(workload.script) + 1
        self._value = part.number + 1 - part.of + -(-scripted // part.of) * part.of
        self._script = iter(workload.script)
        self._due: deque[Call] = deque()  # calls handed out as arrivals and not yet started
        self._operation = 0
        self._open: dict[int, OpenRow] = {}
        self._free: list[list[int]] = [[] for _ in range(workload.clients)]
        self._ended = [-1] * workload.clients  # when each client's latest operation to end did
        self._next_process = part.number
        self._builder = HistoryBuilder()
        self._rows = bytearray()  # of operations that have ended, packed, on their way into the builder
        self.max_open = max_open
        self.rates: Rates | None = None
        self.offered = 0
        self.shed = 0
        self.duplicates = 0
        self.second_steps: dict[int, Request] = {}
        self.failures: dict[str, list[int]] = {}  # by reason, when each operation ended that was not acknowledged

    def _mix(self, workload: Workload, functions: tuple[str, ...]) -> None:
        """What is asked for, and how often; what the liveness phase asks for."""
        check_deletes(workload, functions)
        mix = effective_mix(workload.mix, functions)
        self._codes = [FUNCTIONS.index(function) for function, _ in mix]
        self._bounds = list(accumulate(share for _, share in mix))[:-1]
        self._probe_codes = [code for code in (WRITE, READ, CAS) if code in self._codes] or self._codes

    def _scripted(self, script: Sequence[Call]) -> int:
        """The largest number that a script writes; -1 without any."""
        return max((call.value for call in script if call.value is not None), default=-1)

    @property
    def builder(self) -> HistoryBuilder:
        """The history so far, in order of completion."""
        if self._rows:
            _unpack(self._rows, self._builder)
            self._rows = bytearray()
        return self._builder

    @property
    def clients(self) -> int:
        """The number of clients of all generators together."""
        return self._all_clients

    @property
    def open_count(self) -> int:
        """Operations under way."""
        return len(self._open)

    def next_arrival(self, earliest: int = 0) -> tuple[int, int] | None:
        """(intended time, client) of the next arrival of an open loop, or None past the duration, or in a closed loop.

        Poisson arrivals pick a client at random, so that those of each client are Poisson too; constant ones go round.
        Drawn arrivals before ``earliest`` count as offered, and are left out.
        """
        for call in self._script:
            if call.at >= self._duration:
                break
            if call.client in self._mine:
                self.offered += 1
                self._due.append(call)
                return call.at, call.client
        rates = self.rates
        while self._gap:
            if self._constant:
                steady = self._drawn * self._gap
                intended = round(steady if rates is None else rates.when(steady))
                client = self._drawn % self._all_clients
            else:
                self._time -= self._gap * log(1.0 - self._arrivals.random())
                if rates is None and self._time < earliest and len(self._mine) == self._all_clients:
                    self._pass(min(earliest, self._duration))
                intended = int(self._time if rates is None else rates.when(self._time))
                client = int(self._all_clients * self._arrivals.random())
            if intended >= self._duration:
                self._gap = 0.0
                break
            self._drawn += 1
            if client in self._mine:  # or it is another generator's
                self.offered += 1
                if intended >= earliest:
                    self._latest = intended
                    return intended, client
        return None

    def end_after(self, now: int, grain: int) -> int:
        """Shorten an open loop to a multiple of ``grain`` after ``now`` and after its pending arrival; return that."""
        self._duration = min(self._duration, (max(now, self._latest) // grain + 1) * grain)
        return self._duration

    def _pass(self, until: int) -> None:
        """Count and leave out the Poisson arrivals before ``until``, with the same draws as one by one."""
        random, gap, time, count = self._arrivals.random, self._gap, self._time, 0
        while time < until:
            random()  # its client
            time -= gap * log(1.0 - random())
            count += 1
        self._time = time
        self._drawn += count
        self.offered += count

    def start(self, client: int, intended: int, now: int) -> tuple[int, Request] | None:
        """Make the next operation for a client: (operation id, request); None if it is shed."""
        call = self._due.popleft() if self._due else None
        if len(self._open) >= self.max_open:
            self.shed += 1
            return None
        if call is not None:
            return self._call(call, client, intended, now)
        codes = self._codes
        code = codes[bisect_right(self._bounds, self._rng.random())] if self._bounds else codes[0]
        return self._make(code, client, intended, now)

    def probe(self, client: int, now: int) -> tuple[int, Request]:
        """An operation of the liveness phase: a write, a read, a compare-and-set in turn, as far as the mix has them.

        It is recorded like any other, and never shed.
        """
        code = self._probe_codes[self._probes % len(self._probe_codes)]
        self._probes += 1
        return self._make(code, client, now, now)

    def store(self, key: int, client: int, now: int) -> tuple[int, Any]:
        """Begin a write of a new value to that key, for :mod:`.preload`: (operation id, request)."""
        self._value += self._step
        return self._ask(WRITE, key, self._value, NOTHING, client, now, now)

    def begins_at(self, start: int) -> None:
        """Count times from ``start`` on. It is known only once preloading is over, with nothing under way."""
        for name in ("intended", "invoked", "completed"):
            times = np.frombuffer(self.builder.columns[name], dtype=np.int64)
            times[times != NEVER] -= start
        self._ended = [-1] * len(self._ended)
        self.failures.clear()

    def unread(self) -> list[tuple[str, int]]:
        """The reads that show what became of all operations so far, as (function, object); see :mod:`.final`."""
        columns = self.builder.columns
        # Without a sort or a copy of the columns, because a live generator answers nothing meanwhile.
        keys, functions = (np.frombuffer(columns[name], columns[name].typecode) for name in ("key", "function"))
        written = np.flatnonzero(np.bincount(keys[functions != READ]))
        return [("read", key) for key in written.tolist()] if "read" in self._served else []

    def next_round(self) -> bool:
        """A round of such reads begins; whether every client is to do all of them."""
        return False

    @property
    def is_part(self) -> bool:
        """Whether other generators have the rest of the history."""
        return self._step > 1

    def read(self, target: tuple[str, int], client: int, now: int) -> tuple[int, Any]:
        """Begin one of them: (operation id, request)."""
        return self._ask(READ, target[1], NOTHING, NOTHING, client, now, now)

    def has_more(self, value: Any) -> bool:
        """Whether such a read has yet to reach the end of its object: never, of a register."""
        del value
        return False

    def _call(self, call: Call, client: int, intended: int, now: int) -> tuple[int, Request]:
        """The next operation of the script."""
        value = NIL if call.function == "delete" else NOTHING if call.value is None else call.value
        expected = NOTHING if call.function != "cas" else NIL if call.expected is None else call.expected
        return self._ask(FUNCTIONS.index(call.function), call.key, value, expected, client, intended, now)

    def _make(self, code: int, client: int, intended: int, now: int) -> tuple[int, Request]:
        key = self._key_for(code) if self._key_of_client is None else self._key_of_client(client)
        argument = expected = NOTHING
        if code == DELETE:
            argument = NIL
        elif code != READ:
            self._value = argument = self._value + self._step
            if code == CAS:
                expected = self._expected(key)
        return self._ask(code, key, argument, expected, client, intended, now)

    def _key_for(self, code: int) -> int:
        return self._draw_key(code)

    def _ask(
        self, code: int, key: int, argument: int, expected: int, client: int, intended: int, now: int
    ) -> tuple[int, Request]:
        request: Request
        if code == READ:
            request = Read(self._names[key])
        elif code == DELETE:
            request = Delete(self._names[key])
            code = WRITE
        else:
            value = self._padded(argument, key)
            if code == WRITE:
                request = Write(self._names[key], value)
            else:
                believed = None if expected == NIL else self._padded(expected, key)
                request = Cas(self._names[key], believed, value)
        return self._open_row(code, key, argument, expected, client, intended, now), request

    def _padded(self, number: int, key: int) -> bytes:
        padding = self._padding if self._size_of is None else self._padding_of(number, key)  # most loads save a call
        return number.to_bytes(SMALLEST, "big") + padding

    def _padding_of(self, number: int, key: int) -> bytes:
        """The bytes that bring a number to the size of its value."""
        return self._padding if self._size_of is None else bytes(self._size_of(number, key) - SMALLEST)

    def _open_row(self, code: int, key: int, argument: int, expected: int, client: int, intended: int, now: int) -> int:
        """The operation begins; its id."""
        ended = self._ended[client]
        if now <= ended:
            # The answer came before this question, at the same reading of the clock. Were the two times equal, a
            # checker would have to take the operations for concurrent, and forgive a client that misses its own write.
            now = ended + 1
        free = self._free[client]
        if free:
            process = free.pop()
        else:
            process = self._next_process
            self._next_process = process + self._step
        self._operation = operation = self._operation + 1
        self._open[operation] = (process, code, key, argument, expected, intended, now, client)
        return operation

    def _expected(self, key: int) -> int:
        draw = self._rng.random()
        if draw >= STALE_CAS:
            return self._seen[key]
        return NIL if draw < STALE_CAS / 2 else self._previous[key]

    def finish(self, operation: int, outcome: Outcome, now: int) -> int:
        """Record how an operation ended; the client whose it was.

        One that is unknown, or has ended, is counted in ``duplicates``, and -1.
        """
        row = self._open.pop(operation, None)
        if row is None:
            self.duplicates += 1
            return -1
        invoked, client = row[6], row[7]
        if now < invoked:
            now = invoked
        self._ended[client] = now
        kind = type(outcome)
        if kind is not Ok:
            self.failures.setdefault(str(outcome.reason), []).append(now)  # type: ignore[union-attr]
        if kind is Info:
            # the process may still have an operation under way somewhere: it never returns
            self._rows += pack_row(*row, NOTHING, now, INFO)
            return client
        self._free[client].append(row[0])
        if kind is not Ok:
            self._rows += pack_row(*row, NOTHING, now, FAIL)
            return client
        self._rows += pack_row(*row, self._learn(row, outcome.value), now, OK)  # type: ignore[union-attr]
        return client

    def _learn(self, row: OpenRow, value: Any) -> int:
        """The result of an ok operation; from it follows what a compare-and-set may expect."""
        code, key, latest = row[1], row[2], row[3]
        result = NOTHING
        if value is ANOTHER:
            return result
        if code != WRITE:
            result = NIL if value is None else int.from_bytes(value[:8], "big")
            if code != CAS or result != row[4]:
                latest = result
        if latest != self._seen[key]:
            self._previous[key] = self._seen[key]
            self._seen[key] = latest
        return result

    def told(self, numbers: Iterable[int]) -> bytes:
        """Nothing: rows of registers say all of it. See :class:`.loads.KindLoad`."""
        del numbers
        return b""

    def identity(self, operation: int) -> tuple[int, int] | None:
        """Return the process and the invocation time of an operation's row, or None if it is not under way."""
        row = self._open.get(operation)
        return None if row is None else (row[0], row[6])

    def under_way(self, client: int) -> list[int]:
        """The operations of a client that have not ended."""
        return [operation for operation, row in self._open.items() if row[-1] == client]

    def opened(self, after: int) -> tuple[HistoryBuilder, int]:
        """Operations made after number ``after`` that are under way, as rows that may have happened; the last number.

        With the rows of all that ended, they are a whole history up to now: no value was seen that nobody wrote.
        """
        rows = bytearray()
        for operation in reversed(self._open):  # in the order in which they were made
            if operation <= after:
                break
            rows += pack_row(*self._open[operation], NOTHING, NEVER, INFO)
        builder = HistoryBuilder()
        _unpack(rows, builder)
        return builder, self._operation

    def client_died(self, client: int, now: int) -> None:
        """Let the client's next incarnation start operations from ``now`` on.

        A stalled client's answers are recorded at the end of its stall. If it dies before that, later operations must
        not be recorded as if they had waited for it, and so they need processes of their own.
        """
        if self._ended[client] > now:
            self._ended[client] = now
            self._free[client].clear()

    def abandon(self, now: int) -> int:
        """The run ends at ``now``: every operation under way may have happened. Returns how many there were."""
        count = len(self._open)
        for row in self._open.values():
            latest = max(now, self._ended[row[-1]] + 1)
            assert row[6] <= latest, "an operation was started after the end of the run"
            self._rows += pack_row(*row, NOTHING, NEVER, INFO)
        self._open.clear()
        return count

    def history(self) -> History:
        """What was recorded so far, in order of invocation."""
        return self.builder.build()


class PresentLoad(Load):
    """Registers whose compare-and-sets always expect a value."""

    __slots__ = ()

    def _key_for(self, code: int) -> int:
        """A compare-and-set chooses its key as a read does, because it could not succeed on a new one."""
        return self._draw_key(READ if code == CAS else code)

    def _expected(self, key: int) -> int:
        expected = super()._expected(key)
        return 0 if expected == NIL else expected
