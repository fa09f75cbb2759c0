"""What any sweep's data say, whatever its script makes of them: an answer if it gives none, and what to beware of."""

import math
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

import numpy as np

from ...results.answer import sentences
from ...results.columns import extra, metrics
from ...results.grid import axis_title, describe, same
from ...results.mirror import shown
from ...results.result import Conclusion, SweepResult, observed, observed_value
from ...results.store import Row
from ...stats.contest import UNDECIDED
from ...stats.groups import Ranking, rank
from ...stats.looks import Look, look
from ...stats.order import Order, order_effect
from ...stats.significance import any_differ
from ...summary import summarize
from ...summary.metrics import stored_measure
from ...summary.parts import makes_a_choice, parts_of
from ...units import plural
from .phrases import noun_of, what_it_did
from .recommendation import recommendation

if TYPE_CHECKING:
    import pandas as pd

FEW_DETAILS = 3
"""That many are an answer where a script has none, as for a single cell."""
TRANSIENT = 0.05
"""Share of the load: a transient that outlasts the warm-up by more than this is reported."""


def concluded(
    result: SweepResult, conclude: Callable[[SweepResult], Conclusion] | None
) -> tuple[Conclusion, str | None]:
    """What the script concludes, or, without it, what the data say; with what to beware of among the details.

    Returns:
        The conclusion, and a sentence if the script's own function failed: its trials are kept all the same.
    """
    problem = None
    found: Conclusion | None = None
    if conclude is not None and not any(row.result.trial == "complete" for row in result.rows):
        found = Conclusion(answer="No trial was complete." if result.rows else "No trial finished.")
    elif conclude is not None:
        try:
            found = conclude(result)
        except Exception as error:
            problem = failure_of("conclude", error, result)
    if found is None:
        found = answered(Conclusion(answer=""), result)
    elif result.description.choose and result.rows:
        found = _chosen(found, result)
    elif not found.answer:
        few = 0 < len(found.details) <= FEW_DETAILS
        found = replace(found, answer=" ".join(found.details), details=()) if few else answered(found, result)
    elif result.description.want or result.description.most_finalists or _raced(result):  # the script knows none
        found = answered(replace(found, details=(found.answer, *found.details)), result)
    beware = [sentence for sentence in remarks(result) if sentence not in found.answer]
    return replace(found, details=(*found.details, *beware)), problem


def failure_of(function: str, error: Exception, result: SweepResult) -> str:
    """The sentence for a function of the script that raised an error after the trials."""
    name, folder = type(error).__name__, shown(result.folder)
    return f"the script's {function} function failed: {name}: {error}; the trials are kept in {folder}"


def first_sentence(result: SweepResult) -> str:
    """The sentence with which the sweep's own answer begins. It stands above the table of a part."""
    return sentences(recommendation(summarize(result)))[0]


def _chosen(found: Conclusion, result: SweepResult) -> Conclusion:
    """The judge's choice, and then what the script adds to it. A part without the settings has only the latter."""
    if found.answer and summarize(result).by_setting is None:
        return found
    judged = answered(found, result)
    return replace(judged, answer=f"{judged.answer}\n{found.answer}".strip())


def _raced(result: SweepResult) -> bool:
    described = result.description
    return described.decide and summarize(result).form is not None


def recommended(conclusion: Conclusion) -> tuple[str, ...]:
    """The settings that are decided on or equal, or else the rows that a script has marked by itself."""
    if conclusion.ruling is None:
        rows = conclusion.table.rows if conclusion.table else ()
        return tuple(sorted(row.setting for row in rows if row.recommended))
    settled = (each for each in conclusion.ruling.decisions if each.form != UNDECIDED)
    return tuple(sorted(describe(point) for each in settled for point in each.remaining))


def answer(result: SweepResult) -> str:
    """The setting that one would choose, in words."""
    return answered(Conclusion(answer=""), result).answer


def answered(found: Conclusion, result: SweepResult) -> Conclusion:
    """The conclusion with the :func:`answer` in place of its own, and with the decisions behind that."""
    if not result.rows:
        return replace(found, answer="No trial finished.")
    summary = summarize(result)
    if (parts := parts_of(result)) and not makes_a_choice(result):
        return replace(found, answer=first_sentence(parts[0][1]))
    return replace(found, answer=recommendation(summary), ruling=summary.stored(len(result.rows)))


def ranking(result: SweepResult, metric: str | None = None, q: float = 0.5, runtime: str | None = None) -> Ranking:
    """The cells in the order of a metric's quantile over their complete trials.

    Args:
        result: of a sweep.
        metric: a column of metrics; None: the sweep's own.
        q: which quantile.
        runtime: ``sim`` or ``ray``; None: simulated trials where there are any.
    """
    metric = metric or result.description.metric
    trials = (row.result for row in result.rows)
    highest = metric in result.description.maximised or stored_measure(metric, trials).maximise
    runtime = runtime or ("sim" if any(row.result.runtime == "sim" for row in result.rows) else "ray")
    found = rank(samples(result, metric, runtime), axis_title(metric), q=q, highest=highest)
    return replace(found, ruled_out=_ruled_out(result, runtime))


def _ruled_out(result: SweepResult, runtime: str) -> dict[str, str]:
    """The cells that the summary sets aside or rules out, each with the reason."""
    summary = summarize(result)
    reasons: dict[str, str] = {}
    for decision in summary.decisions_in(runtime):
        causes = decision.ruled_out.items()
        said = {group: f"has a worse {noun_of(cause)}" for group, cause in causes if not isinstance(cause, str)}
        said |= {group: what_it_did(group, names, summary) for group, names in decision.aside.items()}
        for group, reason in said.items():
            points = (each for each in result.description.points if group.point.items() <= each.items())
            reasons |= dict.fromkeys(map(describe, points), reason)
    return reasons


def samples(result: SweepResult, metric: str, runtime: str | None = None) -> dict[str, pd.Series[float]]:
    """Cell in words -> the metric of its complete trials (:func:`bench.sweep.observed`); see :func:`ranking`."""
    frame = result.frame()
    if frame.empty:
        return {}
    runtime = runtime or ("sim" if (frame["runtime"] == "sim").any() else "ray")
    rows = frame[(frame["runtime"] == runtime) & (frame["cell"] >= 0)]
    points = result.description.points
    return {describe(points[int(str(cell))]): observed(group, metric) for cell, group in rows.groupby("cell")}


# --- what to beware of ----------------------------------------------------------------------------------------------


def remarks(result: SweepResult) -> list[str]:
    """Sentences on cells that are alike, the order of live trials, the warm-up, and intervals that stayed wide."""
    result = result.judged
    if not result.rows:
        return []
    metric = result.description.metric
    found = [ranking(result).sentence()] if alike_by(result) else []
    order = order_of_live(result, metric)
    if order is not None and order.known:
        found.append("Live trials reuse the same processes. " + order.sentence(axis_title(metric)))
    return [*found, *_precision(result), *_warm_up(result.rows)]


def alike_by(result: SweepResult) -> str:
    """The title of the sweep's metric if the trials show no difference in it between any cells; otherwise empty."""
    described = result.description
    # The answers of these sweeps make their own comparisons.
    if described.command or described.choose or described.shown or described.parts:
        return ""
    known = [values for values in samples(result, described.metric).values() if values.notna().any()]
    return "" if len(known) < 2 or any_differ(known) else axis_title(described.metric)


def order_of_live(result: SweepResult, metric: str) -> Order | None:
    """Whether the order of live trials, which run on processes kept between them, had an effect; None without any.

    Trials are compared only with those of the same sitting, because each sitting begins with new processes.
    """
    rows = [row for row in result.rows if row.result.runtime == "ray"]
    if metric not in metrics():  # a script may measure it in some cells only
        rows = [row for row in rows if metric in extra(row.result)]
    if not rows:
        return None
    values = [observed_value(row.result, metric) for row in rows]
    return order_effect(values, [(row.sitting, describe(row.point)) for row in rows])


def looks(result: SweepResult) -> list[tuple[str, Look]]:
    """(cell in words, the last look at it) of a sweep that adds seeds until its intervals are narrow."""
    asked = result.description.precision
    if asked is None:
        return []
    found = []
    for point in result.description.points:
        seeds = {
            row.result.seed: observed_value(row.result, asked.metric)
            for row in result.rows
            if row.result.runtime == "sim" and same(row.point, point)
        }
        last = None
        for trials in asked.looks():
            if any(seed not in seeds for seed in range(1, trials + 1)):
                break
            last = look([seeds[seed] for seed in range(1, trials + 1)], trials, asked)
            if last.narrow:
                break
        if last is not None:
            found.append((describe(point), last))
    return found


def _precision(result: SweepResult) -> list[str]:
    asked = result.description.precision
    every = looks(result)
    if asked is None or not every:
        return []
    wide = [(label, seen) for label, seen in every if not seen.narrow]
    trials = sorted(seen.trials for _, seen in every)
    head = (
        f"Seeds were added until the {asked.level:.0%} interval of {axis_title(asked.metric)} was within "
        f"+-{asked.width:.1%}, corrected for up to {len(asked.looks())} interim analyses: {trials[0]} to "
        f"{plural(trials[-1], 'seed')} per cell."
    )
    if not wide:
        return [head]
    label, seen = max(wide, key=lambda each: _half(each[1]))
    how = f"+-{_half(seen):.1%}" if math.isfinite(_half(seen)) else "infinity"
    return [head, f"{len(wide)} of {plural(len(every), 'cell')} stayed wider; the widest, {label}, is at {how}."]


def _half(seen: Look) -> float:
    found = seen.interval
    if not found.known or not found.estimate or not math.isfinite(found.high - found.low):
        return math.inf
    return (found.high - found.low) / 2 / abs(found.estimate)


def _warm_up(rows: Sequence[Row]) -> list[str]:
    """Cells whose response times became steady clearly after their warm-up, in the median over trials."""
    late: dict[str, list[float]] = {}
    for row in rows:
        if row.result.trial == "complete" and row.result.steady_s is not None:
            spec = row.result.spec
            beyond = row.result.steady_s - (spec.warmup + TRANSIENT * spec.duration) / 1e9
            late.setdefault(describe(row.point), []).append(beyond)
    told = {label: values for label, values in late.items() if float(np.median(values)) > 0}
    if not told:
        return []
    worst = max(told, key=lambda label: float(np.median(told[label])))
    steady = [r.result.steady_s for r in rows if describe(r.point) == worst and r.result.steady_s is not None]
    return [
        f"In {len(told)} of {plural(len(late), 'cell')} the warm-up was too short for response times to become "
        f"steady (MSER-5): the worst is {worst}, which is steady only after {float(np.median(steady)):.3g} s."
    ]
