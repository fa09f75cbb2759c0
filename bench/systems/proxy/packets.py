"""The relay of one machine, which passes IP packets between the namespaces of a trial's private network.

To the link, a packet is a message: it reaches another machine's relay over the streams of our protocols, and the
receiver injects the trial's delays, losses and cuts. Unlike in the TCP proxy, a lost packet is gone: a datagram never
arrives, and the member's own TCP sends a segment again. The packets of clients pass untouched, because the proxy in
front of them has done that already.
"""

from __future__ import annotations

import asyncio
import socket
import time
from array import array
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import msgspec

from ...errors import HarnessError
from ...network.delivered import Samples
from ...network.latency import Latency
from ...network.ordering import Order
from ...network.spec import Network
from ...runtime.ray.links.codec import PLAIN, Hello
from ...runtime.ray.links.inject import Injector
from ...runtime.ray.links.interface import BUFFER_LIMIT, Incoming
from ...runtime.ray.links.link import Door, Outbound
from ...runtime.ray.machine.alarm import Alarm
from ...runtime.ray.machine.hostclock import clock_id, monotonic_ns
from ...runtime.ray.machine.listen import PORTS
from ...runtime.ray.orders import Address, LinkTrouble
from ...trial.harness import TcpSettings
from ..processes.namespaces import MTU, Namespace
from ..processes.wire import IP_AT
from .links import Links, Pair
from .pulse import Pulse

CLIENTS = "clients"
"""The name of the namespace in which the load runs."""
BATCH = 64
"""Packets of one namespace that are passed on before the event loop turns to something else."""
CONNECT_S = 15.0
BEAT = 50_000_000
"""ns between the empty frames by which relays notice that the way between them has stalled."""
QUEUE_S, LEAST_QUEUE = 0.1, 4 * MTU
"""A link with a bandwidth queues what it can send in so many seconds, and at least so many bytes. TCP fills any queue,
and every other packet then waits behind it."""
FORGET = 10_000_000_000
"""ns after its last packet from which on a TCP connection may be forgotten."""

_PROTOCOL = IP_AT + 9
_DESTINATION = slice(IP_AT + 16, IP_AT + 20)

_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(list[tuple[str, str, bytes]]).decode


class Plan(NamedTuple):
    """What a relay knows of its trial.

    Attributes:
        token: the trial's secret.
        name: of this relay.
        ip: where it listens for the others; empty if it is the only one.
        here: the namespaces that it creates.
        addresses: of all namespaces of the trial, by name.
        latencies: of each link between two members.
        network, seed: of the trial.
        segments: whether packets must be no longer than the MTU, because they are lost or timed one by one.
    """

    token: bytes
    name: str
    ip: str
    here: tuple[str, ...]
    addresses: Mapping[str, str]
    latencies: Mapping[Pair, Latency]
    network: Network
    seed: int
    segments: bool


class Report(NamedTuple):
    """What a relay has measured so far.

    Attributes:
        cpu_s: its CPU time.
        lateness: see :class:`.pulse.Pulse`.
        silence: the most ns for which the beat of another relay was overdue.
        dropped: packets that it lost although the trial did not ask for that, since it began to watch.
        busy: see :meth:`.links.Links.busy`.
        carried: the links between members on which a packet has arrived here.
        talked: the members that have sent data to another, or were sent some.
        delays: of the packets of TCP connections.
        tcp: the settings of its namespaces.
    """

    cpu_s: float
    lateness: array[int]
    silence: int
    dropped: int
    busy: Counter[str]
    carried: set[Pair]
    talked: set[str]
    delays: dict[str, Samples]
    tcp: TcpSettings | None


def _payload_at(frame: bytes) -> int:
    return IP_AT + 4 * (frame[IP_AT] & 15)


def _has_data(frame: bytes) -> bool:
    """Whether it is more than an attempt to connect, its refusal or an acknowledgement."""
    start = _payload_at(frame)
    if frame[_PROTOCOL] == socket.IPPROTO_TCP and len(frame) > start + 12:
        return len(frame) > start + 4 * (frame[start + 12] >> 4)
    return frame[_PROTOCOL] == socket.IPPROTO_UDP


class Relay:
    """Passes packets on while the event loop runs. It is the :class:`bench.runtime.ray.links.interface.Hub` too."""

    def __init__(self, plan: Plan) -> None:
        """Create the namespaces.

        Raises:
            HarnessError: the kernel refuses.
        """
        self.refused = self.stale = 0
        self.inbound: dict[str, Incoming] = {}
        self.seen: dict[str, tuple[int, int]] = {}
        self._plan = plan
        self._hello = Hello(plan.token, plan.name, 1, clock_id())
        self._door = Door(lambda: self)
        self._routes: dict[str, Outbound] = {}  # to the namespaces of other relays
        self._names = {socket.inet_aton(address): name for name, address in plan.addresses.items()}
        self._namespaces = {name: Namespace(plan.addresses[name], segments=plan.segments) for name in plan.here}
        self._wires = {name: each.wire for name, each in self._namespaces.items()}
        self._talking: set[Pair] = set()
        self._orders: dict[tuple[Pair, bytes], Order] = {}  # of each TCP connection, by its ports
        self._queue = max(LEAST_QUEUE, round(QUEUE_S * plan.network.bandwidth)) if plan.network.bandwidth else 0
        self._dropped = 0
        self._heard: dict[str, int] = {}  # when each other relay was last heard
        self._silence = 0
        loop = asyncio.get_running_loop()
        self._alarm = Alarm(loop)
        self._pulse = Pulse(self._alarm)
        self._links = Links(self._alarm, plan.latencies.__getitem__, plan.seed, plan.network)
        for name, wire in self._wires.items():
            loop.add_reader(wire.socket.fileno(), self._receive, name)
        self._forget_connections()

    # --- orders ------------------------------------------------------------------------------------------------------

    async def open(self) -> tuple[Address, dict[str, int]]:
        """Listen for the other relays. Returns where, and the descriptor of each namespace."""
        plan = self._plan
        ip, port = await self._door.open(plan.ip) if plan.ip else ("", 0)
        descriptors = {name: each.descriptor for name, each in self._namespaces.items()}
        return Address(plan.name, 1, ip, port, plan.here), descriptors

    async def connect(self, relays: Sequence[Address]) -> None:
        """Open a stream to each of the others.

        Raises:
            HarnessError: one does not answer.
        """
        links = [Outbound(self, each) for each in relays if each.host != self._plan.name]
        self._routes = {name: link for link in links for name in link.address.nodes}
        for link in links:
            try:
                await asyncio.wait_for(link.ready.wait(), CONNECT_S)
            except TimeoutError:
                raise HarnessError(
                    f"the relay at {self._plan.ip} cannot reach the one at {link.address.ip}, port "
                    f"{link.address.port}: open the ports of {PORTS} between all machines, also the driver's"
                ) from None
        if links:
            self._beat(links)

    def _beat(self, links: Sequence[Outbound]) -> None:
        for link in links:
            link.send(PLAIN, 0, _encode([]))
        self._alarm.at(monotonic_ns() + BEAT, self._beat, links)

    async def watch(self) -> None:
        """Begin to measure how late it is, and what it drops."""
        self._pulse.start()
        self._count_overflows()
        self._dropped = self._silence = 0
        self._heard = dict.fromkeys(self._heard, monotonic_ns())

    async def begin(self, start: int, length: int) -> None:
        """See :meth:`.links.Links.begin`."""
        self._links.begin(start, length)

    async def impose(self, troubles: Mapping[Pair, LinkTrouble]) -> int:
        """Give links these troubles and no others; returns when that was."""
        self._links.impose({pair for pair, trouble in troubles.items() if trouble.cut}, troubles)
        return monotonic_ns()

    async def report(self) -> Report:
        """What it has measured so far."""
        self._count_overflows()
        links, talked = self._links, {member for pair in self._talking for member in pair}
        silence = max([self._silence, *(monotonic_ns() - at - BEAT for at in self._heard.values())])
        settings = (msgspec.structs.replace(each.tcp, queue_bytes=self._queue) for each in self._namespaces.values())
        return Report(
            cpu_s=time.process_time(),
            lateness=self._pulse.lateness,
            silence=silence,
            dropped=self._dropped,
            busy=links.busy(),
            carried=links.carried,
            talked=talked,
            delays=links.tallies.samples(),
            tcp=next(settings, None),
        )

    def _count_overflows(self) -> None:
        self._dropped += sum(each.overflowed() for each in self._wires.values())

    # --- packets -----------------------------------------------------------------------------------------------------

    def _receive(self, source: str) -> None:
        receive, now = self._wires[source].receive, monotonic_ns()
        leaving: defaultdict[Outbound, list[tuple[str, str, bytes]]] = defaultdict(list)
        for _ in range(BATCH):
            try:
                frame = receive()
            except OSError:
                break
            destination = self._names.get(frame[_DESTINATION], "")
            if destination in self._wires:
                self._inject(source, destination, frame, now)
            elif destination in self._routes:
                leaving[self._routes[destination]].append((source, destination, frame))
        for link, packets in leaving.items():
            if not link.send(PLAIN, now, _encode(packets)):
                self._dropped += len(packets)

    def _inject(self, source: str, destination: str, frame: bytes, sent: int) -> None:
        pair = source, destination
        if CLIENTS in pair:
            self._deliver(destination, frame)
            return
        if pair not in self._talking:
            self._links.carried.add(pair)
            if _has_data(frame):
                self._talking.add(pair)
        link = self._links.link(pair)
        if link.plain and not link.held:
            self._deliver(destination, frame)
        elif not self._queue or link.backlog(sent) < self._queue:
            for arrival in link.arrivals(sent, len(frame) - IP_AT, self._order_of(link, pair, frame)):
                self._hold(link, pair, frame, arrival)

    def _order_of(self, link: Injector, pair: Pair, frame: bytes) -> Order | None:
        """None for a datagram. TCP would take packets that jitter has reordered for lost ones."""
        if frame[_PROTOCOL] != socket.IPPROTO_TCP:
            return None
        ports = _payload_at(frame)
        connection = pair, frame[ports : ports + 4]
        if connection not in self._orders:
            self._orders[connection] = Order(link.path)
        return self._orders[connection]

    def _forget_connections(self) -> None:
        now = monotonic_ns()
        self._orders = {connection: order for connection, order in self._orders.items() if order.last > now - FORGET}
        self._alarm.at(now + FORGET, self._forget_connections)

    def _hold(self, link: Injector, pair: Pair, frame: bytes, arrival: int) -> None:
        if link.held > BUFFER_LIMIT:
            self._dropped += 1
            return
        link.held += len(frame)
        self._alarm.at(arrival, self._release, link, pair, frame)

    def _release(self, link: Injector, pair: Pair, frame: bytes) -> None:
        link.held -= len(frame)
        if pair not in self._links.cut:  # a cut also takes what is under way
            self._deliver(pair[1], frame)

    def _deliver(self, destination: str, frame: bytes) -> None:
        try:
            self._wires[destination].socket.send(frame)
        except OSError:
            self._dropped += 1

    # --- what links tell ---------------------------------------------------------------------------------------------

    def introduction(self) -> Hello:
        """See :class:`bench.runtime.ray.links.interface.Hub`, here and below."""
        return self._hello

    def arrived(self, stream: Incoming, kind: int, stamp: int, body: bytes) -> None:
        """Take the packets of another relay."""
        now = monotonic_ns()
        self._silence = max(self._silence, now - self._heard.get(stream.peer, now) - BEAT)
        self._heard[stream.peer] = now
        sent = stamp if stream.same_clock else now
        for source, destination, frame in _decode(body):
            self._inject(source, destination, frame, sent)

    def met(self, peer: str, life: int) -> None:
        """Do nothing."""

    def lost(self, peer: str, life: int) -> None:
        """Count a packet, because the stream may have taken some with it."""
        self._dropped += 1
