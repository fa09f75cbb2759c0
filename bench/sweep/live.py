"""Live trials one after the other on actors kept between them: only here a sweep asks for the live runtime."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import ExitStack, contextmanager

from .. import run
from ..errors import HarnessError
from ..runtime.calibration import keep
from ..stats.assess import failed, with_floor
from ..trial import Result, Trial
from .hosts import has_cluster
from .worker import ENTRY, run_one

RunLive = Callable[[Trial], Result]


MOST_DEATHS = 3
"""Of Ray, in one sweep: after so many its trials fail."""


def needs_ray(address: str | None, trials: Iterable[Trial]) -> bool:
    """Whether one of them does: the members of a real system are started by this process, where no cluster is named."""
    return address is not None or any(run.real_system(trial.protocol) is None for trial in trials)


@contextmanager
def no_session(entry: str = ENTRY) -> Iterator[RunLive]:
    """As :func:`live_session`, for trials that need no Ray."""
    yield lambda trial: run_one(trial, entry)


@contextmanager
def live_session(address: str | None, besides: Collection[str] = (), entry: str = ENTRY) -> Iterator[RunLive]:
    """A function that runs live trials on one set of actors, and the floor of the cluster in each result.

    A trial under which Ray dies runs again on another Ray: it is none of the trial's doing, and no figure was kept.

    Args:
        address: of a running cluster; None starts an embedded local one.
        besides: Ray nodes of that cluster that are left to others.
        entry: as of :func:`.worker.run_one`.
    """
    deaths = 0
    borrowed = address is None and has_cluster(None)
    with ExitStack() as stack:
        session = stack.enter_context(run.open_session(address, besides))

        def run_live(trial: Trial) -> Result:
            nonlocal session, deaths
            while True:
                result = attempt(trial)
                if result.error is None or run.session_alive(session) or deaths >= MOST_DEATHS:
                    return result
                if borrowed:  # a new session would measure this machine in place of the user's cluster
                    raise HarnessError(f"the connection that ray.init made was lost: {result.error}")
                deaths += 1
                stack.close()
                session = stack.enter_context(run.open_session(address, besides))

        def attempt(trial: Trial) -> Result:
            if run.real_system(trial.protocol) is not None:  # the floor is of our links, not of its
                return run_one(trial, entry, session=session)
            try:
                floor = run.floor_of(session, trial)
            except HarnessError as error:
                if run.session_alive(session):
                    raise
                return failed(trial, str(error), {})
            if address is None:
                keep(floor)
            result = run_one(trial, entry, session=session)
            if result.error is None and result.floor is None:
                result = with_floor(result, floor)
            if result.harness_bound:  # held against a floor of now, not of earlier today
                result = with_floor(result, run.floor_of(session, trial, anew=True))
            return result

        yield run_live
