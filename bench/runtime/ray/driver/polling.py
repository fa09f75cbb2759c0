"""Samples a load on actors once per second, from a thread of the driver, so that no fault waits for it."""

import threading
from typing import Any

from ....trial.sample import Listener, Sample
from ...sampling import PATIENCE_S, Sampler, intervals
from ..machine.hostclock import monotonic_ns
from ..workers.calls import answered, answers
from .faults import Injector
from .watch import Watch


class Poller:
    """Asks the generators for their tallies and the servers who leads, and passes each sample to a listener.

    The watchdog takes these calls for its heartbeats, so a host gets no more calls than when nobody listens.

    Args:
        injector: has the trial's supervisor, and the records of its faults.
        watch: the trial's watchdog.
        sampler: makes the samples.
        listener: receives them, in this poller's thread.
    """

    def __init__(self, injector: Injector, watch: Watch, sampler: Sampler, listener: Listener) -> None:
        self._injector, self._supervisor = injector, injector.supervisor
        self._watch, self._sampler, self._listener = watch, sampler, listener
        self._patience_s = PATIENCE_S + self._supervisor.effects.round_trip / 1e9
        self._late: dict[str, Any] = {}  # the unanswered call of each host
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._run, name="poller", daemon=True)

    def start(self) -> None:
        """Begin to sample the load whose start the supervisor has announced."""
        self._thread.start()

    def stop(self) -> None:
        """Pass on no further sample. This does not wait, because the trial goes on."""
        self._over.set()

    def close(self) -> None:
        """Wait until the thread makes no more calls. A call after Ray's shutdown would start another Ray."""
        self.stop()
        if self._thread.is_alive():
            self._thread.join(2 * self._patience_s)

    def _run(self) -> None:
        start = self._supervisor.recorders.start
        for interval in intervals(self._supervisor.trial.duration):
            if self._over.wait((start + interval[1] - monotonic_ns()) / 1e9):
                return
            if (sample := self._sample(interval, start)) is not None and not self._over.is_set():
                self._listener(sample)

    def _sample(self, interval: tuple[int, int], start: int) -> Sample | None:
        """Return the sample of an interval that has just ended, or None if Ray is gone, which the watchdog reports."""
        supervisor = self._supervisor
        try:
            calls = self._ask(interval)
            found = answers(calls, self._patience_s, "for a sample", strict=False)
        except Exception:
            return None
        self._late |= {name: call for name, call in calls.items() if name not in found}
        tallies = [found[each.name] for each in supervisor.generators if each.name in found]
        complete = len(tallies) == len(supervisor.generators)
        faults = list(self._injector.records)
        return self._sampler.sample(interval, tallies if complete else None, self._leader(found), faults, start)

    def _ask(self, interval: tuple[int, int]) -> dict[str, Any]:
        """Call each host that can answer. Calls would pile up at one that has not answered the last."""
        self._late = {name: call for name, call in self._late.items() if not answered({name: call})}
        supervisor, calls = self._supervisor, {}
        for name, placement in supervisor.placements.items():
            if (worker := placement.worker) is None or not supervisor.running(placement) or name in self._late:
                continue
            if placement.generator:
                calls[name] = worker.actor.tally.remote(*interval)
            elif supervisor.family.leader is not None:
                calls[name] = worker.actor.status.remote()
            else:
                continue
            self._watch.take_as_beat(name, worker, calls[name])
        return calls

    def _leader(self, found: dict[str, Any]) -> str | None:
        """Return the leader's name. It is empty if no server leads, and None if one that may lead has not answered."""
        supervisor = self._supervisor
        hosts = [each for each in supervisor.placements.values() if not each.generator and supervisor.running(each)]
        leader = supervisor.leader_among(found[each.name] for each in hosts if each.name in found)
        return leader or ("" if all(each.name in found for each in hosts) else None)
