"""Drives one live trial, from booting its nodes to collecting its record.

:class:`.session.RaySession` creates a :class:`LiveRun` for each trial, and calls ``start``, ``settle``, ``load`` and
``end`` in that order. This code runs in the *driver*, the process that controls the trial and hosts no node. It works
through three parts: the *supervisor* manages the host processes, the *injector* fires the faults, and the *watchdog*
interrupts a phase that hangs. The requests come from *generators*, the hosts that run the clients.

:meth:`LiveRun.load` returns the :class:`~bench.trial.record.RunRecord`, which :func:`bench.run.run_trial` then has
judged. :mod:`bench.runtime.sim.run` takes a simulated trial through the same phases.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from typing import Any

import msgspec

from protocols.family import Family
from protocols.node import TransferLeadership

from ....checkers.verdict import Verdict
from ....errors import HarnessError
from ....faults.excluding import admitted
from ....faults.load import injected, with_load_changes
from ....faults.nemesis import generate
from ....faults.spec import Partition
from ....faults.targets import zones_of
from ....network.replay import Replays
from ....trial import Trial
from ....trial.ending import ended_at
from ....trial.leader_region import place_leader
from ....trial.record import RunRecord
from ....trial.sample import current_listener
from ....trial.timing import timing_of
from ....workload.final import Order, Seen
from ....workload.loads import kind_of
from ...leadership import ready_mark
from ...opinions import agreed, settling_time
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
from ...sampling import Sampler
from ..machine.hostclock import monotonic_ns
from ..orders import HostReport, NodeReport
from ..workers.calls import answered, answers
from .collecting import add_messages, fetch_reports, record_of
from .effects import ANSWER_S
from .ending import run_load
from .faults import Injector
from .polling import Poller
from .pool import CREATE_S
from .spares import spares_for
from .supervisor import Supervisor
from .watch import Watch

LEAD_NS = 15_000_000
"""The delay between ordering the load and its start, if all hosts are close to the driver."""
TRACE_LEAD_NS = 200_000_000
"""The same delay for a trial that replays a network trace, whose start all hosts must learn first."""
PROBE_MARGIN_S = 5.0
POLL_NS = 5_000_000
"""The interval between checks whether all generators have answered."""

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
            drawn = generate(trial.nemesis, trial.seed, trial.duration, supervisor.servers, "ray", self.family)
            self.faults += admitted(drawn, self.family.excludes)
        self.watch = Watch(supervisor, lambda placement: placement.worker is not None and placement.worker.slowed)
        self._detector_waits: list[tuple[int, int, bool]] = []  # (begin, end, whether there was enough time)
        self._start = 0  # the start of the load, in ns on CLOCK_MONOTONIC
        self._first_leader = ""
        self._poller: Poller | None = None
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
        """Take a process for each group of nodes, with spares for the scheduled restarts, and boot the nodes."""
        hosts = len(self.supervisor.placements) - len(self.supervisor.generators)
        spares = 0 if self.supervisor.by_ray else spares_for(self.faults, self.trial.nodes, hosts)
        self.progress("starting nodes")
        self.watch.enter("starting nodes", CREATE_S + 3 * ANSWER_S)
        workers = self.supervisor.take_processes(spares)
        self.supervisor.start(workers)
        self.injector.slow_machines()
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
            self._first_leader = self.supervisor.leader() or ""

    def _transfer_leadership(self, leader: str, request: TransferLeadership) -> None:
        self.watch.enter("moving the leader", settling(self.timing) / 1e9)
        self.supervisor.request([leader], request)

    def load(self) -> RunRecord:
        """Run the load with its faults, heal them, check liveness, and return the record."""
        trial, supervisor, injector = self.trial, self.supervisor, self.injector
        if trial.workload.preload:
            self._write_every_key()
        self.watch.enter("starting the load", 3 * ANSWER_S)
        start = self._start = self._announce_load_start()
        starts = supervisor.recorders.begin(start)
        answers(supervisor.ask_generators("start_load", starts), ANSWER_S, "to start the load")
        for fault in self.faults:
            injector.schedule(fault, start)
        if (listener := current_listener()) is not None:
            self._poller = Poller(injector, self.watch, Sampler(trial, has_leader=bool(self._first_leader)), listener)
            self._poller.start()
        last_second = -1
        self.watch.enter("the load", trial.duration / 1e9 + CREATE_S)  # a restart may have to wait for a new process

        def show_progress(now: int) -> None:
            nonlocal last_second
            second = max(0, (now - start) // 1_000_000_000)
            if second > last_second and (listener is None or not second):  # a sample tells the time too
                last_second = second
                self.progress(f"load, {second} of {trial.duration / 1e9:g} s")

        # The generator stops at the end by itself, even if the last fault took longer.
        load_end = run_load(trial, supervisor, injector, start, show_progress)
        if self._poller is not None:
            self._poller.stop()
        early_end = load_end if load_end < trial.duration else 0
        trial = self.trial = ended_at(trial, early_end)
        self.progress("liveness")
        lingers_s = self.family.lingers(self.server_config)
        rest_s = max(last_rest(trial, lingers_s), retries_rest(trial, self.timing)) / 1e9
        self.watch.enter("the liveness phase", 6 * (self.timing.liveness / 1e9 + PROBE_MARGIN_S) + CREATE_S + rest_s)
        liveness_failure = self._liveness()
        settles = kind_of(trial.workload, self.family).settles
        models = (*self.models, *awaited(trial, self.family))
        rested = end_quietly(self, trial, models, lingers_s, self._work_pending, self.timing, always=settles)
        self.progress("collecting")
        self.injector.end_slow_machines()
        record = self._collect(start, load_end, liveness_failure)
        record.rested, record.early_end = rested, early_end
        return record

    def _write_every_key(self) -> None:
        """Preload the keys, and store the nodes' counters, so that preloading is not counted as part of the load."""
        self.progress(f"preloading {self.trial.workload.keys_to_preload:,} keys")
        preload(self, self.trial, self.family, self.progress)
        self.watch.enter("counting the messages of preloading", 2 * ANSWER_S)
        reports = answers(self.supervisor.ask("report"), ANSWER_S, "for its report").values()
        self._preloaded = {node.name: node for each in reports for node in _decode(each, type=HostReport).nodes}

    def write_keys(self, limit: int) -> int:
        """Let the clients preload keys for up to ``limit`` ns. Return how many are left, or 0 if preloading is over."""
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
        if self._poller is not None:
            self._poller.close()
        for worker in self.watch.silent:
            if worker.alive:
                self.supervisor.pool.kill(worker)
        self.supervisor.end()

    # --- liveness: the implementation of bench.runtime.phases.Ground -------------------------------------------------

    def _work_pending(self, within: int) -> bool:
        """Return whether a node has reported unfinished work in the last ``within`` ns."""
        return any(answers(self.supervisor.ask("pending", within), ANSWER_S, "whether work is pending").values())

    def _liveness(self) -> str:
        return liveness(self, self.trial, self.family, self.server_config)

    @property
    def stopped(self) -> bool:
        """Always False, because the violations of a live run are found only after it ends."""
        return False

    @property
    def fired(self) -> list[dict[str, Any]]:
        """The records of the faults that have fired so far."""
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
        needed = settling_time(self.trial, self.family)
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
        """Fetch the reports of all hosts, and merge them with the faults and the runtime's verdicts into the record."""
        advanced = partial(self.watch.enter, "collecting the results", 2 * ANSWER_S + CREATE_S)
        reports = fetch_reports(self.supervisor, start, self._preloaded, advanced)
        self.watch.close()  # the rest waits for no host, and takes time in proportion to the trial's length
        faults = self.injector.results(start, reports.nodes)
        record = record_of(reports, self.supervisor, self.family, start, load_end)
        if not any(at <= 0 for at, _ in record.leaders):
            record.unelected_leader = self._first_leader
        record.faults = with_load_changes(faults, self.trial.faults, load_end)
        record.verdicts = self._verdicts(reports.nodes, liveness_failure)
        record.quiet = [
            (agreed(record, self.trial.nodes, since - start, at - start), granted)
            for since, at, granted in self._detector_waits
        ]
        self._complete(record, reports.nodes.values())
        if self.trial.record_bytes:
            add_messages(record, reports, self.supervisor, self.family)
        return record

    def _verdicts(self, nodes: Mapping[str, NodeReport], dead: str) -> list[Verdict]:
        """Return the runtime's own verdicts, on handler crashes and on liveness. ``dead`` is why liveness failed."""
        crashes = [text for node in nodes.values() for text in node.crashes]
        return [handler_verdict(crashes, len(nodes)), liveness_verdict(self.trial, dead)]

    def _complete(self, record: RunRecord, nodes: Collection[NodeReport]) -> None:
        """Add further data to the record. Only subclasses have any."""
