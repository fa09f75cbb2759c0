"""The placements of one trial, whichever workers fill them now, and calls to these.

:mod:`.supervisor` fills and empties placements. Every wait is bounded.
"""

import time
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

import msgspec

from protocols.family import RESOURCE, Family

from ....errors import HarnessError, UsageError
from ....trial import Trial
from ....trial.programs import runs_program, server_names, settings_of
from ...maelstrom.lines import SERVICES
from ..machine.hostclock import monotonic_ns
from ..orders import Event, NodeStatus
from ..workers.calls import answers
from .effects import Effects
from .placements import Placement, enumeration, placements_of
from .pool import Pool

LOOK_S = 0.25
"""Seconds beyond the round trip to wait for all nodes to show who leads."""
LEADER_S = 5.0
"""Seconds to wait for the remaining nodes if none of the others leads."""


class Look(NamedTuple):
    """The question who leads: the calls to the servers' hosts, and when they were made (``time.monotonic``)."""

    calls: dict[str, Any]
    asked: float


class Crew:
    """The placements of one trial.

    Attributes:
        exposed: the clients whose links the faults of a server's links hit too.
        placements: all hosts by name; ``where``: by node.
        generators: those that drive the load; ``generator`` is the first.
        down: nodes that are dead.
        lives: of servers: (when, who, booted or died), ns of CLOCK_MONOTONIC here.
        given_up: why the trial is to end now; empty while it goes on.
        effects: says when orders are due, and when they took effect.
        on_event: called with each event that a host reports.
    """

    def __init__(self, trial: Trial, family: Family, pool: Pool) -> None:
        self.trial = trial
        self.family = family
        self.pool = pool
        self.servers = server_names(trial)
        self.clients = tuple(f"c{number + 1}" for number in range(trial.workload.clients))
        self.runs_programs = runs_program(trial)
        self.services = (SERVICES,) if self.runs_programs else (RESOURCE,) if family.resource else ()
        self.exposed = () if self.runs_programs and not settings_of(trial).client_faults else self.clients
        self.placements = placements_of(trial, family)
        self.generators = [placement for placement in self.placements.values() if placement.generator]
        self.generator = self.generators[0]
        self.where = {node: placement for placement in self.placements.values() for node in placement.nodes}
        self.down: set[str] = set()
        self.lives: list[tuple[int, str, bool]] = []
        self.given_up = ""
        self.effects = Effects(trial.host_round_trip)
        self.on_event: Callable[[Event], None] = lambda event: None

    # --- who is where ------------------------------------------------------------------------------------------------

    def lost(self) -> str:
        """What was lost with a machine that no fault had hit, in a sentence; empty if all machines are there."""
        sentences = []
        for place in self.pool.lose(placement.machine for placement in self.placements.values()):
            there = [placement for placement in self.placements.values() if placement.machine == place.node]
            nodes = [node for placement in there for node in (["the load"] if placement.generator else placement.nodes)]
            who = f", and with it {enumeration(nodes)} and what was on its disk" if nodes else ""
            sentences.append(f"the machine {place.name} was lost{who}, and no fault had asked for that")
        return "; ".join(sentences)

    def workers(self) -> list[dict[str, Any]]:
        """Each process on a cluster, described for the provenance; empty if Ray is embedded."""
        return [
            {
                "nodes": enumeration(placement.nodes),
                "pid": greeting.pid,
                "machine": placement.worker.place.ip,
                "ray_node": greeting.ray_node,
                "code": greeting.code,
                "bench": greeting.bench,
                "shipped": bool(placement.worker.place.code),
            }
            for placement in self.placements.values()
            if placement.machine
            and placement.worker is not None
            and (greeting := placement.worker.greeting) is not None
        ]

    def whereabouts(self) -> str:
        """Which node is where, and with which code, in a line; empty if Ray is embedded."""
        there: dict[str, list[str]] = {}
        for placement in self.placements.values():
            if placement.machine and placement.worker is not None:
                what = ["the load"] if placement.generator else placement.nodes
                there.setdefault(placement.worker.place.ip, []).extend(what)
        workers = self.workers()
        if not workers:
            return ""
        shipped = sum(worker["shipped"] for worker in workers)
        brought = f", sent to {shipped} of {len(workers)} processes" if shipped else ""
        parts = [f"{enumeration(nodes)} at {ip}" for ip, nodes in there.items()]
        return f"{'; '.join(parts)}; code {workers[0]['code']}{brought}"

    # --- asking ------------------------------------------------------------------------------------------------------

    def running(self, placement: Placement) -> bool:
        """Whether a process fills the placement and can answer."""
        return placement.worker is not None and placement.worker.alive and not placement.worker.stopped and placement.up

    def ask(self, method: str, *arguments: Any, servers_only: bool = False) -> dict[str, Any]:
        """Start a call at every host that can answer; see :func:`..workers.calls.answers`."""
        return {
            placement.name: getattr(placement.worker.actor, method).remote(*arguments)
            for placement in self.placements.values()
            if placement.worker is not None and self.running(placement) and not (servers_only and placement.generator)
        }

    def ask_generators(self, method: str, argument: Any = None) -> dict[str, Any]:
        """Start a call at all live generators; ``argument``: one for all, a dict with one for each, or None."""
        refs = {}
        for placement in self.generators:
            if placement.worker is not None and placement.worker.alive:
                given = argument[placement.name] if isinstance(argument, dict) else argument
                call = getattr(placement.worker.actor, method)
                refs[placement.name] = call.remote() if given is None else call.remote(given)
        return refs

    def tell(self, node: str, method: str, *arguments: Any) -> None:
        """Give an order to one node's host, without waiting: a stopped host gets it when it continues."""
        placement = self.where[node]
        if placement.worker is not None and placement.worker.alive:
            getattr(placement.worker.actor, method).remote(*arguments)

    def look(self) -> Look:
        """Ask who leads, without waiting. Stopped processes are asked too: they may go on before it matters."""
        calls = {
            placement.name: placement.worker.actor.status.remote()
            for placement in self.placements.values()
            if self.family.leader is not None
            and placement.worker is not None
            and placement.up
            and not placement.generator
        }
        return Look(calls, time.monotonic())

    def leader(self, look: Look | None = None) -> str | None:
        """The leader in the highest term, of all servers that answer, also those that a partition cuts off.

        ``look``: an earlier question, whose answers are used.
        """
        calls, asked = look or self.look()
        calls = {name: ref for name, ref in calls.items() if self.running(self.placements[name])}
        for patience_s in (LOOK_S, LEADER_S):
            left_s = max(0.0, asked + self.effects.round_trip / 1e9 + patience_s - time.monotonic())
            if leader := self.leader_among(answers(calls, left_s, "who leads", strict=False).values()):
                return leader
        return None

    def leader_among(self, statuses: Iterable[bytes]) -> str | None:
        """The leader in the highest term, by these answers of hosts to ``status``."""
        found = (status for each in statuses for status in msgspec.msgpack.decode(each, type=list[NodeStatus]))
        leaders = [status for status in found if status.leads and status.name not in self.down]
        return max(leaders, key=lambda status: (status.term, status.name)).name if leaders else None

    def wait_for_mark(self, name: str, timeout_s: float, *, by_all: bool = False) -> bool:
        """Whether a server makes that mark in time; with ``by_all``, whether each does."""
        import ray

        refs = list(self.ask("marked_by_all" if by_all else "marked", name, servers_only=True).values())
        deadline = time.monotonic() + timeout_s
        while (left := deadline - time.monotonic()) > 0:
            watched = [placement.watch for placement in self.placements.values() if placement.watch is not None]
            ready, _ = ray.wait([*refs, *watched], num_returns=1, timeout=left)
            waiting = [ref for ref in refs if ref not in ready]
            if not waiting or (len(waiting) < len(refs) and not by_all):
                return True
            refs = waiting
            self.wait(0)
        return False

    def lived(self, nodes: Iterable[str], at: int = 0, *, up: bool) -> None:
        """Note that they booted or died, at ``at``, or now."""
        when = at or monotonic_ns()
        self.lives += [(when, node, up) for node in nodes if node in self.servers]
        if self.effects.ahead:  # the answers to orders that were sent ahead arrive in any order
            self.lives.sort(key=lambda life: life[0])

    # --- events ------------------------------------------------------------------------------------------------------

    def _watch(self, placement: Placement) -> None:
        # An actor's name is fixed, and it serves many trials. So Ray's dashboard shows its role as this call's name.
        # The name has no seed, because Ray keeps counters for each name until the process ends.
        name = f"{self.trial.protocol}: {placement.role}"
        placement.watch = (
            placement.worker.actor.next_event.options(name=name).remote()
            if placement.worker is not None and placement.worker.alive
            else None
        )

    def wait(self, timeout_s: float) -> None:
        """Wait for an event that a host reports, at most so long; returns after the first one.

        Raises:
            HarnessError: a process died that no fault had killed, or the runtime itself is broken.
            UsageError: a user's code did what its node cannot imitate.
        """
        import ray

        if self.given_up:
            raise HarnessError(self.given_up)
        watched = {placement.watch: placement for placement in self.placements.values() if placement.watch is not None}
        if not watched:
            time.sleep(max(0.0, timeout_s))
            return
        ready, _ = ray.wait(list(watched), num_returns=1, timeout=max(0.0, timeout_s))
        for ref in ready:
            placement = watched[ref]
            placement.watch = None
            try:
                event = msgspec.msgpack.decode(ray.get(ref), type=Event)
            except Exception as error:
                if placement.worker is None or not placement.worker.alive:
                    continue
                self.pool.kill(placement.worker)  # whatever is left of it
                who = ", ".join(placement.nodes[:3]) + (" ..." if len(placement.nodes) > 3 else "")
                if placement.generator and len(self.generators) > 1:
                    who += f" ({placement.name}, one of {len(self.generators)} load generators)"
                raise HarnessError(f"the process of {who} died, and no fault had killed it") from error
            self._watch(placement)
            if event.kind == "unsupported":
                raise UsageError(event.reason)
            if event.kind == "broken":
                raise HarnessError(f"the runtime broke its own guarantee: {event.reason}")
            if event.kind == "disk":
                raise HarnessError(f"the disk of {event.node} failed, and no fault had asked for that: {event.reason}")
            if event.kind == "crash":
                self.down.add(event.node)
                self.lived([event.node], up=False, at=placement.to_ours(event.at))
            self.on_event(event)
