"""The table of a summary: a row per cell and runtime, with its metrics, harm and verdict."""

import math
from collections import Counter
from collections.abc import Callable, Collection, Sequence
from statistics import median

from ...metrics.catalog import LATENCIES, LONGEST_OUTAGE, OUTAGE, UNSERVED
from ...metrics.fault_end import AFTER_FAULT, served_after_fault
from ...metrics.longest_outage import had_fault, longest_outage
from ...metrics.sustained import overloaded
from ...results import latencies
from ...results.fault_phases import too_few
from ...results.grid import UNUSED, axis_title, show
from ...results.harmed import unchecked
from ...results.table import Cell, Column, Table
from ...summary import Group, Measure
from ...summary.cells import split_by
from ...summary.metrics import has_interval, stalled
from ...summary.metrics import measure as measure_of
from ...summary.promises import differing_promises
from ...trial import Result
from ...units import listed, plural
from ..sentences.basis import ESTIMATES
from ..sentences.capacity import NOTE, limit_text
from ..sentences.numbers import UNANSWERED, estimate_text, interval_text, value_text, worst_trial
from ..tables import model
from .disturbance import disturbed_trials

WORST_TRIAL = "(worst trial"
"""How the note beneath a value begins if a goal judges a cell by its worst trial."""
MOST_ROWS, HANDFUL = 40, 12
"""Of more rows than the first number, about the second are shown, and one for each value of an axis."""
MOST_VALUES = 100
"""Nobody types more values of one axis, or reads a row for each."""
STALE = "A read is stale if it misses a write that was acknowledged, or that another read returned, before it began."
CAPACITY_LEGEND = "A capacity's brackets reach up to a rate that did not hold. Latencies are measured at the capacity."
DAGGER = "†"
_MISSING = Cell("not measured", look="faint")


def scores_of(
    groups: Sequence[Group],
    measures: Sequence[Measure],
    chosen: Collection[Group] = (),
    *,
    whole: bool = False,
    service: Callable[[Group], Cell] | None = None,
    best: Sequence[Group] = (),
) -> Table:
    """The table of some groups, in which the ``chosen`` ones are marked.

    A long one is shortened unless ``whole``, and then keeps the first of the ``best`` groups.
    """
    every, groups = groups, groups if whole else shown_rows(groups, measures, [*chosen, *best])
    columns = axis_columns(groups)
    labels = len(columns)
    columns += [("service", [*map(service, groups)])] if service else []
    for measure in measures:
        heading = "harm: " * measure.harm + measure.title
        columns.append((heading, [metric_cell(measure, group) for group in groups]))
        columns += expected_columns(measure, groups)
    trials = [each for group in groups for each in group.trials]
    if any(each.capacity for each in trials):
        columns.append(("limit", [Cell(limit_text(group.trials)) for group in groups]))
    for heading, texts in differing_promises(every).items():
        promised = dict(zip(every, texts, strict=True))
        columns.append((heading, [Cell(promised[group]) for group in groups]))
    if is_harmless(trials, measures):
        columns.append(("harm", [harmless_cell(group) for group in groups]))
    if model.judged(trials) or any(each.error for each in trials):
        columns.append(("verdict", [verdict_cell(group, measures) for group in groups]))
    rows = [list(row) for row in zip(*(cells for _, cells in columns), strict=True)]
    cells = [cell for row in rows for cell in row[labels:]]
    note, legend = _note(groups, measures, cells), legend_of(groups, cells)
    if len(groups) < len(every):
        shortened = f" {len(groups)} of {plural(len(every), 'row')} are shown; the report has all."
        note, legend = note + shortened, legend + shortened
    marked = tuple(at for at, group in enumerate(groups) if group in chosen)
    return Table([Column(name) for name, _ in columns], rows, note.strip(), marked, labels, legend=legend.strip())


def axis_columns(groups: Sequence[Group], without: str = "") -> list[tuple[str, list[Cell]]]:
    """A column for each axis. The first also says in which runtime a row ran, and links to its trials."""
    texts = [
        (axis_title(axis), [show(axis, group.point.get(axis, UNUSED)) or "-" for group in groups])
        for axis in dict.fromkeys(axis for group in groups for axis in group.point if axis != without)
    ]
    (heading, first), *others = texts or [("protocol", [group.protocol or "default" for group in groups])]
    both = len({group.runtime for group in groups}) > 1
    cells = [
        Cell(
            text,
            link=f"#{model.cell_anchor(group.parts[0])}" * model.ran(group.trials),
            below=f"({model.world(group.runtime)})" * both,
        )
        for text, group in zip(first, groups, strict=True)
    ]
    return [(heading, cells), *((name, list(map(Cell, values))) for name, values in others)]


def shown_rows(groups: Sequence[Group], measures: Sequence[Measure], best: Sequence[Group]) -> Sequence[Group]:
    """All groups, or of a large grid the best ones, some with violations or harm, and each metric's extremes."""
    if len(groups) <= MOST_ROWS:
        return groups
    violated = [group for group in groups if any(each.verdict == "invalid" for each in group.trials)]
    harmed = [group for group in groups if any(each.harmful for each in group.trials)]
    ranked = [sorted(groups, key=lambda group: each.cost(group.estimate(each))) for each in measures]
    extremes = [each[end] for each in ranked for end in (0, -1)]
    first = [*[*dict.fromkeys(best)][: HANDFUL // 2], *violated[:2], *harmed[:1], *extremes, *best, *groups]
    kept = set([*dict.fromkeys(first)][:HANDFUL])
    for axis in groups[0].point:
        if len(parts := split_by([axis], groups)) <= MOST_VALUES:
            kept |= {part[0] for part in parts if kept.isdisjoint(part)}
    return [group for group in groups if group in kept]


def _may_hide(group: Group) -> set[str]:
    """The harms whose counts are only lower bounds."""
    return {name for trial in group.trials for name, each in trial.harm.items() if each.at_least}


def is_harmless(trials: Sequence[Result], measures: Sequence[Measure]) -> bool:
    """Whether a table may say that there was no harm. A harm that the goal allows has no column, but did happen."""
    return model.ran(trials) and not any(each.harm for each in measures) and not any(each.harmful for each in trials)


def harmless_cell(group: Group) -> Cell:
    """Of a cell in which no harm was found."""
    if not _harms([group]):
        return _MISSING
    return Cell("none seen" if _may_hide(group) else "none")


def metric_cell(measure: Measure, group: Group) -> Cell:
    """An estimate, with its interval and its marks."""
    whole, group = group, group.worst(measure)
    found = group.estimate(measure)
    if found is None and any(too_few(each, measure.built_in) for each in group.counted):
        return Cell("too few operations", look="faint")
    if found is None:
        return _MISSING if measure.harm else Cell("-", look="faint")
    counts_bad_cases = measure.built_in == UNSERVED or measure.harm or (measure.pooled and not measure.maximise)
    bad = math.isinf(found.worst) or (found.value > 0 and counts_bad_cases)
    text, below = estimate_text(measure, found), interval_text(measure, found)
    if below and not has_interval(len(found.readings)) and has_interval(max(_sizes([whole]), default=0)):
        below = f"(range of {plural(len(found.readings), 'trial')}: {below[1:]}"
    if (worst := worst_trial(measure, whole)) is not None:
        text, below = estimate_text(measure, worst), f"{WORST_TRIAL}; median {text})"
        bad = math.isinf(worst.worst)
    if measure.harm and measure.name in _may_hide(group):
        text = f"at least {text}" if found.value else "none seen"
    if text == UNANSWERED and measure.built_in in LATENCIES:
        served = [latencies.value(each, measure.name, served=True) for each in group.counted]
        known = [each for each in served if each is not None]
        below = f"(served: {value_text(measure, median(known))})" if known else ""
    elif measure.built_in in LATENCIES and any(map(stalled, group.counted)):
        text += " *"
    elif (waited := _waited_for_a_fault(measure, group)) and 2 * waited >= len(group.counted):  # as the median did
        bad, text = True, f"{text} {DAGGER}"
        text += f" {waited}/{len(group.counted)}" * (waited < len(group.counted))
    return Cell(text, look="amber harm" if bad and measure.harm else "amber" * bad, below=below)


def expected_columns(measure: Measure, groups: Sequence[Group]) -> list[tuple[str, list[Cell]]]:
    """A column for each paper or formula that has a value of this metric for one of these cells."""

    def cell(value: float | None) -> Cell:
        return Cell("-", look="faint") if value is None else Cell(value_text(measure, value))

    keys = dict.fromkeys(key for group in groups for key in group.expected if key[0] == measure.name)
    return [(f"{measure.title}, {key[1]}", [cell(group.expected.get(key)) for group in groups]) for key in keys]


def _waited_for_a_fault(measure: Measure, group: Group) -> int:
    """In how many trials the outage of this column ended only after a fault had."""
    marked = [each for each in group.counted if served_after_fault(each)]
    if measure.built_in == OUTAGE:
        return sum(longest_outage(each)[0] == each.unavailable_s for each in marked)
    return len(marked) * (measure.built_in == LONGEST_OUTAGE)


def _outcome(trial: Result) -> str:
    if trial.error is not None:
        return "failed"
    if trial.verdict != "invalid" and (trial.trial == "void" or overloaded(trial)):
        return "overloaded" if overloaded(trial) else "void"
    return "safety not checked" if unchecked(trial) else "computed" if trial.verdict == "none" else trial.verdict


def verdict_cell(group: Group, measures: Sequence[Measure]) -> Cell:
    """The worst outcome, and in how many of the trials."""
    trials = group.trials
    counts = Counter(map(_outcome, trials))
    order = ("invalid", "failed", "overloaded", "void", "unknown", "safety not checked", "valid", "computed")
    worst = min(counts, key=order.index)
    disturbed = len(disturbed_trials(group, measures))
    doubtful = worst != "valid" or disturbed or any(each.harmful or each.unavailable_censored for each in trials)
    look = "invalid" if worst in order[:2] else "warn" if doubtful else "valid"
    return Cell(f"{worst} {counts[worst]}/{len(trials)}", look=look, below=f"({disturbed} disturbed)" * bool(disturbed))


def _harms(groups: Sequence[Group]) -> list[str]:
    """The harms that were measured and could have happened."""
    names = (name for group in groups for trial in group.trials for name, each in trial.harm.items() if each.of)
    return [axis_title(name) for name in dict.fromkeys(names)]


def _marks(cells: Sequence[Cell]) -> list[str]:
    said = []
    if any(cell.text.endswith("*") for cell in cells):
        said.append("A latency with * omits an outage.")
    if any(DAGGER in cell.text for cell in cells):
        said.append(f"With {DAGGER}, {AFTER_FAULT}, so a longer fault may mean a longer outage.")
    return said


def legend_of(groups: Sequence[Group], cells: Sequence[Cell]) -> str:
    """Only what the table cannot be read without: its brackets and its marks."""
    sizes = [size for size in _sizes(groups) if size > 1]
    brackets = any(cell.below for cell in cells)
    kinds = dict.fromkeys("a 95% interval" if has_interval(size) else "the range of the trials" for size in sizes)
    said = [f"{ESTIMATES} Brackets give {' or '.join(kinds)}."] * bool(kinds and brackets)
    if any(each.capacity for group in groups for each in group.trials):
        said = [CAPACITY_LEGEND]
    return " ".join([*said, *_worst_of(groups), *_marks(cells)])


def short_legend_of(groups: Sequence[Group], cells: Sequence[Cell]) -> str:
    """For a terminal, whose line of conditions says what the brackets are: what would be misread without it."""
    searched = any(each.capacity for group in groups for each in group.trials)
    said = [CAPACITY_LEGEND] * searched + _worst_of(groups)
    said += ["* omits an outage."] * any(cell.text.endswith("*") for cell in cells)
    said += [f"{DAGGER} lasted until a fault ended."] * any(DAGGER in cell.text for cell in cells)
    return " ".join(said)


def _sizes(groups: Sequence[Group]) -> list[int]:
    """The numbers of trials on which the estimates rest."""
    return sorted({len(cell.counted) for group in groups for cell in group.parts} - {0})


def _worst_of(groups: Sequence[Group]) -> list[str]:
    """Over which axes a row takes the worst value, if it stands for several cells."""
    varied = (axis for group in groups for axis in group.parts[0].point if len(split_by([axis], group.parts)) > 1)
    axes = listed([*map(axis_title, dict.fromkeys(varied))])
    said = [f"Each number is the worst over all values of {axes}."] * bool(axes)
    cells = (cell for group in groups for cell in group.parts)
    by_case = any(cell.is_split(measure_of(OUTAGE)) and any(map(had_fault, cell.trials)) for cell in cells)
    return said + ["An outage or a bounded metric is that with the worse first leader."] * by_case


def _note(groups: Sequence[Group], measures: Sequence[Measure], cells: Sequence[Cell]) -> str:
    said = [_intervals(_sizes(groups)), *_worst_of(groups)]
    names = {each.built_in for each in measures}
    if any(each.capacity for group in groups for each in group.trials):
        said = [NOTE]
    if any(UNANSWERED in cell.text + cell.below for cell in cells):
        said.append("A request that was refused or never answered counts as slower than every served one.")
    said += _marks(cells)
    if any(cell.text == "none seen" for cell in cells):
        said.append('"None seen" means that this load can hide a harm.')
    if LONGEST_OUTAGE in names:
        said.append("The longest outage is the worst case: of all requests, or of a client's or key's reads or writes.")
        if names & {"write_outage_s", "read_outage_s"}:
            said.append("It leaves out a client's wait that does not stand out from the rest of its trial.")
    if measured := _harms(groups):
        how = ", as a share over all trials" * any(each.harm for each in measures)
        said.append(f"Harm measured{how}: {listed(measured)}.")
    return " ".join(filter(None, [*said, STALE * ("stale_reads" in names)]))


def _intervals(sizes: Sequence[int]) -> str:
    """What the brackets mean for groups of these sizes."""
    kinds = dict.fromkeys(has_interval(size) for size in reversed(sizes) if size > 1)
    if not kinds:
        return "One trial per cell gives no interval." * bool(sizes)
    names = ["a 95% interval" if each else "the range of up to 5 trials" for each in kinds]
    single = " One trial gives no interval." * (1 in sizes)
    return f"{ESTIMATES} Where trials differ, brackets give {', or '.join(names)}.{single}"
