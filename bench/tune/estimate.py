"""How long a study will take, before it begins."""

from __future__ import annotations

import time
from statistics import fmean

import msgspec

from ..execution.preloads import simulated_preload_s, without_long_preload
from ..execution.runner import estimate_live_s
from ..execution.worker import run_one
from ..platforms import usable_cores
from ..subject import subject_of
from ..trial import Trial
from ..units import in_words
from .budget import fresh_trials
from .runtimes import corners
from .starts import starts
from .study import Study

LONG_S = 1800.0
"""From here on less is offered."""
SHORT_S = 600.0
"""What is offered takes so long, if the study can be as short as that."""
FEWEST = 8
"""Candidates, and fresh seeds, of the shortest study that is offered."""
PART = 20
"""One in so many of a trial's seconds is simulated first; where that says that all would take ..."""
ENOUGH_S = 20.0
"""... so long, they are not."""
REAL_S = 3.0
"""A trial of a real system beyond its load: starting and ending its servers."""


def told(study: Study, candidates: int, again: int, jobs: int | None = None) -> str:
    """The time in words, and how to have it shorter where it is long.

    Args:
        study: resolved.
        candidates: to try, each on as many seeds as its looks allow.
        again: trials on fresh seeds at the end.
        jobs: trials at once; None: every core.
    """
    one_s, alone = trial_s(study)
    one_s *= len(study.across) or 1
    cores = 1 if alone else jobs or usable_cores()
    noisy = study.most_candidates if study.fitted and study.constraints else candidates
    searches = (candidates * study.looks[0], noisy * study.looks[-1])
    least, most = (one_s * (trials + again) / cores for trials in searches)
    low, high = in_words(least), in_words(most)
    unit = " " + high.rpartition(" ")[2]
    text = f"about {low}" if low == high else f"about {low.removesuffix(unit)} to {high}"
    return f"{text}; {less(study, candidates, one_s / cores)}" if most > LONG_S else text


def warned(study: Study, jobs: int | None = None) -> str:
    """What to say of a long or live study before it begins; nothing of any other."""
    points = study.points
    text = told(study, study.candidates if points is None else len(points), fresh_trials(study), jobs)
    return f"This study takes {text}." if ";" in text or study.runtime == "ray" else ""


def less(study: Study, candidates: int, one_s: float) -> str:
    """The largest study of :data:`SHORT_S`, or the smallest that is worth it, as options.

    Args:
        study: which takes long.
        candidates: it would try.
        one_s: of each trial, with as many at once as there will be.
    """
    again, text = fresh_trials(study) // study.confirm, ""
    for part in (1, 2, 4, 8, 16, 32):
        few, fresh = (min(number, max(FEWEST, number // part)) for number in (candidates, study.confirm))
        takes_s = one_s * (few * study.looks[0] + fresh * again)
        text = f"--candidates {few} --seeds {study.looks[0]} --confirm {fresh} takes {in_words(takes_s)}"
        if takes_s <= SHORT_S:
            break
    if (few, fresh, study.looks[0]) == (candidates, study.confirm, study.looks[-1]):
        return "it is small already" + ", and more cores (--address) shorten it" * (study.runtime != "ray")
    return text


def trial_s(study: Study) -> tuple[float, bool]:
    """Seconds that a trial takes, and whether it runs alone: one is run, or of a real system reckoned."""
    point = corners(study)[0]
    trial = None if study.function is not None else study.build(point, 1)
    if trial is not None and trial.runtime == "ray":
        trials = [study.build(each, 1) for each in starts(study) or [point]]  # their lengths may differ
        return fmean(estimate_live_s(each) + REAL_S * subject_of(each.protocol).real for each in trials), True
    if trial is not None:
        return _simulated_s(without_long_preload(trial), study.runs) + simulated_preload_s(trial, study.runs), False
    took = 0.0
    for seed in (1, 2):  # the first also imports what all need
        began = time.perf_counter()
        if study.function is not None:
            study.function(**study.arguments(point), seed=seed)
        took = time.perf_counter() - began
    return took, False


def _simulated_s(trial: Trial, entry: str) -> float:
    """Of a short piece without faults, which tells of hundreds of nodes in seconds; of a quick trial, all of it."""
    piece = msgspec.structs.replace(trial, duration=max(1, trial.duration // PART), warmup=0, faults=())

    def timed(run: Trial) -> float:
        began = time.perf_counter()
        run_one(run, entry)
        return time.perf_counter() - began

    timed(piece)  # it also imports what all need
    whole = PART * timed(msgspec.structs.replace(piece, seed=2))
    return whole if whole > ENOUGH_S else timed(trial)
