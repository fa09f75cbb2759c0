"""The finalists and the defaults once more, live: what simulation says of them, and what real processes say.

The answer of a simulated study rests on the simulator's
network, disks and processors being like real ones; a few live trials show whether they are, for this study's figures.
"""

import math
from collections.abc import Collection, Sequence
from contextlib import closing
from pathlib import Path

import msgspec
import numpy as np

from ..errors import UsageError
from ..report.sentences import lost_hosts, sharing
from ..report.sentences.study_words import text_of
from ..results.store import RunFolder
from ..results.study.live import FILE, Beside, LiveResult, Order
from ..results.study.numbers import Number, read, written
from ..results.study.phases import FRESH
from ..results.study.record import Finalist, StudyResult, shown_name
from ..stats.significance import p_value
from ..support.provenance import code_version, provenance
from ..units import plural
from . import metrics
from .measurement import Measurement, harm_of, measurements_in, same_point
from .measuring import Measuring
from .outcome import fresh_seeds
from .progress import Progress
from .search import broken_flags
from .study import Study

FOLDER = "live"
LEVEL = 0.05
"""Of a difference between live and simulated trials, divided by the number of comparisons (Bonferroni)."""
MIDDLE = (0.05, 0.95)


def again_live(
    study: Study,
    result: StudyResult,
    folder: Path,
    trials: int,
    progress: Progress,
    *,
    jobs: int | None = None,
    address: str | None = None,
    wait_s: float | None = None,
    floor: bool = True,
) -> LiveResult:
    """Run the front and the defaults of a finished study live, so many trials each, and say what agrees.

    Args:
        study: resolved.
        result: finished.
        folder: of the study; live trials that are kept there are not run again.
        trials: a finalist, on the first fresh seeds, the same for all.
        progress: told of each trial.
        jobs: trials at once, at most.
        address: of a running Ray cluster.
        wait_s: seconds to wait for its CPUs.
        floor: whether results are compared with the floor.

    Raises:
        UsageError: the study has no trials.
        HarnessError: the live runtime failed; what had finished is kept.
    """
    if study.trial is None:
        raise UsageError(f"the study {study.name} has a function, no trial: there is nothing to run live")
    chosen = [each for each in result.finalists if each.front or each.default]
    # A round takes each once, so that what drifts on a machine hits all of them alike.
    wanted = [(each.point, study.fresh_seed(number)) for number in range(1, trials + 1) for each in chosen]
    measuring = Measuring(
        study,
        folder / FOLDER,
        jobs=jobs,
        address=address,
        wait_s=wait_s,
        floor=floor,
        finished=progress.finished,
        remark=progress.note,
        repeats_live=True,
    )
    progress.follow(measuring.runner, folder.name, len(measuring.current))
    with closing(measuring):
        text = f"measuring {len(chosen)} finalists and defaults live, {plural(trials, 'trial')} each"
        progress.phase(text, measuring.unknown(wanted))
        measured = measuring.measure(wanted)
    found = {each.name: measured[place :: len(chosen)] for place, each in enumerate(chosen)}
    live = compared(study, result, chosen, measurements_in(RunFolder(folder)).values(), found)
    RunFolder(folder).write_json(FILE, live)
    return live


# --- what agrees ----------------------------------------------------------------------------------------------------


def compared(
    study: Study,
    result: StudyResult,
    chosen: Sequence[Finalist],
    simulated: Collection[Measurement],
    live: dict[str, list[Measurement]],
) -> LiveResult:
    """Both worlds side by side, in figures and in words."""
    comparisons = len(chosen) * len(study.objectives)
    # Up to release 0.5.0, every study had the trial seeds of the first.
    rows, seeds = [], {*fresh_seeds(study), *range(FRESH + 1, FRESH + study.confirm + 1)}
    for each in chosen:
        fresh = {
            (at, m.seed): msgspec.structs.replace(m, condition=at)
            for at, point in enumerate(study.under_each(each.point))
            for m in simulated
            if m.seed in seeds and same_point(m.point, point)
        }
        for objective in study.objectives:
            before, after = (metrics.values(found, objective) for found in (list(fresh.values()), live[each.name]))
            rows.append(_beside(each.name, objective.name, before, after, comparisons))
    every = [one for each in chosen for one in live[each.name]]
    orders = _orders(study, result, rows)
    observed = [each for each in (*study.constraints, *study.watched) if each.computed is None]
    broken = {
        each.name: {c.name: count for c in observed if (count := sum(broken_flags(live[each.name], c)))}
        for each in chosen
    }
    violations, stuck = (sum(getattr(one, what) for one in every) for what in ("unsafe", "stuck"))
    void = sum(one.trial != "complete" for one in every)
    answer = _answer(study, result, rows, orders, broken, len(every), violations, stuck, void)
    answer += [f"Live, {each.title} did {lost}." for each in chosen if (lost := harm_of(live[each.name]).text())]
    answer += sharing.cautions([(each.title, [one.result for one in live[each.name] if one.result]) for each in chosen])
    answer += lost_hosts.told([one.result for one in every if one.result])
    return LiveResult(
        answer=tuple(answer),
        rows=tuple(rows),
        orders=tuple(orders),
        broken={name: found for name, found in broken.items() if found},
        trials=len(every),
        violations=violations,
        stuck=stuck,
        void=void,
        provenance=provenance(),
    )


def _beside(name: str, objective: str, before: Sequence[float], live: Sequence[float], comparisons: int) -> Beside:
    p, inside = p_value(before, live), 0
    if before and live:
        low, high = (float(np.quantile(before, q, method="nearest")) for q in MIDDLE)
        inside = sum(low <= value <= high for value in live)
    return Beside(
        finalist=name,
        objective=objective,
        simulated=written(_median(before)),
        live=written(_median(live)),
        inside=inside,
        trials=len(live),
        p=p,
        differs=p < LEVEL / comparisons,
    )


def _median(values: Sequence[float]) -> float:
    """The higher of the two in the middle: infinite ones have no mean."""
    return sorted(values)[len(values) // 2] if values else math.nan


def _orders(study: Study, result: StudyResult, rows: Sequence[Beside]) -> list[Order]:
    at = {(row.finalist, row.objective): row for row in rows}
    found = []
    for comparison in result.comparisons:
        for objective in study.objectives:
            theirs = at.get((comparison.default, objective.name))
            mine = at.get((result.recommended or "", objective.name))
            if theirs is None or mine is None or not comparison.told_apart[objective.name]:
                continue
            ratios = [_ratio(theirs.simulated, mine.simulated), _ratio(theirs.live, mine.live)]
            found.append(
                Order(
                    default=comparison.default,
                    objective=objective.name,
                    simulated=written(ratios[0]),
                    live=written(ratios[1]),
                    same=(ratios[0] > 1) == (ratios[1] > 1) and not math.isnan(ratios[1]),
                )
            )
    return found


def _too_few(inside: int, trials: int) -> bool:
    """Whether all live trials together lie less often in the middle than simulated ones would (binomial test)."""
    from scipy.stats import binomtest

    return trials > 0 and bool(binomtest(inside, trials, MIDDLE[1] - MIDDLE[0], "less").pvalue < LEVEL)


def _ratio(a: Number, b: Number) -> float:
    first, second = read(a), read(b)
    return first / second if second > 0 and math.isfinite(second) else math.nan


def _answer(
    study: Study,
    result: StudyResult,
    rows: Sequence[Beside],
    orders: Sequence[Order],
    broken: dict[str, dict[str, int]],
    trials: int,
    violations: int,
    stuck: int,
    void: int,
) -> list[str]:
    each = trials // max(1, len(broken))
    called = {one.name: shown_name(one.name) if one.default else one.settings for one in result.finalists}
    lines = [f"Live, {len(broken)} finalists and defaults, {plural(each, 'trial')} each:"]
    for objective in study.objectives:
        mine = [row for row in rows if row.objective == objective.name]
        differ = [row for row in mine if row.differs]
        ratios = [r for row in mine if math.isfinite(r := _ratio(row.live, row.simulated))]
        inside, of = sum(row.inside for row in mine), sum(row.trials for row in mine)
        if not of:
            lines.append(f"{objective.title}: not observed live.")
            continue
        text = f"{objective.title}: {inside} of {plural(of, 'live trial')} lie in the middle 90% of the simulated ones"
        if _too_few(inside, of):
            text += ", fewer than expected by chance, so live trials differ somewhat from simulated ones"
        if ratios:
            text += f"; live medians are {min(ratios):.2f} to {max(ratios):.2f} times the simulated"
        if len(differ) == len(mine) > 2:
            lines.append(f"{text}. Live and simulation differ for every one.")
        elif differ:
            shown = [
                f"{called[row.finalist]} ({text_of(read(row.live), objective.unit)}, simulated "
                f"{text_of(read(row.simulated), objective.unit)})"
                for row in differ
            ]
            lines.append(f"{text}. Live and simulation differ for {'; '.join(shown)}.")
        else:
            lines.append(f"{text}. No single candidate shows a significant difference.")
    if orders:
        other = [f"{shown_name(o.default)} in {result.title_of(o.objective)}" for o in orders if not o.same]
        kept = len(orders) - len(other)
        text = f"Differences between the recommended setting and a default: {kept} of {len(orders)} point the same way"
        lines.append(f"{text} live{'; not ' + ', '.join(other) if other else ''}.")
    listed = [
        f"{name} in {count} of {each} ({called[who]})" for who, found in broken.items() for name, count in found.items()
    ]
    lines.append(f"Constraints broken live: {', '.join(listed)}." if listed else "No constraint was broken live.")
    lines.append(f"Violations of a safety property live: {violations}; of liveness: {stuck}; void trials: {void}.")
    before = result.description.code_version
    if before and before != code_version():
        lines.append("The code has changed since the study was simulated.")
    return lines
