"""The supervisor: it gives a trial's nodes to host processes, kills and restarts them. Every wait is bounded."""

from __future__ import annotations

import math
import secrets
import shutil
from collections import Counter
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from functools import partial
from typing import Any

import msgspec

from protocols.family import Family

from ....bundle.contents import collect
from ....errors import HarnessError
from ....trial import Trial
from ..links.raylink import dump_handle
from ..machine.hostclock import monotonic_ns
from ..node.trust import make_keys
from ..orders import Address, Conditions, Peers, Plan, Started
from ..workers.calls import answers
from ..workers.worker import Worker
from .clocks import Clocks
from .crew import Crew
from .delivery import deliver
from .effects import ANSWER_S as ANSWER_S
from .effects import Order
from .placements import Hit, Placement, apart, enumeration, process_zones
from .pool import CREATE_S, Pool
from .recorders import Recorders

_encode = msgspec.msgpack.Encoder().encode


class Supervisor(Crew):
    """The processes of one trial, dead or alive.

    Attributes:
        clocks: of all machines; ``recorders``: those of the generators, once they have processes.
        by_ray: whether Ray restarts the servers' processes.
        troubles: the faults in force on links, nodes, disks and clocks; :meth:`impose` sends each host its part.
        recovered: node -> records found on its disk at its last boot.
        sent_files: whether a machine runs a copy of a user's program.
    """

    def __init__(
        self,
        trial: Trial,
        family: Family,
        pool: Pool,
        *,
        early: bool = False,
        unchecked: bool = False,
        corrected: bool = True,
    ) -> None:
        super().__init__(trial, family, pool)
        self.troubles: Callable[[Placement, int], Conditions] = lambda placement, version: Conditions(version)
        self.recovered: dict[str, int] = {}
        self._token = secrets.token_bytes(16)
        self.clocks = Clocks(self._token, corrected=corrected)
        self.recorders = Recorders((), self.clocks)
        self._signing, self._verifying = make_keys((*self.servers, *self.clients, *self.services))
        self._version = 1
        self._spares = 0
        self._commands: dict[str, tuple[str, ...]] = {}  # of a user's program, by Ray node
        self.sent_files = False
        bundle = collect([trial.protocol])
        self._bundle = bundle.packed if bundle.protocols else b""
        self._early, self._unchecked = early, unchecked
        self.by_ray = trial.restart == "ray"
        # every trial of a session has folders of its own: a slow removal cannot hit its successor
        self.folder = pool.cluster.folder / secrets.token_hex(4)

    # --- the beginning and the end -----------------------------------------------------------------------------------

    def start(self, spares: int) -> None:
        """Fill all places and boot all nodes; ``spares`` more processes are kept ready for restarts.

        Raises:
            HarnessError: a process does not start.
        """
        self._spares = 0 if self.runs_programs else spares
        # the spares too: creating one during the load would disturb what is measured
        trial = self.trial
        machines = self.pool.plan(process_zones(trial, self.placements.values()))
        if len(self.pool.reserved) < len(machines):  # else each process stays on its reserved CPU
            machines = apart(machines, len(self.generators), self.pool.places)
        roles = [placement.role for placement in self.placements.values()]
        for placement, machine in zip(self.placements.values(), machines, strict=True):
            placement.machine = machine
        count = len(self.placements) - len(self.generators)
        if not self.runs_programs:  # beside the hosts, because a process takes seconds to start on a distant machine
            self.pool.prepare_faults(machines[:count], ahead=bool(trial.distance))
        if self.by_ray:  # only servers: a load's process must not be restarted, so that its death is noticed
            self.pool.ensure(machines[count:], roles=roles[count:])
            workers = self.pool.take(machines[:count], restarts=True, roles=roles[:count])
            workers += self.pool.take(machines[count:], roles=roles[count:])
        else:
            workers = self.pool.take([*machines, *self._spare_machines()], roles=roles)
        self.pool.trim()
        warm = {
            f"process {worker.pid}": worker.actor.warm.remote(trial.protocol, trial.mutant or "", self._bundle)
            for worker in workers
        }
        self.pool.signals.reach(() if self.runs_programs else workers[:count], CREATE_S, ahead=bool(trial.distance))
        answers(warm, ANSWER_S, f"to import {trial.protocol}")
        self.pool.give_back(workers[len(self.placements) :])
        if self.runs_programs:
            cache, hosts = self.pool.cluster.folder / "programs", workers[: count - len(self.services)]
            self._commands, self.sent_files = deliver(trial, hosts, lambda worker: self.pool.folder(worker, cache))
        for placement, worker in zip(self.placements.values(), workers, strict=False):
            self._worker(placement, worker)
        answers({name: placement.prepared for name, placement in self.placements.items()}, ANSWER_S, "to prepare")
        self.clocks.begin(placement.worker for placement in self.placements.values() if placement.worker is not None)
        self.recorders = Recorders(self.generators, self.clocks)
        self._boot(self.placements.values())

    def _spare_machines(self) -> list[str]:
        """The Ray nodes of the spares: each can only take over places of its own machine, so each machine gets some."""
        servers = Counter(placement.machine for placement in self.placements.values() if not placement.generator)
        if len(servers) == 1:
            return self._spares * list(servers)
        # If faults kill more processes than there are, some die twice, and a new one takes seconds to start.
        rounds = math.ceil(self._spares / servers.total())
        return [machine for machine, here in servers.items() for _ in range(min(self._spares, here * rounds))]

    def _worker(self, placement: Placement, worker: Worker) -> None:
        self.clocks.admit(worker)
        placement.worker = worker
        placement.life += 1
        placement.pids.append(worker.pid)
        placement.up = False
        placement.conditions = self.troubles(placement, self._version)
        plan = Plan(
            trial=self.trial,
            token=self._token,
            host=placement.name,
            life=placement.life,
            nodes=placement.nodes,
            servers=self.servers,
            clients=self.clients,
            folder=str(self.pool.folder(worker, self.folder)),
            peers=self._peers(),
            conditions=placement.conditions,
            signing={name: self._signing[name] for name in placement.nodes},
            verifying=self._verifying,
            generate=placement.generator,
            part=placement.part,
            early=self._early,
            unchecked=self._unchecked,
            services=self.services,
            command=self._commands.get(worker.place.node, ()),
            predecessor=placement.pids[-2] if self.effects.ahead and placement.life > 1 else 0,
        )
        placement.prepared = worker.actor.prepare.remote(_encode(plan), self._bundle)

    def _peers(self) -> Peers:
        addresses = []
        for placement in self.placements.values():
            if placement.worker is not None and placement.worker.greeting is not None and placement.worker.alive:
                greeting = placement.worker.greeting
                handle = dump_handle(placement.worker.actor) if self.trial.link == "ray" else b""
                addresses.append(
                    Address(placement.name, placement.life, greeting.ip, greeting.port, placement.nodes, handle)
                )
        return Peers(self._version, tuple(addresses))

    def _boot(self, placements: Iterable[Placement], at: int = 0, nodes: Collection[str] = ()) -> int:
        """Boot these places, or only these ``nodes`` there, at ``at`` or now; returns when they booted, ns."""
        chosen = list(placements)
        self._version += 1
        peers = _encode(self._peers())
        for placement in self.placements.values():
            if placement.worker is not None and placement.worker.alive:
                placement.worker.actor.set_peers.remote(peers, self.effects.due_at(placement.worker))
        orders = []
        for placement in chosen:
            if (worker := placement.worker) is not None:
                names = [node for node in placement.nodes if node in nodes]
                ref = worker.actor.boot.remote(at + worker.offset, names)
                booted = partial(self._booted, placement, worker, names or placement.nodes)
                orders.append(Order(placement.name, worker, ref, self._started, booted))
        when = self.effects.carry_out(orders, "to boot")
        for placement in chosen:
            placement.up = placement.worker is not None
        return when

    def _started(self, answer: bytes) -> int:
        started = msgspec.msgpack.decode(answer, type=Started)
        self.recovered |= started.recovered
        return started.at

    def _booted(self, placement: Placement, worker: Worker, nodes: Iterable[str], at: int) -> None:
        self.lived(nodes, at, up=True)
        if placement.worker is worker:  # a later fault may have killed it already
            self._watch(placement)

    def end(self) -> None:
        """End the trial: live processes leave it and go back to the pool, and dead ones are replaced."""
        self.clocks.close()
        self.effects.at_once()
        missing = 0
        refs = {}
        for placement in self.placements.values():
            if placement.heir is not None:  # Ray need not finish
                self.pool.kill(placement.heir)
                placement.heir = None
            if placement.worker is None or not placement.worker.alive:
                missing += 1
                continue
            with suppress(HarnessError):  # then it does not answer either, and is killed below
                signals = self.pool.signals
                self.effects.carry_out(signals.slow(placement.worker, 1.0), "to restore the speed of a process")
                self.effects.carry_out(signals.resume([placement.worker]), "to resume a process")
            refs[placement.name] = placement.worker.actor.end.remote()
        done = answers(refs, ANSWER_S, "to leave the trial", strict=False)
        for placement in self.placements.values():
            worker = placement.worker
            if worker is None or not worker.alive:
                continue
            if placement.name in done:
                self.pool.give_back([worker])
            else:
                self.pool.kill(worker)  # it hangs, so the next trial gets another one
                missing += 1
        if refs and missing:
            # ready by the time the next trial begins, perhaps
            servers = [placement.machine for placement in self.placements.values() if not placement.generator]
            load = [placement.machine for placement in self.generators]
            roles = [placement.role for placement in self.placements.values()]
            if self.by_ray:
                self.pool.ensure(servers, restarts=True, roles=roles[: len(servers)])
                self.pool.ensure(load, roles=roles[len(servers) :])
            else:
                self.pool.ensure([*servers, *load, *self._spare_machines()], roles=roles)
        shutil.rmtree(self.folder, ignore_errors=True)

    def abandon(self) -> None:
        """Kill all processes of the trial, when there is no time to ask them to leave."""
        for placement in self.placements.values():
            for worker in (placement.worker, placement.heir):
                if worker is not None and worker.alive:
                    self.pool.kill(worker)

    # --- killing and reviving ----------------------------------------------------------------------------------------

    def impose(self) -> int:
        """Send the faults in force to the hosts for which they have changed; returns when the last applied them."""
        self._version += 1
        calls = []
        for placement in self.placements.values():
            if placement.worker is not None and placement.worker.alive:
                before, placement.conditions = placement.conditions, self.troubles(placement, self._version)
                if placement.conditions != msgspec.structs.replace(before, version=self._version):
                    if not placement.up:
                        self._await_plans([placement])
                    worker, order = placement.worker, _encode(placement.conditions)
                    calls.append((worker, worker.actor.set_conditions.remote(order, self.effects.due_at(worker))))
        return self.effects.took_effect(calls)

    def _await_plans(self, placements: Iterable[Placement]) -> None:
        """Ray keeps no order among calls, and none may overtake the plan. One that is sent ahead waits at the host."""
        if not self.effects.due:
            answers({placement.name: placement.prepared for placement in placements}, ANSWER_S, "to prepare")

    def request(self, nodes: Iterable[str], request: Any) -> int:
        """Give these nodes a request of the operator; returns when the last of them got it."""
        workers = {node: worker for node in nodes if (worker := self.where[node].worker) is not None}
        return self.effects.took_effect(
            (worker, worker.actor.admin.remote(node, request, self.effects.due_at(worker)))
            for node, worker in workers.items()
        )

    def kill(self, nodes: Iterable[str]) -> Hit:
        """Kill those of the nodes that are up, all at once; returns which were hit.

        A process dies (SIGKILL) if all its nodes are to be killed. Else only the nodes die and the process goes on:
        what they had in memory is lost, and their peers are told.

        Raises:
            HarnessError: a process does not carry that out.
        """
        meant = set(nodes)
        struck: dict[Worker, Placement] = {}
        logical: list[str] = []
        orders = []
        for placement in self.placements.values():
            mine = [node for node in placement.nodes if node in meant and node not in self.down]
            if not mine or (worker := placement.worker) is None:
                continue
            if placement.within(meant):
                placement.killed = set(mine)
                struck[worker] = placement
                continue
            ref = worker.actor.crash.remote(mine, self.effects.due_at(worker))
            placement.crashes += 1
            logical += mine
            if worker.stopped:  # it gets the order first when it continues
                self.lived(mine, up=False, at=self.effects.due)
            else:
                orders.append(Order(placement.name, worker, ref, then=partial(self.lived, mine, up=False)))
        processes = []
        for order in self.pool.signals.kill(struck, self.effects.due):
            placement = struck[order.worker]
            mine = [node for node in placement.nodes if node in placement.killed]
            processes += mine
            order.then = partial(self.lived, mine, up=False)
            orders.append(order)
        at = self.effects.carry_out(orders, "to crash nodes")
        self.down.update(processes, logical)
        for worker, placement in struck.items():
            placement.vacate(self.pool.crashed(worker))
        for placement in struck.values():
            self._prepare_successor(placement)
        return Hit(processes, logical, at)

    def _prepare_successor(self, placement: Placement) -> None:
        """Give the place to a process that is ready: a spare, or the one that Ray has restarted.

        It boots its nodes when it is told to; their disks are read only then.
        """
        if placement.heir is not None:
            self._inherit(placement)
            return
        worker = self.pool.spare(placement.machine)
        if worker is not None:
            self._worker(placement, worker)
        else:
            self.pool.ensure([placement.machine])

    def _inherit(self, placement: Placement, timeout_s: float = 0.0) -> None:
        """Give the place to the process that Ray starts there, if it is ready in time."""
        heir = placement.heir
        if heir is not None and self.pool.reborn(heir, timeout_s):
            placement.heir = None
            self._worker(placement, heir)

    def can_boot(self, nodes: Iterable[str]) -> bool:
        """Whether there are processes for all of those that are down; missing ones are being created."""
        dead = [node for node in nodes if node in self.down]
        ready = True
        for placement in {self.where[node].name: self.where[node] for node in dead}.values():
            if placement.up:  # the process lives, but takes no orders while it is stopped
                ready = ready and not (placement.worker is not None and placement.worker.stopped)
            elif placement.killed.isdisjoint(dead):
                ready = False  # crashed before its process was killed, which has to be back first
            elif placement.worker is None:
                self._prepare_successor(placement)
                ready = ready and placement.worker is not None
        return ready

    def boot(self, nodes: Iterable[str], at: int = 0) -> int:
        """Boot those of the nodes that are down, from their disks; waits until there are processes for them.

        Args:
            nodes: up or down.
            at: ns before which none boots.

        Returns:
            When the last of them booted, ns.

        Raises:
            HarnessError: a process does not start.
        """
        dead = {node: self.where[node] for node in nodes if node in self.down}
        placements = {placement.name: placement for placement in dead.values()}
        fresh = [placement for placement in placements.values() if not placement.up]
        # nodes whose process lives on: they share it, or crashed by themselves
        others = [placement for placement in placements.values() if placement.up]
        for placement in fresh:
            self._fill(placement)
        self._await_plans(fresh)
        at = max(at, self.effects.due)
        booted = 0
        if fresh:
            booted = self._boot(fresh, at, dead)
            for placement in fresh:
                placement.killed.clear()
        if others:
            booted = max(booted, self._revive(others, at, dead))
        self.down.difference_update(dead)
        return booted or self.effects.due or monotonic_ns()

    def ask_the_dead(self) -> dict[str, Any]:
        """Ask for the reports of places whose process is dead: a successor reads their files, and boots nobody."""
        dead = [each for each in self.placements.values() if not (each.up or each.generator)]
        for placement in dead:
            self._fill(placement)
        answers({each.name: each.prepared for each in dead}, ANSWER_S, "to prepare")
        return {each.name: each.worker.actor.report.remote() for each in dead if each.worker is not None}

    def _fill(self, placement: Placement) -> None:
        if placement.worker is None and placement.heir is not None:
            self._inherit(placement, CREATE_S)
            if placement.worker is None:
                who = enumeration(placement.nodes)
                raise HarnessError(f"Ray did not restart the process of {who} within {CREATE_S:g} s")
        elif placement.worker is None:
            self._worker(placement, self.pool.take([placement.machine])[0])

    def _revive(self, placements: Iterable[Placement], at: int, nodes: Collection[str]) -> int:
        """Boot these nodes of processes that are up; returns when they booted, ns."""
        orders = []
        for placement in placements:
            if (worker := placement.worker) is not None:
                names = [node for node in placement.nodes if node in nodes]
                ref = worker.actor.revive.remote(names, at and at + worker.offset, placement.crashes)
                orders.append(Order(placement.name, worker, ref, self._started, partial(self.lived, names, up=True)))
        return self.effects.carry_out(orders, "to boot again")
