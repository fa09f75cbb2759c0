"""Turns the record of a run into a result: computes its metrics, runs its checks, and decides whether it is void.

:func:`bench.run.run_trial` calls :func:`assess` after every trial, whatever its subject and runtime. The *record* is
raw and large: the clients' history, the faults, and what the nodes reported. The *result* is what a sweep stores as a
row. The formulas are in :mod:`bench.metrics` and the checks in :mod:`bench.checkers`; this module combines them.

- A *model* is a property that a checker tests, such as linearizability. The models that the subject *promises* decide
  the trial's *verdict*: valid, invalid or unknown. Models that are only *measured* are reported and decide nothing.
- *Harm* is what users lost, such as acknowledged writes, whether or not that breaks a promise.
- A trial is *void* if it did not test what was asked, for example because a fault did not fire.
- The *repair* is the moment at which the harness heals the faults. The system gets no credit for recovering after it.
- The *floor* is what one host achieves with the *null protocol*, whose server only replies.
"""

import math
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import Any

import msgspec
import numpy as np

from protocols.family import Family

from ..checkers.verdict import Verdict, Word, inapplicable, merge, not_applicable
from ..faults.spec import SLOWING
from ..history import NEVER, OK, History
from ..history.clocks import power_lost
from ..metrics import detection, outage, recovery, sustained, tradeoffs, troubles
from ..metrics.blocks import blocks
from ..metrics.commits import aborted_orders
from ..metrics.costs import server_bytes, server_messages
from ..metrics.fault_end import until_fault_end
from ..metrics.fault_phases import fault_phases
from ..metrics.histograms import histograms
from ..metrics.latency import latencies
from ..metrics.longest_outage import longest_outage, longest_part
from ..metrics.overload import overloaded, swamped_by_clients
from ..metrics.periods import Period
from ..metrics.ramps import fell_behind
from ..metrics.requests import Requests, from_the_load, requests_of
from ..metrics.series import period_of
from ..metrics.servers import falling_behind, server_use
from ..metrics.slices import slices
from ..metrics.small import small_rows
from ..metrics.stages import stages
from ..metrics.throughput import backlog_growth, throughput
from ..metrics.timeline import timeline
from ..metrics.utilization import LOCK, utilization
from ..metrics.waits import client_outages, is_contended, key_outage, unless_contended
from ..network.delivered import delay_warnings
from ..network.replay import Replays
from ..runtime import opinions
from ..stats.steady import steady_from
from ..trial import ClockReport, Floor, Latency, LeaderChange, Messages, Operations, Recovery, Result, Trial
from ..trial.burst import of_throughput
from ..trial.claims import allowed_because, excused, promised, stated, withdrawn
from ..trial.clockbound import skew_figures
from ..trial.happened import happened_in
from ..trial.harness import Link
from ..trial.in_flight import in_flight
from ..trial.leader_region import leader_changes, misplaced_leader
from ..trial.promises import LIVENESS
from ..trial.record import RunRecord, acknowledged, events_of
from ..trial.regions import client_regions
from ..trial.remedies import too_short_text
from ..trial.repairs import stalling
from ..trial.result import METRICS_VERSION
from ..units import nanoseconds, seconds
from ..workload.loads import beyond, figures, kind_of, writes_of
from . import machine
from .bias import project
from .judgement import harm_of, timed, verdicts_of
from .late_timers import with_late_timers
from .tour_steps import with_step
from .void import Void, not_preloaded, vacuous, why_void

Check = Callable[[History, float], Verdict]

HARNESS_BOUND = 0.9
"""A trial that reaches this share of the null protocol's message rate is limited by the harness."""
NULL_MESSAGES = 2
"""Messages per operation of the null protocol: a request and its reply."""


def assess(
    trial: Trial,
    record: RunRecord,
    family: Family,
    provenance: dict[str, Any],
    *,
    checks: Sequence[Check] | None = None,
) -> Result:
    """Compute the metrics and the verdict of one run.

    Args:
        trial: what was run.
        record: what the runtime recorded.
        family: the subject's declaration, which says what it promises.
        provenance: the code, machine and command that ran the trial, from :func:`bench.support.provenance.provenance`.
        checks: functions that take a history and a time budget in seconds. The default is the checks of the models that
            the protocol promises.

    Raises:
        Exception: whatever a check raises. A broken check is a failure of the harness, never a verdict.
    """
    with_preload, record = record, from_the_load(trial, record)  # preloading is checked, but not measured
    requests = requests_of(trial, record)
    history, warmup, end = record.history, requests.start, requests.end
    faults = tuple(sorted(record.faults, key=lambda fault: fault.start))
    counted, rate = requests.operations(), throughput(requests)
    small = small_rows(trial, family, requests.history)
    times = latencies(requests, small)
    connected = requests.history.take(~requests.connecting)
    # An election does not count as a recovery if it happened only after the harness healed the faults.
    seen_until = requests.repair if requests.repaired.any() else NEVER
    marks = [mark for mark in record.marks if mark.at < seen_until]
    leaders = [(at, node) for at, node in record.leaders if at < seen_until]
    servers, done = server_use(trial, record, family, requests), acknowledged(history, record.load_end)
    metrics = tradeoffs.measure(trial, record, family, requests, servers.get("")) | fell_behind(trial, record, requests)
    gap = _unavailability(trial, record, requests)
    raw_verdicts, hindrance = all_verdicts(trial, with_preload, family, checks), machine.hindrance(trial, record)
    verdicts, stalled = machine.excuse(raw_verdicts, hindrance.text), stalling(trial, record.waiting_bytes)
    extra_models = beyond(trial.workload, family, promised(trial, family))
    measured = {
        model: machine.excuse(judged(with_preload, model, trial.check_budget_s), hindrance.text or stalled)
        for model in dict.fromkeys((*trial.measure, *extra_models))
    }
    void: Void | None
    if excused_reason := machine.why_void(raw_verdicts, hindrance.text):
        void = Void(excused_reason, hindrance.cause)
    elif misplaced := misplaced_leader(trial, record.leaders):
        void = Void(misplaced)
    elif unwritten := not_preloaded(trial, with_preload):
        void = Void(unwritten)
    else:
        void = why_void(trial, record, family, counted, gap, metrics.get("refused_requests", 0))
    if trial.workload.script and trial.workload.kind == "lock":
        gap = None  # the time between a few scripted holds is their work, not an outage
    write_outage, read_outage = (None, None) if gap is None else client_outages(requests, gap.periods)
    busiest = utilization(record, warmup, end)
    contended = is_contended(requests, busiest.get(LOCK), holds=kind_of(trial.workload, family).turn_trips > 0)
    unproven = vacuous(with_preload.history, family, trial.workload) or record.unproven or None
    if stalled and any(each.reason == stalled for each in verdicts):
        unproven = unproven or stalled
    overall = _overall_verdict(verdicts, unproven=void is not None or not counted.ok or unproven is not None)
    happened = happened_in(trial, record, family)
    unaided = _without_repaired_reads(with_preload, requests)
    harm = harm_of(trial, family, unaided.history, lambda: events_of(record), happened, record.discarded)
    harm = machine.without_unarrived(harm, bool(excused_reason or stalled), by_name(verdicts))
    failovers = recovery.outages(
        marks, faults, leaders, family.recovery, history, record.lives, seen_until, trial.nodes
    )
    named = _named_metrics([*verdicts, *(each for some in measured.values() for each in some)], record)
    of_workload = figures(history, kind_of(trial.workload, family))
    metrics = aborted_orders(of_workload) | metrics
    result = Result(
        metrics_version=METRICS_VERSION,
        protocol=trial.protocol,
        runtime=trial.runtime,
        nodes=trial.nodes,
        seed=trial.seed,
        duration_s=seconds(end),
        params=trial.params,
        mutant=trial.mutant,
        operations=counted,
        throughput_ops_s=rate,
        backlog_growth=backlog_growth(requests),
        connecting=requests.connected(),
        latency_s=times.response,
        served_s=times.served,
        latency_by_kind=times.response_by_kind,
        served_by_kind=times.served_by_kind,
        service_s=times.service,
        queue_s=times.queue,
        unavailable_s=gap.unavailable if gap is not None else None,
        unavailable_range_s=(gap.least, gap.most) if gap is not None else None,
        unavailable_resolution_s=gap.resolution if gap is not None else None,
        unavailable_censored=gap is not None and gap.censored,
        write_outage=unless_contended(write_outage, contended),
        read_outage=unless_contended(read_outage, contended),
        key_outage=None if gap is None else key_outage(requests, gap.periods),
        overloaded=requests.overloaded,
        recovery_s=failovers[0][1] if failovers else Recovery(),
        unavailable_parts_s=recovery.parts_of(gap, failovers),
        sustained=sustained.evidence(trial, record, requests, gap),
        stages=stages(trial, requests),
        recoveries=recovery.recoveries(
            marks, faults, leaders, family.recovery, connected, warmup, end, record.lives, seen_until, trial.nodes
        ),
        steady_s=_steady_since_s(connected, min([end, *(fault.start for fault in faults)])),
        messages=Messages(
            server=record.messages_server,
            client=record.messages_client,
            dropped=record.messages_dropped,
            overflowed=record.messages_overflowed,
        ),
        messages_per_operation=server_messages(trial, record.links, done),
        bytes_per_operation=server_bytes(record.figures | metrics, done),
        trial="void" if void else "complete",
        void_reason=void.reason if void else None,
        void_cause=void.cause if void else "",
        hindrance=hindrance.text if excused_reason else "",
        unproven="" if void else unproven or "",
        verdict=overall,
        checks=by_name(verdicts),
        examined={each.name: each.examined for each in verdicts if each.examined},
        not_applicable=not_applicable(verdicts) | withdrawn(trial, family, happened),
        violations=tuple(with_step(each, trial, record) for each in verdicts if each.verdict == "invalid"),
        harm=harm,
        harm_reason="" if overall == "invalid" else allowed_because(trial, family, harm, happened),
        happened=happened,
        trace_hash=record.trace_hash,
        events=record.events,
        leader_changes=leader_changes(trial, [(at, node) for at, node in leaders if at <= end]),
        unelected_leader=record.unelected_leader,
        leader_hit=recovery.leader_hit(faults, record.leaders),
        detection=detection.quality(record, trial.nodes, warmup, end) if family.opinions is not None else None,
        coverage=dict(sorted(Counter(mark.name for mark in record.marks).items())),
        measured={model: _measured_verdict(some) for model, some in measured.items()},
        figures=_staleness_of_the_load(named, trial, unaided) | skew_figures(trial, record, family) | of_workload,
        metrics=metrics,
        stated=stated(trial, family),
        warnings=(*_warnings(trial, record, family), *_why_unserved(trial, family, counted, overall)),
        faults=faults,
        costs=record.costs,
        links=record.links,
        utilization=busiest,
        projection=project(record.costs, trial.speeds) if trial.runtime == "ray" else None,
        bias=record.bias,
        clock=_clock_report(record),
        timeline=timeline(requests.history, end, 0.0 if gap is None else gap.unavailable),
        histograms=histograms(requests, client_regions(trial)),
        slices=slices(requests, client_regions(trial), small, record.setbacks, phased=trial.nemesis is None),
        servers=servers,
        behind=falling_behind(record, requests),
        blocks=blocks(requests, small),
        failures=troubles.failures(requests, record.failures),
        slowest=troubles.slowest(requests),
        leaders=tuple(LeaderChange(at_s=seconds(at), node=node) for at, node in record.leaders),
        member_hosts={each["nodes"]: each["machine"] for each in record.workers if {"system", "machine"} <= set(each)},
        server_versions=tuple(sorted({each["system"].strip() for each in record.workers if "system" in each})),
        server_links=record.server_links,
        link_delays=record.link_delays,
        untried=record.untried,
        took_s=record.took_s,
        spec=trial,
        provenance=provenance,
    )
    outages, metrics = _outages(result, gap), metrics | until_fault_end(result, gap)
    phases = fault_phases(requests, outages) if trial.nemesis is None else None
    result = msgspec.structs.replace(
        result, fault_phases=phases, metrics=metrics, bias=with_late_timers(record, outages)
    )
    return result if record.floor is None else with_floor(result, record.floor)


def _unavailability(trial: Trial, record: RunRecord, requests: Requests) -> outage.Unavailability | None:
    """Return the outages of all requests. A replayed trace ends with the load, as a fault does."""
    later = [fault.start for fault in record.faults if fault.start >= requests.end]
    until = requests.end if Replays(trial.network, trial.seed) else min(later, default=NEVER)
    if trial.runtime == "sim":
        return outage.unavailability(requests, undisturbed_until=until)
    edges = [at for each in requests.failures if each.kind not in SLOWING for at in period_of(each, NEVER)]
    causes = [*edges, *(at for at, _ in record.leaders), *(at for at, _, _ in record.lives)]
    return outage.unavailability(requests, undisturbed_until=until, causes=[at for at in causes if at >= 0])


def _outages(result: Result, gap: outage.Unavailability | None) -> list[Period]:
    """Return the outages that a recovery includes: the longest, and those that began before the faults were over."""
    if gap is None:
        return []
    over = max((period_of(each, NEVER)[1] for each in result.faults), default=0)
    found = [each for each in gap.periods if each[0] <= over or each == gap.period]
    if (part := longest_part(result)) is not None:
        found.append((nanoseconds(part.at_s), nanoseconds(part.at_s + part.length_s)))
    return [(gap.period[0], NEVER)] if longest_outage(result)[1] else found


def _without_repaired_reads(record: RunRecord, requests: Requests) -> RunRecord:
    """Return the record without the reads that only the harness's repair answered. They are unserved, not stale."""
    if not requests.repaired.any() or record.history.details is not None:
        return record
    preloaded = np.ones(len(record.history) - len(requests.history), np.bool_)
    return replace(record, history=record.history.take(np.append(preloaded, requests.writes | ~requests.repaired)))


def _warnings(trial: Trial, record: RunRecord, family: Family) -> tuple[str, ...]:
    shed = [in_flight(trial, family).warning] if record.shed else []
    return (*record.warnings, *shed, *delay_warnings(record.link_delays), *machine.slower_disks(trial, record.costs))


def _why_unserved(trial: Trial, family: Family, counted: Operations, verdict: Word) -> list[str]:
    """Name the timeouts that are too short, if most requests went unserved. The reason of a violation has them too."""
    if verdict == "invalid" or counted.ok >= counted.fail + counted.info:
        return []
    return [f"most requests were not served, and {found}" for found in [too_short_text(trial, family)] if found]


def _steady_since_s(history: History, until: int) -> float | None:
    """Return the second from which response times were steady. ``until`` is the first fault or the load's end."""
    found = steady_from(history, until)
    if found is None:
        return None
    return 0.0 if found <= history.intended.min() else seconds(found)


def failed(trial: Trial, error: str, provenance: dict[str, Any], took_s: float = 0.0) -> Result:
    """Return the result of a trial that the harness could not finish: the error, no metrics, verdict ``unknown``."""
    return Result(
        metrics_version=METRICS_VERSION,
        protocol=trial.protocol,
        runtime=trial.runtime,
        nodes=trial.nodes,
        seed=trial.seed,
        duration_s=seconds(trial.duration),
        params=trial.params,
        mutant=trial.mutant,
        operations=Operations(),
        throughput_ops_s=0.0,
        latency_s=Latency(),
        unavailable_s=None,
        recovery_s=Recovery(),
        messages=Messages(),
        messages_per_operation=None,
        trial="void",
        void_reason="the harness failed",
        verdict="unknown",
        checks={},
        took_s=took_s,
        error=error,
        spec=trial,
        provenance=provenance,
    )


def _clock_report(record: RunRecord) -> ClockReport | None:
    """Return the report on the hosts' clocks, with how much their uncertainty weakens the checks."""
    if record.clock is None:
        return None
    lost = power_lost(record.history)
    return msgspec.structs.replace(record.clock, detection_power_lost=lost.pairs, neighbours_lost=lost.neighbours)


# --- verdicts -------------------------------------------------------------------------------------------------------


def all_verdicts(
    trial: Trial, record: RunRecord, family: Family, checks: Sequence[Check] | None = None
) -> list[Verdict]:
    """Return the verdicts of the promised models (or of ``checks``, if given) and those of the runtime."""
    of_runtime = [_unless_overloaded(each, trial, record) for each in excused(trial, family, record)]
    verdicts = [*_run_checks(trial, record, family, checks), *of_runtime, *opinions.judge(trial, record, family)]
    return machine.excuse(verdicts, stalling(trial, record.waiting_bytes))


def _unless_overloaded(verdict: Verdict, trial: Trial, record: RunRecord) -> Verdict:
    """Change a liveness violation to ``unknown`` if the system was overloaded, since a backlog explains the delay."""
    if verdict.name not in LIVENESS or verdict.verdict != "invalid":
        return verdict
    if trial.liveness <= 1:
        return inapplicable(verdict.name, "the trial has no liveness phase")
    if overloaded(trial, record):
        reason = "the system was overloaded, and had not worked off its backlog in time; lower --rate"
    elif swamped_by_clients(trial, record):
        reason = "the system was overloaded when all clients sent at once, and had not recovered; lower --clients"
    else:
        return verdict
    return msgspec.structs.replace(verdict, verdict="unknown", reason=reason)


def _run_checks(trial: Trial, record: RunRecord, family: Family, checks: Sequence[Check] | None) -> list[Verdict]:
    if checks is not None:
        return [
            verdict for check in checks for verdict in timed(_bind_check(check, record.history, trial.check_budget_s))
        ]
    models = () if record.cut_short else promised(trial, family, happened_in(trial, record, family))
    return [verdict for model in models for verdict in judged(record, model, trial.check_budget_s)]


def _bind_check(check: Check, history: History, budget_s: float) -> Callable[[], list[Verdict]]:
    return lambda: [check(history, budget_s)]


def judged(record: RunRecord, model: str, budget_s: float) -> list[Verdict]:
    """Check a run against one model, which examines either the clients' history or the nodes' events."""
    return verdicts_of(record.history, lambda: events_of(record), model, budget_s)


def _measured_verdict(verdicts: Iterable[Verdict]) -> Word:
    """Return whether a model holds that is measured but not promised. It is unknown if nothing was examined."""
    return merge(each.verdict if each.applies else "unknown" for each in verdicts)


def _named_metrics(verdicts: Iterable[Verdict], record: RunRecord) -> dict[str, float]:
    """Return the metrics that the checks computed, each named ``check.metric``, together with those of the record."""
    named = {f"{each.name}.{name}": value for each in verdicts for name, value in each.figures.items()}
    return dict(sorted({**named, **record.figures}.items()))


def _staleness_of_the_load(named: dict[str, float], trial: Trial, record: RunRecord) -> dict[str, float]:
    """Return ``named`` with the staleness metrics recomputed from the reads of the load alone.

    The verdict covers the final reads too, but they would dilute the share of stale reads and its percentiles. So would
    the spread half of a half-hot load.
    """
    model, history, hot_keys = "bounded-staleness", record.history, trial.workload.hot_keys
    if f"{model}.reads" not in named or (history.invoked < trial.duration).all():
        return named
    history = history.take(history.key < hot_keys) if hot_keys else history
    early = history.invoked < trial.duration
    last = history.completed[early & (history.outcome == OK)].max(initial=0)
    seen = writes_of(history) & (history.invoked <= last)  # by a read that was open when the load ended
    again = verdicts_of(history.take(early | seen), lambda: events_of(record), model, trial.check_budget_s)
    others = {name: value for name, value in named.items() if not name.startswith(f"{model}.")}
    return dict(sorted((others | _named_metrics(again, record)).items()))


def by_name(verdicts: Iterable[Verdict]) -> dict[str, str]:
    """Map each check that applied to its verdict. Verdicts that have the same name are merged."""
    words: dict[str, str] = {}
    for verdict in verdicts:
        if verdict.applies:
            words[verdict.name] = merge([words.get(verdict.name, "valid"), verdict.verdict])
    return words


def _overall_verdict(verdicts: Iterable[Verdict], *, unproven: bool) -> Word:
    """Merge the verdicts. An ``unproven`` trial (void, or one that could not fail) is at best ``unknown``."""
    merged = merge(verdict.verdict for verdict in verdicts)
    return "unknown" if unproven and merged == "valid" else merged


def harness_bound(
    throughput: float,
    per_operation: float | None,
    floor: Floor | None,
    link: Link = "tcp",
    clients: int | None = None,
) -> bool:
    """Return whether a closed loop reached 90% of the message rate that the null protocol has on one host.

    The two are compared with one generator, the same kind of link and the same number of clients. A trial that waits
    for a network stays far below that rate.

    Args:
        throughput: acknowledged operations/s.
        per_operation: messages per acknowledged operation; None without any operation.
        floor: the floor of the trial's hosts.
        link: the kind of link that carried the trial's messages.
        clients: the trial's number of clients. None means the number with which the floor was measured.
    """
    null = 0.0 if floor is None else floor.null_over(link, clients)
    if per_operation is None or null <= 0:
        return False
    return throughput * per_operation >= HARNESS_BOUND * null


def with_floor(result: Result, floor: Floor) -> Result:
    """Attach the floor to a result, and mark the result if the harness limited it.

    The null protocol has one server and one generator, so it is compared with single processes, never with their sum.
    The harness bounds a trial whose busiest process handled 90% of the null protocol's peak rate of messages. It also
    bounds a closed loop that completed 90% as many operations per generator as the null protocol with as many loops.
    """
    phase, peak = of_throughput(result), floor.null_peak(result.spec.link)
    trial, bias = phase.spec, phase.bias
    bound = bias is not None and 0 < HARNESS_BOUND * peak <= bias.busiest_messages_s
    if trial.workload.closed and not bound:
        generators = trial.generators or 1
        loops = math.ceil(trial.workload.clients / generators) * trial.workload.threads
        bound = harness_bound(result.throughput_ops_s / generators, NULL_MESSAGES, floor, trial.link, loops)
    return msgspec.structs.replace(result, floor=floor, harness_bound=bound)
