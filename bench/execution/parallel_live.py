"""The executor of live trials. It runs them one at a time, and switches to several at once when CPUs allow.

Sweeps and studies call :func:`choose_live`, and give the executor to :class:`.runner.Runner`. These terms are used here
and in the modules that this one combines:

- A *lane* is a process that drives one live trial at a time (:mod:`.lanes`). Trials that run at once each need a lane,
  so that checking one trial's history cannot delay another's faults.
- :func:`.lane.way_to` returns what a lane needs to connect to this process's Ray cluster. Under Ray Client it returns
  None, and trials then stay one at a time.
- The *floor* is what a host achieves without a protocol. It can be measured only while no trial runs.
"""

from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing

import msgspec

from .. import run
from ..errors import HarnessError
from ..support.bundle.contents import Bundle
from ..trial import Trial
from .executor import Done, Executor, Lost, Tag
from .lane import way_to
from .lane_limit import limit_reached, most_lanes
from .lanes import Lanes, demand_of
from .live import LiveTrials, needs_ray
from .pools import Here


class Live(Executor):
    """Runs live trials on Ray, and delegates each to the serial executor or to lanes.

    It begins with the serial executor, and switches to lanes as soon as several trials can reserve CPUs.
    It switches back only if Ray dies.

    Args:
        trials: the serial executor, which owns the Ray session. It is closed with this executor.
        most: the maximum number of trials at once. None means as many as this machine can drive.
        bundle: the user's code, which each lane installs.
        samples: trials like those that will be submitted. The floors that they need are measured before the first lane
            starts, because running trials would disturb that measurement.
    """

    def __init__(self, trials: LiveTrials, most: int | None, bundle: Bundle, samples: Sequence[Trial]) -> None:
        self._serial, self._most, self._bundle, self._samples = trials, most or most_lanes(), bundle, samples
        self._explains_limit = not most
        self._current: Executor = trials
        self._unanswered: list[Tag] = []
        self.name = trials.name

    @property
    def slots(self) -> int:
        """The number of trials that the runner should keep submitted, which grows with the switch to lanes."""
        return self._current.slots

    def capacity(self) -> int:
        """Return how many of the smallest trials fit on the cluster's CPUs, counting CPUs that other work is using."""
        session = self._serial.session
        if not run.session_alive(session) or way_to(self._serial) is None:  # collect() restarts a Ray that has died
            return 1
        smallest = min(len(demand_of(trial)) for trial in self._samples)
        return max(1, min(self._most, session.reservations.cpus() // smallest))

    def submit(self, tag: Tag, trial: bytes) -> None:
        """Accept an encoded trial. While trials still run one at a time, first consider switching to lanes."""
        self._unanswered.append(tag)
        try:
            if self._current is self._serial:
                self._consider_lanes(msgspec.json.decode(trial, type=Trial))
        except HarnessError:
            if run.session_alive(self._serial.session):  # otherwise collect() starts another Ray
                raise
        self._current.submit(tag, trial)

    def _consider_lanes(self, trial: Trial) -> None:
        """Switch to lanes if several trials like this one can each reserve their own CPUs."""
        asked, session, demand = min(self._most, 1 + self.wanted), self._serial.session, demand_of(trial)
        if asked < 2 or way_to(self._serial) is None:
            return
        if session.reservations.room_for_several(demand, asked):
            self._current = lanes = Lanes(self._most, self._serial.entry, self._bundle, self._serial)
            self.name, self.workers = lanes.name, lanes.workers
            lanes.measure_floors(self._samples)

    def collect(self, timeout_s: float) -> list[Done]:
        """Return the trials that have finished, after waiting up to ``timeout_s`` for the first.

        If Ray has died under the lanes, it is restarted with the serial executor. All unanswered trials are then
        returned as lost, so that the runner submits them again.
        """
        self._current.wanted, self._current.sampled = self.wanted, self.sampled
        try:
            done = self._current.collect(timeout_s)
        except HarnessError as error:
            if self._current is self._serial or run.session_alive(self._serial.session):
                raise
            self._current.close()
            self._current = self._serial
            self._serial.restart(str(error))
            done = [(tag, Lost(str(error), blameless=True)) for tag in self._unanswered]
        self.workers = self._current.workers
        for tag, _ in done:
            self._unanswered.remove(tag)
        return done

    def withdraw(self) -> list[Tag]:
        """Take back the trials that have not started, and return their tags. The runner asks when time runs out."""
        withdrawn = self._current.withdraw()
        for tag in withdrawn:
            self._unanswered.remove(tag)
        return withdrawn

    def occupied_s(self, tag: Tag) -> float | None:
        """Return the seconds for which a trial that was just collected kept its lane busy, or None if not timed."""
        return self._current.occupied_s(tag)

    def remarks(self) -> list[str]:
        """Return new messages for the user. If the default limit on lanes held trials back, that is said once."""
        found = self._serial.remarks()
        if self._explains_limit and isinstance(self._current, Lanes) and self._current.held_back:
            self._explains_limit = False
            found.append(limit_reached(self._most))
        return found

    def lost_hosts(self) -> list[str]:
        """Return the addresses of the hosts that the cluster has lost since the last call."""
        return self._serial.lost_hosts()

    def close(self) -> None:
        """Stop the lanes, if there are any, and then close the Ray session."""
        with closing(self._serial):
            if self._current is not self._serial:
                self._current.close()


def choose_live(
    samples: Sequence[Trial],
    *,
    address: str | None,
    jobs: int | None,
    entry: str,
    bundle: Bundle,
    name: str,
    wait_s: float | None,
    floor: bool = True,
    progress: Callable[[str], None] = lambda text: None,
) -> Executor:
    """Return the executor for live trials like ``samples``.

    That is :class:`Live`, unless the trials need no Ray. Real systems on this machine are driven from this process.

    Raises:
        UsageError: a trial needs a machine per server, and the cluster has too few.
    """
    if not needs_ray(address, samples):
        return Here(entry)
    trials = LiveTrials(address, entry, name=name, wait_s=wait_s, floor=floor, progress=progress)
    if apart := [trial for trial in samples if trial.machine_per_server]:
        with ExitStack() as failing:  # find out now, and not when the largest cell has its turn
            failing.callback(trials.close)
            with trials.session.holding(demand_of(max(apart, key=lambda trial: trial.nodes))):
                failing.pop_all()
    return Live(trials, jobs, bundle, samples)
