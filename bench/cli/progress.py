"""What a person sees while a trial runs."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from ..execution.monitor import Monitor
from ..results.running import State, StateFile
from ..single.summary import console
from ..trial import Trial
from ..trial.sample import Sample, listening


@contextmanager
def progress(quiet: bool) -> Iterator[Callable[[str], None]]:
    """Shows in which phase the run is: in place on a terminal, else a line each; on standard error."""
    if quiet:
        yield lambda text: None
        return
    err = console(to_stderr=True)
    if not err.is_terminal:
        yield lambda text: err.print(text, style="dim")
        return
    with err.status("starting") as status:
        yield status.update


@contextmanager
def watched(trial: Trial, folder: Path | None, say: Callable[[str], None]) -> Iterator[Callable[[str], None]]:
    """Show and export the samples of a single trial, and keep its state in its folder, if it has one.

    Yields:
        The function that the trial calls with its phases, in place of ``say``.
    """
    monitor, phase = Monitor(trial.protocol if folder is None else folder.name), ""
    in_place = console(to_stderr=True).is_terminal

    def show(cell: str, seed: int, sample: Sample) -> None:
        if in_place or sample.is_logged:
            say(str(sample))

    def enter(text: str) -> None:
        nonlocal phase
        phase = text
        say(text)

    def state() -> State:
        trials = monitor.trials()
        left_s = max(0.0, (last := trials[0].samples[-1]).duration_s - last.at_s) if trials else None
        # During the load, the samples say more recently how far it has come.
        return State(total=1, left_s=left_s or None, phase="" if left_s else phase, trials=trials)

    monitor.show = show
    with ExitStack() as stack:
        if folder is not None:  # a single trial is not resumed, so its state is of no use afterwards
            stack.callback(stack.enter_context(StateFile(folder, state)).remove)
        stack.callback(monitor.end_all)
        stack.enter_context(listening(partial(monitor.add, 0, trial.protocol, trial.seed)))
        yield enter
