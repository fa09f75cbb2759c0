"""A network namespace and an address for each member, inside the enclosure of a run (:mod:`.enclosure`).

Each member has two veth pairs. One leads to the driver and its clients, and the kernel routes it. The other carries
what the member sends to other members, and ends in a packet socket, from which :mod:`..proxy.packets` passes it on.

A namespace is held by a descriptor and by the member's processes. It has no name, and ends with the last of them.
"""

from __future__ import annotations

import ctypes
import fcntl
import os
import socket
import struct
import subprocess
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import count as counting

from ...errors import HarnessError
from .enclosure import inside, tool
from .servers import Servers
from .syscalls import call

SUBNET = "10.77.0.0/24"
DRIVER = "10.77.0.254"
"""The address from which members see clients connect."""
MTU = 9000
"""Jumbo frames, as in a data centre: the relay's cost is per packet."""
_MAC = "02:00:00:00:00:01"
"""Of all members, which use no ARP, so that a frame can be passed on unchanged."""
_BUFFER = 4 << 20
FIRST_PORT = 7000
"""Below the ports of outgoing connections. Every port is free in a new namespace."""

# From linux/sched.h, linux/if_ether.h, linux/sockios.h and linux/ethtool.h.
_NEW_NETWORK, _IPV4, _ETHTOOL, _SET_TX_CHECKSUM = 0x40000000, 0x0800, 0x8946, 0x17


def address_of(number: int) -> str:
    """The address of the member with this number, from 1."""
    return SUBNET.replace("0/24", str(number))


def _ip(*lines: str) -> None:
    """Run commands of ``ip`` in the namespace of the calling thread."""
    command = [tool("ip"), "-batch", "-"]
    done = subprocess.run(command, input="\n".join(lines), capture_output=True, text=True, check=False)
    if done.returncode:
        raise OSError(f"ip: {' '.join(done.stderr.split())}")


def _compute_checksums(device: str) -> None:
    """A veth leaves checksums to hardware that does not exist, and the receiver of a relayed packet would drop it."""
    request = ctypes.create_string_buffer(struct.pack("II", _SET_TX_CHECKSUM, 0))
    with socket.socket(type=socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, _ETHTOOL, struct.pack("16sP16x", device.encode(), ctypes.addressof(request)))


def _create(number: int, address: str) -> int:
    """Move the calling thread into a new namespace and set that up; returns a descriptor of it."""
    call("unshare", _NEW_NETWORK)
    _ip(
        "link set lo up",
        f"link add clients type veth peer name clients{number} netns {os.getpid()}",
        f"link add members address {_MAC} mtu {MTU} type veth peer name members{number} mtu {MTU} netns {os.getpid()}",
        f"address add {address}/32 dev clients",
        "link set clients up",
        "link set members arp off up",
        f"route add {DRIVER} dev clients",
        f"route add {SUBNET} dev members src {address}",
    )
    _compute_checksums("members")
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


class Namespaces:
    """The namespaces of a group.

    Attributes:
        addresses: of each member, for clients and members alike.
        wires: for each member, the socket that receives the frames it sends to members, and sends frames to it.
        talked: the members that have sent data to another, or were sent some.
    """

    def __init__(self, members: Sequence[str]) -> None:
        """Set them up.

        Raises:
            HarnessError: this process is not enclosed, or the kernel refuses.
        """
        if not inside():
            raise HarnessError("packet-level links are set up only inside the network namespace of a run")
        self.addresses = {member: address_of(number) for number, member in enumerate(members, 1)}
        self.wires: dict[str, socket.socket] = {}
        self.talked: set[str] = set()
        self._held: dict[str, int] = {}
        try:
            _ip("link set lo up", f"address replace {DRIVER}/32 dev lo")
            for number, member in enumerate(members, 1):
                self._add(number, member)
        except OSError as error:
            self.close()
            raise HarnessError(f"the network namespaces of the members cannot be set up: {error}") from None

    def _add(self, number: int, member: str) -> None:
        address = self.addresses[member]
        with ThreadPoolExecutor(1) as thread:  # only that thread moves, and it ends here
            self._held[member] = thread.submit(_create, number, address).result()
        _ip(
            f"link set clients{number} up",
            f"link set members{number} up",
            f"route add {address} dev clients{number} src {DRIVER}",
        )
        wire = self.wires[member] = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, 0)
        wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _BUFFER)
        wire.bind((f"members{number}", _IPV4))

    def enter(self, member: str) -> list[str]:
        """The words before a command that run it in a member's namespace; the process id stays the command's."""
        return [tool("nsenter"), f"--net=/proc/{os.getpid()}/fd/{self._held[member]}", "--"]

    def close(self) -> None:
        """Let go of them."""
        while self.wires:
            self.wires.popitem()[1].close()
        while self._held:
            os.close(self._held.popitem()[1])


class EnclosedServers(Servers):
    """Server processes, each in the namespace of the member that it is named after."""

    enclosed = True

    def __init__(self, what: str, namespaces: Namespaces) -> None:
        super().__init__(what)
        self._namespaces = namespaces
        self._next_port = counting(FIRST_PORT)

    def address(self, name: str) -> str:
        """The member's own."""
        return self._namespaces.addresses[name]

    def talked(self, name: str) -> bool:
        """Whether data has passed between a member and another."""
        return name in self._namespaces.talked

    def ports(self, name: str, count: int) -> list[int]:
        """Ports that no other member has, so that a port still identifies its member."""
        return [next(self._next_port) for _ in range(count)]

    def run(self, name: str, command: Sequence[str]) -> str:
        """See :class:`.servers.Servers`."""
        return super().run(name, [*self._namespaces.enter(name), *command])

    def start(self, name: str, command: Sequence[str], environment: Mapping[str, str] | None = None) -> None:
        """See :class:`.servers.Servers`."""
        super().start(name, [*self._namespaces.enter(name), *command], environment)

    def set_command(self, name: str, command: Sequence[str]) -> None:
        """See :class:`.servers.Servers`."""
        super().set_command(name, [*self._namespaces.enter(name), *command])
