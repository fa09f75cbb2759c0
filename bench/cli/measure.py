"""``bench measure``: what the network, the processes and the disks of one's own machines do."""

import asyncio
import re
import socket
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from ..support.options import LOCAL_PATH, NUMBER, option, verb

if TYPE_CHECKING:
    from ..runtime.measure.station import Found

HELP = """Measure your own machines: round trips and losses between them, the longest stalls of a process, and syncs.

Timeouts, leases and locks depend on the longest stall and the worst network delay. The output files are read by
--network, --latency and studies. Measure on machines under their normal load, for an hour if you can: the longest
stall of a minute is not that of a month.

\b
Examples:
  bench measure                              this machine alone: stalls and syncs
  bench measure --address auto               every machine of a Ray cluster, and the network between them
  bench measure eu=10.0.0.1 us=10.0.0.2 --me eu
                                             without Ray: the same line on each machine, with its own name after --me

Datagrams of 24 bytes go to the machines that are named, five per second to each, and to nobody else.
"""

_PEER = re.compile(r"(?P<name>[^=\s]+)=(?P<host>\[[0-9a-fA-F:.]+\]|[^\s:=\[\]]+)")


@verb("measure", HELP)
@click.argument("machines", nargs=-1, metavar="[NAME=ADDRESS]...")
@option("Options", "--me", metavar="NAME", help="Name of this machine.  [default: the only one]")
@option("Options", "--port", type=int, default=7411, show_default=True, help="UDP port; the same on each machine.")
@option("Options", "--wait", type=NUMBER, default=60.0, show_default=True, help="Seconds to wait for the others.")
@option("Options", "--duration", type=NUMBER, default=60.0, show_default=True, help="Seconds to measure.")
@option(
    "Options",
    "--address",
    metavar="HOST:PORT",
    help="Measure all machines of this Ray cluster, or auto.  [default: none]",
)
@option("Options", "--out", type=LOCAL_PATH, help="Folder for the tables.  [default: a new one in runs/]")
def command(
    machines: Sequence[str],
    me: str | None,
    port: int,
    wait: float,
    duration: float,
    address: str | None,
    out: Path | None,
) -> int:
    """Measure, write, and say what to do with it."""
    from ..errors import UsageError
    from ..support.platforms import require_linux

    require_linux("measuring a machine")
    peers = _peers(machines)
    if not 1 <= duration <= 86_400:
        raise UsageError(f"--duration {duration:g} is out of range: 1 to 86400 seconds")
    if wait <= 0:
        raise UsageError(f"--wait {wait:g} is out of range: above 0 seconds")
    if not 0 < port < 65_536:
        raise UsageError(f"--port {port} is out of range: 1 to 65535")
    if address is not None and (peers or me is not None):
        raise UsageError("--address measures all machines of the cluster: leave NAME=ADDRESS and --me out")
    name = "" if address is not None else _mine(peers, me)
    new = out is None or not out.exists()
    folder = _folder(out)
    told: Mapping[tuple[str, str], float] = {}
    try:
        if address is not None:
            from ..run import measure_cluster

            found: Mapping[str, Found] = measure_cluster(address, duration)
        else:
            here, told = asyncio.run(_here(name, peers, port, wait, duration, folder))
            found = {name: here}
    except BaseException:
        if new:
            with suppress(OSError):  # not empty: another machine's command writes there too
                folder.rmdir()
        raise
    _write(found, told, folder, duration)
    return 0


def _peers(machines: Sequence[str]) -> dict[str, str]:
    from ..errors import UsageError

    found: dict[str, str] = {}
    for text in machines:
        match = _PEER.fullmatch(text)
        if match is None:
            raise UsageError(f"{text!r} is not a machine: write NAME=ADDRESS, as in eu=10.0.0.1")
        if match["name"] in found:
            raise UsageError(f"two machines are called {match['name']!r}")
        found[match["name"]] = _resolved(match["name"], match["host"].strip("[]"))
    if len(set(found.values())) < len(found):
        raise UsageError(f"two of {', '.join(machines)} have the same address: each machine needs its own")
    if len({":" in address for address in found.values()}) > 1:
        raise UsageError(f"{', '.join(machines)} mix IPv4 and IPv6: give addresses of one kind")
    return found


def _resolved(name: str, host: str) -> str:
    """The address as a datagram's sender has it: only those are answered. IPv4 comes first."""
    from ..errors import UsageError

    try:
        return str(min(socket.getaddrinfo(host, None, type=socket.SOCK_DGRAM), key=lambda each: each[0])[4][0])
    except (OSError, UnicodeError):
        raise UsageError(f"{name}={host} is neither an IP address nor a host name that is known here") from None


def _mine(peers: Mapping[str, str], me: str | None) -> str:
    from ..errors import UsageError, unknown_name

    if not peers:
        return me or "here"
    if me is None:
        raise UsageError(f"which of {', '.join(peers)} is this machine? Give --me {next(iter(peers))}, for example")
    if me not in peers:
        raise unknown_name("machine", me, peers)
    if len(peers) == 1:
        raise UsageError("there is one machine: name the others too, or none to measure this one alone")
    return me


def _folder(out: Path | None) -> Path:
    from datetime import UTC, datetime

    from ..errors import UsageError
    from ..results import single_runs

    folder = single_runs.RUNS / f"{datetime.now(UTC):%Y%m%dT%H%M%S}-measure" if out is None else out
    if (folder / "network.csv").exists() and not any(folder.glob("stalls-*.csv")):  # every measurement writes those
        raise UsageError(
            f"{folder} is not the folder of an earlier measurement, and its network.csv could be overwritten: "
            "give another folder with --out"
        )
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise UsageError(f"{folder} cannot be made: {error.strerror}") from None
    return folder


async def _here(
    name: str, machines: Mapping[str, str], port: int, wait: float, duration: float, folder: Path
) -> tuple[Found, Mapping[tuple[str, str], float]]:
    """What this machine finds, and the medians that the others tell.

    Raises:
        UsageError: the port is taken, or the address is none of this machine; or somebody never answered.
    """
    from ..errors import UsageError
    from ..runtime.measure.echo import listen
    from ..runtime.measure.files import middle
    from ..runtime.measure.station import measure

    peers = {other: (host, port) for other, host in machines.items() if other != name}
    if not peers:
        click.echo(f"measuring for {duration:g} s", err=True)
        return await measure(None, {}, duration, folder), {}
    try:
        echo, transport, _ = await listen(machines[name], port)
    except OSError as error:
        why = error.strerror or error
        raise UsageError(f"cannot listen at {machines[name]}, port {port}: {why}. Is {name} this machine?") from None
    echo.known = {host for host, _ in peers.values()}
    try:
        click.echo(f"waiting for {', '.join(peers)}", err=True)
        if late := await echo.meet(peers, wait):
            raise UsageError(
                f"{', '.join(late)} did not answer within {wait:g} s at port {port}: is the same command running "
                "there, and do datagrams (UDP) get through?"
            )
        click.echo(f"measuring for {duration:g} s", err=True)
        found = await measure(echo, peers, duration, folder)
        numbers = {other: number for number, other in enumerate(sorted(machines))}
        medians = {numbers[other]: middle(pings) for other, pings in found.pings.items()}
        echo.medians = {number: median for number, median in medians.items() if median is not None}
        told = await echo.hear(peers, numbers)
        await echo.linger()
        return found, told
    finally:
        transport.close()


def _write(found: Mapping[str, Found], told: Mapping[tuple[str, str], float], folder: Path, length_s: float) -> None:
    from ..runtime.measure import files

    files.write(found, folder, told, length_s)
    lines = list(files.lines(found))
    width = max(len(what) for what, _ in lines)
    for what, figures in lines:
        click.echo(f"  {what:<{width}}  {figures}")
    click.echo(f"kept in {folder}")
    if (network := folder / "network.csv").exists():
        click.echo(f"  bench run raft --network {network}")
    if files.longest_stall(found) > 0:
        worst = max(found, key=lambda name: max((length for _, length in found[name].stalls), default=0.0))
        where = f" network={network}" if network.exists() else ""
        stalls = folder / f"stalls-{files.file_name(worst)}.csv"
        click.echo(f"  bench tune tune_election --for etcd{where} stall_s={stalls}")
    slowest = max((length for each in found.values() for _, length in each.syncs), default=0.0)
    if slowest > files.longest_stall(found):
        worst = next(name for name, each in found.items() if any(length == slowest for _, length in each.syncs))
        syncs = folder / f"syncs-{files.file_name(worst)}.csv"
        click.echo(f"a sync outlasted every stall: for a leader that waits for its disk, stall={syncs}")
