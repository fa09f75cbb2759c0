"""Runs one trial, in the simulator, on Ray actors or against real servers, and judges the result.

A *trial* is one run of one subject with one seed, and the *subject* is what is under test. The executors of a sweep
call :func:`run_trial` for each trial, and single runs end here too. It has the subject validate and run the trial,
which yields a *record* of what happened. :func:`bench.assessment.assess.assess` turns the record into a *result*, with
metrics and a verdict.

The other functions give the layers above a cheaper way to check a trial, a replay, and access to a Ray cluster. A
*session* is a connection to Ray whose actors are reused from one live trial to the next.
"""

from __future__ import annotations  # noqa: TID251

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec

from .assessment.assess import all_verdicts, assess
from .assessment.bursts import with_burst
from .errors import UsageError
from .subject import Subject, subject_of
from .subject.means import Means, Prepared, Ran
from .support.bundle import families, local
from .support.bundle.contents import collect
from .support.platforms import require_linux
from .support.provenance import provenance
from .trial import Result, Trial
from .trial.burst import burst_after, burst_requests
from .trial.collecting import collected
from .trial.ending import ended_at
from .trial.messages import keep_recording
from .trial.record import RunRecord
from .trial.sample import current_listener, listening
from .trial.timing import timing_of

if TYPE_CHECKING:
    from .checkers.verdict import Verdict
    from .runtime.measure.station import Found
    from .runtime.ray.driver.session import RaySession
    from .subject.existing import Visit


def prepare(trial: Trial) -> Prepared:
    """Validate a trial, and return its protocol with the configurations of its servers and its clients.

    The protocol is mutated if the trial names a mutant. The configurations include the derived timeouts.

    Raises:
        UsageError: the trial is invalid. Nothing has been started or written.
    """
    return subject_of(trial.protocol, trial.mutant).prepare(trial)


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

    Callers that only ask whether a trial has a violation, such as a search over many seeds, use this to save time.

    Raises:
        UsageError: the trial is invalid, or its subject cannot be simulated.
    """
    from .runtime.sim.run import simulate

    subject = subject_of(trial.protocol, trial.mutant)
    prepared = subject.prepare(trial)
    subject.require_simulator("use --runtime ray")
    record = simulate(trial, *prepared, hashing=False, audits=audits)
    return all_verdicts(trial, record, prepared.family), record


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

    If the trial has a burst, that runs afterwards on fresh servers. The record is that of the light load, unless only
    the burst had a violation.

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
        floor: (ray) compare the result with the floor, which is what one host achieves without a protocol. Without it,
            no result is marked as bounded by the harness.
        single: (ray) record messages and keep long logs, as ``bench run`` does, unless the trial sets its own limits.

    Raises:
        UsageError: the trial is invalid.
        HarnessError: the harness failed.
    """
    subject = subject_of(trial.protocol, trial.mutant)
    prepared = subject.prepare(trial)
    if trial.runtime != "sim":
        require_linux()
    if trial.connect is not None and (visit is None or visit.trial is not trial):
        raise UsageError(
            f"this trial loaded a {trial.protocol} that it did not start, which is contacted only when you name it: "
            "give its address to bench run --connect"
        )
    means = Means(
        address=address,
        progress=progress,
        session=session,
        history=history,
        hashing=hashing,
        audits=audits,
        visit=visit,
        wait=wait,
        floor=floor,
        single=single,
    )
    with means.own:
        ran = subject.run(trial, prepared, means)
        result, record = _judged(subject, ran, None if visit is None else visit.command), ran.record
        if trial.burst is not None and result.operations.ok and not record.cut_short:
            result, record = _with_burst(subject, trial, result, record, means)
    return collected(result), record


def _with_burst(
    subject: Subject, trial: Trial, light: Result, record: RunRecord, means: Means
) -> tuple[Result, RunRecord]:
    """Run the burst of a trial whose light load has this result and record."""
    burst = burst_after(trial, light.served_s.p50 or 0.0)
    say = means.progress
    means = replace(
        means,
        progress=say and (lambda text: say(f"burst: {text}")),
        history=None,
        single=False,  # recording messages would lower the throughput
        requests=burst_requests(burst.workload),
    )
    listener = current_listener()
    with listening(listener and (lambda sample: listener(msgspec.structs.replace(sample, burst=True)))):
        ran = subject.run(burst, subject.prepare(burst), means)
    result = with_burst(light, _judged(subject, ran, None))
    return result, record if result.burst is not None else ran.record


def replay_trial(trial: Trial, *, hashing: bool = True, audits: bool = True) -> tuple[Result, RunRecord]:
    """Simulate a stored trial again, to recover the history or the trace that a report needs.

    A folder may come from someone else, so this never starts a program or a server, whatever the stored trial says.

    Raises:
        UsageError: the trial is live, or its protocol is not installed or loaded.
    """
    if trial.runtime != "sim":
        raise UsageError("only simulated trials are replayed, and this one is live")
    if not subject_of(trial.protocol).simulated:
        raise UsageError(f"the protocol {trial.protocol} is not installed")
    return run_trial(trial, hashing=hashing, audits=audits)


def _judged(subject: Subject, ran: Ran, command: Sequence[str] | None) -> Result:
    """Judge a trial that has run. ``command`` is stored in place of this process's command line, if it is given."""
    trial, record, family = ended_at(ran.trial, ran.record.early_end), ran.record, subject.family
    record.figures |= {f"derived.{name}": value for name, value in timing_of(trial, family).derived(trial).items()}
    subject.annotate(trial, record)
    where: dict[str, Any] = {"workers": record.workers} if record.workers else {}
    where |= families.paths(subject.name)
    if not local.has(subject.name):
        bundle = collect([subject.name], programs=subject.programs(trial), binaries=subject.binaries(trial))
        where["code_version"] = bundle.version
    result = subject.explained(assess(trial, record, family, provenance(command) | where))
    keep_recording(record, result.violations)
    return msgspec.structs.replace(result, cpus=ran.cpus)
