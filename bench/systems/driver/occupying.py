"""What a trial sets up on its machines before a server starts: keepers, programs, and relays."""

import os
import secrets
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from itertools import product
from typing import TYPE_CHECKING

from ...errors import HarnessError, UsageError
from ...faults.spec import LossyLink
from ...faults.targets import zones_of
from ...network.latency import loss_of
from ...runtime.ray.machine.bootstrap import machine_id
from ..processes import namespaces
from ..processes.keepers import HERE, Keepers
from ..processes.machines import CREATE_S, Machines
from ..processes.ports import loopback_id
from ..proxy.packets import CLIENTS
from ..proxy.peers import Plan
from .between import hinders_members, latency_of, limits_among
from .builds import with_each_build
from .supplies import check_installed, send_binaries

if TYPE_CHECKING:
    from .run import SystemRun


@contextmanager
def occupied(machines: Machines, run: SystemRun) -> Iterator[tuple[str, ...]]:
    """A context in which the members have their machines. Nothing of the trial remains on them afterwards.

    It yields the warnings of :func:`check_machines`.

    Raises:
        UsageError: a machine lacks a program, or members that share one would bypass the proxy.
        HarnessError: a machine does not answer.
    """
    machines.assign(groups_of(run))
    if run.between.relayed:
        machines.keepers[HERE.node] = HERE  # for the relay of the clients
    with closing(Keepers(machines.keepers.values())) as keepers:
        machines.call = keepers.call
        if run.between.spans:
            _one_keeper_per_loopback(machines)
            _check_shared_machines(machines, run)
        warnings = check_machines(machines, run)
        _open(machines, run)
        if machines.far:
            builds = with_each_build(run.system, run.settings, run.faults)
            warnings += tuple(send_binaries(machines, run.system, builds, run.trial.nodes))
        try:
            yield warnings
        except (HarnessError, UsageError):
            machines.check_relays()  # servers that have lost their network seem not to start
            raise


def _one_keeper_per_loopback(machines: Machines) -> None:
    """The driver and several Ray nodes may share a machine. Only one relay can have its ports."""
    loopbacks = machines.of_all("evaluate", loopback_id, within_s=CREATE_S)
    first = {loopbacks[node]: place for node, place in reversed(machines.keepers.items())}
    machines.where = {member: first[loopbacks[place.node]] for member, place in machines.where.items()}
    machines.keepers = {node: place for node, place in machines.keepers.items() if place in first.values()}


def _check_shared_machines(machines: Machines, run: SystemRun) -> None:
    """A member with a machine to itself is reached through the relays at its own ports too. Others are not."""
    if run.system.member_links or not hinders_members(run.trial, run.faults):
        return
    on: dict[str, str] = {}
    for host in run.layout.hosts:
        place = machines.where[host]
        if (other := on.setdefault(place.node, host)) != host:
            raise UsageError(
                f"{other} and {host} share the machine {place.name}, and there is no private network to delay or cut "
                f"their link: give --machine-per-server. On a shared machine, {run.system.without_proxy}"
            )


def check_machines(machines: Machines, run: SystemRun) -> tuple[str, ...]:
    """Check that the machines of the keepers can run a trial. Returns the warnings about them.

    Raises:
        UsageError: one cannot.
    """
    if not machines.far:
        return ()
    return tuple(check_installed(machines, run.trial.protocol, run.system, run.settings, run.trial.nodes))


def groups_of(run: SystemRun) -> dict[Sequence[str], str | None]:
    """The members that share a machine, with their zone."""
    zones = zones_of(run.trial.network, run.servers, run.clients)
    zone_of = {node: zone for zone, nodes in zones.items() for node in nodes}
    if run.trial.machine_per_server:
        return {(member,): zone_of.get(member) for member in run.servers}
    return {run.layout.sharing(host): zone_of.get(host) for host in run.layout.hosts}


def _open(machines: Machines, run: SystemRun) -> None:
    """Give each keeper a folder and, if the trial has them, a relay that is connected to the others."""
    plans = _plans(machines, run) if run.between.relayed else {}
    keepers = machines.keepers
    asked = {node: machines.call(node, "open", run.system.name, keepers[node].ip, plans.get(node)) for node in keepers}
    opened = {node: machines.answer(keepers[node], answer, CREATE_S) for node, answer in asked.items()}
    machines.folders = {node: folder for node, (folder, _) in opened.items()}
    if plans:
        machines.of_all("relay", "connect", [address for _, address in opened.values()])
    if machines.proxied:
        machines.of_all("relay", "clients_run", machine_id(), os.getpid())


def _plans(machines: Machines, run: SystemRun) -> dict[str, Plan]:
    trial, token = run.trial, secrets.token_bytes(32)
    where, addresses, machines.proxied = dict(machines.where), {}, run.between.spans
    if run.between.packets:
        machines.addresses = {member: namespaces.address_of(number) for number, member in enumerate(run.servers, 1)}
        where[CLIENTS], addresses = HERE, {**machines.addresses, CLIENTS: namespaces.DRIVER}
    latencies = {pair: latency_of(trial, run.layout, pair) for pair in product(run.servers, run.servers)}
    limits = limits_among(trial, run.layout)
    lossy = any(map(loss_of, latencies.values())) or any(isinstance(each, LossyLink) for each in run.faults)
    return {
        node: Plan(
            token=token,
            name=node or CLIENTS,
            ip=machines.name_of(place),
            here=tuple(name for name in where if where[name] == place),
            addresses=addresses,
            latencies=latencies,
            network=trial.network,
            seed=trial.seed,
            segments=lossy or bool(trial.network.loss or trial.network.duplication or limits),
            limits=limits,
            direct=run.between.direct,
        )
        for node, place in machines.keepers.items()
    }
