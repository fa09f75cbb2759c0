"""How long a study will take is said before it begins."""

from types import SimpleNamespace

import pytest

from bench.results.grid import Cell
from bench.sweep import preparing
from bench.trial import Trial
from bench.tune import TuneOptions, dryrun
from bench.tune.options import resolve
from bench.units import in_words

from . import studies


@pytest.mark.parametrize(("trial_s", "said"), [(90.0, ["54 simulated trials", "40 minutes on 2 cores"]), (1.0, [])])
def test_a_long_study_says_how_long_it_takes(trial_s: float, said: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    """Six candidates have four seeds each, and six finalists five."""
    monkeypatch.setattr(preparing, "_simulated_s", lambda trial, entry: trial_s)
    text = dryrun.warning(resolve(studies.trials(finalists=6), TuneOptions()), jobs=2)
    assert bool(text) == bool(said) and all(each in text for each in said)


@pytest.mark.parametrize(("speed", "ran_s"), [(0.1, [0.25, 0.25, 5.0]), (100.0, [0.25, 0.25])])
def test_of_a_slow_trial_only_a_piece_is_run(monkeypatch: pytest.MonkeyPatch, speed: float, ran_s: list[float]) -> None:
    clock, ran = [0.0], []

    def run(trial: Trial, entry: str) -> None:
        ran.append(trial.duration / 1e9)
        clock[0] += speed * trial.duration / 1e9

    monkeypatch.setattr(preparing, "run_one", run)
    monkeypatch.setattr(preparing, "time", SimpleNamespace(perf_counter=lambda: clock[0]))
    simulated_s, _ = preparing.estimate_s([Cell(0, {}, studies.trial(3, 0.5))], 1, 0, 1, studies.trials().runs)
    assert simulated_s == pytest.approx(5 * speed) and ran == ran_s


@pytest.mark.parametrize(
    ("length_s", "said"), [(0.2, "1 s"), (99.0, "99 s"), (100.0, "2 minutes"), (3600.0, "60 minutes")]
)
def test_times_are_said_as_people_say_them(length_s: float, said: str) -> None:
    assert in_words(length_s) == said
