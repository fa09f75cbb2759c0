"""The floor: what one host does without a protocol.

Trials need the null protocol on this very runtime, the bare link between two host processes (:mod:`..probes.link`), and
a bare replicated log (:mod:`..probes.log`). The whole floor adds what two cores do together, and how late injected
delays and timers are (:mod:`..probes.precision`).
Bare link and log are pinned to cores; null protocol, delays and timers are the runtime's and run as they do in a trial.
All processes run on one host: between hosts, these rates would be those of the network, and not of the harness.
"""

import shutil
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from typing import TYPE_CHECKING, Any, Literal

import msgspec

from ....trial import DelayError, Floor, Trial
from ....trial.demand import anywhere
from ....trial.sample import listening
from ....workload.presets import PRESETS
from ....workload.spec import Workload
from ..links.raylink import dump_handle
from ..probes.actor_calls import IN_FLIGHT, LineOrder
from ..probes.link import LinkOrder, SpinOrder
from ..probes.log import ClientsOrder, LogOrder
from ..probes.precision import DelayOrder, TimerOrder
from ..workers.calls import answers
from ..workers.worker import Worker
from . import keptfloor
from .gauge import Gauge

if TYPE_CHECKING:
    from .session import RaySession

PROCESSES = 4
"""The bare log's leader, two followers and clients."""
NULL_CLIENTS = (1, 8, 64)
"""Clients of the null protocol. The last number saturates it, and its rate with others is interpolated."""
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
    """Seconds that each measurement takes. ``null`` includes ``null_warmup``, which does not count."""

    rtt: float = 0.05
    rate: float = 0.04
    null: float = 0.25
    log_warmup: float = 0.05
    log: float = 0.2
    delays: float = 2.5
    timers: float = 2.0
    spin: float = 0.5
    null_warmup: float = 0.05


WHOLE = Lengths(rtt=0.6, rate=0.4, null=1.2, null_warmup=0.2, log_warmup=0.2, log=1.0)
"""Lengths for a floor that is asked for by itself, not measured along with a trial."""
RAY_LINK = Lengths(null=0.6, null_warmup=0.2)
"""Lengths for links by actor calls, whose first calls are slow."""


def measure(
    session: RaySession,
    clients: int,
    *,
    whole: bool = False,
    known: Floor | None = None,
    progress: Say | None = None,
) -> Floor:
    """Measure the floor, in about 2 s, or 25 s for the ``whole`` of it.

    Args:
        session: where.
        clients: of the closed loops of null protocol and bare log.
        whole: take longer, and add cores, delays, timers, links by actor calls, and more clients of the bare log.
        known: an earlier floor of this session, whose null protocol need not be measured again.
        progress: called with a few words before each measurement.

    Raises:
        HarnessError: a process does not answer.
    """
    with _on_one_host(session) as cores:
        floor = _measure(session, clients, cores, whole, known, progress or (lambda text: None))
    keptfloor.remember(keptfloor.place_of(session.cluster), floor)
    return floor


@contextmanager
def _on_one_host(session: RaySession) -> Iterator[int]:
    """A context in which all processes run on one host; yields the number of CPUs that are reserved there."""
    pool = session.pool
    # A trial's CPUs are spread over the machines, so on a large cluster it has only one on each.
    with session.holding(anywhere(PROCESSES)), session.reservations.packed(PROCESSES, pool.reserved) as more:
        everywhere = pool.reserved
        try:
            pool.reserved = (*everywhere, *more)
            node = pool.main_host()
            cores = max(1, len(pool.reserved) if session.cluster.embedded else pool.reserved.count(node))
            pool.reserved = (node,) * cores
            yield cores
        finally:
            pool.reserved = everywhere


def _measure(session: RaySession, clients: int, cores: int, whole: bool, known: Floor | None, say: Say) -> Floor:
    lengths, pool = WHOLE if whole else Lengths(), session.pool
    session.prepare_for(_null_trial(clients, lengths))  # a process that started later would count as load
    pool.give_back(pool.take(PROCESSES))
    gauge = Gauge(pool)
    null = {} if known is None or known.disturbed else dict(known.null_clients)
    with gauge.period():
        null |= _null_rates(session, {clients, *NULL_CLIENTS} - null.keys(), lengths, say)
    workers = pool.take(PROCESSES)
    folder = session.cluster.folder / "floor"
    try:
        bench = _Bench(workers, lengths, say, cores)
        pinned = bench.pin()
        with gauge.period():
            two_cores = bench.cores(pinned) if whole else 0.0
            rtt, windows = bench.link()
            log, fsync = bench.log([str(pool.folder(worker, folder)) for worker in workers], clients, whole)
        floor = Floor(
            clients=clients,
            link_rtt_s=rtt,
            link_messages_s=max(rate for _, rate in windows),
            link_windows=windows,
            pinned=pinned,
            two_cores=two_cores,
            null_messages_s=null[clients],
            null_clients=tuple(sorted(null.items())),
            null_peak_messages_s=max(null.values()),
            log_ops_s=dict(log)[clients],
            log_clients=log,
            fsync_p50_s=fsync[0],
            fsync_p99_s=fsync[1],
            host=workers[0].place.ip,
            measured=datetime.now(UTC).isoformat(timespec="seconds"),
            load=gauge.load,
        )
        if whole:
            bench.unpin()
            floor = _with_precision(floor, bench)
    finally:
        _let_go(session, workers)
        shutil.rmtree(folder, ignore_errors=True)
    if not whole:
        return floor
    ray_rtt, ray_rate = _ray_link(session, say)
    return msgspec.structs.replace(
        _with_ray_null(session, floor, lengths, say),
        null_exchange_messages_s=_null_rate(session, EXCHANGING, lengths, say, exchanges=EXCHANGES),
        ray_link_rtt_s=ray_rtt,
        ray_link_messages_s=ray_rate,
    )


def _with_precision(floor: Floor, bench: _Bench) -> Floor:
    delays = bench.delays()
    idle, busy = bench.timers()
    return msgspec.structs.replace(
        floor,
        delays=delays,
        timer_idle_p50_s=idle[0],
        timer_idle_p99_s=idle[1],
        timer_busy_p50_s=busy[0],
        timer_busy_p99_s=busy[1],
    )


def with_ray_null(session: RaySession, floor: Floor) -> Floor:
    """A floor of this session with the null protocol over links of actor calls too, which the session remembers."""
    if not floor.ray_null_clients:
        with _on_one_host(session):
            floor = _with_ray_null(session, floor, RAY_LINK, lambda text: None)
        session.use_floor(floor)
    return floor


def _with_ray_null(session: RaySession, floor: Floor, lengths: Lengths, say: Say) -> Floor:
    rates = _null_rates(session, {floor.clients, *NULL_CLIENTS}, lengths, say, "ray")
    return msgspec.structs.replace(
        floor, ray_null_messages_s=rates[floor.clients], ray_null_clients=tuple(rates.items())
    )


def _let_go(session: RaySession, workers: Sequence[Worker]) -> None:
    """Have the processes unpin themselves and close everything; one that does not answer is ended: it may be pinned."""
    silent: set[int] = set()
    for part in ("precision-stop", "stop", "unpin"):
        refs = {str(n): worker.actor.bare.remote(part, b"") for n, worker in enumerate(workers) if n not in silent}
        silent |= set(map(int, refs.keys() - answers(refs, ANSWER_S, "for the floor", strict=False).keys()))
    for number in silent:
        session.pool.kill(workers[number])
    session.pool.give_back(workers)


def _ask(parts: dict[str, tuple[str, bytes]], workers: Sequence[Worker]) -> dict[str, Any]:
    """Have workers (by number, as text) run parts; returns their results, decoded."""
    refs = {name: workers[int(name)].actor.bare.remote(part, order) for name, (part, order) in parts.items()}
    found = answers(refs, ANSWER_S, "for the floor")
    return {name: _decode(answer) if answer else None for name, answer in found.items()}


class _Bench:
    """Four processes of one host on which to measure, with at most ``cores`` of its cores."""

    def __init__(self, workers: Sequence[Worker], lengths: Lengths, say: Say, cores: int = PROCESSES) -> None:
        self._workers = workers
        self._cores = cores
        self._lengths = lengths
        self._say = say

    def _one(self, worker: int, part: str, order: Any = None) -> Any:
        return _ask({str(worker): (part, b"" if order is None else _encode(order))}, self._workers)[str(worker)]

    def _ip(self, worker: int) -> str:
        greeting = self._workers[worker].greeting
        assert greeting is not None
        return greeting.ip

    def pin(self) -> tuple[int, ...]:
        """Pin each process to a core, and return the cores; they differ if there are enough."""
        orders = {str(number): ("pin", _encode(number % self._cores)) for number in range(len(self._workers))}
        cores = _ask(orders, self._workers)
        return tuple(cores[str(number)] for number in range(len(self._workers)))

    def cores(self, pinned: Sequence[int]) -> float:
        """Work that two busy cores of one machine do together, as a multiple of one alone; 0 without two such cores.

        More than twice as much is no property of cores: other programs used the machine while one core was measured.
        """
        pair = (0, 1)
        if pinned[0] == pinned[1]:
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
        """Errors of the runtime's injected delays between two processes."""
        self._say("injected delays")
        receiver, sender = 0, 1
        port = self._one(receiver, "delay-receive")
        self._one(sender, "delay-send", DelayOrder(self._ip(receiver), port, DELAYS, self._lengths.delays))
        found = self._one(receiver, "delay-errors")
        return tuple(
            DelayError(asked_s=asked / 1e9, p50_s=p50, p99_s=p99) for asked, (p50, p99) in sorted(found.items())
        )

    def timers(self) -> tuple[tuple[float, float], tuple[float, float]]:
        """Lateness of timers, (median, 99th percentile) in s: idle, and with the reserved cores busy."""
        self._say("timers")
        idle = self._one(0, "timers", TimerOrder(self._lengths.timers, busy=0))
        self._say("timers, with the reserved cores busy")
        return idle, self._one(0, "timers", TimerOrder(self._lengths.timers, busy=self._cores))


def _null_rates(
    session: RaySession, counts: Iterable[int], lengths: Lengths, say: Say, link: Literal["tcp", "ray"] = "tcp"
) -> dict[int, float]:
    """Messages/s of the null protocol, requests and answers together, by ascending number of clients."""
    return {count: _null_rate(session, count, lengths, say, link) for count in sorted(counts)}


def _null_trial(clients: int, lengths: Lengths, link: Literal["tcp", "ray"] = "tcp", exchanges: int = 1) -> Trial:
    return Trial(
        protocol="null",
        runtime="ray",
        nodes=1,
        link=link,
        params={"exchanges": exchanges},
        duration=round(lengths.null * 1e9),
        workload=Workload(clients=clients, mix=PRESETS["write-only"]),
    )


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
    trial = _null_trial(clients, lengths, link, exchanges)
    with listening(None):  # whoever listens waits for the samples of another trial
        completed, start = session.run(trial).history.completed, round(lengths.null_warmup * 1e9)
    counted = int(((completed >= start) & (completed < trial.duration)).sum())
    return 2 * exchanges * counted / (lengths.null - lengths.null_warmup)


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
