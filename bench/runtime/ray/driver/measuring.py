"""The floor: what this machine or cluster does without a protocol. No live result can pass it.

It consists of the bare link between two host processes (:mod:`..probes.link`), the null protocol on this very runtime,
a bare replicated log (:mod:`..probes.log`), and how late injected delays and timers are (:mod:`..probes.precision`).
Bare link and log are pinned to cores; null protocol, delays and timers are the runtime's and run as they do in a trial.
"""

from __future__ import annotations

import shutil
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from typing import TYPE_CHECKING, Any, Literal
from weakref import WeakKeyDictionary

import msgspec

from ....trial import DelayError, Floor, Trial
from ....trial.harness import DISTURBING_LOAD
from ....workload.spec import PRESETS, Workload
from ..links.raylink import dump_handle
from ..probes.actor_calls import IN_FLIGHT, LineOrder
from ..probes.link import LinkOrder, SpinOrder
from ..probes.log import ClientsOrder, LogOrder
from ..probes.precision import DelayOrder, TimerOrder
from ..workers.calls import answers
from ..workers.worker import Worker
from . import keptfloor
from .gauge import PROCESSES, Gauge

if TYPE_CHECKING:
    from .session import RaySession

NULL_WARMUP_S = 0.2
"""Seconds of warm-up of the null protocol, which do not count."""
NULL_CLIENTS = 64
"""Clients that saturate the null protocol."""
EXCHANGES, EXCHANGING = 64, 16
"""Requests per operation, all under way at once, and clients, to measure messages instead of operations: together as
many are under way as in the largest of ``WINDOWS``."""
WINDOWS = (16, 64, 256, 1024)
"""Messages under way on the bare link where its rate is measured."""
LOG_CLIENTS = (1, 16, 64, 256)
"""Clients of the bare log, if the whole floor is asked for."""
DELAYS = (300_000, 1_400_000, 2_500_000, 10_000_000, 100_000_000)
"""One-way delays in ns: some fall between the milliseconds that event loops round to."""
ANSWER_S = 15.0
_HEAD_START = 20_000_000
"""ns in which an order reaches all processes that are to begin at once."""

_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.decode

Say = Callable[[str], None]


@dataclass(frozen=True)
class Lengths:
    """Seconds that each measurement takes."""

    rtt: float = 0.2
    rate: float = 0.15
    null: float = 0.7
    log_warmup: float = 0.15
    log: float = 0.6
    delays: float = 0.4
    timers: float = 0.4
    spin: float = 0.1


WHOLE = Lengths(rtt=0.6, rate=0.4, null=1.2, log_warmup=0.2, log=1.0, delays=2.5, timers=2.0, spin=0.5)
"""Lengths for a floor that is asked for by itself, not measured along with a trial."""


def measure(
    session: RaySession,
    clients: int,
    *,
    whole: bool = False,
    known: Floor | None = None,
    progress: Say | None = None,
) -> Floor:
    """Measure the floor, in about 4 s, or 25 s for the ``whole`` of it.

    Args:
        session: where.
        clients: of the closed loops of null protocol and bare log.
        whole: take longer, measure the bare log at several numbers of clients, and links by actor calls too.
        known: an earlier floor of this session, whose saturated null protocol need not be measured again.
        progress: called with a few words before each measurement.

    Raises:
        HarnessError: a process does not answer.
    """
    with session.holding((None,) * PROCESSES):
        return _measure(session, clients, whole, known, progress or (lambda text: None))


def _measure(session: RaySession, clients: int, whole: bool, known: Floor | None, say: Say) -> Floor:
    lengths = WHOLE if whole else Lengths()
    gauge = Gauge(session.pool)
    peak = 0.0 if known is None else known.null_peak_messages_s
    with gauge.period():
        null, peak = _null(session, clients, lengths, say, peak)
    if known is not None and known.disturbed and (gauge.load or 0.0) <= DISTURBING_LOAD:  # its peak is too low
        with gauge.period():
            peak = max(peak, _null_rate(session, NULL_CLIENTS, lengths, say))
    workers = session.pool.take(PROCESSES)
    folder = session.cluster.folder / "floor"
    try:
        bench = _Bench(workers, lengths, say)
        pinned = bench.pin()
        with gauge.period():
            two_cores = bench.cores(pinned)
            rtt, windows = bench.link()
        with gauge.period():
            log, fsync = bench.log([str(session.pool.folder(worker, folder)) for worker in workers], clients, whole)
        bench.unpin()
        delays = bench.delays()
        idle, busy = bench.timers()
    finally:
        _let_go(session, workers)
        shutil.rmtree(folder, ignore_errors=True)
    ray_rtt, ray_rate = _ray_link(session, say) if whole else (0.0, 0.0)
    ray_null = _null_rate(session, clients, lengths, say, "ray") if whole else 0.0
    exchange = _null_rate(session, EXCHANGING, lengths, say, exchanges=EXCHANGES) if whole else 0.0
    floor = Floor(
        clients=clients,
        link_rtt_s=rtt,
        link_messages_s=max(rate for _, rate in windows),
        link_windows=windows,
        pinned=pinned,
        two_cores=two_cores,
        null_messages_s=null,
        null_peak_messages_s=peak,
        null_exchange_messages_s=exchange,
        log_ops_s=dict(log)[clients],
        log_clients=log,
        fsync_p50_s=fsync[0],
        fsync_p99_s=fsync[1],
        delays=delays,
        timer_idle_p50_s=idle[0],
        timer_idle_p99_s=idle[1],
        timer_busy_p50_s=busy[0],
        timer_busy_p99_s=busy[1],
        ray_link_rtt_s=ray_rtt,
        ray_link_messages_s=ray_rate,
        ray_null_messages_s=ray_null,
        measured=datetime.now(UTC).isoformat(timespec="seconds"),
        load=gauge.load,
    )
    keptfloor.remember(keptfloor.place_of(session.cluster), floor)
    return floor


def with_ray_null(session: RaySession, floor: Floor) -> Floor:
    """A floor of this session with the null protocol over links of actor calls too; measured once a client count."""
    known = _ray_nulls.setdefault(session, {})
    if floor.clients not in known:
        known[floor.clients] = _null_rate(session, floor.clients, Lengths(), lambda text: None, "ray")
    return msgspec.structs.replace(floor, ray_null_messages_s=known[floor.clients])


_ray_nulls: WeakKeyDictionary[RaySession, dict[int, float]] = WeakKeyDictionary()


def _let_go(session: RaySession, workers: Sequence[Worker]) -> None:
    """Have the processes unpin themselves and close everything; one that does not answer is ended: it may be pinned."""
    for number, worker in enumerate(workers):
        try:
            for part in ("precision-stop", "stop", "unpin"):
                _ask({str(number): (part, b"")}, workers)
        except Exception:
            session.pool.kill(worker)
    session.pool.give_back(workers)


def _ask(parts: dict[str, tuple[str, bytes]], workers: Sequence[Worker]) -> dict[str, Any]:
    """Have workers (by number, as text) run parts; returns their results, decoded."""
    refs = {name: workers[int(name)].actor.bare.remote(part, order) for name, (part, order) in parts.items()}
    found = answers(refs, ANSWER_S, "for the floor")
    return {name: _decode(answer) if answer else None for name, answer in found.items()}


class _Bench:
    """Four host processes on which to measure."""

    def __init__(self, workers: Sequence[Worker], lengths: Lengths, say: Say) -> None:
        self._workers = workers
        self._lengths = lengths
        self._say = say

    def _one(self, worker: int, part: str, order: Any = None) -> Any:
        return _ask({str(worker): (part, b"" if order is None else _encode(order))}, self._workers)[str(worker)]

    def _ip(self, worker: int) -> str:
        greeting = self._workers[worker].greeting
        assert greeting is not None
        return greeting.ip

    def pin(self) -> tuple[int, ...]:
        """Pin each process to a core, and return the cores; they differ within a machine, if it has enough."""
        places: Counter[str] = Counter()
        orders = {}
        for number in range(len(self._workers)):
            machine = self._machine(number)
            orders[str(number)] = ("pin", _encode(places[machine]))
            places[machine] += 1
        cores = _ask(orders, self._workers)
        return tuple(cores[str(number)] for number in range(len(self._workers)))

    def cores(self, pinned: Sequence[int]) -> float:
        """Work that two busy cores of one machine do together, as a multiple of one alone; 0 without two such cores.

        More than twice as much is no property of cores: other programs used the machine while one core was measured.
        """
        count = range(len(self._workers))
        apart = (
            (i, j) for i in count for j in count if self._machine(i) == self._machine(j) and pinned[i] != pinned[j]
        )
        if (pair := next(apart, None)) is None:
            return 0.0
        self._say("two cores at once")
        length = self._lengths.spin
        alone: float = self._spin(pair[:1], length)
        both = self._spin(pair, length) + self._spin(pair, length)
        return min(2.0, both / (alone + self._spin(pair[1:], length)))

    def _spin(self, workers: Sequence[int], length: float) -> float:
        """Work per second that these processes do, all at once."""
        order = _encode(SpinOrder(self._one(workers[0], "clock") + _HEAD_START, length))
        return float(sum(_ask({str(worker): ("spin", order) for worker in workers}, self._workers).values()))

    def unpin(self) -> None:
        """Let the processes run on any core again, as in a trial."""
        _ask({str(number): ("unpin", b"") for number in range(len(self._workers))}, self._workers)

    def link(self) -> tuple[float, tuple[tuple[int, float], ...]]:
        """(round trip in s, (messages under way, messages/s))."""
        self._say("the bare link")
        port, ip, lengths = self._one(0, "echo"), self._ip(0), self._lengths
        rtt, _ = self._one(1, "link", LinkOrder(ip, port, 1, lengths.rtt))
        rates = [(window, self._one(1, "link", LinkOrder(ip, port, window, lengths.rate))[1]) for window in WINDOWS]
        return rtt, tuple(rates)

    def log(
        self, folders: Sequence[str], clients: int, whole: bool
    ) -> tuple[tuple[tuple[int, float], ...], tuple[float, float]]:
        """((clients, operations/s), (median, 99th percentile) of the leader's syncs with ``clients`` in s)."""
        lengths = self._lengths
        orders = {str(number): ("follower", _encode(LogOrder(f"{folders[number]}/{number}"))) for number in (1, 2)}
        ports = _ask(orders, self._workers)
        followers = tuple((self._ip(int(name)), ports[name]) for name in ("1", "2"))
        port, ip = self._one(0, "leader", LogOrder(f"{folders[0]}/0", followers)), self._ip(0)
        rates, syncs = [], (0.0, 0.0)
        for count in sorted({clients, *LOG_CLIENTS}) if whole else (clients,):
            self._say(f"the bare replicated log, {count} client{'s' if count > 1 else ''}")
            order = ClientsOrder(ip, port, count, lengths.log_warmup, lengths.log)
            rates.append((count, self._one(3, "clients", order)))
            times = self._one(0, "sync-times")
            if count == clients:
                syncs = times
        return tuple(rates), syncs

    def delays(self) -> tuple[DelayError, ...]:
        """Errors of the runtime's injected delays between two processes of one machine; empty without two such."""
        self._say("injected delays")
        count = range(len(self._workers))
        pairs = ((i, j) for i in count for j in count if i != j and self._machine(i) == self._machine(j))
        receiver, sender = next(pairs, (-1, -1))
        if receiver < 0:
            return ()  # a one-way delay cannot be measured between two clocks
        port = self._one(receiver, "delay-receive")
        self._one(sender, "delay-send", DelayOrder(self._ip(receiver), port, DELAYS, self._lengths.delays))
        found = self._one(receiver, "delay-errors")
        return tuple(
            DelayError(asked_s=asked / 1e9, p50_s=p50, p99_s=p99) for asked, (p50, p99) in sorted(found.items())
        )

    def _machine(self, worker: int) -> str:
        greeting = self._workers[worker].greeting
        assert greeting is not None
        return greeting.machine

    def timers(self) -> tuple[tuple[float, float], tuple[float, float]]:
        """Lateness of timers, (median, 99th percentile) in s: idle, and with every core busy."""
        self._say("timers")
        idle = self._one(0, "timers", TimerOrder(self._lengths.timers, False))
        self._say("timers, with every core busy")
        return idle, self._one(0, "timers", TimerOrder(self._lengths.timers, True))


def _null(session: RaySession, clients: int, lengths: Lengths, say: Say, peak: float) -> tuple[float, float]:
    """Messages/s of the null protocol, requests and answers together: with ``clients``, and saturated (``peak``)."""
    counts = dict.fromkeys((clients, clients if peak else max(clients, NULL_CLIENTS)))
    found = {count: _null_rate(session, count, lengths, say) for count in counts}
    return found[clients], max(peak, *found.values())


def _null_rate(
    session: RaySession,
    clients: int,
    lengths: Lengths,
    say: Say,
    link: Literal["tcp", "ray"] = "tcp",
    exchanges: int = 1,
) -> float:
    """Messages/s of the null protocol over links of one kind; ``exchanges``: requests an operation."""
    over = " over actor calls" if link == "ray" else ""
    over += f", {exchanges} requests per operation" if exchanges > 1 else ""
    say(f"the null protocol{over}, {clients} client{'s' if clients > 1 else ''}")
    trial = Trial(
        protocol="null",
        runtime="ray",
        nodes=1,
        link=link,
        params={"exchanges": exchanges},
        duration=round(lengths.null * 1e9),
        workload=Workload(clients=clients, mix=PRESETS["write-only"]),
    )
    completed, start = session.run(trial).history.completed, round(NULL_WARMUP_S * 1e9)
    counted = int(((completed >= start) & (completed < trial.duration)).sum())
    return 2 * exchanges * counted / (lengths.null - NULL_WARMUP_S)


def measure_ray_link(session: RaySession, in_flight: int = IN_FLIGHT) -> tuple[float, float]:
    """Round trip (s, median) and messages/s, both ways together, of a bare link by actor calls, in about a second.

    Args:
        session: where.
        in_flight: calls under way at once in each direction.

    Raises:
        HarnessError: a process does not answer.
    """
    workers = session.pool.take(2)
    first, second = (worker.actor for worker in workers)
    try:
        ask = partial(answers, timeout_s=ANSWER_S, what="for the floor")
        ask({"echo": second.bare.remote("ray-echo", msgspec.msgpack.encode(LineOrder(dump_handle(first), in_flight)))})
        order = msgspec.msgpack.encode(LineOrder(dump_handle(second), in_flight))
        found = ask({"link": first.bare.remote("ray-link", order)})
        rtt, rate = msgspec.msgpack.decode(found["link"], type=tuple[float, float])
        ask({str(number): worker.actor.bare.remote("ray-stop", b"") for number, worker in enumerate(workers)})
    finally:
        session.pool.give_back(workers)
    return rtt, rate


def _ray_link(session: RaySession, say: Say) -> tuple[float, float]:
    """(round trip in s, messages/s) of a bare link by Ray's actor calls."""
    say("a bare link by actor calls")
    return measure_ray_link(session)
