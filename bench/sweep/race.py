"""A race: further trials for the settings that remain, in turns, until the answer is decided or equal.

The model is irace (López-Ibáñez et al. 2016). :mod:`bench.stats.contest` says which settings remain.
"""

import math
from collections.abc import Callable, Iterable, Sequence

from ..assessment.machine import worth_repeating
from ..execution.plan import Job, Plan
from ..results.grid import Cell
from ..results.repeats import MOST_REPEATS
from ..results.result import SweepResult
from ..stats.contest import UNDECIDED
from ..summary import Decision, Group, summarize
from ..summary.disturbance import disturbances_of
from ..summary.settling import longer_of
from ..trial import Result
from ..units import listed
from .plan import CellJob
from .settling import cell_of

GROWTH = 0.1
"""A turn adds this share to a setting's trials, so that a long race is not judged after every few trials."""
NAMED = 4
"""So many of the remaining settings are named in the progress."""


class Race[J: Job]:
    """The plan that runs one plan after another. Each ends before the next is made, so no trial counts early.

    Args:
        first: the first round.
        next_turn: looks at the trials so far and makes the next turn; None ends the race.

    Attributes:
        turns: how many have begun after the first round.
    """

    def __init__(self, first: Plan[J], next_turn: Callable[[], Plan[J] | None]) -> None:
        self._turn: Plan[J] | None = first
        self._next_turn = next_turn
        self._open = self.turns = 0

    def take(self) -> J | None:
        """See :class:`bench.execution.plan.Plan`."""
        while self._turn is not None:
            if (job := self._turn.take()) is not None:
                self._open += 1
                return job
            if self._open:
                break
            self._turn = self._next_turn()
            self.turns += self._turn is not None
        return None

    def tell(self, job: J, result: Result) -> None:
        """See :class:`bench.execution.plan.Plan`."""
        assert self._turn is not None
        self._open -= 1
        self._turn.tell(job, result)

    def wanted(self) -> int | None:
        """See :class:`bench.execution.plan.Plan`: those of this turn."""
        return 0 if self._turn is None else self._turn.wanted()


def next_seeds(last: int, settings: int, workers: int) -> range:
    """The seeds of a setting's next turn. They keep the workers busy, but at most double its trials.

    Args:
        last: its highest seed so far.
        settings: how many remain.
        workers: how many trials can run at once.
    """
    count = max(1, int(GROWTH * last), min(last, math.ceil(workers / settings)))
    return range(last + 1, last + 1 + count)


def remaining_text(names: Sequence[str], of: int) -> str:
    """What the progress says about the settings that remain."""
    some = [f'"{name}"' if "," in name else name for name in names[:NAMED]]
    more = [f"{len(names) - NAMED} more"] * (len(names) > NAMED)
    return f"{len(names)} of {of} settings remain: {listed([*some, *more])}"


def is_worth_racing(decision: Decision) -> bool:
    """Whether further trials may decide it.

    Where more evidence could settle the leader's bounds, that came first, so it is still missing for lack of time.
    """
    leaders = decision.remaining if decision.winner is None else (decision.winner,)
    short = (any(each.remedy.growth for each in decision.in_doubt.get(group, {}).values()) for group in leaders)
    return decision.form == UNDECIDED and not decision.futile and not all(short)


def _only_disturbed(decision: Decision) -> bool:
    return bool(decision.excused) and decision.excused.keys() == decision.doubts.keys()


def _is_out_for_good(setting: Group, decision: Decision) -> bool:
    """Whether a setting with a harm or a violation is ruled out by an outcome, which no repeat takes back."""
    has_finding = any(each.harmful or each.verdict == "invalid" for each in setting.trials)
    return has_finding and isinstance(decision.ruled_out.get(setting), str)


def _cells_of(settings: Iterable[Group]) -> list[Group]:
    return [cell for setting in settings for cell in setting.parts]


class Judge:
    """Says which trials a sweep's race needs next.

    Args:
        cells: those that take part.
        runtime: of their trials.
        say: shows which settings remain.
    """

    def __init__(self, cells: Sequence[Cell], runtime: str, say: Callable[[str], None]) -> None:
        self._cells, self._runtime, self._say = cells, runtime, say
        self._resumed = False

    def next_trials(self, result: SweepResult, workers: int) -> list[CellJob]:
        """Repeats of disturbed trials if there are any, or else the next seeds; none once no trial can help."""
        decisions = [each for each in summarize(result).decisions_in(self._runtime) if len(each.groups) > 1]
        # A search for capacity has no single trial that could be repeated.
        if result.description.searches is None and (again := self._gaps(decisions) or self._repeats(decisions, result)):
            return again
        # Trials that are still disturbed after all their repeats show that further ones would be disturbed too.
        undecided = [each for each in decisions if is_worth_racing(each) and not _only_disturbed(each)]
        remaining = [group for each in undecided for group in each.remaining]
        if remaining:
            self._say(remaining_text([group.name for group in remaining], sum(len(each.groups) for each in decisions)))
        turns = []
        groups = _cells_of(remaining)
        for group in groups:
            seeds = next_seeds(max(each.seed for each in group.trials), len(groups), workers)
            cell = self._cell(group)
            useful = [seed for seed in seeds if self._runtime != "sim" or cell.of(seed) == seed]
            turns += [CellJob.of(cell, self._runtime, seed) for seed in useful]
        # Every other pass runs backwards, as in the first round.
        return sorted(turns, key=lambda job: (job.trial.seed, job.cell.index * (1 if job.trial.seed % 2 else -1)))

    def _cell(self, group: Group) -> Cell:
        return cell_of(group, self._cells)

    def _gaps(self, decisions: Sequence[Decision]) -> list[CellJob]:
        """Once, the trials of an earlier race that failed or were interrupted."""
        if self._resumed:
            return []
        self._resumed = True
        jobs: list[CellJob] = []
        for group in _cells_of(group for each in decisions for group in each.groups):
            ended = {each.seed for each in group.trials if each.error is None}
            seeds = range(1, 1 + max(each.seed for each in group.trials))
            jobs += [CellJob.of(self._cell(group), self._runtime, seed) for seed in seeds if seed not in ended]
        return jobs

    def _repeats(self, decisions: Sequence[Decision], result: SweepResult) -> list[CellJob]:
        """The trials that the machine made void, or held up enough to change a metric on which the answer rests."""
        attempts: dict[tuple[int, int], int] = {}
        for index, row in result.in_cells():
            if row.result.runtime == self._runtime:
                attempts[index, row.result.seed] = max(row.attempt, attempts.get((index, row.result.seed), 0))
        jobs = []
        for decision in decisions:
            for group in _cells_of(each for each in decision.groups if not _is_out_for_good(each, decision)):
                marks = [disturbances_of(group.trials, metric) for metric in decision.deciding]
                cell = self._cell(group)
                hit = (each for each, *found in zip(group.trials, *marks, strict=True) if any(found))
                seeds = sorted({each.seed for each in (*hit, *filter(worth_repeating, group.trials))})
                again = {seed: attempt for seed in seeds if (attempt := attempts[cell.index, seed] + 1) <= MOST_REPEATS}
                jobs += [CellJob.of(cell, self._runtime, *each, longer_of(group)) for each in again.items()]
        return jobs
