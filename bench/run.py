"""Runs one trial in its world and judges it."""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec

from protocols.family import Family

from .bundle import families, local
from .bundle.contents import collect
from .errors import HarnessError, UsageError
from .faults.lying import check_lie
from .faults.notation import check_runtime, exact_duration, format_fault, validate_target
from .faults.spec import Action, AnyFault, Membership
from .faults.targets import aims_at_a_role, zones_of
from .platforms import require_linux
from .plugins import protocol_names
from .provenance import provenance
from .runtime.conventions import check_family, is_users
from .runtime.ignored import Setup, warnings_for
from .stats.assess import all_verdicts, assess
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
from .waiting import too_few_machines

if TYPE_CHECKING:
    from .checkers.verdict import Verdict
    from .runtime.measure.station import Found
    from .runtime.ray.driver.session import RaySession
    from .systems.existing.visit import Visit
    from .systems.interface import System


def prepare(trial: Trial) -> tuple[Family, Any, Any]:
    """The protocol (mutated if the trial says so) and its validated parameters, derived timeouts included.

    Raises:
        UsageError: the trial cannot be; nothing has been started or written.
    """
    trial.validate()
    family = load_family(trial.protocol, trial.mutant)
    if trial.protocol in protocol_names() and (is_users(family) or trial.protocol in families.FILES):
        check_family(family, decoding=trial.runtime != "sim" or trial.codec)
    server_config, client_config = build_configs(family, timing_of(trial, family).params, trial.nodes)
    check_leader_region(trial, family)
    if trial.link == "packets" and real_system(trial.protocol) is None:
        raise UsageError(f"link 'packets' is for real systems, and {trial.protocol} is a protocol: use tcp or ray")
    if is_program(trial.protocol):
        from .runtime.maelstrom import refusals

        refusals.check(trial)
    for fault in trial.faults:
        check_lie(fault, family, trial.runtime)
        if isinstance(fault, Action):
            if real_system(trial.protocol) is None:
                raise UsageError(f"fault '{format_fault(fault)}': only real systems have actions, not {family.name}")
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

    ``remedy`` says what to do about one that comes after the load.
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
    """The adapter of a real system; None if that is the name of a protocol."""
    if name in protocol_names():  # without importing the adapters of all systems
        return None
    from .systems.registry import system_named, system_names

    return system_named(name) if name in system_names() else None


def open_session(
    address: str | None = None,
    besides: Collection[str] = (),
    *,
    wait: float | None = None,
    name: str = "session",
    embedded: bool = False,
) -> RaySession:
    """A context manager that keeps node actors between live trials; pass it to :func:`run_trial`.

    Args:
        address: of a running cluster; None starts an embedded local one.
        besides: Ray nodes of that cluster that are not to be used.
        wait: seconds to wait for the cluster's CPUs before processes share cores.
        name: begins the names of its actors and placement groups.
        embedded: the address is that of the embedded Ray of another session.
    """
    from .runtime.ray.driver.session import RaySession

    return RaySession(address, besides=besides, wait_s=wait, name=name, embedded=embedded)


@contextmanager
def _reserved(
    trial: Trial, session: RaySession | None, address: str | None, wait: float | None
) -> Iterator[tuple[RaySession, Cpus]]:
    """The session, or one for this trial alone, while it holds the trial's CPUs."""
    name = f"{trial.protocol}-seed{trial.seed}"
    opened = nullcontext(session) if session else open_session(address, wait=wait, name=name)
    with opened as used, used.holding(used.demand(trial)) as cpus:
        yield used, cpus


def find_cluster(address: str) -> str:
    """The address itself, or what ``auto`` means, once a cluster answers there and lets this process in.

    Raises:
        UsageError: none does, within seconds; Ray itself would try for much longer.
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
    """Whether the Ray of a session is still there: without it, every further trial would fail."""
    return session.cluster.alive()


def floor_of(
    session: RaySession, trial: Trial, *, anew: bool = False, progress: Callable[[str], None] | None = None
) -> Floor:
    """What one host of the session's cluster does without a protocol. It serves trials with any number of clients.

    It is measured once per day, in about 2 s; for links by actor calls once per session, in 2 s more.

    Args:
        session: where the trial runs.
        trial: of which link.
        anew: measure it unless this session has.
        progress: told if it has to be measured.
    """
    from .runtime.ray.driver.floor import with_ray_null

    floor = session.floor(anew=anew, progress=progress)
    return with_ray_null(session, floor) if trial.link == "ray" else floor


def measure_cluster(address: str, length_s: float) -> dict[str, Found]:
    """What every machine of a running cluster finds of the network, of stalls and of its disk, by its name.

    Raises:
        HarnessError: a machine does not answer.
        UsageError: no cluster answers at the address.
    """
    from .runtime.ray.driver.surveying import survey

    return survey(find_cluster(address), length_s)


def run_checks(trial: Trial, *, audits: bool = True) -> tuple[list[Verdict], RunRecord]:
    """Simulate a trial for its verdicts alone: without a trace hash, and without the metrics and the harm of a result.

    Raises:
        UsageError: the trial is invalid, or is one of a real server.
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
    """Say which server a scheduled fault hit in place of the leader or follower that the protocol does not name."""
    scheduled = {format_fault(each) for each in trial.faults if aims_at_a_role(each)}
    for place, fault in enumerate(record.faults):
        if fault.detail in scheduled and (hit := [node for _, node in fault.roles] or list(fault.targets)):
            note = (
                f"{trial.protocol} names no leader (Family.leader), so '{fault.detail}' hit "
                f"{', '.join(hit)}, chosen at random"
            )
            record.faults[place] = msgspec.structs.replace(fault, note="; ".join(filter(None, (fault.note, note))))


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
    """Run a trial and judge it.

    Args:
        trial: what to run.
        address: (ray) of a running cluster; None starts an embedded local one; real servers then need none.
        progress: called with a few words whenever the run enters another phase.
        session: (ray) keeps actors between trials; None makes one for this trial.
        history: (ray) what clients see is streamed to this path + ``.unfinished`` while the trial runs.
        hashing: (sim) compute the trace hash. Without it a trial is a little faster, and its result has none.
        audits: (sim) make the protocol's audits. They change no figure, and can double the time that a trial takes.
        visit: the permission to contact a server that the user runs; a trial of one is refused without it.
        wait: (ray) seconds to wait for the cluster's CPUs, as ``--wait``; a session has its own limit.
        floor: (ray) compare the result with the floor. Without it, no result is marked as bounded by the harness.
        single: (ray) record messages and keep long logs, as ``bench run`` does, unless the trial says how much.

    Raises:
        UsageError: the trial cannot be.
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
        if not programs and real_system(trial.protocol) is None:  # the others know more when they run
            record.warnings += warnings_for(Setup(trial, family))
        where: dict[str, Any] = {"workers": record.workers} if record.workers else {}
        where |= families.paths(trial.protocol)
        if not local.has(trial.protocol):
            where["code_version"] = collect([trial.protocol], programs=programs).version
        result = assess(trial, record, family, provenance(None if visit is None else visit.command) | where)
        if programs:
            from .runtime.maelstrom.figures import explained

            result = explained(result)
        keep_recording(record, result.violations)
        return msgspec.structs.replace(result, cpus=cpus)

    cpus = None
    if (real := real_system(trial.protocol)) is not None:
        from .systems.driver.run import run_system
        from .systems.processes.machines import machines_of

        if trial.runtime == "sim":
            raise _not_simulated(trial)
        if trial.trace:
            raise UsageError(f"{trial.protocol} is a real server, whose turns cannot be traced: leave out --spans")
        if trial.link == "ray":
            raise UsageError(f"{trial.protocol} is a real server, which makes no actor calls: use link tcp or packets")
        if trial.machine_per_server and visit is not None:
            raise UsageError("--machine-per-server cannot place a server that already runs: leave it out")
        if trial.machine_per_server and trial.nodes > 1 and address is None and session is None:
            raise UsageError(too_few_machines(trial.nodes, 1))
        if visit is not None:
            trial, record = visit.run(
                lambda drawn, system: run_system(drawn, system, family, server_config, progress, history=history)
            )
            return collected(judge(record)), record
        if address is None and session is None:
            record = run_system(trial, real, family, server_config, progress, None, history)
        else:
            with _reserved(trial, session, address, wait) as (used, cpus):
                trial = used.located(trial)
                server_config = prepare(trial)[1]
                machines = machines_of(used.pool, trial.distance)
                record = run_system(trial, real, family, server_config, progress, machines, history)
    elif trial.runtime == "sim":
        from .runtime.sim.run import simulate

        record = simulate(trial, family, server_config, client_config, hashing=hashing, audits=audits)
    elif session is not None:
        with _reserved(trial, session, address, wait) as (_, cpus):
            trial = session.located(trial)
            record = session.run(trial.as_single_run() if single else trial, progress, history=history)
        # a session's floors know TCP links only: who wants one for another link asks floor_of
        record.floor = session.known_floor() if floor and trial.link == "tcp" else None
    else:
        with _reserved(trial, None, address, wait) as (own, cpus):
            trial = own.located(trial)
            record = own.run(trial.as_single_run() if single else trial, progress, history=history)
            if floor:
                try:
                    record.floor = floor_of(own, trial, progress=progress)
                except HarnessError as error:  # the trial is complete, and a diagnostic must not cost its result
                    print(f"warning: the floor could not be measured: {error}", file=sys.stderr)
    return collected(judge(record, cpus)), record
