"""Members of a real system on several machines of a Ray cluster, each started, signalled and ended by an actor."""

from __future__ import annotations

import socket
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from signal import SIGKILL, Signals
from typing import Any

import msgspec

from ...errors import HarnessError
from ...runtime.ray.driver.actors import NO_RESTART, create
from ...runtime.ray.driver.measured import machine_bias
from ...runtime.ray.driver.pool import Pool
from ...runtime.ray.machine.hostclock import monotonic_ns
from ...runtime.ray.machine.sensors import MachineReport, Sensor
from ...runtime.ray.workers.calls import first_line
from ...runtime.ray.workers.shipping import Place, pinned, spread
from ...trial import MachineBias
from .keeper import Keeper
from .servers import Exit, Servers
from .timed import DUE, TimedCalls

CREATE_S = 60.0
"""Seconds that an actor may take to start."""
ANSWER_S = 20.0
"""Seconds that an actor may take for any other call."""


class Machines:
    """The machines on which members can run.

    Attributes:
        where: the machine of each member, once members exist.
    """

    def __init__(self, places: Collection[Place], here: str, round_trip: int = 0) -> None:
        """``here``: the Ray node of the load, which gets a member only if the others do not suffice.

        ``round_trip``: ns to the farthest of them and back; 0 if all are near.
        """
        self._round_trip = round_trip
        self._places = sorted(places, key=lambda place: place.node == here)  # else in their order
        self.where: dict[str, Place] = {}
        self._servers: Scattered | None = None

    def check(self) -> None:
        """Check that all members' machines can be reached; takes some 100 us.

        Raises:
            HarnessError: one is out of reach, and its members with it.
        """
        if self._servers is not None:
            self._servers.check()

    def receipt(self, member: str) -> Callable[[], int]:
        """See :meth:`Scattered.receipt`."""
        assert self._servers is not None
        return self._servers.receipt(member)

    def begin_load(self) -> None:
        """Begin to measure the members' machines and this one."""
        assert self._servers is not None
        self._servers.of_all("begin_load")
        self._sensor = Sensor()

    def end_load(self, generators: Sequence[str]) -> tuple[MachineBias, ...]:
        """The cores, steal time, CPU quota and disk of each machine, with what ran there: generators run on this one.

        Raises:
            HarnessError: a machine does not answer.
        """
        assert self._servers is not None
        here = _address_towards(next(iter(self.where.values())))
        own = msgspec.structs.replace(self._sensor.report(here, here, Path("/")), disk=None)  # no server's data
        reports: list[MachineReport] = [*self._servers.of_all("end_load"), own]
        hosts = dict.fromkeys(generators, here) | {member: place.ip for member, place in self.where.items()}
        return tuple(
            machine_bias([each for each in reports if each.ip == ip], [name for name in hosts if hosts[name] == ip])
            for ip in sorted(set(hosts.values()))
        )

    def versions(self, system: str) -> dict[str, str]:
        """The version of the system that each member runs.

        Raises:
            HarnessError: a machine does not answer.
        """
        assert self._servers is not None
        return {member: self._servers.version(member, system) for member in self.where}

    def servers(self, what: str, members: Sequence[str]) -> Servers:
        """The servers of these members, assigned to the machines in turn.

        Raises:
            HarnessError: a machine does not answer.
        """
        places = {place.node: place for place in self._places}
        nodes = spread(self._places, [None] * len(members))
        self.where = {member: places[node] for member, node in zip(members, nodes, strict=True)}
        self._servers = Scattered(what, self.where, self._round_trip)
        return self._servers


def _address_towards(place: Place) -> str:
    """The address by which that machine knows this one. Nothing is sent: the kernel only looks up the route."""
    with socket.socket(socket.AF_INET6 if ":" in place.ip else socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.connect((place.ip, place.port))
        return str(probe.getsockname()[0])


def machines_of(pool: Pool, round_trip: int = 0) -> Machines | None:
    """The machines of a connected cluster; None if this machine is the only one, so that nothing has to leave it.

    Raises:
        UsageError, HarnessError: see :func:`bench.runtime.ray.workers.shipping.survey`.
    """
    if pool.cluster.embedded:
        return None
    import ray

    here = ray.get_runtime_context().get_node_id()
    places = pool.places
    return None if {*places} == {here} else Machines(places.values(), here, round_trip)


class Scattered(Servers):
    """The servers of a group on several machines: each call is passed on to the actor on the member's machine.

    Where machines are distant, a signal that has a time (:mod:`.timed`) is sent without waiting for its answer.
    """

    exposed = True

    def __init__(self, what: str, where: Mapping[str, Place], round_trip: int = 0) -> None:
        """Create the actors and wait for them."""
        self.what = what
        self._where = where
        self.round_trip = round_trip
        self._alive: set[str] = set()
        self._dies: dict[str, int] = {}  # when the members die whose SIGKILL was sent ahead
        self._last_signal: dict[str, Any] = {}  # the call for each member, of those sent ahead
        self._actors: dict[str, Any] = {}
        for place in where.values():
            if place.node not in self._actors:
                options = {**NO_RESTART, **pinned(place)}
                self._actors[place.node] = create(Keeper, what, place.ip, code=place.code, **options)
        self._lives = {node: actor.stay.remote() for node, actor in self._actors.items()}
        try:
            for member in where:
                self._ask(member, "cpu_s", within_s=CREATE_S)
            self._timed = TimedCalls(self._actors, ANSWER_S) if round_trip else None
        except BaseException:
            self.close()
            raise

    def check(self) -> None:
        """See :meth:`Machines.check`."""
        import ray

        if self._timed is not None:
            self._timed.compare()
        lives = {ref: node for node, ref in self._lives.items() if node in self._actors}
        for ref in ray.wait(list(lives), num_returns=len(lives), timeout=0)[0] if lives else ():
            self._ask(next(name for name, place in self._where.items() if place.node == lives[ref]), "cpu_s")

    def _ask(self, name: str, method: str, *arguments: Any, within_s: float = ANSWER_S) -> Any:
        """The answer of the servers on a member's machine."""
        return self._call(name, "do", method, *arguments, within_s=within_s)

    def _call(self, name: str, order: str, *arguments: Any, within_s: float = ANSWER_S) -> Any:
        """The answer of the actor on a member's machine."""
        return self._answer(name, getattr(self._actors[self._where[name].node], order).remote(*arguments), within_s)

    def of_all(self, order: str, *arguments: Any) -> list[Any]:
        """The answers of the actors on all machines. They are asked together, so that many take no longer than one."""
        one_each = {place.node: name for name, place in self._where.items()}
        asked = {name: getattr(self._actors[node], order).remote(*arguments) for node, name in one_each.items()}
        return [self._answer(name, ref) for name, ref in asked.items()]

    def _answer(self, name: str, ref: Any, within_s: float = ANSWER_S) -> Any:
        """Wait for a call to a member's machine.

        Raises:
            HarnessError: the order failed there, or the machine is out of reach.
        """
        import ray

        place = self._where[name]
        try:
            return ray.get(ref, timeout=within_s)
        except HarnessError as error:
            raise HarnessError(f"{getattr(error, 'cause', error)} (at {place.name})") from None
        except ray.exceptions.RayError as error:
            why = first_line(error)
            raise HarnessError(
                f"{self.what} {name} at {place.name} is out of reach, and no fault had asked for that: {why}"
            ) from None

    def version(self, name: str, system: str) -> str:
        """Of the system that is installed on a member's machine."""
        return str(self._call(name, "version", system))

    def address(self, name: str) -> str:
        """See :class:`bench.systems.processes.servers.Servers`, here and below."""
        return self._where[name].ip

    def ports(self, name: str, count: int) -> list[int]:
        """Free ports there."""
        return list(self._ask(name, "ports", name, count))

    def put(self, name: str, file: str, content: bytes) -> None:
        """Write a file there."""
        self._ask(name, "put", name, file, content)

    def make_folder(self, name: str) -> None:
        """Create its data folder there."""
        self._ask(name, "make_folder", name)

    def give(self, name: str, path: str, user: str) -> None:
        """Hand a file over there."""
        self._ask(name, "give", name, path, user)

    def stop(self, name: str, number: Signals) -> None:
        """Stop it cleanly, if its machine is within reach."""
        if number is not SIGKILL:
            with suppress(HarnessError):
                self._ask(name, "stop", name, number)

    def run(self, name: str, command: Sequence[str]) -> str:
        """Run a command there."""
        return str(self._ask(name, "run", name, command))

    def start(self, name: str, command: Sequence[str], environment: Mapping[str, str] | None = None) -> None:
        """Start a member there."""
        self._ask(name, "start", name, command, environment)
        self._alive.add(name)

    def set_command(self, name: str, command: Sequence[str]) -> None:
        """Replace its command there."""
        self._ask(name, "set_command", name, command)

    def again(self, name: str) -> None:
        """Start it again there."""
        if self._timed is not None and (due := DUE.get()):
            self._answer(name, self._timed.send(self._where[name].node, due, "again", name))
        else:
            self._ask(name, "again", name)
        self._dies.pop(name, None)
        self._alive.add(name)

    def tail(self, name: str) -> str:
        """The end of its log."""
        return str(self._ask(name, "tail", name))

    def alive(self, name: str) -> bool:
        """Whether it was started and not killed; called so often that it must not ask the machine."""
        dies = self._dies.get(name)
        return name in self._alive and (dies is None or monotonic_ns() < dies)

    def code(self, name: str) -> int | None:
        """Its exit code."""
        code: int | None = self._ask(name, "code", name)
        return code

    def exits(self) -> list[Exit]:
        """Those of all machines."""
        return [ended for each in self.of_all("do", "exits") for ended in each]

    def expect_exit(self, name: str) -> None:
        """Do nothing. Its machine notes that with the signal, which a further call would delay."""

    def signal(self, name: str, number: Signals) -> None:
        """Send it a signal."""
        if self._timed is not None and (due := DUE.get()):
            self._last_signal[name] = self._timed.send(self._where[name].node, due, "signal", name, number)
            if number is SIGKILL:
                self._dies[name] = due
            return
        if number is SIGKILL:
            self._alive.discard(name)
        self._ask(name, "signal", name, number)

    def receipt(self, name: str) -> Callable[[], int]:
        """A function that waits for the last signal sent ahead to a member, and returns its time by our clock."""
        timed, ref = self._timed, self._last_signal[name]
        assert timed is not None
        return lambda: int(self._answer(name, ref)) - timed.offset(self._where[name].node)

    def since_signal(self, name: str) -> int | None:
        """ns since its last signal took effect there."""
        since: int | None = self._ask(name, "since_signal", name)
        return since

    def cpu_s(self) -> dict[str, float]:
        """CPU time of each that runs."""
        return {name: spent for each in self.of_all("do", "cpu_s") for name, spent in each.items()}

    def logs(self) -> dict[str, bytes]:
        """The logs from all machines."""
        return {name: log for each in self.of_all("do", "logs") for name, log in each.items()}

    def close(self) -> None:
        """End all members and actors. Of a machine that is out of reach, the janitor there does it."""
        import ray

        if refs := [actor.do.remote("close") for actor in self._actors.values()]:
            with suppress(ray.exceptions.RayError):
                ray.wait(refs, num_returns=len(refs), timeout=ANSWER_S)
        for actor in self._actors.values():
            ray.kill(actor)
        self._actors.clear()
