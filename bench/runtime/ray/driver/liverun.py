"""Drives one live trial, from booting its nodes to collecting its record."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from itertools import repeat
from operator import itemgetter
from typing import Any

import msgspec

from protocols.family import Family
from protocols.node import TransferLeadership

from ....checkers.verdict import Verdict
from ....errors import HarnessError
from ....faults import spec
from ....faults.excluding import admitted
from ....faults.load import injected, with_load_changes
from ....faults.nemesis import generate
from ....faults.spec import Partition
from ....faults.targets import HOST, largest_minority, zones_of
from ....history import History, spans
from ....history.emitted import Emitted
from ....network.delivered import link_delays
from ....network.replay import Replays
from ....trial import ALONE_UP_TO, Trial
from ....trial.harness import GENERATOR_BUSY, GENERATOR_LATE
from ....trial.leader_region import place_leader
from ....trial.record import Mark, RunRecord, spans_of
from ....trial.timing import timing_of
from ....workload.final import Order, Seen
from ....workload.loads import kind_of
from ...leadership import ready_mark
from ...opinions import agreed
from ...phases import (
    PROBES,
    awaited,
    end_quietly,
    handler_verdict,
    last_rest,
    liveness,
    liveness_verdict,
    retries_rest,
    settling,
)
from ...preloading import preload
from ..machine.hostclock import monotonic_ns
from ..orders import HostReport, LoadReport, MarkNote, NodeReport
from ..workers.calls import answered, answers
from .faults import Injector
from .fetching import Fetcher, NodeNotes
from .following import saved_history
from .measured import acknowledged, bias_of, node_costs, quantile, spent_since
from .messages import read_batches, recording
from .pool import CREATE_S
from .recorders import report as clock_report
from .supervisor import ANSWER_S, Supervisor
from .watch import Watch

LEAD_NS = 15_000_000
"""The delay between ordering the load and its start, if all hosts are close to the driver."""
TRACE_LEAD_NS = 200_000_000
"""The same delay for a trial that replays a network trace, whose start all hosts must learn first."""
MOST_SPARES = 6
"""A trial with up to ten processes starts at most this many spares for restarts. Each takes about 60 MB."""
PROBE_MARGIN_S = 5.0
POLL_NS = 5_000_000
"""The interval between checks whether all generators have answered."""
RESCUE_S = 5.0
"""Seconds that the generator on another machine may take for each piece of the history of a trial that failed."""

Progress = Callable[[str], None]

_decode = msgspec.msgpack.decode


class LiveRun:
    """One live trial. It waits for a leader, runs the load with faults, checks liveness, and collects the record."""

    def __init__(
        self,
        trial: Trial,
        family: Family,
        server_config: Any,
        supervisor: Supervisor,
        progress: Progress,
        models: Iterable[str] = (),
    ) -> None:
        """Prepare the trial. ``models`` are those that the protocol promises with the trial's parameters."""
        self.trial = trial
        self.family = family
        self.server_config = server_config
        self.supervisor = supervisor
        self.progress = progress
        self.models = models
        self.timing = timing_of(trial, family)
        zones = zones_of(trial.network, supervisor.servers, supervisor.clients)
        self.injector = Injector(supervisor, trial.seed, zones)
        self.faults = injected(trial.faults)
        if trial.nemesis is not None:
            drawn = generate(trial.nemesis, trial.seed, trial.duration, supervisor.servers, "ray")
            self.faults += admitted(drawn, self.family.excludes)
        self.watch = Watch(supervisor, lambda placement: placement.worker is not None and placement.worker.slowed)
        self._detector_waits: list[tuple[int, int, bool]] = []  # (begin, end, whether there was enough time)
        self._start = 0  # the start of the load, in ns on CLOCK_MONOTONIC
        self._preloaded: dict[str, NodeReport] = {}  # the nodes' reports after preloading

    @contextmanager
    def watched(self) -> Iterator[None]:
        """Turn the watchdog's interruption of a hung trial into an error that gives the reason.

        Raises:
            HarnessError: the trial hung.
        """
        try:
            yield
            self.watch.close()
        except KeyboardInterrupt:
            self.watch.close()
            if not self.watch.problem:
                raise
            raise HarnessError(self.watch.problem) from None
        finally:
            self.watch.close()

    def start(self) -> None:
        """Boot the nodes."""
        hosts = len(self.supervisor.placements) - len(self.supervisor.generators)
        spares = 0 if self.supervisor.by_ray else spares_for(self.faults, self.trial.nodes, hosts)
        self.progress("starting nodes")
        self.watch.enter("starting nodes", CREATE_S + 3 * ANSWER_S)
        self.supervisor.start(spares)
        if where := self.supervisor.whereabouts():
            self.progress(where)

    def settle(self) -> None:
        """Wait until the cluster has its first leader, so that the first election is not measured as an outage."""
        limit_s = settling(self.timing) / 1e9
        if self.family.ready and not self.trial.early:
            self.progress("waiting until the servers are ready")
            self.watch.enter("waiting until the servers are ready", limit_s)
            self.supervisor.wait_for_mark(self.family.ready, limit_s, by_all=True)
        if self.family.leader is not None and not self.trial.early:
            self.progress("waiting for a leader")
            self.watch.enter("waiting for a leader", limit_s)
            self.supervisor.wait_for_mark(ready_mark(self.family), limit_s)
            place_leader(self.trial, self.supervisor.leader, self._transfer_leadership, self.rest)

    def _transfer_leadership(self, leader: str, request: TransferLeadership) -> None:
        self.watch.enter("moving the leader", settling(self.timing) / 1e9)
        self.supervisor.request([leader], request)

    def load(self) -> RunRecord:
        """Run the load with its faults, heal them, check liveness, and return the record."""
        trial, supervisor, injector = self.trial, self.supervisor, self.injector
        if trial.workload.preloaded:
            self._write_every_key()
        start = self._start = self._announce_load_start()
        starts = supervisor.recorders.begin(start)
        answers(supervisor.ask_generators("start_load", starts), ANSWER_S, "to start the load")
        for fault in self.faults:
            injector.schedule(fault, start)
        last_second = -1
        self.watch.enter("the load", trial.duration / 1e9 + CREATE_S)  # a restart may have to wait for a new process

        def show_progress(now: int) -> None:
            nonlocal last_second
            second = max(0, (now - start) // 1_000_000_000)
            if second > last_second:
                last_second = second
                self.progress(f"load, {second} of {trial.duration / 1e9:g} s")

        injector.run(start + trial.duration, show_progress)
        load_end = trial.duration  # the generator stops there by itself, even if the last fault took longer
        self.progress("liveness")
        lingers_s = self.family.lingers(self.server_config)
        rest_s = max(last_rest(trial, lingers_s), retries_rest(trial, self.timing)) / 1e9
        self.watch.enter("the liveness phase", 6 * (self.timing.liveness / 1e9 + PROBE_MARGIN_S) + CREATE_S + rest_s)
        liveness_failure = self._liveness()
        settles = kind_of(trial.workload, self.family).settles
        models = (*self.models, *awaited(trial, self.family))
        rested = end_quietly(self, trial, models, lingers_s, self._work_pending, self.timing, always=settles)
        self.progress("collecting")
        record = self._collect(start, load_end, liveness_failure)
        record.rested = rested
        return record

    def _write_every_key(self) -> None:
        self.progress(f"preloading {self.trial.workload.keys:,} keys")
        preload(self, self.trial, self.family, self.progress)
        self.watch.enter("counting the messages of preloading", 2 * ANSWER_S)
        reports = answers(self.supervisor.ask("report"), ANSWER_S, "for its report").values()
        self._preloaded = {node.name: node for each in reports for node in _decode(each, type=HostReport).nodes}

    def write_keys(self, limit: int) -> int:
        """See :class:`bench.runtime.preloading.Loader`."""
        self.watch.enter("preloading", 2 * limit / 1e9 + CREATE_S)
        left: int = sum(self._ask_clients("write_keys", limit, limit, "to preload the keys", ANSWER_S))
        return left

    def _announce_load_start(self) -> int:
        """Choose when the load starts, and return that time in ns.

        The hosts are notified in advance, so that they measure the same interval and replay a trace in step.
        """
        supervisor, effects = self.supervisor, self.supervisor.effects
        if not effects.ahead:
            calls = supervisor.ask("load_begins", self.trial.duration)
            answers(calls, ANSWER_S, "to measure the load", strict=False)
        # The generators' answers take a round trip, and the first faults have to be ordered after that.
        lead_times = [effects.round_trip + self.injector.notice(fault) - fault.at for fault in self.faults]
        start = monotonic_ns() + LEAD_NS + max([effects.ahead, *lead_times])
        if Replays(self.trial.network, self.trial.seed):
            start = self.injector.troubles.load = start - LEAD_NS + TRACE_LEAD_NS + effects.round_trip
            supervisor.impose()
        for placement in supervisor.placements.values() if effects.ahead else ():
            if placement.worker is not None and supervisor.running(placement):
                placement.worker.actor.load_begins.remote(self.trial.duration, start + placement.worker.offset)
        return start

    def end(self) -> None:
        """Release the trial's processes and files, whichever phase it reached."""
        self.injector.over = True
        for worker in self.watch.silent:
            if worker.alive:
                self.supervisor.pool.kill(worker)
        self.supervisor.end()

    # --- liveness: the implementation of bench.runtime.phases.Ground -------------------------------------------------

    def _work_pending(self, within: int) -> bool:
        return any(answers(self.supervisor.ask("pending", within), ANSWER_S, "whether work is pending").values())

    def _liveness(self) -> str:
        return liveness(self, self.trial, self.family, self.server_config)

    @property
    def stopped(self) -> bool:
        """Always False, because the violations of a live run are found only after it ends."""
        return False

    @property
    def fired(self) -> list[dict[str, Any]]:
        """The faults so far."""
        return self.injector.records

    def marked(self, name: str) -> bool:
        """Return whether a server has recorded this mark, after waiting a few seconds for it if necessary."""
        return self.supervisor.wait_for_mark(name, PROBE_MARGIN_S)

    def heal(self) -> None:
        """Undo every fault."""
        self.injector.heal()

    def rest(self, length: int) -> None:
        """Let the system run for ``length`` nanoseconds."""
        self.injector.run(monotonic_ns() + length)

    def split(self, fault: Partition) -> None:
        """Partition the servers now."""
        self.injector.split_servers(msgspec.structs.replace(fault, at=monotonic_ns() - self._start))

    def settle_opinions(self) -> None:
        """After faults, give the failure detectors their promised time to learn which servers are up."""
        opinions = self.family.opinions
        assert opinions is not None
        needed = round(opinions.settles(self.server_config, self.trial.nodes) * 1e9)
        since = monotonic_ns()
        if self.injector.records:
            self.injector.run(since + min(needed, self.timing.liveness))
        self._detector_waits.append(
            (since, monotonic_ns(), not self.injector.records or needed <= self.timing.liveness)
        )

    def unserved(self) -> int:
        """Probe the clients, and return how many did not complete ``PROBES`` operations within the limit."""
        overdue = self.injector.overdue
        overdue.clear()
        count = self._probe()
        if count and overdue:  # The time went into starting a process, which says nothing about the protocol.
            self.supervisor.boot(sorted(overdue))
            count = self._probe()
        return count

    def _probe(self) -> int:
        limit = self.timing.liveness
        return sum(map(len, self._ask_clients("probe", limit, limit, f"to complete {PROBES} operations a client")))

    def under_way(self) -> int:
        """Return how many requests have not ended yet."""
        counts = answers(self.supervisor.ask_generators("under_way"), ANSWER_S, "how many requests are under way")
        return int(sum(counts.values()))

    def read_back(self, order: Order) -> Seen:
        """Have the clients of every generator read what they have written."""
        seen = set(self._ask_clients("read_back", order, 2 * order.limit, "to read what was written", ANSWER_S))
        return "loss" if "loss" in seen else "nothing" if seen == {"nothing"} else "answers"

    def _ask_clients(self, call: str, given: Any, limit: int, what: str, margin_s: float = PROBE_MARGIN_S) -> list[Any]:
        """Call a method that takes up to ``limit`` ns on every generator, and return their answers."""
        asked = self.supervisor.ask_generators(call, given)
        end = monotonic_ns() + limit
        while monotonic_ns() < end and not answered(asked):
            self.injector.run(min(end, monotonic_ns() + POLL_NS))  # keep fencing and restarting nodes meanwhile
        found = answers(asked, margin_s, what)
        self.supervisor.wait(0)
        return list(found.values())

    # --- the record --------------------------------------------------------------------------------------------------

    def _collect(self, start: int, load_end: int, liveness_failure: str) -> RunRecord:
        supervisor = self.supervisor
        advanced = partial(self.watch.enter, "collecting the results", 2 * ANSWER_S + CREATE_S)
        advanced()
        supervisor.effects.collect(wait=True)
        run_end = monotonic_ns() - start
        load_refs = supervisor.ask_generators("load_report")
        refs = supervisor.ask("report")
        ended = answers(load_refs, ANSWER_S, "for the history")
        successor_answers = answers(supervisor.ask_the_dead(), ANSWER_S, "for the report of its predecessor")
        successors = [_decode(answer, type=HostReport) for answer in successor_answers.values()]
        reports = {
            name: _decode(answer, type=HostReport) for name, answer in answers(refs, ANSWER_S, "for its report").items()
        }
        hosts = (*reports.values(), *successors)
        fetcher = Fetcher(supervisor, ANSWER_S, advanced)
        loads = {name: fetcher.load(name, _decode(answer, type=LoadReport)) for name, answer in ended.items()}
        notes = {name: noted for report in hosts for name, noted in fetcher.notes(report).items()}
        recorded = [(report.nodes[0].name, data) for report in hosts for data in fetcher.messages(report)]
        supervisor.clocks.finish()
        self.watch.close()  # the rest waits for no host, and takes time in proportion to the trial's length
        history = supervisor.recorders.merge(loads)
        load = whole_load(loads.values())
        nodes = {node.name: node for report in hosts for node in report.nodes}
        nodes |= {name: spent_since(before, nodes[name]) for name, before in self._preloaded.items() if name in nodes}
        marks = sorted(
            (
                Mark(at, name, mark.name, mark.fields)
                for name, noted in notes.items()
                for at, mark in self._with_load_times(name, noted.marks)
            ),
            key=lambda mark: mark.at,
        )
        emitted = [
            Emitted(at, name, note.name, note.fields)
            for name, noted in notes.items()
            for at, note in self._with_load_times(name, noted.emitted)
        ]
        servers = [nodes[name] for name in supervisor.servers if name in nodes]
        senders = [*servers, *(nodes[name] for name in supervisor.services)]
        generator_cpus = tuple(loads[each.name].cpu for each in supervisor.generators if each.name in loads)
        record = RunRecord(
            history=history,
            marks=marks,
            positions=self._positions(notes),
            emitted=sorted(emitted, key=lambda each: each.at),
            faults=with_load_changes(
                self.injector.results(start, {number for node in nodes.values() for number in node.cut_by}),
                self.trial.faults,
                load_end,
            ),
            verdicts=self._verdicts(nodes, liveness_failure),
            offered=load.offered,
            shed=load.shed,
            failures=load.failures,
            load_end=load_end,
            run_end=run_end,
            lives=[(at - start, node, up) for at, node, up in supervisor.lives],
            leaders=[(mark.at, mark.node) for mark in marks if mark.name == self.family.recovery[1]],
            messages_server=sum(node.to_servers for node in senders),
            messages_client=sum(node.to_clients for node in senders)
            + sum(nodes[name].to_servers for name in supervisor.clients if name in nodes),
            messages_dropped=sum(node.dropped for node in nodes.values()),
            messages_overflowed=sum(node.overflowed for node in nodes.values()),
            events=sum(node.turns for node in nodes.values()),
            links_busy={link: busy for report in reports.values() for link, busy in report.links_busy.items()},
            links_busy_later={link: busy for each in reports.values() for link, busy in each.links_busy_later.items()},
            link_delays=link_delays(report.delays for report in reports.values()),
            costs=node_costs(servers, acknowledged(history, load_end), load_end),
            bias=msgspec.structs.replace(bias_of(load, reports, load_end), generator_cpus=generator_cpus),
            clock=clock_report(list(supervisor.placements.values()), supervisor.clocks, supervisor.recorders, load_end),
            bound_by_generator=next(filter(None, map(bound_by_generator, loads.values())), ""),
            workers=self.supervisor.workers(),
        )
        record.figures |= spans.figures(spans_of(record))
        record.quiet = [
            (agreed(record, self.trial.nodes, since - start, at - start), granted)
            for since, at, granted in self._detector_waits
        ]
        self._complete(record, nodes.values())
        if self.trial.record_bytes:
            batches = [
                batch for node, data in recorded for batch in read_batches(data, partial(self._to_load_time, node))
            ]
            names = (*supervisor.servers, *supervisor.clients, *supervisor.services)
            record.recorded = partial(recording, batches, names, self.family, record)
        return record

    def _verdicts(self, nodes: Mapping[str, NodeReport], dead: str) -> list[Verdict]:
        """Return the runtime's own verdicts, on handler crashes and on liveness. ``dead`` is why liveness failed."""
        crashes = [text for node in nodes.values() for text in node.crashes]
        return [handler_verdict(crashes, len(nodes)), liveness_verdict(self.trial, dead)]

    def _complete(self, record: RunRecord, nodes: Collection[NodeReport]) -> None:
        """Add further data to the record. Only subclasses have any."""

    def _positions(self, notes: Mapping[str, NodeNotes]) -> list[tuple[int, str, int]]:
        """See :attr:`bench.trial.record.RunRecord.positions`."""
        found: list[tuple[int, str, int]] = []
        for name, noted in notes.items():
            found += zip(self._to_load_time(name, noted.position_times), repeat(name), noted.positions)
        return sorted(found, key=itemgetter(0))

    def _with_load_times(self, node: str, notes: Sequence[MarkNote]) -> Iterator[tuple[int, MarkNote]]:
        return zip(self._to_load_time(node, [note.at for note in notes]), notes, strict=True)

    def _to_load_time(self, node: str, times: list[int]) -> list[int]:
        """Convert times on a node's clock to nanoseconds from the start of the load on the driver's clock."""
        if not times:  # estimating a clock takes long after a long trial, and most clients note nothing
            return []
        worker = self.supervisor.where[node].worker
        found = None if worker is None else self.supervisor.clocks.of(worker)
        return self.supervisor.recorders.moved(times, found)


def rescue(supervisor: Supervisor) -> History:
    """Recover as much of a failed trial's history as possible, from its generators or from their files.

    If one generator's part were missing, the others' reads would seem to see values that nobody wrote. So the history
    comes from all generators, or from the files.
    """
    if any(placement.worker is not None and placement.worker.place.node for placement in supervisor.generators):
        with suppress(HarnessError):
            found = answers(supervisor.ask_generators("load_report"), RESCUE_S, "for the history")
            if len(found) == len(supervisor.generators) and supervisor.recorders.start:
                fetcher = Fetcher(supervisor, RESCUE_S)
                loads = {name: fetcher.load(name, _decode(answer, type=LoadReport)) for name, answer in found.items()}
                return supervisor.recorders.merge(loads)
    return saved_history(supervisor)


# --- formulas ------------------------------------------------------------------------------------------------------


def kills(fault: Any, servers: int, hosts: int) -> int:
    """Return the maximum number of processes that a fault can kill, if ``servers`` nodes share ``hosts`` processes.

    A fault that crashes only some nodes of a process does not kill it.
    """
    if isinstance(fault, spec.PowerLoss | spec.ZoneLoss):
        return hosts
    if isinstance(fault, spec.RollingRestart):
        return servers if hosts == servers else 0
    if isinstance(fault, spec.Crash | spec.DrainRestart):
        if fault.target.startswith(HOST):
            return 1
        if hosts < servers:
            return hosts if fault.target == "servers" or fault.target.startswith("zone:") else 0
        sizes = {
            "majority": servers // 2 + 1,
            "minority": largest_minority(servers),
            "servers": servers,
            "clients": 0,
            "client": 0,
        }
        return servers if fault.target.startswith("zone:") else sizes.get(fault.target, 1)
    return 0


def spares_for(faults: Iterable[spec.AnyFault], nodes: int, processes: int) -> int:
    """The spare processes that a trial starts with. A large trial gets enough to restart a majority on schedule."""
    most = MOST_SPARES + max(0, processes - ALONE_UP_TO)
    return min(most, sum(kills(fault, nodes, processes) for fault in faults))


def whole_load(loads: Iterable[LoadReport]) -> LoadReport:
    """Merge the reports of all generators, without their histories. ``cpu`` is that of the busiest generator."""
    every = list(loads)
    failures: dict[str, list[int]] = {}
    for load in every:
        for reason, times in load.failures.items():
            failures.setdefault(reason, []).extend(times)
    return LoadReport(
        columns={},
        offered=sum(load.offered for load in every),
        shed=sum(load.shed for load in every),
        lateness=tuple(late for load in every for late in load.lateness),
        cpu=max((load.cpu for load in every), default=0.0),
        abandoned=sum(load.abandoned for load in every),
        failures=failures,
        unsent=sum(load.unsent for load in every),
    )


def bound_by_generator(load: LoadReport) -> str:
    """Return why the generator rather than the system limited a run, or an empty string if it did not."""
    if load.cpu >= GENERATOR_BUSY:
        return f"it used {load.cpu:.0%} of one core"
    late = quantile(load.lateness, 0.5)
    if late > GENERATOR_LATE:
        return f"it sent half of the operations more than {late * 1e3:.0f} ms late"
    return ""
