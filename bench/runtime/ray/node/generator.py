"""The load generator of a live trial. It gives the operations of the workload to the client nodes on its host.

The :class:`.stage.Stage` of each host of clients creates a :class:`Generator`, and so does the driver of a real system.
The driver calls :meth:`Generator.start` through the host, and the stage passes every reply back. The generator records
each operation's start, end and outcome in the *history*, from which the trial is later measured and checked.

In an *open loop*, operations arrive on a schedule, whether or not earlier ones have ended. An arrival is *shed* if too
many are in flight. In a *closed loop*, a client starts its next operation when the last one ends. After the load, the
generator issues the *probes*, which test whether clients are served again, and the final read
(:mod:`bench.workload.final`).
"""

import asyncio
from array import array
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from importlib import import_module
from time import process_time_ns
from typing import TYPE_CHECKING, Any

import msgspec

from protocols.family import Family
from protocols.node import Fail, Info, Ok, Outcome

from ....trial import Trial
from ....trial.in_flight import in_flight
from ....workload import preload, recovered
from ....workload.closed import ClosedLoad, Reply
from ....workload.final import FinalRead, Order, Seen, final_read
from ....workload.generator import Part
from ....workload.loads import REGISTER, kind_of, make_load
from ...phases import PROBES
from ..machine.alarm import Alarm
from ..machine.hostclock import monotonic_ns
from ..orders import LoadReport
from .local import LocalNode
from .saving import DETAILS, ENDED, FAILURES, UP_TO

if TYPE_CHECKING:
    from ...sampling import Tally

RETRY = 50_000_000
"""Nanoseconds after which a closed loop tries again if its client is down."""
MOST_COMPARED = 250_000
"""The longest history, in rows, that a final read searches for missing writes. The search blocks the event loop."""
CATCH_UP = 5_000_000
"""The longest time, in ns, spent starting overdue operations before the event loop may handle replies again."""
_LATENESS_SAMPLES = 20_000

_encode = msgspec.msgpack.Encoder().encode

HandOver = Callable[[LocalNode, int, Any], None]
"""Gives a request to a client node. The arguments are the client, the operation's number and the request."""


class Generator:
    """Issues the operations of a :class:`bench.workload.generator.Load`, and records their outcomes.

    Times are nanoseconds from the start of the load, except where CLOCK_MONOTONIC is named.

    Args:
        trial: the trial, which has the workload, the seed and the duration.
        family: the subject's declaration, which says what requests its clients take.
        alarm: the host's precise timer.
        clients: the client nodes on this host.
        hand_over: gives a request to one of those clients.
        part: this generator's share of the load, or None if it is the only generator.
    """

    def __init__(
        self,
        trial: Trial,
        family: Family,
        alarm: Alarm,
        clients: Sequence[LocalNode],
        hand_over: HandOver,
        part: Part | None = None,
    ) -> None:
        # The final read's np.unique would import this while requests are open, and so add to their latency.
        import_module("numpy.ma")
        from ...sampling import tally_of  # the hosts of servers need none of the metrics that it imports

        self._tally_of = tally_of
        max_open = in_flight(trial, family).of(part, trial.workload.clients)
        arguments: dict[str, Any] = {"max_open": max_open, "part": part, "ahead": True, "params": trial.params}
        self.load = make_load(trial.workload, trial.seed, trial.duration, family, faults=trial.faults, **arguments)
        self._closed_load = self.load if isinstance(self.load, ClosedLoad) else None
        self._kind = kind_of(trial.workload, family)
        self._closed_loop = trial.workload.closed
        self._threads = trial.workload.threads
        self._duration = trial.duration
        self._alarm = alarm
        first = part.first if part is not None else 0
        self._mine = range(first, first + len(clients))
        # Indexed by client number. The entries for other generators' clients are padding, and are never read.
        self._clients = [*(clients[0] for _ in range(first)), *clients]
        self._numbers = {id(client): number for number, client in zip(self._mine, clients, strict=True)}
        self._submit = hand_over
        self._started = 0
        self._ended = False
        self._probing = False
        self._final: FinalRead | None = None
        keys = trial.workload.keys_to_preload
        self._preload = preload.Preload(self.load, keys, part) if trial.workload.preload else None
        self._probes: dict[int, int] = {}  # the client, or the final read's reader, of each probe in flight
        self._probes_left: dict[int, int] = {}
        # The clients of an open loop take several requests at once, and reads of registers are independent.
        self._final_read_widens = not self._closed_loop and self._kind.name == REGISTER
        self._served: asyncio.Event = asyncio.Event()
        self._caught_up = asyncio.Event()  # unset while overdue operations wait for their start
        self._caught_up.set()
        self._lateness: array[int] = array("q")
        self._cpu_began = 0
        self._cpu = 0.0
        self._saved_rows = 0
        self._saved_failures: dict[str, int] = {}
        self._opened = 0

    def start(self, at: int) -> None:
        """Schedule the load to begin at ``at`` (CLOCK_MONOTONIC) and to last for the trial's duration."""
        self._end_preloading(at)
        self._started = at
        self._alarm.at(at, self._begin_load)
        self._alarm.at(at + self._duration, self._load_ended)

    def _begin_load(self) -> None:
        self._cpu_began = process_time_ns()
        if self._closed_loop:
            for client in self._mine:
                for _ in range(self._threads):
                    self._start_next_operation(client)
        else:
            self._next_arrival()

    async def end_once_recovered(self, since: int) -> int:
        """Shorten an open loop if the system recovers from faults that are over at ``since``. Return its length."""
        await asyncio.sleep((since + recovered.SERVED - self._now()) / 1e9)
        while not self._ended and (now := self._now()) < self._duration:
            if recovered.has_recovered(self.load, since, now):
                self._duration = self.load.end_after(now + recovered.STEP, recovered.STEP)  # the driver needs notice
                self._alarm.at(self._started + self._duration, self._load_ended)
                break
            await asyncio.sleep(recovered.STEP / 1e9)
        return self._duration

    def tally(self, since: int, until: int) -> Tally:
        """Return the requests that ended in an interval of the load, for a sample of the running trial."""
        return self._tally_of(self.load, since, until)

    def _load_ended(self) -> None:
        if not self._cpu:  # a load that was shortened has two alarms
            self._cpu = (process_time_ns() - self._cpu_began) / self._duration

    def _now(self) -> int:
        return monotonic_ns() - self._started

    # --- preloading: times are on CLOCK_MONOTONIC, because the start of the load is not known yet --------------------

    async def write_keys(self, limit: int) -> int:
        """Preload this generator's keys for up to ``limit`` ns. Return how many are left, or 0 if preloading ended."""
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
            self._submit(self._clients[client], *begun)

    def _on_key_written(self, keys: preload.Preload, operation: int, outcome: Outcome, client: int) -> None:
        self._alarm.at(monotonic_ns() + keys.ended(operation, outcome), self._write_key, client)
        if not keys.left:
            self._served.set()

    def _end_preloading(self, start: int) -> None:
        if self._preload is not None:
            self._preload, self._probing = None, False
            self.load.begins_at(start)

    # --- operations --------------------------------------------------------------------------------------------------

    def _next_arrival(self) -> None:
        """Start the operations that are due, and set an alarm for the next. Each keeps its intended start time."""
        until = self._now() + CATCH_UP
        while (arrival := self.load.next_arrival()) is not None:
            intended, client = arrival
            now = self._now()
            if intended > now:
                self._alarm.at(self._started + intended, self._on_arrival_due, client, intended)
                break
            if now > until:
                self._caught_up.clear()
                self._alarm.at(self._started + now, self._on_arrival_due, client, intended)
                return
            self._begin(client, intended, now)
        self._caught_up.set()

    def _on_arrival_due(self, client: int, intended: int) -> None:
        self._begin(client, intended, self._now())
        self._next_arrival()

    def _begin(self, client: int, intended: int, now: int) -> None:
        """Start one operation or probe of a client. ``intended`` is when it was due, which may be before ``now``."""
        if self._ended:
            return
        begun: tuple[int, Any] | None
        if self._probing:
            begun = (self._final or self.load).probe(client, now)
            self._probes[begun[0]] = client
            client %= self.load.clients
        else:
            begun = self.load.start(client, intended, now)
            if not self._closed_loop:
                self._lateness.append(now - intended)
        if begun is None:
            return  # shed, because too many operations are in flight
        operation, request = begun
        node = self._clients[client]
        if node.engine is None:
            # The client is down and cannot send the request, so the operation definitely fails.
            self.load.finish(operation, Fail("the client is down"), now)
        else:
            self._submit(node, operation, request)

    def reply(self, operation: int, outcome: Outcome) -> tuple[int, Any] | None:
        """Record the end of an operation. Return the client's next (operation, request) if that is due at once."""
        if operation in self.load.second_steps and type(outcome) is Ok:
            return operation, self.load.second_steps.pop(operation)
        now = monotonic_ns() - self._started
        client = self.load.finish(operation, outcome, now)
        if self._closed_loop and client >= 0 and now < self._duration and not self._probing and not self._ended:
            if self._clients[client].engine is not None:
                return self.load.start(client, now, now)
            self._start_next_operation(client)
        elif self._probing and client >= 0:
            if self._preload is None:
                self._on_probe_reply(operation, outcome)
            else:
                self._on_key_written(self._preload, operation, outcome, client)
        return None

    def follow(self, replies: Sequence[Reply]) -> Iterable[tuple[int, Any]]:
        """Record a batch of replies, and return the next (operation, request) for each, as :meth:`reply` does for one.

        Operation 0 in the result means that no operation follows. The history may be incomplete until :meth:`settle`,
        which must be called in the same tick.
        """
        if self._closed_load is not None and not self._probing and not self._ended:
            now = monotonic_ns() - self._started
            if now < self._duration and (following := self._closed_load.follow(replies, now)) is not None:
                return following
        return (self.reply(operation, outcome) or (0, None) for operation, outcome, _, _ in replies)

    def follow_one(self, operation: int, outcome: Outcome) -> tuple[int, Any] | None:
        """Do the same as :meth:`reply`, but faster, for a client that is known to be up."""
        if type(outcome) is Ok and self._closed_load is not None and not self._probing and not self._ended:
            now = monotonic_ns() - self._started
            if (
                now < self._duration
                and (following := self._closed_load.follow_one(operation, outcome, now)) is not None
            ):
                return following
        return self.reply(operation, outcome)

    def settle(self) -> None:
        """Do the recording that :meth:`follow` deferred. Call it after sending, to overlap with the servers' work."""
        if self._closed_load is not None:
            self._closed_load.settle()

    def _on_probe_reply(self, operation: int, outcome: Outcome) -> None:
        """Record that an operation has ended in the liveness phase."""
        if (reader := self._probes.pop(operation, None)) is None:
            return  # it began before this probe, and proves nothing
        if type(outcome) is Ok:
            if not (self._final and self._final.goes_on(reader, outcome.value)):
                self._probes_left[reader] -= 1
            elif self._final_read_widens and self._probes_left[reader] > 0:
                self._widen(self._final, reader)
        if self._probes_left[reader] > 0:
            self._start_next_operation(reader)
        elif all(left <= 0 for left in self._probes_left.values()):
            self._served.set()

    def _widen(self, final: FinalRead, answered: int) -> None:
        if (reader := final.further_reader(answered, self._now())) is not None:
            self._probes_left[reader] = 1
            self._start_next_operation(reader)

    def refused(self, operation: int) -> None:
        """Record that the client died before it received the operation."""
        following = self.reply(operation, Fail("the client is down"))
        assert following is None, "nobody is there to be asked"

    def _start_next_operation(self, client: int) -> None:
        """Start the next operation of a client in a closed loop or the liveness phase, or of a final read's reader."""
        now = self._now()
        is_wanted = client in self._probes_left if self._probing else now < self._duration
        if self._ended or not is_wanted:
            return
        if self._clients[client % self.load.clients].engine is None:
            self._alarm.at(monotonic_ns() + RETRY, self._start_next_operation, client)
        else:
            self._begin(client, now, now)

    def client_died(self, node: LocalNode) -> None:
        """End a dead client's operations with an unknown outcome, because they may still take effect."""
        number = self._numbers[id(node)]
        now = self._now()
        for operation in self.load.under_way(number):
            self.load.finish(operation, Info("the client died"), now)
            if self._preload is not None:
                self._preload.ended(operation, Info("the client died"))
            elif operation in self._probes or (self._closed_loop and not self._probing):
                self._alarm.at(monotonic_ns() + 1, self._start_next_operation, self._probes.pop(operation, number))

    # --- the end -----------------------------------------------------------------------------------------------------

    async def probe(self, limit: int) -> list[str]:
        """Have each client complete ``PROBES`` operations. Return the names of those that take over ``limit`` ns."""
        return await self._probe(limit, None)

    async def read_back(self, order: Order) -> Seen:
        """Have the clients read everything that they have written."""
        if (final := self._final_read(order)) is None:
            return "answers"
        await self._probe(order.limit, final)
        # Wait for reads that are still retrying. The run must end without traffic to show why a read is stuck.
        with suppress(TimeoutError):
            async with asyncio.timeout(order.limit / 1e9):
                while self._probes:
                    self._served.clear()
                    await self._served.wait()
        if order.compare and len(self.load.builder) > MOST_COMPARED:
            # Assuming a loss only makes the clients read again, which is quicker than finding out.
            seen = final.seen(msgspec.structs.replace(order, compare=False), self._kind, self._duration)
            return "loss" if seen == "answers" else seen
        return final.seen(order, self._kind, self._duration)

    def _final_read(self, order: Order) -> FinalRead | None:
        return final_read(self.load, order.copies)

    async def _probe(self, limit: int, final: FinalRead | None) -> list[str]:
        self._probes.clear()
        self._probes_left = dict.fromkeys(self._mine, PROBES)
        with suppress(TimeoutError):
            async with asyncio.timeout(limit / 1e9):
                await self._caught_up.wait()  # or the rest of the load would become probes, which are never shed
                self._final = final
                self._probing = True
                self._served.clear()
                for client in self._mine:
                    self._start_next_operation(client)
                await self._served.wait()
        late = [self._clients[client].name for client in self._mine if self._probes_left[client] > 0]
        self._probes_left = dict.fromkeys(self._probes_left, 0)
        return late

    def unsaved(self) -> bytes:
        """Encode the rows recorded since the last call, and the time up to which they go (see :mod:`.saving`).

        An operation that began since the last call and is still in flight gets a row with an unknown outcome. Its end
        later becomes another row (see :func:`bench.history.storage.settle`). The saved rows therefore always form a
        complete history.
        """
        if not self._started and not self._ended:
            return b""
        columns = self.load.builder.columns
        first, self._saved_rows = self._saved_rows, len(self.load.builder)
        opened, self._opened = self.load.opened(self._opened)
        note = {UP_TO: self._now().to_bytes(8, "little", signed=True)}
        if first != self._saved_rows or len(opened):
            note[ENDED] = (self._saved_rows - first).to_bytes(8, "little")
            for name, column in columns.items():
                note[name] = (column[first : self._saved_rows] + opened.columns[name]).tobytes()
            if details := self.load.told(columns["argument"][first : self._saved_rows] + opened.columns["argument"]):
                note[DETAILS] = details
        if failures := self._unsaved_failures():
            note[FAILURES] = _encode(failures)
        return _encode(note)

    def _unsaved_failures(self) -> dict[str, list[int]]:
        found = {}
        for reason, times in self.load.failures.items():
            if new := times[self._saved_failures.get(reason, 0) :]:
                found[reason], self._saved_failures[reason] = new, len(times)
        return found

    def end(self) -> LoadReport:
        """End the load. Operations that are still in flight get an unknown outcome.

        The returned report omits the history and all else that grows with the trial. :meth:`unsaved` returns those.
        """
        self._ended = True
        abandoned = self.load.abandon(self._now())
        self._end_preloading(self._now() + preload.GAP)  # if the trial ended before its load
        step = max(1, len(self._lateness) // _LATENESS_SAMPLES)
        return LoadReport(
            columns={},
            offered=self.load.offered,
            shed=self.load.shed,
            lateness=tuple(self._lateness[::step]),
            cpu=self._cpu,
            abandoned=abandoned,
        )

    def report(self) -> LoadReport:
        """End the load, and return its report with the whole history."""
        report, columns = self.end(), self.load.builder.columns
        return msgspec.structs.replace(
            report,
            columns={name: column.tobytes() for name, column in columns.items()},
            failures=self.load.failures,
            details=self.load.told(columns["argument"]),
        )
