"""The table of the first screen: what was asked for and what differs most, within 100 columns."""

import math
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace

from ...metrics.catalog import CLIENT_MESSAGES, LATENCIES, LONGEST_OUTAGE, LOSS, MOVED, OUTAGE, THROUGHPUT, UNSERVED
from ...results.grid import PART, UNUSED
from ...results.table import FEW_LABELS, WIDEST, Cell, Column, Table
from ...stats.decision import EQUAL
from ...summary import Group, Measure, Summary, measure
from ...summary.cells import conditions_of, point_text, split_by
from ...summary.effects import DURING, SPEED, kind_of
from ...summary.focus import MESSAGES, only_clients_send
from ...summary.promises import CRASHES, differing_promises
from ...summary.service import PARTLY, SERVES, STOPPED, service_of, stopped_trials
from ...summary.trends import follows_the_load
from ...trial.capacity import CAPACITY
from ..sentences.capacity import limit_text
from ..sentences.cell_names import nodes_down
from ..sentences.numbers import estimate_text, value_text
from ..tables import model
from .disturbance import deciding
from .table import (
    HANDFUL,
    WORST_TRIAL,
    axis_columns,
    expected_columns,
    harmless_cell,
    is_harmless,
    legend_of,
    metric_cell,
    short_legend_of,
    shown_rows,
    verdict_cell,
)

WIDTH = 100
MOST_METRICS = 4
"""The metrics of the answer fill the table up to this number."""
FEW_METRICS = 2
"""Those that the answer does not name fill a table of several rows only up to this number."""
LEADS = "•"
SERVICE, VERDICT = "service", "verdict"
SOUND = ("valid", "computed", "safety not checked")
"""The verdicts that cast no doubt on the numbers beside them."""
EVERY_ROW = "In every row"
SERVICE_NOTE = "The table says what was served in the last quarter of the fault."


@dataclass(frozen=True, eq=False)
class _Field:
    """One thing that is known of every cell.

    Attributes:
        heading: of its column.
        cells: by the group.
        metric: if it is one.
        of_setting: it does not depend on the conditions, so it needs only one column.
    """

    heading: str
    cells: Mapping[Group, Cell]
    metric: Measure | None = None
    of_setting: bool = False

    @property
    def equal(self) -> bool:
        """Whether it reads the same in all of several rows."""
        texts = {each.text if self.metric else each.text + each.below for each in self.cells.values()}
        return len(texts) == 1 < len(self.cells)

    @property
    def alarms(self) -> bool:
        """Whether it is a verdict that nobody should have to look for."""
        return self.heading == VERDICT and not all(each.text.startswith(SOUND) for each in self.cells.values())

    @property
    def violated(self) -> bool:
        """Whether it is a verdict by which a cell is invalid or has failed."""
        return self.heading == VERDICT and any(each.look == "invalid" for each in self.cells.values())

    @property
    def only_notes_differ(self) -> bool:
        """Whether it is a sound verdict that is the same in all rows, except for what stands beneath it."""
        return self.heading == VERDICT and not self.alarms and len({each.text for each in self.cells.values()}) == 1


def brief_table(summary: Summary, chosen: Collection[Group] = (), width: int = WIDTH) -> Table:
    """The table of a summary, in which the ``chosen`` cells are marked."""
    return _with_its_metrics(summary, chosen, width, watched_metrics(summary))[0]


def watched_metrics(summary: Summary) -> list[Measure]:
    """The metrics in which a disturbance counts on the first screen: those that it shows, and those that decide."""
    if all(group.runtime != "ray" for group in summary.groups):
        return []
    return [*dict.fromkeys([*_with_its_metrics(summary, (), WIDTH, ())[1], *deciding(summary)])]


def _with_its_metrics(
    summary: Summary, chosen: Collection[Group], width: int, watched: Sequence[Measure]
) -> tuple[Table, list[Measure]]:
    """The table, whose verdicts count the trials disturbed in a ``watched`` metric, and the metrics that it states."""
    groups, fields = summary.groups, _of_the_script(_fields(summary, watched), summary)
    asked = {*(each.name for each in (*summary.asked, *summary.predicted)), *summary.goal.columns.values(), CAPACITY}
    needed = [each for each in fields if (each.metric.name in asked if each.metric else not each.equal or each.alarms)]
    others = _by_interest([each for each in fields if each.metric and each not in needed], summary)
    needed += [each for each in others if each.metric and each.metric.harm]
    about = [*summary.governed, *summary.focus]
    # An outage that the goal bounds stands for the others.
    outage = {OUTAGE} & {kind_of(each.metric) for each in needed if each.metric}
    focused = [each for each in fields if each.metric and each.metric in about and kind_of(each.metric) not in outage]
    focused = [each for each in focused if each not in needed]
    needed += [each for each in focused if each in others and not _repeats(each, focused)]
    if not any(each.metric or each.heading == SERVICE for each in needed):  # at least one result has a column
        results = [each for each in focused if each.metric and each.metric.built_in not in MESSAGES]
        needed += [*results, *others, *_ranked(fields, summary), *fields][:1]
    # Both sides of a trade-off matter more than a second axis that goes across.
    sides = [each for each in summary.effects.metrics[:2] if each.built_in not in SPEED]
    needed += [each for each in others if each.metric in sides and each not in needed]
    if only_clients_send(groups):  # the 0 of their servers would read as if nothing were sent
        needed += [each for each in others if each.metric and each.metric.built_in == CLIENT_MESSAGES]

    def laid_out(taken: Collection[_Field], across: str) -> Table:
        return _table(summary, [each for each in fields if each in taken], chosen, across)

    across = next(
        (axis for axis in (*_second_axes(groups), *_settings_across(summary)) if laid_out(needed, axis).fits(width)), ""
    )
    if not across:  # the numbers of the answer's first sentences
        needed += [each for each in others if each.metric in summary.effects.metrics[:2] and each not in needed]
    merits = (one for each in summary.decisions for one in (*each.merits, *each.ahead[:1]))
    named = [*summary.effects.metrics, *(merits if summary.choice_first else ())]
    # So that the table is not split in two, what the answer does not name gives way, and then the failures.
    optional = [each for each in needed if each in focused and each.metric not in (*named, *about[:1])]
    for each in reversed([*optional[:1], *(each for each in needed if each.heading == CRASHES), *optional[1:]]):
        if sum(field.metric is not None for field in needed) > 1 and not laid_out(needed, across).fits(width):
            needed.remove(each)
    if len(groups[0].point) > FEW_LABELS and not laid_out(needed, across).fits(width):
        # Many axes leave room only for what was asked for, harm, and what their effects are about.
        first = [each.measure for each in summary.effects.variations]
        kept = [each for each in needed if each.metric and (each.metric.name in asked or each.metric.harm)]
        kept += [each for each in needed if each.metric in first or each.violated]
        needed = kept or needed
    for each in others:
        metrics = sum(field.metric is not None for field in needed)
        if metrics >= MOST_METRICS:
            break
        if metrics >= FEW_METRICS and len(groups) > 1 and each.metric not in named:
            continue
        if each not in needed and laid_out([*needed, each], across).fits(width):
            needed.append(each)
    # Where room is short, a verdict gets no column only to count the disturbed trials.
    spared = [] if laid_out(needed, across).fits(width) else [each for each in needed if each.only_notes_differ]
    needed = [each for each in needed if each not in spared]
    table, cells = laid_out(needed, across), _cells_of_metrics(needed)
    if not table.fits(width):  # what was asked for comes before its intervals
        table.rows = [[*row[: table.labels], *map(_bare, row[table.labels :])] for row in table.rows]
        cells = list(map(_bare, cells))
    equal = [each for each in fields if (each.equal or _nearly_equal(each) or each in spared) and each not in needed]
    # Where service stops, a speed describes only what was served. What the sweep is about is stated all the same.
    stated = [
        each for each in equal if not (each.metric and summary.effects.service) or each.metric in summary.effects.about
    ]
    stated = [each for each in stated if not (each.metric and _repeats_the_load(each.metric, groups))]
    cells += map(_bare, _cells_of_metrics(stated))
    said = [
        _in_every_row(stated, about),
        SERVICE_NOTE * any(each.heading == SERVICE for each in needed),
        legend_of(groups, cells),
        table.note,
    ]
    # A terminal has the legends only of the marks, and says what the brackets mean beside the conditions.
    essential = _essential(stated, needed, about)
    short = [_in_every_row(essential, about), short_legend_of(groups, cells), table.note]
    table = replace(table, note=" ".join(filter(None, said)), legend=" ".join(filter(None, short)))
    return table, [each.metric for each in fields if each.metric and each in (*needed, *essential)]


def _repeats_the_load(metric: Measure, groups: Sequence[Group]) -> bool:
    return metric.built_in != UNSERVED and follows_the_load(metric, groups)


def _essential(equal: Sequence[_Field], shown: Sequence[_Field], about: Collection[Measure]) -> list[_Field]:
    """What a terminal states of the things that are equal in all rows. One latency gives the scale.

    The throughput stays, because ``equal`` has none that only repeats the rate of the load.
    """
    speeds = [each for each in equal if each.metric and each.metric.built_in in {*SPEED} - {THROUGHPUT}]
    has_scale = any(each.metric and each.metric.built_in in LATENCIES for each in shown)
    scale = sorted(speeds, key=lambda each: each.heading != "p99")[: not has_scale]
    return [each for each in equal if each not in speeds or each in scale or each.metric in about]


def _of_the_script(fields: list[_Field], summary: Summary) -> list[_Field]:
    """A script that names the metrics of its table gets these in its order. A sentence reports any harm."""
    if not summary.own_table:
        return fields
    names = [*summary.goal.columns.values(), *(each.name for each in summary.asked)]
    named = [each for name in dict.fromkeys(names) for each in fields if each.metric and each.metric.name == name]
    # The short trials that a ``compute`` function scripts are often void, which says nothing about its numbers.
    trials = [each for group in summary.groups for each in group.trials]
    judged = any(each.protocol or each.error or each.verdict == "invalid" for each in trials)
    others = [each for each in fields if (each.alarms and judged) or each.heading == "limit"]
    return [*named, *others] if named else fields


def _ranked(fields: Sequence[_Field], summary: Summary) -> list[_Field]:
    return [each for metric in summary.ranking for each in fields if each.metric == metric]


def _cells_of_metrics(fields: Sequence[_Field]) -> list[Cell]:
    return [cell for each in fields if each.metric for cell in each.cells.values()]


def _bare(cell: Cell) -> Cell:
    """Without its interval. That a value is not the median, but the worst trial's, must stay."""
    return replace(cell, below=f"{WORST_TRIAL})" * cell.below.startswith(WORST_TRIAL))


def _fields(summary: Summary, watched: Sequence[Measure]) -> list[_Field]:
    """In the order of their columns."""
    groups, measures = summary.groups, summary.measures
    wanted = [each for name in summary.goal.columns.values() for each in measures if each.name == name]
    searched = [each for each in summary.relevant if each.built_in == CAPACITY]
    first = [*wanted, *summary.asked, *searched, *summary.governed, *summary.focus]
    # A metric that no trial measured has a sentence with the reason instead of a column.
    relevant = dict.fromkeys([*first, *summary.relevant, *summary.predicted])
    relevant = dict.fromkeys(each for each in relevant if each not in summary.unmeasured) or relevant
    trials = [each for group in groups for each in group.trials]

    def field(heading: str, cell: Callable[[Group], Cell]) -> _Field:
        return _Field(heading, {group: cell(group) for group in groups})

    found = [field(SERVICE, service_cell)] if summary.effects.service else []
    found += [_Field(each.title, {group: metric_cell(each, group) for group in groups}, each) for each in relevant]
    if any(each.capacity for each in trials):
        found.append(field("limit", lambda group: Cell(limit_text(group.trials))))
    # A script has chosen the columns of its settings, and the answer names a promise that the leader lacks.
    for heading, texts in () if summary.of_settings else differing_promises(groups).items():
        found.append(_Field(heading, dict(zip(groups, map(Cell, texts), strict=True)), of_setting=True))
    if is_harmless(trials, measures):
        # That harm could hide in only some of the cells is not worth a column.
        found += [each for each in [field("harm", harmless_cell)] if each.equal or len(groups) == 1]
    if model.judged(trials) or any(each.error for each in trials):
        found.append(field(VERDICT, lambda group: verdict_cell(group, watched)))
    return found


def service_cell(group: Group) -> Cell:
    """The state, and beneath it what the word leaves open: in how many trials, how much, or for how long."""
    if not (state := service_of(group)):
        return Cell("-", look="faint")
    stopped, trials = stopped_trials(group), len(group.counted)
    loss, outage = (group.estimate(measure(name)) for name in (LOSS, LONGEST_OUTAGE))
    details = [f"{stopped if state in STOPPED else trials - stopped} of {trials} trials"] * (0 < stopped < trials)
    if state == PARTLY and loss:
        details.append(f"{estimate_text(measure(LOSS), loss)} less throughput")
    elif state not in STOPPED and stopped and loss:
        most = max(each.value for each in loss.readings)
        details.append(f"else up to {value_text(measure(LOSS), most)} less throughput")
    if state != SERVES and outage and math.isfinite(outage.value) and not outage.at_most:
        details.append(f"outage {estimate_text(measure(LONGEST_OUTAGE), outage)}")
    below = f"({', '.join(details)})" * bool(details)
    if any(each.harmful for each in group.trials):  # a lock with two holders serves, too
        return Cell(f"{state}, with harm", look="amber harm", below=below)
    return Cell(state, look="amber" * bool(stopped), below=below)


def _by_interest(fields: Sequence[_Field], summary: Summary) -> list[_Field]:
    """The metrics that differ: those of the answer, harm, moved keys, and then the most different others."""
    effects, headline = summary.effects, [each.name for each in summary.headline]
    # Where service stops, every metric differs, and only says that again.
    serving = [group for group in summary.groups if effects.service.get(group) not in STOPPED] or summary.groups
    differing = (each for each in fields if each.metric in effects.metrics or not _nearly_equal(each))
    metrics = {each.metric: each for each in differing if each.metric and not each.equal}
    spreads = {each: _spread(each, serving) for each in metrics}
    if len(serving) < len(summary.groups):
        # The answer leaves out the speed along several axes, and so does the table.
        kept = [each for each in summary.measures if len(serving[0].point) == 1 and kind_of(each) != OUTAGE]
        metrics = {one: field for one, field in metrics.items() if one.harm or (one in kept and spreads[one] > EQUAL)}
    first = sorted((each for each in metrics if each.name in headline), key=lambda each: headline.index(each.name))
    first += [each for each in metrics if (each.harm or each.built_in == MOVED) and each not in first]
    kinds = {kind_of(each) for each in (*first, *summary.headline, *summary.asked)}
    repeating: list[Measure] = []
    rest = (each for each in metrics if each not in first)
    for each in sorted(rest, key=lambda each: (each.built_in in DURING, -spreads[each])):
        if kind_of(each) not in kinds and each.built_in not in DURING:
            first.append(each)
        elif spreads[each] > EQUAL and kind_of(each) != OUTAGE and not _repeats(metrics[each], fields):
            repeating.append(each)
        kinds.add(kind_of(each))
    return [metrics[each] for each in (*first, *repeating)]


def _repeats(field: _Field, others: Sequence[_Field]) -> bool:
    earlier = others[: others.index(field)]
    return any(all(cell.text == other.cells[group].text for group, cell in field.cells.items()) for other in earlier)


def _spread(metric: Measure, groups: Sequence[Group]) -> float:
    """The range of a metric's medians as a share of the largest. An undetected outage counts as none."""
    values = [0.0 if found.at_most else abs(found.value) for group in groups if (found := group.estimate(metric))]
    low, high = min(values, default=0.0), max(values, default=0.0)
    return 0.0 if low == high else 1.0 if math.isinf(high) else 1 - low / high


def _nearly_equal(field: _Field) -> bool:
    """Whether all cells have a metric, without a mark, and differ by so little that one value stands for them."""
    if field.metric is None or field.metric.harm or len(field.cells) < 2:
        return False
    estimates = [group.estimate(field.metric) for group in field.cells]
    if not all(each and math.isfinite(each.worst) and not each.at_least for each in estimates):
        return False
    return _spread(field.metric, list(field.cells)) <= EQUAL


def _common_text(field: _Field) -> str:
    """What stands for all of its cells. Of upper bounds, that is the highest."""
    if field.equal or (metric := field.metric) is None:
        return next(iter(field.cells.values())).text
    estimates = sorted(filter(None, (group.estimate(metric) for group in field.cells)), key=lambda each: each.value)
    if estimates[-1].at_most:
        return estimate_text(metric, estimates[-1])
    return f"about {estimate_text(metric, estimates[len(estimates) // 2])}"


def _in_every_row(fields: Sequence[_Field], about: Collection[Measure]) -> str:
    """Of metrics that mostly repeat each other only the first, unless the sweep is ``about`` them."""
    kinds: dict[str, str] = {}
    for each in fields:
        cell = next(iter(each.cells.values()))
        if cell.look == "faint" or (each.metric and each.metric.built_in in DURING):
            continue
        if cell.text == "0" and any(other.below for other in each.cells.values()):
            continue  # a median of 0 does not mean that no trial had any
        text = f"{each.heading} {_common_text(each)}".replace("harm none", "no harm")
        text = text.removeprefix(f"{VERDICT} ") if _common_text(each).startswith(("valid", "safety")) else text
        text = f"no {each.heading.partition(' per ')[0]}" if cell.text == "0" and not each.of_setting else text
        kind = kind_of(each.metric) if each.metric else each.heading
        kinds.setdefault(each.heading if kind in kinds and each.metric in about else kind, text)
    return f"{EVERY_ROW}: {', '.join(kinds.values())}." if kinds else ""


# --- layout ---------------------------------------------------------------------------------------------------------


def _second_axes(groups: Sequence[Group]) -> list[str]:
    """The conditions that may go across, the one with the fewest values first."""
    if len(groups[0].point) < 2 or PART in groups[0].point or len({group.runtime for group in groups}) > 1:
        return []
    axes = [axis for axis in reversed(conditions_of(groups)) if all(group.point[axis] != UNUSED for group in groups)]
    # An axis that changes only together with another would leave most of the table empty.
    crossed = [axis for axis in axes if len(_rows(groups, axis)) < len(groups)]
    return sorted(crossed, key=lambda axis: len(split_by([axis], groups)))


def _settings_across(summary: Summary) -> list[str]:
    """A long table of a script that chooses nothing may also have a setting across, if its grid is complete."""
    groups = summary.groups
    if not summary.own_table or summary.choice_first or len(groups) <= HANDFUL or len(groups[0].point) < 2:
        return []
    sizes = {axis: len(split_by([axis], groups)) for axis in reversed([*groups[0].point])}
    return sorted(
        (axis for axis in sizes if len(_rows(groups, axis)) * sizes[axis] == len(groups)), key=sizes.__getitem__
    )


def _rows(groups: Sequence[Group], across: str) -> list[list[Group]]:
    return split_by([axis for axis in groups[0].point if axis != across], groups)


def _table(summary: Summary, fields: Sequence[_Field], chosen: Collection[Group], across: str) -> Table:
    groups = summary.groups
    every = _rows(groups, across) if across else [[group] for group in groups]
    first_of = {group: row[0] for row in every for group in row}
    best = [first_of[group] for group in (*chosen, *summary.best) if group in first_of]
    kept = set(shown_rows([row[0] for row in every], summary.measures, best))
    rows = [row for row in every if row[0] in kept]
    columns = [(Column(name), cells) for name, cells in axis_columns([row[0] for row in rows], without=across)]
    labels = len(columns)
    leading = [at for at, row in enumerate(rows) if any(group in chosen for group in row)]
    by_column = not all(group in chosen for at in leading for group in rows[at])
    ranked = (_ranked(fields, summary) or fields)[0]
    for each in _with_expected(fields, groups):
        if not across or each.of_setting:
            columns.append((Column(each.heading), [each.cells[row[0]] for row in rows]))
        elif each.heading == VERDICT and each.metric is None:
            whole = (replace(row[0], trials=tuple(trial for group in row for trial in group.trials)) for row in rows)
            columns.append((Column(VERDICT), [_bare(verdict_cell(group, ())) for group in whole]))
        else:
            spread = _across(each, rows, across, chosen if by_column and each is ranked else ())
            # A paper may have values for only some of the columns.
            columns += [one for one in spread if each in fields or any(cell.text != "-" for cell in one[1])]
    said = [f"{LEADS} marks the leading setting under that condition."] * by_column
    said += [f"{len(rows)} of {len(every):,} rows are shown; the report has all."] * (len(rows) < len(every))
    cells = [list(row) for row in zip(*(cells for _, cells in columns), strict=True)]
    return Table([column for column, _ in columns], cells, " ".join(said), () if by_column else tuple(leading), labels)


def _with_expected(fields: Sequence[_Field], groups: Sequence[Group]) -> list[_Field]:
    """The fields, each metric followed by what papers and formulas say of it."""
    found = []
    for each in fields:
        columns = expected_columns(each.metric, groups) if each.metric else []
        found += [each, *(_Field(name, dict(zip(groups, cells, strict=True))) for name, cells in columns)]
    return found


def _across(
    field: _Field, rows: Sequence[Sequence[Group]], axis: str, marked: Collection[Group]
) -> list[tuple[Column, list[Cell]]]:
    """A column for each value of the axis."""

    def cell(group: Group | None) -> Cell:
        if group is None:
            return Cell("-", look="faint")
        found, verdict = field.cells[group], verdict_cell(group, ()).text
        below = found.below if verdict.startswith(SOUND) else f"({verdict.split()[0]})"
        return replace(found, text=found.text + f" {LEADS}" * (group in marked), below=below)

    # The fullest row gives the order of the values, because the first may lack some.
    parts = split_by([axis], list(dict.fromkeys([*max(rows, key=len), *field.cells])))
    names = [f"{count} down" for count in nodes_down(parts)]
    names = names or [point_text({axis: part[0].point[axis]}) for part in parts]

    def column(name: str) -> Column:
        if field.heading == SERVICE:
            return Column(name)
        # The second line of a heading does not wrap.
        return (
            Column(field.heading, source=name) if max(map(len, names)) < WIDEST else Column(f"{field.heading}, {name}")
        )

    return [
        (column(name), [cell(next((group for group in row if group in part), None)) for row in rows])
        for name, part in zip(names, map(set, parts), strict=True)
    ]
