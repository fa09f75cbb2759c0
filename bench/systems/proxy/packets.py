"""The relay that passes IP packets between the namespaces of members, as the links of the trial allow.

It takes delays, losses and cuts from the same :class:`.links.Links` as the TCP proxy does, so ``impose`` governs both.
Unlike there, a lost packet is gone: a datagram never arrives, and the member's own TCP sends a segment again.
"""

from __future__ import annotations

import asyncio
import socket
from contextlib import suppress
from functools import partial

from ...runtime.ray.machine.hostclock import monotonic_ns
from ..processes.namespaces import MTU, Namespaces
from .links import Links, Pair

_ETHERNET = 14
_DESTINATION = slice(_ETHERNET + 16, _ETHERNET + 20)
BATCH = 64
"""Packets of one member that are passed on before the event loop turns to something else."""


def _has_data(frame: bytes) -> bool:
    """Whether it is more than an attempt to connect, its refusal or an acknowledgement."""
    protocol, start = frame[_ETHERNET + 9], _ETHERNET + 4 * (frame[_ETHERNET] & 15)
    if protocol == socket.IPPROTO_TCP and len(frame) > start + 12:
        return len(frame) > start + 4 * (frame[start + 12] >> 4)
    return protocol == socket.IPPROTO_UDP


class Relay:
    """Passes packets on while the event loop runs."""

    def __init__(self, loop: asyncio.AbstractEventLoop, namespaces: Namespaces, links: Links) -> None:
        self._loop = loop
        self._links = links
        self._talked = namespaces.talked
        self._wires = dict(namespaces.wires)
        self._members = {socket.inet_aton(address): member for member, address in namespaces.addresses.items()}
        for member, wire in self._wires.items():
            loop.add_reader(wire.fileno(), self._receive, member)

    def _receive(self, source: str) -> None:
        wire = self._wires[source]
        for _ in range(BATCH):
            try:
                frame = wire.recv(_ETHERNET + MTU)
            except OSError:
                return
            if (destination := self._members.get(frame[_DESTINATION])) is not None:
                if len(self._talked) < len(self._wires) and _has_data(frame):
                    self._talked.update((source, destination))
                self._send((source, destination), frame)

    def _send(self, pair: Pair, frame: bytes) -> None:
        self._links.carried.add(pair)
        link = self._links.link(pair)
        if link.plain:
            self._deliver(pair, frame)
        elif pair not in self._links.cut:
            for arrival in link.arrivals(monotonic_ns(), len(frame) - _ETHERNET):
                self._links.at(arrival, partial(self._deliver, pair, frame))

    def _deliver(self, pair: Pair, frame: bytes) -> None:
        if pair not in self._links.cut:  # a cut also takes what is under way
            with suppress(OSError):  # the queue is full, and the packet is lost as at a switch
                self._wires[pair[1]].send(frame)

    def close(self) -> None:
        """Stop; call it before the namespaces are closed."""
        for wire in self._wires.values():
            self._loop.remove_reader(wire.fileno())
