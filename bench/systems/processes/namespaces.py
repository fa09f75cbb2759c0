"""The network namespaces of a trial's private network: one for each member, and one for the clients.

A namespace has one interface. What is sent through it ends in a packet socket, from which the relay passes it on
(:mod:`..proxy.packets`), unless the namespaces are connected directly (:mod:`.mesh`). The relay's process creates the
namespaces, and stays in the machine's network itself.

A namespace is held by a descriptor and by the processes in it. It has no name, and ends with the last of them.
"""

import os
import shutil
import socket
import subprocess
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import cache
from multiprocessing.connection import Connection
from pathlib import Path

from ...errors import HarnessError, UsageError
from ...trial.harness import TcpSettings
from ...units import listed
from .children import start_child
from .obstacles import lacking_capabilities, obstacle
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

MAC = "02:00:00:00:00:01"
"""Of all interfaces, which use no ARP, so that a frame can be passed on unchanged."""
_BUFFERS = {"tcp_rmem": "4096 131072 6291456", "tcp_wmem": "4096 16384 4194304"}
"""The least, first and most bytes of a connection's buffers. A new namespace would inherit those of the machine."""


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
        if not (said := _attempt(words)):
            return words
    raise UsageError(f"packet-level links need a network namespace, which this process cannot set up: {obstacle(said)}")


def _attempt(words: Sequence[str]) -> str:
    """Build and enter a namespace as a trial does, as some machines grant only a part of that. Returns the error."""
    child, pipe = start_child(words, __name__, stderr=subprocess.PIPE)
    with child, pipe:
        try:
            answer = pipe.recv()
        except (EOFError, OSError):
            said = child.communicate()[1].decode(errors="replace").strip()
            return said.partition("\n")[0] or f"unshare ended with {child.returncode}"
        if isinstance(answer, str):
            return answer
        command = [*entrance(words, child.pid, answer), tool("ip"), "-Version"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        return (done.stderr.strip() or "nsenter failed") if done.returncode else ""


def serve(pipe: Connection) -> None:
    """The child of :func:`_attempt`. It holds the namespace until its parent closes the pipe."""
    try:
        namespace = Namespace(address_of(1), segments=False)
    except HarnessError as error:
        pipe.send(str(error).partition(": ")[2])
    else:
        pipe.send(namespace.descriptors)
        pipe.poll(None)


def missing() -> str | None:
    """Why there can be no packet-level links on this machine, in a sentence; None if there can."""
    try:
        entitled()
    except UsageError as error:
        return str(error)
    return None


def forbidden(*, changes_user: bool) -> str:
    """The same, or nothing, for servers that root may have to start as another user."""
    if (reason := missing()) is None and changes_user and not os.geteuid() and "--user" in entitled():
        lacks = listed(lacking_capabilities() or ["the rights"])
        return (
            f"packet-level links need a network namespace, for which root lacks {lacks} here. A user namespace would "
            "do, but in it root cannot start a server as another user"
        )
    return reason or ""


def entrance(words: Sequence[str], pid: int, descriptors: tuple[int, int]) -> list[str]:
    """The words before a command that run it in a :class:`Namespace`, under the same pid.

    ``words``: those of :func:`entitled`, with which the process that holds it was started.
    """
    user = [f"--user=/proc/{pid}/ns/user", "--preserve-credentials"] if "--user" in words else []
    network, name = (f"/proc/{pid}/fd/{each}" for each in descriptors)
    return [tool("nsenter"), *user, f"--net={network}", f"--uts={name}", "--"]


class Namespace:
    """A new network namespace with one address.

    Attributes:
        address: its IP address.
        descriptors: hold it, and the namespace of its hostname.
        wire: receives the frames that are sent in it, and sends frames into it.
        tcp: the settings that its connections have.
    """

    def __init__(self, address: str, *, segments: bool, renamed: bool = True) -> None:
        """``segments``: no packet is longer than the MTU. ``renamed``: its hostname is its address.

        The machine's own name would resolve to an address outside, and many servers announce what theirs resolves to.

        Raises:
            HarnessError: the kernel refuses.
        """
        self.address = address
        _in_new_thread(lambda: self._create(address, segments, renamed))

    def inside[T](self, work: Callable[[], T]) -> T:
        """The result of a function that runs in this namespace.

        Raises:
            HarnessError: the kernel refuses.
        """

        def entered() -> T:
            os.setns(self.descriptors[0], os.CLONE_NEWNET)
            return work()

        return _in_new_thread(entered)

    def _create(self, address: str, segments: bool, renamed: bool) -> None:
        os.unshare(os.CLONE_NEWNET | os.CLONE_NEWUTS)
        if renamed:
            socket.sethostname(address)
        run_ip(
            "link set lo up",
            f"link add eth0 address {MAC} mtu {MTU} {'gso_max_segs 1' * segments} type veth peer name wire mtu {MTU}",
            f"address add {address}/24 dev eth0",
            "link set eth0 arp off up",
            "link set wire up",
        )
        network, name = (os.open(f"/proc/thread-self/ns/{each}", os.O_RDONLY) for each in ("net", "uts"))
        self.descriptors = network, name
        self.wire = Wire("wire", MTU if segments else 2**16)
        self.tcp = TcpSettings(
            congestion_control=_pin_congestion_control(address),
            receive_buffer=_pin_buffer("tcp_rmem"),
            send_buffer=_pin_buffer("tcp_wmem"),
        )


def _in_new_thread[T](work: Callable[[], T]) -> T:
    """Only that thread moves to another namespace, and it ends here."""
    try:
        with ThreadPoolExecutor(1) as thread:
            return thread.submit(work).result()
    except OSError as error:
        raise HarnessError(f"a network namespace cannot be set up: {error}") from None


def _pin_congestion_control(address: str) -> str:
    """Set it on the route, because a namespace's sysctl admits only those that the machine allows to everybody."""
    route = f"route replace {SUBNET} dev eth0 src {address} congctl"
    try:
        run_ip(f"{route} cubic")
    except OSError:
        run_ip(f"{route} reno")  # every kernel has it
        return "reno"
    return "cubic"


def _pin_buffer(name: str) -> int:
    """Set one of the buffers in the namespace of the calling thread, and return its most bytes."""
    setting = Path("/proc/sys/net/ipv4", name)
    with suppress(OSError):  # a container may have mounted it read-only
        setting.write_text(_BUFFERS[name])
    return int(setting.read_text().split()[-1])


def run_ip(*lines: str) -> None:
    """Run commands of ``ip`` in the namespace of the calling thread."""
    command = [tool("ip"), "-batch", "-"]
    done = subprocess.run(command, input="\n".join(lines), capture_output=True, text=True, check=False)
    if done.returncode:
        raise OSError(f"ip: {' '.join(done.stderr.split())}")
