"""The executor of live trials one after the other, on actors that are kept between them."""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from typing import TYPE_CHECKING

import msgspec

from .. import run
from ..assessment.assess import failed, with_floor
from ..errors import HarnessError
from ..runtime.calibration import keep
from ..subject import subject_of
from ..subject.actors import floor_of
from ..trial import Floor, Result, Trial
from ..trial.sample import listening
from .cluster import has_cluster
from .executor import Done, Lost
from .losses import Losses
from .pools import Here
from .worker import ENTRY, run_one

if TYPE_CHECKING:
    from ..runtime.ray.driver.session import RaySession

MOST_DEATHS = 3
"""Of Ray, in one run: after so many its trials fail."""


def needs_ray(address: str | None, trials: Iterable[Trial]) -> bool:
    """Whether one of them does: the members of a real system are started by this process, where no cluster is named."""
    return address is not None or any(subject_of(trial.protocol).on_actors for trial in trials)


def run_granted(session: RaySession, trial: Trial, entry: str, granted: Sequence[str], floor: Floor | None) -> Result:
    """Run a trial on CPUs that another process has reserved, and beside the floor that it has measured."""
    with session.holding(subject_of(trial.protocol).demand(trial), granted):
        if floor is not None:
            session.use_floor(floor)
        result = run_one(trial, entry, session=session)
        if result.error is not None:
            session.pool.lost_a_machine()
    return with_floor(result, floor) if floor and result.error is None and result.floor is None else result


class LiveTrials(Here):
    """Drives each live trial from this process, always on one set of actors, and puts the floor in its result.

    Args:
        address: of a running cluster; None starts an embedded local one.
        entry: as of :func:`.worker.run_one`.
        name: begins the names of the actors and of the placement groups.
        wait_s: see :mod:`bench.support.waiting`.
        floor: whether results get the floor.
        progress: told what a trial is waiting for.
    """

    name = "live trials one at a time"

    def __init__(
        self,
        address: str | None,
        entry: str = ENTRY,
        *,
        name: str = "sweep",
        wait_s: float | None = None,
        floor: bool = True,
        progress: Callable[[str], None] = lambda text: None,
    ) -> None:
        super().__init__(entry)
        self._wants_floor, self._progress = floor, progress
        self.address = address
        self._open_session = partial(run.open_session, address, wait=wait_s, name=name)
        self._deaths = 0
        self._remarks: list[str] = []
        self._borrowed = address is None and has_cluster(None)
        self.session = self._open_session()
        self._losses = Losses()

    def collect(self, timeout_s: float) -> list[Done]:
        """Runs the next trial, whatever the timeout.

        Raises:
            UsageError: the cluster has no worker.
            HarnessError: the cluster, not the trial, has failed.
        """
        if not self.waiting:
            return []
        tag, trial = self.waiting.popleft()
        lost = len(self.session.pool.lost)
        with listening(partial(self.sampled, tag)):
            result = self._attempt(msgspec.json.decode(trial, type=Trial))
        answer = msgspec.json.encode(result)
        if result.error is None:
            return [(tag, answer)]
        if run.session_alive(self.session):
            return [(tag, Lost(answer) if len(self.session.pool.lost) > lost else answer)]
        if self._deaths >= MOST_DEATHS:
            return [(tag, answer)]
        self.restart(result.error)
        return [(tag, Lost(answer, blameless=True))]

    def restart(self, cause: str) -> None:
        """Replace a session whose Ray has died.

        Raises:
            HarnessError: that Ray was the user's, or it has died too often.
        """
        if self._borrowed:  # a new session would measure this machine in place of the user's cluster
            raise HarnessError(f"the connection that ray.init made was lost: {cause}")
        if self._deaths >= MOST_DEATHS:
            raise HarnessError(f"Ray has died {self._deaths + 1} times: {cause}")
        self._deaths += 1
        self.session.close()
        self.session = self._open_session()
        self._remarks.append(f"Ray was started again, because {cause}.")

    def remarks(self) -> list[str]:
        """See :class:`Executor`."""
        found, self._remarks = self._remarks, []
        return found

    def lost_hosts(self) -> list[str]:
        """See :class:`Executor`."""
        if self.session.cluster.embedded or not run.session_alive(self.session):
            return []
        return self._losses.new(self.session.pool.lost)

    def _attempt(self, trial: Trial) -> Result:
        try:
            return self._reserved(trial)
        except HarnessError as error:
            if run.session_alive(self.session):
                raise
            return failed(trial, str(error), {})

    def _reserved(self, trial: Trial) -> Result:
        session = self.session
        with session.holding(subject_of(trial.protocol).demand(trial)):
            try:
                result = self._measured(trial)
            except HarnessError as error:
                if run.session_alive(session) and not session.pool.lost_a_machine():
                    raise
                return failed(trial, str(error), {})
            if result.error is not None and run.session_alive(session):
                session.pool.lost_a_machine()
            return result

    def _measured(self, trial: Trial) -> Result:
        first = not self.session.pool.count and subject_of(trial.protocol).on_actors
        if first:
            self._progress("starting the actors")
            self.session.prepare_for(trial)
        floor = self.floor(trial)
        if first:
            self.session.pool.started()
            self._progress("running the trial")
        result = run_one(trial, self.entry, session=self.session)
        if floor is not None and result.error is None and result.floor is None:
            result = with_floor(result, floor)
        return result

    def floor(self, trial: Trial) -> Floor | None:
        """The floor for a trial's links; None if it is skipped, and for a real system, which has links of its own."""
        if not self._wants_floor or not subject_of(trial.protocol).on_actors:
            return None
        floor = floor_of(self.session, trial, progress=self._progress)
        if self.address is None:
            keep(floor)
        return floor

    def close(self) -> None:
        """End the session."""
        self.session.close()
