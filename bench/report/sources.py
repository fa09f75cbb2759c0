"""What a report or a plot is made from: the runs and sweeps that the user names."""

from collections.abc import Sequence
from pathlib import Path

from ..errors import UsageError
from ..results import single_runs
from ..results.alike import join_alike
from ..results.answer import ANSWER
from ..results.joined import join
from ..results.result import SweepResult
from ..units import listed
from .render import load as load_whole
from .render import single


def source_of(run: str) -> Path:
    """What a report of that name is made from: the folder of a run or a sweep, or a result in a file of its own.

    Raises:
        UsageError: none, or several.
    """
    path = single_runs.locate(run)
    if path.is_dir() and not single_runs.is_run(path):
        raise UsageError(f"{path} is the folder of neither a run nor a sweep: it has no result.json and no sweep.json")
    return path.parent if path.is_file() and path.name == single_runs.RESULT else path


def load_joined(runs: Sequence[str | Path | SweepResult]) -> SweepResult:
    """The sweeps or runs that are named, as one sweep.

    Raises:
        UsageError: one of them is neither.
    """
    return join([load(source_of(str(run))) if isinstance(run, str | Path) else run for run in runs])


def load_sections(runs: Sequence[str]) -> list[SweepResult]:
    """The sweeps, studies and runs that are named, with those that are alike joined. Each is a section of a report.

    Raises:
        UsageError: one of them is none of these.
    """
    sources = {source.resolve(): source for source in map(source_of, runs)}.values()
    for source in filter(is_answer, sources):
        raise UsageError(f"{source} is an answer of bench ask, which has a report of its own: leave it out")
    return join_alike([load(source) for source in sources])


def load_holding(key: str, runs: Sequence[str]) -> SweepResult:
    """The section of these runs that has the trial whose key begins so; the first section if none has it.

    Raises:
        UsageError: the key matches trials in several sections.
    """
    sections = load_sections(runs)
    holding = [each for each in sections if any(row.key.startswith(key) for row in each.whole.rows)]
    if len(holding) > 1:
        names = listed([each.folder.name for each in holding])
        raise UsageError(f"the key {key!r} matches trials of {names}: give more of it, or name only one of these runs")
    return (holding or sections)[0]


def is_answer(source: Path) -> bool:
    """Whether this is the folder or the file of an answer of ``bench ask``."""
    return (source / ANSWER).is_file() or source.name == ANSWER


def load(source: Path) -> SweepResult:
    """A run's folder or file as what a report is made of; of one that did not end, what its clients saw.

    Raises:
        UsageError: it is none.
    """
    partial = single_runs.judge_partial(source) if source.is_dir() else None
    return load_whole(source) if partial is None else single(partial, source)
