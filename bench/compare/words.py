"""A comparison as people read it: verdicts first, then what got worse, what got better, and what was not seen."""

import math
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from ..checkers import harm as harms
from ..metrics.catalog import LONGEST_OUTAGE, OUTAGE
from ..report.sentences.numbers import value_text
from ..report.tables.model import seconds_text
from ..results import answer
from ..results.grid import axis_title
from ..results.harmed import UNCHECKED, harm_in
from ..stats.effects import size_of
from ..stats.significance import FEWEST, MOST
from ..summary.metrics import Measure, measure, own_measure
from ..trial.capacity import CAPACITY
from ..units import listed, plural
from .changes import Change
from .comparing import Comparison, Verdicts
from .differences import conditions_text

MOST_HELD_UP = 8
UNDERSTATED = (
    "A latency with * was measured under overload, or omits an outage during which a closed loop sent nothing."
)
OVERLAPPING = (
    "An estimate got worse, but the ranges of the two sides overlap. With a steady load at a higher --rate on "
    "both sides, the trials could tell."
)
OTHER_DEFAULTS = (
    "UNKNOWN: the two sides derived different loads ({}), so run the same cells with --baseline, which takes the "
    "baseline's values"
)
OTHER_RULES = (
    "UNKNOWN: the two sides were measured by different rules (metrics_version), so record the baseline again with this "
    "release"
)


def _measure(each: Change) -> Measure:
    return own_measure(each.metric) if each.own else measure(each.metric)


def _medians(each: Change) -> Iterator[str]:
    """Before and after."""
    metric = _measure(each)
    for at, value in enumerate((each.before, each.after)):
        if not each.trials[at]:
            yield "not measured"
        elif (bound := each.less_than[at]) is not None:
            yield f"less than {value_text(metric, bound)}"
        else:
            text = value_text(metric, math.inf if value is None else value)
            yield "at least " * each.at_least[at] + text + " *" * each.understated[at]


def _share(value: float) -> str:
    return f"{value:+.1%}"


def _title(each: Change) -> str:
    return _measure(each).title + " in the worst trial" * each.worst


def _values_text(each: Change) -> str:
    change = "" if each.change is None else f", {_share(each.change)}"
    return f"{each.cell}: {_title(each)} {' -> '.join(_medians(each))}{change}"


def _interval_text(each: Change) -> str:
    if each.change is None or each.low is None or each.high is None:
        return ""
    return f"{_share(each.low)} to {_share(each.high)}"


def change_text(each: Change) -> str:
    """``nodes 3 (simulated): p99 10.2 ms -> 11.3 ms, +10.8% (+8.1% to +13.0%); Cliff's delta 0.83, large; p 2e-06``."""
    text = _values_text(each)
    if interval := _interval_text(each):
        text += f" ({interval})"
    if each.word == "untestable":
        return text
    if each.change is None or each.delta is None or each.understated[0] != each.understated[1]:
        return text
    return f"{text}; Cliff's delta {each.delta:.2f}, {size_of(each.delta)}; p {each.holm:.2g} after correction"


class ChangeRow(NamedTuple):
    """A change as the cells of a table. ``interval`` is empty if it has none, and ``kind`` is as in :func:`lines`."""

    metric: str
    before: str
    after: str
    change: str
    interval: str
    finding: str
    kind: str


def change_row(found: Comparison, each: Change) -> ChangeRow:
    """The texts of one of a comparison's changes."""
    finding, kind = {
        "none": ("no difference", "plain"),
        "untestable": ("undecided", "note"),
        "worse": ("regression", "bad") if each.regression else ("worse", "note"),
        "better": ("better", "good") if found.same_conditions else ("changed", "plain"),
    }[each.word]
    before, after = _medians(each)
    change = "-" if each.change is None else _share(each.change)
    return ChangeRow(_title(each), before, after, change, _interval_text(each), finding, kind)


def by_importance(changes: Iterable[Change]) -> list[Change]:
    """Regressions first, then the other differences, then the rest."""
    return sorted(changes, key=lambda each: (not each.regression, each.word in ("none", "untestable")))


def change_table(found: Comparison) -> answer.Comparison:
    """A row per cell and metric that either side observed."""
    rows = []
    for each in by_importance(found.changes):
        row = change_row(found, each)
        texts = (row.metric, row.before, row.after, row.change, row.finding)
        rows.append(answer.Choice(each.cell, tuple(map(answer.words, texts))))
    return answer.Comparison(("metric", "before", "after", "change", "finding"), tuple(rows), "cell")


def verdict_text(each: Verdicts) -> str:
    """``nodes 3 (simulated): violated 0 of 30 -> 2 of 30``."""
    parts = [
        f"{name}{' liveness' if name == 'violated' and _only_liveness(each) else ''} "
        f"{each.before[name]} of {each.before['trials']} -> {each.after[name]} of {each.after['trials']}"
        for name in ("violated", "failed", "void", "overloaded", "unknown")
        if each.before.get(name) or each.after.get(name)
    ]
    old, new = (harms.done(total) for total in each.harm)
    gone = [name for name in old if name not in new and each.word == "better"]
    parts += [f"{axis_title(name)} none -> {new[name].amount} of {new[name].of:,}" for name in each.new_harm]
    parts += [f"{axis_title(name)} {old[name].amount} of {old[name].of:,} -> none" for name in gone]
    return f"{each.cell}: {', '.join(parts)}"


def _only_liveness(each: Verdicts) -> bool:
    return all(side["violated"] == side.get("liveness") for side in (each.before, each.after))


def lines(found: Comparison) -> Iterator[tuple[str, str]]:
    """(kind, text) of each line; kinds: ``plain``, ``bad``, ``good``, ``note``."""
    if warning := conditions_warning(found):
        yield "note", warning
    yield "plain", f"before  {found.before}, {found.codes[0]}"
    yield "plain", f"after   {found.after}, {found.codes[1]}"
    if found.differences:
        yield "note", "The trials differ in:"
        yield from (("note", f"  {each.text(len(found.verdicts))}") for each in found.differences)
    yield from verdict_lines(found)
    for change in found.changes:
        if change.regression:
            yield "bad", f"regression: {change_text(change)}"
    for change in found.changes:
        if change.word == "worse" and not change.regression:
            yield "note", f"worse, but tolerated ({found.tolerated.get(change.metric, 0.0):.0%}): {change_text(change)}"
    kind, gain = ("good", "improvement") if found.same_conditions else ("plain", "changed")
    for change in found.changes:
        if change.word == "better":
            yield kind, f"{gain}: {change_text(change)}"
    yield from _unseen(found)
    yield from (("note", text) for text in doubts(found))


def conditions_warning(found: Comparison) -> str:
    """The sentence on sides that ran under different conditions; empty if they did not."""
    conditions = conditions_text(found.differences)
    return conditions and f"{conditions.capitalize()} between the two sides, so a change may not be due to the system."


def verdict_lines(found: Comparison) -> Iterator[tuple[str, str]]:
    """The lines on what was compared, and on verdicts and harm."""
    for note in found.notes:
        yield "note", note
    for missing in found.missing:
        yield "note", f"Not compared: {missing}."
    kind, gain = ("good", "better") if found.same_conditions else ("plain", "changed")
    changed = [each for each in found.verdicts if each.word != "none"]
    for each in changed:
        if each.word == "worse":
            yield "bad", f"verdict worse: {verdict_text(each)}"
        else:
            yield kind, f"verdict {gain}: {verdict_text(each)}"
    if not changed and not found.other_rules and not found.other_defaults:
        yield "plain", f"verdicts: no change in {plural(len(found.verdicts), 'cell')}"
    for each in found.verdicts:
        yield from (("note", text) for text in _harm(each))


def doubts(found: Comparison) -> Iterator[str]:
    """The lines on why the trials may not tell, and what to do about it."""
    few = [each for each in found.changes if each.word == "untestable"]
    if any(each.overlapping for each in few):
        yield OVERLAPPING
    if any(any(each.understated) for each in found.changes):
        yield f"{UNDERSTATED} Compare it at a --rate that the system sustains."
    if short := [each for each in few if each.needed]:
        names = ", ".join(dict.fromkeys(_measure(each).title for each in short))
        yield f"too few trials to rule out a large change in {names}: {_more_trials(short)}"
    yield from _held_up(found)


def _held_up(found: Comparison) -> Iterator[str]:
    if not found.held_up:
        return
    yield f"The machine held up {plural(len(found.held_up), 'trial')} long enough to change a compared metric:"
    for each in found.held_up[:MOST_HELD_UP]:
        names = listed([measure(name).title for name in each.metrics])
        delay = f"{each.cause}, by {seconds_text(each.delay_s)}"
        yield f"  {each.side}, {each.cell}, seed {each.seed}: {delay}; this may have changed its {names}"
    if len(found.held_up) > MOST_HELD_UP:
        yield f"  and {len(found.held_up) - MOST_HELD_UP} more, which --json lists"


def _harm(each: Verdicts) -> Iterator[str]:
    """The harm of a cell on both sides, if either did any."""
    if each.before.get("harmful") or each.after.get("harmful"):
        yield f"harm: {each.cell}"
        for name, counts, total in zip(("before", "after"), (each.before, each.after), each.harm, strict=True):
            text = harm_in(counts["harmful"], counts["trials"], total).removeprefix("harm ")
            yield f"  {name:<6}  {text or ('none' if total else 'not measured')}"
    if each.after.get("unchecked"):
        yield f"{each.cell}: {UNCHECKED}"


def caveat(found: Comparison) -> str:
    """What follows the last line if the later side did harm, or was not checked for safety; else empty."""
    if harmful := sum(bool(each.after.get("harmful")) for each in found.verdicts):
        return f"; with harm in {plural(harmful, 'cell')}"
    return f"; {UNCHECKED}" if found.verdicts and all(each.after.get("unchecked") for each in found.verdicts) else ""


def _unseen(found: Comparison) -> Iterator[tuple[str, str]]:
    """What was compared without a difference, and what would have been missed."""
    same = [each for each in found.changes if each.word == "none"]
    few = [each for each in found.changes if each.word == "untestable"]
    if same:
        yield "plain", f"no difference: {len(same)} of {plural(len(found.changes), 'comparison')} (cell and metric)"
        widths: dict[str, list[float]] = {}
        for each in same:
            if each.metric in (CAPACITY, OUTAGE, LONGEST_OUTAGE) and not each.own and (each.before or each.after):
                yield "plain", f"  {_values_text(each)}"
            # The interval of a capacity leaves out the step between a search's rates.
            if each.low is not None and each.high is not None and each.metric != CAPACITY:
                widths.setdefault(_measure(each).title, []).append((each.high - each.low) / 2)
        if any(each.metric == CAPACITY for each in same):
            yield "plain", "  A capacity differs only if it lies above the lowest rate that failed on the other side."
        if widths:
            seen = [f"{title} {_width(values)}" for title, values in widths.items()]
            yield "plain", f"  half-width of the interval of the change, about what would be missed: {', '.join(seen)}"
    for each in few:
        if each.undecided or not (each.needed or each.regression):
            yield "note", f"undecided: {change_text(each)}"


def _more_trials(changes: Iterable[Change]) -> str:
    needed = max(each.needed or 0 for each in changes)
    return f"run {'at least' if needed in (FEWEST, MOST) else 'about'} {needed} trials per side"


def _width(values: list[float]) -> str:
    low, high = min(values), max(values)
    return f"{low:.1%}" if high - low < 0.0005 else f"{low:.1%} to {high:.1%}"


def conclusion(found: Comparison) -> tuple[str, str]:
    """(kind, the last line): what to believe."""
    kind, text = _finding(found)
    reservations = []
    if conditions := conditions_text(found.differences):
        reservations.append(f"{conditions} between the two sides")
    changed = {
        (each.cell, each.metric) for each in found.changes if each.regression or each.word in ("better", "worse")
    }
    if late := sum(any((each.cell, name) in changed for name in each.metrics) for each in found.held_up):
        reservations.append(f"the machine held up {plural(late, 'trial')}, which may explain the change")
    return "note" if reservations and kind == "good" else kind, "; ".join([text, *reservations])


def _finding(found: Comparison) -> tuple[str, str]:
    code = found.exit_code()
    if code == 1:
        return "bad", "VIOLATION: a property that held before was violated"
    if code == 3:
        if found.other_rules:
            return "bad", OTHER_RULES
        if found.other_defaults:
            return "bad", OTHER_DEFAULTS.format(listed(found.other_defaults))
        if found.missing:
            return "bad", "UNKNOWN: not every cell is on both sides"
        if found.unmeasured:
            return "bad", "UNKNOWN: a metric that was asked for was measured on neither side"
        if all(each.needed for each in found.undecided):
            return "bad", f"UNKNOWN: too few trials to decide; {_more_trials(found.undecided)}"
        names = dict.fromkeys(_measure(each).title for each in found.undecided if not each.needed)
        return "bad", f"UNKNOWN: these trials give no reliable {' or '.join(names)}"
    if code == 4:
        return "bad", "REGRESSION"
    kind = "note" if caveat(found) else "good"
    return kind, "NO REGRESSION, but a difference" if found.different else "NO DIFFERENCE"
