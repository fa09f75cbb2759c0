"""What a study found, measured again on fresh seeds: the candidates that did best owe part of it to their seeds, and
only seeds that the search has not seen show how much (the winner's curse).
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

import msgspec

from .. import display
from ..checkers.harm import Harm
from ..errors import UsageError
from ..history.readers.text import json_text
from ..stats.intervals import LEVEL, Interval, interval, share
from ..stats.rare import Lengths
from ..stats.significance import below
from ..units import plural
from .log import Measurement, Number, harm_of, read, same_point, sample, written
from .measuring import Wanted
from .resampling import Stability
from .search import (
    ALWAYS,
    MOST_VOID,
    STUCK,
    VIOLATIONS,
    Candidate,
    Search,
    broken_flags,
    finalists,
    front,
    same_setting,
)
from .study import FRESH, YOURS, Objective, Study
from .tie_break import safest

SCHEMA_VERSION = 1
FILE = "study.json"


class Estimate(msgspec.Struct, frozen=True, kw_only=True):
    """An :class:`bench.stats.intervals.Interval` as JSON holds it; ``n`` trials."""

    value: Number
    low: Number
    high: Number
    n: int
    method: str

    @classmethod
    def of(cls, found: Interval) -> Estimate:
        """From an interval."""
        return cls(
            value=written(found.estimate),
            low=written(found.low),
            high=written(found.high),
            n=found.n,
            method=found.method,
        )

    @property
    def number(self) -> float:
        """The estimate; NaN for unknown, infinite for beyond what was observed."""
        return read(self.value)

    @property
    def bounds(self) -> tuple[float, float]:
        """Of the interval; NaN where there is none."""
        return read(self.low), read(self.high)


class Kept(msgspec.Struct, frozen=True, kw_only=True):
    """How a constraint fared.

    Attributes:
        broken: trials that broke it, of ``trials`` in which it was observed.
        share: with Wilson's interval.
        tolerated: share.
        word: ``holds`` (the interval lies within what is tolerated), ``broken`` (beyond), else ``likely`` or
            ``unlikely``, by where the estimate lies. Where nothing is tolerated, no break in any trial ``holds``.
        computed: a formula decided it, and no trial.
    """

    broken: int
    trials: int
    share: Estimate
    tolerated: float
    word: str
    computed: bool = False


class Finalist(msgspec.Struct, frozen=True, kw_only=True):
    """A candidate or a default, on fresh seeds.

    Attributes:
        name: of the default, or the candidate's number as ``#17``.
        point: its values.
        settings: the same in words, by what a user would set.
        default: whether it is one.
        source: where a default is documented.
        searched: value of each objective on the seeds of the search; None for a default outside of the ranges.
        objectives: the same on fresh seeds.
        constraints: name -> how it fared.
        violations, void, trials: counts on fresh seeds; violations are of safety.
        feasible: whether it keeps every constraint, by the estimates.
        front: whether it is feasible, not passed over, and no other such finalist is better.
        alike: names of feasible others that the trials cannot tell from it in any objective.
        harm, harmful: the sum of each harm that was measured on fresh seeds, and the trials that did any.
        passed_over: it is feasible, but an interval crosses a bound and another finalist is safer.
        keys, shown: if it ran live, the keys of its fresh trials, and ``settings`` by name.
    """

    name: str
    point: dict[str, Any]
    settings: str
    default: bool = False
    source: str = ""
    searched: dict[str, Number] | None = None
    objectives: dict[str, Estimate]
    constraints: dict[str, Kept]
    violations: int
    void: int
    trials: int
    feasible: bool
    front: bool = False
    alike: tuple[str, ...] = ()
    harm: dict[str, Harm] = {}
    harmful: int = 0
    passed_over: bool = False
    keys: tuple[str, ...] = ()
    shown: dict[str, Any] = {}

    @property
    def title(self) -> str:
        """Its settings, and its name unless that is only a number of the search."""
        return f"{self.settings} ({self.name})" if self.default else self.settings


class Tried(msgspec.Struct, frozen=True, kw_only=True):
    """A candidate of the search, as it is kept; see :class:`bench.tune.search.Candidate`."""

    number: int
    point: dict[str, Any]
    values: dict[str, Number]
    excess: dict[str, float]
    seeds: int
    fate: str
    default: str | None = None
    harm: dict[str, Harm] = {}
    harmful: int = 0


class Influence(msgspec.Struct, frozen=True, kw_only=True):
    """How much a parameter matters to a figure: its share (of all parameters), with an interval over candidates."""

    parameter: str
    figure: str
    share: float
    low: float
    high: float


class Comparison(msgspec.Struct, frozen=True, kw_only=True):
    """The recommended candidate beside a default.

    Attributes:
        default: its name.
        ratios: objective -> the default's value over the recommended one's; None where it cannot be formed.
        told_apart: objective -> whether the trials show a difference, corrected for the number of comparisons.
        text: in words.
    """

    default: str
    ratios: dict[str, float | None]
    told_apart: dict[str, bool]
    text: str


class ObjectiveNote(msgspec.Struct, frozen=True, kw_only=True):
    """What a reader of ``study.json`` needs to know of an objective."""

    name: str
    statistic: str
    unit: str
    maximise: bool
    label: str = ""

    @property
    def title(self) -> str:
        """What readers see."""
        return self.label or self.name


class StudyResult(msgspec.Struct, frozen=True, kw_only=True):
    """A finished (or interrupted) study: ``study.json``.

    Attributes:
        answer: the recommendation, a sentence a line.
        details: what it rests on.
        system, current: for which it answers, and what that was set to; empty: none in particular.
        candidates, confirm: asked for: candidates to try, and fresh seeds.
        recommended: name of a finalist; None where none keeps the constraints.
        undecided: the trials cannot tell the best candidates apart.
        violations: trials that violated a safety property; ``stuck``: liveness alone, so that their candidates are out.
        optuna_s: CPU time spent in Optuna; ``took_s``: wall time of the latest sitting.
        ran, looked_up: trials run in the latest sitting, and found measured before.
        want: what the user said counts; ``stalls``: that were measured on the user's machines.
        stability: how often other seeds would recommend the same.
        looks: seeds after which each candidate was judged; empty in studies that were kept before it was.
        paste: the recommendation as the system reads it.
        unused: settings that did not count.
        read: what was read from the user's files of measurements, one line per file.
        steps: the front of two objectives in words.
        harmful, unchecked: trials that did harm, and valid ones in which no safety property was checked.
        real: the trials ran on actors or real servers, not in the simulator.
        computed: its metrics were computed, not simulated.
        runtime: ``sim`` or ``ray``; empty for a function.
        version: of the code and the script. Trials of another version in its folder do not count.
        stated: sentences that the first screen and the published answer always show.
        command: the arguments that built a study without a script.
        columns: those of a sweep's frame that its constraints bound.
    """

    schema_version: int = SCHEMA_VERSION
    name: str
    question: str
    script: str = ""
    settings: dict[str, Any] = {}
    system: str = ""
    current: str = ""
    sampler: Literal["tpe", "nsga2", "random"] = "tpe"
    seed: int = 1
    candidates: int = 0
    confirm: int = 0
    parameters: tuple[str, ...] = ()
    objectives: tuple[ObjectiveNote, ...] = ()
    constraints: tuple[str, ...] = ()
    biases: tuple[str, ...] = ()
    finished: bool = False
    answer: tuple[str, ...] = ()
    details: tuple[str, ...] = ()
    recommended: str | None = None
    undecided: bool = False
    finalists: tuple[Finalist, ...] = ()
    comparisons: tuple[Comparison, ...] = ()
    influences: tuple[Influence, ...] = ()
    tried: tuple[Tried, ...] = ()
    trials: int = 0
    violations: int = 0
    stuck: int = 0
    failed: int = 0
    optuna_s: float = 0.0
    took_s: float = 0.0
    ran: int = 0
    looked_up: int = 0
    sittings: tuple[dict[str, Any], ...] = ()
    want: str = ""
    stalls: Lengths | None = None
    stability: Stability | None = None
    looks: tuple[int, ...] = ()
    paste: str = ""
    unused: tuple[str, ...] = ()
    read: tuple[str, ...] = ()
    steps: tuple[str, ...] = ()
    harmful: int = 0
    unchecked: int = 0
    real: bool = False
    computed: bool = False
    runtime: str = ""
    version: str = ""
    stated: tuple[str, ...] = ()
    command: str = ""
    columns: tuple[str, ...] = ()

    @property
    def ranked(self) -> list[Finalist]:
        """The finalists: the recommended one, the present one, those that meet the constraints, then the rest."""
        first = (self.recommended, YOURS)
        return sorted(self.finalists, key=lambda each: (*(each.name != name for name in first), not each.feasible))

    @property
    def interval(self) -> str:
        """What the bounds of an estimate are called."""
        return interval_name(self.runtime, self.confirm)

    def title_of(self, metric: str) -> str:
        """What readers see of an objective or a constraint with this name."""
        return next((note.title for note in self.objectives if note.name == metric), metric)

    def __repr__(self) -> str:
        counts = plural(len(self.tried), "candidate"), plural(self.trials, "trial")
        return display.short_repr(self, self.name, *counts)

    def _repr_html_(self) -> str:
        return display.as_html(self)

    @classmethod
    def load(cls, folder: Path) -> StudyResult:
        """Read a study's folder.

        Raises:
            UsageError: it is not one.
        """
        file = folder / FILE
        try:
            return msgspec.json.decode(json_text(file), type=cls)
        except OSError:
            raise UsageError(f"{folder} is not the folder of a study: it has no {FILE}") from None
        except msgspec.MsgspecError as error:
            raise UsageError(f"{file} is not the result of a study: {error}") from None


# --- measuring again ------------------------------------------------------------------------------------------------


@dataclass(frozen=True)
class Again:
    """A candidate or default with its measurements on fresh seeds."""

    name: str
    candidate: Candidate | None
    point: dict[str, Any]
    found: tuple[Measurement, ...]
    source: str = ""
    default: bool = False

    def values(self, objective: Objective) -> list[float]:
        """Of an objective, over its complete trials."""
        return sample(self.found, objective.name)


def fresh_seeds(study: Study) -> range:
    """Seeds that no search uses."""
    return range(FRESH + 1, FRESH + study.confirm + 1)


def again(
    study: Study,
    search: Search,
    measure: Callable[[Sequence[Wanted]], list[Measurement]],
    plan: Callable[[Sequence[Wanted]], None] = lambda _: None,
    more: Sequence[Candidate] = (),
) -> list[Again]:
    """Measure the finalists, ``more`` and every default on fresh seeds, the same for all; ``plan`` is told what."""
    rows: list[Again] = []
    for default in study.defaults:
        tried = next((each for each in search.candidates if same_point(each.point, default.point)), None)
        rows.append(Again(default.name, tried, dict(default.point), (), default.source, True))
    for candidate in [*finalists(search, study), *more]:
        if not any(same_setting(candidate.point, row.point, study) for row in rows):
            rows.append(Again(f"#{candidate.number}", candidate, candidate.point, ()))
    seeds = fresh_seeds(study)
    wanted = [(row.point, seed) for seed in seeds for row in rows]
    plan(wanted)
    found = iter(measure(wanted))
    columns = [[next(found) for _ in rows] for _ in seeds]
    return [
        Again(row.name, row.candidate, row.point, tuple(column[i] for column in columns), row.source, row.default)
        for i, row in enumerate(rows)
    ]


def kept(found: Sequence[Measurement], study: Study) -> dict[str, Kept]:
    """How each constraint fared, violations of safety first, then of liveness."""
    counts = {VIOLATIONS: ([each.unsafe for each in found], 0.0), STUCK: ([each.stuck for each in found], 0.0)}
    for constraint in study.constraints:
        counts[constraint.name] = (broken_flags(found, constraint), constraint.tolerated)
    computed = {each.name for each in study.constraints if each.computed is not None}
    return {name: _kept(flags, tolerated, name in computed) for name, (flags, tolerated) in counts.items()}


def _kept(flags: Sequence[bool], tolerated: float, computed: bool) -> Kept:
    found = share(list(flags))
    broken, n = sum(flags), len(flags)
    if n == 0:
        word = "unknown"
    elif tolerated == 0:
        word = "broken" if broken else "holds"
    elif found.high <= tolerated:
        word = "holds"
    elif found.low > tolerated:
        word = "broken"
    else:
        word = "likely" if found.estimate <= tolerated else "unlikely"
    return Kept(broken=broken, trials=n, share=Estimate.of(found), tolerated=tolerated, word=word, computed=computed)


def estimate(row: Again, objective: Objective) -> Interval:
    """An objective over fresh seeds."""
    return interval(row.values(objective), objective.quantile)


def interval_name(runtime: str, trials: int) -> str:
    """What :func:`estimate` gives for so many trials."""
    return "range" if interval(range(trials)).level < LEVEL else "95% interval"


def apart(a: Again, b: Again, objective: Objective, comparisons: int) -> bool:
    """Whether the trials show that two differ in an objective, as one of so many comparisons."""
    one, other = a.values(objective), b.values(objective)
    return any(below(*pair, comparisons, q=objective.quantile) for pair in ((one, other), (other, one)))


def summarise(rows: Sequence[Again], study: Study) -> list[Finalist]:
    """One finalist a row: intervals, constraints, the front of those that keep them, and who is like whom."""
    fields: list[dict[str, Any]] = []
    for row in rows:
        constraints = kept(row.found, study)
        found = {each.name: estimate(row, each) for each in study.objectives}
        void = sum(each.trial != "complete" for each in row.found)
        feasible = (
            all(each.word in ("holds", "likely") for each in constraints.values())
            and all(math.isfinite(each.estimate) for each in found.values())
            and void <= MOST_VOID * len(row.found)
        )
        searched, harmed = None, harm_of(row.found)
        if row.candidate is not None:
            named = zip(study.objectives, row.candidate.values, strict=True)
            searched = {objective.name: written(number) for objective, number in named}
        fields.append(
            {
                "name": row.name,
                "point": row.point,
                "settings": study.described(row.point),
                "default": row.default,
                "source": row.source,
                "searched": searched,
                "objectives": {name: Estimate.of(each) for name, each in found.items()},
                "constraints": constraints,
                "violations": constraints[VIOLATIONS].broken,
                "void": void,
                "trials": len(row.found),
                "feasible": feasible,
                "harm": harmed.total,
                "harmful": harmed.harmful,
                "keys": tuple(each.key for each in row.found) if study.runtime == "ray" else (),
                "shown": study.set_to(row.point) if study.runtime == "ray" else {},
            }
        )
    good = [i for i, each in enumerate(fields) if each["feasible"]]
    safe = [good[i] for i in safest([rows[i].found for i in good], study)]
    values = [[fields[i]["objectives"][each.name].number for each in study.objectives] for i in safe]
    best = {safe[i] for i in front(values, study)}
    # Every pair of the feasible is compared in every objective: that many chances to see a difference by luck.
    comparisons = max(1, len(good) * (len(good) - 1) // 2 * len(study.objectives))
    for i, each in enumerate(fields):
        each["front"] = i in best
        each["passed_over"] = i in good and i not in safe
        others = [j for j in safe if j != i] if i in safe else []
        each["alike"] = tuple(
            rows[j].name
            for j in others
            if not any(apart(rows[i], rows[j], objective, comparisons) for objective in study.objectives)
        )
    return [Finalist(**each) for each in fields]


def tried(search: Search, study: Study) -> tuple[Tried, ...]:
    """The candidates of a search as they are kept."""
    names = [*ALWAYS, *(each.name for each in study.constraints)]
    return tuple(
        Tried(
            number=each.number,
            point=each.point,
            values={o.name: written(v) for o, v in zip(study.objectives, each.values, strict=True)},
            excess=dict(zip(names, each.excess, strict=True)),
            seeds=len(each.found),
            fate=each.fate,
            default=each.default,
            harm=harm_of(each.found).total,
            harmful=harm_of(each.found).harmful,
        )
        for each in search.candidates
    )


def point_of(result: StudyResult, name: str) -> Mapping[str, Any]:
    """The values of a finalist."""
    return next(each.point for each in result.finalists if each.name == name)
