"""The network namespaces of a trial's private network: one for each member, and one for the clients.

A namespace has one interface. What is sent through it ends in a packet socket, from which the relay passes it on
(:mod:`..proxy.packets`). The relay's process creates the namespaces, and stays in the machine's network itself.

A namespace is held by a descriptor and by the processes in it. It has no name, and ends with the last of them.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import cache
from pathlib import Path

from ...errors import HarnessError, UsageError
from ...trial.harness import TcpSettings
from .syscalls import call
from .wire import Wire

SUBNET = "10.77.0.0/24"
DRIVER = "10.77.0.254"
"""The address from which members see clients connect."""
MTU = 9000
"""Jumbo frames, as in a data centre: the relay's cost is per packet."""
FIRST_PORT = 7000
"""Below the ports of outgoing connections. Every port is free in a new namespace."""
TOOLS = {"unshare": "util-linux", "nsenter": "util-linux", "ip": "iproute2"}
"""The programs that are needed, with Debian's package of each."""
WAYS = ((), ("--user", "--map-current-user", "--keep-caps"))
"""Options of ``unshare`` that give the right to create a network namespace: those for root, and those for others."""

_MAC = "02:00:00:00:00:01"
"""Of all interfaces, which use no ARP, so that a frame can be passed on unchanged."""
_BUFFERS = {"tcp_rmem": "4096 131072 6291456", "tcp_wmem": "4096 16384 4194304"}
"""The least, first and most bytes of a connection's buffers. A new namespace would inherit those of the machine."""

_NEW_NETWORK = 0x40000000  # from linux/sched.h


def address_of(number: int) -> str:
    """The address of the member with this number, from 1."""
    return SUBNET.replace("0/24", str(number))


def tool(name: str) -> str:
    """The path of one of :data:`TOOLS`, which an ordinary user may not have on the PATH; empty if it is missing."""
    return shutil.which(name) or shutil.which(name, path="/usr/sbin:/sbin") or ""


@cache
def entitled() -> tuple[str, ...]:
    """The words before a command that let it create network namespaces. It keeps the user's id.

    Raises:
        UsageError: there are none on this machine.
    """
    for name, package in TOOLS.items():
        if not tool(name):
            raise UsageError(f"packet-level links need the program {name}: install Debian's package {package}")
    for options in WAYS:
        words = (tool("unshare"), *options)
        # Some distributions grant the namespace but no rights in it, so this attempt has to use one.
        attempt = [*words, "--net", tool("ip"), "link", "add", "type", "veth"]
        done = subprocess.run(attempt, capture_output=True, text=True, check=False)
        if not done.returncode:
            return words
    reason = done.stderr.strip().partition("\n")[0]
    raise UsageError(
        f"packet-level links need a network namespace, which this process cannot set up ({reason}): run it as root, "
        "or allow unprivileged user namespaces; in Docker, start the container with --cap-add SYS_ADMIN "
        "--cap-add NET_ADMIN"
    )


def missing() -> str | None:
    """Why there can be no packet-level links on this machine, in a sentence; None if there can."""
    try:
        entitled()
    except UsageError as error:
        return str(error)
    return None


def entrance(pid: int, descriptor: int) -> list[str]:
    """The words before a command that run it in a namespace of an :func:`entitled` process, under the same pid."""
    user = [f"--user=/proc/{pid}/ns/user", "--preserve-credentials"] if "--user" in entitled() else []
    return [tool("nsenter"), *user, f"--net=/proc/{pid}/fd/{descriptor}", "--"]


class Namespace:
    """A new network namespace with one address.

    Attributes:
        descriptor: holds it.
        wire: receives the frames that are sent in it, and sends frames into it.
        tcp: the settings that its connections have.
    """

    def __init__(self, address: str, *, segments: bool) -> None:
        """``segments``: no packet is longer than the MTU.

        Raises:
            HarnessError: the kernel refuses.
        """
        try:
            with ThreadPoolExecutor(1) as thread:  # only that thread moves, and it ends here
                thread.submit(self._create, address, segments).result()
        except OSError as error:
            raise HarnessError(f"a network namespace cannot be set up: {error}") from None

    def _create(self, address: str, segments: bool) -> None:
        call("unshare", _NEW_NETWORK)
        _ip(
            "link set lo up",
            f"link add eth0 address {_MAC} mtu {MTU} {'gso_max_segs 1' * segments} type veth peer name wire mtu {MTU}",
            f"address add {address}/24 dev eth0",
            "link set eth0 arp off up",
            "link set wire up",
        )
        self.descriptor = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.wire = Wire("wire", MTU if segments else 2**16)
        self.tcp = TcpSettings(
            congestion_control=_pin_congestion_control(address),
            receive_buffer=_pin_buffer("tcp_rmem"),
            send_buffer=_pin_buffer("tcp_wmem"),
        )


def _pin_congestion_control(address: str) -> str:
    """Set it on the route, because a namespace's sysctl admits only those that the machine allows to everybody."""
    route = f"route replace {SUBNET} dev eth0 src {address} congctl"
    try:
        _ip(f"{route} cubic")
    except OSError:
        _ip(f"{route} reno")  # every kernel has it
        return "reno"
    return "cubic"


def _pin_buffer(name: str) -> int:
    """Set one of the buffers in the namespace of the calling thread, and return its most bytes."""
    setting = Path("/proc/sys/net/ipv4", name)
    with suppress(OSError):  # a container may have mounted it read-only
        setting.write_text(_BUFFERS[name])
    return int(setting.read_text().split()[-1])


def _ip(*lines: str) -> None:
    """Run commands of ``ip`` in the namespace of the calling thread."""
    command = [tool("ip"), "-batch", "-"]
    done = subprocess.run(command, input="\n".join(lines), capture_output=True, text=True, check=False)
    if done.returncode:
        raise OSError(f"ip: {' '.join(done.stderr.split())}")
