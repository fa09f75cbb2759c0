"""What a sweep without a conclusion of its own says: which cell is best by its metric, or that none can be told."""

from __future__ import annotations

from ..results.grid import axis_title, describe, in_seconds
from ..results.harmed import UNCHECKED, Harmed
from ..results.result import SweepResult, more_is_better, observed
from ..stats.groups import rank
from ..trial import promises
from ..units import plural
from .model import number_text, seconds_text, world

MOST_CELLS = 60
"""Compared with the best one by one; beyond, what is best is left to the table."""
NAMED = 4


def answer(result: SweepResult) -> str:
    """One to three sentences, computed: violations first, then the best cell and whether the data can tell it apart."""
    if not result.rows:
        return "No trial has finished."
    sentences = violated(result)
    found = [row.result for row in result.rows]
    complete = sum(each.trial == "complete" for each in found)
    if not sentences:
        sentences.append(
            f"{complete:,} of {plural(len(found), 'trial')} are complete, and none of them violated a property."
            if complete < len(found)
            else f"No violation was found in {plural(len(found), 'trial')}."
        )
    best = _best(result)
    return "\n".join([best, *sentences] if best and not violated(result) else [*sentences, *[best] * bool(best)])


def violated(result: SweepResult, *, by_cell: bool = True) -> list[str]:
    """Which cells violated something, and how often, or only how many trials did; empty if none did."""
    if not result.rows:
        return []
    frame = result.frame()
    bad = frame[frame["verdict"] == "invalid"]
    if bad.empty:
        return []
    names = _labels(result)
    cells = [cell for cell in bad["cell"].unique() if cell >= 0]
    told = [
        f"{names[cell]} ({int((bad['cell'] == cell).sum())} of {plural(int((frame['cell'] == cell).sum()), 'trial')})"
        for cell in cells[:NAMED]
    ]
    told += [f"{len(cells) - NAMED} more"] * (len(cells) > NAMED)
    safety, _ = promises.counts(row.result for row in result.rows)
    what = "A property that must hold was violated" if safety else "Liveness, not safety, was violated"
    if len(names) < 2 or not by_cell:
        return [f"{what} in {len(bad):,} of {plural(len(frame), 'trial')}."]
    return [f"{what}: {'; '.join(told)}."]


def harmed(result: SweepResult) -> list[str]:
    """Sentences on the trials that did harm, and on those in which no safety property was checked; empty for none."""
    found = Harmed.of(row.result for row in result.rows)
    sentences = []
    if found.harmful:
        names, points = _labels(result), [row.point for row in result.rows if row.result.harmful]
        cells = [name for name, point in zip(names, result.description.points, strict=True) if point in points]
        where = "; ".join(cells[:NAMED]) + (f" and {len(cells) - NAMED} more" if len(cells) > NAMED else "")
        if len(cells) == len(names):
            where = "every cell"
        sentences.append(f"There was {found.text()}." + (f" Affected: {where}." if len(names) > 1 and cells else ""))
    if found.unchecked:
        some = f" in {found.unchecked:,} of {plural(found.trials, 'trial')}" * (found.unchecked < found.trials)
        sentences.append(f"{UNCHECKED.capitalize()}{some}.")
    return sentences


def _labels(result: SweepResult) -> list[str]:
    """Each cell by the axes that vary: ``nodes 3, election timeout 150-300 ms``."""
    points = result.description.points
    varying = [name for name in result.axes if len({repr(point[name]) for point in points}) > 1]
    return [describe({name: _switched(point[name]) for name in varying}) for point in points]


def _switched(value: object) -> object:
    return ("on" if value else "off") if isinstance(value, bool) else value


def _best(result: SweepResult) -> str:
    """The ranking of the cells without a violation, in the world with more trials."""
    if result.description.saturation is not None:
        from .conclusions import answer as knees

        return knees(result)
    metric = result.description.metric
    frame = result.frame()
    if metric not in frame or not 2 <= len(result.description.points) <= MOST_CELLS:
        return ""
    runtime = str(frame["runtime"].value_counts().index[0])
    frame = frame[frame["runtime"] == runtime]
    names = _labels(result)
    values = {
        names[int(str(cell))]: observed(group, metric).dropna()
        for cell, group in frame.groupby("cell")
        if int(str(cell)) >= 0 and not (group["verdict"] == "invalid").any()
    }
    values = {name: data for name, data in values.items() if len(data)}
    if len(values) < 2:
        return ""
    ranked = rank(values, axis_title(metric), highest=more_is_better(metric))
    sentence = ranked.sentence()
    sentence = sentence[:1].upper() + sentence[1:]
    best = ranked.cells[ranked.best] if ranked.best is not None else None
    if best is None or ranked.indistinguishable:
        return sentence
    text = seconds_text if in_seconds(metric) else number_text
    bounds = f" ({text(best.low)} to {text(best.high)})" if best.known else ""
    kind = "mean" if best.few else "median"
    sentence += f" Its {kind} is {text(best.estimate)}{bounds} over {plural(best.n, 'trial')}, {world(runtime)}."
    point = result.description.points[names.index(str(ranked.best))]
    lost = Harmed.of(row.result for row in result.rows if row.point == point).text()
    return f"{sentence} The best cell did {lost}." if lost else sentence
