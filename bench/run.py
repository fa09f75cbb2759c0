"""Runs one trial, in the simulator, on Ray actors or against real servers, and judges the result."""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec

from protocols.family import Family

from .assessment.assess import all_verdicts, assess
from .bundle import families, local, systems
from .bundle.contents import collect
from .errors import HarnessError, UsageError
from .faults.lying import check_lie
from .faults.notation import check_runtime, format_fault, validate_target
from .faults.spec import Action, AnyFault, Membership, RollingRestart
from .faults.targets import aims_at_a_role, zones_of
from .literal import one_line
from .platforms import require_linux
from .plugins import protocol_names
from .provenance import provenance
from .runtime.conventions import check_family, is_users
from .runtime.ignored import Setup, warnings_for
from .trial import Floor, Result, Trial
from .trial.collecting import collected
from .trial.harness import Cpus
from .trial.leader_region import check_leader_region
from .trial.messages import keep_recording
from .trial.mutation import load_family
from .trial.params import build_configs
from .trial.programs import is_program, server_names
from .trial.record import RunRecord
from .trial.timing import timing_of
from .units import exact_duration
from .waiting import too_few_machines

if TYPE_CHECKING:
    from .checkers.verdict import Verdict
    from .runtime.measure.station import Found
    from .runtime.ray.driver.session import RaySession
    from .systems.existing.visit import Visit
    from .systems.interface import System


def prepare(trial: Trial) -> tuple[Family, Any, Any]:
    """Validate a trial, and return its protocol with the configurations of its servers and its clients.

    The protocol is mutated if the trial names a mutant. The configurations include the derived timeouts.

    Raises:
        UsageError: the trial is invalid. Nothing has been started or written.
    """
    trial.validate()
    family = load_family(trial.protocol, trial.mutant)
    if trial.protocol in protocol_names() and (is_users(family) or trial.protocol in families.FILES):
        check_family(family, decoding=trial.runtime != "sim" or trial.codec)
    server_config, client_config = build_configs(family, timing_of(trial, family).params, trial.nodes)
    check_leader_region(trial, family)
    if trial.link in ("packets", "proxy") and real_system(trial.protocol) is None:
        raise UsageError(f"link {trial.link!r} is for real systems, and {trial.protocol} is a protocol: use tcp or ray")
    if is_program(trial.protocol):
        from .runtime.maelstrom import refusals

        refusals.check(trial)
    for fault in trial.faults:
        check_lie(fault, family, trial.runtime)
        if isinstance(fault, Action):
            if real_system(trial.protocol) is None:
                raise UsageError(f"fault '{format_fault(fault)}': only real systems have actions, not {family.name}")
        elif isinstance(fault, RollingRestart) and fault.into and real_system(trial.protocol) is None:
            raise UsageError(
                f"fault '{format_fault(fault)}': only a server's own file has builds, and {family.name} has none: "
                "leave 'into' out"
            )
        elif isinstance(fault, Membership) and not family.reconfigures:
            raise UsageError(
                f"fault '{format_fault(fault)}': servers of {family.name} cannot be added or removed while it runs"
            )
    if trial.nemesis is not None and "membership" in trial.nemesis.kinds and not family.reconfigures:
        raise UsageError(
            f"nemesis kind 'membership': servers of {family.name} cannot be added or removed while it runs"
        )
    return family, server_config, client_config


def check_schedule(trial: Trial, faults: Sequence[AnyFault], remedy: str) -> None:
    """Raise :class:`UsageError` for the first of these faults that could not happen in the trial.

    ``remedy`` is the advice in the error for a fault that is scheduled after the end of the load.
    """
    family = load_family(trial.protocol, trial.mutant)
    servers = server_names(trial)
    zones = zones_of(trial.network, servers, [f"c{index + 1}" for index in range(trial.workload.clients)])
    roles: tuple[str, ...] = ()
    if faults and real_system(trial.protocol) is not None:  # roles and shards of a real system are targets too
        from .systems.registry import description_of

        settings = build_configs(family, trial.params, trial.nodes)[0]
        roles = description_of(trial.protocol).layout(settings, trial.nodes).targets
    for fault in faults:
        check_lie(fault, family, trial.runtime)
        validate_target(fault, servers, trial.workload.clients, zones, roles)
        check_runtime(fault, trial.runtime)
        if fault.at >= trial.duration:
            end = exact_duration(trial.duration)
            raise UsageError(f"fault '{format_fault(fault)}' is later than the load, which ends at {end}: {remedy}")


def real_system(name: str) -> System | None:
    """Return the adapter of the real system of that name, or None if there is none."""
    if name in protocol_names():  # checked first, to avoid importing the adapters of all systems
        return None
    from .systems.registry import system_named, system_names

    return system_named(name) if name in system_names() else None


def starts_servers(trial: Trial) -> bool:
    """Return whether the trial starts real servers."""
    return trial.existing is None and not is_program(trial.protocol) and real_system(trial.protocol) is not None


def binaries_of(trial: Trial) -> Sequence[str]:
    """Return the files that the trial's real servers run, or nothing if it starts none."""
    try:
        if not starts_servers(trial):
            return ()
        from .systems.driver.builds import with_each_build
        from .systems.registry import description_of

        settings = build_configs(load_family(trial.protocol, None), trial.params, trial.nodes)[0]
        system = description_of(trial.protocol)
        builds = with_each_build(system, settings, trial.faults)
        return [file for each in builds for file in system.binaries(each, trial.nodes)]
    except UsageError:  # an invalid trial is reported when it runs
        return ()


def check_own_system(trial: Trial) -> None:
    """Raise :class:`UsageError` if the trial's system comes from a user's file, and cannot run as asked."""
    if trial.protocol in systems.KNOWN:
        from .systems import preview

        preview.check(trial)


def own_commands(trial: Trial) -> list[str]:
    """Check a trial whose system comes from a user's file, and return its command lines. Other trials have none."""
    if trial.protocol not in systems.KNOWN:
        return []
    from .systems import preview

    return [one_line(line) for line in preview.commands(trial)]


def open_session(
    address: str | None = None,
    besides: Collection[str] = (),
    *,
    wait: float | None = None,
    name: str = "session",
    embedded: bool = False,
) -> RaySession:
    """Return a context manager that reuses node actors between live trials. Pass it to :func:`run_trial`.

    Args:
        address: the address of a running cluster. None starts an embedded local one.
        besides: Ray nodes of that cluster that are not to be used.
        wait: seconds to wait for the cluster's CPUs before processes share cores.
        name: the prefix of the names of its actors and placement groups.
        embedded: whether the address is that of another session's embedded Ray.
    """
    from .runtime.ray.driver.session import RaySession

    return RaySession(address, besides=besides, wait_s=wait, name=name, embedded=embedded)


@contextmanager
def _session_with_cpus(
    trial: Trial, session: RaySession | None, address: str | None, wait: float | None
) -> Iterator[tuple[RaySession, Cpus]]:
    """Reserve the trial's CPUs in the given session, or in a temporary one. Yield the session and the CPUs."""
    name = f"{trial.protocol}-seed{trial.seed}"
    opened = nullcontext(session) if session else open_session(address, wait=wait, name=name)
    with opened as used, used.holding(used.demand(trial)) as cpus:
        yield used, cpus


def find_cluster(address: str) -> str:
    """Check that a cluster answers and accepts this process, and return its address, with ``auto`` resolved.

    Raises:
        UsageError: no cluster does. This is raised within seconds, whereas Ray would retry for much longer.
    """
    require_linux("a Ray cluster (--address)")
    from .runtime.address import probe
    from .runtime.ray.workers import access

    if address != access.AUTO:
        probe(address)
    found = access.find(address)
    access.check(found)
    return found


def session_alive(session: RaySession) -> bool:
    """Return whether the session's Ray cluster is still running. If not, every further trial would fail."""
    return session.cluster.alive()


def floor_of(
    session: RaySession, trial: Trial, *, anew: bool = False, progress: Callable[[str], None] | None = None
) -> Floor:
    """Return the floor: the performance of the harness alone, without a protocol, on one host of the cluster.

    It applies to trials with any number of clients. It is measured once per day, which takes about 2 s. Links that use
    actor calls need another 2 s, once per session.

    Args:
        session: where the trial runs.
        trial: its kind of link selects the floor.
        anew: ignore a stored floor, unless this session measured it.
        progress: called with a message if the floor has to be measured.
    """
    from .runtime.ray.driver.floor import with_ray_null

    floor = session.floor(anew=anew, progress=progress)
    return with_ray_null(session, floor) if trial.link == "ray" else floor


def measure_cluster(address: str, length_s: float) -> dict[str, Found]:
    """Measure the network, the stalls and the disk of each machine of a running cluster, by machine name.

    Raises:
        HarnessError: a machine does not answer.
        UsageError: no cluster answers at the address.
    """
    from .runtime.ray.driver.surveying import survey

    return survey(find_cluster(address), length_s)


def run_checks(trial: Trial, *, audits: bool = True) -> tuple[list[Verdict], RunRecord]:
    """Simulate a trial and return only its verdicts and its record, without a trace hash, metrics or harm.

    Raises:
        UsageError: the trial is invalid, or is a trial of a real server.
    """
    from .runtime.sim.run import simulate

    family, server_config, client_config = prepare(trial)
    if real_system(trial.protocol) is not None:
        raise _not_simulated(trial)
    record = simulate(trial, family, server_config, client_config, hashing=False, audits=audits)
    return all_verdicts(trial, record, family), record


def _not_simulated(trial: Trial) -> UsageError:
    return UsageError(f"{trial.protocol} is a real server, which cannot be simulated: use --runtime ray")


def _note_random_targets(trial: Trial, record: RunRecord) -> None:
    """Note which server each fault on a leader or follower hit, for a protocol that names no leader."""
    scheduled = {format_fault(each) for each in trial.faults if aims_at_a_role(each)}
    for index, fault in enumerate(record.faults):
        if fault.detail in scheduled and (hit := [node for _, node in fault.roles] or list(fault.targets)):
            note = (
                f"{trial.protocol} names no leader (Family.leader), so '{fault.detail}' hit "
                f"{', '.join(hit)}, chosen at random"
            )
            record.faults[index] = msgspec.structs.replace(fault, note="; ".join(filter(None, (fault.note, note))))


def run_trial(
    trial: Trial,
    *,
    address: str | None = None,
    progress: Callable[[str], None] | None = None,
    session: RaySession | None = None,
    history: Path | None = None,
    hashing: bool = True,
    audits: bool = True,
    visit: Visit | None = None,
    wait: float | None = None,
    floor: bool = True,
    single: bool = False,
) -> tuple[Result, RunRecord]:
    """Run a trial and judge it. An argument marked (ray) or (sim) applies only to that runtime.

    Args:
        trial: what to run.
        address: (ray) the address of a running cluster. With None, a protocol runs on an embedded local cluster, and
            real servers run without Ray.
        progress: called with a few words whenever the run enters another phase.
        session: (ray) reuses actors between trials. None opens a session for this trial alone.
        history: (ray) the clients' history is streamed to this path + ``.unfinished`` while the trial runs.
        hashing: (sim) compute the trace hash. Without it a trial is a little faster, and its result has none.
        audits: (sim) run the protocol's audits. They change no metric, but can double the time that a trial takes.
        visit: the permission to contact a server that the user runs. A trial of such a server is refused without it.
        wait: (ray) seconds to wait for the cluster's CPUs, as ``--wait``; a session has its own limit.
        floor: (ray) compare the result with the floor. Without it, no result is marked as bounded by the harness.
        single: (ray) record messages and keep long logs, as ``bench run`` does, unless the trial sets its own limits.

    Raises:
        UsageError: the trial is invalid.
        HarnessError: the harness failed.
    """
    family, server_config, client_config = prepare(trial)
    if trial.runtime != "sim":
        require_linux()
    if trial.existing is not None and (visit is None or visit.trial is not trial):
        raise UsageError(
            f"this trial loaded a {trial.protocol} that it did not start, which is contacted only when you name it: "
            "give its address to bench run --connect"
        )

    programs = [trial.params] if is_program(trial.protocol) else []

    def judge(record: RunRecord, cpus: Cpus | None = None) -> Result:
        record.figures |= {f"derived.{name}": value for name, value in timing_of(trial, family).derived(trial).items()}
        if family.leader is None and real_system(trial.protocol) is None:
            _note_random_targets(trial, record)
        if not programs and real_system(trial.protocol) is None:  # programs and real systems add their own
            record.warnings += warnings_for(Setup(trial, family))
        where: dict[str, Any] = {"workers": record.workers} if record.workers else {}
        where |= families.paths(trial.protocol)
        if not local.has(trial.protocol):
            where["code_version"] = collect([trial.protocol], programs=programs, binaries=binaries_of(trial)).version
        result = assess(trial, record, family, provenance(None if visit is None else visit.command) | where)
        if programs:
            from .runtime.maelstrom.figures import explained

            result = explained(result)
        keep_recording(record, result.violations)
        return msgspec.structs.replace(result, cpus=cpus)

    cpus = None
    if (real := real_system(trial.protocol)) is not None:
        from .systems.declared.wrapped import described
        from .systems.driver.launching import run_system
        from .systems.processes.machines import machines_of
        from .systems.tour.planning import on_several_machines

        if trial.runtime == "sim":
            raise _not_simulated(trial)
        if trial.trace:
            raise UsageError(f"{trial.protocol} is a real server, whose turns cannot be traced: leave out --spans")
        if trial.link == "ray":
            raise UsageError(f"{trial.protocol} is a real server, which makes no actor calls: leave --link out")
        if trial.machine_per_server and visit is not None:
            raise UsageError("--machine-per-server cannot place a server that already runs: leave it out")
        if trial.machine_per_server and trial.nodes > 1 and address is None and session is None:
            raise UsageError(too_few_machines(trial.nodes, 1))
        if visit is not None:
            trial, record = visit.run(
                lambda drawn, system: run_system(drawn, system, family, server_config, progress, history=history)
            )
            return collected(judge(record)), record
        check_own_system(trial)
        if address is None and session is None:
            record = run_system(trial, real, family, server_config, progress, None, history)
        else:
            with _session_with_cpus(trial, session, address, wait) as (used, cpus):
                trial = used.located(trial)
                server_config = prepare(trial)[1]
                machines = machines_of(used.pool, trial.distance)
                if machines is not None and machines.far:
                    trial = on_several_machines(trial, described(real), server_config)
                record = run_system(trial, real, family, server_config, progress, machines, history)
    elif trial.runtime == "sim":
        from .runtime.sim.run import simulate

        record = simulate(
            trial, family, server_config, client_config, hashing=hashing, audits=audits, progress=progress
        )
    elif session is not None:
        with _session_with_cpus(trial, session, address, wait) as (_, cpus):
            trial = session.located(trial)
            record = session.run(trial.as_single_run() if single else trial, progress, history=history)
        # A session stores floors only for TCP links. For another link, the caller must use floor_of.
        record.floor = session.known_floor() if floor and trial.link == "tcp" else None
    else:
        with _session_with_cpus(trial, None, address, wait) as (own, cpus):
            trial = own.located(trial)
            record = own.run(trial.as_single_run() if single else trial, progress, history=history)
            if floor:
                try:
                    record.floor = floor_of(own, trial, progress=progress)
                except HarnessError as error:  # the trial is complete, so its result must not be lost
                    print(f"warning: the floor could not be measured: {error}", file=sys.stderr)
    return collected(judge(record, cpus)), record
