"""What the runner needs of a place where trials run. Trials and results travel as JSON."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable
from typing import NamedTuple

from ..errors import HarnessError
from ..trial.sample import Sample

RETRIES = 2
"""How often a lost trial runs again before it becomes a failed row."""
AHEAD = 2
"""Trials handed to an executor per worker: one that runs and one that waits."""

Answer = bytes | str
"""The encoded result of a trial, or the reason why there is none."""


class ClusterLost(HarnessError):
    """The user's cluster has stopped answering, so no further trial can run."""


class Lost(NamedTuple):
    """A trial whose worker process or host died. The runner starts it again.

    Attributes:
        answer: what becomes of it if it is given up.
        blameless: Ray itself died, so the trial is never given up. The executor limits how often that may happen.
    """

    answer: Answer
    blameless: bool = False


Tag = Hashable
Done = tuple[Tag, Answer | Lost]


class Executor(ABC):
    """Runs encoded trials, each once.

    Attributes:
        name: says where, for people.
        workers: trials that can run at once now.
        wanted: trials that have yet to be submitted, as far as the runner knows. A cluster may grow by that.
        sampled: called during :meth:`collect`, from any thread, with each sample of a live trial and the trial's tag.
    """

    name: str
    workers = 1
    wanted = 0
    sampled: Callable[[Tag, Sample], None] = staticmethod(lambda tag, sample: None)

    @property
    def slots(self) -> int:
        """How many trials it should hold at once."""
        return AHEAD * self.workers

    def capacity(self) -> int:
        """How many trials could run at once if it were given enough of them."""
        return self.workers

    @abstractmethod
    def submit(self, tag: Tag, trial: bytes) -> None:
        """Take a trial; ``tag`` comes back with its answer."""

    @abstractmethod
    def collect(self, timeout_s: float) -> list[Done]:
        """What has finished; waits up to ``timeout_s`` for the first."""

    def withdraw(self) -> list[Tag]:
        """Give back the trials that still wait for their turn, if it can."""
        return []

    def occupied_s(self, tag: Tag) -> float | None:
        """How long a trial of the last :meth:`collect` kept its worker busy; None if that was not timed."""
        del tag
        return None

    def remarks(self) -> list[str]:
        """What went wrong and was repaired since the last call, for people."""
        return []

    def lost_hosts(self) -> list[str]:
        """The addresses of the hosts that the cluster has lost since the last call."""
        return []

    @abstractmethod
    def close(self) -> None:
        """Stop, and abandon what is still running."""
